//! Takes the files of an album that was quit out of the store. `engine::Quitting` decides which are deleted and which are set aside.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use engine::{Event, Freeing, Original, OtherUse, Quitting, Unproven};
use messages::{Code, Failure, Progress};
use serde::{Deserialize, Serialize};
use store::Blobs;
use terminal::human;

use super::{Quit, files_only_of};
use crate::common::{WholeHome, blocking};
use crate::keep::{self, proofs};
use crate::run::{Handle, Node, Snapshot};
use crate::{ProgressSender, news};

/// An original that was set aside.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAside {
    /// The name of its image.
    pub name: String,
    pub path: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pass {
    /// Before the quit line, over all files.
    WithProofs,
    /// After it, over what has come late or what another album has given up since.
    Leftovers,
}

pub(super) struct Emptying {
    handle: Handle,
    album: AlbumId,
    album_name: String,
    plan: Quitting,
    whole_home: WholeHome,
}

/// What came of one group of files.
#[derive(Default)]
struct Outcome {
    bytes: u64,
    moved: Vec<SetAside>,
    /// Another album holds these in the store.
    staying: Vec<Unproven>,
    failure: Option<Failure>,
}

/// What a quit of an album would deal with.
pub fn plan_quit(node: &Snapshot, album: &Album) -> Quitting {
    let mut plan = Quitting::plan(&node.engine, node.purging.purger(), album);
    for photo in crate::purge::for_adders::owed_at_quit(node, album) {
        plan.spare_purged(&photo.image);
    }
    plan
}

impl Emptying {
    /// Lists the album's files, and takes their pins away.
    pub(super) async fn plan(handle: &Handle, id: AlbumId) -> Result<Self, Failure> {
        let whole_home = handle.require_whole_home().await?;
        keep::wait_for_selection(handle).await?;
        let read = move |node: &Snapshot| {
            let empty = Album::empty(id);
            let album = match node.engine.album(&id) {
                Some(album) => album,
                None if node.db().op_count(&id.0).is_ok_and(|count| count == 0) => &empty,
                None => return Err(interrupted()),
            };
            let pinned = files_only_of(node, album, &node.engine.policy().pinned);
            Ok((album.name().to_owned(), plan_quit(node, album), pinned))
        };
        let (album_name, plan, pinned) = handle.read_snapshot(read).await??;
        if !pinned.is_empty() {
            // If this cannot be stored, it is done again at the next start.
            let _ =
                keep::change_policy(handle, move |policy| policy.pinned.retain(|it| !pinned.contains(it)))
                    .await;
        }
        Ok(Emptying { handle: handle.clone(), album: id, album_name, plan, whole_home })
    }

    /// Adds to `quit` what it does. After a failure it goes on with the other files, which may make the room that was lacking.
    pub(super) async fn run(
        mut self,
        pass: Pass,
        progress: &ProgressSender,
        quit: &mut Quit,
    ) -> Result<Self, Failure> {
        let handle = self.handle.clone();
        let _pause = handle.with(|node| node.keep.pause()).await?.await;
        let mut files: Vec<(BlobHash, u64)> = self.plan.files().collect();
        if pass == Pass::Leftovers {
            let blobs = handle.blobs.clone();
            let stored = blocking(move || stored_files(&blobs)).await?;
            files.retain(|(blob, _)| stored.contains(blob));
        }
        let groups: Vec<Vec<BlobHash>> = keep::groups(&files, |(_, size)| *size)
            .map(|group| group.iter().map(|it| it.0).collect())
            .collect();
        let (mut silent, mut failure, mut aside) = (BTreeSet::new(), None, Vec::new());
        let total = groups.len() as u64;
        for (done, blobs) in (0..).zip(groups) {
            let _ = progress.try_send(Progress::new("checking the other copies", done, total, "share"));
            let to_prove = if pass == Pass::WithProofs { blobs.clone() } else { Vec::new() };
            let begin = move |node: &mut Node| {
                let copies = keep::limits(node).copies.into();
                (self.plan.begin_freeing(&mut node.engine, &to_prove, copies), self)
            };
            let (freeing, mut this) = handle.with(begin).await?;
            let freeing = proofs::gather(&handle, freeing, &mut silent).await?;
            let outcome;
            (outcome, self) = handle.with(move |node| (this.carry_out(node, &blobs, freeing), this)).await?;
            quit.bytes += outcome.bytes;
            aside.extend(outcome.moved);
            failure = failure.or(outcome.failure);
            for Unproven { original, other_use } in outcome.staying {
                match (pass, other_use) {
                    (Pass::Leftovers, _) => {}
                    (_, OtherUse::Shown) => quit.unsent.push(original.name),
                    _ => match self.copy_aside(original).await {
                        Ok(copy) => aside.push(copy),
                        Err(error) => failure = Some(error),
                    },
                }
            }
        }
        if !aside.is_empty() && (progress.is_closed() || failure.is_some()) {
            self.tell_of(&aside);
        }
        quit.set_aside.extend(aside);
        failure.map_or(Ok(()), Err)?;
        self.finish().await
    }

    /// Deciding and doing are one turn of the node's loop, so that no other album can take up a file in between.
    fn carry_out(&mut self, node: &mut Node, blobs: &[BlobHash], freeing: Freeing) -> Outcome {
        let (mut outcome, now, purger) = (Outcome::default(), node.now(), node.readable.purging.purger());
        let decision = self.plan.decide(&node.engine, purger, blobs, &freeing);
        for unproven in decision.map(|(_, unproven)| unproven).unwrap_or_default() {
            if unproven.other_use != OtherUse::Shown {
                self.note_adder(node, unproven.original.blob);
            }
            if unproven.other_use != OtherUse::None {
                outcome.staying.push(unproven);
                continue;
            }
            let (folder, Original { blob, name, .. }) =
                (self.folder_for(&unproven.original), unproven.original);
            match self.handle.blobs.aside().move_in(&blob.0, &folder, &name) {
                Ok(path) => outcome.moved.push(SetAside::new(name, path)),
                // Somebody has deleted it by hand.
                Err(error)
                    if error.kind() == std::io::ErrorKind::NotFound && !self.handle.blobs.has(&blob.0) => {}
                Err(error) => {
                    outcome.failure = Some(file_failure(&error));
                    continue;
                }
            }
            node.readable.engine.handle(now, Event::BlobGone { blob });
        }
        // Now the permit also covers what the store has left of the moved files.
        let mut gone = Vec::new();
        match self.plan.decide(&node.engine, purger, blobs, &freeing) {
            Some((permit, _)) => {
                let deleted = keep::delete(&self.handle, permit, self.whole_home);
                outcome.failure = outcome.failure.or(deleted.error.map(|error| file_failure(&error)));
                (outcome.bytes, gone) = (deleted.bytes - deleted.shared_bytes, deleted.gone);
            }
            None => outcome.failure = Some(interrupted()),
        }
        node.album_states.deleted_files.extend(gone.iter().copied());
        node.helper_service.clear_stage();
        gone.retain(|blob| node.engine.is_here(blob));
        node.engine.end_freeing(now, freeing, &gone);
        outcome
    }

    /// The member who added a photo may have freed it because of this copy. Once the album is gone, nothing else would say so.
    fn note_adder(&self, node: &Node, file: BlobHash) {
        let shown = node.engine.album(&self.album).and_then(|album| album.images_of_blob(&file).pop());
        let purged = node.purging.purger().others_photos_with(file).next().map(|(_, photo)| photo.adder);

        if let Some(adder) = shown.map(|view| view.added_by).or(purged) {
            keep::aside::note_adder(node, file, adder);
        }
    }

    /// The trash has a folder of its own, so that adding the other one again brings back nothing that was removed.
    fn folder_for(&self, original: &Original) -> String {
        format!("{}{}", self.album_name, if original.is_removed { "-trash" } else { "" })
    }

    async fn copy_aside(&self, original: Original) -> Result<SetAside, Failure> {
        let (aside, folder, Original { blob, name, .. }) =
            (self.handle.blobs.aside(), self.folder_for(&original), original);
        let copy = move || aside.copy_in(&blob.0, &folder, &name).map(|path| SetAside::new(name, path));
        blocking(copy).await.map_err(|error| file_failure(&error))
    }

    fn tell_of(&self, aside: &[SetAside]) {
        let names: Vec<String> = aside.iter().map(|file| file.name.clone()).collect();
        let text = format!(
            "nobody proved a copy of {} in {}, which you have quit: set aside, see \0/storage",
            human::list_names(&names, 5),
            self.album_name
        );
        self.handle.enqueue(move |node| news::warn(node, text));
    }

    async fn finish(self) -> Result<Self, Failure> {
        let handle = self.handle.clone();
        let album = self.album;
        handle.with(move |node| node.engine.note_emptied(album)).await?;
        let list = move |node: &Snapshot| {
            let mut gone: Vec<BlobHash> = self.plan.files().map(|(blob, _)| blob).collect();
            // The plan may be older than another album's entry.
            gone.retain(|it| {
                !node.engine.is_here(it) && self.plan.other_use(&node.engine, it) == OtherUse::None
            });
            (gone, self)
        };
        let (gone, this) = handle.read_snapshot(list).await?;
        let (aside, features) = (handle.blobs.aside(), handle.features.clone());
        blocking(move || aside.sync()).await.map_err(|error| file_failure(&error))?;
        blocking(move || features.forget(&gone)).await.map_err(|error| file_failure(&error))?;
        Ok(this)
    }
}

impl SetAside {
    fn new(name: String, path: PathBuf) -> Self {
        SetAside { name, path: path.display().to_string() }
    }
}

/// The files of the home, whole or begun.
fn stored_files(blobs: &Blobs) -> Result<BTreeSet<BlobHash>, Failure> {
    let whole = blobs.list().map_err(|error| file_failure(&error))?.into_iter().map(|(hash, _)| hash);
    let begun = blobs.parts().map_err(|error| file_failure(&error))?.into_iter().map(|part| part.hash);
    Ok(whole.chain(begun).map(BlobHash).collect())
}

pub(super) fn file_failure(error: &dyn std::fmt::Display) -> Failure {
    let message = format!("the album's files cannot be deleted or set aside: {error}");
    Failure::new(Code::Denied, message, "check the disk; calotype tries again while it runs")
}

fn interrupted() -> Failure {
    Failure::new(
        Code::Busy,
        "an album is being read or entered again",
        "quitting goes on automatically, unless you have come back",
    )
}
