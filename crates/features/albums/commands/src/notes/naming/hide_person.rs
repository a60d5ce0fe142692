//! `hide-person`: keeps a person out of lists.
//!
//! Effects of `hide-person`: none.

use crdt::note::Field;

use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::person::person_named;

/// Hide a person from lists, searches and suggestions
///
/// The person is hidden for all members. Their photos stay in the album, and --person still selects them. /people --hidden
/// also lists hidden people.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype hide-person Postman --off
  /hidePerson Postman")]
pub struct HidePerson {
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
    /// Show the person again
    #[arg(long)]
    pub off: bool,
}

impl Typed for HidePerson {
    arguments_are!([One(Person)]);
    asks_as_typed!();
}

impl Command for HidePerson {
    const NAME: &str = "hide-person";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("hide-person", |page| {
        Ok(HidePerson { person: page.get("person")?, off: page.get("off")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        write_notes(call.node, call.album, Field::Listed, move |_, album, plan| {
            let person = person_named(album, &self.person)?;
            plan.add(album, person.hide(!self.off, clock_ms()));
            plan.repeat_if_empty(album, person);
            Ok(())
        })
        .await
    }
}
