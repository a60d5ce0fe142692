//! What the copy that stays gets from those that go. Nothing that it has is replaced, but the user's stars by more of them and the
//! camera's date and place by mended ones. What finds no place stays with the copy, in the trash. Turns stay behind, since a copy may be turned already.

use crdt::note::NoteView;
use crdt::note::{self, Field, Note};
use crdt::{Draft, ImageView};
use node::stacks::PhotoPeople;
use search_index::duplicates::area_in_copy;
use search_index::index::{self, Kind, Position};

use albums_commands::copying::words::fitting;
use commands_core::outsiders::{WAITING_TAG, waiting_tags};
use commands_core::prelude::*;

/// A kind of thing that a copy got.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Gain {
    Stars,
    Caption,
    Date,
    Place,
    Tags,
    People,
    Comments,
    /// The chapter of a copy, and its place there.
    Position,
    /// It stands for the album now.
    Cover,
}

impl Gain {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Stars => "your stars",
            Self::Caption => "a caption",
            Self::Date => "a date",
            Self::Place => "a place",
            Self::Tags => "tags",
            Self::People => "people",
            Self::Comments => "comments",
            Self::Position => "a place in the album's order",
            Self::Cover => "the place of the cover",
        }
    }
}

/// The latitude and the longitude that some files state themselves.
pub(super) struct FilePlaces(BTreeMap<BlobHash, Position>);

impl FilePlaces {
    pub(super) async fn read(node: &Handle, album: AlbumId, files: Vec<BlobHash>) -> Result<Self> {
        index::update_files(node, album, Kind::Camera, files.clone()).await?;
        let index = index::of(node);
        let rows = blocking(move || index.cameras.get(&files)).await;
        Ok(Self(
            rows.into_iter().flatten().filter_map(|row| Some((row.file, row.value?.position?))).collect(),
        ))
    }
}

pub(super) struct Inheritance<'a> {
    pub(super) node: &'a Snapshot,
    pub(super) album: &'a Album,
    /// The copy that stays.
    pub(super) heir: &'a ImageView,
    /// Those that go, the best first.
    pub(super) copies: &'a [ImageView],

    pub(super) places: &'a FilePlaces,
    pub(super) now: u64,
}

impl Inheritance<'_> {
    /// Returns what was added.
    pub(super) fn add_to(&self, draft: &mut Draft) -> Vec<Gain> {
        let mut gained = Vec::new();
        if let Some((me, stars)) = self.node.user().zip(self.more_stars()) {
            draft.facts.push(Fact::Rating { image: self.file(), stars, at: self.now });
            draft.removes.extend(self.album.rating_ids(&me, &self.file()));
            gained.push(Gain::Stars);
        }
        let notes = [
            (Gain::Caption, Vec::from_iter(self.caption())),
            (Gain::Date, Vec::from_iter(self.date())),
            (Gain::Place, Vec::from_iter(self.lacking(Field::Place).or_else(|| self.place_of_a_file()))),
            (Gain::Tags, self.tags()),
            (Gain::People, self.people()),
            (Gain::Comments, self.comments()),
            (Gain::Position, Vec::from_iter(self.lacking(Field::Position))),
            (Gain::Cover, Vec::from_iter(self.cover())),
        ];
        for (gain, notes) in notes.into_iter().filter(|(_, notes)| !notes.is_empty()) {
            draft.facts.extend(notes.into_iter().map(Fact::from));
            gained.push(gain);
        }
        gained
    }

    fn file(&self) -> BlobHash {
        self.heir.image.hash
    }

    fn other_files(&self) -> impl Iterator<Item = &BlobHash> {
        self.copies.iter().map(|view| &view.image.hash).filter(|file| **file != self.file())
    }

    fn note(&self, field: Field, value: String) -> Note {
        Note::of_file(self.file(), field, Some(value), self.now)
    }

    fn more_stars(&self) -> Option<u8> {
        let own_stars = |file: &BlobHash| self.node.rating(self.album, file).mine;
        self.other_files().filter_map(own_stars).max().filter(|most| Some(*most) > own_stars(&self.file()))
    }

    fn other_captions(&self) -> impl Iterator<Item = &str> {
        self.other_files().filter_map(|file| self.album.caption(file))
    }

    fn caption(&self) -> Option<Note> {
        let caption = self.other_captions().next().filter(|_| self.album.caption(&self.file()).is_none())?;
        Some(self.note(Field::Caption, fitting(caption)?))
    }

    fn date(&self) -> Option<Note> {
        let mended = |file: &BlobHash| self.album.noted(file, Field::Taken);
        let present = self.heir.image.taken.as_deref();
        let of_camera = self.copies.iter().find_map(|view| view.image.taken.as_deref());
        let date = mended(&self.file()).or(self.other_files().find_map(mended)).or(present).or(of_camera)?;
        (Some(date) != present).then(|| self.note(Field::Taken, date.to_owned()))
    }

    /// The first value that another copy has in a field, unless this one has its own.
    fn lacking(&self, field: Field) -> Option<Note> {
        let noted = |file: &BlobHash| self.album.noted(file, field);
        let value = self.other_files().find_map(noted).filter(|_| noted(&self.file()).is_none())?;
        Some(self.note(field, value.to_owned()))
    }

    /// The place that the file of a copy states, if the heir has none at all.
    fn place_of_a_file(&self) -> Option<Note> {
        let has_place = self.places.0.contains_key(&self.file()) || self.album.place(&self.file()).is_some();
        let position = self.other_files().find_map(|file| self.places.0.get(file)).filter(|_| !has_place)?;
        Some(self.note(Field::Place, note::place((position.latitude(), position.longitude()))))
    }

    /// A box comes along if the copy has the heir's shape, and nobody else has that face there.
    fn people(&self) -> Vec<Note> {
        let people = PhotoPeople::of(self.node, self.album);
        let mut named = Vec::new();
        for copy in self.copies.iter().filter(|copy| copy.image.hash != self.file()) {
            for (person, area) in people.people_in(&copy.image.hash) {
                let area = area.and_then(|area| area_in_copy(self.node, area, &copy.image, &self.heir.image));
                named.push((person, area.filter(|area| people.people_at(&self.file(), *area).is_empty())));
            }
        }

        // The first word about a person counts, so those with a box go first.
        named.sort_by_key(|(_, area)| area.is_none());
        let mut naming = crdt::note::people::Naming::new(self.album, self.node.user(), self.now);
        for (person, area) in named {
            // Those beyond the limit of a photo stay with the copy.
            naming.bring(&person.name, self.file(), area).ok();
        }
        naming.into_notes()
    }

    fn tags(&self) -> Vec<Note> {
        let (mut present, mut notes) = (Vec::from_iter(self.album.tags(&self.file())), Vec::new());

        // A photo that was out stays out: the heir never begins to wait, and stops if it replaces a copy that did not.
        present.push(WAITING_TAG);
        if self.other_files().any(|file| waiting_tags(self.album, file).next().is_none()) {
            let waiting = waiting_tags(self.album, &self.file());
            notes.extend(waiting.map(|tag| Note::tag(self.file(), tag, false, self.now)));
        }

        for tag in self.other_files().flat_map(|file| self.album.tags(file)) {
            if !present.iter().any(|other| note::is_same_tag(other, tag)) {
                present.push(tag);
                notes.push(Note::tag(self.file(), tag, true, self.now));
            }
        }
        notes
    }

    /// The user's own comments that the heir lacks, with their times. Nobody can write for another member.
    fn comments(&self) -> Vec<Note> {
        let mut present: BTreeSet<Option<String>> =
            self.album.comments(&self.file()).into_iter().map(|comment| comment.note.value).collect();

        let comments = self.other_files().flat_map(|file| self.album.comments(file));
        let new =
            comments.filter(|comment| self.is_own(comment) && present.insert(comment.note.value.clone()));
        new.map(|comment| Note { image: Some(self.file()), ..comment.note }).collect()
    }

    fn is_own(&self, comment: &NoteView) -> bool {
        let is_of_guest = self.album.guest_of(&comment.note.clone().into(), comment.user).is_some();
        Some(comment.user) == self.node.user() && !is_of_guest
    }

    /// The names of the copies that take something to the trash: another caption, or the comments or stars of other people.
    pub(super) fn copies_with_more(&self) -> Vec<String> {
        let caption = self.album.caption(&self.file()).or(self.other_captions().next());
        let has_rated_heir = |user| self.album.ratings(&self.file()).any(|(rater, _)| rater == user);

        let has_more = |file: &BlobHash| {
            self.album.caption(file).is_some_and(|own| Some(own) != caption)
                || self.album.comments(file).iter().any(|comment| !self.is_own(comment))
                || self
                    .album
                    .ratings(file)
                    .any(|(user, _)| Some(user) != self.node.user() && !has_rated_heir(user))
        };
        let copies = self.copies.iter().filter(|view| view.image.hash != self.file());
        copies.filter(|view| has_more(&view.image.hash)).map(|view| view.name.clone()).collect()
    }

    /// Only the owner chooses the cover.
    fn cover(&self) -> Option<Note> {
        let cover = self.album.cover().filter(|_| self.album.owner() == self.node.user())?;
        let goes = self.other_files().any(|file| *file == cover);
        goes.then(|| Note::of_album(Field::Cover, Some(self.file().hex()), self.now))
    }
}
