//! Answers the requests by which members pass on the signed ops about an album's members.

use crdt::id::{AlbumId, Digest};
use crdt::member_ops::{MemberOp, UncheckedOp};

use super::{AnswerResult, RequestHandler, ok};
use crate::limits::COST_DIVISOR;
use crate::proto::MemberOpsPutOk;
use crate::registry::{Change, Registry};

impl RequestHandler {
    pub(super) fn on_member_ops(&mut self, album: &AlbumId, from: usize) -> AnswerResult {
        let page = self.hub.core.lock().registry.member_ops_page(self.id, album, from)?;
        self.extra_cost = page.ops.len() as u64 / COST_DIVISOR;
        ok(&page)
    }

    pub(super) async fn on_member_ops_put(&mut self, album: AlbumId, ops: Vec<UncheckedOp>) -> AnswerResult {
        // Without a session, this fails before the costly check of the signatures.
        let (id, count) = (self.id, ops.len());
        self.hub.core.lock().registry.session_user(id)?;

        let ops: Vec<MemberOp> = ops.into_iter().filter_map(UncheckedOp::check).collect();
        let signed: Vec<Digest> = ops.iter().map(|op| op.id).collect();

        let plan = move |registry: &Registry| {
            let new_ops = registry.plan_member_ops(id, &album, ops)?;
            Ok((!new_ops.is_empty()).then_some(Change::MemberOps(new_ops)))
        };
        let pushes = self.hub.make_change(id, plan).await?;

        self.extra_cost = (pushes + count) as u64 / COST_DIVISOR;

        let is_stored = |op: &Digest| self.hub.core.lock().registry.has_member_op(&album, op);
        ok(&MemberOpsPutOk { stored: signed.len() == count && signed.iter().all(is_stored) })
    }
}
