//! Adds up the verdicts (`node::custody`) about the photos of all albums, and puts the sum into words.

use crdt::{EntryRef, Outline};
use node::albums::Inventory;
use node::custody::further::{CopyKind, FurtherCopies, Presence};
use node::custody::{Custody, Level, Verdict, was_removed_from};
use node::images::view::Losses;
use node::loading::WholeHome;
use vault_sync::HasVaults as _;

use super::further;
use super::jobs::{album_flag, sync_command};
use commands_core::common::further_copies::{FurtherPlace, FurtherReport};
use commands_core::common::recoverable::Recoverable;
use commands_core::common::safety::{Risk, RiskKind, Safety};
use commands_core::prelude::*;

pub(crate) const ADD_VAULT: &str = "\0/addVault PLACE --all-albums";

/// What one album knows of one of its files.
struct Whereabouts {
    file: BlobHash,
    /// The top of its photo, once all albums are known.
    photo: BlobHash,
    /// The album's position in the list of those that are counted.
    album: usize,
    verdict: Verdict,
    is_lost: bool,
}

impl Whereabouts {
    fn risk(&self) -> Option<RiskKind> {
        match self.verdict.level() {
            Level::Safe => None,
            Level::OnlyHere => Some(RiskKind::OnlyHere),
            Level::OnlyInVault => Some(RiskKind::OnlyInVault),
            Level::OnlyElsewhere => Some(RiskKind::OnlyElsewhere),
            Level::Nowhere if self.is_lost => Some(RiskKind::Lost),
            Level::Nowhere => Some(RiskKind::Unlocated),
        }
    }
}

/// The counts of a [`Risk`] while they grow.
#[derive(Default)]
struct Tally {
    /// By the album's position.
    photos: BTreeMap<usize, u64>,
    in_several_homes: u64,
    in_vault_on_own_disk: u64,
}

/// Collects the verdicts for a [`Safety`]. `status` fills one in its own pass, because reading the entries is most of the work.
#[derive(Default)]
pub(crate) struct SafetyCount<'a> {
    albums: Vec<&'a Album>,
    files: Vec<Whereabouts>,
}

impl<'a> SafetyCount<'a> {
    /// The entries that follow are of this album.
    pub(crate) fn begin_album(&mut self, album: &'a Album) {
        self.albums.push(album);
    }

    pub(crate) fn add(
        &mut self,
        entry: EntryRef<'_>,
        outline: &Outline<'_>,
        verdict: &Verdict,
        losses: &Losses<'_>,
    ) {
        let has_place = verdict.exists();
        // An entry that was added without a file is no photo.
        if !has_place && outline.media.is_none() {
            return;
        }

        let is_lost = !has_place && entry.view().is_some_and(|view| losses.is_lost(&view));

        self.files.push(Whereabouts {
            file: outline.file,
            photo: outline.file,
            album: self.albums.len() - 1,
            verdict: *verdict,
            is_lost,
        });
    }

    pub(crate) fn finish(self, node: &Snapshot, _: WholeHome) -> (Safety, FurtherReport) {
        let SafetyCount { albums, mut files } = self;
        let copies = FurtherCopies::of(node);
        let mut report = look_for_lost(node, &copies, &albums, &files);

        // A file of several albums is as safe as the album that keeps it best.
        let rank = |found: &Whereabouts| (std::cmp::Reverse(found.verdict.places()), found.album);
        files.sort_unstable_by(|one, other| {
            one.file.cmp(&other.file).then_with(|| rank(one).cmp(&rank(other)))
        });
        files.dedup_by_key(|found| found.file);

        let photos = node::photos::Photos::new(node, albums.clone(), true);
        files.iter_mut().for_each(|found| found.photo = photos.top_of(found.file));

        // A photo is as safe as the least safe of its files.
        if files.iter().any(|found| found.photo != found.file) {
            let has_second_place =
                |found: &Whereabouts| copies.second_place(&found.file, &found.verdict).is_some();
            files.sort_by_cached_key(|found| {
                let is_safe = found.risk().is_none() || has_second_place(found);
                (found.photo, is_safe, found.verdict.places())
            });
            files.dedup_by_key(|found| found.photo);
        }

        let safety = add_up(node, &albums, &files, &copies, &mut report);
        (safety, report)
    }
}

/// Lists the further copies, and the lost originals that they have.
fn look_for_lost(
    node: &Snapshot,
    copies: &FurtherCopies<'_>,
    albums: &[&Album],
    files: &[Whereabouts],
) -> FurtherReport {
    let places = copies.records().map(|record| FurtherPlace::of(node, record)).collect();
    let mut report = FurtherReport { places, ..FurtherReport::default() };
    if copies.all_records().next().is_none() {
        return report;
    }

    let mut lost_by_album: BTreeMap<usize, BTreeSet<BlobHash>> = BTreeMap::new();
    for lost in files.iter().filter(|found| found.is_lost) {
        lost_by_album.entry(lost.album).or_default().insert(lost.file);
    }

    let found = Recoverable::find_thoroughly(node, lost_by_album.values().flatten().copied().collect());
    if !found.is_empty() {
        report.recoverable = found.iter().map(|recoverable| recoverable.files.len() as u64).sum();
        for (position, lost) in &lost_by_album {
            report.missing.extend(further::missing_in(albums[*position], lost, &found));
        }
    }
    report
}

fn fix_for(kind: RiskKind, node: &Snapshot, album: &Album, report: &FurtherReport) -> String {
    let in_album = album_flag(album.name());
    let sync = sync_command(node.handle.is_offline(), album.name());
    // Whoever makes backups or exports to another disk needs only to make the next one.
    let write_again = || {
        let on_other_disks = report.places.iter().filter(|place| place.is_separate);
        let mut commands = on_other_disks.filter_map(|place| Some((place, place.writing_command()?)));
        let (place, command) = commands.next()?;

        Some(if place.presence == Presence::Away {
            format!("connect the disk; then {command}")
        } else {
            command
        })
    };
    let has_vault_for_originals = || {
        let custody = Custody::of(node, album);
        let separate: Vec<_> =
            custody.vaults().filter(|vault| vault.is_separate && !vault.contact.is_silent()).collect();
        let statuses = node.handle.vaults().statuses(&node.engine, album);
        statuses
            .iter()
            .any(|(id, status)| !status.previews_only && separate.iter().any(|vault| vault.id == *id))
    };
    let is_downloading =
        || album.entry_refs().any(|entry| commands_core::common::transfers::is_pending(node, &entry.file()));

    match kind {
        RiskKind::Lost => "\0/addImage FILE".to_owned(),
        RiskKind::Unlocated => format!("\0/holders --copies 0{in_album}"),
        _ if was_removed_from(node, album) => super::cautions::copy_command(album),
        RiskKind::OnlyHere if has_vault_for_originals() => sync,
        RiskKind::OnlyHere => write_again().unwrap_or_else(|| ADD_VAULT.to_owned()),
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere if is_downloading() => sync,
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere => format!("\0/storage keep all{in_album}"),
    }
}

/// Looks at each entry of each album once, so it belongs in `Handle::read_snapshot`.
pub(crate) fn safety_of(node: &Snapshot, whole_home: WholeHome) -> (Safety, FurtherReport) {
    let mut count = SafetyCount::default();

    for album in Inventory::of(node).albums() {
        let custody = Custody::of(node, album);
        let losses = Losses::new(&node.engine, &node.known_devices, album);

        count.begin_album(album);
        for entry in album.entry_refs() {
            let outline = entry.outline();
            count.add(entry, &outline, &custody.verdict(&outline.file), &losses);
        }
    }
    count.finish(node, whole_home)
}

fn add_up(
    node: &Snapshot,
    albums: &[&Album],
    files: &[Whereabouts],
    copies: &FurtherCopies<'_>,
    report: &mut FurtherReport,
) -> Safety {
    let mut safety = Safety {
        photos: files.len() as u64,
        computers: files.iter().map(|found| found.verdict.computers).min().unwrap_or(0),
        ..Safety::default()
    };

    let mut tallies: BTreeMap<RiskKind, Tally> = BTreeMap::new();
    for found in files {
        let second_place = copies.second_place(&found.file, &found.verdict);
        safety.in_vault += u64::from(found.verdict.vaults > 0 || second_place == Some(CopyKind::Vault));
        report.in_backup += u64::from(second_place == Some(CopyKind::Backup));
        report.in_tree += u64::from(second_place == Some(CopyKind::Tree));

        let Some(kind) = found.risk().filter(|_| second_place.is_none()) else {
            safety.safe += 1;
            continue;
        };
        let tally = tallies.entry(kind).or_default();
        *tally.photos.entry(found.album).or_default() += 1;
        tally.in_several_homes += u64::from(found.verdict.homes > 1);
        tally.in_vault_on_own_disk += u64::from(found.verdict.is_in_vault_on_own_disk);
    }

    for (kind, tally) in tallies {
        let mut by_album: Vec<(&Album, u64)> =
            tally.photos.into_iter().map(|(position, photos)| (albums[position], photos)).collect();
        by_album.sort_by_key(|(album, photos)| (std::cmp::Reverse(*photos), album.name()));

        safety.risks.push(Risk {
            kind,
            photos: by_album.iter().map(|(_, photos)| photos).sum(),
            albums: by_album.iter().map(|(album, _)| album.name().to_owned()).collect(),
            in_several_homes: tally.in_several_homes,
            in_vault_on_own_disk: tally.in_vault_on_own_disk,
            fix: fix_for(kind, node, by_album[0].0, report),
        });
    }
    safety
}
