//! The files by which one link takes answers, in its folder of the storage.
//!
//! | name | written by | |
//! |---|---|---|
//! | `answers/offer` | the publisher | how to send, what is left of the allowance, and the receipts (`offer.rs`) |
//! | `answers/slots-…` | the publisher | in a bucket: the signatures for one week |
//! | `receipts` | the publisher | the receipts of offers that were withdrawn (`receipts.rs`) |
//! | `in/NUMBER` | visitors | in a bucket: a piece (`taking.rs`) |
//! | `in/FOLDER/open` | the publisher | elsewhere: the web server takes pieces only while this is there |
//! | `in/FOLDER/RANDOM` | visitors | elsewhere: a piece |

mod offer;
mod probe;
mod receipts;
mod taking;

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};
use messages::{Code, Failure};
use platform::deleting::{Permit, Reason};
use publish_format::{Keys, ROOT};
use remote::{Address, Bytes, Credentials, Options, Served, Store};
use url::Url;

use crate::anonymous::Visitor;
use crate::slots::{CONTENT_TYPE, Signer};
use crate::{Allowance, Ledger, Outcome, Recipient, Result, Stored, random_name, to_json};

/// Short, as a command may wait for it. The keeper tries again.
const RETRY_FOR: Duration = Duration::from_secs(5);
const REQUESTS_AT_ONCE: usize = 6;
const OWN_FOLDER: &str = "answers";
const PIECES_FOLDER: &str = "in";
/// By deleting this file the publisher closes a folder at once, also in a share, where it cannot delete folders.
const OPEN_MARK: &str = "open";
/// For what is no part of a complete answer, so that nobody has read "Stored" about it.
const NOTHING_STORED: Permit = Permit::because(Reason::NoOriginal);

/// The storage of a link.
#[derive(Clone)]
pub struct Setup {
    /// The web space.
    pub place: Address,
    /// The publisher's own, which may read, write and delete there.
    pub credentials: Credentials,
    /// For a bucket: a key that may only write below `in/`. Without it the slots are signed with `credentials`.
    pub signing_key: Option<Credentials>,
    /// Where browsers find the place, with a slash at its end.
    pub address: String,
    /// The link's folder in the place.
    pub folder: String,
}

impl Setup {
    /// The origin to which browsers send pieces, if that is not the page's own.
    pub fn other_origin(&self) -> Option<String> {
        let origin = self.bucket_folder()?.origin();
        (origin != Url::parse(&self.address).ok()?.origin()).then(|| origin.ascii_serialization())
    }

    /// Tries whether a bucket can safely take answers, in a folder that no link has. It leaves nothing there.
    pub fn probe_bucket(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move { Storage::open(self.clone(), &random_name())?.probe().await })
    }

    /// The same for any kind of storage. Where that has folders, they stay behind empty; each call uses the same ones.
    pub fn probe_storage(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move { Storage::open(self.clone(), &"0".repeat(32))?.probe().await })
    }

    /// The address of `in/` for signed requests. `None` if the place is no bucket.
    fn bucket_folder(&self) -> Option<Url> {
        let Address::Bucket { .. } = self.place else { return None };
        let store = Store::open(&self.place, &self.credentials, Options::default()).ok()?;
        Url::parse(&format!("{}{}/{PIECES_FOLDER}/", store.location(), self.folder)).ok()
    }

    fn signing_key(&self) -> &Credentials {
        self.signing_key.as_ref().unwrap_or(&self.credentials)
    }
}

/// A link's folder as the publisher reaches it. Names are within that folder.
struct Storage {
    setup: Setup,
    store: Store,
    /// For a bucket: the address of `in/`, and the region.
    bucket: Option<(Url, String)>,
    /// The folder that has the pieces.
    pieces: String,
}

impl Storage {
    fn open(setup: Setup, secret_folder: &str) -> Result<Self> {
        let options = Options { retry_for: RETRY_FOR, ..Options::default() };
        let store = Store::open(&setup.place, &setup.credentials, options)?;

        let (bucket, pieces) = match (&setup.place, setup.bucket_folder()) {
            (Address::Bucket { region, .. }, Some(url)) => {
                (Some((url, region.clone())), PIECES_FOLDER.to_owned())
            }
            _ => (None, format!("{PIECES_FOLDER}/{secret_folder}")),
        };
        Ok(Storage { setup, store, bucket, pieces })
    }

    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.setup.folder)
    }

    fn public_url(&self, name: &str) -> String {
        format!("{}{}", self.setup.address, self.path(name))
    }

    fn piece_name(&self, slot: &str) -> String {
        format!("{}/{slot}", self.pieces)
    }

    /// `None` if the place is no bucket.
    fn signer(&self, from: u64) -> Option<Signer> {
        let (url, region) = self.bucket.as_ref()?;
        Some(Signer::new(url, region, self.setup.signing_key(), from))
    }

    async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        let served = Served { content_type: CONTENT_TYPE, cache_control: "no-cache" };
        self.store.put_served(&self.path(name), bytes.into(), served).await
    }

    /// The names in and below a folder.
    async fn names_in(&self, folder: &str) -> Result<BTreeSet<String>> {
        let entries = self.store.list(&self.path(folder)).await?;
        let prefix = self.path("");
        Ok(entries.iter().filter_map(|entry| entry.name.strip_prefix(&prefix)).map(str::to_owned).collect())
    }

    /// The offer, the signatures, and what a probe has left. The page's script and style sheet are in the same folder, and are the
    /// only names there with an ending.
    async fn own_names(&self) -> Result<BTreeSet<String>> {
        let mut names = self.names_in(OWN_FOLDER).await?;
        names.retain(|name| !name.contains('.'));
        Ok(names)
    }

    /// For the publisher's own files.
    async fn delete(&self, names: Vec<String>) -> Result<()> {
        self.delete_with(NOTHING_STORED, names).await
    }

    async fn delete_with(&self, permit: Permit, names: Vec<String>) -> Result<()> {
        let deletions = names.into_iter().map(|name| self.delete_one(permit, name)).collect::<Vec<_>>();
        stream::iter(deletions).buffer_unordered(REQUESTS_AT_ONCE).try_collect().await
    }

    async fn delete_one(&self, permit: Permit, name: String) -> Result<()> {
        self.store.delete_with(permit, &self.path(&name)).await
    }

    async fn put_open_mark(&self) -> Result<()> {
        if self.bucket.is_some() {
            return Ok(());
        }
        self.put(&self.piece_name(OPEN_MARK), b"This folder takes answers.\n".to_vec()).await
    }

    /// The storage's clock in seconds since 1970. Signatures and the times of pieces go by it, and this computer's may be wrong.
    async fn seconds(&self, own_clock_ms: u64) -> Result<u64> {
        let url = self.bucket.as_ref().map_or_else(|| self.public_url(ROOT), |(url, _)| url.to_string());
        let answered = Visitor::new().send("HEAD", &url, &[], Bytes::new()).await;

        let date = match answered {
            Ok(response) => response.date(),
            Err(failure) if self.bucket.is_some() => return Err(failure),
            // Many routers do not let a computer reach its own public address.
            Err(_) => None,
        };
        Ok(date.unwrap_or(own_clock_ms / 1000))
    }

    /// A disk that is not mounted looks like an empty folder, to which nothing may be written.
    async fn require_root(&self) -> Result<()> {
        match self.store.get_range(&self.path(ROOT), 0..1).await? {
            Some(_) => Ok(()),
            None => {
                Err(Failure::new(Code::Unreachable, "the link's folder is not there", "is its disk mounted?"))
            }
        }
    }
}

/// One link's way back. Only one may be in use for a link at a time.
///
/// Its futures are boxed, so that they are compiled in this crate. Dropping one is as safe as a crash.
pub struct Mailbox<'a> {
    storage: Storage,
    /// The link's keys, with which visitors read the offer.
    keys: Keys,
    ledger: Ledger,
    recipient: &'a dyn Recipient,
    /// This computer's clock when the work began, in milliseconds since 1970.
    now_ms: u64,
    /// Whether the ledger differs from the stored one.
    has_changed: bool,
    /// Whether files that have failed before are tried again without a pause.
    is_thorough: bool,
    /// Whether the link ends, so that nothing can go on waiting in its storage.
    is_closing: bool,
    /// Pieces to delete as soon as the ledger is stored: those of no use, and those of words that were handed on.
    spent: Vec<Stored>,
    /// The same for the pieces of each settled file.
    settled_files: Vec<(Permit, Vec<Stored>)>,
    /// The first failure that has concerned only one answer, and so did not hold up the others.
    trouble: Option<Failure>,
}

impl<'a> Mailbox<'a> {
    /// The storage is not asked yet.
    pub fn new(
        setup: Setup,
        keys: Keys,
        ledger: Ledger,
        recipient: &'a dyn Recipient,
        now_ms: u64,
    ) -> Result<Self> {
        let storage = Storage::open(setup, &ledger.folder)?;
        Ok(Mailbox {
            storage,
            keys,
            ledger,
            recipient,
            now_ms,
            has_changed: false,
            is_thorough: false,
            is_closing: false,
            spent: Vec::new(),
            settled_files: Vec::new(),
            trouble: None,
        })
    }

    /// As it is now. It may be ahead of the stored one after a failure.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Has the next visit check and write anew all that visitors need, and try all files that have failed before.
    pub fn doubt(&mut self) {
        self.is_thorough = true;
        self.ledger.offered.renewed_at = 0;
    }

    /// Probes the storage, and offers visitors to send. `until_ms` is the link's own end.
    ///
    /// Errors: `denied` or `usage` with the setting to change, if the storage is not safe or takes no pieces.
    pub fn open(&mut self, allowance: Allowance, until_ms: Option<u64>) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            self.ledger.active_at = self.now_ms;
            self.has_changed = true;
            self.commit().await?;

            self.storage.probe().await?;
            self.ledger.offered.signed_by = self.key_digest();
            self.renew_offer(allowance, until_ms).await
        })
    }

    /// Takes in what waits, deletes what is of no more use, and keeps the offer current. If nothing has changed it costs one request.
    pub fn visit(&mut self, allowance: Allowance, until_ms: Option<u64>) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            let is_renewal_due = self.is_renewal_due(allowance, until_ms);

            // What waits was sent under the terms that visitors were told, which may have been wider.
            let told = self.ledger.offered.allowance;
            let widest = Allowance {
                bytes: told.bytes.max(allowance.bytes),
                comments: told.comments.max(allowance.comments),
            };
            let read = self.read_pieces(widest, is_renewal_due).await;

            // Narrower terms would refuse the pieces that were not read, so they count only once all are.
            let allowance = if read.is_ok() && self.trouble.is_none() { allowance } else { widest };
            let taken = match read {
                Ok(()) => self.add_complete_files().await,
                failed => failed,
            };

            // A failure to take something in must not let the signatures run out, or keep receipts back.
            let offered = async {
                if is_renewal_due {
                    self.storage.require_root().await?;
                    self.renew_offer(allowance, until_ms).await?;
                    self.check_sending().await
                } else if self.ledger.offered.is_outdated {
                    self.write_offer().await
                } else {
                    Ok(())
                }
            };
            taken.and(offered.await)?;

            // Until the new offer was there, a sender could finish a file and read "Stored". The next visit would refuse it.
            if allowance.bytes == 0 && widest.bytes > 0 {
                self.read_pieces(widest, false).await?;
                self.add_complete_files().await?;
            }
            Ok(())
        })
    }

    /// Errors: `unreachable` if the link's folder is not there. Then nothing can be said of what waits in it.
    pub fn require_folder(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.storage.require_root())
    }

    /// Stops senders, takes in or sets aside what is complete, and then deletes all. Unfinished files are lost. After a failure it
    /// can be called again.
    pub fn close(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            self.is_closing = true;
            self.withdraw_offer().await?;
            self.read_pieces(self.ledger.offered.allowance, false).await?;
            self.add_complete_files().await?;
            self.discard_with(NOTHING_STORED).await?;
            self.leave_receipts().await
        })
    }

    /// Deletes the offer and all pieces, without taking them in.
    pub fn discard_with(&mut self, permit: Permit) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            self.withdraw_offer().await?;
            let pieces = self.storage.names_in(&self.storage.pieces).await?;
            self.storage.delete_with(permit, pieces.into_iter().collect()).await
        })
    }

    async fn withdraw_offer(&mut self) -> Result<()> {
        // If the link is to take answers again before this is finished, the next visit has to put everything back.
        self.ledger.offered.renewed_at = 0;
        self.has_changed = true;
        self.commit().await?;

        let mut names = Vec::from_iter(self.storage.own_names().await?);
        if self.storage.bucket.is_none() {
            names.push(self.storage.piece_name(OPEN_MARK));
        }
        self.storage.delete(names).await
    }

    /// Notes what became of an answer. Its pieces are deleted with the next commit.
    fn settle(&mut self, id: &str, outcome: Outcome, permit: Permit) {
        if let Some(file) = self.ledger.waiting.remove(id) {
            if outcome != Outcome::Arrived {
                self.ledger.note_refusal(&file.sender, &file.name, outcome);
            }
            self.settled_files.push((permit, file.pieces.into_values().flatten().collect()));
        }
        self.ledger.settle(id, outcome);
        self.has_changed = true;
    }

    /// Stores the ledger, and only then deletes the spent pieces.
    async fn commit(&mut self) -> Result<()> {
        if self.has_changed {
            self.ledger.trim();
            self.recipient.keep_ledger(to_json(&self.ledger)).await?;
            self.has_changed = false;
        }

        let mut groups = std::mem::take(&mut self.settled_files);
        groups.push((NOTHING_STORED, std::mem::take(&mut self.spent)));

        let storage = &self.storage;
        let mut deletions = Vec::new();
        for (permit, pieces) in groups {
            deletions.extend(
                pieces.iter().map(|stored| storage.delete_one(permit, storage.piece_name(&stored.slot))),
            );
        }
        stream::iter(deletions).buffer_unordered(REQUESTS_AT_ONCE).try_collect().await
    }
}
