//! The album's own order: what each merge means, and random histories.

pub(crate) mod merges;
mod random;

use crdt::fact::{Fact, Role};
use crdt::id::BlobHash;
use crdt::note::Note;
use crdt::order::{ByDate, Chapter, Goal, Order, Pen};
use crdt::{Album, FactId};

use crate::world::*;

/// An entry that was taken on this day of a month. The day 0 stands for no date.
fn photo(name: &str, day: u32) -> Fact {
    let Fact::Image(image) = image(name) else { unreachable!() };
    let taken = (day > 0).then(|| format!("2024-07-{day:02}T12:00:00"));
    Fact::Image(crdt::fact::Image { taken, ..image })
}

/// The owner and two contributors, with photos whose names are one letter each. They were taken in that order.
fn members_with(letters: &str) -> Vec<Peer> {
    let mut all = peers(&[(b'B', Role::Contributor), (b'C', Role::Contributor)]);
    let photos: Vec<Fact> =
        letters.chars().zip(1..).map(|(letter, day)| photo(&letter.to_string(), day)).collect();
    all[0].write(&photos, &[]);
    meet(&mut all);
    all
}

pub(crate) fn order_of(album: &Album) -> Order {
    Order::of(album, &ByDate::of(album, &album.files_by_date(None)))
}

/// The title of each chapter with the names of its photos, and last those that are in none.
fn sections(album: &Album) -> Vec<(String, Vec<String>)> {
    let order = order_of(album);
    let titles = order.chapters().iter().map(|chapter| chapter.title.clone()).chain([String::new()]);
    let name_of = |file: &BlobHash| album.images_of_blob(file)[0].image.name.clone();
    titles
        .zip(0..)
        .map(|(title, number)| {
            (
                title,
                order.photos()[order.places_in(number)].iter().map(|photo| name_of(&photo.file)).collect(),
            )
        })
        .collect()
}

/// `Sea:ba Hills:c :de`
fn shown(peer: &Peer) -> String {
    let texts: Vec<String> = sections(&peer.album)
        .into_iter()
        .map(|(title, names)| format!("{title}:{}", names.concat()))
        .collect();
    texts.join(" ")
}

fn files(letters: &str) -> Vec<BlobHash> {
    letters.chars().map(|letter| blob(&letter.to_string())).collect()
}

fn place_of(peer: &Peer, name: &str) -> usize {
    order_of(&peer.album).photos().iter().position(|photo| photo.file == blob(name)).unwrap()
}

fn entry(peer: &Peer, name: &str) -> FactId {
    peer.album.images_of_blob(&blob(name))[0].id
}

/// Its random bytes follow from the state, so that the vectors are the same in each run.
fn pen(peer: &Peer) -> Pen {
    let device = peer.author.device.public();
    let random = blake3::hash(&[&device.0[..], &peer.album.received().to_le_bytes()].concat());
    Pen { device, random: *random.as_bytes().first_chunk().unwrap(), at: AT + peer.album.received() }
}

fn write_notes(peer: &mut Peer, notes: Vec<Note>) {
    if !notes.is_empty() {
        peer.ask(crdt::Draft { facts: notes.into_iter().map(Fact::Note).collect(), removes: Vec::new() })
            .unwrap();
    }
}

fn move_files(peer: &mut Peer, files: &[BlobHash], goal: Goal) {
    let notes = order_of(&peer.album).move_photos(&peer.album, files, goal, &pen(peer)).unwrap();
    assert_eq!(notes.len(), files.len(), "one note for each photo that moves");
    write_notes(peer, notes);
}

fn move_after(peer: &mut Peer, letters: &str, neighbour: &str) {
    move_files(peer, &files(letters), Goal::After(place_of(peer, neighbour)));
}

fn chapter(peer: &Peer, title: &str) -> Chapter {
    peer.album.chapters().into_iter().find(|chapter| chapter.title == title).unwrap()
}

/// Makes the chapter as the last one, if it is new.
fn put_into(peer: &mut Peer, title: &str, files: &[BlobHash]) {
    let (chapters, pen) = (peer.album.chapters(), pen(peer));
    let (chapter, making) = match chapters.iter().find(|chapter| chapter.title == title) {
        Some(chapter) => (chapter.clone(), Vec::new()),
        None => Chapter::make(title, chapters.last(), None, &pen).unwrap(),
    };
    write_notes(peer, [peer.album.put_into_chapter(files, Some(&chapter), &pen), making].concat());
}

/// Gives it this number among the chapters.
fn move_chapter(peer: &mut Peer, title: &str, number: usize) {
    let mut others = peer.album.chapters();
    others.retain(|other| other.title != title);
    write_notes(
        peer,
        chapter(peer, title).move_between(others[..number].last(), others.get(number), &pen(peer)).unwrap(),
    );
}

fn undo(peer: &mut Peer) {
    if let Ok(undo) = peer.album.undo(&peer.author.user(), &peer.author.device.public(), None) {
        // A member who has lost their role may not.
        let ops = peer.album.author_revision(&peer.author, &undo.revision).unwrap_or_default();
        ops.iter().for_each(|op| record_op(op, ""));
    }
}
