//! How each vault of an album stands, for `/vaults`, `/status`, `/sync` and `/holders`. Nothing here asks the storage.

use std::sync::Arc;

use crdt::Album;
use crdt::id::{BlobHash, VaultId};
use engine::Engine;
use messages::Failure;
use serde::{Deserialize, Serialize};
use vault_format::{Survey, Unreadable};

use crate::visiting::State;
use crate::{Vault, Vaults, shared_vaults};
use node::custody::{Contact, VaultPlace};
use node::run::{Snapshot, rfc3339};
use remote::Place;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum VaultState {
    /// This machine has nothing to send or fetch.
    Ok,
    Sending,
    Fetching,
    /// The user has come by a link, and no curator has let them in yet.
    Waiting,
    /// It was not read since the start.
    Unread,
    Failed,
    /// The album has it, but this machine needs `/addVault` first.
    #[default]
    Unused,
}

/// Files are originals and previews, also those of the trash.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VaultStatus {
    pub name: String,
    /// The name of its album, in a list that has the vaults of several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<String>,
    /// The place that takes all albums, if the vault is a folder in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub library: Option<String>,
    /// Whether the album tells all members where it is, and gives them its secret.
    #[serde(default)]
    pub shared: bool,
    /// `folder`, `s3` or `webdav`.
    pub kind: String,
    pub place: Option<String>,
    pub state: VaultState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Failure>,
    pub previews_only: bool,
    pub trusted: bool,
    /// The room that it takes.
    pub bytes: u64,
    pub files: u64,
    pub lacking_files: u64,
    pub lacking_bytes: u64,
    /// As much of that as is up to this machine.
    pub to_send_bytes: u64,
    pub to_fetch_files: u64,
    /// Log files that are incomplete, or not for this machine.
    pub unreadable: u64,
    /// Those of them that are whole, but were not written for this machine. The account's password may open them.
    #[serde(default)]
    pub closed: u64,
    /// The originals whose only pack is damaged or missing and which are not on this machine, and the first few names.
    #[serde(default)]
    pub lost_files: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_names: Vec<String>,
    /// Purged files that it still has.
    pub purges_pending: u64,
    /// Since the start.
    pub requests: u64,
    pub read: Option<String>,
    pub checked: Option<String>,
    pub readers: Vec<VaultReader>,
    /// Number of missing or damaged files of the vault that `--check` has found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damaged: Option<u64>,
    /// Number of those that `--tidy` has deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tidied: Option<u64>,
}

/// What another machine has last said in the vault. It may have read more in the hour after that.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VaultReader {
    pub user: String,
    pub device: String,
    pub read: String,
    pub up_to_date: bool,
    /// Whether it knew the album's present credentials.
    pub has_credentials: bool,
}

impl Vaults {
    /// All vaults of an album, by name.
    pub fn statuses(&self, engine: &Engine, album: &Album) -> Vec<(VaultId, VaultStatus)> {
        let mut all: Vec<_> =
            self.of(album.id()).iter().map(|it| (it.id, it.status(engine, album))).collect();
        for (id, fact) in shared_vaults(album) {
            if all.iter().all(|(used, _)| *used != id) {
                let address = Place::stated(&fact.address, &[]).map(|place| place.address);
                let status = VaultStatus {
                    name: crdt::name::clean_for_display(&fact.name),
                    kind: address.as_ref().map_or("folder", |it| it.kind()).to_owned(),
                    place: address.map(|it| it.to_string()),
                    previews_only: fact.previews_only,
                    shared: true,
                    ..VaultStatus::default()
                };
                all.push((id, status));
            }
        }
        // Two curators may have chosen one name.
        let names: Vec<String> = all.iter().map(|(_, it)| it.name.clone()).collect();
        for (id, status) in &mut all {
            if status.name.is_empty() || names.iter().filter(|name| **name == status.name).count() > 1 {
                status.name += &format!("~{}", &id.hex()[..6]);
            }
        }
        all.sort_by(|one, other| one.1.name.cmp(&other.1.name));
        all
    }
}

impl State {
    fn closed_count(&self) -> u64 {
        self.catalog.unreadable().filter(|(_, why)| *why == Unreadable::Closed).count() as u64
    }
}

impl Vault {
    pub fn holds(&self, blob: &BlobHash) -> bool {
        let state = self.state();
        !state.progress.is_gone && state.arrived.holds(*blob)
    }

    /// What it has, and what kind of place it is; `None` if it is gone, or if its log cannot be believed.
    /// `is_removed` says that the user was removed from the album.
    pub(crate) fn as_place(
        &self,
        node: &Snapshot,
        album: &Album,
        disk: u8,
        is_removed: bool,
        now: u64,
    ) -> Option<(Arc<Survey>, VaultPlace)> {
        // A stick in a drawer has the photos in its former vault, until it is plugged in again. One that others may use does not
        // count, since whoever has stayed behind obeys the purges of the old album there.
        let is_unmade = self.state().catalog.files().is_empty();
        if is_unmade && !shared_vaults(album).contains_key(&self.id) {
            let is_private = |former: &Arc<Vault>| {
                let archive = node.engine.album(&former.album);
                archive.is_some_and(|archive| !shared_vaults(archive).contains_key(&former.id))
                    && former.users().len() <= 1
            };
            let mut former_vaults = self.former_vaults();
            former_vaults.retain(is_private);

            let places =
                former_vaults.iter().filter_map(|former| former.as_place(node, album, disk, is_removed, now));
            if !is_removed
                && let Some((survey, place)) = places.max_by_key(|(survey, _)| survey.packs().count())
            {
                return Some((survey, VaultPlace { id: self.id, ..place }));
            }
        }

        if self.is_disproved_by_rehearsal() {
            return None;
        }

        // These two take the lock of all vaults, which must not be waited for while this one's is held.
        let read_earlier = self.choices().read;
        let is_separate = self.is_separate_copy();

        let state = self.state();
        if state.progress.is_gone {
            return None;
        }

        // The members can lock a removed user out of the album's vault, but not out of the user's own.
        let is_cut_off =
            is_removed && state.settings.library.is_none() && shared_vaults(album).contains_key(&self.id);
        let heard_ms = state.progress.read_at.or(read_earlier).unwrap_or(now);
        let place = VaultPlace {
            id: self.id,
            disk,
            is_separate,
            is_folder: state.settings.place.is_folder(),
            is_trusted: state.settings.is_trusted,
            is_within_reach: !state.progress.is_away,
            contact: Contact { heard_ms, silence_ms: now.saturating_sub(heard_ms), is_cut_off },
        };
        Some((state.arrived.clone(), place))
    }

    /// About how much room it takes once it has all of the album.
    pub async fn bytes_when_complete(&self) -> crate::Result<u64> {
        self.load().await?;
        Ok(self.state().files.iter().fold(0, |sum, file| sum.saturating_add(file.size)))
    }

    /// Whether this node has read all of its log, and the last try has worked.
    pub fn is_read_in_full(&self) -> bool {
        let state = self.state();
        let has_unreadable_files = state.catalog.unreadable().count() > 0;

        state.progress.read_at.is_some() && !state.progress.is_away && !has_unreadable_files
    }

    /// Whether it was read in full, and the album has every op of it.
    pub(crate) fn has_given_all_ops(&self, album: &crdt::Album) -> bool {
        if !self.is_read_in_full() {
            return false;
        }

        let catalog = &self.state().catalog;
        catalog.present().next().is_some() && catalog.unread(album).is_empty()
    }

    /// How many of its log files are whole, but were not written for this machine.
    pub fn closed_count(&self) -> u64 {
        self.state().closed_count()
    }

    /// The album's originals that it may have, and this machine has not.
    pub fn originals_not_here(&self, engine: &Engine) -> Vec<BlobHash> {
        let state = self.state();
        let absent = state.files.iter().filter(|file| !file.is_preview && !engine.is_here(&file.blob));
        absent.map(|file| file.blob).filter(|blob| state.survey.may_have(*blob)).collect()
    }

    /// The originals of the album and of its trash that it does not have.
    pub fn lacking_originals(&self) -> Vec<BlobHash> {
        let lacking = self.state().lacking.clone();
        lacking.iter().filter(|file| !file.is_preview).map(|file| file.blob).collect()
    }

    fn status(&self, engine: &Engine, album: &Album) -> VaultStatus {
        let sources = self.sources();
        let (choices, guard) = (self.choices(), self.state());
        let State { settings, catalog, survey, files, lacking, progress, .. } = &*guard;
        let me = engine.me().map(|me| &me.author.certificate);
        let faults = &progress.faults;
        let wanted = engine.wanted_blobs(self.album);
        let may_come = |blob: &&BlobHash| {
            let may_give = |pack: &vault_format::Name| {
                faults.allows(pack, blob) || (survey.is_sound(pack) && !faults.is_damaged_in(pack, blob))
            };
            survey.locate(**blob, &may_give).is_some()
        };
        let to_fetch_files = wanted.iter().filter(may_come).count() as u64;

        // The error of one pack is shown once the others have come.
        let can_come_now =
            |blob: &BlobHash| survey.locate(*blob, &|pack| faults.allows(pack, blob)).is_some();
        let pack_failure = progress.pack_failure.clone().filter(|_| !wanted.iter().any(can_come_now));
        let error = guard.error(&choices.record).or(pack_failure);

        let (lost_files, lost_names) = guard.lost_names(engine);
        let has_unsent = || {
            let is_due = |file: &vault_format::AlbumFile| {
                me.is_some_and(|me| survey.is_due(file, me.device, node::run::clock_ms()))
            };
            survey.lacks_ops(album)
                || guard.op_count != album.op_count()
                || lacking.iter().any(|file| {
                    let can_be_read = if engine.is_here(&file.blob) {
                        !progress.unsendable.contains(&file.blob)
                    } else {
                        sources.have(file.blob)
                    };
                    can_be_read && is_due(file)
                })
        };

        // A computer that was told that it is out writes nothing, so nothing is on its way.
        let may_write =
            me.is_some_and(|me| vault_format::is_member(album, me)) && !engine.is_excluded_from(self.album);
        let state = match me {
            _ if settings.is_offered() => VaultState::Ok,
            _ if error.is_some() => VaultState::Failed,
            _ if progress.read_at.is_none() => VaultState::Unread,
            _ if may_write && has_unsent() => VaultState::Sending,
            _ if to_fetch_files > 0 => VaultState::Fetching,
            Some(me) if guard.awaited_link(album, &me.user()).is_some() => VaultState::Waiting,
            _ => VaultState::Ok,
        };
        let (heads, last_fact) = (album.heads_root(), album.vaults().last().map(|it| it.id.header));
        let readers = survey.visits.values().filter(|visit| Some(&visit.by) != me).map(|visit| VaultReader {
            user: album.name_of(&visit.by.user()).unwrap_or_default(),
            device: visit.by.device.hex(),
            read: rfc3339(visit.at),
            up_to_date: visit.heads == heads,
            has_credentials: visit.settings == last_fact,
        });
        let packs = survey.packs().filter(|pack| survey.is_sound(&pack.name)).map(|pack| pack.file_bytes());
        let purged = vault_format::purged_blobs(album, &album.purges());
        VaultStatus {
            name: settings.name.clone(),
            album: None,
            library: settings.library.as_ref().map(|library| library.place.address.to_string()),
            shared: shared_vaults(album).contains_key(&self.id),
            kind: settings.place.address.kind().to_owned(),
            place: Some(settings.place.address.to_string()),
            state,
            error,
            previews_only: settings.previews_only,
            trusted: settings.is_trusted,
            bytes: catalog.present().map(|file| file.bytes).chain(packs).sum(),
            files: (files.len() - lacking.len()) as u64,
            lacking_files: lacking.len() as u64,
            lacking_bytes: lacking.iter().fold(0, |sum, file| sum.saturating_add(file.size)),
            to_send_bytes: progress.to_send_bytes,
            to_fetch_files,
            unreadable: catalog.unreadable().count() as u64,
            closed: guard.closed_count(),
            lost_files,
            lost_names,
            purges_pending: purged.into_iter().filter(|blob| survey.may_have(*blob)).count() as u64,
            requests: progress.store.as_ref().map_or(0, remote::Store::requests),
            read: progress.read_at.or(choices.read).map(rfc3339),
            checked: choices.checked.map(rfc3339),
            readers: readers.collect(),
            damaged: None,
            tidied: None,
        }
    }
}
