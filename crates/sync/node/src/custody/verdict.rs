//! The rule: what follows from the places of a file. [`judge`] reads no clock, disk or node, and allocates nothing.

use crdt::id::{PublicKey, UserId, VaultId};

use crate::health::jobs::DAY_MS;

/// A place that has been silent for this many days no longer counts.
pub const SILENT_DAYS: u64 = 180;

/// A place that is known to have a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    ThisHome,
    Home(HomePlace),
    Vault(VaultPlace),
}

/// Another home: a device of this user or of another member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HomePlace {
    pub device: PublicKey,
    pub user: UserId,
    pub location: Location,
    pub is_online: bool,
    pub contact: Contact,
}

/// On which computer another home is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Location {
    /// It shares its files with this home, by hard links.
    Household,
    ThisComputer,
    /// Homes on one computer have the same number, which is below 128.
    OtherComputer(u8),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VaultPlace {
    pub id: VaultId,
    /// Vaults on one disk have the same number, which is below 128.
    pub disk: u8,
    /// Whether it is on a server, or on another disk than this home.
    pub is_separate: bool,
    pub is_folder: bool,
    pub is_trusted: bool,
    /// Whether it could be read at the last try.
    pub is_within_reach: bool,
    pub contact: Contact,
}

/// Whether the user can still expect a file back from a place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Contact {
    /// When it was last heard, in milliseconds since 1970, and how long ago that is.
    pub heard_ms: u64,
    pub silence_ms: u64,
    /// The user was removed from its album, it was a home of the household and is one no more, or it uses an earlier or later album.
    pub is_cut_off: bool,
}

impl Contact {
    pub fn is_silent(&self) -> bool {
        self.silence_ms >= SILENT_DAYS * DAY_MS
    }

    pub fn counts(&self) -> bool {
        !self.is_cut_off && !self.is_silent()
    }
}

impl Place {
    /// The other home, if this is one.
    pub fn holder(&self) -> Option<&HomePlace> {
        if let Place::Home(home) = self { Some(home) } else { None }
    }

    pub fn vault(&self) -> Option<&VaultPlace> {
        if let Place::Vault(vault) = self { Some(vault) } else { None }
    }

    pub fn vault_id(&self) -> Option<VaultId> {
        self.vault().map(|vault| vault.id)
    }
}

/// The places of a file that count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Verdict {
    pub is_in_this_home: bool,
    /// Number of homes that have it, this one included.
    pub homes: u32,
    /// The same, with this home and the others of its household as one.
    pub households: u32,
    /// Number of computers on which those homes are, and whether this computer is one of them.
    pub computers: u32,
    pub is_on_this_computer: bool,
    /// Number of vaults that have it and would outlast this computer's disk. Those on one disk count once.
    pub vaults: u32,
    pub is_in_vault_on_own_disk: bool,
}

/// How safe a file is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// It is in two places that are not lost together.
    Safe,
    OnlyHere,
    OnlyInVault,
    /// It is on one other computer.
    OnlyElsewhere,
    /// No place that counts is known to have it. [`super::Losses`] tells whether it is lost.
    Nowhere,
}

/// Decides how safe a file is that has these places. To ask what a command would leave, pass the places that would stay.
pub fn judge(places: impl IntoIterator<Item = Place>) -> Verdict {
    let mut verdict = Verdict::default();
    let mut is_in_household = false;
    // One bit for each computer's number, and for each disk's.
    let mut other_computers = 0_u128;
    let mut other_disks = 0_u128;

    for place in places {
        let location = match place {
            Place::ThisHome => {
                verdict.is_in_this_home = true;
                Location::Household
            }
            Place::Home(home) if home.contact.counts() => home.location,
            Place::Vault(vault) if vault.contact.counts() => {
                other_disks |= u128::from(vault.is_separate) << vault.disk;
                verdict.is_in_vault_on_own_disk |= !vault.is_separate;
                continue;
            }
            Place::Home(_) | Place::Vault(_) => continue,
        };

        verdict.homes += 1;
        verdict.households += u32::from(!matches!(location, Location::Household));
        match location {
            Location::Household => is_in_household = true,
            Location::ThisComputer => verdict.is_on_this_computer = true,
            Location::OtherComputer(number) => other_computers |= 1 << number,
        }
    }

    verdict.vaults = other_disks.count_ones();
    verdict.households += u32::from(is_in_household);
    verdict.is_on_this_computer |= is_in_household;
    verdict.computers = other_computers.count_ones() + u32::from(verdict.is_on_this_computer);
    verdict
}

impl Verdict {
    /// Number of places that are not lost together. All homes and vaults on this computer's disk are one.
    pub fn places(&self) -> u32 {
        self.computers + self.vaults + u32::from(self.is_in_vault_on_own_disk && !self.is_on_this_computer)
    }

    pub fn level(&self) -> Level {
        match self.places() {
            0 => Level::Nowhere,
            1 if self.vaults == 1 => Level::OnlyInVault,
            1 if self.is_beyond_this_computer() => Level::OnlyElsewhere,
            1 => Level::OnlyHere,
            _ => Level::Safe,
        }
    }

    pub fn is_safe(&self) -> bool {
        self.level() == Level::Safe
    }

    /// Whether any place that counts has the file.
    pub fn exists(&self) -> bool {
        self.places() > 0
    }

    /// Whether the file would outlast this computer.
    pub fn is_beyond_this_computer(&self) -> bool {
        self.vaults > 0 || self.computers > u32::from(self.is_on_this_computer)
    }
}

#[cfg(test)]
mod tests {
    use super::Location::{Household, OtherComputer, ThisComputer};
    use super::*;

    const HERE: Place = Place::ThisHome;
    const FRESH: Contact = Contact { heard_ms: 0, silence_ms: 0, is_cut_off: false };
    const NEARLY_SILENT: Contact = Contact { silence_ms: 180 * DAY_MS - 1, ..FRESH };
    const SILENT: Contact = Contact { silence_ms: 180 * DAY_MS, ..FRESH };
    const CUT_OFF: Contact = Contact { is_cut_off: true, ..FRESH };

    fn home(location: Location, contact: Contact) -> Place {
        let device = PublicKey([1; 32]);
        Place::Home(HomePlace {
            device,
            user: crdt::keys::user_id(&device),
            location,
            is_online: false,
            contact,
        })
    }

    fn vault(is_separate: bool, contact: Contact) -> Place {
        let id = VaultId([1; 16]);
        Place::Vault(VaultPlace {
            id,
            disk: 0,
            is_separate,
            is_folder: true,
            is_trusted: true,
            is_within_reach: true,
            contact,
        })
    }

    #[test]
    fn only_places_that_are_not_lost_together_make_a_file_safe() {
        let laptop = home(OtherComputer(0), FRESH);
        let stick = vault(true, FRESH);
        let own_disk = vault(false, FRESH);
        let table = [
            (vec![], Level::Nowhere),
            (vec![HERE, laptop], Level::Safe),
            (vec![HERE, stick], Level::Safe),
            (vec![HERE, home(Household, FRESH), home(ThisComputer, FRESH), own_disk], Level::OnlyHere),
            (vec![own_disk, own_disk], Level::OnlyHere),
            (vec![own_disk, laptop], Level::Safe),
            (vec![own_disk, stick], Level::Safe),
            (vec![stick], Level::OnlyInVault),
            (vec![stick, stick], Level::OnlyInVault),
            (vec![stick, Place::Vault(VaultPlace { disk: 1, ..*stick.vault().unwrap() })], Level::Safe),
            (vec![laptop, laptop], Level::OnlyElsewhere),
            (vec![laptop, home(OtherComputer(127), FRESH)], Level::Safe),
            (vec![HERE, home(OtherComputer(0), NEARLY_SILENT)], Level::Safe),
            (vec![HERE, vault(true, NEARLY_SILENT)], Level::Safe),
            (vec![HERE, home(OtherComputer(0), SILENT), vault(true, SILENT)], Level::OnlyHere),
            (vec![home(OtherComputer(0), CUT_OFF), vault(true, CUT_OFF)], Level::Nowhere),
        ];

        for (places, expected) in table {
            assert_eq!(judge(places.iter().copied()).level(), expected, "{places:?}");
        }
    }
}
