//! Names the originals of an album that no member has, by the backup or tree that has them.

use commands_core::common::further_copies::{MISSING_NAMED, MissingImages};
use commands_core::common::holders::lost_hint_in;
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;

/// Groups the files by the place in which they were `found`. The lost ones come first.
pub(super) fn missing_in(
    album: &Album,
    files: &BTreeSet<BlobHash>,
    found: &[Recoverable],
) -> Vec<MissingImages> {
    let mut groups: BTreeMap<Option<usize>, Vec<String>> = BTreeMap::new();
    for file in files {
        let hash = Hex(*file);
        let position = found.iter().position(|recoverable| recoverable.files.contains(&hash));
        let name = album.images_of_blob(file).pop().map(|view| view.name).unwrap_or_default();
        groups.entry(position).or_default().push(name);
    }

    let mut missing = Vec::new();
    for (position, mut names) in groups {
        let count = names.len() as u64;
        names.sort();
        names.truncate(MISSING_NAMED);

        let place = position.map(|position| found[position].place.clone());
        let fix = place.as_ref().map_or_else(|| lost_hint_in(album.name()), |place| place.way_back(count));
        missing.push(MissingImages { album: album.name().to_owned(), count, names, place, fix });
    }
    missing
}
