//! Counts in how many places the photos of all albums are. A photo is *safe* if its original is in two: on computers, or in vaults
//! that are not on this computer's disk. Homes on one computer are one place.

use node::computers::{Computers, Spread};
use node::view::Losses;

use super::jobs::album_flag;
use crate::prelude::*;
use crate::vaults::copies::AlbumVaults;

/// Most albums that a line names.
const ALBUMS_NAMED: usize = 3;
const ADD_VAULT: &str = "/addVault PLACE --all-albums";

/// Where the photos and films of all albums are. A file that several albums have counts once.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Safety {
    pub photos: u64,
    /// Number of those that are in two places or more.
    pub safe: u64,
    /// The least number of computers that any of them is on.
    pub computers: u32,
    /// Number of those that are in a vault away from this computer's disk.
    pub in_vault: u64,
    /// The photos that are not safe, the worst first.
    pub risks: Vec<Risk>,
}

/// The photos that are unsafe for one reason.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Risk {
    pub kind: RiskKind,
    pub photos: u64,
    /// Their albums, the one with the most first.
    pub albums: Vec<String>,
    /// Number of them that several homes on one computer have.
    pub in_several_homes: u64,
    /// Number of them that a vault on this computer's disk has.
    pub in_vault_on_own_disk: u64,
    /// The command that helps.
    pub fix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RiskKind {
    /// No computer of a member has the original.
    Lost,
    OnlyHere,
    /// No copy is known, but a computer that has not answered may have one.
    Unlocated,
    OnlyInVault,
    /// On one other computer.
    OnlyElsewhere,
}

/// What one album knows of one of its files.
struct Whereabouts {
    file: BlobHash,
    /// The album's position in the list of those that are counted.
    album: usize,
    spread: Spread,
    vaults: u32,
    /// These two are looked up only for files that are not safe.
    is_in_vault_on_own_disk: bool,
    is_lost: bool,
}

impl Whereabouts {
    fn places(&self) -> u32 {
        self.spread.computers + self.vaults
    }

    fn risk(&self) -> Option<RiskKind> {
        match self.places() {
            0 if self.is_in_vault_on_own_disk => Some(RiskKind::OnlyHere),
            0 if self.is_lost => Some(RiskKind::Lost),
            0 => Some(RiskKind::Unlocated),
            1 if self.vaults == 1 => Some(RiskKind::OnlyInVault),
            1 if self.spread.is_on_this_computer => Some(RiskKind::OnlyHere),
            // The vault on this disk is then a place of its own.
            1 if self.is_in_vault_on_own_disk => None,
            1 => Some(RiskKind::OnlyElsewhere),
            _ => None,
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

impl Safety {
    /// Looks at each entry of each album once, so it belongs in `Handle::read_snapshot`.
    pub(crate) fn of(node: &Snapshot) -> Self {
        let albums: Vec<&Album> =
            node.engine.albums().filter(|album| !node::albums::is_hidden(node, &album.id())).collect();
        let computers = Computers::new(&node.known_devices);

        let mut files = Vec::new();
        for (position, album) in albums.iter().enumerate() {
            let copies = node.engine.copies_in(album);
            let vaults = AlbumVaults::of(&node.handle, album.id());
            let losses = Losses::new(&node.engine, &node.known_devices, album);

            for entry in album.entry_refs() {
                let crdt::Outline { file, media, .. } = entry.outline();
                let mut found = Whereabouts {
                    file,
                    album: position,
                    spread: computers.spread(&copies, &file),
                    vaults: vaults.copies_of(&file),
                    is_in_vault_on_own_disk: false,
                    is_lost: false,
                };
                if found.places() == 0 {
                    // An entry that was added without a file is no photo.
                    if media.is_none() {
                        continue;
                    }
                    found.is_lost = entry.view().is_some_and(|view| losses.is_lost(&view));
                }
                found.is_in_vault_on_own_disk = found.places() < 2 && vaults.have_on_own_disk(&file);
                files.push(found);
            }
        }

        // A file of several albums is as safe as the album that keeps it best.
        files.sort_unstable_by_key(|found| (found.file, std::cmp::Reverse(found.places()), found.album));
        files.dedup_by_key(|found| found.file);
        Self::count(node, &albums, &files)
    }

    fn count(node: &Snapshot, albums: &[&Album], files: &[Whereabouts]) -> Self {
        let mut safety = Safety {
            photos: files.len() as u64,
            computers: files.iter().map(|found| found.spread.computers).min().unwrap_or(0),
            ..Safety::default()
        };

        let mut tallies: BTreeMap<RiskKind, Tally> = BTreeMap::new();
        for found in files {
            safety.in_vault += u64::from(found.vaults > 0);
            let Some(kind) = found.risk() else {
                safety.safe += 1;
                continue;
            };
            let tally = tallies.entry(kind).or_default();
            *tally.photos.entry(found.album).or_default() += 1;
            tally.in_several_homes += u64::from(found.spread.homes > 1);
            tally.in_vault_on_own_disk += u64::from(found.is_in_vault_on_own_disk);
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
                fix: fix_for(kind, node, by_album[0].0),
            });
        }
        safety
    }

    pub(crate) fn risk(&self, kind: RiskKind) -> Option<&Risk> {
        self.risks.iter().find(|risk| risk.kind == kind)
    }

    /// `41,200 photos: all on 2 computers and in a vault`, or `312 photos of camera exist only here`.
    pub(crate) fn line(&self) -> String {
        if !self.risks.is_empty() {
            return self.risks.iter().map(Risk::text).collect::<Vec<_>>().join("; ");
        }
        if self.photos == 0 {
            return "none yet".to_owned();
        }

        let places = match (self.computers, self.in_vault == self.photos) {
            (1, true) => "on 1 computer and in a vault".to_owned(),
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
        Some(shorten(&worst.fix, REASON_COLUMNS))
    }
}

fn fix_for(kind: RiskKind, node: &Snapshot, album: &Album) -> String {
    let in_album = album_flag(album.name());
    let has_vault_for_originals = || {
        let separate = AlbumVaults::of(&node.handle, album.id()).separate;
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
        RiskKind::OnlyHere if has_vault_for_originals() => format!("/sync{in_album}"),
        RiskKind::OnlyHere => ADD_VAULT.to_owned(),
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere if is_downloading() => format!("/sync{in_album}"),
        RiskKind::OnlyInVault | RiskKind::OnlyElsewhere => format!("/storage keep all{in_album}"),
    }
}

impl Risk {
    /// `312 photos of camera exist only here`
    fn text(&self) -> String {
        let photos = human::count(self.photos, "photo", "photos");
        let albums = human::list_names(&self.albums, ALBUMS_NAMED);
        let (are, exist) = if self.photos == 1 { ("is", "exists") } else { ("are", "exist") };
        let state = match self.kind {
            RiskKind::Lost => format!("{are} lost"),
            RiskKind::OnlyHere => format!("{exist} only here"),
            RiskKind::Unlocated => format!("{are} on no known computer"),
            RiskKind::OnlyInVault => format!("{exist} only in a vault"),
            RiskKind::OnlyElsewhere => format!("{exist} only on one other computer"),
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
