//! Downloads the files that the engine wants and no linked peer has. A long one fills the same part as peers do, so it resumes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use crdt::id::BlobHash;
use decoder::explain::ExplainedError as _;
use engine::Event;
use messages::{Code, Failure};
use store::{Part, PartError};
use vault_format::{Pack, Piece, Salvage};

use crate::files::{PAUSES_MAX, asked_pause};
use crate::sending::ROUND_PACKS;
use crate::visiting::{ROUND, Work, move_packs};
use crate::{Result, TICK, Vault};
use node::common::blocking;
use node::run::rest;
use node::storage::blobs::chunks_here;

/// Blobs that are stored with one sync. Each takes a file descriptor until then.
const STORED_AT_ONCE: usize = 48;

/// Whole blobs of one pack, or all pieces of one long blob.
type Job = Vec<(Piece, Arc<Pack>)>;

impl Vault {
    pub(super) async fn keep_fetching(&self) {
        let mut pauses = 0;
        loop {
            let faults_before = self.pack_faults();
            let fetched = self.fetch_round().await;

            // The files stay on offer during a pause that the server has asked for, so that a waiting command goes on waiting.
            if let Some(pause) = fetched.as_ref().err().and_then(asked_pause).filter(|_| pauses < PAUSES_MAX)
            {
                pauses += 1;
                tokio::time::sleep(pause).await;
                continue;
            }
            pauses = 0;

            if let Err(failure) = &fetched {
                self.state().progress.fetch_failure = Some(failure.clone());
            }
            if fetched.is_err() || faults_before != self.pack_faults() {
                // It fails only when the node ends.
                let _ = self.offer().await;
            }
            if !fetched.unwrap_or(false) {
                let wants_nothing = rest::is_resting()
                    && self.handle.with(|node| node.engine.pending().0 == 0).await.unwrap_or(false);
                tokio::select! {
                    () = rest::sleep_or_rest_if(wants_nothing, TICK) => {}
                    () = self.new_offers.notified() => {}
                }
            }
        }
    }

    /// Returns whether there was anything to fetch.
    async fn fetch_round(&self) -> Result<bool> {
        let (album, id) = self.key();
        let ((pending, _), rate) =
            self.handle.with(|node| (node.engine.pending(), node.rate_limits.download)).await?;
        let wanted = match pending {
            0 => Vec::new(),
            _ => self.handle.read_snapshot(move |node| node.engine.wanted_from_vault(album, id)).await?,
        };
        if wanted.is_empty() {
            return Ok(false);
        }
        self.note_use();

        let survey = self.survey();
        let faults = self.pack_faults();
        let (mut jobs, mut job_of_pack) = (Vec::<Job>::new(), BTreeMap::new());
        for pieces in
            wanted.into_iter().filter_map(|blob| survey.locate(blob, &|pack| faults.allows(pack, &blob)))
        {
            let at = match &pieces[..] {
                [(_, pack)] => *job_of_pack.entry(pack.name).or_insert(jobs.len()),
                _ => jobs.len(),
            };
            jobs.resize_with(jobs.len().max(at + 1), Vec::new);
            jobs[at].extend(pieces);
        }
        let jobs: Vec<_> = jobs
            .into_iter()
            .take(ROUND_PACKS)
            .map(|job| Box::pin(self.fetch(job)) as Work<'_, u64>)
            .collect();
        let has_any = !jobs.is_empty();
        move_packs(jobs, rate, &self.storage.fetching).await.map(|()| has_any)
    }

    async fn fetch(&self, mut job: Job) -> Result<u64> {
        let booked = self.handle.with(move |node| {
            job.retain(|(piece, _)| node.engine.book(piece.blob));
            job
        });
        let job = booked.await?;
        let Some((first, pack)) = job.first().cloned() else { return Ok(0) };
        if !first.is_whole() {
            return self.fetch_long(first, job).await;
        }
        let (blobs, bytes) = (self.handle.blobs.clone(), job.iter().map(|(piece, _)| piece.size).sum());
        let store = move |pieces: Vec<(Piece, &[u8])>| {
            let (small, large): (Vec<&[u8]>, Vec<&[u8]>) =
                pieces.into_iter().map(|it| it.1).partition(|it| it.len() <= store::CHUNK_BYTES);
            // A group needs copies of the bytes, which pays only for small files.
            let groups = small
                .chunks(STORED_AT_ONCE)
                .flat_map(|group| blobs.import_many(group.iter().map(|it| it.to_vec()).collect()));
            groups.chain(large.into_iter().map(|bytes| blobs.import(bytes))).collect::<Vec<_>>()
        };
        let stored = self
            .read_intact_pieces(pack, job.into_iter().map(|it| it.0).collect(), store)
            .await?
            .unwrap_or_default();
        self.note_fetched(stored.iter().flatten().map(|blob| BlobHash(blob.hash)).collect()).await?;
        stored.into_iter().find_map(Result::err).map_or(Ok(bytes), |error| Err(error.failure()))
    }

    async fn fetch_long(&self, Piece { blob, size, .. }: Piece, job: Job) -> Result<u64> {
        let part = match self.handle.parts.open(&self.handle.blobs, blob, size).await {
            Err(PartError::Here { .. }) => return self.note_fetched(vec![blob]).await.map(|()| 0),
            other => other.map_err(part_failure)?,
        };
        let (began, mut bytes) = (Instant::now(), 0);
        for (piece, pack) in job {
            if !part.needs_list() && piece.chunks().all(|index| part.has_chunk(index)) {
                continue;
            }
            let (name, filled, told) = (pack.name, part.clone(), part.clone());
            let fill = move |pieces: Vec<(Piece, &[u8])>| {
                pieces.first().map(|(piece, bytes)| fill(&filled, piece, bytes))
            };
            match self.read_intact_pieces(pack, [piece].into(), fill).await?.flatten() {
                Some(Ok(())) => bytes += piece.bytes() as u64,
                Some(Err(error @ (PartError::DiskFull { .. } | PartError::Io { .. }))) => {
                    return Err(part_failure(error));
                }
                None | Some(Err(PartError::Ended { .. })) => break,
                Some(Err(_)) => {
                    self.note_damaged(name, [blob]);
                    self.handle.parts.close(blob);
                    break;
                }
            }
            self.handle
                .enqueue(move |node| node.feed(Event::ChunksHere { blob, chunks: chunks_here(&told) }));
            if began.elapsed() >= ROUND {
                break;
            }
        }
        if part.progress().is_complete() {
            let finished = blocking(move || part.finish()).await;
            self.handle.parts.close(blob);
            // A peer's fetch may have finished it.
            if !self.handle.blobs.has(&blob.0) {
                finished.map_err(part_failure)?;
            }
            self.note_fetched(vec![blob]).await?;
        }
        Ok(bytes)
    }

    async fn note_fetched(&self, blobs: Vec<BlobHash>) -> Result<()> {
        let album = self.album;
        self.handle
            .with(move |node| {
                let now = node.now();
                node.engine.note_fetched(now, album, blobs)
            })
            .await
    }

    /// Reads pieces of a pack by one request. `None` if the pack does not give all of them whole.
    pub(super) async fn read_pieces<T: Send + 'static>(
        &self,
        pack: Arc<Pack>,
        pieces: BTreeSet<Piece>,
        take: impl FnOnce(Vec<(Piece, &[u8])>) -> T + Send + 'static,
    ) -> Result<Option<T>> {
        let range = pack.range_of(|piece| pieces.contains(piece));
        let Some(sealed) = self.store()?.get_range(&pack.name.pack_path(), range).await? else {
            return Ok(None);
        };

        Ok(blocking(move || pack.open(sealed.into(), |piece| pieces.contains(piece), take)).await)
    }

    /// Hands those of the pieces to `take` that can be had at all, and notes the others. `None` if the pack gives nothing. It
    /// fails only if the whole storage does, so that one pack does not hold up the others.
    pub(super) async fn read_intact_pieces<T: Send + 'static>(
        &self,
        pack: Arc<Pack>,
        pieces: BTreeSet<Piece>,
        take: impl FnOnce(Vec<(Piece, &[u8])>) -> T + Clone + Send + 'static,
    ) -> Result<Option<T>> {
        match self.read_pieces(pack.clone(), pieces.clone(), take.clone()).await {
            Ok(Some(taken)) => return Ok(Some(taken)),
            Ok(None) => {}
            Err(_) => crate::files::require_reachable(&self.store()?).await?,
        }

        let name = pack.name;
        let found = self.find_pack(&pack).await?;
        let is_whole = found.whole.is_some();
        let Some(file) = found.whole.or(found.damaged) else {
            self.note_missing(&pack, found.failure).await?;
            return Ok(None);
        };

        // In a folder, another program may still be writing the end of the file.
        let may_be_arriving = self.place().is_folder() && (file.len() as u64) < pack.file_bytes();

        let salvage = move || {
            let salvage = Salvage::of(&pack, file);
            let mut intact = salvage.pieces();

            let saved: BTreeSet<Piece> = intact.iter().map(|(piece, _)| *piece).collect();
            let unsaved = pack.pieces.iter().filter(|piece| !saved.contains(piece));
            let unsaved: Vec<BlobHash> = unsaved.map(|piece| piece.blob).collect();

            intact.retain(|(piece, _)| pieces.contains(piece));
            (take(intact), unsaved)
        };
        let (taken, unsaved) = blocking(salvage).await;

        if may_be_arriving {
            self.state().progress.faults.cut.insert(name, unsaved.into_iter().collect());
        } else if !is_whole || !unsaved.is_empty() {
            self.note_damaged(name, unsaved);
        }
        Ok(Some(taken))
    }

    /// Notes that a pack was found nowhere. `failure` is the error that reading it gave, if it gave one.
    async fn note_missing(&self, pack: &Pack, failure: Option<Failure>) -> Result<()> {
        // In a folder, another program may be bringing it. And an error may pass.
        if self.place().is_folder() || failure.is_some() {
            let progress = &mut self.state().progress;
            progress.faults.missing.insert(pack.name);
            progress.pack_failure = failure.or(progress.pack_failure.take());
            return Ok(());
        }

        self.marked_store().await?;
        self.note_damaged(pack.name, pack.pieces.iter().map(|piece| piece.blob));
        Ok(())
    }
}

fn fill(part: &Part, piece: &Piece, bytes: &[u8]) -> Result<(), PartError> {
    if piece.part == 0 {
        return part.set_list(bytes.as_chunks().0);
    }
    piece
        .chunks()
        .zip(bytes.chunks(store::CHUNK_BYTES))
        .try_for_each(|(index, chunk)| part.write_chunk(index, chunk).map(drop))
}

fn part_failure(error: PartError) -> Failure {
    let code = if matches!(error, PartError::DiskFull { .. }) { Code::DiskFull } else { Code::Damaged };
    Failure::new(code, error.to_string(), "see \0/storage; it is tried again")
}
