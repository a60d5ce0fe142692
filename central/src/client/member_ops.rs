//! The requests of [`Client`] by which members pass on the signed ops about an album's members.

use crdt::id::AlbumId;
use crdt::member_ops::UncheckedOp;

use super::{Client, ClientError};
use crate::limits::CLIENT_PAGES_MAX;
use crate::proto::{Ask, MemberOpsPage, MemberOpsPutOk, count_fitting};

impl Client {
    /// The ops about an album's members, without the first `from` of them. Nothing of it is checked.
    pub async fn member_ops(&self, album: AlbumId, from: usize) -> Result<Vec<UncheckedOp>, ClientError> {
        let mut ops = Vec::new();
        for _ in 0..CLIENT_PAGES_MAX {
            let ask = Ask::MemberOps { album, from: from.saturating_add(ops.len()) };
            let page: MemberOpsPage = self.0.send_request(ask).await?;

            let is_last = !page.more || page.ops.is_empty();
            ops.extend(page.ops);
            if is_last {
                break;
            }
        }
        Ok(ops)
    }

    /// Gives the central ops about an album's members. Returns whether it has all of them now.
    pub async fn member_ops_put(
        &self,
        album: AlbumId,
        mut ops: Vec<UncheckedOp>,
    ) -> Result<bool, ClientError> {
        let mut are_all_stored = true;
        while !ops.is_empty() {
            let count = count_fitting(ops.iter()).max(1);
            let ask = Ask::MemberOpsPut { album, ops: ops.drain(..count).collect() };

            are_all_stored &= self.0.send_request::<MemberOpsPutOk>(ask).await?.stored;
        }
        Ok(are_all_stored)
    }
}
