//! Exchanges the signed ops about members with a central server, so that a computer that was off hears of a removal or of a new
//! member without meeting anybody (docs/internals/protocol.md §12).
//!
//! The central's answer to `albums` has a summary of its ops for each album. Only where that differs from the ops here are any
//! fetched or sent. Every member sends what the central lacks, whoever has signed it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use central::proto::MemberOpsSummary;
use central::{Client, ClientError};
use crdt::id::{AlbumId, Digest, UserId};
use crdt::member_ops::{UncheckedOp, digest_of_ids};

use crate::common::blocking;
use crate::run::{Handle, Node};

/// What was exchanged in one session at a central.
#[derive(Default)]
pub(super) struct MemberOpExchange {
    /// The albums that the central lists for this user. `None` until it has been asked.
    albums: Option<BTreeMap<AlbumId, Progress>>,
}

/// How far the exchange about one album has come.
#[derive(Default)]
struct Progress {
    /// The album's owner, according to the central.
    owner: Option<UserId>,
    /// What the central had when it last listed the album.
    summary: Option<MemberOpsSummary>,
    /// The summary, and the version of the ops here, at the last exchange.
    exchanged: Option<(Option<MemberOpsSummary>, Version)>,
    /// How many ops were here then.
    own_count: usize,
    /// How many of the central's ops, from the first on, are here.
    taken_count: usize,
    /// The ids of the ops that the central has, or was offered.
    known_there: BTreeSet<Digest>,
    has_refused: bool,
}

/// Changes whenever another exchange about an album may achieve more.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Version {
    Here((usize, usize)),
    /// The album may be the successor of one of these many albums, which know of its owner. Its ops then prove that.
    Absent {
        shared_count: usize,
    },
}

impl Version {
    /// `None` if the album's ops are of no use here.
    fn of(node: &Node, id: AlbumId, owner: Option<UserId>) -> Option<Version> {
        if node.engine.album(&id).is_some_and(crdt::Album::has_genesis) {
            return Some(Version::Here(node.engine.member_ops_version(&id)));
        }

        let owner = owner.filter(|_| !node.left_out.contains(&id))?;
        let shared_count = node.engine.albums_that_know(&owner);
        (shared_count > 0).then_some(Version::Absent { shared_count })
    }
}

impl MemberOpExchange {
    /// Takes in the central's answer to `albums`.
    pub(super) fn note_listing(&mut self, listing: &central::client::Listing) {
        let mut before = self.albums.take().unwrap_or_default();
        let with_progress = listing.albums.iter().map(|entry| {
            let progress = before.remove(&entry.album).unwrap_or_default();
            let summary = listing.member_ops.get(&entry.album).copied();
            (entry.album, Progress { owner: Some(entry.owner), summary, ..progress })
        });
        self.albums = Some(with_progress.collect());
    }

    /// Notes that the central has taken an album's list, and so takes its ops.
    pub(super) fn note_listed(&mut self, album: AlbumId) {
        if let Some(albums) = &mut self.albums {
            albums.entry(album).or_default();
        }
    }

    /// Whether the central has refused one of this user's ops in this album.
    pub(super) fn has_refused(&self, album: &AlbumId) -> bool {
        self.albums.as_ref().and_then(|albums| albums.get(album)).is_some_and(|it| it.has_refused)
    }

    /// Fetches and sends what is new, for all albums or for `only` one. While the user is offline, members are to notice nothing of
    /// each other.
    pub(super) async fn exchange(
        &mut self,
        handle: &Handle,
        client: &Client,
        only: Option<AlbumId>,
    ) -> Result<(), ClientError> {
        self.exchange_once(handle, client, |id, _| only.is_none_or(|it| it == id)).await?;

        // The ops of one album may name an heir who was unknown here, and those of the heir's album the next heir.
        for _ in 0..crdt::succession::HAND_OVERS_MAX {
            let is_absent = |_, version| only.is_none() && matches!(version, Version::Absent { .. });
            if !self.exchange_once(handle, client, is_absent).await? {
                break;
            }
        }
        Ok(())
    }

    /// Returns whether anything was new about one of the chosen albums.
    async fn exchange_once(
        &mut self,
        handle: &Handle,
        client: &Client,
        is_chosen: impl Fn(AlbumId, Version) -> bool,
    ) -> Result<bool, ClientError> {
        let Some(albums) = self.albums.as_mut().filter(|_| !handle.is_offline()) else { return Ok(false) };

        let owners: Vec<(AlbumId, Option<UserId>)> = albums.iter().map(|(id, it)| (*id, it.owner)).collect();
        let read_versions = move |node: &mut Node| {
            let version_of = |(id, owner)| Some((id, Version::of(node, id, owner)?));
            owners.into_iter().filter_map(version_of).collect::<Vec<_>>()
        };

        let mut was_any_new = false;
        for (id, version) in handle.with(read_versions).await.unwrap_or_default() {
            let progress = albums.entry(id).or_default();
            if !is_chosen(id, version) || progress.exchanged == Some((progress.summary, version)) {
                continue;
            }
            if matches!(version, Version::Absent { .. }) {
                *progress =
                    Progress { owner: progress.owner, summary: progress.summary, ..Progress::default() };
            }

            match progress.exchange(handle, client, id).await {
                // The list may have dropped this user a moment ago.
                Err(ClientError::Refused(refusal)) => {
                    tracing::debug!("ops about the members of {}: {refusal}", id.hex());
                    progress.has_refused = true;
                }
                outcome => {
                    outcome?;
                    progress.exchanged = Some((progress.summary, version));
                    was_any_new = true;
                }
            }
        }
        Ok(was_any_new)
    }
}

impl Progress {
    async fn exchange(&mut self, handle: &Handle, client: &Client, id: AlbumId) -> Result<(), ClientError> {
        let Ok(mut own) = handle.with(move |node| node.engine.member_ops_for_central(&id)).await else {
            return Ok(());
        };

        if let Some(summary) = self.summary.filter(|summary| summary.digest == digest_of_ids(own.keys())) {
            self.taken_count = summary.count;
            self.known_there = own.into_keys().collect();
            return Ok(());
        }

        // An op that was turned down may be welcome once there are further ops here, but not after each new photo.
        let is_summary_new = self.exchanged.is_none_or(|(summary, _)| summary != self.summary);
        let has_more_here = std::mem::replace(&mut self.own_count, own.len()) != own.len();
        if self.summary.is_some_and(|it| it.count > self.taken_count) && (is_summary_new || has_more_here) {
            self.fetch(handle, client, id).await?;
        }

        own.retain(|op, _| !self.known_there.contains(op));
        if own.is_empty() {
            return Ok(());
        }

        // Nobody may learn of an op before it is on the disk. If its write fails, the album no longer has it afterwards.
        let unsent: Vec<Digest> = own.keys().copied().collect();
        let read_texts = move |node: &mut Node| (node.engine.member_ops(&id, &own), node.queued_writes());
        let Ok((mut ops, written)) = handle.with(read_texts).await else { return Ok(()) };
        let _ = written.await;

        let stored =
            handle.with(move |node| node.engine.member_ops_for_central(&id)).await.unwrap_or_default();
        ops.retain(|op| stored.contains_key(&op.id));

        // The central may not know that somebody was once a curator. That says nothing about this user's own changes.
        let me = handle.with(|node| node.user()).await.ok().flatten();
        let (own_ops, all_ops) = (ops.iter().filter(|op| Some(op.by) == me), ops.iter());
        if !client.member_ops_put(id, all_ops.map(|op| op.text.clone()).collect()).await? {
            self.has_refused |=
                !client.member_ops_put(id, own_ops.map(|op| op.text.clone()).collect()).await?;
        }

        self.known_there.extend(unsent.into_iter().filter(|op| stored.contains_key(op)));
        Ok(())
    }

    async fn fetch(&mut self, handle: &Handle, client: &Client, id: AlbumId) -> Result<(), ClientError> {
        let texts = client.member_ops(id, self.taken_count).await?;
        let count = texts.len();

        let check_all =
            move || texts.into_iter().filter_map(UncheckedOp::check).map(Arc::new).collect::<Vec<_>>();
        let mut ops = blocking(check_all).await;
        ops.retain(|op| op.album == id);
        let (forged_count, ids) = (count - ops.len(), ops.iter().map(|op| op.id).collect::<Vec<_>>());

        let take = move |node: &mut Node| {
            if forged_count > 0 {
                node.note_refusal(
                    "central_list",
                    None,
                    forged_count as u64,
                    "an op about members that nobody signed",
                );
            }
            node.take_member_ops(&ops)
        };
        let are_here = handle.with(take).await.unwrap_or_default();

        self.known_there
            .extend(ids.into_iter().zip(&are_here).filter(|(_, is_here)| **is_here).map(|(op, _)| op));
        self.taken_count += are_here.iter().take_while(|is_here| **is_here).count();
        Ok(())
    }
}
