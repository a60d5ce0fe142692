//! Brings in the photos that a revoked device of the album's owner has left on hold.
//!
//! No accept can make that device's ops count, or a stolen device could accept its own (docs/internals/protocol.md §3). So the
//! owner writes their facts again from this device. The files are the same, and come from a vault or a member.

use crdt::HeldCommand;

use crate::prelude::*;

/// The held commands of an album that have photos of such a device.
pub(super) struct OwnPhotos {
    /// The facts to write, by command. The list is empty once all of its photos are in the album or its trash.
    facts: BTreeMap<crdt::id::HeaderHash, Vec<Fact>>,
}

impl OwnPhotos {
    pub fn among(album: &Album, commands: &[HeldCommand]) -> OwnPhotos {
        let is_of_revoked_device = |command: &&HeldCommand| {
            Some(command.user) == album.owner() && album.device_revoked(&command.user, &command.device)
        };
        let known_files = std::cell::LazyCell::new(|| {
            vault::album_files(album).into_iter().map(|file| file.blob).collect::<BTreeSet<BlobHash>>()
        });

        let mut facts = BTreeMap::new();
        for command in commands.iter().filter(is_of_revoked_device).filter(|command| command.sums.images > 0)
        {
            let mut content = album.held_content(command);
            content.retain(|fact| !matches!(fact, Fact::Image(image) if known_files.contains(&image.hash)));
            if !content.iter().any(|fact| matches!(fact, Fact::Image(_))) {
                content.clear();
            }
            facts.insert(command.id, content);
        }
        OwnPhotos { facts }
    }

    /// Whether a command has photos that the owner can still bring in.
    pub fn can_bring_in(&self, command: &HeldCommand) -> bool {
        self.facts.get(&command.id).is_some_and(|facts| !facts.is_empty())
    }

    /// Whether all photos of a command were brought in.
    pub fn is_brought_in(&self, command: &HeldCommand) -> bool {
        self.facts.get(&command.id).is_some_and(Vec::is_empty)
    }

    /// The facts that bring all of them in, each photo once.
    pub fn into_facts(self) -> Vec<Fact> {
        let mut seen = BTreeSet::new();
        let facts = self.facts.into_values().flatten();

        facts.filter(|fact| !matches!(fact, Fact::Image(image) if !seen.insert(image.hash))).collect()
    }
}
