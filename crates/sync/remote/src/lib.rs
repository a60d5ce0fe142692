//! Storage outside the home. A [`Store`] keeps named files in a folder, an S3 bucket or a WebDAV share, and knows nothing of
//! their meaning. [`http`] is the client that both programs use for every server.

mod address;
mod bucket;
mod credentials;
mod folder;
pub mod http;
mod key_table;
mod nextcloud;
pub mod ntfy;
mod place;
mod server;
mod silence;
pub mod web;
mod webdav;
mod xml;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

pub use hyper::body::Bytes;
use messages::{Code, Failure};
pub use place::Place;

pub use address::Address;
pub use credentials::Credentials;
pub use trust::Fingerprint;

/// A failure that may pass by itself has `retry_after_ms`. That is above 0 only if the server has asked for a pause.
pub type Result<T> = std::result::Result<T, Failure>;

/// The most files in a listing.
const FILES_MAX: usize = 500_000;
/// The most folders or pages that are read for a listing.
const PAGES_MAX: usize = 2_000;
/// The longest name, with its folders. It is the limit of S3.
const NAME_BYTES_MAX: usize = 1024;

/// How a [`Store`] is reached.
#[derive(Clone, Debug)]
pub struct Options {
    /// For an address that somebody else has chosen: allows only HTTPS, and only to hosts outside private networks.
    pub public_only: bool,
    /// How long to go on asking a server that does not answer, or wants to be asked more slowly.
    pub retry_for: Duration,
    /// A transfer is given up when no byte has moved for so long.
    pub silence: Duration,
    /// Those to trust instead of the system's.
    pub certificates: Option<trust::Certificates>,
    /// The variable in which people can name a certificate, for hints.
    pub certificates_variable: &'static str,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            public_only: false,
            retry_for: Duration::from_secs(15),
            silence: Duration::from_secs(60),
            certificates: None,
            certificates_variable: "SSL_CERT_FILE",
        }
    }
}

/// A file in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// From the store's top folder on, such as `log/abc`.
    pub name: String,
    /// Its length, if the store tells.
    pub bytes: Option<u64>,
    /// When it was written, by the store's clock.
    pub modified: Option<SystemTime>,
}

/// What a store says of a file that was deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// It names no copy.
    Gone,
    /// The bucket has versioning: its owner can still get the file, and pays for its room.
    KeptAsVersion,
}

/// The headers with which a bucket is to hand a file to browsers. Other servers go by its name.
#[derive(Clone, Copy, Debug)]
pub struct Served {
    /// Such as `text/html`.
    pub content_type: &'static str,
    /// Such as `no-cache`.
    pub cache_control: &'static str,
}

/// Files under names like `packs/ab/abc`. Clones are cheap.
///
/// All stores of a process that are on one server act as one client. They have at most 8 connections together, all keep a pause
/// that the server asks for, and a login that was refused for one is not tried by the others.
#[derive(Clone)]
pub struct Store {
    address: Arc<Address>,
    backend: Backend,
}

#[derive(Clone)]
enum Backend {
    Folder(Arc<folder::Folder>),
    Bucket(Arc<bucket::Bucket>),
    WebDav(Arc<webdav::Share>),
}

/// What is wanted of a file. A back end returns less if the file ends before.
#[derive(Clone, Copy)]
enum Part {
    /// All, but no more than so many bytes.
    UpTo(u64),
    Range {
        start: u64,
        bytes: u64,
    },
}

impl Part {
    fn start_and_bytes(self) -> (u64, u64) {
        match self {
            Part::UpTo(bytes) => (0, bytes),
            Part::Range { start, bytes } => (start, bytes),
        }
    }
}

impl Store {
    /// Asks the store nothing yet.
    pub fn open(address: &Address, credentials: &Credentials, options: Options) -> Result<Store> {
        if options.public_only && !address.is_public() {
            return Err(not_public(address));
        }
        let server_key = address.server_key().unwrap_or_default();
        let backend = match address {
            Address::Folder(path) => Backend::Folder(Arc::new(folder::Folder::new(path, options.silence))),
            Address::Bucket { name, folder, endpoint, region } => {
                let bucket = address::locate_bucket(name, endpoint.as_deref(), region)?;
                Backend::Bucket(Arc::new(bucket::Bucket::new(
                    &server_key, bucket, folder, credentials, options,
                )))
            }
            Address::WebDav(url) => {
                let url = address::parse_url(url)?;
                Backend::WebDav(Arc::new(webdav::Share::new(&server_key, url, credentials, options)))
            }
        };
        Ok(Store { address: Arc::new(address.clone()), backend })
    }

    /// What it was opened with.
    pub fn address(&self) -> &Address {
        &self.address
    }

    /// The URL or path of the top folder, for people.
    pub fn location(&self) -> String {
        self.server().map_or_else(|| self.address.to_string(), |server| server.location().to_owned())
    }

    /// How many HTTP requests it has sent.
    pub fn requests(&self) -> u64 {
        self.server().map_or(0, server::Server::requests)
    }

    /// Lets the next request try the server, although it has just refused this login or could not be reached. It is for a person's
    /// command, and holds for all stores with this server and these credentials. A pause that the server has asked for stays.
    pub fn forget_refusal(&self) {
        if let Some(server) = self.server() {
            server.forget_refusal();
        }
    }

    fn server(&self) -> Option<&server::Server> {
        match &self.backend {
            Backend::Folder(_) => None,
            Backend::Bucket(bucket) => Some(&bucket.server),
            Backend::WebDav(share) => Some(&share.server),
        }
    }

    /// Makes the top folder, but none above it. Nothing else does, because a missing one may be a stick that is not plugged in.
    pub async fn create(&self) -> Result<()> {
        match &self.backend {
            Backend::Folder(folder) => folder.create().await,
            Backend::Bucket(_) => Ok(()),
            Backend::WebDav(share) => share.create().await,
        }
    }

    /// Writes a file, in place of one with that name. It fails if a server has not kept all of it. Some servers keep
    /// half a file then, or if this is cut off.
    pub async fn put(&self, name: &str, bytes: Bytes) -> Result<()> {
        check_name(name)?;
        match &self.backend {
            Backend::Folder(folder) => folder.put(name, bytes).await,
            Backend::Bucket(bucket) => bucket.put(name, bytes, &[]).await,
            Backend::WebDav(share) => share.put(name, bytes).await,
        }
    }

    /// As [`Store::put`], for a file of a web site, and with one request where the folder is there.
    pub async fn put_served(&self, name: &str, bytes: Bytes, served: Served) -> Result<()> {
        check_name(name)?;
        let headers = [("cache-control", served.cache_control), ("content-type", served.content_type)];
        match &self.backend {
            Backend::Folder(folder) => folder.put(name, bytes).await,
            Backend::Bucket(bucket) => bucket.put(name, bytes, &headers).await,
            Backend::WebDav(share) => share.put_at_once(name, bytes).await,
        }
    }

    /// Has the storage copy a file of `bytes` bytes from another of its folders, under the same name. The name must stand for
    /// its content, since a file that is there with this length is left alone.
    ///
    /// Returns false if the storage cannot or may not do that, or if `source` has no such file. The caller then sends it.
    pub async fn copy_from(&self, source: &Store, name: &str, bytes: u64) -> Result<bool> {
        check_name(name)?;
        if self.has_length(name, bytes).await? {
            return Ok(true);
        }
        if !source.has_length(name, bytes).await? {
            return Ok(false);
        }

        let is_confirmed = match (&self.backend, &source.backend) {
            (Backend::Folder(to), Backend::Folder(from)) => to.copy_from(from, name).await.map(|()| true)?,
            (Backend::Bucket(to), Backend::Bucket(from)) => to.copy_from(from, name).await?,
            (Backend::WebDav(to), Backend::WebDav(from)) => to.copy_from(from, name).await?,
            _ => false,
        };

        // S3 can fail after it has sent the status 200, and a server that does not know the request stores an empty file.
        Ok(is_confirmed && self.has_length(name, bytes).await?)
    }

    /// Whether a file is there, and has at least so many bytes.
    async fn has_length(&self, name: &str, bytes: u64) -> Result<bool> {
        let Some(start) = bytes.checked_sub(1) else { return Ok(false) };
        Ok(self.get_range(name, start..bytes).await?.is_some())
    }

    /// Reads a file, if it is there. One of more than `bytes_max` bytes gives [`Code::Damaged`].
    pub async fn get(&self, name: &str, bytes_max: u64) -> Result<Option<Bytes>> {
        let found = self.read(name, Part::UpTo(bytes_max.saturating_add(1))).await?;
        if found.as_ref().is_some_and(|bytes| bytes.len() as u64 > bytes_max) {
            let why = format!("{name} in {} is longer than what was stored there", self.location());
            return Err(Failure::new(Code::Damaged, why, ""));
        }
        Ok(found)
    }

    /// Reads exactly these bytes. `None` if the file is not there, or too short. For an empty range the store is not asked.
    pub async fn get_range(&self, name: &str, range: Range<u64>) -> Result<Option<Bytes>> {
        if range.is_empty() {
            return Ok(Some(Bytes::new()));
        }
        let bytes = range.end - range.start;
        let found = self.read(name, Part::Range { start: range.start, bytes }).await?;
        Ok(found.filter(|found| found.len() as u64 == bytes))
    }

    async fn read(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        check_name(name)?;
        match &self.backend {
            Backend::Folder(folder) => folder.read(name, part).await,
            Backend::Bucket(bucket) => bucket.read(name, part).await,
            Backend::WebDav(share) => share.read(name, part).await,
        }
    }

    /// All files in and below a folder but hidden ones, sorted by name. `""` is the top folder; another that is missing has none.
    pub async fn list(&self, folder: &str) -> Result<Vec<Entry>> {
        let mut files = self.walk(&prefix_of(folder)?, Depth::All).await?.files;
        files.sort_by(|a, b| (&a.name, b.bytes).cmp(&(&b.name, a.bytes)));
        files.dedup_by(|a, b| a.name == b.name);
        Ok(files)
    }

    /// The sorted names of the folders directly inside a folder, without hidden ones. `""` is the top folder; another that is
    /// missing has none. In a bucket, a folder is there only while it has a file.
    pub async fn list_folders(&self, folder: &str) -> Result<Vec<String>> {
        let prefix = prefix_of(folder)?;
        let found = self.walk(&prefix, Depth::One).await?;

        // An object store that ignores the delimiter sends the files inside the folders instead.
        let folders_of_files = found.files.iter().filter_map(|file| Some(file.name.rsplit_once('/')?.0));
        let paths = found.folders.iter().map(String::as_str).chain(folders_of_files);
        let names = paths.filter_map(|path| path.strip_prefix(&prefix)?.split('/').next());

        let names: BTreeSet<&str> = names.collect();
        Ok(names.into_iter().map(str::to_owned).collect())
    }

    /// Reads all pages of a listing into one.
    async fn walk(&self, prefix: &str, depth: Depth) -> Result<Page> {
        let mut cursors = vec![Cursor { prefix: prefix.to_owned(), continuation: None }];
        let mut found = Page::default();
        let mut pages_read = 0;

        while let Some(cursor) = cursors.pop() {
            let page = match &self.backend {
                Backend::Folder(folder) => folder.list(cursor.prefix).await?,
                Backend::Bucket(bucket) => bucket.list(&cursor, depth).await?,
                Backend::WebDav(share) => share.list(&cursor.prefix).await?,
            };
            pages_read += 1;

            found.files.extend(page.files);
            cursors.extend(page.next);
            for name in page.folders {
                match depth {
                    Depth::One => found.folders.push(name),
                    Depth::All => cursors.push(Cursor { prefix: format!("{name}/"), continuation: None }),
                }
            }

            if found.files.len() + found.folders.len() > FILES_MAX || pages_read + cursors.len() > PAGES_MAX {
                let why = format!("{} has too many files or folders to list", self.location());
                return Err(Failure::new(Code::TooLarge, why, "use a folder that holds nothing else"));
            }
        }
        Ok(found)
    }

    /// Deletes a file. One that is not there is no failure.
    #[allow(clippy::disallowed_methods, reason = "the lint forbids this function too")]
    pub async fn delete(&self, name: &str) -> Result<()> {
        self.delete_and_tell(name).await.map(drop)
    }

    /// As [`Store::delete`], for a file with users' bytes.
    #[allow(clippy::disallowed_methods, reason = "the caller has a permit")]
    pub async fn delete_with(&self, _permit: platform::deleting::Permit, name: &str) -> Result<()> {
        self.delete(name).await
    }

    /// As [`Store::delete`], for one of the program's own files, such as a probe or a marker.
    #[allow(clippy::disallowed_methods, reason = "this is the helper that the lint points to")]
    pub async fn delete_scratch(&self, name: &str) -> Result<()> {
        self.delete(name).await
    }

    /// As [`Store::delete`], and tells whether the store keeps the file all the same. Only buckets say so.
    pub async fn delete_and_tell(&self, name: &str) -> Result<Deletion> {
        check_name(name)?;
        match &self.backend {
            Backend::Folder(folder) => folder.delete(name).await.map(|()| Deletion::Gone),
            Backend::Bucket(bucket) => bucket.delete(name).await,
            Backend::WebDav(share) => share.delete(name).await.map(|()| Deletion::Gone),
        }
    }
}

/// Room for a file that is said to have so many bytes. glibc keeps freed blocks below 32 MiB, for each thread; a larger one goes back
/// to the system, and its untouched part costs nothing.
fn buffer_for(bytes: u64) -> Vec<u8> {
    Vec::with_capacity(if bytes < 4 << 20 { bytes as usize } else { 32 << 20 })
}

/// What the names in a folder begin with.
fn prefix_of(folder: &str) -> Result<String> {
    match folder.trim_end_matches('/') {
        "" => Ok(String::new()),
        folder => check_name(folder).map(|()| format!("{folder}/")),
    }
}

/// How far a listing goes into folders.
#[derive(Clone, Copy, PartialEq)]
enum Depth {
    One,
    All,
}

/// Where a listing goes on.
struct Cursor {
    /// What the names begin with. For a folder it is empty, or ends with a slash.
    prefix: String,
    /// A bucket's mark for the next page.
    continuation: Option<bucket::Continuation>,
}

/// What one request for a listing gives.
#[derive(Default)]
struct Page {
    files: Vec<Entry>,
    /// From the store's top folder on, without a final slash.
    folders: Vec<String>,
    next: Option<Cursor>,
}

impl Page {
    fn add_file(&mut self, file: Entry) {
        if is_name(&file.name) {
            self.files.push(file);
        }
    }

    fn add_folder(&mut self, name: &str) {
        if is_name(name) {
            self.folders.push(name.to_owned());
        }
    }
}

/// Whether a name stays inside the store on every system, and is not hidden, as the unfinished files of other programs are.
fn is_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && !name.contains(|sign: char| sign.is_control() || sign == '\\' || sign == ':')
        && name.split('/').all(|part| !part.is_empty() && !part.starts_with('.'))
}

fn check_name(name: &str) -> Result<()> {
    match is_name(name) {
        true => Ok(()),
        false => Err(Failure::new(Code::Usage, format!("{name:?} is no name for a stored file"), "")),
    }
}

fn not_public(place: impl std::fmt::Display) -> Failure {
    let why = format!("{place} is not a public server with HTTPS");
    Failure::new(Code::Denied, why, "such a place is used only after it was named on this computer")
}
