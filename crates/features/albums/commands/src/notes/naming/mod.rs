//! Commands that say who is in the photos. `crdt::note::people` has the rules; here is what the commands share.

pub mod forbid_faces;
pub mod forget_person;
pub mod hide_person;
pub mod list_people;
pub mod merge_people;
pub mod name_person;
mod namesakes;
pub mod plan;
pub mod rename_person;
pub mod split_person;
pub mod tags;
pub mod unname_person;

use crdt::ImageView;
use crdt::note::Field;
use crdt::note::people::{Presence, TooMany};

use self::plan::PeoplePlan;
use crate::notes::writing::{NotedImages, Plan, write_notes};
use commands_core::arguments::note_texts::checked_name;
use commands_core::prelude::*;

/// Says of each file whether somebody is in it, as one command. Files that have left the album are passed over.
pub async fn say_of_files(
    node: &Handle,
    album: Option<AlbumLabel>,
    name: &str,
    said: Vec<(BlobHash, Presence)>,
) -> Result<NotedImages> {
    let name = checked_name(name)?;
    write_notes(node, album, Field::Person, move |node, album, plan| {
        let said = said
            .into_iter()
            .filter_map(|(file, presence)| Some((album.images_of_blob(&file).pop()?, presence)));
        plan_presences(node, album, plan, &name, said.collect())
    })
    .await
}

fn plan_presences(
    node: &Snapshot,
    album: &Album,
    plan: &mut Plan,
    name: &str,
    said: Vec<(ImageView, Presence)>,
) -> Result<()> {
    let mut naming = PeoplePlan::new(node, album, clock_ms());
    for (view, presence) in said {
        let file = view.image.hash;
        let mut changes = naming.say(name, file, presence).map_err(too_many)?;

        // A face has one name, so a new one corrects the old.
        for other in presence.area().map(|face| naming.others_at(name, &file, face)).unwrap_or_default() {
            changes |= naming.take_off(other, file).map_err(too_many)?;
        }
        if !changes {
            plan.leave(&view);
            if let Some(person) = album.people().named(name) {
                plan.repeat(album, person.repeat(album, crdt::note::Field::Person, Some(file), clock_ms()));
            }
        }
    }
    plan.add(album, naming.into_notes());
    Ok(())
}

pub(crate) fn too_many(limit: TooMany) -> Failure {
    let hint = match limit {
        TooMany::InAlbum => "remove a person with \0/forgetPerson first",
        TooMany::InFile => "remove a name with \0/unnamePerson first",
    };
    Failure::new(Code::TooLarge, limit.to_string(), hint)
}
