//! Makes the previews that an album lacks, for all members. Each machine does so that has ffmpeg, the film, and the right to add
//! images.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use codec::UndecodedMedia;
use crdt::fact::{Fact, Image, Preview, Role};
use crdt::id::{AlbumId, BlobHash};
use crdt::{Album, Draft};
use decoder::explain::ExplainedError as _;
use engine::{Engine, Event};
use messages::{Code, Failure};
use rand::Rng as _;
use rand::seq::SliceRandom as _;

use super::{Poster, make_poster};
use node::common::blocking;
use node::run::{Handle, Node, Origin, clock_ms};

/// The pause between two looks, in milliseconds. It is random, as the order of the films is, so that members seldom make the same
/// preview.
const PAUSE_MS: std::ops::Range<u64> = 2_000..8_000;
/// Films that gave no preview are tried again after this time, and at the next start. ffmpeg may be another one by then.
const RETRY_WAIT: Duration = Duration::from_secs(6 * 60 * 60);

/// A file whose preview this machine may make.
struct Job {
    album: AlbumId,
    file: BlobHash,
    kind: UndecodedMedia,
}

impl Job {
    fn new(engine: &Engine, album: &Album, image: &Image) -> Option<Job> {
        let kind = UndecodedMedia::from_mime(&image.shape.as_ref()?.media)?;
        let may_write =
            engine.members(album).may(&engine.me()?.author.user(), Role::Contributor) && !album.is_deleted();
        let job = Job { album: album.id(), file: image.hash, kind };
        (may_write && image.lacks_preview() && engine.is_here(&image.hash)).then_some(job)
    }

    /// The jobs that these files of an album are now.
    async fn find(handle: &Handle, id: AlbumId, files: Vec<BlobHash>) -> Vec<Job> {
        let find = move |node: &mut Node| {
            let album = node.engine.album(&id).filter(|_| !node::common::has_quit(node, &id))?;
            let job = |file: &BlobHash| {
                let mut entries = album.entries_from(file).take_while(|(_, image, _)| image.hash == *file);
                entries.find_map(|(_, image, _)| Job::new(&node.engine, album, &image))
            };
            Some(files.iter().filter_map(job).collect())
        };
        handle.with(find).await.ok().flatten().unwrap_or_default()
    }

    /// Another member may have been quicker, or have removed the film.
    async fn is_open(&self, handle: &Handle) -> bool {
        !Job::find(handle, self.album, vec![self.file]).await.is_empty()
    }

    async fn run(&self, handle: &Handle) -> Result<(), Failure> {
        let is_open = self.is_open(handle).await;
        let Some(path) = handle.blobs.path(&self.file.0).filter(|_| is_open) else { return Ok(()) };
        match Box::pin(make_poster(&handle.decoder, &path, self.kind)).await {
            Poster { preview: Some(preview), .. } if self.is_open(handle).await => {
                self.share(handle, preview).await
            }
            Poster { failure, .. } => failure.map_or(Ok(()), Err),
        }
    }

    /// Once the bytes are stored, the fact is written even if a purge has come: only by the fact does that find them.
    async fn share(&self, handle: &Handle, bytes: Vec<u8>) -> Result<(), Failure> {
        let (blobs, album) = (handle.blobs.clone(), self.album);
        let blob = blocking(move || blobs.import(&bytes)).await.map_err(|error| error.failure())?;
        let preview = Preview { hash: BlobHash(blob.hash), size: blob.size };
        let facts = vec![Fact::Preview { image: self.file, preview, at: clock_ms() }];
        let write = move |node: &mut Node| {
            node.feed(Event::BlobsHere { blobs: vec![preview.hash] });
            let written = node.write_draft(Origin::Background, album, &Draft { facts, removes: Vec::new() });
            written.ok().map(|written| node.durable(written.token))
        };
        let refused = || Failure::new(Code::Denied, "the album has not taken its preview", "");
        handle.with(write).await?.ok_or_else(refused)?.await.map_err(|_| refused())?
    }
}

/// Makes the previews that these files lack, and returns why some still have none.
pub async fn make_now(handle: &Handle, album: AlbumId, files: Vec<BlobHash>) -> BTreeMap<BlobHash, Failure> {
    let mut failures = BTreeMap::new();
    for job in Job::find(handle, album, files).await {
        failures.extend(job.run(handle).await.err().map(|failure| (job.file, failure)));
    }
    failures
}

/// Works in spare time, until the node ends.
pub(crate) async fn run(handle: Handle) {
    let (mut tried, mut tried_since, mut last_stamp) = (BTreeSet::new(), Instant::now(), None);
    loop {
        node::run::rest::sleep_or_rest(Duration::ZERO).await;
        if !node::run::rest::is_resting() {
            let pause = Duration::from_millis(rand::thread_rng().gen_range(PAUSE_MS));
            tokio::time::sleep(pause).await;
        }
        handle.running_commands.wait_for_pause().await;
        if !video::is_installed() {
            continue;
        }
        if tried_since.elapsed() > RETRY_WAIT {
            (tried, tried_since, last_stamp) = (BTreeSet::new(), Instant::now(), None);
        }
        let Ok((stamp, mut jobs)) = handle.with(move |node| look(&node.engine, last_stamp)).await else {
            return;
        };
        last_stamp = Some(stamp);
        jobs.shuffle(&mut rand::thread_rng());
        for job in jobs {
            if tried.contains(&job.file) {
                continue;
            }
            if let Err(failure) = job.run(&handle).await {
                tracing::info!("{} gets no preview: {failure}", job.file.hex());
                tried.insert(job.file);
            }
            handle.running_commands.wait_for_pause().await;
        }
    }
}

/// Changes when there may be new jobs: the numbers of ops and of blobs, and whether a user is logged in.
type Stamp = (usize, usize, bool);

fn look(engine: &Engine, last_stamp: Option<Stamp>) -> (Stamp, Vec<Job>) {
    let stamp = (engine.albums().map(Album::op_count).sum(), engine.blob_count(), engine.me().is_some());
    let mut jobs = Vec::new();
    for album in engine.albums().filter(|_| last_stamp != Some(stamp)) {
        jobs.extend(album.lacking_previews().filter_map(|image| Job::new(engine, album, &image)));
    }
    (stamp, jobs)
}
