//! Shared work: several devices make the parts of one result, and each part counts once.
//!
//! An example: Alice filters a large photo. It is cut into parts of some rows each. Her own machine makes some of the parts, and the
//! machines of members who share work make the others. This crate decides which device makes which part.
//!
//! Events go in, actions come out: no clock, no socket, no thread, no random source. So the same code runs in a peer and, many
//! times over, in a simulated world (`world.rs`). How to drive it: call [`Crew::handle`] with each event, then [`Crew::poll`] until no
//! action is left. Send [`Event::Tick`] a few times a second while there is work.
//!
//! The rules:
//! - A device that has nothing to do gets the next part.
//! - A device that falls silent counts as lost, and others make its parts.
//! - When no parts are left, an idle device takes over one that waits in another's queue. Failing that, it also makes one that a
//!   slower device still works on. The first result counts.
//! - Some results of other devices are checked. A device that sent a wrong one gets no more parts.
//!
//! `event.rs` has what goes in and comes out, `crew/` makes the decisions, and `wire.rs` has the messages between two devices.

mod crew;
mod event;
pub mod limits;
mod wire;
#[cfg(test)]
mod world;

pub use crew::{Crew, DeviceReport, DeviceState};
pub use event::{Action, Event, PartId};
pub use wire::{AnswerFrame, Refusal, RefusalCode, RowsRequest, is_rows_request};
