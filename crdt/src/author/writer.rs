//! Builds and signs the *ops* (signed edits) of one command, without changing the album.
//!
//! An op must say what its author had received. It names the author's own last op as `prev`, and as `deps` the album's
//! other *tips*: the ops on which nothing builds yet. But an op with content may have only a few deps. If there are
//! more tips, empty ops that may have many come first:
//!
//! ```text
//! prev <- empty op <- first op with content <- second op with content (its `batch` names the first)
//!         deps: 32    deps: the tips that      no deps
//!         tips        are left
//! ```

use std::sync::Arc;

use super::split::OpContent;
use super::{Author, AuthorError};
use crate::album::Album;
use crate::fail_if;
use crate::graph::{Graph, Node, OpNumber};
use crate::header::{Header, OpRef};
use crate::id::{ActorId, AlbumId, HeaderHash, HeaderRef};
use crate::limits::{DEPS_EMPTY_MAX, DEPS_INTRO_MAX, DEPS_MAX};
use crate::op::{Op, Refusal, fact_hash, facts_root};

impl Album {
    /// Writes one op for each content, and before them empty ops if there are too many tips. `mark` says what the
    /// command takes back, if it is an undo or a restore; it goes into the `batch` of the first op with content.
    pub(super) fn write_ops(
        &self,
        author: &Author,
        contents: Vec<OpContent>,
        mark: Option<HeaderRef>,
        keep: &mut dyn FnMut(Arc<Op>),
    ) -> Result<(), AuthorError> {
        let mut writer = OpWriter::new(author, Some(self.id()));
        let prev = self.last_op_of(&writer.actor)?;
        if let Some(prev) = prev {
            writer.continue_after(self.graph.node(prev));
        }
        let mut tips: Vec<OpNumber> =
            self.graph.tips.iter().copied().filter(|tip| Some(*tip) != prev).collect();
        tips.sort_unstable_by_key(|tip| self.graph.op_order(*tip));
        while tips.len() > writer.deps_max() {
            let merged_tips: Vec<OpNumber> = tips.drain(..tips.len().min(DEPS_EMPTY_MAX)).collect();
            let deps = writer.build_on(&self.graph, &merged_tips);
            let batch = None;
            keep(writer.write_op(OpContent::default(), deps, batch)?);
        }
        let mut first_op: Option<HeaderRef> = None;
        for content in contents {
            // The first op takes all tips that are left.
            let deps = writer.build_on(&self.graph, &std::mem::take(&mut tips));
            let written = writer.write_op(content, deps, first_op.or(mark))?;
            first_op.get_or_insert(written.hash.short());
            keep(written);
        }
        Ok(())
    }

    /// The last op of an *actor*, the id under which one device writes; `None` if it has written none. Fails if it has
    /// several last ops, because a copy of the device's database wrote too.
    fn last_op_of(&self, actor: &ActorId) -> Result<Option<OpNumber>, AuthorError> {
        let Some(number) = self.graph.actor(actor) else { return Ok(None) };
        fail_if(self.graph.actors[number as usize].branches.len() > 1, AuthorError::Forked)?;
        Ok(self.graph.branch_tips(number).next())
    }
}

/// Writes the op that begins an album.
pub(super) fn write_genesis(author: &Author, fact_text: String) -> Result<Arc<Op>, Refusal> {
    let (album, deps, batch) = (None, vec![], None);
    OpWriter::new(author, album).write_op(OpContent { facts: vec![fact_text], removes: vec![] }, deps, batch)
}

/// Writes ops in a row, each with the one before as its `prev`.
struct OpWriter<'a> {
    author: &'a Author,
    /// `None` for the op that begins an album.
    album: Option<AlbumId>,
    actor: ActorId,
    /// The actor's last op.
    prev: Option<HeaderHash>,
    /// The last sequence number that `prev` takes, or 0. An actor numbers its facts from 1.
    last_seq: u64,
    /// The highest Lamport clock of the ops on which the next op builds.
    lamport: u64,
}

impl<'a> OpWriter<'a> {
    fn new(author: &'a Author, album: Option<AlbumId>) -> Self {
        OpWriter { author, album, actor: author.actor(), prev: None, last_seq: 0, lamport: 0 }
    }

    fn continue_after(&mut self, prev: &Node) {
        self.prev = Some(prev.hash);
        self.last_seq = prev.last_seq();
        self.lamport = prev.lamport;
    }

    /// Most deps of the next op, if it has content. An actor's first op has less room, as its `intro` says who the
    /// actor is.
    fn deps_max(&self) -> usize {
        if self.prev.is_none() { DEPS_INTRO_MAX } else { DEPS_MAX }
    }

    /// Raises the clock to that of these ops, and returns them as the deps for the next op.
    fn build_on(&mut self, graph: &Graph, ops: &[OpNumber]) -> Vec<OpRef> {
        self.lamport = ops.iter().map(|op| graph.node(*op).lamport).fold(self.lamport, u64::max);
        ops.iter().map(|op| graph.reference(*op)).collect()
    }

    fn write_op(
        &mut self,
        content: OpContent,
        mut deps: Vec<OpRef>,
        batch: Option<HeaderRef>,
    ) -> Result<Arc<Op>, Refusal> {
        deps.sort_unstable();
        let fact_hashes = content.facts.iter().map(|text| fact_hash(text));
        let header = Header {
            album: self.album,
            actor: self.actor,
            first: self.last_seq + 1,
            count: content.facts.len() as u64,
            lamport: self.lamport + 1,
            prev: self.prev,
            deps,
            root: (!content.facts.is_empty()).then(|| facts_root(fact_hashes)),
            removes: content.removes,
            batch,
            intro: self.prev.is_none().then(|| self.author.intro()),
        };
        let op = Arc::new(Op::sign(&header, &content.facts, &self.author.device)?);
        self.lamport = header.lamport;
        self.prev = Some(op.hash);
        self.last_seq = op.last_seq();
        Ok(op)
    }
}
