//! Parses what a client sends: paths, headers and XML. Nothing here has an effect.

mod properties;

use axum::http::{HeaderMap, Method};
use base64::Engine as _;
use percent_encoding::percent_decode_str;

pub(crate) use self::properties::{NAMESPACES, element as element_name, malformed};
pub use self::properties::{Property, properties};
use crate::limits::NAME_BYTES_MAX;
use crate::{Refusal, Result};

/// The end of the year 9999, after which HTTP has no dates.
pub(crate) const SECONDS_MAX: u64 = 253_402_300_799;

/// What a client says of a file that it sends. Times are seconds since 1970.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Claims {
    pub(crate) size: Option<u64>,
    pub(crate) checksum: Option<String>,
    pub(crate) modified: Option<u64>,
    pub(crate) created: Option<u64>,
    pub(crate) makes_parents: bool,
    pub(crate) may_replace: bool,
    /// The ETags of which the file that it replaces must have one.
    pub(crate) if_match: Option<String>,
}

/// How far down a request reaches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    /// The folder itself.
    Zero,
    /// What is in it, too.
    One,
    /// All beneath it.
    Infinity,
}

/// A method with what its headers say. A path is the whole one of the address.
#[derive(Debug, Clone, PartialEq)]
pub enum Action {
    /// OPTIONS.
    Options,
    /// GET or HEAD.
    Read,
    /// PROPFIND.
    List(Depth),
    /// PROPPATCH.
    Patch,
    /// MKCOL.
    MakeFolder,
    /// PUT.
    Put(Claims),
    /// DELETE.
    Delete(Claims),
    /// COPY to this path.
    Copy(Vec<String>, Depth, Claims),
    /// MOVE to this path.
    Move(Vec<String>, Claims),
}

impl Action {
    /// Refuses the methods that are not served, and headers that make no sense.
    pub fn parse(method: &Method, headers: &HeaderMap) -> Result<Action> {
        Ok(match method.as_str() {
            "OPTIONS" => Action::Options,
            "GET" | "HEAD" => Action::Read,
            "PROPFIND" => Action::List(depth(headers)?.unwrap_or(Depth::One)),
            "PROPPATCH" => Action::Patch,
            "MKCOL" => Action::MakeFolder,
            "PUT" if headers.contains_key("content-range") || headers.contains_key("oc-chunked") => {
                return Err(Refusal::bad(
                    "a part of a file is taken only as a chunk, under /remote.php/dav/uploads",
                ));
            }
            // Finder states the length in a header of its own.
            "PUT" => Action::Put(claims(
                headers,
                &["oc-total-length", "x-expected-entity-length", "content-length"],
            )?),
            "DELETE" => Action::Delete(claims(headers, &[])?),
            "COPY" => Action::Copy(
                destination(headers)?,
                depth(headers)?.unwrap_or(Depth::Infinity),
                claims(headers, &[])?,
            ),
            "MOVE" => Action::Move(destination(headers)?, claims(headers, &["oc-total-length"])?),
            _ => return Err(Refusal::not_allowed("this method is not served")),
        })
    }
}

/// The names in the path of an address. They stay as they were sent, since a client must find them again.
pub fn path(text: &str) -> Result<Vec<String>> {
    let decode = |part| {
        let name =
            percent_decode_str(part).decode_utf8().map_err(|_| Refusal::bad("a name must be UTF-8"))?;
        if name.len() > NAME_BYTES_MAX {
            return Err(Refusal::bad(format!("a name has at most {NAME_BYTES_MAX} bytes")));
        }
        if matches!(&*name, "." | "..") || name.contains(|c: char| c == '/' || c.is_control()) {
            return Err(Refusal::bad("a name cannot be . or .., or have a slash or a control character"));
        }
        Ok(name.into_owned())
    };
    text.split('/').filter(|part| !part.is_empty()).map(decode).collect()
}

/// The user and password of Basic authentication (RFC 7617).
pub fn credentials(headers: &HeaderMap) -> Option<(String, String)> {
    let (scheme, encoded) = text(headers, "authorization")?.split_once(' ')?;
    let both =
        String::from_utf8(base64::engine::general_purpose::STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (user, password) = both.split_once(':').filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    Some((user.to_owned(), password.to_owned()))
}

/// iOS sends fractions. A time that makes no sense is left out, as it is no reason to refuse a photo.
pub(crate) fn seconds(text: &str) -> Option<u64> {
    text.trim().split('.').next()?.parse().ok().filter(|seconds| *seconds <= SECONDS_MAX)
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    std::str::from_utf8(headers.get(name)?.as_bytes()).ok()
}

fn depth(headers: &HeaderMap) -> Result<Option<Depth>> {
    let parse = |text: &str| match text.to_ascii_lowercase().as_str() {
        "0" => Ok(Depth::Zero),
        "1" => Ok(Depth::One),
        "infinity" => Ok(Depth::Infinity),
        _ => Err(Refusal::bad("Depth is 0, 1 or infinity")),
    };
    text(headers, "depth").map(parse).transpose()
}

/// The host is not looked at: a proxy may have another, and nothing is ever sent there.
fn destination(headers: &HeaderMap) -> Result<Vec<String>> {
    let address = text(headers, "destination").ok_or_else(|| Refusal::bad("Destination is missing"))?;
    path(if address.starts_with('/') { address } else { address.splitn(4, '/').nth(3).unwrap_or_default() })
}

fn claims(headers: &HeaderMap, size_headers: &[&str]) -> Result<Claims> {
    let size = size_headers.iter().find_map(|name| text(headers, name)).map(str::parse).transpose();
    Ok(Claims {
        size: size.map_err(|_| Refusal::bad("the stated length is no number"))?,
        checksum: text(headers, "oc-checksum").map(str::to_owned),
        modified: text(headers, "x-oc-mtime").and_then(seconds),
        created: text(headers, "x-oc-ctime").and_then(seconds),
        makes_parents: ["x-nc-webdav-auto-mkcol", "x-nc-webdav-automkcol"]
            .iter()
            .any(|it| headers.contains_key(*it)),
        may_replace: !matches!(text(headers, "overwrite"), Some("F" | "f"))
            && text(headers, "if-none-match") != Some("*"),
        if_match: text(headers, "if-match").map(str::to_owned),
    })
}
