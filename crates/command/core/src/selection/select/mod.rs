//! The flags that select images, such as `--by bob --min-rating 4`. Every command that lists, writes or changes images takes
//! the same flags, and sends them to the node within its request. This file defines and parses them; `select/conditions.rs`
//! decides which images they accept, and `select/find.rs` puts those in order.
//!
//! A version is an image that filters made of another one. Its recipe names these filters, as in `grayscale+blur:2`.

mod across;
mod chapter_flag;
mod conditions;
mod find;
mod page;
mod per_flag;
mod rating_flag;
mod report;
mod stacks;
mod tie;

use std::sync::Arc;

use crdt::FactId;
use node::images::pattern::Pattern;
use node::photos::stars::MergedRatings;

pub use self::across::files_named;
pub use self::chapter_flag::{ChapterChoice, chapter_titled, checked_title, refuse_further_chapters};
pub(crate) use self::conditions::name_matches;
pub use self::conditions::users_named;
pub use self::find::SelectedImages;
pub(crate) use self::page::SHORT_PAGE;
pub use self::per_flag::Per;
pub use self::rating_flag::RatingChoice;
pub use self::report::SelectionReport;
pub(crate) use self::report::emptied_text;
pub use self::stacks::{NoStacksFlag, StackFlags, placed_entries, stack_remark};
pub use self::tie::Tie;
use crate::arguments::when;
use crate::prelude::*;
use crate::selection::by_words::MatchChoice;
use crate::selection::typed_dates::{TakenChoice, parse_taken};

/// With one of these flags, a command needs no names of images.
pub const SELECTING_FLAGS: &[&str] = &[
    "all", "match", "by", "name", "tag", "person", "place", "taken", "since", "rating", "min-rating",
    "filter", "copies", "limit", "chapter",
];

/// Whether a typed word is one of the [`SELECTING_FLAGS`], with or without its value.
pub fn is_selecting_flag(word: &str) -> bool {
    let name = word.strip_prefix("--").and_then(|flag| flag.split('=').next());
    name.is_some_and(|name| SELECTING_FLAGS.contains(&name))
}

/// Flags that select images. Without any of them all images are meant, the oldest first.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(next_help_heading = "Which images")]
#[serde(default)]
pub struct SelectFlags {
    /// Sort the images (default: the album's order if it is arranged, or else oldest first; in a search, best match first)
    #[arg(long, value_name = "BY")]
    pub sort: Option<Sort>,
    /// Reverse the order
    #[arg(long, short)]
    pub reverse: bool,
    /// Only images that this search finds, without guesses about what they show: 'Canon -best', 'unrated by me'
    #[arg(long = "match", value_name = "SEARCH", value_parser = MatchChoice::parse, allow_hyphen_values = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matching: Option<MatchChoice>,
    /// Only images with at least this average rating, from 0 to 5
    #[arg(long, value_name = "STARS", value_parser = rating_flag::parse_min_rating, allow_negative_numbers = true)]
    pub min_rating: Option<f64>,
    /// Only images that this member added
    #[arg(long, value_name = "MEMBER")]
    pub by: Option<String>,
    /// Only names that match a pattern such as 'IMG*'; case-sensitive if it has a capital letter
    #[arg(long, value_name = "PATTERN", value_parser = parse_name_pattern)]
    pub name: Option<String>,
    /// Only images added since this time: 2026-01-31, today, yesterday, 3d
    #[arg(long, value_name = "WHEN", value_parser = when::parse_since)]
    pub since: Option<u64>,
    /// Only images taken in this period: 2024, 2024-07-14, 2024-07..2024-08, ..1999; none: images without a date
    #[arg(long, value_name = "DATES", value_parser = parse_taken)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken: Option<TakenChoice>,
    /// Only images with this tag; repeat the flag to require several tags
    #[arg(long = "tag", value_name = "TAG", value_parser = parse_tag)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Only images with this person; repeat the flag to require several people
    #[arg(long = "person", value_name = "PERSON", value_parser = parse_person)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<String>,
    /// Only images taken at this place: a town, a country, or 'Rome, Italy'
    #[arg(long, value_name = "PLACE", value_parser = parse_place)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<PlaceChoice>,
    /// Only images in this chapter; none: those in no chapter
    #[arg(long, value_name = "TITLE", value_parser = ChapterChoice::parse)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chapter: Option<ChapterChoice>,
    /// Only versions made with this filter; any: all versions; none: only originals
    #[arg(long, value_name = "FILTER", value_parser = parse_version_filter)]
    pub filter: Option<FilterChoice>,
    /// Only images that are on at most N computers, including this one
    #[arg(long, value_name = "N", value_parser = parse_offset, allow_negative_numbers = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<usize>,
    /// At most N images
    #[arg(long, short = 'n', value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    pub limit: Option<usize>,
    /// Apply --limit to each day, month, year or member
    #[arg(long, value_name = "GROUP", requires = "limit", ignore_case = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub per: Option<Per>,
    /// Skip the first N images
    #[arg(long, value_name = "N", value_parser = parse_offset, default_value = "0", hide_default_value = true)]
    #[arg(allow_negative_numbers = true)]
    pub offset: usize,
    /// Whether `limit` is the length of the prompt's page, which nobody has typed.
    #[arg(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_page: bool,
    /// Where the selection reports a tie, and the flag that has left nothing.
    #[arg(skip)]
    #[serde(skip)]
    pub report: SelectionReport,
    /// Whether a stack counts as one image. Commands that know stacks set it by their `StackFlags`.
    #[arg(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stacks: bool,
    /// Whether entries with one file and one name count as one image; see `selection/twins.rs`.
    #[arg(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub twins: bool,
    /// Whether `copies` counts places as people are told: vaults too, and the homes on one computer as one.
    #[arg(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_computer: bool,
    /// Only images with this average rating: 3, ..2, 4.., 2..3.5; none: unrated images
    #[arg(long, value_name = "STARS", value_parser = rating_flag::parse, allow_negative_numbers = true)]
    #[arg(conflicts_with = "min_rating")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<RatingChoice>,
    /// For a command that passes only its flags on: the names and patterns that were typed. [`SelectFlags::find`] keeps their order.
    #[arg(skip)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub typed_names: Vec<String>,
    /// Whether the oldest image comes first without `--sort`, even in an arranged album. It is set only within the node.
    #[arg(skip)]
    #[serde(skip)]
    pub ignores_arrangement: bool,
    /// The stars that count in place of an album's own. It is set only within the node.
    #[arg(skip)]
    #[serde(skip)]
    pub merged_ratings: Option<Arc<MergedRatings>>,
    /// Selects only these entries, each by the hash of its file and its id in the album. It is set only within the node.
    #[arg(skip)]
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none", serialize_with = "refuse_to_send")]
    pub ids: Option<BTreeSet<(BlobHash, FactId)>>,
}

/// The order of the images.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Sort {
    /// A to Z, ignoring case
    Name,
    /// When it was added, the oldest first
    Date,
    /// The best average rating first
    Rating,
    /// Who added it, A to Z
    Member,
    /// The largest file first
    Size,
    /// When the photo was taken, the oldest first
    Taken,
    /// By chapters, and as the photos were arranged
    Album,
}

/// Which versions `--filter` selects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FilterChoice {
    /// Any version, whatever its filter.
    Any,
    /// None, only originals.
    None,
    /// A version whose recipe has a step with this filter.
    With(String),
}

/// What `--place` selects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PlaceChoice {
    pub name: String,
    /// The files that were taken there. `selection/at_place.rs` looks them up before the command runs.
    #[serde(skip)]
    pub(crate) files: Option<Arc<BTreeSet<BlobHash>>>,
}

impl SelectFlags {
    /// Gives a list pages at the prompt, and stacks on a terminal. Whatever reads it through a pipe gets every file.
    pub fn lay_out(&mut self, stacks: StackFlags, layout: Layout) {
        self.limit_to_page(layout.lines_per_page);
        self.stacks = stacks.or(layout.is_for_person);
    }

    /// Limits a list to the length of a page, if it has pages and `--limit` was not typed.
    pub fn limit_to_page(&mut self, length: Option<usize>) {
        if self.limit.is_none() {
            (self.limit, self.is_page) = (length, length.is_some());
        }
    }

    /// The flags that select just these entries.
    pub fn of_entries(views: Vec<crdt::ImageView>) -> Self {
        let ids = views.into_iter().map(|view| (view.image.hash, view.id)).collect();
        Self { ids: Some(ids), twins: true, ..Self::default() }
    }

    /// The flags for the next page, after a page with `shown_count` of `total` images; `None` after the last one.
    pub fn next_page(&self, shown_count: usize, total: u64) -> Option<Self> {
        let offset = self.offset.saturating_add(shown_count);
        (shown_count > 0 && (offset as u64) < total).then(|| Self { offset, ..self.clone() })
    }

    /// Whether images are left out, and not only put in order.
    pub fn narrows(&self) -> bool {
        *self
            != Self {
                sort: self.sort,
                reverse: self.reverse,
                stacks: self.stacks,
                twins: self.twins,
                is_page: self.is_page,
                ignores_arrangement: self.ignores_arrangement,
                ..Self::default()
            }
    }
}

/// A selection of entries is never sent or stored. Whoever read it would not see them, and would take all images.
fn refuse_to_send<T, S: serde::Serializer>(_entries: &T, _serializer: S) -> Result<S::Ok, S::Error> {
    Err(serde::ser::Error::custom("a selection of entries cannot be sent"))
}

fn parse_tag(text: &str) -> Result<String, String> {
    crate::arguments::note_texts::checked_tag(text).map_err(|failure| failure.message)
}

fn parse_person(text: &str) -> Result<String, String> {
    crate::arguments::note_texts::checked_name(text).map_err(|failure| failure.message)
}

fn parse_place(text: &str) -> Result<PlaceChoice, String> {
    match text.trim() {
        "" => Err("name a town or a country, such as Rome".to_owned()),
        name => Ok(PlaceChoice { name: name.to_owned(), files: None }),
    }
}

fn parse_name_pattern(text: &str) -> Result<String, String> {
    Pattern::new(text).map(|_| text.to_owned())
}

pub fn parse_count(text: &str) -> Result<usize, String> {
    match text.parse::<usize>() {
        Ok(n) if n > 0 => Ok(n),
        _ => Err("write a whole number from 1".to_owned()),
    }
}

fn parse_offset(text: &str) -> Result<usize, String> {
    text.parse::<usize>().map_err(|_| "write a whole number from 0".to_owned())
}

fn parse_version_filter(text: &str) -> Result<FilterChoice, String> {
    match text {
        "any" => return Ok(FilterChoice::Any),
        "none" => return Ok(FilterChoice::None),
        _ => {}
    }
    let mut filter_names: Vec<String> =
        filters::catalog().iter().map(|filter| filter.name.to_owned()).collect();
    for look in filters::vocabulary::LOOKS.iter().map(|look| look.label.to_lowercase()) {
        if !filter_names.contains(&look) {
            filter_names.push(look);
        }
    }
    if filter_names.iter().any(|name| name == text) {
        return Ok(FilterChoice::With(text.to_owned()));
    }
    filter_names.extend(["any".to_owned(), "none".to_owned()]);
    Err(did_you_mean(text, &filter_names, &format!("there are {}", filter_names.join(", "))).text)
}
