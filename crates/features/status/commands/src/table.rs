//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use node::feature::StoredValues;

use crate::{
    block, central, complete, config, demo_peer, doctor, fsck, health, household, meanings, net, notices,
    offline, online, peers, prompt, replicas, send_to_vaults, shutdown, status, sync, unblock, unsent,
};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| {
        Arc::new(StoredValues(&[
            &crate::notices::SWITCHES,
            &crate::notices::alarms::ALARMS,
            &crate::offline::OFFLINE_SINCE,
        ]))
    }],
    commands: &[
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
        Entry::request::<demo_peer::DisturbGossip>(),
        Entry::request::<demo_peer::RateInBurst>(),
        Entry::request::<health::ReportJob>(),
        Entry::request::<health::Health>(),
        Entry::request::<unsent::Unsent>(),
        Entry::request::<central::TrustCentral>(),
        Entry::request::<prompt::Prompt>(),
        Entry::request::<replicas::ReadReplicas>(),
        Entry::request::<shutdown::Shutdown>(),
        Entry::request::<household::ClearHome>(),
        Entry::request::<household::TakeOverHome>(),
        Entry::request::<fsck::CheckHome>(),
    ],
};
