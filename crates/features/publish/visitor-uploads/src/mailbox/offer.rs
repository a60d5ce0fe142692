//! The *offer* tells a link's visitors how to send, and what became of their answers. It is renewed daily, so that it always lasts for
//! 90 more days.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use messages::{Code, Failure};
use rand::rngs::OsRng;
use ring::digest;
use serde::Serialize;

use super::{Mailbox, OWN_FOLDER};
use crate::ledger::SlotSet;
use crate::piece::VERSION;
use crate::slots::{FILE_SLOTS, SET_SECONDS, WORD_SLOTS};
use crate::{Allowance, FILE_BYTES_MAX, Outcome, Result, random_name, to_json};

const OFFER: &str = "answers/offer";
const HOUR_SECONDS: u64 = 60 * 60;
const DAY_SECONDS: u64 = 24 * HOUR_SECONDS;
const RENEWAL_INTERVAL_MS: u64 = DAY_SECONDS * 1000;
/// 90 days from the last moment before the next renewal.
const OFFER_SECONDS: u64 = 91 * DAY_SECONDS;
/// Sets overlap by a day, so that no sender has to use one at its very beginning or end.
const SET_INTERVAL_SECONDS: u64 = SET_SECONDS - DAY_SECONDS;

/// docs/internals/protocol.md §27 describes the fields.
#[derive(Serialize)]
struct Offer<'a> {
    version: u8,
    key: String,
    salt: String,
    closes: u64,
    file_bytes_max: u64,
    bytes_left: u64,
    comments_left: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    folder: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    slots: Option<Slots<'a>>,
    receipts: BTreeMap<&'a str, Outcome>,
}

#[derive(Serialize)]
struct Slots<'a> {
    url: &'a str,
    files: usize,
    words: usize,
    sets: &'a [SlotSet],
}

impl Mailbox<'_> {
    pub(super) fn is_renewal_due(&self, allowance: Allowance, until_ms: Option<u64>) -> bool {
        let offered = &self.ledger.offered;
        self.now_ms.abs_diff(offered.renewed_at) >= RENEWAL_INTERVAL_MS
            || offered.allowance != allowance
            || offered.until_ms != until_ms
            || offered.signed_by != self.key_digest()
    }

    /// Empty where nothing is signed.
    pub(super) fn key_digest(&self) -> String {
        if self.storage.bucket.is_none() {
            return String::new();
        }
        HEXLOWER.encode(digest::digest(&digest::SHA256, &to_json(self.storage.setup.signing_key())).as_ref())
    }

    pub(super) async fn renew_offer(&mut self, allowance: Allowance, until_ms: Option<u64>) -> Result<()> {
        // Another key may have more rights than the one that was probed.
        let key_digest = self.key_digest();
        if self.ledger.offered.signed_by != key_digest {
            self.storage.probe().await?;
            self.ledger.offered.sets.clear();
            self.ledger.offered.signed_by = key_digest;
        }

        let now = self.storage.seconds(self.now_ms).await?;
        let life = until_ms.map_or(OFFER_SECONDS, |until| until.saturating_sub(self.now_ms).div_ceil(1000));
        let closes = now + life.min(OFFER_SECONDS);

        let mut unused = self.storage.own_names().await?;
        let mut sets = self.ledger.offered.sets.clone();
        sets.retain(|set| set.from + SET_SECONDS > now);

        // Sets must follow each other without a gap, from now on.
        let has_lost_one = sets.iter().any(|set| !unused.contains(&set.file));
        if has_lost_one || sets.first().is_some_and(|first| first.from > now) {
            sets.clear();
        }
        while sets.last().is_none_or(|last| last.from + SET_SECONDS < closes + HOUR_SECONDS) {
            let from =
                sets.last().map_or(now.saturating_sub(HOUR_SECONDS), |last| last.from + SET_INTERVAL_SECONDS);
            let Some(set) = self.write_set(from).await? else { break };
            sets.push(set);
        }
        self.storage.put_open_mark().await?;

        unused.retain(|name| name != OFFER && sets.iter().all(|set| set.file != *name));
        let offered = &mut self.ledger.offered;
        offered.allowance = allowance;
        offered.until_ms = until_ms;
        offered.closes = closes;
        offered.sets = sets;
        offered.renewed_at = self.now_ms;
        offered.is_outdated = true;

        self.write_offer().await?;
        self.storage.delete(unused.into_iter().collect()).await
    }

    /// Finds out whether visitors can still send. After a failure the renewal stays due, so each visit asks again until they can.
    pub(super) async fn check_sending(&mut self) -> Result<()> {
        let result = self.storage.send_test_piece().await;

        if result.is_err() {
            self.ledger.offered.renewed_at = 0;
            self.has_changed = true;
            self.commit().await?;
        }
        result
    }

    /// `None` if the storage is no bucket.
    async fn write_set(&self, from: u64) -> Result<Option<SlotSet>> {
        let Some(signer) = self.storage.signer(from) else { return Ok(None) };
        let set = SlotSet {
            file: format!("{OWN_FOLDER}/slots-{}", random_name()),
            from,
            query: signer.query.clone(),
        };

        let signatures = tokio::task::spawn_blocking(move || signer.sign_all()).await;
        let signatures = signatures.map_err(|error| Failure::new(Code::Internal, error.to_string(), ""))?;
        let sealed = self.keys.seal(set.file.as_bytes(), &signatures, &mut OsRng);
        self.storage.put(&set.file, sealed).await?;
        Ok(Some(set))
    }

    pub(super) async fn write_offer(&mut self) -> Result<()> {
        let ledger = &self.ledger;
        let Some(lock) = ledger.secrets.lock() else {
            return Err(Failure::new(Code::Damaged, "the key for answers is damaged", "publish again"));
        };

        let allowance = ledger.offered.allowance;
        let bytes_left =
            allowance.bytes.saturating_sub(ledger.counts.bytes + ledger.over_limit().sum::<u64>());
        let slots = self.storage.bucket.as_ref().map(|(url, _)| Slots {
            url: url.as_str(),
            files: FILE_SLOTS,
            words: WORD_SLOTS,
            sets: &ledger.offered.sets,
        });
        let offer = Offer {
            version: VERSION,
            key: HEXLOWER.encode(&lock.key),
            salt: HEXLOWER.encode(&lock.salt),
            closes: ledger.offered.closes,
            file_bytes_max: bytes_left.min(FILE_BYTES_MAX),
            bytes_left,
            comments_left: allowance.comments.saturating_sub(ledger.counts.comments),
            folder: slots.is_none().then_some(self.storage.pieces.as_str()),
            slots,
            receipts: ledger.receipts(),
        };
        let sealed = self.keys.seal(OFFER.as_bytes(), &to_json(&offer), &mut OsRng);
        self.storage.put(OFFER, sealed).await?;

        self.ledger.offered.is_outdated = false;
        self.has_changed = true;
        self.commit().await
    }
}
