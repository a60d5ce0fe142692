//! Describes the further copies (`node::custody::further`), and looks in them for the originals that no member has.

use std::path::Path;

use node::custody::further::{CopyKind, CopyRecord, FurtherCopies, Presence, blob_in_backup};

use crate::common::further_copies::{FurtherPlace, MISSING_NAMED, MissingImages};
use crate::common::holders::lost_hint_in;
use crate::images::export_tree::remembering::files_in_tree;
use crate::prelude::*;

/// Most bytes that one report reads in one copy. Of further files it checks only that they are there.
const READ_BYTES_MAX: u64 = 64 << 20;

pub(super) fn describe(node: &Snapshot, record: &CopyRecord) -> FurtherPlace {
    let name = match PublicKey::from_hex(&record.place) {
        Some(device) if record.kind == CopyKind::Vault => super::cautions::device_name(node, &device),
        _ => record.place.clone(),
    };

    FurtherPlace {
        kind: record.kind,
        name,
        disk: record.disk.clone(),
        presence: record.presence,
        date: rfc3339(record.written_ms),
        is_separate: record.is_separate,
        counts: record.counts(clock_ms()),
    }
}

/// For each of these files that a further copy has, the best such copy.
pub(super) fn find<'a>(
    node: &Snapshot,
    further: &'a FurtherCopies<'_>,
    mut wanted: BTreeSet<BlobHash>,
) -> BTreeMap<BlobHash, &'a CopyRecord> {
    let mut found = BTreeMap::new();

    for record in further.records() {
        let mut listed: Vec<BlobHash> =
            wanted.iter().copied().filter(|file| further.has(record, file)).collect();
        if listed.is_empty() {
            continue;
        }

        if record.presence != Presence::Away {
            let (intact, lacking) = check(node, record, listed);
            listed = intact;

            // A folder that is gone may be on a second disk that takes turns with the connected one.
            if record.presence == Presence::Connected && !lacking.is_empty() {
                further.note_lacking(record, &lacking);
            }
        }

        for file in listed {
            wanted.remove(&file);
            found.insert(file, record);
        }
    }
    found
}

/// Divides files into those that are intact in a folder, and the others.
fn check(node: &Snapshot, record: &CopyRecord, files: Vec<BlobHash>) -> (Vec<BlobHash>, Vec<BlobHash>) {
    let folder = Path::new(&record.place);
    let in_tree = if record.kind == CopyKind::Tree { files_in_tree(folder) } else { BTreeMap::new() };
    let mut bytes_left = READ_BYTES_MAX;

    let is_intact = |file: &BlobHash| {
        let path = match record.kind {
            CopyKind::Backup => blob_in_backup(folder, file),
            _ => in_tree.get(file).cloned(),
        };
        let Some(path) = path else { return false };
        let Some(about) = path.metadata().ok().filter(std::fs::Metadata::is_file) else { return false };

        let Some(rest) = bytes_left.checked_sub(about.len()) else { return true };
        bytes_left = rest;
        node.handle.blobs.read_copy_in_pieces(&path, &file.0, &mut |_| Ok(())).is_ok()
    };
    files.into_iter().partition(is_intact)
}

/// Groups the originals of an album that no member has by the copy in which they were `found`.
pub(super) fn missing_in(
    node: &Snapshot,
    album: &Album,
    files: &BTreeSet<BlobHash>,
    found: &BTreeMap<BlobHash, &CopyRecord>,
) -> Vec<MissingImages> {
    let mut groups: Vec<(Option<&CopyRecord>, Vec<String>)> = Vec::new();
    for file in files {
        let record = found.get(file).copied();
        let name = album.images_of_blob(file).pop().map(|view| view.name).unwrap_or_default();

        match groups
            .iter_mut()
            .find(|(other, _)| other.map(std::ptr::from_ref) == record.map(std::ptr::from_ref))
        {
            Some((_, names)) => names.push(name),
            None => groups.push((record, vec![name])),
        }
    }

    let mut missing = Vec::new();
    for (record, mut names) in groups {
        let count = names.len() as u64;
        names.sort();
        names.truncate(MISSING_NAMED);

        let place = record.map(|record| describe(node, record));
        let fix = place.as_ref().map_or_else(|| lost_hint_in(album.name()), |place| way_back(place, count));
        missing.push(MissingImages { album: album.name().to_owned(), count, names, place, fix });
    }
    missing
}

fn way_back(place: &FurtherPlace, count: u64) -> String {
    let them = if count == 1 { "it" } else { "them" };
    let Some(command) = writing_command(place) else {
        return format!("download {them} on that computer, from its vault");
    };

    let first_step = if place.presence == Presence::Away { "connect that disk; then " } else { "" };
    format!("{first_step}{command} brings {them} back")
}

/// The command that brings a backup or a tree up to date, and copies back from it what the home has lost.
pub(super) fn writing_command(place: &FurtherPlace) -> Option<String> {
    let folder = as_argument(&place.name);

    match place.kind {
        CopyKind::Backup => Some(format!("`calotype backup {folder}`")),
        CopyKind::Tree => Some(format!("/export {folder} --all-albums")),
        _ => None,
    }
}
