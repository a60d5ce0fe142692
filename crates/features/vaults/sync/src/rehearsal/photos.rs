//! Chooses the packs that a rehearsal reads, and judges what they gave. It asks no storage.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{BlobHash, PublicKey};
use terminal::human;
use vault_format::{AlbumFile, DAY_MS, Listing, Name, PACK_BYTES, Pack};

use super::Rehearsal;
use super::history::{Expected, Restored};

/// A monthly rehearsal reads this part of the packs, so that each is read about once a year. It reads a small album whole.
const SHARES: u64 = 12;
const SHARE_BYTES_MIN: u64 = PACK_BYTES as u64;
/// Most photos that a fault names.
const LOST_NAMED: usize = 5;

/// Which photos are read. The packs of the others only have to be listed with the right length.
#[derive(Clone)]
pub(super) enum Share {
    All,
    Next { last_pack: Option<Name> },
}

/// The packs that were read, each with the files that it did not give.
pub(super) type ReadPacks = BTreeMap<Name, BTreeSet<BlobHash>>;

/// The files of a restored album, and which of them are to be read.
pub(super) struct Plan {
    restored: Restored,
    listing: Arc<Listing>,
    files: Vec<AlbumFile>,
    chosen_packs: BTreeSet<Name>,
    /// Where the share ends.
    pub last_pack: Option<Name>,
}

impl Plan {
    pub(crate) fn new(restored: Restored, listing: Arc<Listing>, share: &Share) -> Plan {
        let files = vault_format::album_files(&restored.album);
        let mut plan = Plan { restored, listing, files, chosen_packs: BTreeSet::new(), last_pack: None };

        match share {
            Share::All => plan.chosen_packs = plan.restored.survey.packs().map(|pack| pack.name).collect(),
            Share::Next { last_pack } => plan.choose_share_after(*last_pack),
        }
        plan
    }

    /// Goes through the files in the order of their first packs. A long video is read with all of its packs.
    fn choose_share_after(&mut self, last_pack: Option<Name>) {
        let nothing_read = ReadPacks::new();
        let mut located = Vec::new();
        for file in &self.files {
            if let Some(packs) = self.packs_of(file, &nothing_read)
                && let Some(first) = packs.first()
            {
                located.push((first.name, file.is_preview, packs));
            }
        }
        located.sort_by_key(|(first, ..)| (Some(*first) <= last_pack, *first));

        let all_bytes: u64 = self.restored.survey.packs().map(|pack| pack.file_bytes()).sum();
        let share_bytes = (all_bytes / SHARES).max(SHARE_BYTES_MIN);

        let mut bytes = 0;
        let mut has_original = false;
        for (first, is_preview, packs) in located {
            if bytes >= share_bytes && has_original && Some(first) != self.last_pack {
                break;
            }

            for pack in packs {
                if self.chosen_packs.insert(pack.name) {
                    bytes += pack.file_bytes();
                }
            }
            has_original |= !is_preview;
            self.last_pack = Some(first);
        }
    }

    /// The packs from which a restore would take a file, as far as is known.
    fn packs_of(&self, file: &AlbumFile, read: &ReadPacks) -> Option<Vec<Arc<Pack>>> {
        let may_give = |pack: &Name| read.get(pack).is_none_or(|lost| !lost.contains(&file.blob));
        let pieces = self.restored.survey.locate(file.blob, &may_give)?;

        Some(pieces.into_iter().map(|(_, pack)| pack).collect())
    }

    fn is_listed(&self, pack: &Pack) -> bool {
        self.listing.has(&pack.name.pack_path(), pack.file_bytes())
    }

    /// The packs to read next. If one has failed, these are others that have its files too, as after a purge.
    pub(crate) fn packs_to_read(&self, read: &ReadPacks) -> Vec<Arc<Pack>> {
        let failed_files: BTreeSet<&BlobHash> = read.values().flatten().collect();

        let mut packs = BTreeMap::new();
        for file in &self.files {
            for pack in self.packs_of(file, read).unwrap_or_default() {
                let is_wanted = self.chosen_packs.contains(&pack.name)
                    || !self.is_listed(&pack)
                    || self.restored.survey.is_lost(&pack.name)
                    || failed_files.contains(&file.blob);

                if is_wanted && !read.contains_key(&pack.name) {
                    packs.insert(pack.name, pack);
                }
            }
        }
        packs.into_values().collect()
    }

    /// The files in packs that another computer has logged within a day, and that a sync program may still be bringing.
    pub(crate) fn files_on_their_way(&self, own_device: PublicKey, now: u64) -> BTreeSet<BlobHash> {
        let new_files = self.restored.catalog.present().filter(|file| {
            file.log.visit.by.device != own_device && now.abs_diff(file.log.visit.at) < DAY_MS
        });
        let absent = new_files.flat_map(|file| &file.log.packs.added).filter(|pack| !self.is_listed(pack));

        absent.flat_map(|pack| &pack.pieces).map(|piece| piece.blob).collect()
    }

    /// Counts the photos, and names those that the vault should have given. Also returns the files of those. Blocks.
    pub(crate) fn judge(
        &self,
        read: &ReadPacks,
        expected: &Expected,
        on_their_way: &BTreeSet<BlobHash>,
        here: &store::Blobs,
    ) -> (Rehearsal, BTreeSet<BlobHash>) {
        let Restored { album, survey, .. } = &self.restored;

        // An entry without a shape was added without a file.
        let photos = album.images().filter(|view| view.image.shape.is_some());
        let names: BTreeMap<BlobHash, String> = photos.map(|view| (view.image.hash, view.name)).collect();

        let newer_entries = expected.album.entries_from(&BlobHash([0; 32]));
        let newer_photos: BTreeSet<BlobHash> = newer_entries
            .filter(|(id, image, _)| !album.knows(&id.header) && image.shape.is_some())
            .map(|(_, image, _)| image.hash)
            .filter(|file| !names.contains_key(file))
            .collect();

        let mut result = Rehearsal {
            photos: (names.len() + newer_photos.len()) as u64,
            photos_not_stored: newer_photos.len() as u64,
            lacks_new_changes: !self.restored.lacking_ops(expected).is_empty(),
            ..Rehearsal::default()
        };

        let mut lost_names = Vec::new();
        let mut lost_files = BTreeSet::new();
        let mut lost_others = 0;
        let mut others_not_stored = 0;
        for file in &self.files {
            let name = names.get(&file.blob);
            if let Some(packs) = self.packs_of(file, read) {
                let is_read = packs.iter().all(|pack| read.contains_key(&pack.name));
                result.photos_read += u64::from(is_read && name.is_some());
                continue;
            }

            let was_stored = survey.holds(file.blob)
                || expected.survey.holds(file.blob)
                || (name.is_some() && survey.has_lost(file.blob));
            let is_lost = was_stored && !on_their_way.contains(&file.blob);
            lost_files.extend(is_lost.then_some(file.blob));
            match name {
                Some(name) if is_lost => lost_names.push(name.clone()),
                Some(_) => result.photos_not_stored += 1,
                None if is_lost => lost_others += 1,
                // Nobody may have such a file, so it is missed only if this computer could send it.
                None if file.is_preview || !expected.previews_only => {
                    others_not_stored += u64::from(here.size(&file.blob.0).is_some());
                }
                None => {}
            }
        }

        lost_names.sort();
        if !lost_names.is_empty() {
            let count = human::files(lost_names.len() as u64);
            result.fault = Some(format!("{count}: {}", human::list_names(&lost_names, LOST_NAMED)));
        } else if lost_others > 0 {
            let count = human::files(lost_others);
            result.fault = Some(format!("{count} of the previews or the trash"));
        }
        result.shortfall = self.shortfall(&result, others_not_stored, expected.previews_only);
        (result, lost_files)
    }

    fn shortfall(&self, result: &Rehearsal, others_not_stored: u64, previews_only: bool) -> Option<String> {
        if result.photos_not_stored > 0 && !previews_only {
            let count = human::count(result.photos_not_stored, "file that is", "files that are");
            Some(format!("{count} not stored there"))
        } else if result.lacks_new_changes {
            Some("the newest changes".to_owned())
        } else if others_not_stored > 0 {
            Some(format!("{} of the previews or the trash", human::files(others_not_stored)))
        } else {
            self.restored.has_incomplete_log().then(|| "a file of the log, which is incomplete".to_owned())
        }
    }
}
