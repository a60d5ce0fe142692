//! The slots of a bucket: numbered names, each with a signature that lets anybody write one file of one size there, if it is empty.
//!
//! A signature lasts a week at most, so *sets* of them are signed ahead. That takes 200,000 signatures, which is why this does not
//! go through `remote`: here the key is derived once for a set, and no URL is built.

use data_encoding::HEXLOWER;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use remote::Credentials;
use ring::{digest, hmac};
use url::Url;

use crate::{FILE_PIECE_BYTES, HEAD_BYTES};

/// The slots from 0 on take the pieces of files, and those after them take words.
pub(crate) const FILE_SLOTS: usize = 10_000;
pub(crate) const WORD_SLOTS: usize = 2_000;
/// The longest life that S3 gives a signature.
pub(crate) const SET_SECONDS: u64 = 7 * 24 * 60 * 60;
pub(crate) const CONTENT_TYPE: &str = "application/octet-stream";

const SIGNED_HEADERS: &str = "content-length;content-type;host;if-none-match";
/// What Signature Version 4 escapes in a query.
pub(crate) const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Signs writes into one folder of a bucket, for one week (AWS Signature Version 4, in the query).
pub(crate) struct Signer {
    folder: Url,
    /// The same for all slots. The signature follows it as `X-Amz-Signature`.
    pub query: String,
    host: String,
    /// How each text that is signed begins.
    preamble: String,
    key: hmac::Key,
}

impl Signer {
    /// `folder` ends with a slash. `from` is in seconds since 1970, and may lie in the future.
    pub(crate) fn new(folder: &Url, region: &str, credentials: &Credentials, from: u64) -> Self {
        let time = i64::try_from(from).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
        let time = time.unwrap_or_default().strftime("%Y%m%dT%H%M%SZ").to_string();
        let day = &time[..8];
        let scope = format!("{day}/{region}/s3/aws4_request");

        let mut key = hmac::Key::new(hmac::HMAC_SHA256, format!("AWS4{}", credentials.secret).as_bytes());
        for part in [day, region, "s3", "aws4_request"] {
            key = hmac::Key::new(hmac::HMAC_SHA256, hmac::sign(&key, part.as_bytes()).as_ref());
        }

        let query = format!(
            "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={time}&X-Amz-Expires={SET_SECONDS}&X-Amz-SignedHeaders={}",
            utf8_percent_encode(&format!("{}/{scope}", credentials.user), ESCAPED),
            utf8_percent_encode(SIGNED_HEADERS, ESCAPED),
        );
        let host = folder[url::Position::BeforeHost..url::Position::AfterPort].to_owned();

        Signer {
            folder: folder.clone(),
            query,
            host,
            preamble: format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n"),
            key,
        }
    }

    /// The signatures of all slots in their order, 32 bytes each. It takes a moment.
    pub(crate) fn sign_all(&self) -> Vec<u8> {
        let mut signatures = Vec::with_capacity(32 * (FILE_SLOTS + WORD_SLOTS));
        for slot in 0..FILE_SLOTS + WORD_SLOTS {
            let bytes = if slot < FILE_SLOTS { FILE_PIECE_BYTES } else { HEAD_BYTES };
            signatures.extend_from_slice(self.sign(&slot.to_string(), bytes).as_ref());
        }
        signatures
    }

    /// Where so many bytes can be written under a name that needs no escapes.
    pub(crate) fn url(&self, name: &str, bytes: usize) -> String {
        format!(
            "{}{name}?{}&X-Amz-Signature={}",
            self.folder,
            self.query,
            HEXLOWER.encode(self.sign(name, bytes).as_ref())
        )
    }

    fn sign(&self, name: &str, bytes: usize) -> hmac::Tag {
        let Signer { query, host, preamble, .. } = self;
        let request = format!(
            "PUT\n{}{name}\n{query}\n\
             content-length:{bytes}\ncontent-type:{CONTENT_TYPE}\nhost:{host}\nif-none-match:*\n\n\
             {SIGNED_HEADERS}\nUNSIGNED-PAYLOAD",
            self.folder.path(),
        );

        let digest = HEXLOWER.encode(digest::digest(&digest::SHA256, request.as_bytes()).as_ref());
        hmac::sign(&self.key, format!("{preamble}{digest}").as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_library_signs_the_same() {
        const FROM: u64 = 1_800_000_000;
        let credentials = Credentials { user: "key+id".into(), secret: "a/secret".into(), token: None };

        for folder in
            ["http://127.0.0.1:9000/photos/my%20web/ab/in/", "https://family.s3.amazonaws.com/ab/in/"]
        {
            let folder = Url::parse(folder).unwrap();
            let signer = Signer::new(&folder, "eu-west-1", &credentials, FROM);
            let all = signer.sign_all();

            for (slot, bytes) in [(0, "1048576"), (9_999, "1048576"), (10_000, "4096"), (11_999, "4096")] {
                let headers =
                    [("content-length", bytes), ("content-type", CONTENT_TYPE), ("if-none-match", "*")];
                let theirs = rusty_s3::signing::sign(
                    &Timestamp::from_second(FROM as i64).unwrap(),
                    rusty_s3::Method::Put,
                    folder.join(&slot.to_string()).unwrap(),
                    &credentials.user,
                    &credentials.secret,
                    None,
                    "eu-west-1",
                    SET_SECONDS,
                    std::iter::empty(),
                    headers.into_iter(),
                );

                assert_eq!(signer.url(&slot.to_string(), bytes.parse().unwrap()), theirs.as_str());
                assert!(theirs.as_str().ends_with(&HEXLOWER.encode(&all[32 * slot..][..32])));
            }
        }
    }
}
