//! `verify`: checks that a version is what it says. A version is an image that a recipe of filters made of another one, its
//! source. Filters give the same pixels on every machine, so this machine can make it again, and compare that with what the
//! author stated and sent.
//!
//! Effects of `verify`: none.

use crdt::fact::Version;
use decoder::explain::ExplainedError as _;
use lab_client::AlgorithmCall;
use messages::{Difference, Step};
use node::verify::verify_clip::check_picture_or_clip;
use node::verify::verify_version::{CheckResult, checkable_recipe};

use crate::editing::versions::{
    VIDEO_CODER, blocking_decoder, open_clip, progress_reporter, read_image_bytes, video_kind,
};
use commands_core::prelude::*;

/// Verify a filtered version by computing it again
///
/// A version records its source image and its recipe. This command applies the recipe again and compares the result with
/// the version, so that you do not have to trust its author. The exit code is 0 if the two are the same, 1 if they differ,
/// and 7 if this version of calotype cannot tell.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype verify dusk.jpg --json
  /verify dusk.jpg")]
pub struct Verify {
    /// Name of the version
    pub name: String,
}

impl Typed for Verify {
    arguments_are!([One(Image)]);
    asks_as_typed!();
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VersionVerdict {
    pub album: String,
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub source: Option<String>,
    pub version_of: String,
    pub recipe: String,
    /// The decoder and the release of the filters that computed the pixels, according to the author.
    pub pixel_engine: String,
    /// Whether the version is as stated; `null` if that cannot be told here.
    pub verified: Option<bool>,
    pub differs: Option<Difference>,
    /// The first step of the recipe that was not done as stated, if that can be told.
    pub step: Option<Step>,
    pub why: Option<String>,
}

impl Command for Verify {
    const NAME: &str = "verify";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    completes_names_in!(name);

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("verify", |page| {
        Ok(Verify { name: page.one_image()? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = VersionVerdict;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let find_version = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let view = image_named(album, &self.name)?;
            let Some(version) = view.image.version.clone() else {
                let message = format!("{} is an original, not a filtered version", view.name);
                let hint = "\0/getImages --filter any lists the versions";
                return Err(Failure::new(Code::Usage, message, hint));
            };
            let source_view = album.images_of_blob(&version.source).into_iter().next();
            let source_name = source_view.map(|source| source.name);
            if !commands_core::common::transfers::is_within_reach(node, &version.source) {
                let (source, name) = (source_name.as_deref().unwrap_or("its source"), view.name);
                let message = format!("{source} is not downloaded yet, and {name} is made of it");
                let hint = commands_core::common::holders::holders_hint(node, &version.source);
                return Err(Failure::new(Code::NotFound, message, hint));
            }
            Ok((album.name().to_owned(), view, version, source_name))
        };
        let (album, view, version, source_name) = call.node.read_snapshot(find_version).await??;
        let hash = view.image.hash;
        let is_video = video_kind(&view.image).is_some();
        let source_text = source_name.as_deref().unwrap_or("its source");
        commands_core::common::transfers::require(call.node, version.source, source_text, call.progress)
            .await?;
        let background = version.recipe.parse::<filters::Recipe>().ok().and_then(|it| it.background_file());
        for blob in background.map(BlobHash).into_iter().chain([hash]) {
            if call.node.with(move |node| node.engine.is_left_out(&blob)).await? {
                commands_core::common::transfers::download(call.node, vec![blob], &view.name, call.progress)
                    .await?;
            }
        }
        let mut verdict = VersionVerdict {
            album,
            name: view.name,
            hash: hash.into(),
            source: source_name,
            version_of: version.source.hex(),
            recipe: version.recipe.clone(),
            pixel_engine: version.pixel_engine.clone(),
            ..VersionVerdict::default()
        };
        if AlgorithmCall::is_in(&version.recipe) {
            verdict.why = Some("another program made it, so it is not verifiable".into());
            return Ok(verdict);
        }
        if is_video {
            verdict.why = Some("ffmpeg made this video, and its builds give different pixels".into());
            return Ok(verdict);
        }
        if let Err(why) = checkable_recipe(&version) {
            verdict.why = Some(why);
            return Ok(verdict);
        }
        match make_again_and_compare(call.node, &version, hash, call.progress).await? {
            CheckResult::AsStated => verdict.verified = Some(true),
            CheckResult::NotAsStated(mismatch) => {
                verdict.verified = Some(false);
                (verdict.differs, verdict.step, verdict.why) =
                    (Some(mismatch.differs), mismatch.step, mismatch.why);
            }
            CheckResult::Unknown(why) => verdict.why = Some(why),
        }
        if let Some(is_true) = verdict.verified {
            let note_result = move |node: &mut Node| node.note_finding(&version, &hash, is_true);
            call.node.with(note_result).await?;
        }
        Ok(verdict)
    }
}

/// Makes the version again from its source. `hash` is that of the version's own file.
async fn make_again_and_compare(
    node: &Handle,
    version: &Version,
    hash: BlobHash,
    progress_sender: &ProgressSender,
) -> Result<CheckResult> {
    let source_bytes = read_image_bytes(node, version.source).await?;
    let decode = blocking_decoder(node, progress_sender);
    let (runtime, node, sender) = (tokio::runtime::Handle::current(), node.clone(), progress_sender.clone());
    let mut report_progress = progress_reporter(progress_sender);
    let stated_version = version.clone();
    let make_again = move || {
        let stated = (&stated_version, &hash);
        let read_file = |hash: &BlobHash| node.blobs.read(&hash.0).ok();
        let open = |source: &[u8]| runtime.block_on(open_clip(&node, source, &sender));
        check_picture_or_clip(stated, &source_bytes, &read_file, &decode, &open, &mut report_progress)
    };
    blocking(make_again).await.map_err(|error| error.failure())
}

impl Show for VersionVerdict {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "album name hash source version_of recipe pixel_engine verified differs step why",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(&self.name, IMAGE_NAME_COLUMNS);
        let source = match &self.source {
            Some(source) => shorten(source, IMAGE_NAME_COLUMNS),
            None => human::short_id(&self.version_of),
        };
        let recipe = shorten(&self.recipe, RECIPE_COLUMNS);
        let because = match &self.why {
            Some(why) => format!(": {}", shorten(why, REASON_COLUMNS)),
            None => String::new(),
        };
        let result = match (self.verified, self.differs) {
            (Some(true), _) => format!("is verified ✓: {recipe} of {source}, to the last bit"),
            (None, _) => format!("cannot be verified here{because}"),
            (Some(false), Some(Difference::Recipe)) => {
                format!("is not what it says: {recipe} cannot be made of {source}{because}")
            }
            (Some(false), _) => format!("is not what {recipe} of {source} gives{because}"),
        };
        format!("{name} {result}\n").into()
    }

    fn shortfall(&self) -> Option<Failure> {
        let name = &self.name;
        let (code, message, hint) = match self.verified {
            Some(true) => return None,
            Some(false) => (
                Code::Damaged,
                format!("{name} is not what it says"),
                "\0/why tells who made it, \0/removeImage takes it out",
            ),
            None if AlgorithmCall::is_in(&self.recipe) || self.pixel_engine.starts_with(VIDEO_CODER) => {
                (Code::Partial, format!("{name} cannot be judged"), "\0/why tells who added it")
            }
            None => (
                Code::Partial,
                format!("{name} cannot be judged here"),
                "a calotype of the version that made it can tell",
            ),
        };
        Some(Failure::new(code, message, hint))
    }
}
