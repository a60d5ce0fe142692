//! Decides the steps of an update that has files to send. It is pure: the caller says what time it is, and what has happened.
//!
//! An upload may take hours. Meanwhile it has to notice that its link has ended, to follow the album, and to show visitors what
//! it has. The caller begins with [`UploadStep::Work`], and tells [`Upload::next_step`] what came of each step.

use messages::{Code, Failure};

use crate::Result;

/// How often an upload checks that its link still stands. [`UploadStep::Work`] should take no longer.
pub const CHECK_INTERVAL_MS: u64 = 500;
/// How often a long upload shows what it has, and so how long a removal waits for it.
const SHOW_INTERVAL_MS: u64 = 20_000;

/// What an upload does next.
#[derive(Debug, Clone, PartialEq)]
pub enum UploadStep {
    /// Start jobs, and wait a moment for one to end. A job makes and sends the files of one item.
    Work,
    /// Ask whether the link may still show its album.
    CheckLink,
    /// The album has changed: read again what is wanted of it, and which jobs that takes.
    ReadAlbum,
    /// Show visitors what was sent so far.
    Show,
    /// The upload is over.
    End(Result<Ending>),
}

/// What came of a step.
#[derive(Debug, Clone)]
pub enum UploadEvent {
    /// After [`UploadStep::Work`].
    Worked {
        /// How many jobs are running or waiting.
        jobs_left: u64,
        /// The failure of the job that has just ended.
        failure: Option<Failure>,
        /// Whether the user has stopped the command.
        is_stopped: bool,
    },
    /// After [`UploadStep::CheckLink`].
    LinkStands {
        /// How many ops the album has now.
        ops: u64,
    },
    /// After [`UploadStep::ReadAlbum`].
    AlbumRead {
        /// How many ops the album had when it was read.
        ops: u64,
        /// How many jobs are running or waiting now.
        jobs_left: u64,
    },
    /// After [`UploadStep::CheckLink`] or [`UploadStep::ReadAlbum`], if the link has to go.
    LinkIsOver,
    /// After [`UploadStep::Show`].
    Shown,
}

/// How an upload has ended, if it has not failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// All that can be had now was sent and shown.
    Done,
    /// The user has stopped it. What was sent until then is shown, unless the album has changed meanwhile.
    Stopped,
    /// The link has to be deleted.
    LinkIsOver,
}

/// What one upload remembers. Times are milliseconds since 1970.
#[derive(Debug)]
pub struct Upload {
    /// How many ops the album had when it was last read.
    ops: u64,
    jobs_left: u64,
    is_stopped: bool,
    /// The last failure of a job.
    failure: Option<Failure>,
    checked_at: u64,
    shown_at: u64,
}

impl Upload {
    /// An upload of an album that was read when it had `ops` ops.
    pub fn new(now: u64, ops: u64) -> Self {
        Upload { ops, jobs_left: 0, is_stopped: false, failure: None, checked_at: now, shown_at: now }
    }

    /// Decides what follows. Nothing is shown unless the link was checked just before.
    pub fn next_step(&mut self, now: u64, event: UploadEvent) -> UploadStep {
        match event {
            UploadEvent::Worked { jobs_left, failure, is_stopped } => {
                self.jobs_left = jobs_left;
                self.is_stopped = is_stopped;
                if failure.is_some() {
                    self.failure = failure;
                }

                // Differences have no sign, so that a clock that was set back delays nothing.
                let is_check_due = now.abs_diff(self.checked_at) >= CHECK_INTERVAL_MS;
                if !is_check_due && !self.is_show_due(now) {
                    return UploadStep::Work;
                }
                self.checked_at = now;
                UploadStep::CheckLink
            }
            UploadEvent::LinkStands { ops } if ops == self.ops => self.show_or_work(now),
            // The album has changed, so what was read of it must not be shown: it may have a photo that was removed. Reading a
            // large album again takes a while, for which a user who wants to stop should not wait.
            UploadEvent::LinkStands { .. } if self.is_stopped => self.end(Ending::Stopped),
            UploadEvent::LinkStands { .. } if self.is_show_due(now) => UploadStep::ReadAlbum,
            UploadEvent::LinkStands { .. } => UploadStep::Work,
            UploadEvent::AlbumRead { ops, jobs_left } => {
                self.ops = ops;
                self.jobs_left = jobs_left;
                self.show_or_work(now)
            }
            UploadEvent::LinkIsOver => UploadStep::End(Ok(Ending::LinkIsOver)),
            UploadEvent::Shown => {
                self.shown_at = now;
                if !self.has_to_end() {
                    return UploadStep::Work;
                }
                self.end(if self.jobs_left == 0 { Ending::Done } else { Ending::Stopped })
            }
        }
    }

    fn show_or_work(&self, now: u64) -> UploadStep {
        if self.is_show_due(now) { UploadStep::Show } else { UploadStep::Work }
    }

    fn is_show_due(&self, now: u64) -> bool {
        self.has_to_end() || now.abs_diff(self.shown_at) > SHOW_INTERVAL_MS
    }

    fn has_to_end(&self) -> bool {
        // A file that the server refuses, as for its size, must not keep the others back.
        let has_failed = self.failure.as_ref().is_some_and(|failure| failure.code != Code::Usage);

        self.jobs_left == 0 || self.is_stopped || has_failed
    }

    fn end(&mut self, ending: Ending) -> UploadStep {
        match self.failure.take() {
            Some(failure) => UploadStep::End(Err(failure)),
            None => UploadStep::End(Ok(ending)),
        }
    }
}

#[cfg(test)]
mod tests {
    use UploadEvent::{AlbumRead, LinkIsOver, LinkStands, Shown, Worked};
    use UploadStep::{CheckLink, End, ReadAlbum, Show, Work};

    use super::*;

    const START: u64 = 1_000_000_000_000;
    const UNCHANGED: UploadEvent = LinkStands { ops: 1 };
    const CHANGED: UploadEvent = LinkStands { ops: 2 };
    const STOPPED: UploadEvent = Worked { jobs_left: 5, failure: None, is_stopped: true };
    const DONE: UploadStep = End(Ok(Ending::Done));

    /// Milliseconds since the start, what has happened, and the step that has to follow.
    type Story = Vec<(i64, UploadEvent, UploadStep)>;

    fn left(jobs_left: u64) -> UploadEvent {
        Worked { jobs_left, failure: None, is_stopped: false }
    }

    fn failure(code: Code) -> Failure {
        Failure::new(code, "the web space says no", "")
    }

    fn failed(code: Code) -> UploadEvent {
        Worked { jobs_left: 5, failure: Some(failure(code)), is_stopped: false }
    }

    /// The upload ends at once, but still shows what it has. So a removal gets out, if the place lets it.
    fn ends_with(code: Code) -> Story {
        vec![
            (100, failed(code), CheckLink),
            (100, CHANGED, ReadAlbum),
            (100, AlbumRead { ops: 2, jobs_left: 4 }, Show),
            (100, Shown, End(Err(failure(code)))),
        ]
    }

    #[test]
    fn each_story_has_its_steps() {
        let table: Vec<(&str, Story)> = vec![
            (
                "a short upload",
                vec![
                    (100, left(1), Work),
                    (200, left(0), CheckLink),
                    (200, UNCHANGED, Show),
                    (300, Shown, DONE),
                ],
            ),
            (
                "a long upload is checked often, and shown now and then",
                vec![
                    (499, left(9), Work),
                    (500, left(9), CheckLink),
                    (500, UNCHANGED, Work),
                    (999, left(8), Work),
                    (20_000, left(7), CheckLink),
                    (20_000, UNCHANGED, Work),
                    (20_001, left(6), CheckLink),
                    (20_001, UNCHANGED, Show),
                    (25_000, Shown, Work),
                    (45_000, left(5), CheckLink),
                    (45_000, UNCHANGED, Work),
                ],
            ),
            (
                "a change during an upload is read before the next show, and once",
                vec![
                    (500, left(9), CheckLink),
                    (500, CHANGED, Work),
                    (21_000, left(5), CheckLink),
                    (21_000, CHANGED, ReadAlbum),
                    (22_000, AlbumRead { ops: 2, jobs_left: 4 }, Show),
                    (22_000, Shown, Work),
                    (23_000, left(0), CheckLink),
                    (23_000, CHANGED, Show),
                    (23_000, Shown, DONE),
                ],
            ),
            (
                "a photo that is added at the end is sent too",
                vec![
                    (100, left(0), CheckLink),
                    (100, CHANGED, ReadAlbum),
                    (100, AlbumRead { ops: 2, jobs_left: 1 }, Work),
                ],
            ),
            ("the place is away", ends_with(Code::Unreachable)),
            ("the place is full", ends_with(Code::DiskFull)),
            ("the place denies access", ends_with(Code::Denied)),
            (
                "a refused file keeps no other back, and is reported at the end",
                vec![
                    (100, failed(Code::Usage), Work),
                    (200, left(0), CheckLink),
                    (200, UNCHANGED, Show),
                    (200, Shown, End(Err(failure(Code::Usage)))),
                ],
            ),
            (
                "the user stops it",
                vec![
                    (100, STOPPED, CheckLink),
                    (100, UNCHANGED, Show),
                    (100, Shown, End(Ok(Ending::Stopped))),
                ],
            ),
            (
                "the user stops it after a change, which may be a removal",
                vec![(100, STOPPED, CheckLink), (100, CHANGED, End(Ok(Ending::Stopped)))],
            ),
            (
                "the link expires or is ended",
                vec![(500, left(9), CheckLink), (500, LinkIsOver, End(Ok(Ending::LinkIsOver)))],
            ),
            (
                "an ended link is deleted even after a failure",
                vec![
                    (100, failed(Code::DiskFull), CheckLink),
                    (100, LinkIsOver, End(Ok(Ending::LinkIsOver))),
                ],
            ),
            (
                "the clock is set back",
                vec![
                    (-3_600_000, left(9), CheckLink),
                    (-3_600_000, UNCHANGED, Show),
                    (-3_600_000, Shown, Work),
                    (-3_599_900, left(8), Work),
                ],
            ),
        ];

        for (situation, story) in table {
            let mut upload = Upload::new(START, 1);

            for (number, (at, event, expected)) in story.into_iter().enumerate() {
                let step = upload.next_step(START.saturating_add_signed(at), event);
                assert_eq!(step, expected, "{situation}, step {number}");
            }
        }
    }
}
