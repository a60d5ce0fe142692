//! The *finished file* of a picture, which `export --shown` writes and the gallery's Download gives. It is upright, and has the date
//! and the place that the album shows. An edit has the resolution of its original and no second picture. An original that is neither
//! edited nor turned is not finished: it stays byte for byte.
//!
//! A JPEG keeps its pixels, and is turned by its orientation tag. Few programs obey that tag in other formats, so those are written
//! anew. So is the edit of a scan, which albums keep as a WebP: print shops take a PNG. If the user asks for JPEGs
//! ([`JpegWish`]), every other picture is written anew too, and so is a JPEG that is too large. An original then also gets the date
//! and the place that a member has set. If the user asks for files without places, the place is removed last, from a file of any type.

use codec::Media;
use crdt::fact::{Image, Shape};
use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use metadata::rewrite::turned_jpeg;
use node::find::photo::Photo;
use versions::finishing::{LastTouches, Origin, Resolution, SourceFacts};

use super::turning::{shrunk, turned};
use commands_core::common::transfers;
use commands_core::prelude::*;

/// What has to be done with a stored file. It gives the same bytes each time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Finishing {
    turn: u16,
    /// For an edit, the hash of the file that it goes back to.
    original: Option<String>,
    /// The media type of the finished file.
    media: String,
    changes_format: bool,
    dots_per_inch: Option<u16>,
    /// The date that the album shows.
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
    #[serde(default)]
    stripping: Stripping,
}

/// Whether the place where a photo was taken is removed from its file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
enum Stripping {
    #[default]
    No,
    AfterOtherWork,
    /// Apart from that, the file goes out as it is stored.
    Only,
}

/// What the user wants of finished files.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct FileWishes {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jpeg: Option<JpegWish>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub strip_gps: bool,
}

/// The wish that all pictures go out as JPEGs.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct JpegWish {
    /// The most pixels that the long side may have. A smaller picture is not enlarged.
    pub long_side: Option<u32>,
}

impl JpegWish {
    pub(crate) fn is_met_by(self, picture: &Image) -> bool {
        let fits = |shape: &Shape| self.long_side.is_none_or(|side| shape.width.max(shape.height) <= side);
        media_of(picture) == Some(Media::Jpeg) && picture.shape.as_ref().is_some_and(fits)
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
}

fn media_of(image: &Image) -> Option<Media> {
    Media::from_mime(&image.shape.as_ref()?.media)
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
    /// file is finished, or nothing can be done with it. Such a file keeps its place, whatever the user wishes.
    /// The turn is the one that the photo has `among` some albums.
    pub(crate) fn of(
        album: &Album,
        among: &[&Album],
        picture: &Image,
        photo: &Image,
        named: &Image,
        wishes: FileWishes,
    ) -> Option<Self> {
        let finishing = Self::with_place(album, among, picture, photo, named, wishes.jpeg);
        if !wishes.strip_gps {
            return finishing;
        }

        match finishing {
            Some(finishing) => {
                Some(Finishing { stripping: Stripping::AfterOtherWork, loses_place: false, ..finishing })
            }
            None => Self::only_stripping(album, picture),
        }
    }

    /// `None` if the file is too large to be held in memory.
    fn only_stripping(album: &Album, file: &Image) -> Option<Self> {
        let shape = file.shape.as_ref().filter(|_| file.size <= codec::Limits::default().file_bytes_max)?;

        Some(Finishing {
            turn: album.turn(&file.hash),
            original: None,
            media: shape.media.clone(),
            changes_format: false,
            dots_per_inch: None,
            taken: None,
            place: None,
            loses_place: false,
            conversion: None,
            stripping: Stripping::Only,
        })
    }

    /// Whether the finished file has no place.
    pub fn strips_place(&self) -> bool {
        self.stripping != Stripping::No
    }

    /// Whether the picture and its format stay as they are stored.
    pub(crate) fn only_strips_place(&self) -> bool {
        self.stripping == Stripping::Only
    }

    fn with_place(
        album: &Album,
        among: &[&Album],
        picture: &Image,
        photo: &Image,
        named: &Image,
        wish: Option<JpegWish>,
    ) -> Option<Self> {
        let turn = Photo::among(among, photo.hash).turn_of(album, &picture.hash);
        let conversion = wish.filter(|wish| !wish.is_met_by(picture));

        // Of the JPEGs of one export, the small ones must not tell another date or place than those that are written anew.
        let is_corrected = |file: &BlobHash| {
            Photo::among(among, *file).corrected_date().is_some() || album.place(file).is_some()
        };
        let needs_corrections = wish.is_some() && (is_corrected(&named.hash) || is_corrected(&photo.hash));
        if turn == 0 && picture.version.is_none() && conversion.is_none() && !needs_corrections {
            return None;
        }

        let taken = named.taken.clone().or_else(|| photo.taken.clone());
        let place = album.place(&named.hash).or_else(|| album.place(&photo.hash));

        // A clip cannot be turned, so it can only gain these two.
        let is_clip = picture
            .version
            .as_ref()
            .is_some_and(|version| versions::clip::is_clip_engine(&version.pixel_engine));
        if is_clip && taken.is_none() && place.is_none() && conversion.is_none() {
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
            _ => media_after_turn(stored)?,
        };
        let original = picture.version.as_ref().map(|_| photo.hash.hex());
        let loses_place = media_of(photo) == Some(Media::Tiff) || node::stacks::is_raw(photo);
        Some(Finishing {
            turn,
            original,
            media: media.mime().to_owned(),
            changes_format: media != stored,
            dots_per_inch: None,
            taken,
            place,
            loses_place,
            conversion,
            stripping: Stripping::No,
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
            original: None,
            media: media.mime().to_owned(),
            changes_format: media != stored,
            dots_per_inch: dots_per_inch(Resolution::read(std::io::Cursor::new(file))),
            taken: None,
            place: None,
            loses_place: false,
            conversion: None,
            stripping: Stripping::No,
        })
    }

    fn media(&self) -> Media {
        Media::from_mime(&self.media).unwrap_or(Media::Png)
    }

    /// The name of `named`, with an ending that fits the finished file of `picture`.
    pub(crate) fn file_name(finishing: Option<&Self>, picture: &Image, named: &Image) -> String {
        let finishing = finishing.filter(|finishing| !finishing.only_strips_place());

        match finishing.map(Self::media).or_else(|| media_of(picture)) {
            Some(media) if Some(media) != media_of(named) => {
                let stem = named
                    .name
                    .rsplit_once('.')
                    .filter(|(stem, ending)| !stem.is_empty() && ending.len() <= 5);
                format!("{}.{}", stem.map_or(named.name.as_str(), |(stem, _)| stem), media.extension())
            }
            _ => named.name.clone(),
        }
    }

    /// Fetches the stored file, and looks up the resolution and the place. Errors: `not_found` if the file does not come.
    pub async fn prepare(
        &mut self,
        node: &Handle,
        file: BlobHash,
        name: &str,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        transfers::require(node, file, name, progress_sender).await?;

        let original = self.original.as_deref().and_then(BlobHash::from_hex).unwrap_or(file);
        let needs_original = self.loses_place && self.place.is_none();
        let files = SourceFiles { picture: file, original, needs_original };
        let facts = find_source_facts(node, files, name, progress_sender).await?;

        self.dots_per_inch = dots_per_inch(facts.resolution);
        self.place = self.place.or(facts.place);
        Ok(())
    }

    /// Errors: those of the decoder, if the picture has to be written anew. `not_an_image` if a place cannot be removed.
    pub async fn finish(
        &self,
        decoder: &Decoder,
        bytes: Vec<u8>,
        recipient: FileRecipient,
    ) -> Result<FinishedFile> {
        let file = match self.stripping {
            Stripping::Only => FinishedFile { bytes, lacks_turn: self.turn != 0 },
            _ => self.finish_picture(decoder, bytes, recipient).await?,
        };
        if !self.strips_place() {
            return Ok(file);
        }

        let bytes = blocking(move || without_place(file.bytes)).await?;
        Ok(FinishedFile { bytes, lacks_turn: file.lacks_turn })
    }

    async fn finish_picture(
        &self,
        decoder: &Decoder,
        mut bytes: Vec<u8>,
        recipient: FileRecipient,
    ) -> Result<FinishedFile> {
        let mut lacks_turn = false;

        if self.original.is_some() {
            bytes = LastTouches { wipes_second_pictures: true, ..LastTouches::default() }.give_to(bytes);
        }

        if self.conversion.is_some() {
            bytes = self.write_anew(decoder, &bytes).await?;
        } else if self.turn != 0 || self.changes_format {
            if let Some(jpeg) = turned_jpeg(&bytes, self.turn) {
                bytes = jpeg;
            } else if !is_clip(decoder, &bytes).await? {
                bytes = self.write_anew(decoder, &bytes).await?;
            } else if self.original.is_some() {
                lacks_turn = self.turn != 0;
            } else {
                // An original that cannot be turned is untouched.
                return Ok(FinishedFile { bytes, lacks_turn: self.turn != 0 });
            }
        }

        let place = self.place.filter(|_| recipient == FileRecipient::Member && !self.strips_place());
        let touches = LastTouches {
            resolution: self.dots_per_inch.map(Resolution),
            origin: Origin { taken: self.taken.clone(), place },
            wipes_second_pictures: false,
        };
        Ok(FinishedFile { bytes: touches.give_to(bytes), lacks_turn })
    }

    async fn write_anew(&self, decoder: &Decoder, bytes: &[u8]) -> Result<Vec<u8>> {
        let picture = decoder.decode(bytes).await.map_err(|error| error.failure())?;
        let (media, turn) = (self.media(), self.turn);
        let long_side = self.conversion.and_then(|wish| wish.long_side);

        blocking(move || {
            // The whole of it moves here, with the memory that is reserved for it.
            let picture = picture;
            let small = shrunk(&picture.decoded.raster, long_side)?;
            let raster = turned(&small, turn)?;
            let encoded = codec::encode_file(media, &raster, &picture.decoded.metadata.without_face_boxes());
            encoded.map(|file| file.bytes).map_err(|error| error.failure())
        })
        .await
    }
}

/// Fails if a part of the file cannot be read, and so may still tell the place.
fn without_place(file: Vec<u8>) -> Result<Vec<u8>> {
    let strip =
        |file: &[u8]| codec::strip_location(file, &codec::Limits::default()).map_err(|error| error.failure());
    let stripped = strip(&file)?;
    let mut file = stripped.bytes.unwrap_or(file);
    if stripped.unread.is_empty() {
        return Ok(file);
    }

    // Mostly that part is the maker's notes, which go with the second pictures.
    file = LastTouches { wipes_second_pictures: true, ..LastTouches::default() }.give_to(file);
    let stripped = strip(&file)?;
    match stripped.unread.first() {
        None => Ok(stripped.bytes.unwrap_or(file)),
        Some(part) => {
            let why = format!("calotype cannot check {}, which may tell the location", clean(part));
            Err(Failure::new(Code::NotAnImage, why, "convert a photo to JPEG, or leave this file out"))
        }
    }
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
    })
}
