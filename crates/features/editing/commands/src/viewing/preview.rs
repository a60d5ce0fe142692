//! `preview`: shows what a recipe makes of an image, before anything is added to the album. The node only says where the
//! image's file is; the process of the shell or the prompt filters it.
//!
//! Effects of `preview`: none.

use std::ffi::OsString;

use filters::vocabulary::{self, PhotoSize};

use crate::editing::nobody::NobodyFound;
use crate::editing::versions::sizing::offer_stronger;
use crate::viewing::show::Picture;
use commands_core::arguments::recipe_words::open_form;
use commands_core::prelude::*;

/// Preview a filter on an image without changing the album
///
/// The result is drawn in the terminal, as with /show. Usually the whole image is filtered and then scaled down. If all
/// steps only change colours smoothly (grayscale, sepia, invert, brightness, contrast, gamma, levels), the image's small
/// preview is filtered instead, which looks the same and is faster.
///
/// -o writes the result to a file, in full size. With the same file extension, this is the same file that /filter would
/// add, except that the result for a rotated image is rotated too.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype preview sunset.jpg sepia
  calotype preview sunset.jpg grayscale+blur:2 -o dusk.jpg
  /preview sunset.jpg oil:4 --source")]
pub struct Preview {
    /// Name of the image
    pub name: String,
    /// Filters to apply, as in grayscale+blur:2
    pub recipe: String,
    /// Write the result to this file instead (.png, .jpg or .webp)
    #[arg(long, short, value_name = "FILE", conflicts_with_all = ["width", "source"])]
    pub output: Option<OsString>,
    /// Replace that file if it exists
    #[arg(long, requires = "output")]
    pub force: bool,
    /// Columns to use (default: the terminal's)
    #[arg(long, value_name = "COLUMNS", value_parser = clap::value_parser!(u16).range(1..=500))]
    pub width: Option<u16>,
    /// Show the unfiltered image next to the result
    #[arg(long)]
    pub source: bool,
}

impl Typed for Preview {
    arguments_are!([One(Image), One(Recipe)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        // Checked here too, so that a wrong recipe is refused at once.
        let parsed_recipe = vocabulary::outline(&open_form(&self.recipe)?);
        let recipe =
            parsed_recipe.map_err(|wrong| Failure::new(Code::Usage, wrong.to_string(), wrong.hint()))?;
        let out = self.output.map(|path| paths::resolve_path(&path, context)).transpose()?;
        let out = out.map(|path| platform::disk::Destination::new(path, self.force));
        let picture = Picture {
            name: self.name,
            // On a screen the small preview is enough if the recipe makes the same of it.
            whole: out.is_some() || !recipe.shows_small(),
            recipe: Some(self.recipe),
            ..Picture::default()
        }
        .in_album(context.album());
        Ok(DoorTask::Preview { request: picture.into(), out, width: self.width, beside: self.source })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PreviewReport {
    pub album: String,
    pub source: String,
    pub recipe: String,
    /// What was typed, if the photo is turned. `recipe` then counts the pixels of the file, and would mean others in a typed line.
    #[serde(skip)]
    pub typed_recipe: Option<String>,
    pub width: u32,
    pub height: u32,
    /// Whether the image's small preview was filtered, and not the image itself.
    pub small: bool,
    pub path: Option<String>,
    pub size: Option<u64>,
    pub damaged: Option<String>,
    #[serde(flatten)]
    pub nobody: NobodyFound,
    /// Names the source if only the first of its frames or pages was used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_frame_only: Vec<String>,
}

impl Show for PreviewReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (recipe, source) =
            (shorten(&self.recipe, RECIPE_COLUMNS), shorten(&self.source, IMAGE_NAME_COLUMNS));
        let pixels = format!("{}×{}", self.width, self.height);
        let out = match (&self.path, self.size) {
            (Some(path), Some(size)) => {
                let (path, size) = (clean(path), human::bytes(size));
                format!("wrote {recipe} of {source} to {path} ({size}, {pixels})\n")
            }
            _ if self.small => format!("{recipe} of {source}, shown on its small preview\n"),
            _ => format!("{recipe} of {source}, {pixels}\n"),
        };

        let size = PhotoSize::new(self.width, self.height);
        let to_type = self.typed_recipe.as_ref().unwrap_or(&self.recipe);
        let hint = offer_stronger(to_type, size, "\0/preview", &[self.source.as_str()], &[]);
        let mut notes = damage_note(&self.source, self.damaged.as_deref());
        notes.extend(hint.map(|hint| format!("{hint}\n")));
        notes.extend(self.nobody.line());
        notes.extend(
            commands_core::printing::page::first_frame_note(&self.first_frame_only).map(|note| note + "\n"),
        );

        Page {
            out,
            notes,
            // `/filter` takes no name that begins with `-`, not even after `--`.
            next: (self.path.is_none() && !self.source.starts_with('-')).then(|| {
                // Whole, as they are meant to be typed.
                let (source, recipe) = (quote_if_needed(&self.source), quote_if_needed(to_type));
                format!("\0/filter {source} {recipe} adds it to the album")
            }),
        }
    }
}

/// A note that a file is damaged; empty if it is not.
pub fn damage_note(name: &str, damaged: Option<&str>) -> String {
    damaged.map_or_else(String::new, |why| {
        format!("{} is damaged: {}\n", shorten(name, IMAGE_NAME_COLUMNS), shorten(why, REASON_COLUMNS))
    })
}
