//! Lets the gallery's page download original files: one file as it is, several as a ZIP archive that is written while the browser
//! reads it. The browser saves them and never displays them. A download states its length, and can go on where it broke off.
//!
//! One image has the address `original/HASH`. Several take two requests. The page posts the chosen images to [`prepare`], which asks
//! the node (the running peer) for their files, and remembers them under a number. Then the browser gets `download/NUMBER` from
//! [`fetch`], like any file. With `finished`, both give upright files under the names of their photos (`finished.rs`).

mod archive;
mod finished;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use crate::stored_files::PathHash;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::header;
use axum::http::request::Parts;
use cli::api::Command as _;
use crdt::id::BlobHash;
use metadata::NameMask;
use node::ids::AlbumLabel;
use node::ids::Hex;
use parking_lot::Mutex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};

use super::guests::names::mask_for;
use super::in_album::PageAlbum;
use super::json_body::read_json;
use super::limits::DOWNLOADS_MAX;
use super::ranges::{self, Content, Output};
use super::responses::{Answer, Outcome, object_response, set_header, usage_failure};
use super::stored_files::{RangeReader, find_in_album};
use super::{Gallery, GalleryState};
use cli::api::{
    Borrow, Code, ExportPurpose, Failure, FileRecipient, FileWishes, FinishedList, JpegWish, ListFinished,
    NamePattern, OriginalFile, OriginalFiles, Originals, PageImage, Result, SentFilm,
};
use cli::sharing::Guest;
use cli::ui::json;

/// Every browser saves this type, and none displays it.
const BYTES: &str = "application/octet-stream";
/// The name of an archive with the photos of several albums.
const SEVERAL_ALBUMS: &str = "Photos";
/// No file is longer, so an entry that states more is false. It must not overflow the length of an archive.
const FILE_BYTES_MAX: u64 = 1 << 40;

/// The downloads that pages have prepared, by the number in their address; the one that was used last at the end.
#[derive(Default)]
pub(crate) struct Downloads(Mutex<VecDeque<(u64, Arc<Download>)>>);

struct Download {
    /// The album in its address.
    album_id: AlbumLabel,
    /// By their hashes, the albums of the files that come from other ones.
    other_albums: BTreeMap<Hex<BlobHash>, AlbumLabel>,
    originals: OriginalFiles,
    /// The CRC-32 of each file, once it was read for an archive.
    crcs: Vec<OnceLock<u32>>,
    /// For the one file of a guest.
    mask: NameMask,
    recipient: FileRecipient,
    /// By the hashes of the files that are not sent as they are stored.
    finished: BTreeMap<Hex<BlobHash>, finished::Finished>,
    /// By the hashes of the videos that change while they are sent.
    films: BTreeMap<Hex<BlobHash>, Arc<SentFilm>>,
    /// The indexes of the files that lack the album's turn, date or place.
    uncorrected: BTreeSet<usize>,
}

/// The page's request for a download.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct DownloadRequest {
    images: Vec<PageImage>,
    #[serde(default)]
    stacks: bool,
    #[serde(default)]
    finished: bool,
    /// Only for finished files.
    jpegs: Option<JpegWish>,
    /// Only for finished files: whether they lose their place. Without it, small ones do and others do not.
    strip_gps: Option<bool>,
    /// Only for small JPEGs: as `export --credit`.
    #[serde(default)]
    credit: bool,
    /// As `export --as`. The files are numbered in the order of `images`, and then of `others`.
    names: Option<String>,
    /// Only for finished files: they are turned and dated as among all photos.
    #[serde(default)]
    among_all: bool,
    /// Further images for the same archive, by the ids of their albums.
    #[serde(default)]
    others: BTreeMap<AlbumLabel, Vec<PageImage>>,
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
    /// Names of the files whose format cannot be given the album's turn, date or place.
    uncorrected: Vec<String>,
}

/// Prepares a download and returns its address. The browser then loads that address like any file and shows its own progress.
pub(crate) async fn prepare(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    body: Body,
) -> Outcome {
    // Guests have no route to here.
    let wish = read_json(body).await?;
    let download = Download::of(&gallery, album, wish, NameMask::default(), FileRecipient::Member).await?;
    let OriginalFiles { files, missing, .. } = &download.originals;
    Ok(object_response(&PreparedDownload {
        path: format!("download/{}", gallery.downloads.add(download.clone())),
        files: files.len(),
        bytes: files.iter().map(|file| file.size).sum(),
        missing: missing.clone(),
        uncorrected: download.uncorrected.iter().map(|index| files[*index].name.clone()).collect(),
    }))
}

/// Sends a prepared download.
pub(crate) async fn fetch(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    Path(number): Path<u64>,
    request: Parts,
) -> Outcome {
    let gone =
        || Failure::new(Code::NotFound, "this download is not kept any more", "choose the images again");
    let download = gallery.downloads.get(number).filter(|download| download.album_id == album);
    Ok(send(gallery, download.ok_or_else(gone)?, &request).await?)
}

pub(crate) async fn send_original(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    request: Parts,
) -> Outcome {
    let file = find_in_album(&gallery.node, &album, hash).await?;
    let mask = mask_for(&request, &gallery, &album, hash, file.size).await?;
    let is_guest = request.extensions.get::<Guest>().is_some();
    let recipient = if is_guest { FileRecipient::Outsider } else { FileRecipient::Member };

    let finished = request.uri.query() == Some("finished");
    let images = vec![PageImage { hash, name: file.name }];
    let wish = DownloadRequest { images, finished, ..DownloadRequest::default() };
    let download = Download::of(&gallery, album, wish, mask, recipient).await?;
    Ok(send(gallery, download, &request).await?)
}

async fn send(gallery: Arc<Gallery>, download: Arc<Download>, request: &Parts) -> Result<Answer> {
    let OriginalFiles { album, files, .. } = &download.originals;
    let shared = download.clone();
    // A single file goes as it is, if its name is safe. Otherwise it goes into an archive too.
    if let [file] = &files[..]
        && download.has_fitting_ending(&gallery, file).await?
    {
        let tag = download.tag_of(file);
        let content = Content { content_type: BYTES, len: file.size, tag: &tag };
        let write = |range, output: Output| async move {
            shared.send_range(&gallery, &shared.originals.files[0], range, &output).await
        };
        return Ok(attachment(&file.name, ranges::answer(request, content, write).await?));
    }
    let mut contents = json::to_line(&download.originals);
    contents.extend(files.iter().map(|file| download.tag_of(file)));
    let tag = blake3::hash(contents.as_bytes()).to_hex();
    let content = Content { content_type: BYTES, len: download.archive_len(), tag: &tag };
    let write = |range, output| async move { shared.write_archive(&gallery, range, &output).await };
    Ok(attachment(&format!("{album}.zip"), ranges::answer(request, content, write).await?))
}

impl Download {
    async fn of(
        gallery: &Gallery,
        album_id: AlbumLabel,
        wish: DownloadRequest,
        mask: NameMask,
        recipient: FileRecipient,
    ) -> Result<Arc<Download>> {
        let FinishedList { stored: mut originals, mut finishings, mut films } =
            wish.list_files(gallery, &album_id, &wish.images).await?;

        let mut other_albums = BTreeMap::new();
        for (album, images) in &wish.others {
            let mut list = wish.list_files(gallery, album, images).await?;
            originals.album = SEVERAL_ALBUMS.to_owned();
            originals.missing.extend(list.stored.missing);

            for file in add_with_free_names(&mut originals.files, list.stored.files) {
                finishings.extend(list.finishings.remove_entry(&file));
                films.extend(list.films.remove_entry(&file));
                other_albums.insert(file, album.clone());
            }
        }

        let false_ones = originals.files.extract_if(.., |file| file.size > FILE_BYTES_MAX);
        originals.missing.extend(false_ones.map(|file| file.name));
        if originals.files.is_empty() {
            let name = originals.missing.first().map_or("the image", String::as_str);
            let why = format!("the bytes of {name} are not here yet");
            return Err(Failure::new(Code::NotFound, why, "they come from members who have them"));
        }

        if let Some(pattern) = &wish.names {
            wish.number_files(&NamePattern::new(pattern)?, &mut originals.files);
        }

        let hashes: Vec<Hex<BlobHash>> = originals.files.iter().map(|file| file.hash).collect();
        let crcs = vec![OnceLock::new(); hashes.len()];
        let mut download = Download {
            album_id,
            other_albums,
            crcs,
            originals,
            mask,
            recipient,
            finished: BTreeMap::new(),
            films: BTreeMap::new(),
            uncorrected: BTreeSet::new(),
        };

        let mut last_read = None;
        for (index, hash) in hashes.into_iter().enumerate() {
            let facts = films.remove(&hash).unwrap_or_default();
            if facts.stays_uncorrected(finishings.get(&hash), wish.purpose()) {
                download.uncorrected.insert(index);
            }

            if let Some(finishing) = finishings.remove(&hash) {
                Box::pin(download.measure(gallery, index, finishing, last_read.replace(hash))).await?;
                continue;
            }

            let facts = if recipient == FileRecipient::Outsider { facts.for_outsider() } else { facts };
            if facts.needs_work(wish.purpose()) {
                Box::pin(download.find_film(gallery, index, wish.purpose(), facts, last_read.replace(hash)))
                    .await?;
            }
        }
        Ok(Arc::new(download))
    }

    /// Tells a file's bytes from all others, so that a download does not go on with those of another turn or date.
    fn tag_of(&self, file: &OriginalFile) -> String {
        match (self.finished.get(&file.hash), self.films.get(&file.hash)) {
            (Some(finished), _) => finished.tag.clone(),
            (None, Some(film)) => format!("{}-{}", file.hash.hex(), film.tag()),
            (None, None) => file.hash.hex(),
        }
    }

    async fn has_fitting_ending(&self, gallery: &Gallery, file: &OriginalFile) -> Result<bool> {
        if let Some(finished) = self.finished.get(&file.hash) {
            return Ok(finished.has_fitting_ending);
        }

        let head = self.reader(gallery, file, 0..file.size.min(codec::HEAD_BYTES)).next().await?;
        Ok(ending_fits(&head.unwrap_or_default(), &file.name))
    }

    async fn send_range(
        &self,
        gallery: &Gallery,
        file: &OriginalFile,
        range: Range<u64>,
        output: &Output,
    ) -> Result<()> {
        let Some(finished) = self.finished.get(&file.hash).filter(|_| !range.is_empty()) else {
            return output.send_all(self.reader(gallery, file, range)).await;
        };

        let bytes = Box::pin(self.make_again(gallery, file, finished)).await?;
        output.send(bytes.slice(range.start as usize..range.end as usize)).await;
        Ok(())
    }

    fn reader<'a>(
        &'a self,
        gallery: &'a Gallery,
        file: &'a OriginalFile,
        range: Range<u64>,
    ) -> RangeReader<'a> {
        let stored = RangeReader::new(&gallery.node, self.album_of(file), file.hash, range);
        stored.through(&self.mask).changed_to(self.films.get(&file.hash))
    }

    fn album_of(&self, file: &OriginalFile) -> &str {
        self.other_albums.get(&file.hash).unwrap_or(&self.album_id)
    }

    /// Where each file's header begins in the archive, and last where the directory begins.
    fn offsets(&self) -> Vec<u64> {
        let mut offsets = vec![0];
        for (index, file) in self.originals.files.iter().enumerate() {
            offsets.push(offsets[index] + archive::file_header(file, 0).len() as u64 + file.size);
        }
        offsets
    }

    /// All that follows the last file. It is right once all CRCs are known, and has its length before.
    fn directory(&self, offsets: &[u64]) -> Vec<u8> {
        let files = &self.originals.files;
        let entry = |(index, file)| {
            let crc: &OnceLock<u32> = &self.crcs[index];
            archive::directory_entry(file, crc.get().copied().unwrap_or(0), offsets[index])
        };
        let mut bytes: Vec<u8> = files.iter().enumerate().flat_map(entry).collect();
        bytes.extend(archive::ending(files.len() as u64, offsets[files.len()], bytes.len() as u64));
        bytes
    }

    fn archive_len(&self) -> u64 {
        let offsets = self.offsets();
        offsets[self.originals.files.len()] + self.directory(&offsets).len() as u64
    }

    async fn write_archive(&self, gallery: &Gallery, range: Range<u64>, output: &Output) -> Result<()> {
        // What is wanted of `len` bytes that begin at `start`, counted from there.
        let wanted = |start: u64, len: u64| {
            range.start.saturating_sub(start).min(len)..range.end.saturating_sub(start).min(len)
        };
        let cut = |start: u64, bytes: Vec<u8>| {
            let part = wanted(start, bytes.len() as u64);
            bytes[part.start as usize..part.end as usize].to_vec()
        };
        let (files, offsets) = (&self.originals.files, self.offsets());
        let needs_directory = range.end > offsets[files.len()];
        let mut last_read = None;
        for (index, file) in files.iter().enumerate() {
            let (start, data_start) = (offsets[index], offsets[index + 1] - file.size);
            let (has_header, data) =
                (!wanted(start, data_start - start).is_empty(), wanted(data_start, file.size));
            if self.crcs[index].get().is_none() && (has_header || needs_directory) || !data.is_empty() {
                // A file that was fetched only for this download may be freed when the next one is needed.
                let done = last_read.replace(file.hash);
                gallery.node.ask(Borrow { hash: file.hash, name: file.name.clone(), done }).await?;
            }
            if has_header || needs_directory {
                let header = archive::file_header(file, self.crc(gallery, index).await?);
                if has_header {
                    output.send(cut(start, header)).await;
                }
            }
            self.send_range(gallery, file, data, output).await?;
        }
        if needs_directory {
            output.send(cut(offsets[files.len()], self.directory(&offsets))).await;
        }
        Ok(())
    }

    /// Java's ZipInputStream, and others that read from the front, need the CRC before the file. So each file is read twice.
    async fn crc(&self, gallery: &Gallery, index: usize) -> Result<u32> {
        if let Some(crc) = self.crcs[index].get() {
            return Ok(*crc);
        }
        let file = &self.originals.files[index];
        let (mut reader, mut hasher) = (self.reader(gallery, file, 0..file.size), crc32fast::Hasher::new());
        while let Some(bytes) = reader.next().await? {
            hasher.update(&bytes);
        }
        Ok(*self.crcs[index].get_or_init(|| hasher.finalize()))
    }
}

impl DownloadRequest {
    fn purpose(&self) -> ExportPurpose {
        if !self.finished && self.strip_gps != Some(true) {
            return ExportPurpose::Archive;
        }

        let is_made_small = self.jpegs.is_some_and(|jpegs| jpegs.long_side.is_some());
        ExportPurpose::of_shown(is_made_small, self.strip_gps.map(|strips| !strips))
    }

    /// Puts the files into the order in which the page has named them, and gives them numbered names.
    fn number_files(&self, pattern: &NamePattern, files: &mut [OriginalFile]) {
        let images = self.images.iter().chain(self.others.values().flatten());
        let positions: BTreeMap<&Hex<BlobHash>, usize> = images.map(|image| &image.hash).zip(0..).collect();
        files.sort_by_key(|file| positions.get(&file.hash).copied().unwrap_or(usize::MAX));

        let count = files.len();
        for (number, file) in (1..).zip(files) {
            file.name = pattern.file_name(number, count, &file.name);
        }
    }

    /// The files of these images of one album, in the form that the request asks for.
    async fn list_files(&self, gallery: &Gallery, album: &str, images: &[PageImage]) -> Result<FinishedList> {
        let originals =
            Originals { images: images.to_vec(), stacks: self.stacks }.in_album(Some(album.into()));

        if self.jpegs.is_some_and(|jpegs| jpegs.long_side == Some(0)) {
            return Err(usage_failure("a picture needs at least one pixel"));
        }

        if self.jpegs.and_then(|jpegs| jpegs.quality).is_some_and(|quality| !(1..=100).contains(&quality)) {
            return Err(usage_failure("the quality goes from 1 to 100"));
        }

        let purpose = self.purpose();
        if purpose != ExportPurpose::Archive {
            let wishes = FileWishes { purpose, jpeg: self.jpegs, credits: self.credit };
            let finished = ListFinished { originals: originals.command, wishes, among_all: self.among_all };
            return gallery.node.ask(finished.in_album(originals.album)).await;
        }

        let stored = gallery.node.ask(originals).await?;
        Ok(FinishedList { stored, finishings: BTreeMap::new(), films: BTreeMap::new() })
    }
}

/// Adds the files of another album, and returns the hashes of those that were new. Two albums may each have an `IMG_1.jpg`, and
/// unpacking must not let one overwrite the other.
fn add_with_free_names(files: &mut Vec<OriginalFile>, more: Vec<OriginalFile>) -> Vec<Hex<BlobHash>> {
    let known: BTreeSet<Hex<BlobHash>> = files.iter().map(|file| file.hash).collect();
    let mut taken: BTreeSet<String> = files.iter().map(|file| file.name.to_lowercase()).collect();
    let mut added = Vec::new();

    for mut file in more.into_iter().filter(|file| !known.contains(&file.hash)) {
        let first_name = file.name.clone();
        let (stem, extension) = first_name.split_at(first_name.rfind('.').unwrap_or(first_name.len()));

        let mut number = 1;
        while !taken.insert(file.name.to_lowercase()) {
            number += 1;
            file.name = format!("{stem} ({number}){extension}");
        }

        added.push(file.hash);
        files.push(file);
    }
    added
}

/// Whether the ending of a file's name fits its content. Systems choose the program for a file by its ending, and any member
/// may have called a picture `holiday.html`.
fn ending_fits(head: &[u8], name: &str) -> bool {
    let ending = name.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    let fits =
        |ending: String| codec::file_name_endings(head).is_some_and(|all| all.contains(&ending.as_str()));
    ending.is_some_and(fits)
}

/// Has every browser save a response as a file instead of displaying it.
fn attachment(name: &str, mut answer: Answer) -> Answer {
    // RFC 8187: every byte is percent-encoded, except those of letters, digits and a few signs.
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');
    let encoded_name = utf8_percent_encode(name, ESCAPED);
    set_header(
        &mut answer,
        header::CONTENT_DISPOSITION,
        &format!("attachment; filename*=UTF-8''{encoded_name}"),
    );
    answer
}

impl Downloads {
    /// Adds a download. Its number is random, so that an address from before a restart does not mean another download.
    fn add(&self, download: Arc<Download>) -> u64 {
        let (mut downloads, number) = (self.0.lock(), rand::random());
        downloads.push_back((number, download));
        if downloads.len() > DOWNLOADS_MAX {
            downloads.pop_front();
        }
        number
    }

    fn get(&self, number: u64) -> Option<Arc<Download>> {
        let mut downloads = self.0.lock();
        let index = downloads.iter().position(|(other, _)| *other == number)?;
        let (_, download) = downloads.remove(index)?;
        downloads.push_back((number, download.clone()));
        Some(download)
    }
}
