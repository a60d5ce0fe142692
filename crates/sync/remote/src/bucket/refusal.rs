//! What the refusal of an object store means, and what a person can do about it.

use hyper::Method;
use messages::{Cause, Code, Failure};

use super::Bucket;
use crate::address::BUCKET_IN_HOST;
use crate::http::header;
use crate::server::{Answer, Verdict};
use crate::xml;

const BAD_TOKEN: [&str; 3] = ["ExpiredToken", "InvalidToken", "InvalidTokenId"];
const BAD_KEY: [&str; 2] = ["InvalidAccessKeyId", "SignatureDoesNotMatch"];
/// MinIO adds `Retry-After: 60` to every 503: also in the moment when it starts, and when the disks of one file are away.
const NO_CALL_FOR_A_PAUSE: [&str; 3] = ["XMinioServerNotInitialized", "XMinioReadQuorum", "SlowDownRead"];
const SLOW_DOWN: [&str; 3] = ["SlowDown", "RequestLimitExceeded", "TooManyRequests"];

impl Bucket {
    /// What a refusal means for other stores on this server.
    pub(super) fn judge(&self, answer: &Answer) -> Verdict {
        let code = code_of(answer);

        if SLOW_DOWN.contains(&code.as_str()) {
            Verdict::SlowDown
        } else if NO_CALL_FOR_A_PAUSE.contains(&code.as_str()) {
            Verdict::NoPause
        } else if answer.status == 401 || is_about_key(&code) {
            Verdict::LoginRefused(self.refusal(answer))
        } else {
            Verdict::OnlyThisRequest
        }
    }

    pub(super) fn refusal(&self, answer: &Answer) -> Failure {
        let code = code_of(answer);
        let message = field(answer, "Message").unwrap_or_default();
        let what = match code.is_empty() {
            true => format!("refuses: {}", answer.status),
            false => format!("refuses: {message} ({code})"),
        };

        let region = header(&answer.headers, "x-amz-bucket-region")
            .map(str::to_owned)
            .or_else(|| field(answer, "Region"));
        let other_region = region.filter(|region| !region.is_empty() && region != self.bucket.region());
        let failure = |code, hint: &str| self.server.failure(code, &what, hint);

        // The code comes before the status, because Amazon answers many of these with 400, or with a redirection.
        match (code.as_str(), answer.status.as_u16(), other_region) {
            ("RequestTimeout", ..) => self.server.temporary(&what),
            _ if is_damaged_upload(answer) => self.server.temporary(&what),
            (code, ..) if BAD_TOKEN.contains(&code) => failure(
                Code::Denied,
                "use a key that does not expire, or a new AWS_SESSION_TOKEN with its keys",
            ),
            (code, ..) if code.ends_with("QuotaExceeded") => {
                failure(Code::DiskFull, "free some space there, or raise the quota")
            }
            _ if is_about_cap(answer) && message.contains("storage cap") => {
                failure(Code::DiskFull, "free some space there, or raise the cap under Caps & Alerts")
            }
            _ if is_about_cap(answer) => {
                failure(Code::Denied, "raise the daily cap under Caps & Alerts, or try again tomorrow")
            }
            ("InvalidObjectState", ..) => failure(
                Code::Denied,
                "the file is in an archive class: restore it at the provider, and turn off the rule that moves files there",
            ),
            ("SecondLevelDomainForbidden" | "PathStyleDomainForbidden", ..) => {
                let hint = format!(
                    "it wants the bucket in the host name: write the endpoint as https://{BUCKET_IN_HOST}HOST"
                );
                failure(Code::Usage, &hint)
            }
            (_, ..=400, Some(region)) => {
                let hint = format!("the bucket is in {region}: set AWS_REGION={region}");
                failure(Code::Usage, &hint).caused_by(Cause::OtherRegion { region })
            }
            (_, 404, _) => failure(Code::NotFound, "is the bucket there? calotype does not make it"),
            _ if lacks_right(answer) && answer.method == Method::DELETE => failure(
                Code::Denied,
                "allow this key to delete files (s3:DeleteObject), and see whether a lock protects them",
            ),
            (_, 401 | 403, _) => failure(
                Code::Denied,
                "check the key (AWS_ACCESS_KEY_ID), its secret (AWS_SECRET_ACCESS_KEY), its rights, and AWS_REGION",
            ),
            _ => self.server.refusal(answer, &what),
        }
    }
}

/// Whether the server refuses for lack of a right, and names no other reason.
pub(super) fn lacks_right(answer: &Answer) -> bool {
    answer.status == 403 && matches!(code_of(answer).as_str(), "" | "AccessDenied") && !is_about_cap(answer)
}

/// Whether what has arrived does not match its checksum or its length.
pub(super) fn is_damaged_upload(answer: &Answer) -> bool {
    matches!(code_of(answer).as_str(), "BadDigest" | "XAmzContentChecksumMismatch" | "IncompleteBody")
}

fn is_about_key(code: &str) -> bool {
    BAD_KEY.contains(&code) || BAD_TOKEN.contains(&code)
}

/// Backblaze tells only in the message that a limit on spending is reached.
fn is_about_cap(answer: &Answer) -> bool {
    field(answer, "Message").is_some_and(|message| message.contains("cap exceeded"))
}

/// Such as `NoSuchBucket`. It is empty if the answer has none.
pub(super) fn code_of(answer: &Answer) -> String {
    field(answer, "Code").unwrap_or_default()
}

/// A field of an answer like `<Error><Code>NoSuchBucket</Code><Message>…</Message></Error>`.
fn field(answer: &Answer, name: &str) -> Option<String> {
    xml::text_of(&answer.body, "Error", name)
}
