//! Builds the ops with which mallory cheats in `calotype demo`. They break the album's rules, so they are put together field
//! by field. `album` is her copy of the album, and `author` has her keys.
//!
//! An *op* is a signed edit of an album. It adds *facts*, such as an image, a role or a chat line, and removes earlier ones. Its
//! writer is an *actor*, who numbers its facts (`seq`); actor and number together are a fact's id, its *dot*. The op's header
//! names what it follows: the actor's previous op (`prev`), and the latest ops of other actors (`deps`, chosen among the album's
//! *heads*). Its `root` is a hash over the facts; `batch` ties together the ops of a command that needs several.

use std::sync::Arc;

use crdt::fact::{Fact, Role};
use crdt::header::{DotRun, Header};
use crdt::op::{Op, fact_hash, facts_root};
use crdt::{Album, Author};

use super::mallory::failure;
use cli::api::Result;

/// Two ops with valid signatures: one makes her a curator, the other removes the album's images, which others have added. She
/// may do neither. Also returns how many images that would remove.
pub(crate) fn forbidden_ops(album: &Album, author: &Author) -> Result<([Arc<Op>; 2], usize)> {
    // `at` is the time that people are shown, which does not matter here.
    let curator = Fact::Role { user: author.user(), role: Role::Curator, at: 0 };
    // Her actor is new in each run and has written nothing, so there is no previous op.
    let role_op = make_op(album, author, None, &[curator], Vec::new())?;
    let mut image_dots: Vec<DotRun> = album
        .images()
        .map(|image| DotRun { actor: image.id.actor, first: image.id.seq, count: 1 })
        .take(crdt::limits::REMOVE_RUNS_MAX)
        .collect();
    image_dots.sort_unstable_by_key(|run| (run.actor, run.first));
    let image_count = image_dots.len();
    let removal_op = make_op(album, author, Some(&role_op), &[], image_dots)?;
    Ok(([role_op, removal_op], image_count))
}

/// A chat line in another member's name: it has that member's actor and next `seq`, but her signature.
pub(crate) fn op_in_other_name(album: &Album, author: &Author) -> Result<Arc<Op>> {
    // Her copy has only ops that she fetched from the members, so the last one is another member's.
    let last_op = album.ops().filter(|op| !op.is_genesis()).last().cloned();
    let last_op = last_op.ok_or_else(|| failure("nobody wrote anything"))?;
    let line = Fact::Chat { text: "I never said this".into(), at: 0 };
    let texts = [line.to_text()];
    let header = Header {
        actor: last_op.header.actor,
        first: last_op.last_seq() + 1,
        count: 1,
        lamport: last_op.header.lamport + 1,
        prev: Some(last_op.hash),
        deps: Vec::new(),
        root: Some(facts_root(texts.iter().map(|text| fact_hash(text)))),
        removes: Vec::new(),
        batch: None,
        intro: None,
        album: Some(album.id()),
    };
    Op::sign(&header, &texts, &author.device).map(Arc::new).map_err(failure)
}

/// Makes an op that is well formed and signed, whether or not she may write its facts. It depends on what she has read.
/// `prev` is her previous op; `None` makes her actor's first one.
fn make_op(
    album: &Album,
    author: &Author,
    prev: Option<&Op>,
    facts: &[Fact],
    removes: Vec<DotRun>,
) -> Result<Arc<Op>> {
    // Her first op must follow the op that made her a member, directly or through others. It may name only `DEPS_INTRO_MAX` heads
    // (ops that no other op follows yet), so it takes the newest.
    let heads = album.heads();
    let mut heads: Vec<&Arc<Op>> = heads.iter().filter_map(|head| album.op(&head.hash)).collect();
    heads.sort_unstable_by_key(|op| std::cmp::Reverse(op.header.lamport));
    let deps: Vec<&Arc<Op>> = match prev {
        // Her previous op already depends on them.
        Some(_) => Vec::new(),
        None => heads.into_iter().take(crdt::limits::DEPS_INTRO_MAX).collect(),
    };
    // An op's Lamport time is one more than the highest among the ops that it follows.
    let lamport = deps.iter().map(|op| op.header.lamport).chain(prev.map(|op| op.header.lamport)).max();
    let texts: Vec<String> = facts.iter().map(Fact::to_text).collect();
    let mut deps: Vec<_> = deps.iter().map(|op| op.reference()).collect();
    deps.sort_unstable();
    let header = Header {
        album: Some(album.id()),
        actor: author.actor(),
        first: prev.map_or(1, |op| op.last_seq() + 1),
        count: facts.len() as u64,
        lamport: 1 + lamport.unwrap_or(0),
        prev: prev.map(|op| op.hash),
        deps,
        root: (!facts.is_empty()).then(|| facts_root(texts.iter().map(|text| fact_hash(text)))),
        removes,
        batch: None,
        // An actor's first op says whose device the actor is.
        intro: prev.is_none().then(|| author.intro()),
    };
    Op::sign(&header, &texts, &author.device).map(Arc::new).map_err(failure)
}
