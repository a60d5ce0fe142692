//! Chooses what a *version* (a filtered picture) keeps of its original's titles, descriptions, keywords and rights. These come
//! in two formats: XMP, a text in XML (a *packet*), and the older IPTC, a list of numbered fields (*data sets*).
//!
//! What would no longer be true is left out: orientation and sizes, pictures of the unfiltered photo, and references to parts of
//! the file that the version does not have. XMP or IPTC that cannot be understood, or that does not fit one segment of a JPEG,
//! is dropped as a whole. The result depends only on the bytes of the original, so every peer writes the same.
//!
//! A property of XMP has a name such as `dc:title`. What its *prefix* `dc` means, each packet declares for itself: the attribute
//! `xmlns:dc` gives the address of a *namespace*. So some rules name namespaces, and first look up their prefixes.

use containers::xmp;

use crate::jpeg_metadata::{IPTC_BYTES_MAX, XMP_BYTES_MAX};
use crate::location;

/// How much of XMP a version keeps. New versions use `Meta3`; `Meta2` is needed to make older ones again, byte for byte. The id
/// of the encoder, which each version names, ends with the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum XmpRules {
    /// `…/meta-2`: without orientation, sizes and thumbnails.
    Meta2,
    /// `…/meta-3`: also without properties about other parts of the original file, and about areas of a picture of another size.
    Meta3,
}

/// Beginnings of namespaces that describe further parts of a file: gain maps, second views, depth, sound.
const FILE_PART_NAMESPACES: [&str; 9] = [
    "http://ns.adobe.com/hdr-gain-map/",
    "http://ns.apple.com/HDRGainMap/",
    "http://ns.apple.com/pixeldatainfo/",
    "http://ns.google.com/photos/1.0/container/",
    "http://ns.google.com/photos/1.0/depthmap/",
    "http://ns.google.com/photos/1.0/image/",
    "http://ns.google.com/photos/1.0/audio/",
    "http://ns.google.com/photos/1.0/focus/",
    "http://ns.google.com/photos/dd/",
];
/// Beginnings of properties that announce a film behind the picture. Some makers use them in namespaces of their own.
pub(crate) const FILM_PROPERTIES: [&str; 4] = ["MotionPhoto", "MicroVideo", "OLivePhoto", "VideoLength"];
/// The position of the picture in a panorama, with its size.
const PANORAMA_NAMESPACE: &str = "http://ns.google.com/photos/1.0/panorama/";
/// Marked areas, such as faces.
const REGIONS_NAMESPACE: &str = "http://www.metadataworkinggroup.com/schemas/regions/";
/// The size of the picture in which these areas were marked.
const DIMENSIONS_NAMESPACE: &str = "http://ns.adobe.com/xap/1.0/sType/Dimensions#";
/// Properties that describe the pixels of the original, or refer to the rest of a packet that did not fit one segment.
const PIXEL_PROPERTIES: [&str; 7] = [
    "Orientation", "ImageWidth", "ImageLength", "PixelXDimension", "PixelYDimension", "Thumbnails",
    "HasExtendedXMP",
];

/// The properties of an XMP packet that a version of this width and height keeps, as a packet.
pub(crate) fn xmp_of_version(packet: &[u8], size: (u32, u32), rules: XmpRules) -> Option<Vec<u8>> {
    if packet.len() > XMP_BYTES_MAX {
        return None;
    }
    let has_meta_3 = rules == XmpRules::Meta3;
    let outdated_prefixes = if has_meta_3 { outdated_prefixes(packet, size) } else { Vec::new() };
    let is_outdated = |name: &str| {
        // The declaration of an outdated prefix is removed too. There the prefix comes second: `xmlns:dc`.
        let (first, second) = name.split_once(':').unwrap_or(("", name));
        let prefix = if first == "xmlns" { second } else { first };
        let announces_film = has_meta_3 && FILM_PROPERTIES.iter().any(|begin| second.starts_with(begin));
        let local_name = name.rsplit(':').next().unwrap_or(name);
        announces_film || outdated_prefixes.contains(&prefix) || PIXEL_PROPERTIES.contains(&local_name)
    };
    xmp::without_properties(packet, is_outdated)
}

/// The prefixes in a packet whose properties are not true for a version of this width and height.
fn outdated_prefixes(packet: &[u8], (width, height): (u32, u32)) -> Vec<&str> {
    let packet = Packet::read(packet);
    let is_other_panorama = packet
        .states_other_than(PANORAMA_NAMESPACE, "CroppedAreaImageWidthPixels", width)
        || packet.states_other_than(PANORAMA_NAMESPACE, "CroppedAreaImageHeightPixels", height);
    let has_other_regions = packet.states_other_than(DIMENSIONS_NAMESPACE, "w", width)
        || packet.states_other_than(DIMENSIONS_NAMESPACE, "h", height);
    let is_outdated = |uri: &str| {
        FILE_PART_NAMESPACES.iter().any(|namespace| uri.starts_with(namespace))
            || is_other_panorama && uri.starts_with(PANORAMA_NAMESPACE)
            || has_other_regions && uri.starts_with(REGIONS_NAMESPACE)
    };
    packet.declarations.iter().filter(|(_, uri)| is_outdated(uri)).map(|(prefix, _)| *prefix).collect()
}

/// What an XMP packet says.
struct Packet<'a> {
    /// Each property with its value.
    properties: Vec<(&'a str, &'a str)>,
    /// Each prefix that the packet declares, with the address of its namespace.
    declarations: Vec<(&'a str, &'a str)>,
}

impl<'a> Packet<'a> {
    fn read(packet: &'a [u8]) -> Packet<'a> {
        let properties = xmp::properties(packet);
        let declarations =
            properties.iter().filter_map(|(name, uri)| Some((name.strip_prefix("xmlns:")?, *uri))).collect();
        Packet { properties, declarations }
    }

    /// Whether the packet has the property `local_name` of `namespace` with another value than `number`.
    fn states_other_than(&self, namespace: &str, local_name: &str, number: u32) -> bool {
        self.properties.iter().any(|(name, value)| {
            name.rsplit(':').next() == Some(local_name)
                && self.is_in(name, namespace)
                && value.trim().parse() != Ok(number)
        })
    }

    /// Whether the prefix of this name stands for `namespace`.
    fn is_in(&self, name: &str, namespace: &str) -> bool {
        let prefix = name.split(':').next().unwrap_or_default();
        self.declarations.iter().any(|(declared, uri)| *declared == prefix && uri.starts_with(namespace))
    }
}

/// The data sets of IPTC that a version keeps: all but previews and pictures, which show the unfiltered photo (IPTC-IIM 4.2, §§ 7
/// to 9).
pub(crate) fn iptc_of_version(sets: &[u8]) -> Option<Vec<u8>> {
    let fits = sets.len() <= IPTC_BYTES_MAX;
    let is_picture = |record, set| matches!((record, set), (2, 200..=202) | (7..=9, _));
    fits.then(|| location::without_data_sets(sets, is_picture)).flatten()
}

#[cfg(test)]
mod tests {
    use filters::{Channels, Raster, Samples};

    use super::*;
    use crate::jpeg_metadata::{PHOTOSHOP_HEAD, XMP_HEAD, iptc_segment, xmp_and_iptc_of_jpeg};
    use crate::{
        Decoded, ENCODER_JPEG, ENCODER_PNG, ENCODER_WEBP, Limits, Media, Metadata, decode, encode_version,
        encode_version_by, without_location,
    };

    /// XMP as a photo manager writes it: a title, a place, the orientation, and a thumbnail of the unfiltered photo.
    const PACKET: &str = "<x:xmpmeta xmlns:x='adobe:ns:meta/'><r:D tiff:Orientation='6' dc:title='Hut in the fog' \
        xmpNote:HasExtendedXMP='AB'><xmp:Thumbnails>/9j/ the unfiltered face</xmp:Thumbnails><p:City>Bern</p:City></r:D></x:xmpmeta>";

    /// A data set of IPTC.
    fn set(record: u8, number: u8, value: &[u8]) -> Vec<u8> {
        [&[0x1c, record, number][..], &(value.len() as u16).to_be_bytes(), value].concat()
    }

    fn sets() -> Vec<u8> {
        [
            set(2, 5, b"Hut"),
            set(2, 90, b"Bern"),
            set(2, 202, b"the unfiltered face"),
            set(8, 10, b"more of it"),
        ]
        .concat()
    }

    fn picture(deep: bool) -> Raster {
        let samples = (0..16 * 8 * 3).map(|i: u16| i.wrapping_mul(77));
        let samples = if deep {
            Samples::U16(samples.collect())
        } else {
            Samples::U8(samples.map(|sample| sample as u8).collect())
        };
        Raster::new(16, 8, Channels::Rgb, samples).unwrap()
    }

    /// A JPEG with these segments; Photoshop's resources hold another one before IPTC.
    fn photo(xmp: &[u8], iptc: &[u8]) -> Vec<u8> {
        let plain = encode_version(&picture(false), Media::Jpeg, &Metadata::default()).unwrap().bytes;
        let mut resources = [PHOTOSHOP_HEAD, b"8BIM\x03\xed\x03dpi\0\0\0\x03abc\0"].concat();
        resources.extend(&iptc_segment(iptc)[PHOTOSHOP_HEAD.len()..]);
        let mut out = plain[..2].to_vec();
        for (marker, body) in [(0xe1, [XMP_HEAD, xmp].concat()), (0xed, resources)] {
            out.extend([0xff, marker]);
            out.extend(u16::try_from(body.len() + 2).unwrap().to_be_bytes());
            out.extend(body);
        }
        out.extend(&plain[2..]);
        out
    }

    fn read(file: &[u8]) -> Decoded {
        decode(file, &Limits::default()).unwrap()
    }

    fn has(bytes: &[u8], part: &str) -> bool {
        bytes.windows(part.len()).any(|window| window == part.as_bytes())
    }

    /// A version keeps the title of its photo, whatever the format of its file, but neither the photo's orientation nor its
    /// thumbnails.
    #[test]
    fn a_version_keeps_its_title() {
        let metadata = read(&photo(PACKET.as_bytes(), &sets())).metadata;
        assert_eq!(metadata.xmp.as_deref(), Some(PACKET.as_bytes()));
        assert_eq!(metadata.iptc, Some(sets()));
        for (deep, source, plain) in [
            (false, Media::Jpeg, ENCODER_JPEG),
            (false, Media::Png, ENCODER_WEBP),
            (true, Media::Png, ENCODER_PNG),
        ] {
            let version = encode_version(&picture(deep), source, &metadata).unwrap();
            assert_eq!(version.encoder, format!("{plain}/meta-2"));
            let again = read(&version.bytes).metadata;
            let packet = String::from_utf8(again.xmp.unwrap()).unwrap();
            assert!(packet.contains("dc:title='Hut in the fog'") && packet.contains("Bern"), "{packet}");
            for part in ["Orientation", "unfiltered face", "HasExtendedXMP"] {
                assert!(!has(&version.bytes, part), "{part}");
            }
            let jpeg = source == Media::Jpeg;
            assert_eq!(again.iptc, jpeg.then(|| [set(2, 5, b"Hut"), set(2, 90, b"Bern")].concat()));
            // A version of this version keeps the same.
            let twice =
                read(&encode_version(&picture(deep), source, &read(&version.bytes).metadata).unwrap().bytes);
            assert_eq!(twice.metadata.xmp.as_deref(), Some(packet.as_bytes()));
        }
    }

    /// A version has no gain map, no film and no depth map, and perhaps another size. Properties that say otherwise are removed,
    /// whatever their prefix; the others stay. Versions of earlier programs can still be made again, byte for byte.
    #[test]
    fn a_version_promises_nothing_that_is_gone() {
        let packet = "<x:xmpmeta xmlns:x='adobe:ns:meta/'><r:D xmlns:h='http://ns.adobe.com/hdr-gain-map/1.0/' \
            xmlns:P='http://ns.google.com/photos/1.0/panorama/' xmlns:C='http://ns.google.com/photos/1.0/container/' h:Version='1.0' \
            G:MotionPhoto='1' G:MicroVideoOffset='99' P:CroppedAreaImageWidthPixels='16' P:CroppedAreaImageHeightPixels='8' dc:title='Hut'>\
            <C:Directory><r:li h:GainMapMax='2'/></C:Directory></r:D></x:xmpmeta>";
        let told = |size| {
            String::from_utf8(xmp_of_version(packet.as_bytes(), size, XmpRules::Meta3).unwrap()).unwrap()
        };
        let same = told((16, 8));
        assert!(same.contains("dc:title='Hut'") && same.contains("P:CroppedAreaImageWidthPixels"), "{same}");
        for gone in ["gain", "h:", "Directory", "container", "MotionPhoto", "MicroVideo"] {
            assert!(!same.contains(gone), "{gone}: {same}");
        }
        assert!(!told((15, 8)).contains("P:") && !told((16, 9)).contains("panorama"));

        let metadata = Metadata { xmp: Some(packet.as_bytes().to_vec()), ..Metadata::default() };
        let now = encode_version(&picture(false), Media::Jpeg, &metadata).unwrap();
        assert_eq!(now.encoder, format!("{ENCODER_JPEG}/meta-3"));
        assert_eq!(encode_version_by(now.encoder, &picture(false), Media::Jpeg, &metadata).unwrap(), now);
        let before = format!("{ENCODER_JPEG}/meta-2");
        let before = encode_version_by(&before, &picture(false), Media::Jpeg, &metadata).unwrap();
        assert!(before.encoder.ends_with("/meta-2") && has(&before.bytes, "h:GainMapMax='2'"));
    }

    /// Marked faces are kept only if the version has the size at which they were marked.
    #[test]
    fn regions_go_with_their_size() {
        let packet = b"<D xmlns:m='http://www.metadataworkinggroup.com/schemas/regions/' xmlns:d='http://ns.adobe.com/xap/1.0/sType/Dimensions#'>\
            <m:Regions><m:AppliedToDimensions d:w='40' d:h='30'/>Ada</m:Regions></D>";
        let has_face = |size| has(&xmp_of_version(packet, size, XmpRules::Meta3).unwrap(), "Ada");
        assert!(has_face((40, 30)) && !has_face((30, 40)) && !has_face((20, 15)));
    }

    /// If the location was removed from a photo, its versions do not have it either.
    #[test]
    fn no_location_comes_back_with_a_version() {
        let stripped = without_location(&photo(PACKET.as_bytes(), &sets()), &Limits::default());
        let source = read(&stripped.unwrap().expect("there is a place"));
        let version = encode_version(&source.raster, Media::Jpeg, &source.metadata).unwrap();
        assert!(has(&version.bytes, "Hut in the fog") && has(&version.bytes, "\x02\x05\0\x03Hut"));
        assert!(!has(&version.bytes, "Bern"));
    }

    /// The first encoders kept neither XMP nor IPTC. Their versions can still be made again byte for byte, and photos without XMP
    /// and IPTC still give the same versions.
    #[test]
    fn what_was_written_before_is_written_again() {
        let metadata = read(&photo(PACKET.as_bytes(), &sets())).metadata;
        let plain = Metadata { xmp: None, iptc: None, ..metadata.clone() };
        for (deep, source, id) in [
            (false, Media::Jpeg, ENCODER_JPEG),
            (false, Media::Png, ENCODER_WEBP),
            (true, Media::Png, ENCODER_PNG),
        ] {
            let before = encode_version(&picture(deep), source, &plain).unwrap();
            assert_eq!(before.encoder, id);
            assert_eq!(encode_version_by(id, &picture(deep), source, &metadata).unwrap(), before);
            let now = encode_version(&picture(deep), source, &metadata).unwrap();
            assert_eq!(encode_version_by(now.encoder, &picture(deep), source, &metadata).unwrap(), now);
            assert_ne!(now, before);
        }
    }

    #[test]
    fn words_at_their_limits_and_one_past_them() {
        let packet = |len: usize| format!("<a>{}</a>", "x".repeat(len - 7)).into_bytes();
        let sets = |len: usize| {
            [
                set(2, 120, &[b'x'; 30_000]),
                set(2, 120, &[b'x'; 30_000]),
                set(2, 120, &vec![b'x'; len - 60_015]),
            ]
            .concat()
        };
        for (over, fits) in [(0, true), (1, false)] {
            let (xmp, iptc) = (packet(XMP_BYTES_MAX + over), sets(IPTC_BYTES_MAX + over));
            assert_eq!((xmp.len(), iptc.len()), (XMP_BYTES_MAX + over, IPTC_BYTES_MAX + over));
            let metadata = Metadata { xmp: Some(xmp), iptc: Some(iptc), ..Metadata::default() };
            for (source, both) in [(Media::Jpeg, true), (Media::Png, false)] {
                let version = encode_version(&picture(false), source, &metadata).unwrap();
                let found = read(&version.bytes).metadata;
                assert_eq!((found.xmp.is_some(), found.iptc.is_some()), (fits, fits && both), "{source:?}");
            }
        }
        // A WebP holds more than is taken over.
        let mut bytes = Vec::new();
        let mut writer = image_webp::WebPEncoder::new(&mut bytes);
        writer.set_xmp_metadata(packet(XMP_BYTES_MAX + 1));
        writer.encode(&[7; 12], 2, 2, image_webp::ColorType::Rgb8).unwrap();
        assert_eq!(read(&bytes).metadata.xmp, None);
    }

    /// What is no such text, or data that is not as it says, is left behind; the picture is there.
    #[test]
    fn what_is_not_understood_is_left_behind() {
        for (xmp, iptc) in [
            (&b"<a><b></a></b>"[..], &b"\x1c\x02\x05\xff\xffHut"[..]),
            (b"\xff\xfe<\0", b"Hut"),
            (b"<a b=c/>", b"\x1c\x02\x05\0\x09Hut"),
        ] {
            let source = read(&photo(xmp, iptc));
            assert!(source.metadata.xmp.is_some() && source.metadata.iptc.is_some());
            let version = encode_version(&source.raster, Media::Jpeg, &source.metadata).unwrap();
            assert_eq!(version.encoder, ENCODER_JPEG);
            let found = read(&version.bytes).metadata;
            assert_eq!((found.xmp, found.iptc), (None, None));
        }
        // Headers that end in the middle.
        let photo = photo(PACKET.as_bytes(), &sets());
        for cut in 2..700 {
            xmp_and_iptc_of_jpeg(&photo[..cut]);
        }
    }
}
