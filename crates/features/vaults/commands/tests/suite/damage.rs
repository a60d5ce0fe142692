//! Each file of a small vault is damaged in turn, in each way, and a new machine recovers from what is left.

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use testkit::{World, bitmap, copy};

const EXIT_PARTIAL: i32 = 7;
/// The photos of two commands. Each batch gets a pack of originals, and one of previews.
const BATCHES: [&[&str]; 2] = [&["lake.bmp", "boat.bmp", "shore.bmp"], &["forest.bmp"]];

/// A vault whose only machine is gone.
struct Remains {
    world: World,
    /// All its files, relative to its folder.
    files: Vec<PathBuf>,
    /// For each batch, the pack that has its originals.
    packs_of_originals: Vec<PathBuf>,
}

fn files_below(root: &Path, folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(root.join(folder)).unwrap() {
        let path = folder.join(entry.unwrap().file_name());
        if root.join(&path).is_dir() {
            files.extend(files_below(root, &path));
        } else {
            files.push(path);
        }
    }
    files
}

fn all_photos() -> impl Iterator<Item = &'static str> {
    BATCHES.into_iter().flatten().copied()
}

impl Remains {
    fn new() -> Self {
        let world = World::new();
        let vault = world.path("vault");
        for (number, name) in all_photos().enumerate() {
            // A little more than the cipher's 64 KiB, so that each two neighbours in a pack share a segment.
            let mut photo = bitmap(160, 150);
            *photo.last_mut().unwrap() = number as u8;
            fs::write(world.path(name), photo).unwrap();
        }

        let alice = world.home("alice");
        let account = alice.json(&["register", "alice", "--password-file", "pw"]);
        fs::write(world.path("words"), account["recovery_words"].as_str().unwrap()).unwrap();
        alice.ok(&["create-album", "holidays"]);

        let mut files = Vec::new();
        let mut packs_of_originals = Vec::new();
        for batch in BATCHES {
            alice.ok(&[&["add-image"], batch].concat());
            if files.is_empty() {
                alice.ok(&["add-vault", "vault"]);
            }

            let earlier = std::mem::replace(&mut files, files_below(&vault, Path::new("")));
            let new_files = files.iter().filter(|file| !earlier.contains(file));
            let largest = new_files.max_by_key(|file| vault.join(file).metadata().unwrap().len());
            packs_of_originals.push(largest.unwrap().clone());
        }

        fs::remove_dir_all(world.path("alice")).unwrap();
        Remains { world, files, packs_of_originals }
    }

    /// The photos whose originals are in a file.
    fn photos_in(&self, file: &Path) -> &'static [&'static str] {
        let batch = self.packs_of_originals.iter().position(|pack| pack == file);
        batch.map_or(&[], |batch| BATCHES[batch])
    }

    /// Recovers from a damaged copy of the vault. Returns the photos that did not come, once `recover` has told the truth of them.
    fn recover_after(&self, what: &Path, damage: impl Fn(&Path)) -> Vec<&'static str> {
        for folder in ["damaged", "new", "central", "exported"] {
            // Some are not there before the first round.
            let _ = fs::remove_dir_all(self.world.path(folder));
        }
        copy(&self.world.path("vault"), &self.world.path("damaged"));
        damage(&self.world.path("damaged").join(what));

        let home = self.world.home("new");
        let secrets = ["--words-file", "words", "--password-file", "pw"];
        let run = home.run(&[&["recover", "alice", "--vault", "damaged"], &secrets[..]].concat(), "");

        // Without the vault, `export` can write only what `recover` has brought.
        fs::remove_dir_all(self.world.path("damaged")).unwrap();
        home.run(&["export", "exported", "--no-sync"], "");

        let mut lacking = Vec::new();
        for name in all_photos() {
            match fs::read(self.world.path("exported").join(name)) {
                Ok(bytes) => assert!(bytes == fs::read(self.world.path(name)).unwrap(), "{what:?}: {name}"),
                Err(_) => lacking.push(name),
            }
        }

        let named: Vec<_> = all_photos().filter(|name| run.err.contains(name)).collect();
        let exit_code = if lacking.is_empty() { 0 } else { EXIT_PARTIAL };
        assert_eq!((run.code, &named), (exit_code, &lacking), "{what:?}: {run:?}");
        lacking
    }

    /// Damages each file in turn. `cost` says how many photos that may cost of a pack that has so many. Other files cost none.
    fn damage_each_file(&self, damage: impl Fn(&Path), cost: impl Fn(usize) -> RangeInclusive<usize>) {
        for file in &self.files {
            let lacking = self.recover_after(file, &damage);
            let at_stake = self.photos_in(file);
            assert!(lacking.iter().all(|name| at_stake.contains(name)), "{file:?} cost {lacking:?}");
            assert!(
                at_stake.is_empty() || cost(at_stake.len()).contains(&lacking.len()),
                "{file:?}: {lacking:?}"
            );
        }
    }
}

fn all(photo_count: usize) -> RangeInclusive<usize> {
    photo_count..=photo_count
}

fn none(_photo_count: usize) -> RangeInclusive<usize> {
    0..=0
}

fn add_to_name(path: &Path, ending: &str) {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    fs::rename(path, name).unwrap();
}

#[test]
fn a_flipped_bit_costs_one_photo_at_most() {
    let flip = |path: &Path| {
        let mut bytes = fs::read(path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(path, bytes).unwrap();
    };
    Remains::new().damage_each_file(flip, |_| 1..=1);
}

#[test]
fn a_cut_file_costs_only_the_photos_behind_the_cut() {
    let cut = |path: &Path| {
        let bytes = fs::read(path).unwrap();
        // In a pack of three photos this is early in the third, within the segment in which the second ends.
        fs::write(path, &bytes[..bytes.len() * 3 / 4]).unwrap();
    };
    Remains::new().damage_each_file(cut, |_| 1..=1);
}

#[test]
fn an_emptied_file_costs_only_its_own_photos() {
    Remains::new().damage_each_file(|path| fs::write(path, "").unwrap(), all);
}

#[test]
fn a_missing_file_costs_only_its_own_photos() {
    Remains::new().damage_each_file(|path| fs::remove_file(path).unwrap(), all);
}

#[test]
fn an_unreadable_file_costs_only_its_own_photos() {
    // Permissions would not stop root.
    let link_to_itself = |path: &Path| {
        fs::remove_file(path).unwrap();
        std::os::unix::fs::symlink(path, path).unwrap();
    };
    Remains::new().damage_each_file(link_to_itself, all);
}

#[test]
fn a_file_that_a_sync_program_has_numbered_costs_nothing() {
    Remains::new().damage_each_file(|path| add_to_name(path, " (2)"), none);
}

#[test]
fn a_file_that_a_sync_program_calls_a_conflict_costs_nothing() {
    let rename = |path: &Path| add_to_name(path, ".sync-conflict-20260102-030405-ABCDEFG");
    Remains::new().damage_each_file(rename, none);
}

#[test]
fn a_folder_that_a_sync_program_has_renamed_costs_nothing() {
    let remains = Remains::new();
    let folder_of_a_pack = remains.packs_of_originals[0].parent().unwrap();
    for folder in [Path::new("log"), Path::new("packs"), folder_of_a_pack] {
        let lacking = remains.recover_after(folder, |path| add_to_name(path, " (1)"));
        assert!(lacking.is_empty(), "{folder:?} cost {lacking:?}");
    }
}

#[test]
fn a_check_fails_for_a_photo_that_was_lost_before_it_reached_the_vault() {
    let world = World::new();
    let photo = bitmap(160, 150);
    fs::write(world.path("lake.bmp"), &photo).unwrap();

    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "holidays"]);
    alice.ok(&["add-image", "lake.bmp"]);

    let hash = blake3::hash(&photo).to_hex();
    fs::remove_file(world.path("alice").join("blobs").join(&hash[..2]).join(hash.as_str())).unwrap();
    alice.ok(&["add-vault", "vault"]);

    let run = alice.run(&["vaults", "--check"], "");
    assert!(run.code == EXIT_PARTIAL && run.err.contains("lake.bmp"), "{run:?}");

    alice.ok(&["add-image", "lake.bmp"]);
    alice.ok(&["vaults", "--check"]);
}
