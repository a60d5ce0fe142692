//! Vectors at the edges of the protocol: unusual and wrong spellings, the limits, and the role that each change needs.
//!
//! The crate refuses to write most of these ops, so this file builds and signs their texts itself.

use std::sync::Arc;

use crdt::Author;
use crdt::fact::{AcceptRun, Fact, Role};
use crdt::header::{DotRun, Header, OpRef};
use crdt::id::{AlbumId, HeaderRef};
use crdt::keys::Domain;
use crdt::op::{Op, fact_hash, facts_root};

use super::History;
use crate::world::{AT, OpBuilder, album, blob, chat, device, dot, grant, image, rating, role, user};

pub(super) fn all() -> Vec<History> {
    let mut all = vec![envelopes(), headers(), facts(), limits(), root_actors(), needs(), restored_image()];
    all.extend(wrong_geneses());
    all.push(accepted_run());
    all
}

/// The text of an op with any header text, correctly signed.
fn signed(author: &Author, header: &str, facts: &[String]) -> String {
    let sig = author.device.sign(Domain::Op, header.as_bytes());
    format!(r#"{{"header":{header},"sig":"{sig}","facts":[{}]}}"#, facts.join(","))
}

/// Replaces the first occurrence of a text, which must be there.
fn replaced(text: &str, from: &str, to: &str) -> String {
    assert!(text.contains(from), "{text} has no {from}");
    text.replacen(from, to, 1)
}

/// An album to which variants of one op are added. Each variant is by the owner and follows the same op, so that the verdict on one
/// does not depend on the others.
struct Variants {
    history: History,
    owner: Author,
    genesis: Arc<Op>,
    /// The owner's second op. It has three grants and an image.
    base: Arc<Op>,
}

impl Variants {
    fn new(name: &str) -> Variants {
        let owner = device(b'O', 1);
        let (album, genesis) = album(&owner);

        let facts = [
            grant(b'V', Role::Viewer),
            grant(b'A', Role::Contributor),
            grant(b'C', Role::Curator),
            image("a"),
        ];
        let base = OpBuilder::new(&owner, album.id(), Some(&genesis), &[]).facts(&facts).sign();

        let mut history = History::new(name.to_owned(), &genesis);
        history.push("", base.bytes());
        Variants { history, owner, genesis, base }
    }

    fn image_dot(&self) -> DotRun {
        DotRun { first: self.base.last_seq(), ..dot(&self.base) }
    }

    /// The correct header for these facts.
    fn header(&self, facts: &[String]) -> Header {
        let mut header = OpBuilder::new(&self.owner, self.history.album, Some(&self.base), &[]).header();
        header.count = facts.len() as u64;
        header.root = (!facts.is_empty()).then(|| facts_root(facts.iter().map(|fact| fact_hash(fact))));
        header
    }

    fn with_facts(&mut self, note: &str, facts: &[String]) {
        let text = signed(&self.owner, &self.header(facts).to_text(), facts);
        self.history.push(note, &text);
    }

    fn with_fact(&mut self, note: &str, fact: &str) {
        self.with_facts(note, &[fact.to_owned()]);
    }

    /// Adds a line of chat whose header is changed before it is signed. The line is the note, which makes the header unique.
    fn with_header_text(&mut self, note: &str, change: impl FnOnce(Header) -> String) {
        let facts = [chat(note).to_text()];
        let text = signed(&self.owner, &change(self.header(&facts)), &facts);
        self.history.push(note, &text);
    }

    fn with_header(&mut self, note: &str, change: impl FnOnce(&mut Header)) {
        self.with_header_text(note, |mut header| {
            change(&mut header);
            header.to_text()
        });
    }

    /// Adds a line of chat whose text is changed after it is signed.
    fn with_envelope(&mut self, note: &str, change: impl FnOnce(&str) -> String) {
        let facts = [chat(note).to_text()];
        let text = signed(&self.owner, &self.header(&facts).to_text(), &facts);
        self.history.push(note, &change(&text));
    }

    /// Adds the next op of an author, with the given facts and removals.
    fn then(
        &mut self,
        note: &str,
        author: &Author,
        prev: &Op,
        facts: &[Fact],
        removes: &[DotRun],
    ) -> Arc<Op> {
        let builder = if prev.header.actor == author.actor() {
            OpBuilder::new(author, self.history.album, Some(prev), &[])
        } else {
            OpBuilder::new(author, self.history.album, None, &[prev])
        };

        let op = builder.facts(facts).removes(removes).sign();
        self.history.push(note, op.bytes());
        op
    }
}

fn envelopes() -> History {
    let mut album = Variants::new("envelopes");

    for (note, from, to) in [
        ("white space around the header", r#"{"header":"#, " {\n\"header\" : "),
        ("white space around a fact", r#""facts":["#, "\"facts\" : [\t"),
        ("an escape in a key of the envelope", r#""sig""#, r#""\u0073ig""#),
        ("an unknown key in the envelope", r#""sig""#, r#""more":1,"sig""#),
        ("a key twice in the envelope", r#""facts""#, r#""facts":[],"facts""#),
        ("a padded signature", r#"","facts""#, r#"==","facts""#),
        ("white space added to the signed header", r#"{"v""#, r#"{ "v""#),
        ("white space added to a signed fact", r#"{"kind""#, r#"{ "kind""#),
    ] {
        album.with_envelope(note, |text| replaced(text, from, to));
    }

    album.with_envelope("the header last", |text| {
        let (header, rest) = text[1..text.len() - 1].split_once(r#","sig""#).unwrap();
        format!(r#"{{"sig"{rest},{header}}}"#)
    });
    album.with_envelope("a list in place of the envelope", |text| {
        let members = text[1..text.len() - 1].replace(r#""header":"#, r#""header","#);
        format!("[{}]", members.replace(r#""sig":"#, r#""sig","#).replace(r#""facts":"#, r#""facts","#))
    });
    album.with_envelope("text after the envelope", |text| format!("{text} 1"));
    album.with_envelope("a cut envelope", |text| text[..text.len() - 1].to_owned());

    let empty = signed(&album.owner, &album.header(&[]).to_text(), &[]);
    album.history.push("an object in place of the list of facts", &replaced(&empty, "[]}", "{}}"));
    album.history
}

fn headers() -> History {
    let mut album = Variants::new("headers");

    for (note, from, to) in [
        ("white space in the header", r#""v":1,"#, r#" "v" : 1 , "#),
        ("another version", r#""v":1"#, r#""v":2"#),
        ("true as a number", r#""v":1"#, r#""v":true"#),
        ("a fraction", r#""v":1"#, r#""v":1.0"#),
        ("no version", r#""v":1,"#, ""),
        ("a key twice in the header", r#""v":1"#, r#""v":1,"v":1"#),
        ("an unknown key in the header", r#""v":1"#, r#""v":1,"more":1"#),
        ("the keys in another order", r#""v":1"#, r#""batch":"AAAAAAAAAAAAAAAAAAAAAA","v":1"#),
        ("an escape in a binary value", r#""v":1"#, r#""v":1,"batch":"\u0041AAAAAAAAAAAAAAAAAAAAA""#),
        ("stray trailing bits", r#""v":1"#, r#""v":1,"batch":"AAAAAAAAAAAAAAAAAAAAAB""#),
        ("a binary value that is too short", r#""v":1"#, r#""v":1,"batch":"AAAA""#),
        ("null for an optional key", r#""v":1"#, r#""v":1,"batch":null"#),
        ("an empty list of deps", r#""v":1"#, r#""v":1,"deps":[]"#),
        ("an object as deps", r#""v":1"#, r#""v":1,"deps":{}"#),
        ("an empty list of removals", r#""v":1"#, r#""v":1,"removes":[]"#),
    ] {
        album.with_header_text(note, |header| replaced(&header.to_text(), from, to));
    }

    let genesis = album.genesis.reference();
    let base = album.base.reference();
    let image = album.image_dot();
    let intro = album.owner.intro();

    album.with_header("deps that name the actor's own ops", |header| header.deps = vec![genesis, base]);
    album.with_header("deps out of order", |header| header.deps = vec![base, genesis]);
    album.with_header("a dep twice", |header| header.deps = vec![base, base]);
    album.with_header("a dep with seq 0", |header| header.deps = vec![OpRef { seq: 0, ..base }]);
    album.with_header("a dot removed twice", |header| header.removes = vec![image, image]);
    album.with_header("an empty run", |header| header.removes = vec![image, DotRun { count: 0, ..image }]);
    album.with_header("a count that is too high", |header| header.count = 2);
    album.with_header("no root", |header| header.root = None);
    album.with_header("an intro in a later op", |header| header.intro = Some(intro));
    album.with_header("a later op without prev", |header| (header.prev, header.lamport) = (None, 1));
    album.with_header("no album", |header| header.album = None);

    let as_first_op =
        |header: Header| Header { first: 1, prev: None, lamport: 1, intro: Some(intro), ..header };
    album.with_header_text("an op of the owner with no past", |header| as_first_op(header).to_text());
    album.with_header_text("a first op without an intro", |header| {
        Header { intro: None, ..as_first_op(header) }.to_text()
    });
    album.with_header_text("an unknown key in the intro", |header| {
        replaced(&as_first_op(header).to_text(), r#""cert""#, r#""more":1,"cert""#)
    });
    album.with_header_text("an intro of another actor", |header| {
        Header { actor: device(b'O', 2).actor(), ..as_first_op(header) }.to_text()
    });
    album.with_header("another actor after the owner's op", |header| header.actor = device(b'O', 2).actor());
    album.history
}

fn facts() -> History {
    let mut album = Variants::new("facts");

    for (note, fact) in [
        ("the largest number", r#"{"kind":"x","n":9007199254740991}"#),
        ("a number that is too large", r#"{"kind":"x","n":9007199254740992}"#),
        ("a negative zero", r#"{"kind":"x","n":-0}"#),
        ("an exponent", r#"{"kind":"x","n":1e3}"#),
        ("null, true and false", r#"{"kind":"x","n":[null,true,false]}"#),
        ("8 levels", r#"{"kind":"x","n":[[[[[[[1]]]]]]]}"#),
        ("9 levels", r#"{"kind":"x","n":[[[[[[[[]]]]]]]]}"#),
        ("a key twice, once with an escape", r#"{"kind":"x","a":1,"\u0061":1}"#),
        ("a pair of surrogates", r#"{"kind":"x","a":"\ud83c\udf05"}"#),
        ("half a pair of surrogates", r#"{"kind":"x","a":"\ud83c"}"#),
        ("no kind", "{}"),
        ("a number as the kind", r#"{"kind":1}"#),
        ("a list as a fact", r#"["x"]"#),
        ("an accept of nothing", r#"{"kind":"accept","ops":[],"at":1}"#),
        ("an accept with an object", r#"{"kind":"accept","ops":{},"at":1}"#),
    ] {
        album.with_fact(note, fact);
    }

    let granted = grant(b'B', Role::Viewer).to_text();
    for (note, from, to) in [
        ("a grant of the role none", "viewer", "none"),
        ("a grant of the role owner", "viewer", "owner"),
        ("a grant without a time", r#""at""#, r#""time""#),
        ("a grant with an unknown key", r#""at""#, r#""more":1,"at""#),
        ("a grant with an unreadable invite", r#""at""#, r#""invite":7,"at""#),
        ("a grant with an empty name", r#""B""#, r#""""#),
        ("a grant with a name of 64 bytes", r#""B""#, format!(r#""{}""#, "é".repeat(32)).as_str()),
        ("a grant with a name of 65 bytes", r#""B""#, format!(r#""{}a""#, "é".repeat(32)).as_str()),
        ("a grant of a malformed user", user(b'B').to_string().as_str(), "AAAA"),
    ] {
        album.with_fact(note, &replaced(&granted, from, to));
    }

    album.with_fact("a role fact for the role owner", &role(b'A', Role::Owner).to_text());
    album.with_fact("a role fact about the owner", &role(b'O', Role::None).to_text());

    let genesis_fact = album.genesis.fact_text(0).unwrap().to_owned();
    album.with_fact("a genesis fact in a later op", &genesis_fact);

    let two_limits = [role(b'A', Role::None).to_text(), role(b'A', Role::Curator).to_text()];
    album.with_facts("two role facts in one op do not see each other", &two_limits);

    let two_ratings = [rating("a", 5).to_text(), rating("a", 1).to_text()];
    album.with_facts("two ratings in one op", &two_ratings);

    let two_names = ["z", "y"].map(|name| Fact::Album { name: name.to_owned(), at: AT }.to_text());
    album.with_facts("two names of the album in one op", &two_names);
    album.history
}

/// Each limit is tried at its value and one past it, except the two limits of 200 KiB and more.
fn limits() -> History {
    let mut album = Variants::new("limits");
    let base = album.base.reference();
    let image = album.image_dot();

    let unknown_ops = |count: usize| -> Vec<OpRef> {
        (0..count as u64).map(|seq| OpRef { seq, header: HeaderRef([7; 16]), ..base }).collect()
    };
    let accept = |elements: usize, length: usize| {
        let element = format!(r#"["{}",{},"{}",{length}]"#, base.actor, base.seq, base.header);
        format!(r#"{{"kind":"accept","ops":[{}],"at":1}}"#, vec![element; elements].join(","))
    };

    for excess in [0, 1] {
        let bytes = 4096 + excess;
        let fact = format!(r#"{{"kind":"x"{}}}"#, " ".repeat(bytes - r#"{"kind":"x"}"#.len()));
        album.with_fact(&format!("a fact of {bytes} bytes"), &fact);

        let bytes = 16 * 1024 + excess;
        album.with_header_text(&format!("a header of {bytes} bytes"), |header| {
            let text = header.to_text();
            format!("{{{}{}", " ".repeat(bytes - text.len()), &text[1..])
        });

        let count = 256 + excess;
        album.with_facts(&format!("{count} facts"), &vec![r#"{"kind":"x"}"#.to_owned(); count]);
        album.with_header(&format!("{count} runs"), |header| header.removes = vec![image; count]);

        // An op that is within these three limits waits, because its past is unknown.
        let count = 4 + excess;
        album.with_header(&format!("{count} deps"), |header| header.deps = unknown_ops(count));

        let count = 32 + excess;
        let empty = Header { deps: unknown_ops(count), ..album.header(&[]) };
        album
            .history
            .push(&format!("an empty op with {count} deps"), &signed(&album.owner, &empty.to_text(), &[]));

        let count = 4096 + excess as u64;
        album.with_header(&format!("{count} removed dots"), |header| {
            header.deps = unknown_ops(1);
            header.removes = vec![DotRun { count, ..image }];
        });

        album.with_fact(&format!("an accept of {} elements", 32 + excess), &accept(32 + excess, 1));
        album.with_fact(&format!("an accept of {} ops, of 2", 2 + excess), &accept(1, 2 + excess));
    }

    album.with_fact("an accept of 0 ops", &accept(1, 0));
    album.history
}

fn root_actors() -> History {
    let mut album = Variants::new("root actors");
    let root = device(b'O', 0);
    let base = album.base.clone();

    let first = album.then("an empty op of a root actor", &root, &base, &[], &[]);
    let revoke_root = [Fact::Revoke { device: root.device.public(), at: AT }];
    let second = album.then("a revocation of the root key itself", &root, &first, &revoke_root, &[]);
    album.then("no revocation holds the op of a root actor", &root, &second, &[], &[]);

    let image = album.image_dot();
    album.then("a root actor removes a fact", &root, &first, &[], &[image]);

    let revoke = Fact::Revoke { device: device(b'O', 2).device.public(), at: AT };
    for (note, facts, removes) in [
        ("two revocations in one op", vec![revoke.clone(), revoke.clone()], vec![]),
        ("a revocation that removes a fact", vec![revoke], vec![image]),
    ] {
        let builder = OpBuilder::new(&root, album.history.album, Some(&first), &[]);
        let header = builder.facts(&facts).removes(&removes).header();

        let texts: Vec<String> = facts.iter().map(Fact::to_text).collect();
        album.history.push(note, &signed(&root, &header.to_text(), &texts));
    }
    album.history
}

/// A viewer, a contributor and a curator try to add each kind of fact, to remove it again, and to remove the owner's image.
fn needs() -> History {
    let mut album = Variants::new("needs");

    let content = [
        ("a rating", rating("a", 3)),
        ("a malformed rating", Fact::Opaque { kind: "rating".to_owned() }),
        ("a line of chat", chat("hello")),
        ("an image", image("b")),
        ("a purge", Fact::Purge { image: blob("absent"), at: AT, expired: false }),
        ("a fact of an unknown kind", Fact::Opaque { kind: "unknown".to_owned() }),
        ("a name of the album", Fact::Album { name: "new".to_owned(), at: AT }),
    ];
    let member_facts = [
        ("a grant of contributor", grant(b'B', Role::Contributor)),
        ("a grant of curator", grant(b'B', Role::Curator)),
        ("a role fact of viewer", role(b'B', Role::Viewer)),
        ("a role fact of curator", role(b'B', Role::Curator)),
        ("an accept", Fact::Accept { ops: vec![], at: AT }),
    ];

    for (person, who) in [(b'V', "viewer"), (b'A', "contributor"), (b'C', "curator")] {
        let author = device(person, 1);
        let base = album.base.clone();
        let mut last = album.then(&format!("a {who} writes an empty op"), &author, &base, &[], &[]);

        for (what, fact) in content.iter().chain(&member_facts) {
            last =
                album.then(&format!("a {who} adds {what}"), &author, &last, std::slice::from_ref(fact), &[]);

            if !fact.is_member() {
                last = album.then(&format!("a {who} removes it"), &author, &last, &[], &[dot(&last)]);
            }
        }

        let image = album.image_dot();
        album.then(&format!("a {who} removes the owner's image"), &author, &last, &[], &[image]);
    }
    album.history
}

/// A curator removes the owner's image, and writes it again with and without `batch`.
fn restored_image() -> History {
    let mut album = Variants::new("restored image");
    let curator = device(b'C', 1);
    let base = album.base.clone();

    let image_dot = album.image_dot();
    let removal = album.then("a curator removes the image", &curator, &base, &[], &[image_dot]);
    let added = album.then("and adds it again", &curator, &removal, &[image("a")], &[]);

    let builder = OpBuilder::new(&curator, album.history.album, Some(&added), &[]).facts(&[image("a")]);
    let restored = builder.sign_as(&Header { batch: Some(HeaderRef([1; 16])), ..builder.header() });
    album.history.push("and restores it", restored.bytes());
    album.history
}

/// A removed member has written three ops, and one element of an `accept` fact names the last two.
fn accepted_run() -> History {
    let mut album = Variants::new("accepted run");
    let member = device(b'A', 1);
    let owner = album.owner.clone();
    let base = album.base.clone();

    let removal = album.then("the owner removes a member", &owner, &base, &[role(b'A', Role::None)], &[]);
    let mut last = base;

    for name in ["first", "second", "third"] {
        last = album.then(&format!("the member's {name} op"), &member, &last, &[image(name)], &[]);
    }

    let run = AcceptRun { actor: member.actor(), seq: last.last_seq(), header: last.hash.short(), count: 2 };
    let accept = [Fact::Accept { ops: vec![run], at: AT }];
    let accept = OpBuilder::new(&owner, album.history.album, Some(&removal), &[&last]).facts(&accept).sign();

    album.history.push("the owner accepts the last two", accept.bytes());
    album.history
}

/// Each of these vectors has one op, whose hash is the id of the album.
fn wrong_geneses() -> Vec<History> {
    let owner = device(b'O', 1);
    let root = device(b'O', 0);
    let (_, genesis) = album(&owner);

    let header = &genesis.header;
    let fact = genesis.fact_text(0).unwrap();
    let by_root = Header { actor: root.actor(), intro: Some(root.intro()), ..header.clone() };
    let with_batch = Header { batch: Some(HeaderRef([1; 16])), ..header.clone() };
    let with_dep = Header { deps: vec![genesis.reference()], ..header.clone() };

    let cases = [
        ("with a batch", &owner, &with_batch, vec![fact.to_owned()]),
        ("with a dep", &owner, &with_dep, vec![fact.to_owned()]),
        ("by a root actor", &root, &by_root, vec![fact.to_owned()]),
        ("with other rules", &owner, header, vec![replaced(fact, r#""rules":1"#, r#""rules":2"#)]),
        ("with a second fact", &owner, header, vec![fact.to_owned(), chat("hello").to_text()]),
    ];

    let mut histories = Vec::new();
    for (what, author, header, facts) in cases {
        let root = Some(facts_root(facts.iter().map(|fact| fact_hash(fact))));
        let header = Header { count: facts.len() as u64, root, ..header.clone() }.to_text();

        histories.push(History {
            name: format!("a genesis {what}"),
            album: AlbumId(*blake3::hash(header.as_bytes()).as_bytes()),
            texts: vec![signed(author, &header, &facts)],
            notes: vec![String::new()],
        });
    }
    histories
}
