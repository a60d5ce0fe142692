//! The files of a download that are not sent as they are stored: edits, turned photos, and files that lose their place.
//!
//! A download states its length first, and may have thousands of them. So each is made once to be measured, and again when it is sent.

use axum::body::Bytes;
use crdt::id::BlobHash;
use node::ids::Hex;

use super::Download;
use crate::Gallery;
use crate::stored_files::{RangeReader, damaged_failure, find_in_album};
use cli::api::{
    Borrow, Code, ExportPurpose, Failure, FilmFacts, FinishedFile, Finishing, OriginalFile, Result, SentFilm,
};
use cli::host::run_blocking;

pub(super) struct Finished {
    finishing: Finishing,
    stored_size: u64,
    /// The hash of the finished bytes.
    pub tag: String,
    pub has_fitting_ending: bool,
}

impl Download {
    /// Makes a file, and notes its length and its CRC. `done` is the file that was measured before, and may be freed now.
    pub(super) async fn measure(
        &mut self,
        gallery: &Gallery,
        index: usize,
        finishing: Finishing,
        done: Option<Hex<BlobHash>>,
    ) -> Result<()> {
        let file = self.originals.files[index].clone();
        gallery.node.ask(Borrow { hash: file.hash, name: file.name.clone(), done }).await?;
        let FinishedFile { bytes, lacks_turn, .. } = self.make(gallery, &file, file.size, &finishing).await?;
        if lacks_turn {
            self.uncorrected.insert(index);
        }

        self.originals.files[index].size = bytes.len() as u64;
        self.crcs[index] = crc32fast::hash(&bytes).into();

        let tag = blake3::hash(&bytes).to_hex().to_string();
        let has_fitting_ending = super::ending_fits(&bytes, &file.name);
        self.finished
            .insert(file.hash, Finished { finishing, stored_size: file.size, tag, has_fitting_ending });
        Ok(())
    }

    /// The same for a video, which is not made as a whole.
    pub(super) async fn find_film(
        &mut self,
        gallery: &Gallery,
        index: usize,
        purpose: ExportPurpose,
        facts: FilmFacts,
        done: Option<Hex<BlobHash>>,
    ) -> Result<()> {
        let file = self.originals.files[index].clone();
        gallery.node.ask(Borrow { hash: file.hash, name: file.name.clone(), done }).await?;
        let stored = find_in_album(&gallery.node, self.album_of(&file), file.hash).await?;
        let path = stored.path.ok_or_else(damaged_failure)?;

        let film = run_blocking(move || SentFilm::find(path.as_ref(), purpose, &facts)).await?;
        if let Some(film) = film.map_err(|failure| with_name(&file, failure))? {
            self.originals.files[index].size = film.size();
            self.films.insert(file.hash, film.into());
        }
        Ok(())
    }

    pub(super) async fn make_again(
        &self,
        gallery: &Gallery,
        file: &OriginalFile,
        finished: &Finished,
    ) -> Result<Bytes> {
        let bytes = self.make(gallery, file, finished.stored_size, &finished.finishing).await?.bytes;

        if blake3::hash(&bytes).to_hex().as_str() != finished.tag {
            let why = format!("{} has changed during the download", file.name);
            return Err(Failure::new(Code::Damaged, why, "choose the images again"));
        }
        Ok(bytes.into())
    }

    async fn make(
        &self,
        gallery: &Gallery,
        file: &OriginalFile,
        stored_size: u64,
        finishing: &Finishing,
    ) -> Result<FinishedFile> {
        let (decoder, _permit) = gallery.pictures.wait_for_decoder().await;
        if stored_size > decoder.limits().codec.file_bytes_max {
            let why = format!("{} is larger than the album says", file.name);
            return Err(Failure::new(Code::TooLarge, why, "add it again"));
        }

        let reader = RangeReader::new(&gallery.node, self.album_of(file), file.hash, 0..stored_size);
        let stored = reader.through(&self.mask).into_bytes().await?;

        let finished = Box::pin(finishing.finish(decoder, stored, self.recipient)).await;
        finished.map_err(|failure| with_name(file, failure))
    }
}

fn with_name(file: &OriginalFile, failure: Failure) -> Failure {
    Failure { message: format!("{}: {}", file.name, failure.message), ..failure }
}
