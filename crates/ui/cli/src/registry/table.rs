//! The commands of this crate, and the requests of the core.

use crate::cli::watch;
use commands_core::command::{Entry, FeatureEntry, Group};
use commands_core::control::{FollowMessages, Watch};

pub(crate) static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[
        |_, _| {
            std::sync::Arc::new(node::feature::StoredValues(&[&commands_core::changes::summaries::SUMMARIES]))
        },
        |_, _| std::sync::Arc::new(super::PAGE_RULES),
    ],
    commands: &[
        Entry::typed::<watch::Arguments>("watch", Group::Sharing),
        Entry::request::<Watch>(),
        Entry::request::<FollowMessages>(),
    ],
};
