//! Stores a finished version: an image that a recipe of filters made of another one, its source. The version's bytes and its
//! small preview go into this machine's store of files (`blobs`). The result is an entry with a name, which the command then
//! adds to the album.

use crdt::fact::{Image, Preview, Shape, Version};
use crdt::id::Digest;
use crdt::limits::IMAGE_NAME_BYTES_MAX;
use decoder::explain::ExplainedError as _;
use lab_client::AlgorithmCall;

use commands_core::outsiders::cuts::has_hide;
use commands_core::prelude::*;

/// Stores a version's bytes and preview, and returns its entry for the album.
pub(crate) async fn store_version(
    node: &Handle,
    source: &Image,
    recipe_text: String,
    version: versions::Version,
) -> Result<Image> {
    let blobs = node.blobs.clone();
    let files = vec![version.bytes, version.preview];
    let stored = blocking(move || blobs.import_many(files)).await;
    let stored: Result<Vec<_>, _> = stored.into_iter().collect();
    let stored = stored.map_err(|error| error.failure())?;
    let [version_blob, preview_blob] = &stored[..] else {
        let message = "the blob store lost a file";
        return Err(Failure::new(Code::Internal, message, "please report this"));
    };
    Ok(Image {
        name: version_name(&source.name, &recipe_text, version.media.extension()),
        hash: BlobHash(version_blob.hash),
        size: version_blob.size,
        at: clock_ms(),
        shape: Some(Shape {
            media: version.media.mime().into(),
            width: version.width,
            height: version.height,
        }),
        // The time may come from a file beside the original, and then only the original's entry has it.
        taken: source.taken.clone().or(version.taken),
        // An import reads only the first frame of a clip. So damage to later frames shows only now, in the version.
        damaged: source.damaged || version.damaged,
        preview: Some(Preview { hash: BlobHash(preview_blob.hash), size: preview_blob.size }),
        version: Some(Box::new(Version {
            source: source.hash,
            recipe: recipe_text,
            pixel_engine: version.pixel_engine,
            encoder: version.encoder,
            pixels: Digest(version.pixels),
        })),
    })
}

/// `sunset.jpg` with `grayscale+blur:2` becomes `sunset.grayscale+blur-2.jpg`, cut to the length that a name may have.
pub(super) fn version_name(source: &str, recipe: &str, extension: &str) -> String {
    let stem = match source.rsplit_once('.') {
        Some((stem, ending)) if !stem.is_empty() && ending.len() <= 5 => stem,
        _ => source,
    };
    let step_in_name = |step: &str| {
        // Numbers that nobody typed are left out: those of `transfer`, the 100 letters that describe a style, and the hashes of
        // a background.
        let typed_part = match step.rsplit_once(':') {
            Some((filter, numbers)) if filter.ends_with("transfer") || numbers.len() >= 64 => filter,
            _ => step,
        };
        // People call a look by its name alone.
        typed_part.replace("look:", "").replace([':', ','], "-")
    };
    let recipe_in_name = match AlgorithmCall::parse(recipe) {
        // Its text may have anything that a name cannot.
        Ok(call) if AlgorithmCall::is_in(recipe) => call.name,
        _ => {
            // A class photo has dozens of boxes.
            let steps = filters::edit::steps_as_typed(recipe);
            let runs = steps.chunk_by(|step, next| has_hide(step) && has_hide(next));
            let run_in_name = |run: &[&str]| match run {
                [step] => step_in_name(step),
                boxes => format!("hide-{}", boxes.len()),
            };
            runs.map(run_in_name).collect::<Vec<_>>().join("+")
        }
    };
    let mut name = format!("{stem}.{recipe_in_name}");
    while name.len() + 1 + extension.len() > IMAGE_NAME_BYTES_MAX {
        name.pop();
    }
    format!("{}.{extension}", name.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_is_named_after_source_and_recipe() {
        assert_eq!(version_name("sunset.jpg", "sepia", "jpg"), "sunset.sepia.jpg");
        assert_eq!(version_name("sunset.jpg", "look:sepia+look:soft,50", "jpg"), "sunset.sepia+soft-50.jpg");
        assert_eq!(version_name("a.b.png", "grayscale+blur:2", "webp"), "a.b.grayscale+blur-2.webp");
        assert_eq!(
            version_name("a.png", "sepia+transfer:60,-2,0,3,4,5+blur:2", "webp"),
            "a.sepia+transfer+blur-2.webp"
        );
        let described = format!("style:{0}+backdrop:style:{0}+style:starry", "a".repeat(100));
        assert_eq!(version_name("a.png", &described, "png"), "a.style+backdrop-style+style-starry.png");
        assert_eq!(version_name(".hidden", "invert", "webp"), ".hidden.invert.webp");
        let long = version_name(&"ü".repeat(127), "crop:1,2,3,4", "webp");
        assert!(long.len() <= 255 && crdt::name::image_name(&long).is_ok(), "{long}");
    }
}
