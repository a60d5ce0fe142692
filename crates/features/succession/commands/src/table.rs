//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use node::feature::{Feature, Task};
use node::space::AnySpace;

use crate::{continue_album, enter_album, follow_albums, hand_over, set_role, successions};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| Arc::new(Successions)],
    commands: &[
        Entry::typed::<enter_album::Arguments>("enter-album", Group::Album),
        Entry::request::<enter_album::EnterAlbum>(),
        Entry::typed::<set_role::Arguments>("set-role", Group::Sharing),
        Entry::command::<continue_album::ContinueAlbum>(Group::Album),
        Entry::request::<hand_over::HandOver>(),
        Entry::request::<follow_albums::FollowAlbums>(),
        Entry::request::<successions::Successions>(),
    ],
};

/// Follows albums to their new owners.
struct Successions;

impl Feature for Successions {
    fn name(&self) -> &'static str {
        "succession"
    }

    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        &[&crate::carrying::CARRIED, &crate::continue_album::WITHOUT]
    }

    fn tasks(&self) -> Vec<Task> {
        vec![Task::Chore(|node| Box::pin(crate::keeper::run(node)))]
    }
}
