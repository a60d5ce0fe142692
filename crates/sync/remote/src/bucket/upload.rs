//! Writes a file to a bucket, and makes sure that all of it has arrived.
//!
//! Every upload has a checksum, which Object Lock demands. `Content-MD5` is the one that all providers take. CRC32 is many times
//! quicker to compute, but Backblaze and others have refused its header, so only servers that are known to take it get it.
//! A server may also ignore a checksum. So its answer has to repeat it, or else the stored file is looked at.

use std::sync::atomic::{AtomicBool, Ordering};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use md5::{Digest as _, Md5};
use messages::{Code, Failure};
use rusty_s3::Method;
use tokio::sync::OnceCell;

use super::refusal::is_damaged_upload;
use super::{Bucket, Call};
use crate::http::header;
use crate::server::Answer;
use crate::{Bytes, Part, Result};

const CRC32_HEADER: &str = "x-amz-checksum-crc32";
/// The `Server` headers of those that check CRC32.
const CRC32_SERVERS: [&str; 2] = ["AmazonS3", "MinIO"];
/// Up to this size, hashing is quicker than handing the bytes to another thread.
const HASHED_IN_PLACE_BYTES: usize = 32 << 10;

/// What the uploads so far have shown about a server.
#[derive(Default)]
pub(super) struct Habits {
    should_know_crc32: AtomicBool,
    has_failed_crc32: AtomicBool,
    has_other_etags: AtomicBool,
}

/// A file on its way. Its checksums are computed at most once, however often it is sent.
struct File<'a> {
    name: &'a str,
    bytes: Bytes,
    headers: &'a [(&'a str, &'a str)],
    crc32: OnceCell<[u8; 4]>,
    md5: OnceCell<[u8; 16]>,
}

impl File<'_> {
    async fn crc32(&self) -> Result<[u8; 4]> {
        let compute = || hash(self.bytes.clone(), |bytes| crc32fast::hash(bytes).to_be_bytes());
        self.crc32.get_or_try_init(compute).await.copied()
    }

    async fn md5(&self) -> Result<[u8; 16]> {
        let compute = || hash(self.bytes.clone(), |bytes| <[u8; 16]>::from(Md5::digest(bytes)));
        self.md5.get_or_try_init(compute).await.copied()
    }
}

async fn hash<T: Send + 'static>(bytes: Bytes, function: fn(&[u8]) -> T) -> Result<T> {
    if bytes.len() <= HASHED_IN_PLACE_BYTES {
        return Ok(function(&bytes));
    }

    let hashed = tokio::task::spawn_blocking(move || function(&bytes)).await;
    hashed.map_err(|error| Failure::new(Code::Internal, format!("cannot compute a checksum: {error}"), ""))
}

impl Bucket {
    pub(crate) async fn put(&self, name: &str, bytes: Bytes, headers: &[(&str, &str)]) -> Result<()> {
        let file = File { name, bytes, headers, crc32: OnceCell::new(), md5: OnceCell::new() };
        self.server.retry(|| self.put_once(&file)).await
    }

    async fn put_once(&self, file: &File<'_>) -> Result<()> {
        let habits = &self.habits;

        if habits.should_know_crc32.load(Ordering::Relaxed)
            && !habits.has_failed_crc32.load(Ordering::Relaxed)
        {
            let crc32 = BASE64_STANDARD.encode(file.crc32().await?);
            let answer = self.send_file(file, (CRC32_HEADER, &crc32)).await?;

            if answer.status.is_success() {
                return match header(&answer.headers, CRC32_HEADER) {
                    Some(stored) if stored == crc32 => Ok(()),
                    Some(_) => Err(self.server.not_kept(file.name)),
                    None => {
                        habits.has_failed_crc32.store(true, Ordering::Relaxed);
                        self.check_stored(file, &answer).await
                    }
                };
            }

            let may_be_about_header =
                matches!(answer.status.as_u16(), 400 | 501) && !is_damaged_upload(&answer);
            if !may_be_about_header {
                return Err(self.refusal(&answer));
            }
            habits.has_failed_crc32.store(true, Ordering::Relaxed);
        }

        let md5 = BASE64_STANDARD.encode(file.md5().await?);
        let answer = self.send_file(file, ("content-md5", &md5)).await?;
        if !answer.status.is_success() {
            return Err(self.refusal(&answer));
        }

        if header(&answer.headers, "server").is_some_and(|server| CRC32_SERVERS.contains(&server)) {
            habits.should_know_crc32.store(true, Ordering::Relaxed);
        }
        self.check_stored(file, &answer).await
    }

    async fn send_file(&self, file: &File<'_>, checksum: (&str, &str)) -> Result<Answer> {
        let mut headers = file.headers.to_vec();
        headers.push(checksum);
        headers.sort_unstable();

        let url = self.url_of(file.name);
        let call = Call { headers: &headers, body: file.bytes.clone(), ..Call::new(Method::Put, &url) };
        self.send(&call).await
    }

    /// Checks a file that the server has confirmed with this `answer`. Mostly its ETag is the MD5 of what was stored.
    async fn check_stored(&self, file: &File<'_>, answer: &Answer) -> Result<()> {
        let etag =
            header(&answer.headers, "etag").unwrap_or_default().trim_start_matches("W/").trim_matches('"');
        let etag_as_md5 = u128::from_str_radix(etag, 16).ok().filter(|_| etag.len() == 32);
        if etag_as_md5 == Some(u128::from_be_bytes(file.md5().await?)) {
            return Ok(());
        }

        // The ETag of a file that the server has encrypted looks like an MD5, and is none.
        let may_be_md5 = etag_as_md5.is_some()
            && !answer.headers.contains_key("x-amz-server-side-encryption")
            && !self.habits.has_other_etags.load(Ordering::Relaxed);

        let is_whole = if may_be_md5 {
            // Either the file is damaged, or this server makes ETags in another way. Only the bytes can tell.
            let stored = self.read_once(file.name, Part::UpTo(file.bytes.len() as u64 + 1)).await?;
            let is_same = stored.as_ref() == Some(&file.bytes);
            self.habits.has_other_etags.fetch_or(is_same, Ordering::Relaxed);
            is_same
        } else {
            self.has_length(file).await?
        };

        if is_whole { Ok(()) } else { Err(self.server.not_kept(file.name)) }
    }

    async fn has_length(&self, file: &File<'_>) -> Result<bool> {
        let url = self.url_of(file.name);
        let Some(answer) = self.ask_about(file.name, &Call::new(Method::Head, &url)).await? else {
            return Ok(false);
        };

        let stored =
            header(&answer.headers, "content-length").and_then(|length| length.parse::<usize>().ok());
        Ok(stored.is_none_or(|stored| stored == file.bytes.len()))
    }
}
