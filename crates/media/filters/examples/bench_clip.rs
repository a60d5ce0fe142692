//! Prints how much processor time the frames of a painted clip take, for docs/internals/performance.md:
//! `cargo run --release -p filters --example bench_clip`. Arguments: rounds (5), a style (starry).

use std::ops::ControlFlow;

use filters::{Channels, ClipFilter, Raster, Recipe, Samples};

/// Processor time that this thread has used, in seconds. The kernel's scheduler counts it.
fn cpu() -> f64 {
    let schedstat = std::fs::read_to_string("/proc/thread-self/schedstat").expect("Linux");
    let nanoseconds = schedstat.split(' ').next().and_then(|first| first.parse::<f64>().ok());
    nanoseconds.expect("a number of nanoseconds") / 1e9
}

/// A frame with a pattern that is shifted by some pixels, perhaps with a square of other colours.
fn frame((width, height): (u32, u32), moved: u32, square: bool) -> Raster {
    let mut samples = Vec::with_capacity((width * height * 3) as usize);
    for y in 0..height {
        for x in 0..width {
            let at = x + moved;
            let is_square = square && x.abs_diff(width / 2) < 20 && y.abs_diff(height / 2) < 20;
            let color = [at * 2 % 256, (at + y) % 256, (at / 16 * 40 + y / 16 * 60) % 256].map(|it| it as u8);
            samples.extend(color.map(|it| if is_square { 255 - it } else { it }));
        }
    }
    Raster { width, height, channels: Channels::Rgb, samples: Samples::U8(samples) }
}

fn main() {
    let mut words = std::env::args().skip(1);
    let rounds: usize = words.next().map_or(5, |text| text.parse().expect("a number of rounds"));
    let recipe = format!("style:{}", words.next().as_deref().unwrap_or("starry"));
    let recipe: Recipe = recipe.parse().expect("a style");
    let pool = rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread().build().expect("a pool");
    for size in [(480, 270), (768, 512), (1280, 720)] {
        let frames = [(0, false), (3, false), (3, false), (3, true)];
        let frames = frames.map(|(moved, square)| frame(size, moved, square));
        let mut times = [const { Vec::new() }; 4];
        for _ in 0..rounds {
            let mut clip_filter = ClipFilter::new(recipe.clone());
            for (frame, times) in frames.iter().zip(&mut times) {
                let start = cpu();
                let made = pool.install(|| {
                    clip_filter.filter_frame(frame, &mut |_| ControlFlow::Continue(())).map(drop)
                });
                made.expect("a painted frame");
                times.push(cpu() - start);
            }
        }
        let [first, moved, same, square] = times.map(|mut times| {
            times.sort_by(f64::total_cmp);
            times[times.len() / 2]
        });
        let (width, height) = size;
        println!(
            "{width}×{height}: {first:.3} s the first frame; of that {:.2} the next, all changed;",
            moved / first
        );
        println!(
            "  {:.3} an unchanged one; {:.2} where a square of 40 changed",
            same / first,
            square / first
        );
    }
}
