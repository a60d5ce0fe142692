//! Adds up the verdicts (`node::custody`) about the photos of all albums, and puts the sum into words.

use crdt::{EntryRef, Outline};
use node::albums::Inventory;
use node::custody::further::{CopyKind, FurtherCopies, Presence};
use node::custody::{Custody, Level, Verdict, was_removed_from};
use node::loading::WholeHome;
use node::view::Losses;

use super::further;
use super::jobs::{album_flag, sync_command};
use crate::common::absent_albums::AbsentAlbum;
use crate::common::further_copies::{FurtherPlace, FurtherReport};
use crate::common::recoverable::Recoverable;
use crate::common::safety::{Risk, RiskKind, Safety, SafetyCaution, SafetyCautionKind};
use crate::prelude::*;

/// Most albums that a line names.
const ALBUMS_NAMED: usize = 3;
const ADD_VAULT: &str = "/addVault PLACE --all-albums";

/// What one album knows of one of its files.
struct Whereabouts {
    file: BlobHash,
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
        let safety = Safety::count(node, &albums, &files, &copies, &mut report);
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

impl Safety {
    /// Looks at each entry of each album once, so it belongs in `Handle::read_snapshot`.
    pub(crate) fn of(node: &Snapshot, whole_home: WholeHome) -> (Self, FurtherReport) {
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

    fn count(
        node: &Snapshot,
        albums: &[&Album],
        files: &[Whereabouts],
        copies: &FurtherCopies<'_>,
        report: &mut FurtherReport,
    ) -> Self {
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

    pub(crate) fn risk(&self, kind: RiskKind) -> Option<&Risk> {
        self.risks.iter().find(|risk| risk.kind == kind)
    }

    /// `41,200 photos: all on 2 computers and in a vault`, or `312 photos of camera exist only here`. It calls the photos
    /// safe only if no album of the user's may be missing.
    pub(crate) fn line(
        &self,
        cautions: &[SafetyCaution],
        missing_albums: &[AbsentAlbum],
        further: &FurtherReport,
    ) -> String {
        if !self.risks.is_empty() {
            return self.risks.iter().map(|risk| risk.text(cautions, further)).collect::<Vec<_>>().join("; ");
        }
        if !missing_albums.is_empty() {
            let photos = human::count(self.photos, "photo", "photos");
            let is_certain = missing_albums.iter().any(|absent| absent.album.is_some());
            let verb = if is_certain { "are" } else { "may be" };
            return format!("{photos} counted, but albums {verb} missing here");
        }
        if self.photos == 0 {
            return "none yet".to_owned();
        }

        let places = match (self.computers, self.in_vault == self.photos) {
            (1, true) => "on 1 computer and in a vault".to_owned(),
            (1, _) if further.in_backup == self.photos => "on 1 computer and in a backup".to_owned(),
            (1, _) if further.in_tree == self.photos => "on 1 computer and in an export".to_owned(),
            (0 | 1, _) if further.in_backup + further.in_tree > 0 => "in 2 places".to_owned(),
            (0 | 1, _) => "in 2 places, on computers or in vaults".to_owned(),
            (computers, true) => format!("on {computers} computers and in a vault"),
            (computers, false) => format!("on {computers} computers"),
        };
        let all = if self.photos == 1 { "" } else { "all " };
        format!("{}: {all}{places}", human::count(self.photos, "photo", "photos"))
    }

    /// The command for the worst risk. It leaves out lost photos, since `status` names them with advice of their own.
    pub(crate) fn fix(&self) -> Option<String> {
        let worst = self.risks.iter().find(|risk| risk.kind != RiskKind::Lost)?;
        Some(shorten(&worst.fix, 2 * REASON_COLUMNS))
    }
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
        let statuses = node.handle.vaults.statuses(&node.engine, album);
        statuses
            .iter()
            .any(|(id, status)| !status.previews_only && separate.iter().any(|vault| vault.id == *id))
    };
    let is_downloading =
        || album.entry_refs().any(|entry| crate::common::transfers::is_pending(node, &entry.file()));

    match kind {
        RiskKind::Lost => "/addImage FILE".to_owned(),
        RiskKind::Unlocated => format!("/holders --copies 0{in_album}"),
        _ if was_removed_from(node, album) => super::cautions::copy_command(album),
        RiskKind::OnlyHere if has_vault_for_originals() => sync,
        RiskKind::OnlyHere => write_again().unwrap_or_else(|| ADD_VAULT.to_owned()),
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere if is_downloading() => sync,
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere => format!("/storage keep all{in_album}"),
    }
}

impl Risk {
    /// Whether members who use an earlier or a later album instead may have some of these photos.
    fn may_have_more_copies(&self, cautions: &[SafetyCaution]) -> bool {
        cautions.iter().any(|caution| {
            matches!(caution.kind, SafetyCautionKind::GoneOn | SafetyCautionKind::OldAlbum)
                && self.albums.contains(&caution.name)
        })
    }

    /// `312 photos of camera exist only here`
    pub(crate) fn text(&self, cautions: &[SafetyCaution], further: &FurtherReport) -> String {
        let photos = human::count(self.photos, "photo", "photos");
        let albums = human::list_names(&self.albums, ALBUMS_NAMED);
        let (are, exist, have) =
            if self.photos == 1 { ("is", "exists", "has") } else { ("are", "exist", "have") };
        let only = |place: &str| {
            if self.may_have_more_copies(cautions) {
                format!("{have} only one copy that counts, {place}")
            } else {
                format!("{exist} only {place}")
            }
        };
        let state = match self.kind {
            RiskKind::Lost if further.has_unsure_place() => {
                format!("{are} on no computer; look for a copy on your other disks")
            }
            RiskKind::Lost if further.recoverable >= self.photos => {
                format!("{are} on no computer, but a copy is known")
            }
            RiskKind::Lost if further.recoverable > 0 => {
                format!(
                    "{are} on no computer; a copy is known of {}",
                    human::group_digits(further.recoverable)
                )
            }
            RiskKind::Lost => format!("{are} lost"),
            RiskKind::OnlyHere => only("here"),
            RiskKind::Unlocated => format!("{have} no known copy that counts"),
            RiskKind::OnlyInVault => only("in a vault"),
            RiskKind::OnlyElsewhere => only("on one other computer"),
        };

        let mut text = format!("{photos} of {albums} {state}");
        if self.in_several_homes > 0 {
            text += " (homes on one computer count as one)";
        }
        if self.in_vault_on_own_disk > 0 {
            let count = human::group_digits(self.in_vault_on_own_disk);
            text += &format!(
                " (a vault on the same disk has {count}: that helps only if a sync program copies it away)"
            );
        }
        text
    }
}
