//! The *finished file* of a picture, which `save`, `open`, `export --shown` and the gallery's Download give. It is upright, and has
//! the date, the place, the caption and the tags that the album shows. An edit has the resolution of its original and no second
//! picture. An original that is neither edited, turned nor corrected is not finished: it stays byte for byte.
//!
//! A JPEG keeps its pixels, and is turned by its orientation tag. Few programs obey that tag in other formats, so those are written
//! anew. So is the edit of a scan, which albums keep as a WebP: print shops take a PNG. If the user asks for JPEGs
//! ([`JpegWish`]), every other picture is written anew too, and so is a JPEG that is too large. If the user asks for files without
//! places, the place is removed last. A video may be too long for the memory, so it has its own way (`sent_film.rs`).
//!
//! A covered picture names nobody, since any of its names may be that of the hidden person.
//!
//! A picture for others ([`ExportPurpose`]) is always written anew, with only the metadata that [`ForOthers`] lists.

use std::path::Path;

use codec::{Media, Metadata, UndecodedMedia};
use crdt::fact::{Image, Shape};
use crdt::note::{Field, RoughDate, Source};
use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use metadata::rewrite::{turned_jpeg, with_album_words, without_people};
use metadata::{Credits, Sphere};
use node::images::album_words::noted_credits;
use node::photos::photo::Photo;
use versions::finishing::{ForOthers, LastTouches, Origin, Resolution, SourceFacts, has_cut, media_for};

use super::purpose::{ExportPurpose, KEEP_GPS_HINT};
use super::turning::{shrunk, turned};
use commands_core::common::transfers;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// The JPEG quality of a picture for others, unless the user has chosen one.
const QUALITY_FOR_OTHERS: u8 = 85;

/// What has to be done with a stored file. It gives the same bytes each time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Finishing {
    turn: u16,
    /// For an edit, the hash of the file that it goes back to.
    original: Option<Hex<BlobHash>>,
    /// The media type of the finished file.
    media: String,
    changes_format: bool,
    dots_per_inch: Option<u16>,
    /// The date that the album shows, with its zone if a sidecar has stated one.
    #[serde(default)]
    taken: Option<String>,
    /// The place that the album shows. Before [`Finishing::prepare`] it is only one that a member has set.
    #[serde(default)]
    place: Option<(f64, f64)>,
    /// Whether the original may state a place that its edit lacks.
    #[serde(skip)]
    loses_place: bool,
    /// Present if the picture has to be written anew to fulfil this wish.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    conversion: Option<JpegWish>,
    purpose: ExportPurpose,
    /// `None` if the file keeps the words that it has.
    words: Option<AlbumWords>,
    /// Whether a box hides a part of the picture.
    is_covered: bool,
    /// Whether an edit leaves a part of the photo out.
    is_cut: bool,
    /// Those of its original. Before [`Finishing::prepare`] they are only those of a sidecar.
    credits: Credits,
    /// The member whom a picture for others names as its creator, if nobody else is named.
    pub(super) added_by: Option<String>,
    /// Whether the picture is an edit that may well lack the credits of its original.
    #[serde(skip)]
    loses_credits: bool,
    /// Whether the picture and its format stay as they are stored, and only metadata is removed.
    pub(super) only_strips: bool,
}

/// What the album says of a photo.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AlbumWords {
    pub(super) caption: Option<String>,
    pub(super) tags: Vec<String>,
}

impl AlbumWords {
    pub(super) fn of(among: &[&Album], photo: &Image, named: &Image) -> AlbumWords {
        let [named, photo] = [named, photo].map(|image| Photo::among(among, image.hash));
        let caption = named.noted(Field::Caption).or_else(|| photo.noted(Field::Caption));
        let tags: BTreeSet<&str> = named.tags().into_iter().chain(photo.tags()).collect();
        AlbumWords {
            caption: caption.map(str::to_owned),
            tags: tags.into_iter().map(str::to_owned).collect(),
        }
    }
}

/// What the user wants of finished files.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct FileWishes {
    pub purpose: ExportPurpose,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jpeg: Option<JpegWish>,
    /// Whether a picture for others names the member who added it, if its file names no creator.
    pub credits: bool,
}

/// The wish that all pictures go out as JPEGs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct JpegWish {
    /// The most pixels that the long side may have. A smaller picture is not enlarged.
    pub long_side: Option<u32>,
    /// From 1 to 100. With it, a picture that is a JPEG already is written anew too.
    #[serde(default)]
    pub quality: Option<u8>,
}

impl JpegWish {
    pub(crate) fn is_met_by(self, picture: &Image) -> bool {
        let fits = |shape: &Shape| self.long_side.is_none_or(|side| shape.width.max(shape.height) <= side);
        self.quality.is_none()
            && media_of(picture) == Some(Media::Jpeg)
            && picture.shape.as_ref().is_some_and(fits)
    }
}

/// Who gets a finished file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileRecipient {
    Member,
    /// A guest or a visitor. They are not told the album's places, so no place is added to their file.
    Outsider,
}

pub struct FinishedFile {
    pub bytes: Vec<u8>,
    /// Whether it is a clip that the album shows turned.
    pub lacks_turn: bool,
    /// Whether it has only the first of several frames or pages.
    pub lacks_frames: bool,
}

fn media_of(image: &Image) -> Option<Media> {
    Media::from_mime(&image.shape.as_ref()?.media)
}

/// Whether somebody has set a photo's date or place. What an import has found in a sidecar mostly repeats the file.
pub(super) fn is_set_by_member(among: &[&Album], photo: &BlobHash, field: Field) -> bool {
    among.iter().any(|album| {
        album.noted(photo, field).is_some_and(|value| album.source(photo, field, value) == Source::Member)
    })
}

fn media_after_turn(stored: Media) -> Option<Media> {
    match stored {
        Media::Gif => None,
        Media::Webp => Some(Media::Webp),
        Media::Png | Media::Tiff | Media::Bmp => Some(Media::Png),
        _ => Some(Media::Jpeg),
    }
}

impl Finishing {
    /// For a picture in the stack of `photo`. It gets the date and the place of `named`, which is one of the two. `None` if the stored
    /// file goes out as it is. The turn is the one that the photo has `among` some albums.
    ///
    /// Fails for a file that cannot be made fit for its purpose.
    pub(crate) fn of(
        album: &Album,
        among: &[&Album],
        picture: &Image,
        photo: &Image,
        named: &Image,
        wishes: FileWishes,
    ) -> Result<Option<Self>> {
        let purpose = wishes.purpose;
        if purpose == ExportPurpose::Archive {
            return Ok(None);
        }
        if let Some(finishing) = Self::of_picture(album, among, picture, photo, named, wishes, None) {
            return Ok(Some(finishing));
        }

        let kind = picture.shape.as_ref().and_then(|shape| UndecodedMedia::from_mime(&shape.media));
        if kind.is_some_and(UndecodedMedia::is_film) {
            return Ok(None);
        }
        if purpose.is_for_others() {
            return Err(no_jpeg());
        }
        if purpose.keeps_place() {
            return Ok(None);
        }

        let shape =
            picture.shape.as_ref().filter(|_| picture.size <= codec::Limits::default().file_bytes_max);
        let Some(shape) = shape else {
            let why = "calotype cannot remove the location from a file of this size or type";
            return Err(Failure::new(Code::TooLarge, why, KEEP_GPS_HINT));
        };
        Ok(Some(Finishing {
            turn: album.turn(&picture.hash),
            media: shape.media.clone(),
            words: Some(AlbumWords::of(among, photo, named)),
            only_strips: true,
            ..Self::unchanged(purpose)
        }))
    }

    fn unchanged(purpose: ExportPurpose) -> Self {
        Finishing {
            turn: 0,
            original: None,
            media: String::new(),
            changes_format: false,
            dots_per_inch: None,
            taken: None,
            place: None,
            loses_place: false,
            conversion: None,
            purpose,
            words: None,
            is_covered: false,
            is_cut: false,
            credits: Credits::default(),
            added_by: None,
            loses_credits: false,
            only_strips: false,
        }
    }

    /// As [`Finishing::of`], for the user's own picture in the format that a typed name promises.
    pub(crate) fn in_format(
        album: &Album,
        picture: &Image,
        photo: &Image,
        named: &Image,
        format: Media,
    ) -> Result<Option<Self>> {
        let wishes = FileWishes { purpose: ExportPurpose::OWN_PICTURE, jpeg: None, credits: false };
        // A file that was misnamed from the start stays as it is under such a name.
        let is_own_format =
            media_of(picture) == Some(format) || media_for(Path::new(&picture.name)).ok() == Some(format);
        let new_format = (picture.shape.is_some() && !is_own_format).then_some(format);

        let Some(finishing) = Self::of_picture(album, &[album], picture, photo, named, wishes, new_format)
        else {
            let why = format!("{} cannot be saved as a .{} file", clean(&named.name), format.extension());
            let refusal =
                Failure::new(Code::NotAnImage, why, "keep its ending, or give a folder as the path");
            return if new_format.is_some() { Err(refusal) } else { Ok(None) };
        };

        let changes_format = Some(format) != media_of(picture);
        // An animation is converted too, and gives its first frame.
        let conversion = new_format.map(|_| JpegWish::default());
        Ok(Some(Finishing { media: format.mime().to_owned(), changes_format, conversion, ..finishing }))
    }

    /// `None` if the picture needs no work, or none can be done on it.
    fn of_picture(
        album: &Album,
        among: &[&Album],
        picture: &Image,
        photo: &Image,
        named: &Image,
        FileWishes { purpose, jpeg, .. }: FileWishes,
        new_format: Option<Media>,
    ) -> Option<Self> {
        let turn = Photo::among(among, photo.hash).turn_of(album, &picture.hash);
        let conversion = match purpose.is_for_others() {
            true => {
                let wish = jpeg.unwrap_or_default();
                Some(JpegWish { quality: wish.quality.or(Some(QUALITY_FOR_OTHERS)), ..wish })
            }
            false => jpeg.filter(|wish| !wish.is_met_by(picture)),
        };

        // A HEIC or a TIFF is converted for a corrected date or place. A RAW would lose too much, and a GIF or a BMP states neither.
        let is_corrected = |file: &BlobHash| {
            let photo = Photo::among(among, *file);
            photo.corrected_date().is_some() || photo.place().is_some()
        };
        let is_writable = matches!(media_of(picture), Some(Media::Jpeg | Media::Png | Media::Webp));
        // A file that loses its place is no exact copy, so it also gets a date that only its name or a sidecar has told.
        let taken = named.taken.as_deref().or(photo.taken.as_deref());
        let lacks_date = !purpose.keeps_place()
            && taken.is_some_and(|taken| album.source(&photo.hash, Field::Taken, taken) != Source::File);
        let is_convertible = matches!(media_of(picture), Some(Media::Heic | Media::Tiff));
        let credits = noted_credits(album, &photo.hash);
        let has_sidecar_credits = credits != Credits::default();
        let needs_corrections = (is_writable
            && (lacks_date || has_sidecar_credits || is_corrected(&named.hash) || is_corrected(&photo.hash)))
            || (is_convertible
                && [Field::Taken, Field::Place]
                    .into_iter()
                    .any(|field| is_set_by_member(among, &photo.hash, field)));

        let is_converted = conversion.is_some() || new_format.is_some();
        if turn == 0 && picture.version.is_none() && !is_converted && !needs_corrections {
            return None;
        }

        // A zone tells roughly where a photo was taken, so others do not get it.
        let with_zone = taken.and_then(|taken| album.with_noted_zone(&photo.hash, taken));
        let taken = with_zone.filter(|_| !purpose.is_for_others()).or(taken).map(RoughDate::told);
        let place = [named, photo].into_iter().find_map(|image| Photo::among(among, image.hash).place());

        let is_covered = picture.version.is_some() && Edits::of(album).hides(picture.hash);
        let mut words = AlbumWords::of(among, photo, named);
        words.tags.retain(|tag| !(is_covered && among.iter().any(|album| album.people().is_name(tag))));

        // A clip cannot be turned, so it can only gain a date and a place, or lose its names.
        let is_clip = picture
            .version
            .as_ref()
            .is_some_and(|version| versions::clip::is_clip_engine(&version.pixel_engine));
        if is_clip && taken.is_none() && place.is_none() && !is_converted && !is_covered {
            return None;
        }

        // Whoever picks the RAW beneath a photo wants the RAW.
        let is_raw_of_pair = node::stacks::is_raw(picture) && picture.hash != photo.hash;
        if is_raw_of_pair || picture.size > codec::Limits::default().file_bytes_max {
            return None;
        }

        let stored = media_of(picture)?;
        let media = match stored {
            _ if conversion.is_some() => Media::Jpeg,
            Media::Webp if !is_clip && media_of(photo) != Some(Media::Webp) => Media::Png,
            _ => new_format.or(media_after_turn(stored))?,
        };
        let original = picture.version.as_ref().map(|_| Hex(photo.hash));
        let loses_exif = media_of(photo) == Some(Media::Tiff) || node::stacks::is_raw(photo);
        Some(Finishing {
            turn,
            original,
            media: media.mime().to_owned(),
            changes_format: media != stored,
            taken,
            place,
            loses_place: loses_exif && purpose.keeps_place(),
            credits,
            loses_credits: picture
                .version
                .as_ref()
                .is_some_and(|it| loses_exif || it.pixel_engine == lab_client::ALGORITHM_ENGINE),
            conversion,
            words: Some(words),
            is_covered,
            is_cut: picture.version.as_ref().is_some_and(|version| has_cut(&version.recipe)),
            ..Self::unchanged(purpose)
        })
    }

    /// The format in which a published link gives a picture that the album shows turned. `None` if it gives the stored file.
    pub fn turned_media(picture: &Image) -> Option<Media> {
        let limits = codec::Limits::default();
        let shape = picture.shape.as_ref()?;
        let stored = media_of(picture)?;

        // A link has one file for each photo, and the JPEG inside a RAW is no substitute for the RAW.
        if node::stacks::is_raw(picture) || picture.size > limits.file_bytes_max {
            return None;
        }

        let can_be_decoded = u64::from(shape.width) * u64::from(shape.height) <= limits.pixels_max;
        media_after_turn(stored).filter(|_| can_be_decoded || stored == Media::Jpeg)
    }

    /// Only turns this file, into the format that [`Finishing::turned_media`] names.
    pub fn turning(file: &[u8], turn: u16) -> Option<Self> {
        let stored = Media::sniff(file).ok()?;
        let media = media_after_turn(stored)?;

        Some(Finishing {
            turn,
            media: media.mime().to_owned(),
            changes_format: media != stored,
            dots_per_inch: dots_per_inch(Resolution::read(std::io::Cursor::new(file))),
            ..Self::unchanged(ExportPurpose::OWN_PICTURE)
        })
    }

    fn media(&self) -> Media {
        Media::from_mime(&self.media).unwrap_or(Media::Png)
    }

    /// The name of `named`, with an ending that fits the finished file of `picture`.
    pub(crate) fn file_name(finishing: Option<&Self>, picture: &Image, named: &Image) -> String {
        let finishing = finishing.filter(|finishing| !finishing.only_strips);

        // A name may lie: Apple's exports have JPEGs that end in `.DNG`. RAW files have too many endings to be judged so.
        let ending = named.name.rsplit_once('.').map_or(String::new(), |(_, ending)| ending.to_lowercase());
        let fits_name = |media: Media| match media {
            Media::Jpeg => ["jpg", "jpeg"].contains(&&ending[..]),
            Media::Png | Media::Webp => ending == media.extension(),
            _ => Some(media) == media_of(named),
        };

        match finishing.map(Self::media).or_else(|| media_of(picture)) {
            Some(media) if !fits_name(media) => {
                let stem = named
                    .name
                    .rsplit_once('.')
                    .filter(|(stem, ending)| !stem.is_empty() && ending.len() <= 5);
                format!("{}.{}", stem.map_or(named.name.as_str(), |(stem, _)| stem), media.extension())
            }
            _ => named.name.clone(),
        }
    }

    /// Fetches the stored file, and looks up the resolution, the place and the credits. Errors: `not_found` if the file does not come.
    pub async fn prepare(
        &mut self,
        node: &Handle,
        file: BlobHash,
        name: &str,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        transfers::require(node, file, name, progress_sender).await?;

        let original = self.original.map_or(file, |hash| hash.0);
        let needs_original = self.loses_place && self.place.is_none();
        let files = SourceFiles { picture: file, original, needs_original };
        let facts = find_source_facts(node, files, name, progress_sender).await?;

        self.dots_per_inch = dots_per_inch(facts.resolution);
        self.place = self.place.or(facts.place);

        if file != original {
            let of_original = self.read_credits(node, original, name, progress_sender).await?;
            self.credits = std::mem::take(&mut self.credits).or(of_original);
        }
        Ok(())
    }

    /// The credits of an edit's original. It is fetched only if a picture for others could otherwise name the wrong creator.
    async fn read_credits(
        &self,
        node: &Handle,
        original: BlobHash,
        name: &str,
        progress_sender: &ProgressSender,
    ) -> Result<Credits> {
        let blobs = node.blobs.clone();
        if !(self.loses_credits && self.purpose.is_for_others()) {
            let open = move || blobs.path(&original.0).and_then(|path| std::fs::File::open(path).ok());
            return Ok(blocking(move || open().map(Credits::read).unwrap_or_default()).await);
        }

        transfers::require(node, original, name, progress_sender).await?;
        let credits = blocking(move || blobs.read(&original.0).map(|bytes| Credits::of_bytes(&bytes))).await;
        transfers::end_use(node, vec![original]);
        credits.map_err(|error| error.failure())
    }

    /// Errors: those of the decoder, if the picture has to be written anew. `not_an_image` if a place cannot be removed.
    pub async fn finish(
        &self,
        decoder: &Decoder,
        bytes: Vec<u8>,
        recipient: FileRecipient,
    ) -> Result<FinishedFile> {
        let file = match (self.only_strips, self.purpose) {
            (true, _) => {
                let bytes = self.with_words(bytes, recipient);
                FinishedFile { bytes, lacks_turn: self.turn != 0, lacks_frames: false }
            }
            (false, ExportPurpose::ForOthers { .. }) => return self.finish_for_others(decoder, bytes).await,
            (false, _) => self.finish_picture(decoder, bytes, recipient).await?,
        };

        let purpose = self.purpose;
        let bytes = blocking(move || purpose.fit(file.bytes)).await?;
        Ok(FinishedFile { bytes, ..file })
    }

    /// Replaces the words that the file came with. An outsider is not told the album's tags, and gets no words.
    fn with_words(&self, file: Vec<u8>, recipient: FileRecipient) -> Vec<u8> {
        let Some(AlbumWords { caption, tags }) = &self.words else { return file };
        let file = if self.is_covered { without_people(file) } else { file };
        let changed = match recipient {
            FileRecipient::Member => with_album_words(&file, caption.as_deref(), tags),
            FileRecipient::Outsider => with_album_words(&file, None, &[]),
        };
        changed.unwrap_or(file)
    }

    async fn finish_for_others(&self, decoder: &Decoder, bytes: Vec<u8>) -> Result<FinishedFile> {
        let origin =
            Origin { taken: self.taken.clone(), place: self.place.filter(|_| self.purpose.keeps_place()) };
        let caption = self.words.as_ref().and_then(|words| words.caption.clone());
        let guessed = Credits::new(&self.added_by, None);
        let credits = self.credits.clone().or(Credits::of_bytes(&bytes)).or(guessed);
        let may_be_sphere = self.turn == 0 && !self.is_cut;

        let listed = move |own: &Metadata, size: (u32, u32)| {
            let packet = own.xmp.as_deref().filter(|_| may_be_sphere);
            let sphere = packet.and_then(|packet| Sphere::of_copy(packet, size));
            let said = ForOthers { origin, caption, credits, sphere };
            Metadata { icc: own.icc.clone(), exif: said.to_exif(), xmp: said.to_xmp(), iptc: said.to_iptc() }
        };
        let (bytes, lacks_frames) = self.write_anew(decoder, &bytes, listed).await?;

        let touches =
            LastTouches { resolution: self.dots_per_inch.map(Resolution), ..LastTouches::default() };
        Ok(FinishedFile { bytes: touches.give_to(bytes), lacks_turn: false, lacks_frames })
    }

    async fn finish_picture(
        &self,
        decoder: &Decoder,
        mut bytes: Vec<u8>,
        recipient: FileRecipient,
    ) -> Result<FinishedFile> {
        let (mut lacks_turn, mut lacks_frames) = (false, false);
        let own_metadata = |own: &Metadata, _size: (u32, u32)| own.without_face_boxes();

        // A conversion loses what only the old format can hold.
        let credits = self.credits.clone().or(Credits::of_bytes(&bytes));

        if self.original.is_some() {
            bytes = LastTouches { wipes_second_pictures: true, ..LastTouches::default() }.give_to(bytes);
        }

        if self.conversion.is_some() {
            (bytes, lacks_frames) = self.write_anew(decoder, &bytes, own_metadata).await?;
        } else if self.turn != 0 || self.changes_format {
            if let Some(jpeg) = turned_jpeg(&bytes, self.turn).filter(|_| !self.changes_format) {
                bytes = jpeg;
            } else if !is_clip(decoder, &bytes).await? {
                (bytes, lacks_frames) = self.write_anew(decoder, &bytes, own_metadata).await?;
            } else if self.original.is_some() {
                lacks_turn = self.turn != 0;
            } else {
                // An original that cannot be turned is untouched.
                return Ok(FinishedFile { bytes, lacks_turn: self.turn != 0, lacks_frames });
            }
        }

        let place = self.place.filter(|_| recipient == FileRecipient::Member && self.purpose.keeps_place());
        let touches = LastTouches {
            resolution: self.dots_per_inch.map(Resolution),
            origin: Origin { taken: self.taken.clone(), place },
            credits: if recipient == FileRecipient::Member { credits } else { Credits::default() },
            wipes_second_pictures: false,
        };
        let bytes = touches.give_to(bytes);
        Ok(FinishedFile { bytes: self.with_words(bytes, recipient), lacks_turn, lacks_frames })
    }

    /// `new_metadata` makes the metadata of the new file from that of the old one, and from its width and height. Also returns whether frames were left out.
    async fn write_anew(
        &self,
        decoder: &Decoder,
        bytes: &[u8],
        new_metadata: impl FnOnce(&Metadata, (u32, u32)) -> Metadata + Send + 'static,
    ) -> Result<(Vec<u8>, bool)> {
        let picture = decoder.decode(bytes).await.map_err(|error| error.failure())?;
        let (media, turn) = (self.media(), self.turn);
        let JpegWish { long_side, quality } = self.conversion.unwrap_or_default();

        blocking(move || {
            // The whole of it moves here, with the memory that is reserved for it.
            let picture = picture;
            let small = shrunk(&picture.decoded.raster, long_side)?;
            let raster = turned(&small, turn)?;
            let metadata = new_metadata(&picture.decoded.metadata, (raster.width, raster.height));
            let encoded = match quality {
                Some(quality) => codec::encode_jpeg_file(&raster, &metadata, quality),
                None => codec::encode_file(media, &raster, &metadata).map(|file| file.bytes),
            };
            Ok((encoded.map_err(|error| error.failure())?, picture.decoded.probe.frames_ignored))
        })
        .await
    }
}

/// The refusal of a picture that cannot be decoded, for whoever has asked for JPEGs.
pub(super) fn no_jpeg() -> Failure {
    let why = "calotype cannot make a JPEG of this type of file";
    Failure::new(Code::NotAnImage, why, "\0/save writes it as it is")
}

async fn is_clip(decoder: &Decoder, bytes: &[u8]) -> Result<bool> {
    let clip = versions::clip::open(decoder, bytes, async || std::future::pending::<()>().await).await;
    Ok(clip.map_err(|error| error.failure())?.is_some())
}

fn dots_per_inch(resolution: Option<Resolution>) -> Option<u16> {
    resolution.filter(|resolution| !resolution.is_default()).map(|resolution| resolution.0)
}

/// A picture that is on this computer, and the file that it goes back to.
pub struct SourceFiles {
    pub picture: BlobHash,
    pub original: BlobHash,
    /// Whether the original is worth fetching even if the picture has a resolution.
    pub needs_original: bool,
}

/// The resolution and the place that the original states, or else the picture. A version has only what was in EXIF, so without a
/// resolution its original is fetched, if a connected member has it.
pub async fn find_source_facts(
    node: &Handle,
    SourceFiles { picture, original, needs_original }: SourceFiles,
    name: &str,
    progress_sender: &ProgressSender,
) -> Result<SourceFacts> {
    let read = |file: BlobHash| {
        let blobs = node.blobs.clone();
        blocking(move || {
            let opened = blobs.path(&file.0).and_then(|path| std::fs::File::open(path).ok());
            opened.map(SourceFacts::read).unwrap_or_default()
        })
    };

    let of_picture = read(picture).await;
    if picture == original {
        return Ok(of_picture);
    }

    let is_wanted = needs_original || of_picture.resolution.is_none();
    let can_be_fetched =
        move |node: &mut Node| !node.engine.is_here(&original) && transfers::is_within_reach(node, &original);
    let is_fetched = is_wanted && node.with(can_be_fetched).await?;
    if is_fetched {
        transfers::download(node, vec![original], name, progress_sender).await?;
    }

    let of_original = read(original).await;
    if is_fetched {
        transfers::end_use(node, vec![original]);
    }

    Ok(SourceFacts {
        resolution: of_original.resolution.or(of_picture.resolution),
        place: of_original.place.or(of_picture.place),
        credits: of_original.credits.or(of_picture.credits),
    })
}
