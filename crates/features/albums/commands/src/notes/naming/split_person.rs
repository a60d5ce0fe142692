//! `split-person`: parts people who were merged, or who share a name.
//!
//! Effects of `split-person`: none.

use crdt::note::people::{Person, Presence};
use crdt::note::{Field, is_same_tag};
use node::stacks::PhotoPeople;

use super::plan::PeoplePlan;
use super::{namesakes, too_many};
use crate::notes::writing::{NotedImages, write_notes};
use commands_core::arguments::note_texts::checked_name;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::person::person_named;
use commands_core::selection::select::SelectFlags;

/// Separate people who were merged, or who share a name
///
/// Each person gets their own name and photos back. To separate only one person from the others, give the name that this
/// person had before the merge. If you select images and add --to, those photos and their face boxes are assigned to
/// another person.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype split-person Anna --taken ..1990 --to \"Aunt Anna\"
  /splitPerson Grandma")]
pub struct SplitPerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// The person who is really in these images
    #[arg(long, value_name = "PERSON")]
    pub to: Option<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for SplitPerson {
    arguments_are!([One(Person), Any(Image)].with_destination(Thing::Person));
    asks_as_typed!();
}

const EXAMPLE: &str = "\0/splitPerson Anna sunset.jpg --to Hanna";

impl Command for SplitPerson {
    const NAME: &str = "split-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("split-person", |page| {
        let to: Option<String> = page.get("to")?;
        let select = if to.is_some() { page.select()? } else { SelectFlags::default() };
        Ok(SplitPerson { person: page.get("person")?, names: Vec::new(), to, select }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which = ImageChoice { names: self.names, select: self.select }.refuse_if_empty(EXAMPLE);
        match (self.to, which) {
            (Some(to), which) => {
                move_photos(call.node, call.album, self.person, checked_name(&to)?, which?).await
            }
            (None, Ok(_)) => Err(Failure::new(
                Code::Usage,
                "who is in these images?",
                format!("say it by --to: {EXAMPLE}"),
            )),
            (None, Err(_)) => part(call.node, call.album, checked_name(&self.person)?).await,
        }
    }
}

/// Parts namesakes if the name means any, and else those who were merged.
async fn part(node: &Handle, label: Option<AlbumLabel>, name: String) -> Result<NotedImages> {
    let album = label.clone();
    let wanted = name.clone();
    let has_namesakes = move |node: &Snapshot| {
        node.album(album.as_deref()).map(|album| namesakes_meant(album, &wanted).is_some())
    };
    if !node.read_snapshot(has_namesakes).await?? {
        return undo_merges(node, label, name).await;
    }

    write_notes(node, label, Field::Alias, move |_, album, plan| {
        if let Some((person, first_names)) = namesakes_meant(album, &name) {
            plan.add(album, namesakes::part(album, person, &first_names, clock_ms()));
        }
        Ok(())
    })
    .await
}

/// The name that all have means all of them, and a first name only that one.
fn namesakes_meant<'a>(album: &'a Album, name: &str) -> Option<(&'a Person, Vec<String>)> {
    let person = album.people().once_named(name)?;
    let mut first_names = namesakes::first_names(person);
    first_names.retain(|first| is_same_tag(name, &person.name) || is_same_tag(name, first));
    (!first_names.is_empty()).then_some((person, first_names))
}

async fn undo_merges(node: &Handle, album: Option<AlbumLabel>, name: String) -> Result<NotedImages> {
    write_notes(node, album, Field::Same, move |_, album, plan| {
        let person = person_named(album, &name)?;
        if person.merged_names().is_empty() {
            let hint = format!("to give some photos to another person: {EXAMPLE}");
            return Err(Failure::new(
                Code::NotFound,
                format!("nobody was merged into {}", person.name),
                hint,
            ));
        }
        plan.add(album, person.split(album, &name, clock_ms()));
        Ok(())
    })
    .await
}

async fn move_photos(
    node: &Handle,
    album: Option<AlbumLabel>,
    from: String,
    to: String,
    which: ImageChoice,
) -> Result<NotedImages> {
    write_notes(node, album, Field::Person, move |node, album, plan| {
        let person = person_named(album, &from)?;
        if album.people().named(&to).is_some_and(|other| other.name == person.name) {
            return Err(Failure::new(Code::Usage, format!("{to} is the same person"), "give another name"));
        }

        let people = PhotoPeople::of(node, album);
        let mut naming = PeoplePlan::new(node, album, clock_ms());
        let mut taking_off = PeoplePlan::new(node, album, clock_ms());
        for view in which.with_stacks(true).find_chosen(node, album)? {
            if people.is_denied(person, &view.image.hash) {
                continue;
            }
            for file in people.sources(&view.image.hash).into_iter().filter(|file| person.is_in(file)) {
                naming.say(&to, file, Presence::In(album.area_of(person, &file))).map_err(too_many)?;
                taking_off.take_off(person, file).map_err(too_many)?;
            }
        }

        // The reply and the log begin with the first note, which should be the new name.
        plan.add(album, naming.into_notes());
        plan.add(album, taking_off.into_notes());
        Ok(())
    })
    .await
}
