//! Names the files of an export that may tell where they were taken.
//!
//! It asks the code that removes locations, so the two cannot disagree. A file goes unnamed only if that code has read all of it and
//! has found nothing to remove.

use std::fs::File;
use std::io::{self, Cursor, Read, Seek, SeekFrom};
use std::sync::mpsc;

use codec::{FilmOutline, UndecodedMedia};
use store::Blobs;

use super::writing::shown::FinishedWriter;
use super::writing::{ImageToWrite, ImageWriter, WriteOutcome};
use commands_core::prelude::*;

/// Warns of locations in files which are made to be passed on.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlaceWarning {
    /// The names of the written files that have a location, or a part that cannot be checked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub with_location: Vec<String>,
}

impl PlaceWarning {
    pub fn text(&self) -> Option<String> {
        if self.with_location.is_empty() {
            return None;
        }

        let count = self.with_location.len() as u64;
        let files = human::count(count, "file may tell where it was", "files may tell where they were");
        let names = human::list_names(&self.with_location, 5);
        Some(format!("{files} taken: {names}; --strip-gps exports without locations"))
    }
}

/// Checks each file as it is written. Afterwards a file that was fetched only for the export may be gone again.
pub(super) struct CheckingWriter<W> {
    writer: W,
    files_with_place: mpsc::Sender<String>,
}

impl<W> CheckingWriter<W> {
    /// The receiver gets the names for a [`PlaceWarning`].
    pub(crate) fn around(writer: W) -> (Self, mpsc::Receiver<String>) {
        let (files_with_place, receiver) = mpsc::channel();
        (CheckingWriter { writer, files_with_place }, receiver)
    }

    fn check(&self, image: &ImageToWrite, outcome: &WriteOutcome, file: Option<impl Read + Seek>) {
        let is_there = matches!(outcome, WriteOutcome::Written | WriteOutcome::AlreadyThere);

        if is_there && !file.is_some_and(|file| is_without_place(file).unwrap_or(false)) {
            // This fails only if nobody waits for the reply any more.
            let _ = self.files_with_place.send(image.file.name.clone());
        }
    }
}

impl<W: ImageWriter> ImageWriter for CheckingWriter<W> {
    const IS_ARCHIVE: bool = W::IS_ARCHIVE;

    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let outcomes = self.writer.write_group(blobs, images)?;

        for (image, outcome) in images.iter().zip(&outcomes) {
            let file = blobs.path(&image.hash.0).and_then(|path| File::open(path).ok());
            self.check(image, outcome, file);
        }
        Ok(outcomes)
    }

    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>> {
        self.writer.write_sidecars(blobs, images)
    }

    fn finish(self, was_stopped: bool) -> Result<()> {
        self.writer.finish(was_stopped)
    }
}

impl<W: FinishedWriter> FinishedWriter for CheckingWriter<W> {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        let outcome = self.writer.write_finished(image, bytes)?;

        self.check(image, &outcome, Some(Cursor::new(bytes)));
        Ok(outcome)
    }
}

fn is_without_place(mut file: impl Read + Seek) -> io::Result<bool> {
    let limits = codec::Limits::default();
    let has_nothing_to_strip = |bytes: &[u8]| {
        let stripped = codec::strip_location(bytes, &limits);
        stripped.is_ok_and(|stripped| stripped.bytes.is_none() && stripped.unread.is_empty())
    };

    let mut bytes = Vec::new();
    file.by_ref().take(codec::HEAD_BYTES).read_to_end(&mut bytes)?;
    let size = file.seek(SeekFrom::End(0))?;
    file.rewind()?;

    // A film may be too long for the memory.
    if UndecodedMedia::sniff(&bytes).is_some_and(UndecodedMedia::is_film) {
        let outline = FilmOutline::read(file, size)?;
        return Ok(outline.unread().next().is_none() && has_nothing_to_strip(outline.bytes()));
    }
    if size > limits.file_bytes_max {
        return Ok(false);
    }

    bytes.clear();
    file.read_to_end(&mut bytes)?;
    Ok(has_nothing_to_strip(&bytes))
}
