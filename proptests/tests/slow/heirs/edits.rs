//! What people do in the album that their device shows, and how to find the result in any album.

use crdt::fact::Fact;
use crdt::id::{BlobHash, UserId};
use crdt::note::{Field, Note};
use crdt::{Album, Draft, FactId};
use proptests::world::people;
use rand::Rng;

use super::content::{Kind, State, Thing};
use super::family::Family;
use super::home::user;

/// One appearance of a thing in an album.
pub(crate) struct Sighting {
    pub state: State,
    pub author: UserId,
    pub facts: Vec<FactId>,
}

pub(crate) fn file_of(photo: u64) -> BlobHash {
    people::blob(&photo.to_string())
}

pub(crate) fn entry_of(photo: u64) -> Fact {
    people::dated(people::image(&photo.to_string()), photo)
}

pub(crate) fn saying(fact: Fact) -> Draft {
    Draft { facts: vec![fact], removes: Vec::new() }
}

pub(crate) fn sightings(album: &Album, thing: Thing) -> Vec<Sighting> {
    let (text, file) = (thing.number.to_string(), file_of(thing.number));
    let shown = |id: FactId, author: UserId| Sighting { state: State::Shown, author, facts: vec![id] };

    match thing.kind {
        Kind::Photo => {
            let live = album.images_of_blob(&file).into_iter().map(|it| shown(it.id, it.added_by));
            let trash = album.gone().into_iter().filter(|gone| gone.image.hash == file);
            live.chain(trash.map(|it| Sighting { state: State::InTrash, ..shown(it.id, it.added_by) }))
                .collect()
        }
        Kind::Stars => {
            let author = user(thing.author);
            let facts = album.rating_ids(&author, &file);
            let ratings = album.ratings(&file).filter(|(rater, _)| *rater == author);
            ratings
                .map(|(_, stars)| Sighting { state: State::Stars(stars), author, facts: facts.clone() })
                .collect()
        }
        Kind::Comment { photo } => {
            let comments = album.comments(&file_of(photo)).into_iter();
            comments
                .filter(|it| it.note.value.as_ref() == Some(&text))
                .map(|it| shown(it.id, it.user))
                .collect()
        }
        Kind::Line => album.chat().filter(|line| line.text == text).map(|it| shown(it.id, it.user)).collect(),
    }
}

impl Family {
    pub(crate) fn record(&mut self, device: usize, event: &'static str, thing: Thing, state: State) {
        let home = &self.homes[device];
        self.content.record(home.album(), home.person, home.trust, thing, state);
        self.tell(device, event, &format!("{}'s {:?} {}: {state:?}", thing.author, thing.kind, thing.number));
    }

    pub(crate) fn write(&mut self, device: usize, draft: Draft) -> Option<()> {
        let home = &mut self.homes[device];
        home.write(home.in_use, draft)
    }

    /// Draws one of the honest members' things that the device has. Half of the time it is one of the person's own.
    fn draw(&mut self, device: usize, fits: fn(Kind, State) -> bool) -> Option<(Thing, Vec<FactId>)> {
        let home = &self.homes[device];
        let mut found = Vec::new();
        for thing in self.content.things().into_iter().filter(|thing| self.content.is_honest(*thing)) {
            let is_in_reach = thing.kind == Kind::Photo || thing.author == home.person;
            let seen = sightings(home.album(), thing);
            if is_in_reach && seen.iter().any(|it| fits(thing.kind, it.state)) {
                let facts = seen.into_iter().flat_map(|it| it.facts);
                found.push((thing, Vec::from_iter(facts)));
            }
        }

        if self.random.gen_ratio(1, 2) && found.iter().any(|(thing, _)| thing.author == home.person) {
            found.retain(|(thing, _)| thing.author == home.person);
        }
        self.pick(found)
    }

    pub(crate) fn add_photo(&mut self, device: usize) -> Option<()> {
        let thing = Thing { kind: Kind::Photo, author: self.homes[device].person, number: self.now };
        self.write(device, saying(entry_of(thing.number)))?;
        self.record(device, "adds", thing, State::Shown);
        Some(())
    }

    pub(crate) fn rate_or_write(&mut self, device: usize) -> Option<()> {
        let (photo, _) = self.draw(device, |kind, state| kind == Kind::Photo && state.is_shown())?;
        let (author, at, image) = (self.homes[device].person, self.now, file_of(photo.number));

        if self.random.gen_ratio(1, 2) {
            let stars: u8 = self.random.gen_range(0..=5);
            let removes = self.homes[device].album().rating_ids(&user(author), &image);
            self.write(device, Draft { facts: vec![Fact::Rating { image, stars, at }], removes })?;
            self.record(device, "rates", Thing { kind: Kind::Stars, author, ..photo }, State::Stars(stars));
            return Some(());
        }

        let comment = Fact::Note(Note::of_file(image, Field::Comment, Some(at.to_string()), at));
        let line = Fact::Chat { text: at.to_string(), at };
        let (kind, fact) =
            self.pick(vec![(Kind::Comment { photo: photo.number }, comment), (Kind::Line, line)])?;
        self.write(device, saying(fact))?;
        self.record(device, "writes", Thing { kind, author, number: at }, State::Shown);
        Some(())
    }

    pub(crate) fn remove(&mut self, device: usize) -> Option<()> {
        let (thing, removes) = self.draw(device, |_, state| state.is_shown())?;
        self.write(device, Draft { facts: Vec::new(), removes })?;

        let state = if thing.kind == Kind::Photo { State::InTrash } else { State::Absent };
        self.record(device, "removes", thing, state);
        Some(())
    }

    pub(crate) fn restore(&mut self, device: usize) -> Option<()> {
        let (thing, entries) = self.draw(device, |_, state| state == State::InTrash)?;
        let home = &mut self.homes[device];
        let revision = home.album().restore(&entries)?;

        home.albums.get_mut(&home.in_use)?.author_revision(&home.author, &revision).ok()?;
        self.record(device, "restores", thing, State::Shown);
        Some(())
    }

    pub(crate) fn purge(&mut self, device: usize) -> Option<()> {
        let (thing, _) = self.draw(device, |kind, _| kind == Kind::Photo)?;
        let home = &self.homes[device];
        let plans = home.album().plan_purges(&home.user(), &[file_of(thing.number)].into());
        plans[0].is_allowed.then_some(())?;

        let draft = engine::purge::draft(home.album(), &home.user(), &plans, self.now, false);
        self.write(device, draft)?;
        self.record(device, "purges", thing, State::Absent);
        Some(())
    }
}
