//! Plugs the commands into the node, the part of calotype that keeps the albums and talks to other members.
//!
//! The crate `node` knows no command. It reads requests of any type that implements its trait `Requests` from a local socket, and
//! calls `carry_out` for each. This file implements that trait, with the steps that come before and after every command.

use albums_commands::albums::create_album::CreateAlbum;
use commands_core::command::Command;
use commands_core::common::absent_albums;
use history_commands::history::last_change::settle_undo;
use history_commands::history::undo::Undo;
use members_commands::people::join::Join;
use quitting_commands::quit_album::QuitAlbum;
use std::path::PathBuf;
use std::pin::Pin;

use album_import::exclusion_doubts;
use commands_core::selection::all_albums::ALL_ALBUMS;
use messages::{Code, Failure};
use node::ids::AlbumLabel;
use node::loading::{Need, OneAlbum};
use node::run::Handle;
use node::{ProgressSender, Requests, RunningNode};
use serde::Deserialize;
use terminal::shorten;
use tracing::Instrument as _;

use super::{consent, typed_extension};
use crate::api::{AddImage, FindWatchedAlbum};
use albums_commands::albums::heir_warning::WarningsBefore;
use commands_core::command::asking::on_behalf_of;
use commands_core::command::{PartlyDone as _, Reply, Request, Result, SentRequest};
use commands_core::control::{FollowMessages, Watch, lines};
use commands_core::edits::with_edit_guard;
use commands_core::entrances::AudiencesBefore;
use commands_core::prelude::blocking;
use commands_core::selection::select::SelectionReport;
use commands_core::selection::shared_names::SharedNames;
use commands_core::selection::short_names;
use gallery_api::page_command::{InAllAlbums, PageCommand};
use members_commands::people::invite::Invite;
use publish_commands::change_link::ChangeLink;
use publish_commands::still_shown::ShownBefore;
use status_commands::unsent::Unsent;

/// Starts a node that has these commands. With `need`, it loads the other albums only when something asks for them.
///
/// The future is boxed because an unboxed one would be compiled in each crate that polls it. With the box it is compiled
/// once, in this crate and with this crate's optimisation.
pub fn start(
    config: node::Config,
    start_choices: node::StartChoices,
    need: Option<OneAlbum>,
) -> Pin<Box<dyn Future<Output = Result<RunningNode>> + Send>> {
    Box::pin(node::start::<ReceivedRequest>(config, start_choices, need, super::node_features()))
}

/// A request that has come over the socket.
#[derive(Deserialize)]
#[serde(try_from = "SentRequest")]
struct ReceivedRequest(Request);

impl TryFrom<SentRequest> for ReceivedRequest {
    type Error = Failure;

    fn try_from(sent: SentRequest) -> Result<Self> {
        super::read_request(&sent).map(ReceivedRequest)
    }
}

impl Requests for ReceivedRequest {
    type Reply = Reply;

    fn last_lines(result: Result<Reply>) -> Vec<u8> {
        lines::last_lines(result)
    }

    fn watches(&self) -> bool {
        self.0.is::<Watch>()
    }

    fn follows_messages(&self) -> bool {
        self.0.is::<FollowMessages>()
    }

    fn is_work(&self) -> bool {
        self.0.pauses_background_work()
    }

    fn need(&self) -> Need {
        if self.0.get::<Unsent>().is_some_and(|unsent| unsent.only_new) {
            return Need::WhateverIsLoaded;
        }
        self.0.only_album().map_or(Need::WholeHome, Need::OneAlbum)
    }

    async fn carry_out(self, node: Handle, progress_sender: ProgressSender) -> Result<Reply> {
        let Some(page_command) = self.0.get::<PageCommand>().cloned() else {
            return carry_out(self.0, node, progress_sender).await;
        };

        // It makes an ordinary request, which takes the usual steps.
        let span = tracing::info_span!("page", name = shorten(&page_command.command, 40));
        let answer = Box::pin(page_command.run_with(carry_out_for_page, &node, &progress_sender));
        answer.instrument(span).await.map(Reply::new)
    }
}

/// Carries a request out, with the steps that come before and after every command.
pub fn carry_out(
    request: Request,
    node: Handle,
    progress_sender: ProgressSender,
) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>> {
    in_span(request, Sender::Door, node, progress_sender)
}

fn carry_out_for_page(
    request: Request,
    node: Handle,
    progress_sender: ProgressSender,
) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>> {
    in_span(request, Sender::Page, node, progress_sender)
}

/// Gives a request a span, so that the log says which command has written a line.
fn in_span(
    request: Request,
    sender: Sender,
    node: Handle,
    progress_sender: ProgressSender,
) -> Pin<Box<dyn Future<Output = Result<Reply>> + Send>> {
    let span = tracing::info_span!("command", name = request.name());
    Box::pin(async move { check_and_run(request, sender, &node, &progress_sender).await }.instrument(span))
}

#[derive(PartialEq)]
enum Sender {
    Door,
    /// The gallery's page points at photos by their hashes.
    Page,
}

async fn check_and_run(
    mut request: Request,
    sender: Sender,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<Reply> {
    // 1. Find out what the request means, and whether it may go on. Another album may become the current one meanwhile, but a code
    // has to be for the one that was meant.
    if request.is::<Invite>() && request.album.is_none() {
        request.album = node.with(|node| node.album_id(None).ok().map(AlbumLabel::from)).await?;
    }
    if let Some(undo) = request.get::<Undo>().cloned() {
        let (undo, agreed) = (undo.in_album(request.album.clone()), request.agreed.clone());
        request = node.read_snapshot(move |node| settle_undo(node, undo)).await??.into();
        request.agreed = agreed;
    }
    Box::pin(succession_commands::before_edit::follow_hand_overs(node, &request)).await?;
    let (mut match_doubts, mut selection_report) = (Vec::new(), SelectionReport::default());
    let album = if request.is::<InAllAlbums>() { Some(ALL_ALBUMS.into()) } else { request.album.clone() };
    if let Some(select) = request.selection() {
        Box::pin(select.look_up(node, album.clone(), progress_sender)).await?;
        (match_doubts, selection_report) = (select.doubts(), select.listen());
    }
    if let Some(change) = request.get::<ChangeLink>() {
        match_doubts = Box::pin(change.match_doubts(node, progress_sender)).await?;

        // Its names are those of the link's album, which need not be the current one.
        if !change.select.typed_names.is_empty() {
            let album_of_link = Box::pin(publish_commands::album_of_link(node, &change.id)).await?;
            request.album = Some(album_of_link.into());
        }
    }
    if let Some((patterns, paths)) = exclusions_of(&request).filter(|(patterns, _)| !patterns.is_empty()) {
        match_doubts = blocking(move || exclusion_doubts(&patterns, &paths)).await;
    }
    let changes = request.changes();
    if changes {
        commands_core::rights::refuse_if_revoked(node).await?;
    }
    short_names::complete_names(&mut request, node).await?;

    // 2. Refuse a name that several images have, and ask before something is revealed.
    if sender == Sender::Door
        && let Some(names) = SharedNames::before(&mut request)
    {
        Box::pin(names.refuse(node)).await?;
    }
    consent::require_for_doubts(&request, &match_doubts)?;
    Box::pin(consent::require_for_credentials(&request, node)).await?;
    let fed_album = Box::pin(consent::require_for_sharing(&request, node)).await?;
    on_behalf_of(request.clone(), Box::pin(consent::require_for_originals(&request, node, progress_sender)))
        .await?;
    let guard = Box::pin(consent::require_for_uncovering(&request, node)).await?;

    // 3. Note what the warnings will be compared with.
    let typed_file = request.typed_file();
    let shown_before = if changes { Box::pin(ShownBefore::read(node, progress_sender)).await } else { None };
    let heirs_before = if changes { Some(WarningsBefore::read(node).await?) } else { None };
    let audiences_before = if request.only_looks() { None } else { Some(AudiencesBefore::read(node).await?) };

    let breaks_undo = request.is::<CreateAlbum>() || request.is::<Join>() || request.is::<QuitAlbum>();

    // 4. Run it. A failure may carry a reply about the part that was done.
    let result = match request.get::<InAllAlbums>().cloned() {
        Some(change) => {
            let work = change.run_with(request.agreed.clone(), carry_out_for_page, node, progress_sender);
            let result = on_behalf_of(request, Box::pin(work)).await;
            Box::pin(with_absent_albums(result, node)).await
        }
        None => {
            let asker = request.clone();
            on_behalf_of(asker, with_edit_guard(guard, request.run(node, progress_sender))).await
        }
    };
    if breaks_undo && result.is_ok() {
        node.note_break_in_commands().await?;
    }
    if let Some(fed_album) = fed_album
        && let Err(failure) = Box::pin(fed_album.note_agreement(node)).await
    {
        // The phones' files then wait for another yes, and `status` says so on their computers.
        tracing::warn!("the yes to sharing a phone's album was not stored: {}", failure.message);
    }
    let (mut reply, failure) = match result {
        Ok(reply) => (reply, None),
        Err(failure) => {
            let failure = with_offline_hint(with_privacy_hint(failure), node);
            let Some(part) = failure.any_reply().cloned() else {
                return Err(selection_report.explain(failure));
            };
            (part, Some(failure))
        }
    };

    // 5. Add the warnings to those that the command has found itself.
    reply.warnings.match_doubts = match_doubts;
    reply.warnings.emptied_by = selection_report.emptied_by();
    reply.warnings.tie = selection_report.tie();
    reply.warnings.ungrouped = selection_report.ungrouped();
    if let Some(heirs_before) = heirs_before
        && let Some(warning) = Box::pin(heirs_before.of_written_album(node)).await
    {
        reply.warnings.heir_warning = Some(warning);
    }
    if let Some(typed_file) = typed_file {
        reply.warnings.wrong_extension =
            Box::pin(typed_extension::check(typed_file, album, &reply, node)).await;
    }
    if let Some(audiences_before) = audiences_before {
        // The command has succeeded, so this must not fail it.
        reply.warnings.audience_changes = Box::pin(audiences_before.changes(node)).await.unwrap_or_default();
    }
    if let Some(shown_before) = shown_before {
        reply.warnings.still_shown.extend(Box::pin(shown_before.links_behind(node, progress_sender)).await);
    }

    match failure {
        Some(failure) => Err(reply.attached_to(failure)),
        None => Ok(reply),
    }
}

/// A change of all albums is not complete while this computer lacks one of them.
async fn with_absent_albums(result: Result<Reply>, node: &Handle) -> Result<Reply> {
    let reply = result?;
    match absent_albums::shortfall_of_change(node, "nothing is changed there").await? {
        Some(shortfall) => Err(reply.attached_to(shortfall)),
        None => Ok(reply),
    }
}

/// The patterns of `--exclude`, and the paths that are searched.
fn exclusions_of(request: &Request) -> Option<(Vec<String>, Vec<PathBuf>)> {
    let of_adding = request.get::<AddImage>().map(|add| (add.exclude.clone(), add.paths.clone()));
    of_adding.or_else(|| {
        request.get::<FindWatchedAlbum>().map(|watch| (watch.exclude.clone(), vec![watch.dir.clone()]))
    })
}

/// Whatever could not be reached, other advice does not help while the node is offline.
fn with_offline_hint(mut failure: Failure, node: &Handle) -> Failure {
    if failure.code == Code::Unreachable
        && node.is_offline()
        && failure.cause() != Some(&messages::Cause::Offline)
    {
        failure.hint = format!("this peer is offline, so try \0/online first; {}", failure.hint);
        return failure.caused_by(messages::Cause::Offline);
    }
    failure
}

/// A node that runs as a service may be kept from files that the user's terminal can read, whichever command names them.
fn with_privacy_hint(mut failure: Failure) -> Failure {
    let of_files = failure.any_reply().map(Reply::content_json).into_iter();
    if let Some(hint) =
        of_files.chain([failure.message.clone()]).find_map(|text| platform::sandbox::privacy_hint(&text))
    {
        hint.clone_into(&mut failure.hint);
    }
    failure
}
