//! Songs that are taken apart by the service, for clients with and without a login.

use std::io::{Seek as _, Write as _};

use futures_util::{SinkExt as _, StreamExt as _};
use lab_client::Client;
use serde_json::{Value, json};
use sound::{Frame, Joiner, STEMS, Separator};
use tokio_tungstenite::tungstenite::Message;

use crate::classic::send_request;
use crate::service::{Running, Service, bytes as bytes_at, until, worker_command, workers_are};

const RATE: f64 = 44_100.0;

/// A song of this length in seconds, with a beat, a bass and a tune, as a WAV file.
pub(crate) fn wav_song(seconds: f64) -> Vec<u8> {
    let samples = (0..(seconds * RATE) as u32).flat_map(|at| {
        let time = f64::from(at) / RATE;
        let since = time % 0.5;
        let wave = |hertz: f64| (time * hertz * std::f64::consts::TAU).sin();
        let beat =
            (f64::from(at.wrapping_mul(2_654_435_761)) / f64::from(u32::MAX) - 0.5) * (-since * 30.0).exp();
        let (bass, tune) = (0.3 * wave(55.0), 0.2 * wave(if time % 2.0 < 1.0 { 440.0 } else { 523.25 }));
        [beat + bass + tune, beat + bass - tune].map(|it| (it * 20_000.0) as i16)
    });
    wav_file(samples)
}

/// A WAV file of stereo, from left and right samples in turn.
pub(crate) fn wav_file(samples: impl Iterator<Item = i16>) -> Vec<u8> {
    let samples: Vec<u8> = samples.flat_map(i16::to_le_bytes).collect();
    let size = samples.len() as u32;
    let head = [
        b"RIFF".as_slice(),
        &(size + 36).to_le_bytes(),
        b"WAVEfmt \x10\0\0\0\x01\0\x02\0\x44\xac\0\0\x10\xb1\x02\0\x04\0\x10\0data",
        &size.to_le_bytes(),
    ];
    [head.concat(), samples].concat()
}

fn form(name: &str, file: &[u8]) -> (String, Vec<u8>) {
    let head =
        format!("--edge\r\nContent-Disposition: form-data; name=\"body\"; filename=\"{name}\"\r\n\r\n");
    ("multipart/form-data; boundary=edge".into(), [head.as_bytes(), file, b"\r\n--edge--\r\n"].concat())
}

fn json_of((status, body): (u16, Vec<u8>)) -> Value {
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&body));
    serde_json::from_slice(&body).unwrap()
}

/// Uploads a song and returns its number.
pub(crate) async fn upload_song(client: &Client, file: &[u8]) -> i64 {
    let answer = client.post("/music?name=Queen%20-%20One.wav", "audio/wav", file).await.unwrap();
    answer.json::<Value>().await.unwrap()["music_id"].as_i64().unwrap()
}

async fn get_json(client: &Client, path: &str) -> Value {
    client.get(path).await.unwrap().json().await.unwrap()
}

/// Waits until the work on a song has ended. Checks that the progress never goes back, and is 100 only when the song is done.
pub(crate) async fn wait_for_end(client: &Client, id: i64) -> Value {
    let mut last = 0;
    until("the end of the song", async || {
        let now = get_json(client, &format!("/music/{id}")).await;
        let progress = now["progress"].as_i64().unwrap();
        assert!(progress >= last, "{progress} after {last}");
        assert_eq!(progress == 100, now["status"] == "done");
        last = progress;
        (now["status"] != "running").then_some(now)
    })
    .await
}

/// The parts that the library `sound` makes of the song, computed in this process.
fn expected_stems(file: &[u8]) -> [Vec<Frame>; 4] {
    let samples =
        file[44..].as_chunks::<2>().0.iter().map(|it| f32::from(i16::from_le_bytes(*it)) / 32_768.0);
    let samples: Vec<f32> = samples.collect();
    let all = samples.as_chunks::<2>().0;
    let frames = all.len() as u64;
    let (separator, mut joiner) = (Separator::load(None).unwrap(), Joiner::new(frames));
    let mut parts = [(); 4].map(|()| Vec::new());
    for block in 0..sound::block_count(frames) {
        let input = sound::input_range(block, frames);
        let made = separator.separate(block, frames, &all[input.start as usize..input.end as usize]).unwrap();
        for (part, more) in parts.iter_mut().zip(joiner.add(made).unwrap()) {
            part.extend(more);
        }
    }
    parts
}

/// The file is longer than a piece that the service stores, and has its tags at the end.
#[test]
fn a_song_is_named_by_its_tags() {
    let service = Service::start(0, &[]);
    let mut file = wav_file(std::iter::repeat_n(0, (4 << 19) + 1000));
    file.extend(b"LIST\x1c\0\0\0INFOINAM\x04\0\0\0Day\0IART\x04\0\0\0Ann\0");
    let (kind, body) = form("Queen - Another.wav", &file);
    let music = json_of(send_request(&service.address, "POST", "/music", &[("Content-Type", &kind)], &body));
    assert_eq!((&music["name"], &music["band"]), (&json!("Day"), &json!("Ann")));
}

#[test]
fn a_quote_in_the_name_of_a_song_stays_a_quote() {
    let service = Service::start(0, &[]);
    let (kind, body) = form("Bowie - %22Heroes%22 live.wav", &wav_file(std::iter::repeat_n(0, 1000)));

    let music = json_of(send_request(&service.address, "POST", "/music", &[("Content-Type", &kind)], &body));
    assert_eq!(music["name"], "\"Heroes\" live");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_classic_client_gets_its_parts_and_a_mix() {
    let service = Service::start(1, &[]);
    let at = service.address.as_str();
    let file = wav_song(20.0);
    let (kind, body) = form("Queen - Another.wav", &file);
    let music = json_of(send_request(at, "POST", "/music", &[("Content-Type", &kind)], &body));
    let tracks: Vec<Value> =
        (1..).zip(STEMS).map(|(id, name): (i64, _)| json!({ "name": name, "track_id": id })).collect();
    let id = music["music_id"].as_i64().unwrap();
    assert_eq!(music, json!({ "music_id": id, "name": "Another", "band": "Queen", "tracks": tracks }));
    assert_eq!(json_of(send_request(at, "GET", "/music", &[], b"")), json!([music]));

    let path = format!("/music/{id}");
    let refused = |path: &str, body: &[u8]| {
        let (status, body) = send_request(at, "POST", path, &[], body);
        let told: Value = serde_json::from_slice(&body).unwrap();
        (status, told["error"]["message"].as_str().unwrap().to_owned())
    };
    assert_eq!(refused("/music/999", b"[1]"), (404, "Music not found.".into()));
    assert_eq!(refused("/music/x'", b"[1]"), (404, "Music not found.".into()));
    assert_eq!(refused(&path, b"[1, 9]"), (405, "Track not found.".into()));
    assert_eq!(refused(&path, b"drums").0, 400);
    assert_eq!(json_of(send_request(at, "GET", &path, &[], b""))["progress"], 0);

    json_of(send_request(at, "POST", &path, &[], b"[3, 2]"));
    let client = Client::new(at).unwrap();
    let done = wait_for_end(&client, id).await;
    let url = |file: &str| format!("http://{at}/music/{id}/{file}.wav");
    let shown = json!([{ "name": "drums", "track": url("drums") }, { "name": "bass", "track": url("bass") }]);
    assert_eq!((&done["instruments"], &done["final"]), (&shown, &json!(url("mix"))));

    let wav = |name: &str| send_request(at, "GET", &format!("{path}/{name}"), &[], b"").1;
    let wanted = expected_stems(&file);
    let bytes =
        |frames: &[Frame]| frames.iter().flatten().flat_map(|it| it.to_le_bytes()).collect::<Vec<u8>>();
    for (name, part) in STEMS.iter().zip(&wanted) {
        let got = wav(&format!("{name}.wav"));
        assert_eq!(got[..44], file[..44], "the head of a WAV file as long");
        assert!(got[44..] == bytes(part), "{name}");
    }
    let sum = |a: &Frame, b: &Frame| [0, 1].map(|side| a[side].saturating_add(b[side]));
    let mix: Vec<Frame> = wanted[1].iter().zip(&wanted[2]).map(|(a, b)| sum(a, b)).collect();
    assert!(wav("mix.wav")[44..] == bytes(&mix));
    let half: Vec<Frame> = wanted[0].iter().map(|frame| frame.map(|it| it / 2)).collect();
    assert!(wav("mix.wav?vocals=50")[44..] == bytes(&half));
    // The FLAC file has the same samples.
    let mut packed = tempfile::tempfile().unwrap();
    packed.write_all(&bytes_at(&client, &format!("{path}/bass.flac")).await).unwrap();
    packed.rewind().unwrap();
    let (mut read, mut frames) = (sound::Song::open(packed).unwrap(), Vec::new());
    while read.read(&mut frames, usize::MAX).unwrap() > 0 {}
    let frames: Vec<Frame> = frames.iter().map(|frame| frame.map(|it| (it * 32_768.0) as i16)).collect();
    assert!(frames == wanted[2]);
    // Any range of the file has the right bytes, also where two blocks overlap.
    let whole = wav("other.wav");
    for range in
        [0..10, 40..50, 44..45, 1_700_000..1_700_003, 1_572_000..2_200_001, whole.len() - 9..whole.len()]
    {
        let asked = format!("bytes={}-{}", range.start, range.end - 1);
        let (status, got) = send_request(at, "GET", &format!("{path}/other.wav"), &[("Range", &asked)], b"");
        assert!(status == 206 && got == whole[range], "{asked}");
    }

    let jobs = json_of(send_request(at, "GET", "/job", &[], b""));
    assert_eq!(jobs.as_array().unwrap().len() as u64, sound::block_count(wanted[0].len() as u64));
    let job = json_of(send_request(at, "GET", &format!("/job/{}", jobs[0]), &[], b""));
    assert_eq!((&job["job_id"], &job["music_id"], &job["track_id"]), (&jobs[0], &json!(id), &json!([2, 3])));
    assert!(job["size"].as_i64() > Some(0) && job["time"].as_i64() > Some(0), "{job}");

    // Other accounts do not see the song, and foreign web pages and proxies may not send requests without a token.
    let ann = service.login("ann").await;
    assert_eq!(get_json(&ann, "/music").await, json!([]));
    assert_eq!(ann.get(&path).await.map(|_| ()).unwrap_err().message, "Music not found.");
    for page in [
        ("Origin", "http://elsewhere.example"),
        ("Sec-Fetch-Site", "cross-site"),
        ("X-Forwarded-For", "10.0.0.1"),
    ] {
        assert_eq!(send_request(at, "POST", "/reset", &[page], b"").0, 401, "{page:?}");
    }
    // When a song is done, other tracks can be chosen without new work.
    let other = json_of(send_request(at, "POST", &path, &[], b""));
    assert_eq!((&other["progress"], other["instruments"].as_array().unwrap().len()), (&json!(100), 4));
    assert_eq!(send_request(at, "POST", "/reset?forget=true", &[], b"").0, 200);
    assert_eq!(json_of(send_request(at, "GET", "/music", &[], b"")), json!([]));
}

/// The ids of a process's children. Linux lists them for each thread.
fn children(process: u32) -> Vec<String> {
    let threads = std::fs::read_dir(format!("/proc/{process}/task")).unwrap();
    let of_thread = |thread: std::io::Result<std::fs::DirEntry>| {
        std::fs::read_to_string(thread.unwrap().path().join("children")).unwrap_or_default()
    };
    threads.flat_map(|it| of_thread(it).split_whitespace().map(str::to_owned).collect::<Vec<_>>()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_ends_all_processes_and_the_song_can_be_started_again() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let file = wav_song(60.0);
    let id = upload_song(&ann, &file).await;
    let path = format!("/music/{id}");
    let worker = service.worker("one", &["--jobs", "2"]);
    let running = async || {
        ann.post(&path, "application/json", b"").await.unwrap();
        until("a block at work", async || (get_json(&ann, &path).await["blocks"] != 0).then_some(())).await;
        until("its process", async || (!children(worker.0.id()).is_empty()).then_some(())).await;
    };
    running().await;
    ann.post("/reset", "application/json", b"").await.unwrap();
    assert_eq!(get_json(&ann, &path).await["status"], "cancelled");
    until("the end of all processes", async || children(worker.0.id()).is_empty().then_some(())).await;
    running().await;
    ann.send("DELETE", &format!("{path}?forget=true"), &[], b"").await.unwrap();
    assert_eq!(get_json(&ann, "/music").await, json!([]));
    until("the end of all processes", async || children(worker.0.id()).is_empty().then_some(())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn files_that_are_no_songs_are_refused_with_a_reason() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    for (what, file, status) in [("a text", b"no song".as_slice(), 422), ("nothing", b"", 400)] {
        let (kind, body) = form("song.mp3", file);
        assert_eq!(
            send_request(&service.address, "POST", "/music", &[("Content-Type", &kind)], &body).0,
            status,
            "{what}"
        );
    }
    let long = ("Content-Length", "9000000000");
    assert_eq!(send_request(&service.address, "POST", "/music", &[long], b"").0, 413);
    // This file begins like an MP3, so the upload succeeds and only the worker finds out that it is none.
    let id = upload_song(&ann, &[b"ID3\x04\0\0\0\0\0\0".as_slice(), &[7; 5_000]].concat()).await;
    ann.post(&format!("/music/{id}"), "application/json", b"").await.unwrap();
    let failed = wait_for_end(&ann, id).await;
    assert_eq!(
        (&failed["status"], &failed["instruments"], &failed["final"]),
        (&json!("failed"), &json!([]), &json!(null))
    );
    assert!(failed["error"].as_str().unwrap().contains("song"), "{failed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn opus_and_webm_find_the_worker_that_has_ffmpeg() {
    if !crate::readers::are_installed(&["ffmpeg"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let separate = async |name: &str| {
        let id = upload_song(&ann, &std::fs::read(service.path().join(name)).unwrap()).await;
        ann.post(&format!("/music/{id}"), "application/json", b"").await.unwrap();
        (id, wait_for_end(&ann, id).await)
    };
    let names = crate::separate::write_opus_songs(service.path());

    let _bare = Running(worker_command(&service.address, "bare", &[]).env("PATH", "").spawn().unwrap());
    let (_, refused) = separate(names[0]).await;
    assert!(refused["error"].as_str().unwrap().ends_with("is not installed (worker bare)"), "{refused}");

    let _whole = service.worker("whole", &[]);
    workers_are(&ann, 2).await;
    for name in names {
        let (id, song) = separate(name).await;
        assert_eq!(song["status"], "done", "{song}");

        let wav = bytes_at(&ann, &format!("/music/{id}/mix.wav")).await;
        assert!((wav.len() as f64 / 4.0 / RATE - 0.6).abs() < 0.01, "{name}: {} bytes", wav.len());
    }
}

/// A fake worker, which sends the answers that the test wants.
struct FakeWorker(tokio_tungstenite::WebSocketStream<tokio::net::TcpStream>);

impl FakeWorker {
    async fn connect(address: &str) -> FakeWorker {
        let stream = tokio::net::TcpStream::connect(address).await.unwrap();
        let dialled = tokio_tungstenite::client_async(format!("ws://{address}/worker"), stream).await;
        let machine = json!({ "cores": 1, "cpu": 0, "memory_bytes": 0, "memory_used_bytes": 0, "gpus": [] });
        let mut params =
            json!({ "name": "fake", "tags": [], "jobs": 1, "memory": 1_u64 << 40, "machine": machine });
        params["abilities"] = json!(["can:frames", "can:sections"]);
        let mut fake_worker = FakeWorker(dialled.unwrap().0);
        fake_worker.send(json!({ "id": 0, "method": "hello", "params": params })).await;
        fake_worker.receive().await;
        fake_worker
    }

    async fn send(&mut self, mut words: Value) {
        words["jsonrpc"] = json!("2.0");
        self.0.send(Message::text(words.to_string())).await.unwrap();
    }

    async fn receive(&mut self) -> Value {
        serde_json::from_str(self.0.next().await.unwrap().unwrap().to_text().unwrap()).unwrap()
    }

    /// Waits for the next job, and returns its id and the number of the attempt.
    async fn next_job(&mut self) -> String {
        self.receive().await["id"].as_str().unwrap().to_owned()
    }
}

/// A song fails when one of its blocks has failed three times; other songs go on. Workers that disconnect while they have the
/// block do not count as failures.
#[tokio::test(flavor = "multi_thread")]
async fn a_block_that_fails_three_times_ends_its_song_alone() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let file = wav_song(1.0);
    let (bad, good) = (upload_song(&ann, &file).await, upload_song(&ann, &file).await);
    assert_ne!(bad, good);
    ann.post(&format!("/music/{bad}"), "application/json", b"").await.unwrap();
    let mut fake_worker = FakeWorker::connect(&service.address).await;
    let cut = fake_worker.next_job().await;
    let made = json!({ "frames": 44_100, "blocks": ["0".repeat(64)], "models": null, "note": null });
    fake_worker.send(json!({ "id": cut, "result": made })).await;
    let block = format!("song-{bad}-1/1/0#");
    for _ in 0..4 {
        assert_eq!(fake_worker.next_job().await, format!("{block}1"));
        drop(fake_worker);
        fake_worker = FakeWorker::connect(&service.address).await;
    }
    for attempt in 1..=3 {
        let job = fake_worker.next_job().await;
        assert_eq!(job, format!("{block}{attempt}"));
        let error = json!({ "code": -32_000, "message": "no luck", "data": { "again": true } });
        fake_worker.send(json!({ "id": job, "error": error })).await;
    }
    let failed = wait_for_end(&ann, bad).await;
    assert_eq!((&failed["status"], &failed["error"]), (&json!("failed"), &json!("no luck (worker fake)")));
    drop(fake_worker);
    let _honest = service.worker("honest", &[]);
    ann.post(&format!("/music/{good}"), "application/json", b"").await.unwrap();
    assert_eq!(wait_for_end(&ann, good).await["status"], "done");
    // The failed song can be started again.
    ann.post(&format!("/music/{bad}"), "application/json", b"").await.unwrap();
    until("its end", async || {
        (get_json(&ann, &format!("/music/{bad}")).await["status"] == "done").then_some(())
    })
    .await;
}
