//! Answers Nextcloud's sync client when it sends files of `Albums` back.
//!
//! After a new fingerprint that client takes each file that is no longer listed for lost, and uploads it. That protects what it has
//! sent, but it also hits the photos that were removed from an album, or got another date. If those are refused, the client fails,
//! keeps the old fingerprint, and tries again at each run. So they are acknowledged and dropped, and its next run removes them.
//!
//! The client then deletes its own copy. So a file is acknowledged only if an album has the same bytes, or has had them.

use axum::body::BodyDataStream;
use axum::http::header;
use axum::http::request::Parts;

use crate::chunks::Transfer;
use crate::incoming::{Incoming, Received};
use crate::request::Claims;
use crate::share::{outside_tree, placed, read_only};
use crate::tree::Placed;
use crate::{Answer, Resource, Result, Share, Source, Tree};

/// Other clients are told the truth, which is that albums can only be read.
pub(crate) fn is_from_sync_client(request: &Parts) -> bool {
    let agent = request.headers.get(header::USER_AGENT).and_then(|agent| agent.to_str().ok());
    agent.is_some_and(|agent| agent.contains("mirall/"))
}

/// What the client is told of a folder beneath `Albums` that it has sent back. It asks for that right after its MKCOL.
pub(crate) fn folder_at(path: &[String]) -> Resource {
    resource_at(path, Resource::default())
}

fn resource_at(path: &[String], resource: Resource) -> Resource {
    let Some((name, parent)) = path.split_last() else { return resource };
    outside_tree(parent, Resource { name: name.clone(), ..resource })
}

impl Share<'_> {
    /// Answers a PUT to `path`, which is beneath `Albums`.
    pub(crate) async fn take_back_file(
        &self,
        path: &[String],
        claims: Claims,
        body: &mut BodyDataStream,
    ) -> Result<Answer> {
        let incoming = self.in_tree(move |tree| Incoming::begin(&tree.temporary(), &claims)).await?;
        let received = incoming.receive(body).await?;

        self.acknowledge(path, received).await
    }

    /// Answers the MOVE that joins the chunks of a transfer at `path`, which is beneath `Albums`.
    pub(crate) async fn take_back_chunks(
        &self,
        path: &[String],
        id: String,
        claims: Claims,
    ) -> Result<Answer> {
        let join = move |tree: &Tree| {
            let transfer = Transfer::find(&tree.transfers(), &id)?;
            let received = transfer.join(&tree.temporary(), &claims)?;
            transfer.delete();
            Ok(received)
        };
        let received = self.in_tree(join).await?;

        self.acknowledge(path, received).await
    }

    async fn acknowledge(&self, path: &[String], received: Received) -> Result<Answer> {
        if !self.library.has_or_had(&received.hash).await? {
            return Err(read_only());
        }

        let file = Resource { tag: received.hash, source: Some(Source::Gone), ..Resource::default() };
        Ok(placed(Placed { resource: resource_at(path, file), is_new: true }))
    }
}
