//! `chat --remove`: an author takes chat lines back.
//!
//! This is the same removal by which a member's oldest lines are pruned, so older programs hide the line too. The signed op that
//! brought the line cannot be deleted, since later ops build on it. It stays on every member's disk, and the reply says so.

use engine::{OWNERS_QUIT_LINE, QUIT_LINE};

use commands_core::prelude::*;

/// Most columns of a removed line that the reply repeats.
const QUOTED_COLUMNS: usize = 40;

/// Which of the user's own lines are meant.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OwnLines {
    /// The newest `count` of those that contain a text, in any letter case.
    Newest { containing: String, count: usize },
    /// The newest one with this very text; if `at` is given, with that time as `chat` reports it.
    Exactly { text: String, at: Option<String> },
}

impl OwnLines {
    fn includes(&self, line: &crdt::ChatLine) -> bool {
        match self {
            Self::Newest { containing, .. } => line.text.to_lowercase().contains(&containing.to_lowercase()),
            Self::Exactly { text, at } => {
                line.text == *text && at.as_ref().is_none_or(|at| *at == rfc3339(line.at))
            }
        }
    }

    fn count(&self) -> usize {
        match self {
            Self::Newest { count, .. } => *count,
            Self::Exactly { .. } => 1,
        }
    }
}

impl OwnLines {
    /// Removes these lines from the chat of the album that `label` means.
    pub(super) async fn remove(self, node: &Handle, label: Option<AlbumLabel>) -> Result<DoneMessage> {
        let (done, edit) = node.with(move |node| self.write_removal(node, label.as_deref())).await??;
        stored_command(edit).await?;
        reply_done(done)
    }

    /// Returns the sentence of the reply, and the edit to wait for.
    fn write_removal(self, node: &mut Node, label: Option<&str>) -> Result<(String, Option<PlannedWrite>)> {
        let album = node.album(label)?;
        rights::require_role(node, album, Role::Viewer)?;

        // A quit line is a part of the protocol, and nothing that the person has said.
        let is_own = |line: &crdt::ChatLine| {
            Some(line.user) == node.user() && line.text != QUIT_LINE && line.text != OWNERS_QUIT_LINE
        };
        let newest_first = album.chat().rev().filter(|line| is_own(line) && self.includes(line));
        let lines: Vec<crdt::ChatLine> = newest_first.take(self.count()).collect();

        let (what, it_stays) = match lines.as_slice() {
            [] => {
                let message = format!("the chat of {} has no such line of yours", album.name());
                return Err(Failure::new(Code::NotFound, message, "\0/chat shows who said what"));
            }
            [line] => (format!("\"{}\"", shorten(&line.text, QUOTED_COLUMNS)), "it stays"),
            several => (format!("{} lines", several.len()), "they stay"),
        };
        let done = format!(
            "removed {what} from the chat of {}; {it_stays} in the album's history on the members' disks",
            shorten(album.name(), QUOTED_COLUMNS)
        );

        let album_id = album.id();
        let removes = lines.into_iter().map(|line| line.id).collect();
        Ok((done, write_edit_by(node, Origin::Person, album_id, Vec::new(), removes)?))
    }
}
