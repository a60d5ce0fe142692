//! Lets the gallery's page download original files: one file as it is, several as a ZIP archive that is written while the browser
//! reads it. The browser saves them and never displays them.
//!
//! A download takes two requests. The page posts the chosen images to [`prepare`], which asks the node (the running peer) for their
//! files, and remembers them under a number. Then the browser gets `download/NUMBER` from [`fetch`], like any file.

use std::collections::VecDeque;
use std::io::{Read as _, Write};
use std::sync::{Arc, Mutex, PoisonError};

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::header::{self, HeaderValue};
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::Gallery;
use super::changes::read_json;
use super::download_stream::{PieceWriter, stream_body};
use super::in_album::InAlbum;
use super::limits::DOWNLOADS_MAX;
use super::pictures::{Wanted, find_file};
use super::responses::{Answer, json_response, response};
use commands::api::{Borrow, Code, Failure, OriginalFile, OriginalFiles, Originals, PageImage};
use commands::gallery::archive_time;
use commands::ui::json;

/// Downloads that the page has asked for and that have not begun.
#[derive(Default)]
pub struct Downloads(Mutex<DownloadTable>);

#[derive(Default)]
struct DownloadTable {
    /// The last number that was given out.
    last_number: u64,
    /// By the number in their address, the oldest first.
    downloads: VecDeque<(u64, OriginalFiles)>,
}

/// The page's request for a download.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DownloadRequest {
    images: Vec<PageImage>,
    #[serde(default)]
    stacks: bool,
}

/// The answer to [`DownloadRequest`].
#[derive(Serialize)]
struct PreparedDownload {
    /// Address of the download.
    path: String,
    files: usize,
    bytes: u64,
    /// Names of the images whose bytes are not here.
    missing: Vec<String>,
}

/// Prepares a download and returns its address. The browser then loads that address like any file and shows its own progress.
pub async fn prepare(State(gallery): State<Arc<Gallery>>, InAlbum(album): InAlbum, body: Body) -> Answer {
    let answer = async {
        let DownloadRequest { images, stacks } = read_json(body).await?;
        let request = Originals { album: Some(album), images, stacks };
        let originals: OriginalFiles = gallery.node.ask(request.into()).await?.try_into()?;
        if originals.files.is_empty() {
            let name = originals.missing.first().map_or("the image", String::as_str);
            let why = format!("the bytes of {name} are not here yet");
            return Err(Failure::new(Code::NotFound, why, "they come from members who have them"));
        }
        let (files, bytes) = (originals.files.len(), originals.files.iter().map(|file| file.size).sum());
        let missing = originals.missing.clone();
        let path = format!("download/{}", gallery.downloads.add(originals));
        Ok(PreparedDownload { path, files, bytes, missing })
    };
    match answer.await {
        Ok(download) => response("application/json", Body::from(json::to_line(&download))),
        Err(failure) => json_response(Err(failure)),
    }
}

/// Sends a prepared download, once.
pub async fn fetch(
    State(gallery): State<Arc<Gallery>>,
    InAlbum(album): InAlbum,
    Path(number): Path<u64>,
) -> Answer {
    let Some(originals) = gallery.downloads.take(number) else {
        let why = "this download has begun already, or is not wanted any more";
        return json_response(Err(Failure::new(Code::NotFound, why, "choose the images again")));
    };
    // A single file goes as it is, if its name is safe. Otherwise it goes into an archive too.
    if let [file] = &originals.files[..]
        && let Some(path) = find_original(&gallery, &album, file, None).await
        && has_fitting_ending(&path, &file.name)
    {
        let hash = file.hash.clone();
        return attachment(&file.name, stream_body(move |out| copy_verified(&path, &hash, out)));
    }
    let name = format!("{}.zip", originals.album);
    let runtime = Handle::current();
    let write_archive = move |out: &mut PieceWriter| {
        let mut zip = ZipWriter::new_stream(out);
        let mut last_file = None;
        for file in &originals.files {
            let Some(path) = runtime.block_on(find_original(&gallery, &album, file, last_file.replace(file)))
            else {
                // The file was here when the download was prepared, but is gone now. Breaking off tells the browser that the
                // download failed.
                return Err(std::io::ErrorKind::NotFound.into());
            };
            zip.start_file(file.name.as_str(), archive_options(file))?;
            copy_verified(&path, &file.hash, &mut zip)?;
        }
        zip.finish()?;
        Ok(())
    };
    attachment(&name, stream_body(write_archive))
}

/// Copies a file, and fails at its end if it does not have this hash. The node does not check a film before it names its path.
fn copy_verified(path: &str, hash: &str, out: &mut dyn Write) -> std::io::Result<()> {
    let (mut file, mut hasher, mut piece) =
        (std::fs::File::open(path)?, blake3::Hasher::new(), vec![0; 256 << 10]);
    loop {
        match file.read(&mut piece)? {
            0 if hasher.finalize().to_hex().as_str() == hash => return Ok(()),
            0 => return Err(std::io::Error::other("the stored file is damaged; run calotype fsck")),
            len => {
                hasher.update(&piece[..len]);
                out.write_all(&piece[..len])?;
            }
        }
    }
}

/// The path of an original file, which is fetched if it is not here. `None` if it does not come, or the node does not answer.
async fn find_original(
    gallery: &Gallery,
    album: &str,
    file: &OriginalFile,
    done: Option<&OriginalFile>,
) -> Option<String> {
    let done = done.map(|file| file.hash.clone());
    gallery.node.ask(Borrow { hash: file.hash.clone(), name: file.name.clone(), done }.into()).await.ok()?;
    let found = find_file(&gallery.node, album, &file.hash, Wanted::Original).await.ok()?;
    (!found.is_preview).then_some(found.path)
}

fn archive_options(file: &OriginalFile) -> SimpleFileOptions {
    // Image files are compressed already.
    SimpleFileOptions::default()
        .compression_method(CompressionMethod::Stored)
        .large_file(file.size >= zip::ZIP64_BYTES_THR)
        .last_modified_time(archive_time(&file.time))
        .unix_permissions(0o644)
}

/// Whether the ending of a file's name fits its content. Systems choose the program for a file by its ending, and any member
/// may have called a picture `holiday.html`.
fn has_fitting_ending(path: &str, name: &str) -> bool {
    let mut head = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(codec::HEAD_BYTES).read_to_end(&mut head));
    let ending = name.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    let fits =
        |ending: String| codec::file_name_endings(&head).is_some_and(|all| all.contains(&ending.as_str()));
    read.is_ok() && ending.is_some_and(fits)
}

/// A response that every browser saves as a file instead of displaying it.
fn attachment(name: &str, body: Body) -> Answer {
    let mut answer = response("application/octet-stream", body);
    // RFC 8187: every byte is percent-encoded, except those of letters, digits and a few signs.
    let encode = |byte: u8| match byte {
        b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'.' | b'-' | b'_' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    let encoded_name: String = name.bytes().map(encode).collect();
    if let Ok(value) = HeaderValue::from_str(&format!("attachment; filename*=UTF-8''{encoded_name}")) {
        answer.headers_mut().insert(header::CONTENT_DISPOSITION, value);
    }
    answer
}

impl Downloads {
    /// Adds a download. Returns its number.
    fn add(&self, originals: OriginalFiles) -> u64 {
        let mut table = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        table.last_number += 1;
        let number = table.last_number;
        table.downloads.push_back((number, originals));
        if table.downloads.len() > DOWNLOADS_MAX {
            table.downloads.pop_front();
        }
        number
    }

    /// Takes a download out.
    fn take(&self, number: u64) -> Option<OriginalFiles> {
        let mut table = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let index = table.downloads.iter().position(|(other, _)| *other == number)?;
        table.downloads.remove(index).map(|(_, originals)| originals)
    }
}
