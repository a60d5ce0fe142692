//! `forget-person`: takes a person off all photos.
//!
//! Effects of `forget-person`: none.

use crdt::note::Field;

use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::person::person_named;

/// Remove a person's name from all photos
///
/// The face boxes and tags with that name are removed too. The name is no longer suggested, or imported from files. The
/// photos stay in the album.
///
/// The name remains in the album's history, which members can read, and inside any files that already contained it when
/// they were added.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype forget-person \"Aunt May\"
  /forgetPerson Postman")]
pub struct ForgetPerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
}

impl Typed for ForgetPerson {
    arguments_are!([One(Person)].deleting());
    asks_as_typed!();
}

impl Command for ForgetPerson {
    const NAME: &str = "forget-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("forget-person", |page| {
        Ok(ForgetPerson { person: page.get("person")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        write_notes(call.node, call.album, Field::Listed, move |_, album, plan| {
            plan.add(album, person_named(album, &self.person)?.forget(album, clock_ms()));
            Ok(())
        })
        .await
    }
}
