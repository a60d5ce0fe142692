//! `look:NAME,PERCENT`: one of a few finished looks, mixed with the source. Gray pictures become Rgb; alpha is kept.
//!
//! A look changes the saturation, and then maps each channel by a curve. Neither clips, so light and dark shades stay apart. It is one
//! step, so that an edit can tell its look from its sliders, and replace it.

use crate::filter::*;
use crate::{planes, tone};

/// The darkest 16-bit tone of a look, which is 3 with 8 bits. Its lightest tone is as far from white.
const MARGIN: u32 = 3 * 257;
/// 1 in the fixed-point factors of the saturation.
const ONE: i32 = 4096;

/// What a look does. The numbers are those of the filters with the same names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Values {
    saturation: i32,
    shadows: i32,
    curve: i32,
    /// The `lightness` of red, green and blue.
    tint: [i32; 3],
}

const NAMES: [Choice; 5] = [
    Choice { name: "vivid", looks: "strong colours and more contrast" },
    Choice { name: "golden", looks: "the warm light of an evening" },
    Choice { name: "soft", looks: "pale colours and less contrast" },
    Choice { name: "classic", looks: "black and white with more contrast" },
    Choice { name: "sepia", looks: "the brown tone of an old print" },
];

/// In the order of [`NAMES`].
const VALUES: [Values; 5] = [
    Values { saturation: 60, shadows: 20, curve: 14, tint: [0, 0, 0] },
    Values { saturation: 15, shadows: 20, curve: 4, tint: [11, 2, -15] },
    Values { saturation: -18, shadows: 15, curve: -16, tint: [4, 0, -4] },
    Values { saturation: -100, shadows: 15, curve: 26, tint: [0, 0, 0] },
    Values { saturation: -100, shadows: 10, curve: 8, tint: [20, 1, -22] },
];

/// A look with its strength.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// Its place in [`NAMES`].
    index: usize,
    percent: u32,
}

impl Filter for Look {
    const INFO: FilterInfo = FilterInfo {
        name: "look",
        parameters: "NAME [, PERCENT (0-100)], 100 if left out",
        example: "look:vivid",
        description: "gives a finished look, and keeps light and dark shades",
    };
    const GOLDEN: &'static [Golden] = &[
        ("look:vivid", [0xa426_fa1d_ee00_a090, 0x1da5_f37c_42a5_f40c, 0x0bc5_256d_07ac_6ba2]),
        ("look:golden,50", [0xfb01_e60b_b3ab_cdd0, 0x055e_5839_e7ff_6854, 0xa5f8_cb26_ea00_c1e0]),
        ("look:soft", [0x728d_cc18_83f3_12a0, 0x5d94_8dbb_3e5d_c3bb, 0x3a52_f771_6104_e545]),
        ("look:classic", [0x987a_7484_f18d_b7f4, 0xf570_2b63_babc_164d, 0x4823_39cd_6476_0258]),
        ("look:sepia", [0x4f06_8fd7_00f7_cc54, 0xe382_6b53_78a4_bb08, 0x6972_6e7b_c175_524f]),
    ];
    const CHOICES: &'static [Choice] = &NAMES;
    const SHOWS_SMALL: bool = true;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_rgb;
    /// The curves of red, green and blue.
    type Tables = [Vec<u16>; 3];

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("a NAME, and at most a PERCENT", 1..=2)?;

        let name = parameters.texts[0];
        let index = NAMES.iter().position(|choice| choice.name.eq_ignore_ascii_case(name));
        let index = index.ok_or_else(|| parameters.unknown_choice(name, Self::CHOICES))?;

        let percent = parameters.optional(1, 100, |parameters| parameters.whole(1, "percent", 0, 100))?;
        Ok(Self { index, percent })
    }

    fn parameters_text(&self) -> String {
        let name = NAMES[self.index].name;
        if self.percent == 100 { name.to_owned() } else { format!("{name},{}", self.percent) }
    }

    fn make_tables(&self, picture: &Picture) -> [Vec<u16>; 3] {
        let values = VALUES[self.index];
        values.tint.map(|tint| tone::curve_table(picture.sample_max(), |sample| values.tone(tint, sample)))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, curves: &Self::Tables, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let saturation = VALUES[self.index].saturation;
        let percent = self.percent as i32;

        let with_look = |color: [T; 3]| {
            let saturated = with_saturation(saturation, color);
            let mixed = |channel: usize| {
                let toned = i32::from(curves[channel][saturated[channel].signed() as usize]);
                T::clamp((toned * percent + color[channel].signed() * (100 - percent) + 50) / 100)
            };
            [mixed(0), mixed(1), mixed(2)]
        };

        match source.shape.channels {
            Channels::Gray => planes::map(source.rows(rows), out, |[luma]| with_look([luma; 3])),
            Channels::GrayAlpha => planes::map(source.rows(rows), out, |[luma, alpha]| {
                let [r, g, b] = with_look([luma; 3]);
                [r, g, b, alpha]
            }),
            channels => tone::look_up_colors(channels, with_look, source.rows(rows), out),
        }
    }
}

impl Values {
    /// The new value of a 16-bit sample, in a channel with this tint.
    fn tone(self, tint: i32, sample: u32) -> u16 {
        const WHITE: u32 = 65_535;

        let lifted = shadows::curve(self.shadows, sample, WHITE);
        let steepened = curve::steepen(self.curve, lifted);
        let tinted = lightness::bend(tint, steepened);

        (MARGIN + tinted * (WHITE - 2 * MARGIN) / WHITE) as u16
    }
}

/// Like `saturation:N`. But a colour gains less the nearer one of its channels is to black or white, so that none is clipped.
#[inline(always)]
fn with_saturation<T: Sample>(percent: i32, [r, g, b]: [T; 3]) -> [T; 3] {
    if percent <= 0 {
        return saturation::saturated(percent, [r, g, b]);
    }

    let luma = grayscale::luma(r, g, b).signed();
    let largest = r.signed().max(g.signed()).max(b.signed());
    let smallest = r.signed().min(g.signed()).min(b.signed());

    // How much of the way from the luma to white, or to black, the colour has gone already.
    let towards_white = (largest - luma) * ONE / (T::MAX as i32 - luma).max(1);
    let towards_black = (luma - smallest) * ONE / luma.max(1);
    let unused = ONE - towards_white.max(towards_black);

    let factor = ONE + unused * percent / 100;
    let moved = |sample: T| T::clamp(luma + (((sample.signed() - luma) * factor + ONE / 2) >> 12));
    [moved(r), moved(g), moved(b)]
}
