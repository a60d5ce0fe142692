//! Codes such as `7-carpet-monkey-lamp`, by which people join an album or add a second machine to their account
//! (docs/internals/protocol.md §11).
//!
//! An example: Alice's node makes a code and opens a mailbox for it at the central; the code's number is the mailbox's.
//! Bob types the code. His node (the joiner) sends a first message to the mailbox, and a device that may let him in
//! answers: Alice's, or that of another curator or owner. After four messages Bob is a member. The central passes the
//! messages on and never learns the code's words. Whoever sends a first message has made a guess at the words, and a
//! wrong guess uses the code up.
//!
//! Without sockets, clocks or disks:
//!
//! * [`invite_words`]: the code as text
//! * [`invite`]: the contents of an invite, signed, and sealed for a device
//! * [`exchange`]: the four messages between the joiner and the device that answers, both sides
//!
//! With the node around them:
//!
//! * [`locate`]: finds the central where a code is open
//! * [`answer`]: answers a joiner of an album
//! * [`device`]: answers a new machine of the same account
//! * [`own_codes`]: the codes that this home made
//! * [`seats`]: codes for several people
//! * [`hosting`] and [`visiting`]: the two sides of a code that works across the internet, without a central between them
//! * [`nearby`]: the same in the local network
//! * [`giving_back`]: a code by which a member who has lost their machine gets their albums back
//!
//! The commands `invite`, `join`, `approve-device` and `link` are in `commands/`.
//!
//! Of two guests who use one code across the internet in the same seconds, one waits until the other is in.

pub mod answer;
pub mod device;
pub mod exchange;
pub mod giving_back;
pub mod hosting;
pub mod invite;
pub mod invite_words;
pub mod links;
pub mod locate;
pub mod nearby;
pub mod own_codes;
pub mod seats;
pub mod visiting;

/// Why a message from the other side, or from a central in between, is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    #[error("a message that is none")]
    Malformed,
    /// The words are not the same on both sides, or somebody in between changed a message.
    #[error("the words are not the same")]
    WrongWords,
    #[error("a signature that does not hold")]
    BadSignature,
    #[error("a code of another kind")]
    WrongKind,
    /// Sealed for another device, or damaged.
    #[error("a box that does not open")]
    CannotOpen,
}
