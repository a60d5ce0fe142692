//! The gate decides which devices may connect with this node, and which albums each may read. The node's loop sets the rules. The
//! network layer (the crate `net`, also called the *guard*) asks for each connection, through [`net::Policy`] at the end of
//! this file.
//!
//! The members of the albums here may connect. But a user who has just joined an album does not have it yet, so its members are
//! not known here. So the devices that are *expected* to send it may connect too: those that the central server names, or that
//! answered the invitation code. The user's other computers may connect without a common album, to tell this one of their albums.
//! So may a *carrier*: a user whom a signed op lets in that has come without its album, and who can bring that op's history.
//! Revoked devices may never connect, nor those of users whom this user has blocked. `shut_out` decides who is revoked or paused.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;
use engine::Access;
use parking_lot::Mutex;

/// Largest number of devices to expect for albums that have not arrived, since a central that lies could name them
/// without end.
const EXPECTED_MAX: usize = 1_024;
/// How long an expected device keeps its place after it was last named, if another one needs a place. Until an album has
/// arrived, the central is asked for its members again and again, so those keep theirs.
const EXPECTED_FOR: Duration = Duration::from_secs(10 * 60);

/// The guard's rules, shared between the node and the tasks of its connections.
#[derive(Default)]
pub struct Gate(Mutex<Rules>);

#[derive(Default)]
struct Rules {
    /// What follows from the albums here.
    access: Access,
    /// The user of this home.
    own_user: Option<UserId>,
    /// Devices that might have albums which have not arrived here.
    expected: BTreeMap<PublicKey, ExpectedDevice>,
    /// See [`engine::Engine::carriers`].
    carriers: BTreeSet<UserId>,
    /// Users whose devices may not connect, also those that they add later.
    blocked_users: BTreeSet<UserId>,
    /// Whether nobody may connect, because the node is offline.
    is_closed: bool,
    /// Certificates of the devices that could connect when the guard last asked about them.
    certificates: BTreeMap<PublicKey, Certificate>,
}

struct ExpectedDevice {
    /// The albums that it might have.
    albums: BTreeSet<AlbumId>,
    /// When it was last named as one that might have an album.
    named_at: Instant,
}

impl Gate {
    /// Replaces the albums' rules. The caller then makes the guard check its connections again.
    pub(crate) fn set_access(&self, access: Access) {
        self.0.lock().access = access;
    }

    pub(crate) fn set_carriers(&self, users: BTreeSet<UserId>) {
        self.0.lock().carriers = users;
    }

    pub(crate) fn set_own_user(&self, user: Option<UserId>) {
        self.0.lock().own_user = user;
    }

    /// From now on no device of this user may connect, or all may again that the albums let in. The caller then makes the
    /// guard check its connections again.
    pub fn set_user_blocked(&self, user: UserId, is_blocked: bool) {
        let blocked_users = &mut self.0.lock().blocked_users;
        match is_blocked {
            true => blocked_users.insert(user),
            false => blocked_users.remove(&user),
        };
    }

    pub(crate) fn set_closed(&self, is_closed: bool) {
        self.0.lock().is_closed = is_closed;
    }

    pub fn is_user_blocked(&self, user: &UserId) -> bool {
        self.0.lock().blocked_users.contains(user)
    }

    /// From now on this device may connect, because it might have this album, until the album says that its user was
    /// removed. That holds even if its user turns out to be no member; then it can read nothing. If there are too many such
    /// devices, those that were not named for a while are no longer expected. Returns `false` if that frees no place.
    pub fn expect_device(&self, device: PublicKey, album: AlbumId) -> bool {
        self.expect_device_at(device, album, Instant::now())
    }

    fn expect_device_at(&self, device: PublicKey, album: AlbumId, now: Instant) -> bool {
        let expected = &mut self.0.lock().expected;
        if expected.len() >= EXPECTED_MAX && !expected.contains_key(&device) {
            expected.retain(|_, known| now.duration_since(known.named_at) < EXPECTED_FOR);
            if expected.len() >= EXPECTED_MAX {
                return false;
            }
        }
        let new = || ExpectedDevice { albums: BTreeSet::new(), named_at: now };
        let expected_device = expected.entry(device).or_insert_with(new);
        expected_device.albums.insert(album);
        expected_device.named_at = now;
        true
    }

    /// Takes [`Gate::expect_device`] back. The caller then makes the guard check its connections again.
    pub(crate) fn stop_expecting(&self, device: &PublicKey, album: &AlbumId) {
        let expected = &mut self.0.lock().expected;
        if let Some(expected_device) = expected.get_mut(device) {
            expected_device.albums.remove(album);
            if expected_device.albums.is_empty() {
                expected.remove(device);
            }
        }
    }

    /// The devices that are expected to send this album.
    pub fn expected_devices(&self, album: &AlbumId) -> Vec<PublicKey> {
        let rules = self.0.lock();
        let expected = rules.expected.iter().filter(|(_, expected)| expected.albums.contains(album));
        expected.map(|(device, _)| *device).collect()
    }

    /// Whether the albums here let a device with this certificate in. Unlike `may_link`, it leaves out the expected devices,
    /// so the answer does not depend on what a central says.
    pub fn admits(&self, certificate: &Certificate) -> bool {
        self.0.lock().access.may_link(certificate)
    }

    /// As [`Gate::admits`], and also for the device of a carrier. Signed ops name both, so their addresses are worth keeping.
    pub(crate) fn admits_or_awaits(&self, certificate: &Certificate) -> bool {
        self.admits(certificate) || {
            let rules = self.0.lock();
            rules.carriers.contains(&certificate.user()) && !rules.access.is_revoked(certificate)
        }
    }

    /// Whether this device was revoked or its user removed from an album, and may be told so. A blocked user is told nothing.
    pub(crate) fn has_shut_out(&self, certificate: &Certificate) -> bool {
        let rules = self.0.lock();
        let user = certificate.user();
        let was_removed = rules.access.former.values().any(|users| users.contains(&user));

        !rules.is_closed
            && !rules.blocked_users.contains(&user)
            && (was_removed || rules.access.is_revoked(certificate))
    }
}

impl net::Policy for Gate {
    fn may_link(&self, device: &PublicKey, certificate: &Certificate) -> bool {
        let mut rules = self.0.lock();
        let is_revoked = rules.access.is_revoked(certificate);
        let is_blocked = rules.is_closed || rules.blocked_users.contains(&certificate.user());
        let mut expected_albums =
            rules.expected.get(device).into_iter().flat_map(|expected| &expected.albums);
        // If an album has arrived meanwhile, it may say that the device's user was removed.
        let is_expected = expected_albums.any(|album| !rules.access.is_former(album, certificate));
        let is_own = rules.own_user == Some(certificate.user());
        let is_carrier = rules.carriers.contains(&certificate.user());
        let is_welcome = rules.access.may_link(certificate) || is_expected || is_own || is_carrier;
        let may_link = !is_revoked && !is_blocked && is_welcome;
        if may_link {
            rules.certificates.insert(*device, certificate.clone());
        } else {
            rules.certificates.remove(device);
        }
        may_link
    }

    fn may_read(&self, device: &PublicKey, topic: &AlbumId) -> bool {
        let rules = self.0.lock();
        rules.certificates.get(device).is_some_and(|certificate| rules.access.may_read(topic, certificate))
    }
}

#[cfg(test)]
mod tests {
    use crdt::keys::KeyPair;
    use net::Policy as _;

    use super::*;

    /// A revocation counts more than an album that does not know of it yet, and more than an album that this node looks
    /// for.
    #[test]
    fn nothing_lets_a_revoked_device_in() {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]).public());
        let certificate = Certificate::issue(&root, &device);
        let album = AlbumId([3; 32]);
        let mut access = Access::default();
        access.readers.insert(album, [certificate.user()].into());
        let gate = Gate::default();
        gate.set_access(access.clone());
        gate.expect_device(device, album);
        assert!(gate.may_link(&device, &certificate) && gate.may_read(&device, &album));
        access.revoked.insert((certificate.user(), device));
        gate.set_access(access);
        assert!(!gate.may_read(&device, &album));
        assert!(!gate.may_link(&device, &certificate) && !gate.admits(&certificate));
    }

    #[test]
    fn the_number_of_expected_devices_is_limited() {
        let gate = Gate::default();
        let device = |n: usize| {
            let mut key = [0; 32];
            key[..8].copy_from_slice(&n.to_be_bytes());
            PublicKey(key)
        };
        let album = AlbumId([1; 32]);
        assert!((0..EXPECTED_MAX).all(|n| gate.expect_device(device(n), album)));
        assert!(!gate.expect_device(device(EXPECTED_MAX), album), "one past");
        assert!(gate.expect_device(device(7), album), "who is expected stays so");
        // Only one of them is named again, as the others have sent their albums long ago.
        let later = Instant::now() + EXPECTED_FOR;
        assert!(gate.expect_device_at(device(7), album, later));
        assert!(gate.expect_device_at(device(EXPECTED_MAX), album, later), "the others give their places");
        assert_eq!(gate.expected_devices(&album), [device(7), device(EXPECTED_MAX)]);
    }
}
