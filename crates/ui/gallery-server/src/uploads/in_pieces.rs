//! Uploads that go on where they broke off. The page names each file by its name, size and fingerprint, so the server keeps no
//! state but the bytes in the [`Inbox`], and each request can be sent again.
//!
//! | `POST api/uploads/…` | what it does |
//! |---|---|
//! | `check` | tells for some files whether their owner hid them, whether the album has them, and how much of them has come |
//! | `send?name=…&size=…&fingerprint=…&sampled=…&offset=…` | takes a piece of a file |
//! | `add` | adds files that have come whole, as one command |
//! | `drop` | deletes what has come of some files |

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::Uri;
use axum::routing::post;
use cli::api::Command as _;
use crdt::id::BlobHash;
use node::ids::AlbumLabel;
use node::ids::Hex;
use platform::names::Style;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use super::fingerprint::{SAMPLED_BYTES_MIN, fingerprint};
use super::inbox::Inbox;
use super::{busy_failure, check_name, next_data, write_failure};
use crate::away::PageRoutes;
use crate::away::Works::Anywhere;
use crate::in_album::PageAlbum;
use crate::json_body::read_json;
use crate::limits::{
    UPLOAD_FILE_BYTES_MAX, UPLOAD_GROUP_FILES_MAX, UPLOAD_PATH_BYTES_MAX, UPLOAD_PIECE_BYTES_MAX,
};
use crate::responses::{Outcome, QUERY_HINT, object_response, usage_failure};
use crate::stored_files::film_kind;
use crate::{Gallery, GalleryState};
use album_import::library::{SentFolders, Surroundings, WordsReader};
use cli::api::{AddUploads, Code, FailedFile, Failure, FindFiles, Result, StoredFile, StoredFiles};
use cli::host::run_blocking;
use cli::sharing::{Guest, PortKind};
use terminal::human;

/// Bytes of the disk that an upload leaves free, for the database.
const SPARE_BYTES: u64 = 64 << 20;

/// All that a page needs to add files to the album of the request. It allows nothing else.
pub(crate) fn routes() -> PageRoutes {
    PageRoutes::default()
        .route("/api/uploads/check", Anywhere, post(check))
        .route("/api/uploads/send", Anywhere, post(send))
        .route("/api/uploads/add", Anywhere, post(add))
        .route("/api/uploads/drop", Anywhere, post(give_up))
}

/// A file on the sender's device.
#[derive(Deserialize)]
struct Offer {
    name: String,
    size: u64,
    fingerprint: String,
    /// Whether the fingerprint is made of samples.
    sampled: bool,
    /// Where it lies there.
    folder: Option<PathBuf>,
    /// Of a film that is to be added: a frame, as a JPEG in base64.
    frame: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Offers {
    files: Vec<Offer>,
    #[serde(default)]
    from_folder: bool,
    /// The texts of the sidecars that may belong to these files, by their paths on the sender's device.
    #[serde(default)]
    sidecars: BTreeMap<PathBuf, String>,
}

impl Offers {
    fn take_folders(&mut self, inbox: &Inbox, album: &str) -> SentFolders {
        let frames =
            self.files.iter_mut().filter_map(|it| Some((it.path(inbox, album).ok()?, it.frame.take()?)));
        let frames = frames.collect();
        let origins = self.files.iter().filter_map(|it| Some((it.path(inbox, album).ok()?, it.origin())));
        SentFolders { origins: origins.collect(), frames, sidecars: std::mem::take(&mut self.sidecars) }
    }
}

/// What `check` tells of a file.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum OfferState {
    /// The album has it, under this name.
    Known(String),
    /// So many of its bytes have come.
    Received(u64),
    Refused(Failure),
}

/// The answer to `add`.
#[derive(Serialize)]
struct AddAnswer {
    added: u64,
    /// For `undo`.
    commands: Vec<String>,
    already: Vec<String>,
    /// For each photo or sidecar whose words did not come along: its name, and why.
    words_left_out: Vec<String>,
    failed: Vec<NotAdded>,
}

#[derive(Serialize)]
struct NotAdded {
    name: String,
    /// The place of the file in the request; `None` for one within an archive.
    index: Option<usize>,
    #[serde(flatten)]
    failure: Failure,
}

impl Offer {
    fn id(&self) -> String {
        format!("{}-{}", self.size, self.fingerprint)
    }

    fn origin(&self) -> PathBuf {
        self.folder.clone().unwrap_or_default().join(&self.name)
    }

    /// Where the file is received. Fails if no album takes such a file.
    fn path(&self, inbox: &Inbox, album: &str) -> Result<PathBuf> {
        let name = check_name(&self.name)?;
        if self.size > UPLOAD_FILE_BYTES_MAX {
            let why = format!("it has more than {} GiB", UPLOAD_FILE_BYTES_MAX >> 30);
            return Err(Failure::new(Code::TooLarge, why, "cut it into shorter videos"));
        }
        if self.size == 0 {
            return Err(
                Failure::new(Code::NotAnImage, "the file is empty", "").because(cli::api::Reason::EmptyFile)
            );
        }
        if self.fingerprint.len() != 64 || self.sampled && self.size < SAMPLED_BYTES_MIN {
            return Err(usage_failure("this is no fingerprint of such a file"));
        }
        Ok(inbox.path(album, &self.id(), &name))
    }

    fn is_content_of(&self, path: &Path) -> bool {
        Inbox::received_bytes(path) == self.size
            && fingerprint(path, self.size, self.sampled).is_ok_and(|found| found == self.fingerprint)
    }

    /// Fails unless the disk has room for the rest of the file, and for its copy in the album.
    fn require_room(&self, inbox: &Inbox, received: u64) -> Result<()> {
        let (needed, free) = ((2 * self.size + SPARE_BYTES).saturating_sub(received), inbox.free_bytes());
        let (needed_text, free_text) = (human::bytes(needed), human::bytes(free));
        let why =
            format!("the album's disk is full: adding this takes {needed_text}, and {free_text} are free");
        (free >= needed)
            .then_some(())
            .ok_or_else(|| Failure::new(Code::DiskFull, why, "free some space there, and try again"))
    }

    /// `added` has the hashes under which it was added before, and `files` those of the album that may be it.
    fn standing(
        &self,
        inbox: &Inbox,
        album: &str,
        added: &[Hex<BlobHash>],
        files: &[StoredFile],
    ) -> Result<OfferState> {
        let path = self.path(inbox, album)?;
        let is_same = |file: &&StoredFile| {
            file.size == self.size
                && file.path.as_ref().is_some_and(|path| self.is_content_of(Path::new(path)))
        };
        // Samples count only for films. They can miss a spot that was retouched in a large uncompressed picture.
        let counts = |file: &&StoredFile| {
            file.is_held && !file.is_removed && (!self.sampled || film_kind(file).is_some())
        };
        let held = || files.iter().filter(counts);
        let was_added = |file: &&StoredFile| added.contains(&file.hash);
        let by_name = |is_equal| held().filter(move |file| (file.name == self.name) == is_equal);
        if let Some(file) =
            held().find(was_added).or_else(|| by_name(true).chain(by_name(false)).find(is_same))
        {
            return Ok(OfferState::Known(file.name.clone()));
        }
        let received = Inbox::received_bytes(&path);
        self.require_room(inbox, received).map(|()| OfferState::Received(received))
    }
}

async fn check(State(gallery): GalleryState, PageAlbum(album): PageAlbum, body: Body) -> Outcome {
    let (mut offers, inbox) = (read_offers(body).await?, gallery.inbox.clone());
    let (folders, offers) = (offers.take_folders(&inbox, &album), offers.files);
    let (ids, reader): (Vec<String>, _) = (offers.iter().map(Offer::id).collect(), inbox.clone());
    let added = run_blocking(move || reader.added_hashes(&ids)).await?;
    let request = FindFiles {
        keeps_boxes: false,
        hashes: added.values().flatten().cloned().collect(),
        like: offers.iter().map(|offer| (offer.name.clone(), offer.size)).collect(),
    }
    .in_album(Some(album.clone()));
    let StoredFiles { files } = gallery.node.ask(request).await?;
    // Comparing may read whole films.
    let permit = gallery.change_permits.clone().acquire_owned().await;
    let judge = move || {
        let _permit = permit;
        let reader = WordsReader::within(Arc::default(), Surroundings::Sent(folders));
        let standing = |offer: &Offer| match reader.withheld(&offer.origin()) {
            Some(withheld) => Err(withheld.failure()),
            None => offer.standing(&inbox, &album, &added[&offer.id()], &files),
        };
        offers.iter().map(|offer| standing(offer).unwrap_or_else(OfferState::Refused)).collect::<Vec<_>>()
    };
    Ok(object_response(&HashMap::from([("files", run_blocking(judge).await?)])))
}

async fn send(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    uri: Uri,
    mut body: Body,
) -> Outcome {
    #[derive(Deserialize)]
    struct Place {
        offset: u64,
    }
    let (Ok(Query(offer)), Ok(Query(Place { offset }))) =
        (Query::<Offer>::try_from_uri(&uri), Query::try_from_uri(&uri))
    else {
        return Err(usage_failure("a piece has name, size, fingerprint, sampled and offset").into());
    };
    let inbox = gallery.inbox.clone();
    let path = offer.path(&inbox, &album)?;
    let permit = inbox.piece_permits.clone().try_acquire_owned();
    let permit = permit.map_err(|_| busy_failure("too many files come at once"))?;
    let bytes_max = offer.size.saturating_sub(offset).min(UPLOAD_PIECE_BYTES_MAX as u64) as usize;
    let mut piece = Vec::new();
    // If the body breaks off, what has come of it counts.
    while let Some(data) = next_data(&mut body).await {
        if piece.len() + data.len() > bytes_max {
            return Err(Failure::new(Code::TooLarge, "this piece is too long", QUERY_HINT).into());
        }
        piece.extend_from_slice(&data);
    }
    let write = move || {
        let (_permit, received) = (permit, Inbox::received_bytes(&path));
        // A piece that would leave a gap is dropped. The answer tells the sender where to go on.
        if offset <= received && !piece.is_empty() {
            offer.require_room(&inbox, received)?;
            inbox.write(&path, offset, &piece).map_err(|error| write_failure(&error))?;
        }
        Ok::<_, Failure>(OfferState::Received(Inbox::received_bytes(&path)))
    };
    Ok(object_response(&HashMap::from([("file", run_blocking(write).await??)])))
}

async fn add(
    State(gallery): GalleryState,
    guest: Option<Extension<Guest>>,
    PageAlbum(album): PageAlbum,
    body: Body,
) -> Outcome {
    let offers = read_offers(body).await?;
    let permit = gallery.change_permits.clone().try_acquire_owned();
    let permit = permit.map_err(|_| busy_failure("too much is being done already"))?;
    // A task, so that the files are added and noted even if the connection breaks meanwhile.
    let work = platform::tasks::spawn(async move {
        let (_permit, _turn) = (permit, gallery.inbox.adding.lock().await);
        add_files(&gallery, album, guest.map(|it| it.0), offers).await
    });
    let broke_off = |_| Failure::new(Code::Internal, "it was not done", "please report this");
    Ok(object_response(&work.await.map_err(broke_off)??))
}

/// Fails with `not_found` if a file is not here whole. Then none is added, so that a pair stays in one command.
async fn add_files(
    gallery: &Gallery,
    album: AlbumLabel,
    guest: Option<Guest>,
    mut offers: Offers,
) -> Result<AddAnswer> {
    let inbox = gallery.inbox.clone();
    let mut folders = offers.take_folders(&inbox, &album);
    let Offers { files, from_folder, .. } = offers;
    let paths = files.iter().map(|offer| offer.path(&inbox, &album)).collect::<Result<Vec<_>>>()?;
    let files: Arc<[(Offer, PathBuf)]> = files.into_iter().zip(paths.clone()).collect();
    let to_verify = files.clone();
    run_blocking(move || to_verify.iter().try_for_each(|(offer, path)| verify(offer, path))).await??;
    // What a member has removed stays out, as when a folder is added. A guest is not told who removed it.
    let is_guest = gallery.audience == PortKind::Guests;
    let from_folder = from_folder || is_guest;
    if is_guest {
        // They are not charged to the link.
        folders.sidecars.clear();
    }
    let guest_link = guest.map(|it| (it.id.clone(), it.label.unwrap_or(it.id)));
    let request = AddUploads { paths, from_folder, folders, guest_link }.in_album(Some(album));
    let mut report = gallery.node.ask_with_progress(request, &CancellationToken::new(), |_| {}).await?;
    if is_guest {
        report.failed.iter_mut().for_each(word_for_guest);
        report.words_left_out.clear();
    }
    run_blocking(move || {
        let hash_of = |path: &Path| report.hashes.get(&path.display().to_string());
        let _ = inbox.note_added(files.iter().filter_map(|(offer, path)| Some((offer.id(), hash_of(path)?))));
        for (_, path) in files.iter() {
            // A file for which there was no room need not be sent again.
            if !report.failed.iter().any(|file| file.code == Code::DiskFull && Path::new(&file.path) == path)
            {
                Inbox::delete(path);
            }
        }
        let name_of = |path: &String| Style::HERE.last_part(path).to_owned();
        let failed = report.failed.iter().map(|file| NotAdded {
            name: name_of(&file.path),
            index: files.iter().position(|(_, path)| path == Path::new(&file.path)),
            failure: without_paths(file),
        });
        AddAnswer {
            added: report.added,
            commands: Vec::from_iter(report.command.clone()),
            already: report.already.iter().map(name_of).collect(),
            words_left_out: report
                .words_left_out
                .iter()
                .map(|it| format!("{}: {}", name_of(&it.path), it.reason))
                .collect(),
            failed: failed.collect(),
        }
    })
    .await
}

/// Words a failure by its code alone. The node's own words may name members, or come from a decoder.
fn word_for_guest(file: &mut FailedFile) {
    let message = match file.code {
        // `without_paths` words these for everybody.
        Code::DiskFull | Code::Internal => return,
        Code::Damaged => "the file is damaged or incomplete",
        Code::NotAnImage => "this is no photo or video that the album can show",
        Code::TooLarge => "the file is too large",
        _ => "the album does not take this file",
    };
    (file.message, file.hint) = (message.to_owned(), String::new());
}

/// Why a file was not added, in words that tell a guest no path of this machine.
fn without_paths(file: &FailedFile) -> Failure {
    let folder = &file.path[..file.path.len() - Style::HERE.last_part(&file.path).len()];
    let message = match file.code {
        Code::DiskFull => "the album's disk is full".to_owned(),
        Code::Internal => {
            tracing::warn!("gallery: an upload was not added: {}", file.message);
            "it cannot be stored".to_owned()
        }
        _ => file.message.replace(folder, ""),
    };
    Failure::new(file.code, message, &file.hint)
}

/// Checks that a file has come whole and is the one that was offered. If it is another, it is deleted.
fn verify(offer: &Offer, path: &Path) -> Result<()> {
    if offer.is_content_of(path) {
        return Ok(());
    }
    if Inbox::received_bytes(path) >= offer.size {
        Inbox::delete(path);
    }
    Err(Failure::new(Code::NotFound, format!("{} has not arrived whole", offer.name), "send it again"))
}

async fn give_up(State(gallery): GalleryState, PageAlbum(album): PageAlbum, body: Body) -> Outcome {
    let (offers, inbox) = (read_offers(body).await?.files, gallery.inbox.clone());
    let _turn = gallery.inbox.adding.lock().await;
    let delete =
        move || offers.iter().flat_map(|it| it.path(&inbox, &album)).for_each(|path| Inbox::delete(&path));
    run_blocking(delete).await?;
    Ok(object_response(&serde_json::Map::new()))
}

async fn read_offers(body: Body) -> Result<Offers> {
    let offers: Offers = read_json(body).await?;
    let paths = offers.files.iter().map(Offer::origin).chain(offers.sidecars.keys().cloned());
    if paths.map(|path| path.as_os_str().len()).any(|len| len > UPLOAD_PATH_BYTES_MAX) {
        return Err(usage_failure(&format!("a path has at most {UPLOAD_PATH_BYTES_MAX} bytes")));
    }
    match offers.files.len() {
        1..=UPLOAD_GROUP_FILES_MAX => Ok(offers),
        _ => Err(usage_failure(&format!("a request names 1 to {UPLOAD_GROUP_FILES_MAX} files"))),
    }
}
