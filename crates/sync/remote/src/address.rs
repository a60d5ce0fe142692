//! Where a store is, as people type it. An address holds no secret, and may be shown.

use std::fmt;
use std::path::PathBuf;

use messages::{Code, Failure};
use percent_encoding::percent_decode_str;
use rusty_s3::UrlStyle;
use serde::{Deserialize, Serialize};
use url::{Host, Url};

use crate::Result;
use crate::http::is_public_ip;

const USUAL_REGION: &str = "us-east-1";
/// An endpoint whose host begins so takes the bucket there, and not in the path. It is not enough that a host begins with the
/// bucket's name: the bucket `photos` may be on the server `photos.example.com`.
pub(crate) const BUCKET_IN_HOST: &str = "{bucket}.";
/// Alibaba and Tencent take the bucket only in the host name.
const BUCKET_IN_HOST_DOMAINS: [&str; 2] = [".aliyuncs.com", ".myqcloud.com"];
/// The hosts of S3 providers, of which the first that fits counts. `*` is any label. The bucket's name may stand in front. Any
/// other host may be a WebDAV server. The second value is the region, where all hosts have the same.
const PROVIDERS: [(&str, Option<&str>); 14] = [
    ("s3.amazonaws.com", None),
    ("s3.dualstack.REGION.amazonaws.com", None),
    ("s3.REGION.amazonaws.com", None),
    ("*.eu.r2.cloudflarestorage.com", Some("auto")),
    ("*.fedramp.r2.cloudflarestorage.com", Some("auto")),
    ("*.r2.cloudflarestorage.com", Some("auto")),
    ("s3.REGION.backblazeb2.com", None),
    ("s3.wasabisys.com", None),
    ("s3.REGION.wasabisys.com", None),
    ("s3.REGION.scw.cloud", None),
    ("s3.REGION.io.cloud.ovh.net", None),
    ("REGION.your-objectstorage.com", None),
    ("REGION.digitaloceanspaces.com", None),
    ("storage.googleapis.com", None),
];
/// The last labels of names that only a local network knows.
const LOCAL_DOMAINS: [&str; 7] = ["localhost", "local", "localdomain", "lan", "home", "internal", "arpa"];

/// The top folder of a store. [`Address::parse`] reads what `Display` writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Address {
    /// A folder of this machine.
    Folder(PathBuf),
    /// A folder in an S3 bucket.
    Bucket {
        /// The bucket's name.
        name: String,
        /// Without slashes at its ends; may be empty.
        folder: String,
        /// The server's URL. `None` is Amazon. With `https://{bucket}.HOST` the bucket goes into the host name.
        endpoint: Option<String>,
        /// The region that requests are signed for.
        region: String,
    },
    /// The URL of a folder in a WebDAV share.
    WebDav(String),
}

impl Address {
    /// Reads a path, `s3://BUCKET/FOLDER?endpoint=URL&region=REGION`, or a URL of WebDAV or of a Nextcloud share. `variable` reads
    /// the environment, which says what is left out about a bucket.
    pub fn parse(
        place: &str,
        endpoint: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Address> {
        let forms = "name a folder, s3://BUCKET/FOLDER, or the https:// address of a WebDAV folder";
        match split_scheme(place) {
            Some((scheme, rest)) if scheme == "s3" => parse_bucket(rest, endpoint, variable),
            _ if endpoint.is_some() => {
                Err(usage("only a bucket has an endpoint", "write s3://BUCKET/FOLDER"))
            }
            Some((scheme, _)) if scheme == "http" || scheme == "https" => {
                let url = parse_url(place)?;
                Ok(Address::WebDav(nextcloud_share(&url).map_or(url, |(dav, _)| dav).into()))
            }
            Some((scheme, _)) => Err(usage(format!("addresses with {scheme}:// cannot be used"), forms)),
            None if place.trim().is_empty() => Err(usage("the address is empty", forms)),
            None => Ok(Address::Folder(place.into())),
        }
    }

    /// As [`Address::parse`], for what a person has copied from a provider: also the URL or the ARN of a bucket, and an endpoint
    /// with the bucket in it. A provider's host gives the region. Stored addresses are never read with this.
    pub fn parse_typed(
        place: &str,
        endpoint: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Address> {
        if let Some(path) = place.trim().trim_start_matches("s3://").strip_prefix("arn:aws:s3:::") {
            return parse_bucket(path, endpoint, without_endpoint(variable));
        }
        if let Some(shown) = ShownBucket::read(place) {
            return shown.address(without_endpoint(variable));
        }

        let mut address = Address::parse(place, endpoint, variable)?;
        if let Address::Bucket { name, endpoint: Some(server), region, .. } = &mut address {
            if let Some(shown) = ShownBucket::read(server) {
                shown.require_bucket(name)?;
                *server = shown.endpoint;

                if let Some(shown_region) = shown.region.filter(|_| !place.contains("region=")) {
                    *region = shown_region;
                }
            } else if endpoint.is_some() {
                // Any other path is a part of the server's address.
                let origin = parse_url(server)?.origin().ascii_serialization();
                if *server == format!("{origin}/{name}") {
                    *server = origin;
                }
            }
        }
        Ok(address)
    }

    /// Whether it is a bucket whose region nobody has chosen: the usual one, or that of its provider's host.
    pub fn has_guessed_region(&self) -> bool {
        let Address::Bucket { endpoint, region, .. } = self else { return false };
        let of_host = endpoint.as_deref().and_then(ShownBucket::read).and_then(|shown| shown.region);
        region == USUAL_REGION || of_host.as_ref() == Some(region)
    }

    /// `folder`, `s3` or `webdav`.
    pub fn kind(&self) -> &'static str {
        match self {
            Address::Folder(_) => "folder",
            Address::Bucket { .. } => "s3",
            Address::WebDav(_) => "webdav",
        }
    }

    /// The address of a folder directly inside this one. `folder` is one name, as [`crate::Store::list_folders`] gives them.
    #[must_use]
    pub fn join(&self, folder: &str) -> Address {
        let mut joined = self.clone();

        match &mut joined {
            Address::Folder(path) => path.push(folder),
            Address::Bucket { folder: path, .. } if path.is_empty() => folder.clone_into(path),
            Address::Bucket { folder: path, .. } => *path = format!("{path}/{folder}"),
            // A text that is no URL stays as it is, and no store can be opened with it.
            Address::WebDav(text) => {
                if let Ok(mut url) = parse_url(text) {
                    if let Ok(mut segments) = url.path_segments_mut() {
                        segments.pop_if_empty().push(folder).push("");
                    }
                    *text = url.into();
                }
            }
        }
        joined
    }

    /// Takes [`Address::join`] back: the folder above, and the name of this one as it is written in the address.
    pub fn split_last(&self) -> Option<(Address, String)> {
        let mut parent = self.clone();

        let name = match &mut parent {
            Address::Folder(path) => {
                let name = path.file_name()?.to_str()?.to_owned();
                path.pop();
                name
            }
            Address::Bucket { folder, .. } => {
                let path = std::mem::take(folder);
                let (above, name) = path.rsplit_once('/').unwrap_or(("", path.as_str()));
                above.clone_into(folder);
                name.to_owned()
            }
            Address::WebDav(text) => {
                let url = parse_url(text).ok()?;
                *text = url.join("..").ok()?.into();
                url.path().trim_end_matches('/').rsplit('/').next()?.to_owned()
            }
        };
        (!name.is_empty()).then_some((parent, name))
    }

    /// Whether `other` is this folder or lies below it, as far as their texts tell.
    pub fn contains(&self, other: &Address) -> bool {
        if let (Address::Folder(outer), Address::Folder(inner)) = (self, other) {
            return inner.starts_with(outer);
        }

        match (self.components(), other.components()) {
            (Some(outer), Some(inner)) => self.kind() == other.kind() && inner.starts_with(&outer),
            _ => false,
        }
    }

    /// Whether both name one folder. A bucket may have been typed once with its region, and once without.
    pub fn is_same_folder(&self, other: &Address) -> bool {
        self == other || (self.contains(other) && other.contains(self))
    }

    /// The server and then each folder on the way, without escapes. `None` for a folder of this machine.
    fn components(&self) -> Option<Vec<String>> {
        let (server, folders): (String, Vec<String>) = match self {
            Address::Folder(_) => return None,
            Address::Bucket { name, folder, endpoint, region } => {
                // At Amazon a name is one bucket, whichever region the address says.
                let region = if endpoint.is_some() { region.as_str() } else { USUAL_REGION };
                let bucket = locate_bucket(name, endpoint.as_deref(), region).ok()?;
                (bucket.base_url().to_string(), folder.split('/').map(str::to_owned).collect())
            }
            Address::WebDav(url) => {
                let url = parse_url(url).ok()?;
                let unescape = |part| percent_decode_str(part).decode_utf8_lossy().into_owned();
                (url.origin().ascii_serialization(), url.path().split('/').map(unescape).collect())
            }
        };

        let folders = folders.into_iter().filter(|folder| !folder.is_empty());
        Some(std::iter::once(server).chain(folders).collect())
    }

    /// A text that is the same for all addresses on one server, such as `https://s3.example.com`. `None` for a folder.
    pub fn server_key(&self) -> Option<String> {
        let url = match self {
            Address::Folder(_) => return None,
            Address::Bucket { name, endpoint, region, .. } => {
                locate_server(name, endpoint.as_deref(), region).map(|(url, _)| url)
            }
            Address::WebDav(url) => parse_url(url),
        };
        Some(url.map_or_else(|_| self.to_string(), |url| url.origin().ascii_serialization()))
    }

    /// Whether it is reached by HTTPS and is outside private networks, as far as its text tells.
    pub fn is_public(&self) -> bool {
        let url = match self {
            Address::Folder(_) => return false,
            Address::Bucket { name, endpoint, region, .. } => {
                locate_bucket(name, endpoint.as_deref(), region).map(|bucket| bucket.base_url().clone())
            }
            Address::WebDav(url) => parse_url(url),
        };
        match url.as_ref().ok().filter(|url| url.scheme() == "https").and_then(Url::host) {
            Some(Host::Domain(name)) => name
                .trim_end_matches('.')
                .rsplit_once('.')
                .is_some_and(|(_, last)| !LOCAL_DOMAINS.contains(&last)),
            Some(Host::Ipv4(ip)) => is_public_ip(ip.into()),
            Some(Host::Ipv6(ip)) => is_public_ip(ip.into()),
            None => false,
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Address::Folder(path) => path.display().fmt(out),
            Address::WebDav(url) => url.fmt(out),
            Address::Bucket { name, folder, endpoint, region } => {
                write!(out, "s3://{name}{}{folder}", if folder.is_empty() { "" } else { "/" })?;
                if let Some(endpoint) = endpoint {
                    write!(out, "?endpoint={endpoint}")?;
                }
                if region != USUAL_REGION {
                    write!(out, "{}region={region}", if endpoint.is_some() { '&' } else { '?' })?;
                }
                Ok(())
            }
        }
    }
}

/// What a URL at one of the [`PROVIDERS`] says.
struct ShownBucket {
    /// Without the bucket.
    endpoint: String,
    region: Option<String>,
    /// `BUCKET/FOLDER`, without escapes. It is empty if the URL is only an endpoint.
    path: String,
}

impl ShownBucket {
    /// Providers show their hosts with and without `https://`, and other programs write `s3://` in front.
    fn read(text: &str) -> Option<ShownBucket> {
        let rest = match split_scheme(text) {
            Some((scheme, rest)) if scheme == "https" || scheme == "s3" => rest,
            Some(_) => return None,
            None => text.trim(),
        };

        // A URL may have further slashes before its host, but this is the path of a folder.
        if !rest.starts_with(|sign: char| sign.is_ascii_alphanumeric()) {
            return None;
        }

        let url = parse_url(&format!("https://{rest}")).ok().filter(|url| url.port().is_none())?;
        let labels: Vec<&str> = url.host_str()?.split('.').collect();
        let path = percent_decode_str(url.path()).decode_utf8().ok()?;

        PROVIDERS.iter().find_map(|&(pattern, fixed_region)| {
            let pattern: Vec<&str> = pattern.split('.').collect();
            let (bucket, server) = labels.split_at(labels.len().checked_sub(pattern.len())?);

            let mut region = fixed_region;
            for (&wanted, &label) in pattern.iter().zip(server) {
                if wanted == "REGION" {
                    region = Some(label);
                } else if wanted != "*" && wanted != label {
                    return None;
                }
            }

            Some(ShownBucket {
                endpoint: format!("https://{}", server.join(".")),
                region: region.map(str::to_owned),
                path: format!("{}{path}", bucket.join(".")).trim_matches('/').to_owned(),
            })
        })
    }

    fn address(&self, variable: impl Fn(&str) -> Option<String>) -> Result<Address> {
        if self.path.is_empty() {
            let hint = format!("add the bucket: {}/BUCKET/FOLDER", self.endpoint);
            return Err(usage("that is the address of a provider, and names no bucket", &hint));
        }

        // Amazon's server follows from the region, also after Amazon has named another one.
        let endpoint = (!self.endpoint.ends_with(".amazonaws.com")).then_some(self.endpoint.as_str());
        let query = self.region.as_ref().map(|region| format!("?region={region}")).unwrap_or_default();
        parse_bucket(&format!("{}{query}", self.path), endpoint, variable)
    }

    /// For an endpoint, which may name the bucket, but nothing else.
    fn require_bucket(&self, name: &str) -> Result<()> {
        if self.path.is_empty() || self.path == name {
            return Ok(());
        }

        let why = format!("the endpoint leads to {:?}, but the bucket is {name:?}", self.path);
        Err(usage(why, &format!("use the endpoint {}", self.endpoint)))
    }
}

/// For an address that names its provider, so that the environment cannot send it to another one.
fn without_endpoint(variable: impl Fn(&str) -> Option<String>) -> impl Fn(&str) -> Option<String> {
    move |name: &str| if name.starts_with("AWS_ENDPOINT_URL") { None } else { variable(name) }
}

pub(crate) fn usage(why: impl Into<String>, hint: &str) -> Failure {
    Failure::new(Code::Usage, why, hint)
}

/// The scheme in lower case, and what follows it. One letter is a drive of Windows.
pub(crate) fn split_scheme(place: &str) -> Option<(String, &str)> {
    let (scheme, rest) = place.trim().split_once("://")?;
    (scheme.len() > 1 && is_label(scheme)).then(|| (scheme.to_ascii_lowercase(), rest))
}

fn is_label(text: &str) -> bool {
    text.starts_with(|sign: char| sign.is_ascii_alphanumeric())
        && text.chars().all(|sign| sign.is_ascii_alphanumeric() || "-._".contains(sign))
}

/// Reads the URL of a folder, and ends it with a slash. Errors do not repeat it, because it may hold a password.
pub(crate) fn parse_url(text: &str) -> Result<Url> {
    let hint = "write it as https://HOST/FOLDER or http://HOST:PORT";
    let mut url =
        Url::parse(text).map_err(|error| usage(format!("that is no address of a server: {error}"), hint))?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(usage("the server's address does not begin with https:// or http://", hint));
    }
    if !url.username().is_empty() || url.password().is_some() {
        let hint = "leave them out, and put USER:PASSWORD into the file of secrets";
        return Err(usage("the address has a user or a password in it", hint));
    }
    if url.query().is_some() || url.fragment().is_some() {
        let hint = "use the address that the provider gives for WebDAV or S3";
        return Err(usage("an address with ? or # is that of a web page", hint));
    }
    url.set_path(&format!("{}/", url.path().trim_end_matches('/')));
    Ok(url)
}

/// For the link of a share of Nextcloud or ownCloud: its WebDAV address, and its token, which is the user there. The other
/// address, `public.php/dav/files/TOKEN`, would show the token. `nextcloud.rs` uses it where the server needs it.
pub(crate) fn nextcloud_share(url: &Url) -> Option<(Url, String)> {
    const TOKEN_LENGTH_MIN: usize = 15;
    let link = url.path().split_once("/s/").filter(|(base, _)| !base.contains("dav"));
    let (base, rest) = url.path().split_once("/public.php/dav/files/").or(link)?;
    let (token, folder) = rest.split_once('/')?;
    if token.len() < TOKEN_LENGTH_MIN || !token.chars().all(|sign| sign.is_ascii_alphanumeric()) {
        return None;
    }
    let mut dav = url.clone();
    dav.set_path(&format!("{}/public.php/webdav/{folder}", base.trim_end_matches("/index.php")));
    Some((dav, token.to_owned()))
}

fn parse_bucket(
    text: &str,
    endpoint: Option<&str>,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Address> {
    let (path, query) = text.split_once('?').unwrap_or((text, ""));
    let (name, folder) = path.split_once('/').unwrap_or((path, ""));
    if folder.split('/').any(|part| [".", ".."].contains(&part)) || folder.contains(char::is_control) {
        return Err(no_bucket());
    }
    let (mut endpoint, mut region) = (endpoint.map(str::to_owned), None);
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        match pair.split_once('=') {
            Some(("endpoint", value)) => endpoint = endpoint.or(Some(value.to_owned())),
            Some(("region", value)) => region = Some(value.to_owned()),
            _ => return Err(no_bucket()),
        }
    }
    let setting =
        |names: [&str; 2]| names.into_iter().filter_map(&variable).find(|value| !value.trim().is_empty());
    let endpoint = match endpoint.or_else(|| setting(["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"])) {
        // Providers show their endpoints without a scheme.
        Some(host) if !host.contains("://") => Some(parse_url(&format!("https://{}", host.trim()))?),
        url => url.as_deref().map(parse_url).transpose()?,
    };
    let endpoint = endpoint.map(|url| url.as_str().trim_end_matches('/').replace('&', "%26"));
    let region = region.or_else(|| setting(["AWS_REGION", "AWS_DEFAULT_REGION"]));
    let region = region.unwrap_or_else(|| USUAL_REGION.into());
    locate_bucket(name, endpoint.as_deref(), &region)?;
    Ok(Address::Bucket {
        name: name.to_owned(),
        folder: folder.trim_matches('/').to_owned(),
        endpoint,
        region,
    })
}

fn no_bucket() -> Failure {
    usage(
        "that is no bucket",
        "write s3://BUCKET, s3://BUCKET/FOLDER or s3://BUCKET/FOLDER?endpoint=URL&region=REGION",
    )
}

/// The bucket's name becomes a part of either the path or the host name.
pub(crate) fn locate_bucket(name: &str, endpoint: Option<&str>, region: &str) -> Result<rusty_s3::Bucket> {
    if !is_label(name) || !is_label(region) {
        return Err(no_bucket());
    }

    let (server, style) = locate_server(name, endpoint, region)?;
    rusty_s3::Bucket::new(server, style, name.to_owned(), region.to_owned()).map_err(|_| no_bucket())
}

/// The URL of a bucket's server, without the bucket, and where the bucket's name goes.
fn locate_server(name: &str, endpoint: Option<&str>, region: &str) -> Result<(Url, UrlStyle)> {
    let Some(endpoint) = endpoint else {
        // Amazon's certificates cover one label before the region, so a name with a dot goes into the path.
        let style = if name.contains('.') { UrlStyle::Path } else { UrlStyle::VirtualHost };
        return Ok((parse_url(&format!("https://s3.{region}.amazonaws.com"))?, style));
    };

    let mut url = parse_url(endpoint)?;
    let host = url.host_str().unwrap_or_default().to_owned();

    let server = if let Some(server) = host.strip_prefix(BUCKET_IN_HOST) {
        server
    } else if BUCKET_IN_HOST_DOMAINS.iter().any(|domain| host.ends_with(domain)) {
        // These providers also show an endpoint with the bucket in front, such as `photos.oss-cn-beijing.aliyuncs.com`.
        let without_bucket = host.strip_prefix(&format!("{name}."));
        without_bucket.filter(|server| server.matches('.').count() >= 2).unwrap_or(&host)
    } else {
        return Ok((url, UrlStyle::Path));
    };

    url.set_host(Some(server)).map_err(|_| no_bucket())?;
    Ok((url, UrlStyle::VirtualHost))
}
