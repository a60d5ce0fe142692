//! Moves the bytes of images. A member's uploads share its uplink equally; downlinks have no limit.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{BlobHash, PublicKey};
use engine::limits::{CHUNK_BYTES, SMALL_BYTES};
use engine::wire::{Bits, Call, encode_call};
use engine::{Event, FetchId, Held, Outcome};

use super::{Caller, Crowd, Input, LATENCY_MS, Manner, STALL_MS};

/// Milliseconds between two steps of all uploads.
const STEP_MS: u64 = 50;
/// How often a fetch looks whether it is still of use.
const CHECK_MS: u64 = 5_000;

pub(super) struct Fetch {
    pub(super) from: usize,
    pub(super) to: usize,
    id: FetchId,
    blob: BlobHash,
    size: u64,
    chunks: Option<Bits>,
    started_at: u64,
    /// Bytes that are left, once the upload has begun.
    left: Option<u64>,
}

impl Crowd {
    /// The members from which one is fetching.
    pub fn sources_of(&self, at: usize) -> BTreeSet<usize> {
        self.fetches.values().filter(|fetch| fetch.to == at).map(|fetch| fetch.from).collect()
    }

    pub(super) fn fetch(
        &mut self,
        to: usize,
        peer: PublicKey,
        id: FetchId,
        blob: (BlobHash, u64),
        chunks: Option<Bits>,
    ) {
        let (album, (blob, size)) = (self.album, blob);
        let call = match &chunks {
            Some(chunks) => {
                Call::Blob { album, blob, chunks: chunks.iter().map(|chunk| (chunk, 1)).collect() }
            }
            None if size <= SMALL_BYTES => Call::Blobs { album, blobs: vec![blob] },
            None => Call::Blob { album, blob, chunks: vec![(0, size.div_ceil(CHUNK_BYTES) as u32)] },
        };
        let (number, from) = (self.number(), self.by_key[&peer]);
        self.fetches
            .insert(number, Fetch { from, to, id, blob, size, chunks, started_at: self.now, left: None });
        match self.members[to].manner {
            Manner::Full => self.end_fetch(number, Outcome::NoRoom),
            _ => self.call(to, peer, Caller::Fetch(number), encode_call(&call)),
        }
    }

    pub(super) fn begin_upload(&mut self, number: u64) {
        let Some(Fetch { from, blob, size, chunks, left, .. }) = self.fetches.get_mut(&number) else {
            return;
        };
        let source = &self.members[*from];
        let has_chunk = |chunk| source.parts.get(blob).is_some_and(|part| part.contains(chunk));
        let has_all =
            source.blobs.contains(blob) || chunks.as_ref().is_some_and(|it| it.iter().all(has_chunk));
        assert!(has_all, "member {from} was asked for what it has not offered");
        let chunk_bytes = |chunk: u32| (*size - u64::from(chunk) * CHUNK_BYTES).min(CHUNK_BYTES);
        *left = Some(chunks.as_ref().map_or(*size, |chunks| chunks.iter().map(chunk_bytes).sum()));
    }

    pub(super) fn flow(&mut self) {
        self.schedule(STEP_MS, Input::Flow);
        let mut uploads: BTreeMap<usize, u64> = BTreeMap::new();
        for fetch in self.fetches.values().filter(|fetch| fetch.left.is_some()) {
            *uploads.entry(fetch.from).or_default() += 1;
        }
        let mut ended = Vec::new();
        for (number, fetch) in &mut self.fetches {
            let waited = self.now - fetch.started_at;
            let engine = self.members[fetch.to].engine.as_ref().unwrap();
            let is_given_up = waited >= CHECK_MS
                && waited % CHECK_MS < STEP_MS
                && match fetch.chunks {
                    Some(_) => !engine.is_fetch_needed(fetch.id),
                    None => engine.has_better_source(&fetch.blob, waited / fetch.size.div_ceil(CHUNK_BYTES)),
                };
            if is_given_up || (fetch.left.is_none() && waited >= STALL_MS) {
                ended.push((*number, Outcome::Broken));
            } else if let Some(left) = &mut fetch.left {
                let source = &mut self.members[fetch.from];
                let slowness = if source.manner == Manner::Slow { 100 } else { 1 };
                let bytes = (self.uplink * STEP_MS / slowness / uploads[&fetch.from]).min(*left);
                (*left, source.uploaded) = (*left - bytes, source.uploaded + bytes);
                let outcome = if source.manner == Manner::Wrong { Outcome::Wrong } else { Outcome::Done };
                ended.extend((*left == 0).then_some((*number, outcome)));
            }
        }
        ended.into_iter().for_each(|(number, outcome)| self.end_fetch(number, outcome));
    }

    pub(super) fn end_fetch(&mut self, number: u64, outcome: Outcome) {
        let Some(Fetch { to, id: fetch, blob, size, chunks, .. }) = self.fetches.remove(&number) else {
            return;
        };
        let (member, is_done) = (&mut self.members[to], outcome == Outcome::Done);
        let event = match chunks {
            Some(chunks) => {
                let part = member.parts.entry(blob).or_default();
                part.extend(chunks.iter().filter(|_| is_done));
                member
                    .blobs
                    .extend((part.iter().count() as u64 == size.div_ceil(CHUNK_BYTES)).then_some(blob));
                let here =
                    if member.blobs.contains(&blob) { Held::Whole } else { Held::Chunks(part.clone()) };
                Event::ChunksFetched { fetch, outcome, here }
            }
            None => {
                member.blobs.extend(is_done.then_some(blob));
                Event::Fetched { fetch, outcome }
            }
        };
        let life = member.life;
        self.schedule(LATENCY_MS, Input::Event(to, life, None, event));
    }
}
