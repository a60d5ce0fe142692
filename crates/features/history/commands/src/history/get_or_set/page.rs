//! Lays out the reply of `get-or-set`, the inner state of an album's CRDT, as text. The page has four parts: the facts (live and
//! removed), the ops on hold, what it would cost to send the album's edits, and the clock. That comes last, so it never scrolls away.
//!
//! A fact is an element of the set, such as an image or a rating. It is named by its dot, as in `alice/9f86:12`: the actor
//! who wrote it, and its number there. An op is one signed edit; it is on hold if its author had no right to make it.

use serde_json::Value;
use terminal::table::Cell;

use super::{Actor, Cost, EDITS_BEHIND_DEFAULT, Element, OrSet, RawDot, StrategyCosts, Tombstone, cut_page};
use commands_core::prelude::*;
use commands_core::printing::layout::{Layout, WRITER_NAME_COLUMNS, width};
use commands_core::printing::terminal_size::terminal_size;

/// Width of an element's value, in columns, if the width of the screen is not known.
const VALUE_COLUMNS: usize = 60;
/// Smallest width to which a value is cut, in columns.
const VALUE_COLUMNS_MIN: usize = 8;
/// What stands between two columns of a table.
const GAP: &str = "  ";
/// Rows of a terminal that are left for the typed line, a note and the next prompt.
pub(crate) const ROWS_LEFT_FREE: usize = 4;

impl Show for OrSet {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let image = self.image.as_deref();
        let shown_count = self.elements.len() as u64;
        let end = self.skipped + shown_count;
        let mut argument =
            self.at.as_ref().map(|at| format!(" --at {}", quote_if_needed(at))).unwrap_or_default();
        argument.extend(image.map(|name| format!(" {}", as_argument(name))));
        Page {
            out: self.text(Layout { paint, columns }, None),
            notes: String::new(),
            next: (end < self.total)
                .then(|| format!("\0/getOrSet --limit {shown_count} --skip {end}{argument}")),
        }
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        // Whoever has typed `--limit`, `--skip` or `--behind` gets what they asked for.
        let is_paged = (self.elements.len() as u64) < self.total;
        let has_chosen_lag =
            |costs: &StrategyCosts| costs.behind.edits != costs.empty.edits.min(EDITS_BEHIND_DEFAULT as u64);
        if is_paged || self.sends.iter().any(has_chosen_lag) {
            return None;
        }

        let (columns, rows) = terminal_size()?;
        Some(self.page_that_fits(Layout { paint, columns: Some(columns) }, rows))
    }
}

impl OrSet {
    /// The longest page that a screen with so many rows can show at once.
    fn page_that_fits(&self, layout: Layout, rows: usize) -> Page {
        let lines_max = rows.saturating_sub(ROWS_LEFT_FREE);
        let fits = |limit: &usize| self.text(layout, Some(*limit)).lines().count() <= lines_max;
        let limit = (1..=lines_max).rev().find(fits).unwrap_or(1);

        let is_cut = self.elements.len().max(self.removed.len()).max(self.held_ops.len()) > limit;
        let notes = if is_cut { "-v shows all elements\n" } else { "" };
        Page { out: self.text(layout, Some(limit)), notes: notes.to_owned(), next: None }
    }

    /// With a limit, each list has only so many of its newest entries, and the costs are left out.
    fn text(&self, layout: Layout, limit: Option<usize>) -> String {
        let writers = WriterNames::new(&self.actors);
        let elements = human::count(self.total, "element", "elements");
        let scope = self.image.as_ref().map(|name| format!(" of {name}")).unwrap_or_default();

        let parts = [
            layout.sentence(&format!("{}: OR-set, add wins, {elements}{scope}", self.album)),
            self.fact_tables(layout, &writers, limit),
            self.held_ops_table(layout, &writers, limit),
            if limit.is_none() { self.cost_table(layout) } else { String::new() },
            self.summary(layout, &writers),
        ];
        parts.concat()
    }

    /// This replica, the digest and the clock.
    fn summary(&self, layout: Layout, writers: &WriterNames<'_>) -> String {
        let mut out = "\n".to_owned();
        let if_wide = |text: &'static str| if layout.is_wide() { text } else { "" };
        let name = match &self.replica {
            Some(actor) => writers.name(actor),
            None => "none before its first edit".to_owned(),
        };
        let mut replica = vec![name, human::count(self.ops, "op", "ops")];
        if self.held > 0 {
            replica.push(format!("{} held{}", self.held, if_wide(": their authors lacked the right")));
        }
        if self.waiting > 0 {
            replica.push(format!("{} waiting{}", self.waiting, if_wide(" for their past")));
        }
        out.push_str(&layout.labelled_values("replica", &replica));
        out.push_str(&layout.labelled_values("digest", std::slice::from_ref(&self.digest)));
        let clock = self.clock.iter().map(|(actor, seq)| format!("{}:{seq}", writers.name(actor)));
        let mut clock: Vec<String> = clock.collect();
        clock.sort();
        out.push_str(&layout.labelled_values("clock", &clock));
        out
    }

    /// The live facts, and below them the removed ones.
    fn fact_tables(&self, layout: Layout, writers: &WriterNames<'_>, limit: Option<usize>) -> String {
        let (live, removed) = (cut_page(&self.elements, limit, 0), cut_page(&self.removed, limit, 0));
        let names = self.names_by_hash(live, removed);
        let row = |dot, kind: &String, value, removers| FactRow {
            dot: writers.dot_text(dot),
            kind: kind.clone(),
            value: value_text(kind, value, &names),
            removers,
        };
        let live_rows = live.iter().map(|it| row(&it.dot, &it.kind, &it.value, String::new()));
        let removed_rows = removed.iter().map(|it| {
            let removers: Vec<String> = it.by.iter().map(|dot| writers.dot_text(dot)).collect();
            row(&it.dot, &it.kind, &it.value, format!("by {}", human::list_names(&removers, 2)))
        });
        let (live_rows, removed_rows): (Vec<_>, Vec<_>) = (live_rows.collect(), removed_rows.collect());
        // One set of widths for both lists, so that they line up.
        let widths = FactWidths::of(live_rows.iter().chain(&removed_rows), layout);
        let cells = |row: &FactRow| row.cells(&widths, layout);
        let mut out = layout.heading(&self.elements_title(live.len() as u64));
        out.push_str(&layout.table(live_rows.iter().map(cells).collect()));
        if !removed_rows.is_empty() {
            out.push_str(&layout.heading(&title("removed", removed_rows.len() as u64, self.removed_total)));
            out.push_str(&layout.table(removed_rows.iter().map(cells).collect()));
        }
        out
    }

    fn held_ops_table(&self, layout: Layout, writers: &WriterNames<'_>, limit: Option<usize>) -> String {
        let held_ops = cut_page(&self.held_ops, limit, 0);
        if held_ops.is_empty() {
            return String::new();
        }
        let rows = held_ops.iter().map(|op| {
            let facts = human::count(op.facts, "fact", "facts");
            vec![left(writers.dot_text(&op.dot)).paint(|t| layout.paint.dim(t)), left(facts)]
        });
        layout.heading(&title("held ops", held_ops.len() as u64, self.held)) + &layout.table(rows.collect())
    }

    /// The title of the live facts, with the range of the page.
    fn elements_title(&self, shown_count: u64) -> String {
        if shown_count == self.total {
            return "elements".to_owned();
        }
        let last = self.total.saturating_sub(self.skipped);
        match shown_count {
            0 => format!("elements: none of {}", self.total),
            _ => format!("elements {} to {last} of {}", last + 1 - shown_count, self.total),
        }
    }

    /// The names of images by the hashes of their bytes, to name the image that a rating is about; and those of users by their
    /// ids. They come from `mentioned`, and from the images of the page.
    fn names_by_hash<'a>(
        &'a self,
        live: &'a [Element],
        removed: &'a [Tombstone],
    ) -> BTreeMap<&'a str, &'a str> {
        let live = live.iter().map(|Element { value, .. }| value);
        let facts = live.chain(removed.iter().map(|tombstone| &tombstone.value));
        let on_page =
            facts.filter_map(|value| Some((value.get("hash")?.as_str()?, value.get("name")?.as_str()?)));
        on_page.chain(self.mentioned.iter().map(|(id, name)| (id.as_str(), name.as_str()))).collect()
    }

    /// What each strategy would send, as a table or, on a narrow screen, as lines.
    fn cost_table(&self, layout: Layout) -> String {
        let Some(first) = self.sends.first() else { return String::new() };
        let cost_text = |cost: &Cost| {
            let messages = human::count(cost.messages, "msg", "msgs");
            format!("{messages} {}", human::bytes(cost.bytes))
        };
        let behind = format!("{} behind", human::count(first.behind.edits, "edit", "edits"));
        let mut out = layout.heading("what each strategy would send to a member");
        if layout.is_wide() {
            let header = ["", "the last edit", behind.as_str(), "from nothing"]
                .map(|text| right(text).paint(|t| layout.paint.dim(t)));
            let rows = self.sends.iter().map(|costs| {
                let cells = [&costs.edit, &costs.behind, &costs.empty].map(|cost| right(cost_text(cost)));
                std::iter::once(left(&costs.strategy)).chain(cells).collect()
            });
            let rows: Vec<Vec<Cell>> = std::iter::once(header.into_iter().collect()).chain(rows).collect();
            out.push_str(&lay_out_rows("", &rows));
            return out;
        }
        for costs in &self.sends {
            out.push_str(&layout.line(&costs.strategy));
            for (name, cost) in [("edit", costs.edit), ("behind", costs.behind), ("empty", costs.empty)] {
                out.push_str(&layout.line(&format!(" {name}")));
                out.push_str(&layout.line(&format!("  {}", cost_text(&cost))));
            }
        }
        out
    }
}

/// The names of those who write into the album, by their actors.
pub(crate) struct WriterNames<'a>(BTreeMap<&'a str, &'a str>);

impl<'a> WriterNames<'a> {
    pub(crate) fn new(actors: &'a [Actor]) -> Self {
        Self(actors.iter().map(|actor| (actor.actor.as_str(), actor.name.as_str())).collect())
    }

    /// `alice/9f86`, or the actor itself if it is not listed.
    fn name(&self, actor: &str) -> String {
        shorten(self.0.get(actor).copied().unwrap_or(actor), WRITER_NAME_COLUMNS)
    }

    /// `alice/9f86:12`
    pub(crate) fn dot_text(&self, (actor, seq): &RawDot) -> String {
        format!("{}:{seq}", self.name(actor))
    }
}

/// A fact as it is shown.
struct FactRow {
    dot: String,
    kind: String,
    value: String,
    /// `by bob/1a2b:7`; empty if the fact is live.
    removers: String,
}

/// The widths of the three columns of a table of facts.
struct FactWidths {
    dot: usize,
    kind: usize,
    value: usize,
}

impl FactWidths {
    /// Dots and kinds get the room that they need, and values the rest of the screen.
    fn of<'a>(rows: impl Iterator<Item = &'a FactRow> + Clone, layout: Layout) -> Self {
        let dot = rows.clone().map(|row| width(&row.dot)).max().unwrap_or(0);
        let kind = rows.map(|row| width(&row.kind)).max().unwrap_or(0);
        let value = match layout.columns {
            Some(columns) if layout.is_wide() => {
                columns.saturating_sub(dot + kind + 2 * GAP.len()).max(VALUE_COLUMNS_MIN)
            }
            _ => VALUE_COLUMNS,
        };
        Self { dot, kind, value }
    }
}

impl FactRow {
    fn cells(&self, widths: &FactWidths, layout: Layout) -> Vec<Cell> {
        let dot = left(pad(&self.dot, widths.dot)).paint(|t| layout.paint.dim(t));
        let kind = left(pad(&self.kind, widths.kind));
        if !layout.is_wide() {
            return vec![dot, kind, left(&self.value), left(&self.removers)];
        }
        // A long value is cut, but not the part that says what removed the fact.
        let gap = if self.removers.is_empty() { "" } else { GAP };
        let room = widths.value.saturating_sub(width(gap) + width(&self.removers)).max(VALUE_COLUMNS_MIN);
        vec![dot, kind, left(format!("{}{gap}{}", shorten(&self.value, room), self.removers))]
    }
}

/// Pads a text with spaces to this many columns.
fn pad(text: &str, columns: usize) -> String {
    format!("{text}{}", " ".repeat(columns.saturating_sub(width(text))))
}

/// The title of a list that may have only the newest entries.
fn title(what: &str, shown: u64, all: u64) -> String {
    if shown < all { format!("{what}: the newest {shown} of {all}") } else { what.to_owned() }
}

/// The part of a fact that people recognise; `--json` has all of it.
pub(crate) fn value_text(kind: &str, fact: &Value, names: &BTreeMap<&str, &str>) -> String {
    let text = |key: &str| fact.get(key).and_then(Value::as_str).map(|text| shorten(text, VALUE_COLUMNS));
    let number = |key: &str| fact.get(key).and_then(Value::as_u64);
    let name_of = |hash: &str| match names.get(hash) {
        Some(name) => shorten(name, VALUE_COLUMNS),
        None => format!("#{}", shorten(hash, 9)),
    };
    let image = || fact.get("image").and_then(Value::as_str).map(name_of);
    // The id of a chapter is a note's whole key, or stands before the slash of a position.
    let with_title = |key: &str| {
        let whole = fact.get(key)?.as_str()?;
        let (id, rest) = whole.split_at(whole.find('/').unwrap_or(whole.len()));
        Some(shorten(&format!("{}{rest}", names.get(id).unwrap_or(&id)), VALUE_COLUMNS))
    };
    let pixel_size = || match (number("width"), number("height")) {
        (Some(width), Some(height)) => Some(format!("{width}×{height}")),
        _ => None,
    };
    let parts = match kind {
        "image" => vec![text("name"), text("recipe"), pixel_size(), number("size").map(human::bytes)],
        "rating" => vec![image(), number("stars").map(|stars| human::count(stars, "star", "stars"))],
        "genesis" => vec![text("name"), text("by").map(|by| format!("by {by}"))],
        "grant" => vec![text("name"), text("role")],
        "role" => vec![fact.get("user").and_then(Value::as_str).map(name_of), text("role")],
        "chat" => vec![image(), text("text"), text("comment")],
        "note" => {
            let value = with_title("value").unwrap_or_else(|| "(removed)".to_owned());
            vec![image(), text("field"), with_title("key"), Some(value)]
        }
        "album" => vec![text("name")],
        "purge" => vec![image()],
        _ => vec![],
    };
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    if parts.is_empty() { shorten(&fact.to_string(), VALUE_COLUMNS) } else { parts.join("  ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_the_newest_elements_that_fit_and_then_the_clock() {
        let element = |seq: u64| Element {
            dot: ("alice".to_owned(), seq),
            kind: "image".to_owned(),
            hash: None,
            value: serde_json::json!({ "name": format!("{seq}.jpg") }),
        };
        let or_set = OrSet {
            elements: (1..=50).map(element).collect(),
            total: 50,
            clock: [("alice".to_owned(), 50)].into(),
            ..OrSet::default()
        };

        let brief = or_set.page_that_fits(Layout { paint: Paint::Plain, columns: Some(80) }, 24);
        assert_eq!(brief.out.lines().count(), 20, "{}", brief.out);
        assert!(brief.out.contains(" 50.jpg") && !brief.out.contains(" 1.jpg"), "{}", brief.out);
        assert!(brief.notes.starts_with("-v"));

        let whole = or_set.page(Paint::Plain, None).out;
        assert!(whole.contains(" 1.jpg"), "{whole}");
        for page in [brief.out, whole] {
            assert!(page.ends_with("clock    alice:50\n"), "{page}");
        }
    }
}
