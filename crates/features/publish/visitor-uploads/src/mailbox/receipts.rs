//! Receipts outlive the offer, so that a sender who comes back to an ended link still learns what has arrived.

use std::collections::BTreeMap;

use rand::rngs::OsRng;

use super::Mailbox;
use crate::{Outcome, Result, to_json};

const RECEIPTS: &str = "receipts";
/// Those of earlier offers are kept as far as this leaves room.
const RECEIPTS_MAX: usize = 20_000;
const FILE_BYTES_MAX: u64 = 1 << 20;

impl Mailbox<'_> {
    /// Adds the receipts of this offer to those that the link's earlier offers have left.
    pub(super) async fn leave_receipts(&self) -> Result<()> {
        let mut receipts = self.ledger.receipts();
        if receipts.is_empty() {
            return Ok(());
        }

        let earlier = self.earlier_receipts().await?;
        let room = RECEIPTS_MAX.saturating_sub(receipts.len());
        for (id, outcome) in earlier.iter().take(room) {
            receipts.entry(id.as_str()).or_insert(*outcome);
        }

        let sealed = self.keys.seal(RECEIPTS.as_bytes(), &to_json(&receipts), &mut OsRng);
        self.storage.put(RECEIPTS, sealed).await
    }

    /// A damaged file counts as none, since it must not keep a link from ending.
    async fn earlier_receipts(&self) -> Result<BTreeMap<String, Outcome>> {
        let sealed = self.storage.store.get(&self.storage.path(RECEIPTS), FILE_BYTES_MAX).await?;
        let json = sealed.and_then(|sealed| self.keys.open(RECEIPTS.as_bytes(), &sealed));

        Ok(json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default())
    }
}
