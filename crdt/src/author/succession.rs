//! Writes the ops about [succession](crate::succession). Their facts have keys for which [`Fact`] has no field.

use std::sync::Arc;

use super::{Author, AuthorError, Draft, Ops, checked_text, split_into_ops, write_genesis};
use crate::album::Album;
use crate::fact::Fact;
use crate::id::{AlbumId, AlbumSeed};
use crate::limits::FACTS_PER_OP_MAX;
use crate::op::Op;
use crate::succession::Statement;

impl Album {
    /// As [`Album::create`], for an album that continues `old` under its name.
    pub fn create_successor(
        author: &Author,
        random: AlbumSeed,
        old: &Album,
        by: &str,
        at_ms: u64,
    ) -> Result<(Album, Arc<Op>), AuthorError> {
        // Only a present member may, on a device that is not revoked.
        old.check_draft(author, &Draft::default())?;

        let fact = Fact::Genesis { random, name: old.name().to_owned(), by: by.to_owned(), at: at_ms };
        let text = checked_text(&fact)?;
        let keys = text.strip_suffix('}').unwrap_or(&text);
        let genesis = write_genesis(author, format!(r#"{keys},"continues":"{}"}}"#, old.id()))?;

        let mut album = Album::empty(AlbumId(genesis.hash.0));
        album.receive_own(vec![genesis.clone()])?;
        Ok((album, genesis))
    }

    /// As [`Album::author`], for a statement.
    pub fn author_statement(&mut self, author: &Author, statement: &Statement) -> Result<Ops, AuthorError> {
        // Records need the lowest role, which the check asks of any draft.
        let draft = Draft { facts: statement.facts.clone(), removes: statement.removes.clone() };
        self.check_draft(author, &draft)?;

        let mut texts = draft.facts.iter().map(checked_text).collect::<Result<Vec<_>, _>>()?;
        texts.extend(statement.records.iter().cloned());
        let contents = split_into_ops(texts, &draft.removes, FACTS_PER_OP_MAX);

        let mut ops = Vec::new();
        self.write_ops(author, contents, None, &mut |op| ops.push(op))?;
        self.receive_own(ops)
    }
}
