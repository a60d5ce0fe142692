//! The second key of a bucket, which signs the slots for answers. Visitors can make MinIO use all rights of that key, so it should
//! have no other than to write answers. It is remembered for one place, in the home's private folder `gallery/`.

use std::path::Path;

use remote::{Address, Credentials};
use visitor_uploads::Setup;

use crate::destination::Destination;
use crate::link::{Link, LinkFiles};
use crate::{to_json, write_file};
use commands_core::entrances::{GalleryFolder, new_secret};
use commands_core::prelude::*;

const FILE: &str = "answer-key.json";

#[derive(Serialize, Deserialize)]
struct RememberedKey {
    place: Address,
    key: Credentials,
}

/// Reads the file that `--add-secret-file` names.
pub(crate) fn read(file: &Path, context: &Context<'_>) -> Result<Credentials> {
    let text = commands_core::arguments::place::read_secret_file(file, context)?;
    Credentials::find("s3://bucket", Some(&text), |_| None)
}

pub(super) fn only_for_buckets() -> Failure {
    let hint = "a web server needs a rule instead: see docs/reference/visitor-uploads.md";
    Failure::new(Code::Usage, "only a bucket has a second key for answers", hint)
        .because(Reason::NotSetUpForAnswers)
}

/// A damaged file counts as none: the probe then asks for the key again, if it is needed.
pub(crate) async fn remembered(folder: &GalleryFolder, place: &Address) -> Option<Credentials> {
    let json = tokio::fs::read(folder.path(FILE)).await.ok()?;
    let remembered: RememberedKey = serde_json::from_slice(&json).ok()?;
    remembered.place.is_same_folder(place).then_some(remembered.key)
}

/// Remembers a key for the remembered web space, if answers are safe with it.
pub(crate) async fn try_and_remember(
    folder: &GalleryFolder,
    destination: &Destination,
    key: Credentials,
) -> Result<()> {
    let place = &destination.place;
    if !matches!(place.address, Address::Bucket { .. }) {
        return Err(only_for_buckets());
    }

    let setup = Setup {
        place: place.address.clone(),
        credentials: place.credentials.clone(),
        signing_key: Some(key.clone()),
        address: destination.address.clone(),
        folder: new_secret()[..16].to_owned(),
    };
    setup.probe_bucket().await?;
    remember(folder, &place.address, key).await
}

/// Also gives the key to the links in that place that take answers.
pub(crate) async fn remember(folder: &GalleryFolder, place: &Address, key: Credentials) -> Result<()> {
    let json = to_json(&RememberedKey { place: place.clone(), key: key.clone() });
    write_file(folder, FILE, json).await?;

    for files in LinkFiles::all(folder).await {
        let place = place.clone();
        let key = key.clone();
        let renew = move |link: &mut Link| {
            if link.place.address.is_same_folder(&place)
                && let Some(terms) = &mut link.answers
            {
                terms.key = Some(key);
            }
        };
        // A damaged link must not keep the others from getting it.
        let _ = files.change(renew).await;
    }
    Ok(())
}

/// The links keep their copies.
pub(crate) async fn forget(folder: &GalleryFolder) -> Result<()> {
    let path = folder.path(FILE);
    match blocking(move || platform::scratch::remove_file(path)).await {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(folder.failure(&error)),
        _ => Ok(()),
    }
}
