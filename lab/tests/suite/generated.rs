//! What `calotype` says about generated pictures, and about the usual mistakes with them.

use std::process::Stdio;

use crate::album::Album;
use crate::algorithms::RunningPeer;
use crate::background::empty_sky;
use crate::output::Capture as _;
use crate::service::{Running, Service, png, raster, until, workers_are};

/// A worker whose `dream` always paints the same picture, except for two texts.
async fn dreaming_worker(service: &Service) -> Running {
    let folder = service.path().display();
    let script = format!(
        r#"case $3 in
            refuse) exit 65;;
            fail) exit 1;;
            *castle*) command -p cp {folder}/castle.png "$2"; exit;;
        esac
        command -p cp {folder}/dream.png "$2""#
    );
    std::fs::write(service.path().join("script"), script).unwrap();
    std::fs::write(service.path().join("dream.png"), png(&raster(64, 64, 77))).unwrap();
    std::fs::write(service.path().join("castle.png"), png(&raster(64, 64, 78))).unwrap();

    let worker = service.worker("studio", &[&format!("--algorithm=dream=sh {folder}/script")]);
    workers_are(&service.login("ann").await, 1).await;
    worker
}

/// Runs a line with `--lab`, checks that it says `expected`, and returns all that it says.
fn says(album: &Album<'_>, service: &Service, line: &str, expected: &str) -> String {
    let words = shlex::split(&format!("{line} --lab {}", service.address)).unwrap();
    let output = album.run(&words.iter().map(String::as_str).collect::<Vec<_>>());

    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(said.contains(expected), "{line}: {said}");
    said
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_and_failures_are_explained() {
    let service = Service::start(0, &[]);
    let _worker = dreaming_worker(&service).await;
    let Some(album) = Album::new(service.path()) else { return };

    for (recipe, expected) in [
        ("dream:castle+style:ink", "+style:ink is part of the text"),
        ("background:dream:salt + pepper", "ends at a +"),
        ("background:dream:C++ code", "ends at a +"),
        ("background:draem:sea", "did you mean dream?"),
        ("background:dream", "needs a text"),
        ("dream:refuse", "try another text"),
        ("dream:fail", "try again later"),
    ] {
        says(&album, &service, &format!("filter 0.png '{recipe}'"), expected);
    }

    // Nobody could add a box to what an algorithm makes.
    album.done(&["filter", "0.png", "hide:1,1,9,9"]);
    says(&album, &service, "filter 0.png dream:castle", "0.png shows what");
    says(&album, &service, "filter 0.png background:dream:sea", "0.png shows what");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_answer_that_breaks_off_says_that_the_service_went_away() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let id = crate::service::workload(&ann, "invert").await.workload_id;
    let uploaded = ann.post(&format!("/images?workload_id={id}"), "image/png", &empty_sky(0)).await.unwrap();
    let image_id = uploaded.json::<lab_client::Image>().await.unwrap().image_id;
    let events = ann.get(&format!("/files/{image_id}/events")).await.unwrap();

    drop(service);
    let failure = events.bytes().await.unwrap_err();
    assert!(failure.message.starts_with("the job service went away"), "{failure}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_result_for_a_second_photo_is_called_so() {
    let service = Service::start(0, &[]);
    let _worker = dreaming_worker(&service).await;
    let Some(album) = Album::new(service.path()) else { return };
    for (name, blue) in [("sky.png", 220), ("sea.png", 221)] {
        std::fs::write(service.path().join(name), empty_sky(blue)).unwrap();
        album.done(&["add-image", name]);
    }

    says(&album, &service, "filter sky.png background:dream:beach", "nobody was found in sky.png");
    let said = says(&album, &service, "filter sea.png background:dream:beach", "nobody was found in sea.png");
    assert!(said.contains("the same file as sky.background.webp"), "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stage_adds_nothing_unseen_and_takes_votes_by_text() {
    let service = Service::start(0, &[]);
    let _worker = dreaming_worker(&service).await;
    let Some(album) = Album::new(service.path()) else { return };
    let _peer = RunningPeer(
        album
            .command(&["up", "--ready-file", "peer-ready"])
            .stdout(Stdio::null())
            .capture_errors()
            .spawn()
            .unwrap(),
    );
    until("the peer", async || service.path().join("peer-ready").exists().then_some(())).await;

    let propose = |recipes: &str, expected: &str| {
        says(&album, &service, &format!("stage propose {recipes} --time 10m"), expected)
    };
    let has_background = || album.run(&["info", "one.png"]).status.success();
    album.done(&["stage", "open", "0.png"]);

    propose("background:dream:a red barn", "needs quotes");
    propose("background:dream:one background:draem:two", "did you mean dream?");
    assert!(!has_background());
    propose("background:dream:one background:dream:refuse", "so far are in the album");
    assert!(has_background());

    for (index, text) in ["a castle, in fog", "One"].into_iter().enumerate() {
        propose("'dream:a castle, in fog' background:dream:one", "background:one.png");
        let stage = album.done(&["stage", "vote", text]);
        assert_eq!(stage["round"]["mine"].as_str().unwrap(), stage["round"]["proposed"][index]);

        album.done(&["stage", "close"]);
        album.done(&["stage", "open", "0.png"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_turned_photo_goes_to_an_algorithm_upright_and_filters_follow_its_turn() {
    let service = Service::start(1, &[]);
    std::fs::write(service.path().join("same"), r#"command -p cp "$1" "$2""#).unwrap();
    let algorithm = format!("--algorithm=same=sh {}/same", service.path().display());
    let _worker = service.worker("studio", &[&algorithm]);
    workers_are(&service.login("ann").await, 2).await;

    let Some(album) = Album::new(service.path()) else { return };
    album.done(&["turn", "0.png", "right"]);
    let filter = |words: &[&str]| album.done(&[&["filter", "--lab", &service.address], words].concat());

    // The file has 60 × 40 pixels.
    let result = filter(&["0.png", "same:as it is"]);
    assert_eq!((&result["image"]["width"], &result["image"]["height"]), (&40.into(), &60.into()));
    assert_eq!(result["image"]["turn"].as_u64().unwrap_or(0), 0, "{result}");

    let result = filter(&["0.png", "background:same:a beach"]);
    let recipe = result["image"]["recipe"].as_str().unwrap();
    assert!(recipe.starts_with("rotate:90+background:") && recipe.ends_with("+rotate:270"), "{recipe}");

    let many = filter(&["0.png", "1.png", "flip:h"]);
    assert_eq!(many["made"][0]["recipe"], "flip:h");
    assert_eq!(many["made"][1]["recipe"], "rotate:90+flip:h+rotate:270");
}
