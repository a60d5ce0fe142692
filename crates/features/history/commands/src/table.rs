//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::{history, purge};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::command::<history::get_or_set::GetOrSet>(Group::Images),
        Entry::command::<history::undo::Undo>(Group::History),
        Entry::command::<history::log::Log>(Group::History),
        Entry::typed::<history::conflicts::Conflicts>("conflicts", Group::History),
        Entry::command::<history::why::Why>(Group::History),
        Entry::command::<history::diff::Diff>(Group::History),
        Entry::typed::<purge::trash::Arguments>("trash", Group::History),
        Entry::request::<purge::trash::Trash>(),
        Entry::request::<purge::expiry::ExpireTrash>(),
        Entry::typed::<purge::restore::Arguments>("restore", Group::History),
        Entry::request::<purge::restore::RestoreImages>(),
        Entry::typed::<purge::purge_images::Arguments>("purge", Group::History),
        Entry::request::<purge::purge_images::Purge>(),
        Entry::typed::<purge::empty_trash::EmptyTrash>("empty-trash", Group::History),
        Entry::typed::<purge::purges::Arguments>("purges", Group::History),
        Entry::request::<purge::purges::Purges>(),
        Entry::request::<purge::purges::CallBack>(),
        Entry::request::<history::seen::Seen>(),
        Entry::request::<history::missed_news::ReadMissedNews>(),
    ],
};
