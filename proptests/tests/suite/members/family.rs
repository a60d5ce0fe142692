//! Plays the steps of a history on real engines, and keeps the books of what each computer could know.

use std::sync::Arc;

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, HeaderHash, Incarnation, UserId};
use crdt::member_ops::{MemberOp, UncheckedOp};
use crdt::{Album, Draft};
use engine::{Config, Shelf, Strategy};
use proptests::op_builder::OpBuilder;
use proptests::world::member_news::{Central, StoredNews, Telling, Vaults};
use proptests::world::{Copy, PeerIndex, World, people};

use super::history::{BOB, DESKTOP, EVE, LAPTOP, Step, Way};
use super::model::{Model, Ops, Says};

/// After this many milliseconds, linked computers have exchanged all that they will without a regular round.
const QUIET_MS: u64 = 3_000;

/// What the model knows of one computer.
#[derive(Clone, Copy, Default)]
pub(crate) struct Books {
    /// The ops in its copy of the album.
    pub copy: Ops,
    /// The ops about members that it has, or that honest peers and the central should have given it.
    pub offered: Ops,
    /// The ops that it had no reason to doubt when they entered its copy.
    pub believed: Ops,
}

pub(crate) struct Family {
    pub world: World,
    pub album: AlbumId,
    /// An album of all six, which `album` continues.
    pub archive: Option<AlbumId>,
    pub model: Model,
    pub books: Vec<Books>,
    /// The ops from before the history's first step.
    pub first_ops: Ops,
    /// Every op about members that was signed.
    pub signed: Vec<Arc<MemberOp>>,
    /// The computers that reach each other.
    pub meeting: Vec<PeerIndex>,
    way: Way,
    vaults: Vaults,
    central: (Central, Ops),
    central_backup: (Central, Ops),
    backups: Vec<(Copy, StoredNews, Books)>,
    /// How many photos and forgeries there were. Each gets a name or an actor of its own by it.
    made: u8,
}

impl Family {
    pub(crate) fn new(seed: u64) -> Family {
        let config = Config { strategy: Strategy::Op, anti_entropy: true };
        let mut world = World::new(seed);
        world.telling = Some(Telling::default());
        world.check_every = 16;

        world.add_peer(config);
        world.add_device_of(LAPTOP);
        for _ in BOB..=EVE {
            world.add_peer(config);
        }

        let share = |world: &mut World, roles: &[Role]| {
            let album = world.create(LAPTOP, "trip");
            for (at, role) in (BOB..).zip(roles) {
                world.write(LAPTOP, album, people::grant(world.peers[at].person, *role));
            }
            (DESKTOP..=EVE).for_each(|at| world.open(at, album));
            world.settle(album);
            album
        };
        let archive = (seed % 8 == 7).then(|| share(&mut world, &[Role::Contributor; 4]));
        let album = share(&mut world, &[Role::Curator, Role::Curator, Role::Contributor]);

        let mut family = Family {
            model: Model::new(world.peers[LAPTOP].user()),
            books: vec![Books::default(); world.peers.len()],
            world,
            album,
            archive,
            first_ops: 0,
            signed: Vec::new(),
            meeting: Vec::new(),
            way: Way::of(seed),
            vaults: Vaults::new(),
            central: Default::default(),
            central_backup: Default::default(),
            backups: Vec::new(),
            made: 0,
        };
        (LAPTOP..=EVE).for_each(|at| family.shelve_archive(at));
        family.play(&Step::Meet(Vec::new()));
        family.first_ops = family.books[LAPTOP].copy;
        family.backups = (LAPTOP..=EVE).map(|at| family.backup_of(at)).collect();
        family
    }

    pub(crate) fn user(&self, at: PeerIndex) -> UserId {
        self.world.peers[at].user()
    }

    pub(crate) fn copy(&self, at: PeerIndex) -> &Album {
        self.world.album(at, self.album)
    }

    /// Whether the rules for a computer's links let another one read an album.
    pub(crate) fn sends(&self, album: AlbumId, from: PeerIndex, to: PeerIndex) -> bool {
        self.world.peers[from].lets_read(&album, &self.world.peers[to])
    }

    pub(crate) fn play(&mut self, step: &Step) {
        match *step {
            Step::Change { at, user, role } => self.change(at, user, role),
            Step::Forge { at, user, role, is_withheld } => self.forge(at, user, role, is_withheld),
            Step::Meet(ref group) => {
                self.meeting.clone_from(group);
                self.world.heal();
                (LAPTOP..=EVE).filter(|at| !group.contains(at)).for_each(|at| self.world.isolate(at));
            }
            Step::Visit(at) => match self.way {
                Way::Central => self.visit(at),
                Way::Links => {}
                Way::Vault => self.world.visit_vault(at, self.album, &mut self.vaults),
            },
            Step::HandOver { .. } | Step::Continue { .. } | Step::Quit(_) | Step::Admit { .. } => {
                unreachable!("`heirs` plays hand-overs")
            }
            Step::Photo(at) => drop(self.add_photo(at, self.album)),
            Step::Revoke => {
                let laptop = self.world.peers[LAPTOP].key();
                if !self.copy(DESKTOP).device_revoked(&self.user(LAPTOP), &laptop) {
                    self.world.revoke(DESKTOP, self.album, laptop).unwrap();
                }
            }
            Step::Replay { at, number } => {
                self.hand_over(at, &[self.signed[number % self.signed.len()].clone()])
            }
            Step::Crash(at) => {
                self.world.crash(at);
                self.start(at);
            }
            Step::Backup(at) => self.backups[at] = self.backup_of(at),
            Step::Restore(at) => {
                let (disk, news, books) = self.backups[at].clone();
                self.world.restore(at, disk);
                (self.world.peers[at].stored_news, self.books[at]) = (news, books);
                self.start(at);
            }
            Step::BackupCentral => self.central_backup = self.central.clone(),
            Step::RestoreCentral => self.central = self.central_backup.clone(),
        }
        self.wait(QUIET_MS);
    }

    pub(crate) fn wait(&mut self, ms: u64) {
        (LAPTOP..=EVE).for_each(|at| self.world.feed(at, engine::Event::Tick));
        self.world.run(ms);
        self.keep_books();
    }

    pub(crate) fn hand_over(&mut self, at: PeerIndex, ops: &[Arc<MemberOp>]) {
        self.world.with_engine(at, |engine, now| engine.take_member_ops(now, ops));
    }

    /// Returns the photo's name, unless the computer's own copy forbids it.
    pub(crate) fn add_photo(&mut self, at: PeerIndex, album: AlbumId) -> Option<String> {
        self.made += 1;
        let name = format!("{}.jpg", self.made);

        let photo = people::image(&name);
        self.world.add_bytes(at, &photo);
        self.world.edit(at, album, vec![photo], Vec::new()).ok().map(|_| name)
    }

    /// Does what `add-user`, `set-role` and `remove-user` do.
    pub(crate) fn change(&mut self, at: PeerIndex, user_at: PeerIndex, role: Role) {
        type_change(&mut self.world, self.album, at, user_at, role);
    }

    /// Signs a limit under a new actor, on top of the newest op that the computer has.
    pub(crate) fn sign(&mut self, at: PeerIndex, user_at: PeerIndex, role: Role) -> Option<Arc<MemberOp>> {
        self.made += 1;
        let author = self.world.peers[at].who.author(Incarnation(u128::from(self.made).to_le_bytes()));
        let newest = self.copy(at).ops().max_by_key(|op| op.order())?.clone();

        let fact = Fact::Role { user: self.user(user_at), role, at: 0 };
        let op = OpBuilder::new(&author, self.album, None, &[newest]).facts(vec![fact]).sign().unwrap();
        UncheckedOp { op: op.bytes().to_owned(), by: author.certificate }.check().map(Arc::new)
    }

    fn forge(&mut self, at: PeerIndex, user_at: PeerIndex, role: Role, is_withheld: bool) {
        let Some(op) = self.sign(at, user_at, role) else { return };
        if !is_withheld {
            let album = self.album;
            return self
                .world
                .with_engine(at, |it, now| it.receive_without_peer(now, album, vec![op.text.op.clone()]));
        }

        let bit = self.model.add(&crdt::op::Op::decode(&op.text.op).unwrap(), op.by, op.text.by.device);
        self.offer(at, bit);
        self.hand_over(at, std::slice::from_ref(&op));
        self.signed.push(op);
    }

    fn visit(&mut self, at: PeerIndex) {
        let is_refused = self.model.revocations_of(self.world.peers[at].key(), self.central.1) != 0;
        if !is_refused {
            self.world.visit_central(at, self.album, &mut self.central.0);
            self.offer(at, self.central.1);
            self.central.1 |= self.books[at].offered;
        }
    }

    fn start(&mut self, at: PeerIndex) {
        self.world.start(at);
        self.shelve_archive(at);
    }

    fn shelve_archive(&mut self, at: PeerIndex) {
        if let Some(archive) = self.archive {
            let shelf = Shelf::Archive { followed: self.album };
            self.world.with_engine(at, |engine, now| engine.shelve(now, archive, Some(shelf)));
        }
    }

    fn backup_of(&self, at: PeerIndex) -> (Copy, StoredNews, Books) {
        let peer = &self.world.peers[at];
        (peer.disk.copy(), peer.stored_news.clone(), self.books[at])
    }

    /// A computer that lacks the album cannot tell whose ops these are.
    fn offer(&mut self, at: PeerIndex, ops: Ops) {
        let books = &mut self.books[at];
        if books.copy != 0 {
            books.offered = self.model.by_entitled_signers(books.offered | books.copy | ops);
        }
    }

    /// The album that a computer would have if each offered op had come with its past. Overruled ops are not in it, nor a second
    /// revocation of a computer.
    pub(crate) fn could_know(&self, books: Books) -> Ops {
        let model = &self.model;
        let all = model.among(books.offered & !books.copy).fold(books.copy, |all, op| all | op.bit | op.past);

        let answers = model.judge(books.copy, 0).valid & books.believed;
        let overruled = model.among(answers).fold(0, |all, answer| all | answer.overrules);
        let repeated = model.select(all, |op| match op.says {
            Says::Revoke(device) => model.revocations_of(device, books.copy) != 0,
            _ => false,
        });
        all & !((overruled | repeated) & !books.copy)
    }

    fn keep_books(&mut self) {
        for at in LAPTOP..=EVE {
            let album = self.world.album(at, self.album);

            let mut copy = 0;
            for hash in album.hashes() {
                copy |= self.model.bit_of(&hash).unwrap_or_else(|| {
                    self.signed.extend(album.member_op(&hash).map(Arc::new));
                    let (by, device) = album.signer_of(&hash).unwrap();
                    self.model.add(album.op(&hash).unwrap(), by, device)
                });
            }

            // What was offered in this very step may have come after the new ops, so it gives no reason to doubt them.
            let new = copy & !self.books[at].copy;
            let before = Books { copy, ..self.books[at] };
            let is_credible = self.model.judge(self.could_know(before), before.believed).valid;
            let is_on_hold = !self.model.judge(copy, 0).valid;

            self.books[at] = Books { believed: before.believed | new & (is_credible | is_on_hold), ..before };
            self.offer(at, 0);
        }

        // Two rounds, since news passes from one computer through another.
        for (from, to) in [(); 2].into_iter().flat_map(|()| super::pairs()) {
            let are_in_touch = self.world.net.link(from, to).is_some()
                && self.sends(self.album, from, to)
                && self.sends(self.album, to, from);
            if are_in_touch {
                self.offer(to, self.books[from].offered & !self.books[from].copy);
            }
        }
    }
}

/// Does what `add-user`, `set-role` and `remove-user` do. Returns the op, unless the program would write nothing.
pub(crate) fn type_change(
    world: &mut World,
    album: AlbumId,
    at: PeerIndex,
    user_at: PeerIndex,
    role: Role,
) -> Option<HeaderHash> {
    let (user, person) = (world.peers[user_at].user(), world.peers[user_at].person);
    let (engine, copy) = (world.engine(at), world.album(at, album));
    let was = copy.role_of(&user);

    // The role that the copy gives is enough here, as it is for a changed program.
    let needed_role = if was.max(role) >= Role::Curator { Role::Owner } else { Role::Curator };
    if !copy.may(&world.peers[at].user(), needed_role) || engine.is_excluded_from(album) || was == Role::Owner
    {
        return None;
    }

    let fact = if role <= Role::Viewer && role < was {
        people::role(person, role)
    } else if role > Role::Viewer && (role > was || engine.is_in_doubt(&album, &user)) {
        people::grant(person, role.max(was))
    } else {
        return None;
    };
    let draft = Draft { facts: vec![people::dated(fact, world.clock(at))], removes: Vec::new() };
    world.with_engine(at, |engine, now| engine.write(now, album, &draft)).unwrap();

    // A command can begin with ops that only join branches of the history.
    world.album(at, album).role_changes().last().map(|change| change.op)
}
