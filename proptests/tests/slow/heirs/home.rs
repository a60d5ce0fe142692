//! One device and its albums. It plays the part of `node::succession`, `node::carried` and `cli::succession::keeper`.

use std::collections::{BTreeMap, BTreeSet};

use crdt::carry::{Carrying, Scope};
use crdt::fact::Role;
use crdt::id::{AlbumId, Incarnation, UserId};
use crdt::succession::{Following, Statement, Step};
use crdt::{Album, Author, Draft, FactId, Receipt, Trust};
use proptests::world::people::{self, Who};

use super::content::{Person, Writer};

pub(crate) fn user(person: Person) -> UserId {
    people::user(person as u8)
}

pub(crate) fn incarnation(number: u64) -> Incarnation {
    Incarnation(std::array::from_fn(|index| number.to_le_bytes()[index % 8]))
}

/// Gives `to` at most `limit` of the ops that it lacks. Returns their number.
pub(crate) fn send(from: &Album, to: &mut Album, limit: usize) -> usize {
    let missing: Vec<_> = from.ops().filter(|op| !to.knows(&op.hash)).take(limit).cloned().collect();
    for op in &missing {
        let receipt = to.receive(op.clone(), Trust::Stored);
        assert!(matches!(receipt, Receipt::Received(_)), "{receipt:?}");
    }
    missing.len()
}

pub(crate) struct Home {
    pub person: Person,
    pub trust: Writer,
    pub author: Author,
    pub albums: BTreeMap<AlbumId, Album>,
    pub in_use: AlbumId,
    /// The albums that the user has left. Some may not be here.
    left: BTreeSet<AlbumId>,
    /// For each archive, how things stood when its changes were last carried.
    pub marks: BTreeMap<AlbumId, (AlbumId, Role, usize)>,
}

impl Home {
    pub(crate) fn new(person: Person, device: u8, trust: Writer, album: &Album) -> Home {
        Home {
            person,
            trust,
            author: Who { person: person as u8, device }.author(incarnation(1)),
            albums: [(album.id(), album.clone())].into(),
            in_use: album.id(),
            left: BTreeSet::new(),
            marks: BTreeMap::new(),
        }
    }

    pub(crate) fn user(&self) -> UserId {
        self.author.user()
    }

    pub(crate) fn root(&self, now: u64) -> Author {
        Who::first(self.person as u8).root_author(incarnation(now))
    }

    pub(crate) fn album(&self) -> &Album {
        &self.albums[&self.in_use]
    }

    pub(crate) fn archives(&self) -> Vec<AlbumId> {
        self.left.iter().copied().filter(|id| self.albums.get(id).is_some_and(Album::has_genesis)).collect()
    }

    /// `None` if the user lacks the right.
    pub(crate) fn write(&mut self, album: AlbumId, draft: Draft) -> Option<()> {
        self.albums.get_mut(&album)?.author(&self.author, draft).ok().map(drop)
    }

    pub(crate) fn state(&mut self, album: AlbumId, statement: &Statement) -> Option<()> {
        if statement.is_empty() {
            return None;
        }
        self.albums.get_mut(&album)?.author_statement(&self.author, statement).ok().map(drop)
    }

    pub(crate) fn fetch(&mut self, album: AlbumId) {
        self.albums.entry(album).or_insert_with(|| Album::empty(album));
    }

    fn following(&self) -> Following<'_> {
        Following::of(self.albums.values(), self.user())
    }

    pub(crate) fn choose(&mut self, to: AlbumId, now: u64) -> Option<()> {
        let choice = self.following().choose(self.in_use, to, now);
        self.state(to, &choice)
    }

    /// Goes where the user's choices say. Returns whether that is another album.
    pub(crate) fn switch(&mut self) -> bool {
        let followed = self.following().followed();
        let before = self.in_use;
        self.in_use = followed.get(&before).copied().unwrap_or(before);

        self.left.extend(followed.into_keys());
        self.left.remove(&self.in_use);
        self.in_use != before
    }

    /// Returns whether anything was written.
    pub(crate) fn take_steps(&mut self, now: u64) -> bool {
        let steps = self.following().steps_in(self.album(), &[], now);
        let mut has_written = false;

        for step in steps {
            match step {
                Step::Fetch { album, .. } => self.fetch(album),
                Step::Write { album, statement } => has_written |= self.state(album, &statement).is_some(),
            }
        }
        has_written
    }

    pub(crate) fn plan(&self, from: AlbumId, to: AlbumId, scope: Scope, now: u64) -> Draft {
        let (from, to) = (&self.albums[&from], &self.albums[&to]);
        let skips_line = &|_: &str| false;
        Carrying { from, to, writer: self.user(), scope, now, skips_line }.plan().draft
    }

    /// Returns whether the archive has to be planned. The node does that only after the user's own edits and changes of members.
    pub(crate) fn renew_mark(&mut self, archive: AlbumId) -> bool {
        let (album, me) = (&self.albums[&archive], self.user());
        let concerning = album.ops().filter(|op| {
            let first = FactId { actor: op.header.actor, seq: op.header.first, header: op.hash };
            let is_own = album.author_of(&op.hash) == Some(me) && !album.is_about_succession(&first);
            is_own || op.facts.iter().any(|text| text.fact.is_member())
        });

        let mark = (self.in_use, self.album().role_of(&me), concerning.count());
        self.marks.insert(archive, mark) != Some(mark)
    }

    /// The album with which this device can compare a successor's claims.
    pub(crate) fn source_of(&self, album: &Album) -> Option<&Album> {
        let source = self.albums.get(&album.continues()?)?;
        (source.may(&self.user(), Role::Viewer) && album.owner() != Some(self.user())).then_some(source)
    }

    pub(crate) fn check_claims(&mut self) {
        let compare = |album: &Album| Some((album.id(), album.false_claims(self.source_of(album)?)));
        let findings: Vec<_> = self.albums.values().filter_map(compare).collect();

        for (album, claims) in findings {
            self.albums.get_mut(&album).unwrap().set_false_claims(&claims);
        }
    }

    /// Only the first `count` ops of the draft reach the disk.
    pub(crate) fn write_partly(&mut self, id: AlbumId, draft: Draft, count: usize) {
        let album = self.albums.get_mut(&id).unwrap();
        let mut whole = album.clone();
        whole.author(&self.author, draft).unwrap();
        send(&whole, album, count);

        *album = Album::from_checkpoint(id, album.to_checkpoint().unwrap()).unwrap();
    }
}
