//! Runs the fuzz targets as ordinary tests: with all inputs of the committed corpora and random changes of them. Also measures
//! how much memory a single input makes a target hold.
//!
//! The corpus of a target is in `proptests/fuzz/corpus/TARGET`. Files called `seed-…` were made by the real encoders, and
//! `find-…` were found by fuzzing. Inputs that once caused a crash are in `proptests/fuzz/artifacts-fixed/TARGET`.
//!
//! When a format has grown, `HOSTILE_CORPUS=write cargo test -p hostile` writes the seeds anew. `HOSTILE_MUTANTS=1000000
//! HOSTILE_SEED=7` tries more and other changes. An input that fails is written to `proptests/fuzz/artifacts/TARGET`.

// To measure memory the test needs its own allocator, and that cannot be written without unsafe code.
#![allow(unsafe_code, clippy::unwrap_used)]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::path::{Path, PathBuf};

use hostile::{MEMORY_MIB_MAX, TARGETS, Target, mutate};
use rand::{Rng as _, SeedableRng as _};

/// Most files of a corpus.
const FILES_MAX: usize = 60;
/// Most bytes of all corpora together.
const CORPORA_BYTES_MAX: usize = 300 * 1024;

/// The system's allocator, with a count of the bytes that each thread holds.
struct CountingAllocator;

thread_local! {
    static HELD_BYTES: Cell<isize> = const { Cell::new(0) };
    static PEAK_BYTES: Cell<isize> = const { Cell::new(0) };
}

fn count_bytes(bytes: isize) {
    // While a thread ends, its counters are gone already. That does not matter, as such a thread is not measured.
    let _ = HELD_BYTES.try_with(|held| {
        held.set(held.get() + bytes);
        let _ = PEAK_BYTES.try_with(|peak| peak.set(peak.get().max(held.get())));
    });
}

// SAFETY: every call goes to the system's allocator unchanged; counting allocates nothing.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count_bytes(layout.size() as isize);
        // SAFETY: as the caller promised.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, ptr: *mut u8, layout: Layout) {
        count_bytes(-(layout.size() as isize));
        // SAFETY: as the caller promised.
        unsafe { System.dealloc(ptr, layout) }
    }

    unsafe fn realloc(&self, ptr: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        // While the bytes are moved, the old and the new memory exist at the same time.
        count_bytes(new_size as isize);
        count_bytes(-(layout.size() as isize));
        // SAFETY: as the caller promised.
        unsafe { System.realloc(ptr, layout, new_size) }
    }
}

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

/// The most bytes that this thread holds at once during `work`, beyond what it held before.
fn peak_bytes(work: impl FnOnce()) -> usize {
    let before = HELD_BYTES.get();
    PEAK_BYTES.set(before);
    work();
    (PEAK_BYTES.get() - before) as usize
}

fn folder(kind: &str, target: &Target) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(kind).join(target.name)
}

/// The files of a folder, sorted by name. None if there is no such folder.
fn read_files(folder: &Path) -> Vec<(String, Vec<u8>)> {
    let Ok(entries) = std::fs::read_dir(folder) else {
        return Vec::new();
    };
    let read = |entry: std::io::Result<std::fs::DirEntry>| {
        let entry = entry.unwrap();
        (entry.file_name().into_string().unwrap(), std::fs::read(entry.path()).unwrap())
    };
    let mut files: Vec<_> = entries.map(read).collect();
    files.sort();
    files
}

/// Checks that the seeds on disk are the same that the encoders make today.
fn check_seeds(target: &Target, corpus: &[(String, Vec<u8>)]) {
    let (folder, mut made) = (folder("corpus", target), (target.seeds)());
    made.sort();
    let (seeds, finds): (Vec<_>, Vec<_>) =
        corpus.iter().cloned().partition(|(name, _)| name.starts_with("seed-"));
    if std::env::var_os("HOSTILE_CORPUS").is_some_and(|what| what == "write") {
        std::fs::create_dir_all(&folder).unwrap();
        seeds.iter().for_each(|(name, _)| std::fs::remove_file(folder.join(name)).unwrap());
        made.iter().for_each(|(name, bytes)| std::fs::write(folder.join(name), bytes).unwrap());
        return;
    }
    let names = |files: &[(String, Vec<u8>)]| files.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>();
    let differ: Vec<String> = names(&made)
        .into_iter()
        .filter(|name| {
            let bytes_of = |files: &[(String, Vec<u8>)]| {
                files.iter().find(|(other, _)| other == name).map(|(_, bytes)| bytes.clone())
            };
            bytes_of(&made) != bytes_of(&seeds)
        })
        .collect();
    assert!(
        differ.is_empty() && names(&made) == names(&seeds),
        "{differ:?} of {} are not what the encoders make: HOSTILE_CORPUS=write cargo test -p hostile",
        folder.display()
    );
    assert!(finds.iter().all(|(name, _)| name.starts_with("find-")), "{:?}", names(&finds));
    assert!(corpus.len() <= FILES_MAX, "{} files in {}", corpus.len(), folder.display());
}

/// Writes the current input to a file when its target panics.
struct FailureRecorder<'a> {
    target: &'a Target,
    what: &'a str,
    input: &'a [u8],
}

impl Drop for FailureRecorder<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let path = folder("artifacts", self.target).join(self.what.replace(' ', "-"));
            let written = std::fs::create_dir_all(folder("artifacts", self.target))
                .and_then(|()| std::fs::write(&path, self.input));
            eprintln!("{}: {} is in {} ({written:?})", self.target.name, self.what, path.display());
        }
    }
}

/// Reads a number from an environment variable.
fn read_number(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap())
}

fn replay(target: &Target) {
    let corpus = read_files(&folder("corpus", target));
    check_seeds(target, &corpus);
    let fixed = read_files(&folder("artifacts-fixed", target));
    let inputs: Vec<Vec<u8>> =
        (target.seeds)().into_iter().chain(corpus).chain(fixed).map(|(_, bytes)| bytes).collect();
    // The first run also makes things that are kept for all inputs. They must not count as memory of an input.
    (target.run)(&inputs[0]);
    let mut most = 0;
    let mut try_input = |input: &[u8], what: &str| {
        let _recorder = FailureRecorder { target, what, input };
        let held = peak_bytes(|| (target.run)(input));
        assert!(held <= target.memory_mib << 20, "{} holds {held} bytes for {what}", target.name);
        most = most.max(held);
    };
    for (input, number) in inputs.iter().zip(0..) {
        try_input(input, &format!("input {number}"));
    }
    for (input, number) in (target.large)().iter().zip(0..) {
        try_input(input, &format!("large {number}"));
    }
    let (seed, mutants) = (read_number("HOSTILE_SEED"), read_number("HOSTILE_MUTANTS"));
    let (seed, mutants) = (seed.unwrap_or(1), mutants.unwrap_or(target.mutants.into()));
    let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
    for number in 0..mutants {
        let input = mutate::make_mutant(&mut rng, &inputs[number as usize % inputs.len()], &inputs);
        try_input(&input, &format!("mutant {seed} {number}"));
    }
    println!("{}: {} inputs, {mutants} mutants, at most {most} bytes held", target.name, inputs.len());
}

macro_rules! replay_tests {
    ($($(#[$condition:meta])? $name:ident),* $(,)?) => {
        $($(#[$condition])?
        #[test]
        fn $name() {
            replay(TARGETS.iter().find(|target| target.name == stringify!($name)).unwrap());
        })*

        #[test]
        fn every_target_is_replayed_and_has_a_libfuzzer_program() {
            let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
            assert_eq!(names, [$($(#[$condition])? stringify!($name)),*]);
            assert!(TARGETS.iter().all(|target| target.memory_mib <= MEMORY_MIB_MAX));
            let fuzz = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
            let manifest = std::fs::read_to_string(fuzz.join("Cargo.toml")).unwrap();
            for name in names {
                let program = std::fs::read_to_string(fuzz.join(format!("fuzz_targets/{name}.rs"))).unwrap();
                assert!(program.contains(&format!("hostile::{name}::run(data)")), "{name}");
                assert!(manifest.contains(&format!("name = \"{name}\"")), "{name}");
            }
        }
    };
}

replay_tests! {
    op, gossip, vault, stage, request, album_list, dht, rows, index, checkpoint, chunk_list, zmtp, hello,
    central, webdav, image, camera, containers, film, raw, #[cfg(feature = "library")] library,
    #[cfg(feature = "library")] proofs, recipe, filters, words, answer
}

#[test]
fn the_corpora_are_small() {
    let all = TARGETS.iter().flat_map(|target| read_files(&folder("corpus", target)));
    let bytes: usize = all.map(|(_, bytes)| bytes.len()).sum();
    assert!(bytes <= CORPORA_BYTES_MAX, "{bytes} bytes");
}

/// Tests the measurement itself: it must notice every byte, also during a reallocation.
#[test]
fn every_held_byte_is_counted() {
    let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(2);
    let len = (MEMORY_MIB_MAX << 20) + rng.gen_range(1..100);
    let held = peak_bytes(|| drop(std::hint::black_box(vec![1u8; len])));
    assert!((len..len + 100).contains(&held), "{held}");
    let grown = peak_bytes(|| {
        let mut bytes = vec![1u8; 1000];
        bytes.reserve_exact(3000);
        std::hint::black_box(&bytes);
    });
    assert!((5000..5100).contains(&grown), "{grown}");
    assert_eq!(peak_bytes(|| ()), 0);
}
