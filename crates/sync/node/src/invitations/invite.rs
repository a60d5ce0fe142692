//! Invites into albums. The device that invites signs an invite and seals it in a box for each device that may answer.
//! A device that is to answer a joiner opens its box, and checks the invite against its own copy of the album
//! (`check_may_answer`).
//!
//! Device keys are public, so anybody can seal a box. Only the signature inside and the album decide.

use central::limits::MAILBOX_USES_MAX;
use central::proto::{is_one_person, one_person};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, InviteId, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, Domain, KeyPair, sealing_key, verify};
use crypto_box::SecretKey;
use engine::{MayNotAdmit, Members};
use serde::{Deserialize, Serialize};

use super::MessageError;

/// Format version of an invite for one person.
const VERSION_FOR_ONE: u64 = 1;
/// Format version of an invite for several people. Programs that do not know such invites reject it, and leave the answer
/// to other devices. Otherwise they would let one person in, under an id that belongs to none of the invite's seats
/// (`seats.rs`).
const VERSION_FOR_SEVERAL: u64 = 2;

/// The contents of an invite.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invite {
    /// [`VERSION_FOR_ONE`] or [`VERSION_FOR_SEVERAL`].
    v: u64,
    /// Memberships that result from the invite carry this id, or one derived from it.
    pub id: InviteId,
    pub album: AlbumId,
    /// The role that the invited person gets.
    pub role: Role,
    /// The words of its code.
    pub words: String,
    /// When the invite expires, in milliseconds since 1970.
    pub until: u64,
    /// How many people it is for.
    #[serde(default = "one_person", skip_serializing_if = "is_one_person")]
    pub uses: u32,
}

/// The contents of a box: an invite's text with the signature of the inviting device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedInvite {
    invite: String,
    sig: Signature,
    /// The inviting device.
    pub cert: Certificate,
}

/// Why a device does not answer for an invite.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CannotAnswer {
    #[error("an invite into another album")]
    OtherAlbum,
    #[error("an invite whose time is over")]
    Expired,
    #[error("who invited may not give that role now")]
    InviterMayNot,
    #[error("this user may not give that role")]
    AnswererMayNot,
}

impl Invite {
    /// An invite for one person.
    pub fn new(id: InviteId, (album, role): (AlbumId, Role), words: String, until: u64) -> Self {
        Self { v: VERSION_FOR_ONE, id, album, role, words, until, uses: 1 }
    }

    /// The same invite, for `uses` people.
    pub fn for_people(self, uses: u32) -> Self {
        Self { v: if uses == 1 { VERSION_FOR_ONE } else { VERSION_FOR_SEVERAL }, uses, ..self }
    }

    pub fn sign(&self, device: &KeyPair, cert: &Certificate) -> SignedInvite {
        let invite = serde_json::to_string(self).expect("plain data has a JSON text");
        SignedInvite { sig: device.sign(Domain::Invite, invite.as_bytes()), invite, cert: cert.clone() }
    }
}

impl SignedInvite {
    /// Seals it in a box for a device. Returns `None` if the device's key cannot be used for that.
    pub fn seal(&self, device: &PublicKey) -> Option<Vec<u8>> {
        let key = crypto_box::PublicKey::from(sealing_key(device)?);
        let text = serde_json::to_vec(self).expect("plain data has a JSON text");
        key.seal(&mut rand::rngs::OsRng, &text).ok()
    }

    /// Opens a box and checks the signature inside.
    pub fn open(sealed: &[u8], device: &KeyPair) -> Result<(Invite, Self), MessageError> {
        let text =
            SecretKey::from(*device.opening_key()).unseal(sealed).map_err(|_| MessageError::CannotOpen)?;
        let signed: Self = serde_json::from_slice(&text).map_err(|_| MessageError::Malformed)?;
        let inviter = &signed.cert;
        if !inviter.is_valid()
            || !verify(&inviter.device, Domain::Invite, signed.invite.as_bytes(), &signed.sig)
        {
            return Err(MessageError::BadSignature);
        }
        // The same strict rules as for all signed texts, so that every program reads them alike.
        crdt::text::check(&signed.invite).map_err(|_| MessageError::Malformed)?;
        let invite: Invite = serde_json::from_str(&signed.invite).map_err(|_| MessageError::Malformed)?;
        match (invite.v, invite.uses) {
            (VERSION_FOR_ONE, 1) | (VERSION_FOR_SEVERAL, 2..=MAILBOX_USES_MAX) => Ok((invite, signed)),
            _ => Err(MessageError::Malformed),
        }
    }
}

/// Checks whether a user (`own_user`) may answer for an invite, which the device `inviter` has signed. `now` is in milliseconds
/// since 1970.
pub fn check_may_answer(
    invite: &Invite,
    inviter: &Certificate,
    members: Members<'_>,
    own_user: &UserId,
    now: u64,
) -> Result<(), CannotAnswer> {
    // Nobody can be invited with these two roles. Such an invite is as useless as one into another album.
    if invite.album != members.album().id() || matches!(invite.role, Role::None | Role::Owner) {
        return Err(CannotAnswer::OtherAlbum);
    }
    if now >= invite.until {
        return Err(CannotAnswer::Expired);
    }
    members.check_invitation(inviter, own_user, invite.role).map_err(|who| match who {
        MayNotAdmit::Inviter => CannotAnswer::InviterMayNot,
        MayNotAdmit::Answerer => CannotAnswer::AnswererMayNot,
    })
}

impl crate::run::Snapshot {
    /// As [`check_may_answer`], for this computer.
    pub(crate) fn check_may_answer(
        &self,
        invite: &Invite,
        inviter: &Certificate,
        album: &Album,
    ) -> Result<(), CannotAnswer> {
        let Some(own_user) = self.user().filter(|_| !self.engine.is_excluded_from(album.id())) else {
            return Err(CannotAnswer::AnswererMayNot);
        };
        check_may_answer(invite, inviter, self.engine.members(album), &own_user, crate::run::clock_ms())?;

        // The engine hears of a revocation in another album only once that is on the disk.
        if self.is_shut_out(album.id(), inviter) { Err(CannotAnswer::InviterMayNot) } else { Ok(()) }
    }
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "these albums have no news")]
mod tests {
    use crdt::fact::Fact;
    use crdt::id::{AlbumSeed, Incarnation};
    use crdt::{Author, Draft};

    use super::*;

    fn author(person: u8, device: u8) -> Author {
        let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[device; 32]));
        Author {
            certificate: Certificate::issue(&root, &device.public()),
            device,
            incarnation: Incarnation([root.public().0[0]; 16]),
        }
    }

    fn invite(album: AlbumId, role: Role) -> Invite {
        let words = "carpet-monkey-lamp".to_owned();
        Invite::new(InviteId([7; 16]), (album, role), words, 1_800_000_000_000)
    }

    #[test]
    fn golden() {
        let (album, alice) = (AlbumId([5; 32]), author(1, 101));
        let signed = invite(album, Role::Contributor).sign(&alice.device, &alice.certificate);
        assert_eq!(
            signed.invite,
            r#"{"v":1,"id":"BwcHBwcHBwcHBwcHBwcHBw","album":"BQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQU","role":"contributor","words":"carpet-monkey-lamp","until":1800000000000}"#
        );
        let text = serde_json::to_string(&signed).unwrap();
        assert!(text.starts_with(r#"{"invite":"{\"v\":1,"#) && text.contains(r#","sig":""#));
        assert!(text.contains(r#","cert":{"root":""#));
        let for_several = invite(album, Role::Contributor).for_people(12);
        let signed = for_several.sign(&alice.device, &alice.certificate);
        assert!(
            signed.invite.starts_with(r#"{"v":2,"#)
                && signed.invite.ends_with(r#""until":1800000000000,"uses":12}"#)
        );
        // The longest words and the longest role fit into a box.
        let longest = Invite {
            uses: MAILBOX_USES_MAX,
            words: ["blanket", "blossom", "bicycle"].map(|word| format!("{word}x")).join("-"),
            until: (1 << 53) - 1,
            ..invite(album, Role::Contributor)
        };
        let sealed = longest.sign(&alice.device, &alice.certificate).seal(&alice.device.public()).unwrap();
        assert!(sealed.len() <= central::limits::BOX_BYTES_MAX, "{}", sealed.len());
    }

    #[test]
    fn a_box_opens_for_its_device_and_tells_who_signed() {
        let (alice, carol) = (author(1, 101), author(2, 102));
        let mine = invite(AlbumId([5; 32]), Role::Viewer);
        let signed = mine.sign(&alice.device, &alice.certificate);
        let sealed = signed.seal(&carol.device.public()).unwrap();
        assert_eq!(SignedInvite::open(&sealed, &carol.device), Ok((mine.clone(), signed.clone())));
        assert_eq!(SignedInvite::open(&sealed, &alice.device), Err(MessageError::CannotOpen));
        for (at, _) in sealed.iter().enumerate().step_by(7) {
            let mut damaged = sealed.clone();
            damaged[at] ^= 1;
            assert_eq!(SignedInvite::open(&damaged, &carol.device), Err(MessageError::CannotOpen));
        }
        for end in [0, 1, 31, 32, 47, 48, sealed.len() - 1] {
            assert_eq!(SignedInvite::open(&sealed[..end], &carol.device), Err(MessageError::CannotOpen));
        }
        // Carol's key is public: the central can seal for her what it likes. It cannot sign.
        let open = |signed: &SignedInvite| {
            let sealed = signed.seal(&carol.device.public()).unwrap();
            SignedInvite::open(&sealed, &carol.device).unwrap_err()
        };
        let other = invite(AlbumId([6; 32]), Role::Viewer).sign(&alice.device, &alice.certificate);
        for forged in [
            SignedInvite { invite: other.invite, ..signed.clone() },
            SignedInvite { cert: carol.certificate.clone(), ..signed.clone() },
            SignedInvite {
                cert: Certificate { root: carol.certificate.root, ..alice.certificate.clone() },
                ..signed.clone()
            },
            // Her own text under another domain.
            SignedInvite {
                sig: alice.device.sign(Domain::AlbumList, signed.invite.as_bytes()),
                ..signed.clone()
            },
        ] {
            assert_eq!(open(&forged), MessageError::BadSignature);
        }
        for (uses, opens) in [(2, true), (MAILBOX_USES_MAX, true), (MAILBOX_USES_MAX + 1, false), (0, false)]
        {
            let for_several = mine.clone().for_people(uses).sign(&alice.device, &alice.certificate);
            let sealed = for_several.seal(&carol.device.public()).unwrap();
            assert_eq!(SignedInvite::open(&sealed, &carol.device).is_ok(), opens, "{uses}");
        }
        let newer_text = signed.invite.replace(r#""v":1"#, r#""v":3"#);
        let newer_sig = alice.device.sign(Domain::Invite, newer_text.as_bytes());
        let newer = SignedInvite { sig: newer_sig, invite: newer_text, ..signed };
        assert_eq!(open(&newer), MessageError::Malformed);
    }

    /// The current album decides who may answer. Invites of a former curator are no longer valid, even if another
    /// curator's device answers. Only the owner gives roles above contributor. The time and the album must match.
    #[test]
    fn the_album_decides_who_answers() {
        let (alice, carol, dora) = (author(1, 101), author(2, 102), author(3, 103));
        let (mut album, _) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 0).unwrap();
        let mut say = |fact: Fact| {
            let facts = vec![fact];
            let draft = Draft { facts, removes: vec![] };
            album.author(&alice, draft).unwrap();
            album.clone()
        };
        let grant = |who: &Author, role| Fact::Grant {
            user: who.user(),
            role,
            name: "x".to_owned(),
            at: 0,
            invite: None,
        };
        say(grant(&carol, Role::Curator));
        let album = say(grant(&dora, Role::Curator));
        let by = |who: &Author| who.certificate.clone();
        let ask = |album: &Album, role, inviter: &Author, me: &Author| {
            check_may_answer(
                &invite(album.id(), role),
                &by(inviter),
                Members::without_news(album),
                &me.user(),
                0,
            )
        };
        assert_eq!(ask(&album, Role::Contributor, &carol, &dora), Ok(()));
        assert_eq!(ask(&album, Role::Viewer, &carol, &alice), Ok(()));
        assert_eq!(ask(&album, Role::Curator, &alice, &alice), Ok(()));
        assert_eq!(ask(&album, Role::Curator, &alice, &dora), Err(CannotAnswer::AnswererMayNot));
        assert_eq!(ask(&album, Role::Curator, &carol, &alice), Err(CannotAnswer::InviterMayNot));
        assert_eq!(ask(&album, Role::Owner, &alice, &alice), Err(CannotAnswer::OtherAlbum));
        assert_eq!(ask(&album, Role::None, &alice, &alice), Err(CannotAnswer::OtherAlbum));
        let elsewhere = invite(AlbumId([9; 32]), Role::Viewer);
        let answer = |invite: &Invite, now| {
            check_may_answer(invite, &by(&alice), Members::without_news(&album), &alice.user(), now)
        };
        assert_eq!(answer(&elsewhere, 0), Err(CannotAnswer::OtherAlbum));
        let mine = invite(album.id(), Role::Viewer);
        assert_eq!(answer(&mine, mine.until - 1), Ok(()));
        assert_eq!(answer(&mine, mine.until), Err(CannotAnswer::Expired));
        let demoted = say(Fact::Role { user: carol.user(), role: Role::Contributor, at: 0 });
        assert_eq!(ask(&demoted, Role::Viewer, &carol, &dora), Err(CannotAnswer::InviterMayNot));
        assert_eq!(ask(&demoted, Role::Viewer, &dora, &carol), Err(CannotAnswer::AnswererMayNot));
        let stranger = author(9, 109);
        assert_eq!(ask(&demoted, Role::Viewer, &stranger, &dora), Err(CannotAnswer::InviterMayNot));
    }
}
