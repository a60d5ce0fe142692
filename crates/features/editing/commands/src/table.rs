//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use node::feature::{Feature, Task};

use crate::{editing, viewing};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| Arc::new(Merging)],
    commands: &[
        Entry::typed::<editing::filter::Arguments>("filter", Group::Images),
        Entry::request::<editing::filter::Filter>(),
        Entry::request::<editing::filter::FilterMany>(),
        Entry::request::<editing::filter::EditPhotos>(),
        Entry::typed::<viewing::filters::Filters>("filters", Group::Images),
        Entry::typed::<viewing::preview::Preview>("preview", Group::Images),
        Entry::typed::<viewing::compare::Arguments>("compare", Group::Images),
        Entry::command::<editing::verify::Verify>(Group::Images),
        Entry::typed::<editing::stage::Arguments>("stage", Group::Images),
        Entry::request::<editing::stage::Stage>(),
        Entry::request::<editing::recipe_names::NameRecipes>(),
        Entry::request::<editing::stage_made::StageRows>(),
        Entry::typed::<viewing::browse_album::Arguments>("browse", Group::Images),
        Entry::request::<viewing::browse_album::ContactSheet>(),
        Entry::typed::<viewing::show::Arguments>("show", Group::Images),
        Entry::request::<viewing::show::Picture>(),
        Entry::typed::<viewing::open::Locate>("open", Group::Images),
        Entry::request::<viewing::open::Locate>(),
        Entry::request::<viewing::picture_of::PictureOf>(),
    ],
};

/// Merges edits that were made apart.
struct Merging;

impl Feature for Merging {
    fn name(&self) -> &'static str {
        "editing"
    }

    fn tasks(&self) -> Vec<Task> {
        vec![Task::Chore(|node| Box::pin(editing::filter::merging::keep_merging(node)))]
    }
}
