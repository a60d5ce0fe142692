//! `merge-people`: makes one person of several.
//!
//! Effects of `merge-people`: none.

use crdt::note::Field;

use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::person::person_named;

/// Merge several people into one person
///
/// The person gets the name that you give last. The other names still find the person. To separate the people again, use
/// /splitPerson.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype merge-people Granny Oma Grandma
  /mergePeople Oma Grandma")]
pub struct MergePeople {
    /// Names of the people, ending with the name to keep
    #[arg(value_name = "PERSON", num_args = 2.., required = true)]
    pub people: Vec<String>,
}

impl Typed for MergePeople {
    arguments_are!([Many(Person)]);
    asks_as_typed!();
}

impl Command for MergePeople {
    const NAME: &str = "merge-people";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("merge-people", |page| {
        Ok(MergePeople { people: page.get("people")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        write_notes(call.node, call.album, Field::Same, move |_, album, plan| {
            let people: Vec<_> =
                self.people.iter().map(|name| person_named(album, name)).collect::<Result<_>>()?;
            if let Some((staying, others)) = people.split_last() {
                plan.add(album, others.iter().flat_map(|it| it.merge_into(staying, clock_ms())).collect());
                plan.repeat_if_empty(album, staying);
            }
            Ok(())
        })
        .await
    }
}
