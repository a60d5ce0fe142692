//! The request by which `household remove` takes the files out of a person's home (`node::albums::clear_store`).
//!
//! Effects of `ClearHome`: part of `household remove`.

use node::custody::{Custody, Place, not_taken_over};
use node::household::Household;

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ClearHome {
    /// If this is false, the originals are only counted.
    pub is_confirmed: bool,
}

/// The originals that the home had when the request came, also those in a trash or an archive.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HomeContents {
    pub originals: u64,
    /// How many of them no other member is known to have.
    pub last_copies: u64,
}

impl HomeContents {
    fn of(node: &Snapshot) -> Self {
        let mut originals = BTreeSet::new();
        let mut held_by_others = BTreeSet::new();

        for album in node.engine.albums_and_archives() {
            let custody = Custody::of(node, album);
            let is_other_member =
                |place: &Place| place.holder().is_some_and(|home| Some(home.user) != node.user());
            let plan = node::albums::plan_quit(node, album);
            let here =
                plan.originals().map(|original| original.blob).filter(|file| node.engine.is_here(file));

            for file in not_taken_over(node, album.id(), here.collect()) {
                originals.insert(file);
                if custody.verdict_of(&file, is_other_member).exists() {
                    held_by_others.insert(file);
                }
            }
        }

        let last_copies = originals.len() - held_by_others.len();
        HomeContents { originals: originals.len() as u64, last_copies: last_copies as u64 }
    }
}

impl Command for ClearHome {
    const NAME: &str = "clear-home";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = HomeContents;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if call.node.with(|node| Household::person_of(node.home.path()).is_none()).await? {
            let message = "this is not the home of somebody who was added to a household";
            return Err(Failure::new(Code::Denied, message, "`calotype household` lists those"));
        }

        let contents = call.node.read_snapshot(HomeContents::of).await?;
        if self.is_confirmed {
            Box::pin(node::albums::clear_store(call.node, call.progress)).await?;
        }
        Ok(contents)
    }
}

impl Show for HomeContents {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let originals = human::count(self.originals, "original", "originals");
        let mut out = format!("The home has {originals}.\n");

        if self.last_copies > 0 {
            out += &format!(
                "No other member is known to have {} of them. Those are set aside, and kept until you delete them.\n",
                human::group_digits(self.last_copies)
            );
        }
        out.into()
    }
}
