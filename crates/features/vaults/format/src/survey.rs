//! What a vault holds, judged by an album at one moment.
//!
//! A log file *counts* if its writer is a member and the album has all that the writer knew. Otherwise it may know of a removal
//! that this device does not, and its key must not be passed on. It is *current* if no other that counts replaces it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{BlobHash, PublicKey, UserId};
use crdt::keys::Certificate;

use crate::{AlbumFile, Catalog, Claim, DAY_MS, LogFile, Name, Pack, Piece, Visit};

/// Whether a device may read an album now.
pub fn is_member(album: &Album, device: &Certificate) -> bool {
    let user = device.user();
    album.lists(&user) && !album.device_revoked(&user, &device.device)
}

/// What is known of a pack, the best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// A file that counts names it.
    Logged,
    /// Its file has vanished, or is a former member's.
    Stray,
    /// Its writer knew more than this device.
    Early,

    Lost,
}

/// See the module.
#[derive(Default)]
pub struct Survey {
    pub(crate) counting: BTreeMap<Name, Arc<LogFile>>,
    pub(crate) current: BTreeMap<Name, Arc<LogFile>>,
    /// The files of former members and of guests, if the album has all that their writers knew. They count for nothing, but
    /// their keys are passed on, so that a new device can tell what is in them.
    pub(crate) of_outsiders: BTreeMap<Name, Arc<LogFile>>,
    /// An old file, and one that repeats it.
    pub(crate) replaced: BTreeSet<(Name, Name)>,
    pub(crate) packs: BTreeMap<Name, (Standing, Arc<Pack>)>,
    pub(crate) deleted: BTreeSet<Name>,
    /// Sorted.
    pieces: Vec<(Piece, Standing, Arc<Pack>)>,
    /// The last of each member's device.
    pub visits: BTreeMap<PublicKey, Visit>,
    /// Those of guests who have never been members, the oldest first.
    pub claims: Vec<(Visit, Claim)>,
}

impl Survey {
    /// Judges a catalog.
    pub fn new(catalog: &Catalog, album: &Album) -> Survey {
        let mut survey = Survey::default();
        let is_known = |file: &LogFile| file.log.is_known_in(album);
        let ever_members: BTreeSet<_> = album.members().map(|member| member.user).collect();
        for file in catalog.present() {
            let visit = &file.log.visit;
            if is_member(album, &visit.by) && is_known(file) {
                survey.counting.insert(file.name, file.clone());
            } else if let Some(claim) = &file.log.claim
                && !ever_members.contains(&visit.by.user())
                && claim.is_of(album.id(), &visit.by)
            {
                survey.claims.push((visit.clone(), claim.clone()));
            }

            let is_of_outsider = !is_member(album, &visit.by)
                && (ever_members.contains(&visit.by.user()) || file.log.claim.is_some());
            if is_of_outsider && is_known(file) {
                survey.of_outsiders.insert(file.name, file.clone());
            }
        }
        survey.claims.sort_by_key(|(visit, _)| visit.at);
        survey.current = survey.counting.clone();
        let mut lost = BTreeSet::<Name>::new();
        for LogFile { name, log, .. } in survey.counting.values().map(Arc::as_ref) {
            for old in log
                .replaces
                .iter()
                .filter_map(|old| survey.counting.get(old))
                .filter(|old| log.repeats(&old.log))
            {
                survey.current.remove(&old.name);
                survey.replaced.insert((old.name, *name));
            }
            lost.extend(&log.packs.lost);
            survey.deleted.extend(&log.packs.deleted);
            log.visits()
                .filter(|it| is_member(album, &it.by))
                .for_each(|it| keep_later(&mut survey.visits, it));
        }
        for file in catalog.files.values().filter(|file| ever_members.contains(&file.log.visit.by.user())) {
            let standing = match survey.counting.contains_key(&file.name) {
                true => Standing::Logged,
                false if is_known(file) || !is_member(album, &file.log.visit.by) => Standing::Stray,
                false => Standing::Early,
            };
            for pack in file.log.packs.added.iter().filter(|pack| !survey.deleted.contains(&pack.name)) {
                let standing = if lost.contains(&pack.name) { Standing::Lost } else { standing };
                if survey.packs.get(&pack.name).is_none_or(|(other, _)| standing < *other) {
                    survey.packs.insert(pack.name, (standing, Arc::new(pack.clone())));
                }
            }
        }
        for (standing, pack) in survey.packs.values() {
            survey.pieces.extend(pack.pieces.iter().map(|piece| (*piece, *standing, pack.clone())));
        }
        survey.pieces.sort_by_key(|(piece, standing, _)| (*piece, *standing));
        survey
    }

    /// Also takes these packs for lost. The device has found them damaged, and may not be able to say so in the log.
    #[must_use]
    pub fn with_lost(mut self, lost: &BTreeSet<Name>) -> Survey {
        if lost.is_empty() {
            return self;
        }

        let of_packs = self.packs.values_mut().map(|(standing, pack)| (standing, pack));
        let of_pieces = self.pieces.iter_mut().map(|(_, standing, pack)| (standing, pack));
        for (standing, _) in of_packs.chain(of_pieces).filter(|(_, pack)| lost.contains(&pack.name)) {
            *standing = Standing::Lost;
        }
        self.pieces.sort_by_key(|(piece, standing, _)| (*piece, *standing));
        self
    }

    fn pieces_from(&self, first: Piece) -> impl Iterator<Item = &(Piece, Standing, Arc<Pack>)> {
        self.pieces[self.pieces.partition_point(|(piece, ..)| *piece < first)..].iter()
    }

    fn copies_of(&self, piece: Piece) -> impl Iterator<Item = &(Piece, Standing, Arc<Pack>)> {
        self.pieces_from(piece).take_while(move |(other, ..)| *other == piece)
    }

    pub(crate) fn has(&self, piece: Piece) -> bool {
        self.copies_of(piece).any(|(_, standing, _)| *standing == Standing::Logged)
    }

    /// Where all pieces of a blob are, in the packs that `may_use` allows.
    pub fn locate(&self, blob: BlobHash, may_use: &dyn Fn(&Name) -> bool) -> Option<Vec<(Piece, Arc<Pack>)>> {
        let pieces = self.pieces_from(Piece { blob, size: 0, part: 0 }).map(|(piece, ..)| piece);
        let find = |piece| {
            self.copies_of(piece)
                .find(|(.., pack)| may_use(&pack.name))
                .map(|(.., pack)| (piece, pack.clone()))
        };
        let mut firsts = pieces.take_while(|piece| piece.blob == blob).filter(|piece| piece.part == 0);
        firsts.find_map(|first| Piece::all_of(blob, first.size).map(find).collect())
    }

    /// Whether all of a blob is in some packs, even if they are lost or do not count.
    pub fn may_have(&self, blob: BlobHash) -> bool {
        self.locate(blob, &|_| true).is_some()
    }

    /// All blobs that [`Survey::locate`] finds.
    pub fn blobs(&self, may_use: &dyn Fn(&Name) -> bool) -> BTreeSet<BlobHash> {
        let mut blobs: BTreeSet<BlobHash> = self.pieces.iter().map(|(piece, ..)| piece.blob).collect();
        blobs.retain(|blob| self.locate(*blob, may_use).is_some());
        blobs
    }

    /// Whether every reader finds a pack, and nobody has found it damaged.
    pub fn is_sound(&self, pack: &Name) -> bool {
        self.packs.get(pack).is_some_and(|(standing, _)| *standing == Standing::Logged)
    }

    /// Whether a member has found a pack missing or damaged.
    pub fn is_lost(&self, pack: &Name) -> bool {
        self.packs.get(pack).is_some_and(|(standing, _)| *standing == Standing::Lost)
    }

    /// Whether the vault had all of a blob once, and a piece of it is now only in lost packs.
    pub fn has_lost(&self, blob: BlobHash) -> bool {
        self.may_have(blob) && self.locate(blob, &|pack| !self.is_lost(pack)).is_none()
    }

    /// Whether all of a blob is in sound packs.
    pub fn holds(&self, blob: BlobHash) -> bool {
        // This is asked for each photo of a library, so it makes no list as `locate` does.
        let is_sound = |piece| self.copies_of(piece).any(|(.., pack)| self.is_sound(&pack.name));
        let pieces = self.pieces_from(Piece { blob, size: 0, part: 0 }).map(|(piece, ..)| piece);
        let mut firsts = pieces.take_while(|piece| piece.blob == blob).filter(|piece| piece.part == 0);

        firsts.any(|first| Piece::all_of(blob, first.size).all(is_sound))
    }

    /// Keeps the blobs that stay in the album even if `user` has been removed unawares, as what a former member
    /// writes here is put on hold: those that another member has added or read of. The owner cannot be removed.
    pub fn retain_accepted(&self, album: &Album, user: UserId, blobs: &mut Vec<BlobHash>) {
        if album.owner() == Some(user) {
            return;
        }
        let of_others = self.counting.values().filter(|file| file.log.visit.by.user() != user);
        let heads: BTreeSet<_> = of_others.flat_map(|file| &file.log.heads).collect();
        // An actor's ops come in order, so its latest head stays in the map.
        let known = album.op_views().filter(|op| heads.contains(&op.hash));
        let known: BTreeMap<_, _> = known.map(|op| (op.actor, op.last)).collect();
        blobs.retain(|blob| {
            let entries = album.images_of_blob(blob);
            entries.iter().any(|it| {
                album.author_of(&it.id.header) != Some(user) || known.get(&it.id.actor) >= Some(&it.id.seq)
            })
        });
    }

    /// All packs that any file names, but not those that a purge has deleted.
    pub fn packs(&self) -> impl Iterator<Item = &Arc<Pack>> {
        self.packs.values().map(|(_, pack)| pack)
    }

    /// The pieces of a blob that are in no sound pack.
    pub fn lacking(&self, blob: BlobHash, size: u64) -> impl Iterator<Item = Piece> {
        Piece::all_of(blob, size).filter(|piece| !self.has(*piece))
    }

    /// Whether a device is to upload a lacking file now. An author who uses the vault has a day to do that first.
    pub fn is_due(&self, file: &AlbumFile, device: PublicKey, now: u64) -> bool {
        let mut copies = self.copies_of(Piece { blob: file.blob, size: file.size, part: 0 });
        file.author == device
            || !self.visits.contains_key(&file.author)
            || now.abs_diff(file.at) >= DAY_MS
            || copies.any(|(_, standing, _)| *standing == Standing::Lost)
    }

    /// The packs to name again, if they exist: newcomers would not find them. A pack whose writer knew more must have nothing but
    /// the album's files, as its key would give the rest away.
    pub fn stray_packs(&self, files: &[AlbumFile]) -> Vec<Arc<Pack>> {
        let named = std::cell::LazyCell::new(|| files.iter().map(|file| file.blob).collect::<BTreeSet<_>>());
        let strays = self.packs.values().filter(|(standing, pack)| {
            let is_named = |piece: &Piece| named.contains(&piece.blob);
            let may_tell = match standing {
                Standing::Stray => true,
                Standing::Early => pack.pieces.iter().all(is_named),
                Standing::Logged | Standing::Lost => false,
            };
            may_tell && pack.pieces.iter().any(|piece| is_named(piece) && !self.has(*piece))
        });
        strays.map(|(_, pack)| pack.clone()).collect()
    }
}

pub(crate) fn keep_later(visits: &mut BTreeMap<PublicKey, Visit>, visit: &Visit) {
    if visits.get(&visit.by.device).is_none_or(|other| other.at < visit.at) {
        visits.insert(visit.by.device, visit.clone());
    }
}
