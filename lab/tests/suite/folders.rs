//! `serve --images DIR`: a folder for each workload.

use std::path::Path;

use lab_client::Client;
use serde_json::json;

use crate::readers::{output_of, system_program};
use crate::service::{Service, completed, decoded, filtered, order, png, query, raster, until};

/// The paths of all files below a folder, sorted.
fn files_in(folder: &Path) -> Vec<String> {
    let found = output_of(system_program("find").args([".", "-type", "f"]).current_dir(folder));
    let mut files: Vec<String> =
        String::from_utf8(found).unwrap().lines().map(|line| line[2..].to_owned()).collect();
    files.sort();
    files
}

/// Has a picture of each name inverted, one after the other. Returns the workload's id.
async fn invert(client: &Client, workload_name: &str, names: &[&str]) -> String {
    let id = order(client, json!({ "filter": "invert", "workload_name": workload_name })).await;
    for (seed, name) in (0..).zip(names) {
        let name: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
        client
            .post(&format!("/images?workload_id={id}&name={name}"), "image/png", &png(&raster(9, 9, seed)))
            .await
            .unwrap();
        completed(client, &id).await;
    }
    id
}

#[tokio::test(flavor = "multi_thread")]
async fn results_have_the_names_of_their_uploads_and_replace_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let (images, data) = (folder.path().join("inner/images"), folder.path().join("data"));
    std::fs::create_dir_all(images.join("mine")).unwrap();
    std::fs::write(images.join("mine/0.png"), "not the lab's").unwrap();
    let start = |words: &[&str]| Service::at(&data, tempfile::tempdir().unwrap(), 1, words);
    let service = start(&["--images", images.to_str().unwrap()]);
    let (ann, ben) = (service.login("ann").await, service.login("ben").await);
    invert(&ann, "film", &["0.png", "1.png", "0.PNG", "2.bmp"]).await;
    let bens = invert(&ben, "Film", &["0.png"]).await;
    invert(&ben, "mine", &["0.png"]).await;
    invert(&ben, "../../up", &["..", "-rf.png", "../.hidden"]).await;
    ann.post("/preview?filter=sepia", "image/png", &png(&raster(9, 9, 1))).await.unwrap();
    let mut expected = vec![
        "Film (2)/0.png", "_._.._up/_.png", "_._.._up/_hidden.png", "_._.._up/_rf.png", "film/0 (2).PNG",
        "film/0.png", "film/1.png", "film/2.png", "mine (2)/0.png", "mine/0.png",
    ];
    assert_eq!(files_in(&images), expected);
    assert_eq!(files_in(&folder.path().join("inner")).len(), expected.len());
    let read = |name: &str| std::fs::read(images.join(name)).unwrap();
    assert!(decoded(&read("film/1.png")) == filtered(&raster(9, 9, 1), "invert"));
    assert_eq!(read("mine/0.png"), b"not the lab's");

    ben.send("DELETE", &format!("/workloads/{bens}?forget=true"), &[], b"").await.unwrap();
    assert!(!images.join("Film (2)").exists());
    expected.remove(0);

    // What a service did not write, as after a crash, the next one does.
    drop(service);
    invert(&start(&[]).login("ann").await, "zoo", &["late.png"]).await;
    std::fs::remove_file(images.join("film/1.png")).unwrap();
    expected.push("zoo/late.png");
    let _service = start(&["--images", images.to_str().unwrap()]);
    until("the missing files", async || (files_in(&images) == expected).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn in_another_folder_peoples_files_stay_theirs_and_a_blocked_result_holds_up_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let [data, first, images] = ["data", "first", "second"].map(|name| folder.path().join(name));
    let start = |images: &Path| {
        Service::at(&data, tempfile::tempdir().unwrap(), 1, &["--images", images.to_str().unwrap()])
    };
    let service = start(&first);
    let ann = service.login("ann").await;
    let film = invert(&ann, "film", &["0.png", "1.png", "2.png"]).await;
    invert(&ann, "zoo", &["0.png"]).await;
    drop(service);
    // An hour passes.
    query(&data, "UPDATE image SET created = created - 3600000");
    query(&data, "UPDATE place SET created = created - 3600000");

    std::fs::create_dir_all(images.join("film")).unwrap();
    std::fs::write(images.join("film/0.png"), "mine").unwrap();
    std::fs::write(images.join("zoo"), "in the way").unwrap();
    let service = start(&images);
    let ann = service.login("ann").await;
    completed(&ann, &film).await;
    assert_eq!(files_in(&images), ["film/0 (2).png", "film/0.png", "film/1.png", "film/2.png", "zoo"]);
    std::fs::remove_file(images.join("film/1.png")).unwrap();
    completed(&ann, &film).await;
    assert!(!images.join("film/1.png").exists(), "a request has looked at old results again");
    std::fs::remove_file(images.join("zoo")).unwrap();
    until("the blocked result", async || images.join("zoo/0.png").exists().then_some(())).await;

    std::fs::write(images.join("film/2.png"), "retouched").unwrap();
    ann.send("DELETE", &format!("/workloads/{film}?forget=true"), &[], b"").await.unwrap();
    assert_eq!(files_in(&images), ["film/0.png", "film/2.png", "zoo/0.png"]);
    assert_eq!(std::fs::read(images.join("film/0.png")).unwrap(), b"mine");
}
