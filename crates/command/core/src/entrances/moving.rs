//! Moves browsers, guest links, TVs and phones from an archive to the album that this home follows. They keep their addresses.
//!
//! A link is announced in the successor, then moved, and then retracted in the archive. So the album that it shows always tells
//! of it, and each step can be repeated after a kill.

use crdt::note::NoteView;

use super::announcements::notes_of;
use super::{Record, change_record, folder_of};
use crate::changes::link_notes::is_permit;
use crate::prelude::*;

#[derive(Clone, Copy)]
pub struct Move {
    pub archive: AlbumId,
    pub followed: AlbumId,
}

impl Move {
    /// Moves all that is in the gallery's record.
    pub async fn entrances(self, node: &Handle) -> Result<()> {
        let folder = folder_of(node).await?;
        let before = blocking(move || folder.read()).await?;
        let mut after = before.clone();
        self.rewrite(&mut after);

        if after != before {
            for id in announced_in(&before, self.archive) {
                self.announce(node, id).await?;
            }
            change_record(node, move |_, record| {
                self.rewrite(record);
                Ok(())
            })
            .await?;
        }

        for id in announced_in(&after, self.followed) {
            self.retract(node, id).await?;
        }
        Ok(())
    }

    fn rewrite(self, record: &mut Record) {
        let mut albums: Vec<&mut Hex<AlbumId>> = record.televisions.albums_mut().collect();
        albums.extend(&mut record.phone_albums);
        albums.extend(record.watched_folders.iter_mut().map(|feed| &mut feed.album));

        albums.extend(record.connections.iter_mut().filter_map(|connection| connection.album.as_mut()));
        for guest in &mut record.guests {
            albums.extend(guest.album.as_mut());
            albums.extend(guest.announced_in.as_mut());
        }

        for album in albums.into_iter().filter(|album| album.0 == self.archive) {
            *album = self.followed.into();
        }

        let of_links = record.links.iter_mut().map(|link| &mut link.album);
        let start_albums = of_links.chain(record.browsers.iter_mut().map(|browser| &mut browser.album));
        for album in start_albums.filter(|album| **album == Some(self.archive.into())) {
            *album = Some(self.followed.into());
        }
    }

    /// Repeats a link's notes in the successor. A link that had to end gets no permit, and so ends there.
    pub async fn announce(self, node: &Handle, id: String) -> Result<()> {
        let write = move |node: &mut Node| {
            let (old, new) = (album_here(node, self.archive)?, album_here(node, self.followed)?);
            if node.my_role(new) < Role::Contributor {
                let text = format!(
                    "the link {id} ends, as you may not add to the album that continues {}",
                    old.name()
                );
                node::news::warn(node, text);
                return Ok(None);
            }
            if !own_notes(node, new, &id).is_empty() {
                return Ok(None);
            }

            let mut notes = own_notes(node, old, &id);
            if node.my_role(old) < Role::Contributor {
                notes.retain(|view| !is_permit(&view.note.key));
            }
            let facts = notes.into_iter().map(|view| view.note.into()).collect();
            edit_by(node, Origin::Background, self.followed, facts, Vec::new())
        };

        // Without a user no role is known, and the link would end.
        if !node.with(|node| node.signed_in).await? {
            return Err(edit_failure(EditError::NoUser));
        }
        wait_until_stored(node.with(write).await??).await
    }

    /// Tells the archive's members that a link no longer shows their album.
    pub async fn retract(self, node: &Handle, id: String) -> Result<()> {
        let write = move |node: &mut Node| {
            let notes = own_notes(node, album_here(node, self.archive)?, &id);
            edit_by(
                node,
                Origin::Background,
                self.archive,
                Vec::new(),
                notes.iter().map(|view| view.id).collect(),
            )
        };

        match node.with(write).await? {
            // The user has lost the archive, whose members take the link for ending anyway.
            Err(failure) if failure.code == Code::Denied => Ok(()),
            durable => wait_until_stored(durable?).await,
        }
    }
}

fn own_notes(node: &Node, album: &Album, id: &str) -> Vec<NoteView> {
    notes_of(album, id).into_iter().filter(|view| Some(view.user) == node.user()).collect()
}

/// The ids of the guest links and TVs of which an album tells its members.
fn announced_in(record: &Record, album: AlbumId) -> Vec<String> {
    let guests = record.guests.iter().filter_map(|guest| Some((&guest.id, guest.announced_in.as_ref()?)));
    let all = guests.chain(record.televisions.announced());

    all.filter(|(_, its_album)| its_album.0 == album).map(|(id, _)| id.clone()).collect()
}
