//! The request `own-albums` (docs/internals/protocol.md §6), both sides: the computers of one account tell each other which albums
//! they have in use, and which they have given up. They do so when a link begins and when that changes, so nobody has to ask.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, PublicKey};
use engine::Shelf;
use net::Responder;
use serde::{Deserialize, Serialize};

use super::own::{self, Note};
use crate::common::{has_quit, is_own_computer};
use crate::run::Node;

/// How every such request begins.
const OPENING: &str = r#"{"v":1,"do":"own-albums","#;
/// Most albums of one request, so that it fits into a frame.
const ALBUMS_PER_REQUEST: usize = 128;

/// The linked computers of this account that know the request, each with what it was told on this link.
#[derive(Default)]
pub(crate) struct OwnComputers(BTreeMap<PublicKey, BTreeMap<AlbumId, Note>>);

#[derive(Serialize, Deserialize)]
struct Entry {
    album: AlbumId,
    note: Note,
}

#[derive(Deserialize)]
struct Request {
    albums: Vec<Entry>,
}

pub(crate) fn is_request(body: &[u8]) -> bool {
    body.starts_with(OPENING.as_bytes())
}

fn encode(albums: &[Entry]) -> Vec<u8> {
    let albums = serde_json::to_string(albums).expect("plain data has a JSON text");
    format!(r#"{OPENING}"albums":{albums}}}"#).into_bytes()
}

fn decode(body: &[u8]) -> Option<Vec<Entry>> {
    let Request { albums } = serde_json::from_slice(body).ok()?;
    let is_valid =
        albums.len() <= ALBUMS_PER_REQUEST && albums.iter().all(|entry| entry.note.is_acceptable());
    is_valid.then_some(albums)
}

pub(crate) fn on_link_up(node: &mut Node, peer: PublicKey) {
    if is_own_computer(node, peer) {
        node.own_computers.0.insert(peer, BTreeMap::new());
        tell_changes(node);
    }
}

pub(crate) fn on_link_down(node: &mut Node, peer: &PublicKey) {
    node.own_computers.0.remove(peer);
}

/// Tells each linked computer of this account what it has not been told yet.
pub(crate) fn tell_changes(node: &mut Node) {
    let Some(net) = node.net.clone().filter(|_| !node.own_computers.0.is_empty()) else { return };
    let notes = notes_to_tell(node);

    for (peer, told) in &mut node.own_computers.0 {
        let changes = notes.iter().filter(|(album, note)| told.get(*album) != Some(*note));
        let changes: Vec<Entry> =
            changes.map(|(album, note)| Entry { album: *album, note: note.clone() }).collect();
        if changes.is_empty() {
            continue;
        }
        told.clone_from(&notes);

        let requests: Vec<Vec<u8>> = changes.chunks(ALBUMS_PER_REQUEST).map(encode).collect();
        let (net, peer) = (net.clone(), *peer);
        platform::tasks::spawn(async move {
            for request in requests {
                // If the link has broken, the next one tells all again.
                let Ok(mut replies) = net.request(peer, request).await else { return };
                replies.next().await;
            }
        });
    }
}

fn notes_to_tell(node: &Node) -> BTreeMap<AlbumId, Note> {
    let mut notes = BTreeMap::new();
    let Some(user) = node.user() else { return notes };

    // Nobody may learn of an album that a crash could still erase. `told` has only those that are on the disk.
    for album in node.engine.albums().filter(|album| node.album_states.told.contains_key(&album.id())) {
        let note = Note::of(album, user, node.engine.forerunners(album.id()));
        notes.extend(note.map(|note| (album.id(), note)));
    }

    let archives = node.engine.shelves().filter(|(_, shelf)| matches!(shelf, Shelf::Archive { .. }));
    notes.extend(archives.map(|(id, _)| (id, Note::Ended)));

    let quits = node.album_states.quits.keys().filter(|id| has_quit(node, id));
    notes.extend(quits.map(|id| (*id, Note::Ended)));
    notes
}

/// Takes in the request of a linked device. Only a computer of this account is believed.
pub(crate) fn answer(node: &mut Node, peer: PublicKey, body: &[u8], reply: Responder) {
    if !is_own_computer(node, peer) {
        return;
    }
    let Some(albums) = decode(body) else { return };

    for Entry { album, note } in albums {
        own::note(node, album, note);
    }
    own::enter_noted(node);

    platform::tasks::spawn(async move {
        let _ = reply.finish().await;
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(count: usize, name: &str, former_count: usize) -> Vec<u8> {
        let note = Note::Kept { name: name.to_owned(), former: vec![AlbumId([2; 32]); former_count] };
        let entries: Vec<Entry> =
            (0..count).map(|_| Entry { album: AlbumId([1; 32]), note: note.clone() }).collect();
        encode(&entries)
    }

    #[test]
    fn a_request_at_the_limits_is_read_and_one_beyond_them_is_refused() {
        let longest = request(ALBUMS_PER_REQUEST, "trip", 16);
        assert!(is_request(&longest));
        assert_eq!(decode(&longest).unwrap().len(), ALBUMS_PER_REQUEST);

        assert!(decode(&request(ALBUMS_PER_REQUEST + 1, "trip", 0)).is_none());
        assert!(decode(&request(1, "trip", 17)).is_none());
        assert!(decode(&request(1, "", 0)).is_none());
        assert!(decode(&longest[..longest.len() - 1]).is_none());
    }
}
