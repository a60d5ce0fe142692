//! Finds what people must know beside the counts: places that no longer count, unconfirmed recovery words, and new computers.

use node::custody::{Archives, Custody, HomePlace, Place, was_removed_from};
use vault_sync::HasVaults as _;

use super::jobs::album_flag;
use commands_core::common::holders::{device_name, gone_on_from};
use commands_core::common::safety::{SafetyCaution, SafetyCautionKind as Kind};
use commands_core::prelude::*;
use vaults_commands::words::unconfirmed_words;

/// Most cautions of one kind that a page shows. `--json` has all.
const SHOWN_OF_KIND: usize = 5;

/// All cautions, the most urgent first. It belongs in `Handle::read_snapshot`.
pub fn of(node: &Snapshot) -> Vec<SafetyCaution> {
    let mut cautions = Vec::from_iter(unconfirmed_words(node));
    for (device, since_ms) in node.announced_devices() {
        cautions.push(new_device(node, &device, since_ms));
    }

    for album in node::albums::Inventory::of(node).albums() {
        if was_removed_from(node, album) {
            let fix = format!("{} keeps the photos in an album of yours", copy_command(album));
            cautions.push(SafetyCaution {
                kind: Kind::Removed,
                name: album.name().to_owned(),
                date: None,
                fix,
            });
        }

        let custody = Custody::of(node, album);
        cautions.extend(old_album(node, album, &custody));
        cautions.extend(gone_on(node, album, &custody));

        let silent = custody.silent_places();
        cautions.extend(silent.into_iter().filter_map(|place| silent_place(node, album, place)));
    }

    // A computer or a vault that many albums have is named once.
    cautions
        .sort_by(|one, other| (one.kind, &one.name, &one.date).cmp(&(other.kind, &other.name, &other.date)));
    cautions.dedup_by(|one, other| one.kind == other.kind && one.name == other.name);
    cautions
}

fn old_album(node: &Snapshot, album: &Album, custody: &Custody<'_>) -> Option<SafetyCaution> {
    let archives = Archives::of(node, album.id());
    if archives.is_empty() {
        return None;
    }

    let mut files = album.entry_refs().map(|entry| entry.file());
    let archive = files.find_map(|file| archives.with_more_places(&file, &custody.verdict(&file)))?;
    let fix = format!(
        "\0/holders --album {} lists them; a member's copies count again once that member has followed",
        human::short_id(&archive.hex())
    );
    Some(SafetyCaution { kind: Kind::OldAlbum, name: album.name().to_owned(), date: None, fix })
}

fn gone_on(node: &Snapshot, album: &Album, custody: &Custody<'_>) -> Option<SafetyCaution> {
    let gone = gone_on_from(node, album)?;
    if album.entry_refs().all(|entry| custody.verdict(&entry.file()).is_safe()) {
        return None;
    }

    let fix = format!(
        "the copies of {} count again once you use the same album",
        human::list_names(&gone.users, 5)
    );
    Some(SafetyCaution { kind: Kind::GoneOn, name: gone.album, date: None, fix })
}

/// The command that brings all photos of an album into another one.
pub(super) fn copy_command(album: &Album) -> String {
    format!("\0/copyImage '*' --to ALBUM{}", album_flag(album.name()))
}

pub fn new_device(node: &Snapshot, device: &PublicKey, since_ms: u64) -> SafetyCaution {
    let id = human::short_id(&device.hex());
    let fix = format!(
        "if it is not yours, somebody has your recovery words or your password: \0/revokeDevice {id} revokes its access, \
         but the recovery words stay valid; only a new account replaces them"
    );

    SafetyCaution {
        kind: Kind::NewDevice,
        name: device_name(node, device),
        date: Some(rfc3339(since_ms)),
        fix,
    }
}

fn silent_place(node: &Snapshot, album: &Album, place: Place) -> Option<SafetyCaution> {
    match place {
        Place::ThisHome => None,
        Place::Home(home) => Some(silent_computer(node, &home)),
        Place::Vault(place) => {
            let vault = node.handle.vaults().of(album.id()).into_iter().find(|vault| vault.id == place.id)?;
            let sync = super::jobs::sync_command(node.handle.is_offline(), album.name());
            let fix = format!("make the vault reachable; {sync} reads it");
            let date = Some(rfc3339(place.contact.heard_ms));

            Some(SafetyCaution { kind: Kind::SilentVault, name: vault.name(), date, fix })
        }
    }
}

fn silent_computer(node: &Snapshot, home: &HomePlace) -> SafetyCaution {
    let name = format!("{} on {}", node.name_of(&home.user), device_name(node, &home.device));

    let mut fix = "it counts again when it connects".to_owned();
    if Some(home.user) == node.user() {
        fix += &format!("; if it is gone: \0/revokeDevice {}", human::short_id(&home.device.hex()));
    }
    SafetyCaution { kind: Kind::SilentComputer, name, date: Some(rfc3339(home.contact.heard_ms)), fix }
}

/// The rows of `status`, each with its label.
pub(super) fn rows(cautions: &[SafetyCaution]) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    for of_kind in cautions.chunk_by(|one, next| one.kind == next.kind) {
        for caution in of_kind.iter().take(SHOWN_OF_KIND) {
            rows.push(("warning", caution.text()));
            rows.push(("", shorten_advice(&caution.fix, 2 * REASON_COLUMNS)));
        }
        if of_kind.len() > SHOWN_OF_KIND {
            rows.push((
                "warning",
                format!("{} more like this; --json lists all", of_kind.len() - SHOWN_OF_KIND),
            ));
        }
    }
    rows
}
