//! The later work that an undo has touched, for its reply.

use crdt::overruled::{LaterFate, LaterWork};

use super::deed::WorkDeed;
use crate::prelude::*;

/// So many changes of one member with one fate are listed. The last of them stands for the rest.
const LISTED_MAX: usize = 3;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TouchedWork {
    pub user: String,
    pub fate: LaterFate,
    /// The name of the photo, unless it is about the album.
    pub name: Option<String>,
    #[serde(flatten)]
    pub deed: WorkDeed,
    /// How many changes it stands for.
    pub count: u64,
}

impl TouchedWork {
    pub fn list(node: &Snapshot, album: &Album, mut later_work: Vec<LaterWork>) -> Vec<Self> {
        later_work.sort_by_key(|work| (work.fate, work.user));
        let groups = || later_work.chunk_by(|one, next| (one.fate, one.user) == (next.fate, next.user));

        let files = groups().flat_map(|group| group.iter().take(LISTED_MAX)).filter_map(|work| work.file);
        let names = album.names_of(&files.collect());

        let mut list = Vec::new();
        for group in groups() {
            for (position, work) in group.iter().take(LISTED_MAX).enumerate() {
                let count = if position + 1 == LISTED_MAX { group.len() - position } else { 1 };
                list.push(TouchedWork {
                    user: node.name_of(&work.user),
                    fate: work.fate,
                    name: work.file.and_then(|file| names.get(&file).cloned()),
                    deed: WorkDeed::of(album, &work.id),
                    count: count as u64,
                });
            }
        }
        list
    }

    /// `stays on dusk.jpg: bob wrote "Dusk"`
    pub fn line(&self) -> String {
        let photo = shorten(self.name.as_deref().unwrap_or("the album"), IMAGE_NAME_COLUMNS);
        let fate = match self.fate {
            LaterFate::Goes => format!("goes to the trash with {photo}"),
            LaterFate::Shows => format!("shows now on {photo}"),
            _ if self.deed.field == super::deed::VERSION => "stays without its original".to_owned(),
            _ => format!("stays on {photo}"),
        };

        let line =
            format!("{fate}: {} {}", shorten(&self.user, USER_NAME_COLUMNS), shorten(&self.deed.text, 80));
        match self.count.saturating_sub(1) {
            0 => line,
            more => format!("{line}, and {}", human::count(more, "more change", "more changes")),
        }
    }
}
