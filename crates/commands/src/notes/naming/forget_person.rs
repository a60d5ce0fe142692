//! `forget-person`: takes a person off all photos.

use crdt::note::Field;

use crate::notes::writing::write_notes;
use crate::prelude::*;
use crate::selection::person::person_named;

/// Remove a person's name from all photos
///
/// Boxes and tags of that name go too, and neither suggestions nor files name the person again. The photos stay. So
/// does the name in the album's history, which members can read, and inside files that came with it.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype forget-person \"Aunt May\"
  /forgetPerson Postman")]
pub struct ForgetPerson {
    #[arg(skip)]
    pub album: Option<String>,
    /// The name of the person
    #[arg(value_name = "PERSON")]
    pub person: String,
}

impl ForgetPerson {
    arguments_are!([One(Person)].deleting());
}

impl Command for ForgetPerson {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        write_notes(node, self.album, Field::Listed, move |_, album, plan| {
            plan.add(album, person_named(album, &self.person)?.forget(album, clock_ms()));
            Ok(())
        })
        .await
    }
}
