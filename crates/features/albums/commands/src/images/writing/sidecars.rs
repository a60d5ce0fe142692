//! What `export --sidecars` writes beside each file: all that the album knows of it, as XMP. The file itself stays as it is.

use std::fs::File;

use ::central::names::caseless;
use metadata::{Named, Words};
use store::Blobs;

use super::ImageToWrite;
use crate::images::file_names::FILE_NAME_BYTES_MAX;
use commands_core::prelude::*;

/// The words of an image, for its sidecar. Size and boxes are those of the upright picture, until `Sidecar::of` has the file.
pub(crate) fn words_of(node: &Snapshot, album: &Album, image: &crdt::fact::Image) -> Words {
    let words = node::images::album_words::album_words(node, album, image);
    Words { tags: keywords(album, &image.hash, &words.people), ..words }
}

/// A file's tags. One that is a former name of somebody in the photo becomes their present name: a member who was apart, or an
/// older program, may have left it.
fn keywords(album: &Album, file: &BlobHash, people: &[Named]) -> Vec<String> {
    let mut keywords: Vec<String> = album.tags(file).map(str::to_owned).collect();
    for position in (0..keywords.len()).rev() {
        let Some(renamed) = crate::notes::naming::tags::renamed_from(album, &keywords[position]) else {
            continue;
        };
        if people.iter().any(|person| person.name == renamed.name) {
            keywords.remove(position);
            if !keywords.iter().any(|other| crdt::note::is_same_tag(other, &renamed.name)) {
                keywords.insert(position, renamed.name.clone());
            }
        }
    }
    keywords
}

/// Among files of one stem, a RAW has the first claim to the short name, and a film the last.
pub(super) fn rank(image: &crdt::fact::Image) -> (bool, bool) {
    (!node::stacks::is_raw(image), image.shape.as_ref().is_some_and(|it| it.media.starts_with("video/")))
}

/// The files whose sidecars may be named without their endings: one for each stem. `a.jpg.xmp` stays that of `a.jpg`, even beside
/// `a.jpg.mov`.
pub(super) fn owners_of_stems<'a>(files: impl Iterator<Item = (&'a str, impl Ord)>) -> BTreeSet<String> {
    let mut files = Vec::from_iter(files);
    files.sort_by(|one, other| one.1.cmp(&other.1));
    let mut taken: BTreeSet<String> = files.iter().map(|(name, _)| caseless(name)).collect();
    files.retain(|(name, _)| name.rsplit_once('.').is_some_and(|(stem, _)| taken.insert(caseless(stem))));
    files.into_iter().map(|(name, _)| name.to_owned()).collect()
}

/// A sidecar that is ready to be written.
pub(crate) struct Sidecar {
    /// Its path in the folder or archive.
    pub name: String,
    pub text: String,
}

impl Sidecar {
    /// For an image that was written as `file_name`, and can be read at `copy` if it is no longer stored here.
    pub(super) fn of(
        image: &ImageToWrite,
        file_name: &str,
        blobs: &Blobs,
        copy: Option<PathBuf>,
    ) -> Option<Sidecar> {
        let mut words = image.words.as_deref()?.clone();
        let exported = words.exported.as_mut()?;
        let own_name = file_name.rsplit('/').next()?;
        // So a file that the user renames later keeps its new name.
        exported.name.take_if(|name| name == own_name);

        let needs_orientation = exported.turn != 0 || words.people.iter().any(|it| it.area.is_some());
        let needs_file = needs_orientation || words.taken.is_some();
        let path = copy.or_else(|| blobs.path(&image.hash.0)).filter(|path| needs_file && path.is_file());
        let file = path.and_then(|path| File::open(path).ok());
        let embedded = file.map(metadata::read_embedded).unwrap_or_default();

        // The file's own zone holds if no sidecar has stated another, and nobody has corrected its date.
        let is_unchanged = |own: &String| words.taken.as_ref().is_some_and(|taken| own.starts_with(taken));
        if let Some(own) = embedded.taken_with_zone.filter(is_unchanged) {
            words.taken = Some(own);
        }
        if needs_orientation {
            let stored = embedded.orientation.unwrap_or_default();
            // Programs take the sidecar's orientation in place of the file's, so it has to include that.
            words.orientation = (exported.turn != 0).then(|| stored.turned(exported.turn));
            words.size = words.size.map(|size| stored.stored_size(size));
            for area in words.people.iter_mut().filter_map(|it| it.area.as_mut()) {
                *area = stored.stored_area(*area);
            }
        }
        let stem = match file_name.rsplit_once('.') {
            Some((stem, _))
                if words.about.is_some() || own_name.len() + ".xmp".len() > FILE_NAME_BYTES_MAX =>
            {
                stem
            }
            _ => file_name,
        };
        let xmp = metadata::write_xmp_with_author(&words, &image.author, &rfc3339(image.added.1));
        Some(Sidecar {
            name: format!("{stem}.xmp"),
            text: format!("{xmp}{}", seal(&image.album, &image.hash, xmp.as_bytes())),
        })
    }
}

/// The last line of a sidecar: a hash of the text before it, of the album and of the file.
fn seal(album: &AlbumId, file: &BlobHash, xmp: &[u8]) -> String {
    let hash = blake3::Hasher::new().update(&album.0).update(&file.0).update(xmp).finalize();
    format!("<!-- calotype {} -->\n", &hash.to_hex()[..16])
}

/// Whether an export of the same album wrote this sidecar for this file, and nobody has changed it since.
pub(super) fn is_of_earlier_export(album: &AlbumId, file: &BlobHash, sidecar: &[u8]) -> bool {
    let (xmp, last_line) = sidecar.split_at(sidecar.len().saturating_sub(seal(album, file, &[]).len()));
    last_line == seal(album, file, xmp).as_bytes()
}
