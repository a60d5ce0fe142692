//! Paints the demo's pictures: a sky with a sun, ridges of hills, and water. The code only adds, subtracts, multiplies and
//! divides, so the bytes are the same on every machine, and with them the sizes that the demo reports. Nothing else
//! relies on that.
//!
//! [`paint`] makes a picture from a [`Scene`], which has its colours, and a seed, which shapes its hills. The bare numbers in the
//! painting code only set the look.

use std::path::Path;

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};

use cli::api::{Code, Failure, Result};

/// Size of a painted picture, in pixels.
const SIZE: (u32, u32) = (400, 300);
/// Number of hill ridges, one behind the other.
const RIDGES: usize = 4;

/// Red, green and blue, each 0–255.
type Rgb = [f32; 3];

/// What a picture shows.
struct Scene {
    /// Colours of the sky at the top, the sky at the horizon, the farthest ridge and the nearest ridge.
    colors: [Rgb; 4],
    sun: Sun,
    /// Where the water begins: 0 is the top edge, 1 the bottom edge, so 1 means no water.
    water: f32,
    has_stars: bool,
}

/// The sun, or at night the moon.
struct Sun {
    /// Its centre: 0–1 of the picture's width, and 0–1 of its height.
    center: [f32; 2],
    /// In pixels.
    radius: f32,
    color: Rgb,
}

/// A number below [`Seed::END`] that stands for one picture: it decides on the scene, and on the shapes of hills and water.
#[derive(Clone, Copy)]
pub(crate) struct Seed(pub u32);

impl Seed {
    /// The painting code multiplies seeds, so they must be far below the greatest `u32`.
    pub(crate) const END: u32 = 1 << 26;
}

const fn rgb(hex: u32) -> Rgb {
    [(hex >> 16 & 255) as f32, (hex >> 8 & 255) as f32, (hex & 255) as f32]
}

/// A sunset, a morning, a fjord, dunes, a forest, a night, a lavender field and a glacier.
/// Each has its four colours, the sun's centre, radius and colour, and where the water begins.
const SCENES: [Scene; 8] = [
    scene([0x2b1a55, 0xff9a56, 0x8a3f5f, 0x1c0f2b], [0.62, 0.47], 34.0, 0xfff0b8, 0.72),
    scene([0x6fb1e8, 0xffe3c4, 0xa6b9c9, 0x3e5b53], [0.25, 0.38], 26.0, 0xfffbe8, 1.0),
    scene([0x3f79b5, 0xd6ebf5, 0x7f9fb8, 0x22394a], [0.80, 0.20], 20.0, 0xffffff, 0.64),
    scene([0x5d9bd0, 0xfbe2b0, 0xe0a860, 0xa8642d], [0.40, 0.22], 24.0, 0xfff6d0, 1.0),
    scene([0x9fc3d6, 0xeef3e2, 0x86a58b, 0x15301f], [0.50, 0.30], 18.0, 0xfdfdf0, 1.0),
    Scene {
        has_stars: true,
        ..scene([0x050a1e, 0x24305c, 0x1a2347, 0x04060f], [0.74, 0.20], 22.0, 0xf2f2e4, 0.78)
    },
    scene([0x7c8fd8, 0xf9d5e5, 0x9a7fb8, 0x41265e], [0.18, 0.44], 28.0, 0xfff1e0, 1.0),
    scene([0x8ec9f0, 0xf4fbff, 0xbcd8e8, 0x5d8aa8], [0.66, 0.16], 16.0, 0xffffff, 0.80),
];

/// A scene without stars. The colours are written as in HTML.
const fn scene(colors: [u32; 4], sun_center: [f32; 2], sun_radius: f32, sun_color: u32, water: f32) -> Scene {
    Scene {
        colors: [rgb(colors[0]), rgb(colors[1]), rgb(colors[2]), rgb(colors[3])],
        sun: Sun { center: sun_center, radius: sun_radius, color: rgb(sun_color) },
        water,
        has_stars: false,
    }
}

/// Paints a picture, in the format that the path's extension names. Each `seed` gives a different one.
pub(crate) fn paint_one(path: &Path, seed: Seed) -> Result<()> {
    let scene = &SCENES[seed.0 as usize % SCENES.len()];
    let format = format_of(path).unwrap_or(Media::Jpeg);

    let encoded = codec::encode_as(format, &paint(scene, seed.0), &Metadata::default());
    write(path, &encoded.map_err(painting_failure)?.bytes)
}

/// The format for a picture with this path. `None` if no picture can be painted for its extension.
pub(crate) fn format_of(path: &Path) -> Option<Media> {
    match path.extension()?.to_str()?.to_ascii_lowercase().as_str() {
        "jpg" | "jpeg" => Some(Media::Jpeg),
        "png" => Some(Media::Png),
        "webp" => Some(Media::Webp),
        _ => None,
    }
}

fn painting_failure(error: codec::EncodeError) -> Failure {
    Failure::new(Code::Internal, format!("painting: {error}"), "please report this")
}

/// Writes into the demo's own temporary folder. If that fails, the disk is most likely full.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<()> {
    std::fs::write(path, bytes).map_err(|e| {
        let why = format!("cannot write {}: {e}", path.display());
        Failure::new(
            Code::DiskFull,
            why,
            format!(
                "free some space, or set {} to a folder with enough space",
                platform::dirs::TEMP_VARIABLE
            ),
        )
    })
}

pub(crate) fn jpeg(raster: &Raster) -> Result<Vec<u8>> {
    codec::encode_version(raster, Media::Jpeg, &Metadata::default())
        .map(|encoded| encoded.bytes)
        .map_err(painting_failure)
}

fn paint(scene: &Scene, seed: u32) -> Raster {
    let (width, height) = SIZE;
    let waterline = (scene.water * height as f32) as u32;
    let ridges: Vec<Vec<f32>> = (0..RIDGES).map(|i| ridge(scene, seed, i)).collect();
    let mut samples = Vec::with_capacity((width * height * 3) as usize);
    for y in 0..height {
        // Water shows the mirrored picture above it, darker and with ripples.
        let (shown_row, brightness) = match y.checked_sub(waterline) {
            None => (y, 1.0),
            Some(depth) => {
                let ripple = noise(y as f32 / 3.0, seed + 77) * 5.0;
                let mirrored_row = (waterline as f32 - depth as f32 * 1.6 - ripple).max(0.0);
                (mirrored_row as u32, 0.78)
            }
        };
        for x in 0..width {
            let color = color_on_land(scene, seed, &ridges, x, shown_row);
            let grain = (hash(x, y, seed) & 3) as f32;
            samples.extend(color.map(|c| (c * brightness + grain).clamp(0.0, 255.0) as u8));
        }
    }
    Raster { width, height, channels: Channels::Rgb, samples: Samples::U8(samples) }
}

/// The upper edge of a ridge at each column, in pixels from the top. Ridge 0 is the farthest; nearer ones lie lower.
fn ridge(scene: &Scene, seed: u32, index: usize) -> Vec<f32> {
    let (width, height) = SIZE;
    let nearness = index as f32 / (RIDGES - 1) as f32;
    let base = (0.48 + 0.34 * nearness) * height as f32 * scene.water.clamp(0.8, 1.0);
    let ridge_seed = seed * 13 + index as u32;
    let edge_at = |x: u32| {
        let x = x as f32;
        let hills = noise(x / (150.0 - 60.0 * nearness), ridge_seed) * 90.0;
        let rocks = noise(x / 31.0, ridge_seed + 400) * 26.0 + noise(x / 7.0, ridge_seed + 800) * 7.0;
        base - hills - rocks
    };
    (0..width).map(edge_at).collect()
}

/// Colour of a pixel above the water: a ridge, or the sky.
fn color_on_land(scene: &Scene, seed: u32, ridges: &[Vec<f32>], x: u32, y: u32) -> Rgb {
    let (fx, fy) = (x as f32, y as f32);
    let [sky_top, horizon, far_ridge, near_ridge] = scene.colors;
    for (index, edges) in ridges.iter().enumerate().rev() {
        let edge = edges[x as usize];
        if fy > edge {
            let nearness = index as f32 / (RIDGES - 1) as f32;
            // Haze makes a ridge lighter towards its foot.
            let haze = ((fy - edge) / 260.0).min(0.35);
            return mix(mix(far_ridge, near_ridge, nearness), horizon, haze * (1.0 - nearness));
        }
    }
    let mut sky = mix(sky_top, horizon, (fy / (SIZE.1 as f32 * 0.6)).min(1.0));
    if scene.has_stars && hash(x, y, seed).is_multiple_of(900) {
        sky = mix(sky, [255.0; 3], 0.85 - fy / 600.0);
    }
    let Sun { center: [sun_x, sun_y], radius, color } = scene.sun;
    let (dx, dy) = (fx - sun_x * SIZE.0 as f32, fy - sun_y * SIZE.1 as f32);
    // At least 1 inside the sun; outside it the light fades.
    let sunlight = radius * radius / (dx * dx + dy * dy).max(1.0);
    mix(sky, color, if sunlight >= 1.0 { 1.0 } else { sunlight * 0.8 })
}

/// The colour between two others: `share_of_b` is 0 for `a` and 1 for `b`.
fn mix(a: Rgb, b: Rgb, share_of_b: f32) -> Rgb {
    let share_of_b = share_of_b.clamp(0.0, 1.0);
    [0, 1, 2].map(|i| a[i] + (b[i] - a[i]) * share_of_b)
}

/// A random curve with values 0–1 that is smooth between whole numbers.
fn noise(x: f32, seed: u32) -> f32 {
    let cell = x as u32;
    let fraction = x - cell as f32;
    let smooth = fraction * fraction * (3.0 - 2.0 * fraction);
    let value_at = |cell: u32| (hash(cell, 0, seed) & 0xffff) as f32 / 65_535.0;
    value_at(cell) + (value_at(cell + 1) - value_at(cell)) * smooth
}

/// Random-looking bits for a pair of coordinates, mixed by the last step of MurmurHash3.
fn hash(x: u32, y: u32, seed: u32) -> u32 {
    let mut h = x.wrapping_mul(0x9e37_79b1) ^ y.wrapping_mul(0x85eb_ca77) ^ seed.wrapping_mul(0xc2b2_ae3d);
    h = (h ^ h >> 16).wrapping_mul(0x85eb_ca6b);
    h = (h ^ h >> 13).wrapping_mul(0xc2b2_ae35);
    h ^ h >> 16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_seed_gives_its_own_picture_in_the_format_of_the_name() {
        let dir = tempfile::tempdir().unwrap();
        let painted = |name: &str, seed: u32| {
            paint_one(&dir.path().join(name), Seed(seed)).unwrap();
            std::fs::read(dir.path().join(name)).unwrap()
        };

        assert_eq!(painted("a.jpg", 3), painted("b.jpg", 3));
        assert_ne!(painted("a.jpg", 3), painted("a.jpg", 3 + SCENES.len() as u32));

        for (name, media) in [("a.JPG", Media::Jpeg), ("a.png", Media::Png), ("a.webp", Media::Webp)] {
            let probe = codec::probe(&painted(name, Seed::END - 1), &codec::Limits::default()).unwrap();
            assert_eq!((probe.media, probe.width, probe.height), (media, SIZE.0, SIZE.1));
        }
    }
}
