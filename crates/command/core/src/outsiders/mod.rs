//! Decides what *outsiders* get of an album: the guests of a guest link, the visitors of a published link, and whoever opens an
//! exported page.
//!
//! People crop a photo to leave somebody out, but the album keeps the whole of it: in the original, in its RAW, in the film of a Live
//! Photo. So an outsider gets the picture that the album shows, and nothing that lies beneath it. Where that picture is in doubt, as
//! when an edit was removed or a crop has lost against an edit made apart, the photo is withheld. So is a photo
//! of which another album hides a part, or did so until it lost the photo.
//!
//! [`Outside::photo`] is the one function that decides this, and nothing else can make an [`OutgoingPhoto`].

pub mod cuts;
pub mod hidden_parts;
pub mod left_out;
mod mirroring;
pub mod places;
pub mod tags;
pub mod talk;
pub mod uncovering;

use std::sync::Arc;

use codec::UndecodedMedia;
use crdt::ImageView;
use crdt::note::Field;
use node::stacks::{self, Part, PhotoPeople, Reach, Stacks};

use self::cuts::Edits;
use self::hidden_parts::HiddenParts;
use crate::outsiders::left_out::{LeftOut, undecoded_kind};
use crate::prelude::*;
pub use crate::selection::chosen::ChosenPhotos;

/// A photo that a visitor has sent has this tag until a member lets it out. It is a tag, so that every member's program shows it,
/// selects by it, and can take it off.
pub const WAITING_TAG: &str = "answer/waiting";

/// What the maker of a link has allowed beyond the pictures. The default is nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The files themselves, which may tell where they were taken. Guests also get what lies beneath a picture, unless that has a `hide`.
    pub originals: bool,
    /// Who is in the photos. Guests also get the tags.
    pub names: bool,
    /// The only photos that the link shows, if its maker has picked some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<ChosenPhotos>,
}

/// Why a photo of the album does not go out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Withheld {
    /// It is an edit of a photo that was removed. Who removes a photo may have no right to remove the edits of others.
    OriginalRemoved,
    /// The edit that was shown in its place has left the album, and nobody has chosen to show the whole photo.
    EditRemoved,
    /// It is the RAW, the film or another version of an edited photo, and may show what the edit leaves out.
    /// Or it is a photo whose crop has lost against a choice that was made apart.
    BeneathEdit,
    /// Another album hides a part that its picture shows.
    HiddenElsewhere,
    /// A visitor has sent it, and no member has let it out yet.
    Waiting,
    /// The link is for chosen photos, and this is none of them. It is in no reply, as such a photo is not listed as withheld.
    #[serde(skip)]
    NotChosen,
}

impl Withheld {
    pub fn left_out(self, name: String) -> LeftOut {
        LeftOut { name, why: self.text().to_owned() }
    }

    pub fn text(self) -> &'static str {
        match self {
            Self::NotChosen => "not chosen for this link",
            Self::OriginalRemoved => "withheld, as its original was removed",
            Self::EditRemoved => "withheld, as its edit was removed; \0/setTop NAME shows it unedited",
            Self::BeneathEdit => {
                "withheld, as it may show what an edit leaves out; if edits are in conflict, choose one with \0/setTop NAME"
            }
            Self::HiddenElsewhere => {
                "withheld, as another album hides a part of it; hide that here too, or \0/setTop NAME shows it"
            }
            Self::Waiting => "withheld until a member approves it; see \0/answers",
        }
    }
}

/// A photo or film as outsiders get it.
pub struct OutgoingPhoto {
    /// It has the name and the date of the photo, and the file of the picture that is shown for it.
    pub view: ImageView,
    /// Degrees by which it is shown turned.
    pub turn: u16,
    pub caption: Option<String>,
    /// What plays: the image itself, or the film of its Live Photo.
    pub film: Option<ImageView>,
    /// Whether it may name people, in its file too.
    pub tells_names: bool,
    /// Empty unless it tells names.
    pub people: Vec<String>,
    /// The file by which the album knows it, which stays the same when it is edited.
    file: BlobHash,
    /// The other files of its stack, and its own. Empty unless originals were granted.
    originals: Vec<BlobHash>,
}

impl OutgoingPhoto {
    pub fn file(&self) -> BlobHash {
        self.file
    }

    /// The file of its picture, if that may be downloaded as it is.
    pub fn original(&self) -> Option<BlobHash> {
        let picture = self.view.image.hash;
        self.originals.contains(&picture).then_some(picture)
    }

    pub fn is_film(&self) -> bool {
        self.film.as_ref().is_some_and(|film| film.image.hash == self.view.image.hash)
    }

    /// The film of its Live Photo.
    pub fn live_film(&self) -> Option<BlobHash> {
        self.film.as_ref().filter(|_| !self.is_film()).map(|film| film.image.hash)
    }

    /// Whether an outsider may see what this file shows.
    pub fn gives(&self, file: &BlobHash) -> bool {
        self.view.image.hash == *file || self.live_film() == Some(*file) || self.originals.contains(file)
    }
}

/// An album as outsiders with some grant see it.
pub struct Outside<'a> {
    album: &'a Album,
    stacks: Arc<Stacks>,
    edits: Edits<'a>,
    grant: Grant,
    /// What the user's other albums hide.
    elsewhere: Option<HiddenParts<'a>>,
    /// The albums that it continues and in which photos were purged, each with its stacks. A successor has no trace of those photos.
    archives: Vec<(Album, Arc<Stacks>)>,
}

impl<'a> Outside<'a> {
    pub fn of(node: &'a Snapshot, album: &'a Album, grant: Grant) -> Self {
        let mut outside = Self::with_stacks(album, stacks::current(node, album), grant);
        outside.elsewhere = Some(HiddenParts::in_other_albums(node, album));

        for id in node.predecessors_of(album.id()) {
            if let Some(archive) = node.engine.album(&id).filter(|archive| archive.knows_purges()) {
                outside.archives.push((archive.clone(), stacks::current(node, archive)));
            }
        }
        outside
    }

    /// Judges by this album alone. It is for questions about the album, and not for what outsiders get.
    pub fn with_stacks(album: &'a Album, stacks: Arc<Stacks>, grant: Grant) -> Self {
        Outside { album, stacks, edits: Edits::of(album), grant, elsewhere: None, archives: Vec::new() }
    }

    /// What outsiders get for an entry that a link or an export has chosen.
    pub fn photo(&self, mut view: ImageView) -> std::result::Result<OutgoingPhoto, Withheld> {
        let file = view.image.hash;
        if let Some(why) = self.withholds(&file) {
            return Err(why);
        }

        let mut film = None;
        if let Some(edit) = self.stacks.shown(self.album, &file) {
            // The film of a Live Photo is not edited along with its still, and so stays behind.
            view.image = crdt::fact::Image { taken: view.image.taken, ..edit.image };
        } else if undecoded_kind(&view).is_some_and(UndecodedMedia::is_film) {
            film = Some(view.clone());
        } else {
            film = self.live_film_of(file);
        }

        let mut originals = Vec::new();
        if self.grant.originals {
            // What was hidden on purpose is not given with the originals either.
            let picture = view.image.hash;
            let highest = if picture != file && self.edits.hides(picture) { picture } else { file };

            originals = self.stacks.others([highest], Reach::Beneath);
            originals.retain(|other| self.may_go_with(other, &file));
            originals.push(highest);
            originals.retain(|other| !self.is_hidden_elsewhere(*other, &file));
        }

        let tells_names = self.tells_names(&file);
        Ok(OutgoingPhoto {
            turn: self.album.turn(&view.image.hash),
            caption: self.album.caption(&file).map(str::to_owned),
            tells_names,
            people: if tells_names {
                PhotoPeople::in_stacks(self.album, self.stacks.clone()).names_in(&file)
            } else {
                Vec::new()
            },
            view,
            film,
            file,
            originals,
        })
    }

    /// What outsiders get for the stack that has this file. `None` if that is withheld, or not in the album.
    pub fn photo_with(&self, file: &BlobHash) -> Option<OutgoingPhoto> {
        let view = self.album.images_of_blob(&self.top_of(file)).into_iter().next()?;
        self.photo(view).ok()
    }

    /// Leaves those of the chosen entries that [`Outside::photo`] lets out, each picture once. Returns what is withheld.
    pub fn sift(&self, views: &mut Vec<ImageView>) -> Vec<LeftOut> {
        self.sift_with_reasons(views).into_iter().map(|(view, why)| why.left_out(view.name)).collect()
    }

    /// As [`Outside::sift`], with the entries that are withheld.
    pub fn sift_with_reasons(&self, views: &mut Vec<ImageView>) -> Vec<(ImageView, Withheld)> {
        let chosen: BTreeSet<BlobHash> = views.iter().map(|view| view.image.hash).collect();
        let stands_for_chosen_top = |file: &BlobHash| {
            let top = self.stacks.top_above(file).filter(|top| chosen.contains(top));
            let edit = top.and_then(|top| self.stacks.shown(self.album, &top));
            edit.is_some_and(|edit| edit.image.hash == *file)
        };

        let mut seen = BTreeSet::new();
        let mut withheld = Vec::new();
        views.retain(|view| {
            let file = view.image.hash;
            if !self.is_chosen(&file) || !seen.insert(file) || stands_for_chosen_top(&file) {
                return false;
            }

            let why = self.withholds(&file);
            withheld.extend(why.map(|why| (view.clone(), why)));
            why.is_none()
        });
        withheld
    }

    /// The first step of [`Outside::photo`]. It reads no entry of an unedited photo, so a whole timeline can be put through it.
    pub fn withholds(&self, file: &BlobHash) -> Option<Withheld> {
        self.withholds_by_itself(file).or_else(|| {
            let picture = self.stacks.shown(self.album, file).map_or(*file, |edit| edit.image.hash);
            self.is_hidden_elsewhere(picture, file).then_some(Withheld::HiddenElsewhere)
        })
    }

    /// Whether another album hides a part of a file that goes out for this entry.
    fn is_hidden_elsewhere(&self, file: BlobHash, entry: &BlobHash) -> bool {
        self.elsewhere.as_ref().is_some_and(|hidden| hidden.withheld_by(file, self.top_of(entry)).is_some())
    }

    /// What this album's own edits and tags say.
    fn withholds_by_itself(&self, file: &BlobHash) -> Option<Withheld> {
        if !self.is_chosen(file) {
            return Some(Withheld::NotChosen);
        }

        let top = self.top_of(file);
        if self.is_waiting(file) || (top != *file && self.is_waiting(&top)) {
            return Some(Withheld::Waiting);
        }
        if self.stacks.is_edit_of_removed(self.album, &top) {
            return Some(Withheld::OriginalRemoved);
        }

        if self.is_parted_from_edited_photo(&top) {
            return Some(Withheld::BeneathEdit);
        }

        if self.edits.lost_cut(&top).is_some() {
            return Some(Withheld::BeneathEdit);
        }

        if self.album.noted(&top, Field::Top).is_none() {
            // A RAW may have been cropped before its photo came.
            let pair = self.stacks.others([top], Reach::PairBeneath);
            let has_edited_pair = pair.iter().any(|other| is_edited(self.album, other));
            return has_edited_pair.then_some(Withheld::BeneathEdit);
        }
        let Some(edit) = self.stacks.shown(self.album, &top) else { return Some(Withheld::EditRemoved) };

        // What was made of the edit shows no more than the edit does.
        let edit = edit.image.hash;
        let is_safe = [top, edit].contains(file) || self.stacks.others([edit], Reach::Beneath).contains(file);
        (!is_safe).then_some(Withheld::BeneathEdit)
    }

    /// A film or a RAW stands by itself once its photo was removed, purged or renamed without it.
    fn is_parted_from_edited_photo(&self, file: &BlobHash) -> bool {
        if let Some(photo) = self.stacks.photo_as_added(self.album, file) {
            return is_edited(self.album, &photo);
        }

        self.archives.iter().any(|(archive, stacks)| {
            stacks.photo_as_added(archive, file).is_some_and(|photo| is_edited(archive, &photo))
        })
    }

    /// Such a file may also lie in the stack of a photo that goes out: a visitor can give a film the name and date of any photo.
    fn is_waiting(&self, file: &BlobHash) -> bool {
        waiting_tags(self.album, file).next().is_some()
    }

    fn is_chosen(&self, file: &BlobHash) -> bool {
        self.grant.chosen.as_ref().is_none_or(|chosen| chosen.contains(&self.top_of(file)))
    }

    fn top_of(&self, file: &BlobHash) -> BlobHash {
        self.stacks.top_above(file).unwrap_or(*file)
    }

    fn live_film_of(&self, photo: BlobHash) -> Option<ImageView> {
        let is_film = |file: &BlobHash| self.stacks.place(file).is_some_and(|place| place.part == Part::Film);
        let mut films = self.stacks.others([photo], Reach::PairBeneath).into_iter().filter(is_film);

        let film =
            films.find(|film| self.may_go_with(film, &photo) && !self.is_hidden_elsewhere(*film, &photo))?;
        self.album.images_of_blob(&film).into_iter().next()
    }

    /// Whether a file that lies beneath a photo may go out with it. Only one sender's entries pair, but a file may have entries of
    /// several senders.
    fn may_go_with(&self, file: &BlobHash, photo: &BlobHash) -> bool {
        let is_version = self.stacks.place(file).is_some_and(|place| place.part == Part::Version);
        let has_one_sender = is_version || self.link_that_brought(file) == self.link_that_brought(photo);
        has_one_sender && !self.is_waiting(file)
    }

    /// The id of the link by which a guest or a visitor has sent a file.
    fn link_that_brought(&self, file: &BlobHash) -> Option<&str> {
        let view = self.album.images_of_blob(file).into_iter().next()?;
        let guest = self.album.guest_behind(file, view.image.at, view.added_by)?;
        Some(guest.link)
    }
}

/// The spellings of [`WAITING_TAG`] that a file has.
pub fn waiting_tags<'a>(album: &'a Album, file: &BlobHash) -> impl Iterator<Item = &'a str> + use<'a> {
    album.tags(file).filter(|tag| tag.eq_ignore_ascii_case(WAITING_TAG))
}

/// Whether members have chosen an edit to be shown in the place of a photo. That holds even while the edit is not in the album,
/// and for a crop that has lost against a choice of the original.
pub fn is_edited(album: &Album, photo: &BlobHash) -> bool {
    album.noted(photo, Field::Top).is_some() || Edits::of(album).lost_cut(photo).is_some()
}
