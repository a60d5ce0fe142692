//! The data of one shared album. Each member's device has a copy, and copies that received the same edits are equal, in
//! whatever order the edits came (a CRDT: an add-wins observed-remove set). The crate is pure: it has no clock, socket,
//! file, thread or random source.
//!
//! # Example
//!
//! Two replicas of an album change without hearing of each other, and then exchange their changes. Alice removes a
//! photo while Bob adds it again. Her removal names only the addition that she has seen, so the photo stays.
//!
//! ```
//! use crdt::fact::{Fact, Image, Role};
//! use crdt::id::{AlbumSeed, BlobHash, Incarnation};
//! use crdt::keys::{Certificate, KeyPair};
//! use crdt::{Album, Author, Draft, Trust};
//!
//! // A user's root key certifies the key of a device. A real program takes these seeds from a random source.
//! let [alice, bob] = [1, 2].map(|seed| {
//!     let root = KeyPair::from_seed(&[seed; 32]);
//!     let device = KeyPair::from_seed(&[seed + 100; 32]);
//!     let certificate = Certificate::issue(&root, &device.public());
//!     Author { device, certificate, incarnation: Incarnation([seed; 16]) }
//! });
//!
//! let cat = Fact::Image(Image::classic("cat.jpg", BlobHash([7; 32]), 1000, 0));
//! let grant = Fact::Grant { user: bob.user(), role: Role::Contributor, name: "bob".into(), at: 0, invite: None };
//!
//! let (mut at_alice, _genesis) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 0)?;
//! at_alice.author(&alice, Draft { facts: vec![grant, cat.clone()], removes: vec![] })?;
//! let mut at_bob = at_alice.clone();
//!
//! // The replicas diverge.
//! let seen = at_alice.images().map(|image| image.id).collect();
//! let removal = at_alice.author(&alice, Draft { facts: vec![], removes: seen })?;
//! let addition = at_bob.author(&bob, Draft { facts: vec![cat], removes: vec![] })?;
//! assert_eq!(at_alice.image_count(), 0);
//! assert_ne!(at_alice.digest(), at_bob.digest());
//!
//! // They merge. Ops may arrive in any order, and more than once.
//! for op in removal.iter().chain(&addition) {
//!     at_alice.receive(op.clone(), Trust::Verify);
//!     at_bob.receive(op.clone(), Trust::Verify);
//! }
//! assert_eq!(at_alice.image_count(), 1);
//! assert_eq!(at_alice.digest(), at_bob.digest());
//! # Ok::<(), crdt::AuthorError>(())
//! ```
//!
//! # Terms and modules
//!
//! The words of this crate:
//! * A *fact* is one statement, such as "this image is in the album" or "this user is a viewer".
//! * An *op* is one edit. It carries facts that one author wrote together, and names facts that it removes. Its
//!   *header* is signed.
//! * An *actor* is an author of ops: one device of a user. Its ops take sequence numbers (`seq`): one for each
//!   fact, or one where there is none.
//! * A *dot*, (actor, seq), names a fact.
//! * The *past* of an op is all that its author had received: the ops that it names as its *parents*, their parents,
//!   and so on.
//! * An op is *valid* if its author had the right to write it. Otherwise it is *held*: kept, but without effect.
//! * A fact is *live* if its op is valid and no valid op removes it.
//! * Within this crate ops, actors and users have numbers, which take less room than their ids (`graph::OpNumber`). A
//!   variable `op` is such a number where it is not an [`op::Op`]; a variable `fact` is mostly a `graph::FactPosition`.
//!
//! [`Album`], one device's copy of an album, is the way in. Its methods are spread over the modules by topic:
//!
//! | topic | modules |
//! |---|---|
//! | what travels | [`op`], [`header`], [`fact`], [`id`], [`keys`]; without its album, `member_ops` |
//! | writing ops | `author`, [`undo`] |
//! | receiving ops | `album`, with `admit`, `waiting` and `rights` |
//! | what is kept | `graph` (all ops), `live` (tables of the live facts), `checkpoint` (both, saved for a quick start) |
//! | what people see | `view`, [`note`], [`order`], [`history`], [`story`], [`purge`], `carry`, `overruled`, `held`, `since`, `inspect` |
//! | writing the work of a revoked device again | [`revoked_work`] |
//! | an album that goes on under another owner | `succession` |
//! | the album as it was, and what has changed since | [`past`] |
//! | comparing two copies | `sync`, [`tree`] |

mod admit;
mod album;
mod author;
pub mod carry;
mod change;
mod check;
mod checkpoint;
pub mod fact;
mod graph;
pub mod history;
pub mod id;
mod index;
mod inspect;
pub mod keys;
pub mod limits;
mod live;
pub mod member_ops;
pub mod name;
pub mod note;
pub mod op;
pub mod order;
pub mod overruled;
mod packed;
pub mod past;
pub mod purge;
pub mod revoked_work;
mod rights;
pub mod story;
pub mod succession;
mod sync;
pub mod text;
pub mod tree;
pub mod undo;
pub mod vault;
mod view;
mod waiting;

// Short paths for the modules in these folders: `crate::NAME` instead of `crate::FOLDER::NAME`.
use graph::deps;
pub use graph::{clock, shared};
use history::held;
use op::canonical_reader;
pub use op::header;

pub use album::{Album, FactId, Receipt, Trust};
pub use author::{Author, AuthorError, Draft, Revision};
pub use change::Change;
pub use checkpoint::CheckpointError;
pub use held::HeldChange;
pub use held::{HeldCommand, HeldSums};
pub use inspect::{ActorView, OpView, Tombstone};
pub use sync::Head;
pub use view::role_changes::RolesWithout;
pub use view::{
    ChatLine, DatedFile, Element, EntryRef, FileNumbers, Found, Glance, ImageView, MemberView, Outline,
    RatingView, ShownNames, name_with_digits,
};

/// Returns `error` if a rule is broken. Checks can then stand one below the other: `fail_if(broken, error)?`.
fn fail_if<E>(broken: bool, error: E) -> Result<(), E> {
    if broken { Err(error) } else { Ok(()) }
}
