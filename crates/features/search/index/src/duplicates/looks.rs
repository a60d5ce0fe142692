//! Has decoders read the pictures for the second look, and remembers in the index what it found.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::sync::Arc;

use crdt::id::BlobHash;
use decoder::explain::ExplainedError as _;
use decoder::{DecodeError, Series};
use find::duplicates::{Likeness, Look, Turn};
use messages::Failure;

use super::Doubt;
use crate::index;
use node::common::blocking;
use node::run::Handle;

/// How many decoded pictures stay in memory.
const LOOKS_KEPT: usize = 8;
/// Part of each key. A change of the second look needs a new one, or its old findings would stand.
const KEY_CONTEXT: &str = "calotype second look 2";

/// `None` for different pictures.
type Finding = Option<Likeness>;

pub(super) struct Looks {
    handle: Handle,
    decoders: Arc<Series>,
    /// The last used first.
    kept: VecDeque<(BlobHash, Option<Arc<Look>>)>,
}

impl Looks {
    pub(super) fn new(handle: &Handle, decoders: Arc<Series>) -> Self {
        Self { handle: handle.clone(), decoders, kept: VecDeque::new() }
    }

    /// `turn` makes the first lie like the second. Fails if no decoder starts.
    pub(super) async fn compare(
        &mut self,
        blobs: [BlobHash; 2],
        turn: Turn,
    ) -> Result<Result<Finding, Doubt>, Failure> {
        let key = blake3::derive_key(KEY_CONTEXT, blobs.map(|blob| blob.0).as_flattened());
        let index = index::of(&self.handle);
        let known = blocking(move || index.pairs.get(&[key], |_, bytes| from_bytes(bytes)).pop()).await;
        if let Some(finding) = known.flatten() {
            return Ok(Ok(finding));
        }
        if !blobs.iter().all(|blob| self.handle.blobs.has(&blob.0)) {
            return Ok(Err(Doubt::Absent));
        }
        let (Some(one), Some(other)) = (self.of(blobs[0]).await?, self.of(blobs[1]).await?) else {
            return Ok(Err(Doubt::Unread));
        };
        let handle = self.handle.clone();
        let compare = move || {
            let finding = one.compare(turn, &other);
            // People look for duplicates when the disk is full.
            let _ = index::of(&handle).pairs.put(&[(key, to_bytes(finding))], &handle.blobs);
            finding
        };
        Ok(Ok(blocking(compare).await))
    }

    /// `None` if the blob is not here, or cannot be decoded as a whole.
    pub(super) async fn of(&mut self, blob: BlobHash) -> Result<Option<Arc<Look>>, Failure> {
        let look = match self.kept.iter().position(|it| it.0 == blob).and_then(|at| self.kept.remove(at)) {
            Some((_, look)) => look,
            None => self.decode(blob).await?.map(Arc::new),
        };
        self.kept.push_front((blob, look.clone()));
        self.kept.truncate(LOOKS_KEPT);
        Ok(look)
    }

    async fn decode(&self, blob: BlobHash) -> Result<Option<Look>, Failure> {
        let blobs = self.handle.blobs.clone();
        if blobs.size(&blob.0) > Some(self.handle.decoder.limits().codec.file_bytes_max) {
            return Ok(None);
        }
        let Ok(bytes) = blocking(move || blobs.read(&blob.0)).await else { return Ok(None) };
        match self.decoders.decode(&bytes).await {
            // Two documents may have the same first page.
            Ok(picture) if !picture.decoded.probe.frames_ignored => {
                Ok(blocking(move || index::from_samples(&picture, Look::of)).await)
            }
            Err(error @ DecodeError::NotStarted(_)) => Err(error.failure()),
            _ => Ok(None),
        }
    }
}

fn to_bytes(finding: Finding) -> Vec<u8> {
    let byte = |order: Ordering| (order as i8 + 1) as u8;
    finding.map_or(vec![0], |it| vec![it.detail.map_or(u8::MAX, byte), it.is_toned.into(), byte(it.colour)])
}

fn from_bytes(bytes: &[u8]) -> Option<Finding> {
    let order = |byte: u8| (byte <= 2).then(|| byte.cmp(&1));
    match *bytes {
        [0] => Some(None),
        [detail, toned, colour] => {
            Some(Some(Likeness { detail: order(detail), is_toned: toned != 0, colour: order(colour)? }))
        }
        _ => None,
    }
}
