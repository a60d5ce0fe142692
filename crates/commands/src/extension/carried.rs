//! The added keys about what keeps its author when it goes from one album to another.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::UserId;
use node::run::Snapshot;
use serde::{Deserialize, Serialize};
use terminal::{clean, human};

use crate::printing::page::Page;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CarryKeys {
    /// Of `info` and `why`: for each member who has brought something from another album, the authors whom they have named.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub carried_by: BTreeMap<String, BTreeSet<String>>,
    /// Of `copy-image` and `move-image`: the users whose stars stay behind, since they are not members of both albums.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stars_left: Vec<String>,
    /// Of `log` and `trash`: the ids of the entries and removals that only repeat what was done in an old album.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub inherited: BTreeSet<String>,
}

impl CarryKeys {
    /// The keys that tell who has signed these facts of these authors, wherever that is somebody else.
    pub(crate) fn of(
        node: &Snapshot,
        writers_and_authors: impl IntoIterator<Item = (UserId, UserId)>,
    ) -> Box<Self> {
        let mut keys = Box::<Self>::default();
        for (writer, author) in writers_and_authors.into_iter().filter(|(writer, author)| writer != author) {
            keys.carried_by.entry(node.name_of(&writer)).or_default().insert(node.name_of(&author));
        }
        keys
    }

    pub(super) fn amend(&self, page: &mut Page) {
        for (writer, authors) in &self.carried_by {
            let authors = human::list_names(&Vec::from_iter(authors.iter().cloned()), 10);
            page.out += &format!("{} brought the work of {authors} here from another album\n", clean(writer));
        }

        if !self.stars_left.is_empty() {
            let users = human::list_names(&self.stars_left, 10);
            page.notes +=
                &format!("the stars of {users} stay behind: only those of members of both albums go along\n");
        }
    }
}
