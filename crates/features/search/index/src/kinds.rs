//! Tells screenshots and panoramas by what an album knows of them: their names and sizes.

use crdt::fact::Image;
use find::words::fold;

/// What systems call their screenshots, folded.
const SCREENSHOT_NAMES: [&str; 10] = [
    " screenshot",
    " screen shot",
    " bildschirmfoto",
    " captura de pantalla",
    " capture d ecran",
    " captura de tela",
    " captura de ecra",
    " 截 屏",
    " 截 图",
    " ス ク リ ー ン シ ョ ッ ト",
];
/// The long side of a panorama is at least this many times the short one. The screens of phones reach 2.33.
const PANORAMA_RATIO_MIN: f64 = 2.4;
/// A picture of the whole sphere is exactly twice as wide as high. Narrower ones of that shape are more often something else.
const SPHERE_WIDTH_MIN: u32 = 4000;

pub(super) fn is_named_as_screenshot(image: &Image) -> bool {
    let name = fold(&image.name);
    let words: Vec<&str> = name.split_whitespace().collect();

    // An iPhone numbers its screenshots like its photos, but writes no other PNGs.
    matches!(words[..], ["img", number, "png"] if number.len() == 4 && number.parse::<u32>().is_ok())
        || SCREENSHOT_NAMES.iter().any(|known| name.contains(known))
}

pub(super) fn is_panorama(image: &Image) -> bool {
    let Some(shape) = image.shape.as_ref().filter(|shape| shape.media.starts_with("image/")) else {
        return false;
    };
    let long = f64::from(shape.width.max(shape.height));
    let short = f64::from(shape.width.min(shape.height));
    let is_sphere = shape.width >= SPHERE_WIDTH_MIN && shape.width / 2 == shape.height;

    // Android's cameras write `PANO_20240714_183005.jpg` or `PXL_20240714_183005.PANO.jpg`.
    let is_named_so = image.name.starts_with("PANO_") || image.name.contains(".PANO.");
    is_named_so || ((is_sphere || long >= PANORAMA_RATIO_MIN * short) && !is_named_as_screenshot(image))
}
