//! Reads the conformance vectors in `proptests/vectors`, whose README describes their format.
//!
//! With `CRDT_VECTORS=write`, the test first adds the vectors that the files lack. It never changes a vector that is there, because
//! the vectors are released.

mod edges;
mod exported;
mod generated;
mod outcome;

use std::fs;
use std::path::Path;

use crdt::id::AlbumId;
use crdt::op::Op;
use proptests::model::Model;
use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use outcome::Outcome;

/// A function that makes the histories of one file.
type Source = fn() -> Vec<History>;

const FILES: [(&str, Source); 7] = [
    ("golden.json", exported::golden),
    ("litmus.json", exported::litmus),
    ("rights.json", exported::rights),
    ("order.json", exported::order),
    ("edges.json", edges::all),
    // The ops of this file exist only there.
    ("misreadings.json", Vec::new),
    ("generated.json", || (0..200).map(generated::history).collect()),
];

/// The input of a vector: ops that are sent to a new replica of an album.
struct History {
    name: String,
    album: AlbumId,
    texts: Vec<String>,
    /// For each op a description, which may be empty.
    notes: Vec<String>,
}

impl History {
    fn new(name: String, genesis: &Op) -> History {
        let album = AlbumId(genesis.hash.0);
        History { name, album, texts: vec![genesis.bytes().to_owned()], notes: vec![String::new()] }
    }

    fn push(&mut self, note: &str, text: &str) {
        self.notes.push(note.to_owned());
        self.texts.push(text.to_owned());
    }

    fn outcome(&self) -> Outcome {
        let listed_order: Vec<usize> = (0..self.texts.len()).collect();
        Outcome::of(self.album, &self.texts, &listed_order)
    }

    /// The vector that says what today's code makes of this history.
    fn to_vector(&self) -> Value {
        let outcome = self.outcome();

        let mut ops = Vec::new();
        for ((text, note), verdict) in self.texts.iter().zip(&self.notes).zip(&outcome.verdicts) {
            if note.is_empty() {
                ops.push(json!({ "text": text, "verdict": verdict }));
            } else {
                ops.push(json!({ "note": note, "text": text, "verdict": verdict }));
            }
        }
        json!({ "name": self.name, "album": self.album, "ops": ops, "state": outcome.state })
    }
}

/// Checks a vector in four orders of delivery: as listed, reversed, and twice shuffled with every op doubled.
fn check(vector: &Value) {
    let name = &vector["name"];
    let album: AlbumId = vector["album"].as_str().unwrap().parse().unwrap();

    let ops = vector["ops"].as_array().unwrap();
    let texts: Vec<String> = ops.iter().map(|op| op["text"].as_str().unwrap().to_owned()).collect();
    let verdicts: Vec<&str> = ops.iter().map(|op| op["verdict"].as_str().unwrap()).collect();

    let listed: Vec<usize> = (0..ops.len()).collect();
    let mut orders = vec![listed.clone(), listed.iter().rev().copied().collect()];

    for seed in 0..2 {
        let mut doubled = listed.repeat(2);
        doubled.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        orders.push(doubled);
    }

    for order in orders {
        let outcome = Outcome::of(album, &texts, &order);
        assert_eq!(outcome.verdicts, verdicts, "{name} in the order {order:?}");
        assert_eq!(outcome.state, vector["state"], "{name} in the order {order:?}");
    }
}

fn read(path: &Path) -> Vec<Value> {
    serde_json::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

/// Writes a file with each op on a line of its own, so that people can read it and compare it.
fn write(path: &Path, vectors: &[Value]) {
    let mut texts = Vec::new();

    for vector in vectors {
        let (name, album, state) = (&vector["name"], &vector["album"], &vector["state"]);
        let ops: Vec<String> = vector["ops"].as_array().unwrap().iter().map(Value::to_string).collect();
        let ops = ops.join(",\n  ");

        texts.push(format!("{{\"name\":{name},\"album\":{album},\"ops\":[\n  {ops}\n],\"state\":{state}}}"));
    }
    fs::write(path, format!("[\n{}\n]\n", texts.join(",\n"))).unwrap();
}

fn add_missing_vectors(path: &Path, source: Source) {
    let mut vectors = if path.exists() { read(path) } else { Vec::new() };

    for history in source() {
        if !vectors.iter().any(|vector| vector["name"] == history.name) {
            vectors.push(history.to_vector());
        }
    }
    write(path, &vectors);
}

#[test]
fn the_released_vectors_hold_in_several_orders() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proptests/vectors");
    let mut vector_count = 0;
    let mut bytes = 0;

    for (name, source) in FILES {
        let path = folder.join(name);
        if std::env::var("CRDT_VECTORS").is_ok_and(|mode| mode == "write") {
            add_missing_vectors(&path, source);
        }

        let vectors = read(&path);
        vectors.iter().for_each(check);

        vector_count += vectors.len();
        bytes += fs::metadata(&path).unwrap().len();
    }

    assert!(vector_count >= 292, "only {vector_count} vectors are left");
    assert!(bytes < 2_000_000, "the vectors have {bytes} bytes");
}

/// The nightly group `second-implementation` runs this test with many histories, and gives the file to the Python implementation.
#[test]
fn fresh_histories_agree_with_the_model_in_several_orders() {
    let number = |name: &str, default: u64| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let count = number("CRDT_HISTORIES", 40);

    // Each seed has its own range of histories. Those of seed 0 are the released ones.
    let first = number("CRDT_HISTORIES_SEED", 1) << 32;
    let mut vectors = Vec::new();

    for history in (first..first + count).map(generated::history) {
        let album = history.outcome().album;
        album.check_invariants().unwrap();

        let model = Model::of(album.ops());
        let valid = album.op_views().filter(|op| op.valid).map(|op| op.hash);
        assert_eq!(model.valid, valid.collect(), "{}", history.name);
        assert_eq!(model.live, album.live_facts().into_iter().collect(), "{}", history.name);

        let vector = history.to_vector();
        check(&vector);
        vectors.push(vector);
    }

    if let Some(path) = std::env::var_os("CRDT_HISTORIES_FILE") {
        write(Path::new(&path), &vectors);
    }
}
