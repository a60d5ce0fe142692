//! Decides when a link is updated. It is pure: the caller says what time it is, and what has happened.
//!
//! The keeper of a link looks at it every [`LOOK_INTERVAL_MS`], which asks the web space nothing. A change of the album starts an
//! update at once. An update that has left something to do is tried again, after longer and longer pauses: short ones
//! while the place is only away, and long ones if it refuses. A pause that its server has asked for is kept in any case.
//!
//! Times are milliseconds since 1970 by the wall clock, so that a computer that wakes up tries again at once.

use messages::{Code, Failure};

/// The pause between two looks at a link.
pub const LOOK_INTERVAL_MS: u64 = 2_000;
/// The pause after an update that has left something to do doubles up to this.
const RETRY_PAUSE_MAX_MS: u64 = 30_000;
/// The same after a failure that waiting alone does not end, as when the place is full or denies access. Also between two probes.
const LONG_PAUSE_MAX_MS: u64 = 30 * 60_000;
/// A server that asks for a longer pause is tried after this one, since a removed photo stays out meanwhile.
const ASKED_PAUSE_MAX_MS: u64 = 60 * 60_000;

/// How long a link lasts.
#[derive(Debug, Clone, Copy, Default)]
pub struct Lifetime {
    /// The time at which it expires, if it does.
    pub until: Option<u64>,
    /// Whether its deletion was decided. That holds whatever the clock says later.
    pub is_ended: bool,
}

impl Lifetime {
    /// Whether only the link's deletion is left to do.
    pub fn is_over(self, now: u64) -> bool {
        self.is_ended || self.until.is_some_and(|until| until <= now)
    }
}

/// What a link's album says of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AlbumState {
    /// The link may show the album.
    Shared {
        /// How many ops the album has. Every change adds one.
        ops: u64,
    },
    /// The link has to go, for example because its maker has lost the right to publish.
    Withdrawn,
    /// It cannot be told now.
    Unknown,
}

/// What the keeper finds when it looks at a link.
#[derive(Debug, Clone, Copy)]
pub struct Look {
    /// How long the link lasts.
    pub lifetime: Lifetime,
    /// What its album says.
    pub album: AlbumState,
    /// Whether the last update has left nothing to do. That may have been the update of a command.
    pub is_current: bool,
}

/// What the keeper of a link does next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeeperStep {
    /// Look again after [`LOOK_INTERVAL_MS`].
    Wait,
    /// Update the link, which deletes it if it has to go. Then call [`Schedule::after_update`].
    Update,
}

/// What the keeper remembers of one link.
#[derive(Debug)]
pub struct Schedule {
    /// The state of the album when the last update began. So a change during an update starts another.
    updated_for: Option<AlbumState>,
    /// When the last update ended.
    tried_at: u64,
    pause_ms: u64,
    /// The pause that the server has asked for when the last update failed.
    asked_pause_ms: u64,
    has_last_failed: bool,
}

impl Default for Schedule {
    fn default() -> Self {
        Schedule {
            updated_for: None,
            tried_at: 0,
            pause_ms: LOOK_INTERVAL_MS,
            asked_pause_ms: 0,
            has_last_failed: false,
        }
    }
}

impl Schedule {
    /// Decides whether the link is updated now.
    pub fn next_step(&mut self, now: u64, look: Look) -> KeeperStep {
        let album = if look.lifetime.is_over(now) { AlbumState::Withdrawn } else { look.album };

        let has_work_left = match album {
            AlbumState::Unknown => return KeeperStep::Wait,
            AlbumState::Shared { .. } => !look.is_current,
            // Such a link is never done with, even if the last update saw the same: a link also looks withdrawn while the
            // command `publish` is making it.
            AlbumState::Withdrawn => true,
        };
        let has_changed = self.updated_for != Some(album);

        // The difference has no sign, so that a clock that was set back does not stop the tries.
        let waited_ms = now.abs_diff(self.tried_at);
        if has_work_left && waited_ms < self.asked_pause_ms {
            return KeeperStep::Wait;
        }

        let is_retry_due = has_work_left && waited_ms >= self.pause_ms;
        if !has_changed && !is_retry_due {
            return KeeperStep::Wait;
        }

        let was_current = look.is_current && !look.lifetime.is_over(now);
        self.pause_ms = if was_current { LOOK_INTERVAL_MS } else { LONG_PAUSE_MAX_MS.min(self.pause_ms * 2) };
        self.updated_for = Some(album);
        KeeperStep::Update
    }

    /// Records that an update has ended. Returns whether to warn the user, who hears only of the first failure in a row.
    #[must_use]
    pub fn after_update(&mut self, now: u64, failure: Option<&Failure>) -> bool {
        let is_first_failure = failure.is_some() && !self.has_last_failed;

        let is_refusal =
            failure.is_some_and(|failure| !matches!(failure.code, Code::Unreachable | Code::Busy));
        if !is_refusal {
            self.pause_ms = self.pause_ms.min(RETRY_PAUSE_MAX_MS);
        }

        let asked_pause_ms = failure.and_then(|failure| failure.retry_after_ms).unwrap_or(0);
        self.asked_pause_ms = asked_pause_ms.min(ASKED_PAUSE_MAX_MS);
        self.tried_at = now;
        self.has_last_failed = failure.is_some();
        is_first_failure
    }
}

/// Decides when a link that did not open is *probed* again: fetched as a visitor's browser would.
#[derive(Debug, Default)]
pub struct ProbeSchedule {
    /// When the link was last found not to open, and the pause from then on.
    last: Option<(u64, u64)>,
}

impl ProbeSchedule {
    /// Decides whether the link is probed now. `has_problem` is whether the last probe has failed, which may have been a command's.
    pub fn is_due(&mut self, now: u64, has_problem: bool) -> bool {
        if !has_problem {
            self.last = None;
            return false;
        }

        let (probed_at, pause_ms) = *self.last.get_or_insert((now, LOOK_INTERVAL_MS));
        let is_due = now.abs_diff(probed_at) >= pause_ms;
        if is_due {
            self.last = Some((now, LONG_PAUSE_MAX_MS.min(pause_ms * 2)));
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: u64 = 1_000_000_000_000;
    const HOUR_MS: u64 = 3_600_000;

    /// What happens to a link at some second of a story.
    #[derive(Clone, Copy)]
    enum Event {
        Album(AlbumState),
        /// From now on updates fail, as when the place is away.
        PlaceFails,
        /// From now on updates fail, and the server asks for a pause of so many seconds.
        PlaceAsksForPause(u64),
        PlaceWorks,
        /// From now on updates work, but some files of the album cannot be had.
        FilesAreMissing,
        /// From now on an update takes so many seconds.
        UpdatesTake(u64),
        /// The update of a command has failed, or was stopped.
        CommandLeavesWork,
        ExpiresAt(u64),
        UserEnds,
        ClockIsSetBack,
    }
    use Event::*;

    const CHANGE: Event = Album(AlbumState::Shared { ops: 2 });
    const OTHER_CHANGE: Event = Album(AlbumState::Shared { ops: 3 });
    const WITHDRAWAL: Event = Album(AlbumState::Withdrawn);

    fn failure(code: Code, retry_after_ms: Option<u64>) -> Failure {
        Failure { retry_after_ms, ..Failure::new(code, "it failed", "") }
    }

    /// A link that is current at the start, and all around it.
    struct World {
        look: Look,
        clock_at_start: u64,
        failure: Option<Failure>,
        are_files_missing: bool,
        update_seconds: u64,
    }

    impl World {
        fn apply(&mut self, event: Event) {
            match event {
                Album(state) => self.look.album = state,
                PlaceFails => self.failure = Some(failure(Code::Unreachable, None)),
                PlaceAsksForPause(seconds) => {
                    self.failure = Some(failure(Code::Unreachable, Some(seconds * 1000)))
                }
                PlaceWorks => self.failure = None,
                FilesAreMissing => self.are_files_missing = true,
                UpdatesTake(seconds) => self.update_seconds = seconds,
                CommandLeavesWork => self.look.is_current = false,
                ExpiresAt(second) => self.look.lifetime.until = Some(START + second * 1000),
                UserEnds => self.look.lifetime.is_ended = true,
                ClockIsSetBack => self.clock_at_start -= HOUR_MS,
            }
        }
    }

    /// Plays the keeper for 100 seconds. Returns the seconds at which updates began, and the number of warnings.
    fn play(story: &[(u64, Event)]) -> (Vec<u64>, usize) {
        let mut world = World {
            look: Look {
                lifetime: Lifetime::default(),
                album: AlbumState::Shared { ops: 1 },
                is_current: true,
            },
            clock_at_start: START,
            failure: None,
            are_files_missing: false,
            update_seconds: 0,
        };
        let mut story = story.iter().peekable();
        let mut schedule = Schedule::default();
        let mut updates = Vec::new();
        let mut warnings = 0;

        let mut second = 0;
        while second < 100 {
            while let Some((_, event)) = story.next_if(|(at, _)| *at <= second) {
                world.apply(*event);
            }

            let now = world.clock_at_start + second * 1000;
            if schedule.next_step(now, world.look) == KeeperStep::Update {
                updates.push(second);
                second += world.update_seconds;

                let ended_at = now + world.update_seconds * 1000;
                warnings += usize::from(schedule.after_update(ended_at, world.failure.as_ref()));
                world.look.is_current = world.failure.is_none() && !world.are_files_missing;

                // An update first records that a link has to go, and then deletes it.
                if world.look.lifetime.is_over(now) || world.look.album == AlbumState::Withdrawn {
                    world.look.lifetime.is_ended = true;
                    if world.failure.is_none() {
                        break;
                    }
                }
            }
            second += LOOK_INTERVAL_MS / 1000;
        }
        (updates, warnings)
    }

    #[test]
    fn each_story_has_its_updates_and_warnings() {
        type Row = (&'static str, &'static [(u64, Event)], &'static [u64], usize);
        let table: &[Row] = &[
            ("nothing happens", &[], &[0], 0),
            ("the album changes", &[(10, CHANGE)], &[0, 10], 0),
            (
                "a change during an upload",
                &[(10, UpdatesTake(20)), (10, CHANGE), (15, OTHER_CHANGE)],
                &[0, 10, 32],
                0,
            ),
            ("a place fails while nothing changes", &[(10, PlaceFails)], &[0], 0),
            ("a place is away", &[(10, PlaceFails), (10, CHANGE)], &[0, 10, 12, 16, 24, 40, 70], 1),
            (
                "a place comes back",
                &[(10, PlaceFails), (10, CHANGE), (20, PlaceWorks)],
                &[0, 10, 12, 16, 24],
                1,
            ),
            ("a server asks for pauses", &[(0, PlaceAsksForPause(40))], &[0, 40, 80], 1),
            ("a change waits for an asked pause", &[(0, PlaceAsksForPause(60)), (10, CHANGE)], &[0, 60], 1),
            ("a slow failure", &[(0, PlaceFails), (0, UpdatesTake(20))], &[0, 22, 46, 74], 1),
            (
                "a change does not wait for a retry",
                &[(0, PlaceFails), (40, CHANGE)],
                &[0, 2, 6, 14, 30, 40, 70],
                1,
            ),
            (
                "a place fails a second time",
                &[(0, PlaceFails), (4, PlaceWorks), (90, PlaceFails), (90, CHANGE)],
                &[0, 2, 6, 90, 92, 96],
                2,
            ),
            ("files cannot be had", &[(0, FilesAreMissing)], &[0, 2, 6, 14, 30, 60, 90], 0),
            ("a command leaves work", &[(10, CommandLeavesWork)], &[0, 10], 0),
            ("the album cannot be read", &[(0, Album(AlbumState::Unknown)), (50, CHANGE)], &[50], 0),
            ("the maker loses the right", &[(10, WITHDRAWAL)], &[0, 10], 0),
            ("the user ends it", &[(10, UserEnds)], &[0, 10], 0),
            ("it expires", &[(0, ExpiresAt(50))], &[0, 50], 0),
            (
                "it expires without its album",
                &[(0, Album(AlbumState::Unknown)), (0, ExpiresAt(50))],
                &[50],
                0,
            ),
            (
                "it expires while its place is away",
                &[(0, ExpiresAt(50)), (10, PlaceFails)],
                &[0, 50, 54, 62, 78],
                1,
            ),
            ("the clock is set back while all is current", &[(10, ClockIsSetBack)], &[0], 0),
            (
                "the clock is set back in a pause",
                &[(0, PlaceFails), (40, ClockIsSetBack)],
                &[0, 2, 6, 14, 30, 40, 70],
                1,
            ),
            ("the clock is set back before it expires", &[(0, ExpiresAt(50)), (40, ClockIsSetBack)], &[0], 0),
            (
                "the clock is set back after it has expired",
                &[(0, ExpiresAt(50)), (10, PlaceFails), (56, ClockIsSetBack), (60, PlaceWorks)],
                &[0, 50, 54, 56, 72],
                1,
            ),
        ];

        for (situation, story, updates, warnings) in table {
            assert_eq!(play(story), (updates.to_vec(), *warnings), "{situation}");
        }
    }

    /// The times of all looks within a day.
    fn looks_of_a_day() -> impl Iterator<Item = u64> {
        (START..START + 24 * HOUR_MS).step_by(LOOK_INTERVAL_MS as usize)
    }

    #[test]
    fn a_place_that_refuses_is_seldom_tried_and_one_that_is_away_often() {
        let behind =
            Look { lifetime: Lifetime::default(), album: AlbumState::Shared { ops: 1 }, is_current: false };
        let table = [
            (failure(Code::Unreachable, None), 2_883),
            (failure(Code::Denied, None), 56),
            (failure(Code::DiskFull, None), 56),
            (failure(Code::Unreachable, Some(ASKED_PAUSE_MAX_MS)), 24),
            (failure(Code::Unreachable, Some(u64::MAX)), 24),
        ];

        for (failure, expected_tries) in table {
            let mut schedule = Schedule::default();
            let mut tries = 0;
            for now in looks_of_a_day() {
                if schedule.next_step(now, behind) == KeeperStep::Update {
                    tries += 1;
                    let _ = schedule.after_update(now, Some(&failure));
                }
            }
            assert_eq!(tries, expected_tries, "{failure:?}");
        }
    }

    #[test]
    fn a_link_that_does_not_open_is_probed_ever_more_seldom_and_one_that_opens_never() {
        let mut schedule = ProbeSchedule::default();
        let probes: Vec<u64> = looks_of_a_day().filter(|now| schedule.is_due(*now, true)).collect();
        assert_eq!(probes[..3], [START + 2_000, START + 6_000, START + 14_000]);
        assert_eq!(probes.len(), 56);

        assert!(!looks_of_a_day().any(|now| schedule.is_due(now, false)));
    }

    #[test]
    fn a_link_that_is_withdrawn_just_after_it_was_made_is_updated_again() {
        let being_made =
            Look { lifetime: Lifetime::default(), album: AlbumState::Withdrawn, is_current: false };
        let mut schedule = Schedule::default();
        assert_eq!(schedule.next_step(START, being_made), KeeperStep::Update);
        assert!(!schedule.after_update(START, None));

        let withdrawn = Look { is_current: true, ..being_made };
        assert_eq!(schedule.next_step(START + RETRY_PAUSE_MAX_MS, withdrawn), KeeperStep::Update);
    }
}
