//! `log`: shows what happened in an album. Its history is a list of commands, each what one member did at one go. This file
//! selects a page of them; `HistoryReader` describes each. An entry that is on hold (`held`) has no effect, as its author had
//! no right to it. `graph.rs` draws the same page as a causal graph.
//!
//! Effects of `log`: none.

mod graph;

use crdt::history;

use self::graph::{CausalGraph, NodeLabel};
use crate::history::last_change::undoable_by_user;
use commands_core::changes::arrivals::{fill_times, time_text};
use commands_core::changes::effects::{LogEntry, effects_text, inherited_text, merge_text};
use commands_core::changes::history_reader::{HistoryReader, find_past_image};
use commands_core::changes::overruled::OverruledWork;
use commands_core::changes::purged::with_later_purges;
use commands_core::changes::summaries::{self, Summary};
use commands_core::prelude::*;
use commands_core::selection::select::{parse_count, users_named};

/// Show the album's history, newest first
///
/// Each command has one line, even if it added 300 images. The line shows when it happened, who did what, and the ID with
/// which /undo can revert it. Chat messages are not included; use /chat for them.
///
/// Times come from the clock of the change's author. If that time is not known, a ~ marks the time at which the change
/// arrived on this computer. A change is always listed above the changes that its author had already seen.
///
/// With --graph, lines lead from each change down to the changes that its author had seen, so they fork where changes were
/// concurrent. The dots (see /getOrSet) and the vector clock of each change are shown below it. A dotted circle marks a
/// change that is on hold, and a cross marks one that lost a conflict.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype log
  calotype log --by bob --image sunset.jpg
  /log --graph")]
pub struct Log {
    /// Show at most N entries (default: all; at the prompt: a page)
    #[arg(long, short = 'n', value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    pub limit: Option<usize>,
    /// Skip the first N entries
    #[arg(long, value_name = "N", default_value = "0", hide_default_value = true)]
    pub offset: usize,
    /// Only changes that this member made
    #[arg(long, value_name = "MEMBER")]
    pub by: Option<String>,
    /// Only changes to this image, even if it is no longer in the album
    #[arg(long, value_name = "IMAGE")]
    pub image: Option<String>,
    /// Whether a command that rated many images is summed up. Scripts that read JSON get each rating.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub brief: bool,
    /// Only changes that are not shown, because they lost a conflict or are on hold
    #[arg(long)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overruled: bool,
    /// Draw which changes were concurrent, with their dots and vector clocks
    #[arg(long)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub graph: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct History {
    pub album: String,
    /// The newest first. An entry never stands below one that its author had seen.
    pub entries: Vec<LogEntry>,
    /// How many newer entries were left out.
    pub offset: u64,
    /// Whether there are older entries.
    pub more: bool,
    /// The position of the first entry that is from an album which this one continues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archived_from: Option<usize>,
    /// Changes that do not show because they lost a conflict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    /// Whether only the changes that do not show were asked for.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_conflicts: bool,
    /// With `--overruled`: for each command by its id, what it has lost. A command may have done much more.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lost: BTreeMap<String, String>,
    /// Versions that show, although their original has left the album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_original: Vec<OverruledWork>,
    /// The ids of the entries that only repeat what was done in an old album.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub inherited: BTreeSet<String>,
    /// The ids of the entries by which a computer has merged edits.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub merges: BTreeSet<String>,
    /// For the gallery: the ids of the entries at which it offers Undo.
    #[serde(skip)]
    pub undoable: BTreeSet<String>,
    /// With `--graph`: how the entries build on each other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub graph: Option<CausalGraph>,
}

impl Command for Log {
    const NAME: &str = "log";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);
    completes_names_in!(image, AlbumAndTrash);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("log", |page| {
        Ok(Log {
            limit: page.limit(50)?,
            offset: page.get("offset")?,
            by: page.get("by")?,
            image: None,
            brief: true,
            overruled: false,
            graph: false,
        }
        .in_album(page.album()?)
        .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = History;

    fn lay_out(&mut self, layout: Layout) {
        self.limit = self.limit.or(layout.lines_per_page);
        self.brief = !layout.is_json;
    }

    fn next_page(&self, page: &History) -> Option<Self> {
        let has_next_page = page.more && !page.entries.is_empty();
        has_next_page.then(|| Self { offset: self.offset + page.entries.len(), ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let ReadHistory { album, mut history, mut skipped, .. } =
            self.clone().read(call.album.clone(), call.node).await?;
        let own_entries = history.entries.len();

        // The history goes on in the albums that this one continues.
        for archive in call.node.with(move |node| node.predecessors_of(album)).await? {
            // A conflict in an earlier album cannot be settled any more, and its ops are no part of this album's graph.
            if history.more || self.overruled || self.graph {
                break;
            }
            let limit = self.limit.map(|limit| limit - history.entries.len());
            let rest = Log { limit, offset: self.offset - skipped, ..self.clone() };

            // The member or the image may have come later.
            let Ok(earlier) = rest.read(Some(archive.into()), call.node).await else { break };
            skipped += earlier.skipped;
            history.inherited.extend(earlier.history.inherited);
            history.merges.extend(earlier.history.merges);
            history.entries.extend(earlier.history.entries);
            history.more = earlier.history.more;
        }

        history.archived_from = (history.entries.len() > own_entries).then_some(own_entries);
        Ok(history)
    }
}

struct ReadHistory {
    album: AlbumId,
    history: History,
    /// How many entries the offset has left out.
    skipped: usize,
    /// With these, the next `log` need not read the large commands again.
    new_summaries: Vec<(CommandId, Summary)>,
}

impl Typed for Log {
    asks_as_typed!();
}

impl Log {
    /// Reads a page of one album's history, with the times of arrival.
    async fn read(self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<ReadHistory> {
        let mut read =
            node.read_snapshot(move |node| self.read_history(album_label.as_deref(), node)).await??;
        summaries::store(node, read.album, std::mem::take(&mut read.new_summaries)).await?;

        let times = read.history.entries.iter_mut().map(|entry| (&entry.id, &mut entry.at, &mut entry.seen));
        fill_times(node, read.album, times.collect()).await?;
        Ok(read)
    }

    fn read_history(self, album_label: Option<&str>, node: &Snapshot) -> Result<ReadHistory> {
        let album = &*with_later_purges(node, node.album(album_label)?);
        let mut reader = HistoryReader::new(node, album);
        reader.is_brief = self.brief;
        reader.keeps_order = !self.brief;
        let author = self.by.map(|name| {
            let not_found = format!("{name:?} was never a member of {}", album.name());
            users_named(node, album, &name, not_found, "\0/getMetadata lists the members")
        });
        let author = author.transpose()?;
        let files = self.image.map(|name| find_past_image(album, &name)).transpose()?.map(|(_, file)| [file]);
        let overruled_commands: Option<BTreeSet<CommandId>> = self.overruled.then(|| {
            let mut found = album.overruled();
            found.retain(|work| files.is_none_or(|[file]| work.file == Some(file)));
            found.iter().filter(|work| !work.only_lacks_original()).map(|work| work.command).collect()
        });
        let is_wanted = |command: &history::Command| {
            author.as_ref().is_none_or(|users| users.contains(&command.user))
                && overruled_commands.as_ref().is_none_or(|ids| ids.contains(&command.id))
                && files.as_ref().is_none_or(|files| album.concerns(command, files))
        };
        let limit = self.limit.unwrap_or(usize::MAX);
        let mut commands_left = album.history().filter(is_wanted).fuse();
        let skipped = commands_left.by_ref().take(self.offset).count();
        let mut commands: Vec<_> = commands_left.by_ref().take(limit).collect();
        let mut entries: Vec<LogEntry> = commands.iter().map(|command| reader.entry(command)).collect();
        reader.fill_rated_names(&mut entries);

        let carrying =
            commands.iter().zip(&entries).filter(|(command, entry)| reader.is_inherited(command, entry));
        let inherited: BTreeSet<String> = carrying.map(|(_, entry)| entry.id.clone()).collect();

        let may_undo = undoable_by_user(node, album);
        let undoable = commands.iter().zip(&entries).filter(|(command, entry)| may_undo(command, entry));
        let undoable =
            undoable.map(|(_, entry)| entry.id.clone()).filter(|id| !inherited.contains(id)).collect();

        let merging = commands.iter().filter(|command| album.is_merge(&command.id));
        let merges = merging.map(|command| command.id.hex()).collect();

        let graph = self.graph.then(|| CausalGraph::read(node, album, &commands));

        // A command that is on hold has its own mark.
        commands.retain(|command| command.held.is_none());
        let mut found = album.overruled_in(&commands);
        found.retain(|work| files.is_none_or(|[file]| work.file == Some(file)));
        let versions: Vec<_> = found.iter().filter(|work| work.only_lacks_original()).cloned().collect();
        let without_original = OverruledWork::first_of_each(node, album, &versions, |work| work.command);
        let overruled = OverruledWork::lost_by_command(node, album, found);
        let lost = if self.overruled { texts_of_lost_work(album, &overruled) } else { BTreeMap::new() };

        let history = History {
            album: album.name().to_owned(),
            entries,
            offset: self.offset as u64,
            more: commands_left.next().is_some(),
            archived_from: None,
            overruled,
            only_conflicts: self.overruled,
            lost,
            without_original,
            inherited,
            merges,
            undoable,
            graph,
        };
        Ok(ReadHistory { album: album.id(), history, skipped, new_summaries: reader.take_new_summaries() })
    }
}

/// `a.jpg: bob wrote "Dusk"; meanwhile alice wrote "Dawn", which counts`, by the ids of the commands. The photo may be in the trash.
fn texts_of_lost_work(album: &Album, overruled: &[OverruledWork]) -> BTreeMap<String, String> {
    let file_of = |work: &OverruledWork| work.hash.map(|hash| hash.0);
    let names = album.names_of(&overruled.iter().filter_map(file_of).collect());

    let text_of = |work: &OverruledWork| {
        let name = shorten(names.get(&file_of(work)?)?, IMAGE_NAME_COLUMNS);
        Some((work.command.clone(), format!("{name}: {}", work.both_sides())))
    };
    overruled.iter().filter_map(text_of).collect()
}

impl Show for History {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album entries offset more")
                .visitor_details("archived_from overruled inherited")
                .full_details("without_original merges graph"),
        )
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let overruled: BTreeMap<_, _> = self.overruled.iter().map(|work| (&work.command, work)).collect();
        let versions: BTreeMap<_, _> =
            self.without_original.iter().map(|work| (&work.command, work)).collect();
        let marked_text = |entry: &LogEntry| {
            if let Some(conflict) = self.lost.get(&entry.id) {
                return clean(conflict).to_string();
            }

            let mark = match (overruled.get(&entry.id), versions.get(&entry.id)) {
                (Some(work), _) => format!(" ({})", work.mark()),
                (None, Some(work)) => format!(" ({})", work.fate_of_original()),
                (None, None) => String::new(),
            };
            let merge = merge_entry_text(entry).filter(|_| self.merges.contains(&entry.id));
            let text = match merge {
                _ if self.inherited.contains(&entry.id) => text_around(entry, inherited_text(&entry.did)),
                Some(merge) => merge,
                None => entry_text(entry),
            };
            text + &mark
        };
        let row = |entry: &LogEntry| {
            let without_effect = entry.undone_by.is_some() || entry.held.is_some();
            let time = time_text(entry.at.as_ref(), entry.seen.as_ref());
            vec![
                left(human::short_id(&entry.id)).paint(|t| paint.dim(t)),
                left(time).paint(|t| paint.dim(t)),
                sentence(marked_text(entry))
                    .paint(|t| if without_effect { paint.dim(t) } else { t.to_owned() }),
            ]
        };
        let notes = match (self.entries.len() as u64, self.more) {
            (0, _) if self.only_conflicts && self.offset == 0 => "no conflicts\n".to_owned(),
            (0, _) => "nothing happened yet that matches\n".to_owned(),
            (shown, true) => {
                format!("there is more; --offset {} shows it\n", self.offset.saturating_add(shown))
            }
            (_, false) => String::new(),
        };

        if let Some(graph) = &self.graph {
            let label = |entry: &LogEntry| {
                let symbol = match (&entry.held, overruled.get(&entry.id)) {
                    (Some(_), _) => '◌',
                    (None, Some(_)) => '×',
                    (None, None) => '○',
                };
                let id = paint.dim(&clean(&human::short_id(&entry.id)));
                NodeLabel { symbol, text: format!("{id}  {}", clean(&marked_text(entry))) }
            };
            return Page { out: graph.draw(self.entries.iter().map(label), paint), notes, next: None };
        }

        let mut rows: Vec<_> = self.entries.iter().map(row).collect();
        if let Some(position) = self.archived_from.filter(|position| *position < rows.len()) {
            rows.insert(
                position,
                vec![left(""), left(""), sentence("in the album that this one continues:")],
            );
        }
        Page { out: lay_out_rows("", &rows), notes, next: None }
    }
}

pub fn entry_text(entry: &LogEntry) -> String {
    text_around(entry, effects_text(&entry.did))
}

/// As [`entry_text`], for a command that merges edits.
pub fn merge_entry_text(entry: &LogEntry) -> Option<String> {
    Some(text_around(entry, merge_text(&entry.did)?))
}

/// Adds to the words for an entry's effects who wrote it, and what became of it.
fn text_around(entry: &LogEntry, effects: String) -> String {
    let effects = match &entry.undoes {
        Some(id) if effects.is_empty() => {
            format!("undid {}, but nothing was left to undo", human::short_id(id))
        }
        Some(id) => format!("undid {}: {effects}", human::short_id(id)),
        None => effects,
    };
    let hold_note = entry.held.as_ref().map(|why| format!(" (on hold: {})", shorten(why, 120)));
    let undone = if entry.undone_by.is_some() { " (undone)" } else { "" };
    let guest = entry.guest.as_ref().map(|guest| format!(", for {},", shorten(guest, IMAGE_NAME_COLUMNS)));
    format!(
        "{}{} {effects}{}{undone}",
        shorten(&entry.user, USER_NAME_COLUMNS),
        guest.unwrap_or_default(),
        hold_note.unwrap_or_default()
    )
}
