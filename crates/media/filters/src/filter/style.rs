//! `style:NAME`: repaints the picture, by a small neural network that learned the style from a painting.
//!
//! Instead of a name, a recipe may have 100 letters that describe the style of any picture ([`Style::of`]). The crate
//! [`painting`] has the network and the styles; this file makes a filter of them, in two passes:
//! 1. The *survey* makes a small copy of the picture, the [`Sketch`]. From it and the style comes the [`Look`]: all that the
//!    network must know of the whole picture. The frames of a clip share a look that changes slowly ([`ClipLook`]).
//! 2. A [`Painter`] paints the rows with that look. Each depends on fewer than 64 rows above and below it.
//!
//! Gray pictures become Rgb. Alpha is kept, and transparent pixels are painted as if they lay on white paper.

use painting::{ClipLook, Look, Painter, Sketch, StyleDescription};

use crate::filter::*;
use crate::raster::{Raster, Samples};

/// A style of [`painting::STYLES`], or that of any picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style(painting::Style);

/// The look that the next rows are painted with.
#[derive(Default)]
pub(crate) enum CurrentLook {
    /// No picture was seen yet.
    #[default]
    None,
    /// Of a single picture.
    Picture(Look),
    /// Of a clip's last frame.
    Clip(Box<ClipLook>),
}

impl CurrentLook {
    /// See [`ClipLook::change_numbers`].
    pub(crate) fn change_numbers(&mut self, change: &mut dyn FnMut(i64) -> i64) {
        if let CurrentLook::Clip(clip_look) = self {
            clip_look.change_numbers(change);
        }
    }

    fn get(&self) -> Option<&Look> {
        match self {
            CurrentLook::None => None,
            CurrentLook::Picture(look) => Some(look),
            CurrentLook::Clip(clip_look) => Some(clip_look.look()),
        }
    }
}

/// Each row of the result depends on fewer rows above and below it than this.
const HALO: u32 = 64;

impl Filter for Style {
    const INFO: FilterInfo = FilterInfo {
        name: "style",
        parameters: "NAME of a style, or IMAGE to paint in its style",
        example: "style:starry",
        description: "repaints it in a style",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("style:starry", [0x340f_c3fa_8871_1e1f, 0x8abd_b474_5abc_578e, 0x3a76_837c_e577_6224]),
        ("style:glass", [0xb586_1794_e7d7_47ed, 0xb06e_b30f_792d_eca8, 0x18f1_69b2_2439_e3e7]),
    ];
    const TESTED_LATE: bool = true;
    const CHOICES: &'static [Choice] = &painting::STYLES;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_rgb;
    type Tables = CurrentLook;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        let name = parameters.expect_count("one parameter, NAME", 1..=1)?.texts[0];
        if let Some(description) = StyleDescription::parse(name) {
            return Ok(Style(painting::Style::described(description)));
        }
        painting::Style::named(&name.to_ascii_lowercase())
            .map(Style)
            .ok_or_else(|| parameters.unknown_choice(name, Self::CHOICES))
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    fn radius(&self) -> u32 {
        HALO
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Sketch(Sketch::new([picture.source.width, picture.source.height])))
    }

    fn complete_tables(&self, survey: &Survey, look: &mut CurrentLook) {
        if let Survey::Sketch(sketch) = survey {
            *look = CurrentLook::Picture(self.0.look(sketch));
        }
    }

    fn update_tables(&self, survey: &Survey, look: &mut CurrentLook) -> bool {
        match (survey, look) {
            (Survey::Sketch(frame), CurrentLook::Clip(clip_look)) => clip_look.follow_frame(self.0, frame),
            (Survey::Sketch(first_frame), look) => {
                *look = CurrentLook::Clip(Box::new(ClipLook::new(self.0, first_frame)));
                true
            }
            _ => false,
        }
    }

    fn look<'a>(&self, look: &'a mut CurrentLook) -> Option<&'a mut CurrentLook> {
        Some(look)
    }

    fn source_rows(&self, _: &CurrentLook, source: Shape, rows: Range<u32>) -> Range<u32> {
        self.0.source_rows(source.height, rows)
    }

    fn make_band_with_memory<T: Depth>(
        &self,
        look: &CurrentLook,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        // The survey comes first, so there always is a look.
        let Some(look) = look.get() else { return };
        let Shape { width, height, .. } = source.shape;
        let painter = memory.painter.get_or_insert_with(|| self.0.painter([width, height]));
        paint_rows(painter, look, source, rows, out);
    }
}

impl Style {
    /// The style of another picture.
    ///
    /// # Errors
    /// The raster contradicts itself or is too large, as in [`Raster::new`].
    pub fn of(picture: &Raster) -> Result<Style, FilterError> {
        picture.check()?;
        let mut sketch = StyleDescription::new_sketch([picture.width, picture.height]);
        match &picture.samples {
            Samples::U8(samples) => add_rows(&mut sketch, picture.shape(), samples),
            Samples::U16(samples) => add_rows(&mut sketch, picture.shape(), samples),
        }
        Ok(Style(painting::Style::described(StyleDescription::of(&sketch))))
    }
}

/// Adds all rows of a picture to its sketch.
fn add_rows<T: Sample>(sketch: &mut Sketch, shape: Shape, samples: &[T]) {
    for (y, row) in (0..).zip(samples.chunks_exact(shape.row_len())) {
        sketch.add_row(y, colors_on_white(shape.channels, row));
    }
}

/// Makes the result rows `rows`. It converts the samples to those of the network and back, and copies alpha.
fn paint_rows<T: Depth>(
    painter: &mut Painter,
    look: &Look,
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let channels = source.shape.channels;
    let mut painted_row = vec![[0; 3]; source.shape.width as usize];
    // The painter calls this for each source row that it needs.
    let mut read_row = |y: u32, row: &mut [i16]| {
        let colors = colors_on_white(channels, source.row(y));
        for (pixel, color) in row.as_chunks_mut::<3>().0.iter_mut().zip(colors) {
            *pixel = color.map(painting::to_network_sample);
        }
    };
    let count = channels.to_rgb().count();
    for (y, out) in rows.zip(out.chunks_exact_mut(painted_row.len() * count)) {
        painter.paint_row(look, y, &mut read_row, &mut painted_row);
        let source_pixels = source.row(y).chunks_exact(channels.count());
        for ((out, color), source_pixel) in out.chunks_exact_mut(count).zip(&painted_row).zip(source_pixels) {
            for (out, sample) in out.iter_mut().zip(color) {
                // The painter gives 16 bits.
                *out = T::clamp(((u32::from(*sample) * T::MAX + 32_767) / 65_535) as i32);
            }
            if channels.has_alpha() {
                out[3] = source_pixel[channels.colors()];
            }
        }
    }
}

/// The pixels of a row as red, green and blue of 16 bits. Transparent ones lie on white paper.
pub(crate) fn colors_on_white<T: Sample>(channels: Channels, row: &[T]) -> impl Iterator<Item = [u16; 3]> {
    const WHITE: u32 = 65_535;
    row.chunks_exact(channels.count()).map(move |pixel| {
        let in_16_bits = |sample: T| Into::<u32>::into(sample) * (WHITE / T::MAX);
        let alpha = if channels.has_alpha() { in_16_bits(pixel[channels.colors()]) } else { WHITE };
        std::array::from_fn(|i| {
            let color = in_16_bits(pixel[i.min(channels.colors() - 1)]);
            let on_white = u64::from(color) * u64::from(alpha) + u64::from(WHITE) * u64::from(WHITE - alpha);
            ((on_white + u64::from(WHITE / 2)) / u64::from(WHITE)) as u16
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_shows_through_lies_on_white() {
        let colors_of = |channels, row: &[u8]| colors_on_white(channels, row).collect::<Vec<_>>();
        assert_eq!(colors_of(Channels::Rgb, &[0, 255, 1]), [[0, 65_535, 257]]);
        assert_eq!(colors_of(Channels::GrayAlpha, &[7, 255, 7, 0]), [[1799; 3], [65_535; 3]]);
        assert_eq!(colors_of(Channels::Rgba, &[0, 0, 255, 51]), [[52_428, 52_428, 65_535]]);
    }
}
