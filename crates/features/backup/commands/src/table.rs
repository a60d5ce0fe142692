//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry};
use node::feature::{Feature, Task};

use crate::{Backup, merge};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| Arc::new(FirstStart)],
    commands: &[Entry::request::<Backup>(), Entry::request::<merge::MergeBackup>()],
};

/// Notices that a home was restored or moved.
struct FirstStart;

impl Feature for FirstStart {
    fn name(&self) -> &'static str {
        "backup"
    }

    fn tasks(&self) -> Vec<Task> {
        vec![Task::AtStart(|node| Box::pin(crate::first_start::notice_new_place(node)))]
    }
}
