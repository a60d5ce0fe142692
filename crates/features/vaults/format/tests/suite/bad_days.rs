//! Random histories against a plain model, and single bad days. `VAULT_SEEDS=500` runs more histories.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::{Fact, Role};
use crdt::id::{BlobHash, HeaderHash};
use crdt::keys::KeyPair;
use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use vault_format::*;

use crate::world::*;

fn grant(user: u8, role: Role) -> Fact {
    Fact::Grant { user: author(user).user(), role, name: format!("user{user}"), at: 0, invite: None }
}

fn removal(user: u8) -> Fact {
    Fact::Role { user: author(user).user(), role: Role::None, at: 0 }
}

/// What people did, and what the storage has had.
#[derive(Default)]
struct Model {
    /// By user: the photos whose authors knew of that user's removal.
    secret_from: BTreeMap<u8, Vec<(HeaderHash, BlobHash)>>,
    removals: Vec<(u8, HeaderHash)>,
    photos: Vec<(u8, BlobHash)>,
    purged: BTreeSet<BlobHash>,
    /// The hashes of the ops or photos in each whole file.
    contents: BTreeMap<String, Vec<[u8; 32]>>,
    stored: BTreeSet<[u8; 32]>,
    ever: Folder,
}

struct World {
    devices: Vec<Device>,
    cloud: Folder,
    model: Model,
    rng: ChaCha8Rng,
}

impl World {
    fn visit(&mut self, at: usize) {
        let device = &mut self.devices[at];
        if device.visit().is_none() {
            let stored = device.catalog.files().values().map(|it| LogFile::clone(it));
            device.catalog = Catalog::new(device.album.id(), stored);
        }
        device.writes_left = usize::MAX;
        for file in device.catalog.files().values() {
            self.model.contents.insert(file.name.log_path(), file.log.ops.iter().map(|op| op.0).collect());
            for pack in &file.log.packs.added {
                self.model
                    .contents
                    .insert(pack.name.pack_path(), pack.pieces.iter().map(|it| it.blob.0).collect());
            }
        }
    }

    fn carry(&mut self, at: usize, share: f64) {
        for change in some_of(&mut self.devices[at].to_send, share, &mut self.rng) {
            self.model.ever.extend(change.1.clone().map(|bytes| (change.0.clone(), bytes)));
            for (_, other) in self.devices.iter_mut().enumerate().filter(|(other, _)| *other != at) {
                // Some programs write in place.
                other.to_get.extend(
                    change.1.as_ref().map(|it| (change.0.clone(), Some(it[..it.len() / 3].to_vec()))),
                );
                other.to_get.push(change.clone());
            }
            apply(&mut self.cloud, change);
        }
        let device = &mut self.devices[at];
        some_of(&mut device.to_get, share.sqrt(), &mut self.rng)
            .into_iter()
            .for_each(|it| apply(&mut device.folder, it));
        let stored =
            self.cloud.keys().filter_map(|path| self.model.contents.get(path)).flatten().copied().collect();
        let mut gone = self.model.stored.difference(&stored);
        assert!(
            gone.all(|it| self.model.purged.contains(&BlobHash(*it))),
            "the storage lost something for a time"
        );
        self.model.stored = stored;
    }

    fn step(&mut self) {
        let (count, model) = (self.devices.len() as u8, &mut self.model);
        let user = self.rng.gen_range(0..count);
        let device = &mut self.devices[usize::from(user)];
        match self.rng.gen_range(0..20) {
            0..8 => {
                for photo in [device.add_photo(), device.add_photo()].into_iter().flatten() {
                    model.photos.push((user, photo.1));
                    for (removed, _) in model.removals.iter().filter(|(_, op)| device.album.knows(op)) {
                        model.secret_from.entry(*removed).or_default().push(photo);
                    }
                }
            }
            8 | 9 if count < 6 && device.edit(grant(count, Role::Contributor)).is_some() => {
                let newcomer = Device::new(count, device.album.id(), &self.cloud);
                self.devices.push(newcomer);
            }
            10..13 => {
                let removed = self.rng.gen_range(2..count);
                if is_member(&device.album, &author(removed).certificate) {
                    model.removals.extend(device.edit(removal(removed)).map(|op| (removed, op)));
                }
            }
            13..16 if user < 2 => {
                if let Some(file) = album_files(&device.album).choose(&mut self.rng) {
                    model.purged.extend(
                        device
                            .edit(Fact::Purge { image: file.blob, at: 0, expired: false })
                            .map(|_| file.blob),
                    );
                }
            }
            _ => {}
        }
        if self.rng.gen_bool(0.15) {
            self.devices[usize::from(user)].writes_left = self.rng.gen_range(0..3);
        }
        self.visit(user.into());
        for _ in 0..2 {
            let at = self.rng.gen_range(0..self.devices.len());
            self.carry(at, 0.6);
        }
    }

    fn settle(&mut self, staying: &[usize]) {
        for _ in 0..12 {
            for at in (0..self.devices.len()).chain(0..self.devices.len()) {
                self.carry(at, 1.0);
            }
            staying.iter().for_each(|at| self.visit(*at));
            if self.devices.iter().all(|it| it.to_send.is_empty()) {
                return;
            }
        }
        panic!("never quiet");
    }
}

#[test]
#[allow(clippy::disallowed_methods, reason = "the number of seeds")]
fn late_files_kills_removals_and_purges_lose_and_leak_nothing() {
    for seed in 0..std::env::var("VAULT_SEEDS").map_or(6, |it| it.parse().unwrap()) {
        println!("seed {seed}");
        let mut owner = Device::owner();
        for (user, role) in [(1, Role::Curator), (2, Role::Contributor), (3, Role::Contributor)] {
            owner.edit(grant(user, role));
        }
        let id = owner.album.id();
        let mut devices: Vec<_> = (1..4)
            .map(|user| Device { album: owner.album.clone(), ..Device::new(user, id, &Folder::new()) })
            .collect();
        devices.insert(0, owner);
        let mut world = World {
            devices,
            cloud: Folder::new(),
            model: Model::default(),
            rng: ChaCha8Rng::seed_from_u64(seed),
        };
        (0..60).for_each(|_| world.step());
        let stays = |at: &usize| world.model.removals.iter().all(|(user, _)| usize::from(*user) != *at);
        let staying: Vec<usize> = (0..world.devices.len()).filter(stays).collect();
        world.settle(&staying);
        // A week later.
        world.devices[0].sees_storage = true;
        world.settle(&staying);

        let World { devices, cloud, model, .. } = world;
        for at in &staying {
            let recovered = Device::recovered(*at as u8, id, &cloud);
            assert_eq!(
                [devices[*at].album.digest(), recovered.album.digest()],
                [devices[0].album.digest(); 2]
            );
            for (user, photo) in &model.photos {
                if model.purged.contains(photo) {
                    assert_eq!(recovered.fetch(*photo), None, "a purged photo stays");
                } else if staying.contains(&usize::from(*user)) {
                    assert_eq!(
                        recovered.fetch(*photo).as_ref(),
                        Some(&devices[usize::from(*user)].blobs[photo])
                    );
                }
            }
        }
        for (user, secrets) in &model.secret_from {
            for file in Device::recovered(*user, id, &model.ever).catalog.files().values() {
                let has =
                    |photo| file.log.packs.added.iter().flat_map(|it| &it.pieces).any(|it| it.blob == photo);
                assert!(
                    !secrets.iter().any(|(op, photo)| file.log.ops.contains(op) || has(*photo)),
                    "a removed member reads on"
                );
            }
        }
    }
}

fn assert_recovers(from: &Device, user: u8) {
    let recovered = Device::recovered(user, from.album.id(), &from.folder);
    assert_eq!(recovered.album.digest(), from.album.digest());
    assert!(album_files(&from.album).iter().all(|file| recovered.fetch(file.blob).is_some()));
}

#[test]
fn a_vault_that_was_emptied_rolled_back_or_damaged_is_filled_again() {
    let harms: [fn(&mut Folder, Folder); 5] = [
        |folder, _| folder.clear(),
        |folder, old| *folder = old,
        |folder, _| folder.values_mut().for_each(Vec::clear),
        |folder, _| folder.values_mut().for_each(|bytes| bytes[900] ^= 1),
        |folder, _| {
            *folder =
                folder.iter().map(|(path, it)| (format!("{path} (conflicted copy)"), it.clone())).collect()
        },
    ];
    for harm in harms {
        let mut alice = Device::owner();
        alice.add_photo();
        alice.visit();
        let old = alice.folder.clone();
        alice.add_photo();
        alice.visit();
        harm(&mut alice.folder, old);
        alice.check();
        alice.visit();
        assert_recovers(&alice, 0);
    }
}

#[test]
fn packs_outlive_their_log_files_and_their_writer_s_membership() {
    let mut alice = Device::owner();
    alice.edit(grant(1, Role::Contributor));
    let mut bob = Device { album: alice.album.clone(), ..Device::new(1, alice.album.id(), &Folder::new()) };
    bob.add_photo();
    bob.visit();
    alice.add_photo();
    alice.visit();
    // Two sticks are merged.
    alice.folder.extend(bob.folder);
    alice.read();
    alice.blobs.clear();
    alice.edit(removal(1));
    alice.edit(grant(2, Role::Viewer));
    alice.visit();
    assert_eq!(alice.album.image_count(), 2);
    assert_recovers(&alice, 2);
    alice.folder.retain(|path, _| path.starts_with("packs/"));
    alice.visit();
    assert_recovers(&alice, 2);
}

#[test]
fn more_ops_than_can_wait_arrive_before_their_past() {
    let mut alice = Device::owner();
    alice.visit();
    let first = alice.folder.clone();
    for at in 0..crdt::limits::WAITING_OPS_MAX as u64 + 900 {
        alice.edit(Fact::Chat { text: "hello".repeat(30), at });
    }
    alice.visit();
    alice.folder.retain(|path, _| !first.contains_key(path));
    assert!(alice.folder.len() > 1, "a long history takes several files");
    let mut recovered = Device::recovered(0, alice.album.id(), &alice.folder);
    assert_eq!(recovered.album.op_count(), 0);
    recovered.folder.extend(first);
    recovered.read();
    assert_eq!(recovered.album.digest(), alice.album.digest());
}

#[test]
fn a_claim_counts_only_for_its_guest_who_reads_on_after_the_link_has_ended() {
    let (mut alice, link) = (Device::owner(), KeyPair::from_seed(&[77; 32]));
    let id = alice.album.id();
    alice.links.push(link.public());
    alice.visit();
    let claim = Claim::new(&link, id, &author(8).certificate, "guest".into());
    for user in [8, 9] {
        let mut guest = Device {
            reader: link.clone(),
            claim: Some(claim.clone()),
            writes_left: 1,
            ..Device::new(user, id, &alice.folder)
        };
        guest.visit();
        alice.folder = guest.folder;
    }
    alice.read();
    assert_eq!(alice.survey().claims.iter().map(|it| it.0.by.user()).collect::<Vec<_>>(), [author(8).user()]);
    alice.links.clear();
    alice.edit(grant(8, Role::Viewer));
    alice.add_photo();
    alice.visit();
    assert_recovers(&alice, 8);
    let mut late = Device { reader: link, ..Device::new(9, id, &alice.folder) };
    late.read();
    assert_eq!((late.album.name(), late.album.image_count()), ("holidays", 0));
}

#[test]
fn a_vault_counts_only_from_a_curator() {
    let mut alice = Device::owner();
    alice.edit(grant(1, Role::Contributor));
    for user in [0, 1] {
        let (id, credentials) = (crdt::id::VaultId([user; 16]), vec!["key".into()]);
        let vault = crdt::vault::Vault {
            id,
            name: "attic".into(),
            address: String::new(),
            credentials,
            previews_only: false,
            at: 0,
        };
        alice.author = author(user);
        alice.edit(Fact::Vault(Box::new(vault))).unwrap();
    }
    assert_eq!(alice.album.vaults().iter().map(|it| it.fact.id.0[0]).collect::<Vec<_>>(), [0]);
}

#[test]
fn a_late_preview_comes_and_goes_with_its_film() {
    use crdt::fact::{Image, Preview, Shape};
    let (mut alice, film, preview) = (Device::owner(), BlobHash([1; 32]), BlobHash([2; 32]));
    alice.add_photo();
    let (photo, shape) = (
        alice.album.images().next().unwrap().image,
        Shape { media: "video/mp4".into(), width: 4, height: 2 },
    );
    alice.edit(Fact::Image(Image { hash: film, shape: Some(shape), ..photo })).unwrap();
    alice.edit(Fact::Preview { image: film, preview: Preview { hash: preview, size: 9 }, at: 0 }).unwrap();
    assert_eq!(album_files(&alice.album)[0].blob, preview);
    alice.edit(Fact::Purge { image: film, at: 0, expired: false }).unwrap();
    assert_eq!(purged_blobs(&alice.album, &alice.album.purges()), [film, preview].into());
}
