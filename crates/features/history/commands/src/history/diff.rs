//! `diff`: lists the elements (facts) that an album has at only one of two moments.
//!
//! Effects of `diff`: none.

use crdt::FactId;

use super::get_or_set::{
    Actor, Element, ROWS_LEFT_FREE, WriterNames, list_actors, names_in_facts, value_text,
};
use commands_core::changes::moment::Moment;
use commands_core::prelude::*;
use commands_core::printing::terminal_size::terminal_size;

/// Show what differs between two moments, or what a member lacks
///
/// A moment is a change, a time, or a member. A change, given by its ID from /log or by any of its dots, such as alice:26,
/// means that whole change with all that its author had seen. A time, such as 10m or 2026-01-31T18:30, means what this
/// computer had then. A member means what they were last known to have; they may have got more from others since.
///
/// The lines are the elements of /getOrSet. Those with + are only in the second album, and those with - only in the first.
/// To see a whole album as it was, use --at with /getImages, /getMetadata or /getOrSet.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype diff 1h
  calotype diff alice:26 alice:28
  calotype diff 64ee1c88 5b63f08f --json
  /diff bob")]
pub struct Diff {
    /// The first moment
    #[arg(value_name = "FROM", default_value = "1h")]
    pub from: Moment,
    /// The second moment
    #[arg(value_name = "TO", default_value = "now")]
    pub to: Moment,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AlbumDiff {
    pub album: String,
    /// The moments as they were typed.
    pub from: String,
    pub to: String,
    /// The elements that only `to` has, the oldest first.
    pub added: Vec<Element>,
    /// The elements that only `from` has.
    pub removed: Vec<Element>,
    /// This field and the next are as in `get-or-set`.
    pub actors: Vec<Actor>,
    pub mentioned: BTreeMap<String, String>,
}

impl Typed for Diff {
    asks_as_typed!();
}

impl Command for Diff {
    const NAME: &str = "diff";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    type Scope = OfAlbum;
    type Reply = AlbumDiff;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| self.read(call.album.as_deref(), node)).await?
    }
}

impl Diff {
    fn read(self, album_label: Option<&str>, node: &Snapshot) -> Result<AlbumDiff> {
        let album = node.album(album_label)?;
        let difference = album.diff(&self.from.find(node, album)?, &self.to.find(node, album)?);

        let elements = |ids: &[FactId]| ids.iter().map(|id| Element::read(album, id)).collect::<Vec<_>>();
        let (added, removed) = (elements(&difference.added), elements(&difference.removed));
        let mentioned =
            names_in_facts(node, album, added.iter().chain(&removed).map(|element| &element.value));

        Ok(AlbumDiff {
            album: album.name().to_owned(),
            from: self.from.text,
            to: self.to.text,
            added,
            removed,
            actors: list_actors(node, album),
            mentioned,
        })
    }
}

impl Show for AlbumDiff {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(paint, usize::MAX)
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        let (_, rows) = terminal_size()?;

        // The heading takes one more row.
        Some(self.page_of(paint, rows.saturating_sub(ROWS_LEFT_FREE + 1)))
    }
}

impl AlbumDiff {
    /// The heading, and at most so many of the last elements.
    fn page_of(&self, paint: Paint, rows_max: usize) -> Page {
        let writers = WriterNames::new(&self.actors);
        let names: BTreeMap<&str, &str> = self.mentioned.iter().map(|(id, name)| (&**id, &**name)).collect();
        let row = |sign: &str, element: &Element| {
            vec![
                left(sign),
                left(writers.dot_text(&element.dot)).paint(|t| paint.dim(t)),
                left(shorten(&element.kind, 20)),
                left(value_text(&element.kind, &element.value, &names)),
            ]
        };
        let mut rows: Vec<_> = self.removed.iter().map(|element| row("-", element)).collect();
        rows.extend(self.added.iter().map(|element| row("+", element)));

        let counts = match (self.added.len() as u64, self.removed.len()) {
            (0, 0) => "no difference".to_owned(),
            (added, removed) => {
                format!("{} added, {removed} removed", human::count(added, "element", "elements"))
            }
        };
        let heading = format!("{} from {} to {}: {counts}", self.album, self.from, self.to);

        let hidden_count = rows.len().saturating_sub(rows_max);
        let out = format!("{}\n{}", clean(&heading), lay_out_rows("", &rows[hidden_count..]));
        let notes = if hidden_count > 0 { "these are the last ones; -v shows all\n" } else { "" };
        Page { out, notes: notes.to_owned(), next: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_difference_keeps_its_counts_and_its_last_elements() {
        let element = |seq: u64| Element {
            dot: ("alice".to_owned(), seq),
            kind: "image".to_owned(),
            hash: None,
            value: serde_json::json!({ "name": format!("{seq}.jpg") }),
        };
        let diff = AlbumDiff { added: (1..=50).map(element).collect(), ..AlbumDiff::default() };

        let brief = diff.page_of(Paint::Plain, 19);
        assert_eq!(brief.out.lines().count(), 20);
        assert!(brief.out.contains("50 elements added") && brief.out.ends_with(" 50.jpg\n"), "{}", brief.out);
        assert!(brief.notes.contains("-v"));
        assert_eq!(diff.page(Paint::Plain, None).out.lines().count(), 51);
    }
}
