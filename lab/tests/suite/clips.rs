//! Pictures that move keep their frames.

use std::io::Cursor;
use std::process::Command;

use codec::clip::{GifWriter, WebpWriter, frame, rgba};
use codec::{ClipWriter, Media, Metadata};
use filters::Raster;
use lab_client::Workload;

use crate::output::Capture as _;
use crate::readers::Pillow;
use crate::service::{Service, bytes, filtered, worked_on, workload};

const SIZE: (u32, u32) = (40, 30);
const MS: [u32; 4] = [70, 200, 30, 70];

/// A bar that moves over a background of few colours.
fn drawn(number: usize) -> Raster {
    let pixel = |at: u32| match at % SIZE.0 {
        x if x as usize / 4 == number => [250, 200, 0, 255],
        x => [x as u8 * 3, 60, 90, 255],
    };
    frame(SIZE, (0..SIZE.0 * SIZE.1).flat_map(pixel).collect())
}

pub(crate) fn clip(media: Media, frames: usize) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    let mut writer: Box<dyn ClipWriter> = match media {
        Media::Gif => Box::new(GifWriter::new(&mut file, Some(3))),
        _ => Box::new(WebpWriter::new(&mut file, Some(3), Metadata::default())),
    };
    (0..frames).for_each(|number| writer.add(&drawn(number), MS[number]).unwrap());
    writer.finish().unwrap();
    drop(writer);
    file.into_inner()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clip_keeps_its_frames_times_and_format_on_every_route() {
    let Some(pillow) = Pillow::find() else { return };
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let assert_plays = |file: Vec<u8>, media: Media, recipe: &str| {
        assert_eq!(Media::sniff(&file).unwrap(), media);
        std::fs::write(service.path().join("result"), file).unwrap();
        let played = pillow.play(&service.path().join("result"));
        assert_eq!((played.plays, &played.ms[..]), (3, &MS[..]));
        let expected: Vec<_> = (0..MS.len()).map(|number| rgba(&filtered(&drawn(number), recipe))).collect();
        assert!(played.frames == expected, "{media:?}, {recipe}");
    };
    for media in [Media::Gif, Media::Webp] {
        let (source, ending) = (clip(media, MS.len()), media.extension());
        let file = worked_on(&ann, &workload(&ann, "sepia").await.workload_id, &source).await;
        assert_eq!((file.result_name, file.error), (Some(format!("frame-sepia.{ending}")), None));
        assert_plays(bytes(&ann, &format!("/files/{}/content", file.file_id)).await, media, "sepia");

        let preview = ann.post("/preview?filter=invert", media.mime(), &source).await.unwrap();
        assert_eq!(preview.header("content-type"), Some(media.mime()));
        assert_plays(preview.bytes().await.unwrap(), media, "invert");

        let order = br#"{"filter": "sepia", "results": "versions"}"#;
        let album: Workload =
            ann.post("/workloads", "application/json", order).await.unwrap().json().await.unwrap();
        let file = worked_on(&ann, &album.workload_id, &source).await;
        assert!(versions::clip::is_clip_engine(&file.version.unwrap().pixel_engine));
        assert_plays(bytes(&ann, &format!("/files/{}/content", file.file_id)).await, Media::Webp, "sepia");

        std::fs::write(service.path().join("dance"), source).unwrap();
        let equalize = Command::new(env!("CARGO_BIN_EXE_calotype-lab"))
            .args(["equalize", "dance", "--parts", "3", "--service", &service.address])
            .current_dir(service.path())
            .env("XDG_CONFIG_HOME", service.path().join("config"))
            .capture_output()
            .status();
        assert!(equalize.unwrap().success());
        let result = std::fs::read(service.path().join(format!("dance-EQUALIZED.{ending}")));
        assert_plays(result.unwrap(), media, "equalize");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn frames_that_are_left_out_are_named() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let id = workload(&ann, "sepia").await.workload_id;
    for media in [Media::Gif, Media::Webp] {
        let still = worked_on(&ann, &id, &clip(media, 1)).await;
        assert_eq!((still.result_name.as_deref(), still.error), (Some("frame-sepia.png"), None));
    }
    let whole = clip(Media::Gif, 4);
    let cut = worked_on(&ann, &id, &whole[..whole.len() - 10]).await;
    assert_eq!(cut.error.as_deref(), Some("the source is damaged: it ends after 3 of 4 frames"));

    let pages = worked_on(&ann, &id, &tiff_of_two_pages()).await;
    assert_eq!(
        pages.error.as_deref(),
        Some("the source has several frames or pages; only the first was filtered")
    );
}

/// Each page has the one gray pixel at byte 8.
fn tiff_of_two_pages() -> Vec<u8> {
    // Width, height, bits, no compression, black is 0, where the pixels are, rows of a strip, and its bytes.
    let fields = [(256, 1), (257, 1), (258, 8), (259, 1), (262, 1), (273, 8), (278, 1), (279, 1)];
    let entries = fields.map(|(tag, value): (u32, u32)| [tag | 3 << 16, 1, value].map(u32::to_le_bytes));
    let page = |next: u32| [&[8, 0], entries.as_flattened().as_flattened(), &next.to_le_bytes()].concat();
    [b"II*\0\x0a\0\0\0\x80\0".to_vec(), page(10 + page(0).len() as u32), page(0)].concat()
}
