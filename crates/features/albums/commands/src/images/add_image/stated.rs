//! What a client says of a file besides its bytes: when it was made, and in which folder it lies.

use crdt::note::Source;

use commands_core::outsiders::tags::PHONE_TAG_START;
use commands_core::prelude::*;

/// The folders into which apps put everything, in lower case. As tags they would tell no photo from another.
const UPLOAD_FOLDERS: [&str; 5] = ["instantupload", "sofortupload", "autoupload", "photos", "dcim"];

/// The date and the tags that a file gets from its client.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Stated {
    /// What the clock of this machine showed when the file was made.
    date: Option<String>,
    pub tags: Vec<String>,
}

impl Stated {
    /// For a file of which only the time is known, in seconds since 1970.
    pub fn made_at(seconds: Option<u64>) -> Self {
        let utc = seconds
            .and_then(|seconds| seconds.checked_mul(1000))
            .filter(|ms| *ms < 2 * clock_ms())
            .map(rfc3339);
        let date =
            utc.map(|utc| format!("{}T{}", terminal::time::date(&utc), terminal::time::time_of_day(&utc)));

        Stated { date, tags: Vec::new() }
    }

    /// For a file from a phone with this label, in these nested folders.
    pub fn new(made: Option<u64>, folders: &[String], label: Option<&str>) -> Self {
        // Every other level stays, because the root of `People/Anna` is what keeps that name from guests.
        let mut tags = folders.to_vec();
        tags.retain(|name| !is_date(name) && !UPLOAD_FOLDERS.contains(&name.to_lowercase().as_str()));
        tags.extend(label.map(|label| format!("{PHONE_TAG_START}{label}")));
        Stated { tags, ..Stated::made_at(made) }
    }

    /// The stated date, if it says more than `own`, which the file has from `source`.
    pub(crate) fn better_date(&self, own: Option<&str>, source: Source) -> Option<String> {
        let date = self.date.as_ref()?;
        let Some(own) = own else { return Some(date.clone()) };

        // WhatsApp's names tell only the day.
        let day = own.strip_suffix("T00:00:00").filter(|_| source == Source::Name)?;
        date.starts_with(day).then(|| date.clone())
    }
}

/// Apps sort their uploads into folders of years, months and days.
fn is_date(name: &str) -> bool {
    name.chars().all(|letter| letter.is_ascii_digit() || letter == '-')
}
