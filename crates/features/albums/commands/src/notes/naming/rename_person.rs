//! `rename-person`: gives a person another name.
//!
//! Effects of `rename-person`: none.

use crdt::note::{Field, is_same_tag};

use super::tags;
use crate::notes::writing::{NotedImages, write_notes};
use commands_core::arguments::note_texts::checked_name;
use commands_core::prelude::*;
use commands_core::selection::person::person_named;

/// Rename a person
///
/// Tags with that name on the person's photos are renamed too. If a file that is added later contains the former name, it
/// still refers to this person.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype rename-person Anna \"Anna Berg\"
  /renamePerson Grnadma Grandma")]
pub struct RenamePerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// The new name
    #[arg(value_name = "NEW")]
    pub new_name: String,
}

impl Typed for RenamePerson {
    arguments_are!([One(Person), One(NewName)]);
    asks_as_typed!();
}

impl Command for RenamePerson {
    const NAME: &str = "rename-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("rename-person", |page| {
        Ok(RenamePerson { person: page.get("person")?, new_name: page.get("new_name")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let name = checked_name(&self.new_name)?;
        write_notes(call.node, call.album, Field::Alias, move |_, album, plan| {
            let person = person_named(album, &self.person)?;
            if let Some(other) =
                album.people().named(&name).filter(|it| it.name != person.name && !it.files.is_empty())
            {
                let [from, into] = [person, other].map(|it| quote_if_needed(&it.name));
                let hint = format!("if they are one person: \0/mergePeople {from} {into}");
                return Err(Failure::new(Code::Exists, format!("somebody else is called {name}"), hint)
                    .because(Reason::PersonExists { name: name.to_string() }));
            }

            // Somebody without photos may have the name. They get another, and are not merged: a link that was published for them would
            // then give out this person's photos.
            let now = clock_ms();
            let other = album.people().named(&name).filter(|other| other.name != person.name);
            if let Some(other) = other.filter(|other| is_same_tag(&other.name, &name)) {
                plan.add(album, other.rename(&free_name(album, &name), now));
            }
            plan.add(album, person.rename(&name, now));
            plan.repeat_if_empty(album, person);
            plan.add(album, tags::rename(album, person, &name, now));
            Ok(())
        })
        .await
    }
}

/// A name such as "Anna 2" that nobody has.
fn free_name(album: &Album, name: &str) -> String {
    // The number must fit into the longest name.
    let start: String = name.chars().take(20).collect();
    let mut numbered = (2_u32..).map(|number| format!("{} {number}", start.trim_end()));
    numbered.find(|name| album.people().named(name).is_none()).expect("an album has fewer people")
}
