//! Decides whether a device writes a log file, what is in it, and who can read it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{HeaderHash, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use crdt::{Album, OpView};
use rand::{CryptoRng, Rng};

use crate::log::READERS_MAX;
use crate::survey::{Standing, keep_later};
use crate::{Claim, Log, LogFile, Name, PackNews, Survey, is_member};

/// The usual [`Writer::merge_at`].
pub const MERGE_AT: usize = 64;
/// A file takes nothing more from this weight on.
const FULL: usize = 2 << 20;
const SMALL: usize = FULL / 4;
/// What a pack weighs, and each of its pieces. That is four times their text, since devices store it and ops' texts not.
const ENTRY_WEIGHT: usize = 400;
/// A device that has only read says so at most this often.
const VISIT_MS: u64 = 60 * 60 * 1000;

/// The device that writes, and what it knows besides the album.
pub struct Writer {
    /// The device.
    pub certificate: Certificate,
    /// Valid certificates of other devices, members or not.
    pub known: Vec<Certificate>,
    /// The keys of the open invitation links.
    pub links: Vec<PublicKey>,
    /// Those of links that have ended before their time.
    pub ended_links: Vec<PublicKey>,
    /// If it is a guest's.
    pub claim: Option<Claim>,
    /// Its clock, ms since 1970.
    pub now: u64,
    /// From how many small files on they are merged.
    pub merge_at: usize,
}

/// A log file that is to be written.
pub struct Draft {
    log: Log,
    ops: Vec<String>,
}

impl Draft {
    pub(crate) fn without_ops(log: Log) -> Draft {
        Draft { log, ops: Vec::new() }
    }

    /// What to note in the catalog once the bytes are in the vault, and these.
    pub fn seal(self, device: &KeyPair, rng: &mut (impl Rng + CryptoRng)) -> (LogFile, Vec<u8>) {
        let (key, bytes) = self.log.seal(&self.ops, device, rng);
        (LogFile { name: Name::of(&bytes), bytes: bytes.len() as u64, key, log: self.log }, bytes)
    }

    /// Returns the op's weight.
    fn add_op(&mut self, album: &Album, view: &OpView) -> usize {
        let Some(op) = album.ops_back(&view.actor, &view.hash, u64::MAX).pop() else { return 0 };
        self.log.ops.push(op.hash);
        self.ops.push(op.bytes().to_owned());
        op.bytes().len()
    }
}

fn weight_of(file: &LogFile) -> usize {
    file.bytes as usize
        + file.log.packs.added.iter().map(|pack| (1 + pack.pieces.len()) * ENTRY_WEIGHT).sum::<usize>()
}

impl Survey {
    /// The next file to write; `None` if the vault has all ops and `news`, and each reader can reach them. All of the album must
    /// be durable.
    ///
    /// The file is not sealed for a device that `is_shut_out`, even if the album takes it for a member's.
    pub fn next_log(
        &self,
        album: &Album,
        writer: &Writer,
        news: &PackNews,
        is_shut_out: &dyn Fn(&Certificate) -> bool,
    ) -> Option<Draft> {
        let mut draft = Draft { log: self.blank_log(album, writer, is_shut_out), ops: Vec::new() };
        if !is_member(album, &writer.certificate) {
            let has_claimed = self.claims.iter().any(|(_, claim)| Some(claim) == writer.claim.as_ref());
            let is_guest = !album.members().any(|member| member.user == writer.certificate.user());
            draft.log.claim = Some(writer.claim.clone().filter(|_| is_guest && !has_claimed)?);
            return Some(draft);
        }
        let weight = self.add_news(&mut draft, album, news);
        if weight > 0 {
            // Merging with nothing new to say would never end: two that merge at once each leave a file for the other.
            self.merge(&mut draft, album, weight, writer);
        } else if let Some(link) = writer.ended_links.iter().find(|link| !self.has_ended(link)) {
            let mut log = Log::new(album.id(), writer.certificate.clone(), 0);
            log.readers.insert(*link);
            return Some(Draft { log: Log { ended_link: Some(*link), ..log }, ops: Vec::new() });
        } else if !self.shuts_out(&draft.log.readers) && !self.is_visit_news(&draft.log) {
            return None;
        }
        let others = self.passed_on().filter(|file| !draft.log.replaces.contains(&file.name));
        draft.log.keys = others.map(|file| (file.name, file.key)).collect();
        Some(draft)
    }

    /// Whether a member says that a link has ended. Its holders cannot read the op that ended it.
    pub fn has_ended(&self, link: &PublicKey) -> bool {
        self.counting.values().any(|file| file.log.ended_link == Some(*link))
    }

    /// Whether the album has an op that no current file has.
    pub fn lacks_ops(&self, album: &Album) -> bool {
        self.lacking_ops(album).next().is_some()
    }

    /// The files that each reader is to reach.
    fn passed_on(&self) -> impl Iterator<Item = &Arc<LogFile>> {
        self.current.values().chain(self.of_outsiders.values())
    }

    fn lacking_ops(&self, album: &Album) -> impl Iterator<Item = OpView> {
        let logged: BTreeSet<&HeaderHash> = self.current.values().flat_map(|it| &it.log.ops).collect();
        album.op_views().filter(move |view| view.needed && !logged.contains(&view.hash))
    }

    fn blank_log(&self, album: &Album, writer: &Writer, is_shut_out: &dyn Fn(&Certificate) -> bool) -> Log {
        // A clock that was set back must not leave an old visit as the last.
        let earliest =
            self.visits.get(&writer.certificate.device).map_or(0, |last| last.at.saturating_add(1));
        let mut log = Log::new(album.id(), writer.certificate.clone(), writer.now.max(earliest));
        log.visit.heads = album.heads_root();
        log.visit.settings = album.vaults().last().map(|it| it.id.header);
        log.heads = album.heads().into_iter().map(|head| head.hash).collect();
        let others =
            self.visits.values().map(|visit| &visit.by).chain(&writer.known).chain([&writer.certificate]);
        let members =
            album.certificates().chain(others.cloned()).filter(|it| is_member(album, it) && !is_shut_out(it));
        for reader in members.flat_map(|it| [it.root, it.device]).chain(writer.links.iter().copied()) {
            if log.readers.len() < READERS_MAX {
                log.readers.insert(reader);
            }
        }
        log
    }

    /// Adds as much as fits of what no file has. Returns its weight.
    fn add_news(&self, draft: &mut Draft, album: &Album, news: &PackNews) -> usize {
        let standing = |name: &Name| self.packs.get(name).map(|(standing, _)| *standing);
        let packs = &mut draft.log.packs;
        packs.lost = news.lost.iter().filter(|it| self.is_sound(it)).copied().collect();
        packs.deleted = &news.deleted - &self.deleted;
        let mut weight = (packs.lost.len() + packs.deleted.len()) * ENTRY_WEIGHT;
        for view in self.lacking_ops(album) {
            if weight < FULL {
                weight += draft.add_op(album, &view);
            }
        }
        for pack in news.added.iter().filter(|pack| !self.deleted.contains(&pack.name)) {
            if weight < FULL && !matches!(standing(&pack.name), Some(Standing::Logged | Standing::Lost)) {
                weight += (1 + pack.pieces.len()) * ENTRY_WEIGHT;
                draft.log.packs.added.push(pack.clone());
            }
        }
        weight
    }

    fn merge(&self, draft: &mut Draft, album: &Album, mut weight: usize, writer: &Writer) {
        let mut small: Vec<_> = self.current.values().filter(|file| weight_of(file) < SMALL).collect();
        small.retain(|file| file.log.ended_link.is_none_or(|link| !writer.ended_links.contains(&link)));
        if small.len() < writer.merge_at {
            return;
        }
        small.sort_by_key(|file| weight_of(file));
        let (mut ops, mut visits) = (BTreeSet::<HeaderHash>::new(), BTreeMap::new());
        for file in small {
            weight += weight_of(file);
            if weight > FULL {
                break;
            }
            draft.log.replaces.insert(file.name);
            ops.extend(&file.log.ops);
            file.log.visits().for_each(|visit| keep_later(&mut visits, visit));
            let (old, new) = (&file.log.packs, &mut draft.log.packs);
            new.lost.extend(&old.lost);
            new.deleted.extend(&old.deleted);
            for pack in &old.added {
                // The key of a purged pack ends here.
                if self.deleted.contains(&pack.name) {
                    new.deleted.insert(pack.name);
                } else if !new.added.contains(pack) {
                    new.added.push(pack.clone());
                }
            }
        }
        draft.log.earlier_visits = visits.into_values().take(READERS_MAX).collect();
        for view in album.op_views().filter(|view| ops.contains(&view.hash)) {
            draft.add_op(album, &view);
        }
    }

    /// Whether one of the readers cannot reach some file that is passed on, by a box or by the keys in other files.
    fn shuts_out(&self, readers: &BTreeSet<PublicKey>) -> bool {
        let files: BTreeMap<Name, &Arc<LogFile>> = self.passed_on().map(|file| (file.name, file)).collect();

        // An outsider's list of readers is only their word, so only current files are a place to start.
        let sealed_for = |reader| {
            self.current.values().filter(|it| it.log.readers.contains(reader)).map(|it| it.name).collect()
        };
        let starts: BTreeSet<Vec<Name>> = readers.iter().map(sealed_for).collect();
        starts.into_iter().any(|mut open| {
            let mut reached: BTreeSet<Name> = open.iter().copied().collect();
            while let Some(name) = open.pop() {
                for (next, key) in &files[&name].log.keys {
                    if files.get(next).is_some_and(|file| file.key == *key) && reached.insert(*next) {
                        open.push(*next);
                    }
                }
            }
            reached.len() < files.len()
        })
    }

    fn is_visit_news(&self, Log { visit, .. }: &Log) -> bool {
        self.visits.get(&visit.by.device).is_none_or(|last| {
            let is_due = last.settings != visit.settings || visit.at - last.at >= VISIT_MS;
            is_due && last.heads != visit.heads && last.at < visit.at
        })
    }
}
