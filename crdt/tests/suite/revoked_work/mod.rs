//! Which changes of a revoked computer are signed again. The rules and their numbers are those of [`crdt::revoked_work`].

mod examples;
mod generated;

use std::collections::BTreeSet;

use crdt::fact::{Fact, Image, Role};
use crdt::id::{HeaderHash, UserId};
use crdt::note::{Field, Note};
use crdt::revoked_work::{RevokedWork, open_commands};
use crdt::{Album, Draft, FactId};

use crate::world::{AT, Peer, blob, device, peers, user};

/// An album of the owner O, the curators C and D, the contributor A and the viewer B. One of them loses a computer.
#[derive(Clone)]
struct Theft {
    /// Whose computer is lost.
    person: u8,
    /// The computer that gets revoked.
    lost: Peer,
    /// The person's other computer, which signs the work again.
    here: Peer,
    /// The computer of D if the person is the owner, and otherwise the owner's.
    other: Peer,
    /// The commands whose ids the person types.
    named: BTreeSet<HeaderHash>,
    paused: BTreeSet<UserId>,
}

/// The steps in which the caller of [`RevokedWork::choose`] writes.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
enum Step {
    Roles,
    Additions,
    Removals,
}

impl Theft {
    /// `person` is O or C.
    fn of(person: u8) -> Theft {
        let members =
            [(b'C', Role::Curator), (b'D', Role::Curator), (b'A', Role::Contributor), (b'B', Role::Viewer)];
        let album = peers(&members).remove(0).album;
        let computer = |person, number| Peer { author: device(person, number), album: album.clone() };
        let other_person = if person == b'O' { b'D' } else { b'O' };

        Theft {
            person,
            lost: computer(person, 2),
            here: computer(person, 1),
            other: computer(other_person, 1),
            named: BTreeSet::new(),
            paused: BTreeSet::new(),
        }
    }

    /// All three computers receive what `here` has.
    fn share(&mut self) {
        self.lost.pull(&self.here);
        self.other.pull(&self.here);
    }

    /// Revokes the lost computer. Its ops that `here` has not received are on hold from then on.
    fn revoke(&mut self) {
        let mut root = Peer { author: device(self.person, 0), album: self.here.album.clone() };
        root.say(Fact::Revoke { device: self.lost.author.device.public(), at: AT });
        self.here.pull(&root);
    }

    /// `here` receives all ops.
    fn gather(&mut self) {
        self.here.pull(&self.lost);
        self.here.pull(&self.other);
    }

    fn choose(&self) -> RevokedWork {
        let album = &self.here.album;
        RevokedWork::choose(album, user(self.person), &self.paused, &open_commands(album), &self.named)
    }

    /// Signs the work again, as `held accept` does, and returns all that was written except the accepts.
    fn repeat(&mut self) -> Draft {
        self.repeat_until(Step::Removals)
    }

    fn repeat_until(&mut self, last_step: Step) -> Draft {
        let work = self.choose();
        let mut written = Draft { facts: Vec::new(), removes: Vec::new() };

        for repeated in work.roles(&self.here.album, &self.paused) {
            let Some(was) = repeated.replaces(&self.here.album, &self.paused) else { continue };
            let (user, role, at) = (repeated.user, repeated.role, repeated.at);
            let fact = if role < was {
                Fact::Role { user, role, at }
            } else {
                Fact::Grant { user, role, name: "member".to_owned(), at, invite: None }
            };
            self.here.say(fact.clone());
            written.facts.push(fact);
        }
        if last_step == Step::Roles {
            return written;
        }

        let additions = work.additions(&self.here.album);
        self.write(&additions, &[]);
        written.facts.extend(additions);
        if last_step == Step::Additions {
            return written;
        }

        written.removes = work.removals(&self.here.album);
        let accepts = if self.person == b'O' { work.accepts(&self.here.album, AT) } else { Vec::new() };
        self.write(&accepts, &written.removes);
        written
    }

    fn write(&mut self, facts: &[Fact], removes: &[FactId]) {
        if !facts.is_empty() || !removes.is_empty() {
            self.here.write(facts, removes);
        }
    }

    /// The ids of the commands that `held` lists, the newest first.
    fn open_ids(&self) -> Vec<HeaderHash> {
        open_commands(&self.here.album).iter().map(|command| command.id).collect()
    }
}

fn is_empty(draft: &Draft) -> bool {
    draft.facts.is_empty() && draft.removes.is_empty()
}

/// The live entries of a photo.
fn entries(album: &Album, name: &str) -> Vec<FactId> {
    album.images_of_blob(&blob(name)).iter().map(|view| view.id).collect()
}

fn photo(name: &str, at: u64) -> Fact {
    Fact::Image(Image::classic(name, blob(name), 1, at))
}

fn purge(name: &str, at: u64) -> Fact {
    Fact::Purge { image: blob(name), at, expired: false }
}

fn note(name: &str, field: Field, value: &str, at: u64) -> Fact {
    Fact::Note(Note::of_file(blob(name), field, Some(value.to_owned()), at))
}

/// Chooses the picture that is shown for a photo.
fn edit(name: &str, picture: &str, at: u64) -> Fact {
    note(name, Field::Top, &blob(picture).hex(), at)
}

fn limit(person: u8, role: Role, at: u64) -> Fact {
    Fact::Role { user: user(person), role, at }
}
