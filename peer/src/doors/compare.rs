//! `compare`: shows how two images of an album differ.
//!
//! The caller has asked the node, the running peer, where the two files are: in its answer the first is `image`, and the second
//! is `source`. This process decodes both, scales the larger to the size of the smaller, and compares them pixel by pixel. The
//! result is a report with figures, and a picture of the difference, which is drawn beside the two and may be written to a file.

use std::ops::ControlFlow;

use codec::{Decoded, Media};
use filters::{Raster, Recipe, Samples};
use platform::disk::Destination;

use super::image_file::media_for;
use super::new_file::{check_destination, write_failure};
use super::preview::{ReportWithDrawing, for_display};
use super::run_blocking;
use cli::api::{Code, ComparedImage, Failure, ImageComparison, PictureFile, Result, ShownImage};
use cli::ui::{Ui, picture};
use decoder::Decoder;
use decoder::explain::ExplainedError as _;

/// Compares two pictures, and draws both and their difference. If `out` is given, the difference is written there.
/// Errors: the bytes cannot be decoded; `usage` if their proportions differ; the file cannot be written.
pub(crate) async fn compare(
    shown: ShownImage,
    out: Option<Destination>,
    width: Option<u16>,
    ui: Ui,
) -> ReportWithDrawing<ImageComparison> {
    let media = out.as_ref().map(|out| media_for(&out.path)).transpose()?;
    out.iter().try_for_each(check_destination)?;
    let Some(other) = &shown.source else {
        return Err(Failure::new(Code::Internal, "there is one image only", "please report this"));
    };
    let decoder = Decoder::own();
    let a = picture::decode_file(&shown.image, &decoder, None).await?;
    // The decoder has to know that `a` is still in memory. Otherwise it could wait for ever for the memory that `a` holds.
    let b = picture::decode_file(other, &decoder, Some(&a)).await?;

    run_blocking(move || compare_decoded(&shown, a, b, out.zip(media), width, &ui)).await?
}

/// The part of [`compare`] after decoding. `output` is the file for the difference and its format, if it is written.
fn compare_decoded(
    shown: &ShownImage,
    a: decoder::Picture,
    b: decoder::Picture,
    output: Option<(Destination, Media)>,
    width: Option<u16>,
    ui: &Ui,
) -> ReportWithDrawing<ImageComparison> {
    let (a, b) = (a.decoded, b.decoded);
    let entry_a = &shown.image;
    let entry_b = shown.source.as_ref().unwrap_or(entry_a);
    let (info_a, info_b) = (picture_info(&a, entry_a), picture_info(&b, entry_b));
    let icc_a = a.metadata.icc.as_deref();
    let icc_b = b.metadata.icc.as_deref();
    let SameSize { a, b, scaled } = to_same_size(&entry_a.name, a.raster, &entry_b.name, b.raster)?;
    let comparison = codec::compare(&a, &b)
        .map_err(|error| Failure::new(Code::Internal, error.to_string(), "please report this"))?;
    // Small differences would look black. So they are multiplied by the greatest whole factor that keeps the largest within 255.
    let gain = 255 / comparison.largest.max(1);
    let difference = amplify(comparison.difference, gain);
    if let Some((out, media)) = &output {
        let no_metadata = codec::Metadata::default();
        let encoded = codec::encode_file(*media, &difference, &no_metadata).map_err(|e| e.failure())?;
        out.write(&encoded.bytes).map_err(|error| write_failure(&out.path, &error))?;
    }
    let [histogram_a, histogram_b] = comparison.histograms.map(Vec::from);
    let report = ImageComparison {
        album: shown.album.clone(),
        a: ComparedImage { histogram: histogram_a, ..info_a },
        b: ComparedImage { histogram: histogram_b, ..info_b },
        width: a.width,
        height: a.height,
        scaled,
        identical: comparison.psnr.is_none(),
        psnr: comparison.psnr,
        ssim: comparison.ssim,
        mse: comparison.mse,
        largest: comparison.largest,
        differing: comparison.differing,
        path: output.map(|(out, _)| out.path.display().to_string()),
        gain,
    };
    if ui.json {
        return Ok((report, None));
    }
    let as_seen = |raster, icc| for_display(cli::turned(raster, entry_a.turn)?.as_ref(), icc);
    let pictures = [as_seen(&a, icc_a)?, as_seen(&b, icc_b)?, as_seen(&difference, None)?];
    // The drawing leaves room below it for the longest report, with figures and histograms (`crates/features/editing/commands/src/viewing/compare.rs`).
    let lines_below = 22;
    Ok((report, Some(picture::draw_rasters(&pictures, width, lines_below, ui))))
}

fn picture_info(decoded: &Decoded, entry: &PictureFile) -> ComparedImage {
    ComparedImage {
        name: entry.name.clone(),
        width: decoded.raster.width,
        height: decoded.raster.height,
        recipe: entry.recipe.clone(),
        damaged: decoded.damaged.clone(),
        // The caller adds it after the comparison.
        histogram: Vec::new(),
    }
}

/// Two pictures of the same size.
struct SameSize {
    a: Raster,
    b: Raster,
    /// Whether one of them was scaled to that size.
    scaled: bool,
}

/// Brings both pictures to the size of the smaller one. Their proportions must be the same, except for rounding to whole pixels.
fn to_same_size(name_a: &str, a: Raster, name_b: &str, b: Raster) -> Result<SameSize> {
    let size = |raster: &Raster| (raster.width, raster.height);
    if size(&a) == size(&b) {
        return Ok(SameSize { a, b, scaled: false });
    }
    let other_proportions = || {
        let describe = |name: &str, raster: &Raster| format!("{name} has {}×{}", raster.width, raster.height);
        let message = format!(
            "{}, {}: their proportions differ, so pixels cannot be held against each other",
            describe(name_a, &a),
            describe(name_b, &b)
        );
        let [first, second] = [name_a, name_b].map(terminal::as_argument);
        Failure::new(Code::Usage, message, format!("\0/show {first} and \0/show {second} draw them"))
    };
    let scale_to_size_of = |small: &Raster, large: &Raster| -> Result<Raster> {
        let recipe: Recipe =
            format!("resize:{}x{}", small.width, small.height).parse().map_err(|_| other_proportions())?;
        let scaled = recipe.apply(large, &mut |_| ControlFlow::Continue(()));
        let scaled = scaled.map_err(|error| error.failure())?;
        // `resize` keeps the proportions, so the result is smaller than wanted if these differ.
        (size(&scaled) == size(small)).then_some(scaled).ok_or_else(other_proportions)
    };
    if a.width >= b.width && a.height >= b.height {
        let scaled_a = scale_to_size_of(&b, &a)?;
        Ok(SameSize { a: scaled_a, b, scaled: true })
    } else if a.width <= b.width && a.height <= b.height {
        let scaled_b = scale_to_size_of(&a, &b)?;
        Ok(SameSize { a, b: scaled_b, scaled: true })
    } else {
        Err(other_proportions())
    }
}

/// Makes a difference visible: multiplies all samples by `gain`. They have 8 bits, whatever the pictures had.
fn amplify(mut raster: Raster, gain: u8) -> Raster {
    if let Samples::U8(samples) = &mut raster.samples {
        samples.iter_mut().for_each(|sample| *sample = sample.saturating_mul(gain));
    }
    raster
}

#[cfg(test)]
mod tests {
    use filters::Channels;

    use super::*;

    /// The larger picture is scaled if that gives exactly the size of the smaller one. Otherwise the error says why not.
    #[test]
    fn sizes_that_fit_are_made_equal() {
        let raster = |width: u32, height: u32| {
            let samples = Samples::U8(vec![7; (width * height) as usize]);
            Raster::new(width, height, Channels::Gray, samples).unwrap()
        };
        let check = |a: (u32, u32), b: (u32, u32), expect: Option<((u32, u32), bool)>| {
            let found = to_same_size("a.jpg", raster(a.0, a.1), "b.jpg", raster(b.0, b.1));
            let found = found.map(|SameSize { a, b, scaled }| {
                assert_eq!((a.width, a.height), (b.width, b.height));
                ((a.width, a.height), scaled)
            });
            assert_eq!(found.ok(), expect, "{a:?} {b:?}");
        };
        check((40, 30), (40, 30), Some(((40, 30), false)));
        check((80, 60), (40, 30), Some(((40, 30), true)));
        check((40, 30), (80, 60), Some(((40, 30), true)));
        // 41 × 30 to 20 wide is 14.6 high.
        check((41, 30), (20, 15), Some(((20, 15), true)));
        check((40, 30), (30, 40), None);
        check((40, 30), (40, 20), None);
        let failure = to_same_size("a.jpg", raster(4, 3), "b.jpg", raster(3, 4)).err().unwrap();
        assert!(failure.message.starts_with("a.jpg has 4×3, b.jpg has 3×4: "), "{}", failure.message);
        assert_eq!(failure.hint, "\0/show a.jpg and \0/show b.jpg draw them");
    }
}
