//! The reply of `online`: for each album the changes that came and went, in the words of `log`.

use crdt::history;
use engine::Standing;
use vault_sync::{VaultState, VaultStatus};

use crate::offline::Marks;
use commands_core::changes::activity::Activity;
use commands_core::changes::effects::LogEntry;
use commands_core::changes::history_reader::HistoryReader;
use commands_core::changes::overruled::OverruledWork;
use commands_core::prelude::*;
use history_commands::history::log::{entry_text, merge_entry_text};

/// Most commands that are listed for one album and direction.
const LISTED_MAX: usize = 5;
/// Most of those that people are shown, so that the whole report has room on a small screen.
const SHOWN_MAX: usize = 2;
/// Most effects that are told of one command. A script's lines may have become one command with hundreds.
const EFFECTS_MAX: usize = 2;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct OnlineReport {
    pub was_offline: bool,
    /// The albums in which something was done on either side.
    pub albums: Vec<AlbumExchange>,
    /// Those of the listed changes that do not show because they lost a conflict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    /// By album, what each member did, if more has come than is shown.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub activity: BTreeMap<String, Activity>,
    /// The ids of the entries by which a computer has merged edits.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub merges: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumExchange {
    pub album: String,
    /// The members and vaults that are known to have all of the album's changes. Files may still be on their way.
    pub synced_with: Vec<String>,
    pub came: ChangeList,
    pub went: ChangeList,
    /// What was done here, if nobody is known to have it yet.
    pub waiting: ChangeList,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangeList {
    pub count: u64,
    /// The last few, the oldest first.
    pub entries: Vec<LogEntry>,
    pub chat_lines: u64,
}

impl ChangeList {
    /// The commands for which `is_meant` holds, and the chat lines in the ops after the first `op_count`.
    fn read(
        node: &Snapshot,
        album: &Album,
        op_count: u64,
        is_meant: impl Fn(&history::Command) -> bool,
    ) -> Self {
        let mut list = ChangeList::default();
        if album.received() <= op_count {
            return list;
        }

        let mut reader = HistoryReader::new(node, album);
        reader.is_brief = true;
        for command in album.history().filter(is_meant) {
            list.count += 1;
            if list.entries.len() == LISTED_MAX {
                continue;
            }

            // What an heir has carried over was done earlier, and by others. It is only counted.
            let entry = reader.entry(&command);
            if !reader.is_inherited(&command, &entry) {
                list.entries.insert(0, entry);
            }
        }
        reader.fill_rated_names(&mut list.entries);

        let chat =
            album.live_after(op_count).filter(|(_, element)| matches!(element.fact, Fact::Chat { .. }));
        list.chat_lines = chat.count() as u64;
        list
    }

    fn is_empty(&self) -> bool {
        self.count == 0 && self.chat_lines == 0
    }

    /// Adds the commands of a list that came later.
    fn extend(&mut self, later: ChangeList) {
        self.count += later.count;
        self.entries.extend(later.entries);
        self.entries.drain(..self.entries.len().saturating_sub(LISTED_MAX));
    }

    fn lines(&self, overruled: &[OverruledWork], merges: &BTreeSet<String>) -> Vec<String> {
        let mut lines = Vec::new();

        // One command too many gets the line that would count it.
        let shown_count = if self.count > SHOWN_MAX as u64 + 1 { SHOWN_MAX } else { SHOWN_MAX + 1 };
        let shown = &self.entries[self.entries.len().saturating_sub(shown_count)..];
        for entry in shown {
            let work = overruled.iter().find(|work| work.command == entry.id);
            let mark = work.map(|work| format!(" ({})", work.mark())).unwrap_or_default();
            let merge = merge_entry_text(entry).filter(|_| merges.contains(&entry.id));
            lines.push(merge.unwrap_or_else(|| brief_text(entry)) + &mark);
        }

        let unlisted = self.count.saturating_sub(shown.len() as u64);
        if unlisted > 0 {
            lines.push(human::count(unlisted, "more change", "more changes"));
        }
        if self.chat_lines > 0 {
            lines.push(human::count(self.chat_lines, "chat line", "chat lines"));
        }
        lines
    }
}

fn brief_text(entry: &LogEntry) -> String {
    if entry.did.len() <= EFFECTS_MAX {
        return entry_text(entry);
    }

    let first_effect = LogEntry { did: entry.did[..1].to_vec(), ..entry.clone() };
    format!("{}, and made {} more changes", entry_text(&first_effect), entry.did.len() - 1)
}

/// The albums just before this peer goes online.
pub(super) struct BeforeSync(BTreeMap<AlbumId, AlbumBefore>);

#[derive(Default)]
struct AlbumBefore {
    op_count: u64,
    commands: BTreeSet<CommandId>,
    done_offline: ChangeList,
}

impl BeforeSync {
    pub(crate) fn read(node: &Snapshot, marks: &Marks) -> Self {
        let read_album = |album: &Album| {
            let mark = marks.get(&album.id().hex()).copied().unwrap_or_default();
            let was_done_offline = |command: &history::Command| {
                Some(command.device) == node.device() && command.lamport > mark.lamport
            };

            let before = AlbumBefore {
                op_count: album.received(),
                commands: album.history().map(|command| command.id).collect(),
                done_offline: ChangeList::read(node, album, mark.op_count, was_done_offline),
            };
            (album.id(), before)
        };
        Self(node.engine.albums().map(read_album).collect())
    }

    pub(crate) fn albums(&self) -> BTreeSet<AlbumId> {
        self.0.keys().copied().collect()
    }

    /// What has come and gone since, and which of the listed changes have lost a conflict.
    pub(crate) fn compare(
        mut self,
        node: &Snapshot,
        vaults: &BTreeMap<AlbumId, Vec<VaultStatus>>,
    ) -> OnlineReport {
        let mut exchanges = Vec::new();
        let mut overruled = Vec::new();
        let mut activity = BTreeMap::new();
        let mut merges = BTreeSet::new();

        for album in node.engine.albums() {
            let mut before = self.0.remove(&album.id()).unwrap_or_default();
            let has_come = |command: &history::Command| {
                Some(command.device) != node.device() && !before.commands.contains(&command.id)
            };
            let came = ChangeList::read(node, album, before.op_count, has_come);
            if came.is_empty() && before.done_offline.is_empty() {
                continue;
            }

            // What has come may have made this computer merge edits, which then go out with its other changes.
            let is_own_merge = |command: &history::Command| {
                let is_new = Some(command.device) == node.device() && !before.commands.contains(&command.id);
                is_new && album.is_merge(&command.id)
            };
            before.done_offline.extend(ChangeList::read(node, album, before.op_count, is_own_merge));

            if came.count > SHOWN_MAX as u64 + 1 {
                activity.insert(album.name().to_owned(), Activity::since(node, album, before.op_count));
            }

            let listed = came.entries.iter().chain(&before.done_offline.entries);
            let is_merge = |id: &String| CommandId::from_hex(id).is_some_and(|id| album.is_merge(&id));
            merges.extend(listed.clone().map(|entry| entry.id.clone()).filter(is_merge));
            overruled.extend(overruled_among(node, album, listed));

            let mut synced_with = members_in_sync(node, album);
            let own_vaults = vaults.get(&album.id()).into_iter().flatten();
            let current_vaults = own_vaults.filter(|vault| vault.state == VaultState::Ok);
            synced_with.extend(current_vaults.map(|vault| format!("vault {}", vault.name)));

            let (went, waiting) = if synced_with.is_empty() {
                (ChangeList::default(), before.done_offline)
            } else {
                (before.done_offline, ChangeList::default())
            };
            exchanges.push(AlbumExchange {
                album: album.name().to_owned(),
                synced_with,
                came,
                went,
                waiting,
            });
        }

        exchanges.sort_by(|one, other| one.album.cmp(&other.album));
        OnlineReport { was_offline: true, albums: exchanges, overruled, activity, merges }
    }
}

/// Entries that are on hold are left out, since they have a mark of their own.
fn overruled_among<'a>(
    node: &Snapshot,
    album: &Album,
    entries: impl Iterator<Item = &'a LogEntry>,
) -> Vec<OverruledWork> {
    let ids: BTreeSet<&str> =
        entries.filter(|entry| entry.held.is_none()).map(|entry| entry.id.as_str()).collect();

    let mut found = album.overruled();
    found.retain(|work| ids.contains(work.command.hex().as_str()));
    OverruledWork::lost_by_command(node, album, found)
}

fn members_in_sync(node: &Snapshot, album: &Album) -> Vec<String> {
    let standings = node.engine.standing(&album.id());
    let in_sync = node.engine.linked().filter(|(device, _)| standings.contains(&(*device, Standing::Equal)));

    let names: BTreeSet<String> = in_sync.map(|(_, user)| node.name_of(&user)).collect();
    names.into_iter().collect()
}

impl Show for OnlineReport {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if !self.was_offline {
            return page_with_next("this peer is online already".to_owned(), "\0/peers shows who else is");
        }
        if self.albums.is_empty() {
            return "online again; nothing has come or gone so far\n".to_owned().into();
        }

        let mut out = "online again\n".to_owned();
        for exchange in &self.albums {
            let album = shorten(&exchange.album, IMAGE_NAME_COLUMNS);
            let state = match &exchange.synced_with[..] {
                [] => "not merged with anybody yet".to_owned(),
                names => format!("merged with {}", human::list_names(names, 3)),
            };
            out.push_str(&format!("{album}: {state}\n"));

            let lists = [("came", &exchange.came), ("went", &exchange.went), ("waits", &exchange.waiting)];
            for (label, list) in lists {
                let summary =
                    self.activity.get(&exchange.album).filter(|it| label == "came" && !it.is_empty());
                for line in
                    summary.map_or_else(|| list.lines(&self.overruled, &self.merges), Activity::member_lines)
                {
                    out.push_str(&format!("  {}  {}\n", paint.dim(label), clean(&line)));
                }
            }
        }
        out.into()
    }
}
