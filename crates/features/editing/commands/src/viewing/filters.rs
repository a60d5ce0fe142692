//! `filters`: lists the filters, which needs no node. For a photo, the door draws what the filters make of it.
//!
//! Effects of `filters`: none.

use ::filters::Choice;
use terminal::fold::fold;

use crate::viewing::show::Picture;
use commands_core::prelude::*;

/// What a person gets without `-v`: recipes as they are typed, and what they do. It fits on a terminal of 80 × 24.
const EVERYDAY: [(&str, &str); 18] = [
    ("enhance", "improves a dark or hazy photo"),
    ("white balance", "takes out the colour of lamp light"),
    ("unfade", "restores the colours of an old print"),
    ("brighter, darker, shadows 40", "changes the light, or only the dark parts"),
    ("more contrast, less contrast", "makes it crisper or flatter"),
    ("more colour, less colour", "makes the colours stronger or paler"),
    ("warmer, cooler", "makes the light more yellow or more blue"),
    ("sharpen, blur, reduce noise", "brings out detail, or takes it away"),
    ("vivid, golden, soft, classic", "gives a finished look; vivid 50% gives half"),
    ("sepia, black and white", "makes it brown or gray"),
    ("vignette", "darkens the corners"),
    ("cartoon, pencil, oil", "draws or paints it"),
    ("starry, ink, watercolour", "repaints it in a style"),
    ("crop square, crop 16:9", "keeps the middle"),
    ("rotate left, straighten 2", "turns it, or levels the horizon by 2°"),
    ("resize 50%, resize 800x600", "changes its size"),
    ("blur background, background red", "changes what is behind a person"),
    ("hide 40,20,80,100", "covers a face: left, top, width, height"),
];

/// The recipes on the sheet of a photo. The photo itself comes before them.
pub const SHEET_RECIPES: [&str; 11] = [
    "enhance", "white balance", "brighter", "more contrast", "warmer", "vivid", "golden", "sepia",
    "black and white", "cartoon", "pencil",
];

/// List the filters, or show them on a photo
///
/// On a terminal it lists the everyday filters, as you type them. With -v, or in a pipe, it lists all filters with their
/// parameters. With --json it always gives that list, and draws nothing.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  /filters
  /filters sunset.jpg
  /filters -v
  calotype filters --json")]
pub struct Filters {
    /// Draw what eleven everyday filters make of this photo
    pub name: Option<String>,
}

impl Typed for Filters {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    arguments_are!([One(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let Some(name) = self.name else { return Ok(DoorTask::Local(Reply::new(FilterList::all()))) };

        // As with `show`, what was cropped or hidden stays so.
        let picture = Picture { name, as_shown: true, ..Picture::default() }.in_album(context.album());
        Ok(DoorTask::FilterSheet(picture.into()))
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
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        // The table would cut a text that is too long, so each is folded to the width beside the examples.
        let example_columns = self.filters.iter().map(|filter| filter.example.len()).max().unwrap_or(0);
        let text_columns = columns.unwrap_or(usize::MAX).saturating_sub(example_columns + 2);

        // The example comes first, as it is typed. What the filter takes is on the next line, so that no line gets
        // long.
        let mut rows = Vec::new();
        for filter in &self.filters {
            // The catalog describes stored steps. Whoever types `sepia` gets the look, which is listed with the others.
            let (example, description) = match filter.name.as_str() {
                "sepia" => ("sepia:old", "the brighter sepia of older albums"),
                _ => (filter.example.as_str(), filter.description.as_str()),
            };
            for (index, line) in fold(&clean(description), text_columns).lines().enumerate() {
                let example = if index == 0 { example } else { "" };
                rows.push(vec![left(example).paint(|t| paint.bold(t)), left(line)]);
            }
            for line in fold(&clean(&filter.parameters), text_columns).lines() {
                rows.push(vec![left(""), left(line).paint(|t| paint.dim(t))]);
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

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        let rows =
            EVERYDAY.map(|(recipes, effect)| vec![left(recipes).paint(|t| paint.bold(t)), left(effect)]);
        let notes = "\0/filter NAME sepia applies one, and + joins several.\n\
            \0/filters NAME shows them on a photo; \0/filters -v lists all.\n";

        Some(Page { out: lay_out_rows("", &rows), notes: notes.to_owned(), next: None })
    }
}

#[cfg(test)]
mod tests {
    use commands_core::arguments::recipe_words::open_form;

    use super::*;

    #[test]
    fn the_everyday_filters_can_be_typed_and_fit_on_one_screen() {
        let listed: Vec<&str> = EVERYDAY.iter().flat_map(|(recipes, _)| recipes.split(", ")).collect();
        for recipe in &listed {
            assert!(open_form(recipe).is_ok_and(|steps| !steps.contains('+')), "{recipe}");
        }
        assert!(SHEET_RECIPES.iter().all(|recipe| listed.contains(recipe)));

        let page = FilterList::all().brief_page(Paint::Plain).unwrap();
        let text = page.out + &page.notes;
        assert!(text.lines().count() <= 22 && text.lines().all(|line| line.chars().count() <= 80), "{text}");
    }

    #[test]
    fn the_whole_list_fits_80_columns_without_a_cut() {
        let text = FilterList::all().page(Paint::Plain, Some(80)).out;
        assert!(text.lines().all(|line| line.chars().count() <= 80 && !line.contains('…')), "{text}");
    }

    #[test]
    fn the_whole_list_does_not_warn_of_the_sepia_that_is_typed() {
        let text = FilterList::all().page(Paint::Plain, None).out;
        assert!(text.contains("\nsepia:old ") && !text.contains("burns out"), "{text}");
    }
}
