//! `compare`: tells how much two images differ. This file has the arguments and the reply. The node only says where the two files
//! are; the process of the shell or the prompt compares them (`peer/src/doors/compare.rs`).
//!
//! Effects of `compare`: none.

use std::ffi::OsString;

use crate::viewing::preview::damage_note;
use crate::viewing::show::Picture;
use commands_core::prelude::*;

/// Width of a histogram's longest bar, in columns.
const BAR_COLUMNS: usize = 20;
/// Levels of brightness of a pixel.
const LEVELS: usize = 256;
/// Lines of a histogram, each for 16 levels of brightness.
const HISTOGRAM_LINES: usize = 16;
/// Width of an image's name above the drawing, in columns.
const NAME_COLUMNS: usize = 32;

/// Measure and show the differences between two images
///
/// Draws both images side by side, and next to them their difference, brightened as much as possible. Without B, a version
/// is compared with its source. If one image is larger and has the same proportions, it is first scaled down to the size of
/// the other.
///
/// Two numbers measure how similar the images are. PSNR, in decibels, is computed from the red, green and blue samples. A
/// higher value means more similar, and it is infinite if nothing differs. SSIM (Wang et al., 2004) is 1 if nothing
/// differs. Like the histograms, it is computed from the brightness. Both images are compared as they are shown: with 8
/// bits, and with transparent areas on white.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype compare dusk.jpg --json
  /compare dusk.jpg
  /compare sunset.jpg dusk.jpg -o difference.png")]
pub struct Arguments {
    /// Name of an image
    #[arg(value_name = "A")]
    pub name: String,
    /// Name of the other image (default: the source of A)
    #[arg(value_name = "B")]
    pub other: Option<String>,
    /// Also write the difference to this file (.png, .jpg or .webp)
    #[arg(long, short, value_name = "FILE")]
    pub output: Option<OsString>,
    /// Replace that file if it exists
    #[arg(long, requires = "output")]
    pub force: bool,
    /// Columns to use (default: the terminal's)
    #[arg(long, value_name = "COLUMNS", value_parser = clap::value_parser!(u16).range(1..=500))]
    pub width: Option<u16>,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let out = self.output.map(|path| paths::resolve_path(&path, context)).transpose()?;
        let out = out.map(|path| platform::disk::Destination::new(path, self.force));
        let picture = Picture {
            name: self.name,
            // Without a second image, the one that the first was made of.
            source: self.other.is_none(),
            beside: self.other,
            whole: true,
            ..Picture::default()
        }
        .in_album(context.album());
        Ok(DoorTask::Compare { request: picture.into(), out, width: self.width })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageComparison {
    pub album: String,
    pub a: ComparedImage,
    pub b: ComparedImage,
    /// The size at which they were compared: that of the smaller image.
    pub width: u32,
    pub height: u32,
    /// Whether the larger image was scaled down for that.
    pub scaled: bool,
    pub identical: bool,
    /// Decibels; `null` if nothing differs.
    pub psnr: Option<f64>,
    /// −1 to 1; `null` if a side has fewer than 11 pixels.
    pub ssim: Option<f64>,
    /// Mean squared error of the samples.
    pub mse: f64,
    /// The largest difference between two samples, of 255.
    pub largest: u8,
    /// Number of pixels that differ.
    pub differing: u64,
    /// The file with the differences, if one was written.
    pub path: Option<String>,
    /// Factor by which the differences were multiplied, to make small differences visible.
    pub gain: u8,
}

/// One of the two images, in its own size.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ComparedImage {
    pub name: String,
    pub width: u32,
    pub height: u32,
    pub recipe: Option<String>,
    pub damaged: Option<String>,
    /// Number of pixels for each of the 256 levels of luma.
    pub histogram: Vec<u64>,
}

impl Show for ImageComparison {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let short_name = |image: &ComparedImage| shorten(&image.name, NAME_COLUMNS);
        let (a, b) = (short_name(&self.a), short_name(&self.b));
        let mut out = match (self.identical, self.gain) {
            (true, _) => format!("{a}  {b}  (nothing differs)\n"),
            (_, 1) => format!("{a}  {b}  what differs\n"),
            (_, gain) => format!("{a}  {b}  what differs, {gain} × as bright\n"),
        };
        if self.scaled {
            let is_a_larger = self.a.width > self.width || self.a.height > self.height;
            let larger = if is_a_larger { &self.a } else { &self.b };
            out.push_str(&format!(
                "compared at {}×{}; {} is {}×{} and was scaled down\n",
                self.width,
                self.height,
                short_name(larger),
                larger.width,
                larger.height
            ));
        }
        let psnr = self.psnr.map_or("infinite".to_owned(), |psnr| format!("{psnr:.2} dB"));
        let ssim = self.ssim.map_or("none below 11 pixels".to_owned(), |ssim| format!("{ssim:.4}"));
        let pixel_count = u64::from(self.width) * u64::from(self.height);
        out.push_str(&format!("PSNR {}  SSIM {}  ", paint.bold(&psnr), paint.bold(&ssim)));
        let (differing, largest) = (percent(self.differing, pixel_count), self.largest);
        out.push_str(&format!("{differing} of the pixels differ, by at most {largest} of 255\n\n"));
        out.push_str(&histograms(self, pixel_count, paint));
        if let Some(path) = &self.path {
            out.push_str(&format!("wrote what differs to {}\n", clean(path)));
        }
        let notes = [&self.a, &self.b].map(|side| damage_note(&side.name, side.damaged.as_deref()));
        Page { out, notes: notes.concat(), next: None }
    }
}

/// One line for every 16 levels of luma, with the share of pixels that each image has there.
fn histograms(compared: &ImageComparison, pixel_count: u64, paint: Paint) -> String {
    let levels_per_line = LEVELS / HISTOGRAM_LINES;
    let pixels_per_line = |image: &ComparedImage| -> Vec<u64> {
        let sums = image.histogram.chunks(levels_per_line).map(|levels| levels.iter().sum());
        sums.take(HISTOGRAM_LINES).collect()
    };
    let (a, b) = (pixels_per_line(&compared.a), pixels_per_line(&compared.b));
    let largest_count = a.iter().chain(&b).copied().max().unwrap_or(0).max(1);
    let bar = |count: u64| {
        // Rounded up, so that even a few pixels are visible.
        let half_columns = (2 * BAR_COLUMNS as u64 * count).div_ceil(largest_count) as usize;
        format!("{}{}", "█".repeat(half_columns / 2), "▌".repeat(half_columns % 2))
    };
    let name_cell = |text: &str| left(shorten(text, BAR_COLUMNS)).paint(|t| paint.dim(t));
    let mut rows = vec![vec![
        left("luma").paint(|t| paint.dim(t)),
        name_cell(&compared.a.name),
        right(""),
        name_cell(&compared.b.name),
        right(""),
    ]];
    for (line, (a, b)) in a.iter().zip(&b).enumerate() {
        let first_level = line * levels_per_line;
        let last_level = first_level + levels_per_line - 1;
        rows.push(vec![
            right(format!("{first_level}–{last_level}")).paint(|t| paint.dim(t)),
            left(bar(*a)),
            right(percent(*a, pixel_count)),
            left(bar(*b)),
            right(percent(*b, pixel_count)),
        ]);
    }
    lay_out_rows("", &rows)
}

fn percent(part: u64, whole: u64) -> String {
    format!("{:.1} %", 100.0 * part as f64 / whole.max(1) as f64)
}
