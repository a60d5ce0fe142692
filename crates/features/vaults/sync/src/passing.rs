//! Sends a vault the files that are not on this computer, from the album's other vaults. They pass through memory a pack at a
//! time and never touch the disk, so a library that has outgrown the computer can get a second copy.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::HasVaults as _;
use crdt::id::BlobHash;
use rand::rngs::OsRng;
use vault_format::{AlbumFile, Pack, Piece, Survey};

use crate::rescuing::PackFaults;
use crate::{Result, Vault};

/// The album's other vaults and those of its archives that can be read, as they are at one moment.
pub(super) struct Sources(Vec<Source>);

struct Source {
    vault: Arc<Vault>,
    survey: Arc<Survey>,
    faults: PackFaults,
}

/// Changes when the sources may give other files: the address of each survey, and the faults.
pub(super) type SourcesMark = Vec<(usize, PackFaults)>;

/// Pieces of one pack of another vault, which become one pack of this vault.
pub(super) struct Passage {
    from: Arc<Vault>,
    pack: Arc<Pack>,
    pieces: BTreeSet<Piece>,
}

impl Passage {
    pub(crate) fn bytes(&self) -> u64 {
        self.pieces.iter().map(|piece| piece.bytes() as u64).sum()
    }
}

impl Source {
    fn locate(&self, blob: BlobHash) -> Option<Vec<(Piece, Arc<Pack>)>> {
        self.survey.locate(blob, &|pack| self.faults.allows(pack, &blob))
    }
}

impl Sources {
    pub(crate) fn have(&self, blob: BlobHash) -> bool {
        self.0.iter().any(|source| source.locate(blob).is_some())
    }

    pub(crate) fn mark(&self) -> SourcesMark {
        self.0.iter().map(|source| (Arc::as_ptr(&source.survey).addr(), source.faults.clone())).collect()
    }

    /// Plans the pieces of these files that `target` lacks.
    pub(crate) fn plan(&self, files: &[AlbumFile], target: &Survey) -> Vec<Passage> {
        let mut passages = BTreeMap::new();

        for file in files {
            let found = self.0.iter().find_map(|source| Some((source, source.locate(file.blob)?)));
            let Some((source, pieces)) = found else { continue };

            // An album may state any size.
            let size = pieces.first().map_or(file.size, |(piece, _)| piece.size);
            let lacking: BTreeSet<Piece> = target.lacking(file.blob, size).collect();

            for (piece, pack) in pieces.into_iter().filter(|(piece, _)| lacking.contains(piece)) {
                let key = (source.vault.id, pack.name);
                let begin = || Passage { from: source.vault.clone(), pack, pieces: BTreeSet::new() };
                passages.entry(key).or_insert_with(begin).pieces.insert(piece);
            }
        }
        passages.into_values().collect()
    }
}

impl Vault {
    /// It locks the states of the other vaults, so the caller must not hold that of this one.
    pub(super) fn sources(&self) -> Sources {
        let mut sources = Vec::new();

        let others = self.handle.vaults().of(self.album).into_iter().filter(|vault| vault.id != self.id);
        for vault in others.chain(self.vaults_of_archives()) {
            let state = vault.state();
            if !state.progress.is_away && state.progress.fetch_failure.is_none() {
                sources.push(Source {
                    vault: vault.clone(),
                    survey: state.survey.clone(),
                    faults: state.progress.faults.clone(),
                });
            }
        }
        Sources(sources)
    }

    /// A failure to read is noted at the other vault, which is no source for these pieces until its next visit.
    pub(super) async fn pass_pack(&self, passage: Passage) -> Result<u64> {
        let bytes = passage.bytes();
        let Passage { from, pack, pieces } = passage;
        let faults_before = from.pack_faults();

        let seal = |pieces: Vec<(Piece, &[u8])>| {
            let plain: BTreeMap<Piece, &[u8]> = pieces.into_iter().collect();
            let read =
                |piece: &Piece, to: &mut Vec<u8>| plain.get(piece).map(|bytes| to.extend_from_slice(bytes));
            Pack::seal(plain.keys().copied().collect(), read, &mut OsRng)
        };
        let sealed = from.read_intact_pieces(pack, pieces, seal).await;

        if let Err(failure) = &sealed {
            from.state().progress.fetch_failure = Some(failure.clone());
        }
        if sealed.is_err() || faults_before != from.pack_faults() {
            from.offer().await?;
        }
        if let Ok(Some(Some((pack, file)))) = sealed {
            self.put_pack(pack, file).await?;
        }

        let left = &mut self.state().progress.to_send_bytes;
        *left = left.saturating_sub(bytes);
        Ok(bytes)
    }
}
