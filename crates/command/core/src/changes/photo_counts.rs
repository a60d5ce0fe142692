//! Says how many photos each deed of a command is about. The album counts entries, ratings and notes.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::history::{Command, Deed};
use crdt::id::BlobHash;
use crdt::note::Field;
use node::photos::{PhotoCount, Photos};

/// A count for each deed. It also moves what stands for a photo to the front of the deed's list, so that sentences name those.
/// The files in `staying` have neither come nor gone.
pub(super) fn count_photos(
    photos: &Photos<'_>,
    album: &Album,
    command: &Command,
    staying: &BTreeSet<BlobHash>,
    deeds: &mut [Deed],
) -> Vec<PhotoCount> {
    let has_several_ratings = deeds.iter().filter(|deed| matches!(deed, Deed::Rated { .. })).nth(1).is_some();
    let mut rated_photos = BTreeSet::new();

    let count = |deed: &mut Deed| {
        let is_removal = matches!(deed, Deed::Removed { .. });
        match deed {
            Deed::Added { images, count }
            | Deed::Restored { images, count }
            | Deed::Removed { images, count } => {
                let entries: Vec<_> = match *count == images.len() {
                    true => images.iter().map(|image| image.id).collect(),
                    false => album.entries_of_command(command, is_removal, staying),
                };
                let (count, tops) = PhotoCount::of_entries(album, &entries);
                images.sort_by_key(|image| !tops.contains(&image.hash));
                count
            }
            Deed::Rated { image, stars, .. } => {
                let is_new = !has_several_ratings || rated_photos.insert((photos.top_of(*image), *stars));
                photos.count_touched(is_new.then_some(*image))
            }
            Deed::RatedMany { stars: given, .. } => {
                let files = album.deeds(command).into_iter().filter_map(|deed| match deed {
                    Deed::Rated { image, stars, .. } if stars == *given => Some(image),
                    _ => None,
                });
                photos.count_touched(files)
            }
            Deed::Noted { field, notes, count, is_taken_back } if *field != Field::Source => {
                photos.put_photos_first(notes, |note| note.image);
                match *count == notes.len() {
                    true => photos.count_touched(notes.iter().filter_map(|note| note.image)),
                    false => photos.count_touched(album.files_noted_by(command, *field, *is_taken_back)),
                }
            }
            // The album lists only the first files of a large purge, which is therefore counted in files.
            Deed::Purged { files, count } | Deed::CalledBack { files, count } if *count == files.len() => {
                files.sort_by_cached_key(|file| photos.top_of(*file) != *file);
                photos.count_tops(files.iter().copied())
            }
            _ => PhotoCount::default(),
        }
    };
    deeds.iter_mut().map(count).collect()
}
