//! Songs that an outside program takes apart. A stand-in whose stems are known shows that the blocks fit together, and the real
//! Demucs that the manual's command works.

use std::fs::File;
use std::time::{Duration, Instant};

use lab_client::Client;
use messages::Code;
use serde_json::{Value, json};
use sound::{Frame, STEMS, block_count, input_range, output_range};

use crate::music::{upload_song, wait_for_end, wav_file, wav_song};
use crate::readers::are_installed;
use crate::service::{Running, Service, bytes, json, until, workers_are};

const STAND_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/suite/stand_in_separator.py");
/// A song of this many frames has nine blocks. The program gets the first seven in one run, and the others in a second.
const NINE_BLOCKS: u64 = 3204 * 1024 + 7;

/// A worker whose separator is named after the stand-in's behaviour.
fn stand_in_worker(service: &Service, behaviour: &str) -> Running {
    service.worker(behaviour, &[&format!("--separator={behaviour}=python3 '{STAND_IN}' {behaviour}")])
}

/// Noise, in which a shift by a single frame changes nearly every sample.
fn noise(frames: u64) -> Vec<Frame> {
    let sample =
        |number: u64| (number.wrapping_mul(number).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 48) as i16 / 2;
    (0..frames).map(|frame| [sample(2 * frame), sample(2 * frame + 1)]).collect()
}

fn wav_of(frames: &[Frame]) -> Vec<u8> {
    wav_file(frames.as_flattened().iter().copied())
}

fn frames_of(wav: &[u8]) -> Vec<Frame> {
    let frame = |&[a, b, c, d]: &[u8; 4]| [i16::from_le_bytes([a, b]), i16::from_le_bytes([c, d])];
    wav[44..].as_chunks().0.iter().map(frame).collect()
}

async fn start(client: &Client, id: i64, query: &str) -> lab_client::Result<Value> {
    client.post(&format!("/music/{id}{query}"), "application/json", b"").await?.json().await
}

/// Uploads a song, and returns its number and its status when the work on it has ended.
async fn separate(client: &Client, song: &[Frame], query: &str) -> (i64, Value) {
    let id = upload_song(client, &wav_of(song)).await;
    start(client, id, query).await.unwrap();
    (id, wait_for_end(client, id).await)
}

async fn stem(client: &Client, id: i64, name: &str) -> Vec<Frame> {
    frames_of(&bytes(client, &format!("/music/{id}/{name}.wav")).await)
}

/// The largest difference between two sounds of the same length, in steps of a sample.
fn largest_difference(first: &[Frame], second: &[Frame]) -> u16 {
    assert_eq!(first.len(), second.len());
    let pairs = first.as_flattened().iter().zip(second.as_flattened());
    pairs.map(|(first, second)| first.abs_diff(*second)).max().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn all_blocks_go_to_the_program_and_its_stems_come_back_without_seams() {
    if !are_installed(&["python3"]) {
        return;
    }
    // The service's own worker has only the built-in networks, and must get no block.
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let _worker = stand_in_worker(&service, "known");
    workers_are(&ann, 2).await;

    let song = noise(NINE_BLOCKS);
    let (id, done) = separate(&ann, &song, "").await;
    assert_eq!(
        [&done["status"], &done["separator"], &done["blocks"]],
        [&json!("done"), &json!("known"), &json!(9)]
    );

    // The stand-in's fourth stem is silent. The lab's is what the other three leave of the song.
    let known_stems: [fn(Frame) -> Frame; 4] = [
        |[left, _]| [left, 0],
        |[_, right]| [0, right],
        |[left, right]| [right, left],
        |[left, right]| [-right, -left],
    ];
    for (name, known) in STEMS.into_iter().zip(known_stems) {
        let expected: Vec<Frame> = song.iter().copied().map(known).collect();
        // Where two blocks overlap, each has rounded its faded samples.
        assert!(largest_difference(&stem(&ann, id, name).await, &expected) <= 1, "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_program_is_started_once_for_each_minute() {
    if !are_installed(&["python3"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    let starts = service.path().join("starts");
    let script =
        format!(r#"echo >> "{}"; exec python3 "{STAND_IN}" known {{input}} {{output}}"#, starts.display());
    let _worker = service.worker("counting", &[&format!("--separator=known=sh -c '{script}'")]);

    for (minutes, blocks) in [(1, 7), (2, 14)] {
        std::fs::write(&starts, "").unwrap();
        let (_, done) = separate(&ann, &noise(minutes * 60 * 44_100), "").await;

        assert_eq!([&done["status"], &done["blocks_done"]], [&json!("done"), &json!(blocks)]);
        assert_eq!(std::fs::read_to_string(&starts).unwrap().lines().count() as u64, minutes);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_that_disagree_fade_into_each_other() {
    if !are_installed(&["python3"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let _worker = stand_in_worker(&service, "undecided");

    // The song is constant, but for the frame by which the stand-in takes the second run for drums.
    let mut song = vec![[20_000; 2]; NINE_BLOCKS as usize];
    let marked_frame = input_range(7, NINE_BLOCKS).start as usize;
    song[marked_frame] = [-1; 2];
    let (id, _) = separate(&ann, &song, "").await;

    let vocals = stem(&ann, id, "vocals").await;
    let vocals = &vocals[marked_frame + 1..];
    assert_eq!(vocals[0], [20_000; 2]);
    assert_eq!(vocals[vocals.len() - 1], [0; 2], "the second run has no vocals");
    assert_eq!(largest_difference(&vocals[1..], &vocals[..vocals.len() - 1]), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_output_fails_the_song_with_its_reason() {
    if !are_installed(&["python3"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    let cases = [
        ("missing", "missing wrote no drums.wav: this model knows no drums (worker missing)"),
        ("short", "short wrote only 0.500 s of the stem bass for 1.000 s of the song"),
        ("long", "long wrote more of the stem bass than the 1.000 s that it was given"),
        ("silent", "silent wrote only silence"),
        ("twice", "twice wrote more than one file for the stem other"),
        ("garbage", "garbage wrote a file for the stem vocals that cannot be read"),
        ("crash", "crash failed (exit status: 1): out of memory"),
    ];
    let _workers = cases.map(|(behaviour, _)| stand_in_worker(&service, behaviour));
    let _hanging =
        service.worker("slow", &["--separator=slow=sh -c '/bin/sleep 600'", "--algorithm-timeout=1s"]);
    workers_are(&ann, cases.len() + 1).await;

    for (name, expected) in cases.into_iter().chain([("slow", "slow was stopped after 1s")]) {
        let (_, failed) = separate(&ann, &noise(44_100), &format!("?separator={name}")).await;
        assert_eq!(failed["status"], "failed", "{failed}");
        assert!(failed["error"].as_str().unwrap().starts_with(expected), "{failed}");
    }

    // Silence is not given to the program, so even the one that crashes separates it.
    let (_, done) = separate(&ann, &[[0; 2]; 1000], "?separator=crash").await;
    assert_eq!(done["status"], "done", "{done}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_can_choose_the_separator_and_a_song_keeps_it() {
    if !are_installed(&["python3"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let song = noise(44_100);

    let (first, done) = separate(&ann, &song, "").await;
    assert_eq!(done["separator"], "built-in");

    let _worker = stand_in_worker(&service, "known");
    workers_are(&ann, 2).await;
    let (second, done) = separate(&ann, &song, "?separator=built-in").await;
    assert_eq!(done["separator"], "built-in");
    assert!(stem(&ann, second, "vocals").await == stem(&ann, first, "vocals").await);

    let refusal = start(&ann, first, "?separator=known").await.unwrap_err();
    assert_eq!(refusal.code, Code::Exists, "{refusal:?}");
    assert_eq!(start(&ann, first, "?separator=built-in").await.unwrap()["status"], "done");

    let third = upload_song(&ann, &wav_of(&song)).await;
    let refusal = start(&ann, third, "?separator=knwon").await.unwrap_err();
    assert_eq!((refusal.code, refusal.hint.as_str()), (Code::Usage, "the separators are built-in, known"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_song_waits_for_its_separator_and_says_so() {
    if !are_installed(&["python3"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let hanging = service.worker("hanging", &["--separator=known=sh -c '/bin/sleep 600'"]);
    workers_are(&ann, 2).await;

    let id = upload_song(&ann, &wav_of(&noise(44_100))).await;
    let path = format!("/music/{id}");
    start(&ann, id, "").await.unwrap();
    until("the choice", async || (json(&ann, &path).await["separator"] == "known").then_some(())).await;

    drop(hanging);
    let reason = "a worker with the separator known";
    until("the reason", async || (json(&ann, &path).await["waiting_for"] == reason).then_some(())).await;

    let _worker = stand_in_worker(&service, "known");
    let done = wait_for_end(&ann, id).await;
    assert_eq!([&done["status"], &done["separator"]], [&json!("done"), &json!("known")]);
}

/// The command of docs/lab/sound.md, with a model that has random weights and needs no download.
const DEMUCS: &str = "demucs -n demucs_unittest --float32 --clip-mode none -o {output} {input}";
/// PyTorch is slow to start, and its models are slow without a graphics processor.
const DEMUCS_PATIENCE: Duration = Duration::from_secs(900);

/// The nightly group `demucs` runs this.
#[tokio::test(flavor = "multi_thread")]
async fn real_demucs_gets_each_block_and_its_stems_reach_the_listener() {
    if !platform::process::is_installed("demucs") {
        return crate::skip::skip_optional("demucs is not installed");
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;

    // The weights differ in each run. So the output of the first run is kept, for comparison.
    let kept = service.path().join("kept");
    let script = format!("{DEMUCS} && {{ [ -e {0} ] || command -p cp -R {{output}} {0}; }}", kept.display());
    let _worker = service.worker("studio", &["--jobs=1", &format!("--separator=demucs=sh -c '{script}'")]);

    let file = wav_song(13.0);
    let song = frames_of(&file);
    let id = upload_song(&ann, &file).await;
    let started = Instant::now();
    let mut status = start(&ann, id, "").await.unwrap();
    while status["status"] == "running" {
        assert!(started.elapsed() < DEMUCS_PATIENCE, "{status}");
        tokio::time::sleep(Duration::from_millis(250)).await;
        status = json(&ann, &format!("/music/{id}")).await;
    }
    assert_eq!([&status["status"], &status["separator"]], [&json!("done"), &json!("demucs")], "{status}");

    let before_second_block = output_range(1, song.len() as u64).start as usize;
    for name in ["vocals", "drums", "bass"] {
        let written = read_sound(File::open(kept.join(format!("demucs_unittest/block/{name}.wav"))).unwrap());
        assert!(written.as_flattened().iter().any(|sample| sample.unsigned_abs() > 10), "{name} is silent");

        let heard = stem(&ann, id, name).await;
        assert_eq!(largest_difference(&heard[..before_second_block], &written[..before_second_block]), 0);
    }

    let all = bytes(&ann, &format!("/music/{id}/mix.wav?vocals=100&drums=100&bass=100&other=100")).await;
    let difference = largest_difference(&frames_of(&all), &song);
    assert!(difference <= 1, "{difference}");

    let blocks = block_count(song.len() as u64);
    println!(
        "Demucs separated {blocks} blocks, whose stems add up to the song within {difference} of 65,536 steps"
    );
}

fn read_sound(file: File) -> Vec<Frame> {
    let mut song = sound::Song::open(file).unwrap();
    let mut frames = Vec::new();
    while song.read(&mut frames, usize::MAX).unwrap() > 0 {}

    frames.iter().map(|frame| frame.map(|sample| (sample * 32_768.0).round() as i16)).collect()
}
