//! Remembers how a vault has fared, across restarts. Most people run one command at a time, so a day of failure spans many runs.

use std::collections::BTreeSet;

use crate::HasVaults as _;
use crdt::id::VaultId;
use engine::Engine;
use messages::{Code, Failure};
use serde::{Deserialize, Serialize};
use vault_format::{Marker, Unreadable};

use crate::Vault;
use crate::visiting::State;
use node::common::blocking;
use node::custody::further::Presence;
use node::run::clock_ms;

/// For so long an incomplete log file may be an upload that is still going on.
const ARRIVAL_MS: u64 = 10 * 60_000;
/// How long it may take to find out on which disks the vaults of an album are.
const DISK_WAIT: std::time::Duration = std::time::Duration::from_secs(10);
/// A share that does not answer within this time is away.
pub(super) const GONE_WAIT: std::time::Duration = std::time::Duration::from_secs(1);
/// How many of the lost originals are named.
const LOST_NAMED: usize = 20;
/// How many of the awaited originals a message names.
const AWAITED_NAMED: usize = 5;

/// How a vault is doing. Times are in ms since 1970.
#[derive(Debug, Clone, PartialEq)]
pub struct VaultHealth {
    pub name: String,
    /// The last visit that left nothing to send.
    pub last_success: Option<u64>,
    pub failing_since: Option<u64>,
    /// `unreachable` if the storage is only away, `not_found` if its server or its disk no longer has it, and `damaged` for a damaged log or marker.
    pub error: Option<Failure>,
    /// The files that it lacks. Unsent changes count as one if it lacks nothing else.
    pub lacking_files: u64,
    pub lacking_since: Option<u64>,
    /// The originals whose only pack is damaged or missing, and which are not on this computer.
    pub lost_files: u64,
    /// The first few of them.
    pub lost_names: Vec<String>,
}

/// The stored part of it.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    last_success: Option<u64>,
    failing_since: Option<u64>,
    error: Option<Failure>,
    lacking_since: Option<u64>,
    /// Since when some log file has had no whole copy.
    incomplete_since: Option<u64>,
    /// Whether it was on another disk than the home when it was last seen.
    is_separate: bool,
    /// The album's other vaults that were on its disk then.
    on_same_disk: BTreeSet<VaultId>,
    /// Where that disk was mounted.
    disk: Option<String>,
    /// Whether it was missing at the last look, although its server or its disk was there.
    pub is_gone: bool,
}

impl Record {
    pub(crate) fn has_error(&self) -> bool {
        self.error.is_some()
    }

    /// Whether a visit has left nothing to send since the vault was made, or was found empty.
    pub(crate) fn has_succeeded(&self) -> bool {
        self.last_success.is_some()
    }

    /// Call this when the vault was found empty.
    pub(crate) fn forget_success(&mut self) {
        self.last_success = None;
    }

    /// Has the log files that are incomplete now called damaged at once, as a person has asked for a check.
    pub(crate) fn stop_waiting_for_arrival(&mut self) {
        self.incomplete_since = Some(0);
    }

    /// Whether the difference is worth a write. An idle computer must not write at each visit.
    fn differs_from(&self, old: &Record) -> bool {
        let essence = |record: &Record| Record {
            last_success: record.last_success.map(|_| 0),
            failing_since: None,
            error: None,
            ..record.clone()
        };
        let code = |record: &Record| record.error.as_ref().map(|error| error.code);
        essence(self) != essence(old) || code(self) != code(old)
    }
}

impl State {
    /// The paths of the log files of which no copy is whole, and which this computer has never read.
    pub(super) fn damaged_log_paths(&self) -> Vec<String> {
        let unreadable = self.catalog.unreadable();
        let damaged = unreadable
            .filter(|(name, why)| *why == Unreadable::Incomplete && !self.catalog.files().contains_key(name));

        damaged
            .filter_map(|(name, _)| self.progress.log_listing.paths_to_try(&name, None).into_iter().next())
            .collect()
    }

    /// What is wrong with the vault now, if anything.
    pub(super) fn error(&self, record: &Record) -> Option<Failure> {
        let progress = &self.progress;
        if let Some(failure) = progress.failure.as_ref().or(progress.fetch_failure.as_ref()) {
            return Some(failure.clone());
        }

        if self.catalog.unreadable().any(|(_, why)| why == Unreadable::Newer) {
            return Some(crate::opening::newer_format());
        }

        let has_waited =
            record.incomplete_since.is_some_and(|since| clock_ms().abs_diff(since) >= ARRIVAL_MS);
        let damaged_paths = if has_waited { self.damaged_log_paths() } else { Vec::new() };
        damaged_log_failure(&damaged_paths)
    }

    /// The failure if it is a folder that is gone from its disk.
    pub(super) fn gone_failure(&self) -> Option<Failure> {
        let place = &self.settings.place;
        if !self.progress.is_gone || !place.is_folder() {
            return None;
        }

        let (top, flag) = match &self.settings.library {
            Some(library) => (&library.place.address, " --all-albums"),
            None => (&place.address, ""),
        };
        if self.progress.is_library_left {
            let message = format!("the album's folder is missing in the vault at {top}");
            return Some(Failure::new(
                Code::Unreachable,
                message,
                "it is filled again once the disk can be written to",
            ));
        }

        let message = format!("there is no vault at {top} any more, although its disk was plugged in");
        Some(Failure::new(Code::Unreachable, message, format!("\0/addVault PLACE{flag} fills it again")))
    }

    /// The failure if originals that are not on this computer are only in packs that are missing or too short.
    fn awaited_failure(&self, engine: &Engine) -> Option<Failure> {
        let absent = self.awaited.iter().filter(|(blob, _)| !engine.is_here(blob));
        let mut names: Vec<String> = absent.map(|(_, name)| name.clone()).collect();
        if names.is_empty() {
            return None;
        }
        names.sort();

        let count = terminal::human::count(names.len() as u64, "original is", "originals are");
        Some(Failure::new(
            Code::Damaged,
            format!(
                "{count} missing or incomplete there: {}",
                terminal::human::list_names(&names, AWAITED_NAMED)
            ),
            "if a sync program is still bringing the folder, let it finish; if not, you need another copy",
        ))
    }

    pub(super) fn lacking_count(&self) -> u64 {
        (self.lacking.len() as u64).max(u64::from(self.lacks_ops))
    }

    /// The names of the originals that the vault has lost, and that this computer cannot send again.
    pub(super) fn lost_names(&self, engine: &Engine) -> (u64, Vec<String>) {
        let lost = self.lost.iter().filter(|(blob, _)| !engine.is_here(blob));
        let names = lost.clone().take(LOST_NAMED).map(|(_, name)| name.clone());

        (lost.count() as u64, names.collect())
    }
}

fn damaged_log_failure(paths: &[String]) -> Option<Failure> {
    let first_path = paths.first()?;
    let count = terminal::human::count(paths.len() as u64, "file", "files");

    Some(Failure::new(
        Code::Damaged,
        format!("{count} of the vault's log cannot be read, so photos may be missing"),
        format!(
            "type \0/vaults --check on a computer that has used the vault before; if there is none, move {first_path} and \
             its copy out of the vault"
        ),
    ))
}

impl Vault {
    /// How it is doing. This is cheap, and asks no storage.
    pub fn health(&self, engine: &Engine) -> VaultHealth {
        let record = self.record();
        let failed_rehearsal = self.failed_rehearsal();
        let state = self.state();

        // Until this run has tried the vault, what the last run found still holds.
        let error = if state.progress.has_tried { state.error(&record) } else { record.error.clone() };

        // A vault that was emptied is not merely away, and waiting does not bring it back.
        let error = match state.gone_failure().or(error) {
            Some(error) if state.progress.is_gone => Some(Failure { code: Code::NotFound, ..error }),
            other => other,
        };

        let overdue_since =
            record.lacking_since.map(|since| since.saturating_add(crate::standstill::WAIT_MS));
        let overdue_since = overdue_since.filter(|since| *since <= clock_ms());
        let error = error.or_else(|| state.removal_failure()).or_else(|| {
            overdue_since?;
            state.unsent_originals_failure(engine, engine.album(&self.album)?)
        });
        let failing_since = record.failing_since.or(overdue_since);

        // Damage that a rehearsal has found is still there while the storage is away.
        let has_other_trouble = error.as_ref().is_some_and(|error| error.code != Code::Unreachable);
        let (error, failing_since) = match failed_rehearsal {
            Some((failed_at, failure)) if !has_other_trouble => (Some(failure), Some(failed_at)),
            _ => (error, failing_since),
        };

        // The same goes for packs that have not arrived.
        let error = match error {
            Some(error) if error.code != Code::Unreachable => Some(error),
            other => state.awaited_failure(engine).or(other),
        };

        let lacking_files = state.lacking_count();
        let (lost_files, lost_names) = state.lost_names(engine);

        VaultHealth {
            name: state.settings.name.clone(),
            last_success: record.last_success,
            failing_since: error.as_ref().map(|_| failing_since.unwrap_or_else(clock_ms)),
            error,
            lacking_files,
            lacking_since: (lacking_files > 0).then(|| record.lacking_since.unwrap_or_else(clock_ms)),
            lost_files,
            lost_names,
        }
    }

    /// Whether it was on a server or on another disk than the home when it was last seen. This asks no storage.
    pub(crate) fn is_separate_copy(&self) -> bool {
        !self.place().is_folder() || self.record().is_separate
    }

    /// Whether the two are on one server, or one has seen the other on its own disk. This asks no storage.
    pub(crate) fn shares_disk_with(&self, other: &Vault) -> bool {
        if let Some(server) = self.place().address.server_key() {
            return other.place().address.server_key() == Some(server);
        }

        self.record().on_same_disk.contains(&other.id) || other.record().on_same_disk.contains(&self.id)
    }

    pub(super) fn folder(&self) -> Option<std::path::PathBuf> {
        match self.place().address {
            remote::Address::Folder(folder) => Some(folder),
            _ => None,
        }
    }

    /// Whether it is a folder whose disk is there without it. Two looks at the disk tell that, so it needs no visit.
    pub(super) async fn is_gone_from_its_disk(&self) -> bool {
        let disk = self.record().disk;
        let Some(folder) = self.folder().filter(|_| disk.is_some()) else { return false };

        let look = move || {
            let lacks_marker = matches!(folder.join(Marker::PATH).try_exists(), Ok(false));
            let has_log =
                || std::fs::read_dir(folder.join("log")).is_ok_and(|mut files| files.next().is_some());

            lacks_marker
                && !has_log()
                && Presence::of_missing_copy(&folder, disk.as_deref()) == Presence::Gone
        };
        let is_gone = tokio::time::timeout(GONE_WAIT, blocking(look)).await.unwrap_or(false);

        let is_library_left = is_gone && Box::pin(self.is_library_there()).await;
        self.state().progress.is_library_left = is_library_left;
        is_gone
    }

    /// Whether it belongs to a library whose marker can be read now.
    pub(super) async fn is_library_there(&self) -> bool {
        let Some(library) = self.library() else { return false };
        library.is_there().await
    }

    /// Disks are compared only while both are there, since sticks that take turns in one port get the same number.
    async fn find_vaults_on_same_disk(&self) -> BTreeSet<VaultId> {
        let Some(own_folder) = self.folder() else { return BTreeSet::new() };

        let others = self.handle.vaults().of(self.album).into_iter().filter(|other| other.id != self.id);
        let others: Vec<_> = others.filter_map(|other| Some((other.id, other.folder()?))).collect();
        let compare = move || {
            let own_disk = platform::disk::disk_number(&own_folder);
            let same = others
                .into_iter()
                .filter(|(_, folder)| own_disk.is_some() && platform::disk::disk_number(folder) == own_disk);
            same.map(|(id, _)| id).collect::<BTreeSet<_>>()
        };

        // Another vault may be on a share that hangs, which must not stop this one.
        tokio::time::timeout(DISK_WAIT, blocking(compare)).await.unwrap_or_default()
    }

    /// The failure that names the log files of which no copy is whole, if there are any.
    pub fn damaged_log(&self) -> Option<Failure> {
        damaged_log_failure(&self.state().damaged_log_paths())
    }

    /// Brings the record up to date after a visit. `has_sent_all` says that the visit has left nothing to send.
    pub(super) async fn record_visit(&self, has_sent_all: bool) {
        if self.is_offered() {
            return;
        }

        let now = clock_ms();
        let old = self.record();
        let mut new = old.clone();

        // A folder that is away would be taken for one on the home's disk.
        let may_look_at_disk = {
            let progress = &mut self.state().progress;
            !progress.is_away && !std::mem::replace(&mut progress.knows_disk, true)
        };
        if may_look_at_disk {
            new.is_separate = self.is_on_own_disk().await == Ok(false);
            let folder = self.folder();
            let disk = blocking(move || platform::disk::mount_point(&folder?)).await;
            new.disk = disk.map(|disk| disk.display().to_string());
            new.on_same_disk = self.find_vaults_on_same_disk().await;
        }

        {
            let state = self.state();
            new.is_gone = state.progress.is_gone;
            if !state.progress.is_away {
                let has_incomplete = !state.damaged_log_paths().is_empty();
                new.incomplete_since = has_incomplete.then(|| old.incomplete_since.unwrap_or(now));
            }

            // A visit that only reads cannot show that writing works again.
            if state.progress.has_tried {
                new.error = state.error(&new);
            }
            new.failing_since = new.error.as_ref().map(|_| old.failing_since.unwrap_or(now));
            new.lacking_since = (state.lacking_count() > 0).then(|| old.lacking_since.unwrap_or(now));
        }
        if has_sent_all && new.error.is_none() {
            new.last_success = Some(now);
        }

        if new.differs_from(&old) {
            self.remember(|choices| choices.record = new).await;
        } else {
            self.handle.vaults().change_in_memory(self.key(), |choices| choices.record = new);
        }
    }
}
