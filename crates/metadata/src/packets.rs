//! Finds XMP, IPTC and the orientation in a file by following its lengths and offsets, so that even of a film only some kilobytes are
//! read. Where they lie is in part 3 of the XMP specification, "Storage in Files". Damage ends the search; what was found stays.

use std::io::{Cursor, Read, Seek, SeekFrom};
use std::ops::Range;

use crate::limits::{READ_BYTES_MAX, READS_MAX, XMP_BYTES_MAX};
use crate::{Orientation, Words, read_xmp};

const XMP_UUID: [u8; 16] = 0xbe7a_cfcb_97a9_42e8_9c71_9994_91e3_afac_u128.to_be_bytes();
/// The box in which a CR3 has its EXIF.
const CANON_UUID: [u8; 16] = 0x85c0_b687_820f_11e0_8111_f4ce_462b_6a48_u128.to_be_bytes();

#[derive(Default)]
pub(crate) struct Packets {
    pub(crate) xmp: Option<Vec<u8>>,
    pub(crate) iptc: Option<Vec<u8>>,
    /// Photoshop's image resources, among which IPTC may be.
    pub(crate) resources: Vec<u8>,
    pub(crate) orientation: Option<Orientation>,
    /// Whether something was left out because of a limit.
    pub(crate) is_cut: bool,
}

pub(crate) fn find(file: impl Read + Seek) -> Packets {
    let mut search = Search { file, found: Packets::default(), reads: 0, read_bytes: 0 };
    search.any_file();
    search.found
}

struct Search<R> {
    file: R,
    found: Packets,
    reads: usize,
    read_bytes: u64,
}

fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Takes a number of `len` bytes from the start.
fn take_number(bytes: &mut &[u8], len: u64) -> Option<u64> {
    bytes.split_off(..usize::try_from(len).ok()?).map(big_endian)
}

impl<R: Read + Seek> Search<R> {
    fn read(&mut self, start: u64, len: u64) -> Option<Vec<u8>> {
        self.reads += 1;
        if self.reads > READS_MAX || len > XMP_BYTES_MAX as u64 || self.read_bytes + len > READ_BYTES_MAX {
            self.found.is_cut = true;
            return None;
        }
        // No file is that long, and so no sum of offsets overflows.
        self.file.seek(SeekFrom::Start(Some(start).filter(|start| *start < 1 << 60)?)).ok()?;
        let mut bytes = Vec::with_capacity(len.min(1 << 16) as usize);
        self.read_bytes += (&mut self.file).take(len).read_to_end(&mut bytes).ok()? as u64;
        (bytes.len() as u64 == len).then_some(bytes)
    }

    fn read_range(&mut self, range: Range<u64>) -> Option<Vec<u8>> {
        self.read(range.start, range.end.checked_sub(range.start)?)
    }

    /// The first packet is that of the picture; later ones are of gain maps and the like.
    fn xmp_at(&mut self, range: Range<u64>) {
        if self.found.xmp.is_none() {
            self.found.xmp = self.read_range(range);
        }
    }

    fn any_file(&mut self) -> Option<()> {
        let head = self.read(0, 12)?;
        let upright = Some(Orientation::default());
        match &head[..] {
            [0xff, 0xd8, ..] => self.jpeg(0),
            [0x89, b'P', b'N', b'G', ..] => {
                self.found.orientation = upright;
                self.png()
            }
            [b'R', b'I', b'F', b'F', .., b'W', b'E', b'B', b'P'] => {
                self.found.orientation = upright;
                self.webp()
            }
            [b'I', b'I', ..] | [b'M', b'M', ..] => self.tiff(),
            b"FUJIFILMCCD-" => {
                let jpeg_start = big_endian(&self.read(84, 4)?);
                self.jpeg(jpeg_start)
            }
            _ if matches!(
                &head[4..8],
                b"ftyp" | b"JXL " | b"moov" | b"mdat" | b"wide" | b"free" | b"skip" | b"pnot"
            ) =>
            {
                self.boxed_file()
            }
            _ => None,
        }
    }

    fn jpeg(&mut self, start: u64) -> Option<()> {
        const XMP: &[u8] = b"http://ns.adobe.com/xap/1.0/\0";
        const PHOTOSHOP: &[u8] = b"Photoshop 3.0\0";
        const EXIF: &[u8] = b"Exif\0\0";
        self.found.orientation = Some(Orientation::default());
        let (mut at, mut has_exif) = (start + 2, false);
        loop {
            let (marker, len) = match self.read(at, 4)?[..] {
                [0xff, 0xff, ..] => {
                    at += 1;
                    continue;
                }
                [0xff, marker, high, low] if marker != 0xda => {
                    (marker, big_endian(&[high, low]).checked_sub(2)?)
                }
                _ => return None,
            };
            let content = at + 4..at + 4 + len;
            at = content.end;
            if !matches!(marker, 0xe1 | 0xed) {
                continue;
            }
            let name = self.read(content.start, len.min(XMP.len() as u64))?;
            let after = |name: &[u8]| content.start + name.len() as u64..content.end;
            if name == XMP {
                self.xmp_at(after(XMP));
            } else if name.starts_with(PHOTOSHOP) {
                let piece = self.read_range(after(PHOTOSHOP))?;
                self.found.resources.extend(piece);
            } else if name.starts_with(EXIF) && !std::mem::replace(&mut has_exif, true) {
                self.exif(after(EXIF));
            }
        }
    }

    /// Only the orientation is taken from EXIF.
    fn exif(&mut self, range: Range<u64>) -> Option<()> {
        let bytes = self.read_range(range)?;
        let file = Cursor::new(bytes.strip_prefix(b"Exif\0\0").unwrap_or(&bytes));
        let mut inner =
            Search { file, found: Packets::default(), reads: self.reads, read_bytes: self.read_bytes };
        inner.tiff();
        (self.reads, self.read_bytes) = (inner.reads, inner.read_bytes);
        self.found.orientation = inner.found.orientation.or(self.found.orientation);
        Some(())
    }

    /// Also most RAW files, whatever number follows their byte order.
    fn tiff(&mut self) -> Option<()> {
        let head = self.read(0, 8)?;
        let number = if head[0] == b'I' { little_endian } else { big_endian };
        let directory = number(&head[4..]);
        let count = number(&self.read(directory, 2)?);
        let entries = self.read(directory + 2, count * 12)?;
        self.found.orientation = Some(Orientation::default());
        for entry in entries.chunks_exact(12) {
            const LONG: u64 = 4;
            let len = number(&entry[4..8]) * if number(&entry[2..4]) == LONG { 4 } else { 1 };
            let value = number(&entry[8..])..number(&entry[8..]) + len;
            match number(&entry[..2]) {
                274 => {
                    self.found.orientation =
                        Orientation::new(number(&entry[8..10])).or(self.found.orientation)
                }
                _ if len <= 4 => {}
                700 => self.xmp_at(value),
                33723 => self.found.iptc = self.read_range(value),
                34377 => self.found.resources = self.read_range(value).unwrap_or_default(),
                _ => {}
            }
        }
        Some(())
    }

    fn png(&mut self) -> Option<()> {
        let mut at = 8;
        loop {
            let head = self.read(at, 8)?;
            let content = at + 8..at + 8 + big_endian(&head[..4]);
            at = content.end + 4;
            match &head[4..] {
                b"eXIf" => self.exif(content),
                kind @ (b"iTXt" | b"zTXt" | b"tEXt") => self.png_text(kind, content),
                b"IEND" => return Some(()),
                _ => None,
            };
        }
    }

    fn png_text(&mut self, kind: &[u8], content: Range<u64>) -> Option<()> {
        let head = self.read(content.start, (content.end - content.start).min(32))?;
        let keyword = head.split(|byte| *byte == 0).next()?;
        let is_xmp = keyword == b"XML:com.adobe.xmp";
        if !is_xmp
            && !matches!(
                keyword,
                b"Raw profile type xmp" | b"Raw profile type iptc" | b"Raw profile type 8bim"
            )
        {
            return None;
        }
        let bytes = self.read_range(content.start + keyword.len() as u64 + 1..content.end)?;
        let (is_packed, text) = match kind {
            // Whether and how it is packed, its language, its keyword in that language.
            b"iTXt" => (*bytes.first()? != 0, bytes.get(2..)?.splitn(3, |byte| *byte == 0).nth(2)?),
            b"zTXt" => (true, bytes.get(1..)?),
            _ => (false, &bytes[..]),
        };
        let text = if is_packed { self.unpack(text)? } else { text.to_vec() };
        let packet = if is_xmp { text } else { raw_profile(&text)? };
        if keyword.ends_with(b"xmp") {
            self.found.xmp.get_or_insert(packet);
        } else if packet.starts_with(b"8BIM") {
            self.found.resources = packet;
        } else {
            self.found.iptc = Some(packet);
        }
        Some(())
    }

    fn unpack(&mut self, packed: &[u8]) -> Option<Vec<u8>> {
        let mut text = Vec::new();
        let unpacked =
            flate2::read::ZlibDecoder::new(packed).take(XMP_BYTES_MAX as u64).read_to_end(&mut text);
        self.read_bytes += text.len() as u64;
        self.found.is_cut |= text.len() == XMP_BYTES_MAX;
        (unpacked.is_ok() && text.len() < XMP_BYTES_MAX).then_some(text)
    }

    fn webp(&mut self) -> Option<()> {
        let mut at = 12;
        loop {
            let head = self.read(at, 8)?;
            let content = at + 8..at + 8 + little_endian(&head[4..]);
            at = content.end.next_multiple_of(2);
            match &head[..4] {
                b"XMP " => self.xmp_at(content),
                b"EXIF" => _ = self.exif(content),
                _ => {}
            }
        }
    }

    /// Takes the next box (ISO 14496-12) from a part of the file: its type and its content.
    fn next_box(&mut self, within: &mut Range<u64>) -> Option<([u8; 4], Range<u64>)> {
        let head = self.read(Some(within.start).filter(|start| start + 8 <= within.end)?, 8)?;
        let (head_len, len) = match big_endian(&head[..4]) {
            0 => (8, within.end - within.start),
            1 => (16, big_endian(&self.read(within.start + 8, 8)?)),
            len => (8, len),
        };
        let end = within.start.checked_add(len).filter(|end| len >= head_len && *end <= within.end)?;
        let content = within.start + head_len..end;
        within.start = end;
        Some((*head.last_chunk()?, content))
    }

    fn find_box(&mut self, mut within: Range<u64>, wanted: &[u8; 4]) -> Option<Range<u64>> {
        std::iter::from_fn(|| self.next_box(&mut within))
            .find(|(kind, _)| kind == wanted)
            .map(|(_, content)| content)
    }

    /// MP4, MOV, CR3, HEIC, AVIF and JPEG XL.
    fn boxed_file(&mut self) -> Option<()> {
        let mut rest = 0..self.file.seek(SeekFrom::End(0)).ok()?;
        loop {
            match self.next_box(&mut rest)? {
                ([b'u', b'u', b'i', b'd'], content) if self.read(content.start, 16)? == XMP_UUID => {
                    self.xmp_at(content.start + 16..content.end);
                }
                ([b'x', b'm', b'l', b' '], content) => self.xmp_at(content),
                ([b'm', b'o', b'o', b'v'], content) => _ = self.movie(content),
                ([b'm', b'e', b't', b'a'], content) => _ = self.items(content.start + 4..content.end),
                _ => {}
            }
        }
    }

    fn movie(&mut self, mut rest: Range<u64>) -> Option<()> {
        loop {
            let (kind, content) = self.next_box(&mut rest)?;
            if kind == *b"udta"
                && let Some(packet) = self.find_box(content.clone(), b"XMP_")
            {
                self.xmp_at(packet);
            } else if kind == *b"uuid" && self.read(content.start, 16)? == CANON_UUID {
                let exif = self.find_box(content.start + 16..content.end, b"CMT1")?;
                self.exif(exif);
            }
        }
    }

    /// In HEIF (ISO 23008-12), XMP and EXIF are items: `iinf` says which, and `iloc` where.
    fn items(&mut self, meta: Range<u64>) -> Option<()> {
        let places = self.find_box(meta.clone(), b"iloc").and_then(|iloc| self.read_range(iloc))?;
        let inline_start = self.find_box(meta.clone(), b"idat").map_or(0, |idat| idat.start);
        let mut infos = self.find_box(meta, b"iinf")?;
        infos.start += if self.read(infos.start, 1)? == [0] { 6 } else { 8 };
        let (mut exif_item, mut xmp_items) = (None, Vec::new());
        while let Some(info) = self.next_box(&mut infos).and_then(|(_, info)| self.read_range(info)) {
            let mut rest = info.get(4..)?;
            let item = take_number(&mut rest, if info[0] == 2 { 2 } else { 4 })?;
            match rest.get(2..6)? {
                b"Exif" => _ = exif_item.get_or_insert(item),
                b"mime" if rest.windows(7).any(|text| text == b"rdf+xml") => xmp_items.push(item),
                _ => {}
            }
        }
        if let Some(exif) = exif_item.and_then(|item| item_place(&places, item, inline_start)) {
            let skipped = 4 + big_endian(&self.read(exif.start, 4)?);
            self.exif(exif.start + skipped..exif.end);
        }
        // Gain maps, depth maps and mattes have packets of their own, often before that of the picture.
        for item in xmp_items.into_iter().take(16) {
            let packet = self.read_range(item_place(&places, item, inline_start)?)?;
            let has_words =
                |words: Words| Words { taken: None, orientation: None, ..words } != Words::default();
            if read_xmp(&packet).is_ok_and(has_words) {
                self.found.xmp.get_or_insert(packet);
            }
        }
        Some(())
    }
}

/// Where the first extent of an item lies, by the content of `iloc`.
fn item_place(mut rest: &[u8], wanted: u64, inline_start: u64) -> Option<Range<u64>> {
    let rest = &mut rest;
    let (version, sizes) = (take_number(rest, 4)? >> 24, take_number(rest, 2)?);
    let [offset_len, length_len, base_len, index_len] = [12, 8, 4, 0].map(|shift| sizes >> shift & 15);
    let (id_len, index_len) = (if version < 2 { 2 } else { 4 }, if version > 0 { index_len } else { 0 });
    for _ in 0..take_number(rest, id_len)? {
        let item = take_number(rest, id_len)?;
        let is_inline = version > 0 && take_number(rest, 2)? & 15 == 1;
        take_number(rest, 2)?;
        let (base, extent_count) = (take_number(rest, base_len)?, take_number(rest, 2)?);
        let mut extents =
            rest.split_off(..(extent_count * (index_len + offset_len + length_len)) as usize)?;
        if item == wanted {
            take_number(&mut extents, index_len)?;
            let start = base.checked_add(take_number(&mut extents, offset_len)?)?;
            let start = start.checked_add(if is_inline { inline_start } else { 0 })?;
            return Some(start..start.checked_add(take_number(&mut extents, length_len)?)?);
        }
    }
    None
}

/// ImageMagick's form for a text of a PNG: an empty line, a name, a length, and the bytes in hex.
fn raw_profile(text: &[u8]) -> Option<Vec<u8>> {
    let hex = text.splitn(4, |byte| *byte == b'\n').nth(3)?;
    let mut digits = hex.iter().filter_map(|digit| char::from(*digit).to_digit(16));
    Some(std::iter::from_fn(|| Some((digits.next()? << 4 | digits.next()?) as u8)).collect())
}
