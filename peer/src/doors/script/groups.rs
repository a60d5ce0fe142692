//! Sends consecutive `/addImage NAME HASH SIZE` lines of a script to the node (the running peer) as one request.
//!
//! Such a line adds an *entry* without a file ([`AddClassic`]), and a script may have thousands of them. For a group the node syncs
//! its disk once, instead of once for each line. The output is the same as if the lines had gone alone: one answer for each, up to
//! the first that fails.

use super::Script;
use super::line::{LineMeaning, read_line};
use crate::doors::oneshot::exit_code_without_answer;
use crate::doors::{CANCELLED, report_failure};
use commands::api::{AddClassic, AddClassics, AddedImages, Failure, Reply, Request, Result};
use commands::host::Host;
use commands::ui::Ui;
use commands::{DoorTask, command_line};

/// Largest number of entries that are added with one request.
pub const GROUP_MAX: usize = 64;

struct GroupResult {
    /// How many lines of the script were done, including one that failed.
    lines: usize,
    /// The exit code of the last of these lines.
    code: u8,
}

impl Script<'_> {
    /// Whether several entries may go to the node in one request. A node of another process may be of a version that does
    /// not know this request. With `--keep-going` the lines after a failed one still run, so each line goes alone.
    pub(super) fn may_group_entries(&self) -> bool {
        self.host.as_ref().is_some_and(Host::is_own) && !self.invocation.keep_going
    }

    /// Adds the entry of the current line, and those of the lines that follow it. Returns the exit code of the last line done.
    pub(super) async fn run_group(&mut self, first: AddClassic, ui: &Ui) -> u8 {
        let entries = self.collect_group(first, ui);
        let result = self.add_entries(entries, ui).await;
        // The first line is counted already.
        self.line_number += result.lines.saturating_sub(1);
        result.code
    }

    /// Takes the lines that fit into a group with `first`. It does not wait for lines that have not been read yet.
    fn collect_group(&mut self, first: AddClassic, ui: &Ui) -> Vec<AddClassic> {
        let mut group = vec![first];
        while let Ok(line) = self.lines.try_recv() {
            match self.entry_for_group(&line, &group[0], ui) {
                Some(entry) if group.len() < GROUP_MAX => group.push(entry),
                _ => {
                    self.line_read_ahead = Some(line);
                    break;
                }
            }
        }
        group
    }

    /// The entry that a line adds, if it can go in one request with `first`: into the same album, and with an answer in the
    /// same form.
    fn entry_for_group(&self, line: &Result<String>, first: &AddClassic, ui: &Ui) -> Option<AddClassic> {
        let line = line.as_ref().ok()?;
        // Other commands are not parsed ahead, because that may read a password.
        let command = command_line::trim_invisible(line).split_whitespace().next().unwrap_or_default();
        if !command.starts_with("/add") {
            return None;
        }
        let meaning = read_line(self.invocation, line, *ui).ok()?;
        let LineMeaning::Task(DoorTask::Ask(Request::AddClassic(entry)), line_ui) = meaning else {
            return None;
        };
        (line_ui.json == ui.json && entry.album == first.album).then_some(entry)
    }

    /// Adds the entries with one request, and prints an answer for each.
    async fn add_entries(&mut self, entries: Vec<AddClassic>, ui: &Ui) -> GroupResult {
        // `may_group_entries` has checked that there is a node.
        let Some(host) = &self.host else { return GroupResult { lines: 0, code: 0 } };
        let album = entries.first().and_then(|entry| entry.album.clone());
        let reply = host.control.get::<AddedImages>(AddClassics { album, entries: entries.clone() });
        let reply = tokio::select! {
            biased;
            reply = reply => reply,
            () = self.interrupt.pressed() => return GroupResult { lines: 1, code: CANCELLED },
            result = host.ended() => {
                return GroupResult { lines: 1, code: exit_code_without_answer(result, ui) };
            }
        };
        let (added_images, failure) = match reply {
            Ok(added_images) => (added_images, None),
            // One entry failed. The failure has the reply for those before it.
            Err(failure) => {
                let reply = Reply::from_failure(&failure).and_then(|reply| reply.try_into().ok());
                (reply.unwrap_or_default(), Some(Failure { reply: None, ..failure }))
            }
        };
        let line_replies = AddClassics::split_reply(&entries, added_images);
        let lines = line_replies.len();
        for reply in line_replies {
            // An error means that nobody reads the output, which is no failure.
            drop(ui.print_reply(&Reply::Added(reply)));
        }
        match failure {
            None => GroupResult { lines, code: 0 },
            Some(failure) => GroupResult { lines: lines + 1, code: report_failure(ui, &failure) },
        }
    }
}
