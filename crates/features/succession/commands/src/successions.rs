//! The gallery's request for the notes about hand-overs and successors.
//!
//! Effects of `Successions`: none.

use crate::follow_albums::last_heard;
pub use crate::splits::AlbumSplit;
use albums_commands::albums::succession_texts::SuccessionNote;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Successions {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SuccessionNotes {
    pub notes: Vec<SuccessionNote>,
    /// For the id of each archive, that of the album which is followed instead.
    pub followed: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<AlbumSplit>,
    /// For the name of each album's owner: when this computer was last connected with one of theirs, if it ever was.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub owners_heard: BTreeMap<String, String>,
}

impl Command for Successions {
    const NAME: &str = "successions";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = SuccessionNotes;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read = |node: &mut Node| {
            let archives = node.engine.shelves().map(|(id, _)| id).filter(|id| node.followed(*id) != *id);
            let followed = archives.map(|id| (id.hex(), node.followed(id).hex())).collect();

            SuccessionNotes {
                notes: albums_commands::albums::succession_notes::quick(node),
                followed,
                splits: crate::splits::all(node),
                owners_heard: owners_heard(node),
            }
        };
        call.node.with(read).await
    }
}

fn owners_heard(node: &Snapshot) -> BTreeMap<String, String> {
    let owners: BTreeSet<UserId> = node.engine.albums().filter_map(Album::owner).collect();
    let with_time = |owner: UserId| Some((node.name_of(&owner), rfc3339(last_heard(node, owner)?)));
    owners.into_iter().filter_map(with_time).collect()
}

impl Show for SuccessionNotes {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("notes followed splits owners_heard"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        Page { notes: self.notes.iter().map(SuccessionNote::line).collect(), ..Page::default() }
    }
}
