//! The fast reader for *ops*, the signed edits of an album. An op is JSON: a header, a signature, and *facts* such as
//! images and ratings.
//!
//! It reads only the *canonical* spelling, the one that this program writes: keys in the order of docs/internals/protocol.md §2,
//! no white space, no escapes. That needs no JSON parser. Each method expects the very bytes that must come next, such
//! as `,"first":`, and then reads a value.
//!
//! If a text departs from this spelling in one byte, or breaks a rule, the reader returns `None`, and `Op::decode`
//! hands the text to serde. The tests below show that both readers read the same.

use crate::carry;
use crate::fact::{self, Fact, Image, Preview, Shape, Version};
use crate::header::{DotRun, Header, Intro, OpRef};
use crate::id::from_base64url;
use crate::id::{
    ActorId, AlbumId, BlobHash, Digest, HeaderHash, HeaderRef, Incarnation, PublicKey, Signature,
};
use crate::limits::{CHAT_BYTES_MAX, DEPS_EMPTY_MAX, INTEGER_MAX, REMOVE_RUNS_MAX, STARS_MAX};

/// Reads a text from the front. Each method reads what its name says. It returns `None` where the text is not in the
/// canonical spelling.
pub(crate) struct Reader<'a> {
    text: &'a str,
    /// Bytes read so far.
    offset: usize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Reader { text, offset: 0 }
    }

    /// Bytes read so far.
    pub(crate) fn offset(&self) -> usize {
        self.offset
    }

    pub(crate) fn is_at_end(&self) -> bool {
        self.offset == self.text.len()
    }

    pub(crate) fn rest(&self) -> &'a [u8] {
        self.text.as_bytes().get(self.offset..).unwrap_or_default()
    }

    /// Reads exactly this text.
    pub(crate) fn expect(&mut self, text: &str) -> Option<()> {
        self.rest().starts_with(text.as_bytes()).then(|| self.offset += text.len())
    }

    /// Reads a key and its value. `key` is all that stands before the value, such as `,"first":`.
    pub(crate) fn key<T>(&mut self, key: &str, read_value: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        self.expect(key)?;
        read_value(self)
    }

    /// Reads a key and its value where both may be left out. `Some(None)` says that they are; `None` that the value is
    /// bad.
    fn optional<T>(
        &mut self,
        key: &str,
        read_value: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<Option<T>> {
        match self.expect(key) {
            Some(()) => read_value(self).map(Some),
            None => Some(None),
        }
    }

    pub(crate) fn integer(&mut self) -> Option<u64> {
        // `INTEGER_MAX` has 16 digits. A 17th is read so that longer numbers are refused.
        let digits = self.rest().iter().take(17).take_while(|c| c.is_ascii_digit()).count();
        let text = self.text.get(self.offset..self.offset + digits)?;
        let is_canonical = digits == 1 || !text.starts_with('0');
        let value = text.parse().ok().filter(|value| *value <= INTEGER_MAX && is_canonical)?;
        self.offset += digits;
        Some(value)
    }

    /// Reads a string without escapes.
    pub(crate) fn string(&mut self) -> Option<&'a str> {
        self.expect("\"")?;
        let is_plain = |c: &u8| *c >= 0x20 && *c != b'"' && *c != b'\\';
        let length = self.rest().iter().take_while(|c| is_plain(c)).count();
        let string = self.text.get(self.offset..self.offset + length)?;
        self.offset += length;
        self.expect("\"")?;
        Some(string)
    }

    /// Reads `N` bytes of base64url in their only spelling.
    pub(crate) fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.expect("\"")?;
        let digits = (N * 8).div_ceil(6);
        let out = from_base64url(self.rest().get(..digits)?)?;
        self.offset += digits;
        self.expect("\"")?;
        Some(out)
    }

    /// Reads `[…,…]` with at least one item and at most `items_max`.
    pub(crate) fn list<T>(
        &mut self,
        items_max: usize,
        read_item: impl Fn(&mut Self) -> Option<T>,
    ) -> Option<Vec<T>> {
        self.expect("[")?;
        let mut items = vec![read_item(self)?];
        while self.expect(",").is_some() {
            if items.len() == items_max {
                return None;
            }
            items.push(read_item(self)?);
        }
        self.expect("]")?;
        Some(items)
    }

    /// Reads a header and makes all checks that need nothing else.
    pub(crate) fn header(&mut self) -> Option<Header> {
        self.expect(r#"{"v":1"#)?;
        let header = Header {
            album: self.optional(r#","album":"#, Self::bytes)?.map(AlbumId),
            actor: self.key(r#","actor":"#, Self::bytes).map(ActorId)?,
            first: self.key(r#","first":"#, Self::integer)?,
            count: self.key(r#","count":"#, Self::integer)?,
            lamport: self.key(r#","lamport":"#, Self::integer)?,
            prev: self.optional(r#","prev":"#, Self::bytes)?.map(HeaderHash),
            // This is the limit for ops without facts and removes. `Header::check` applies the lower one for the others.
            deps: self
                .optional(r#","deps":"#, |reader| reader.list(DEPS_EMPTY_MAX, Self::dep))?
                .unwrap_or_default(),
            root: self.optional(r#","root":"#, Self::bytes)?.map(Digest),
            removes: self
                .optional(r#","removes":"#, |reader| reader.list(REMOVE_RUNS_MAX, Self::dot_run))?
                .unwrap_or_default(),
            batch: self.optional(r#","batch":"#, Self::bytes)?.map(HeaderRef),
            intro: self.optional(r#","intro":"#, Self::intro)?,
        };
        self.expect("}")?;
        header.check().ok().map(|()| header)
    }

    /// Reads `[actor, seq, short hash]`, which names an op on which this one builds.
    fn dep(&mut self) -> Option<OpRef> {
        let actor = self.key("[", Self::bytes).map(ActorId)?;
        let seq = self.key(",", Self::integer)?;
        let header = self.key(",", Self::bytes).map(HeaderRef)?;
        self.expect("]").map(|()| OpRef { actor, seq, header })
    }

    /// Reads `[actor, first seq, count]`, which names consecutive facts that the op removes.
    fn dot_run(&mut self) -> Option<DotRun> {
        let actor = self.key("[", Self::bytes).map(ActorId)?;
        let first = self.key(",", Self::integer)?;
        let count = self.key(",", Self::integer)?;
        self.expect("]").map(|()| DotRun { actor, first, count })
    }

    /// Reads the keys by which an author's first op says who the author is.
    fn intro(&mut self) -> Option<Intro> {
        let device = self.key(r#"{"device":"#, Self::bytes).map(PublicKey)?;
        let incarnation = self.key(r#","incarnation":"#, Self::bytes).map(Incarnation)?;
        let root = self.key(r#","root":"#, Self::bytes).map(PublicKey)?;
        let cert = self.key(r#","cert":"#, Self::signature)?;
        self.expect("}").map(|()| Intro { device, incarnation, root, cert })
    }

    pub(crate) fn signature(&mut self) -> Option<Signature> {
        self.bytes().map(Signature)
    }

    /// Reads an image, a rating or a line of chat, with the same checks as `Fact::read`. Facts of other kinds are few, and
    /// ops that have one are left to the JSON reader.
    pub(crate) fn fact(&mut self) -> Option<Fact> {
        if carry::format::comes_next(self) {
            return carry::format::read_as_opaque(self);
        }

        self.expect(r#"{"kind":""#)?;
        if self.expect(r#"image","name":"#).is_some() {
            return self.image();
        }
        if self.expect(r#"rating","image":"#).is_some() {
            let image = self.bytes().map(BlobHash)?;
            let stars = self.key(r#","stars":"#, Self::integer).filter(|stars| *stars <= STARS_MAX)? as u8;
            return Some(Fact::Rating { image, stars, at: self.author_clock()? });
        }
        self.expect(r#"chat","text":"#)?;
        let text = self.string().filter(|text| text.len() <= CHAT_BYTES_MAX)?.to_owned();
        Some(Fact::Chat { text, at: self.author_clock()? })
    }

    /// Reads a whole text that is a purge. An album keeps these as texts, and a start reads all of them.
    pub(crate) fn purge(mut self) -> Option<Fact> {
        let image = self.key(r#"{"kind":"purge","image":"#, Self::bytes).map(BlobHash)?;
        let at = self.key(r#","at":"#, Self::integer)?;
        let expired = self.expect(r#","expired":true"#).is_some();
        self.expect("}").filter(|()| self.is_at_end()).map(|()| Fact::Purge { image, at, expired })
    }

    /// Reads the last key of a fact, the author's clock, and the closing brace.
    pub(crate) fn author_clock(&mut self) -> Option<u64> {
        let at = self.key(r#","at":"#, Self::integer)?;
        self.expect("}").map(|()| at)
    }

    fn image(&mut self) -> Option<Fact> {
        let image = Image {
            name: self.string()?.to_owned(),
            hash: self.key(r#","hash":"#, Self::bytes).map(BlobHash)?,
            size: self.key(r#","size":"#, Self::integer)?,
            at: self.key(r#","at":"#, Self::integer)?,
            shape: self.optional(r#","media":"#, Self::shape)?,
            taken: self.optional(r#","taken":"#, Self::string)?.map(str::to_owned),
            damaged: self.expect(r#","damaged":true"#).is_some(),
            preview: self.optional(r#","preview":{"hash":"#, Self::preview)?,
            version: self.optional(r#","source":"#, Self::version)?.map(Box::new),
        };
        self.expect("}")?;
        fact::checked_image(image)
    }

    fn shape(&mut self) -> Option<Shape> {
        Some(Shape {
            media: self.string()?.to_owned(),
            width: self.key(r#","width":"#, Self::integer)?.try_into().ok()?,
            height: self.key(r#","height":"#, Self::integer)?.try_into().ok()?,
        })
    }

    fn preview(&mut self) -> Option<Preview> {
        let hash = self.bytes().map(BlobHash)?;
        let size = self.key(r#","size":"#, Self::integer)?;
        self.expect("}").map(|()| Preview { hash, size })
    }

    fn version(&mut self) -> Option<Version> {
        Some(Version {
            source: self.bytes().map(BlobHash)?,
            recipe: self.key(r#","recipe":"#, Self::string)?.to_owned(),
            pixel_engine: self.key(r#","pixel_engine":"#, Self::string)?.to_owned(),
            encoder: self.key(r#","encoder":"#, Self::string)?.to_owned(),
            pixels: self.key(r#","pixels":"#, Self::bytes).map(Digest)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::keys::KeyPair;
    use crate::op::{FactParts, Op, fact_hash, facts_root};

    fn id<const N: usize>() -> impl Strategy<Value = [u8; N]> {
        any::<[u8; 32]>().prop_map(|seed| {
            let mut out = [0; N];
            let mut reader = blake3::Hasher::new().update(&seed).finalize_xof();
            reader.fill(&mut out);
            out
        })
    }

    /// Names as people type them. Some need escapes in JSON, and some are not allowed.
    fn word() -> impl Strategy<Value = String> {
        prop_oneof!["[a-z]{1,9}\\.jpg", "[ -~é写\u{301}]{0,12}", Just("a\u{7f}\n".to_owned())]
    }

    fn number() -> impl Strategy<Value = u64> {
        prop_oneof![0..200u64, any::<u64>(), Just(INTEGER_MAX), Just(INTEGER_MAX + 1)]
    }

    fn image() -> impl Strategy<Value = Fact> {
        let media = prop_oneof![Just("image/jpeg".to_owned()), word()];
        let shape = proptest::option::of((media, any::<[u32; 2]>()));
        let preview = proptest::option::of((id(), number()));
        let version = proptest::option::of((id(), id(), word(), word(), word()));
        let taken = proptest::option::of(prop_oneof![Just("2020-01-02T03:04:05".to_owned()), word()]);
        let plain = (word(), id(), number(), number(), any::<bool>());
        (plain, shape, taken, preview, version).prop_map(|(plain, shape, taken, preview, version)| {
            let (name, hash, size, at, damaged) = plain;
            Fact::Image(Image {
                name,
                hash: BlobHash(hash),
                size,
                at,
                shape: shape.map(|(media, [width, height])| Shape { media, width, height }),
                taken,
                damaged,
                preview: preview.map(|(hash, size)| Preview { hash: BlobHash(hash), size }),
                version: version.map(|(source, pixels, recipe, pixel_engine, encoder)| {
                    Box::new(Version {
                        source: BlobHash(source),
                        pixels: Digest(pixels),
                        recipe,
                        pixel_engine,
                        encoder,
                    })
                }),
            })
        })
    }

    fn fact() -> impl Strategy<Value = Fact> {
        prop_oneof![
            1 => (id(), number(), any::<bool>()).prop_map(|(image, at, expired)| Fact::Purge { image: BlobHash(image), at, expired }),
            4 => image(),
            1 => (id(), 0..7u8, number()).prop_map(|(image, stars, at)| Fact::Rating {
                image: BlobHash(image),
                stars,
                at
            }),
            1 => (word(), number()).prop_map(|(text, at)| Fact::Chat { text, at }),
            1 => (word(), number()).prop_map(|(name, at)| Fact::Album { name, at }),
        ]
    }

    /// An envelope, mostly in the canonical spelling. Its op is mostly sound.
    fn envelope() -> impl Strategy<Value = String> {
        let facts = proptest::collection::vec(fact(), 0..4);
        let deps = proptest::collection::vec((id(), 1..90u64, id()), 0..4);
        let removes = proptest::collection::vec((id(), 1..90u64, 1..9u64), 0..3);
        let batch = proptest::option::of(id());
        let ids = (id(), id(), id(), any::<[u8; 32]>());
        let numbers = (number(), number(), any::<bool>());
        (facts, deps, removes, batch, ids, numbers).prop_map(|(facts, deps, removes, batch, ids, numbers)| {
            let (album, actor, prev, seed) = ids;
            let (mut first, lamport, begins) = numbers;
            let texts: Vec<String> = facts.iter().map(Fact::to_text).collect();
            let device = KeyPair::from_seed(&seed);
            let intro = Intro {
                device: device.public(),
                incarnation: Incarnation([3; 16]),
                root: device.public(),
                cert: Signature([9; 64]),
            };
            let intro = (begins && texts.is_empty()).then_some(intro);
            if intro.is_some() {
                first = 1;
            }
            let mut deps: Vec<OpRef> = deps
                .into_iter()
                .map(|(actor, seq, header)| OpRef { actor: ActorId(actor), seq, header: HeaderRef(header) })
                .collect();
            deps.sort_unstable();
            let run = |(actor, first, count)| DotRun { actor: ActorId(actor), first, count };
            let header = Header {
                album: Some(AlbumId(album)),
                actor: intro.map_or(ActorId(actor), |intro| intro.actor()),
                first,
                count: texts.len() as u64,
                lamport,
                prev: intro.is_none().then_some(HeaderHash(prev)),
                deps,
                root: (!texts.is_empty()).then(|| facts_root(texts.iter().map(|text| fact_hash(text)))),
                removes: if intro.is_some() { vec![] } else { removes.into_iter().map(run).collect() },
                batch: batch.map(HeaderRef),
                intro,
            };
            let (header, sig) = (header.to_text(), Signature([7; 64]));
            format!(r#"{{"header":{header},"sig":"{sig}","facts":[{}]}}"#, texts.join(","))
        })
    }

    /// Checks that both readers read the same, and that the form in which an album keeps an op gives its text again.
    fn check_readers_agree(text: &str) {
        let any = Op::read_any(text);
        if let Some(canonical) = Op::read_canonical(text) {
            assert_eq!(Ok(&canonical), any.as_ref(), "{text}");
        }
        let Ok(op) = any else { return };
        let mut parts: Vec<FactParts> = Vec::new();
        for (index, fact) in op.facts.iter().enumerate() {
            let mut bytes = Vec::new();
            crate::packed::write(&mut bytes, &fact.fact, fact.canonical, op.fact_text(index).unwrap());
            let packed = crate::packed::Packed(&bytes);
            assert_eq!(Some(&*packed.text()), op.fact_text(index));
            assert_eq!((packed.fact(), packed.is_without_text()), (fact.fact.clone(), fact.canonical));
            for own in [true, false] {
                let need = match fact.fact.kind() {
                    "album" => fact::Role::Owner,
                    _ if !own => fact::Role::Curator,
                    "rating" | "chat" => fact::Role::Viewer,
                    _ => fact::Role::Contributor,
                };
                assert_eq!(packed.remove_need(own), need);
            }
            assert_eq!(packed.is_member(), fact.fact.is_member());
            let keys = packed.image_keys().map(|keys| (keys.name, keys.hash, keys.preview));
            let expect = match &fact.fact {
                Fact::Image(image) => {
                    Some((&*image.name, image.hash, image.preview.map(|preview| preview.hash)))
                }
                _ => None,
            };
            assert_eq!(keys, expect);
            parts.push(FactParts {
                hash: fact.hash,
                fact: packed.fact(),
                canonical: packed.is_without_text(),
                text: packed.text().into_owned(),
            });
        }
        let again = Op::from_parts(op.header.clone(), op.hash, op.sig, parts);
        assert_eq!(op.canonical, again.bytes() == text);
        if op.canonical {
            assert_eq!(again, op);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(400))]
        #[test]
        fn both_readers_read_the_same_from_any_op(
            text in envelope(),
            edits in proptest::collection::vec((any::<prop::sample::Index>(), 0..4u8, any::<u8>()), 1..4),
        ) {
            check_readers_agree(&text);
            let mut odd = text.into_bytes();
            for (position, kind, byte) in edits {
                let position = position.index(odd.len());
                match kind {
                    0 => drop(odd.remove(position)),
                    1 => odd.insert(position, b' '),
                    2 => odd[position] = byte & 0x7f,
                    _ => odd[position] ^= 1,
                }
                if let Ok(text) = std::str::from_utf8(&odd) {
                    check_readers_agree(text);
                }
            }
        }
    }

    #[test]
    fn the_canonical_op_is_read_in_one_pass_and_others_are_not() {
        let header = r#"{"v":1,"album":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA","actor":"AAAAAAAAAAAAAAAAAAAAAA","first":2,"count":0,"lamport":2,"prev":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}"#;
        let sig = "A".repeat(86);
        let canonical = format!(r#"{{"header":{header},"sig":"{sig}","facts":[]}}"#);
        let others = [
            format!(r#"{{"sig":"{sig}","header":{header},"facts":[]}}"#),
            format!(r#"{{"header":{header},"facts":[],"sig":"{sig}"}}"#),
            format!(r#"{{"header":{header},"sig":"{sig}","facts":[ ]}}"#),
            format!(r#" {{"header":{header},"sig":"{sig}","facts":[]}}"#),
            canonical.replace(r#""v":1,"#, r#""v": 1,"#),
            canonical.replace(r#""first":2,"count":0"#, r#""count":0,"first":2"#),
            canonical.replace("lamport", "l\\u0061mport"),
        ];
        assert!(Op::read_canonical(&canonical).is_some_and(|op| op.canonical));
        for text in others {
            assert!(Op::read_canonical(&text).is_none(), "{text}");
            let op = Op::decode(&text).unwrap();
            assert!(!op.canonical && op.bytes() == text, "{text}");
        }
    }
}
