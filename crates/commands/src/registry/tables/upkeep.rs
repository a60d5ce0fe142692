//! The commands of this crate. Within a group, the help lists them in this order.

use crate::backup;
use crate::backup::merge;
use crate::command::{Entry, Group};
use crate::history::{get_or_set, last_change, log, seen, undo, why};
use crate::purge::{empty_trash, expiry, purge_images, purges, restore, trash};
use crate::quitting::quit_album;
use crate::succession::{continue_album, follow_albums, hand_over, successions};
use crate::system::{
    block, central, complete, config, doctor, fsck, health, household, meanings, net, notices, offline,
    online, peers, prompt, replicas, send_to_vaults, shutdown, status, sync, unblock, unsent,
};

pub const COMMANDS: &[Entry] = &[
    Entry::typed::<quit_album::Arguments>("quit-album", Group::Album),
    Entry::request::<quit_album::QuitAlbum>(),
    Entry::command::<continue_album::ContinueAlbum>(Group::Album),
    Entry::request::<hand_over::HandOver>(),
    Entry::request::<follow_albums::FollowAlbums>(),
    Entry::request::<successions::Successions>(),
    Entry::command::<get_or_set::GetOrSet>(Group::Images),
    Entry::command::<undo::Undo>(Group::History),
    Entry::command::<log::Log>(Group::History),
    Entry::command::<why::Why>(Group::History),
    Entry::typed::<trash::Arguments>("trash", Group::History),
    Entry::request::<trash::Trash>(),
    Entry::request::<expiry::ExpireTrash>(),
    Entry::typed::<restore::Arguments>("restore", Group::History),
    Entry::request::<restore::RestoreImages>(),
    Entry::typed::<purge_images::Arguments>("purge", Group::History),
    Entry::request::<purge_images::Purge>(),
    Entry::typed::<empty_trash::EmptyTrash>("empty-trash", Group::History),
    Entry::typed::<purges::Arguments>("purges", Group::History),
    Entry::request::<purges::Purges>(),
    Entry::request::<purges::CallBack>(),
    Entry::request::<send_to_vaults::SendToVaults>(),
    Entry::command::<peers::Peers>(Group::System),
    Entry::command::<status::Status>(Group::System),
    Entry::command::<doctor::Doctor>(Group::System),
    Entry::command::<net::Net>(Group::System),
    Entry::command::<sync::Sync>(Group::System),
    Entry::command::<offline::Offline>(Group::System),
    Entry::command::<online::Online>(Group::System),
    Entry::command::<block::Block>(Group::System),
    Entry::request::<block::BlockAccount>(),
    Entry::command::<unblock::Unblock>(Group::System),
    Entry::typed::<config::Config>("config", Group::System),
    Entry::typed::<notices::Arguments>("notices", Group::System),
    Entry::request::<notices::Notices>(),
    Entry::request::<notices::TestNotice>(),
    Entry::request::<complete::Names>(),
    Entry::request::<meanings::LookUpWords>(),
    Entry::request::<seen::Seen>(),
    Entry::request::<health::ReportJob>(),
    Entry::request::<health::Health>(),
    Entry::request::<unsent::Unsent>(),
    Entry::request::<central::TrustCentral>(),
    Entry::request::<prompt::Prompt>(),
    Entry::request::<replicas::ReadReplicas>(),
    Entry::request::<last_change::LastChange>(),
    Entry::request::<shutdown::Shutdown>(),
    Entry::request::<household::ClearHome>(),
    Entry::request::<household::TakeOverHome>(),
    Entry::request::<fsck::CheckHome>(),
    Entry::request::<backup::Backup>(),
    Entry::request::<merge::MergeBackup>(),
];
