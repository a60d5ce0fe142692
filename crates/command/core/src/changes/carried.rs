//! Tells who has brought the work of others here from another album.

use crate::prelude::*;

/// A part of the replies of `info` and `why`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CarriedBy {
    /// For each member who has brought something from another album, the authors whom they have named.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub carried_by: BTreeMap<String, BTreeSet<String>>,
}

impl CarriedBy {
    /// Who has signed these facts of these authors, wherever that is somebody else.
    pub fn of(node: &Snapshot, writers_and_authors: impl IntoIterator<Item = (UserId, UserId)>) -> Self {
        let mut keys = Self::default();
        for (writer, author) in writers_and_authors.into_iter().filter(|(writer, author)| writer != author) {
            keys.carried_by.entry(node.name_of(&writer)).or_default().insert(node.name_of(&author));
        }
        keys
    }

    pub fn lines(&self) -> String {
        let mut lines = String::new();
        for (writer, authors) in &self.carried_by {
            let authors = human::list_names(&Vec::from_iter(authors.iter().cloned()), 10);
            lines += &format!("{} brought the work of {authors} here from another album\n", clean(writer));
        }
        lines
    }
}
