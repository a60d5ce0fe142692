//! Paints pictures in a style, with small neural networks. The result has the same bytes on every machine.
//!
//! | term | meaning |
//! |---|---|
//! | [`Style`] | how to paint: a name such as `starry`, or the [`StyleDescription`] of any picture |
//! | [`Sketch`] | a small copy of the picture that is painted |
//! | [`Look`] | what the network needs for one picture in one style, computed from its sketch |
//! | [`Painter`] | paints rows of the picture with a look |
//! | [`ClipLook`] | the look that similar frames of a clip share |
//! | [`PersonMask`] | where in a picture a person is, for filters that change only what is behind them |
//!
//! To paint a picture, add its rows to a sketch, get the look from [`Style::look`] and a painter from [`Style::painter`], and call
//! [`Painter::paint_row`] for each row. The filters `style` and `backdrop` of the crate `filters` are the users of this crate.
//!
//! A painted row depends only on the look and on the rows around it ([`Style::source_rows`]). So different threads or machines
//! can paint parts of one picture.
//!
//! This library opens no file, reads no clock and starts no thread. The painting networks use integers alone: their sums do not
//! depend on the order of addition, so each processor may use its fastest instructions.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod any_style;
mod clip_look;
mod convolution;
mod described;
mod graph;
mod kernel;
mod layer;
mod light;
mod look;
mod moments;
mod network;
mod norm;
mod painter;
mod person;
mod position_weights;
mod rows;
mod sketch;
mod styles;
mod tensor;
mod weights;

use std::fmt;
use std::ops::Range;

pub use clip_look::ClipLook;
pub use described::StyleDescription;
pub use look::Look;
use network::Network;
pub use painter::Painter;
pub use person::PersonMask;
pub use sketch::{Sketch, to_network_sample};
pub use styles::{STYLES, StyleInfo};
use weights::NAMED_STYLES;

/// The largest sample that a [`Painter`] reads: full brightness.
pub(crate) const SAMPLE_MAX: i16 = i16::MAX;

/// A style to paint in: one of [`STYLES`], or the style of any picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style(StyleKind);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StyleKind {
    /// The index in [`STYLES`].
    Named(u8),
    /// The style of a picture.
    Described(StyleDescription),
}

impl Style {
    /// The style of this name, which must be in small letters.
    pub fn named(name: &str) -> Option<Style> {
        STYLES.iter().position(|style| style.name == name).map(|index| Style(StyleKind::Named(index as u8)))
    }

    /// The style of a picture that was described.
    pub fn described(description: StyleDescription) -> Style {
        Style(StyleKind::Described(description))
    }

    fn network(self) -> &'static Network {
        match &self.0 {
            StyleKind::Named(_) => &NAMED_STYLES.network,
            StyleKind::Described(_) => any_style::network(),
        }
    }

    /// Computes the look of a picture in this style. The sketch must have all rows of the picture.
    pub fn look(self, sketch: &Sketch) -> Look {
        let style_numbers = match &self.0 {
            StyleKind::Named(index) => &NAMED_STYLES.numbers[usize::from(*index)],
            StyleKind::Described(description) => &any_style::style_numbers(&description.0),
        };
        Look::new(self.network(), style_numbers, sketch.size(), &sketch.samples())
    }

    /// A painter for pictures of this width and height.
    pub fn painter(self, size: [u32; 2]) -> Painter {
        Painter::new(self.network(), size)
    }

    /// The rows of a picture of `height` rows that the result's rows `rows` depend on: fewer than 64 above and below them.
    pub fn source_rows(self, height: u32, rows: Range<u32>) -> Range<u32> {
        self.network().source_rows(height, rows)
    }
}

/// The name of the style, or its description as text.
impl fmt::Display for Style {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            StyleKind::Named(index) => f.write_str(STYLES[usize::from(*index)].name),
            StyleKind::Described(description) => description.fmt(f),
        }
    }
}
