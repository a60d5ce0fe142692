//! The files of one model: how they are recognised, and where they come from.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use data_encoding::HEXLOWER;
use messages::{Code, Failure};
use ring::digest::{SHA256, digest};

use crate::download::Server;
use crate::install::{self, Source};
use crate::{Route, Setup};

/// One of a model's files, as it must be.
pub struct ModelFile {
    /// The same here and at the servers.
    pub name: &'static str,
    /// Its size.
    pub bytes: u64,
    /// In hex. Checked when the file is installed.
    pub sha256: String,
    /// Checked whenever the model is loaded, for which SHA-256 is too slow. Damaged weights would give wrong vectors unnoticed.
    pub crc32: u32,
    /// Its folder at Hugging Face, at a revision that never changes.
    pub at_hub: &'static str,
    /// Its folder at the server of [`Files::with_publisher`].
    pub at_publisher: Option<&'static str>,
}

impl ModelFile {
    /// Describes a file of a model for tests.
    pub fn with_content(name: &'static str, content: &[u8], at_hub: &'static str) -> ModelFile {
        let (sha256, crc32) = (HEXLOWER.encode(digest(&SHA256, content).as_ref()), crc32fast::hash(content));
        ModelFile { name, bytes: content.len() as u64, sha256, crc32, at_hub, at_publisher: None }
    }
}

/// All files of a model, installed or not.
pub struct Files {
    setup: Setup,
    folder: PathBuf,
    pub(crate) files: Vec<ModelFile>,
    command: &'static str,
    publisher: Option<String>,
}

impl Files {
    /// Reads nothing yet. `name` is that of their folder, and `command` is what people type to fetch them.
    pub fn new(setup: &Setup, name: &str, files: Vec<ModelFile>, command: &'static str) -> Files {
        Files { setup: setup.clone(), folder: setup.cache.join(name), files, command, publisher: None }
    }

    /// Adds the address of a server that is asked for what the hub does not give.
    pub fn with_publisher(self, address: &str) -> Files {
        Files { publisher: Some(address.to_owned()), ..self }
    }

    /// That address.
    pub fn publisher(&self) -> Option<&str> {
        self.publisher.as_deref()
    }

    /// The address of the server that [`Files::download_by`] asks.
    pub fn source_by<'a>(&'a self, route: &'a Route) -> &'a str {
        route.endpoint.as_ref().unwrap_or(&self.setup.endpoint).trim_end_matches('/')
    }

    /// Where the files are kept.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Whether all files are here.
    pub fn is_installed(&self) -> bool {
        self.files.iter().all(|file| install::is_installed(self.folder(), file))
    }

    /// How much a download has yet to fetch.
    pub fn missing_bytes(&self) -> u64 {
        install::missing_bytes(self.folder(), &self.files)
    }

    /// Fetches the files that are not here. `progress` is told the bytes that are here, and those of all files. Dropping the future
    /// stops the download; the next one goes on from there.
    ///
    /// `waiting` is told of each pause before a request is repeated.
    pub async fn download_by(
        &self,
        route: &Route,
        progress: impl FnMut(u64, u64) + Send,
        waiting: impl Fn(Duration) + Send + Sync,
    ) -> Result<(), Failure> {
        let proxy = route.proxy.clone().unwrap_or_else(remote::http::Proxy::own);
        let server = |address| Server::new(address, self.command, &proxy, self.setup.retry_pause, &waiting);
        let (hub, publisher) = (server(self.source_by(route))?, self.publisher().map(server).transpose()?);
        install::install(self, Source::Servers { hub: &hub, publisher: publisher.as_ref() }, progress).await
    }

    /// The same, but takes the files from a folder.
    pub async fn copy_from(
        &self,
        folder: &Path,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<(), Failure> {
        install::install(self, Source::Folder(folder), progress).await
    }

    /// Checks the files, and has `read` load the model from their folder. A damaged one is removed.
    pub fn load<T>(&self, read: impl FnOnce(&Path) -> io::Result<T>) -> Result<T, Failure> {
        let Files { folder, command, .. } = self;
        let cannot_read = |error: io::Error| {
            let message = format!("cannot read the model in {}: {error}", folder.display());
            Failure::new(
                Code::Damaged,
                message,
                format!("delete that folder; `{command}` fetches the model again"),
            )
        };
        for file in &self.files {
            let path = folder.join(file.name);
            if !is_intact(&path, file).map_err(cannot_read)? {
                platform::scratch::remove_file(&path)
                    .map_err(|_| cannot_read(io::Error::other("it is damaged")))?;
                let message = format!("the model's file {} was damaged, and is removed", path.display());
                return Err(Failure::new(Code::Damaged, message, format!("`{command}` fetches it again")));
            }
        }
        read(folder).map_err(cannot_read)
    }
}

fn is_intact(path: &Path, wanted: &ModelFile) -> io::Result<bool> {
    let (mut file, mut checksum) = (File::open(path)?, crc32fast::Hasher::new());
    let mut buffer = vec![0; 256 << 10];
    while let count @ 1.. = file.read(&mut buffer)? {
        checksum.update(&buffer[..count]);
    }
    Ok(checksum.finalize() == wanted.crc32)
}
