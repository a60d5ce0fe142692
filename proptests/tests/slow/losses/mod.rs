//! Three members with four machines and two albums type, in random order, all commands that can cost a photo. Machines stall, stop and
//! are killed. `model` says what must hold. `LOSSES_SEEDS=5000` runs more; a failure prints the commands of its seed.

mod model;
mod shell;

use std::collections::BTreeSet;

use crdt::Album;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, BlobHash, Incarnation, PublicKey};
use crdt::note::{Field, Note, YES};
use engine::Strategy;
use engine::purge::{draft, plans_for_trash};
use proptests::world::{self, PeerIndex, World, people};
use rand::Rng as _;
use rand::seq::SliceRandom as _;

use model::Model;
use shell::{Quit, Shell, Stored};

const STEPS: usize = 70;
/// Machines 0 and 2 belong to the owners of the two albums, 1 and 3 to the third member.
const MACHINES: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Command {
    Add,
    Copy,
    Move,
    Remove,
    Restore,
    Undo,
    Purge,
    EmptyTrash,
    ExpireTrash,
    CallBack,
    Free,
    KeepPreviews,
    KeepAll,
    Quit,
    DeleteAlbum,
    Enter,
    AddUser,
    RemoveUser,
    Revoke,
    Backup,
    RestoreBackup,
    Stop,
    Kill,
    Cut,
    Meet,
}

#[rustfmt::skip]
const WEIGHTS: [(Command, u32); 25] = {
    use Command::*;
    [
        (Add, 10), (Copy, 3), (Move, 6), (Remove, 5), (Restore, 3), (Undo, 2), (Purge, 2), (EmptyTrash, 4), (ExpireTrash, 1),
        (CallBack, 3), (Free, 14), (KeepPreviews, 4), (KeepAll, 1), (Quit, 7), (DeleteAlbum, 1), (Enter, 7), (AddUser, 8),
        (RemoveUser, 3), (Revoke, 1), (Backup, 2), (RestoreBackup, 1), (Stop, 3), (Kill, 3), (Cut, 2), (Meet, 4),
    ]
};

struct Backup {
    ops: world::Copy,
    blobs: BTreeSet<BlobHash>,
    entered: BTreeSet<AlbumId>,
    stored: Stored,
}

struct Family {
    world: World,
    albums: [AlbumId; 2],
    shells: [Shell; MACHINES],
    backups: [Option<Backup>; MACHINES],
    model: Model,
    story: Vec<String>,
}

impl Family {
    fn new(seed: u64, released: &[PeerIndex]) -> Self {
        let mut world = World::of(seed, 3, Strategy::Op);
        world.check_every = 16;
        let first = world.shared_album(Role::Curator);
        world.add_device_of(1);
        world.open(3, first);
        // The third member is added to this one, and enters it only when that command is drawn.
        let second = world.create(2, "best");
        for at in [0, 1] {
            world.write(2, second, people::grant(world.peers[at].person, Role::Curator));
        }
        world.open(0, second);
        world.settle(first);
        world.settle(second);
        let (shells, backups, model, story) = Default::default();
        let mut family = Family { world, albums: [first, second], shells, backups, model, story };
        released.iter().for_each(|at| family.shells[*at].is_released = true);
        family
    }

    fn draw(&mut self, count: usize) -> usize {
        self.world.rng().gen_range(0..count)
    }

    fn machine(&self, key: PublicKey) -> PeerIndex {
        self.world.peers.iter().position(|peer| peer.key() == key).unwrap()
    }

    fn holds(&self, at: PeerIndex, blob: &BlobHash) -> bool {
        self.world.peers[at].disk.blobs.contains(blob)
    }

    /// By one machine's copy of an album.
    fn is_member(&self, at: PeerIndex, album: &Album) -> bool {
        let peer = &self.world.peers[at];
        album.role_of(&peer.user()) > Role::None && !album.device_revoked(&peer.user(), &peer.key())
    }

    /// An album that a running machine lists.
    fn open_album(&self, at: PeerIndex, id: AlbumId) -> Option<&Album> {
        let album = self.world.peers[at].engine.as_ref()?.album(&id)?;
        (album.has_genesis() && !self.shells[at].stored.quits.contains_key(&id)).then_some(album)
    }

    fn play(&mut self) -> Result<(), String> {
        for _ in 0..STEPS {
            let command = WEIGHTS.choose_weighted(self.world.rng(), |it| it.1).unwrap().0;
            let (at, which) = (self.draw(MACHINES), self.draw(2));
            // What the machines know of each other is certain only just after they have met.
            let has_met = command == Command::Meet
                || (matches!(command, Command::RemoveUser | Command::Revoke) && self.draw(2) == 0);
            if has_met {
                self.meet()?;
            }
            self.start(at);
            if self.act(command, at, self.albums[which], self.albums[1 - which], has_met).is_some() {
                self.story.push(format!("{} ms: machine {at}, album {which}: {command:?}", self.world.now));
            }
            self.check_photos()?;
            let stalled = self.draw(2 * MACHINES);
            for _ in 0..self.draw(6) {
                self.pass(200, Some(stalled))?;
            }
        }
        self.meet()
    }

    fn pass(&mut self, ms: u64, stalled: Option<PeerIndex>) -> Result<(), String> {
        self.world.run(ms);
        (0..MACHINES).filter(|at| Some(*at) != stalled).for_each(|at| self.turn(at));
        self.check_photos()
    }

    fn meet(&mut self) -> Result<(), String> {
        (0..MACHINES).for_each(|at| self.start(at));
        self.world.heal();
        for _ in 0..24 {
            self.pass(3_000, None)?;
        }
        self.world.run(45_000);
        self.check_counts()
    }

    /// `None` if the command is refused.
    fn act(
        &mut self,
        command: Command,
        at: PeerIndex,
        id: AlbumId,
        other: AlbumId,
        has_met: bool,
    ) -> Option<()> {
        let target = self.draw(3);
        match command {
            Command::Meet => {}
            Command::Cut => self.world.partition(&[at]),
            Command::Kill => self.kill(at),
            Command::Stop => {
                self.world.run(20);
                self.turn(at);
                self.kill(at);
            }
            Command::Backup => {
                let (disk, stored) = (&self.world.peers[at].disk, self.shells[at].stored.clone());
                let (blobs, entered) = (disk.blobs.clone(), disk.entered.clone());
                self.backups[at] = Some(Backup { ops: disk.copy(), blobs, entered, stored });
            }
            Command::RestoreBackup => self.restore_backup(at)?,
            Command::Enter => self.enter(at, id),
            Command::Quit => self.quit(at, id)?,
            Command::KeepAll => self.change_policy(at, |policy| *policy = Default::default()),
            Command::KeepPreviews => {
                self.change_policy(at, |policy| _ = policy.previews_only.insert(id));
                self.free(at);
            }
            Command::Free => {
                let files = self.open_album(at, id)?.images().map(|view| view.image.hash);
                let marks: Vec<_> = files.flat_map(|file| [(id, file), (other, file)]).collect();
                self.change_policy(at, |policy| policy.freed.extend(marks));
                self.free(at);
            }
            Command::AddUser => {
                let peer = &self.world.peers[target];
                self.open_album(at, id).filter(|album| album.role_of(&peer.user()) == Role::None)?;
                self.world.edit(at, id, vec![people::grant(peer.person, Role::Curator)], Vec::new()).ok()?;
            }
            Command::RemoveUser => {
                let (person, user) = (self.world.peers[target].person, self.world.peers[target].user());
                self.open_album(at, id).filter(|album| album.role_of(&user) == Role::Curator)?;
                let machines: Vec<_> =
                    (0..MACHINES).filter(|it| self.world.peers[*it].user() == user).collect();
                let before = self.reachable(at, id);
                self.world.edit(at, id, vec![people::role(person, Role::None)], Vec::new()).ok()?;
                self.note_cut_off(at, id, &machines, has_met.then_some(before));
            }
            Command::Revoke => {
                for id in self.albums {
                    if self.open_album(1, id).is_some_and(|album| self.is_member(3, album)) {
                        let before = self.reachable(1, id);
                        self.world.revoke(1, id, self.world.peers[3].key()).ok()?;
                        self.note_cut_off(1, id, &[3], has_met.then_some(before));
                    }
                }
            }
            _ => self.edit(command, at, id, other)?,
        }
        Some(())
    }

    fn edit(&mut self, command: Command, at: PeerIndex, id: AlbumId, other: AlbumId) -> Option<()> {
        let (choice, user, key) = (self.draw(1000), self.world.peers[at].user(), self.world.peers[at].key());
        let album = self.open_album(at, id).filter(|album| !album.is_deleted())?;
        let (image, trash) = (album.images().nth(choice % album.image_count().max(1)), album.gone());
        let is_owner = album.owner() == Some(user);
        let (facts, removes) = match command {
            Command::Add => {
                let name = format!("{}.jpg", self.story.len());
                self.add(at, id, &name)?;
                self.model.claims.insert(people::blob(&name), (user, id));
                return Some(());
            }
            Command::Copy | Command::Move => {
                let view = image.filter(|view| self.holds(at, &view.image.hash))?;
                self.open_album(at, other)
                    .filter(|it| !it.is_deleted() && !it.names_blob(&view.image.hash))?;
                self.add(at, other, &view.image.name)?;
                if command == Command::Copy {
                    return Some(());
                }
                self.model.give_up(user, |file| *file == view.image.hash);
                (Vec::new(), vec![view.id])
            }
            Command::Remove => {
                let view = image?;
                self.model.give_up(user, |file| *file == view.image.hash);
                (Vec::new(), vec![view.id])
            }
            Command::DeleteAlbum if is_owner => {
                (vec![Note::of_album(Field::Deleted, Some(YES.to_owned()), people::AT).into()], Vec::new())
            }
            Command::ExpireTrash if is_owner => {
                (vec![Fact::Expiry { after: 60_000, at: people::AT }], Vec::new())
            }
            Command::Purge | Command::EmptyTrash => {
                let plans = match command {
                    Command::Purge => album.plan_purges(&user, &[image?.image.hash].into()),
                    _ => plans_for_trash(album, &user, &trash.iter().map(|view| view.image.hash).collect()),
                };
                plans.first().filter(|plan| plan.is_allowed)?;
                let draft = draft(album, &user, &plans, people::AT, false);
                self.model.give_up(user, |file| plans.iter().any(|plan| plan.file == *file));
                (draft.facts, draft.removes)
            }
            Command::Restore | Command::Undo | Command::CallBack => {
                let revision = match command {
                    Command::Restore => album.restore(&[trash.get(choice % trash.len().max(1))?.id])?,
                    Command::Undo => album.undo(&user, &key, None).ok()?.revision,
                    _ => album.call_back(&album.purges())?,
                };

                // The model does not follow which files an undo takes out.
                self.model.give_up(user, |_| command == Command::Undo);
                return self
                    .world
                    .with_engine(at, |engine, now| engine.write_revision(now, id, &revision))
                    .ok()
                    .map(drop);
            }
            _ => return None,
        };
        self.world.edit(at, id, facts, removes).ok().map(drop)
    }

    /// Returns when the entry is durable, as the command does.
    fn add(&mut self, at: PeerIndex, id: AlbumId, name: &str) -> Option<()> {
        self.open_album(at, id).filter(|album| self.is_member(at, album))?;
        self.world.add_image(at, id, name);
        let entry = self.world.album(at, id).images_of_blob(&people::blob(name)).pop()?.id;
        self.world.run(20);
        self.model.add(id, name, entry.header);
        Some(())
    }

    fn quit(&mut self, at: PeerIndex, id: AlbumId) -> Option<()> {
        let user = self.world.peers[at].user();
        self.open_album(at, id).filter(|album| album.owner() != Some(user) || album.is_deleted())?;
        self.shells[at].stored.quits.insert(id, Quit::Begun);
        self.world.with_engine(at, |engine, now| engine.begin_quitting(now, id));
        if self.shells[at].is_released {
            self.note_released_quit(at, id);
            self.quit_as_released(at, id);
        }
        Some(())
    }

    fn restore_backup(&mut self, at: PeerIndex) -> Option<()> {
        let Backup { mut ops, blobs, entered, stored } = self.backups[at].take()?;
        self.kill(at);
        ops.incarnation = Incarnation(self.world.rng().r#gen());
        self.world.restore(at, ops);
        let disk = &mut self.world.peers[at].disk;
        let before = disk.blobs.clone();
        before.iter().for_each(|blob| disk.free(blob));
        (disk.blobs, disk.entered, self.shells[at].stored) = (blobs, entered, stored);
        self.note_lost_disk(at, &before);
        Some(())
    }
}

#[test]
fn no_photo_goes_without_a_word_and_no_count_is_too_high() {
    let seeds = std::env::var("LOSSES_SEEDS").map_or(200, |text| text.parse().unwrap());
    let (mut failures, mut freed, mut named, mut counts) = (Vec::new(), 0, 0, 0);
    let mut set_aside = 0;
    for seed in 0..seeds {
        let mut family = Family::new(seed as u64, if seed % 4 == 0 { &[2] } else { &[] });
        family.model.excuses_released_quits = true;
        if let Err(fault) = family.play() {
            println!("seed {seed}\n{}", family.story.join("\n"));
            failures.push(format!("seed {seed}, after {} commands: {fault}", family.story.len()));
        }
        let model = family.model;
        set_aside += model.set_aside_count;
        (freed, named, counts) =
            (freed + model.freed_count, named + model.named.len(), counts + model.counts_checked);
    }
    println!(
        "{freed} copies freed, {named} photos named, {set_aside} kept from a purge, {counts} counts checked"
    );
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(freed > seeds && set_aside > 0 && named > seeds / 4 && counts > 10 * seeds, "little was tested");
}

#[test]
fn the_model_finds_the_losses_of_quits_without_proofs() {
    let mut faults = (0..200).filter_map(|seed| Family::new(seed, &[0, 1, 2, 3]).play().err());
    assert!(faults.any(|fault| fault.contains("on no machine")));
}
