//! Answers a code that gives a member their albums back on a new machine (docs/internals/protocol.md §12).
//!
//! Such a code lets nobody in, so a member of any role may make one. It only brings two devices together: the four messages tell
//! the guest that this device is the one that was meant, and the connection then becomes a link. The gate judges that link like any
//! other, and the guest asks for the albums on it (`returning`).

use crdt::fact::Role;
use crdt::id::{Digest, UserId};
use crdt::keys::Certificate;

use super::answer::{JoinRefusal, TakenSeat};
use super::exchange::{AlbumOffer, CodeTarget, Person, Responder};
use super::invite::Invite;
use super::own_codes::OwnCode;
use super::{MessageError, seats};
use crate::account::returning::NO_ALBUM;
use crate::run::Node;

/// The responder's side of an exchange, and its second message.
type Offered = Result<(Responder, Vec<u8>), MessageError>;

/// Whether an offer is that of such a code.
pub fn is_offer(offer: &AlbumOffer) -> bool {
    offer.id == NO_ALBUM
}

/// Takes the code's seat for a first message, and makes the second one. That names no album and no member but this one, as it
/// is not known yet who reads it.
pub(super) fn prepare_answer(
    node: &mut Node,
    code: &OwnCode,
    first_message: &[u8],
) -> Option<(TakenSeat, Offered)> {
    let identity = node.identity()?;
    let invite = Invite::new(code.id, (NO_ALBUM, Role::None), code.words.clone(), code.until);
    let seat = seats::take_seat(node, &invite, Digest(*blake3::hash(first_message).as_bytes())).ok()??;
    let by = Person { name: identity.name, root: identity.certificate.root };
    let offer = AlbumOffer { id: NO_ALBUM, name: String::new(), owner: by.clone(), role: Role::None, by };
    let (target, no_central) = (CodeTarget::Album(offer), Digest([0; 32]));
    let device = (&identity.device, identity.certificate);
    Some((seat, Responder::new(&code.code(), first_message, (target, no_central), device, rand::rngs::OsRng)))
}

/// Checks that the guest is a device of `member`, for whom the code was made, and that it may read an album here.
pub(super) fn check_guest(
    node: &Node,
    member: UserId,
    guest: Option<Certificate>,
) -> Result<(), JoinRefusal> {
    let why = match guest {
        Some(guest) if guest.user() == member => {
            if node.gate.admits(&guest) && !node.gate.is_user_blocked(&member) {
                return Ok(());
            }
            "this computer was revoked, or you are no member any more"
        }
        _ => "this code is for a member's own account: recover that first, in a new home",
    };
    Err(("denied", why.to_owned()))
}
