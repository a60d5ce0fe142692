//! Takes the names of people out of a file while it is passed on. Programs repeat them as keywords, so all keywords go too, and so
//! do the fields for the photographer and for the camera's owner.
//! They are overwritten where they stand: the file keeps its length and its pictures, and any range of it can be sent by itself.

use std::io;
use std::ops::Range;

use containers::blocks::{Block, Container, Reach};
use containers::boxes::{boxes_in, find_in, make_box};
use containers::tiff::Tiff;
use containers::{Budget, Part, Pieces, Source, jpeg, png, xmp};

use crate::embedded::{WINDOWS_KEYWORDS, film_has_keywords, read_pieces};
use crate::{Embedded, read_embedded, read_xmp};

/// The properties of XMP that have people or keywords, without their prefixes.
const PROPERTIES: [&str; 15] = [
    "Regions", "RegionInfo", "PersonInImage", "PersonInImageWDetails", "ImageRegion", "People", "subject",
    "hierarchicalSubject", "weightedFlatSubject", "TagsList", "LastKeywordXMP", "LastKeywordIPTC",
    "Keywords", "CatalogSets", "categories",
];
/// The properties of XMP that name the photographer or the camera's owner.
const AUTHOR_PROPERTIES: [&str; 5] =
    ["creator", "CreatorContactInfo", "Artist", "OwnerName", "CameraOwnerName"];
/// The fields of EXIF that do so: `Artist` and the author of Windows in the first directory, `CameraOwnerName` in that of EXIF.
const ARTIST: u16 = 0x013b;
const WINDOWS_AUTHOR: u16 = 0x9c9d;
const CAMERA_OWNER: u16 = 0xa430;
/// How the records of IPTC begin that have a keyword, and the photographer (`By-line`). The low byte of the length follows.
const IPTC_HEADS: [[u8; 4]; 2] = [[0x1c, 2, 25, 0], [0x1c, 2, 80, 0]];
/// A piece may have to come from another machine.
const BUDGET: Budget = Budget { piece_bytes_min: 256 << 10, ..Budget::METADATA };

/// The bytes that are sent in the place of a file's own, each with their position. The later ones lie on top.
#[derive(Debug, Default)]
pub struct NameMask(Vec<(u64, Vec<u8>)>);

impl NameMask {
    /// For a file of which `fetch` gives so many bytes from a position. Fails with `InvalidData` if names may remain.
    pub fn of(size: u64, mut fetch: impl FnMut(u64, usize) -> io::Result<Vec<u8>>) -> io::Result<NameMask> {
        let mut mask = NameMask::default();
        let file = Pieces::new(size, BUDGET, &mut fetch);
        mask.cover(&file);
        let is_whole = !file.is_over_budget();
        file.finish()?;
        let masked = Pieces::new(size, BUDGET, |start, len| {
            let mut piece = fetch(start, len)?;
            mask.apply(start, &mut piece);
            Ok(piece)
        });
        let is_clean = is_whole && !may_name(&read_pieces(&masked));
        masked.finish()?;
        let why = "the names of people cannot be taken out of its metadata";
        if is_clean { Ok(mask) } else { Err(io::Error::new(io::ErrorKind::InvalidData, why)) }
    }

    /// For the file of an edit, which also loses its second pictures. The names stay if it goes out `with_names`.
    #[doc(hidden)]
    pub fn of_edit(
        size: u64,
        with_names: bool,
        mut fetch: impl FnMut(u64, usize) -> io::Result<Vec<u8>>,
    ) -> io::Result<NameMask> {
        let file = Pieces::new(size, BUDGET, &mut fetch);
        let mut mask = NameMask(crate::rewrite::covers(&file));
        let is_whole = !file.is_over_budget();
        file.finish()?;
        if !is_whole {
            return Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "its metadata is too large to be cleaned",
            ));
        }

        if !with_names {
            let names = NameMask::of(size, |start, len| {
                let mut piece = fetch(start, len)?;
                mask.apply(start, &mut piece);
                Ok(piece)
            })?;
            mask.0.extend(names.0);
        }
        Ok(mask)
    }

    /// Masks a piece of the file that begins at `start`.
    pub fn apply(&self, start: u64, piece: &mut [u8]) {
        for (position, bytes) in &self.0 {
            let covered = piece.iter_mut().skip(position.saturating_sub(start) as usize);
            for (old, new) in covered.zip(bytes.iter().skip(start.saturating_sub(*position) as usize)) {
                *old = *new;
            }
        }
    }

    fn cover(&mut self, file: &Pieces<'_>) -> Option<()> {
        let container = Container::of(file)?;
        if container == Container::Png {
            png::chunks(file, png::CHUNKS_START).for_each(|chunk| _ = self.cover_chunk(file, &chunk));
            return Some(());
        }
        let (mut is_in_index, mut is_packed) = (false, false);
        let searched =
            container.blocks(file, Reach::Whole, |block, content| match (block, content.position()) {
                (_, Some(start)) => _ = self.cover_block(block, content, start),
                (Block::FilmIndex, None) => {
                    is_in_index |= content.whole().is_some_and(|it| film_has_keywords(&it))
                }
                (Block::Xmp, None) => is_packed |= content.whole().is_some_and(|it| xmp_may_name(&it)),
                _ => {}
            });
        if is_in_index {
            let index = boxes_in(file, find_in(file, 0..file.size(), b"moov")?);
            index
                .filter(|it| matches!(&it.kind, b"meta" | b"udta"))
                .for_each(|it| _ = self.cover_box(file, &it));
        }
        if is_packed || searched.is_err() {
            let is_xmp = |it: &Part| {
                it.kind == *b"brob" && file.up_to(it.body.start, 4).is_some_and(|it| *it == *b"xml ")
            };
            boxes_in(file, 0..file.size()).filter(is_xmp).for_each(|it| _ = self.cover_box(file, &it));
        }
        if let Container::Jpeg(start) = container { self.cover_extended_xmp(file, start) } else { Some(()) }
    }

    fn cover_block(&mut self, block: Block, content: &dyn Source, start: u64) -> Option<()> {
        match block {
            Block::Xmp | Block::MoreXmp => {
                let packet = content.whole().filter(|it| xmp_may_name(it))?;
                let is_unwanted =
                    |name: &str| is_among(&PROPERTIES, name) || is_among(&AUTHOR_PROPERTIES, name);
                let rest = xmp::without_properties(&packet, is_unwanted).filter(|it| !xmp_may_name(it));
                let mut rest = rest.unwrap_or_default();
                rest.resize(packet.len(), b' ');
                self.0.push((start, rest));
            }
            // Resources may go on in the next block, so keywords are found by their heads.
            Block::Iptc | Block::Resources => {
                let mut bytes = content.whole()?.into_owned();
                let mut rest = &mut bytes[..];
                let is_head = |bytes: &[u8]| IPTC_HEADS.iter().any(|head| bytes.starts_with(head));
                while let Some(head) = rest.windows(5).position(is_head) {
                    let end = rest.len().min(head + 5 + usize::from(rest[head + 4]));
                    rest[head + 5..end].fill(b' ');
                    rest = &mut rest[end..];
                }
                self.0.push((start, bytes));
            }
            Block::Exif => {
                let exif = Tiff::with_any_header(content)?;
                let owner = exif.exif_ifd().and_then(|directory| exif.find(directory, CAMERA_OWNER));
                let others = [WINDOWS_KEYWORDS, ARTIST, WINDOWS_AUTHOR].map(|tag| exif.find_first(tag));

                for entry in others.into_iter().chain([owner]).flatten() {
                    // A name of up to three letters lies in the entry itself, and is claimed like any other.
                    let Some(range) = exif.claimed_range(&entry) else { continue };
                    let range = range.start as u64..range.end as u64;
                    if range.end <= content.size() {
                        self.0.push((start + range.start, zeros(content, range)?));
                    }
                }
            }
            Block::Gps | Block::FilmIndex => {}
        }
        Some(())
    }

    /// A text may be packed, so the chunk becomes an empty one of a kind that readers pass over.
    fn cover_chunk(&mut self, file: &Pieces<'_>, chunk: &Part) -> Option<()> {
        let has_metadata = matches!(&chunk.kind, b"iTXt" | b"zTXt" | b"tEXt" | b"eXIf");
        let bytes = has_metadata.then(|| file.bytes_at(chunk.start..chunk.body.end))??;
        let alone = [&b"\x89PNG\r\n\x1a\n"[..], &bytes].concat();
        if may_name(&read_embedded(io::Cursor::new(alone))) {
            let mut empty = b"voId".to_vec();
            empty.resize(bytes.len() - 4, 0);
            empty.extend(crc32fast::hash(&empty).to_be_bytes());
            self.0.push((chunk.start + 4, empty));
        }
        Some(())
    }

    fn cover_box(&mut self, file: &Pieces<'_>, part: &Part) -> Option<()> {
        self.0.push((part.start, make_box(b"free", &zeros(file, part.start + 8..part.body.end)?)));
        Some(())
    }

    /// It is known by its hash, and so stays or goes as a whole.
    fn cover_extended_xmp(&mut self, file: &Pieces<'_>, start: u64) -> Option<()> {
        let (mut text, mut covers) = (Vec::new(), Vec::new());
        for segment in jpeg::segments(file, start).take_while(|it| it.marker != jpeg::SCAN) {
            let head = file.up_to(segment.body.start, jpeg::XMP_EXTENSION_HEAD.size());
            if segment.marker == jpeg::APP1 && head.is_some_and(|head| *head == *jpeg::XMP_EXTENSION_HEAD) {
                let body = file.bytes_at(segment.body.clone())?;
                text.extend(body.iter().skip(jpeg::XMP_EXTENSION_HEAD_LEN));
                covers.push((segment.body.start, vec![0; body.len()]));
            }
        }
        if xmp_may_name(&text) {
            self.0.extend(covers);
        }
        Some(())
    }
}

/// As many as the range has bytes. It is read, so that the budget bounds them.
fn zeros(file: &dyn Source, range: Range<u64>) -> Option<Vec<u8>> {
    Some(vec![0; file.bytes_at(range)?.len()])
}

/// Whether a property of XMP is among these, whatever its prefix.
fn is_among(properties: &[&str], name: &str) -> bool {
    let local_name = name.split_once(':').map_or(name, |(_, name)| name);
    properties.iter().any(|property| property.eq_ignore_ascii_case(local_name))
}

fn xmp_may_name(packet: &[u8]) -> bool {
    let without_authors = xmp::without_properties(packet, |name| is_among(&AUTHOR_PROPERTIES, name));
    let has_author = without_authors.is_some_and(|rest| rest.len() < packet.len());

    has_author || !read_xmp(packet).is_ok_and(|words| words.tags.is_empty() && words.people.is_empty())
}

fn may_name(Embedded { words, unreadable, .. }: &Embedded) -> bool {
    unreadable.is_some() || !words.people.is_empty() || words.tags.iter().any(|tag| !tag.trim().is_empty())
}
