//! Compares an album's files with the index: which have a value, and which lack one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use crate::Finding;
use ::find::exchange::Summary;
use crdt::id::{AlbumId, BlobHash};
use crdt::{Album, FileNumbers};
use engine::Engine;
use messages::Failure;
use tokio::sync::Mutex;

use super::members;
use super::subjects::Subject;
use crate::{content, index};
use node::common::blocking;
use node::run::{Handle, Node, Snapshot};

/// A survey of more files than this is not made anew for [`REST_FACTOR`] times as long as it took, whoever asks and whatever
/// changes.
const FRESH_FILES_MAX: usize = 2_000;
const REST_FACTOR: u32 = 20;
/// Most files in [`Survey::unasked`].
const UNASKED_MAX: usize = 64;

/// An album's files, by what the index has of one subject.
#[derive(Default)]
pub(super) struct Survey {
    /// Those with a value.
    pub(super) held: Summary,
    /// Those with a value that is given to others.
    pub(super) offered: Summary,
    /// Those to ask members for.
    pub(super) lacking: Summary,
    /// Some of those without a value that members are not asked for.
    pub(super) unasked: Vec<BlobHash>,
}

impl Survey {
    /// This blocks. It reads no entry while all files have a row.
    fn new<T: Subject>(node: &Snapshot, album: &Album, has_model: bool) -> Self {
        let (mut survey, numbers) = (Self::default(), FileNumbers::of(&[album]));
        let mut has_row = vec![false; numbers.count()];
        T::table(&node.handle.feature::<Finding>().index).for_each_in(&[album], &numbers, |number, row| {
            // A row without a value says that this machine has tried and failed; a member would have too.
            if !std::mem::replace(&mut has_row[number], true) && row.value.is_some() {
                survey.held.add(&row.file);
                if T::is_passed_on(row.source) {
                    survey.offered.add(&row.file);
                }
            }
        });
        let without_row = (0..).zip(has_row).filter(|(_, has_row)| !has_row);
        for file in without_row.filter_map(|(number, _)| numbers.file(&[album], number)) {
            if T::is_wanted(&node.engine, album, &file, has_model) {
                survey.lacking.add(&file);
            } else if survey.unasked.len() < UNASKED_MAX {
                survey.unasked.push(file);
            }
        }
        survey
    }
}

/// The last survey of each album and subject. The lock is held while one is made, so there is one at a time.
#[derive(Default)]
pub(super) struct Surveys(Mutex<BTreeMap<(AlbumId, String), LastSurvey>>);

struct LastSurvey {
    survey: Arc<Survey>,
    basis: Basis,
    rests_until: Instant,
}

/// Differs when a survey may come out differently.
#[derive(PartialEq)]
struct Basis {
    entries: Option<u64>,
    table: u64,
    blobs_here: usize,
    has_model: bool,
}

pub(super) async fn of<T: Subject>(handle: &Handle, album: AlbumId) -> Result<Arc<Survey>, Failure> {
    let mut surveys = members(handle).surveys.0.lock().await;
    let basis = handle.with(move |node| Basis {
        entries: node.engine.album(&album).map(Album::entries_mark),
        table: T::table(&index::of(&node.handle)).mark(),
        blobs_here: node.engine.blob_count(),
        has_model: content::has_model(&node.handle),
    });
    let (key, basis, began) = ((album, T::name(handle).to_owned()), basis.await?, Instant::now());
    if let Some(last) = surveys.get(&key).filter(|last| last.basis == basis || began < last.rests_until) {
        return Ok(last.survey.clone());
    }
    let has_model = basis.has_model;
    let make = move |node: &Snapshot| {
        let album = node.engine.album(&album)?;
        Some((Survey::new::<T>(node, album, has_model), album.image_count()))
    };
    let (survey, count) = handle.read_snapshot(make).await?.unwrap_or_default();
    let survey = Arc::new(survey);
    let rests_until = if count > FRESH_FILES_MAX { began + began.elapsed() * REST_FACTOR } else { began };
    surveys.insert(key, LastSurvey { survey: survey.clone(), basis, rests_until });
    Ok(survey)
}

/// The files of one bucket of [`Survey::lacking`].
pub(super) async fn lacking_in<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    bucket: u8,
) -> Result<Vec<BlobHash>, Failure> {
    let (mut files, index) =
        (handle.with(move |node| named_files(&node.engine, album, bucket)).await?, index::of(handle));
    for row in blocking(move || T::table(&index).starting_with(bucket)).await {
        files.remove(&row.file);
    }
    wanted::<T>(handle, album, files.into_iter().collect()).await
}

/// The files of an album's live entries in a bucket.
fn named_files(engine: &Engine, album: AlbumId, bucket: u8) -> BTreeSet<BlobHash> {
    let mut first = BlobHash([0; 32]);
    first.0[0] = bucket;
    let files = engine.album(&album).into_iter().flat_map(|album| album.files_from(first));
    files.take_while(|file| file.0[0] == bucket).collect()
}

/// Those of these files without a value that members are asked for.
pub(super) async fn wanted<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    mut files: Vec<BlobHash>,
) -> Result<Vec<BlobHash>, Failure> {
    if files.is_empty() {
        return Ok(files);
    }
    let has_model = content::has_model(handle);
    let keep_wanted = move |node: &mut Node| {
        let Some(album) = node.engine.album(&album) else { return Vec::new() };
        files.retain(|file| album.names_blob(file) && T::is_wanted(&node.engine, album, file, has_model));
        files
    };
    handle.with(keep_wanted).await
}
