//! Compares an album with what its vault has. That grows with both, so it is done beside the node's loop.
//!
//! The list of the album's files stays in memory, and is made anew after new photos.

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::fact::Preview;
use crdt::id::BlobHash;
use crdt::{Album, FactId};
use vault_format::{AlbumFile, Survey};

use crate::passing::SourcesMark;
use crate::{Result, Vault, shared_vaults};
use node::common::blocking;
use node::household::{Household, moved_out_devices};
use node::run::Snapshot;

/// Spares work whose result is known. It is locked during that work, so that no older result replaces a newer one.
#[derive(Default)]
pub(super) struct LastStock {
    basis: Option<Basis>,
    /// A mark of the blobs that were here and in other vaults, and how many of them the vault lacked.
    sendable: Option<((usize, u64, SourcesMark), usize)>,
}

/// All that decides which files belong into a vault. Chat, stars and tags do not.
#[derive(Clone, PartialEq)]
struct Basis {
    entries: u64,
    trash: Vec<FactId>,
    late_previews: Vec<Preview>,
    previews_only: bool,
}

impl Basis {
    fn of(album: &Album, previews_only: bool) -> Self {
        let trash = album.gone().into_iter().map(|it| it.id).collect();
        Basis {
            entries: album.entries_mark(),
            trash,
            late_previews: album.late_previews().collect(),
            previews_only,
        }
    }
}

/// The originals that the vault had and has lost, with their names.
fn lost_originals(album: &Album, survey: &Survey, lacking: &[AlbumFile]) -> Vec<(BlobHash, String)> {
    let names_in_trash = std::cell::LazyCell::new(|| {
        album.gone().into_iter().map(|gone| (gone.image.hash, gone.name)).collect::<BTreeMap<_, _>>()
    });
    let name_of = |blob: &BlobHash| match album.images_of_blob(blob).pop() {
        Some(view) => view.name,
        None => names_in_trash.get(blob).cloned().unwrap_or_default(),
    };

    let lost = lacking.iter().filter(|file| !file.is_preview && survey.has_lost(file.blob));
    lost.map(|file| (file.blob, name_of(&file.blob))).collect()
}

/// Makes the files of people who have moved out due at once. A vault waits a day for an author who has used it, but the
/// household's vaults have stayed behind. Blocks.
fn stop_waiting_for_moved_out(lacking: &mut [AlbumFile], household: &Household) {
    let devices = moved_out_devices(household);
    if devices.is_empty() {
        return;
    }

    for file in lacking.iter_mut().filter(|file| devices.contains(&file.author.hex())) {
        file.at = 0;
    }
}

impl Vault {
    /// Compares album and catalog anew.
    pub(super) async fn take_stock(&self) -> Result<()> {
        let mut last = self.last_stock.lock().await;
        let copied = self.with_album(|album, state| {
            (album.clone(), state.catalog.clone(), state.files.clone(), state.settings.previews_only)
        });
        let (album, catalog, mut files, previews_only) = copied.await?;
        let lost_packs = self.state().unlogged.news.lost.clone();
        let awaited_packs = self.choices().awaited_packs;
        let (op_count, last_basis) = (album.op_count(), last.basis.clone());
        let (home, user) = self.handle.with(|node| (node.home.path().to_owned(), node.user())).await?;
        let id = self.id;
        let is_shelved = self.is_shelved();
        let is_offered = self.is_offered();
        let compare = move || {
            let survey = Arc::new(Survey::new(&catalog, &album).with_lost(&lost_packs));
            let mut basis = Some(Basis::of(&album, previews_only));
            if basis != last_basis {
                let mut all = vault_format::album_files(&album);
                all.retain(|file| file.is_preview || !previews_only);
                all.shrink_to_fit();
                files = Arc::new(all);
            }

            // Files go to the vaults of the album that is followed, so this one lacks none.
            if is_shelved {
                files = Arc::new(files.iter().filter(|file| survey.holds(file.blob)).copied().collect());
                basis = None;
            }

            let mut lacking: Vec<_> = files.iter().filter(|file| !survey.holds(file.blob)).copied().collect();
            if !lacking.is_empty() && !shared_vaults(&album).contains_key(&id) {
                stop_waiting_for_moved_out(&mut lacking, &Household::of(&home));
            }

            let lost = lost_originals(&album, &survey, &lacking);
            let lacks_ops = !is_offered && survey.lacks_ops(&album);

            let (mut arrived, mut awaited) = (survey.clone(), Vec::new());
            if !awaited_packs.is_empty() {
                let absent_packs = lost_packs.into_iter().chain(awaited_packs.into_keys()).collect();
                arrived = Arc::new(Survey::new(&catalog, &album).with_lost(&absent_packs));

                let logged: Vec<_> = files.iter().filter(|file| survey.holds(file.blob)).copied().collect();
                awaited = lost_originals(&album, &arrived, &logged);
            }
            (survey, arrived, files, Arc::new(lacking), lost, awaited, lacks_ops, basis)
        };
        let (survey, arrived, files, lacking, lost, awaited, lacks_ops, basis) = blocking(compare).await;

        let visitors: Vec<_> = survey.visits.values().cloned().collect();
        let id = self.album;
        self.handle.enqueue(move |node| {
            let own_heads = node.engine.album(&id).map(crdt::Album::heads_root);
            for visit in visitors {
                if Some(visit.heads) == own_heads {
                    node.note_equal_in_vault(id, visit.by.device);
                }
                node.learn_vault_visitor(visit.by, visit.at);
            }
        });

        {
            let state = &mut *self.state();
            state.lost = lost;
            state.arrived = arrived;
            state.awaited = awaited;
            state.tells_of_removal = user.is_some_and(|user| survey.tells_of_removal(&state.catalog, &user));
            state.lacks_ops = lacks_ops;
            state.progress.had_new_ops |= lacks_ops;
            (state.survey, state.files, state.lacking, state.op_count) = (survey, files, lacking, op_count);
        }
        *last = LastStock { basis, sendable: None };
        drop(last);
        self.offer().await
    }

    /// How many of the files that the vault lacks are here, or can be passed on from another vault.
    pub(super) async fn count_sendable(&self) -> Result<usize> {
        let mut last = self.last_stock.lock().await;
        let lacking = self.state().lacking.clone();
        if lacking.is_empty() {
            return Ok(0);
        }

        let sources = self.sources();
        let of_sources = sources.mark();
        let mark = self
            .handle
            .with(move |node| (node.engine.blob_count(), node.engine.intake().settled, of_sources))
            .await?;
        if let Some((_, count)) = last.sendable.as_ref().filter(|(known, _)| *known == mark) {
            return Ok(*count);
        }

        let count = move |node: &Snapshot| {
            lacking.iter().filter(|file| node.engine.is_here(&file.blob) || sources.have(file.blob)).count()
        };
        Ok(last.sendable.insert((mark, self.handle.read_snapshot(count).await?)).1)
    }
}
