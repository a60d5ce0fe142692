//! Checks what a command wants to say before any op (signed edit) is written. An op cannot be taken back once it is
//! signed and sent. So the user gets an error here, instead of an op that other devices would refuse or keep without
//! effect.
//!
//! A user has a *root key*, which certifies and revokes their devices. It signs revocations and nothing else; the
//! devices sign all the rest.

use super::{Author, AuthorError, Draft};
use crate::album::Album;
use crate::canonical_reader::Reader;
use crate::carry::format::END_OF_LABEL;
use crate::fact::{Fact, FactError, Role};
use crate::fail_if;
use crate::header::OpRef;
use crate::limits::FACT_BYTES_MAX;

impl Album {
    /// Checks that the author may add the facts (images, ratings …) of the draft, and remove those that it names.
    pub(super) fn check_draft(&self, author: &Author, draft: &Draft) -> Result<(), AuthorError> {
        fail_if(!self.has_genesis(), AuthorError::NoGenesis)?;
        let user = author.user();
        let is_revoke = |fact: &Fact| matches!(fact, Fact::Revoke { .. });
        if author.intro().is_root() {
            let only_revokes = draft.facts.iter().all(is_revoke) && draft.removes.is_empty();
            fail_if(!only_revokes, AuthorError::RootKey)?;
            return fail_if(!self.was_named(&user), AuthorError::Stranger);
        }
        fail_if(draft.facts.iter().any(is_revoke), AuthorError::RootKey)?;
        fail_if(self.device_revoked(&user, &author.certificate.device), AuthorError::Revoked)?;
        let mut need = draft.facts.iter().map(need_in_draft).max().unwrap_or(Role::Viewer);
        for id in &draft.removes {
            // Facts that decide who may do what are never removed.
            let is_removable = self.find_fact(id).is_some_and(|fact| !self.graph.packed(fact).is_member());
            let role_to_remove = self.remove_need(id, &user).filter(|_| is_removable);
            need = need.max(role_to_remove.ok_or(AuthorError::Remove(*id))?);
        }
        let have = self.role_of(&user);
        fail_if(have < need, AuthorError::Role { need, have })?;
        self.check_accepts(draft)
    }

    /// An *accept* lets ops count that had no effect. It names runs of ops, each by its newest op and a count. All must
    /// be here.
    fn check_accepts(&self, draft: &Draft) -> Result<(), AuthorError> {
        for fact in &draft.facts {
            let Fact::Accept { ops: runs, .. } = fact else { continue };
            for run in runs {
                let newest = OpRef { actor: run.actor, seq: run.seq, header: run.header };
                // How many ops its author has written up to the newest one; 0 if it is not here.
                let depth = self.graph.resolve(&newest).map_or(0, |op| self.graph.node(op).depth);
                fail_if(run.count > u64::from(depth), AuthorError::Accept(newest))?;
            }
        }
        Ok(())
    }
}

fn need_in_draft(fact: &Fact) -> Role {
    match fact.verbatim_text() {
        Some(text) => read_verbatim(text).map_or(Role::Viewer, |fact| fact.need()),
        None => fact.need(),
    }
}

fn read_verbatim(text: &str) -> Option<Fact> {
    let mut reader = Reader::new(text);
    let canonical = reader.fact().filter(|_| reader.is_at_end());
    canonical.or_else(|| crate::text::check(text).ok().and_then(|()| Fact::read(text).ok()))
}

/// A fact's text, if reading it gives the same fact again.
pub(crate) fn checked_text(fact: &Fact) -> Result<String, AuthorError> {
    if let Some(text) = fact.verbatim_text() {
        let is_content = text == END_OF_LABEL || read_verbatim(text).is_some_and(|fact| !fact.is_member());
        return match is_content && text.len() <= FACT_BYTES_MAX {
            true => Ok(text.to_owned()),
            false => Err(AuthorError::Fact { kind: "verbatim".to_owned(), bytes: text.len() }),
        };
    }

    let text = fact.to_text();
    let bytes = text.len();
    let as_read: Result<Fact, FactError> = Fact::read(&text);
    let is_readable =
        bytes <= FACT_BYTES_MAX && as_read.as_ref() == Ok(fact) && crate::text::check(&text).is_ok();
    if is_readable { Ok(text) } else { Err(AuthorError::Fact { kind: fact.kind().to_owned(), bytes }) }
}
