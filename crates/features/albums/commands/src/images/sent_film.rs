//! A video as it leaves: with the turn, the date and the place that the album shows, and without what its purpose withholds.
//!
//! A video may be too long for the memory. So it is not made as a whole, but described as changes to the stored file ([`SentFilm`]).

use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

use codec::{CorrectedFilm, FilmChanges, FilmCorrections, FilmNotes, UndecodedMedia};
use crdt::fact::Image;
use crdt::note::{Field, RoughDate};
use decoder::explain::{read_failure, read_head};
use node::photos::photo::Photo;
use store::{BlobError, Blobs};
use versions::finishing::read_place;

use super::finished::{AlbumWords, Finishing, is_set_by_member};
use super::purpose::{ExportPurpose, KEEP_GPS_HINT, cannot_check};
use commands_core::prelude::*;

/// Most bytes of a film's new end that are read at a time.
const PIECE_BYTES_MAX: u64 = 1 << 20;
/// The formats into which ffmpeg writes no date.
const DATELESS: [UndecodedMedia; 2] = [UndecodedMedia::Mts, UndecodedMedia::Mpeg];

/// What the album says of a file that is not made anew.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FilmFacts {
    /// A video that loses its place keeps no other words than these.
    words: AlbumWords,
    /// It is 0 for a format that cannot state a turn.
    turn: u16,
    /// Whether the album shows such a file turned.
    lacks_turn: bool,
    /// These two are present if a member has set them.
    taken: Option<String>,
    place: Option<(f64, f64)>,
    /// The date that the file came into the album with. It may tell the zone of a new one.
    added_as: Option<String>,
    /// Whether it is a video whose copy by ffmpeg can state a date.
    is_copied_with_date: bool,
    /// Whether it is an MP4 or a MOV. Any other video is corrected only if it is copied anyway.
    is_correctable: bool,
    /// Whether it goes to a guest. The gallery sets this after it got the other facts.
    #[serde(skip)]
    is_for_outsider: bool,
}

impl FilmFacts {
    /// For a `film` in the stack of `photo`. The other arguments are as for `Finishing::of`.
    pub(crate) fn of(album: &Album, among: &[&Album], film: &Image, photo: &Image, named: &Image) -> Self {
        let kind = film.shape.as_ref().and_then(|shape| UndecodedMedia::from_mime(&shape.media));
        let is_correctable = kind.is_some_and(|kind| kind.is_film() && !kind.is_stream());
        let turn = Photo::among(among, photo.hash).turn_of(album, &film.hash);

        let corrected = |field: Field| {
            let mut files = [named.hash, photo.hash].into_iter();
            files.find(|file| is_set_by_member(among, file, field)).map(|file| Photo::among(among, file))
        };
        FilmFacts {
            words: AlbumWords::of(among, photo, named),
            turn: if is_correctable { turn } else { 0 },
            lacks_turn: turn != 0 && !is_correctable,
            taken: corrected(Field::Taken).and_then(|photo| photo.taken()).as_deref().map(RoughDate::told),
            place: corrected(Field::Place).and_then(|photo| photo.place()),
            added_as: film.taken.clone(),
            is_copied_with_date: kind.is_some_and(|kind| kind.is_stream() && !DATELESS.contains(&kind)),
            is_correctable,
            is_for_outsider: false,
        }
    }

    /// Only the turn and the date. A guest is not told the album's places.
    pub fn for_outsider(self) -> Self {
        FilmFacts { place: None, is_for_outsider: true, ..self }
    }

    pub fn is_turned(&self) -> bool {
        self.turn != 0
    }

    /// Whether a member has set a date or a place that this file cannot be given, as with a RAW.
    pub(crate) fn lacks_corrections(&self, purpose: ExportPurpose) -> bool {
        let is_exact = self.taken.as_ref().is_some_and(|taken| taken.contains('T'));
        let is_corrected =
            self.is_correctable || (self.is_copied_with_date && is_exact && !purpose.keeps_place());
        !is_corrected && (self.taken.is_some() || (self.place.is_some() && purpose.keeps_place()))
    }

    /// Whether it leaves without the album's turn, date or place, because its `finishing` does not make it anew.
    pub fn stays_uncorrected(&self, finishing: Option<&Finishing>, purpose: ExportPurpose) -> bool {
        let keeps_format = finishing.is_none_or(|finishing| finishing.only_strips);
        keeps_format && (self.lacks_turn || self.lacks_corrections(purpose))
    }

    /// Whether the stored file may not go out as it is.
    pub fn needs_work(&self, purpose: ExportPurpose) -> bool {
        let has_corrections = self.is_turned() || self.taken.is_some() || self.place.is_some();
        !purpose.keeps_place()
            || (purpose != ExportPurpose::Archive && self.is_correctable && has_corrections)
    }
}

/// A video that differs from its stored file: the start of that file with some bytes overwritten, and then a new end.
pub struct SentFilm {
    changes: FilmChanges,
    kept_len: u64,
    end: End,
    size: u64,
    tag: String,
}

enum End {
    /// The new index of an MP4, or nothing.
    Bytes(Vec<u8>),
    /// A whole new video.
    File(File),
}

impl SentFilm {
    /// `None` if the stored file goes out as it is. Fails for a file that cannot be made fit for the purpose. Blocks.
    pub fn find(stored: &Path, purpose: ExportPurpose, facts: &FilmFacts) -> Result<Option<SentFilm>> {
        if !facts.needs_work(purpose) {
            return Ok(None);
        }

        let tag = blake3::hash(format!("{purpose:?} {facts:?}").as_bytes()).to_hex()[..16].to_owned();
        let unreadable = |error: io::Error| read_failure(&error);
        let kind =
            UndecodedMedia::sniff(&read_head(stored).map_err(unreadable)?).filter(|kind| kind.is_film());
        let kind = kind.ok_or_else(|| cannot_check("the metadata of this type of file"))?;
        if kind.is_stream() {
            let copy = copy_streams(stored, kind, facts)?;
            let size = copy.metadata().map_err(unreadable)?.len();
            return Ok(Some(SentFilm {
                changes: FilmChanges::default(),
                kept_len: 0,
                end: End::File(copy),
                size,
                tag,
            }));
        }

        let film = File::open(stored).map_err(unreadable)?;
        let stored_len = film.metadata().map_err(unreadable)?.len();
        let CorrectedFilm { changes, new_end } = correct(stored, &film, purpose, facts)?;
        if changes.is_empty() && new_end.is_none() {
            return Ok(None);
        }

        let (kept_len, end) = new_end.unwrap_or((stored_len, Vec::new()));
        Ok(Some(SentFilm { changes, kept_len, size: kept_len + end.len() as u64, end: End::Bytes(end), tag }))
    }

    /// What has to be overwritten in a stored file, for a sender that cannot change its length. Only an MP4 or a MOV takes a `turn`.
    /// Blocks.
    pub fn find_changes(stored: &Path, purpose: ExportPurpose, turn: u16) -> Result<FilmChanges> {
        let facts = FilmFacts { turn, is_correctable: true, ..FilmFacts::default() };
        match SentFilm::find(stored, purpose, &facts)? {
            None => Ok(FilmChanges::default()),
            Some(film) if film.kept_len == film.size => Ok(film.changes),
            Some(_) => Err(cannot_check("the metadata of this type of file")),
        }
    }

    /// Differs between two films that are made of the same stored file.
    pub fn tag(&self) -> &str {
        &self.tag
    }

    pub fn size(&self) -> u64 {
        self.size
    }

    /// So many bytes come from the stored file, through [`SentFilm::changes`].
    pub fn kept_len(&self) -> u64 {
        self.kept_len
    }

    pub fn changes(&self) -> &FilmChanges {
        &self.changes
    }

    /// The first bytes of a range that begins behind the kept ones. It must lie within the film. Blocks.
    pub fn read_end(&self, range: std::ops::Range<u64>) -> io::Result<Vec<u8>> {
        let start = range.start - self.kept_len;
        let len = (range.end - range.start).min(PIECE_BYTES_MAX) as usize;
        match &self.end {
            End::Bytes(bytes) => Ok(bytes[start as usize..][..len].to_vec()),
            End::File(file) => {
                let mut piece = vec![0; len];
                platform::disk::read_exact_at(file, &mut piece, start)?;
                Ok(piece)
            }
        }
    }

    /// As [`Blobs::read_in_pieces`], for the bytes that are sent. All of the stored file is checked against its hash.
    pub(crate) fn read_in_pieces(
        &self,
        blobs: &Blobs,
        stored: BlobHash,
        on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        let mut position = 0;
        blobs.read_in_pieces(&stored.0, &mut |stored| {
            let mut piece = stored[..(self.kept_len - position).min(stored.len() as u64) as usize].to_vec();
            self.changes.apply_to(position, &mut piece);
            position += piece.len() as u64;
            on_piece(&piece)
        })?;

        while position < self.size {
            let piece = self.read_end(position..self.size);
            let piece = piece.map_err(|source| BlobError::Io { path: std::env::temp_dir(), source })?;
            position += piece.len() as u64;
            on_piece(&piece)?;
        }
        Ok(())
    }
}

/// A camcorder's video with only its pictures, its sound and its date.
fn copy_streams(stored: &Path, kind: UndecodedMedia, facts: &FilmFacts) -> Result<File> {
    if !video::is_installed() {
        let why = "calotype needs ffmpeg to leave the location out of a video of this type";
        return Err(Failure::new(Code::NotAnImage, why, format!("install ffmpeg; or {KEEP_GPS_HINT}")));
    }

    let copy = video::copy_streams(stored, kind, facts.taken.as_deref());
    copy.map_err(|failure| Failure { hint: KEEP_GPS_HINT.to_owned(), ..failure })
}

/// The changes to an MP4 or a MOV.
fn correct(stored: &Path, film: &File, purpose: ExportPurpose, facts: &FilmFacts) -> Result<CorrectedFilm> {
    // The old date and place can only go together with all other notes that are not listed. So a place that is to stay is written again.
    let loses_notes = !purpose.keeps_place() || facts.taken.is_some() || facts.place.is_some();
    // A guest's mask for names fits only the stored index. So a new index must have no notes that could name somebody.
    let notes = loses_notes.then(|| match facts.is_for_outsider {
        true => FilmNotes::None,
        false => purpose.notes_of(film, &facts.words),
    });
    let place =
        (loses_notes && purpose.keeps_place()).then(|| facts.place.or_else(|| read_place(film))).flatten();

    // Others get the camera's clock also in the headers, as from a camera without a zone. UTC beside it would tell the zone.
    let origin = || video::FilmOrigin::read(stored);
    let (taken, zone) = match facts.taken.clone() {
        taken if notes == Some(FilmNotes::None) => (taken.or_else(|| origin().clock_beside_utc()), None),
        Some(taken) => (Some(taken), origin().zone(facts.added_as.as_deref())),
        None => (None, None),
    };

    let corrections = FilmCorrections { turn: facts.turn, taken, zone, place };
    let corrected = corrections.find(film, notes).map_err(|error| match error.kind() {
        ErrorKind::Unsupported => {
            let why = "calotype cannot write the turn, the date or the place into this video";
            Failure::new(Code::NotAnImage, why, "\0/save --original writes it as it is")
        }
        _ => read_failure(&error),
    })?;

    match corrected.changes.unread.filter(|_| !purpose.keeps_place()) {
        Some(part) => Err(cannot_check(part)),
        None => Ok(corrected),
    }
}
