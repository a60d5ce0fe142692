//! Ops: the signed edits that members of an album send each other (docs/internals/protocol.md §2).
//!
//! An op adds *facts*, single statements such as one image or one rating, and may remove earlier ones. Its text is an
//! object, the *envelope*: `{"header":{…},"sig":"…","facts":[…]}`. The author's device signs the header, and the header
//! has a hash of the facts. So an op keeps the very text in which it came, beside the values that were read from it.
//!
//! [`Op::sign`] makes an op, and [`Op::decode`] reads one. This program writes one spelling of the JSON, the
//! *canonical* one. Of an op in that spelling an album keeps only the values, and writes the text again when it is
//! needed.

pub(crate) mod canonical_reader;
mod decode;
mod genesis;
pub mod header;
mod refusal;

use std::ops::Range;

use crate::fact::Fact;
use crate::header::{Header, OpRef};
use crate::id::{ActorId, Digest, FactHash, HeaderHash, PublicKey, Signature};
use crate::keys::{Domain, KeyPair, verify};
pub use genesis::{Genesis, check_genesis};
pub use refusal::Refusal;
pub(crate) use refusal::at_most;

/// An op, as received: one text, and what was read from it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Op {
    /// The header, read.
    pub header: Header,
    /// BLAKE3 of the header's text: the op's identity.
    pub hash: HeaderHash,
    /// The device's signature of the header's text.
    pub sig: Signature,
    /// Its facts. Their author numbers them from the header's `first` on.
    pub facts: Vec<FactText>,
    /// Whether envelope and header are in the canonical spelling, so that writing the header's values, the signature and
    /// the facts' texts gives `bytes`.
    pub(crate) canonical: bool,
    /// Where the header stands in `bytes`.
    header_text: Range<u32>,
    /// The envelope.
    bytes: Box<str>,
}

/// A fact, and where its text stands in the op's text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FactText {
    /// BLAKE3 of its text.
    pub hash: FactHash,
    /// What it says.
    pub fact: Fact,
    /// Whether the album keeps its values alone: its kind allows that, and its text is in the canonical spelling.
    pub(crate) canonical: bool,
    text: Range<u32>,
}

/// A fact as an album keeps it, from which its op is written again.
pub(crate) struct FactParts {
    pub(crate) hash: FactHash,
    pub(crate) fact: Fact,
    /// [`FactText::canonical`].
    pub(crate) canonical: bool,
    pub(crate) text: String,
}

/// The canonical envelope in front of the header.
const OPENING: &str = r#"{"header":"#;
/// The canonical envelope between header and signature.
const BEFORE_SIG: &str = r#","sig":"#;
/// The canonical envelope between signature and facts.
const BEFORE_FACTS: &str = r#","facts":["#;
/// The canonical envelope behind the facts.
const CLOSING: &str = "]}";

impl Op {
    /// Signs `header` and joins it with the texts of its facts. The header must state their root and count already.
    /// This writes whatever it is told; [`crate::Album::author`] makes a header that fits the album.
    pub fn sign(header: &Header, facts: &[String], device: &KeyPair) -> Result<Op, Refusal> {
        let header_text = header.to_text();
        let sig = device.sign(Domain::Op, header_text.as_bytes());
        Op::decode(&format!(r#"{{"header":{header_text},"sig":"{sig}","facts":[{}]}}"#, facts.join(",")))
    }

    /// Writes an op in the canonical spelling, from the parts that an album keeps.
    pub(crate) fn from_parts(header: Header, hash: HeaderHash, sig: Signature, parts: Vec<FactParts>) -> Op {
        let mut bytes = OPENING.to_owned();
        // Appends a text, and returns where it stands.
        let mut append = |text: &str| {
            let start = bytes.len() as u32;
            bytes.push_str(text);
            start..bytes.len() as u32
        };
        let header_text = append(&header.to_text());
        append(BEFORE_SIG);
        append(&format!("\"{sig}\""));
        append(BEFORE_FACTS);
        let mut facts = Vec::with_capacity(parts.len());
        for part in parts {
            if !facts.is_empty() {
                append(",");
            }
            let text = append(&part.text);
            facts.push(FactText { hash: part.hash, fact: part.fact, canonical: part.canonical, text });
        }
        append(CLOSING);
        Op { header, hash, sig, facts, canonical: true, header_text, bytes: bytes.into_boxed_str() }
    }

    /// The envelope as received.
    pub fn bytes(&self) -> &str {
        &self.bytes
    }

    /// The signed text.
    pub fn header_text(&self) -> &str {
        self.slice(&self.header_text)
    }

    /// The text of the fact with this index, as received.
    pub fn fact_text(&self, index: usize) -> Option<&str> {
        self.facts.get(index).map(|fact| self.slice(&fact.text))
    }

    /// The last sequence number that it takes: that of its last fact, if it has any.
    pub fn last_seq(&self) -> u64 {
        self.header.last_seq()
    }

    /// Its position in the *total order*, which is the same on all devices and has no op before one on which it builds.
    pub fn order(&self) -> (u64, ActorId, HeaderHash) {
        (self.header.lamport, self.header.actor, self.hash)
    }

    /// How later ops name it as one on which they build.
    pub fn reference(&self) -> OpRef {
        OpRef { actor: self.header.actor, seq: self.last_seq(), header: self.hash.short() }
    }

    /// Whether it begins an album.
    pub fn is_genesis(&self) -> bool {
        self.header.album.is_none()
    }

    fn slice(&self, range: &Range<u32>) -> &str {
        // The ranges were taken from this very text.
        self.bytes.get(range.start as usize..range.end as usize).unwrap_or_default()
    }
}

/// BLAKE3 over the fact hashes, what a header's `root` must be.
pub fn facts_root(hashes: impl Iterator<Item = FactHash>) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for hash in hashes {
        hasher.update(&hash.0);
    }
    Digest(*hasher.finalize().as_bytes())
}

/// BLAKE3 of a fact's text.
pub fn fact_hash(fact_text: &str) -> FactHash {
    FactHash(*blake3::hash(fact_text.as_bytes()).as_bytes())
}

pub(crate) fn check_signature(device: &PublicKey, header_text: &str, sig: &Signature) -> Result<(), Refusal> {
    let is_good = verify(device, Domain::Op, header_text.as_bytes(), sig);
    if is_good { Ok(()) } else { Err(Refusal::Signature) }
}

/// An author's first op has an `intro`, in which the user's root key certifies the device. Other ops pass.
pub(crate) fn check_certificate(header: &Header) -> Result<(), Refusal> {
    let is_good = header.intro.is_none_or(|intro| intro.certificate().is_valid());
    if is_good { Ok(()) } else { Err(Refusal::Certificate) }
}
