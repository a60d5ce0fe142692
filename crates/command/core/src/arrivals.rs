//! The files that an edit brings into an album, and the proof that the gate has let them in. `edits.rs` compares the two before it
//! writes, so that no command can get round the gate (`admission`).

use crdt::fact::Image;

use crate::prelude::*;

/// A file that is about to enter an album.
#[derive(Debug, Clone)]
pub struct Arrival {
    pub image: Image,
    /// Whether the file is as it came from the user's camera or disk, and so neither another member's nor an edit.
    pub is_own_original: bool,
    /// Whether it comes from the library of another program.
    pub is_from_library: bool,
}

impl Arrival {
    pub fn of(image: &Image) -> Self {
        let is_own_original = image.version.is_none();
        Arrival { image: image.clone(), is_own_original, is_from_library: false }
    }

    /// `None` for a file that the album has, and for an edit of one. They show nothing that the members do not have.
    fn if_new(album: &Album, image: &Image) -> Option<Self> {
        let is_edit = image.version.as_ref().is_some_and(|version| album.has_file(&version.source));
        (!is_edit && !album.has_file(&image.hash)).then(|| Arrival::of(image))
    }

    pub(crate) fn all_in_facts(album: &Album, facts: &[Fact]) -> Vec<Self> {
        let of_fact =
            |fact: &Fact| if let Fact::Image(image) = fact { Self::if_new(album, image) } else { None };
        facts.iter().filter_map(of_fact).collect()
    }

    /// A revision brings entries back by saying them again, or by removing their purges.
    pub(crate) fn all_in_revision(node: &Snapshot, album: &Album, revision: &crdt::Revision) -> Vec<Self> {
        let mut entries = Vec::new();
        for id in &revision.again {
            if let Some(Fact::Image(image)) = album.read_fact(id) {
                entries.push((*id, image));
            }
        }

        let removes = BTreeSet::from_iter(&revision.removes);
        let mut purges = album.purges();
        purges.retain(|purge| removes.contains(&purge.id));
        if !purges.is_empty() {
            let purged = album.purged_by(&purges).into_iter().filter(|entry| entry.is_live);
            entries.extend(purged.map(|entry| (entry.id, entry.image)));
        }

        let of_entry = |(id, image): &(crdt::FactId, Image)| {
            let mut arrival = Self::if_new(album, image)?;
            arrival.is_own_original &= album.author_of(&id.header) == node.user();
            Some(arrival)
        };
        entries.iter().filter_map(of_entry).collect()
    }
}

/// The files that the gate has let into an album. The default is none.
#[derive(Debug, Clone, Default)]
pub struct Admitted(BTreeSet<(AlbumId, BlobHash)>);

impl Admitted {
    /// Only for `admission::admit`, which a test in `peer/tests/tidy` checks.
    pub(crate) fn new(album: AlbumId, files: Vec<BlobHash>) -> Self {
        Admitted(files.into_iter().map(|file| (album, file)).collect())
    }

    /// The gate passes over a file that the album has, so this also fails if somebody has removed that file since.
    pub(crate) fn require(&self, album: AlbumId, arrivals: &[Arrival]) -> Result<()> {
        let Some(other) = arrivals.iter().find(|arrival| !self.0.contains(&(album, arrival.image.hash)))
        else {
            return Ok(());
        };

        let name = shorten(&other.image.name, IMAGE_NAME_COLUMNS);
        let message = format!("the album has changed since {name} was checked for it; nothing was changed");
        Err(Failure::new(Code::Busy, message, "type the command again"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_admitted_to_that_very_album_may_be_written() {
        let arrival = |byte| [Arrival::of(&Image::classic("a.jpg", BlobHash([byte; 32]), 1, 0))];
        let (album, other_album) = (AlbumId([1; 32]), AlbumId([2; 32]));
        let admitted = Admitted([(album, BlobHash([7; 32]))].into());

        assert!(admitted.require(album, &arrival(7)).is_ok());
        assert!(admitted.require(album, &arrival(8)).is_err());
        assert!(admitted.require(other_album, &arrival(7)).is_err());
        assert!(Admitted::default().require(album, &arrival(7)).is_err());
    }
}
