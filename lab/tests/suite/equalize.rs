//! One picture that is equalised by several workers.

use std::process::Command;

use lab_client::{File, FileStatus, Workload};

use crate::service::{Service, bytes, decoded, filtered, png, raster, until};

#[tokio::test(flavor = "multi_thread")]
async fn the_result_is_the_same_for_any_number_of_parts() {
    let service = Service::start(1, &[]);
    let _second = service.worker("second", &[]);
    let ann = service.login("ann").await;
    let source = raster(701, 503, 5);
    let expected = filtered(&source, "equalize");
    for parts in [1, 2, 7, 64] {
        let path = format!("/equalize?name=scan.png&parts={parts}");
        let answer = ann.post(&path, "application/octet-stream", &png(&source)).await.unwrap();
        assert_eq!(answer.status, 202);
        let file: File = answer.json().await.unwrap();
        let mut events = ann.get(&format!("/files/{}/events", file.file_id)).await.unwrap();
        let mut progress = -1;
        let ended = loop {
            let lab_client::Event { name, data } = events.next_event().await.unwrap().unwrap();
            let now: File = serde_json::from_str(&data).unwrap();
            assert!(now.progress >= progress, "never backwards");
            progress = now.progress;
            if name == "done" {
                break now;
            }
            assert_ne!(name, "failed", "{now:?}");
        };
        assert_eq!(
            (ended.status, ended.result_name.as_deref()),
            (FileStatus::Done, Some("scan-EQUALIZED.png"))
        );
        let result = bytes(&ann, &format!("/files/{}/content", file.file_id)).await;
        assert!(decoded(&result) == expected, "{parts} parts");
    }
    let named: Vec<File> = ann.get("/files?name=scan-EQUALIZED.png").await.unwrap().json().await.unwrap();
    assert_eq!(named.len(), 4);
}

/// The command with nothing but the name of the picture.
#[tokio::test(flavor = "multi_thread")]
async fn the_command_writes_the_result_beside_where_it_runs() {
    let service = Service::start(1, &[]);
    let source = raster(64, 48, 3);
    std::fs::write(service.path().join("scan.png"), png(&source)).unwrap();
    let run = |words: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_calotype-lab"));
        command.arg("equalize").args(words).args(["--service", &format!("http://{}", service.address)]);
        command
            .current_dir(service.path())
            .env("XDG_CONFIG_HOME", service.path().join("config"))
            .output()
            .unwrap()
    };
    for flags in [&[][..], &["--force"]] {
        let done = run(&[&["scan.png"], flags].concat());
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        assert_eq!(String::from_utf8_lossy(&done.stdout), "wrote scan-EQUALIZED.png\n");
    }
    for words in [&["scan.png"][..], &["scan.png", "-o", "scan.png"]] {
        let refused = run(words);
        assert!(!refused.status.success() && String::from_utf8_lossy(&refused.stderr).contains("--force"));
    }
    assert!(std::fs::read(service.path().join("scan.png")).unwrap() == png(&source));
    let made = std::fs::read(service.path().join("scan-EQUALIZED.png")).unwrap();
    assert_eq!(decoded(&made), filtered(&source, "equalize"));
    std::fs::write(service.path().join("text.png"), "no picture").unwrap();
    let failed = run(&["text.png"]);
    assert_eq!(failed.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&failed.stderr).starts_with("calotype-lab: "));
}

/// If the disk is full when the login file is written, the next login writes it again.
#[test]
fn a_full_disk_leaves_no_broken_login() {
    let service = Service::start(1, &[]);
    std::fs::write(service.path().join("scan.png"), png(&raster(64, 48, 3))).unwrap();
    let run = |preparation: &str| {
        Command::new("sh")
            .args(["-c", &format!(r#"{preparation} exec "$0" "$@""#), env!("CARGO_BIN_EXE_calotype-lab")])
            .args(["equalize", "scan.png", "--service", &service.address])
            .current_dir(service.path())
            .env("XDG_CONFIG_HOME", service.path().join("config"))
            .output()
            .unwrap()
    };
    // Without the signal, a file that would be too long gives an error, as on a full disk.
    let failed = run("trap '' XFSZ; ulimit -f 0;");
    let told = String::from_utf8_lossy(&failed.stderr);
    assert!(!failed.status.success() && told.contains("cannot write"), "{told}");
    let folder = service.path().join("config/calotype-lab");
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 0);
    let done = run("");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 1);
}

/// All pictures that an account equalises are in one workload. After that was cancelled, it takes new ones.
#[tokio::test(flavor = "multi_thread")]
async fn whoever_cancels_can_equalise_another_picture() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let picture = png(&raster(64, 48, 3));
    let (path, media) = ("/equalize?name=a.png", "application/octet-stream");
    let first: File = ann.post(path, media, &picture).await.unwrap().json().await.unwrap();
    let workloads: Vec<Workload> = ann.get("/workloads").await.unwrap().json().await.unwrap();
    ann.send("DELETE", &format!("/workloads/{}", workloads[0].workload_id), &[], b"").await.unwrap();
    let second: File = ann.post(path, media, &picture).await.unwrap().json().await.unwrap();
    let _worker = service.worker("one", &[]);
    let path = format!("/files/{}", second.file_id);
    until("the result", async || {
        let now: File = ann.get(&path).await.unwrap().json().await.unwrap();
        assert_ne!(now.status, FileStatus::Failed, "{now:?}");
        (now.status == FileStatus::Done).then_some(())
    })
    .await;
    let path = format!("/files/{}", first.file_id);
    let first: File = ann.get(&path).await.unwrap().json().await.unwrap();
    assert_eq!(first.status, FileStatus::Cancelled);
}

/// A worker is killed while it has pieces of the picture.
#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_dies_in_the_middle_is_replaced() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let source = raster(1_400, 1_000, 9);
    let path = "/equalize?name=a.png&parts=12";
    let file: File =
        ann.post(path, "application/octet-stream", &png(&source)).await.unwrap().json().await.unwrap();
    let path = format!("/files/{}", file.file_id);
    let mut short = vec![service.worker("short", &["--jobs", "1"])];
    until("the first stage", async || {
        let now: File = ann.get(&path).await.unwrap().json().await.unwrap();
        (now.progress > 0).then_some(())
    })
    .await;
    short.clear();
    let _other = service.worker("other", &[]);
    until("the result", async || {
        let now: File = ann.get(&path).await.unwrap().json().await.unwrap();
        assert_ne!(now.status, FileStatus::Failed, "{now:?}");
        (now.status == FileStatus::Done).then_some(())
    })
    .await;
    assert!(decoded(&bytes(&ann, &format!("{path}/content")).await) == filtered(&source, "equalize"));
}

#[test]
fn a_heic_comes_back_as_a_jpeg_unless_a_png_is_named() {
    let heic = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/codec/tests/media/420.heic");
    let service = Service::start(1, &[]);
    let result_of = |words: &[&str], name: &str| {
        let mut command = std::process::Command::new(crate::service::PROGRAM);
        command.args(["equalize", heic, "--service", &service.address]).args(words);
        crate::readers::output_of(command.env("XDG_CONFIG_HOME", service.path()).current_dir(service.path()));
        std::fs::read(service.path().join(name)).unwrap()
    };

    assert!(result_of(&[], "420-EQUALIZED.jpg").starts_with(b"\xff\xd8"));
    assert!(result_of(&["-o", "even.png"], "even.png").starts_with(b"\x89PNG"));
}
