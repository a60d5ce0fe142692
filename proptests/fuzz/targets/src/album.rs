//! An album for the fuzz targets, with ops that it has not received yet, and the keys of all its members. The keys are needed
//! since an attacker who is a member can sign any op.

use std::sync::{Arc, OnceLock};

use crdt::fact::{AcceptRun, Fact, Image, Preview, Role, Shape, Version};
use crdt::id::{AlbumSeed, BlobHash, Digest, Incarnation, UserId};
use crdt::keys::{Certificate, Domain, KeyPair};
use crdt::op::{Op, fact_hash, facts_root};
use crdt::{Album, Author, Draft, FactId, Receipt, Trust};
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

/// The time that all facts state, in milliseconds since 1970. No rule depends on it.
const FACT_TIME_MS: u64 = 1_700_000_000_000;

pub(crate) const ALICE: u8 = b'a';
pub(crate) const BOB: u8 = b'b';
pub(crate) const CAROL: u8 = b'c';
const DAVE: u8 = b'd';

/// A person's only device, as the author of ops.
pub(crate) fn author(person: u8) -> Author {
    let device = KeyPair::from_seed(&[person ^ 0xff; 32]);
    Author {
        certificate: Certificate::issue(&KeyPair::from_seed(&[person; 32]), &device.public()),
        device,
        incarnation: Incarnation([person; 16]),
    }
}

fn root_author(person: u8) -> Author {
    Author::root(KeyPair::from_seed(&[person; 32]), Incarnation([person ^ 0x0f; 16]))
}

fn user(person: u8) -> UserId {
    author(person).user()
}

pub(crate) struct Scene {
    /// Alice's copy of the album. Alice is the owner, Bob curator, Carol contributor and Dave viewer. One op waits for its past.
    pub album: Album,
    /// The ops of the album. Each comes after those that it has seen.
    pub ops: Vec<Arc<Op>>,
    /// Ops that others wrote since, in the same order. The album has the second one already, which waits for the first.
    pub news: Vec<Arc<Op>>,
    /// The devices and root keys that can sign.
    authors: Vec<Author>,
}

/// The scene. It is made once and shared by all inputs.
pub(crate) fn scene() -> &'static Scene {
    static SCENE: OnceLock<Scene> = OnceLock::new();
    SCENE.get_or_init(Scene::new)
}

impl Scene {
    fn new() -> Scene {
        let [alice, bob, carol, dave] = [ALICE, BOB, CAROL, DAVE].map(author);
        let (mut alices, _) =
            Album::create(&alice, AlbumSeed([7; 16]), "trip", "alice", FACT_TIME_MS).unwrap();
        write_op(&mut alices, &alice, vec![grant(BOB, Role::Curator)]);
        write_op(&mut alices, &alice, vec![grant(CAROL, Role::Contributor), grant(DAVE, Role::Viewer)]);
        let first = write_op(&mut alices, &alice, vec![image("a.jpg"), image("b.jpg")]);
        write_op(
            &mut alices,
            &bob,
            vec![rating("a.jpg", 4), chat("well done"), version("a.sepia.jpg", "a.jpg")],
        );
        let mut carols_copy = alices.clone();
        let carols_ops = write_op(&mut carols_copy, &carol, vec![image("c.jpg"), rating("b.jpg", 2)]);
        let album_fact = Fact::Album { name: "journey".to_owned(), at: FACT_TIME_MS };
        write_op(&mut alices, &alice, vec![album_fact]);
        receive_all(&mut alices, &carols_ops);

        // The following ops are not received here, except one that came too early.
        let mut latest = alices.clone();
        let mut news = Vec::new();
        let mut write_news = |latest: &mut Album, author: &Author, facts, removes| {
            let ops = latest.author(author, Draft { facts, removes }).unwrap();
            news.extend(ops.iter().cloned());
            ops
        };
        write_news(&mut latest, &bob, vec![image("d.jpg")], vec![fact_id(&first, 0)]);
        write_news(&mut latest, &bob, vec![chat("two of them\u{7}\u{202e}")], vec![]);
        let mut carols_copy = latest.clone();
        let late_ops = carols_copy.author(&carol, draft_of(vec![image("late.jpg"), chat("late")])).unwrap();
        write_news(&mut latest, &alice, vec![limit_role(CAROL, Role::None)], vec![]);
        news.extend(late_ops.iter().cloned());
        receive_all(&mut latest, &late_ops);
        let mut write_news = |facts, removes, author: &Author| {
            news.extend(latest.author(author, Draft { facts, removes }).unwrap());
        };
        let late_op = late_ops.last().unwrap();
        let run = AcceptRun {
            actor: late_op.header.actor,
            seq: late_op.last_seq(),
            header: late_op.hash.short(),
            count: 1,
        };
        write_news(vec![], vec![], &alice);
        write_news(vec![Fact::Accept { ops: vec![run], at: FACT_TIME_MS }], vec![], &alice);
        write_news(vec![rating("b.jpg", 5)], vec![], &dave);
        write_news(
            vec![Fact::Revoke { device: dave.device.public(), at: FACT_TIME_MS }],
            vec![],
            &root_author(DAVE),
        );
        // A fact of an unknown kind. The library writes none, so build the op by hand.
        let unknown_fact = r#"{"kind":"vote","on":[[1,{"x":null}],true],"weight":3}"#.to_owned();
        let mut header = news.last().unwrap().header.clone();
        let bobs_op = news[1].clone();
        (header.actor, header.intro, header.prev) = (bobs_op.header.actor, None, Some(bobs_op.hash));
        (header.first, header.lamport) = (bobs_op.last_seq() + 1, bobs_op.header.lamport + 1);
        (header.deps, header.count) = (vec![], 1);
        header.root = Some(facts_root(std::iter::once(fact_hash(&unknown_fact))));
        news.push(Arc::new(Op::sign(&header, &[unknown_fact], &bob.device).unwrap()));

        let ops: Vec<Arc<Op>> = alices.ops().cloned().collect();
        alices.receive(news[1].clone(), Trust::Verify);
        alices.drain_changes();
        Scene {
            album: alices,
            ops,
            news,
            authors: vec![alice, bob, carol, dave, root_author(ALICE), root_author(DAVE)],
        }
    }

    /// Adapts the header's `root` and `count` to the facts and signs the op with the device of its actor, or Bob's if the actor
    /// is unknown. So a changed op passes the checks of hashes and signatures, and the code behind them is tested too.
    pub(crate) fn sign_again(&self, envelope: &str) -> Option<String> {
        #[derive(Deserialize)]
        struct UncheckedOp<'a> {
            #[serde(borrow)]
            header: &'a RawValue,
            #[serde(borrow)]
            facts: Vec<&'a RawValue>,
        }
        let UncheckedOp { header, facts } = serde_json::from_str(envelope).ok()?;
        let mut header: Value = serde_json::from_str(header.get()).ok()?;
        let keys = header.as_object_mut()?;
        keys.remove("root");
        if !facts.is_empty() {
            let root = facts_root(facts.iter().map(|fact| fact_hash(fact.get())));
            keys.insert("root".to_owned(), Value::String(root.to_string()));
        }
        keys.insert("count".to_owned(), facts.len().into());
        let actor = keys.get("actor").and_then(Value::as_str).unwrap_or_default();
        let author = self.authors.iter().find(|author| author.actor().to_string() == actor);
        let device = &author.unwrap_or(&self.authors[1]).device;
        let header = header.to_string();
        let sig = device.sign(Domain::Op, header.as_bytes());
        let facts: Vec<&str> = facts.iter().map(|fact| fact.get()).collect();
        Some(format!(r#"{{"header":{header},"sig":"{sig}","facts":[{}]}}"#, facts.join(",")))
    }

    /// Whether an op claims to be by one of the authors here but has a wrong signature.
    pub(crate) fn is_forged(&self, op: &Op) -> bool {
        let author = self.authors.iter().find(|author| author.actor() == op.header.actor);
        author.is_some_and(|author| {
            !crdt::keys::verify(&author.device.public(), Domain::Op, op.header_text().as_bytes(), &op.sig)
        })
    }
}

fn draft_of(facts: Vec<Fact>) -> Draft {
    Draft { facts, removes: vec![] }
}

fn write_op(album: &mut Album, author: &Author, facts: Vec<Fact>) -> Vec<Arc<Op>> {
    album.author(author, draft_of(facts)).unwrap()
}

fn receive_all(album: &mut Album, ops: &[Arc<Op>]) {
    for op in ops {
        assert!(matches!(album.receive(op.clone(), Trust::Verify), Receipt::Received(_)));
    }
}

fn fact_id(ops: &[Arc<Op>], index: u64) -> FactId {
    let op = &ops[0];
    FactId { actor: op.header.actor, seq: op.header.first + index, header: op.hash }
}

fn blob(name: &str) -> BlobHash {
    BlobHash(*blake3::hash(name.as_bytes()).as_bytes())
}

fn grant(person: u8, role: Role) -> Fact {
    Fact::Grant {
        user: user(person),
        role,
        name: char::from(person).to_string(),
        at: FACT_TIME_MS,
        invite: None,
    }
}

fn limit_role(person: u8, role: Role) -> Fact {
    Fact::Role { user: user(person), role, at: FACT_TIME_MS }
}

fn rating(image: &str, stars: u8) -> Fact {
    Fact::Rating { image: blob(image), stars, at: FACT_TIME_MS }
}

fn chat(text: &str) -> Fact {
    Fact::Chat { text: text.to_owned(), at: FACT_TIME_MS }
}

fn image(name: &str) -> Fact {
    Fact::Image(image_details(name))
}

fn image_details(name: &str) -> Image {
    Image {
        name: name.to_owned(),
        hash: blob(name),
        size: 300_000 + name.len() as u64,
        at: FACT_TIME_MS,
        shape: Some(Shape { media: "image/jpeg".to_owned(), width: 4000, height: 3000 }),
        taken: Some("2021-05-06T07:08:09".to_owned()),
        damaged: false,
        preview: Some(Preview { hash: blob(&format!("{name} small")), size: 20_000 }),
        version: None,
    }
}

fn version(name: &str, source: &str) -> Fact {
    let version = Version {
        source: blob(source),
        recipe: "sepia".to_owned(),
        pixel_engine: "zune-jpeg-0.5.15/calotype-1".to_owned(),
        encoder: "calotype-jpeg 1".to_owned(),
        pixels: Digest([5; 32]),
    };
    Fact::Image(Image { version: Some(Box::new(version)), ..image_details(name) })
}
