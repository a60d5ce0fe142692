//! `set-place`: says where images were taken.
//!
//! Effects of `set-place`: none.

use ::find::places::{Gazetteer, Position};
use crdt::note::{self, Field};
use node::photos::library_with;
use node::stacks::Reach;
use search_index::places::places_at;
use serde_json::json;

use super::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// How many places of one name the reply lists.
const NAMED_MAX: usize = 4;

/// Set the location at which photos were taken
///
/// If several places have the same name, the largest is chosen. To choose another, add the state or the country. The place
/// is looked up without using the network.
///
/// All members see the location, but guests do not. The files do not change. export --sidecars writes the location to
/// sidecar files.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(group = clap::ArgGroup::new("change").required(true).args(["to", "clear"]))]
#[command(after_help = "Example:
  calotype set-place --taken 2024-07-14 --to 'Paris, Texas'
  calotype set-place hut.jpg --to 46.5586,7.8353
  /setPlace 'scan_*' --to Rome")]
pub struct SetPlace {
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// A town, a region or a country; or latitude and longitude
    #[arg(long, value_name = "PLACE", allow_hyphen_values = true)]
    pub to: Option<String>,
    /// Use the locations that are stored in the files again
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for SetPlace {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Self { ..self }.in_album(self.albums.label(context)).into()))
    }
}

impl Command for SetPlace {
    const NAME: &str = "set-place";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);

    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-place", |page| {
        let (to, clear) = (page.get("to")?, page.get("clear")?);
        let (album, select) = (page.album()?, page.select()?);
        Ok(SetPlace { to, clear, select, ..SetPlace::default() }.in_album(album).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn for_photos(&self) -> Option<ForPhotos> {
        let which = ImageChoice { names: self.names.clone(), select: self.stacks.apply(self.select.clone()) };
        Some(ForPhotos { command: "set-place", fields: json!({"to": self.to, "clear": self.clear}), which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which = ImageChoice { names: self.names, select: self.stacks.apply(self.select) };
        let which = which.refuse_if_empty("\0/setPlace scan.jpg --to Rome")?;
        let (place, names) = match (self.to, self.clear) {
            (Some(typed), false) => {
                locate(call.node, typed).await.map(|(at, names)| (Some(note::place(at)), names))?
            }
            (None, true) => (None, Vec::new()),
            _ => return Err(Failure::new(Code::Usage, "a place is needed", "give one, or clear it")),
        };
        write_notes(call.node, call.album, Field::Place, move |node, album, plan| {
            let library = library_with(node, album);
            for view in which.select.add_stacked(node, album, which.find_chosen(node, album)?, Reach::Beneath)
            {
                plan.set_detail(&library, album, &view, place.clone());
            }
            plan.reply.places = names;
            Ok(())
        })
        .await
    }
}

/// Latitude and longitude; and what that place is called, followed by others of its name.
async fn locate(node: &Handle, typed: String) -> Result<((f64, f64), Vec<String>)> {
    if let Some(degrees) = metadata::read_position(&typed) {
        let places = places_at(node, vec![Position::new(degrees.0, degrees.1)]).await;
        return Ok((degrees, places.iter().flatten().map(ToString::to_string).collect()));
    }
    let shown = shorten(&typed, 60);
    if typed.chars().all(|c| !c.is_alphabetic() || "NSEW".contains(c)) {
        let hint = "write the latitude (-90 to 90), then the longitude, and not 0,0: 41.89,12.49";
        return Err(Failure::new(Code::Usage, format!("{shown:?} is no position"), hint));
    }
    let found = blocking(move || Gazetteer::load().locate(&typed)).await;
    let Some(position) = found.first().map(|it| it.position) else {
        let hint = "name a larger town near it, or copy latitude and longitude from a map: 41.89,12.49";
        return Err(Failure::new(Code::NotFound, format!("no place {shown:?} is known"), hint)
            .because(Reason::UnknownPlace { name: shown.to_string() }));
    };
    Ok((
        (position.latitude(), position.longitude()),
        found.into_iter().take(NAMED_MAX).map(|it| it.name).collect(),
    ))
}
