//! Builds and signs any op, also ones that the engine would never write.

use std::sync::Arc;

use crdt::Author;
use crdt::fact::Fact;
use crdt::header::{DotRun, Header};
use crdt::id::AlbumId;
use crdt::op::{Op, Refusal, fact_hash, facts_root};

/// An op that is being built. Its author may place it anywhere in the album's history.
#[derive(Clone)]
pub struct OpBuilder<'a> {
    pub author: &'a Author,
    pub album: AlbumId,
    pub prev: Option<Arc<Op>>,
    pub deps: Vec<Arc<Op>>,
    pub facts: Vec<Fact>,
    pub removes: Vec<DotRun>,
}

impl<'a> OpBuilder<'a> {
    pub fn new(author: &'a Author, album: AlbumId, prev: Option<Arc<Op>>, deps: &[Arc<Op>]) -> OpBuilder<'a> {
        OpBuilder { author, album, prev, deps: deps.to_vec(), facts: Vec::new(), removes: Vec::new() }
    }

    pub fn facts(mut self, facts: Vec<Fact>) -> OpBuilder<'a> {
        self.facts = facts;
        self
    }

    pub fn removes(mut self, removes: Vec<DotRun>) -> OpBuilder<'a> {
        self.removes = removes;
        self
    }

    /// The header that an honest author would write at this place.
    pub fn header(&self) -> Header {
        let deps: Vec<&Op> = self.deps.iter().map(|dep| &**dep).collect();
        header(self.author, self.album, self.prev.as_deref(), &deps, &self.facts, &self.removes)
    }

    /// Signs the op with the honest header.
    ///
    /// # Errors
    /// The op breaks a rule that can be checked without the album.
    pub fn sign(&self) -> Result<Arc<Op>, Refusal> {
        self.sign_as(&self.header())
    }

    /// Signs the same facts under another header.
    ///
    /// # Errors
    /// As [`Self::sign`].
    pub fn sign_as(&self, header: &Header) -> Result<Arc<Op>, Refusal> {
        sign(self.author, header, &self.facts)
    }
}

/// The header that an honest author writes after `prev` and `deps`. It names the album, so it is never that of a
/// genesis, which [`crdt::Album::create`] writes.
pub fn header(
    author: &Author,
    album: AlbumId,
    prev: Option<&Op>,
    deps: &[&Op],
    facts: &[Fact],
    removes: &[DotRun],
) -> Header {
    let lamports = prev.iter().chain(deps).map(|op| op.header.lamport);
    let lamport = 1 + lamports.max().unwrap_or(0);
    let mut deps: Vec<_> = deps.iter().map(|dep| dep.reference()).collect();
    deps.sort_unstable();
    deps.dedup();
    let hashes = facts.iter().map(|fact| fact_hash(&fact.to_text()));
    Header {
        album: Some(album),
        actor: author.actor(),
        first: prev.map_or(1, |prev| prev.last_seq() + 1),
        count: facts.len() as u64,
        lamport,
        prev: prev.map(|prev| prev.hash),
        deps,
        root: (!facts.is_empty()).then(|| facts_root(hashes)),
        removes: removes.to_vec(),
        batch: None,
        intro: prev.is_none().then(|| author.intro()),
    }
}

/// Signs these facts under any header.
///
/// # Errors
/// The op breaks a rule that can be checked without the album.
pub fn sign(author: &Author, header: &Header, facts: &[Fact]) -> Result<Arc<Op>, Refusal> {
    let texts: Vec<String> = facts.iter().map(Fact::to_text).collect();
    Op::sign(header, &texts, &author.device).map(Arc::new)
}
