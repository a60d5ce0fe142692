//! Takes the names of people out of a file while it is passed on. Programs repeat them as keywords, so all keywords go too, and so
//! do the fields for the photographer and for the camera's owner.
//! They are overwritten where they stand: the file keeps its length and its pictures, and any range of it can be sent by itself.

use std::io;
use std::ops::Range;

use containers::blocks::{Block, Container, Reach};
use containers::boxes::{boxes_in, find_box_by_path, find_in, make_box};
use containers::tiff::{self, Tiff};
use containers::{Budget, Part, Pieces, Section, Source, jpeg, png, xmp};

use crate::embedded::{WINDOWS_KEYWORDS, film_has_keywords, read_pieces};
use crate::{Embedded, authors, read_embedded, read_xmp};

/// The properties of XMP that have people or keywords, without their prefixes.
const PROPERTIES: [&str; 15] = [
    "Regions", "RegionInfo", "PersonInImage", "PersonInImageWDetails", "ImageRegion", "People", "subject",
    "hierarchicalSubject", "weightedFlatSubject", "TagsList", "LastKeywordXMP", "LastKeywordIPTC",
    "Keywords", "CatalogSets", "categories",
];
/// The properties of XMP that name the photographer or the camera's owner.
const AUTHOR_PROPERTIES: [&str; 5] =
    ["creator", "CreatorContactInfo", "Artist", "OwnerName", "CameraOwnerName"];
const PNG_SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";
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
        let (mut is_in_index, mut is_packed, mut is_in_packed_exif) = (false, false, false);
        let searched =
            container.blocks(file, Reach::Whole, |block, content| match (block, content.position()) {
                (_, Some(start)) => _ = self.cover_block(block, content, start),
                (Block::FilmIndex, None) => {
                    is_in_index |= content.whole().is_some_and(|it| film_index_names(&it))
                }
                (Block::Xmp, None) => is_packed |= content.whole().is_some_and(|it| xmp_may_name(&it)),
                (Block::Exif, None) => is_in_packed_exif |= block_names(block, content),
                _ => {}
            });
        if container == Container::Boxes {
            self.cover_canon_boxes(file);
        }
        if is_in_index {
            let index = boxes_in(file, find_in(file, 0..file.size(), b"moov")?);
            index
                .filter(|it| matches!(&it.kind, b"meta" | b"udta"))
                .for_each(|it| _ = self.cover_box(file, &it));
        }
        if is_packed || searched.is_err() {
            self.cover_packed_boxes(file, b"xml ");
        }
        if is_in_packed_exif {
            self.cover_packed_boxes(file, b"Exif");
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
                let keywords = exif.find_first(WINDOWS_KEYWORDS).and_then(|entry| exif.claimed_range(&entry));
                self.cover_ranges(content, start, authors::in_exif(content).into_iter().chain(keywords))?;
            }
            Block::Gps | Block::FilmIndex => {}
        }
        Some(())
    }

    /// `start` is the position of the block in its file.
    fn cover_ranges(
        &mut self,
        block: &dyn Source,
        start: u64,
        ranges: impl IntoIterator<Item = Range<usize>>,
    ) -> Option<()> {
        for range in ranges {
            let range = range.start as u64..range.end as u64;
            if range.end <= block.size() {
                self.0.push((start + range.start, zeros(block, range)?));
            }
        }
        Some(())
    }

    fn cover_chunk(&mut self, file: &Pieces<'_>, chunk: &Part) -> Option<()> {
        if !matches!(&chunk.kind, b"iTXt" | b"zTXt" | b"tEXt" | b"eXIf") {
            return None;
        }

        // The chunk's kind and content, which its checksum covers.
        let stored = file.bytes_at(chunk.start + 4..chunk.body.end)?;
        let mut masked = stored.to_vec();

        // EXIF also says how the picture is turned, so only its names go.
        if chunk.kind == *b"eXIf" {
            let start = (stored.len() - tiff::strip_prefix(&stored[4..]).len()) as u64;
            let mut mask = NameMask::default();
            mask.cover_block(Block::Exif, &Section::new(&stored[..], start..u64::MAX), start);
            mask.apply(0, &mut masked);
        }

        // A text may be packed, so the chunk becomes an empty one of a kind that readers pass over.
        if chunk_names(&masked) {
            masked = b"voId".to_vec();
            masked.resize(stored.len(), 0);
        }

        if masked[..] != stored[..] {
            masked.extend(crc32fast::hash(&masked).to_be_bytes());
            self.0.push((chunk.start + 4, masked));
        }
        Some(())
    }

    /// Canon's CR3 has the second directory of EXIF and the maker's notes in boxes of their own, behind an id of 16 bytes.
    fn cover_canon_boxes(&mut self, file: &Pieces<'_>) -> Option<()> {
        let index = boxes_in(file, find_in(file, 0..file.size(), b"moov")?);

        for outer in index.filter(|part| part.kind == *b"uuid") {
            for part in boxes_in(file, outer.body.start + 16..outer.body.end) {
                let block = Section::new(file, part.body.clone());
                let ranges = match &part.kind {
                    b"CMT2" => authors::in_exif(&block),
                    b"CMT3" => authors::in_canon_notes(&block),
                    _ => continue,
                };
                self.cover_ranges(&block, part.body.start, ranges);
            }
        }
        Some(())
    }

    /// Empties the compressed boxes of a JPEG XL that stand for boxes of this kind.
    fn cover_packed_boxes(&mut self, file: &Pieces<'_>, kind: &[u8; 4]) {
        for part in boxes_in(file, 0..file.size()).filter(|part| part.kind == *b"brob") {
            if file.up_to(part.body.start, 4).is_some_and(|head| head[..] == kind[..]) {
                self.cover_box(file, &part);
            }
        }
    }

    fn cover_box(&mut self, file: &Pieces<'_>, part: &Part) -> Option<()> {
        self.0.push((part.start, make_box(b"free", &zeros(file, part.start + 8..part.body.end)?)));
        Some(())
    }

    /// It is known by its hash, and so stays or goes as a whole.
    fn cover_extended_xmp(&mut self, file: &Pieces<'_>, start: u64) -> Option<()> {
        let (mut text, mut covers) = (Vec::new(), Vec::new());
        for segment in jpeg::headers(file, start) {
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

/// Whether a block has anything that the mask would overwrite.
fn block_names(block: Block, content: &dyn Source) -> bool {
    let mut mask = NameMask::default();
    mask.cover_block(block, content, 0);

    let differs = |(start, cover): &(u64, Vec<u8>)| {
        content.up_to(*start, cover.len() as u64).is_none_or(|stored| stored[..] != cover[..])
    };
    mask.0.iter().any(differs)
}

/// The same for all blocks of a small file that is in memory.
fn file_names(container: Container, file: &[u8]) -> bool {
    let mut has_name = false;
    let searched =
        container.blocks(file, Reach::Whole, |block, content| has_name |= block_names(block, content));

    has_name || searched.is_err()
}

/// The same for a chunk of a PNG, given by its kind and its content.
fn chunk_names(chunk: &[u8]) -> bool {
    let content = &chunk[4..];
    let keyword = content.split(|byte| *byte == 0).next().unwrap_or_default();
    let alone = [PNG_SIGNATURE, &(content.len() as u32).to_be_bytes()[..], chunk].concat();

    authors::is_png_keyword(keyword)
        || file_names(Container::Png, &alone)
        || may_name(&read_embedded(io::Cursor::new(alone)))
}

/// The same for the index of a film. Canon puts a small JPEG with all of its EXIF there.
fn film_index_names(index: &[u8]) -> bool {
    let thumbnail = find_box_by_path(index, &[b"udta", b"CNTH", b"CNDA"]);

    film_has_keywords(index)
        || authors::is_in_film_index(index)
        || thumbnail.is_some_and(|jpeg| file_names(Container::Jpeg(0), jpeg))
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
