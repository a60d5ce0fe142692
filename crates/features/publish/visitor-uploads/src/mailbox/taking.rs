//! Takes in what waits: reads the heads of new pieces, hands words on, puts complete files together, and drops what is of no use.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use futures_util::stream::{self, StreamExt as _};
use messages::{Code, Failure};
use platform::deleting::{Permit, Reason};
use platform::names::Style;
use tokio::io::AsyncWriteExt as _;

use super::{Mailbox, NOTHING_STORED, REQUESTS_AT_ONCE, Storage};
use crate::{
    Allowance, CONTENT_BYTES, Deed, FILE_PIECE_BYTES, HEAD_BYTES, Head, Outcome, Result, Secrets, Sender,
    Stored, WaitingFile, Words, is_hex,
};

/// How many heads are in memory at once.
const HEADS_AT_ONCE: usize = 1_000;
/// Files of one sender are added in one command, up to so many, and so many bytes unless it is only one.
const BATCH_FILES_MAX: usize = 16;
const BATCH_BYTES_MAX: u64 = 256 << 20;
/// How long an unfinished file waits for its next piece.
const UNFINISHED_SECONDS_MAX: u64 = 30 * 24 * 60 * 60;
/// While unfinished files have more pieces than this, they are in the way of others, and wait only for [`CROWDED_SECONDS_MAX`].
const CROWDED_PIECES: usize = 8_000;
const CROWDED_SECONDS_MAX: u64 = 60 * 60;

/// A piece that was not seen before, and its size if the storage tells.
type NewPiece = (Stored, Option<u64>);

impl Mailbox<'_> {
    /// Takes words in, and notes the pieces of files. With `is_daily` it also looks for files that have been unfinished for too long,
    /// which costs a request.
    pub(super) async fn read_pieces(&mut self, allowance: Allowance, is_daily: bool) -> Result<()> {
        // The clock is read before the listing. Taking in may last for hours, and pieces that come meanwhile are not seen.
        let unfinished_count = self.ledger.waiting.unfinished_piece_count();
        let may_drop = unfinished_count > CROWDED_PIECES || (is_daily && unfinished_count > 0);
        let listed_at = if may_drop { Some(self.storage.seconds(self.now_ms).await?) } else { None };

        let new_pieces = self.list_new_pieces().await?;
        for round in new_pieces.chunks(HEADS_AT_ONCE) {
            self.read_heads(round, allowance).await?;
            self.commit().await?;
        }

        // If a piece could not be read, a file that is complete may seem unfinished.
        if let Some(listed_at) = listed_at
            && self.trouble.is_none()
        {
            self.drop_unfinished(0, listed_at.saturating_sub(UNFINISHED_SECONDS_MAX));
            if self.ledger.waiting.unfinished_piece_count() > CROWDED_PIECES {
                self.drop_unfinished(CROWDED_PIECES / 2, listed_at.saturating_sub(CROWDED_SECONDS_MAX));
            }
        }

        // The offer tells visitors that nothing is left while files wait beyond the allowance.
        let count_before = self.ledger.over_limit().count();
        self.ledger.waiting.admit_complete_files(allowance.bytes);
        if self.ledger.over_limit().count() != count_before {
            self.ledger.offered.is_outdated = true;
            self.has_changed = true;
        }
        self.commit().await
    }

    /// The oldest first. Other names, such as those of a web server's temporary files, are left alone.
    async fn list_new_pieces(&mut self) -> Result<Vec<NewPiece>> {
        let folder = self.storage.path(&self.storage.piece_name(""));
        let is_bucket = self.storage.bucket.is_some();

        let mut listed = Vec::new();
        for entry in self.storage.store.list(&folder).await? {
            let slot = entry.name.strip_prefix(&folder).unwrap_or_default();
            if is_hex(slot, 32) || (is_bucket && slot.parse::<u16>().is_ok()) {
                let since_1970 = entry.modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
                let at = since_1970.and_then(|time| u64::try_from(time.as_millis()).ok());
                listed.push((Stored { at, slot: slot.to_owned() }, entry.bytes));
            }
        }
        listed.sort();

        let count_before = self.ledger.waiting.slots().count();
        self.ledger.waiting.retain(|stored| listed.binary_search_by(|(other, _)| other.cmp(stored)).is_ok());
        let known: BTreeSet<&Stored> = self.ledger.waiting.slots().collect();
        self.has_changed |= known.len() != count_before;

        listed.retain(|(stored, _)| !known.contains(stored));
        Ok(listed)
    }

    async fn read_heads(&mut self, pieces: &[NewPiece], allowance: Allowance) -> Result<()> {
        let reads: Vec<_> =
            pieces.iter().map(|piece| read_head(&self.storage, &self.ledger.secrets, piece)).collect();
        let mut heads = Vec::new();
        {
            let mut reads = stream::iter(reads).buffered(REQUESTS_AT_ONCE);
            while let Some(read) = reads.next().await {
                match read {
                    Err(failure) if failure.code == Code::Unreachable => return Err(failure),
                    read => heads.push(read),
                }
            }
        }

        let mut all_words = Vec::new();
        for ((stored, _), head) in pieces.iter().cloned().zip(heads) {
            match head {
                // The fault may be a right that the publisher lacks, so the piece stays.
                Err(failure) => self.note_trouble(failure),
                Ok(None) => self.spent.push(stored),
                Ok(Some(head)) if self.ledger.is_settled(&head.id) => self.spent.push(stored),
                Ok(Some(Head { id, sender, deed: Deed::Words(words) })) => {
                    all_words.push((stored, id, sender, words))
                }
                Ok(Some(head)) => self.note_file_piece(stored, &head, allowance),
            }
        }

        // A heart must not be taken back before it was given.
        all_words.sort_by_key(|(stored, _, _, words)| (stored.at, words.number));
        for (stored, id, sender, words) in all_words {
            if !self.ledger.is_settled(&id) && !self.ledger.waiting.files().contains_key(&id) {
                let outcome = self.add_words(sender, words, stored.at, allowance).await?;
                self.settle(&id, outcome, NOTHING_STORED);
                self.ledger.active_at = self.now_ms;
            }
            self.spent.push(stored);
        }
        Ok(())
    }

    async fn add_words(
        &mut self,
        sender: Sender,
        words: Words,
        at: Option<u64>,
        allowance: Allowance,
    ) -> Result<Outcome> {
        let cost = u64::from(!words.take_back);
        if allowance.comments == 0 {
            return Ok(Outcome::NotAllowed);
        }
        if cost > allowance.comments.saturating_sub(self.ledger.counts.comments) {
            return Ok(Outcome::TooLarge);
        }

        let outcome = self.recipient.add_words(sender, words, at).await?;
        if outcome == Outcome::Arrived {
            self.ledger.counts.comments += cost;
        }
        Ok(outcome)
    }

    fn note_file_piece(&mut self, stored: Stored, head: &Head, allowance: Allowance) {
        let Deed::File { name, .. } = &head.deed else { return };

        // Anybody can copy a head, so a further piece must not get a complete file refused.
        let known = self.ledger.waiting.files().get(&head.id);
        let (is_known, is_complete) = (known.is_some(), known.is_some_and(WaitingFile::is_complete));

        let added = match allowance.bytes {
            0 => Err(Outcome::NotAllowed),
            _ => self.ledger.waiting.add(stored.clone(), head),
        };

        match added {
            Ok(true) => {
                self.ledger.active_at = self.now_ms;
                self.has_changed = true;
            }
            Ok(false) => self.spent.push(stored),
            Err(_) if is_complete => self.spent.push(stored),
            Err(refusal) => {
                if !is_known {
                    self.ledger.note_refusal(&head.sender, name, refusal);
                }
                self.settle(&head.id, refusal, NOTHING_STORED);
                self.spent.push(stored);
            }
        }
    }

    /// Downloads the complete files, and adds them. A piece or file that fails holds no other up; the first such failure of this
    /// visit is returned at the end.
    pub(super) async fn add_complete_files(&mut self) -> Result<()> {
        let complete = self.ledger.waiting.files().iter().filter(|(_, file)| file.is_complete());
        let mut queue: Vec<(String, WaitingFile)> =
            complete.map(|(id, file)| (id.clone(), file.clone())).collect();

        // A file that has failed before waits for its next try. That counts as a failure, so that closing does not delete it.
        let count_before = queue.len();
        queue.retain(|(_, file)| self.is_thorough || file.retries.is_due(self.now_ms));
        if queue.len() < count_before {
            let hint = "it waits on the web space; \0/published --update tries it again, and says why";
            self.note_trouble(Failure::new(Code::Internal, "a file could not be added", hint));
        }

        // Long films come last, so that they hold no photo up. The queue is taken from its end.
        queue.sort_by_cached_key(|(_, file)| {
            (file.size > BATCH_BYTES_MAX, file.sender.clone(), file.slots().min().cloned())
        });
        queue.reverse();

        while let Some((id, first)) = queue.pop() {
            // The limit only stops new sending. What is stored waits for a wider one, or is set aside when the link ends.
            let has_room = self.ledger.has_room_for(&first, 0);
            if !has_room && !self.is_closing {
                continue;
            }

            let sender = first.sender.clone();
            let mut bytes = first.cost();
            let mut batch = vec![(id, first)];
            while has_room
                && batch.len() < BATCH_FILES_MAX
                && let Some((_, next)) = queue.last()
                && next.sender == sender
                && bytes + next.size <= BATCH_BYTES_MAX
                && self.ledger.has_room_for(next, bytes)
            {
                bytes += next.cost();
                batch.extend(queue.pop());
            }

            match self.add_batch(sender, batch, bytes, has_room).await {
                Err(failure) if failure.code == Code::Unreachable => return Err(failure),
                Err(failure) => self.note_trouble(failure),
                Ok(()) => {}
            }
            self.commit().await?;
        }
        self.commit().await?;

        self.trouble.take().map_or(Ok(()), Err)
    }

    async fn add_batch(
        &mut self,
        sender: Sender,
        batch: Vec<(String, WaitingFile)>,
        bytes: u64,
        has_room: bool,
    ) -> Result<()> {
        // The album makes a copy of its own. This is asked first, or a full disk would cost the whole download at each visit.
        let parent = self.recipient.temp_folder();
        if platform::disk::space(&parent).is_some_and(|space| space.free_bytes < 2 * bytes) {
            return Err(disk_failure(std::io::ErrorKind::StorageFull.into()));
        }
        let folder = platform::private::temp_folder(&parent).map_err(disk_failure)?;

        let mut downloaded = Vec::new();
        let mut paths = Vec::new();
        for (id, file) in batch {
            // Each has a folder of its own, as two may have the same name.
            let path = create_file(&folder.path().join(&id), &file.name).await.map_err(disk_failure)?;
            if self.download(&id, &file, &path).await? {
                downloaded.push((id, file.cost()));
                paths.push(path);
            }
        }
        if paths.is_empty() {
            return Ok(());
        }

        let results = match has_room {
            true => self.recipient.add_files(sender.clone(), paths.clone()).await?,
            false => vec![Ok(Outcome::TooLarge); paths.len()],
        };
        for (((id, cost), path), result) in downloaded.into_iter().zip(paths).zip(results) {
            if let Err(failure) = self.settle_file(&id, cost, &sender, path, result).await {
                self.note_trouble(failure);
            }
        }
        Ok(())
    }

    /// Decides whether the pieces of a complete file may go, by what came of adding it. After an error the file waits on.
    async fn settle_file(
        &mut self,
        id: &str,
        cost: u64,
        sender: &Sender,
        path: PathBuf,
        added: Result<Outcome>,
    ) -> Result<()> {
        let outcome = match added {
            Err(failure) if failure.code == Code::Internal => {
                self.has_changed = true;
                if !self.ledger.waiting.note_failure(id, self.now_ms).is_given_up() {
                    return Err(failure);
                }
                Outcome::NoPicture
            }
            other => other?,
        };

        match outcome {
            Outcome::Removed => {
                self.settle(id, outcome, Permit::because(Reason::Chosen));
                return Ok(());
            }
            Outcome::Arrived => self.ledger.counts.files += 1,
            _ => self.recipient.set_aside(sender.clone(), path).await?,
        }

        // What is set aside counts too, or visitors could fill the disk with it.
        self.ledger.counts.bytes += cost;
        self.settle(id, outcome, Permit::because(Reason::Proved));
        Ok(())
    }

    /// Writes a file to the disk. Returns `false` if no copy of one of its pieces opens; those are dropped, and the file waits on.
    async fn download(&mut self, id: &str, file: &WaitingFile, path: &Path) -> Result<bool> {
        let mut target = tokio::fs::File::create(path).await.map_err(disk_failure)?;

        let mut useless: Option<Vec<Stored>> = None;
        {
            let read = |index: &u64| read_content(&self.storage, &self.ledger.secrets, id, file, *index);
            let reads: Vec<_> = file.pieces.keys().map(read).collect();
            let mut reads = stream::iter(reads).buffered(REQUESTS_AT_ONCE);

            let mut index = 0;
            while let Some(content) = reads.next().await {
                let Some((content, modified)) = content? else {
                    useless = file.pieces.get(&index).cloned();
                    break;
                };
                if let Some(seconds) = modified {
                    self.recipient.note_modified_time(path.to_owned(), seconds);
                }

                let length = (file.size - index * CONTENT_BYTES as u64).min(CONTENT_BYTES as u64);
                target.write_all(&content[..length as usize]).await.map_err(disk_failure)?;
                index += 1;
            }
        }

        if let Some(useless) = useless {
            self.ledger.waiting.retain(|stored| !useless.contains(stored));
            self.spent.extend(useless);
            self.has_changed = true;
            return Ok(false);
        }
        target.flush().await.map_err(disk_failure)?;
        Ok(true)
    }

    /// Refuses unfinished files, the longest silent first, until they have only `pieces_max` pieces. It refuses none that has got a
    /// piece since `silent_since`, in seconds by the storage's clock.
    fn drop_unfinished(&mut self, pieces_max: usize, silent_since: u64) {
        let mut waiting_count = self.ledger.waiting.unfinished_piece_count();

        for (newest_ms, piece_count, id) in self.ledger.waiting.unfinished() {
            let is_silent = newest_ms.is_some_and(|newest| newest / 1000 < silent_since);
            if waiting_count > pieces_max && is_silent {
                self.settle(&id, Outcome::Incomplete, NOTHING_STORED);
                waiting_count -= piece_count;
            }
        }
    }

    fn note_trouble(&mut self, failure: Failure) {
        self.trouble.get_or_insert(failure);
    }
}

/// Makes a folder with an empty file. If the disk refuses its name, it gets another.
async fn create_file(folder: &Path, name: &str) -> std::io::Result<PathBuf> {
    tokio::fs::create_dir(folder).await?;

    let path = folder.join(Style::HERE.file_name(name));
    match tokio::fs::File::create_new(&path).await {
        Err(error) if error.kind() == std::io::ErrorKind::InvalidFilename => {
            let plain = folder.join("photo");
            tokio::fs::File::create_new(&plain).await.map(|_| plain)
        }
        created => created.map(|_| path),
    }
}

/// `None` if the piece is of no use.
async fn read_head(storage: &Storage, secrets: &Secrets, (stored, bytes): &NewPiece) -> Result<Option<Head>> {
    let has_size = |wanted: usize| bytes.is_none_or(|bytes| bytes == wanted as u64);
    if !has_size(HEAD_BYTES) && !has_size(FILE_PIECE_BYTES) {
        return Ok(None);
    }

    let path = storage.path(&storage.piece_name(&stored.slot));
    let Some(start) = storage.store.get_range(&path, 0..HEAD_BYTES as u64).await? else {
        return if bytes.is_some() { Err(not_given(&path)) } else { Ok(None) };
    };

    Ok(secrets.open_head(&start).filter(|head| match head.deed {
        Deed::File { .. } => has_size(FILE_PIECE_BYTES),
        Deed::Words(_) => has_size(HEAD_BYTES),
    }))
}

/// The content of the first copy of a piece that opens. A file's first piece may also say when it was last changed.
async fn read_content(
    storage: &Storage,
    secrets: &Secrets,
    id: &str,
    file: &WaitingFile,
    index: u64,
) -> Result<Option<(Vec<u8>, Option<u64>)>> {
    for stored in file.pieces.get(&index).map_or(&[][..], Vec::as_slice) {
        let path = storage.path(&storage.piece_name(&stored.slot));
        let piece =
            storage.store.get(&path, FILE_PIECE_BYTES as u64).await?.ok_or_else(|| not_given(&path))?;

        if let Some((head, content)) = secrets.open_file_piece(&piece)
            && head.id == id
            && file.has_piece(&head, index)
        {
            let modified = if index == 0 { secrets.modified_time(&piece) } else { None };
            return Ok(Some((content, modified)));
        }
    }
    Ok(None)
}

/// Such a piece is not deleted: the server may only have had a bad moment.
fn not_given(path: &str) -> Failure {
    Failure::new(Code::Busy, format!("the web space lists {path}, but does not give it"), "it is tried again")
}

fn disk_failure(error: std::io::Error) -> Failure {
    match error.kind() {
        std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded => Failure::new(
            Code::DiskFull,
            "there is not enough disk space for an answer",
            "free some space; it waits on the web space",
        ),
        _ => Failure::new(
            Code::Internal,
            format!("an answer cannot be written to the disk: {error}"),
            "check the home",
        ),
    }
}
