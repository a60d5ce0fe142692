//! Answers the requests by which members pass on the signed ops about an album's members.

use crdt::id::{AlbumId, Digest};
use crdt::member_ops::{MemberOp, UncheckedOp};

use super::{AnswerResult, RequestHandler, ok};
use crate::hub::Write;
use crate::limits::COST_DIVISOR;
use crate::proto::{MemberOpsAsk, MemberOpsPutOk};
use crate::registry::Registry;

impl RequestHandler {
    pub(super) async fn on_member_ops(&mut self, ask: MemberOpsAsk) -> AnswerResult {
        self.log_unfinished_login();
        self.half_done = None;

        match ask {
            MemberOpsAsk::MemberOps { album, from } => {
                let page = self.hub.core.lock().registry.member_ops_page(self.id, &album, from)?;
                self.extra_cost = page.ops.len() as u64 / COST_DIVISOR;
                ok(&page)
            }
            MemberOpsAsk::MemberOpsPut { album, ops } => self.on_member_ops_put(album, ops).await,
        }
    }

    async fn on_member_ops_put(&mut self, album: AlbumId, ops: Vec<UncheckedOp>) -> AnswerResult {
        // Without a session, this fails before the costly check of the signatures.
        let (id, count) = (self.id, ops.len());
        self.hub.core.lock().registry.session_user(id)?;

        let ops: Vec<MemberOp> = ops.into_iter().filter_map(UncheckedOp::check).collect();
        let signed: Vec<Digest> = ops.iter().map(|op| op.id).collect();

        let plan = move |registry: &Registry| {
            let new_ops = registry.plan_member_ops(id, &album, ops)?;
            Ok((!new_ops.is_empty()).then_some(Write::MemberOps(new_ops)))
        };
        let pushes = self.hub.write(id, Box::new(plan)).await?;

        self.extra_cost = (pushes + count) as u64 / COST_DIVISOR;

        let is_stored = |op: &Digest| self.hub.core.lock().registry.has_member_op(&album, op);
        ok(&MemberOpsPutOk { stored: signed.len() == count && signed.iter().all(is_stored) })
    }
}
