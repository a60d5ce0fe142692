//! The gallery's request for the notes about hand-overs and successors.

use crate::albums::succession_texts::SuccessionNote;
use crate::prelude::*;

#[non_exhaustive]
pub struct Successions {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SuccessionNotes {
    pub notes: Vec<SuccessionNote>,
    /// For the id of each archive, that of the album which is followed instead.
    pub followed: BTreeMap<String, String>,
}

impl Command for Successions {
    const ACCESS: Access = Access::Visitor;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let read = |node: &mut Node| {
            let archives = node.engine.shelves().map(|(id, _)| id).filter(|id| node.followed(*id) != *id);
            let followed = archives.map(|id| (id.hex(), node.followed(id).hex())).collect();

            SuccessionNotes { notes: crate::albums::succession_notes::quick(node), followed }
        };
        node.with(read).await.map(Reply::Successions)
    }
}

impl Show for SuccessionNotes {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        Page { notes: self.notes.iter().map(SuccessionNote::line).collect(), ..Page::default() }
    }
}
