//! Overruled work as replies tell it: changes that do not show because of something that was done apart (`crdt::overruled`).
//! `deed` puts one change into words, `settling` has the commands that end a collision, and `later_work` is for `undo`.

pub mod deed;
pub mod later_work;
mod settling;

use crdt::note::{Field, NoteStanding};
use crdt::overruled::{Cause, Overruled};

use self::deed::WorkDeed;
use self::settling::Settlement;
use crate::prelude::*;

/// Most pieces of work that are listed at one photo.
const AT_PHOTO_MAX: usize = 20;

/// One overruled change. In a list of commands or photos, it stands for all of that command or photo.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OverruledWork {
    /// Id of its command, hex.
    pub command: String,
    pub user: String,
    pub cause: Cause,
    /// Who wrote the value that counts, or removed the photo.
    pub by: Option<String>,
    /// The hash of the photo; empty if it is about the album.
    #[serde(with = "node::ids::or_empty")]
    pub hash: Option<Hex<BlobHash>>,
    /// The name of the photo, while it is in the album.
    pub name: Option<String>,
    #[serde(flatten)]
    pub deed: WorkDeed,
    /// How many changes it stands for.
    pub count: u64,
    /// At a photo: the two values between which this user can choose.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settle: Option<Settlement>,
    /// Whether it is about an edit that another one has replaced, and that the replacing computer has yet to restore.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replaced: bool,
    /// Whether it is about a chapter that was removed meanwhile.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_chapter_removed: bool,
    /// What `by` did instead: `wrote "Dawn"`. It stays in the node, which makes the lines of `conflicts`.
    #[serde(skip)]
    winner_text: Option<String>,
}

impl OverruledWork {
    fn new(node: &Snapshot, album: &Album, work: &Overruled) -> Self {
        // Such a note has lost although no other has taken its slot.
        let is_about_chapter =
            album.note(&work.id).is_some_and(|note| matches!(note.field, Field::Position | Field::Intro));
        let has_no_rival = album.standing_of(&work.id) == Some(NoteStanding::Counts);

        OverruledWork {
            command: work.command.hex(),
            user: node.name_of(&work.user),
            cause: work.cause,
            by: author_of_winner(album, work).map(|user| node.name_of(&user)),
            hash: work.file.map(Hex::from),
            name: work.file.and_then(|file| deed::name_of(album, &file)),
            deed: WorkDeed::of(album, &work.id),
            count: 1,
            settle: None,
            replaced: work.is_on_replaced_edit(),
            is_chapter_removed: work.cause == Cause::Lost && is_about_chapter && has_no_rival,
            winner_text: if work.cause == Cause::Lost { deed::text_of_winner(album, &work.id) } else { None },
        }
    }

    /// What is shown at a photo. Stars and work on hold are shown only to their author.
    pub fn at_photo(node: &Snapshot, album: &Album, view: &crdt::ImageView) -> Vec<Self> {
        let describe = |work: Overruled| {
            let mut described = Self::new(node, album, &work);
            let is_rating = described.deed.field == deed::STARS;
            if (is_rating || work.cause == Cause::Held) && Some(work.user) != node.user() {
                return None;
            }

            let needed_role = if is_rating { Role::Viewer } else { Role::Contributor };
            if work.cause == Cause::Lost && node.my_role(album) >= needed_role {
                described.settle = Settlement::of(node, album, view, &work.id);
            }
            Some(described)
        };
        album.overruled_at(&view.image.hash).into_iter().filter_map(describe).take(AT_PHOTO_MAX).collect()
    }

    /// One for each of these files that has left the album with such work. The hashes are in hex.
    pub fn in_trash(node: &Snapshot, album: &Album, hashes: &BTreeSet<BlobHash>) -> Vec<Self> {
        let mut found = if hashes.is_empty() { Vec::new() } else { album.overruled() };
        found.retain(|work| work.file.is_some_and(|file| hashes.contains(&file) && !album.names_blob(&file)));
        Self::first_of_each(node, album, &found, |work| work.file)
    }

    /// One for each command that has lost something. A version that lacks only its original shows, and so is not lost.
    pub fn lost_by_command(node: &Snapshot, album: &Album, mut found: Vec<Overruled>) -> Vec<Self> {
        found.retain(|work| !work.only_lacks_original());
        Self::first_of_each(node, album, &found, |work| work.command)
    }

    /// The first of each group, with the size of the group.
    pub fn first_of_each<K: Ord>(
        node: &Snapshot,
        album: &Album,
        found: &[Overruled],
        group_of: impl Fn(&Overruled) -> K,
    ) -> Vec<Self> {
        let mut groups: BTreeMap<K, Self> = BTreeMap::new();
        for work in found {
            let group = groups.entry(group_of(work)).and_modify(|first| first.count += 1);
            group.or_insert_with(|| Self::new(node, album, work));
        }
        groups.into_values().collect()
    }

    /// `wrote "Dusk", and 2 more changes`
    pub fn short_text(&self) -> String {
        let text = shorten(&self.deed.text, 80);
        match self.count.saturating_sub(1) {
            0 => text,
            more => format!("{text}, and {}", human::count(more, "more change", "more changes")),
        }
    }

    /// `meanwhile bob wrote "Dusk"`, for a list.
    pub fn remark(&self) -> String {
        format!("meanwhile {} {}", shorten(&self.user, USER_NAME_COLUMNS), self.short_text())
    }

    /// The same in full, for the photo's own page.
    pub fn line_at_photo(&self) -> String {
        let line = format!("meanwhile {} {}", self.user, self.deed.text);
        match self.cause {
            Cause::Held => format!("{line}, which is on hold"),
            Cause::Removed if self.deed.field == deed::VERSION => self.fate_of_original(),
            Cause::Removed => format!("{line}, which {} removed", self.other_user()),
            _ if self.is_chapter_removed => format!("{line}, but {} removed that chapter", self.other_user()),
            _ if self.deed.field == "position" => {
                format!("{line}, but the move by {} counts", self.other_user())
            }
            _ => line,
        }
    }

    /// `bob wrote "Dusk"; meanwhile alice wrote "Dawn", which counts`, for the list of conflicts.
    pub fn both_sides(&self) -> String {
        let other_side = match &self.winner_text {
            Some(text) => format!("meanwhile {} {}, which counts", self.other_user(), shorten(text, 80)),
            None => self.reason(),
        };
        format!("{} {}; {other_side}", shorten(&self.user, USER_NAME_COLUMNS), self.short_text())
    }

    /// `lost a conflict: meanwhile alice changed dusk.jpg too`, for its command in the log.
    pub fn mark(&self) -> String {
        let why = self.reason();
        match self.count {
            1 => format!("lost a conflict: {why}"),
            count => format!("{} changes lost a conflict; the first: {why}", human::group_digits(count)),
        }
    }

    fn reason(&self) -> String {
        let photo = shorten(self.name.as_deref().unwrap_or("it"), IMAGE_NAME_COLUMNS);
        match self.cause {
            Cause::Held => "the photo is on hold".to_owned(),
            Cause::Removed if self.replaced => {
                format!("meanwhile {} replaced that edit; it returns at their next sync", self.other_user())
            }
            Cause::Removed => format!("meanwhile {} removed or moved the photo", self.other_user()),
            _ if self.is_chapter_removed => format!("meanwhile {} removed that chapter", self.other_user()),
            _ => format!("meanwhile {} changed {photo} too", self.other_user()),
        }
    }

    /// `meanwhile alice removed the original`, for a version.
    pub fn fate_of_original(&self) -> String {
        match self.cause {
            Cause::Held => "the original is on hold".to_owned(),
            _ => format!("meanwhile {} removed the original", self.other_user()),
        }
    }

    fn other_user(&self) -> String {
        shorten(self.by.as_deref().unwrap_or("somebody"), USER_NAME_COLUMNS)
    }
}

/// Who has overruled the work. An heir may only have carried a note over, so nobody is named unless its first author is known.
fn author_of_winner(album: &Album, work: &Overruled) -> Option<UserId> {
    if work.cause != Cause::Lost || album.continues().is_none() || work.by != album.owner() {
        return work.by;
    }

    let Some(Fact::Note(note)) = album.read_fact(&work.id) else { return work.by };
    let file = work.file.filter(|_| note.key.is_empty())?;
    album.noted_by(&file, note.field)
}
