//! Sums up what members did in an album, in one line for each. The prompt prints this for what a person has missed, and for news that
//! comes in a flood. However much has happened, it takes at most nine lines.

use node::photos::{PhotoCount, Photos};
use std::cell::LazyCell;

use crdt::note::{Field, Note};
use node::news::is_note_of_edit;

use crate::prelude::*;
use crate::selection::twins::photo_of_edit;

/// Most members who get a line. One further line counts the others.
const MEMBERS_MAX: usize = 4;
/// How many of the last chat lines are shown.
const CHAT_LINES_MAX: usize = 3;
/// Width to which such a chat line is cut, so that it takes one line of a usual terminal.
const CHAT_COLUMNS: usize = 76;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Activity {
    /// By the member's name.
    members: BTreeMap<String, ChangeCounts>,
    /// Each with the name of its author, the oldest first.
    last_chat: Vec<(String, String)>,
    /// The edits that are counted, each by its member, its photo, and whether it is a merge.
    #[serde(skip)]
    counted_edits: BTreeSet<(String, String, bool)>,
}

/// What one member did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChangeCounts {
    /// Files, and the photos among them.
    pub added: u64,
    pub added_photos: PhotoCount,
    pub removed: u64,
    pub removed_photos: PhotoCount,
    #[serde(skip_serializing_if = "is_zero")]
    edited: u64,
    /// The photos whose edits the member's computer has merged.
    #[serde(skip_serializing_if = "is_zero")]
    merged: u64,
    pub rated: u64,
    pub comments: u64,
    chat_lines: u64,
    pub other: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl ChangeCounts {
    fn total(&self) -> u64 {
        let counts = [
            self.added, self.removed, self.edited, self.merged, self.rated, self.comments, self.chat_lines,
            self.other,
        ];
        counts.into_iter().fold(0, u64::saturating_add)
    }

    /// `added 12 photos, gave 60 ratings and wrote 1 comment`
    fn text(&self) -> String {
        let parts = [
            ("edited", self.edited, "photo", "photos"),
            ("merged the edits of", self.merged, "photo", "photos"),
            ("gave", self.rated, "rating", "ratings"),
            ("wrote", self.comments, "comment", "comments"),
            ("sent", self.chat_lines, "chat line", "chat lines"),
            ("made", self.other, "other change", "other changes"),
        ];
        let parts = parts.into_iter().filter(|(_, count, ..)| *count > 0);
        let of_files =
            [("added", self.added, self.added_photos), ("removed", self.removed, self.removed_photos)];
        let of_files = of_files.into_iter().filter(|(_, files, _)| *files > 0);

        let mut texts: Vec<String> =
            of_files.map(|(verb, files, photos)| format!("{verb} {}", photos.with_files(files))).collect();
        texts.extend(
            parts.map(|(verb, count, one, many)| format!("{verb} {}", human::count(count, one, many))),
        );

        let last = texts.pop().unwrap_or_default();
        if texts.is_empty() { last } else { format!("{} and {last}", texts.join(", ")) }
    }
}

/// The entries that others have removed in the ops after the first `op_count`, each with who did it.
pub fn removals_by_others(node: &Snapshot, album: &Album, op_count: u64) -> Vec<(UserId, crdt::FactId)> {
    // An image stays if somebody has added it apart from the removal.
    let still_shows = |image: crdt::fact::Image| {
        album.images_of_blob(&image.hash).iter().any(|view| view.image.name == image.name)
    };

    let removals = album.images_removed_after(op_count);
    removals
        .filter(|(user, id)| Some(*user) != node.user() && !album.entry_now(id).is_some_and(still_shows))
        .collect()
}

impl Activity {
    /// What others did in the ops after the first `op_count`, as far as it still has an effect.
    pub fn since(node: &Snapshot, album: &Album, op_count: u64) -> Self {
        let mut activity = Activity::default();

        // An edit that a merge or a later edit has replaced is in the trash, and its author has still edited that photo.
        let earlier_edits: LazyCell<BTreeSet<(String, u64)>, _> = LazyCell::new(|| {
            let gone = album.gone().into_iter().map(|view| view.image);
            gone.filter(|image| album.is_earlier_edit(image))
                .map(|image| (image.hash.hex(), image.at))
                .collect()
        });
        let shows_edit = |note: &Note| {
            let was_replaced = |file: &String| earlier_edits.contains(&(file.clone(), note.at));
            is_note_of_edit(album, note)
                || (note.field == Field::Top && note.value.as_ref().is_some_and(was_replaced))
        };

        let (mut added, mut removed) = (BTreeMap::<String, Vec<_>>::new(), BTreeMap::<String, Vec<_>>::new());
        for (user, element) in album.live_after(op_count) {
            let guest = album.guest_of(&element.fact, user);
            if guest.is_none() && Some(user) == node.user() {
                continue;
            }

            let author = guest.map_or_else(|| node.name_of(&user), node::guests::guest_name);
            if let Fact::Image(image) = &element.fact {
                added.entry(author.clone()).or_default().push(image.hash);
            }
            match guest {
                Some(_) => activity.count_fact(&author, &element.fact),
                None => activity.count_own_fact(album, &author, &element, &shows_edit),
            }
        }
        for (user, id) in removals_by_others(node, album, op_count) {
            if !album.entry_now(&id).is_some_and(|image| album.is_earlier_edit(&image)) {
                removed.entry(node.name_of(&user)).or_default().push(id);
            }
        }

        let photos = Photos::of_album(node, album);
        for (author, files) in added {
            if let Some(counts) = activity.members.get_mut(&author) {
                counts.added_photos = photos.count_tops(files);
            }
        }
        for (author, entries) in removed {
            let counts = activity.counts_of(&author);
            (counts.removed, counts.removed_photos) =
                (entries.len() as u64, PhotoCount::of_entries(album, &entries).0);
        }
        activity
    }

    /// As [`Activity::count_fact`], for what a member wrote in their own name. An edit counts once, by the note that shows it.
    fn count_own_fact(
        &mut self,
        album: &Album,
        author: &str,
        element: &crdt::Element,
        shows_edit: &dyn Fn(&Note) -> bool,
    ) {
        let is_edit = |image: &crdt::fact::Image| photo_of_edit(album, image).is_some();
        let is_gone = |file: Option<&str>| {
            file.and_then(BlobHash::from_hex).is_some_and(|file| !album.names_blob(&file))
        };

        match &element.fact {
            Fact::Image(image) if is_edit(image) => {}
            Fact::Note(note @ Note { image: Some(photo), .. }) if shows_edit(note) => {
                self.count_edit(author, &photo.hex(), album.is_merge(&element.id.header));
            }
            // The choice of a picture that somebody has removed since is no news.
            Fact::Note(note) if note.field == Field::Top && is_gone(note.value.as_deref()) => {}
            // An edit is turned like its photo.
            Fact::Note(Note { field: Field::Turn, image: Some(file), .. })
                if album.images_of_blob(file).iter().all(|view| is_edit(&view.image)) => {}
            fact => self.count_fact(author, fact),
        }
    }

    fn count_fact(&mut self, author: &str, fact: &Fact) {
        match fact {
            Fact::Image(_) => self.counts_of(author).added += 1,
            Fact::Rating { .. } => self.counts_of(author).rated += 1,
            Fact::Chat { text, .. } => self.add_chat_line(author, text),
            Fact::Note(note) if crdt::note::CopyLine::of(note).is_some() => {}
            Fact::Note(note) if note.field == Field::Comment => self.counts_of(author).comments += 1,
            // A source is written beside an image, and is no change of its own.
            Fact::Note(note) if note.field != Field::Source => self.counts_of(author).other += 1,
            Fact::Role { .. } => self.counts_of(author).other += 1,
            _ => {}
        }
    }

    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub fn counts_of(&mut self, member: &str) -> &mut ChangeCounts {
        self.members.entry(member.to_owned()).or_default()
    }

    /// Counts a photo once, however often the member has edited it or merged its edits.
    pub fn count_edit(&mut self, member: &str, photo: &str, is_merge: bool) {
        if !self.counted_edits.insert((member.to_owned(), photo.to_owned(), is_merge)) {
            return;
        }

        let counts = self.counts_of(member);
        if is_merge {
            counts.merged += 1;
        } else {
            counts.edited += 1;
        }
    }

    pub fn add_chat_line(&mut self, member: &str, text: &str) {
        self.counts_of(member).chat_lines += 1;

        self.last_chat.push((member.to_owned(), text.to_owned()));
        if self.last_chat.len() > CHAT_LINES_MAX {
            self.last_chat.remove(0);
        }
    }

    /// What the members did, and then the last chat lines. A chat alone needs no line that counts it.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = if self.is_only_chat() { Vec::new() } else { self.member_lines() };

        for (name, text) in &self.last_chat {
            lines.push(shorten(&format!("{}: {text}", shorten(name, USER_NAME_COLUMNS)), CHAT_COLUMNS));
        }
        lines
    }

    fn is_only_chat(&self) -> bool {
        self.members.values().all(|counts| counts.total() == counts.chat_lines)
    }

    /// The members who did most come first.
    pub fn member_lines(&self) -> Vec<String> {
        let mut members: Vec<(&String, &ChangeCounts)> = self.members.iter().collect();
        members.sort_by_key(|(_, counts)| std::cmp::Reverse(counts.total()));

        // One member too many gets the line that would count them.
        let listed_count = if members.len() > MEMBERS_MAX + 1 { MEMBERS_MAX } else { members.len() };
        let (listed, others) = members.split_at(listed_count);

        let mut lines = Vec::new();
        for (name, counts) in listed {
            lines.push(format!("{} {}", shorten(name, USER_NAME_COLUMNS), counts.text()));
        }
        if !others.is_empty() {
            let total = others.iter().map(|(_, counts)| counts.total()).fold(0, u64::saturating_add);
            lines.push(format!("{} more members made {} changes", others.len(), human::group_digits(total)));
        }
        lines
    }

    /// How to see what [`Activity::lines`] leaves out.
    pub fn way_to_the_rest(&self) -> &'static str {
        match (self.last_chat.is_empty(), self.is_only_chat()) {
            (true, _) => "\0/log shows each change",
            (false, true) => "\0/chat shows the whole chat",
            (false, false) => "\0/log shows each change, and \0/chat the whole chat",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowd_takes_as_few_lines_as_five_members() {
        let mut activity = Activity::default();
        for number in 1..=40 {
            let member = format!("member{number}");
            activity.counts_of(&member).rated = number;
            activity.add_chat_line(&member, "hello\nagain");
        }
        activity.counts_of("member40").added = 1;

        let expected = [
            "member40 added 1 file, gave 40 ratings and sent 1 chat line",
            "member39 gave 39 ratings and sent 1 chat line",
            "member38 gave 38 ratings and sent 1 chat line",
            "member37 gave 37 ratings and sent 1 chat line",
            "36 more members made 702 changes",
            "member38: hello again",
            "member39: hello again",
            "member40: hello again",
        ];
        assert_eq!(activity.lines(), expected);
    }
}
