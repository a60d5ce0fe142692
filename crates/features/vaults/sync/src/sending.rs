//! Uploads the files that a vault lacks, previews first.

use crate::HasVaults as _;
use rand::rngs::OsRng;
use store::Blobs;
use vault_format::{AlbumFile, Pack, Piece};

use crate::passing::Passage;
use crate::visiting::{Work, move_packs};
use crate::{Result, Vault};
use node::common::blocking;
use node::run::clock_ms;
use node::storage::blobs::discard_if_damaged;

/// Most packs that one round plans.
pub(super) const ROUND_PACKS: usize = 256;

/// Appends the verified bytes of a piece.
pub(super) fn read_piece(blobs: &Blobs, piece: &Piece, to: &mut Vec<u8>) -> Option<()> {
    let hash = &piece.blob.0;
    let mut append = |bytes: &[u8]| {
        to.extend_from_slice(bytes);
        Ok(())
    };
    match piece.part {
        _ if blobs.size(hash) != Some(piece.size) => None,
        0 if piece.is_whole() => blobs.read_in_pieces(hash, &mut append).ok(),
        0 => append(blobs.chunk_list(hash).ok()?.as_flattened()).ok(),
        _ => piece.chunks().try_for_each(|index| append(&blobs.read_chunk(hash, index)?)).ok(),
    }
}

impl Vault {
    /// Sends for one round; with `fills_gaps` also what others are about to send. Returns whether there was anything.
    pub(super) async fn send_packs(&self, fills_gaps: bool) -> Result<bool> {
        let Some(_turn) = self.wait_for_household().await? else {
            return Box::pin(self.send_round(fills_gaps)).await;
        };

        // The log tells what the home before has sent, and has to tell the next one what this one has.
        Box::pin(self.read_log()).await?;
        self.take_stock().await?;
        let sent = Box::pin(self.send_round(fills_gaps)).await;
        Box::pin(self.write_log()).await?;
        sent
    }

    async fn send_round(&self, fills_gaps: bool) -> Result<bool> {
        if Box::pin(self.copy_former_packs()).await? {
            return Ok(true);
        }

        Box::pin(self.handle.vaults().loaded_for(self.album)).await?;
        let sources = self.sources();
        let (device, survey, now) = (self.me().await?.author.certificate.device, self.survey(), clock_ms());
        let (lacking, unsendable) = {
            let state = self.state();
            (state.lacking.clone(), state.progress.unsendable.clone())
        };
        let rate = self.handle.with(|node| node.rate_limits.upload).await?;
        let own_survey = survey.clone();
        let split = self.handle.read_snapshot(move |node| {
            let due =
                lacking.iter().copied().filter(|file| fills_gaps || own_survey.is_due(file, device, now));
            due.partition::<Vec<AlbumFile>, _>(|file| node.engine.is_here(&file.blob))
        });
        let (mut files, absent) = split.await?;

        let blobs = self.handle.blobs.clone();
        let (packs, passages): (Vec<Vec<Piece>>, Vec<Passage>) = blocking(move || {
            files.retain(|file| !unsendable.contains(&file.blob));
            let kinds = files.chunk_by(|one, next| one.is_preview == next.is_preview).flat_map(|files| {
                // An album may state any size.
                Pack::fill(
                    files
                        .iter()
                        .flat_map(|it| survey.lacking(it.blob, blobs.size(&it.blob.0).unwrap_or(it.size))),
                )
            });
            (kinds.collect(), sources.plan(&absent, &survey))
        })
        .await;

        let own_bytes = packs.iter().flatten().map(|piece| piece.bytes() as u64);
        self.state().progress.to_send_bytes = own_bytes.chain(passages.iter().map(Passage::bytes)).sum();

        let jobs: Vec<_> = packs
            .into_iter()
            .map(|pieces| Box::pin(self.send_pack(pieces)) as Work<'_, u64>)
            .chain(passages.into_iter().map(|passage| Box::pin(self.pass_pack(passage)) as Work<'_, u64>))
            .take(ROUND_PACKS)
            .collect();
        let has_any = !jobs.is_empty();
        self.stay_awake(has_any);
        move_packs(jobs, rate, &self.storage.sending).await.map(|()| has_any)
    }

    /// The guard lasts from round to round: a machine that is overdue would fall asleep in the gap.
    pub(super) fn stay_awake(&self, is_sending: bool) {
        let awake = &mut self.state().progress.awake;
        if awake.is_some() != is_sending {
            *awake = is_sending.then(|| self.storage.stay_awake());
        }
    }

    async fn send_pack(&self, pieces: Vec<Piece>) -> Result<u64> {
        let (blobs, bytes) = (self.handle.blobs.clone(), pieces.iter().map(|it| it.bytes() as u64).sum());
        let (sealed, unread) = blocking(move || {
            let mut unread = Vec::new();
            let read = |piece: &Piece, to: &mut Vec<u8>| {
                let read = read_piece(&blobs, piece, to);
                if read.is_none() {
                    unread.push(piece.blob);
                }
                read
            };
            (Pack::seal(pieces, read, &mut OsRng), unread)
        })
        .await;
        for blob in unread {
            self.state().progress.unsendable.insert(blob);
            discard_if_damaged(&self.handle, blob).await;
        }
        if let Some((pack, file)) = sealed {
            self.put_pack(pack, file).await?;
        }
        let left = &mut self.state().progress.to_send_bytes;
        *left = left.saturating_sub(bytes);
        Ok(bytes)
    }

    pub(super) async fn put_pack(&self, pack: Pack, file: Vec<u8>) -> Result<()> {
        let store = self.marked_store().await?;

        // If the answer is lost or the visit is dropped, the storage may have the pack all the same.
        self.state().unlogged.doubtful_packs.push(pack.clone());

        // A command does not wait for a vault that has failed, so the node may end during this upload.
        if self.record().has_error() {
            self.store_unlogged().await;
        }
        store.put(&pack.name.pack_path(), file.into()).await?;

        let unlogged = &mut self.state().unlogged;
        unlogged.doubtful_packs.retain(|other| other.name != pack.name);
        unlogged.news.added.push(pack);
        Ok(())
    }
}
