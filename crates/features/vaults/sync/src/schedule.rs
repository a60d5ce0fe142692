//! Decides when a vault is visited and checked. It is pure: the caller says what time it is, and what has happened.
//!
//! Requests cost money, so the vaults on one server share a budget. The few that were used last are *active*, and are asked
//! often. The others are *dormant*, and take turns. A vault with something to send never waits for its turn.

use vault_format::DAY_MS;

const MINUTE_MS: u64 = 60_000;

/// How many vaults of one storage are active.
const ACTIVE_MAX: usize = 8;
/// How often in a day all dormant vaults of one server are asked, together.
const DORMANT_VISITS_A_DAY: u64 = 700;
/// The pause between two looks into a folder. Such a look also notices a stick that was plugged in.
const FOLDER_PAUSE_MS: u64 = 2_000;
const DORMANT_FOLDER_PAUSE_MS: u64 = MINUTE_MS;
/// A server is asked after a quarter of the time for which nothing has happened, within these limits.
const SERVER_PAUSE_MIN_MS: u64 = MINUTE_MS;
const SERVER_PAUSE_MAX_MS: u64 = 30 * MINUTE_MS;
/// So often all packs are listed, and the log is read back.
const CHECK_MS: u64 = 7 * DAY_MS;
/// The pause between the checks of two dormant vaults of one storage. It lets 250 of them have their turn in a week.
const DORMANT_CHECK_PAUSE_MS: u64 = 39 * MINUTE_MS;

/// How often a vault is asked while this computer has nothing to send.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Pace {
    #[default]
    Active,
    /// It is one of `count` dormant vaults of its storage.
    Dormant { count: u64 },
}

impl Pace {
    /// The pace of the vault at `rank`, among the `count` vaults of a storage with the most recently used one first.
    pub(crate) fn of_rank(rank: usize, count: usize) -> Pace {
        if rank < ACTIVE_MAX { Pace::Active } else { Pace::Dormant { count: (count - ACTIVE_MAX) as u64 } }
    }

    /// Whether the weekly check is due. `storage_checked_at` is the last check of any vault of the same storage.
    pub(crate) fn is_check_due(self, now: u64, checked_at: Option<u64>, storage_checked_at: u64) -> bool {
        let has_turn = self == Pace::Active || now.abs_diff(storage_checked_at) >= DORMANT_CHECK_PAUSE_MS;

        has_turn && is_a_week_ago(now, checked_at)
    }
}

/// Whether something that is done weekly, and was last done at `done_at`, is due.
pub(super) fn is_a_week_ago(now: u64, done_at: Option<u64>) -> bool {
    done_at.is_none_or(|at| now.abs_diff(at) >= CHECK_MS)
}

/// How the last visit ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LastVisit {
    Worked,
    /// The vault could not be read.
    Away,
    /// It could be read, but it is full, or refuses changes.
    CannotWrite,
}

/// All that decides whether a visit is due. Times are those of the wall clock, so that a computer that wakes up looks at once.
#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    pub is_folder: bool,
    pub pace: Pace,
    /// Whether something has changed since the last visit that left nothing to do.
    pub has_work: bool,
    pub last_visit: LastVisit,
    pub tried_at: u64,
    /// When a command last ran, or the album last changed.
    pub used_at: u64,
    /// The pause that the server has asked for.
    pub asked_pause_ms: u64,
}

impl Schedule {
    pub(crate) fn is_visit_due(&self, now: u64) -> bool {
        if self.has_work && self.last_visit == LastVisit::Worked {
            return true;
        }

        let pause = self.pause_ms(now).max(self.asked_pause_ms.min(SERVER_PAUSE_MAX_MS));

        // The difference has no sign, so that a clock that was set back does not stop the visits.
        now.abs_diff(self.tried_at) >= pause
    }

    fn pause_ms(&self, now: u64) -> u64 {
        let dormant_count = match self.pace {
            Pace::Dormant { count } if !self.has_work => count,
            _ => 0,
        };

        // A full folder is treated like a server, since each try writes a whole pack.
        if self.is_folder && self.last_visit != LastVisit::CannotWrite {
            return if dormant_count > 0 { DORMANT_FOLDER_PAUSE_MS } else { FOLDER_PAUSE_MS };
        }

        let usual_pause = (now.abs_diff(self.used_at) / 4).clamp(SERVER_PAUSE_MIN_MS, SERVER_PAUSE_MAX_MS);
        usual_pause.max(dormant_count * DAY_MS / DORMANT_VISITS_A_DAY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1000 * DAY_MS;
    const IDLE_SERVER: Schedule = Schedule {
        is_folder: false,
        pace: Pace::Active,
        has_work: false,
        last_visit: LastVisit::Worked,
        tried_at: NOW,
        used_at: 0,
        asked_pause_ms: 0,
    };
    const IDLE_FOLDER: Schedule = Schedule { is_folder: true, ..IDLE_SERVER };
    const DORMANT: Pace = Pace::Dormant { count: 175 };

    #[test]
    fn each_situation_has_its_pause() {
        let away = Schedule { last_visit: LastVisit::Away, has_work: true, ..IDLE_FOLDER };
        let full = Schedule { last_visit: LastVisit::CannotWrite, used_at: NOW, ..away };
        let table = [
            ("an idle server", IDLE_SERVER, 30 * 60),
            ("a server in use", Schedule { used_at: NOW, ..IDLE_SERVER }, 60),
            ("a dormant vault", Schedule { pace: DORMANT, used_at: NOW, ..IDLE_SERVER }, 6 * 3600),
            ("a dormant vault with work", Schedule { pace: DORMANT, has_work: true, ..IDLE_SERVER }, 0),
            ("an idle folder", IDLE_FOLDER, 2),
            ("a dormant folder", Schedule { pace: DORMANT, ..IDLE_FOLDER }, 60),
            ("a stick that is away", Schedule { pace: DORMANT, ..away }, 2),
            ("a full stick", full, 60),
            ("a server that refuses", Schedule { is_folder: false, pace: DORMANT, ..away }, 30 * 60),
            ("a server that asks for a pause", Schedule { asked_pause_ms: 90_000, ..full }, 90),
            ("a server that asks for a year", Schedule { asked_pause_ms: 365 * DAY_MS, ..full }, 30 * 60),
            ("a clock that was set back", Schedule { tried_at: NOW + DAY_MS, ..IDLE_SERVER }, 0),
        ];

        for (situation, schedule, expected_seconds) in table {
            let waited = (0..=DAY_MS / 1000).find(|seconds| schedule.is_visit_due(NOW + seconds * 1000));
            assert_eq!(waited, Some(expected_seconds), "{situation}");
        }
    }

    #[test]
    fn the_visits_of_a_day_do_not_grow_with_the_number_of_albums() {
        for albums in [30, 200, 1000] {
            let mut visits = 0;
            for rank in 0..albums {
                let mut schedule =
                    Schedule { pace: Pace::of_rank(rank, albums), used_at: NOW, ..IDLE_SERVER };
                for now in (NOW..NOW + DAY_MS).step_by(MINUTE_MS as usize) {
                    if schedule.is_visit_due(now) {
                        schedule.tried_at = now;
                        visits += 1;
                    }
                }
            }

            assert!(visits <= 1300, "{visits} visits for {albums} albums");
        }
    }

    #[test]
    fn dormant_vaults_take_turns_to_be_checked() {
        let last_week = Some(NOW - CHECK_MS);

        assert!(Pace::Active.is_check_due(NOW, last_week, NOW));
        assert!(!Pace::Active.is_check_due(NOW - 1, last_week, 0));
        assert!(!DORMANT.is_check_due(NOW, None, NOW - MINUTE_MS));
        assert!(DORMANT.is_check_due(NOW, None, NOW - DORMANT_CHECK_PAUSE_MS));
    }
}
