//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use commands_core::prelude::*;
use node::feature::{BoxFuture, Feature, Task};

use crate::{answering, change_link, list_published, publish, view_link, web_space};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| Arc::new(PublishedLinks)],
    commands: &[
        Entry::command::<answering::list_answers::Answers>(Group::Details),
        Entry::typed::<publish::Arguments>("publish", Group::Sharing),
        Entry::request::<publish::Publish>(),
        Entry::typed::<list_published::Arguments>("published", Group::Sharing),
        Entry::request::<list_published::Publications>(),
        Entry::request::<change_link::ChangeLink>(),
        Entry::request::<view_link::ViewLink>(),
        Entry::typed::<web_space::Arguments>("web-space", Group::Sharing),
        Entry::request::<web_space::ManageWebSpace>(),
    ],
};

/// Keeps the links up to date, and ends them in time.
struct PublishedLinks;

impl Feature for PublishedLinks {
    fn name(&self) -> &'static str {
        "publish"
    }

    fn tasks(&self) -> Vec<Task> {
        vec![
            Task::AtStart(|node| Box::pin(crate::keeper::end_expired(node))),
            Task::Chore(|node| Box::pin(crate::keeper::follow_all(node))),
        ]
    }

    fn report_health<'a>(&'a self, node: &'a Handle) -> BoxFuture<'a, Result<()>> {
        Box::pin(crate::keeper::report_all(node))
    }
}
