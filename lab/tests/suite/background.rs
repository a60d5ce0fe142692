//! Workloads that put another background behind the people in their pictures.

use filters::{Channels, Draft, Raster, RecipeError, Samples};
use lab_client::{Client, Workload};
use messages::Failure;

use crate::service::{Service, bytes, completed, decoded, filtered, png, raster, upload, workload};

fn photo() -> Raster {
    let samples = include_bytes!("../../../crates/painting/tests/astronaut.rgb").to_vec();
    Raster::new(64, 64, Channels::Rgb, Samples::U8(samples)).unwrap()
}

/// As `curl -F filter=FILTER -F background=@beach.png` does.
async fn workload_with_file(client: &Client, filter: &str, file: &[u8]) -> Result<Workload, Failure> {
    let part = "--edge\r\nContent-Disposition: form-data; name=";
    let head =
        format!("{part}\"filter\"\r\n\r\n{filter}\r\n{part}\"background\"; filename=\"beach.png\"\r\n\r\n");
    let form = [head.as_bytes(), file, b"\r\n--edge--\r\n"].concat();
    client.post("/workloads", "multipart/form-data; boundary=edge", &form).await?.json().await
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
    let mut draft: Draft = "background:beach.png+sepia".parse().unwrap();
    draft.set_background([0; 32], Some(beach.clone()));
    let recipe = draft.finish(|_| Err(RecipeError::Empty)).unwrap();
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
}
