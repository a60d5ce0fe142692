//! Writing to an album: what a user's command changes becomes one or more *ops*, signed edits (docs/internals/protocol.md §2). An
//! op adds *facts* (an image, a rating …) and removes earlier ones.
//!
//! A command goes through four steps: `check` makes sure that the author may do it, `split` cuts it into parts that fit
//! into one op each, `writer` builds and signs the ops, and the album receives them like any others. All ops are built
//! before the first is received, so a command is done whole or not at all. The caller stores and sends the ops that it
//! gets back.

mod check;
mod split;
mod succession;
mod writer;

use std::sync::Arc;

use crate::album::{Album, FactId, Receipt, Trust};
use crate::fact::{Fact, Role};
use crate::header::{Intro, OpRef};
use crate::history::Mark;
use crate::id::{ActorId, AlbumId, AlbumSeed, HeaderHash, Incarnation, UserId};
use crate::keys::{Certificate, KeyPair};
use crate::limits::FACTS_PER_OP_MAX;
use crate::member_ops::with_overruled;
use crate::op::{Op, Refusal};
pub(crate) use check::checked_text;
use split::{OpContent, split_into_ops};
use writer::write_genesis;

/// A writer of ops: a device of a user, with one incarnation of its database.
#[derive(Clone)]
pub struct Author {
    /// The device's key, which signs.
    pub device: KeyPair,
    /// The root key's signature for the device.
    pub certificate: Certificate,
    /// A random number that tells this life of the device's database from others, such as a restored copy.
    pub incarnation: Incarnation,
}

impl Author {
    /// The user's root key itself, which revokes devices and does nothing else.
    pub fn root(root: KeyPair, incarnation: Incarnation) -> Author {
        let certificate = Certificate::issue(&root, &root.public());
        Author { device: root, certificate, incarnation }
    }

    /// The user.
    pub fn user(&self) -> UserId {
        self.certificate.user()
    }

    /// The id under which it writes. It follows from user, device and incarnation.
    pub fn actor(&self) -> ActorId {
        self.intro().actor()
    }

    /// What the actor's first op says about it.
    pub fn intro(&self) -> Intro {
        let Certificate { root, device, sig } = self.certificate;
        Intro { device, incarnation: self.incarnation, root, cert: sig }
    }
}

/// What a command wants to say.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Draft {
    /// New facts, in this order.
    pub facts: Vec<Fact>,
    /// Facts to remove.
    pub removes: Vec<FactId>,
}

/// What a command wants to take back: facts said again as they were, byte for byte, and facts to remove.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Revision {
    /// Received facts to say again. They get new identities.
    pub again: Vec<FactId>,
    /// Facts to remove.
    pub removes: Vec<FactId>,
    /// What is taken back.
    pub mark: Mark,
}

/// Why nothing was written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AuthorError {
    /// The album has not begun here.
    #[error("the album's first op is not here yet")]
    NoGenesis,
    /// The author's role is too low.
    #[error("this needs the role {need}, you are {have}")]
    Role {
        /// The role that the command needs.
        need: Role,
        /// The role that the author has.
        have: Role,
    },
    /// The user's root has revoked this device.
    #[error("this device is revoked")]
    Revoked,
    /// A copy of this device's database has written ops too. This one must go on with a new incarnation.
    #[error("this actor has two last ops, it needs a new incarnation")]
    Forked,
    /// A fact that would not be read back as written.
    #[error("a {kind} fact of {bytes} bytes cannot be written")]
    Fact {
        /// Its kind.
        kind: String,
        /// Its length.
        bytes: usize,
    },
    /// A fact to be removed is not here, or is one that decides who may do what.
    #[error("seq {} of {} is no fact that can be removed", .0.seq, .0.actor)]
    Remove(FactId),
    /// A fact to be said again is not here, or is one that decides who may do what.
    #[error("seq {} of {} is no fact that can be said again", .0.seq, .0.actor)]
    Again(FactId),
    /// An op to be accepted is not here.
    #[error("op {} of {} is not here", .0.seq, .0.actor)]
    Accept(OpRef),
    /// The key's kind does not fit: a root key revokes devices, and only it does.
    #[error("devices are revoked by the root key, which does nothing else")]
    RootKey,
    /// Nobody has named this user a member.
    #[error("no op names this user a member")]
    Stranger,
    /// A limit of the format, or a bug: every replica would refuse what was written.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// The ops that were written, the oldest first.
type Ops = Vec<Arc<Op>>;

impl Album {
    /// Begins an album with this name. `by` is the owner's name. `random` and the clock are the caller's: this crate has
    /// neither.
    pub fn create(
        author: &Author,
        random: AlbumSeed,
        name: &str,
        by: &str,
        at_ms: u64,
    ) -> Result<(Album, Arc<Op>), AuthorError> {
        let fact = Fact::Genesis { random, name: name.to_owned(), by: by.to_owned(), at: at_ms };
        let genesis = write_genesis(author, checked_text(&fact)?)?;
        let mut album = Album::empty(AlbumId(genesis.hash.0));
        album.receive_own(vec![genesis.clone()])?;
        Ok((album, genesis))
    }

    /// Writes, signs and receives what `draft` says, all of it or nothing. What does not fit into one op becomes several.
    pub fn author(&mut self, author: &Author, draft: Draft) -> Result<Ops, AuthorError> {
        self.author_overruling(author, &draft, &|_| Vec::new())
    }

    /// As [`Album::author`]. Each grant and limit lists, under its key `over`, the ops that `overruled` returns for its user.
    pub fn author_overruling(
        &mut self,
        author: &Author,
        draft: &Draft,
        overruled: &dyn Fn(&UserId) -> Vec<HeaderHash>,
    ) -> Result<Ops, AuthorError> {
        let mut ops = Vec::new();
        self.sign_overruling(author, draft, overruled, &mut |op| ops.push(op))?;
        self.receive_own(ops)
    }

    /// As [`Album::author`], but only hands the ops to `keep`. The author must write nothing else until they are received.
    pub fn sign(
        &self,
        author: &Author,
        draft: Draft,
        keep: &mut dyn FnMut(Arc<Op>),
    ) -> Result<(), AuthorError> {
        self.sign_overruling(author, &draft, &|_| Vec::new(), keep)
    }

    fn sign_overruling(
        &self,
        author: &Author,
        draft: &Draft,
        overruled: &dyn Fn(&UserId) -> Vec<HeaderHash>,
        keep: &mut dyn FnMut(Arc<Op>),
    ) -> Result<(), AuthorError> {
        self.check_draft(author, draft)?;

        let text_of = |fact: &Fact| {
            let text = checked_text(fact)?;
            let ops = match fact {
                Fact::Grant { user, .. } | Fact::Role { user, .. } => overruled(user),
                _ => Vec::new(),
            };
            Ok(if ops.is_empty() { text } else { with_overruled(text, &ops) })
        };
        let texts = draft.facts.iter().map(text_of).collect::<Result<_, AuthorError>>()?;

        // A revoke must be alone in its op.
        let has_revoke = draft.facts.iter().any(|fact| matches!(fact, Fact::Revoke { .. }));
        let facts_per_op = if has_revoke { 1 } else { FACTS_PER_OP_MAX };
        let contents = self.contents(author, texts, &draft.removes, facts_per_op);
        let mark = None;
        self.write_ops(author, contents, mark, keep)
    }

    /// As [`Album::author`], for an undo or a restore. Its first op is marked with what it takes back.
    pub fn author_revision(&mut self, author: &Author, revision: &Revision) -> Result<Ops, AuthorError> {
        let mut ops = Vec::new();
        self.sign_revision(author, revision, &mut |op| ops.push(op))?;
        self.receive_own(ops)
    }

    /// As [`Album::sign`], for an undo or a restore.
    pub fn sign_revision(
        &self,
        author: &Author,
        revision: &Revision,
        keep: &mut dyn FnMut(Arc<Op>),
    ) -> Result<(), AuthorError> {
        // Of facts that are no member facts, the check needs only the one that takes the highest role.
        let texts = self.texts_again(&author.user(), &revision.again)?;
        let mut neediest = None;
        for id in &revision.again {
            let fact = self.read_fact(id).filter(|fact| !fact.is_member()).ok_or(AuthorError::Again(*id))?;
            neediest = neediest.into_iter().chain([fact]).max_by_key(Fact::need);
        }
        self.check_draft(
            author,
            &Draft { facts: neediest.into_iter().collect(), removes: revision.removes.clone() },
        )?;
        let contents = self.contents(author, texts, &revision.removes, FACTS_PER_OP_MAX);
        self.write_ops(author, contents, Some(revision.mark.batch()), keep)
    }

    /// What each op of a checked command says.
    fn contents(
        &self,
        author: &Author,
        mut texts: Vec<String>,
        removes: &[FactId],
        facts_per_op: usize,
    ) -> Vec<OpContent> {
        if !self.has_carried_facts() {
            return split_into_ops(texts, removes, facts_per_op);
        }

        let removes = self.withdraw(&author.user(), removes, &mut texts);
        split_into_ops(texts, &removes, facts_per_op)
    }

    fn receive_own(&mut self, ops: Ops) -> Result<Ops, AuthorError> {
        for op in &ops {
            // The callers have checked the draft, so a refusal here is a bug. The first op shows it, before any is
            // received.
            if let Receipt::Refused(refusal) = self.receive(op.clone(), Trust::Stored) {
                return Err(refusal.into());
            }
        }
        Ok(ops)
    }
}
