//! Reads an *op*, a member's signed edit, from its JSON, and checks all that the op alone can show. The text is an
//! object, the *envelope*: `{"header":{…},"sig":"…","facts":[…]}`. The signature covers the header, and the header has
//! a hash of the facts.
//!
//! There are two readers. Nearly all ops are in the *canonical* spelling, the one that this program writes: keys in a
//! fixed order, no white space, no escapes. A fast reader takes those in one pass. If it gives up, for whatever reason,
//! serde reads the text, and only that reader says what is wrong. Both note whether the op is canonical, since an album
//! then need not keep its text.

use std::ops::Range;

use serde::Deserialize;
use serde_json::value::RawValue;

use super::genesis::check_genesis_header;
use super::refusal::{Refusal, at_most};
use super::{BEFORE_FACTS, BEFORE_SIG, CLOSING, FactText, OPENING, Op, fact_hash, facts_root};
use crate::canonical_reader::Reader;
use crate::fact::Fact;
use crate::fail_if;
use crate::header::Header;
use crate::id::{HeaderHash, Signature};
use crate::limits::{
    DEPTH_MAX, ENVELOPE_DEPTH, FACT_BYTES_MAX, FACTS_PER_OP_MAX, HEADER_BYTES_MAX, OP_BYTES_MAX,
    OP_FACTS_BYTES_MAX,
};
use crate::packed::is_kept_without_text;
use crate::text::{self, Object};

impl Op {
    /// Reads an envelope and checks all that it alone can show. Signatures are not verified here but by
    /// [`crate::Album::receive`].
    pub fn decode(envelope: &str) -> Result<Op, Refusal> {
        at_most("op bytes", envelope.len(), OP_BYTES_MAX)?;
        Op::read_canonical(envelope).map_or_else(|| Op::read_any(envelope), Ok)
    }

    /// The fast reader. `None` does not mean that the op is bad: then `read_any` decides.
    pub(crate) fn read_canonical(envelope: &str) -> Option<Op> {
        let mut reader = Reader::new(envelope);
        reader.expect(OPENING)?;
        let header_begin = reader.offset();
        let header = reader.header()?;
        let header_text = header_begin as u32..reader.offset() as u32;
        if header_text.len() > HEADER_BYTES_MAX {
            return None;
        }
        reader.expect(BEFORE_SIG)?;
        let sig = reader.signature()?;
        reader.expect(BEFORE_FACTS)?;
        let facts = read_canonical_facts(&mut reader, envelope, header.count)?;
        reader.expect(CLOSING)?;
        if !reader.is_at_end() {
            return None;
        }
        check_facts(&header, &facts).ok()?;
        let hash = header_hash(envelope.get(header_text.start as usize..header_text.end as usize)?);
        Some(Op { header, hash, sig, facts, canonical: true, header_text, bytes: envelope.into() })
    }

    /// The general reader, for any spelling that the strict rule for JSON (`text`) allows.
    pub(crate) fn read_any(envelope: &str) -> Result<Op, Refusal> {
        text::check_depth(envelope, DEPTH_MAX + ENVELOPE_DEPTH).map_err(Refusal::Text)?;
        let Object(parts) = text::read::<Object<Envelope>>(envelope).map_err(Refusal::Text)?;
        let header_text = parts.header.get();
        text::check(header_text).map_err(Refusal::Text)?;
        let header = Header::read(header_text)?;
        let facts = read_facts(envelope, &parts.facts)?;
        check_facts(&header, &facts)?;
        let hash = header_hash(header_text);
        let facts_bytes: usize = parts.facts.iter().map(|raw| raw.get().len()).sum();
        let canonical = is_canonical_envelope(envelope, header_text, facts.len(), facts_bytes)
            && header.to_text() == header_text;
        let header_text = range_in(envelope, header_text);
        Ok(Op { header, hash, sig: parts.sig, facts, canonical, header_text, bytes: envelope.into() })
    }
}

/// Reads `count` facts with commas between them. `reader` reads `envelope`.
fn read_canonical_facts(reader: &mut Reader<'_>, envelope: &str, count: u64) -> Option<Vec<FactText>> {
    let mut facts = Vec::with_capacity(count as usize);
    let mut facts_bytes = 0;
    for index in 0..count {
        if index > 0 {
            reader.expect(",")?;
        }
        let fact_begin = reader.offset();
        let fact = reader.fact()?;
        let json = envelope.get(fact_begin..reader.offset())?;
        facts_bytes += json.len();
        if json.len() > FACT_BYTES_MAX || facts_bytes > OP_FACTS_BYTES_MAX {
            return None;
        }
        facts.push(FactText {
            hash: fact_hash(json),
            canonical: is_kept_without_text(&fact),
            fact,
            text: fact_begin as u32..reader.offset() as u32,
        });
    }
    Some(facts)
}

/// Header and facts stay slices of the text, since their hashes are of the very bytes.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Envelope<'a> {
    #[serde(borrow)]
    header: &'a RawValue,
    sig: Signature,
    #[serde(borrow)]
    facts: Vec<&'a RawValue>,
}

/// Reads facts in any spelling. `texts` are slices of `envelope`.
fn read_facts(envelope: &str, texts: &[&RawValue]) -> Result<Vec<FactText>, Refusal> {
    at_most("facts", texts.len(), FACTS_PER_OP_MAX)?;
    at_most("bytes of facts", texts.iter().map(|raw| raw.get().len()).sum::<usize>(), OP_FACTS_BYTES_MAX)?;
    let mut facts = Vec::with_capacity(texts.len());
    for raw in texts {
        let json = raw.get();
        at_most("bytes of one fact", json.len(), FACT_BYTES_MAX)?;
        let fact = Fact::read(json)?;
        facts.push(FactText {
            hash: fact_hash(json),
            canonical: is_kept_without_text(&fact) && fact.to_text() == json,
            fact,
            text: range_in(envelope, json),
        });
    }
    Ok(facts)
}

/// Checks that the facts are those that the header covers, and that they may stand in this op.
fn check_facts(header: &Header, facts: &[FactText]) -> Result<(), Refusal> {
    let covers_facts = |root| root == facts_root(facts.iter().map(|fact| fact.hash));
    fail_if(facts.len() as u64 != header.count || !header.root.is_none_or(covers_facts), Refusal::Root)?;
    // The *genesis* begins an album, so it alone cannot name its album.
    let has_genesis = facts.iter().any(|fact| matches!(fact.fact, Fact::Genesis { .. }));
    if has_genesis != header.album.is_none() {
        return Err(Refusal::Form("exactly the op without an album has the genesis fact"));
    }
    if header.album.is_none() {
        check_genesis_header(header)?;
    }
    check_revocation(header, facts)
}

/// Only a user's root key may revoke a device, the revocation must be alone in its op, and the root key may say nothing
/// else. Which key signs stands only in an author's first op, in its `intro`. For later ops `admit` checks the key.
fn check_revocation(header: &Header, facts: &[FactText]) -> Result<(), Refusal> {
    let is_by_root_key = header.intro.is_some_and(|intro| intro.is_root());
    let is_by_device_key = header.intro.is_some_and(|intro| !intro.is_root());
    let has_revoke = facts.iter().any(|fact| matches!(fact.fact, Fact::Revoke { .. }));
    if has_revoke {
        let is_alone = facts.len() == 1 && header.removes.is_empty();
        fail_if(!is_alone || is_by_device_key, Refusal::RootActor)
    } else {
        fail_if(is_by_root_key && !facts.is_empty(), Refusal::RootActor)
    }
}

/// Length of a signature with its quotes.
const SIG_TEXT_BYTES: usize = 88;

/// Whether the envelope around the header and the facts is in the canonical spelling.
fn is_canonical_envelope(envelope: &str, header_text: &str, fact_count: usize, facts_bytes: usize) -> bool {
    // No part of an envelope can be shorter than in the canonical spelling. So an equal length leaves only the order
    // of the keys to check.
    let around = OPENING.len() + BEFORE_SIG.len() + SIG_TEXT_BYTES + BEFORE_FACTS.len() + CLOSING.len();
    let commas = fact_count.saturating_sub(1);
    envelope.len() == around + header_text.len() + facts_bytes + commas
        && range_in(envelope, header_text).start as usize == OPENING.len()
        && envelope.get(OPENING.len() + header_text.len()..).is_some_and(|rest| rest.starts_with(BEFORE_SIG))
}

/// Where `part`, which is a slice of `whole`, lies in it. Ops are far below 4 GiB.
fn range_in(whole: &str, part: &str) -> Range<u32> {
    let start = (part.as_ptr() as usize).saturating_sub(whole.as_ptr() as usize);
    start as u32..(start + part.len()) as u32
}

fn header_hash(header_text: &str) -> HeaderHash {
    HeaderHash(*blake3::hash(header_text.as_bytes()).as_bytes())
}
