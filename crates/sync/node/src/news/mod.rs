//! Turns what happens in the node into news, such as "bob is online". The prompt and the command `watch` show them.
//!
//! [`report`] sends one piece of news to everybody who watches; if nobody does, it is lost. This file also words the news about
//! links (connections with members' devices) and downloads. `album_changes` words those about what members do in albums.

mod album_changes;
mod causes;
pub(crate) mod copied_home;
mod edits;
mod held;
mod notes;
mod roles;
mod shared_names;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use crdt::keys::Certificate;
use messages::{News, Notice};

use crate::news::copied_home::LinkEnd;
use crate::run::{Node, clock_ms, rfc3339};

pub(crate) use album_changes::Flood;
pub use album_changes::notices_after;
pub(crate) use album_changes::report_changes;
pub use edits::{EditNews, is_note_of_edit};
pub use held::why_held;
pub use roles::ToldMembership;
pub use shared_names::changed_names_text;

/// Shows news about an album, or about no certain one, to everybody who watches.
pub fn report(node: &Node, album: Option<String>, news: News) {
    node.handle.notify(notice_of(album, news));
}

pub(crate) fn notice_of(album: Option<String>, news: News) -> Notice {
    Notice { at: rfc3339(clock_ms()), news, album, since: None }
}

pub fn warn(node: &Node, text: String) {
    tracing::warn!("{text}");
    report(node, None, News::Warning { text });
}

pub(crate) fn report_link_up(node: &Node, device: PublicKey, certificate: &Certificate) {
    let (user, label) = (node.name_of(&certificate.user()), node.label_of(&device));
    report(node, None, News::PeerJoined { user, device: device.hex(), label });
}

/// Reports that a link went down, if that is news.
pub(crate) fn report_link_end(node: &Node, peer: PublicKey, end: LinkEnd, reason: String) {
    let Some(user) = node.known_devices.get(&peer).map(|known| known.certificate.user()) else {
        return;
    };
    let (user, label) = (node.name_of(&user), node.label_of(&peer));
    match end {
        // This peer has ended the link itself, which says nothing about the other one.
        LinkEnd::PeerLeft if node.handle.is_offline() => {}
        LinkEnd::PeerLeft => {
            report(node, None, News::PeerLeft { user, device: peer.hex(), label, reason });
        }
        LinkEnd::Replaced => {}
        LinkEnd::TheirHomeIsCopied => {
            let device = label.map(|label| format!(" ({label})")).unwrap_or_default();
            let text = format!(
                "a home of {user}{device} runs twice, a copy beside the old one: they take each other's place, and what \
                 they do comes late. One of the two has to end"
            );
            warn(node, text);
        }
        LinkEnd::OurHomeIsCopied => {
            let text = "this home runs twice: a copy of it is up somewhere, and the two take each other's place. End one of \
                        them. A second computer gets a key of its own: \0/approveDevice here, `calotype link CODE` there, in a \
                        new home";
            warn(node, text.to_owned());
        }
    }
}

/// How an image's bytes came here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BytesOrigin {
    Downloaded,
    /// A version was made again from its source.
    MadeHere,
}

/// Reports that an image's bytes are here.
pub(crate) fn report_bytes_ready(node: &Node, id: AlbumId, blob: BlobHash, origin: BytesOrigin) {
    let Some(album) = node.engine.album(&id) else {
        return;
    };
    let rebuilt = origin == BytesOrigin::MadeHere;
    for view in album.images_of_blob(&blob) {
        let author = node.name_of(&view.added_by);
        let news =
            News::BytesReady { name: view.name, hash: blob.hex(), author, size: view.image.size, rebuilt };
        report(node, Some(album.name().to_owned()), news);
    }
}
