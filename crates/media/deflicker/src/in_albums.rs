//! Steadied clips as versions in albums.
//!
//! Other peers verify a version by making it again, so they must know whether its frames were steadied. The version's *pixel
//! engine*, which names the code that made it, says so: `gif-0.14.2+clip/calotype-2/steady-1`. The recipe stays the usual one, which
//! earlier releases can show and vote on. They do not know this engine, and so call such a version neither right nor wrong.

use versions::clip::{OpenedClip, is_clip_engine};

use crate::SteadyFrames;
use crate::steadier::Steadier;

/// Ends the pixel engine of a steadied version. Steadying that gives other pixels needs another number, and this one must stay.
const ENGINE_SUFFIX: &str = "/steady-1";

/// The same clip with steadied frames, and with a pixel engine that says so.
pub fn steady_clip(clip: OpenedClip) -> OpenedClip {
    let frames = SteadyFrames { source: clip.frames, steadier: Some(Steadier::default()) };
    let pixel_engine = format!("{}{ENGINE_SUFFIX}", clip.pixel_engine);

    OpenedClip { frames: Box::new(frames), pixel_engine, ..clip }
}

/// The source of a version, with the frames that the version's author has filtered.
pub fn clip_for_engine(source: OpenedClip, pixel_engine: &str) -> OpenedClip {
    if pixel_engine.ends_with(ENGINE_SUFFIX) { steady_clip(source) } else { source }
}

/// Adds the steadying variant of each engine for clips.
pub fn with_steady_engines(engines: Vec<String>) -> Vec<String> {
    let clip_engines = engines.iter().filter(|engine| is_clip_engine(engine));
    let steady_engines = clip_engines.map(|engine| format!("{engine}{ENGINE_SUFFIX}")).collect();

    [engines, steady_engines].concat()
}
