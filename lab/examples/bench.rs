//! Measures the figures about the job service in docs/internals/performance.md. `scripts/bench/bench_lab.sh` runs it.
//!
//! The arguments are the two programs, `calotype-lab` and `calotype`, of the same build.

#![allow(clippy::unwrap_used, reason = "a measurement")]

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};
use lab_client::{Client, File, Image, Workload, WorkloadStatus};
use messages::Secret;

/// Pictures of each measurement.
const FRAMES: u32 = 24;
/// How often each measurement is repeated. The best counts, as other load on the machine only ever makes a run slower.
const ROUNDS: usize = 7;
/// Pause between two questions whether all is done. Each costs the service and this program a millisecond of the processors that the
/// workers need.
const POLL_PAUSE: Duration = Duration::from_millis(30);
/// Takes 0.3 s a picture, so that the workers' time counts: the service and the uploads take a twentieth of that from the second
/// worker's processor.
const LONG: &str = "oil:6+oil:5+oil:4";

/// A process that is killed when this is dropped.
struct Ended(Child);

impl Drop for Ended {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A picture with soft shapes and noise, like a photo, as PNG.
fn frame(width: u32, height: u32, seed: u32) -> Vec<u8> {
    let sample = |i: u32| {
        let (x, y) = ((i / 3 % width) as f32 / width as f32, (i / 3 / width) as f32 / height as f32);
        let soft = ((x * 7.0 + seed as f32).sin() * (y * 5.0).cos() + 1.0) * 100.0;
        (soft as u32 + (i.wrapping_mul(2_654_435_761) >> 28) + i % 3 * 12) as u8
    };
    let samples = Samples::U8((0..width * height * 3).map(sample).collect());
    let raster = Raster::new(width, height, Channels::Rgb, samples).unwrap();
    codec::encode_as(Media::Png, &raster, &Metadata::default()).unwrap().bytes
}

/// Starts a service, and a worker for each element of `workers`, which is its number of jobs. All of them run on these processors, as
/// `taskset` lists them. Returns the processes and the address.
fn serve(program: &str, folder: &Path, workers: &[&str], processors: &str) -> (Vec<Ended>, String) {
    std::fs::create_dir_all(folder).unwrap();
    let ready = folder.join("ready");
    let run = |words: &[&str]| {
        let mut command = Command::new("taskset");
        command.args(["--cpu-list", processors, program]);
        // One thread for each worker, so that two workers can be twice as fast.
        command.args(words).env("RAYON_NUM_THREADS", "1").stdout(Stdio::null()).stderr(Stdio::null());
        Ended(command.spawn().unwrap())
    };
    let data = folder.join("data");
    let words = [
        "serve",
        "--http",
        "127.0.0.1:0",
        "--workers",
        "0",
        "--data",
        data.to_str().unwrap(),
        "--ready-file",
    ];
    let mut all = vec![run(&[&words[..], &[ready.to_str().unwrap()]].concat())];
    while !ready.exists() {
        std::thread::sleep(Duration::from_millis(2));
    }
    let told: serde_json::Value = serde_json::from_slice(&std::fs::read(ready).unwrap()).unwrap();
    let address = told["http"].as_str().unwrap().to_owned();
    all.extend(workers.iter().map(|jobs| run(&["worker", "--controller", &address, "--jobs", jobs])));
    (all, address)
}

/// Uploads the frames one after the other, each with a connection of its own, and waits for the last result. Returns the results a second.
async fn frames(client: &Client, frames: &[Vec<u8>], filter: &str) -> f64 {
    let order = format!("{{\"filter\":\"{filter}\"}}");
    let order = client.post("/workloads", "application/json", order.as_bytes()).await.unwrap();
    let order: Workload = order.json().await.unwrap();
    let id = order.workload_id;
    let started = Instant::now();
    for frame in frames {
        let path = format!("/images?workload_id={id}&name=frame.png");
        let _: Image = client.post(&path, "image/png", frame).await.unwrap().json().await.unwrap();
    }
    loop {
        let now: Workload = client.get(&format!("/workloads/{id}")).await.unwrap().json().await.unwrap();
        if now.status == WorkloadStatus::Completed {
            assert_eq!(now.filtered_images.len(), frames.len());
            return frames.len() as f64 / started.elapsed().as_secs_f64();
        }
        tokio::time::sleep(POLL_PAUSE).await;
    }
}

/// Whether a worker has begun a job. It then has a child process, which decodes the picture.
fn is_at_work(worker: &Ended) -> bool {
    let parent = |stat: &str| stat.rsplit_once(") ")?.1.split(' ').nth(1)?.parse::<u32>().ok();
    let processes = std::fs::read_dir("/proc").unwrap().filter_map(Result::ok);
    let stats = processes.filter_map(|it| std::fs::read_to_string(it.path().join("stat")).ok());
    stats.filter_map(|stat| parent(&stat)).any(|parent| parent == worker.0.id())
}

fn wait_until(mut is_so: impl FnMut() -> bool) {
    while !is_so() {
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Sends `signal` to a worker that has a job. Returns the milliseconds until another worker has begun the same job.
async fn taken_over(program: &str, folder: &Path, signal: &str) -> u128 {
    let (_service, address) = serve(program, folder, &[], "0,1");
    let worker = || {
        let words = ["worker", "--controller", &address, "--jobs", "1"];
        let mut command = Command::new(program);
        Ended(command.args(words).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    };
    let ann = Client::new(&address).unwrap().login("ann", &Secret("a".into())).await.unwrap();
    let order = ann.post("/workloads", "application/json", b"{\"filter\":\"oil:8\"}").await.unwrap();
    let order: Workload = order.json().await.unwrap();
    let path = format!("/images?workload_id={}&name=frame.png", order.workload_id);
    let _: Image = ann.post(&path, "image/png", &frame(3840, 2160, 1)).await.unwrap().json().await.unwrap();
    let unlucky = worker();
    wait_until(|| is_at_work(&unlucky));
    let other = worker();
    loop {
        let status: serde_json::Value = ann.get("/status").await.unwrap().json().await.unwrap();
        if status["workers"].as_array().unwrap().len() == 2 {
            break;
        }
    }
    let id = unlucky.0.id().to_string();
    assert!(Command::new("kill").args([signal, &id]).status().unwrap().success());
    let since = Instant::now();
    wait_until(|| is_at_work(&other));
    since.elapsed().as_millis()
}

fn best(rates: Vec<f64>) -> f64 {
    rates.into_iter().fold(0.0, f64::max)
}

#[tokio::main]
async fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [lab, album] = &words[..] else { panic!("bench CALOTYPE-LAB CALOTYPE") };
    let folder = std::env::temp_dir().join(format!("calotype-bench-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    let pictures: Vec<_> = (0..FRAMES).map(|seed| frame(1280, 720, seed)).collect();
    let login =
        async |address: &str| Client::new(address).unwrap().login("ann", &Secret("a".into())).await.unwrap();

    // All measurements take turns, so that other load on the machine slows all of them alike.
    let (one, at_one) = serve(lab, &folder.join("one"), &["1"], "0,1");
    let (two, at_two) = serve(lab, &folder.join("two"), &["1", "1"], "0,1");
    // Above, the service of a single worker has the second processor for itself, which that of two cannot have.
    let (half, at_half) = serve(lab, &folder.join("half"), &["1"], "0");
    let (ann_one, ann_two, ann_half) = (login(&at_one).await, login(&at_two).await, login(&at_half).await);
    let (mut with_one, mut with_two, mut alone) = (Vec::new(), Vec::new(), Vec::new());
    let (mut long_by_one, mut long_by_two, mut long_by_half) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        with_one.push(frames(&ann_one, &pictures, "grayscale").await);
        with_two.push(frames(&ann_two, &pictures, "grayscale").await);
        long_by_one.push(frames(&ann_one, &pictures, LONG).await);
        long_by_two.push(frames(&ann_two, &pictures, LONG).await);
        long_by_half.push(frames(&ann_half, &pictures, LONG).await);
        let started = Instant::now();
        for picture in &pictures {
            let (from, to) = (folder.join("in.png"), folder.join("out.png"));
            std::fs::write(&from, picture).unwrap();
            let done = Command::new(album)
                .arg("apply")
                .args([&from, &to])
                .args(["grayscale", "--force"])
                .output()
                .unwrap();
            assert!(done.status.success());
        }
        alone.push(f64::from(FRAMES) / started.elapsed().as_secs_f64());
    }
    let (with_one, with_two, alone) = (best(with_one), best(with_two), best(alone));
    println!("{FRAMES} PNG frames of 1280×720, grayscale, uploaded one after the other:");
    println!(
        "  two workers of one job: {with_two:.1} results a second, {:.2} × one worker",
        with_two / with_one
    );
    println!(
        "  one worker of one job:  {with_one:.1} results a second, {:.2} × `apply` in a loop ({alone:.1})",
        with_one / alone
    );
    let long_by_two = best(long_by_two);
    println!("  the same with {LONG}: two workers {:.2} × one", long_by_two / best(long_by_one));
    println!(
        "  and {:.2} × one that shares a single processor with its service",
        long_by_two / best(long_by_half)
    );

    let large = frame(7680, 4320, 1);
    let started = Instant::now();
    let path = "/equalize?name=8k.png";
    let file: File = ann_two.post(path, "image/png", &large).await.unwrap().json().await.unwrap();
    loop {
        let now: File = ann_two.get(&format!("/files/{}", file.file_id)).await.unwrap().json().await.unwrap();
        if now.result_id.is_some() {
            break;
        }
        tokio::time::sleep(POLL_PAUSE).await;
    }
    println!("8K equalisation, there and back, two workers: {:.2} s", started.elapsed().as_secs_f64());
    drop((one, two, half));

    for (signal, what) in [("-KILL", "killed"), ("-STOP", "frozen")] {
        let mut times = Vec::new();
        for round in 0..ROUNDS {
            times.push(taken_over(lab, &folder.join(format!("{what}{round}")), signal).await);
        }
        times.sort_unstable();
        println!("the job of a {what} worker begins elsewhere after {times:?} ms");
    }
    platform::scratch::remove_folder(folder).unwrap();
}
