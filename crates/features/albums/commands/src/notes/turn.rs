//! `turn`: has images shown turned.
//!
//! Effects of `turn`: none.

use crdt::note::Field;
use node::photos::library_with;
use node::photos::photo::turn_with_photo;
use node::stacks::Reach;
use serde_json::json;

use super::in_sight::InSight;
use super::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// Rotate images without changing their files
///
/// 90 or right rotates clockwise, and -90 or left rotates anticlockwise, starting from the image's current rotation. No
/// second image is created. All members see the image rotated, and export --sidecars writes the rotation to a sidecar file.
///
/// If another member has concurrently rotated the image differently, 0 confirms the current rotation.
#[derive(Debug, Args)]
#[command(override_usage = "calotype turn [OPTIONS] <NAME>... <DEGREES>")]
#[command(after_help = "Example:
  calotype turn 'scan_*' left
  /turn sunset.jpg 90")]
pub struct Arguments {
    /// Names of images, or patterns; then 90, 180, 270, -90, left or right
    // One argument: clap cannot tell the last of several words where a flag stands between them.
    #[arg(id = "words", value_names = ["NAME", "DEGREES"], num_args = 1.., required = true)]
    #[arg(allow_negative_numbers = true)]
    pub words: Vec<String>,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for Arguments {
    arguments_are!([Many(Image), One(Degrees)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let typed = self.words.pop().unwrap_or_default();
        let Some(quarters) = quarter_turns(&typed) else {
            let message = format!("{typed:?} is not a turn: give 90, 180, 270, -90, left or right");
            let name = self.words.iter().chain([&typed]).find(|word| word.contains('.'));
            let name = as_argument(name.map_or("NAME", String::as_str));
            return Err(Failure::new(
                Code::Usage,
                message,
                format!("the turn comes last: \0/turn {name} 90"),
            ));
        };
        let which = ImageChoice { names: self.words, select: self.stacks.apply(self.select) }
            .refuse_if_empty("\0/turn sunset.jpg 90")?;
        Ok(DoorTask::Ask(
            Turn { which, quarters, in_sight: InSight::default() }
                .in_album(self.albums.label(context))
                .into(),
        ))
    }
}

/// The clockwise quarter turns that a typed word means.
pub fn quarter_turns(typed: &str) -> Option<u8> {
    match typed.to_lowercase().trim_start_matches('+').trim_end_matches('°') {
        "0" => Some(0),
        "90" | "-270" | "right" => Some(1),
        "180" | "-180" => Some(2),
        "270" | "-90" | "left" => Some(3),
        _ => None,
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Turn {
    pub which: ImageChoice,
    /// Quarter turns, clockwise.
    pub quarters: u8,
    /// The photos whose albums disagree. Each of these albums then has what the user meant.
    pub in_sight: InSight,
}

impl Command for Turn {
    const NAME: &str = "turn";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select, harmless);

    completes_names_in!(which.names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("turn", |page| {
        let (album, which) = (page.album()?, page.stacks()?);
        Ok(Turn { which, quarters: page.get("quarters")?, in_sight: page.get("in_sight")? }
            .in_album(album)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn for_photos(&self) -> Option<ForPhotos> {
        Some(ForPhotos {
            command: "turn",
            fields: json!({"quarters": self.quarters}),
            which: self.which.clone(),
        })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { which, quarters, in_sight } = self;
        let album = call.album;
        let turned = move |start: u16| {
            let degrees = (start + u16::from(quarters) * 90) % 360;
            (degrees > 0).then(|| degrees.to_string())
        };

        write_notes(call.node, album, Field::Turn, move |node, album, plan| {
            let stacks = which.select.stacks_that_count(node, album);
            let library = library_with(node, album);
            for view in which.find_stacked(node, album, Reach::Beneath)? {
                let file = view.image.hash;
                let start = match in_sight.photo_of(&stacks, file) {
                    Some((photo, seen)) => turn_with_photo(album, &file, &photo, seen.turn()),
                    None => album.turn(&file),
                };
                plan.set_detail(&library, album, &view, turned(start));
            }
            Ok(())
        })
        .await
    }
}
