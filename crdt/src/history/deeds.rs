//! Says in people's terms what one command in an album's history did: "added 3 images", "rated a file", "let Ben in".
//! Each such thing is a [`Deed`].
//!
//! A command consists of *ops* (signed edits), and an op only adds and removes *facts*, single statements. One deed may
//! take several facts: a changed rating removes the old one and adds the new one, and 500 added images are one deed. So
//! [`Album::deeds`] first tallies all facts of the command, and then turns the tally into deeds.

use std::collections::{BTreeMap, BTreeSet};

use super::Command;
use crate::album::{Album, FactId};
use crate::fact::{Fact, Role};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, PublicKey, UserId};
use crate::limits::HISTORY_NAMES_MAX;
use crate::note::table::THE_ALBUM;
use crate::note::{Field, Note};
use crate::packed::Class;

/// One thing that a command did. Lists have at most [`HISTORY_NAMES_MAX`] entries; `count` is the number of all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Deed {
    /// Began the album.
    Created {
        /// Its first name.
        name: String,
    },
    /// Added images.
    Added {
        /// The first ones.
        images: Vec<Entry>,
        /// How many in all.
        count: usize,
    },
    /// Brought images back.
    Restored {
        /// The first ones.
        images: Vec<Entry>,
        /// How many in all.
        count: usize,
    },
    /// Removed images.
    Removed {
        /// The first ones.
        images: Vec<Entry>,
        /// How many in all.
        count: usize,
    },
    /// Purged files.
    Purged {
        /// The first ones.
        files: Vec<BlobHash>,
        /// How many in all.
        count: usize,
    },
    /// Called purges back.
    CalledBack {
        /// The first files.
        files: Vec<BlobHash>,
        /// How many in all.
        count: usize,
    },
    /// Let the trash expire, or ended that.
    Expiry {
        /// After how many milliseconds; `None`: never.
        after: Option<u64>,
    },
    /// Rated a file, or withdrew a rating.
    Rated {
        /// The file.
        image: BlobHash,
        /// The new rating; `None` where it was withdrawn.
        stars: Option<u8>,
        /// The user's rating before the command.
        before: Option<u8>,
    },
    /// In [`Album::deeds_in_brief`]: gave many files the same rating, or withdrew theirs.
    RatedMany {
        /// The first file.
        image: BlobHash,
        /// The new rating; `None` where they were withdrawn.
        stars: Option<u8>,
        /// How many files in all.
        count: usize,
    },
    /// Wrote notes of one field, or took them back.
    Noted {
        /// Their field.
        field: Field,
        /// The first ones.
        notes: Vec<Note>,
        /// How many in all.
        count: usize,
        /// Whether the command removed them.
        is_taken_back: bool,
    },
    /// Named the album, or took a name back.
    Renamed {
        /// The new name; `None` where one was taken back.
        name: Option<String>,
    },
    /// Let a user in.
    Granted {
        /// The new member.
        user: UserId,
        /// The role given.
        role: Role,
        /// The member's name, a label.
        name: String,
    },
    /// Changed a user's role, or ended a membership.
    Limited {
        /// The member.
        user: UserId,
        /// The new role.
        role: Role,
    },
    /// Let ops count that were *held*: without effect, as their author lacked the right.
    Accepted {
        /// Most ops that it can have freed.
        ops: u64,
    },
    /// Ended a device.
    Revoked {
        /// The device.
        device: PublicKey,
    },
    /// Set a vault up, or removed it.
    Vault {
        /// Its name, as written.
        name: String,
        /// False if it was removed.
        is_set: bool,
    },
    /// Made or cancelled an invitation link.
    Link {
        /// False if it was cancelled.
        is_open: bool,
    },
    /// Said or removed something that this program does not read.
    Other {
        /// How many facts.
        count: usize,
    },
}

/// An image of the album, as a command names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Its identity.
    pub id: FactId,
    /// The name it has now.
    pub name: String,
    /// Its file.
    pub hash: BlobHash,
    /// If it is an edited version of another image: that image's file, and the recipe.
    pub version: Option<(BlobHash, String)>,
}

impl Album {
    /// What a command did.
    pub fn deeds(&self, command: &Command) -> Vec<Deed> {
        self.tally(command).into_deeds(command, usize::MAX)
    }

    /// As [`Album::deeds`], but the ratings of more than [`HISTORY_NAMES_MAX`] files are summed up.
    pub fn deeds_in_brief(&self, command: &Command) -> Vec<Deed> {
        self.tally(command).into_deeds(command, HISTORY_NAMES_MAX)
    }

    fn tally(&self, command: &Command) -> Tally {
        let mut tally = Tally::default();
        // Labels and the stars of others only come and go with their photos.
        let is_deed = |fact: &FactPosition| {
            let is_of_another = self.graph.label_of(*fact).is_some_and(|label| label.user != command.user);
            let is_others_stars = is_of_another && self.graph.packed(*fact).class() == Class::Rating;
            !self.graph.is_label(*fact) && !is_others_stars
        };

        for op in &command.ops {
            // The op lists them in the order of receipt. Sorted, they read the same on all devices.
            let mut removed_facts: Vec<FactPosition> = self.taken_out_by(*op).filter(is_deed).collect();
            removed_facts.sort_unstable_by_key(|fact| self.graph.order(*fact));
            for fact in removed_facts {
                tally.note_removed(self, fact);
            }
            for fact in self.graph.facts_of(*op).filter(is_deed) {
                tally.note_added(self, fact);
            }
        }
        // Source notes only tell more of the command's dates and places, unless they are about phones.
        tally.notes.retain(|(_, field), (notes, _)| {
            *field != Field::Source || notes.iter().all(|note| note.image == Some(THE_ALBUM))
        });
        tally
    }

    /// Whether a command added, removed, rated or noted something of these files.
    pub fn concerns(&self, command: &Command, files: &[BlobHash]) -> bool {
        let concerns_file = |fact: FactPosition| self.file_of(fact).is_some_and(|file| files.contains(&file));
        command.ops.iter().any(|op| {
            self.taken_out_by(*op).any(concerns_file) || self.graph.facts_of(*op).any(concerns_file)
        })
    }

    /// All entries that a command added, or with `removed` all that it took out. A [`Deed`] lists only the first. Entries of
    /// the files in `except` are left out.
    pub fn entries_of_command(
        &self,
        command: &Command,
        removed: bool,
        except: &BTreeSet<BlobHash>,
    ) -> Vec<FactId> {
        let mut facts = self.facts_of_command(command, removed);
        facts.retain(|fact| self.graph.packed(*fact).class() == Class::Image);
        facts.retain(|fact| !except.contains(&self.graph.packed(*fact).file()));
        facts.into_iter().map(|fact| self.fact_id(fact)).collect()
    }

    /// The same for the files about which it wrote notes of a field, or took them back.
    pub fn files_noted_by(&self, command: &Command, field: Field, removed: bool) -> Vec<BlobHash> {
        let mut facts = self.facts_of_command(command, removed);
        facts.retain(|fact| self.graph.packed(*fact).note_field() == Some(field));
        facts.into_iter().filter_map(|fact| self.file_of(fact)).collect()
    }

    fn facts_of_command(&self, command: &Command, removed: bool) -> Vec<FactPosition> {
        match removed {
            true => command.ops.iter().flat_map(|op| self.taken_out_by(*op)).collect(),
            false => command.ops.iter().flat_map(|op| self.graph.facts_of(*op)).collect(),
        }
    }

    /// Whether a fact is an entry of this file, or a rating, a note or a purge of it.
    pub fn is_about_file(&self, fact: &FactId, file: &BlobHash) -> bool {
        self.find_fact(fact).is_some_and(|fact| self.file_of(fact) == Some(*file))
    }

    /// The file that an image, a rating, a note or a purge speaks of.
    pub(crate) fn file_of(&self, fact: FactPosition) -> Option<BlobHash> {
        let packed = self.graph.packed(fact);
        match packed.class() {
            Class::Image => packed.image_keys().map(|keys| keys.hash),
            Class::Rating => packed.rated(),
            Class::Note => packed.note_keys().filter(|keys| !keys.field.is_of_album()).map(|keys| keys.file),
            Class::Other => match packed.fact() {
                Fact::Purge { image, .. } => Some(image),
                _ => None,
            },
            _ => None,
        }
    }

    /// `None` if the fact is no image.
    pub(crate) fn entry(&self, fact: FactPosition) -> Option<Entry> {
        let image = self.image_now(fact)?;
        Some(Entry {
            id: self.fact_id(fact),
            name: image.name,
            hash: image.hash,
            version: image.version.map(|version| (version.source, version.recipe)),
        })
    }

    /// Whether a user was a member already when `op` was written.
    fn was_member_before(&self, user: &UserId, op: OpNumber) -> bool {
        let user = self.graph.user(user);
        user.is_some_and(|user| self.rights.was_member(&self.graph, user, op))
    }
}

/// What the facts of one command amount to.
#[derive(Default)]
struct Tally {
    /// The deeds that take one fact each.
    deeds: Vec<Deed>,
    added: ImageList,
    removed: ImageList,
    /// One for each rating that came or went.
    ratings: Vec<(BlobHash, RatingChange)>,
    /// By whether they were removed and by their field: the first notes, and how many in all.
    notes: BTreeMap<(bool, Field), (Vec<Note>, usize)>,
    /// The name that the command gave to the album.
    new_name: Option<String>,
    /// Whether it removed a name of the album.
    has_removed_name: bool,
    purged: Vec<BlobHash>,
    called_back: Vec<BlobHash>,
    /// The expiry that the command set, or `Some(None)` if it only removed one.
    expiry: Option<Option<u64>>,
    /// Number of facts that this program cannot read.
    other_facts: usize,
}

impl Tally {
    fn note_removed(&mut self, album: &Album, fact: FactPosition) {
        match album.graph.packed(fact).class() {
            Class::Image => self.removed.add(album, fact),
            Class::Rating => match album.said(fact) {
                Fact::Rating { image, stars, .. } => {
                    self.ratings.push((image, RatingChange { before: Some(stars), after: None }))
                }
                _ => self.other_facts += 1,
            },
            Class::Album => self.has_removed_name = true,
            Class::Chat => {}
            Class::Note if self.only_counts(album, fact, true) => {}
            Class::Member | Class::Note | Class::Other => match album.graph.read_fact(fact) {
                Fact::Note(note) => self.count_note(album.with_names_then(note, Some(fact)), true),
                Fact::Purge { image, .. } => self.called_back.push(image),
                Fact::Expiry { .. } => self.expiry = self.expiry.or(Some(None)),
                Fact::Vault(vault) => self.deeds.push(Deed::Vault { name: vault.name, is_set: false }),
                Fact::Invite(_) => self.deeds.push(Deed::Link { is_open: false }),
                _ => self.other_facts += 1,
            },
        }
    }

    fn note_added(&mut self, album: &Album, fact: FactPosition) {
        // Most images are only counted, so they are not read in full.
        if album.graph.packed(fact).class() == Class::Image {
            return self.added.add(album, fact);
        }
        if self.only_counts(album, fact, false) {
            return;
        }
        match album.graph.read_fact(fact) {
            Fact::Rating { image, stars, .. } => {
                self.ratings.push((image, RatingChange { before: None, after: Some(stars) }))
            }
            Fact::Album { name, .. } => self.new_name = Some(name),
            Fact::Genesis { name, .. } => self.deeds.push(Deed::Created { name }),
            // To people, a grant for somebody who is a member already is a change of role.
            Fact::Grant { user, role, .. } if album.was_member_before(&user, fact.op) => {
                self.deeds.push(Deed::Limited { user, role });
            }
            Fact::Grant { user, role, name, .. } => self.deeds.push(Deed::Granted { user, role, name }),
            Fact::Role { user, role, .. } => self.deeds.push(Deed::Limited { user, role }),
            Fact::Revoke { device, .. } => self.deeds.push(Deed::Revoked { device }),
            Fact::Accept { ops, .. } => {
                self.deeds.push(Deed::Accepted { ops: ops.iter().map(|run| run.count).sum() })
            }
            Fact::Purge { image, .. } => self.purged.push(image),
            Fact::Expiry { after, .. } => self.expiry = Some(Some(after)),
            Fact::Chat { .. } | Fact::Called(_) | Fact::Preview { .. } => {}
            Fact::Note(note) => self.count_note(album.with_names_then(note, Some(fact)), false),
            // Withdrawals and tombstones have this kind.
            Fact::Opaque { kind } if kind == "chat" => {}
            Fact::Image(_) | Fact::Opaque { .. } => self.other_facts += 1,
            Fact::Vault(vault) => {
                // New credentials replace the fact.
                self.deeds.retain(|deed| !matches!(deed, Deed::Vault { is_set: false, .. }));
                self.deeds.push(Deed::Vault { name: vault.name, is_set: true });
            }
            Fact::Invite(_) => self.deeds.push(Deed::Link { is_open: true }),
        }
    }

    /// Counts a note without reading it, if the list of its field is full. Returns whether it did.
    fn only_counts(&mut self, album: &Album, fact: FactPosition, is_taken_back: bool) -> bool {
        let list = album
            .graph
            .packed(fact)
            .note_field()
            .and_then(|field| self.notes.get_mut(&(is_taken_back, field)));
        list.filter(|(_, count)| *count >= HISTORY_NAMES_MAX).map(|(_, count)| *count += 1).is_some()
    }

    fn count_note(&mut self, note: Note, is_taken_back: bool) {
        let (notes, count) = self.notes.entry((is_taken_back, note.field)).or_default();
        *count += 1;
        if notes.len() < HISTORY_NAMES_MAX {
            notes.push(note);
        }
    }

    fn into_deeds(self, command: &Command, ratings_max: usize) -> Vec<Deed> {
        let mut deeds = self.deeds;
        let first_files = |files: &[BlobHash]| files.iter().copied().take(HISTORY_NAMES_MAX).collect();
        if !self.called_back.is_empty() {
            deeds.push(Deed::CalledBack {
                files: first_files(&self.called_back),
                count: self.called_back.len(),
            });
        }
        if !self.purged.is_empty() {
            deeds.push(Deed::Purged { files: first_files(&self.purged), count: self.purged.len() });
        }
        deeds.extend(self.expiry.map(|after| Deed::Expiry { after }));
        let ImageList { images, count } = self.added;
        match count {
            0 => {}
            _ if command.takes_something_back => deeds.push(Deed::Restored { images, count }),
            _ => deeds.push(Deed::Added { images, count }),
        }
        let ImageList { images, count } = self.removed;
        if count > 0 {
            deeds.push(Deed::Removed { images, count });
        }
        if self.new_name.is_some() || self.has_removed_name {
            deeds.push(Deed::Renamed { name: self.new_name });
        }
        deeds.extend(rating_deeds(self.ratings, ratings_max));
        // A new chapter gets its rank with its title, and nobody has moved it.
        let mut notes = self.notes;
        for is_taken_back in [false, true] {
            let titles = notes.get(&(is_taken_back, Field::Chapter));
            if titles.is_some_and(|(titles, _)| titles.iter().all(|title| title.key.is_empty())) {
                notes.remove(&(is_taken_back, Field::Rank));
            }
        }
        for ((is_taken_back, field), (notes, count)) in notes {
            deeds.push(Deed::Noted { field, notes, count, is_taken_back });
        }
        if self.other_facts > 0 {
            deeds.push(Deed::Other { count: self.other_facts });
        }
        deeds
    }
}

/// A deed for each file; or, if these are more than `most`, for each number of stars.
fn rating_deeds(mut ratings: Vec<(BlobHash, RatingChange)>, most: usize) -> Vec<Deed> {
    ratings.sort_by_key(|(file, _)| *file);
    ratings.dedup_by(|(file, later), (kept_file, kept)| {
        if file == kept_file {
            *kept = RatingChange { before: later.before.or(kept.before), after: later.after.or(kept.after) };
        }
        file == kept_file
    });
    if ratings.len() <= most {
        let rated = |(image, RatingChange { before, after })| Deed::Rated { image, stars: after, before };
        return ratings.into_iter().map(rated).collect();
    }
    let mut by_stars = BTreeMap::new();
    ratings.iter().for_each(|(file, change)| by_stars.entry(change.after).or_insert((*file, 0)).1 += 1);
    by_stars.into_iter().map(|(stars, (image, count))| Deed::RatedMany { image, stars, count }).collect()
}

/// Images of a [`Deed`].
#[derive(Default)]
struct ImageList {
    /// The first ones.
    images: Vec<Entry>,
    /// How many in all.
    count: usize,
}

impl ImageList {
    fn add(&mut self, album: &Album, image: FactPosition) {
        self.count += 1;
        if self.images.len() < HISTORY_NAMES_MAX {
            self.images.extend(album.entry(image));
        }
    }
}

/// A user's stars for a file, before a command and after it.
struct RatingChange {
    before: Option<u8>,
    after: Option<u8>,
}
