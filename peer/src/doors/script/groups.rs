//! Sends consecutive `/addImage NAME HASH SIZE` lines of a script to the node (the running peer) as one request.
//!
//! Such a line adds an *entry* without a file ([`AddClassic`]), and a script may have thousands of them. In a group many lines share
//! a sync of the disk. The output is the same as if the lines had gone alone: one answer for each, up to
//! the first that fails.

use cli::api::Command as _;
use cli::api::InAlbum;
use node::ids::AlbumLabel;
use tokio_util::task::AbortOnDropHandle;

use super::Script;
use crate::doors::line_meaning::{LineMeaning, LineReader, Source};
use crate::doors::oneshot::exit_code_without_answer;
use crate::doors::{CANCELLED, Invocation, report_failure};
use cli::ParsedLine;
use cli::api::{AddClassic, AddClassics, AddedImages, Failure, PartlyDone as _};
use cli::control;
use cli::ui::Ui;
use cli::{DoorTask, command_line};

/// Largest number of entries that are added with one request.
const GROUP_MAX: usize = 1024;

impl Script<'_> {
    /// Whether several entries may go to the node in one request. With `--keep-going` the lines after a failed one still run, so
    /// each line goes alone.
    pub(super) fn may_group_entries(&self) -> bool {
        let Some(host) = &self.host else { return false };

        // The first line goes alone if it has to wait for the changes of other members.
        let is_up_to_date = self.has_taken_in_changes || self.invocation.no_sync || !host.is_own();
        is_up_to_date && !self.invocation.keep_going
    }

    /// Adds the entry of the current line, and those of the lines that follow it. Returns the exit code of the last line done.
    ///
    /// A group is sent only when the one before has succeeded. While the node works on it, the answers to the one before are
    /// printed, and the next is read.
    pub(super) async fn run_groups(&mut self, first: InAlbum<AddClassic>, ui: &Ui) -> u8 {
        // `may_group_entries` has checked that there is a node.
        let Script { host: Some(host), lines, invocation, interrupt, line_number, .. } = self else {
            return 0;
        };
        let InAlbum { album, command: first } = first;
        let mut next_entry = || lines.next_as(|line| entry_for_group(invocation, line, album.as_deref(), ui));
        let mut group: Vec<_> =
            [first].into_iter().chain(std::iter::from_fn(&mut next_entry)).take(GROUP_MAX).collect();
        let mut answers = Vec::new();
        while !group.is_empty() {
            let (control, request) =
                (host.control.clone(), AddClassics { entries: group.clone() }.in_album(album.clone()));
            let reply =
                AbortOnDropHandle::new(platform::tasks::spawn(async move { control.get(request).await }));
            print(answers, ui);
            let next_group: Vec<_> = std::iter::from_fn(&mut next_entry).take(GROUP_MAX).collect();
            let reply = tokio::select! {
                biased;
                reply = reply => reply.expect("asking does not panic"),
                () = interrupt.pressed() => return CANCELLED,
                result = host.ended() => return exit_code_without_answer(result, ui),
            };
            let (added_images, failure) = match reply {
                Ok(added_images) => (added_images, None),
                // The node belongs to another process, and has done nothing: it is just ending.
                Err(failure) if control::was_ending(&failure) => {
                    group.extend(next_group);
                    return self.run_one_by_one(group, album, ui).await;
                }
                // One entry failed. The failure has the reply for those before it.
                Err(failure) => {
                    let reply = failure.reply::<AddedImages>();
                    (reply.unwrap_or_default(), Some(Failure { reply: None, ..failure }))
                }
            };
            answers = AddClassics::split_reply(&group, added_images);
            if let Some(failure) = failure {
                *line_number += answers.len();
                print(answers, ui);
                return report_failure(ui, &failure);
            }
            *line_number += group.len();
            group = next_group;
        }
        // The line after the last group has not begun.
        *line_number -= 1;
        print(answers, ui);
        0
    }

    /// Adds the entries of the current line and the next ones, each by a request of its own. Returns the exit code of the last
    /// line done.
    async fn run_one_by_one(&mut self, entries: Vec<AddClassic>, album: Option<AlbumLabel>, ui: &Ui) -> u8 {
        let first_line = self.line_number;
        for (index, entry) in entries.into_iter().enumerate() {
            self.line_number = first_line + index;
            let code = self
                .run_with_node(
                    DoorTask::Ask(entry.in_album(album.clone()).into()),
                    &ParsedLine::default(),
                    ui,
                )
                .await;
            if code != 0 {
                return code;
            }
        }
        0
    }
}

/// The entry that a line adds, if it goes into this album, and has its answer in the form of `ui`.
fn entry_for_group(invocation: &Invocation, line: &str, album: Option<&str>, ui: &Ui) -> Option<AddClassic> {
    // Other commands are not parsed ahead, because that may read a password.
    if !matches!(
        command_line::trim_invisible(line).split_whitespace().next()?,
        "/addImage" | "/add-image" | "/add"
    ) {
        return None;
    }

    // The hints that are printed next are still about the group's album.
    let scope = invocation.scope.get();
    let meaning = LineReader { invocation, ui: ui.clone(), source: Source::Script }.read_as_typed(line);
    invocation.scope.set_album(scope.album);

    let LineMeaning::Task(task, line_ui, _) = meaning.ok()? else { return None };
    let entry = task.request_in_album::<AddClassic>()?;
    (line_ui.json == ui.json && entry.album.as_deref() == album).then_some(entry.command)
}

fn print(answers: Vec<AddedImages>, ui: &Ui) {
    for answer in answers {
        // An error means that nobody reads the output, which is no failure.
        drop(ui.print_reply(&cli::api::Reply::new(answer.into_reply_for_entry())));
    }
}
