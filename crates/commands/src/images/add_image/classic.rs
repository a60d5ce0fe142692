//! The form `/addImage NAME HASH SIZE`, which the code calls classic. It adds an entry to the album without a file; another
//! member may bring the bytes later.
//!
//! [`AddClassic`] is the request for one such line. A script may have thousands of them in a row, so its reader bundles them into
//! one [`AddClassics`], and splits the reply again to print one for each line.

use std::ffi::OsString;

use crdt::fact::Image;

use super::{AddedImages, KnownImage};
use crate::images::adding::{
    AddOutcome, IfKnown, check_image_name, entries_of, require_right_to_add, start_adding_images,
};
use crate::prelude::*;

/// An entry without a file, as `/addImage NAME HASH SIZE` adds it. Another member may bring the bytes later.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassic {
    pub album: Option<String>,
    pub name: String,
    pub hash: String,
    pub size: u64,
}

/// Several `AddClassic` lines of a script, sent as one request so that the disk syncs once for all. They are carried out
/// up to the first that fails. The reply, which a failure carries too, has the results in order;
/// [`AddClassics::split_reply`] separates them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassics {
    /// The album for all entries; what an entry itself says is not read.
    pub album: Option<String>,
    pub entries: Vec<AddClassic>,
}

/// Reads the classic form: exactly three words, the second 64 hex digits, the third a number.
pub(super) fn parse_classic(words: &[OsString]) -> Option<AddClassic> {
    let [name, hash, size] = words else { return None };
    let (name, hash, size) = (name.to_str()?, hash.to_str()?, size.to_str()?);
    if hash.len() != 64
        || !hash.bytes().all(|b| b.is_ascii_hexdigit())
        || !size.bytes().all(|b| b.is_ascii_digit())
    {
        return None;
    }
    Some(AddClassic {
        album: None,
        name: name.to_owned(),
        hash: hash.to_ascii_lowercase(),
        size: size.parse().ok()?,
    })
}

impl AddClassic {
    /// Checks the entry, and makes an image of it. Returns it with its name, which stands here for the path of a file.
    fn checked_image(&self) -> Result<(String, Image)> {
        let name = check_image_name(&self.name)?;
        let Some(hash) = BlobHash::from_hex(&self.hash) else {
            let message = format!("{:?} is not a BLAKE3 hash", self.hash);
            let hint = "it has 64 hex digits: /addImage NAME HASH SIZE";
            return Err(Failure::new(Code::Usage, message, hint));
        };
        let (size, size_max) = (self.size, store::FILM_BYTES_MAX);
        if size > size_max {
            let message = format!("{size} bytes are more than the limit of {size_max}");
            return Err(Failure::new(Code::TooLarge, message, "add a smaller file"));
        }
        let image = Image {
            name: name.clone(),
            hash,
            size,
            at: clock_ms(),
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        };
        Ok((name, image))
    }
}

impl Command for AddClassic {
    const ACCESS: Access = Access::Terminal;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let image = self.checked_image()?;
        let id = require_right_to_add(node, self.album).await?;
        AddedImages::default()
            .add(node, id, vec![image], Vec::new(), IfKnown::LeaveOut, super::FoundBy::User)
            .await?
            .0
            .into_result()
    }
}

impl Command for AddClassics {
    const ACCESS: Access = Access::Terminal;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let id = require_right_to_add(node, self.album).await?;
        let edits = node.with(move |node| start_edits(node, id, &self.entries)).await?;
        let (mut added_hashes, mut already, mut first_failure) = (Vec::new(), Vec::new(), None);
        for edit in edits {
            match finish_edit(edit).await {
                Ok(outcome) => {
                    added_hashes.extend(outcome.added);
                    already.extend(outcome.known.into_iter().map(KnownImage::from));
                }
                Err(failure) => {
                    first_failure = Some(failure);
                    break;
                }
            }
        }
        let read_entries = move |node: &mut Node| {
            let album = album_here(node, id)?;
            let added = entries_of(node, album, &added_hashes);
            let album = album.name().to_owned();
            Ok::<_, Failure>(AddedImages { album, added, already, ..AddedImages::default() })
        };
        let reply = Reply::Added(node.with(read_entries).await??);
        match first_failure {
            None => Ok(reply),
            Some(failure) => Err(Failure { reply: reply.for_failure(), ..failure }),
        }
    }
}

/// An edit that the album has taken, with the handle to wait on until it is on disk; or why the album has not taken it.
type StartedEdit = Result<(AddOutcome, Option<Durable>)>;

/// Starts one edit for each entry, up to the first that fails. None waits for the disk here, so the disk syncs once for all.
fn start_edits(node: &mut Node, id: AlbumId, entries: &[AddClassic]) -> Vec<StartedEdit> {
    let mut edits = Vec::with_capacity(entries.len());
    for entry in entries {
        let image = entry.checked_image();
        let edit = image.and_then(|image| start_adding_images(node, id, vec![image], IfKnown::LeaveOut));
        let has_failed = edit.is_err();
        edits.push(edit);
        if has_failed {
            break;
        }
    }
    edits
}

/// Waits until an edit is on disk.
async fn finish_edit(edit: StartedEdit) -> Result<AddOutcome> {
    let (outcome, durable) = edit?;
    wait_until_stored(durable).await?;
    Ok(outcome)
}

impl AddClassics {
    /// Splits the reply into one for each entry, as its own command would have returned it, up to the first that failed.
    pub fn split_reply(entries: &[AddClassic], reply: AddedImages) -> Vec<AddedImages> {
        let AddedImages { album, added, already, .. } = reply;
        let (mut added, mut already) = (added.into_iter().peekable(), already.into_iter());
        let replies = entries.iter().map_while(|entry| {
            // Each hash is added at most once. So if the next added image has the entry's hash, it belongs to the entry.
            let new = added.next_if(|image| image.hash == entry.hash);
            let known = if new.is_none() { Some(already.next()?) } else { None };
            let (added, already) = (new.into_iter().collect(), known.into_iter().collect());
            Some(AddedImages { album: album.clone(), added, already, ..AddedImages::default() })
        });
        replies.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_fitting_words_are_the_classic_form() {
        let hash = "0123456789abcdefABCDEF0123456789abcdef0123456789abcdef0123456789";
        assert_eq!(hash.len(), 64);
        let check = |words: &[&str], expect: bool| {
            let words: Vec<OsString> = words.iter().map(OsString::from).collect();
            assert_eq!(parse_classic(&words).is_some(), expect, "{words:?}");
        };
        check(&["a.jpg", hash, "100"], true);
        check(&["a.jpg", hash, "0"], true);
        check(&["a.jpg", hash], false);
        check(&["a.jpg", hash, "100", "b.jpg"], false);
        check(&["a.jpg", &hash[1..], "100"], false);
        check(&["a.jpg", &hash.replace('0', "g"), "100"], false);
        check(&["a.jpg", hash, "-1"], false);
        check(&["a.jpg", hash, "1e3"], false);
        check(&["a.jpg", hash, "+1"], false);
        check(&["a.jpg", hash, ""], false);
        check(&["a.jpg", hash, "99999999999999999999999"], false);
        let words: Vec<OsString> = ["a.jpg", hash, "7"].iter().map(OsString::from).collect();
        let found = parse_classic(&words).unwrap();
        assert_eq!((found.hash, found.size), (hash.to_lowercase(), 7));
    }
}
