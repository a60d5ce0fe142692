//! Where links are published, and which web space this home remembers for the next one.

use platform::dirs::canonical;
use remote::Place;
use remote::{Address, Deletion, Options, Served, Store};

use crate::link::{Link, LinkFiles};
use crate::probe::check_page;
use crate::space::RETRY_FOR;
use crate::{read_file, to_json, write_file};
use commands_core::entrances::{GalleryFolder, new_secret};
use commands_core::prelude::*;

/// In the home's private folder `gallery/`. It has `null` after the web space was forgotten.
const FILE: &str = "web-space.json";
/// Beside it: when `web-space` has last been given a place, in milliseconds since 1970.
const NAMED_AT_FILE: &str = "web-space-named-at";

/// A web space with its credentials. It must not be part of any reply.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Destination {
    pub place: Place,
    /// Where browsers find the place, with a slash at its end.
    pub address: String,
}

impl Destination {
    /// The web space that a request names, if it names one. Errors: `usage`.
    pub(super) fn named(place: Option<&Place>, url: Option<&str>) -> Result<Option<Self>> {
        match (place, url.filter(|url| !url.is_empty())) {
            (None, None) => Ok(None),
            (Some(place), Some(url)) => {
                Ok(Some(Destination { place: place.clone(), address: remote::web::secure_address(url)? }))
            }
            _ => {
                Err(Failure::new(Code::Usage, "a place and its address go together", "give both, or neither"))
            }
        }
    }

    pub(super) fn of(link: &Link) -> Self {
        Destination { place: link.place.clone(), address: link.address.clone() }
    }

    /// An earlier release remembered none. In its homes the web space of the newest link is taken, and kept from then on.
    pub(super) async fn remembered(folder: &GalleryFolder) -> Result<Option<Self>> {
        if let Some(json) = read_file(folder, FILE).await? {
            return serde_json::from_slice(&json).map_err(|_| {
                let why = format!("{} is damaged", folder.path(FILE).display());
                Failure::new(Code::Damaged, why, "name it again: \0/webSpace PLACE --url ADDRESS")
            });
        }

        let mut links = Vec::new();
        for files in LinkFiles::all(folder).await {
            links.extend(files.link().await.ok().flatten());
        }
        let Some(newest) = links.iter().max_by_key(|link| link.made).map(Self::of) else { return Ok(None) };

        Self::remember(folder, Some(newest.clone())).await?;
        Ok(Some(newest))
    }

    /// Errors: `usage` if none is remembered.
    pub(super) async fn required(folder: &GalleryFolder) -> Result<Self> {
        Self::remembered(folder).await?.ok_or_else(|| {
            let hint = "name one once: \0/webSpace PLACE --url ADDRESS. Share in the gallery has a guide";
            Failure::new(Code::Usage, "no web space is set up", hint).because(Reason::NoWebSpace)
        })
    }

    /// `None` forgets it.
    pub(super) async fn remember(folder: &GalleryFolder, destination: Option<Self>) -> Result<()> {
        write_file(folder, FILE, to_json(&destination)).await
    }

    /// Whoever serves or uploads a folder does so with all that is in it, and the home has the keys and every photo.
    pub(super) async fn refuse_folder_with_home(&self, node: &Handle) -> Result<()> {
        let Address::Folder(path) = self.place.address.clone() else { return Ok(()) };
        let home = node.with(|node| node.home.path().to_owned()).await?;

        let paths = blocking(move || canonical(&path).ok().zip(canonical(&home).ok())).await;
        let Some((path, home)) = paths.filter(|(path, home)| home.starts_with(path)) else { return Ok(()) };

        let why = format!(
            "{} has your keys and photos in it: calotype keeps them in {}",
            path.display(),
            home.display()
        );
        Err(Failure::new(Code::Usage, why, "name a folder that has only what may be public"))
    }

    /// Notes that the user wants the remembered web space used as it is now, even if earlier links are missing there.
    pub(super) async fn note_named(folder: &GalleryFolder) -> Result<()> {
        write_file(folder, NAMED_AT_FILE, clock_ms().to_string().into_bytes()).await
    }

    /// A folder whose disk is not connected is missing, or is an empty mount point. A new link must not be written there.
    pub(super) async fn refuse_folder_that_is_away(&self, folder: &GalleryFolder) -> Result<()> {
        let Address::Folder(path) = self.place.address.clone() else { return Ok(()) };

        let named_at = tokio::fs::read_to_string(folder.path(NAMED_AT_FILE)).await;
        let named_at: u64 = named_at.unwrap_or_default().parse().unwrap_or(0);

        let mut link_folders = Vec::new();
        for files in LinkFiles::all(folder).await {
            let link = files.link().await.ok().flatten();
            let link = link.filter(|link| {
                link.place.address.is_same_folder(&self.place.address) && link.made >= named_at
            });
            link_folders.extend(link.map(|link| path.join(link.folder)));
        }

        // Only the folders of links can tell the disk from an empty mount point.
        let is_there = move || match link_folders.is_empty() {
            true => path.is_dir(),
            false => link_folders.iter().any(|folder| folder.is_dir()),
        };
        if blocking(is_there).await {
            return Ok(());
        }

        let why = format!("the web space {} is not there, or has lost its links", self.place.address);
        let hint =
            "connect its disk; or use it as it is, by naming it again: \0/webSpace PLACE --url ADDRESS";
        Err(Failure::new(Code::Unreachable, why, hint))
    }

    /// Gives its credentials to the links that are in the same place.
    pub(super) async fn renew_links(&self, links: Vec<LinkFiles>) {
        for files in links {
            let place = self.place.clone();
            let renew = move |link: &mut Link| {
                if link.place.address.is_same_folder(&place.address) {
                    link.place = place;
                }
            };
            let _ = files.change(renew).await;
        }
    }
}

/// What a test of a place has found.
pub(super) struct Trial {
    pub deletion: Deletion,
    /// Why browsers do not get what is written there.
    pub problem: Option<Failure>,
}

impl Trial {
    /// Writes, reads, lists and deletes a small file. With an `address` it is also fetched as a browser would.
    pub(crate) async fn run(place: &Place, address: Option<&str>) -> Result<Self> {
        let options = Options { retry_for: RETRY_FOR, ..Options::default() };
        let store = Store::open(&place.address, &place.credentials, options)?;
        store.forget_refusal();
        store.create().await?;

        let stem = format!("calotype-test-{}", &new_secret()[..16]);
        let name = format!("{stem}.html");
        let served = Served { content_type: "text/html; charset=utf-8", cache_control: "no-cache" };
        store.put_served(&name, stem.clone().into(), served).await?;

        let read_back = async {
            if store.get(&name, 1024).await?.as_deref() != Some(stem.as_bytes()) {
                let why = "the place does not give back what was written";
                return Err(Failure::new(Code::Damaged, why, "check its address"));
            }
            // No such folder exists, so this tries the right to list without reading all that the place has.
            store.list(&stem).await?;

            let Some(address) = address else { return Ok(None) };
            let destination = Destination { place: place.clone(), address: address.to_owned() };
            Ok(check_page(&destination, &name, &stem).await.err())
        };

        // The file is deleted even if it could not be read.
        let problem = read_back.await;
        #[allow(clippy::disallowed_methods, reason = "it has just been written as a probe")]
        let deletion = store.delete_and_tell(&name).await;
        Ok(Trial { problem: problem?, deletion: deletion? })
    }
}
