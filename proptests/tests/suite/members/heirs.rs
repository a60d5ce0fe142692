//! Plays a history with hand-overs on real engines. It takes the node's part, and leaves each decision to `crdt::succession` and
//! to the engine. It carries no photos into a successor, which `slow/heirs` tests.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::fact::{Fact, QUIT_LINE, Role};
use crdt::id::{AlbumId, HeaderHash, Incarnation, UserId};
use crdt::member_ops::RoleChange;
use crdt::succession::{self, Following, Statement};
use engine::{Config, Engine, OwnComputers, Shelf, Strategy};
use proptests::world::member_news::{Central, Telling, Vaults};
use proptests::world::{PeerIndex, World, people};

use super::checks::{Checked, require};
use super::family::type_change;
use super::history::{BOB, EVE, LAPTOP, Step, Way};

/// A change of a role that somebody has typed, or that their computer has repeated.
pub(crate) struct Typed {
    pub op: HeaderHash,
    /// The album's place in [`Line::albums`].
    pub place: usize,
    pub by: UserId,
    pub user: UserId,
    pub role: Role,
    /// Whether it only confirms that the user has quit.
    pub is_quit: bool,
    /// The places in [`Line::typed`] of the changes that its computer had heard of, or that the heir had at the founding.
    pub knew: BTreeSet<usize>,
}

/// An album of the line.
pub(crate) struct Founded {
    pub id: AlbumId,
    pub owner: UserId,
    /// The computer on which the owner answers.
    pub at: PeerIndex,
    /// As [`Typed::knew`].
    pub knew: BTreeSet<usize>,
    /// The members that it began with.
    pub inherited: BTreeMap<UserId, Role>,
    /// The member after `--without`.
    pub without: Option<UserId>,
}

/// An album and its successors, on six computers.
pub(crate) struct Line {
    pub world: World,
    /// The oldest first.
    pub albums: Vec<Founded>,
    pub typed: Vec<Typed>,
    /// The computers that reach each other.
    pub meeting: Vec<PeerIndex>,
    /// For each computer: the successors whose proof the central has given it.
    pub proofs_heard: Vec<BTreeSet<AlbumId>>,
    /// The users who have quit. Their computers go on syncing, as until the quit is heard, but do nothing else.
    pub quitters: BTreeSet<UserId>,
    /// A promise that a computer has broken unasked.
    pub broken: Option<String>,
    /// The successors that the central lists.
    listed: BTreeSet<AlbumId>,
    /// For each computer: what the node stores about hidden albums.
    shelves: Vec<BTreeMap<AlbumId, Shelf>>,
    way: Way,
    central: Central,
    vaults: Vaults,
}

impl Line {
    /// Plays the steps with all checks. Returns the number of albums.
    pub(crate) fn check(seed: u64, steps: &[Step]) -> Result<usize, String> {
        let mut line = Line::new(seed);
        for step in steps {
            line.play(step)?;
            line.check_meeting()?;
            line.check_all_computers()?;
        }

        line.check_healing()?;
        Ok(line.albums.len())
    }

    fn new(seed: u64) -> Line {
        let config = Config { strategy: Strategy::Op, anti_entropy: true };
        let mut world = World::new(seed);
        world.telling = Some(Telling::default());
        world.check_every = 16;

        world.add_peer(config);
        world.add_device_of(LAPTOP);
        for _ in BOB..=EVE {
            world.add_peer(config);
        }

        let id = world.create(LAPTOP, "trip");
        for (at, role) in (BOB..).zip([Role::Curator, Role::Curator, Role::Contributor]) {
            world.write(LAPTOP, id, people::grant(world.peers[at].person, role));
        }
        (LAPTOP..EVE).for_each(|at| world.open(at, id));
        world.run(3_000);
        (LAPTOP..=EVE).for_each(|at| world.isolate(at));

        let (owner, inherited) = (world.peers[LAPTOP].user(), world.album(LAPTOP, id).roles());
        Line {
            albums: vec![Founded { id, owner, at: LAPTOP, knew: BTreeSet::new(), inherited, without: None }],
            quitters: BTreeSet::new(),
            broken: None,
            listed: BTreeSet::new(),
            typed: Vec::new(),
            meeting: Vec::new(),
            proofs_heard: vec![BTreeSet::new(); world.peers.len()],
            shelves: vec![BTreeMap::new(); world.peers.len()],
            world,
            way: Way::of(seed),
            central: Central::new(),
            vaults: Vaults::new(),
        }
    }

    pub(crate) fn user(&self, at: PeerIndex) -> UserId {
        self.world.peers[at].user()
    }

    /// A computer's copy of the album at this place, if anything of it has arrived.
    pub(crate) fn copy(&self, at: PeerIndex, place: usize) -> Option<&Album> {
        self.world.engine(at).album(&self.albums[place].id).filter(|album| album.has_genesis())
    }

    /// The place of the newest album that a computer shows.
    pub(crate) fn in_use(&self, at: PeerIndex) -> Option<usize> {
        if self.quitters.contains(&self.user(at)) {
            return None;
        }
        let is_shown = |place: &usize| !self.shelves[at].contains_key(&self.albums[*place].id);
        (0..self.albums.len()).filter(is_shown).rfind(|place| self.copy(at, *place).is_some())
    }

    /// The places in [`Line::typed`] of the changes that a computer has, in a copy or detached.
    pub(crate) fn heard_by(&self, at: PeerIndex) -> BTreeSet<usize> {
        let ops_of = |album: &Founded| self.world.engine(at).member_ops_for_central(&album.id).into_values();
        let ops: BTreeSet<HeaderHash> = self.albums.iter().flat_map(ops_of).collect();

        (0..self.typed.len()).filter(|number| ops.contains(&self.typed[*number].op)).collect()
    }

    pub(crate) fn play(&mut self, step: &Step) -> Checked {
        match *step {
            Step::Change { at, user, role } => self.change(at, user, role),
            Step::Meet(ref group) => {
                self.meeting.clone_from(group);
                self.world.heal();
                (LAPTOP..=EVE).filter(|at| !group.contains(at)).for_each(|at| self.world.isolate(at));
            }
            Step::Visit(at) => self.visit(at),
            Step::Photo(at) => self.add_photo(at),
            Step::Crash(at) => {
                self.world.crash(at);
                self.world.start(at);
                self.shelves[at].clone().into_iter().for_each(|(id, shelf)| self.shelve(at, id, Some(shelf)));
            }
            Step::HandOver { at, heir } => self.hand_over(at, heir),
            Step::Continue { at, without, is_alone } => self.continue_album(at, without, is_alone)?,
            Step::Admit { at, guest, inviter } => self.admit(at, guest, inviter)?,
            Step::Quit(at) => self.quit(at),
            Step::RestoreCentral => self.listed.clear(),
            _ => unreachable!("`family` plays {step}"),
        }

        self.wait(3_000);
        Ok(())
    }

    /// Lets time pass, until no computer has done anything about a succession for so long.
    pub(crate) fn wait(&mut self, ms: u64) {
        loop {
            (LAPTOP..=EVE).for_each(|at| self.world.feed(at, engine::Event::Tick));
            self.world.run(ms);

            if (LAPTOP..=EVE).filter(|at| self.take_steps(*at)).count() == 0 {
                return;
            }
        }
    }

    /// Does what the node does unasked. Returns whether there was anything to do.
    fn take_steps(&mut self, at: PeerIndex) -> bool {
        let Some(place) = self.in_use(at) else { return false };
        let (engine, id) = (self.world.engine(at), self.albums[place].id);
        let (album, following) =
            (self.world.album(at, id), Following::of(engine.all_albums(), self.user(at)));

        let shelf_for = |album: AlbumId, followed| (album != followed).then_some(Shelf::Archive { followed });
        let chosen = following.followed().into_iter().map(|(album, it)| (album, shelf_for(album, it)));
        let shelves: Vec<_> = chosen.filter(|(album, shelf)| engine.shelf(album) != *shelf).collect();
        if !shelves.is_empty() {
            shelves.into_iter().for_each(|(album, shelf)| self.shelve(at, album, shelf));
            return true;
        }

        let steps = engine.succession_steps(&following, album, self.world.clock(at));
        let removals = engine.removals_to_repeat(album);
        let has_work = !steps.is_empty() || !removals.is_empty();

        for step in steps {
            match step {
                succession::Step::Fetch { from, album } => self.fetch(at, from, album),
                succession::Step::Write { album, statement } => {
                    if self.albums.get(place + 1).is_some_and(|next| next.id == album)
                        && let Err(fault) = self.check_following(at, place)
                    {
                        self.broken = Some(fault);
                    }
                    self.state(at, album, &statement);
                }
            }
        }
        for user in removals {
            let knew = self.heard_by(at);
            let user_at = (LAPTOP..=EVE).find(|it| self.user(*it) == user).unwrap();
            let op = type_change(&mut self.world, id, at, user_at, Role::None).expect("the role allows it");
            self.note(Typed { op, place, by: self.user(at), user, role: Role::None, is_quit: false, knew });
        }
        has_work || self.confirm_quits(at, place)
    }

    fn admit(&mut self, at: PeerIndex, guest: PeerIndex, inviter: PeerIndex) -> Checked {
        let Some(place) = self.in_use(at) else { return Ok(()) };
        let members = self.world.engine(at).members(self.world.album(at, self.albums[place].id));
        let signer = self.world.peers[inviter].who.certificate();

        let is_admitted = members.check_invitation(&signer, &self.user(at), Role::Contributor).is_ok();
        self.check_admission(at, place, inviter, is_admitted)?;
        if is_admitted {
            self.change(at, guest, Role::Contributor);
        }
        Ok(())
    }

    fn quit(&mut self, at: PeerIndex) {
        // A quitter does nothing more here, also on their other computer, which may own a later album.
        let owns_none_from =
            |place: &usize| self.albums[*place..].iter().all(|album| album.owner != self.user(at));
        let Some(place) = self.in_use(at).filter(owns_none_from) else {
            return;
        };

        let line = Fact::Chat { text: QUIT_LINE.to_owned(), at: self.world.clock(at) };
        if self.world.edit(at, self.albums[place].id, vec![line], Vec::new()).is_ok() {
            self.quitters.insert(self.user(at));
        }
    }

    /// Returns whether it has written anything.
    fn confirm_quits(&mut self, at: PeerIndex, place: usize) -> bool {
        let id = self.albums[place].id;
        let album = self.world.album(at, id);
        let lines = engine::quits_to_confirm(album, album.role_of(&self.user(at)));
        if lines.is_empty() {
            return false;
        }

        let draft = engine::confirm_quits(album, &lines, self.world.clock(at));
        let (known_count, knew) = (album.role_changes().count(), self.heard_by(at));
        let is_written = self.world.with_engine(at, |engine, now| engine.write(now, id, &draft)).is_ok();

        let changes: Vec<_> = self.world.album(at, id).role_changes().skip(known_count).collect();
        for RoleChange { op, by, user, role, .. } in changes {
            self.note(Typed { op, place, by, user, role, is_quit: true, knew: knew.clone() });
        }
        is_written
    }

    /// Changes a role in the album that the computer uses. Somebody who has no album yet enters that one.
    pub(crate) fn change(&mut self, at: PeerIndex, user_at: PeerIndex, role: Role) {
        let Some(place) = self.in_use(at) else { return };
        let (id, knew) = (self.albums[place].id, self.heard_by(at));
        let (by, user) = (self.user(at), self.user(user_at));
        let was = self.world.album(at, id).role_of(&user);

        if let Some(op) = type_change(&mut self.world, id, at, user_at, role) {
            let role = if role > Role::Viewer { role.max(was) } else { role };
            self.note(Typed { op, place, by, user, role, is_quit: false, knew });

            if self.world.engine(user_at).all_albums().next().is_none() {
                self.world.open(user_at, id);
            }
        }
    }

    fn note(&mut self, mut typed: Typed) {
        typed.knew.extend(self.albums[..=typed.place].iter().flat_map(|album| &album.knew));
        self.typed.push(typed);
    }

    pub(crate) fn add_photo(&mut self, at: PeerIndex) {
        let Some(place) = self.in_use(at) else { return };

        let photo = people::image(&format!("{}.jpg", self.world.now));
        self.world.add_bytes(at, &photo);
        // A viewer's computer refuses it.
        let _ = self.world.edit(at, self.albums[place].id, vec![photo], Vec::new());
    }

    fn visit(&mut self, at: PeerIndex) {
        for place in 0..self.albums.len() {
            let id = self.albums[place].id;
            let has_proof =
                self.central.values().any(|op| op.album == id && !op.hand_over_proofs().is_empty());

            match self.way {
                Way::Central => self.world.visit_central(at, id, &mut self.central),
                Way::Links => {}
                Way::Vault => {
                    self.world.visit_vault(at, id, &mut self.vaults);
                    self.wait(100);
                }
            }
            if has_proof && self.in_use(at).is_some_and(|used| used + 1 == place) {
                self.proofs_heard[at].insert(id);
            }
        }
    }

    /// The newest album, if this computer uses it.
    fn last_album(&self, at: PeerIndex) -> Option<&Album> {
        self.copy(at, self.in_use(at).filter(|place| place + 1 == self.albums.len())?)
    }

    fn hand_over(&mut self, at: PeerIndex, heir: PeerIndex) {
        let Some(album) = self.last_album(at).filter(|it| it.owner() == Some(self.user(at))) else {
            return;
        };

        let root = self.world.peers[at].who.root_author(Incarnation([9; 16])).device;
        let (id, statement) = (album.id(), album.hand_over(&root, self.user(heir), self.world.clock(at)));
        self.state(at, id, &statement);
    }

    /// What the node would tell the engine about the user's other computers.
    fn own_computers(&self, at: PeerIndex, has_central: bool) -> OwnComputers {
        let own = (LAPTOP..=EVE).filter(|other| self.user(*other) == self.user(at));
        let mut others = OwnComputers {
            known: own.map(|it| self.world.peers[it].key()).collect(),
            ..OwnComputers::default()
        };

        if has_central {
            let is_lacking =
                |place: &usize| self.albums[*place].owner == self.user(at) && self.copy(at, *place).is_none();
            let lacking = (0..self.albums.len()).filter(is_lacking).map(|place| self.albums[place].id);
            others.namesakes = lacking.filter(|id| self.listed.contains(id)).collect();
            others.at_central.clone_from(&others.known);
        }
        others
    }

    fn continue_album(&mut self, at: PeerIndex, without: Option<PeerIndex>, is_alone: bool) -> Checked {
        let (owner, time, knew) = (self.user(at), self.world.clock(at), self.heard_by(at));
        let Some(used) = self.in_use(at) else { return Ok(()) };
        let (engine, old) = (self.world.engine(at), self.albums[used].id);
        if self.world.album(at, old).heir() != Some(owner) || engine.is_excluded_from(old) {
            return Ok(());
        }

        // `slow/heirs` plays rival heirs. The command goes on with a successor of the user's that is here.
        let next = self.albums.get(used + 1);
        if next.is_some_and(|next| next.owner != owner || self.copy(at, used + 1).is_some()) {
            return Ok(());
        }

        let has_central = self.way == Way::Central && !is_alone;
        let others = self.own_computers(at, has_central);
        if engine.check_only_successor(self.world.album(at, old), None, &others).is_err() {
            let has_reason = next.is_some() || (others.known.len() > 1 && !has_central);
            return require(has_reason, || "ONE: an heir is refused without a reason".to_owned());
        }
        require(next.is_none(), || "ONE: an heir begins a second successor".to_owned())?;

        let (id, _) = self.world.with_engine(at, |engine, _| engine.create_successor(old, time)).unwrap();
        self.fetch(at, old, id);
        self.listed.extend(has_central.then_some(id));

        // The command takes only the name of another member, or of somebody whose invitation is detached.
        let (old_copy, successor) = (self.world.album(at, old), self.world.album(at, id));
        let is_member =
            |it: &UserId| old_copy.may(it, Role::Viewer) || self.world.engine(at).is_awaited(&old, it);
        let without = without.map(|it| self.user(it)).filter(|it| *it != owner && is_member(it));
        let left_out = without.into_iter().collect();
        for statement in self.world.engine(at).founding_members(old_copy, successor, &left_out, time) {
            self.state(at, id, &statement);

            // The command may be killed between two statements.
            if without.is_some_and(|user| self.world.album(at, id).may(&user, Role::Viewer)) {
                return Err("OUT: the successor has the member whom the heir has left out".to_owned());
            }
        }

        let (place, inherited) = (self.albums.len(), self.world.album(at, id).roles());
        self.albums.push(Founded { id, owner, at, knew, inherited, without });

        let removals: Vec<_> =
            self.world.album(at, id).role_changes().filter(RoleChange::is_removal).collect();
        for RoleChange { op, by, user, role, .. } in removals {
            self.note(Typed { op, place, by, user, role, is_quit: false, knew: BTreeSet::new() });
        }
        self.choose(at, old, id);
        self.check_founding()
    }

    fn choose(&mut self, at: PeerIndex, from: AlbumId, to: AlbumId) {
        let following = Following::of(self.world.engine(at).all_albums(), self.user(at));
        let choice = following.choose(from, to, self.world.clock(at));
        self.state(at, to, &choice);
    }

    fn fetch(&mut self, at: PeerIndex, from: AlbumId, album: AlbumId) {
        self.shelve(at, album, Some(Shelf::Offered { from }));
        self.world.open(at, album);
    }

    fn shelve(&mut self, at: PeerIndex, album: AlbumId, shelf: Option<Shelf>) {
        self.shelves[at].remove(&album);
        self.shelves[at].extend(shelf.map(|shelf| (album, shelf)));
        self.world.with_engine(at, |engine, now| engine.shelve(now, album, shelf));
    }

    fn state(&mut self, at: PeerIndex, album: AlbumId, statement: &Statement) {
        let write = |engine: &mut Engine, now| engine.write_statement(now, album, statement);
        if !statement.is_empty() {
            self.world.with_engine(at, write).unwrap();
        }
    }
}
