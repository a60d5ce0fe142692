//! Has a running node rehearse each of its vaults once a month, one after the other.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::HasVaults as _;
use vault_format::DAY_MS;

use super::LastRehearsal;
use super::photos::Share;
use crate::{Key, Result, Vault};
use node::run::{Handle, clock_ms, rest};

/// A node looks this often whether a rehearsal is due, and not at its start.
const LOOK_PAUSE: Duration = Duration::from_secs(30);
const MONTH_MS: u64 = 30 * DAY_MS;
/// The pause after a rehearsal that could not judge the vault. Each try may cost downloads.
const RETRY_MS: u64 = DAY_MS / 4;

/// `repairs_due` and `file_count` are the vault's present numbers.
fn is_due(last: Option<&LastRehearsal>, repairs_due: u64, file_count: usize, now: u64) -> bool {
    let Some(last) = last else { return true };

    // The difference has no sign, so that a clock that was set back does not stop the rehearsals.
    let age = now.abs_diff(last.result.at);
    let has_failed = last.result.fault.is_some() || last.result.shortfall.is_some();
    let was_repaired = has_failed && repairs_due < last.repairs_due;

    // A rehearsal of a new album says little about the photos that have been imported since.
    let has_doubled = file_count > 2 * last.file_count;

    age >= MONTH_MS || was_repaired || has_doubled
}

impl Vault {
    /// Whether a rehearsal is due, and this computer has sent all that it is to send.
    async fn is_ready_for_rehearsal(&self) -> Result<bool> {
        let choices = self.choices();
        let file_count = self.state().files.len();
        let is_due =
            is_due(self.remembered_rehearsal().as_ref(), self.count_repairs_due(), file_count, clock_ms());

        let is_in_use = choices.read.is_some() && !self.is_shelved() && !self.handle.is_offline();
        Ok(is_due && is_in_use && !self.is_behind().await? && self.is_member().await?)
    }
}

pub(crate) async fn keep_rehearsing(handle: Handle) {
    let mut unjudged_at = BTreeMap::<Key, u64>::new();

    loop {
        rest::sleep_in_step(LOOK_PAUSE).await;
        unjudged_at.retain(|_, at| clock_ms().abs_diff(*at) < RETRY_MS);

        let keys: Vec<Key> = handle.vaults().all().iter().map(|vault| vault.key()).collect();
        for key in keys {
            // The user may have removed it while an earlier one was read.
            let vault = handle.vaults().of(key.0).into_iter().find(|vault| vault.id == key.1);
            let Some(vault) = vault.filter(|_| !unjudged_at.contains_key(&key)) else { continue };
            if !vault.is_ready_for_rehearsal().await.unwrap_or(false) {
                continue;
            }

            let last_pack = vault.remembered_rehearsal().and_then(|last| last.last_pack);
            let rehearsal = vault.rehearse_share(Share::Next { last_pack }, None);
            if let Err(failure) = Box::pin(rehearsal).await {
                tracing::info!("a restore from a vault is rehearsed later: {}", failure.message);
                unjudged_at.insert(key, clock_ms());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::Rehearsal;
    use super::*;

    #[test]
    fn a_rehearsal_is_due_at_first_monthly_after_a_repair_and_after_a_large_import() {
        const THEN: u64 = 1000 * DAY_MS;
        let result = Rehearsal { at: THEN, ..Rehearsal::default() };
        let passed = LastRehearsal { result, file_count: 10, repairs_due: 2, ..LastRehearsal::default() };
        let mut failed = passed.clone();
        failed.result.fault = Some("1 photo: a.jpg".to_owned());

        assert!(is_due(None, 0, 0, THEN));
        assert!(!is_due(Some(&passed), 0, 20, THEN + MONTH_MS - 1));
        assert!(is_due(Some(&passed), 2, 10, THEN + MONTH_MS));
        assert!(is_due(Some(&passed), 2, 10, THEN - MONTH_MS));
        assert!(is_due(Some(&passed), 2, 21, THEN));
        assert!(!is_due(Some(&failed), 2, 10, THEN + DAY_MS));
        assert!(is_due(Some(&failed), 1, 10, THEN + 2));
    }
}
