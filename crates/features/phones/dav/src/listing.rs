//! Writes the answers to PROPFIND, SEARCH and PROPPATCH. The iOS app seeks the literal prefixes `d:`, `oc:` and `nc:`, and both apps read
//! only the first `propstat`.

use std::convert::Infallible;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use axum::body::Body;
use axum::http::{HeaderName, StatusCode, header};
use axum::response::IntoResponse as _;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::Answer;
use crate::request::{NAMESPACES, Property, SECONDS_MAX};
use crate::search::Found;

pub(crate) const XML_HEAD: &str = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n";
pub(crate) const XML_TYPE: [(HeaderName, &str); 1] =
    [(header::CONTENT_TYPE, "application/xml; charset=utf-8")];
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// How many entries are written at a time.
const PIECE_ENTRIES: usize = 64;
/// What a request gets that names no property.
const USUAL: [&str; 11] = [
    "d:resourcetype", "d:getetag", "d:getlastmodified", "d:getcontentlength", "d:getcontenttype", "oc:id",
    "oc:fileid", "oc:permissions", "oc:size", "nc:creation_time", "nc:has-preview",
];

/// A file or folder as clients see it. Times are seconds since 1970.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Resource {
    /// Its name in its folder.
    pub name: String,
    /// Stays with it when it is moved or overwritten.
    pub number: u64,
    /// In bytes; of a folder, with all beneath it.
    pub size: u64,
    /// When it was last changed.
    pub modified: u64,
    /// When it was made, if the sender has said so.
    pub created: Option<u64>,
    /// Its ETag, without quotes.
    pub tag: String,
    /// As the sender stated it.
    pub checksum: Option<String>,
    /// `None` for a folder.
    pub source: Option<Source>,
    /// What follows the number in its id; `None` in connections of earlier releases.
    pub id_ending: Option<Arc<str>>,
    /// Width and height of a picture when it is upright, in pixels.
    pub sides: Option<(u32, u32)>,
    /// Whether there is a picture of it, or will be soon, if it is named like a photo or film.
    pub has_preview: bool,
    /// Its hash in the album. It differs from that of the sender's bytes if its place was removed.
    pub album_hash: Option<String>,
}

/// Where the bytes of a file are.
#[derive(Debug, Clone, PartialEq)]
pub enum Source {
    /// In the connection's folder.
    Disk(PathBuf),
    /// In the connection's album under this hash, unless they were removed.
    Added(String),
    /// In an album that the connection may see.
    Album {
        /// The album's id.
        album: String,
        /// The file's hash.
        hash: String,
    },
    /// Nowhere.
    Gone,
}

impl Resource {
    /// By the name's ending. It is never a type that a browser would run.
    pub fn content_type(&self) -> &'static str {
        match self.name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase().as_str() {
            "jpg" | "jpeg" => "image/jpeg",
            "png" => "image/png",
            "gif" => "image/gif",
            "webp" => "image/webp",
            "heic" | "heif" => "image/heic",
            "avif" => "image/avif",
            "bmp" => "image/bmp",
            "tif" | "tiff" => "image/tiff",
            "mp4" | "m4v" => "video/mp4",
            "mov" => "video/quicktime",
            "webm" => "video/webm",
            // The Android app knows these as pictures and films, so a search for those must find them.
            "hif" => "image/heif",
            "jxl" => "image/jxl",
            "dng" | "cr2" | "cr3" | "nef" | "arw" | "raf" | "orf" | "rw2" | "pef" | "srw" | "crw" | "nrw"
            | "mrw" | "x3f" => "image/x-dcraw",
            "svg" | "psd" | "ico" | "wbmp" | "jp2" | "tga" => "image/x-other",
            "3gp" | "3g2" | "3gpp" => "video/3gpp",
            "mkv" => "video/x-matroska",
            "avi" => "video/x-msvideo",
            "mts" | "m2ts" | "ts" | "tod" => "video/mp2t",
            "mpg" | "mpeg" | "vob" => "video/mpeg",
            "wmv" | "flv" | "dv" | "ogv" => "video/x-other",
            _ => "application/octet-stream",
        }
    }

    /// The apps read its first digits as the number.
    pub(crate) fn id(&self) -> String {
        format!("{:08}{}", self.number, self.id_ending.as_deref().unwrap_or("calotype"))
    }

    pub(crate) fn etag(&self) -> String {
        format!("\"{}\"", self.tag)
    }

    pub(crate) fn last_modified(&self) -> String {
        httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_secs(self.modified.min(SECONDS_MAX)))
    }

    fn value(&self, property: &str, fingerprint: u64) -> Option<String> {
        let is_file = self.source.is_some();
        Some(match property {
            "d:resourcetype" => if is_file { "" } else { "<d:collection/>" }.to_owned(),
            "d:getetag" => self.etag(),
            "d:getlastmodified" => self.last_modified(),
            "d:getcontentlength" if is_file => self.size.to_string(),
            "d:getcontenttype" if is_file => self.content_type().to_owned(),
            "oc:id" => self.id(),
            "oc:fileid" => self.number.to_string(),
            // Also for albums, so that a sync client sees no reason to undo what its user has done to its copies.
            "oc:permissions" => if is_file { "GDNVW" } else { "GDNVCK" }.to_owned(),
            "oc:size" => self.size.to_string(),
            "oc:checksums" => format!("<oc:checksum>{}</oc:checksum>", self.checksum.as_ref()?),
            "oc:data-fingerprint" => format!("{fingerprint:016x}"),
            "nc:creation_time" => self.created.unwrap_or(self.modified).to_string(),
            "nc:has-preview" => {
                (self.has_preview && !self.content_type().starts_with("application/")).to_string()
            }
            // Both apps seek these two names without a prefix.
            "nc:metadata-photos-size" => {
                let (width, height) = self.sides?;
                format!("<width>{width}</width><height>{height}</height>")
            }
            _ => return None,
        })
    }
}

/// A path as it stands in an address, without a slash at its end.
pub(crate) fn href(names: &[String]) -> String {
    names.iter().map(|name| format!("/{}", utf8_percent_encode(name, ESCAPED))).collect()
}

fn write_response(text: &mut String, href: &str, groups: [(&str, String); 2]) {
    let _ = write!(text, "<d:response><d:href>{href}</d:href>");
    for (status, properties) in groups.iter().filter(|(_, properties)| !properties.is_empty()) {
        let _ = write!(
            text,
            "<d:propstat><d:prop>{properties}</d:prop><d:status>HTTP/1.1 {status}</d:status></d:propstat>"
        );
    }
    text.push_str("</d:response>");
}

fn multistatus(responses: impl Iterator<Item = String> + Send + 'static) -> Answer {
    let namespaces = NAMESPACES.map(|(prefix, name)| format!(" xmlns:{prefix}=\"{name}\"")).concat();
    let (head, end) = (format!("{XML_HEAD}<d:multistatus{namespaces}>"), "</d:multistatus>\n".to_owned());
    let pieces = [head].into_iter().chain(responses).chain([end]).map(Ok::<_, Infallible>);
    (StatusCode::MULTI_STATUS, XML_TYPE, Body::from_stream(futures_util::stream::iter(pieces)))
        .into_response()
}

/// The first of `resources` is at `address`, and the others are in it.
pub(crate) fn list(
    address: String,
    resources: Vec<Resource>,
    wanted: Vec<Property>,
    fingerprint: u64,
) -> Answer {
    let path_of = |index: usize, resource: &Resource| {
        if index == 0 { Vec::new() } else { vec![resource.name.clone()] }
    };
    let entries = resources.into_iter().enumerate();
    let entries = entries.map(move |(index, resource)| Found { path: path_of(index, &resource), resource });

    describe(address, entries, wanted, fingerprint)
}

/// The paths of `entries` begin at `address`.
pub(crate) fn describe(
    address: String,
    mut entries: impl Iterator<Item = Found> + Send + 'static,
    wanted: Vec<Property>,
    fingerprint: u64,
) -> Answer {
    let names: Vec<String> = match wanted.is_empty() {
        true => USUAL.map(str::to_owned).into(),
        false => wanted.iter().map(|property| property.element.clone()).collect(),
    };
    multistatus(std::iter::from_fn(move || {
        let mut text = String::new();
        for Found { path, resource } in entries.by_ref().take(PIECE_ENTRIES) {
            let (mut found, mut missing) = (String::new(), String::new());
            for name in &names {
                let _ = match resource.value(name, fingerprint) {
                    Some(value) if value.is_empty() => write!(found, "<{name}/>"),
                    Some(value) => write!(found, "<{name}>{value}</{name}>"),
                    None if wanted.is_empty() => Ok(()),
                    None => write!(missing, "<{name}/>"),
                };
            }
            let slash = if resource.source.is_none() { "/" } else { "" };
            write_response(
                &mut text,
                &format!("{address}{}{slash}", href(&path)),
                [("200 OK", found), ("404 Not Found", missing)],
            );
        }
        (!text.is_empty()).then_some(text)
    }))
}

/// Says which properties were set, and which cannot be.
pub(crate) fn patched(address: &str, set: &[Property], refused: &[Property]) -> Answer {
    let elements =
        |properties: &[Property]| properties.iter().map(|it| format!("<{}/>", it.element)).collect();
    let mut text = String::new();
    write_response(&mut text, address, [("200 OK", elements(set)), ("403 Forbidden", elements(refused))]);
    multistatus([text].into_iter())
}
