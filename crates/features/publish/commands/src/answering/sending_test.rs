//! Tries whether visitors can send to a web space, for `web-space --test` and the gallery's guide.

use remote::{Address, Credentials};
use visitor_uploads::Setup;

use super::key;
use crate::destination::Destination;
use crate::link::LinkFiles;
use crate::space::remove_empty_folders;
use commands_core::entrances::GalleryFolder;
use commands_core::prelude::*;

/// It looks like the folder of a link, because a web server's rule takes pieces only there.
const TEST_FOLDER: &str = "0000000000000000";

/// The wish to try sending.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SendingTest {
    /// A bucket's second key. Without one, the remembered key signs, or else the place's own.
    pub key: Option<Credentials>,
}

impl SendingTest {
    /// The test for a web space that is meant to take answers: it has a second key, or a link that takes them.
    pub(crate) async fn if_used(folder: &GalleryFolder, place: &Address) -> Option<Self> {
        if let Some(key) = key::remembered(folder, place).await {
            return Some(SendingTest { key: Some(key) });
        }

        for files in LinkFiles::all(folder).await {
            if let Ok(Some(link)) = files.link().await
                && link.place.address.is_same_folder(place)
                && let Some(terms) = link.answers
            {
                return Some(SendingTest { key: terms.key });
            }
        }
        None
    }

    /// Errors: why visitors cannot send, or could do harm.
    pub(crate) async fn run(&self, folder: &GalleryFolder, destination: &Destination) -> Result<()> {
        let place = &destination.place;
        if self.key.is_some() && !matches!(place.address, Address::Bucket { .. }) {
            return Err(key::only_for_buckets());
        }

        let setup = Setup {
            place: place.address.clone(),
            credentials: place.credentials.clone(),
            signing_key: self.key.clone().or(key::remembered(folder, &place.address).await),
            address: destination.address.clone(),
            folder: TEST_FOLDER.to_owned(),
        };
        let result = setup.probe_storage().await;

        if let Address::Folder(top) = &place.address {
            let path = top.join(TEST_FOLDER);
            blocking(move || remove_empty_folders(path)).await;
        }
        result
    }
}
