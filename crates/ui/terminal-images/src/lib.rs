//! Draws pictures in a terminal. It decodes no files: callers bring the pixels.
//!
//! 1. [`ask()`] asks the terminal what it can do, and [`Display::of_terminal`] chooses how to draw.
//! 2. [`Display::sprite`] scales a picture, and encodes it as a [`Sprite`]. That takes time, and can be done ahead.
//! 3. [`Display::place`] makes the text that shows a sprite somewhere on the screen. [`draw_inline`] does steps 2 and 3 for
//!    pictures that stand between lines of text.
//!
//! | module | what it has |
//! |---|---|
//! | `input` | takes apart what a terminal sends: keys, pasted text and answers |
//! | `answers`, `ask` | the questions to a terminal, and what its answers mean |
//! | `method` | chooses between the ways of drawing |
//! | `kitty`, `iterm2`, `sixel`, `characters` | these ways; `palette` finds the colours for sixel |
//! | `srgb` | applies colour profiles |
//! | `tmux` | gets pictures past tmux |
//! | `pixels`, `sprite`, `inline` | scaling, placing, and drawing between lines |

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod answers;
mod ask;
mod characters;
mod inline;
pub mod input;
mod iterm2;
mod kitty;
mod method;
mod palette;
mod pixels;
mod sixel;
mod sprite;
mod srgb;
mod tmux;

pub use ask::{TypedAhead, ask, take_typed_input, take_typed_text};
pub use inline::{InlineRoom, draw_inline, draw_with_captions, write_drawing};
pub use method::{Coarseness, Display, Method};
pub use pixels::Pixels;
pub use sprite::{Cells, Fit, Sprite, move_to};
pub use srgb::to_srgb;
pub use tmux::{SETTLE_TIME, write_around_tmux};
