//! Runs in the decoder process: reads when a photo was taken from its *sidecar*, a file that lies beside it. Photo managers
//! write sidecars in XMP; Google's export writes JSON.

use codec::Moment;
use serde::Deserialize;

/// When the photo was taken, if the sidecar says so.
pub fn capture_time(sidecar: &[u8]) -> Option<Moment> {
    // Some programs put a byte order mark before the text.
    let text = sidecar.strip_prefix(b"\xef\xbb\xbf").unwrap_or(sidecar).trim_ascii_start();
    if !text.starts_with(b"{") {
        return codec::capture_time_in_xmp(text);
    }
    let export: GoogleExport = serde_json::from_slice(text).ok()?;
    let seconds = match export.photo_taken_time.timestamp {
        Seconds::Text(text) => text.parse().ok()?,
        Seconds::Number(seconds) => seconds,
    };
    Moment::from_unix(seconds)
}

/// The only part of Google's JSON that is read. The time is in seconds since 1970, in UTC.
#[derive(Deserialize)]
struct GoogleExport {
    #[serde(rename = "photoTakenTime")]
    photo_taken_time: GoogleTime,
}

#[derive(Deserialize)]
struct GoogleTime {
    timestamp: Seconds,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Seconds {
    Text(String),
    Number(i64),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_kinds_of_sidecars_tell_the_date() {
        let check = |text: &str, expect: Option<&str>| {
            let found = capture_time(text.as_bytes());
            assert_eq!(found.map(|moment| moment.second).as_deref(), expect, "{text}");
        };
        let export = |time: &str| {
            format!("{{\"title\": \"a.jpg\", \"photoTakenTime\": {{\"timestamp\": {time}}}, \"people\": []}}")
        };
        check(&export("\"1720974605\""), Some("2024-07-14T16:30:05"));
        check(&export("1720974605"), Some("2024-07-14T16:30:05"));
        check(&export("\"soon\""), None);
        check("{\"title\": \"a.jpg\"}", None);
        check("{", None);
        check("\u{feff}<x photoshop:DateCreated='2024-07-14T18:30:05+02:00'/>", Some("2024-07-14T18:30:05"));
        check("", None);
        check(&"{\"a\":[".repeat(100_000), None);
    }
}
