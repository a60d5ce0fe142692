//! Workloads that put another background behind the people in their pictures.

use codec::ClipWriter as _;
use codec::clip::{WebpWriter, rgba};
use filters::{Channels, ClipFilter, Draft, Raster, Recipe, RecipeError, Samples};
use lab_client::{Client, Workload};
use messages::Failure;

use crate::service::{
    Service, bytes, completed, decoded, filtered, png, raster, upload, worked_on, workload,
};

fn photo() -> Raster {
    let samples = include_bytes!("../../../crates/media/painting/tests/astronaut.rgb").to_vec();
    Raster::new(64, 64, Channels::Rgb, Samples::U8(samples)).unwrap()
}

/// As `curl -F filter=FILTER -F background=@beach.png` does.
pub(crate) async fn workload_with_file(
    client: &Client,
    filter: &str,
    file: &[u8],
) -> Result<Workload, Failure> {
    workload_with_key(client, filter, file, &format!("{filter} {}", file.len())).await
}

async fn workload_with_key(
    client: &Client,
    filter: &str,
    file: &[u8],
    key: &str,
) -> Result<Workload, Failure> {
    let part = "--edge\r\nContent-Disposition: form-data; name=";
    let head =
        format!("{part}\"filter\"\r\n\r\n{filter}\r\n{part}\"background\"; filename=\"beach.png\"\r\n\r\n");
    let form = [head.as_bytes(), file, b"\r\n--edge--\r\n"].concat();
    let headers = [("Content-Type", "multipart/form-data; boundary=edge"), ("Idempotency-Key", key)];
    client.send("POST", "/workloads", &headers, &form).await?.json().await
}

fn recipe_with(beach: &Raster) -> Recipe {
    let mut draft: Draft = "background:beach.png+sepia".parse().unwrap();
    draft.set_background([0; 32], Some(beach.clone()));
    draft.finish(|_| Err(RecipeError::Empty)).unwrap()
}

async fn result_of(client: &Client, workload: &Workload) -> Raster {
    upload(client, &workload.workload_id, &png(&photo())).await;
    let done = completed(client, &workload.workload_id).await;
    decoded(&bytes(client, &format!("/images/{}", done.filtered_images[0])).await)
}

#[tokio::test]
async fn a_picture_a_colour_or_nothing_comes_behind_a_person() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    for recipe in ["background:green", "background:none"] {
        assert_eq!(result_of(&ann, &workload(&ann, recipe).await).await, filtered(&photo(), recipe));
    }
    // Its file is larger than a form without one may be.
    let beach = raster(600, 400, 1);
    let with_beach = workload_with_file(&ann, "background:beach.png+sepia", &png(&beach)).await.unwrap();
    let recipe = recipe_with(&beach);
    let expected = recipe.apply(&photo(), &mut |_| std::ops::ControlFlow::Continue(())).unwrap();
    assert_eq!(result_of(&ann, &with_beach).await, expected);

    // Who knows only the hash of Ann's picture cannot use it.
    let ben = service.login("ben").await;
    let by_hash = format!("background:{}", blake3::hash(&png(&beach)));
    let refused = workload_with_file(&ben, &by_hash, &png(&photo())).await.unwrap_err();
    assert!(refused.message.contains("background is missing"), "{refused}");
    let without_file = ben.post("/workloads?filter=background:beach.png", "text/plain", b"").await;
    assert!(without_file.err().unwrap().hint.contains("background=@"));
    assert!(workload_with_file(&ben, "background:beach.png", b"no picture").await.is_err());
    let film = workload_with_file(&ben, "background:beach.png", b"RIFF\0\0\0\0AVI LIST").await.unwrap_err();
    assert!(film.message.contains(r#""beach.png" is a video"#), "{film}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_frames_of_a_clip_get_the_picture_as_their_background() {
    let Some(pillow) = crate::readers::Pillow::find() else { return };
    let service = Service::start(2, &[]);
    let (ann, beach) = (service.login("ann").await, raster(90, 60, 1));
    crate::service::workers_are(&ann, 2).await;
    let id = workload_with_file(&ann, "background:beach.png+sepia", &png(&beach)).await.unwrap().workload_id;
    // A person who grows darker. They are more frames than one piece has.
    let frames: Vec<Raster> =
        (0..14).map(|number| filtered(&photo(), &format!("levels:{},255", 2 * number))).collect();
    let mut source = std::io::Cursor::new(Vec::new());
    let mut writer = WebpWriter::new(&mut source, None, Default::default());
    frames.iter().for_each(|frame| writer.add(frame, 50).unwrap());
    writer.finish().unwrap();
    drop(writer);
    let file = worked_on(&ann, &id, source.get_ref()).await;
    let result = service.path().join("result");
    std::fs::write(&result, bytes(&ann, &format!("/files/{}/content", file.file_id)).await).unwrap();
    let mut filter = ClipFilter::new(recipe_with(&beach));
    let paint =
        |frame| rgba(filter.filter_frame(frame, &mut |_| std::ops::ControlFlow::Continue(())).unwrap());
    assert!(pillow.play(&result).frames == frames.iter().map(paint).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_background_is_kept_exactly_as_long_as_its_workload() {
    let service = Service::start(1, &[]);
    let (ann, beach) = (service.login("ann").await, png(&raster(9, 9, 1)));
    let kept = || service.query(&format!("SELECT 1 FROM part WHERE hash = '{}'", blake3::hash(&beach))).len();
    let order =
        async || workload_with_key(&ann, "background:beach.png", &beach, "key").await.unwrap().workload_id;
    let id = order().await;
    assert_eq!(order().await, id);
    let headers = [("Content-Type", "image/png"), ("Idempotency-Key", "key")];
    ann.send("POST", &format!("/images?workload_id={id}"), &headers, &png(&photo())).await.unwrap();
    completed(&ann, &id).await;
    assert_eq!(kept(), 1);
    ann.send("DELETE", &format!("/workloads/{id}?forget=true"), &[], b"").await.unwrap();
    assert_eq!(kept(), 0);
}

/// A picture of one colour, with nobody in it.
pub(crate) fn empty_sky(blue: u8) -> Vec<u8> {
    png(&Raster::new(64, 64, Channels::Rgb, Samples::U8([90, 140, blue].repeat(64 * 64))).unwrap())
}

#[tokio::test]
async fn a_result_says_when_nobody_was_found() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let id = workload(&ann, "background:white").await.workload_id;
    assert_eq!(worked_on(&ann, &id, &png(&photo())).await.error, None);

    let file = worked_on(&ann, &id, &empty_sky(220)).await;
    assert!(file.result_id.is_some());
    assert!(file.error.unwrap().starts_with("nobody was found"));
}
