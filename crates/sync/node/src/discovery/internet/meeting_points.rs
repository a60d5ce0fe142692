//! Meeting points in the DHT, where a device leaves its addresses for another one (docs/internals/protocol.md §16 calls them
//! places). A meeting point is a key that both can compute: the writer signs with it, and the reader finds the value by
//! it. Values are encrypted and all have the same length, so the DHT nodes learn nothing but the address from which a
//! value came.

use std::net::SocketAddr;
use std::time::Duration;

use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use crdt::id::PublicKey;
use crdt::keys::KeyPair;
use dht::{Dht, Item, SigningKey, VerifyingKey};
use net::punch::PORT_MIN;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::run::clock_ms;
use crate::{access::reach, random_bytes};

pub use crate::common::CodeTag;

/// Largest number of addresses that are written to a meeting point, and that are read from one.
pub const ADDRESSES_MAX: usize = 6;
/// Largest number of relays that are written to a meeting point, and that are read from one.
pub(crate) const RELAYS_MAX: usize = 2;
/// Longest address of a relay, in bytes.
const RELAY_BYTES_MAX: usize = 50;
/// Length of a text before encryption, in bytes. Six of the longest addresses need about 350, two of the longest relays
/// 120, and the open port 31.
const TEXT_BYTES: usize = 512;
const NONCE_BYTES: usize = 24;
/// Memory of Argon2 in KiB, and its passes, for the meeting points of a code. They make it expensive to look up all
/// numbers.
const ARGON2_KIB: u32 = 64 * 1024;
const ARGON2_PASSES: u32 = 2;
const DAY_MS: u64 = 24 * 3600 * 1000;

/// The addresses of a device, as it leaves them at a meeting point.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Whereabouts {
    /// When this was written, in milliseconds since 1970 by the writer's clock. A newer value replaces an older one.
    #[serde(rename = "at")]
    pub written_ms: u64,
    pub addresses: Vec<SocketAddr>,
    /// The relays to which the writer is connected, as `HOST:PORT`, for readers who cannot reach the addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// Where the writer's router may forward connections to its listener. Whoever connects there speaks first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<SocketAddr>,
}

#[derive(Clone)]
pub(crate) struct MeetingPoint {
    /// Signs the values.
    key: SigningKey,
    /// Encrypts them.
    cipher: XChaCha20Poly1305,
}

/// The meeting points of a code. Whoever knows its number can compute them; the words are not needed.
#[derive(Clone)]
pub(crate) struct CodeMeetingPoints {
    /// Where the inviter leaves addresses.
    pub host: MeetingPoint,
    /// Where the guest leaves addresses.
    pub guest: MeetingPoint,
    pub tag: CodeTag,
}

impl MeetingPoint {
    fn new(context: &str, secret: &[u8]) -> Self {
        let secret = blake3::derive_key(context, secret);
        Self {
            key: SigningKey::from_bytes(&blake3::derive_key("calotype 1 place, signing", &secret)),
            cipher: XChaCha20Poly1305::new(&blake3::derive_key("calotype 1 place, sealing", &secret).into()),
        }
    }

    /// The meeting point where `writer`, one of two devices, leaves its addresses for the other on a day (counted from
    /// 1970). Only these two can compute it. Returns `None` if the other's key is not valid.
    pub(crate) fn of_pair(
        own_device: &KeyPair,
        other_device: &PublicKey,
        writer: &PublicKey,
        day: u64,
    ) -> Option<Self> {
        let secret = [&own_device.agree(other_device)?[..], &writer.0, &day.to_le_bytes()].concat();
        Some(Self::new("calotype 1 place of a pair", &secret))
    }

    /// Stores addresses in the DHT. Returns whether a DHT node accepted them.
    pub(crate) async fn write(&self, dht: &Dht, whereabouts: &Whereabouts) -> bool {
        let seq = i64::try_from(whereabouts.written_ms).unwrap_or(i64::MAX);
        let accepting_nodes = dht.put(&self.key, Item { seq, value: self.seal(whereabouts) }).await;
        accepting_nodes > 0
    }

    /// The newest addresses that are stored in the DHT.
    pub(crate) async fn read(&self, dht: &Dht) -> Option<Whereabouts> {
        let item = dht.get(&self.key.verifying_key()).await?;
        self.open(&item.value)
    }

    fn seal(&self, whereabouts: &Whereabouts) -> Vec<u8> {
        let mut text = serde_json::to_vec(whereabouts).expect("plain data has a JSON text");
        text.resize(TEXT_BYTES, b' ');
        let nonce: [u8; NONCE_BYTES] = random_bytes();
        let sealed = self.cipher.encrypt(&XNonce::from(nonce), &text[..]);
        [&nonce[..], &sealed.expect("a text far below the cipher's limit")].concat()
    }

    fn open(&self, value: &[u8]) -> Option<Whereabouts> {
        let (nonce, sealed) = value.split_first_chunk::<NONCE_BYTES>()?;
        let text = self.cipher.decrypt(nonce.into(), sealed).ok()?;
        let mut whereabouts: Whereabouts = serde_json::from_slice(&text).ok()?;
        whereabouts.addresses.truncate(ADDRESSES_MAX);
        whereabouts.relays = allowed_relays(whereabouts.relays);
        Some(whereabouts)
    }
}

/// What this device has last left in the DHT, at which meeting point, and when. It is empty until a DHT node has accepted something.
#[derive(Default)]
pub(crate) struct LastStored(Option<(VerifyingKey, Whereabouts, Instant)>);

impl LastStored {
    /// Stores `own` with the present time, unless the same was stored at `point` less than `age_max` ago. Returns whether a DHT
    /// node has accepted it now.
    pub(crate) async fn renew(
        &mut self,
        dht: &Dht,
        point: &MeetingPoint,
        own: Whereabouts,
        age_max: Duration,
    ) -> bool {
        let key = point.key.verifying_key();
        let is_current = self
            .0
            .as_ref()
            .is_some_and(|(last_key, last, at)| *last_key == key && *last == own && at.elapsed() < age_max);
        if is_current || !point.write(dht, &Whereabouts { written_ms: clock_ms(), ..own.clone() }).await {
            return false;
        }
        self.0 = Some((key, own, Instant::now()));
        true
    }
}

impl CodeMeetingPoints {
    /// Needs about 0.1 s of processor time, and 64 MiB of memory.
    pub(crate) fn new(number: u32) -> Self {
        let mut secret = [0; 32];
        let lanes = 1;
        let params = argon2::Params::new(ARGON2_KIB, ARGON2_PASSES, lanes, Some(secret.len()))
            .expect("sizes in range");
        let argon2 = argon2::Argon2::new(argon2::Algorithm::Argon2id, argon2::Version::V0x13, params);
        let hashed =
            argon2.hash_password_into(number.to_string().as_bytes(), b"calotype 1 code's place", &mut secret);
        hashed.expect("a salt of a good length");
        let tag = blake3::derive_key("calotype 1 tag of a code", &secret);
        Self {
            host: MeetingPoint::new("calotype 1 place of a host", &secret),
            guest: MeetingPoint::new("calotype 1 place of a guest", &secret),
            tag: std::array::from_fn(|index| tag[index]),
        }
    }
}

/// Keeps only the relays that may be written to a meeting point, or read from one. So others cannot make this machine
/// connect to itself or to well-known services.
pub(crate) fn allowed_relays(relays: Vec<String>) -> Vec<String> {
    let port = |address: &str| address.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    let is_allowed = |address: &String| {
        address.len() <= RELAY_BYTES_MAX
            && !reach::is_loopback(address)
            && port(address).is_some_and(|port| port >= PORT_MIN)
    };
    relays.into_iter().filter(is_allowed).take(RELAYS_MAX).collect()
}

/// The day of a time, counted from 1970. Within an hour of midnight also returns the neighbouring day, which another
/// device may have if its clock is wrong.
pub(crate) fn days_at(unix_ms: u64) -> (u64, Option<u64>) {
    const HOUR_MS: u64 = DAY_MS / 24;
    let (day, ms_of_day) = (unix_ms / DAY_MS, unix_ms % DAY_MS);
    let neighbouring_day = match ms_of_day {
        ..HOUR_MS => day.checked_sub(1),
        _ if ms_of_day >= DAY_MS - HOUR_MS => Some(day + 1),
        _ => None,
    };
    (day, neighbouring_day)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn whereabouts(addresses: usize) -> Whereabouts {
        let longest = "[2001:db80:aaaa:bbbb:cccc:dddd:eeee:ffff]:65535".parse().unwrap();
        let relay = format!("{}:65535", "r".repeat(RELAY_BYTES_MAX - 6));
        Whereabouts {
            written_ms: (1 << 53) - 1,
            addresses: vec![longest; addresses],
            relays: vec![relay; RELAYS_MAX],
            open: Some("203.113.113.113:65535".parse().unwrap()),
        }
    }

    #[test]
    fn relays_on_this_machine_and_well_known_services_are_left_out() {
        let allowed =
            |relays: &[&str]| allowed_relays(relays.iter().map(|relay| (*relay).to_owned()).collect());
        assert_eq!(allowed(&["relay.example:7440", "203.0.113.1:1024"]).len(), 2);
        for wrong in ["127.0.0.1:7440", "localhost:7440", "[::1]:7440", "relay.example:443", "relay.example"]
        {
            assert!(allowed(&[wrong]).is_empty(), "{wrong}");
        }
        let longest = format!("{}:7440", "r".repeat(RELAY_BYTES_MAX - 5));
        assert_eq!((allowed(&[&longest]).len(), allowed(&[&format!("r{longest}")]).len()), (1, 0));
        assert_eq!(allowed(&["a:7440", "b:7440", "c:7440"]), ["a:7440", "b:7440"]);
    }

    #[test]
    fn each_side_and_each_code_has_a_meeting_point_of_its_own() {
        let (code, same_code, other_code) = (
            CodeMeetingPoints::new(700_000),
            CodeMeetingPoints::new(700_000),
            CodeMeetingPoints::new(800_000),
        );
        let sealed = code.host.seal(&whereabouts(1));
        assert_eq!(same_code.host.open(&sealed), Some(whereabouts(1)));
        assert_eq!((same_code.guest.open(&sealed), other_code.host.open(&sealed)), (None, None));
        assert!(code.tag == same_code.tag && code.tag != other_code.tag);
    }

    #[test]
    fn two_devices_have_meeting_points_that_a_third_cannot_compute() {
        let [alice, bob, carol] = [1, 2, 3].map(|n| KeyPair::from_seed(&[n; 32]));
        let key = |own_device: &KeyPair, other: &KeyPair, day| {
            let point = MeetingPoint::of_pair(own_device, &other.public(), &alice.public(), day);
            point.unwrap().key.to_bytes()
        };
        assert_eq!(key(&alice, &bob, 1), key(&bob, &alice, 1));
        assert_ne!(key(&alice, &bob, 1), key(&alice, &bob, 2), "outsiders follow nobody over the days");
        assert_ne!(key(&alice, &bob, 1), key(&alice, &carol, 1));
        assert_ne!(key(&carol, &bob, 1), key(&alice, &bob, 1));
        assert!(MeetingPoint::of_pair(&alice, &PublicKey([2; 32]), &alice.public(), 1).is_none());
    }

    /// All values have the same length, and are short enough for the DHT. Addresses above the limit are not read.
    #[test]
    fn the_number_of_addresses_read_is_limited() {
        let point = MeetingPoint::new("test", b"");
        let sealed = |count| point.seal(&whereabouts(count));
        assert_eq!(sealed(0).len(), sealed(ADDRESSES_MAX).len());
        assert!(sealed(0).len() <= dht::VALUE_BYTES_MAX);
        assert_eq!(point.open(&sealed(ADDRESSES_MAX)), Some(whereabouts(ADDRESSES_MAX)));

        // One more of the longest addresses fits only without the open port.
        let without_port = |count| Whereabouts { open: None, ..whereabouts(count) };
        assert_eq!(
            point.open(&point.seal(&without_port(ADDRESSES_MAX + 1))),
            Some(without_port(ADDRESSES_MAX))
        );
        assert_eq!((point.open(&[]), point.open(&[0; 100])), (None, None));
    }

    #[test]
    fn around_midnight_two_days_count() {
        let hour = DAY_MS / 24;
        assert_eq!(days_at(5 * DAY_MS + 12 * hour), (5, None));
        assert_eq!(days_at(5 * DAY_MS + hour - 1), (5, Some(4)));
        assert_eq!(days_at(5 * DAY_MS + hour), (5, None));
        assert_eq!(days_at(6 * DAY_MS - hour), (5, Some(6)));
    }
}
