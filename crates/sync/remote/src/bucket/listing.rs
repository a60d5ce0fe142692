//! Lists a bucket, a page at a time.

use jiff::Timestamp;
use percent_encoding::percent_decode_str;
use rusty_s3::Method;

use super::{Bucket, Call};
use crate::server::LISTING;
use crate::{Cursor, Depth, Entry, Page, Result, xml};

/// Where the next page begins.
#[derive(PartialEq)]
pub(crate) enum Continuation {
    /// The token of `ListObjectsV2`.
    Token(String),
    /// The last key so far, for the older `ListObjects`. Ceph before 14.2.5 gives no token, and others repeat one.
    Marker(String),
}

impl Bucket {
    pub(crate) async fn list(&self, cursor: &Cursor, depth: Depth) -> Result<Page> {
        self.server.retry(|| self.list_once(cursor, depth)).await
    }

    /// Whether a listing shows this file. Of all names that begin so it would be the first, so one page is enough.
    pub(super) async fn is_listed(&self, name: &str) -> Result<bool> {
        let cursor = Cursor { prefix: name.to_owned(), continuation: None };
        let page = self.list_once(&cursor, Depth::All).await?;
        Ok(page.files.iter().any(|file| file.name == name))
    }

    async fn list_once(&self, cursor: &Cursor, depth: Depth) -> Result<Page> {
        let prefix = format!("{}{}", self.folder, cursor.prefix);
        let mut query = vec![("prefix", prefix.as_str())];
        match &cursor.continuation {
            None => query.push(("list-type", "2")),
            Some(Continuation::Token(token)) => {
                query.extend([("list-type", "2"), ("continuation-token", token.as_str())]);
            }
            Some(Continuation::Marker(key)) => query.push(("marker", key.as_str())),
        }
        if depth == Depth::One {
            query.push(("delimiter", "/"));
        }
        query.sort_unstable();

        let call = Call { query: &query, part: LISTING, ..Call::new(Method::Get, self.bucket.base_url()) };
        let answer = self.send(&call).await?;
        if !answer.status.is_success() {
            return Err(self.refusal(&answer));
        }

        self.parse_listing(&answer.body, cursor, &prefix).ok_or_else(|| self.server.no_listing())
    }

    /// `prefix` is that of the cursor, from the top of the bucket on.
    fn parse_listing(&self, listing: &[u8], cursor: &Cursor, prefix: &str) -> Option<Page> {
        let mut page = Page::default();
        let mut key = String::new();
        let mut bytes = None;
        let mut modified = None;
        let mut is_truncated = false;
        let mut token = None;
        let mut marker = None;

        xml::read(listing, "ListBucketResult", |element, text| match element {
            "Key" => text.clone_into(&mut key),
            "Size" => bytes = text.parse().ok(),
            "LastModified" => {
                modified = text.parse::<Timestamp>().ok().and_then(|time| time.try_into().ok());
            }
            "Contents" => {
                let name = self.name_of(&key, prefix).unwrap_or_default();
                page.add_file(Entry { name, bytes: bytes.take(), modified: modified.take() });
                marker = marker.take().max(Some(std::mem::take(&mut key)));
            }
            // The answer also repeats the prefix that was asked for, which is no folder inside itself.
            "Prefix" => {
                let name = self.name_of(text, prefix).filter(|name| name.len() > cursor.prefix.len());
                if let Some(name) = name {
                    page.add_folder(name.trim_end_matches('/'));
                }
            }
            "IsTruncated" => is_truncated = text == "true",
            "NextContinuationToken" if !text.is_empty() => token = Some(Continuation::Token(text.to_owned())),
            "NextMarker" if !text.is_empty() => marker = marker.take().max(Some(text.to_owned())),
            _ => {}
        })?;

        if is_truncated {
            // A page that leads to itself would never end.
            let leads_on = |next: &Continuation| Some(next) != cursor.continuation.as_ref();
            let next = token.filter(leads_on).or(marker.map(Continuation::Marker).filter(leads_on))?;
            page.next = Some(Cursor { prefix: cursor.prefix.clone(), continuation: Some(next) });
        }
        Some(page)
    }

    /// The store's name for a key, if the key begins with `prefix`.
    fn name_of(&self, key: &str, prefix: &str) -> Option<String> {
        // The S3 server of rclone 1.66 escapes keys without being asked. A folder with a space would then seem empty.
        let key = match key.starts_with(prefix) {
            true => key.to_owned(),
            false => percent_decode_str(&key.replace('+', " ")).decode_utf8().ok()?.into_owned(),
        };

        key.strip_prefix(&self.folder).filter(|_| key.starts_with(prefix)).map(str::to_owned)
    }
}
