//! A folder in a WebDAV share (RFC 4918). It uses no lock, move or condition, which servers lack or ignore.

use std::collections::HashSet;
use std::time::SystemTime;

use base64::Engine as _;
use hyper::http::request::Builder;
use hyper::{Method, Request};
use messages::{Code, Failure};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use tokio::sync::Mutex;
use url::Url;

use crate::nextcloud::PublicShare;
use crate::server::{Account, Answer, LISTING, SHORT_ANSWER, Server, Verdict};
use crate::{Bytes, Credentials, Entry, Options, Page, Part, Result, xml};

pub(crate) const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');
const PROPERTIES: &str = r#"<?xml version="1.0" encoding="utf-8"?>
<d:propfind xmlns:d="DAV:"><d:prop><d:resourcetype/><d:getcontentlength/><d:getlastmodified/></d:prop></d:propfind>"#;

pub(crate) struct Share {
    pub(crate) server: Server,
    authorization: Option<String>,
    public_share: Option<PublicShare>,
    /// Those that are known to be there. It stays locked while one is made: servers refuse two such requests at once.
    folders: Mutex<HashSet<String>>,
}

/// A file or folder in the answer to `PROPFIND`.
#[derive(Default)]
struct Resource {
    /// Without a final slash.
    href: String,
    is_folder: bool,
    bytes: Option<u64>,
    modified: Option<SystemTime>,
}

impl Share {
    pub(crate) fn new(server_key: &str, url: Url, credentials: &Credentials, options: Options) -> Share {
        let authorization = credentials.has_login().then(|| {
            let login = format!("{}:{}", credentials.user, credentials.secret);
            format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(login))
        });
        let account = Account { credentials: credentials.clone(), scope: String::new() };

        Share {
            public_share: PublicShare::of(&url, &credentials.user),
            server: Server::new("the WebDAV server", server_key, url, account, options),
            authorization,
            folders: Mutex::default(),
        }
    }

    fn url_of(&self, name: &str) -> String {
        format!("{}{}", self.server.location(), utf8_percent_encode(name, ESCAPED))
    }

    fn request(&self, method: &str, name: &str) -> Builder {
        self.with_login(Request::builder().method(method).uri(self.url_of(name)))
    }

    fn with_login(&self, request: Builder) -> Builder {
        let mut request = request.header("cache-control", "no-cache");
        if self.server.location().contains("/public.php/") {
            // Nextcloud wants it unless sharing with other servers is on.
            request = request.header("x-requested-with", "XMLHttpRequest");
        }
        match &self.authorization {
            Some(authorization) => request.header("authorization", authorization),
            None => request,
        }
    }

    /// Sends a request once. An answer of any status is a success here.
    async fn exchange(&self, mut request: Builder, body: Bytes, part: Part) -> Result<Answer> {
        if let Some(share) = &self.public_share {
            request = Box::pin(share.direct(request, |probe| self.is_accepted(probe))).await?;
        }
        self.exchange_unchanged(request, body, part).await
    }

    async fn is_accepted(&self, probe: Builder) -> Result<bool> {
        let answer = self.exchange_unchanged(self.with_login(probe), Bytes::new(), SHORT_ANSWER).await?;
        Ok(answer.status.is_success())
    }

    async fn exchange_unchanged(&self, request: Builder, body: Bytes, part: Part) -> Result<Answer> {
        let judge = |answer: &Answer| match answer.status.as_u16() {
            401 => Verdict::LoginRefused(self.refusal(answer)),
            _ => Verdict::OnlyThisRequest,
        };
        self.server.send(|| request, body, part, judge).await
    }

    /// Sends a request once, and returns the answer's body, or `None` for one of the `harmless` statuses.
    async fn send(
        &self,
        request: Builder,
        body: Bytes,
        part: Part,
        harmless: &[u16],
    ) -> Result<Option<Bytes>> {
        let answer = self.exchange(request, body, part).await?;
        match answer.status.as_u16() {
            200..300 => Ok(Some(answer.body)),
            status if harmless.contains(&status) => Ok(None),
            _ => Err(self.refusal(&answer)),
        }
    }

    pub(crate) async fn create(&self) -> Result<()> {
        match self.server.retry(|| self.find("", 0)).await? {
            Some(_) => Ok(()),
            None => self.server.retry(|| self.make_folder("")).await,
        }
    }

    /// nginx needs the final slash of `name`. 405 says that the folder is there.
    async fn make_folder(&self, name: &str) -> Result<()> {
        let answer = self.exchange(self.request("MKCOL", name), Bytes::new(), SHORT_ANSWER).await?;
        if answer.status.is_success() || answer.status == 405 {
            return Ok(());
        }

        // Other servers answer 403, 406, 409, 423 or 500 for a folder that is there. Only a look can tell.
        match self.find(name, 0).await {
            Ok(Some(found)) if found.iter().any(|resource| resource.is_folder) => Ok(()),
            Err(failure) if failure.retry_after_ms.is_some() => Err(failure),
            _ => Err(self.refusal(&answer)),
        }
    }

    pub(crate) async fn put(&self, name: &str, bytes: Bytes) -> Result<()> {
        let attempt = || async {
            let result = self.put_once(name, bytes.clone()).await;
            if result.is_err() {
                // Somebody may have deleted a folder. Then Apache answers 409, Nextcloud 404 and nginx 500.
                self.folders.lock().await.clear();
            }
            result
        };
        match self.server.retry(attempt).await {
            Err(failure) if failure.code == Code::NotFound => self.server.retry(attempt).await,
            result => result,
        }
    }

    /// Takes the server's word. Only after a failure are folders made, and the file checked.
    pub(crate) async fn put_at_once(&self, name: &str, bytes: Bytes) -> Result<()> {
        match self.send(self.request("PUT", name), bytes.clone(), SHORT_ANSWER, &[]).await {
            Ok(_) => Ok(()),
            Err(_) => self.put(name, bytes).await,
        }
    }

    /// Returns whether the server says that it has copied the file.
    pub(crate) async fn copy_from(&self, source: &Share, name: &str) -> Result<bool> {
        if self.server.origin() != source.server.origin() || self.authorization != source.authorization {
            return Ok(false);
        }

        let attempt = || async {
            self.make_folders_for(name).await?;

            let request = source.request("COPY", name).header("destination", self.url_of(name));
            let answer = self.exchange(request.header("overwrite", "T"), Bytes::new(), SHORT_ANSWER).await?;
            if answer.asks_to_wait() { Err(self.refusal(&answer)) } else { Ok(answer.status.is_success()) }
        };
        self.server.retry(attempt).await
    }

    async fn make_folders_for(&self, name: &str) -> Result<()> {
        for (slash, _) in name.match_indices('/') {
            let (folder, mut known) = (&name[..=slash], self.folders.lock().await);
            if !known.contains(folder) {
                self.make_folder(folder).await?;
                known.insert(folder.to_owned());
            }
        }
        Ok(())
    }

    async fn put_once(&self, name: &str, bytes: Bytes) -> Result<()> {
        self.make_folders_for(name).await?;

        let sent = bytes.len() as u64;
        let request = self.request("PUT", name).header("content-type", "application/octet-stream");
        self.send(request, bytes, SHORT_ANSWER, &[]).await?;
        // Servers behind a proxy, or with a full disk, have been seen to confirm a file and keep an empty one.
        match self.find(name, 0).await?.unwrap_or_default().first() {
            Some(file) if file.bytes.is_none_or(|stored| stored == sent) => Ok(()),
            _ => Err(self.server.not_kept(name)),
        }
    }

    pub(crate) async fn read(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        self.server.retry(|| self.send(self.request("GET", name), Bytes::new(), part, &[404, 410, 416])).await
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        let attempt = || self.send(self.request("DELETE", name), Bytes::new(), SHORT_ANSWER, &[404, 410]);
        self.server.retry(attempt).await.map(drop)
    }

    pub(crate) async fn list(&self, prefix: &str) -> Result<Page> {
        let resources = match self.server.retry(|| self.find(prefix, 1)).await? {
            None if prefix.is_empty() => return Err(self.no_folder("has no such folder")),
            resources => resources.unwrap_or_default(),
        };
        // An href may differ from what was asked in host, case and escapes, and behind a proxy in its first folders. So only
        // its last part is used, and the listed folder itself is known by being the one with the fewest parts.
        let depth = |resource: &Resource| resource.href.matches('/').count();
        let (deepest, is_alone) = (resources.iter().map(depth).max(), resources.len() == 1);
        let mut page = Page::default();
        for resource in resources.iter().filter(|resource| Some(depth(resource)) == deepest) {
            let last_part = resource.href.rsplit('/').next().unwrap_or_default();
            let name = format!("{prefix}{}", percent_decode_str(last_part).decode_utf8_lossy());
            if !resource.is_folder {
                page.add_file(Entry { name, bytes: resource.bytes, modified: resource.modified });
            } else if !is_alone {
                page.add_folder(&name);
            }
        }
        Ok(page)
    }

    /// Asks about a file or folder, and with a `depth` of 1 about what is in it. Most servers refuse to go deeper.
    async fn find(&self, name: &str, depth: u16) -> Result<Option<Vec<Resource>>> {
        let request =
            self.request("PROPFIND", name).header("depth", depth).header("content-type", "application/xml");
        let listing = self.send(request, PROPERTIES.into(), LISTING, &[404]).await?;
        let resources = listing.map(|xml| parse_resources(&xml).ok_or_else(|| self.server.no_listing()));
        Ok(resources.transpose()?.filter(|resources| depth > 0 || !resources.is_empty()))
    }

    fn no_folder(&self, what: &str) -> Failure {
        self.server.failure(
            Code::NotFound,
            what,
            "check the address; the folder and those above it must be there",
        )
    }

    fn refusal(&self, answer: &Answer) -> Failure {
        let what = match xml::text_of(&answer.body, "error", "message") {
            Some(message) => format!("refuses: {message} ({})", answer.status),
            None => format!("refuses: {}", answer.status),
        };
        let logins = answer.headers.get_all("www-authenticate");
        let offers =
            |kind| logins.iter().any(|login| login.to_str().is_ok_and(|it| it.to_lowercase().contains(kind)));

        // MinIO leaves the header out if it does not know the method.
        let is_of_s3 = answer.headers.contains_key("x-amz-request-id")
            || xml::text_of(&answer.body, "Error", "Resource").is_some();

        let (code, hint) = match answer.status.as_u16() {
            400..=499 if is_of_s3 => {
                let origin = self.server.origin();
                let hint = format!(
                    "this is an S3 server: write the address as s3://BUCKET/FOLDER?endpoint={origin}"
                );
                return self.server.failure(Code::Usage, &what, &hint);
            }
            401 if offers("digest") && !offers("basic") => {
                (Code::Denied, "it wants a Digest login; let it take Basic over HTTPS")
            }
            401 => (
                Code::Denied,
                "check the user and the password; a login with two factors needs an app password",
            ),
            403 if answer.method == Method::DELETE => (Code::Denied, "allow this user to delete files there"),
            403 => (Code::Denied, "check that this user may read, write and delete there"),
            404 | 409 => return self.no_folder(&what),
            405 | 501 => (
                Code::Usage,
                "is this a writable WebDAV folder? Nextcloud's are at https://HOST/remote.php/dav/files/USER/FOLDER",
            ),
            _ => return self.server.refusal(answer, &what),
        };
        self.server.failure(code, &what, hint)
    }
}

fn parse_resources(listing: &[u8]) -> Option<Vec<Resource>> {
    let (mut resources, mut resource, mut is_there) = (Vec::new(), Resource::default(), false);
    xml::read(listing, "multistatus", |element, text| match element {
        "href" if resource.href.is_empty() => {
            resource.is_folder |= text.ends_with('/');
            text.trim_end_matches('/').clone_into(&mut resource.href);
        }
        "collection" => resource.is_folder = true,
        "getcontentlength" => resource.bytes = text.parse().ok().or(resource.bytes),
        "getlastmodified" => resource.modified = httpdate::parse_http_date(text).ok().or(resource.modified),
        // Some servers list what is missing, with no status but 404.
        "status" => is_there |= !text.contains(" 404"),
        "response" => {
            let resource = std::mem::take(&mut resource);
            if std::mem::take(&mut is_there) {
                resources.push(resource);
            }
        }
        _ => {}
    })?;
    Some(resources)
}
