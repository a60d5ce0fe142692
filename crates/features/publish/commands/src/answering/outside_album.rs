//! Tells of the answers that are not in the album: those that wait beyond a link's limit, and those that were refused.

use visitor_uploads::{Ledger, Outcome, Refusal};

use super::intake::read_ledger;
use crate::link::LinkFiles;
use commands_core::entrances::folder_of;
use commands_core::prelude::*;

const MEGABYTE: u64 = 1_000_000;

/// Most refused answers that people are shown. `--json` has more.
const REFUSALS_SHOWN: usize = 10;

/// The complete files that wait in the storage of a link, because they are beyond its limit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct OverLimit {
    link: String,
    files: u64,
    bytes: u64,
    /// A limit with which all of them are taken in.
    up_to: u64,
}

/// A file that a visitor has sent, and that did not get into the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct RefusedAnswer {
    link: String,
    sender: String,
    name: String,
    reason: Outcome,
}

impl RefusedAnswer {
    fn line(&self) -> String {
        let why = match self.reason {
            Outcome::NotAllowed => "the link took no files",
            Outcome::TooLarge => "it is too large",
            Outcome::NoPicture => "it cannot be read as a photo or video",
            Outcome::Removed => "a member has removed it before",
            Outcome::BadText => "the sender's name is not valid",
            Outcome::Incomplete => "it was not sent to its end",
            Outcome::Arrived => return String::new(),
        };
        format!(
            "refused {} from {}: {why}\n",
            shorten(&self.name, CHOSEN_NAME_COLUMNS),
            shorten(&self.sender, CHOSEN_NAME_COLUMNS)
        )
    }
}

/// A part of the replies of `published` and `answers`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OutsideAnswers {
    /// The files that wait beyond the limit of a link.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    over_limit: Vec<OverLimit>,
    /// The files that were refused last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refused_answers: Vec<RefusedAnswer>,
}

impl OutsideAnswers {
    /// The newest refusals first.
    pub(crate) fn lines(&self) -> String {
        self.refused_answers.iter().rev().take(REFUSALS_SHOWN).map(RefusedAnswer::line).collect()
    }
}

fn over_limit(link: &str, ledger: &Ledger) -> Option<OverLimit> {
    let files = ledger.over_limit().count() as u64;
    let bytes: u64 = ledger.over_limit().sum();
    let up_to = (ledger.counts().bytes + bytes).next_multiple_of(MEGABYTE);

    (files > 0).then(|| OverLimit { link: link.to_owned(), files, bytes, up_to })
}

/// The problem of a link while files wait beyond its limit.
pub(super) fn limit_problem(link: &str, ledger: &Ledger) -> Option<Failure> {
    let OverLimit { files, bytes, up_to, .. } = over_limit(link, ledger)?;

    let waiting = human::count(files, "file waits", "files wait");
    let message = format!("{waiting} on the web space, beyond the link's limit ({})", human::bytes(bytes));
    let hint = format!("\0/published --change {link} --add --up-to {}MB takes all in", up_to / MEGABYTE);
    Some(Failure::new(Code::TooLarge, message, hint))
}

/// Reads both lists for this computer's links. `album` is the id of the only album that counts.
pub(crate) async fn read(node: &Handle, album: Option<AlbumLabel>) -> Result<OutsideAnswers> {
    let mut outside = OutsideAnswers::default();

    // A link whose files cannot be read reports that as its own problem.
    for files in LinkFiles::all(&folder_of(node).await?).await {
        let Ok(Some(link)) = files.link().await else { continue };
        if album.as_ref().is_some_and(|album| *album != link.album.into()) {
            continue;
        }
        let Ok(Some(ledger)) = read_ledger(&files).await else { continue };

        outside.over_limit.extend(over_limit(&link.id, &ledger));
        for Refusal { sender, name, reason, .. } in ledger.refusals().iter().cloned() {
            outside.refused_answers.push(RefusedAnswer { link: link.id.clone(), sender, name, reason });
        }
    }
    Ok(outside)
}
