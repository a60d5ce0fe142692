//! Other people's programs read the archives and the sound that the service writes, and find the same content.

use std::process::Command;

use lab_client::File;

use crate::music::{upload_song, wait_for_end, wav_file};
use crate::readers::{are_installed, assert_unzips_to, cases, flac_samples, music, output_of, photo_files};
use crate::service::{Service, bytes, completed, workload};

#[tokio::test(flavor = "multi_thread")]
async fn a_workloads_zip_is_read_back() {
    if !are_installed(&["unzip"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    for mut random in cases(3) {
        let id = workload(&ann, "invert").await.workload_id;
        for (name, file) in photo_files(&mut random) {
            let name: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
            ann.post(&format!("/images?workload_id={id}&name={name}"), "image/bmp", &file).await.unwrap();
        }
        completed(&ann, &id).await;
        let files: Vec<File> =
            ann.get(&format!("/workloads/{id}/files")).await.unwrap().json().await.unwrap();
        let mut results = Vec::new();
        for file in files {
            results.push((
                file.result_name.unwrap(),
                bytes(&ann, &format!("/files/{}/content", file.file_id)).await,
            ));
        }
        let archive = service.path().join("results.zip");
        std::fs::write(&archive, bytes(&ann, &format!("/workloads/{id}/zip")).await).unwrap();
        assert_unzips_to(&archive, &results);
        // As Java's ZipInputStream does, this reads from the front, and needs each size before its file.
        let mut stream = std::fs::File::open(&archive).unwrap();
        for _ in &results {
            let file = zip::read::read_zipfile_from_stream(&mut stream).unwrap().unwrap();
            assert!(file.size() > 0 && file.last_modified().unwrap().year() > 2020);
        }
    }
}

/// The mix of all four stems is the song, to one step of a sample.
#[tokio::test(flavor = "multi_thread")]
async fn wav_and_flac_of_a_song_are_read_back() {
    if !are_installed(&["ffmpeg", "flac"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    for mut random in cases(2) {
        let len = random.within(1..=100_000) as usize;
        // Quieter, so that no stem is clipped.
        let song: Vec<i16> = music(&mut random, len).iter().flatten().map(|sample| sample / 4).collect();
        let id = upload_song(&ann, &wav_file(song.iter().copied())).await;
        ann.post(&format!("/music/{id}"), "application/json", b"[1,2,3,4]").await.unwrap();
        wait_for_end(&ann, id).await;
        for name in ["mix.wav", "mix.flac"] {
            std::fs::write(service.path().join(name), bytes(&ann, &format!("/music/{id}/{name}")).await)
                .unwrap();
        }
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg.args(["-nostdin", "-v", "error", "-i"]).arg(service.path().join("mix.wav"));
        // If the header named another rate or other channels, this would convert the sound.
        let heard = output_of(ffmpeg.args(["-ar", "44100", "-ac", "2", "-f", "s16le", "-"]));
        assert_eq!(heard.len(), song.len() * 2);
        let mut pairs = heard.as_chunks::<2>().0.iter().zip(&song);
        assert!(pairs.all(|(heard, sung)| i16::from_le_bytes(*heard).abs_diff(*sung) <= 1));
        assert!(flac_samples(&service.path().join("mix.flac")) == heard);
    }
}
