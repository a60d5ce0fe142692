//! A site against a plain model, on a web space in memory that is cut off at any step. A visitor looks after each step.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use rand::rngs::{OsRng, StdRng};
use rand::{Rng as _, SeedableRng as _};
use serde_json::Value;

use super::*;
use crate::Random;

/// Captions by the photos' numbers.
type Model = BTreeMap<u32, String>;

#[derive(Default)]
struct World {
    files: BTreeMap<String, Vec<u8>>,
    ledger: Vec<u8>,
    requests: u32,
    steps_left: Option<u32>,
    is_full: bool,
    /// What a visitor may see now. Empty: nobody looks.
    allowed: Vec<Model>,
}

#[derive(Clone)]
struct Memory(Arc<Mutex<World>>, Keys);

impl World {
    fn read(&self, keys: &Keys, file: &Value, names: &mut BTreeSet<String>) -> Vec<u8> {
        let pieces = Sealed::deserialize(file).unwrap().pieces();
        names.extend(pieces.iter().map(|it| it.name.clone()));
        let open = |it: &format::Piece| {
            keys.open(it.name.as_bytes(), &self.files[&it.name]).unwrap()[..it.plain_bytes as usize].to_vec()
        };
        pieces.iter().map(open).collect::<Vec<_>>().concat()
    }

    /// What a visitor sees, and by which pieces.
    fn visit(&self, keys: &Keys) -> (Model, BTreeSet<String>) {
        let root = [ROOT, SPARE_ROOT].iter().find_map(|name| keys.open_root(self.files.get(*name)?)).unwrap();
        let (mut seen, mut names) = (Model::new(), BTreeSet::new());
        for part in serde_json::from_slice::<Value>(&root).unwrap()["parts"].as_array().unwrap() {
            let json = self.read(keys, &part["file"], &mut names);
            assert!(json.len() <= layout::PART_BYTES_MAX);
            for item in serde_json::from_slice::<Vec<Value>>(&json).unwrap() {
                let id = item["id"].as_str().unwrap();
                assert_eq!(self.read(keys, &item["small"], &mut names), format!("<{id}>").as_bytes());
                seen.insert(id.parse().unwrap(), item["caption"].as_str().unwrap().to_owned());
            }
        }
        (seen, names)
    }
}

impl Memory {
    fn new() -> Self {
        Memory(Arc::default(), Keys::new(None, &mut OsRng))
    }

    fn world(&self) -> std::sync::MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    /// `act` is told whether it is cut off.
    fn step<T>(&self, act: impl FnOnce(&mut World, bool) -> T) -> Result<T> {
        let mut world = self.world();
        let is_cut = world.steps_left == Some(0);
        (world.steps_left, world.requests) =
            (world.steps_left.map(|it| it.saturating_sub(1)), world.requests + 1);
        let result = act(&mut world, is_cut);
        assert!(world.allowed.is_empty() || world.allowed.contains(&world.visit(&self.1).0));
        if is_cut { Err(Failure::new(Code::Unreachable, "cut off", "")) } else { Ok(result) }
    }

    fn root(&self) -> Value {
        let json = self.1.open_root(&self.world().files[ROOT]).unwrap();
        serde_json::from_slice(&json).unwrap()
    }

    fn site(&self) -> Site<Memory> {
        Site::new(
            self.clone(),
            self.1.clone(),
            serde_json::from_slice(&self.world().ledger).unwrap_or_default(),
        )
    }

    async fn update(&self, model: &Model) -> Result<()> {
        let wish = |(id, caption): (&u32, &String)| Wish {
            about: About { id: id.to_string(), caption: Some(caption.clone()), ..About::default() },
            sources: vec![(Purpose::Small, format!("<{id}>"))],
        };
        let contents = Contents { wishes: model.iter().map(wish).collect(), ..Contents::default() };
        let mut site = self.site();
        site.open(page(), 0).await?;
        for (_, source) in contents.wishes.iter().flat_map(|wish| &wish.sources) {
            if site.made(source).is_none() {
                let file = send(self, &self.1, source.as_bytes(), 3).await?;
                site.note(source.clone(), Made::Sent { file, duration_ms: None });
            }
        }
        site.show(&contents).await?;
        site.close().await.inspect(|()| assert!(site.shows(&contents)))
    }
}

impl Space for Memory {
    async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        if self.world().is_full {
            return Err(Failure::new(Code::DiskFull, "full", ""));
        }
        self.step(|world, is_cut| {
            let before =
                world.files.insert(name.to_owned(), bytes[..bytes.len() >> u8::from(is_cut)].to_vec());
            assert!(before.is_none() || !format::is_piece(name), "a piece got other content");
        })
    }

    async fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.step(|world, _| world.files.get(name).cloned())
    }

    async fn list(&self) -> Result<BTreeMap<String, Option<u64>>> {
        self.step(|world, _| {
            world.files.iter().map(|(name, it)| (name.clone(), Some(it.len() as u64))).collect()
        })
    }

    async fn delete(&self, name: String) -> Result<()> {
        self.step(|world, is_cut| world.files.retain(|other, _| is_cut || *other != name))
    }

    async fn keep_ledger(&self, json: Vec<u8>) -> Result<()> {
        self.step(|world, is_cut| {
            world.requests -= 1;
            if !is_cut {
                world.ledger = json;
            }
        })
    }

    fn random(&self) -> impl Random {
        OsRng
    }
}

fn page() -> PageFiles {
    vec![("index.html".to_owned(), b"<html>".to_vec())]
}

#[tokio::test]
async fn visitors_see_whole_states_and_nothing_removed_stays_wherever_updates_are_cut() {
    for seed in 0..12 {
        println!("seed {seed}");
        let (mut random, memory, mut model) = (StdRng::seed_from_u64(seed), Memory::new(), Model::new());
        memory.world().files.insert("a/theirs.txt".to_owned(), Vec::new());
        memory.update(&model).await.unwrap();
        let mut old_ledger = Vec::new();
        for round in 0..60 {
            let id = random.gen_range(5..15);
            match random.gen_range(0..10) {
                0..4 => drop(model.insert(id, format!("caption {round}"))),
                4..6 => drop(model.remove(&id)),
                6 => std::mem::swap(&mut old_ledger, &mut memory.world().ledger),
                _ => {}
            }
            let (before, _) = memory.world().visit(&memory.1);
            memory.world().allowed = vec![before, model.clone()];
            memory.world().steps_left = random.gen_bool(0.8).then(|| random.gen_range(0..12));
            if memory.update(&model).await.is_err() {
                old_ledger.clear();
                continue;
            }
            let world = memory.world();
            let (seen, names) = world.visit(&memory.1);
            assert_eq!(seen, model);
            // Any other piece is an old part that tells nothing but what is shown.
            for (name, bytes) in
                world.files.iter().filter(|it| format::is_piece(it.0) && !names.contains(it.0))
            {
                let json = memory.1.open(name.as_bytes(), bytes).unwrap();
                for item in serde_json::from_slice::<Vec<Value>>(&json).unwrap() {
                    assert!(model.values().any(|caption| item["caption"] == *caption));
                }
            }
        }
        memory.world().allowed.clear();
        memory.world().steps_left = None;
        memory.site().end(page(), 0).await.unwrap();
        assert_eq!(
            Vec::from_iter(memory.world().files.keys()),
            ["a/theirs.txt", "index.html", ROOT, SPARE_ROOT]
        );
        assert_eq!(memory.root()["ended"], true);
    }
}

#[tokio::test]
async fn a_folder_without_files_is_away_until_its_loss_is_accepted() {
    let memory = Memory::new();
    let model = Model::from([(1, String::new())]);
    memory.update(&model).await.unwrap();
    memory.world().files.clear();

    assert_eq!(memory.update(&Model::new()).await.unwrap_err().code, Code::Unreachable);
    assert_eq!(memory.site().end(page(), 0).await.unwrap_err().code, Code::Unreachable);
    assert!(memory.world().files.is_empty());

    let mut site = memory.site();
    site.accept_loss();
    site.open(page(), 0).await.unwrap();
    memory.update(&model).await.unwrap();
    assert_eq!(memory.world().visit(&memory.1).0, model);
}

#[tokio::test]
async fn a_link_on_a_full_web_space_loses_its_photos_at_once_and_tells_of_its_end_later() {
    let memory = Memory::new();
    memory.update(&Model::from([(1, String::new())])).await.unwrap();
    let last_serial = memory.root()["serial"].as_u64();

    memory.world().is_full = true;
    assert_eq!(memory.site().end(page(), 0).await.unwrap_err().code, Code::DiskFull);
    assert_eq!(Vec::from_iter(memory.world().files.keys()), ["index.html"]);

    memory.world().is_full = false;
    memory.site().end(page(), 0).await.unwrap();
    assert_eq!(memory.root()["ended"], true);
    assert!(memory.root()["serial"].as_u64() > last_serial, "an older page takes no other root");
}

#[tokio::test]
async fn a_link_that_never_had_a_root_leaves_nothing() {
    let memory = Memory::new();
    memory.site().open(page(), 0).await.unwrap();

    memory.site().end(page(), 0).await.unwrap();
    assert!(memory.world().files.is_empty());
}

#[tokio::test]
async fn one_more_photo_costs_few_requests_and_a_cached_root_still_opens() {
    let (memory, caption) = (Memory::new(), "x".repeat(2000));
    let mut model: Model = (1..100).map(|id| (id * 100, caption.clone())).collect();
    memory.update(&model).await.unwrap();
    for id in (80..100).rev().chain(5001..5020) {
        let (cached_root, before) = (memory.world().files[ROOT].clone(), model.clone());
        model.insert(id, caption.clone());
        memory.world().requests = 0;
        memory.update(&model).await.unwrap();
        let mut world = memory.world();
        assert!(world.requests <= 8, "{} requests", world.requests);
        let root = world.files.insert(ROOT.to_owned(), cached_root).unwrap();
        assert!(world.visit(&memory.1).0 == before);
        world.files.insert(ROOT.to_owned(), root);
    }
}

#[tokio::test]
async fn a_full_web_space_loses_a_removed_photo_too() {
    let memory = Memory::new();
    memory.update(&[(1, String::new())].into()).await.unwrap();
    let photo = names_of(memory.site().made(&"<1>".to_owned()).unwrap().file()).remove(0);
    memory.world().is_full = true;
    assert_eq!(memory.update(&Model::new()).await.unwrap_err().code, Code::DiskFull);
    assert!(!memory.world().files.contains_key(&photo));
}
