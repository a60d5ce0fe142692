//! Recognises the undo of a repeated add.
//!
//! Adding an image that the album has already writes a *twin*: a second entry with the same file and name. Undoing that removes the
//! twin, but the image stays. To people that is no removal.

use crate::album::Album;
use crate::graph::{FactPosition, OpNumber};
use crate::history::Command;
use crate::live;
use crate::packed::Class;

impl Album {
    /// Whether a command is an undo that has done nothing but remove twins of images that are still in the album.
    #[doc(hidden)]
    pub fn undoes_only_twins(&self, command: &Command) -> bool {
        let removes_only_twins = |op: &OpNumber| {
            let removed = self.graph.node(*op).removed_facts();
            let adds_nothing = self.graph.facts_of(*op).next().is_none();

            adds_nothing && !removed.is_empty() && removed.iter().all(|fact| self.had_twin(*fact, *op))
        };

        command.undoes.is_some() && command.ops.iter().all(removes_only_twins)
    }

    /// Whether a live entry shows the same image as `fact`, and did so already when `op` was written.
    fn had_twin(&self, fact: FactPosition, op: OpNumber) -> bool {
        if self.graph.packed(fact).class() != Class::Image {
            return false;
        }

        let keys = live::image_keys(&self.graph, fact);
        self.live.images.of_file(&self.graph, &keys.hash).into_iter().any(|other| {
            let has_same_name = live::image_keys(&self.graph, other).name == keys.name;
            other != fact && has_same_name && self.graph.sees(op, other.op)
        })
    }
}
