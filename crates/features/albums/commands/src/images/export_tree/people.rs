//! The other people of a household in a tree. Each gets a tree of their own inside it, `DIR/household-NAME`, which their node writes.
//! An album that the first home has too is written only once, at the top.

use std::path::Path;
use std::time::SystemTime;

use node::albums::Inventory;
use node::household::PersonsHome;

use super::memory::Memory;
use super::wanted::WantedAlbum;
use super::{ExportTree, TreeReport, folders};
use commands_core::common::covering;
use commands_core::prelude::*;

impl TreeReport {
    /// Has each person's home bring its tree up to date, and adds what it has written and left out.
    /// The caller has made sure that the disk is there.
    pub(super) async fn write_people(
        &mut self,
        node: &Handle,
        dir: &Path,
        only_changes: bool,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        // The first home's copy of an album from which its user was removed may lack what the others have added since.
        let read_ids = |node: &mut Node| {
            let current = Inventory::of(node).albums().filter(|album| node.is_listed_in(album));
            current.map(Album::id).collect::<Vec<_>>()
        };
        let written_above = node.with(read_ids).await?;

        for person in covering::people_of(node).await? {
            if progress_sender.is_closed() {
                break;
            }

            let folder = format!("household-{}", person.name);
            let part = Part { written_above: written_above.clone(), only_changes };
            let request = ExportTree { dir: dir.join(&folder), part: Some(part) };

            // The albums of a failure's report say themselves what is wrong with them.
            let answer = Box::pin(covering::ask(&person, request, progress_sender)).await;
            let report = answer.or_else(|failure| failure.reply().ok_or(failure));
            let failure = report.map(|report| self.add_person(&person.name, &folder, report)).err();
            self.household.push(covering::outcome(person, failure));
        }
        Ok(())
    }

    fn add_person(&mut self, name: &str, folder: &str, report: TreeReport) {
        for mut album in report.albums {
            album.album = format!("{name}: {}", album.album);
            album.folder = album.folder.map(|own_folder| format!("{folder}/{own_folder}"));
            self.albums.push(album);
        }
        self.not_entered.extend(report.not_entered.iter().map(|album| format!("{name}: {album}")));
        self.missing_albums.extend(report.missing_albums.into_iter().map(|album| album.of_person(name)));
    }

    /// Why the tree lacks a person. A home that is not running may only be starting, so the code says that this may pass.
    pub(super) fn lacking_people(&self) -> Option<Failure> {
        let failure = covering::shortfall(&self.household, "the folder has nothing new of")?;
        Some(Failure { code: Code::Unreachable, ..failure })
    }
}

/// What the first home tells a person's home about its part of the tree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Part {
    /// The albums that the first home writes itself.
    pub written_above: Vec<AlbumId>,
    /// Whether the disk is to be left alone if no album has changed.
    pub only_changes: bool,
}

impl Part {
    /// In the person's home: whether there is anything to write. This does not touch the disk of the tree.
    pub(crate) async fn has_work(&self, node: &Handle, dir: &Path) -> Result<bool> {
        let memory = Memory::load(node, dir).await?;
        let mut albums = node.read_snapshot(WantedAlbum::all).await?;
        albums.retain(|album| !self.written_above.contains(&album.id));

        let has_work = albums.iter().any(|album| !self.only_changes || memory.lacking_of(album) > 0);
        if !has_work {
            return Ok(false);
        }

        let path = dir.to_owned();
        if blocking(move || folders::is_folder_of_album(&path)).await {
            let message = format!("an album has the folder {}; rename that folder", dir.display());
            return Err(Failure::new(Code::Exists, message, ""));
        }
        Ok(true)
    }
}

/// When the database of each person's home was last written. No message tells the first home of their changes.
pub(super) async fn last_writes(node: &Handle) -> Result<Vec<Option<SystemTime>>> {
    let home = node.with(|node| node.home.path().to_owned()).await?;
    let log_name = format!("{}-wal", store::backup::DATABASE);

    let read = move || {
        let people = Inventory::people(&home).unwrap_or_default();
        let last_write = |person: &PersonsHome| person.path.join(&log_name).metadata().ok()?.modified().ok();
        people.iter().map(last_write).collect::<Vec<_>>()
    };
    Ok(blocking(read).await)
}
