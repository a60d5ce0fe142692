//! Answers the requests by which members pass on the signed ops about an album's members.

use crdt::id::AlbumId;
use crdt::member_ops::{MemberOp, UncheckedOp};
use tokio::sync::oneshot;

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
        let are_all_signed = ops.len() == count;

        // The plan runs on the writer thread, and reports by this channel whether it has refused an op.
        let (refusal_sender, has_refused) = oneshot::channel();
        let plan = move |registry: &Registry| {
            let (new_ops, has_refused) = registry.plan_member_ops(id, &album, ops)?;
            let _ = refusal_sender.send(has_refused);
            Ok((!new_ops.is_empty()).then_some(Write::MemberOps(new_ops)))
        };
        let pushes = self.hub.write(id, Box::new(plan)).await?;

        self.extra_cost = (pushes + count) as u64 / COST_DIVISOR;
        ok(&MemberOpsPutOk { stored: are_all_signed && has_refused.await == Ok(false) })
    }
}
