//! Finds photos by what is in them. The model makes a *vector* of a picture and of a text; the more alike two are, the greater is
//! the cosine of their vectors. A search reads the album's vectors from the index once, and keeps none of them.

use std::sync::Arc;
use std::time::Duration;

use crate::Finding;
use crdt::id::BlobHash;
use messages::{Code, Failure};
use serde::{Deserialize, Serialize};
use siglip::{Model, Vector};

use crate::index;
use crate::index::Kind;
use node::ProgressSender;
use node::common::blocking;
use node::photos::{Kept, Scope};
use node::run::Handle;

pub use siglip::{LOOSE_MATCH_MIN as CUT_OFF_MORE, MATCH_MIN as CUT_OFF, SIMILAR_MIN as SIMILAR_CUT_OFF};

/// The cut-off for one who asks for more similar pictures.
pub const SIMILAR_CUT_OFF_MORE: f32 = SIMILAR_CUT_OFF - 0.1;
/// Most vectors that a search waits for. With more to make, it uses what is there.
const VECTORS_ON_DEMAND_MAX: usize = 16;
/// How long a search by text waits for the vectors of members. The rest comes in spare time.
const PULL_WAIT_MAX: Duration = Duration::from_secs(5);

/// The vector of the last text, since the gallery repeats a search whenever the album changes.
pub(super) type LastText = Kept<String, Option<Vector>>;

/// How much of an album can be searched by content.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Indexed {
    /// Whether the model is on this machine.
    pub model: bool,
    /// Files that have a vector.
    pub images: u64,
    /// All files of the album, but those that are known not to decode.
    pub of: u64,
}

pub struct Matches {
    /// Files with their cosines, the best first.
    pub hits: Vec<(BlobHash, f32)>,
    pub indexed: Indexed,
}

pub fn model(handle: &Handle) -> &Model {
    &handle.feature::<Finding>().model
}

pub fn has_model(handle: &Handle) -> bool {
    model(handle).files().is_installed()
}

/// What a download of the model would still fetch.
pub fn download_bytes(handle: &Handle) -> u64 {
    model(handle).files().missing_bytes()
}

/// Never starts the model, nor asks a member.
pub async fn coverage(handle: &Handle, scope: impl Into<Scope>) -> Result<Indexed, Failure> {
    Ok(scan(handle, scope.into().files(handle).await?, None, 0.0).await.0.indexed)
}

/// The album's files that show what a text says. Fails: `not_found` without the model, with how to get it.
pub async fn by_text(
    handle: &Handle,
    scope: impl Into<Scope>,
    text: &str,
    cut_off: f32,
    progress: &ProgressSender,
) -> Result<Matches, Failure> {
    if !has_model(handle) {
        return Err(siglip::not_installed());
    }
    let scope = scope.into();
    let pull = tokio::time::timeout(PULL_WAIT_MAX, pull_vectors(handle, &scope, progress));
    let (vector, _) = tokio::join!(text_vector(handle, text), pull);
    rank(handle, &scope, vector?, cut_off, progress).await
}

/// The album's other files that look like this one. It needs no model if a member has made the vectors.
/// Fails: `not_found` if the file has no vector, with the reason.
pub async fn by_file(
    handle: &Handle,
    scope: impl Into<Scope>,
    file: BlobHash,
    cut_off: f32,
    progress: &ProgressSender,
) -> Result<Matches, Failure> {
    let scope = scope.into();
    pull_vectors(handle, &scope, progress).await;
    crate::index::update_files_in(handle, &scope, Kind::Vector, &[file]).await?;
    let index = index::of(handle);
    let vector = match blocking(move || index.vectors.get(&[file]).pop().flatten()).await {
        Some(row) => row.value.ok_or_else(|| {
            Failure::new(Code::NotAnImage, "its picture cannot be read", "choose another image")
        })?,
        None if !has_model(handle) => return Err(siglip::not_installed()),
        None => {
            let hint = "\0/sync fetches what online members have; a video added without ffmpeg has none";
            return Err(Failure::new(Code::NotFound, "there is no preview of it here to compare", hint));
        }
    };
    let mut matches = rank(handle, &scope, Some(vector), cut_off, progress).await?;
    matches.hits.retain(|(hit, _)| *hit != file);
    Ok(matches)
}

async fn pull_vectors(handle: &Handle, scope: &Scope, progress: &ProgressSender) {
    for album in scope.albums() {
        index::pull_vectors(handle, *album, progress).await;
    }
}

/// Makes the vectors of the first album that lacks only a few, so that the wait does not grow with the albums. Returns their files.
async fn make_few(
    handle: &Handle,
    scope: &Scope,
    lacking: &[BlobHash],
    progress: &ProgressSender,
) -> Result<Vec<BlobHash>, Failure> {
    for album in scope.albums() {
        let made = index::update_if_few(handle, *album, lacking, VECTORS_ON_DEMAND_MAX, progress).await?;
        if !made.is_empty() {
            return Ok(made);
        }
    }
    Ok(Vec::new())
}

/// `None` if the model knows no word of it.
async fn text_vector(handle: &Handle, text: &str) -> Result<Option<Vector>, Failure> {
    let (last, text) = (&handle.feature::<Finding>().caches.last_text, text.to_owned());
    if let Some(vector) = last.get(&text) {
        return Ok((*vector).clone());
    }
    let vector = model(handle).text_vector(&text).await?;
    last.set(text, Arc::new(vector.clone()));
    Ok(vector)
}

async fn rank(
    handle: &Handle,
    scope: &Scope,
    query: Option<Vector>,
    cut_off: f32,
    progress: &ProgressSender,
) -> Result<Matches, Failure> {
    let (mut matches, lacking) = scan(handle, scope.files(handle).await?, query.clone(), cut_off).await;
    match make_few(handle, scope, &lacking, progress).await {
        Ok(made) => {
            let tried = made.len() as u64;
            let (late, _) = scan(handle, made, query, cut_off).await;
            matches.hits.extend(late.hits);
            matches.indexed.images += late.indexed.images;
            matches.indexed.of -= tried - late.indexed.of;
        }
        // The answer says how much is indexed, and `index` says why it is not more.
        Err(failure) => tracing::info!("a search goes without the newest photos: {failure}"),
    }
    Ok(blocking(move || {
        matches.hits.sort_unstable_by(|a, b| b.1.total_cmp(&a.1).then(a.0.cmp(&b.0)));
        matches
    })
    .await)
}

/// Compares the vectors of sorted files with a query. Also returns the files that have no row.
async fn scan(
    handle: &Handle,
    mut files: Vec<BlobHash>,
    query: Option<Vector>,
    cut_off: f32,
) -> (Matches, Vec<BlobHash>) {
    let mut indexed = Indexed { model: has_model(handle), images: 0, of: files.len() as u64 };
    let index = index::of(handle);
    blocking(move || {
        let (mut hits, mut has_row) = (Vec::new(), vec![false; files.len()]);
        index.vectors.for_each_of(&files, |place, row| {
            if std::mem::replace(&mut has_row[place], true) {
                return;
            }
            let Some(vector) = row.value else {
                indexed.of -= 1;
                return;
            };
            indexed.images += 1;
            let cosine = query.as_ref().map(|query| query.cosine(&vector));
            hits.extend(cosine.filter(|cosine| *cosine >= cut_off).map(|cosine| (row.file, cosine)));
        });
        let mut has_row = has_row.into_iter();
        files.retain(|_| has_row.next() == Some(false));
        (Matches { hits, indexed }, files)
    })
    .await
}
