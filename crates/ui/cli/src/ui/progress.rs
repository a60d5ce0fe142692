//! Shows the progress of long work to people: it appears after 100 ms, with speed and time left, and is wiped away at
//! the end.

use std::io::{IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::human;
use crate::api::Progress;

/// How long work has to last before its progress is shown.
const SHOW_DELAY: Duration = Duration::from_millis(100);
/// Time between two updates of the progress line.
const REDRAW_INTERVAL: Duration = Duration::from_millis(100);

/// Largest number of lines for helpers, the members who share the work, so that all of it stays on the screen.
const HELPERS_MAX: usize = 8;

/// Whether progress is on the terminal's last lines now.
static IS_SHOWN: AtomicBool = AtomicBool::new(false);

/// Wipes everything from the beginning of the line to the end of the screen.
const WIPE: &str = "\r\x1b[J";

/// The text that wipes the progress away, to be printed before another line. The progress comes back by itself.
pub fn progress_eraser() -> &'static str {
    if IS_SHOWN.load(Ordering::Relaxed) { WIPE } else { "" }
}

/// The progress line of one piece of work. It is wiped away when this is dropped.
pub struct Meter {
    started_at: Instant,
    /// When the present step began, such as indexing after a download.
    step_began_at: Instant,
    /// When the work began that the last progress counts, such as one film among many files.
    counted_from: Instant,
    /// When the line was drawn last; `None` if it is not on the screen.
    drawn_at: Option<Instant>,
    last_progress: Option<Progress>,
    /// Whether a person sees the line at all.
    is_visible: bool,
}

impl Meter {
    /// A progress line. It shows nothing unless a person sees stderr.
    pub fn new(ui: &super::Ui) -> Self {
        let is_dumb = platform::surroundings::variable("TERM").is_some_and(|term| term == "dumb");
        let is_visible = ui.has_person && !ui.json && !is_dumb && std::io::stderr().is_terminal();
        let now = Instant::now();
        Meter {
            started_at: now,
            step_began_at: now,
            counted_from: now,
            drawn_at: None,
            last_progress: None,
            is_visible,
        }
    }

    pub fn update(&mut self, progress: &Progress) {
        let is_next_file = |last: &Progress| last.unit != progress.unit || last.done > progress.done;
        if progress.unit == "bytes" && self.last_progress.as_ref().is_some_and(is_next_file) {
            self.counted_from = Instant::now();
        }
        if progress.done == 0 && !matches!(progress.unit.as_str(), "bytes" | "share") {
            self.step_began_at = Instant::now();
        }
        self.last_progress = Some(progress.clone());
        self.tick();
    }

    /// Draws the current state if enough time has passed. It is called from a timer, since the work may report rarely.
    pub fn tick(&mut self) {
        let Some(progress) = &self.last_progress else { return };
        let now = Instant::now();
        let is_too_early = now - self.started_at < SHOW_DELAY
            || self.drawn_at.is_some_and(|drawn_at| now - drawn_at < REDRAW_INTERVAL);
        if !self.is_visible || is_too_early {
            return;
        }
        self.drawn_at = Some(now);
        IS_SHOWN.store(true, Ordering::Relaxed);
        // A line as wide as the terminal could wrap, and then could not be wiped away.
        let columns = terminal::fold::terminal_width(std::io::stderr()).unwrap_or(80).saturating_sub(1);
        let began_at = if progress.unit == "bytes" { self.counted_from } else { self.step_began_at };
        write_now(&progress_lines(progress, now - began_at, columns));
    }

    /// Wipes the line away.
    pub fn clear(&mut self) {
        if self.drawn_at.take().is_some() {
            IS_SHOWN.store(false, Ordering::Relaxed);
            write_now(WIPE);
        }
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        self.clear();
    }
}

/// Writes to the terminal at once.
fn write_now(text: &str) {
    let mut err = std::io::stderr().lock();
    let _ = err.write_all(text.as_bytes()).and_then(|()| err.flush());
}

/// The progress line, and below it one for each helper.
fn progress_lines(progress: &Progress, elapsed: Duration, columns: usize) -> String {
    let mut text = format!("{WIPE}{}", progress_line(progress, elapsed, columns));
    let helpers = progress.helpers.iter().take(HELPERS_MAX);
    let helper_count = helpers.len();
    for helper in helpers {
        text.push_str(&format!("\r\n  {}", terminal::shorten(helper, columns.saturating_sub(2))));
    }
    if helper_count > 0 {
        // Moves the cursor up again, to the progress line.
        text.push_str(&format!("\r\x1b[{helper_count}A"));
    }
    text
}

/// `importing 12 of 300 images  24/s  12 s left`
fn progress_line(progress: &Progress, elapsed: Duration, columns: usize) -> String {
    let Progress { doing, done, total, unit, .. } = progress;
    // Two units are no names of things. With `nothing` there is nothing to count, and with `share` only the percentage is
    // shown.
    if unit == "nothing" {
        return terminal::shorten(doing, columns);
    }
    if unit == "share" {
        return terminal::shorten(&share_text(doing, *done, *total, elapsed), columns);
    }
    let done_per_second = *done as f64 / elapsed.as_secs_f64().max(0.001);
    let remaining = total.saturating_sub(*done);
    let (amount, speed) = if unit == "bytes" {
        (
            format!("{} of {}", human::bytes(*done), human::bytes(*total)),
            format!("{}/s", human::bytes(done_per_second as u64)),
        )
    } else {
        (format!("{done} of {total} {}", terminal::clean(unit)), format!("{done_per_second:.0}/s"))
    };
    let mut text = format!("{} {amount}", terminal::clean(doing));
    // A lower speed would show as 0.
    if done_per_second >= 0.5 {
        let seconds_left = (remaining as f64 / done_per_second).ceil() as u64;
        text.push_str(&format!("  {speed}  {} left", human::duration(seconds_left)));
    }
    terminal::shorten(&text, columns)
}

/// `filtering 12 of 40 images  31 %  2 min left`
fn share_text(doing: &str, done: u64, total: u64, elapsed: Duration) -> String {
    let share = (done as f64 / total.max(1) as f64).min(1.0);
    let mut text = format!("{}  {:.0} %", terminal::clean(doing), share * 100.0);
    // At the beginning an estimate of the time left would be a guess.
    if share > 0.01 {
        let seconds_left = elapsed.as_secs_f64() * (1.0 - share) / share;
        text.push_str(&format!("  {} left", human::duration(seconds_left.ceil() as u64)));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_says_how_far_how_fast_and_how_long() {
        let check = |done, total, unit: &str, ms, expect: &str| {
            let progress = Progress::new("importing", done, total, unit);
            assert_eq!(progress_line(&progress, Duration::from_millis(ms), 79), expect);
        };
        check(12, 300, "images", 500, "importing 12 of 300 images  24/s  12 s left");
        check(0, 300, "images", 500, "importing 0 of 300 images");
        check(5_000_000, 20_000_000, "bytes", 1000, "importing 5.0 MB of 20.0 MB  5.0 MB/s  3 s left");
        check(10, 100_000, "images", 1000, "importing 10 of 100000 images  10/s  3 h left");
        check(310, 1000, "share", 31_000, "importing  31 %  69 s left");
        check(0, 1000, "share", 9000, "importing  0 %");
        check(9, 7, "share", 9000, "importing  100 %  0 s left");
        check(7, 5, "steps", 1000, "importing 7 of 5 steps  7/s  0 s left");
        let progress = Progress::new("importing", 12, 300, "images");
        assert_eq!(progress_line(&progress, Duration::from_millis(500), 19), "importing 12 of 30…");
        let helped =
            Progress { helpers: vec!["bob  lake.jpg 40 %".into(), "carol  waits".into()], ..progress };
        let drawn = progress_lines(&helped, Duration::ZERO, 40);
        assert!(drawn.ends_with("\r\n  bob  lake.jpg 40 %\r\n  carol  waits\r\x1b[2A"), "{drawn:?}");
    }
}
