//! Plugs the commands into the node, the part of calotype that keeps the albums and talks to other members.
//!
//! The crate `node` knows no command. It reads requests of any type that implements its trait `Requests` from a local socket, and
//! calls `carry_out` for each. This file implements that trait for [`Request`], and starts a node with it.

use std::pin::Pin;

use node::loading::{Need, OneAlbum};
use node::run::Handle;
use node::{ProgressSender, Requests, RunningNode};

use super::{Reply, Request};
use crate::account::new_device::RecoveryKeys;
use crate::albums::heir_warning::WarningsBefore;
use crate::api::{Code, Failure, Result};
use crate::editing::filter::merging;
use crate::extension::AddedFlags;
use crate::published::still_shown::ShownBefore;
use crate::selection::shared_names::SharedNames;
use crate::selection::short_names;
use crate::system::uncovers::Uncovers;

/// Starts a node that has these commands.
///
/// The future is boxed because an unboxed one would be compiled in each crate that polls it. With the box it is compiled
/// once, in this crate and with this crate's optimisation.
pub fn start(
    config: node::Config,
    start_choices: node::StartChoices,
) -> Pin<Box<dyn Future<Output = Result<RunningNode>> + Send>> {
    start_for(config, start_choices, None)
}

/// As [`start`], for a command that may need only one album.
pub(crate) fn start_for(
    config: node::Config,
    start_choices: node::StartChoices,
    need: Option<OneAlbum>,
) -> Pin<Box<dyn Future<Output = Result<RunningNode>> + Send>> {
    // A restored home is noticed before any of its links is touched.
    let tasks = vec![
        crate::backup::first_start::TASK,
        crate::published::keeper::START_TASK,
        crate::published::keeper::TASK,
        crate::succession::keeper::TASK,
        crate::vaults::account_files::TASK,
        merging::TASK,
    ];
    Box::pin(node::start_for::<Request>(config, start_choices, need, tasks))
}

impl Request {
    /// For a request that another one carries out. Boxed, as the future of all requests contains that of the other one.
    pub(crate) fn carry_out_boxed(
        self,
        node: Handle,
        progress_sender: ProgressSender,
    ) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>> {
        self.carry_out_with_flags(AddedFlags::default(), node, progress_sender)
    }

    pub(super) fn carry_out_with_flags(
        self,
        flags: AddedFlags,
        node: Handle,
        progress_sender: ProgressSender,
    ) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>> {
        Box::pin(self.check_and_run(flags, node, progress_sender))
    }

    /// The reply may have added keys.
    async fn check_and_run(
        mut self,
        flags: AddedFlags,
        node: Handle,
        progress_sender: ProgressSender,
    ) -> Result<Reply> {
        if let Request::Invite(invite) = &mut self {
            invite.name_current_album(&node).await?;
        }
        if self.changes() {
            crate::rights::refuse_if_revoked(&node).await?;
        }

        short_names::complete_names(&mut self, &node).await?;
        let shared_names = match SharedNames::before(&mut self) {
            Some(names) => Some(Box::pin(names.find(&node)).await?),
            None => None,
        };
        let typed_file = self.typed_file();
        let shown_before =
            if self.changes() { Box::pin(ShownBefore::read(&node, &progress_sender)).await } else { None };
        let warnings_before = if self.changes() { Some(WarningsBefore::read(&node).await?) } else { None };
        let uncovered = match Uncovers::before(&self) {
            Some(uncovers) => Some(Box::pin(uncovers.find(&node)).await?),
            None => None,
        };

        let run_with_flags =
            self.flag_receiver().map(|receiver| receiver.start(&flags, &node, &progress_sender));
        let mut result = match run_with_flags {
            Some(run) => run?.await,
            None => self.run(&node, &progress_sender).await,
        };
        if let Some(uncovered) = uncovered {
            result = uncovered.add_to(result);
        }
        let mut reply = result.map_err(|failure| with_offline_hint(with_privacy_hint(failure), &node))?;
        if let Some(shared_names) = shared_names {
            reply = reply.with_keys(&shared_names);
        }
        if let Some(warnings_before) = warnings_before {
            reply = Box::pin(warnings_before.add_to(reply, &node)).await;
        }
        if let Some(typed_file) = typed_file {
            reply = Box::pin(typed_file.add_to(reply, &node)).await;
        }

        match shown_before {
            Some(shown_before) => Ok(Box::pin(shown_before.add_to(reply, &node, &progress_sender)).await),
            None => Ok(reply),
        }
    }
}

impl Requests for Request {
    type Reply = Reply;

    /// `Watch` gets a stream of news instead of one reply.
    fn watches(&self) -> bool {
        *self == Request::Watch
    }

    fn is_work(&self) -> bool {
        match self {
            Request::Extended(extended) => extended.request.pauses_background_work(),
            request => request.pauses_background_work(),
        }
    }

    fn need(&self) -> Need {
        match self {
            Request::Extended(extended) if matches!(*extended.request, Request::Unsent(_)) => {
                extended.request.need()
            }
            Request::Unsent(unsent) if unsent.only_new => Need::WhateverIsLoaded,
            request => request.only_album().map_or(Need::WholeHome, Need::OneAlbum),
        }
    }

    async fn carry_out(self, node: Handle, progress_sender: ProgressSender) -> Result<Reply> {
        // This is not in `check_and_run`, since a succession carries out requests of its own.
        let request: &Request = match &self {
            Request::Extended(extended) => &extended.request,
            request => request,
        };
        Box::pin(crate::succession::before_edit::follow_hand_overs(&node, request)).await?;

        match self {
            // Nearly every typed command comes in this envelope. It skips `Request::run`, whose frame is large without optimisation.
            Request::Extended(extended) => crate::command::run_boxed(extended, &node, &progress_sender).await,
            request => request
                .carry_out_boxed(node, progress_sender)
                .await
                .map(Reply::without_keys)
                .map_err(without_keys),
        }
    }
}

/// The failure with the reply that it carries as that was released.
fn without_keys(mut failure: Failure) -> Failure {
    if let Some(reply @ Reply::Extended(_)) = Reply::from_failure(&failure) {
        let recovery: RecoveryKeys = reply.keys().unwrap_or_default();
        failure.hint.extend(recovery.links_warning().map(|warning| format!("; also, {warning}")));
        failure.reply = reply.without_keys().for_failure();
    }
    failure
}

/// Whatever could not be reached, other advice does not help while the node is offline.
fn with_offline_hint(mut failure: Failure, node: &Handle) -> Failure {
    if failure.code == Code::Unreachable
        && node.is_offline()
        && failure.cause() != Some(&messages::Cause::Offline)
    {
        failure.hint = format!("this peer is offline, so try /online first; {}", failure.hint);
        return failure.caused_by(messages::Cause::Offline);
    }
    failure
}

/// A node that runs as a service may be kept from files that the user's terminal can read, whichever command names them.
fn with_privacy_hint(mut failure: Failure) -> Failure {
    let of_files = failure.reply.iter().filter_map(|reply| serde_json::to_string(reply).ok());
    if let Some(hint) =
        of_files.chain([failure.message.clone()]).find_map(|text| platform::sandbox::privacy_hint(&text))
    {
        hint.clone_into(&mut failure.hint);
    }
    failure
}
