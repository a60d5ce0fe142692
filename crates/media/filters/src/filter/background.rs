//! `background:WHAT`: replaces what is behind a person by another picture, by a colour, or by nothing.
//!
//! The person is found as for [`backdrop`](crate::backdrop), in a first pass (the *survey*). If there is nobody in the picture,
//! all of it is replaced.
//!
//! A picture is too large for a recipe, so the text names it by two hashes: `background:FILE,PIXELS`. `FILE` is the BLAKE3 of its
//! file, by which the caller finds it; the caller decodes it for [`Recipe::with_background`](crate::Recipe::with_background).
//! `PIXELS` is the beginning of its pixel hash. It tells a program whose decoder gives other pixels that it cannot make this result.

use std::ops::ControlFlow;
use std::sync::Arc;

use painting::PersonMask;

use crate::filter::*;
use crate::plan::Plan;
use crate::raster::{Raster, Samples};
use crate::step::Step;
use crate::style::colors_on_white;
use crate::{Crop, chain, golden};

/// Full scale of the mask, and of all samples while they are mixed.
const FULL: u64 = 65_535;

/// The word for no background, and the names of colours with their digits. They are part of recipes in albums, so they never change.
const WORDS: &[Choice] = &[
    Choice { name: "none", looks: "transparent" },
    Choice { name: "white", looks: "ffffff" },
    Choice { name: "gray", looks: "808080" },
    Choice { name: "black", looks: "000000" },
    Choice { name: "red", looks: "ff0000" },
    Choice { name: "orange", looks: "ffa500" },
    Choice { name: "yellow", looks: "ffff00" },
    Choice { name: "green", looks: "00ff00" },
    Choice { name: "blue", looks: "0000ff" },
    Choice { name: "purple", looks: "800080" },
    Choice { name: "pink", looks: "ffc0cb" },
];

/// What comes behind the person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Background(Kind);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Nothing,
    /// Red, green and blue, and the colour's name if it was written as one.
    Color([u8; 3], Option<&'static str>),
    Picture(PictureId),
}

/// How a recipe names a picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PictureId {
    pub file: [u8; 32],
    /// `None` if whoever wrote the recipe has not decoded the file.
    pixels: Option<u64>,
}

impl PictureId {
    /// Whether these can be the pixels of the picture.
    pub(crate) fn fits(&self, picture: &Raster) -> bool {
        self.pixels.is_none_or(|pixels| pixels == golden::head(&picture.pixel_hash()))
    }
}

impl Background {
    /// The picture whose file has this hash, with its pixels if they are known.
    pub(crate) fn picture(file: [u8; 32], picture: Option<&Raster>) -> Background {
        let pixels = picture.map(|picture| golden::head(&picture.pixel_hash()));
        Background(Kind::Picture(PictureId { file, pixels }))
    }

    pub(crate) fn picture_id(&self) -> Option<PictureId> {
        match self.0 {
            Kind::Picture(id) => Some(id),
            _ => None,
        }
    }
}

#[derive(Default)]
pub(crate) struct BackgroundTables {
    /// `None` until the survey has seen the picture.
    person: Option<PersonMask>,
    /// Width and height of the result.
    size: [u32; 2],
    /// The background as it was decoded. `Plan::set_background` puts it here.
    pub picture: Option<Arc<Raster>>,
    /// The same in the size of the result. It is made after the first survey, and serves all frames of a clip.
    fitted: Option<Raster>,
}

impl Filter for Background {
    const INFO: FilterInfo = FilterInfo {
        name: "background",
        parameters: "IMAGE, a colour (a name, or RRGGBB), or none",
        example: "background:white",
        description: "puts another image, a colour or nothing behind a person",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("background:00b140", [0xca1f_d01c_b51d_7552, 0x068e_6437_ca92_f9d4, 0x55bc_b4c8_c7f4_0ca7]),
        ("background:none", [0x00ac_3683_dcb9_3877, 0xd5de_269d_0f7f_e7d4, 0x06cb_1171_b732_81d8]),
    ];
    const TESTED_LATE: bool = true;
    const CHOICES: &'static [Choice] = WORDS;
    type Tables = BackgroundTables;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("an image, a colour or none", 1..=2)?;
        let kind = match parameters.texts[..] {
            [file, pixels] => parse_picture(file, Some(pixels)),
            ref texts => parse_word(texts[0]).or_else(|| parse_picture(texts[0], None)),
        };
        kind.map(Background).ok_or_else(|| parameters.unknown_choice(&parameters.texts.join(","), WORDS))
    }

    fn parameters_text(&self) -> String {
        match self.0 {
            Kind::Nothing => "none".to_owned(),
            Kind::Color(_, Some(name)) => name.to_owned(),
            Kind::Color(color, None) if color.iter().all(|part| part % 0x11 == 0) => {
                color.map(|part| format!("{:x}", part / 0x11)).concat()
            }
            Kind::Color(color, None) => color.map(|part| format!("{part:02x}")).concat(),
            Kind::Picture(PictureId { file, pixels }) => {
                let pixels = pixels.map_or_else(String::new, |pixels| format!(",{pixels:016x}"));
                format!("{}{pixels}", blake3::Hash::from_bytes(file))
            }
        }
    }

    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let channels = if self.0 == Kind::Nothing { Channels::Rgba } else { source.channels.to_rgb() };
        Ok(source.with_channels(channels))
    }

    fn make_tables(&self, picture: &Picture) -> BackgroundTables {
        BackgroundTables {
            size: [picture.result.width, picture.result.height],
            ..BackgroundTables::default()
        }
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Sketch(PersonMask::new_sketch([picture.source.width, picture.source.height])))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut BackgroundTables) {
        let Survey::Sketch(sketch) = survey else { return };
        tables.person = Some(PersonMask::find(sketch));
        if let Some(picture) = tables.picture.take() {
            tables.fitted = Some(cover(&picture, tables.size));
        }
    }

    fn make_band<T: Depth>(
        &self,
        tables: &BackgroundTables,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        // The survey comes first, so there always is a mask.
        let Some(person) = &tables.person else { return };
        let Shape { width, channels, .. } = source.shape;
        let out_row_len = out.len() / rows.len();
        for (y, out) in rows.zip(out.chunks_exact_mut(out_row_len)) {
            let behind = match (self.0, &tables.fitted) {
                (Kind::Color(color, _), _) => {
                    Some(vec![color.map(|part| u16::from(part) * 257); width as usize])
                }
                (_, fitted) => fitted.as_ref().map(|fitted| row_on_white(fitted, y)),
            };
            let pixels = source.row(y).chunks_exact(channels.count()).zip(person.row(y));
            let out_pixels = out.chunks_exact_mut(out_row_len / width as usize);
            for (x, (out, (pixel, mask))) in out_pixels.zip(pixels).enumerate() {
                mix(channels, pixel, mask, behind.as_ref().map(|row| row[x]), out);
            }
        }
    }
}

/// Reads `none`, the name of a colour, or its digits.
fn parse_word(text: &str) -> Option<Kind> {
    let text = if text.eq_ignore_ascii_case("grey") { "gray" } else { text };
    match WORDS.iter().find(|word| word.name.eq_ignore_ascii_case(text)) {
        Some(word) => {
            Some(parse_color(word.looks).map_or(Kind::Nothing, |it| Kind::Color(it, Some(word.name))))
        }
        None if text.eq_ignore_ascii_case("transparent") => Some(Kind::Nothing),
        None => parse_color(text.strip_prefix('#').unwrap_or(text)).map(|color| Kind::Color(color, None)),
    }
}

/// Reads `RRGGBB` or `RGB`, as in CSS.
fn parse_color(text: &str) -> Option<[u8; 3]> {
    let digits: Option<Vec<u8>> = text.chars().map(|digit| digit.to_digit(16).map(|it| it as u8)).collect();
    match digits?[..] {
        [red, green, blue] => Some([red, green, blue].map(|digit| digit * 0x11)),
        [r1, r2, g1, g2, b1, b2] => Some([r1 << 4 | r2, g1 << 4 | g2, b1 << 4 | b2]),
        _ => None,
    }
}

fn parse_picture(file: &str, pixels: Option<&str>) -> Option<Kind> {
    let file = *blake3::Hash::from_hex(file).ok()?.as_bytes();
    let pixels = match pixels {
        Some(digits) if digits.len() == 16 => Some(u64::from_str_radix(digits, 16).ok()?),
        Some(_) => return None,
        None => None,
    };
    Some(Kind::Picture(PictureId { file, pixels }))
}

/// The largest middle part of a picture that has the proportions of this size, scaled to it.
fn cover(picture: &Raster, [width, height]: [u32; 2]) -> Raster {
    let scaled = |side: u32, to: u32, from: u32| (u64::from(side) * u64::from(to)).div_ceil(from.into());
    let part_width = scaled(picture.height, width, height).min(picture.width.into()) as u32;
    let part_height = scaled(picture.width, height, width).min(picture.height.into()) as u32;
    let (x, y) = ((picture.width - part_width) / 2, (picture.height - part_height) / 2);
    let (crop, bits) = (Crop { x, y, width: part_width, height: part_height }, picture.samples.bits());
    let run = |plan, source: &Raster| chain::run(&[plan], source, None, &mut |_| ControlFlow::Continue(()));
    let part = Plan::new(Step::Crop(crop), picture.shape(), bits).and_then(|plan| run(plan, picture));
    let fitted = part.and_then(|part| run(Plan::resize_to(part.shape(), [width, height], bits), &part));
    fitted.expect("the part lies inside the picture, and nobody cancels")
}

fn row_on_white(picture: &Raster, y: u32) -> Vec<[u16; 3]> {
    let len = picture.shape().row_len();
    let row = y as usize * len..(y as usize + 1) * len;
    match &picture.samples {
        Samples::U8(samples) => colors_on_white(picture.channels, &samples[row]).collect(),
        Samples::U16(samples) => colors_on_white(picture.channels, &samples[row]).collect(),
    }
}

/// Lays what `mask` leaves of a pixel over the colour `behind`, or over nothing. `out` is red, green, blue, and perhaps alpha.
#[inline(always)]
fn mix<T: Sample>(channels: Channels, pixel: &[T], mask: u32, behind: Option<[u16; 3]>, out: &mut [T]) {
    let step = FULL / u64::from(T::MAX);
    let widen = |sample: T| Into::<u64>::into(sample) * step;
    let narrow = |value: u64| T::saturate(((value + step / 2) / step) as i64);
    // Below a quarter is background, above three quarters is person. Else the old background would show through as a haze.
    let share = (2 * u64::from(mask)).saturating_sub(FULL / 2).min(FULL);
    let alpha = if channels.has_alpha() { widen(pixel[channels.colors()]) } else { FULL };
    let share = (share * alpha + FULL / 2) / FULL;
    for (i, out) in out[..3].iter_mut().enumerate() {
        let color = widen(pixel[i.min(channels.colors() - 1)]);
        *out = narrow(match behind {
            Some(behind) => (share * color + (FULL - share) * u64::from(behind[i]) + FULL / 2) / FULL,
            // Invisible pixels are black, so that nobody can bring the old background back.
            None if share <= step / 2 => 0,
            None => color,
        });
    }
    if let Some(out) = out.get_mut(3) {
        *out = narrow(if behind.is_some() { FULL } else { share });
    }
}
