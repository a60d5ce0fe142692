//! Reads the files of phones and cameras: photos that are decoded, and files that are only stored. The samples have the same
//! picture in each format.

use crate::common::{exif, file, flat_jpeg, png_with_late, quarters, sample};
use codec::{
    CodecError, Limits, Media, Moment, UndecodedFile, UndecodedMedia, decode, decode_for_preview,
    decode_small, encode_version, probe, probe_for_preview, probe_undecoded, strip_location,
};
use filters::{Raster, Samples};
use image::ImageFormat;

fn read(name: &str) -> codec::Decoded {
    let bytes = sample(name);
    let decoded = decode(&bytes, &Limits::default()).unwrap_or_else(|error| panic!("{name}: {error}"));
    assert_eq!(probe(&bytes, &Limits::default()).as_ref(), Ok(&decoded.probe), "{name}");
    assert_eq!(
        codec::describe(&bytes, &Limits::default()),
        Ok(crate::common::description_of(&decoded)),
        "{name}"
    );
    decoded
}

/// How similar a decoded picture is to the original drawing: the peak signal-to-noise ratio in decibels, with both at a tenth of
/// their size.
fn likeness(raster: &Raster) -> f64 {
    let drawn = decode(&sample("tenth.png"), &Limits::default()).unwrap().raster;
    assert_eq!((raster.width, raster.height), (10 * drawn.width, 10 * drawn.height));
    let (samples, shift): (Vec<u32>, u32) = match &raster.samples {
        Samples::U8(samples) => (samples.iter().map(|sample| u32::from(*sample)).collect(), 0),
        Samples::U16(samples) => (samples.iter().map(|sample| u32::from(*sample)).collect(), 8),
    };
    let Samples::U8(expected) = &drawn.samples else { panic!("8 bits") };
    let (count, across) = (raster.channels.count(), raster.width as usize);
    let mut squares = 0.0;
    for (at, expected) in expected.iter().enumerate() {
        let (pixel, channel) = (at / 3, at % 3);
        let (x, y) = (pixel % drawn.width as usize * 10, pixel / drawn.width as usize * 10);
        let block =
            (0..100).map(|n| samples[((y + n / 10) * across + x + n % 10) * count + channel] >> shift);
        squares += (f64::from(block.sum::<u32>()) / 100.0 - f64::from(*expected)).powi(2);
    }
    10.0 * (255.0 * 255.0 * expected.len() as f64 / squares).log10()
}

#[test]
#[cfg(feature = "heic")]
fn heic_photos_look_as_they_should() {
    for name in [
        "420.heic", "422.heic", "10bit.heic", "grid.heic", "rotated.heic", "property-index-0.heic",
        "unlabelled-matrix.heic", "thumbnail-inside.heic",
    ] {
        let decoded = read(name);
        assert_eq!((decoded.probe.media, decoded.probe.orientation, decoded.damaged), (Media::Heic, 1, None));
        let likeness = likeness(&decoded.raster);
        assert!(likeness > 40.0, "{name}: {likeness} dB");
        assert_eq!(decode_small(&sample(name), &Limits::default()).unwrap(), decoded.raster);
    }
    let clear = read("alpha.heic");
    assert!(clear.raster.channels.has_alpha());
}

#[test]
#[cfg(feature = "heic")]
fn a_heic_has_its_date_and_a_version_of_it_is_a_jpeg() {
    let decoded = read("420.heic");
    assert_eq!(decoded.probe.taken.as_deref(), Some("2024-07-14T18:30:05"));
    let version = encode_version(&decoded.raster, Media::Heic, &decoded.metadata).unwrap();
    let again = decode(&version.bytes, &Limits::default()).unwrap();
    assert_eq!((again.probe.media, again.probe.taken), (Media::Jpeg, decoded.probe.taken));
    assert_eq!((again.probe.width, again.probe.orientation), (1200, 1));
}

#[test]
fn of_a_raw_the_largest_jpeg_is_shown() {
    let decoded = read("like-a.nef");
    assert_eq!((decoded.probe.media, decoded.probe.decoder), (Media::Nef, "zune-jpeg-0.5.15+raw"));
    assert_eq!(decoded.probe.taken.as_deref(), Some("2024-07-14T18:30:05"));
    assert_eq!(decoded.notes, ["shown is the JPEG that the camera put into it"]);
    let likeness = likeness(&decoded.raster);
    assert!(likeness > 40.0, "{likeness} dB");
}

#[test]
fn films_and_new_formats_say_what_they_are() {
    let check = |name: &str, kind: UndecodedMedia, size: (u32, u32), taken: Option<&str>| {
        let bytes = sample(name);
        let taken = taken.map(|second| Moment { second: second.into(), micros: 0 });
        let expect = UndecodedFile { kind, width: size.0, height: size.1, taken, damaged: None };
        assert_eq!(probe_undecoded(&bytes), Some(Ok(expect.clone())), "{name}");
        let refused = decode(&bytes, &Limits::default()).unwrap_err();
        assert_eq!(refused, CodecError::OnlyKept { what: kind.name() });
        for cut in 0..bytes.len() {
            match probe_undecoded(&bytes[..cut]) {
                Some(Ok(found)) => {
                    assert!(found.damaged.is_some() || kind == UndecodedMedia::JpegXl, "{name} cut to {cut}")
                }
                Some(Err(error)) => assert_eq!(error.code(), "damaged"),
                None => assert!(cut < 12),
            }
        }
    };
    check("small.avif", UndecodedMedia::Avif, (1200, 900), None);
    check("small.jxl", UndecodedMedia::JpegXl, (600, 450), None);
    // Apple's phones write the local time, others write UTC.
    check("hevc-rotated.mov", UndecodedMedia::Mov, (360, 480), Some("2024-07-14T18:30:05"));
    check("h264-rotated.mp4", UndecodedMedia::Mp4, (360, 480), Some("2024-07-14T16:30:05"));
    assert_eq!(probe_undecoded(&sample("tenth.png")), None);
}

/// A picture of 108 megapixels is too large for filters, but can be shown.
#[test]
fn a_huge_jpeg_is_seen_small() {
    let (bytes, limits) = (flat_jpeg(12_000, 9000), Limits::default());
    assert_eq!(probe(&bytes, &limits).unwrap_err().code(), "too_large");
    assert_eq!(decode(&bytes, &limits).unwrap_err().code(), "too_large");
    let header = probe_for_preview(&bytes, &limits).unwrap();
    assert!(header.only_small && header.decoded_bytes == 1500 * 1125);
    assert_eq!((header.width, header.height), (12_000, 9000));
    let seen = decode_for_preview(&bytes, &limits).unwrap();
    assert_eq!((seen.raster.width, seen.raster.height, seen.damaged), (1500, 1125, None));
    assert_eq!(seen.notes.len(), 1);
    assert_eq!(decode_for_preview(&bytes[..bytes.len() / 2], &limits).unwrap_err().code(), "damaged");
    // To be shown, a picture may have eight times as many pixels, but not more.
    let tight = Limits { pixels_max: 12_000 * 9000 / 8 - 1, ..limits };
    assert_eq!(decode_for_preview(&bytes, &tight).unwrap_err().code(), "too_large");
    // A progressive JPEG is refused, because the decoder would have to keep all of its data.
    let mut progressive = bytes;
    let frame = progressive.windows(2).position(|pair| pair == [0xff, 0xc0]).unwrap();
    progressive[frame + 1] = 0xc2;
    assert_eq!(decode_for_preview(&progressive, &limits).unwrap_err().code(), "too_large");
}

/// Some programs write EXIF and XMP behind the pixels of a PNG. Earlier versions of this program did not read them there, so
/// versions of such a picture name another decoder.
#[test]
fn what_stands_behind_a_pngs_pixels_counts() {
    let png = file(&quarters(32, 16), ImageFormat::Png);
    let xmp = b"XML:com.adobe.xmp\0\0\0\0\0<a dc:title='Hut'/>";
    let late = png_with_late(&png, &[(b"eXIf", &exif(true, 6, "2021:05:06 07:08:09")), (b"iTXt", xmp)]);
    let found = decode(&late, &Limits::default()).unwrap();
    assert_eq!((found.raster.width, found.probe.orientation), (16, 6));
    assert_eq!(found.probe.taken.as_deref(), Some("2021-05-06T07:08:09"));
    assert_eq!(found.metadata.xmp.as_deref(), Some(&b"<a dc:title='Hut'/>"[..]));
    assert_eq!(found.probe.decoder, "png-0.18.1+late");
    assert_eq!(decode(&png, &Limits::default()).unwrap().probe.decoder, "png-0.18.1");
}

/// Stray bytes between the segments of a JPEG are no damage; missing pixels are.
#[test]
fn damaged_means_that_pixels_are_missing() {
    let picture = quarters(640, 480);
    let sound = file(&picture, ImageFormat::Jpeg);
    let Samples::U8(samples) = &picture.samples else { panic!("8 bits") };
    let mut progressive = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut progressive, 90);
    encoder.set_progressive(true);
    encoder.encode(samples, 640, 480, jpeg_encoder::ColorType::Rgb).unwrap();
    for jpeg in [sound, progressive] {
        let tables = jpeg.windows(2).position(|pair| pair == [0xff, 0xdb]).unwrap();
        let strays = [&jpeg[..tables], &[0; 5], &jpeg[tables..]].concat();
        let (plain, strays) =
            (decode(&jpeg, &Limits::default()).unwrap(), decode(&strays, &Limits::default()).unwrap());
        assert_eq!((&strays.damaged, &strays.raster), (&None, &plain.raster));
        assert!(decode(&jpeg[..jpeg.len() * 2 / 3], &Limits::default()).unwrap().damaged.is_some());
    }
}

#[test]
#[cfg(feature = "heic")]
fn a_heic_loses_its_place_alone() {
    let limits = Limits::default();
    let photo = sample("420.heic");
    let stripped = strip_location(&photo, &limits).unwrap();
    assert_eq!(stripped.unread, [""; 0]);
    let (before, after) =
        (decode(&photo, &limits).unwrap(), decode(&stripped.bytes.unwrap(), &limits).unwrap());
    assert_eq!((&after.raster, &after.probe), (&before.raster, &before.probe));
    let latitude = |found: codec::Decoded| {
        let read = ::exif::Reader::new().read_raw(found.metadata.exif.unwrap()).unwrap();
        read.get_field(::exif::Tag::GPSLatitude, ::exif::In::PRIMARY).is_some()
    };
    assert!(latitude(before) && !latitude(after));
}

/// A Galaxy phone puts a whole MP4 behind the picture, with coordinates of its own.
#[test]
fn a_heic_loses_the_video_of_its_motion_photo() {
    let strip = |bytes: &[u8]| strip_location(bytes, &Limits::default()).unwrap();
    let photo = sample("420.heic");

    for kind in [b"mpvd", b"sefd"] {
        let video = containers::boxes::make_box(kind, &sample("hevc-rotated.mov"));
        assert_eq!(strip(&[&photo[..], &video].concat()), strip(&photo));
    }
}

#[test]
fn places_are_taken_out_of_new_formats_and_the_gain_map_stays() {
    let limits = Limits::default();
    let film = sample("hevc-rotated.mov");
    let has = |bytes: &[u8], part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
    assert!(has(&film, b"+48.8"));
    let stripped = strip_location(&film, &limits).unwrap().bytes.unwrap();
    assert!(!has(&stripped, b"+48.8") && stripped.len() == film.len());
    assert_eq!(probe_undecoded(&stripped), probe_undecoded(&film));
    // Two pictures in a file: the second is the gain map of the first.
    let picture = file(&quarters(64, 48), ImageFormat::Jpeg);
    let packet = format!(
        "<D xmlns:h='http://ns.adobe.com/hdr-gain-map/1.0/' h:Version='1.0' exif:GPSLatitude='46,1N'>{}</D>",
        "<C:Item I:Length='920'/>"
    );
    let xmp = [b"http://ns.adobe.com/xap/1.0/\0", packet.as_bytes()].concat();
    let head = [&[0xff, 0xe1][..], &(xmp.len() as u16 + 2).to_be_bytes(), &xmp].concat();
    let photo = [&picture[..2], &head, &picture[2..], &picture].concat();
    let stripped = strip_location(&photo, &limits).unwrap().bytes.unwrap();
    assert!(stripped.ends_with(&picture) && stripped.len() == photo.len());
    assert!(
        has(&stripped, b"h:Version='1.0'") && has(&stripped, b"I:Length='920'") && !has(&stripped, b"46,1N")
    );
}
