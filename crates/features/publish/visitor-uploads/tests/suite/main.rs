//! A mailbox in a folder, with hostile pieces, failures and old files. `scripts/publish/answers.py` tries real servers.

#![allow(clippy::unwrap_used)]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::BoxFuture;
use messages::{Code, Failure};
use publish_format::Keys;
use rand::{Rng as _, RngCore as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use visitor_uploads::{
    Allowance, CONTENT_BYTES, Ledger, Lock, Mailbox, Outcome, Recipient, Sender, Setup, Words,
};

const ALLOWANCE: Allowance = Allowance { bytes: 1 << 30, comments: 10 };
const HOUR: Duration = Duration::from_secs(60 * 60);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const ID: &str = "0123456789abcdef";
const OTHER_ID: &str = "fedcba9876543210";

/// A link's folder, and a home that keeps files by their names.
struct World {
    folder: tempfile::TempDir,
    keys: Keys,
    ledger: Mutex<Vec<u8>>,
    files: Mutex<BTreeMap<String, Vec<u8>>>,
    aside: Mutex<Vec<Vec<u8>>>,
    /// From this write of the home on all fail, as after a crash.
    writes_left: AtomicU32,
    /// How many more files the home fails to add, for no known reason.
    faults_left: AtomicU32,
    /// A piece that is taken away when the ledger is next stored, as if the storage had a bad moment.
    vanishing: Mutex<Option<PathBuf>>,
}

impl World {
    async fn new(random: &mut ChaCha8Rng) -> World {
        let world = World {
            folder: tempfile::tempdir().unwrap(),
            keys: Keys::new(None, random),
            ledger: Mutex::new(serde_json::to_vec(&Ledger::new(random)).unwrap()),
            files: Mutex::default(),
            aside: Mutex::default(),
            writes_left: AtomicU32::new(u32::MAX),
            faults_left: AtomicU32::new(0),
            vanishing: Mutex::default(),
        };
        fs::create_dir_all(world.path("root")).unwrap();
        fs::write(world.path("root/main"), "a root").unwrap();
        world.visit(Duration::ZERO).await.unwrap();
        world
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join("link").join(name)
    }

    /// No web server shows the folder, so the storage's clock is this computer's, which is `ahead`.
    fn mailbox(&self, ahead: Duration) -> Mailbox<'_> {
        let setup = Setup {
            place: remote::Address::Folder(self.folder.path().to_owned()),
            credentials: remote::Credentials::default(),
            signing_key: None,
            address: "nowhere/".into(),
            folder: "link".into(),
        };
        let now = (SystemTime::now() + ahead).duration_since(UNIX_EPOCH).unwrap().as_millis() as u64;
        let ledger = Ledger::parse(&self.ledger.lock().unwrap()).unwrap();
        Mailbox::new(setup, self.keys.clone(), ledger, self, now).unwrap()
    }

    async fn visit(&self, ahead: Duration) -> Result<(), Failure> {
        self.mailbox(ahead).visit(ALLOWANCE, None).await
    }

    fn offer(&self) -> Value {
        let sealed = fs::read(self.path("answers/offer")).unwrap();
        serde_json::from_slice(&self.keys.open(b"answers/offer", &sealed).unwrap()).unwrap()
    }

    fn slots(&self) -> PathBuf {
        self.path(self.offer()["folder"].as_str().unwrap())
    }

    fn piece_count(&self) -> usize {
        fs::read_dir(self.slots())
            .unwrap()
            .filter(|entry| entry.as_ref().unwrap().file_name() != "open")
            .count()
    }

    fn store(&self, piece: &[u8], random: &mut ChaCha8Rng) -> PathBuf {
        let path = self.slots().join(format!("{:032x}", random.r#gen::<u128>()));
        fs::write(&path, piece).unwrap();
        path
    }

    /// Fills many slots with one piece, without taking room on the disk. They are older than all others.
    fn store_copies(&self, piece: &[u8], count: usize, random: &mut ChaCha8Rng) {
        let first = self.store(piece, random);
        let a_minute_ago = SystemTime::now() - Duration::from_secs(60);
        fs::File::options().write(true).open(&first).unwrap().set_modified(a_minute_ago).unwrap();

        for _ in 1..count {
            let copy = first.with_file_name(format!("{:032x}", random.r#gen::<u128>()));
            fs::hard_link(&first, copy).unwrap();
        }
    }

    /// The file is named by its answer's id.
    fn pieces_of(&self, id: &str, content: &[u8], random: &mut ChaCha8Rng) -> Vec<Vec<u8>> {
        let offer = self.offer();
        let bytes_of = |key: &str| -> Vec<u8> {
            let text = offer[key].as_str().unwrap();
            (0..text.len() / 2).map(|at| u8::from_str_radix(&text[2 * at..][..2], 16).unwrap()).collect()
        };
        let lock = Lock { key: bytes_of("key"), salt: bytes_of("salt").try_into().unwrap() };

        let seal = |(index, part): (usize, &[u8])| {
            let sender = json!({"secret": "0".repeat(32), "name": "Anna"});
            let head = json!({"id": id, "sender": sender, "file": {"name": id, "size": content.len(), "index": index}});
            lock.seal(head.to_string().as_bytes(), Some(part), random).unwrap()
        };
        content.chunks(CONTENT_BYTES).enumerate().map(seal).collect()
    }

    fn write(&self) -> Result<(), Failure> {
        if count_down(&self.writes_left) {
            Ok(())
        } else {
            Err(Failure::new(Code::Unreachable, "it has crashed", ""))
        }
    }
}

/// Returns false if it is at 0 already.
fn count_down(counter: &AtomicU32) -> bool {
    counter.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).is_ok()
}

impl Recipient for World {
    fn keep_ledger(&self, json: Vec<u8>) -> BoxFuture<'_, Result<(), Failure>> {
        if let Some(piece) = self.vanishing.lock().unwrap().take() {
            fs::remove_file(piece).unwrap();
        }
        Box::pin(async move { self.write().map(|()| *self.ledger.lock().unwrap() = json) })
    }

    fn temp_folder(&self) -> PathBuf {
        self.folder.path().to_owned()
    }

    fn add_files(
        &self,
        _: Sender,
        paths: Vec<PathBuf>,
    ) -> BoxFuture<'_, Result<Vec<Result<Outcome, Failure>>, Failure>> {
        let add = move |path: PathBuf| {
            self.write()?;
            if count_down(&self.faults_left) {
                return Err(Failure::new(Code::Internal, "the decoder does not start", ""));
            }

            let name = path.file_name().unwrap().to_str().unwrap().to_owned();
            self.files.lock().unwrap().insert(name, fs::read(path).unwrap());
            Ok(Outcome::Arrived)
        };
        Box::pin(async move { Ok(paths.into_iter().map(add).collect()) })
    }

    fn set_aside(&self, _: Sender, path: PathBuf) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(
            async move { self.write().map(|()| self.aside.lock().unwrap().push(fs::read(path).unwrap())) },
        )
    }

    fn add_words(&self, _: Sender, _: Words, _: Option<u64>) -> BoxFuture<'_, Result<Outcome, Failure>> {
        unreachable!("these tests send no words")
    }
}

#[tokio::test]
async fn files_arrive_whole_amid_bad_pieces_wherever_the_home_fails() {
    for seed in 0..6 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let world = World::new(random).await;
        let other_link = World::new(random).await;

        let mut sent = BTreeMap::new();
        for size in [1, CONTENT_BYTES, CONTENT_BYTES + 1] {
            let id = format!("{:016x}", random.r#gen::<u64>());
            let mut content = vec![0; size];
            random.fill_bytes(&mut content);

            for piece in world.pieces_of(&id, &content, random) {
                let mut changed = piece.clone();
                changed[random.gen_range(0..piece.len())] ^= 1;
                for bytes in [&changed, &piece[..random.gen_range(0..piece.len())], &piece, &piece] {
                    world.store(bytes, random);
                }
            }
            world.store(&other_link.pieces_of(&id, b"other", random)[0], random);
            sent.insert(id, content);
        }

        world.writes_left.store(seed as u32, Ordering::Relaxed);
        assert!(world.visit(Duration::ZERO).await.is_err(), "seed {seed}");
        world.writes_left.store(u32::MAX, Ordering::Relaxed);
        world.visit(Duration::ZERO).await.unwrap();

        assert!(*world.files.lock().unwrap() == sent, "seed {seed}");
        assert_eq!(Ledger::parse(&world.ledger.lock().unwrap()).unwrap().counts().files, 3);
        assert!(sent.keys().all(|id| world.offer()["receipts"][id] == "arrived"));
        assert_eq!(world.piece_count(), 0);
    }
}

#[tokio::test]
async fn an_unfinished_file_waits_for_30_days_and_the_offer_always_lasts_for_90() {
    let random = &mut ChaCha8Rng::seed_from_u64(1);
    let world = World::new(random).await;
    world.store(&world.pieces_of(ID, &vec![7; CONTENT_BYTES + 1], random)[0], random);

    world.visit(29 * DAY).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (1, &json!({})));

    world.visit(31 * DAY).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (0, &json!({ID: "incomplete"})));
    let closes = UNIX_EPOCH + Duration::from_secs(world.offer()["closes"].as_u64().unwrap());
    assert!(closes > SystemTime::now() + (31 + 90) * DAY);
}

#[tokio::test]
async fn as_much_rubbish_as_a_bucket_has_slots_is_cleared_and_holds_no_file_up() {
    let random = &mut ChaCha8Rng::seed_from_u64(2);
    let world = World::new(random).await;

    let slots = world.slots();
    for number in 0..12_000 {
        fs::write(slots.join(format!("{number:032x}")), [0; visitor_uploads::HEAD_BYTES]).unwrap();
    }
    world.store(&world.pieces_of(ID, b"a photo", random)[0], random);

    world.visit(Duration::ZERO).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (0, &json!({ID: "arrived"})));
}

#[tokio::test]
async fn a_file_outlasts_a_week_in_which_the_home_fails_and_is_seldom_downloaded() {
    let random = &mut ChaCha8Rng::seed_from_u64(3);
    let world = World::new(random).await;
    world.store(&world.pieces_of(ID, b"a photo", random)[0], random);

    world.faults_left.store(1_000, Ordering::Relaxed);
    for hours in 0..7 * 24 {
        assert!(world.visit(hours * HOUR).await.is_err(), "the error is not reported after {hours} hours");
    }
    let tries = 1_000 - world.faults_left.swap(0, Ordering::Relaxed);
    assert!(tries <= 13, "{tries}");

    // The publisher has fixed the computer, and does not have to wait.
    let mut mailbox = world.mailbox(7 * DAY);
    mailbox.doubt();
    mailbox.visit(ALLOWANCE, None).await.unwrap();
    assert_eq!(world.offer()["receipts"], json!({ID: "arrived"}));
}

#[tokio::test]
async fn a_file_is_set_aside_when_it_has_failed_on_30_days_however_long_the_computer_was_off() {
    let random = &mut ChaCha8Rng::seed_from_u64(4);
    let world = World::new(random).await;
    world.store(&world.pieces_of(ID, b"a photo", random)[0], random);
    world.faults_left.store(u32::MAX, Ordering::Relaxed);

    for weeks in 0..29 {
        world.visit(weeks * 7 * DAY).await.unwrap_err();
    }
    assert_eq!(world.piece_count(), 1);

    world.visit(29 * 7 * DAY).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (0, &json!({ID: "no-picture"})));
    assert_eq!(*world.aside.lock().unwrap(), [b"a photo"]);
}

#[tokio::test]
async fn a_file_beyond_the_limit_waits_for_a_wider_one_or_is_set_aside_at_the_end() {
    for is_closed in [false, true] {
        let random = &mut ChaCha8Rng::seed_from_u64(9);
        let world = World::new(random).await;
        let one_file = Allowance { bytes: visitor_uploads::FILE_COST_MIN + 1, ..ALLOWANCE };
        world.mailbox(Duration::ZERO).visit(one_file, None).await.unwrap();

        for id in [ID, OTHER_ID] {
            world.store(&world.pieces_of(id, id.as_bytes(), random)[0], random);
        }
        for days in [0, 400] {
            world.mailbox(days * DAY).visit(one_file, None).await.unwrap();
            assert_eq!((world.piece_count(), &world.offer()["bytes_left"]), (1, &json!(0)));
        }

        match is_closed {
            true => world.mailbox(Duration::ZERO).close().await.unwrap(),
            false => world.visit(Duration::ZERO).await.unwrap(),
        }
        let counts = (world.files.lock().unwrap().len(), world.aside.lock().unwrap().len());
        assert_eq!(counts, if is_closed { (1, 1) } else { (2, 0) });
    }
}

#[tokio::test]
async fn what_was_sent_under_wider_terms_arrives_also_if_the_first_try_fails() {
    let random = &mut ChaCha8Rng::seed_from_u64(5);
    let world = World::new(random).await;
    world.store(&world.pieces_of(ID, b"a photo", random)[0], random);
    let only_words = Allowance { bytes: 0, ..ALLOWANCE };

    world.faults_left.store(1, Ordering::Relaxed);
    world.mailbox(Duration::ZERO).visit(only_words, None).await.unwrap_err();
    assert_eq!(world.offer()["bytes_left"], 0);

    world.store(&world.pieces_of(OTHER_ID, b"a late photo", random)[0], random);
    world.mailbox(Duration::ZERO).visit(only_words, None).await.unwrap();
    assert_eq!(world.offer()["receipts"], json!({ID: "arrived", OTHER_ID: "not-allowed"}));
}

#[tokio::test]
async fn closing_deletes_nothing_that_could_not_be_added() {
    let random = &mut ChaCha8Rng::seed_from_u64(6);
    let world = World::new(random).await;
    let piece = world.store(&world.pieces_of(ID, b"a photo", random)[0], random);

    world.faults_left.store(100, Ordering::Relaxed);
    for hours in 0..24 {
        world.mailbox(hours * HOUR).close().await.unwrap_err();
    }
    assert!(piece.exists() && !world.path("answers/offer").exists());
    let tries = 100 - world.faults_left.swap(0, Ordering::Relaxed);
    assert!(tries <= 7, "{tries}");

    world.mailbox(2 * DAY).close().await.unwrap();
    assert!(!piece.exists() && world.files.lock().unwrap().contains_key(ID));
}

#[tokio::test]
async fn an_old_file_is_not_taken_for_unfinished_because_its_last_piece_cannot_be_read() {
    let random = &mut ChaCha8Rng::seed_from_u64(7);
    let world = World::new(random).await;
    let pieces = world.pieces_of(ID, &vec![7; CONTENT_BYTES + 1], random);
    world.store(&pieces[0], random);
    world.visit(Duration::ZERO).await.unwrap();

    // The ledger is stored after 1,000 heads. The last piece vanishes then: it is listed, but not read yet.
    world.store_copies(&world.pieces_of(OTHER_ID, b"a photo", random)[0], 1_000, random);
    *world.vanishing.lock().unwrap() = Some(world.store(&pieces[1], random));
    assert_eq!(world.visit(31 * DAY).await.unwrap_err().code, Code::Busy);

    world.store(&pieces[1], random);
    world.visit(31 * DAY).await.unwrap();
    assert_eq!(world.offer()["receipts"], json!({ID: "arrived", OTHER_ID: "arrived"}));
}

#[tokio::test]
async fn a_file_arrives_whose_last_piece_lies_behind_21_000_others() {
    let random = &mut ChaCha8Rng::seed_from_u64(8);
    let world = World::new(random).await;
    let pieces = world.pieces_of(ID, &vec![7; CONTENT_BYTES + 1], random);
    world.store_copies(&pieces[0], 21_000, random);
    world.store(&pieces[1], random);

    world.visit(2 * DAY).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (0, &json!({ID: "arrived"})));
}

#[tokio::test]
async fn unfinished_files_that_crowd_the_slots_wait_only_for_an_hour() {
    let random = &mut ChaCha8Rng::seed_from_u64(9);
    let world = World::new(random).await;
    let content = vec![7; CONTENT_BYTES + 1];
    world.store_copies(&world.pieces_of(OTHER_ID, &content, random)[0], 8_001, random);
    world.store(&world.pieces_of(ID, &content, random)[0], random);

    for ahead in [Duration::ZERO, HOUR / 2] {
        world.visit(ahead).await.unwrap();
        assert_eq!(world.piece_count(), 8_002);
    }

    world.visit(2 * HOUR).await.unwrap();
    assert_eq!((world.piece_count(), &world.offer()["receipts"]), (1, &json!({OTHER_ID: "incomplete"})));
}

#[tokio::test]
async fn the_page_s_script_and_the_receipts_outlive_renewals_and_the_end() {
    let random = &mut ChaCha8Rng::seed_from_u64(20);
    let world = World::new(random).await;
    fs::write(world.path("answers/main.js"), "a script").unwrap();

    // Answers are turned off, and on again with a new ledger.
    for id in [ID, OTHER_ID] {
        world.visit(2 * DAY).await.unwrap();
        world.store(&world.pieces_of(id, b"a photo", random)[0], random);
        world.mailbox(2 * DAY).close().await.unwrap();
        *world.ledger.lock().unwrap() = serde_json::to_vec(&Ledger::new(random)).unwrap();
    }

    let sealed = fs::read(world.path("receipts")).unwrap();
    let receipts: Value = serde_json::from_slice(&world.keys.open(b"receipts", &sealed).unwrap()).unwrap();
    assert_eq!(receipts, json!({ID: "arrived", OTHER_ID: "arrived"}));
    assert!(world.path("answers/main.js").exists());
}
