//! What goes along with an image into another album: its notes, and the user's own stars.

use crdt::Draft;
use crdt::limits::WORDS_BYTES_MAX;
use crdt::note::people::Naming;
use crdt::note::{self, Field, Note, NoteView};
use node::photos::Photos;
use node::photos::details::{Albums, Detail};
use node::photos::photo::Photo;

use super::Terms;
use super::transfer::WhoseComments;
use super::twins::Twins;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// One file on its way from one album to another.
pub(super) struct Words<'a> {
    pub(super) node: &'a Snapshot,
    pub(super) from: &'a Album,
    pub(super) to: &'a Album,
    pub(super) file: BlobHash,
    /// The file that `to` gets for it.
    pub(super) target: BlobHash,
    /// The top of its stack.
    pub(super) top: BlobHash,
    /// The albums of the list in which it was chosen, `from` first.
    pub(super) in_sight: &'a [&'a Album],
    /// Whether `to` lacks the image. What it has noted while the image was there before is then replaced; otherwise only its gaps
    /// are filled.
    pub(super) is_new: bool,
    pub(super) is_move: bool,
    pub(super) terms: &'a Terms,
    /// All files that are copied.
    pub(super) copied: &'a BTreeMap<BlobHash, bool>,
    pub(super) now: u64,
}

/// Those of the albums in sight from which a copy takes a detail.
pub(super) fn sources<'a>(detail: Detail, in_sight: &'a [&'a Album]) -> &'a [&'a Album] {
    match detail.rule().copied_from {
        Albums::All => in_sight,
        Albums::One => &in_sight[..1],
    }
}

impl Words<'_> {
    /// A file, among the albums from which this detail is taken.
    fn photo(&self, detail: Detail, file: BlobHash) -> Photo<'_> {
        let is_kept_back = detail == Detail::Place && !self.terms.takes_places_of_others;
        Photo::among(if is_kept_back { &self.in_sight[..1] } else { sources(detail, self.in_sight) }, file)
    }

    pub(super) fn add_to(&self, draft: &mut Draft) {
        draft.facts.extend(
            self.shown_edit()
                .into_iter()
                .chain(self.sources())
                .chain(self.tags())
                .chain(self.comments())
                .map(Fact::from),
        );

        let photos =
            Photos::new(self.node, sources(Detail::Stars, self.in_sight).to_vec(), self.in_sight.len() > 1);
        let stars = self.node.user().and_then(|me| photos.ratings(self.file).remove(&me));
        let present = self.node.rating(self.to, &self.target).mine;
        if let Some(me) = self.node.user().filter(|_| self.replaces(stars, present)) {
            draft.facts.extend(stars.map(|stars| Fact::Rating { image: self.target, stars, at: self.now }));
            draft.removes.extend(self.to.rating_ids(&me, &self.target));
        }
    }

    fn replaces<T: PartialEq>(&self, value: Option<T>, present: Option<T>) -> bool {
        value != present && (self.is_new || present.is_none())
    }

    /// The choice of the picture that is shown.
    fn shown_edit(&self) -> Option<Note> {
        let shown = self.photo(Detail::Edit, self.file).noted(Field::Top).and_then(BlobHash::from_hex);

        // The choice of an edit that stays behind would count as one whose edit was removed, and so might hide anything.
        let stays_behind = |edit: &BlobHash| self.from.has_file(edit) && !self.copied.contains_key(edit);
        if shown.as_ref().is_some_and(stays_behind) {
            return None;
        }

        let value = shown.map(|edit| self.terms.twins.target_of(edit).hex());
        self.is_written(Field::Top, value.as_deref())
            .then(|| Note::of_file(self.target, Field::Top, value, self.now))
    }

    fn place(&self) -> Option<String> {
        self.photo(Detail::Place, self.file).noted(Field::Place).map(str::to_owned)
    }

    /// The details that have one value. Their notes keep the time of the change. Otherwise they would mask a later one in another album.
    pub(super) fn corrections(&self) -> impl Iterator<Item = Note> {
        let captioned = self.photo(Detail::Caption, self.file);
        let mut values = vec![
            (Field::Taken, self.date(), self.photo(Detail::Date, self.top)),
            (Field::Turn, self.turn(), self.photo(Detail::Turn, self.top)),
            (Field::Caption, captioned.noted(Field::Caption).and_then(fitting), captioned),
        ];
        if self.terms.takes_places {
            values.push((Field::Place, self.place(), self.photo(Detail::Place, self.file)));
        }

        values.into_iter().filter_map(|(field, value, photo)| {
            let corrected_at = photo.corrected_at(field);
            // Turning a photo back is a correction too, although the other album may show that value without any note.
            let lacks_correction = self.is_new
                && self.file == photo.file()
                && corrected_at > self.to.noted_at(&self.target, field);
            if !lacks_correction && !self.is_written(field, value.as_deref()) {
                return None;
            }

            let entry_time =
                || self.to.images_of_blob(&self.target).pop().map_or(self.now, |view| view.image.at);
            Some(Note::of_file(self.target, field, value, corrected_at.unwrap_or_else(entry_time)))
        })
    }

    fn date(&self) -> Option<String> {
        let newest = self.photo(Detail::Date, self.top).corrected_date();
        let is_own_newest = newest == self.from.noted(&self.top, Field::Taken);

        let date = if is_own_newest { self.from.noted(&self.file, Field::Taken) } else { newest };
        date.map(str::to_owned)
    }

    fn turn(&self) -> Option<String> {
        let degrees = self.photo(Detail::Turn, self.top).turn_of(self.from, &self.file);
        (degrees > 0).then(|| degrees.to_string())
    }

    fn is_written(&self, field: Field, value: Option<&str>) -> bool {
        let present = self.to.noted(&self.target, field);

        // A newer value must not stay behind in the trash because an earlier copy has brought the older one. The shown
        // version is left alone, since the other album's may crop something away.
        let is_outdated = self.is_move
            && field != Field::Top
            && present != value
            && present.is_some_and(|present| self.from.has_replaced(&self.file, field, present));
        // A new choice would also settle a conflict there, against a crop that nobody here has seen.
        let settles_conflict = field == Field::Top && Edits::of(self.to).lost_cut(&self.target).is_some();

        is_outdated || (self.replaces(value, present) && !settles_conflict)
    }

    /// Where its date and its place came from, the zone of that date, and the credits of its sidecar.
    fn sources(&self) -> impl Iterator<Item = Note> {
        let taken = self.from.images_of_blob(&self.file).into_iter().next().and_then(|view| view.image.taken);
        let place = self.place().filter(|_| self.terms.takes_places);
        let zone = taken.as_deref().and_then(|taken| self.from.with_noted_zone(&self.file, taken));
        let zone = zone.map(|zone| Note::zone(self.target, zone, self.now));

        let creators =
            self.from.noted_creators(&self.file).map(|it| Note::creators(self.target, it, self.now));
        let rights = self.from.noted_rights(&self.file).map(|it| Note::rights(self.target, it, self.now));

        let sources =
            [(Field::Taken, taken), (Field::Place, place)].into_iter().filter_map(|(field, value)| {
                let value = value?;
                self.from.source(&self.file, field, &value).note(self.target, field, &value, self.now)
            });
        sources.chain(zone).chain(creators).chain(rights).filter(|_| self.is_new)
    }

    fn tags(&self) -> Vec<Note> {
        let tags = self.photo(Detail::Tags, self.file).tags();
        let present: Vec<&str> = self.to.tags(&self.target).collect();
        let lacks = |tags: &[&str], tag: &str| !tags.iter().any(|other| note::is_same_tag(other, tag));
        let put_on = tags.iter().filter(|tag| lacks(&present, tag)).map(|tag| (tag, true));
        let taken_off = present.iter().filter(|tag| self.is_new && lacks(&tags, tag)).map(|tag| (tag, false));
        put_on.chain(taken_off).map(|(tag, is_on)| Note::tag(self.target, tag, is_on, self.now)).collect()
    }

    /// The comments that `to` lacks, with their times.
    fn comments(&self) -> Vec<Note> {
        let present = self.to.comments(&self.target);
        let mut origins: BTreeSet<_> =
            present.iter().map(|comment| CommentOrigin::of(self.node, comment)).collect();
        let present: BTreeSet<String> =
            present.iter().filter_map(|comment| as_own(self.node, comment)).collect();
        let copy = |comment: &NoteView| {
            let text = as_own(self.node, comment).filter(|text| !present.contains(text))?;
            Some(Note::of_file(self.target, Field::Comment, Some(text), comment.note.at))
        };

        let is_new = |comment: &&NoteView| origins.insert(CommentOrigin::of(self.node, comment));
        let goes_along = |comment: &&NoteView| self.terms.comments.includes(self.node, self.from, comment);
        self.from.comments(&self.file).iter().filter(goes_along).filter(is_new).filter_map(copy).collect()
    }
}

impl WhoseComments {
    /// Guests' comments and earlier quotations are signed by the user too, but they are not the user's own words.
    pub(super) fn includes(self, node: &Snapshot, album: &Album, comment: &NoteView) -> bool {
        let is_own = || {
            let is_of_guest = album.guest_of(&comment.note.clone().into(), comment.user).is_some();
            let is_quotation = CommentOrigin::of(node, comment).author != node.name_of(&comment.user);
            Some(comment.user) == node.user() && !is_of_guest && !is_quotation
        };
        self == WhoseComments::All || (self == WhoseComments::Own && is_own())
    }
}

/// What stays the same in a comment, however many members have quoted it on its way between albums.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CommentOrigin {
    at: u64,
    author: String,
    /// Quoting can cut off the end of a long text, so only its beginning is compared.
    beginning: String,
}

impl CommentOrigin {
    const COMPARED_CHARACTERS: usize = 300;

    fn of(node: &Snapshot, comment: &NoteView) -> Self {
        let mut author = node.name_of(&comment.user);
        let mut text = comment.note.value.as_deref().unwrap_or_default();

        while let Some((name, quoted)) = text.split_once(" wrote: ")
            && !name.contains(char::is_whitespace)
        {
            author = name.to_owned();
            text = quoted;
        }

        let beginning = text.chars().take(Self::COMPARED_CHARACTERS).collect();
        CommentOrigin { at: comment.note.at, author, beginning }
    }
}

/// Names in `to` the people whom the albums `from` have in these files, unless they hide them.
pub(super) fn people<'a>(
    node: &Snapshot,
    from: &[&Album],
    to: &Album,
    files: impl Iterator<Item = &'a BlobHash> + Clone,
    twins: &Twins,
    now: u64,
) -> Result<Vec<Note>> {
    let mut naming = Naming::new(to, node.user(), now);
    for album in from {
        let people = node::stacks::PhotoPeople::of(node, album);
        for file in files.clone().filter(|file| album.has_file(file)) {
            for (person, area) in people.people_in(file).into_iter().filter(|(person, _)| !person.is_hidden) {
                let Ok(name) = note::tag(&person.name) else { continue };
                naming.bring(&name, twins.target_of(*file), area).map_err(crate::notes::naming::too_many)?;
            }
        }
    }
    Ok(naming.into_notes())
}

/// The text of a comment as this user can write it. Nobody can sign for another member, so theirs is quoted.
pub fn as_own(node: &Snapshot, comment: &NoteView) -> Option<String> {
    let text = comment.note.value.as_deref()?;
    match Some(comment.user) == node.user() {
        true => fitting(text),
        false => fitting(&format!("{} wrote: {text}", node.name_of(&comment.user))),
    }
}

/// A text in the form that can be written: without control characters, and cut if a name before it makes it too long.
pub fn fitting(text: &str) -> Option<String> {
    let text = text.replace(|c: char| c.is_control() && !matches!(c, '\n' | '\t'), " ");
    let cut_at = |bytes| note::words(&format!("{}…", &text[..text.floor_char_boundary(bytes)])).ok();
    match note::words(&text) {
        Err(crdt::name::NameError::TooLong { .. }) => (1..WORDS_BYTES_MAX).rev().step_by(4).find_map(cut_at),
        words => words.ok(),
    }
}
