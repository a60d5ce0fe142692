//! Dates of scans, in names, and of films that were taken in other time zones.

use codec::Metadata;
use serde_json::json;

use super::{added, album, jpeg, json_with, tiff};
use crate::readers::are_installed;
use testkit::World;
use testkit::formats::{ffmpeg, iso_box, position, put, read};

/// Two hours ahead of UTC in summer, one in winter.
const ZONE: (&str, &str) = ("TZ", "CET-1CEST,M3.5.0,M10.5.0/3");

#[test]
fn a_scan_has_the_day_on_which_it_was_taken() {
    let world = World::new();
    let exif = |tag| Some(tiff(b"II*\0", &[], &[(tag, "2024:01:01 10:00:00")]));
    let (changed, digitized) = (exif(0x0132), exif(0x9004));
    let xmp = |date: &str| Some(format!("<x><D photoshop:DateCreated='{date}'/></x>").into_bytes());
    let iptc = |sets: &[u8]| Some(sets.to_vec());
    let files = [
        ("edited.jpg", changed.clone(), xmp("1974-08-17T15:00:00"), None, "1974-08-17T15:00:00"),
        ("month.jpg", digitized.clone(), xmp("1965-07"), None, "1965-07-01T00:00:00"),
        (
            "press.jpg",
            digitized,
            None,
            iptc(b"\x1c\x02\x37\0\x0819740817\x1c\x02\x3c\0\x0b150000+0100"),
            "1974-08-17T15:00:00",
        ),
        ("year.jpg", None, None, iptc(b"\x1c\x02\x37\0\x0819650000"), "1965-01-01T00:00:00"),
        ("beside.jpg", changed.clone(), None, None, "1965-01-01T00:00:00"),
        ("IMG_20200102_030405.jpg", changed.clone(), None, None, "2020-01-02T03:04:05"),
        ("IMG_20210102_030405.jpg", exif(0x9003), None, None, "2024-01-01T10:00:00"),
        ("IMG-20240101-WA0001.jpg", changed.clone(), None, None, "2024-01-01T10:00:00"),
        ("only-changed.jpg", changed, None, None, "2024-01-01T10:00:00"),
    ];
    for (seed, (name, exif, xmp, iptc, _)) in (0..).zip(files.clone()) {
        put(&world, &format!("scans/{name}"), &jpeg(seed, &Metadata { exif, icc: None, xmp, iptc }));
    }
    put(&world, "scans/beside.xmp", &xmp("1965").unwrap());
    let reply = album(&world).json(&["add-image", "scans"]);
    for (name, .., taken) in files {
        assert_eq!(added(&reply, name)["taken"], taken, "{name}");
    }
}

#[test]
fn only_the_names_of_known_programs_tell_a_date() {
    let world = World::new();
    let time = Some("2023-01-02T15:04:05");
    let names = [
        ("IMG-20240203-WA0001", Some("2024-02-03T00:00:00")),
        ("Screenshot_20230102-150405_Maps", time),
        ("Screenshot_2023-01-02-15-04-05-123_com.maps", time),
        ("Screenshot 2023-01-02 at 3.04.05\u{202f}PM", time),
        ("Screenshot from 2023-01-02 15-04-05", time),
        ("Bildschirmfoto 2023-01-02 um 15.04.05", time),
        ("Capture d’e\u{301}cran 2023-01-02 a\u{300} 15.04.05", time),
        ("WhatsApp Image 2023-01-02 at 15.04.05 (1)", time),
        ("signal-2023-01-02-150405", time),
        ("20230102_150405", time),
        ("img20230102150405", time),
        ("PXL_20230102_140405123.MP", time),
        ("Imagem do WhatsApp de 2023-01-02 à(s) 15.04.05_a1b2c3d4", time),
        ("WhatsApp Görsel 2023-01-02 saat 15.04.05_c201a54b", time),
        ("Immagine WhatsApp 2023-01-02 ore 15.04.05_8215d074", time),
        ("00000163-PHOTO-2023-01-02-15-04-05", time),
        ("微信图片_20230102150405", time),
        ("QQ图片20230102150405", time),
        ("photo_12@02-01-2023_15-04-05", time),
        ("photo_3_2023-01-02_15-04-05", time),
        ("изображение_viber_2023-01-02_15-04-05-151", time),
        ("KakaoTalk_Photo_2023-01-02-15-04-05 001", time),
        ("messageImage_1672668245000", time),
        ("00000IMG_00000_BURST20230102150405123_COVER", time),
        ("Zrzut ekranu 2023-01-02 150405", time),
        ("Näyttökuva 2023-1-2 kello 15.04.05", time),
        ("Captura de pantalla 2023-01-02 a la(s) 3.04.05 p.\u{a0}m.", time),
        ("截屏2023-01-02 下午3.04.05", time),
        ("스크린샷 2023-01-02 오후 3.04.05", time),
        ("스크린샷 2023-01-02 오전 12.04.05", Some("2023-01-02T00:04:05")),
        ("2023-01-02 Paris 150405", None),
        ("IMG_20230102_copy_150405", None),
        ("12345678_20230102150405_n", None),
        ("IMG_20230102", None),
        ("IMG_20231302_150405", None),
        ("invoice 20230102_150405", None),
        ("12340102_150405", None),
        ("2012011012345_2012011012345678_n", None),
    ];
    for (seed, (name, _)) in (0..).zip(names) {
        put(&world, &format!("phone/{name}.jpg"), &jpeg(seed, &Metadata::default()));
    }
    let reply = json_with(&album(&world), &["add-image", "phone"], ZONE);
    for (name, taken) in names {
        let name = crdt::name::image_name(&format!("{name}.jpg")).unwrap();
        assert_eq!(added(&reply, &name)["taken"], json!(taken), "{name}");
    }
}

#[test]
fn a_film_has_the_time_of_the_cameras_clock() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let made = "-metadata creation_time=2023-07-05T03:05:01Z";
    let offset = "-movflags use_metadata_tags -metadata com.samsung.android.utc_offset=-0330";
    std::fs::create_dir(world.path("films")).unwrap();
    ffmpeg(
        &world,
        &format!(
            "-f lavfi -i testsrc=size=32x32:duration=0.1 {made} films/utc.mp4 {made} films/utc.mkv {made} {offset} films/samsung.mp4"
        ),
    );
    let plain = read(&world, "films/utc.mp4");
    // The index is the last box, and gets its user data before ffmpeg's.
    let index = position(&plain, b"moov") - 4;
    let with_user_data = |data: Vec<u8>| {
        [plain[..index].to_vec(), iso_box(b"moov", &[&iso_box(b"udta", &data), &plain[index + 8..]].concat())]
            .concat()
    };
    put(&world, "films/canon.mp4", &with_user_data(iso_box(b"CNTH", b"\0\x092023:07:04 20:05:01\0")));
    put(&world, "films/gopro.mp4", &with_user_data(iso_box(b"FIRM", b"HD7.01")));
    let xml = iso_box(b"meta", b"\0\0\0\0<CreationDate value=\"2023-07-04T21:05:01-06:00\"/>");
    put(&world, "films/sony.mp4", &[plain.clone(), xml].concat());
    let reply = json_with(&album(&world), &["add-image", "films"], ZONE);
    for (name, taken) in [
        ("utc.mp4", "2023-07-05T05:05:01"),
        ("utc.mkv", "2023-07-05T05:05:01"),
        ("samsung.mp4", "2023-07-04T23:35:01"),
        ("canon.mp4", "2023-07-04T20:05:01"),
        ("gopro.mp4", "2023-07-05T03:05:01"),
        ("sony.mp4", "2023-07-04T21:05:01"),
    ] {
        assert_eq!(added(&reply, name)["taken"], taken, "{name}");
    }
}

#[test]
fn a_converted_film_has_the_date_of_its_content() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    std::fs::create_dir(world.path("films")).unwrap();
    let films = [
        ("zone.m4v", "2011-08-06T15:20:00+0200", "2011-08-06T15:20:00"),
        ("zone.mov", "2011-08-06T15:20:01+0200", "2011-08-06T15:20:01"),
        ("utc.mp4", "2011-08-06T13:20:00Z", "2011-08-06T15:20:00"),
        ("day.mp4", "20110806", "2011-08-06T00:00:00"),
        // The head knows more than these two.
        ("same-day.mp4", "2022-12-30", "2022-12-30T11:00:00"),
        ("year.mp4", "2022", "2022-12-30T11:00:00"),
    ];
    let converted = "-metadata creation_time=2022-12-30T10:00:00Z";
    let outputs = films.map(|(name, date, _)| format!("{converted} -metadata date={date} films/{name}"));
    ffmpeg(&world, &format!("-f lavfi -i testsrc=size=32x32:duration=0.1 {}", outputs.join(" ")));

    let reply = json_with(&album(&world), &["add-image", "films"], ZONE);
    for (name, _, taken) in films {
        assert_eq!(added(&reply, name)["taken"], taken, "{name}");
    }
}

#[test]
fn a_film_has_the_date_in_its_xmp() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let converted = "-metadata creation_time=2022-12-30T10:00:00Z";
    ffmpeg(
        &world,
        &format!("-f lavfi -i testsrc=size=32x32:duration=0.1 bare.mp4 {converted} converted.mp4"),
    );

    let films = [
        ("only.mp4", "bare.mp4", "exif:DateTimeOriginal='2011-08-06T15:20:00'", "2011-08-06T15:20:00"),
        ("both.mp4", "converted.mp4", "exif:DateTimeOriginal='2011-08-06T15:20:00'", "2011-08-06T15:20:00"),
        ("utc.mp4", "converted.mp4", "exif:DateTimeOriginal='2022-12-30T10:00:00Z'", "2022-12-30T11:00:00"),
        ("exported.mp4", "converted.mp4", "xmp:CreateDate='2024-01-01T10:00:00'", "2022-12-30T11:00:00"),
    ];
    let xmp_uuid = 0xbe7a_cfcb_97a9_42e8_9c71_9994_91e3_afac_u128.to_be_bytes();
    for (name, source, property, _) in films {
        let content = [&xmp_uuid[..], format!("<x><D {property}/></x>").as_bytes()].concat();
        put(&world, &format!("films/{name}"), &[read(&world, source), iso_box(b"uuid", &content)].concat());
    }

    let reply = json_with(&album(&world), &["add-image", "films"], ZONE);
    for (name, .., taken) in films {
        assert_eq!(added(&reply, name)["taken"], taken, "{name}");
    }
}

#[test]
fn a_camcorders_film_has_the_date_in_its_moi() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let moi = [&b"V6\0\0\x01\0\x07\xd8\x07\x13\x0e\x1e\x2e\xe0"[..], &[0; 242]].concat();
    put(&world, "card/MOV001.MOI", &moi);
    put(&world, "card/mov002.moi", &moi);
    put(&world, "card/MOV003.MOI", &moi[..9]);
    ffmpeg(
        &world,
        "-f lavfi -i testsrc=size=32x32:duration=0.2 -f vob card/MOV001.MOD -f mpegts card/MOV002.TOD -s 48x32 -f vob card/MOV003.MOD",
    );

    let reply = album(&world).json(&["add-image", "card"]);
    let taken = ["MOV001.MOD", "MOV002.TOD", "MOV003.MOD"].map(|name| added(&reply, name)["taken"].clone());
    assert_eq!(json!(taken), json!(["2008-07-19T14:30:12", "2008-07-19T14:30:12", null]));
    assert_eq!(reply["skipped"], 0);
    assert!(reply["words_left_out"].to_string().contains("MOV003.MOI"), "{reply}");
}

#[test]
fn a_time_zone_may_have_a_name_before_its_hours() {
    let world = World::new();
    let xmp = b"<x><D xmp:CreateDate='2024-04-22T14:38:09.526GMT+02:00'/></x>".to_vec();
    put(&world, "spatial.jpg", &jpeg(1, &Metadata { xmp: Some(xmp), ..Metadata::default() }));
    let reply = album(&world).json(&["add-image", "spatial.jpg"]);
    assert_eq!(added(&reply, "spatial.jpg")["taken"], "2024-04-22T14:38:09");
}
