//! `unname-person`: says that somebody is not in photos.
//!
//! Effects of `unname-person`: none.

use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use crdt::note::Field;
use crdt::note::people::Presence;
use node::stacks::PhotoPeople;
use serde_json::json;

use super::plan_presences;
use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::person::person_named;
use commands_core::selection::select::SelectFlags;

/// Record that a person is not in photos
///
/// The name and its tag are removed from the photos. Neither a suggestion nor adding the file again brings the name back.
/// To add it again, use /namePerson.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype unname-person Grandma --taken 2024
  /unnamePerson Grandma sunset.jpg")]
pub struct UnnamePerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for UnnamePerson {
    arguments_are!([One(Person), Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl Command for UnnamePerson {
    const NAME: &str = "unname-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("unname-person", |page| {
        Ok(UnnamePerson {
            person: page.get("person")?,
            names: Vec::new(),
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
        Some(ForPhotos { command: "unname-person", fields: json!({"person": self.person}), which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which = ImageChoice { names: self.names, select: self.select }
            .refuse_if_empty("\0/unnamePerson Grandma sunset.jpg")?;
        write_notes(call.node, call.album, Field::Person, move |node, album, plan| {
            let person = person_named(album, &self.person)?;
            let mut said = Vec::new();
            let people = PhotoPeople::of(node, album);
            for view in which.with_stacks(true).find_chosen(node, album)? {
                match people.presence(person, &view.image.hash).is_some() {
                    true => said.push((view, Presence::Not)),
                    false => plan.leave(&view),
                }
            }
            plan_presences(node, album, plan, &person.name, said)
        })
        .await
    }
}
