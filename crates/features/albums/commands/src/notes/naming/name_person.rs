//! `name-person`: says who is in photos.
//!
//! Effects of `name-person`: none.

use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use crdt::note::Field;
use crdt::note::people::{Area, Presence};
use serde_json::json;

use super::plan_presences;
use crate::notes::writing::{NotedImages, write_notes};
use commands_core::arguments::note_texts::checked_name;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Record that a person is in photos
///
/// All members see the name. Guests see it only if their link was created with --names. A name can have up to 200 bytes,
/// and needs quotes if it contains spaces. Names are not case-sensitive. /people lists all people, and --person PERSON
/// selects the images of one person.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype name-person \"Aunt May\" party.jpg --box 0.4,0.2,0.1,0.15
  /namePerson Grandma sunset.jpg 'IMG_00*'")]
pub struct NamePerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// Position of the face: left, top, width and height, as fractions of the picture before it was rotated with /turn
    #[arg(long = "box", value_name = "X,Y,W,H", value_parser = parse_area, allow_hyphen_values = true)]
    pub area: Option<Area>,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for NamePerson {
    arguments_are!([One(NewPerson), Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

fn parse_area(text: &str) -> Result<Area, &'static str> {
    let numbers: Option<Vec<f64>> = text.split(',').map(|it| it.trim().parse().ok()).collect();
    let parts = numbers.and_then(|it| <[f64; 4]>::try_from(it).ok());
    let is_inside =
        |[x, y, width, height]: &[f64; 4]| x.min(*y) >= 0.0 && (x + width).max(y + height) < 1.0001;
    parts
        .filter(is_inside)
        .and_then(Area::new)
        .ok_or("a box lies inside the picture, whose sides go from 0 to 1: 0.4,0.2,0.1,0.15")
}

impl Command for NamePerson {
    const NAME: &str = "name-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("name-person", |page| {
        let (person, area) = (page.get("person")?, page.get("box")?);
        Ok(NamePerson {
            person,
            names: Vec::new(),
            area,
            albums: AllAlbumsFlag::default(),
            select: page.select()?,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn for_photos(&self) -> Option<ForPhotos> {
        let which = ImageChoice { names: self.names.clone(), select: self.select.clone() }.with_stacks(true);
        Some(ForPhotos {
            command: "name-person",
            fields: json!({"person": self.person, "box": self.area}),
            which,
        })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        const EXAMPLE: &str = "\0/namePerson Grandma sunset.jpg";
        let name = checked_name(&self.person)?;
        let which = ImageChoice { names: self.names, select: self.select }.refuse_if_empty(EXAMPLE)?;
        write_notes(call.node, call.album, Field::Person, move |node, album, plan| {
            // A shell makes that of `name-person *.jpg`.
            if matches!(album.image_named(&name), crdt::Found::One(view) if view.name == name) {
                let hint = format!("the person comes first: {EXAMPLE}");
                return Err(Failure::new(Code::Usage, format!("{name} is an image"), hint));
            }
            let said = which.find(node, album)?.into_iter().map(|view| (view, Presence::In(self.area)));
            plan_presences(node, album, plan, &name, said.collect())
        })
        .await
    }
}
