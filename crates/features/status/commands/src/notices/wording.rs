//! What a notice says.

use crdt::note::Field;
use crdt::{Element, ImageView};
use node::stacks::Stacks;

use commands_core::changes::effects::short_name;
use commands_core::prelude::*;
use editing_commands::editing::stage_video::is_video;
use publish_commands::answering::is_visitor;

const NAMES_SHOWN: usize = 3;
const COMMENT_COLUMNS: usize = 200;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Subject {
    Photos,
    Comments,
}

/// What has come into an album in one burst.
pub(super) struct Arrivals<'a> {
    pub album: &'a Album,
    pub op_count_before: u64,
    /// What was made before this time is left out.
    pub since_ms: u64,
    pub me: UserId,
    pub name_of: &'a dyn Fn(&UserId) -> String,
}

impl Arrivals<'_> {
    /// One line without control characters; `None` if there is nothing to tell.
    pub(crate) fn text(&self, subject: Subject) -> Option<String> {
        match subject {
            Subject::Photos => self.photos_text(),
            Subject::Comments => self.comments_text(),
        }
    }

    /// The new images and comments of other members and of guests, each with its author's name.
    fn of_others(&self) -> impl Iterator<Item = (String, Element)> {
        self.album.live_images_and_comments_after(self.op_count_before).filter_map(|(user, element)| {
            let author = match self.album.guest_of(&element.fact, user) {
                Some(guest) => node::guests::guest_name(guest),
                None if user == self.me => return None,
                None => (self.name_of)(&user),
            };
            Some((author, element))
        })
    }

    fn photos_text(&self) -> Option<String> {
        let is_new = |view: &ImageView| {
            let is_restored = view.added_by != view.user && self.album.carried_by(&view.id).is_none();
            !is_restored && view.image.version.is_none() && view.image.at >= self.since_ms
        };
        let (authors, mut views): (Vec<_>, Vec<_>) = self
            .of_others()
            .filter_map(|(author, element)| Some((author, self.album.image(&element.id).filter(is_new)?)))
            .unzip();
        // A Live Photo counts once, as in the timeline.
        let stacks = Stacks::within(self.album, &views);
        views.retain(|view| !stacks.is_beneath(&view.image.hash));
        let films = views.iter().filter(|view| is_video(&view.image)).count() as u64;
        let counted = |count, one, many| (count > 0).then(|| human::count(count, one, many));
        let what =
            [counted(views.len() as u64 - films, "photo", "photos"), counted(films, "video", "videos")];
        let what = what.into_iter().flatten().reduce(|photos, films| format!("{photos} and {films}"))?;
        let who = list_people(authors);
        Some(format!("{who} added {what} to {}", short_name(self.album.name())))
    }

    fn is_answer(&self, file: BlobHash, comment: crdt::FactId) -> bool {
        let view = self.album.comments(&file).into_iter().find(|view| view.id == comment);
        view.and_then(|view| self.album.guest_behind(&file, view.note.at, view.user)).is_some_and(is_visitor)
    }

    fn comments_text(&self) -> Option<String> {
        let is_mine = |file| self.album.images_of_blob(&file).iter().any(|view| view.added_by == self.me);
        let comments = self.of_others().filter_map(|(author, element)| {
            let Fact::Note(note) = element.fact else { return None };
            // An answer has the time at which it was sent, which may be long before it is taken in.
            let is_new = note.field == Field::Comment
                && (note.at >= self.since_ms || self.is_answer(note.image?, element.id));
            (is_new && is_mine(note.image?)).then(|| (author, note.value.unwrap_or_default()))
        });
        let (authors, texts): (Vec<_>, Vec<_>) = comments.unzip();
        let (who, album) = (list_people(authors), short_name(self.album.name()));
        match &texts[..] {
            [] => None,
            [text] => {
                Some(format!("{who} commented on your photo in {album}: {}", shorten(text, COMMENT_COLUMNS)))
            }
            _ => Some(format!("{who} wrote {} comments on your photos in {album}", texts.len())),
        }
    }
}

fn list_people(names: Vec<String>) -> String {
    let names: Vec<String> = BTreeSet::from_iter(names).iter().map(|name| short_name(name)).collect();
    human::list_names(&names, NAMES_SHOWN)
}
