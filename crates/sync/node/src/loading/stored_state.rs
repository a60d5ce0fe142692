//! Fills a new node with what earlier runs have stored ([`Node::open_albums`]), before its loop starts.
//!
//! Besides the albums, the database has small values by key, in named parts called *spaces*. A value that cannot be parsed is
//! skipped; an error of the database itself stops the start.

use crate::access::blocked_devices::{BLOCKED_DEVICES, BLOCKED_USERS};
use crate::albums::entering::{CURRENT_ALBUM, ENTERED, SEEN_OP_COUNTS};
use crate::common::known_device::KNOWN_DEVICES;
use crdt::id::{AlbumId, BlobHash};
use engine::Event;
use messages::{Code, Failure};

use super::OneAlbum;
use crate::explain_read_error;
use crate::run::Node;

impl Node {
    /// Reads all that earlier runs have stored.
    pub(crate) fn open_albums(&mut self, need: Option<&OneAlbum>) -> Result<(), Failure> {
        let (db, now) = (self.db().clone(), self.now());
        self.readable.keep.load(&db, &self.readable.handle.blobs, &mut self.readable.engine, now)?;
        self.read_receipts_of(&[])?;
        // The albums that the user has entered, even if nothing of them has arrived yet.
        self.entered_albums = ENTERED.try_keys(&db).map_err(explain_read_error)?.into_iter().collect();
        self.load_blocked()?;
        self.follow_offline_switch();
        self.load_seen_op_counts()?;
        self.load_uninvited().map_err(explain_read_error)?;
        self.findings.load(&db).map_err(explain_read_error)?;
        self.load_devices()?;
        self.new_devices = crate::account::new_devices::NewDevices::load(&db);
        // Reading them now means that a home is known before it can be removed.
        self.housemates.current(self);
        self.current_album = CURRENT_ALBUM.try_value(&db).map_err(explain_read_error)?;
        crate::succession::load(self).map_err(explain_read_error)?;
        crate::run::releasing_memory(|| self.load_album_contents(need))?;
        let user = self.account.as_ref().map(|account| account.certificate.user());
        self.purging = crate::purge::Purging::load(self.db(), self.now(), user);
        crate::albums::load(self).map_err(explain_read_error)?;

        tracing::debug!(scanned_values = db.scanned_values(), "the stored state is read");
        Ok(())
    }

    /// The devices and users that this user has blocked.
    fn load_blocked(&mut self) -> Result<(), Failure> {
        self.blocked_devices =
            BLOCKED_DEVICES.try_keys(self.db()).map_err(explain_read_error)?.into_iter().collect();
        for user in BLOCKED_USERS.try_keys(self.db()).map_err(explain_read_error)? {
            self.gate.set_user_blocked(user, true);
        }
        Ok(())
    }

    /// For each album, how many of its changes (*ops*) had arrived when the user last looked.
    fn load_seen_op_counts(&mut self) -> Result<(), Failure> {
        // This space also has the arrival times of single ops, which grow with each album's history. So it is not scanned.
        for id in self.db().albums().map_err(explain_read_error)? {
            if let Some(count) =
                SEEN_OP_COUNTS.try_get(self.db(), &AlbumId(id)).map_err(explain_read_error)?
            {
                self.seen_op_counts.insert(AlbumId(id), count);
            }
        }
        Ok(())
    }

    /// The members' devices with their addresses, and who is shut out.
    fn load_devices(&mut self) -> Result<(), Failure> {
        self.known_devices =
            KNOWN_DEVICES.try_scan(self.db(), &()).map_err(explain_read_error)?.into_iter().collect();

        self.shut_out = crate::access::shut_out::ShutOut::load(self.db()).map_err(explain_read_error)?;
        self.load_member_news().map_err(explain_read_error)?;
        self.load_unannounced_changes().map_err(explain_read_error)?;
        self.list_own_revocations();
        self.gate_changed();
        Ok(())
    }

    /// Reads the stored albums into the engine: all of them, unless the one that is needed will do.
    fn load_album_contents(&mut self, need: Option<&OneAlbum>) -> Result<(), Failure> {
        if let Some(need) = need
            && self.try_one_album(need)?
        {
            return Ok(());
        }

        self.read_all_receipts()?;
        let blobs = list_image_files(&self.handle.blobs)?;
        if blobs.is_empty() {
            crate::storage::unlisted::note_all_listed(self);
        }
        self.feed(Event::BlobsHere { blobs });
        self.drop_other_checkpoints()?;

        for id in self.db().albums().map_err(explain_read_error)?.into_iter().map(AlbumId) {
            if self.engine.album(&id).is_none() {
                self.load_album(id)?;
            }
        }
        self.engine.note_all_albums_loaded();

        // Of some entered albums nothing has arrived yet.
        let now = self.now();
        for id in self.entered_albums.clone() {
            self.engine.open(now, id);
        }
        Ok(())
    }

    /// Clears away the snapshot files (*checkpoints*) of albums that are not stored.
    pub(crate) fn drop_other_checkpoints(&self) -> Result<(), Failure> {
        let db = self.db();
        let albums = db.albums().map_err(explain_read_error)?;

        crate::storage::checkpoint::rescue::sort_out(&self.home, db, &albums, |id| {
            crate::albums::has_stored_quit(db, id)
        });
        Ok(())
    }
}

/// The images whose bytes (*blobs*) are here.
pub(crate) fn list_image_files(store: &store::Blobs) -> Result<Vec<BlobHash>, Failure> {
    let blobs = store.list().map_err(|error| {
        Failure::new(Code::Damaged, format!("cannot list the image bytes: {error}"), "check the disk")
    })?;
    Ok(blobs.into_iter().map(|(hash, _)| BlobHash(hash)).collect())
}
