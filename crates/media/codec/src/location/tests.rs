//! Tests with files as cameras and programs write them. They have a location in every way that is known.

use super::*;
use crate::{Metadata, decode, encode_as};
use filters::{Channels, Raster, Samples};

/// Degrees as EXIF writes them, to be found again by their bytes.
const LATITUDE: &[u8] = b"LATITUDE degrees minutes";
/// Names and numbers that must be gone.
const PLACES: [&[u8]; 4] = [LATITUDE, b"46,1N", b"46.948", b"Bern"];
/// XMP with a location as a drone and a photo manager write it, in attributes and in an element.
const XML: &str = "<x:xmpmeta xmlns:x='adobe:ns:meta/'><r:D dc:title='Hut' exif:GPSLatitude='46,1N' \
    drone-dji:GpsLongtitude='+46.948'><p:City>Bern</p:City></r:D></x:xmpmeta>";
const BARE: &str = "<x:xmpmeta xmlns:x='adobe:ns:meta/'><r:D dc:title='Hut'></r:D></x:xmpmeta>";

const XMP: &[u8] = b"http://ns.adobe.com/xap/1.0/\0";
const LONG: u16 = 4;
const IFD: u16 = 13;

/// A TIFF structure of one order of bytes.
#[derive(Clone, Copy)]
struct Order {
    little: bool,
}

impl Order {
    fn short(self, value: u16) -> [u8; 2] {
        if self.little { value.to_le_bytes() } else { value.to_be_bytes() }
    }

    fn long(self, value: u32) -> [u8; 4] {
        if self.little { value.to_le_bytes() } else { value.to_be_bytes() }
    }

    /// Entries are tag, type, count and value; a value of text stands behind the directory, or in the entry if it fits.
    fn directory(self, at: usize, entries: &[(u16, u16, Value<'_>)], next: u32) -> Vec<u8> {
        let behind = at + 2 + entries.len() * 12 + 4;
        let (mut head, mut values) = (self.short(entries.len() as u16).to_vec(), Vec::new());
        for (tag, kind, value) in entries {
            let (count, value) = match value {
                Value::Short(value) => (1, [&self.short(*value)[..], &[0, 0]].concat()),
                Value::Long(value) => (1, self.long(*value).to_vec()),
                Value::Bytes(bytes) if bytes.len() <= 4 => {
                    let mut value = bytes.to_vec();
                    value.resize(4, 0);
                    (bytes.len(), value)
                }
                Value::Bytes(bytes) => {
                    let place = (behind + values.len()) as u32;
                    values.extend(*bytes);
                    values.resize(values.len().next_multiple_of(2), 0);
                    (bytes.len() / if *kind == 5 { 8 } else { 1 }, self.long(place).to_vec())
                }
            };
            head.extend(
                [&self.short(*tag)[..], &self.short(*kind), &self.long(count as u32), &value].concat(),
            );
        }
        head.extend(self.long(next));
        [head, values].concat()
    }

    fn header(self) -> Vec<u8> {
        let magic: &[u8] = if self.little { b"II*\0" } else { b"MM\0*" };
        [magic, &self.long(8)].concat()
    }
}

#[derive(Clone, Copy)]
enum Value<'a> {
    Short(u16),
    Long(u32),
    Bytes(&'a [u8]),
}

/// An EXIF block with a maker, an orientation, and the entries `more`. The GPS directory is at byte 200; the entry that points to
/// it has the type `pointer`.
fn block(little: bool, pointer: u16, more: &[(u16, u16, Value<'_>)]) -> Vec<u8> {
    let order = Order { little };
    let mut entries = vec![
        (0x010f, 2, Value::Bytes(b"Acme\0")),
        (0x0112, 3, Value::Short(6)),
        (0x8825, pointer, Value::Long(200)),
    ];
    entries.extend(more);
    entries.sort_by_key(|entry| entry.0);
    let mut out = order.header();
    let place = order.directory(200, &[(1, 2, Value::Bytes(b"N\0")), (2, 5, Value::Bytes(LATITUDE))], 0);
    out.resize(200, 0);
    out.extend(&place);
    // The first directory and its values follow the GPS directory.
    let at = out.len();
    out[4..8].copy_from_slice(&order.long(at as u32));
    out.extend(order.directory(at, &entries, 0));
    out
}

fn picture() -> Raster {
    let samples = (0..16 * 8 * 3).map(|i| (i * 7) as u8).collect();
    Raster::new(16, 8, Channels::Rgb, Samples::U8(samples)).unwrap()
}

fn has(bytes: &[u8], part: &[u8]) -> bool {
    find(bytes, part).is_some()
}

fn file(media: Media, exif: Option<Vec<u8>>) -> Vec<u8> {
    let metadata = Metadata { exif, ..Metadata::default() };
    encode_as(media, &picture(), &metadata).unwrap().bytes
}

fn segment(marker: u8, body: &[u8]) -> Vec<u8> {
    let len = (body.len() as u16 + 2).to_be_bytes();
    [&[0xff, marker][..], &len, body].concat()
}

/// A JPEG with these segments before its own.
fn jpeg(segments: &[Vec<u8>]) -> Vec<u8> {
    let plain = file(Media::Jpeg, None);
    [&plain[..2], &segments.concat(), &plain[2..]].concat()
}

fn strip(bytes: &[u8]) -> Stripped {
    strip_location(bytes, &Limits::default()).unwrap()
}

/// Strips a file and checks the result: it has the same pixels, orientation and date, and no location. Stripping it again changes
/// nothing.
fn check(bytes: &[u8]) -> Vec<u8> {
    let Stripped { bytes: stripped, unread, .. } = strip(bytes);
    let stripped = stripped.expect("there is a place");
    assert_eq!(unread, Vec::<String>::new());
    for part in PLACES {
        assert!(!has(&stripped, part), "{}", part.escape_ascii());
    }
    let (before, after) =
        (decode(bytes, &Limits::default()).unwrap(), decode(&stripped, &Limits::default()).unwrap());
    assert_eq!(after.raster, before.raster);
    assert_eq!(after.probe, before.probe);
    assert_eq!(strip(&stripped).bytes, None, "once is enough");
    stripped
}

#[test]
fn exif_loses_the_location_and_nothing_else_moves() {
    for (little, pointer) in [(true, LONG), (false, LONG), (true, IFD), (false, IFD), (true, 9)] {
        let before = block(little, pointer, &[]);
        assert!(has(&before, LATITUDE));
        let after = exif_without_location(&before);
        assert_eq!(after.len(), before.len());
        assert!(!has(&after, LATITUDE), "{pointer}");
        assert!(after[200..242].iter().all(|byte| *byte == 0), "the directory itself");
        let read = ::exif::Reader::new().read_raw(after.clone()).unwrap();
        let field = |tag| read.get_field(tag, ::exif::In::PRIMARY);
        assert!(field(::exif::Tag::GPSLatitude).is_none());
        assert_eq!(field(::exif::Tag::Make).unwrap().display_value().to_string(), "\"Acme\"");
        assert_eq!(Exif::new(&after).unwrap().orientation(), 6);
        assert_eq!(exif_without_location(&after), after);
    }
    // The entry for the GPS directory points to the first directory itself. The entry is removed, but the directory is not
    // overwritten.
    let mut twisted = block(true, LONG, &[]);
    let first = u32::from_le_bytes(twisted[4..8].try_into().unwrap()) as usize;
    twisted.copy_within(4..8, first + 2 + 24 + 8);
    assert_eq!(Exif::new(&exif_without_location(&twisted)).unwrap().orientation(), 6);
}

/// A thumbnail in an EXIF block has an EXIF block of its own, and so has one in XMP.
#[test]
fn thumbnails_lose_the_location() {
    let small = jpeg(&[segment(0xe1, &[b"Exif\0\0", &block(true, LONG, &[])[..]].concat())]);
    let order = Order { little: true };
    let mut outer = block(true, IFD, &[]);
    let at = outer.len();
    let second =
        [(0x0201, LONG, Value::Long((at + 30) as u32)), (0x0202, LONG, Value::Long(small.len() as u32))];
    outer.extend(order.directory(at, &second, 0));
    outer.extend(&small);
    // The link of the first directory, which has three entries.
    let first = u32::from_le_bytes(outer[4..8].try_into().unwrap()) as usize;
    outer[first + 38..first + 42].copy_from_slice(&order.long(at as u32));
    let after = exif_without_location(&outer);
    assert!(!has(&after, LATITUDE) && after.len() == outer.len());
    assert!(decode(&after[at + 30..], &Limits::default()).is_ok());

    let text = b"<D><g:image>\n/9j/4AAQ&#xA;SkZJRg</g:image><g:depth>AAA/9j/</g:depth></D>";
    let after = strip(&jpeg(&[segment(0xe1, &[XMP, text].concat())])).bytes.unwrap();
    assert!(!has(&after, b"4AAQ") && !has(&after, b"SkZJRg") && has(&after, b" </g:image>"));
    assert!(has(&after, b"AAA/9j/"));
}

fn set(number: u8, text: &[u8]) -> Vec<u8> {
    [&[0x1c, 2, number][..], &(text.len() as u16).to_be_bytes(), text].concat()
}

fn resource(id: u16, data: &[u8]) -> Vec<u8> {
    let len = (data.len() as u32).to_be_bytes();
    let pad = vec![0; data.len() % 2];
    [&b"8BIM"[..], &id.to_be_bytes(), &[0, 0], &len, data, &pad].concat()
}

#[test]
fn jpegs_lose_every_kind_of_place() {
    use md5::Digest as _;
    let md5 = |bytes: &[u8]| -> [u8; 16] { md5::Md5::digest(bytes).into() };
    let sets = [set(5, b"Hut"), set(90, b"Bern"), set(101, b"Bernese")].concat();
    let resources = [
        resource(0x0425, &md5(&sets)),
        resource(0x0404, &sets),
        resource(0x0424, XML.as_bytes()),
        resource(0x03ed, b"res"),
    ]
    .concat();
    let (first, second) = resources.split_at(40);
    let exif = |kind| [b"Exif\0\0", &block(false, kind, &[])[..]].concat();
    let bytes = jpeg(&[
        segment(0xe1, &exif(LONG)),
        segment(0xe1, &exif(IFD)),
        segment(0xe1, &[XMP, XML.as_bytes()].concat()),
        // Resources go on in the next segment.
        segment(0xed, &[b"Photoshop 3.0\0", first].concat()),
        segment(0xed, &[b"Photoshop 3.0\0", second].concat()),
        segment(0xe6, b"GoPro\0DEVC\0GPS5 46.948"),
        segment(0xfe, b"latitude 46.948"),
        segment(0xeb, b"JP\0\x01\0\0\0\x01 jumb c2pa, signed in Bern"),
    ]);
    let stripped = check(&bytes);
    assert_eq!(stripped.len(), bytes.len(), "nothing moves");
    assert!(has(&stripped, BARE.as_bytes()) && has(&stripped, b"Hut") && has(&stripped, b"res"));
    assert!(stripped.ends_with(&bytes[bytes.len() - 400..]), "the coded pixels are as they were");
    // The MD5 of IPTC is updated. Otherwise readers would think that another program changed IPTC.
    let mut kept = set(5, b"Hut");
    kept.resize(sets.len(), 0);
    let at = find(&stripped, &md5(&kept)[..8]);
    assert!(at.is_some());
    // Resources that cannot be read are removed.
    let torn = jpeg(&[segment(0xed, b"Photoshop 3.0\08BIM\x04\x04\0\0\0\0\0\x09Bern")]);
    assert!(!has(&strip(&torn).bytes.unwrap(), b"Bern"));
    assert_eq!(strip(&jpeg(&[])).bytes, None);
}

/// An XMP packet is longer than a segment. The first packet names the rest by its MD5.
#[test]
fn the_rest_of_a_long_xmp_packet_is_removed_with_its_name() {
    let digest = "0123456789ABCDEF0123456789ABCDEF";
    let first = format!("<D dc:title='Hut' xmpNote:HasExtendedXMP='{digest}'/>");
    let rest =
        format!("http://ns.adobe.com/xmp/extension/\0{digest}\0\0\0\x17\0\0\0\0<rdf:RDF>Bern</rdf:RDF>");

    let bytes = jpeg(&[segment(0xe1, &[XMP, first.as_bytes()].concat()), segment(0xe1, rest.as_bytes())]);
    let stripped = check(&bytes);
    assert!(has(&stripped, b"dc:title='Hut'") && !has(&stripped, digest.as_bytes()));
}

/// A gain map and a film follow the picture in the file. An index, and lengths in XMP, say where the gain map is.
#[test]
fn gain_maps_stay_and_films_go() {
    let map = jpeg(&[segment(0xe1, &[b"Exif\0\0", &block(true, LONG, &[])[..]].concat())]);
    let index = |at: u32, len: u32, count: u32| {
        let order = Order { little: false };
        let entry = |size: u32, at: u32| [[0, 3, 0, 0], order.long(size), order.long(at), [0; 4]].concat();
        let entries = [entry(0, 0), entry(len, at)].concat();
        let directory = order.directory(8, &[(0xb002, 7, Value::Bytes(&entries))], 0);
        assert_eq!(count, 2);
        segment(0xe2, &[b"MPF\0", &order.header()[..], &directory].concat())
    };
    let xmp = "<D GCamera:MotionPhoto='1' I:Semantic='GainMap' I:Length='900' exif:GPSLatitude='46,1N'/>";
    let make =
        |at: u32| jpeg(&[index(at, map.len() as u32, 2), segment(0xe1, &[XMP, xmp.as_bytes()].concat())]);
    // Counted from behind `MPF\0`, which is at 10.
    let first = make(make(0).len() as u32 - 10);
    let both = [&first[..], &map].concat();
    let stripped = check(&both);
    assert_eq!(stripped.len(), both.len());
    assert!(has(&stripped, b"GCamera:MotionPhoto='1'") && has(&stripped, b"MPF\0MM"));
    assert!(decode(&stripped[first.len()..], &Limits::default()).is_ok());

    let film = [&both[..], b"\0\0\0\x18ftypmp42, taken at 46.948"].concat();
    let stripped = check(&film);
    assert_eq!(stripped.len(), both.len());
    assert!(
        !has(&stripped, b"MotionPhoto") && has(&stripped, b"MPF\0MM") && has(&stripped, b"I:Length='900'")
    );
    // If the index points to something that is no picture, both are removed.
    let other = [&first[..], b"no picture, taken at 46.948 degrees"].concat();
    let stripped = check(&other);
    assert!(stripped.len() == first.len() && !has(&stripped, b"MPF\0"));
}

#[test]
fn notes_of_cameras_lose_the_location() {
    let order = Order { little: true };
    let notes = |maker: &[u8], notes: &[u8]| {
        let mut out = order.header();
        let entries = [(0x010f, 2, Value::Bytes(maker)), (0x927c, 7, Value::Bytes(notes))];
        out.extend(order.directory(8, &entries, 0));
        out
    };
    // Offsets in Panasonic's notes count from the beginning of the EXIF block. The notes follow the header (8 bytes), a directory
    // with two entries (30) and the name of the maker (10).
    let begin = 8 + 30 + 10;
    let fields = [(0x51, 2, Value::Bytes(b"LUMIX G 20mm\0")), (0x6d, 7, Value::Bytes(b"Bern\0\0\0\0"))];
    let panasonic = [b"Panasonic\0\0\0", &order.directory(begin + 12, &fields, 0)[..]].concat();
    let nikon = [
        &b"Nikon\0\x02\x11\0\0"[..],
        &order.header(),
        &order.directory(
            8,
            &[(0x39, 7, Value::Bytes(b"0100Bern")), (0x84, 2, Value::Bytes(b"20mm f/1.7"))],
            0,
        ),
    ]
    .concat();
    let samsung = order.directory(
        0,
        &[(0x31, 2, Value::Bytes(b"Bern, old town")), (0xa003, 2, Value::Bytes(b"20mm f/1.7"))],
        0,
    );
    for (maker, data, kept) in [
        (&b"Panasonic\0"[..], &panasonic, &b"LUMIX G 20mm"[..]),
        (b"NIKON CORP", &nikon, b"20mm f/1.7"),
        (b"SAMSUNG\0\0\0", &samsung, b"20mm f/1.7"),
    ] {
        let bytes = jpeg(&[segment(0xe1, &[b"Exif\0\0", &notes(maker, data)[..]].concat())]);
        let stripped = check(&bytes);
        assert!(has(&stripped, kept), "{}", maker.escape_ascii());
    }
    // Notes in unknown formats are removed. So are notes of Nikon and Samsung whose directory cannot be read.
    for (maker, data, goes) in [
        (&b"Acme\0"[..], &b"who knows what"[..], true),
        (b"Canon\0", b"who knows what", false),
        (b"Canon\0", b"{\"Latitude\":46.948, who knows what}", true),
        (b"NIKON CORP", b"Nikon\0\x02\x11\0\0who knows what", true),
        (b"NIKON CORP", b"Nikon\0\x02\x11\0\0II*\0\xff\0\0\0who knows", true),
        (b"SAMSUNG\0", b"\0\0who knows what", true),
    ] {
        let bytes = jpeg(&[segment(0xe1, &[b"Exif\0\0", &notes(maker, data)[..]].concat())]);
        let stripped = strip(&bytes);
        assert_eq!(stripped.unread, [""; 0]);
        assert_eq!(stripped.bytes.is_some_and(|bytes| !has(&bytes, b"who knows")), goes);
    }
}

/// Adobe's converter puts the notes of the camera, and other data of the original file, into the private data of a DNG.
#[test]
fn dngs_lose_the_location_in_their_private_data() {
    let order = Order { little: true };
    let dng = |maker: &[u8], more: &[(u16, u16, Value<'_>)]| {
        let mut entries = vec![(0x010f, 2, Value::Bytes(maker)), (0xc612, 1, Value::Bytes(&[1, 4, 0, 0]))];
        entries.extend(more);
        [order.header(), order.directory(8, &entries, 0)].concat()
    };
    let adobe_block = |kind: &[u8], content: &[u8]| {
        let pad = vec![0; content.len() % 2];
        [kind, &(content.len() as u32).to_be_bytes(), content, &pad].concat()
    };
    let fields = [(0x39, 7, Value::Bytes(b"0100Bern")), (0x84, 2, Value::Bytes(b"20mm f/1.7"))];
    let nikon = [&b"Nikon\0\x02\x11\0\0"[..], &order.header(), &order.directory(8, &fields, 0)].concat();
    // These notes began at byte 700 of the original file, from whose beginning their offsets count.
    let fields = [(0x51, 2, Value::Bytes(b"20mm f/1.7\0")), (0x6d, 7, Value::Bytes(b"Bern\0\0\0\0"))];
    let panasonic = [&b"Panasonic\0\0\0"[..], &order.directory(700 + 12, &fields, 0)].concat();
    for (maker, notes, before_notes) in [
        (&b"NIKON CORP\0"[..], &nikon, &b""[..]),
        (b"Panasonic\0", &panasonic, b""),
        // From a JPEG, Camera Raw copies 12 other bytes too.
        (b"Panasonic\0", &panasonic, b"12 bytes too"),
    ] {
        let content = [&b"II\0\0\x02\xbc"[..], before_notes, notes].concat();
        let blocks = [adobe_block(b"SR2 ", b"odd"), adobe_block(b"MakN", &content)].concat();
        let private_data = [maker_notes::ADOBE_HEAD, &blocks].concat();
        let bytes = dng(maker, &[(0xc634, 1, Value::Bytes(&private_data))]);
        let Stripped { bytes: stripped, unread, .. } = strip(&bytes);
        let stripped = stripped.expect("there is a place");
        assert!(!has(&stripped, b"Bern") && has(&stripped, b"20mm f/1.7"), "{}", maker.escape_ascii());
        assert_eq!((stripped.len(), unread), (bytes.len(), Vec::new()));
        assert_eq!(strip(&stripped).bytes, None);
    }
    // What cannot be read stays, and is reported.
    let private_data = [maker_notes::ADOBE_HEAD, &adobe_block(b"Pano", b"who knows what")].concat();
    let bytes = dng(
        b"Acme\0",
        &[
            (0xc634, 1, Value::Bytes(&private_data)),
            (0xc68c, 7, Value::Bytes(b"packed, with GPS5 by chance")),
        ],
    );
    let unread = ["data of Adobe's converter (Pano)", "the original RAW file in it"].map(str::to_owned);
    assert_eq!(strip(&bytes), Stripped { bytes: None, unread: unread.into() });
}

/// Anything may stand in a comment.
#[test]
fn comments_are_removed() {
    let gif = |text: &[u8]| {
        let (first, second) = text.split_at(4);
        let comment = [&b"!\xfe\x04"[..], first, &[second.len() as u8], second, b"\0"].concat();
        [&b"GIF89a\x01\0\x01\0\0\0\0"[..], &comment, b",\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;"].concat()
    };
    let png = |text: &[u8]| {
        let plain = file(Media::Png, None);
        let texts = [chunk(b"tEXt", b"Software\0calotype"), chunk(b"tEXt", &[b"Comment\0", text].concat())];
        [&plain[..33], &texts.concat(), &plain[33..]].concat()
    };
    let jpeg = |text: &[u8]| jpeg(&[segment(0xfe, text)]);
    for make in [&gif as &dyn Fn(&[u8]) -> Vec<u8>, &png, &jpeg] {
        let stripped = strip(&make(b"Hut 46.9481, 7.4474"));
        assert!(stripped.unread.is_empty() && !has(&stripped.bytes.unwrap(), b"46.9481"));
    }
}

/// None of these has a word that tells of a location.
#[test]
fn segments_that_are_not_listed_are_removed() {
    for (marker, head) in
        [(0xe1, &b"FLIR\0"[..]), (0xe1, b"PARROT\0"), (0xe5, b"RMETA\0"), (0xeb, b"JP\0\x01c2pa")]
    {
        check(&jpeg(&[segment(marker, &[head, b"46.948"].concat())]));
    }
}

fn chunk(kind: &[u8], data: &[u8]) -> Vec<u8> {
    let body = [kind, data].concat();
    let sum = super::png::crc(&body).to_be_bytes();
    [&(data.len() as u32).to_be_bytes()[..], &body, &sum].concat()
}

#[test]
fn pngs_lose_the_location() {
    let png = file(Media::Png, Some(block(true, IFD, &[])));
    let packed = fdeflate::compress_to_vec;
    let digits = |kind: &str, data: &[u8]| {
        let hex: String = data.iter().map(|byte| format!("{byte:02x}")).collect();
        let lines: Vec<&str> =
            hex.as_bytes().chunks(72).map(|line| std::str::from_utf8(line).unwrap()).collect();
        format!("\n{kind}\n{:8}\n{}\n", data.len(), lines.join("\n")).into_bytes()
    };
    let exif = [b"Exif\0\0", &block(true, LONG, &[])[..]].concat();
    let sets = resource(0x0404, &[set(5, b"Hut in IPTC"), set(90, b"Bern")].concat());
    let texts = [
        chunk(b"iTXt", &[b"XML:com.adobe.xmp\0\0\0\0\0", XML.as_bytes()].concat()),
        chunk(b"iTXt", &[&b"XML:com.adobe.xmp\0\x01\0en\0word\0"[..], &packed(XML.as_bytes())].concat()),
        chunk(b"zTXt", &[&b"Raw profile type exif\0\0"[..], &packed(&digits("exif", &exif))].concat()),
        chunk(b"tEXt", &[&b"Raw profile type iptc\0"[..], &digits("iptc", &sets)].concat()),
        chunk(b"tEXt", b"exif:GPSLatitude\x0046.948"),
        chunk(b"tEXt", b"Title\0Hut in a word"),
        chunk(b"caBX", b"jumb c2pa, signed"),
    ];
    // Behind the header, whose chunk ends at 33.
    let bytes = [&png[..33], &texts.concat(), &png[33..]].concat();
    let stripped = check(&bytes);
    let count = |part: &[u8]| stripped.windows(part.len()).filter(|window| *window == part).count();
    assert_eq!(count(BARE.as_bytes()), 2);
    assert!(has(&stripped, b"XML:com.adobe.xmp\0\0\0en\0word\0<") && has(&stripped, b"Hut in a word"));
    let hex = |part: &[u8]| part.iter().map(|byte| format!("{byte:02x}")).collect::<String>().into_bytes();
    assert_eq!((count(&hex(b"Acme")), count(&hex(b"Hut in IPTC"))), (1, 1));
    assert!(
        !has(&stripped, &hex(&LATITUDE[..8])) && !has(&stripped, &hex(b"Bern")) && !has(&stripped, b"c2pa")
    );
}

#[test]
fn webps_tiffs_and_gifs_lose_the_location() {
    let webp = file(Media::Webp, Some(block(false, IFD, &[])));
    let pad = vec![0; XML.len() % 2];
    let xmp = [b"XMP ", &(XML.len() as u32).to_le_bytes()[..], XML.as_bytes(), &pad].concat();
    let mut both = [&webp[..], &xmp].concat();
    let size = (both.len() - 8) as u32;
    both[4..8].copy_from_slice(&size.to_le_bytes());
    let stripped = check(&both);
    assert!(has(&stripped, BARE.as_bytes()) && stripped.len() == both.len());

    // A TIFF of 2 × 1 grey pixels at 8, its directory behind all values: GeoTIFF, XMP, IPTC, and EXIF by type 13.
    let order = Order { little: true };
    let sets = [set(5, b"Hut"), set(90, b"Bern")].concat();
    let mut tiff = order.header();
    tiff.extend([7, 9]);
    let place = tiff.len();
    tiff.extend(order.directory(place, &[(1, 2, Value::Bytes(b"N\0")), (2, 5, Value::Bytes(LATITUDE))], 0));
    let below = tiff.len();
    tiff.extend(order.directory(
        below,
        &[(0x8825, IFD, Value::Long(place as u32)), (0x9286, 7, Value::Bytes(b"{'longitude':46.948}"))],
        0,
    ));
    let at = tiff.len();
    let short = |value| Value::Short(value);
    let entries = [
        (0x0100, 3, short(2)),
        (0x0101, 3, short(1)),
        (0x0102, 3, short(8)),
        (0x0103, 3, short(1)),
        (0x0106, 3, short(1)),
        (0x0111, LONG, Value::Long(8)),
        (0x0115, 3, short(1)),
        (0x0116, 3, short(1)),
        (0x0117, LONG, Value::Long(2)),
        (0x02bc, 1, Value::Bytes(XML.as_bytes())),
        (0x83bb, 7, Value::Bytes(&sets)),
        (0x8769, IFD, Value::Long(below as u32)),
        (0x87b1, 2, Value::Bytes(b"CH1903 / LV03, Bern|")),
    ];
    tiff.extend(order.directory(at, &entries, 0));
    tiff[4..8].copy_from_slice(&order.long(at as u32));
    let stripped = check(&tiff);
    assert!(has(&stripped, BARE.as_bytes()) && has(&stripped, b"Hut") && !has(&stripped, b"LV03"));
    assert_eq!(stripped.len(), tiff.len());

    // A GIF with XMP. The bytes of `tail` lead a reader that takes them for the lengths of blocks to the end.
    let gif = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff";
    let tail: Vec<u8> = std::iter::once(1).chain((0..=255).rev()).chain([0]).collect();
    let xml = "<r:R><r:D dc:title='Hut' exif:GPSLatitude='46,1N'/></r:R>";
    let pixels = b",\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;";
    let bytes = [&gif[..], b"!\xff\x0bXMP DataXMP", xml.as_bytes(), &tail, pixels].concat();
    let stripped = check(&bytes);
    assert!(has(&stripped, b"dc:title='Hut'/></r:R>") && stripped.len() == bytes.len());
}

/// A file may be cut off anywhere, and any of its bytes may be changed. The result is an error or a file that is no longer, never
/// a panic.
#[test]
fn torn_files_are_errors_or_files() {
    let limits = Limits::default();
    for media in [Media::Jpeg, Media::Png, Media::Webp] {
        let whole = file(
            media,
            Some(block(true, LONG, &[(0x927c, 7, Value::Bytes(b"Panasonic\0\0\0\x01\0g\0\x07\0"))])),
        );
        for end in 0..whole.len() {
            let _ = strip_location(&whole[..end], &limits);
        }
        for at in 0..whole.len().min(500) {
            for value in [0, 0x7f, 0xff] {
                let mut changed = whole.clone();
                changed[at] = value;
                if let Ok(Some(stripped)) = without_location(&changed, &limits) {
                    assert!(stripped.len() <= changed.len(), "{media:?} {at}");
                }
            }
        }
    }
    for little in [true, false] {
        let whole = block(little, IFD, &[(0x8649, 7, Value::Bytes(b"8BIM\x04\x04\0\0\0\0\0\x04Bern"))]);
        for at in 0..whole.len() {
            for value in [0, 8, 0x62, 0xff] {
                let mut changed = whole.clone();
                changed[at] = value;
                assert_eq!(exif_without_location(&changed).len(), changed.len());
            }
        }
    }
    let short = Limits { file_bytes_max: 9, ..limits };
    assert!(matches!(
        without_location(&[0xff; 10], &short),
        Err(CodecError::FileTooLarge { bytes: 10, limit: 9 })
    ));
}
