//! `filters`: lists the filters; answered without a node.
//!
//! Effects of `filters`: none.

use ::filters::Choice;

use commands_core::prelude::*;

/// List the filters and their parameters
///
/// A recipe joins several filters with +, as in grayscale+blur:2. You can also type the names that the gallery's editor
/// shows.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype filters --json
  /filters")]
pub struct Filters {}

impl Typed for Filters {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Local(Reply::new(FilterList::all())))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilterList {
    /// In the order in which people should get to know them.
    pub filters: Vec<FilterEntry>,
}

impl FilterList {
    pub fn all() -> Self {
        let filters = ::filters::catalog().iter().map(|filter| FilterEntry {
            name: filter.name.to_owned(),
            parameters: filter.parameters.to_owned(),
            description: filter.description.to_owned(),
            example: filter.example.to_owned(),
            choices: filter.choices().iter().map(|choice| choice.name.to_owned()).collect(),
            described_choices: filter.choices(),
        });
        Self { filters: filters.collect() }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilterEntry {
    /// Its name in a recipe.
    pub name: String,
    pub parameters: String,
    pub description: String,
    pub example: String,
    /// The words that it takes as its parameter; empty if it takes numbers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<String>,
    /// The same words, each with what it looks like.
    #[serde(skip)]
    pub described_choices: &'static [Choice],
}

impl Show for FilterList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        // The example comes first, as it is typed. What the filter takes is on the next line, so that no line gets
        // long.
        let mut rows = Vec::new();
        for filter in &self.filters {
            let example = left(&filter.example).paint(|t| paint.bold(t));
            rows.push(vec![example, left(&filter.description)]);
            if !filter.parameters.is_empty() {
                rows.push(vec![left(""), left(&filter.parameters).paint(|t| paint.dim(t))]);
            }
        }
        let mut out = lay_out_rows("", &rows);
        for filter in self.filters.iter().filter(|filter| !filter.described_choices.is_empty()) {
            let row = |choice: &Choice| vec![left(choice.name).paint(|t| paint.bold(t)), left(choice.looks)];
            let rows: Vec<_> = filter.described_choices.iter().map(row).collect();
            out += &format!("\n{}:\n{}", filter.name, lay_out_rows("  ", &rows));
        }

        Page { out, notes: String::new(), next: Some("\0/filter NAME RECIPE".to_owned()) }
    }
}
