//! Log files: ops, the keys of packs, and the keys of other log files, signed by a device and sealed for each reader.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, Digest, HeaderHash, PublicKey, Signature};
use crdt::keys::{Certificate, Domain, KeyPair, sealing_key, verify};
use crdt::op::Op;
use rand::seq::SliceRandom;
use rand::{CryptoRng, Rng};
use serde::{Deserialize, Serialize};

use crate::{Claim, Key, Name, Pack};

/// Longest log file.
pub const LOG_BYTES_MAX: u64 = 16 << 20;
/// Most readers of one. Trying a box takes 0.2 ms.
pub(crate) const READERS_MAX: usize = 8192;
const BOXES_MIN: usize = 8;
const BOX_BYTES: usize = 80;
const VERSION: u8 = 1;

/// A log file without the texts of its ops.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Log {
    /// Whose it is.
    pub album: AlbumId,
    /// Who wrote it, and when.
    pub visit: Visit,
    /// The last visit of each writer whose files it replaces.
    pub earlier_visits: Vec<Visit>,
    /// The writer's heads.
    pub heads: Vec<HeaderHash>,
    /// Those for whom its key is sealed.
    pub readers: BTreeSet<PublicKey>,
    /// Its ops, in the order of their texts.
    pub ops: Vec<HeaderHash>,
    /// What it says of packs.
    pub packs: PackNews,
    /// The other log files that were current.
    pub keys: BTreeMap<Name, Key>,
    /// The log files whose contents it repeats.
    pub replaces: BTreeSet<Name>,
    /// In a guest's file.
    pub claim: Option<Claim>,
    /// Tells those who have this link that it is used up or cancelled, or a member that they were removed (`removal.rs`).
    /// Such a file says nothing else.
    pub ended_link: Option<PublicKey>,
}

/// How far a device was when it wrote. It is shown, and gives no right.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Visit {
    /// The device.
    pub by: Certificate,
    /// Its clock, ms since 1970.
    pub at: u64,
    /// The root of its heads.
    pub heads: Digest,
    /// The op of the last fact about a vault that it knew.
    pub settings: Option<HeaderHash>,
}

/// What has become of packs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PackNews {
    /// They were uploaded.
    pub added: Vec<Pack>,
    /// They were found missing or damaged. They count for nothing, but are still tried where no other has a piece.
    pub lost: BTreeSet<Name>,
    /// A purge has deleted them.
    pub deleted: BTreeSet<Name>,
}

/// Why a log file was not read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unreadable {
    /// Its bytes are not those of its name. It may still be on its way.
    Incomplete,
    /// None of the keys opens it.
    Closed,
    /// It has a later version of the format.
    Newer,
    /// No honest device of this album wrote it.
    Malformed,
}

impl Log {
    /// A file that says nothing, and that only its writer can read.
    pub fn new(album: AlbumId, by: Certificate, at: u64) -> Log {
        Log {
            album,
            readers: [by.device].into(),
            visit: Visit { by, at, heads: Digest([0; 32]), settings: None },
            earlier_visits: Vec::new(),
            heads: Vec::new(),
            ops: Vec::new(),
            packs: PackNews::default(),
            keys: BTreeMap::new(),
            replaces: BTreeSet::new(),
            claim: None,
            ended_link: None,
        }
    }

    /// The plain text: a signature, then this and each op with its length in front.
    pub fn encode(&self, ops: &[String], device: &KeyPair) -> Vec<u8> {
        let (head, mut signed) =
            (serde_json::to_string(self).expect("plain data has a JSON text"), Vec::new());
        for text in std::iter::once(&head).chain(ops) {
            signed.extend((text.len() as u32).to_be_bytes());
            signed.extend(text.as_bytes());
        }
        [&device.sign(Domain::VaultLog, blake3::hash(&signed).as_bytes()).0[..], &signed].concat()
    }

    /// Reads and checks the plain text. The signatures of the ops are left to the album.
    pub fn decode(plain: &[u8]) -> Option<(Log, Vec<Op>)> {
        let (signature, signed) = plain.split_first_chunk()?;
        let mut rest = signed;
        let mut next_text = || {
            let len = u32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?);
            std::str::from_utf8(rest.split_off(..len as usize)?).ok()
        };
        let log: Log = serde_json::from_str(next_text()?).ok()?;
        let ops = log.ops.iter().map(|hash| Op::decode(next_text()?).ok().filter(|op| op.hash == *hash));
        let ops = ops.collect::<Option<_>>()?;
        let hash = blake3::hash(&signed[..signed.len() - rest.len()]);
        let is_right =
            verify(&log.visit.by.device, Domain::VaultLog, hash.as_bytes(), &Signature(*signature))
                && log.readers.len().max(log.earlier_visits.len()) <= READERS_MAX
                && log.visits().all(|visit| visit.by.is_valid())
                && log.packs.added.iter().all(Pack::is_valid);
        is_right.then_some((log, ops))
    }

    /// The file, and its key.
    pub fn seal(&self, ops: &[String], device: &KeyPair, rng: &mut (impl Rng + CryptoRng)) -> (Key, Vec<u8>) {
        let mut body = self.encode(ops, device);
        let key = Key::seal(&mut body, rng);
        let mut readers: Vec<_> =
            self.readers.iter().filter_map(sealing_key).map(crypto_box::PublicKey::from).collect();
        // Random bytes could be told from a box, which begins with a point of the curve.
        let nobody = crypto_box::SecretKey::generate(rng).public_key();
        readers.resize(readers.len().next_power_of_two().max(BOXES_MIN), nobody);
        readers.shuffle(rng);
        let mut file = vec![VERSION];
        file.extend((readers.len() as u16).to_be_bytes());
        for reader in readers {
            file.extend(reader.seal(rng, &key.0.0).expect("a Vec has space for the box"));
        }
        file.extend(body);
        (key, file)
    }

    /// Opens a file by the key that another has named, or as one of its readers.
    pub fn open(
        file: &[u8],
        key: Option<Key>,
        readers: &[KeyPair],
    ) -> Result<(Key, Log, Vec<Op>), Unreadable> {
        let (count, rest) = match file {
            [VERSION, high, low, rest @ ..] => (usize::from(u16::from_be_bytes([*high, *low])), rest),
            [version, ..] if *version > VERSION => return Err(Unreadable::Newer),
            _ => return Err(Unreadable::Malformed),
        };
        let parts = rest.split_at_checked(count * BOX_BYTES).filter(|_| count <= READERS_MAX);
        let (boxes, body) = parts.ok_or(Unreadable::Malformed)?;
        let unsealed = readers.iter().filter_map(|reader| {
            let secret = crypto_box::SecretKey::from(*reader.opening_key());
            boxes.chunks(BOX_BYTES).find_map(|it| Some(Key(Digest(secret.unseal(it).ok()?.try_into().ok()?))))
        });
        let opened = key
            .into_iter()
            .chain(unsealed)
            .find_map(|key| Some((key, key.open(body.to_vec(), 0, body.len())?)));
        let (key, plain) = opened.ok_or(Unreadable::Closed)?;
        let (log, ops) = Log::decode(&plain).ok_or(Unreadable::Malformed)?;
        Ok((key, log, ops))
    }

    /// Whether an album has this file's ops, and all that its writer knew.
    pub(crate) fn is_known_in(&self, album: &Album) -> bool {
        self.heads.iter().chain(&self.ops).all(|op| album.knows(op))
    }

    pub(crate) fn visits(&self) -> impl Iterator<Item = &Visit> {
        self.earlier_visits.iter().chain([&self.visit])
    }

    /// Whether nothing is lost if `old` goes.
    pub(crate) fn repeats(&self, old: &Log) -> bool {
        let ops: BTreeSet<_> = self.ops.iter().collect();
        let PackNews { added, lost, deleted } = &self.packs;
        old.ops.iter().all(|op| ops.contains(op))
            && old.packs.added.iter().all(|pack| deleted.contains(&pack.name) || added.contains(pack))
            && old.packs.lost.is_subset(lost)
            && old.packs.deleted.is_subset(deleted)
    }
}
