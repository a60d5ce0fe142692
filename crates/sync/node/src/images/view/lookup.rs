//! Finds the album or the image that the user means by what they typed. Commands call this for their arguments. If nothing fits,
//! the failure suggests a similar name; if several fit, it lists them.
//!
//! What the user types for an album is called its *label*: `trip`, `trip@alice`, or the first digits of its id. If no album fits it
//! exactly, a former name counts, and then one in another letter case.

use crdt::id::AlbumId;
use crdt::{Album, Found, ImageView, ShownNames};
use messages::{Code, Failure};
use terminal::reads_as;
use unicode_normalization::UnicodeNormalization as _;

use crate::run::Snapshot;

/// Fewest digits of an album's id that can stand for the whole.
const ID_DIGITS_MIN: usize = 6;

/// The label by which a prompt says that it is in no album, whichever album is the current one. No name has a control character.
pub const NO_ALBUM: &str = "\0no album";

/// The label of the album in which this run has written a person's last command, or else of the current one.
pub const LAST_CHANGED_ALBUM: &str = "\0last changed album";

impl Snapshot {
    /// Like [`Self::album_id`], but returns the album. Also fails with `unreachable` if nothing of it has arrived yet.
    pub fn album(&self, label: Option<&str>) -> Result<&Album, Failure> {
        let album = self.engine.album(&self.album_id(label)?).filter(|album| album.has_genesis());
        album.ok_or_else(|| {
            let hint = "it comes as soon as another member is online; see \0/peers";
            Failure::new(Code::Unreachable, "the album is not downloaded yet", hint)
        })
    }

    /// The album that a command means: by name, by `name@owner`, or by the first digits of its id. Without a label, the
    /// current album.
    /// Fails: `usage` if there is neither a label nor a current album; `not_found`; `ambiguous`, with the candidates.
    pub fn album_id(&self, label: Option<&str>) -> Result<AlbumId, Failure> {
        let none_entered = || {
            let hint = "enter one with \0/enterAlbum NAME, or name it with --album";
            Failure::new(Code::Usage, "no album is entered", hint)
        };
        let label = match label {
            None => return self.current_album.ok_or_else(none_entered),
            Some(NO_ALBUM) => return Err(none_entered()),
            Some(LAST_CHANGED_ALBUM) => {
                return self
                    .handle
                    .command_order
                    .last_album()
                    .or(self.current_album)
                    .ok_or_else(none_entered);
            }
            Some(label) => label,
        };

        let albums = self.engine.albums().map(|album| {
            let owner = album.owner().map(|owner| self.name_of(&owner)).unwrap_or_default();
            NamedAlbum { id: album.id(), name: album.name().to_owned(), owner }
        });
        let is_entered = |album: &NamedAlbum| self.entered_albums.contains(&album.id);
        pick_album_here(
            self,
            label,
            albums.filter(|album| is_entered(album) && !album.name.is_empty()).collect(),
        )
    }
}

/// An album among those that a label may mean.
pub struct NamedAlbum {
    pub id: AlbumId,
    pub name: String,
    /// The name of its owner.
    pub owner: String,
}

/// As [`pick_album`], and also by a name that an album on this machine has had before. So scripts and services that name an album
/// keep working when its owner renames it.
pub fn pick_album_here(node: &Snapshot, label: &str, albums: Vec<NamedAlbum>) -> Result<AlbumId, Failure> {
    let label = &label.nfc().collect::<String>();
    let formerly_named = |name: &str| crate::albums::formerly_named(node, name);
    let with_owner = label.rsplit_once('@').and_then(|(name, owner)| {
        formerly_named(name).filter(|id| albums.iter().any(|album| album.id == *id && album.owner == owner))
    });
    // What the list shows goes first, so that nobody can divert a name or an id by a name that their album had for a moment.
    pick_album(label, albums).or_else(|failure| {
        let found = with_owner.or_else(|| formerly_named(label)).or_else(|| archive_named(node, label));
        found.filter(|_| failure.code == Code::NotFound).ok_or(failure)
    })
}

/// The archive that a label means by its owner or its id. Its plain name means the album that is followed instead.
fn archive_named(node: &Snapshot, label: &str) -> Option<AlbumId> {
    let archives = node.engine.albums().flat_map(|album| node.archives_of(album.id()));
    let named = archives.filter_map(|id| {
        let album = node.engine.album(&id)?;
        Some(NamedAlbum { id, name: album.name().to_owned(), owner: node.name_of(&album.owner()?) })
    });

    let id = pick_album(label, named.collect()).ok()?;
    let is_plain_name = node.engine.album(&id)?.name().to_lowercase() == label.to_lowercase();
    Some(if is_plain_name { node.followed(id) } else { id })
}

/// Finds the album that a label means: a name, `name@owner`, or the first digits of an id.
pub fn pick_album(label: &str, albums: Vec<NamedAlbum>) -> Result<AlbumId, Failure> {
    let (name, owner) = match label.rsplit_once('@') {
        Some((name, owner)) if !name.is_empty() => (name, Some(owner)),
        _ => (label, None),
    };
    let digits = label.to_ascii_lowercase();
    let may_be_id = digits.len() >= ID_DIGITS_MIN && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_meant = |album: &&NamedAlbum| {
        album.name == label
            || album.name == name && owner.is_some_and(|owner| owner == album.owner)
            || may_be_id && album.id.hex().starts_with(&digits)
    };
    let mut found: Vec<&NamedAlbum> = albums.iter().filter(is_meant).collect();
    if found.is_empty() {
        // The label may be copied from a list, which shows names cleaned and shortened.
        found = albums.iter().filter(|album| reads_as(&album.name, label)).collect();
    }
    if found.is_empty() {
        let is_alike = |one: &str, other: &str| one.to_lowercase() == other.to_lowercase();
        let is_meant = |album: &&NamedAlbum| {
            is_alike(&album.name, label)
                || is_alike(&album.name, name) && owner.is_some_and(|owner| is_alike(owner, &album.owner))
        };
        found = albums.iter().filter(is_meant).collect();
    }
    match found[..] {
        [album] => Ok(album.id),
        [] => {
            let names: Vec<String> = albums.into_iter().map(|album| album.name).collect();
            let hint = terminal::did_you_mean(name, &names, "\0/list shows the albums you may enter");
            Err(Failure::new(Code::NotFound, format!("no album {label:?}"), hint))
        }
        _ => {
            let candidates = found
                .iter()
                .map(|album| format!("{}@{} ({})", album.name, album.owner, &album.id.hex()[..8]));
            let mut candidates: Vec<String> = candidates.collect();
            candidates.sort();
            let hint = format!("give one of: {}", candidates.join(", "));
            let message = format!("{label:?} could be {} albums", candidates.len());
            Err(Failure::new(Code::Ambiguous, message, hint))
        }
    }
}

/// The image that is meant by a name or by the first digits of its hash.
/// Fails: `not_found`, with a similar name; `ambiguous`, with the candidates.
pub fn image_named(album: &Album, name: &str) -> Result<ImageView, Failure> {
    // Names are stored in this normal form. A name that was copied on macOS may have another one.
    let name = &name.nfc().collect::<String>();
    match album.image_named(name) {
        Found::One(image) => Ok(image),
        // One file under one name is one image.
        Found::Ambiguous(mut images)
            if images.windows(2).all(|two| {
                two[0].image.hash == two[1].image.hash && two[0].image.name == two[1].image.name
            }) =>
        {
            Ok(images.swap_remove(0))
        }
        Found::Ambiguous(images) => {
            Err(ambiguous_name_failure(name, images.into_iter().map(|view| view.name).collect()))
        }
        Found::None => {
            // The name may be copied from a list, which shows names cleaned and shortened.
            let shown = ShownNames::of(album);
            let alike = album.entry_refs().filter(|entry| reads_as(shown.name(*entry), name));
            let mut images_shown_so: Vec<ImageView> = alike.filter_map(|entry| shown.view(entry)).collect();
            images_shown_so.sort_by(|one, other| one.image.name.cmp(&other.image.name));
            match images_shown_so.len() {
                0 => {}
                1 => return Ok(images_shown_so.swap_remove(0)),
                _ => {
                    let hashes = images_shown_so.into_iter().map(|view| view.image.hash.hex());
                    return Err(ambiguous_name_failure(name, hashes.collect()));
                }
            }
            let mut names: Vec<String> =
                album.entry_refs().map(|entry| shown.name(entry).to_owned()).collect();
            names.sort_unstable();
            let hint = match album.files_named(name).iter().flat_map(|file| album.images_of_blob(file)).next()
            {
                Some(view) => format!("its file is here as {}", terminal::quote_if_needed(&view.name)).into(),
                None => similar_image_hint(name, names, "\0/getImages lists what is here"),
            };
            let failure =
                Failure::new(Code::NotFound, format!("no image {name:?} in {}", album.name()), hint);
            let similar_name = failure.misspelling().map(|(_, meant)| meant.to_owned());
            let cause = messages::Cause::NoImage { name: name.to_owned(), similar_name };
            Err(failure.caused_by(cause))
        }
    }
}

/// A name that means this entry's file and no other, whichever images have the same name.
pub fn unique_name(album: &Album, view: &ImageView) -> String {
    if view.name != view.image.name {
        return view.name.clone();
    }

    // If the album has this very file twice, the name with its digits is that of the second entry alone.
    let name = crdt::name_with_digits(&view.name, &view.image.hash);
    match album.image_named(&name) {
        Found::One(other) if other.id != view.id => terminal::human::short_id(&view.image.hash.hex()),
        _ => name,
    }
}

/// A hint with the most similar of these names of images, or else `otherwise`. A camera numbers its photos, so a name that differs
/// only in digits is that of another photo, and is never suggested.
pub fn similar_image_hint(typed: &str, mut names: Vec<String>, otherwise: &str) -> messages::Hint {
    let digits = |name: &str| name.chars().filter(char::is_ascii_digit).collect::<String>();
    let typed_digits = digits(typed);

    // The typed name may be only the beginning of the real one, or lack its extension, which can have a digit.
    let is_same_photo = |name: &String| {
        let stem = name.rsplit_once('.').map_or(name.as_str(), |(stem, _)| stem);
        digits(name) == typed_digits
            || digits(stem) == typed_digits
            || (typed_digits.is_empty() && name.starts_with(typed))
    };
    names.retain(is_same_photo);

    terminal::did_you_mean(typed, &names, otherwise)
}

/// The failure for a name that several images have. `names` tell them apart: longer names or hashes.
pub fn ambiguous_name_failure(name: &str, names: Vec<String>) -> Failure {
    let hint = format!("give one of: {}", names.join(", "));
    Failure::new(Code::Ambiguous, format!("{name:?} could be {} files", names.len()), hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_photo_with_another_number_is_never_suggested() {
        let hint = |typed| similar_image_hint(typed, vec!["IMG_0021.jpg".into()], "none").text;

        assert_eq!(hint("IMG_0029.jpg"), "none");
        assert_eq!(hint("IMG_0029"), "none");
        assert_eq!(hint("IMG_0021.jgp"), "did you mean IMG_0021.jpg?");
    }

    #[test]
    fn a_label_is_a_name_a_name_with_owner_or_a_prefix() {
        let id = |byte| AlbumId([byte; 32]);
        let album = |byte, name: &str, owner: &str| NamedAlbum {
            id: id(byte),
            name: name.into(),
            owner: owner.into(),
        };
        let albums = || {
            vec![
                album(0xaa, "trip", "alice"),
                album(0xab, "trip", "bob"),
                album(0xcc, "a@b", "alice"),
                album(0xdd, "home", "bob"),
            ]
        };
        let code = |label| pick_album(label, albums()).map_err(|failure| failure.code);
        assert_eq!(code("home"), Ok(id(0xdd)));
        assert_eq!(code("trip"), Err(Code::Ambiguous));
        assert_eq!(code("trip@bob"), Ok(id(0xab)));
        assert_eq!(code("HOME"), Ok(id(0xdd)));
        assert_eq!(code("Trip"), Err(Code::Ambiguous));
        assert_eq!(code("Trip@Bob"), Ok(id(0xab)));
        assert_eq!(code("a@b"), Ok(id(0xcc)));
        assert_eq!(code("AAAAAA"), Ok(id(0xaa)));
        assert_eq!(code("aaaaa"), Err(Code::NotFound));
        assert_eq!(code("trip@carol"), Err(Code::NotFound));
        assert_eq!(code(""), Err(Code::NotFound));
        assert_eq!(code("@"), Err(Code::NotFound));
    }
}
