//! Writes an album's caption and tags into a file, in place of those that it came with. What a member has replaced or taken off must
//! not stay in any of the formats, since each program reads another one first.

use std::collections::BTreeSet;
use std::io::{Read, Seek};
use std::ops::Range;

use containers::blocks::{Block, Container, Reach};
use containers::boxes::{boxes_in, make_box, unpack_brotli};
use containers::tiff::Tiff;
use containers::{Budget, Pieces, in_memory, jpeg, photoshop, png, xmp};

use super::exif_block::{Directory, ExifBlock, Value};
use super::exif_fields::{JPEG_PREFIX, with_exif, with_xmp};
use super::origin::iptc_in_jpeg;
use crate::xmp::{with_date, with_words};
use crate::{Words, read_embedded};

/// Where the formats keep one kind of words.
struct Fields {
    /// Without their prefixes.
    xmp: &'static [&'static str],
    /// Numbers of data sets in the second record (IIM 4.2, chapter 6).
    iptc: &'static [u8],
    /// Tags of the first directory, with those of Windows.
    exif: &'static [u16],
}

const CAPTION: Fields = Fields { xmp: &["description", "ImageDescription"], iptc: &[120], exif: &[0x010e] };
const TITLE: Fields =
    Fields { xmp: &["title", "Headline"], iptc: &[5, 105], exif: &[0x9c9b, 0x9c9c, 0x9c9f] };
/// The one list that is written anew.
const KEYWORDS: Fields = Fields { xmp: &["subject"], iptc: &[], exif: &[] };
const OTHER_KEYWORDS: Fields = Fields {
    xmp: &[
        "hierarchicalSubject", "weightedFlatSubject", "TagsList", "LastKeywordXMP", "LastKeywordIPTC",
        "CatalogSets", "categories", "Keywords",
    ],
    iptc: &[25],
    exif: &[0x9c9e],
};
const PEOPLE: Fields = Fields {
    xmp: &["PersonInImage", "PersonInImageWDetails", "People", "Regions", "RegionInfo"],
    iptc: &[],
    exif: &[],
};
const WRITTEN: Fields = Fields { xmp: &["description", "subject"], iptc: &[], exif: &[] };

/// The picture with this caption and these tags, and no others. `None` if it has them already. Only a JPEG, PNG or WebP has room for
/// new words. Any other picture just loses the outdated ones.
pub fn with_album_words(file: &[u8], caption: Option<&str>, tags: &[String]) -> Option<Vec<u8>> {
    let outdated = outdated_fields(&read_embedded(std::io::Cursor::new(file)).words, caption, tags);
    if outdated.is_empty() {
        return None;
    }
    rewritten(file, &outdated, caption, tags)
}

/// The picture without the names of people. Programs repeat those as keywords, so all keywords go too.
pub fn without_people(file: Vec<u8>) -> Vec<u8> {
    let own = read_embedded(std::io::Cursor::new(&file)).words;

    // An import does not read each property that has names.
    let is_in_file = |name: &&str| memchr::memmem::find(&file, format!(":{name}").as_bytes()).is_some();
    if own.tags.is_empty() && own.people.is_empty() && !PEOPLE.xmp.iter().any(is_in_file) {
        return file;
    }
    rewritten(&file, &[KEYWORDS, OTHER_KEYWORDS, PEOPLE], own.caption.as_deref(), &[]).unwrap_or(file)
}

/// The picture without the outdated fields, and with this caption and these tags if it has room for them.
fn rewritten(file: &[u8], outdated: &[Fields], caption: Option<&str>, tags: &[String]) -> Option<Vec<u8>> {
    let container = Container::of(file)?;
    match container {
        Container::Jpeg(0) | Container::Png | Container::Webp => {}
        Container::JpegXl => return overwritten(&with_unpacked_boxes(file), container, outdated),
        _ => return overwritten(file, container, outdated),
    }

    let old_packet = packet_in(file, container);
    let file = if container == Container::Png { without_texts_for_words(file) } else { file.to_vec() };
    // Some cameras fill all of the 64 KiB that a JPEG has for EXIF.
    let exif_tags: Vec<u16> = outdated.iter().flat_map(|fields| fields.exif).copied().collect();
    let mut file = with_exif(&file, &|block| without_fields(block, &exif_tags))
        .or_else(|| with_exif(&file, &|block| without_fields(block.compact_copy()?, &exif_tags)))
        .unwrap_or(file);
    if let Some(iptc) = iptc_in_jpeg(&file) {
        remove_iptc(&mut file[iptc], outdated);
    }

    // Both properties are written anew in any case.
    let is_outdated = |name: &str| is_property_of(outdated, name) || is_property_of(&[WRITTEN], name);
    let rest = old_packet.and_then(|packet| xmp::without_properties(&packet, is_outdated));
    let rest = rest.and_then(|packet| String::from_utf8(packet).ok());

    // A JPEG has room for only 64 KiB. The old words go even if the new ones do not fit.
    let packets = [with_words(rest.as_deref(), caption, tags), with_words(None, caption, &[])];
    packets.iter().find_map(|packet| with_xmp(&file, packet.as_bytes()))
}

/// A packet that cannot be unpacked counts as none, and so is replaced as a whole.
fn packet_in(file: &[u8], container: Container) -> Option<Vec<u8>> {
    let mut packet = None;
    let _ = container.blocks(file, Reach::Whole, |block, content| {
        if block == Block::Xmp && packet.is_none() {
            packet = content.whole().map(|packet| packet.into_owned());
        }
    });
    packet
}

/// A JPEG, PNG or WebP whose XMP also states this date.
pub(super) fn with_xmp_date(file: &[u8], date: &str) -> Option<Vec<u8>> {
    let container = Container::of(file)?;
    let old_packet = packet_in(file, container).and_then(|packet| String::from_utf8(packet).ok());

    let file = if container == Container::Png { without_texts_for_words(file) } else { file.to_vec() };
    with_xmp(&file, with_date(old_packet.as_deref(), date).as_bytes())
}

/// Whether a picture or film has words of its own that the album no longer shows.
pub fn has_outdated_words(file: impl Read + Seek, caption: Option<&str>, tags: &[String]) -> bool {
    let own = read_embedded(file).words;
    let is_tag = |own: &String| tags.iter().any(|tag| tag.to_lowercase() == own.to_lowercase());
    own.shown_caption().is_some_and(|own| Some(own) != caption) || !own.tags.iter().all(is_tag)
}

/// Overwrites the fields where they stand, because a HEIC, TIFF or RAW finds its picture by positions in the file.
fn overwritten(file: &[u8], container: Container, outdated: &[Fields]) -> Option<Vec<u8>> {
    let mut out = file.to_vec();
    // Only the blocks of `Pieces` know their positions.
    let pieces = Pieces::of_file(std::io::Cursor::new(file), Budget::METADATA).ok()?;

    // A block that cannot be unpacked was not read at the import either.
    let _ = container.blocks(&pieces, Reach::Whole, |block, content| {
        let range = content.position().map(|start| in_memory(&(start..start + content.size())));
        if let Some(bytes) = range.and_then(|range| out.get_mut(range)) {
            overwrite_in_block(block, bytes, outdated);
        }
    });
    overwrite_in_previews(&mut out, outdated);
    Some(out)
}

/// The JPEG previews in a RAW can repeat its metadata. Each maker lists them in another way, so their segments are found by their heads.
fn overwrite_in_previews(file: &mut [u8], outdated: &[Fields]) {
    let kinds = [
        (jpeg::APP1, JPEG_PREFIX, Block::Exif),
        (jpeg::APP1, jpeg::XMP_HEAD, Block::Xmp),
        (jpeg::APP13, jpeg::PHOTOSHOP_HEAD, Block::Resources),
    ];
    for (marker, head, block) in kinds {
        let mut position = 0;
        while let Some(distance) = memchr::memmem::find(&file[position..], &[0xff, marker]) {
            let start = position + distance;
            position = start + 2;

            let body = jpeg::segment_at(&*file, start as u64).map(|segment| in_memory(&segment.body));
            if let Some(body) = body.filter(|body| file[body.clone()].starts_with(head)) {
                overwrite_in_block(block, &mut file[body.start + head.len()..body.end], outdated);
                position = body.end;
            }
        }
    }
}

/// A JPEG XL whose EXIF and XMP are no longer packed with Brotli, so that they can be overwritten. No box points to another, so all
/// may move. One that cannot be unpacked is left out.
fn with_unpacked_boxes(file: &[u8]) -> Vec<u8> {
    let (mut out, mut end) = (Vec::new(), 0);
    let mut bytes_left = Reach::Whole.unpacked_bytes_max();
    for part in boxes_in(file, 0..file.len() as u64) {
        let body = in_memory(&part.body);
        match (&part.kind, file[body.clone()].split_first_chunk()) {
            (b"brob", Some((kind @ (b"Exif" | b"xml "), packed))) => {
                match unpack_brotli(packed, bytes_left) {
                    Ok(content) => {
                        bytes_left -= content.len();
                        out.extend(make_box(kind, &content));
                    }
                    // Each failure may have cost the whole budget.
                    Err(_) => bytes_left = 0,
                }
            }
            _ => out.extend(&file[end..body.end]),
        }
        end = body.end;
    }
    out.extend(&file[end..]);
    out
}

fn overwrite_in_block(block: Block, bytes: &mut [u8], outdated: &[Fields]) -> Option<()> {
    match block {
        Block::Xmp | Block::MoreXmp => {
            let rest = xmp::without_properties(bytes, |name| is_property_of(outdated, name));
            let mut rest = rest.unwrap_or_default();
            rest.resize(bytes.len(), b' ');
            bytes.copy_from_slice(&rest);
        }
        Block::Exif => {
            let exif = Tiff::with_any_header(&*bytes)?;
            let tags = outdated.iter().flat_map(|fields| fields.exif);
            let ranges: Vec<_> = tags.filter_map(|tag| text_range(&exif, *tag)).collect();
            for range in ranges {
                bytes[range].fill(0);
            }
        }
        Block::Iptc => remove_iptc(bytes, outdated),
        Block::Resources => {
            let iptc = photoshop::resources(bytes).find(|resource| resource.number == photoshop::IPTC)?;
            remove_iptc(&mut bytes[iptc.data], outdated);
        }
        Block::Gps | Block::FilmIndex => {}
    }
    Some(())
}

/// Where a field of the first directory has its text. One of up to three letters lies in the entry itself.
fn text_range(exif: &Tiff<'_>, tag: u16) -> Option<Range<usize>> {
    exif.claimed_range(&exif.find_first(tag)?).filter(|range| range.end <= exif.bytes().len())
}

/// Whether a property of XMP is among these fields, whatever its prefix.
fn is_property_of(fields: &[Fields], name: &str) -> bool {
    let name = name.rsplit(':').next().unwrap_or(name);
    fields.iter().any(|fields| fields.xmp.contains(&name))
}

/// Which of a file's `own` words disagree with the album.
fn outdated_fields(own: &Words, caption: Option<&str>, tags: &[String]) -> Vec<Fields> {
    let caseless =
        |tags: &[String]| -> BTreeSet<String> { tags.iter().map(|tag| tag.to_lowercase()).collect() };
    let (own_tags, tags) = (caseless(&own.tags), caseless(tags));
    let has_other_caption = own.shown_caption() != caption;
    // A title stays only where it was not the caption, and cannot become that.
    let is_title_apart = caption.is_some() && own.shown_caption() != own.title.as_deref();

    let judged = [
        (CAPTION, has_other_caption),
        (TITLE, has_other_caption && !is_title_apart),
        (KEYWORDS, own_tags != tags),
        (OTHER_KEYWORDS, !own_tags.is_subset(&tags)),
        (PEOPLE, own.people.iter().any(|person| !tags.contains(&person.name.to_lowercase()))),
    ];
    judged.into_iter().filter(|(_, is_outdated)| *is_outdated).map(|(fields, _)| fields).collect()
}

/// `None` if the block has none of them.
fn without_fields(block: ExifBlock, tags: &[u16]) -> Option<ExifBlock> {
    // Removing a field leaves its text in the block, so that is overwritten first.
    let before = block.into_bytes();
    let (exif, mut wiped) = (Tiff::new(&before)?, before.clone());
    for range in tags.iter().filter_map(|tag| text_range(&exif, *tag)) {
        wiped[range].fill(0);
    }

    if wiped == before {
        return None;
    }

    let mut block = ExifBlock::new(Some(&wiped));
    let absent: Vec<_> = tags.iter().map(|tag| (*tag, Value::Absent)).collect();
    block.set(Directory::First, &absent)?;
    Some(block)
}

/// The other data sets move together, and zeros fill the rest, so that nothing else moves.
fn remove_iptc(iptc: &mut [u8], outdated: &[Fields]) {
    let is_outdated = |number: u8| outdated.iter().any(|fields| fields.iptc.contains(&number));
    let kept_sets = photoshop::data_sets(iptc).filter(|set| set.kind[0] != 2 || !is_outdated(set.kind[1]));

    let mut kept: Vec<u8> = kept_sets.flat_map(|set| set.bytes).copied().collect();
    kept.resize(iptc.len(), 0);
    iptc.copy_from_slice(&kept);
}

/// A PNG without its XMP, and without the other texts in which programs repeat a caption or keywords.
fn without_texts_for_words(file: &[u8]) -> Vec<u8> {
    let mut out = file[..png::CHUNKS_START as usize].to_vec();
    for chunk in png::chunks(file, png::CHUNKS_START) {
        let body = in_memory(&chunk.body);
        let keyword = file.get(body.clone()).and_then(|body| body.split(|byte| *byte == 0).next());
        let keyword =
            keyword.filter(|_| matches!(&chunk.kind, b"tEXt" | b"zTXt" | b"iTXt")).unwrap_or_default();
        let has_words = matches!(keyword, png::XMP_KEYWORD | b"Title" | b"Description")
            || matches!(keyword.strip_prefix(png::HEX_KEYWORD_HEAD), Some(b"xmp" | b"iptc" | b"8bim"));
        if !has_words {
            // Its checksum follows the body.
            out.extend(&file[chunk.start as usize..file.len().min(body.end + 4)]);
        }
    }
    out
}
