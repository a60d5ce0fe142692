//! Compares carried facts with the albums that they came from, if those are here, and remembers the result across restarts.

use std::collections::BTreeMap;

use crate::space::{IfUnreadable, Space};
use crdt::id::{ActorId, AlbumId, HeaderHash};
use crdt::{Album, FactId};
use messages::Failure;
use serde::{Deserialize, Serialize};

use crate::run::{Handle, Node, Snapshot};

/// The database's space for the findings, by album.
pub(crate) const FINDINGS: Space<AlbumId, Findings> = Space::json("claims", IfUnreadable::Absent).per_album();

/// The last comparison of an album with each of its sources.
pub(crate) type Findings = BTreeMap<AlbumId, Finding>;

#[derive(Serialize, Deserialize)]
pub(crate) struct Finding {
    /// How many ops the album had received then.
    ops: u64,
    /// The same for the source.
    source_ops: u64,
    false_claims: Vec<(ActorId, u64, HeaderHash)>,
}

/// Without its findings an album is only compared once more.
fn stored(node: &Snapshot, album: AlbumId) -> Findings {
    FINDINGS.get(node.db(), &album).unwrap_or_default()
}

fn false_claims(findings: &Findings) -> Vec<FactId> {
    let all = findings.values().flat_map(|finding| finding.false_claims.iter().copied());
    all.map(|(actor, seq, header)| FactId { actor, seq, header }).collect()
}

/// Tells an album that was just read from the disk which of its claims were found to be false.
pub(crate) fn apply_findings(node: &Snapshot, album: &mut Album) {
    if album.has_carried_facts() {
        album.set_false_claims(&false_claims(&stored(node, album.id())));
    }
}

/// Whether a comparison with one of these albums could change an album's findings.
pub(crate) fn has_open_claims(
    node: &Snapshot,
    album: &Album,
    mut sources: impl Iterator<Item = AlbumId>,
) -> bool {
    if !album.has_carried_facts() {
        return false;
    }

    let findings = stored(node, album.id());
    album.false_claim_count() > 0
        || sources
            .any(|source| album.has_claims_after(findings.get(&source).map_or(0, |last| last.ops), source))
}

pub(super) async fn check(handle: &Handle) -> Result<(), Failure> {
    let compare_all = |node: &Snapshot| {
        let albums = node.engine.all_albums().filter(|album| album.has_carried_facts());
        albums.filter_map(|album| Some((album.id(), compare(node, album)?))).collect::<Vec<_>>()
    };

    for (album, findings) in handle.read_snapshot(compare_all).await? {
        let apply = move |node: &mut Node| {
            node.queue(FINDINGS.put(&album, &findings));
            node.engine.set_false_claims(&album, &false_claims(&findings));
        };
        handle.with(apply).await?;
    }
    Ok(())
}

/// The new findings of an album, or `None` if nothing had to be compared.
fn compare(node: &Snapshot, album: &Album) -> Option<Findings> {
    let me = node.user()?;
    let mut findings = stored(node, album.id());
    let mut has_compared = false;

    // A former member's copy of an album lacks all that was written since, and so disproves nothing.
    for source in node.engine.all_albums().filter(|source| source.lists(&me)) {
        let is_own_work = album.owner() == Some(me) && album.continues() == Some(source.id());
        let last = findings.get(&source.id());

        let has_new_claims = album.has_claims_after(last.map_or(0, |last| last.ops), source.id());
        let may_come_true =
            last.is_some_and(|last| !last.false_claims.is_empty() && last.source_ops != source.received());
        if is_own_work || !(has_new_claims || may_come_true) {
            continue;
        }

        let false_claims =
            album.false_claims(source).iter().map(|id| (id.actor, id.seq, id.header)).collect();
        findings.insert(
            source.id(),
            Finding { ops: album.received(), source_ops: source.received(), false_claims },
        );
        has_compared = true;
    }
    has_compared.then_some(findings)
}
