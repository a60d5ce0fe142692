//! Programs of a worker's owner, with ImageMagick as one.

use std::process::Command;

use codec::Media;
use messages::Code;
use serde_json::json;

use crate::album::Album;
use crate::clips::clip;
use crate::output::Capture as _;
use crate::readers::{are_installed, output_of};
use crate::service::{Service, bytes, decoded, json, order, png, raster, until, worked_on, workers_are};

const SWIRL: &str = "--algorithm=Swirl=convert {input} -swirl {text} {output}";
const COPY: &str = r#"--algorithm=copy=sh -c 'command -p cp "$1" "$2"' sh"#;

#[tokio::test(flavor = "multi_thread")]
async fn imagemagick_is_listed_gets_its_jobs_and_its_results_are_not_verifiable() {
    if !are_installed(&["convert"]) {
        return;
    }
    let service = Service::start(2, &[]);
    let ann = service.login("ann").await;
    let _magick = service.worker("magick", &[SWIRL, "--jobs", "1"]);
    workers_are(&ann, 3).await;
    let filters = json(&ann, "/filters").await;
    let listed = filters.as_array().unwrap().last().unwrap();
    assert_eq!((&listed["name"], &listed["algorithm"]), (&json!("swirl"), &json!(true)));
    let typo = ann.post("/workloads", "text/plain", b"filter=swril:90").await.err().unwrap();
    assert!(typo.code == Code::Usage && typo.hint.ends_with("algorithms are swirl"), "{typo:?}");

    let source = png(&raster(60, 40, 0));
    std::fs::write(service.path().join("source.png"), &source).unwrap();
    let expected = output_of(
        Command::new("convert").args(["source.png", "-swirl", "-90", "png:-"]).current_dir(service.path()),
    );
    let id = order(&ann, json!({ "filter": "swirl:-90" })).await;
    for _ in 0..4 {
        let file = worked_on(&ann, &id, &source).await;
        assert_eq!(file.result_name.as_deref(), Some("frame-swirl.png"), "{file:?}");
        assert!(
            decoded(&bytes(&ann, &format!("/files/{}/content", file.file_id)).await) == decoded(&expected)
        );
    }

    let Some(album) = Album::new(service.path()) else { return };
    let told = |words: &[&str]| {
        let output = album.run(words);
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (code, text) = told(&["filter", "0.png", "swirl:-90", "--lab", &service.address]);
    assert!(code == 0 && text.contains("made 0.swirl.png") && text.contains("not verifiable"), "{text}");
    album.done(&["save", "0.swirl.png", "saved.png", "--original"]);
    assert!(decoded(&std::fs::read(service.path().join("saved.png")).unwrap()) == decoded(&expected));
    let (code, text) = told(&["verify", "0.swirl.png"]);
    assert!(code == 7 && text.contains("not verifiable"), "{text}");
    assert!(told(&["get-images"]).1.contains("not verifiable"));
    let all = album.done(&["filter", "--all", "swirl:-90", "--lab", &service.address]);
    assert_eq!([&all["made"], &all["already"]].map(|list| list.as_array().unwrap().len()), [4, 1]);
    let (code, text) = told(&["filter", "0.png", "swirl:much", "--lab", &service.address]);
    assert!(code == 1 && text.contains("swirl failed") && text.contains("invalid argument"), "{text}");
    let (code, text) = told(&["filter", "0.png", "sepai", "--lab", &service.address]);
    assert!(code == 2 && text.contains("did you mean sepia"), "{text}");
}

/// A running `calotype up`, which is killed when this is dropped.
pub(crate) struct RunningPeer(pub std::process::Child);

impl Drop for RunningPeer {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stage_votes_on_an_algorithm_and_its_result_is_not_verifiable() {
    if !are_installed(&["convert"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let _magick = service.worker("magick", &[SWIRL]);
    workers_are(&service.login("ann").await, 1).await;
    let Some(album) = Album::new(service.path()) else { return };
    let _peer =
        RunningPeer(album.command(&["up", "--ready-file", "peer-ready"]).capture_output().spawn().unwrap());
    until("the peer", async || service.path().join("peer-ready").exists().then_some(())).await;

    album.done(&["stage", "open", "0.png"]);
    let typo = album.run(&["stage", "propose", "swril:90", "--lab", &service.address]);
    assert!(String::from_utf8_lossy(&typo.stderr).contains("algorithms are swirl"), "{typo:?}");
    let stage =
        album.done(&["stage", "propose", "sepia", "Swirl:-90", "swirl:45", "--lab", &service.address]);
    assert_eq!(
        stage["round"]["proposed"],
        json!(["look:sepia", "algorithm:swirl:-90", "algorithm:swirl:45"])
    );
    assert!(!stage.to_string().contains(&service.address), "members are not told the address");

    // The pictures are there before anybody votes, and nothing needs the lab after that.
    assert_eq!(album.done(&["info", "0.swirl.png"])["image"]["recipe"], "algorithm:swirl:-90");
    assert_eq!(album.done(&["info", "0.swirl-45.png"])["image"]["recipe"], "algorithm:swirl:45");
    service.process.signal("KILL");

    album.done(&["stage", "vote", "swirl:-90"]);
    until("the result", async || (album.done(&["stage"])["style"] == "algorithm:swirl:-90").then_some(()))
        .await;

    let kept = album.run(&["stage", "keep"]);
    assert!(String::from_utf8_lossy(&kept.stdout).contains("kept as 0.swirl.png"), "{kept:?}");
    assert!(String::from_utf8_lossy(&kept.stderr).contains("not verifiable"), "{kept:?}");
    assert_eq!(album.run(&["verify", "0.swirl.png"]).status.code(), Some(7));

    assert_eq!(album.done(&["stage", "keep", "--as", "whirl.png"])["result"], "whirl.png");
    assert_eq!(album.done(&["info", "0.png"])["versions"].as_array().unwrap().len(), 2);

    album.done(&["save", "whirl.png", "saved.png", "--original"]);
    let expected = output_of(
        Command::new("convert").args(["0.png", "-swirl", "-90", "png:-"]).current_dir(service.path()),
    );
    assert!(decoded(&std::fs::read(service.path().join("saved.png")).unwrap()) == decoded(&expected));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_text_is_one_argument_and_a_program_has_only_so_much_time() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let folder = service.path().display();
    let algorithms = [
        format!(
            r#"--algorithm=note=sh -c 'printf "%s\n" "$#" "$3" > {folder}/noted; command -p cp "$1" "$2"' sh"#
        ),
        format!("--algorithm=hang=sh -c '/bin/sleep 600 & echo $! >> {folder}/child; wait'"),
        "--algorithm=lazy=sh -c :".to_owned(),
        "--algorithm=scribble=sh -c 'echo words > {output}'".to_owned(),
    ];
    let [note, hang, lazy, scribble] = algorithms.each_ref().map(String::as_str);
    let _workers = [
        service.worker("a", &[note, lazy, scribble]),
        service.worker("b", &[hang, "--algorithm-timeout", "1s"]),
    ];
    let error_of = async |call: &str| {
        let id = order(&ann, json!({ "filter": format!("algorithm:{call}") })).await;
        worked_on(&ann, &id, &png(&raster(9, 9, 1))).await.error.unwrap_or_default()
    };
    let read = |name: &str| std::fs::read_to_string(service.path().join(name)).unwrap();
    let text = "Süd's \"castle\"; $(echo a) `echo b` * {output} | c+d:e";
    assert_eq!(error_of(&format!("note:{text}")).await, "");
    assert_eq!(read("noted"), format!("3\n{text}\n"));
    assert_eq!(error_of("note:--help").await, "the text for note must not begin with - (worker a)");
    assert_eq!(error_of("lazy").await, "lazy wrote no picture (worker a)");
    assert!(error_of("scribble").await.starts_with("scribble wrote no whole picture"));

    assert_eq!(error_of("hang").await, "hang was stopped after 1s (worker b)");
    let child: u32 = read("child").trim().parse().expect("it ran only once");
    until("the end of the program's child", async || {
        let state = std::fs::read_to_string(format!("/proc/{child}/stat")).unwrap_or_default();
        (state.is_empty() || state.contains(") Z")).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_of_zero_ends_neither_the_program_nor_the_worker() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let _worker = service.worker("patient", &[COPY, "--algorithm-timeout", "0", "--crash-after", "0s"]);

    let id = order(&ann, json!({ "filter": "algorithm:copy" })).await;
    let file = worked_on(&ann, &id, &png(&raster(9, 9, 1))).await;
    assert_eq!((file.result_name.as_deref(), file.error), (Some("frame-copy.png"), None));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clip_that_becomes_a_still_has_a_note() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    let gif = service.path().join("dance.gif");
    std::fs::write(&gif, clip(Media::Gif, 4)).unwrap();
    let animate = format!(r#"--algorithm=animate=sh -c 'command -p cp {} "$2"' sh"#, gif.display());
    let _worker = service.worker("studio", &[COPY, &animate]);

    let note_for = async |algorithm: &str, source: &[u8]| {
        let id = order(&ann, json!({ "filter": format!("algorithm:{algorithm}") })).await;
        let file = worked_on(&ann, &id, source).await;
        assert!(file.result_id.is_some(), "{file:?}");
        file.error.unwrap_or_default()
    };

    let about_source = "the source has several frames or pages; only the first was filtered";
    let about_result = "animate wrote several frames or pages; only the first was kept";
    assert_eq!(note_for("copy", &clip(Media::Gif, 1)).await, "");
    assert_eq!(note_for("copy", &clip(Media::Webp, 4)).await, about_source);
    assert_eq!(note_for("animate", &png(&raster(9, 9, 1))).await, about_result);
    assert_eq!(note_for("animate", &clip(Media::Gif, 4)).await, format!("{about_source}; {about_result}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn filter_says_that_a_clip_has_become_a_still() {
    let service = Service::start(0, &[]);
    let Some(album) = Album::new(service.path()) else { return };
    let _worker = service.worker("studio", &[COPY]);
    workers_are(&service.login("ann").await, 1).await;

    std::fs::write(service.path().join("dance.gif"), clip(Media::Gif, 4)).unwrap();
    album.done(&["add-image", "dance.gif"]);
    let note = "dance.gif: the source has several frames or pages; only the first was filtered";

    let one = album.run(&["filter", "dance.gif", "copy:a", "--lab", &service.address]);
    let said = String::from_utf8_lossy(&one.stderr);
    assert!(one.status.success() && said.contains(note), "{said}");

    // The album's five still pictures get no note.
    let all = album.done(&["filter", "--all", "copy:b", "--lab", &service.address]);
    assert_eq!(all["lab_notes"], json!([note]));
}
