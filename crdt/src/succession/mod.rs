//! How an album outlives its owner (docs/internals/protocol.md, "Succession").
//!
//! An album never changes its owner. Instead a member, the *heir*, begins a *successor*: an ordinary new album that repeats the
//! old one's members and content. Each member then *follows* it or stays. For a follower the old album becomes a hidden *archive*.
//!
//! | file | what it decides |
//! |---|---|
//! | `records` | how all this is written into facts, which older programs keep without reading them |
//! | `offers` | whom the owner has named, and which successors a member may be asked about |
//! | `proofs` | how a device that has missed a hand-over can check it without the successor |
//! | `founding` | what the heir writes into a successor besides its content |
//! | `late_members` | which removals from the old album still hold in a successor |
//! | `following` | which album a user follows, and what their devices do unasked |
//! | `newcomers` | which devices use a successor without having left an album |
//!
//! Nothing here changes a verdict, a role or a digest.

mod following;
mod founding;
mod late_members;
mod newcomers;
mod offers;
mod proofs;
mod records;

pub use following::{Following, Step};
pub use founding::Roster;
pub use offers::{Offer, Unfit};
pub use proofs::{HAND_OVERS_MAX, HandOver, HandOverProof};
pub(crate) use records::Records;
pub use records::Statement;
