//! Films and clips whose frames many workers paint.

use std::collections::HashSet;
use std::ops::ControlFlow;
use std::path::Path;
use std::process::Command;

use codec::{Clip, ClipLimits, Limits};
use filters::ClipFilter;
use serde_json::json;

use crate::album::calotype_program;
use crate::readers::{are_installed, output_of};
use crate::service::{
    Service, bytes, completed, decoded, json, order, until, upload, worked_on, workers_are,
};

fn ffmpeg(folder: &Path, words: &str) -> Vec<u8> {
    output_of(
        Command::new("ffmpeg")
            .args(["-nostdin", "-y", "-v", "error"])
            .args(words.split(' '))
            .current_dir(folder),
    )
}

/// 30 frames that grow brighter, so that the look has to follow.
const PICTURES: &str = "-f lavfi -i testsrc2=size=48x32:rate=15:duration=2,eq=eval=frame:brightness=t/6-0.2";

/// `calotype apply` paints the frames one after the other with one look. So whatever equals its result is as steady.
#[tokio::test(flavor = "multi_thread")]
async fn a_film_and_a_clip_are_what_apply_makes_for_any_number_of_workers() {
    let Some(calotype) = calotype_program().filter(|_| are_installed(&["ffmpeg"])) else { return };
    let service = Service::start(0, &[]);
    let (ann, folder) = (service.login("ann").await, service.path());
    ffmpeg(folder, &format!("{PICTURES} -f lavfi -i sine=440:duration=2 -pix_fmt yuv420p in.mp4"));
    ffmpeg(folder, &format!("{PICTURES} in.gif"));
    let read = |name: &str| std::fs::read(folder.join(name)).unwrap();
    for ending in ["mp4", "gif"] {
        let words = ["apply", &format!("in.{ending}"), &format!("applied.{ending}"), "invert+style:starry"];
        output_of(Command::new(&calotype).args(words).current_dir(folder).env("HOME", folder));
    }
    let mut workers = Vec::new();
    for count in [1, 3] {
        workers.resize_with(count, || service.worker("painter", &["--jobs", "1"]));
        workers_are(&ann, count).await;
        for ending in ["mp4", "gif"] {
            let id = order(&ann, json!({ "filter": "invert+style:starry" })).await;
            let file = worked_on(&ann, &id, &read(&format!("in.{ending}"))).await;
            assert_eq!(
                (file.result_name, file.error),
                (Some(format!("frame-invert-style-starry.{ending}")), None)
            );
            let result = bytes(&ann, &format!("/files/{}/content", file.file_id)).await;
            assert!(result == read(&format!("applied.{ending}")), "{ending} by {count}");
            std::fs::write(folder.join(format!("out.{ending}")), result).unwrap();
        }
    }
    let packets = String::from_utf8(ffmpeg(folder, "-i out.mp4 -an -c copy -f framecrc -")).unwrap();
    assert_eq!(packets.lines().filter(|line| !line.starts_with('#')).count(), 30);
    let sound = ffmpeg(folder, "-i out.mp4 -t 2 -ar 8000 -f s16le -");
    let signs: Vec<bool> =
        sound.as_chunks::<2>().0.iter().map(|sample| i16::from_le_bytes(*sample) < 0).collect();
    let waves = signs.windows(2).filter(|pair| pair[0] && !pair[1]).count();
    assert!(waves.abs_diff(2 * 440) < 10, "{waves}");
}

/// 26 frames of a still scene with noise. The service cuts them into three pieces.
const NOISY_SCENE: &str = "-f lavfi -i testsrc2=size=64x48,loop=-1:1,eq=contrast=0.6:saturation=0.4,noise=alls=8:allf=t -frames:v 26";

/// How much each frame of [`NOISY_SCENE`] differs from the one before it, as the sum over all samples.
fn steps_between_frames(folder: &Path, name: &str) -> Vec<u32> {
    let samples = ffmpeg(folder, &format!("-i {name} -pix_fmt rgb24 -f rawvideo -"));
    let frames: Vec<&[u8]> = samples.chunks(samples.len() / 26).collect();

    let step =
        |pair: &[&[u8]]| pair[0].iter().zip(pair[1]).map(|(old, new)| u32::from(old.abs_diff(*new))).sum();
    frames.windows(2).map(step).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_painted_film_is_steady_in_apply_and_across_the_pieces_of_the_service() {
    let Some(calotype) = calotype_program().filter(|_| are_installed(&["ffmpeg"])) else { return };
    let service = Service::start(2, &[]);
    let (ann, folder) = (service.login("ann").await, service.path());
    let recipe = "rotate:90+style:starry";

    ffmpeg(folder, &format!("{NOISY_SCENE} -c:v ffv1 in.mkv"));
    let words = ["apply", "in.mkv", "applied.mp4", recipe];
    output_of(Command::new(calotype).args(words).current_dir(folder).env("HOME", folder));

    let source_step = steps_between_frames(folder, "in.mkv").into_iter().min().unwrap();
    let painted_steps = steps_between_frames(folder, "applied.mp4");
    assert!(
        painted_steps.iter().all(|step| *step <= source_step * 3 / 2),
        "{source_step}: {painted_steps:?}"
    );

    let id = order(&ann, json!({ "filter": recipe })).await;
    let file = worked_on(&ann, &id, &std::fs::read(folder.join("in.mkv")).unwrap()).await;
    let result = bytes(&ann, &format!("/files/{}/content", file.file_id)).await;
    assert!(result == std::fs::read(folder.join("applied.mp4")).unwrap());
}

/// The pixels of all frames of a GIF or WebP.
fn frames_of(file: &[u8]) -> Vec<Vec<u8>> {
    let mut clip = Clip::open(file, &Limits::default(), &ClipLimits::default()).unwrap();

    let mut frames = Vec::new();
    while clip.next_frame().unwrap().is_some() {
        frames.push(clip.pixels().to_vec());
    }
    frames
}

/// Other peers verify a version by painting the frames as they are.
#[tokio::test(flavor = "multi_thread")]
async fn a_painted_clip_is_steadied_unless_it_is_for_an_album() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let source = ffmpeg(service.path(), &format!("{NOISY_SCENE} -frames:v 3 -pix_fmt gray -f gif -"));

    let mut filter = ClipFilter::new("style:starry".parse().unwrap());
    let mut paint = |pixels: Vec<u8>| {
        let frame = codec::clip::frame((64, 48), pixels);
        codec::clip::rgba(filter.filter_frame(&frame, &mut |_| ControlFlow::Continue(())).unwrap())
    };
    let unsteady: Vec<Vec<u8>> = frames_of(&source).into_iter().map(&mut paint).collect();

    let result_of = async |fields, source: &[u8]| {
        let file = worked_on(&ann, &order(&ann, fields).await, source).await;
        bytes(&ann, &format!("/files/{}/content", file.file_id)).await
    };
    let version = result_of(json!({ "filter": "style:starry", "results": "versions" }), &source).await;
    assert!(frames_of(&version) == unsteady);

    // A WebP keeps the painted pixels exactly. The first frame has nothing to carry over.
    let webp = result_of(json!({ "filter": "brightness:0", "results": "versions" }), &source).await;
    let steady = frames_of(&result_of(json!({ "filter": "style:starry" }), &webp).await);
    assert!(steady[0] == unsteady[0] && steady[2] != unsteady[2]);

    // One worker paints a preview alone, without cutting it.
    let preview = ann.post("/preview?filter=style:starry", "image/webp", &webp).await.unwrap();
    assert!(frames_of(&preview.bytes().await.unwrap()) == steady);
}

/// The workers that paint have no ffmpeg, and the one that has it comes only to read and to write the film.
#[tokio::test(flavor = "multi_thread")]
async fn many_workers_paint_a_film_and_its_frames_can_be_seen_before_it_is_done() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let (ann, ben) = (service.login("ann").await, service.login("ben").await);
    let film =
        ffmpeg(service.path(), "-f lavfi -i testsrc2=size=96x64:rate=25:duration=8 -c:v mpeg4 -f matroska -");
    let id = order(&ann, json!({ "filter": "style:ink" })).await;
    let frames = format!("/files/{}/frames", upload(&ann, &id, &film).await.image_id);
    let _painters = ["a", "b"].map(|name| {
        let mut worker = Command::new(crate::service::PROGRAM);
        worker.args(["worker", "--jobs", "1", "--controller", &service.address, "--worker-name", name]);
        crate::service::Running(worker.env("PATH", "").spawn().unwrap())
    });
    workers_are(&ann, 2).await;
    let reader = service.worker("reader", &["--jobs", "1"]);
    until("the count of frames", async || (json(&ann, &frames).await["frames"] == 200).then_some(())).await;
    reader.signal("TERM");
    let path = format!("/workloads/{id}");
    until("all frames", async || (json(&ann, &frames).await["frames_done"] == 200).then_some(())).await;
    assert_eq!(json(&ann, &path).await["waiting_for"], "a worker with ffmpeg");
    assert_eq!(json(&ann, &frames).await["last"], json!([194, 195, 196, 197, 198, 199]));
    assert_eq!(decoded(&bytes(&ann, &format!("{frames}/199")).await).width, 96);
    assert!(ben.get(&format!("{frames}/199")).await.is_err() && ben.get(&frames).await.is_err());

    let rows = service.query("SELECT worker FROM job WHERE stage = 1");
    let names: HashSet<String> = rows.iter().map(|row| row.text(0).unwrap()[..2].to_owned()).collect();
    assert!(names.contains("a#") && names.contains("b#"), "{names:?}");

    let _writer = service.worker("writer", &[]);
    let result =
        ann.get(&format!("/images/{}", completed(&ann, &id).await.filtered_images[0])).await.unwrap();
    assert_eq!(result.header("content-type"), Some("video/mp4"));

    let why = worked_on(&ann, &id, &film[..60]).await.error.unwrap();
    assert!(why.starts_with("the video cannot be used") && !why.contains("calotype-lab-"), "{why}");

    // Written into a pipe, it states no duration.
    let streamed = ffmpeg(
        service.path(),
        "-f lavfi -i testsrc2=size=16x16:rate=1/10:duration=700 -c:v libvpx -f webm -",
    );
    let why = worked_on(&ann, &id, &streamed).await.error.unwrap();
    assert!(why.contains("at least") && why.ends_with("limit of 600 seconds"), "{why}");
}
