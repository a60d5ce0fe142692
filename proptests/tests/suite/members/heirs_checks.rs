//! The promises about members across hand-overs. They are checked against the list of what was typed, and of who knew what then.
//!
//! * OUT: a computer that has heard of a removal sends that person nothing, in the album and in its successors.
//!   Somebody whom the heir leaves out gets nothing of the successor, nor from a computer that is about to follow it.
//!   It does not follow an heir of whose removal it has heard, and admits no guest for a curator of whose demotion it has heard.
//! * ONE: an heir begins one successor, on however many computers.
//! * STAYS: a member from before a hand-over is one of the successor, or the heir is told their name.
//! * MEET: a computer that has the proof of a hand-over follows with any member of the successor.
//! * IN and HEALED: only a removal by somebody whom the heir still trusts pauses, and the owner's answer ends that. A quit
//!   is no such removal, and does not end the heir's trust either.

use std::collections::BTreeSet;

use crdt::fact::Role;
use crdt::id::{HeaderHash, UserId};
use engine::PauseCause;
use engine::limits::ROUND_MS;
use proptests::world::PeerIndex;

use super::checks::{Checked, require};
use super::heirs::{Founded, Line, Typed};
use super::history::{BOB, COMPUTERS, EVE, LAPTOP, Step};
use super::pairs;

impl Line {
    fn sends(&self, place: usize, from: PeerIndex, to: PeerIndex) -> bool {
        self.world.peers[from].lets_read(&self.albums[place].id, &self.world.peers[to])
    }

    fn about(&self, heard: &BTreeSet<usize>, user: UserId) -> Vec<&Typed> {
        heard.iter().map(|number| &self.typed[*number]).filter(|it| it.user == user).collect()
    }

    fn is_ever_removed(&self, user: UserId) -> bool {
        self.typed.iter().any(|it| it.user == user && it.role == Role::None)
    }

    /// Whether a removal holds in the album at `place`, because none of the `heard` changes speaks against it.
    fn surely_holds(&self, number: usize, place: usize, heard: &BTreeSet<usize>) -> bool {
        let removal = &self.typed[number];
        if removal.role != Role::None || removal.place > place || (removal.is_quit && removal.place < place) {
            return false;
        }
        let (about_user, later_albums) =
            (self.about(heard, removal.user), &self.albums[removal.place + 1..=place]);

        // Whoever has seen the removal repeated has seen enough.
        let stands_for_it = |known: &usize| {
            let other = &self.typed[*known];
            *known == number || (other.user == removal.user && other.knew.contains(&number))
        };
        let is_undone = about_user.iter().any(|it| it.role > Role::None && it.knew.iter().any(stands_for_it));

        // A curator's removal has no effect on a curator, and neither has any repetition of a removal by one.
        let is_by_owner = |place: usize| self.albums[place].owner == removal.by;
        let is_outranked = about_user
            .iter()
            .any(|it| it.role == Role::Curator && (it.place != removal.place || !is_by_owner(it.place)));

        let ends_say = |it: &&Typed| it.role < Role::Curator && !(it.is_quit && it.place > removal.place);
        let has_lost_say = self.about(heard, removal.by).iter().any(ends_say)
            || later_albums.iter().any(|album| !album.inherited.contains_key(&removal.by));
        let is_heir_out = later_albums.iter().any(|album| self.is_ever_removed(album.owner));

        !is_undone && !is_outranked && !has_lost_say && !is_heir_out
    }

    /// A computer is about to leave the album at `place` for the next one.
    pub(crate) fn check_following(&self, at: PeerIndex, place: usize) -> Checked {
        let (heard, heir) = (self.heard_by(at), self.albums[place + 1].owner);
        let removes_heir = |number: &usize| {
            let removal = &self.typed[*number];
            removal.user == heir && removal.place == place && self.surely_holds(*number, place, &heard)
        };
        require(heir == self.user(at) || !heard.iter().any(removes_heir), || {
            format!("OUT: {} follows a removed heir", COMPUTERS[at])
        })
    }

    pub(crate) fn check_admission(
        &self,
        at: PeerIndex,
        place: usize,
        inviter: PeerIndex,
        is_admitted: bool,
    ) -> Checked {
        let (heard, album) = (self.heard_by(at), &self.albums[place]);
        let users = [self.user(at), self.user(inviter)];

        let is_demoted = |number: &usize| {
            let change = &self.typed[*number];
            let undoes = |it: &&Typed| it.role == Role::Curator && it.knew.contains(number);

            // A contributor's role is only ever given, and that lowers nobody.
            users.contains(&change.user)
                && (change.place, change.by) == (place, album.owner)
                && change.role <= Role::Viewer
                && !self.about(&heard, change.user).iter().any(undoes)
        };
        let is_untouched = |user: &UserId| {
            let role = self.copy(at, place).map(|copy| copy.role_of(user));
            role >= Some(Role::Curator) && self.about(&heard, *user).is_empty()
        };

        match is_admitted {
            true => {
                require(!heard.iter().any(is_demoted), || format!("OUT: {} admits a guest", COMPUTERS[at]))
            }
            false => {
                require(!users.iter().all(is_untouched), || format!("IN: {} refuses a guest", COMPUTERS[at]))
            }
        }
    }

    pub(crate) fn check_all_computers(&self) -> Checked {
        self.broken.clone().map_or(Ok(()), Err)?;
        for from in LAPTOP..=EVE {
            let heard = self.heard_by(from);

            for place in (0..self.albums.len()).filter(|place| self.copy(from, *place).is_some()) {
                (BOB..=EVE)
                    .filter(|to| *to != from)
                    .try_for_each(|to| self.check_out(place, from, to, &heard))?;
                self.check_pauses(place, from, &heard)?;
            }
        }
        Ok(())
    }

    fn check_out(&self, place: usize, from: PeerIndex, to: PeerIndex, heard: &BTreeSet<usize>) -> Checked {
        let (user, id) = (self.user(to), self.albums[place].id);
        let (sender, receiver) = (COMPUTERS[from], COMPUTERS[to]);

        // A removal passes from album to album, so those in between have to be here.
        let is_out = |number: &usize| {
            let removal = &self.typed[*number];
            removal.user == user
                && self.surely_holds(*number, place, heard)
                && (removal.place..=place).all(|between| self.copy(from, between).is_some())
        };
        let shows_history = self.world.engine(from).shows_history_to(&id, &user);
        require(!(self.sends(place, from, to) || shows_history) || !heard.iter().any(is_out), || {
            format!("OUT: {sender} sends album {place} to {receiver}")
        })?;

        let is_proved =
            |it: &&Founded| self.proofs_heard[from].contains(&it.id) && !self.is_ever_removed(it.owner);
        let Some(successor) = self.albums.get(place + 1).filter(is_proved) else { return Ok(()) };

        let is_left_out = successor.without == Some(user) && self.in_use(from) == Some(place);
        require(!(is_left_out && self.sends(place, from, to)), || {
            format!("OUT: {sender} is about to follow, and sends to {receiver}, whom the heir has left out")
        })?;
        require(!shows_history, || {
            format!("OUT: {sender} shows {receiver} the history of album {place}, which has a successor")
        })
    }

    fn check_pauses(&self, place: usize, at: PeerIndex, heard: &BTreeSet<usize>) -> Checked {
        let pauses = self.world.engine(at).pauses(&self.albums[place].id);

        for (user, pause) in pauses.filter(|(_, pause)| pause.cause == PauseCause::Forerunner) {
            // Only its past tells the confirmation of a quit from a removal.
            let is_known_quit =
                |it: &Typed| it.is_quit && self.copy(at, it.place).is_some_and(|copy| copy.knows(&it.op));
            let is_cause = |it: &&Typed| {
                it.op == pause.op && it.role == Role::None && it.place < place && !is_known_quit(it)
            };
            // A viewer whom the heir has inherited as such was demoted in the old album. That may have come after his removal of another.
            let least_role = match self.albums[place].inherited.get(&pause.by) {
                Some(Role::Viewer) => Role::Viewer,
                _ => Role::Contributor,
            };
            let has_say = self.copy(at, place).is_some_and(|copy| copy.role_of(&pause.by) >= least_role)
                || self.about(heard, pause.by).iter().any(|it| it.is_quit && it.place == place);

            require(self.about(heard, user).iter().any(is_cause) && has_say, || {
                format!("IN: {} pauses somebody in album {place} without a reason", COMPUTERS[at])
            })?;
            self.check_readmission(place, at, heard, user, pause.op)?;
        }
        Ok(())
    }

    /// A computer pauses a user in the album at `place` for the removal `op` from an earlier one.
    fn check_readmission(
        &self,
        place: usize,
        at: PeerIndex,
        heard: &BTreeSet<usize>,
        user: UserId,
        op: HeaderHash,
    ) -> Checked {
        let is_cause = |number: &&usize| (self.typed[**number].op, self.typed[**number].user) == (op, user);
        let Some(number) = heard.iter().find(is_cause) else { return Ok(()) };
        let (removal, album, changes) = (&self.typed[*number], &self.albums[place], self.about(heard, user));

        // Alice is left out of both checks, since her two computers know different things.
        let alice = self.user(LAPTOP);
        let is_heirs_grant = |it: &&Typed| {
            (it.place, it.by) == (place, album.owner)
                && it.role > Role::Viewer
                && self.copy(at, place).is_some_and(|copy| copy.knows(&it.op))
        };
        let is_answered = removal.place + 1 == place
            && removal.by == self.albums[removal.place].owner
            && album.owner != alice
            && album.knew.contains(number)
            && !album.inherited.contains_key(&user)
            && changes.iter().any(is_heirs_grant);
        require(!is_answered, || {
            format!("IN: {} pauses somebody whom the heir has let in again", COMPUTERS[at])
        })?;

        let is_taken_back = matches!(changes[..], [_, grant] if grant.role > Role::Viewer && (grant.place, grant.by) == (removal.place, removal.by))
            && removal.place + 1 == place
            && removal.by != alice
            && self.about(heard, removal.by).is_empty();
        require(!is_taken_back || self.world.engine(at).is_awaited(&album.id, &user), || {
            format!("IN: {} takes somebody for removed who was let in again", COMPUTERS[at])
        })
    }

    /// The users whom the reply of `continue-album`, or `status` afterwards, names to the heir of the album at `place`.
    fn named_to_heir(&self, place: usize) -> Vec<UserId> {
        let at = self.albums[place].at;
        let (old, successor) = self.copy(at, place - 1).zip(self.copy(at, place)).unwrap();
        self.world.engine(at).members_left_behind(old, successor)
    }

    /// Checks the album that was just continued against what its heir has heard.
    pub(crate) fn check_founding(&self) -> Checked {
        let place = self.albums.len() - 1;
        let (founded, old) = (&self.albums[place], &self.albums[place - 1]);

        for at in
            (BOB..=EVE).filter(|at| ![Some(founded.owner), founded.without].contains(&Some(self.user(*at))))
        {
            let (user, name) = (self.user(at), COMPUTERS[at]);
            let role = founded.inherited.get(&user).copied().unwrap_or(Role::None);

            let changes = self.about(&founded.knew, user);
            let is_last = |it: &&&Typed| {
                let has_seen = |other: &&Typed| it.knew.iter().any(|known| self.typed[*known].op == other.op);
                changes.iter().all(|other| other.op == it.op || (has_seen(other) && self.sees(it, other)))
            };
            let Some(last) =
                changes.iter().filter(|it| it.place == place - 1 && it.by == old.owner).find(is_last)
            else {
                continue;
            };

            // The owner's last word decides. After a removal the heir may be unable to tell that it is the last.
            let may_be_unsure =
                changes.iter().any(|it| it.role <= Role::Viewer) || self.is_ever_removed(user);
            let is_named = role == Role::None && self.named_to_heir(place).contains(&user);
            let is_right =
                role == last.role || (may_be_unsure && role < last.role && (role > Role::None || is_named));
            require(is_right, || format!("STAYS: {name} was {}, and is {role} in the successor", last.role))?;
        }
        Ok(())
    }

    /// Whether a change had another one in its copy, and not only detached.
    fn sees(&self, later: &Typed, earlier: &Typed) -> bool {
        let mut copies = (LAPTOP..=EVE).filter_map(|at| self.copy(at, later.place));
        copies.any(|copy| copy.sees(&later.op, &earlier.op))
    }

    pub(crate) fn check_meeting(&mut self) -> Checked {
        let find_waiting = |line: &Line| {
            let meet = |(from, to): &(_, _)| line.meeting.contains(from) && line.meeting.contains(to);
            pairs().filter(meet).find(|(ahead, behind)| line.could_follow(*behind, *ahead))
        };

        if find_waiting(self).is_some() {
            self.wait(2 * ROUND_MS);
        }
        match find_waiting(self) {
            Some((ahead, behind)) => {
                Err(format!("MEET: {} does not follow {}", COMPUTERS[behind], COMPUTERS[ahead]))
            }
            None => Ok(()),
        }
    }

    fn could_follow(&self, behind: PeerIndex, ahead: PeerIndex) -> bool {
        let Some((old, place)) = self.in_use(behind).zip(self.in_use(ahead)) else { return false };
        let (successor, users) = (&self.albums[place], [self.user(behind), self.user(ahead)]);

        let is_member = |user: &UserId| self.copy(ahead, place).is_some_and(|it| it.may(user, Role::Viewer));
        old + 1 == place
            && self.proofs_heard[behind].contains(&successor.id)
            && self.copy(ahead, place).is_some_and(crdt::Album::is_ready)
            && users.iter().all(is_member)
            && ![users[0], users[1], successor.owner].iter().any(|user| self.is_ever_removed(*user))
            && !self.depends_on_curator(users[0])
    }

    /// Whether a user's membership rests on a curator, whose right may have ended.
    fn depends_on_curator(&self, user: UserId) -> bool {
        self.typed.iter().any(|it| it.user == user && it.by != self.albums[it.place].owner)
    }

    pub(crate) fn check_healing(&mut self) -> Checked {
        (LAPTOP..=EVE).try_for_each(|at| self.play(&Step::Visit(at)))?;
        self.play(&Step::Meet((LAPTOP..=EVE).collect()))?;
        self.wait(2 * ROUND_MS);
        self.check_all_computers()?;

        let last = self.albums.len() - 1;
        let (id, owner_at) = (self.albums[last].id, self.albums[last].at);
        if last == 0 || self.albums.iter().any(|album| self.is_ever_removed(album.owner)) {
            // Who follows a removed heir is each member's own choice.
            return Ok(());
        }
        self.check_repeated_and_told(last)?;

        // The owner lets in all whom `status` names, and whoever is not in the album yet types `enter-album`.
        let paused = self.world.engine(owner_at).pauses(&id).map(|(user, _)| user);
        let named: Vec<UserId> = paused.chain(self.named_to_heir(last)).collect();
        for at in (LAPTOP..=EVE).filter(|at| named.contains(&self.user(*at))).collect::<Vec<_>>() {
            self.change(owner_at, at, Role::Contributor);
        }
        self.wait(ROUND_MS);
        let members = self.enter_last_album();

        self.add_photo(owner_at);
        self.wait(2 * ROUND_MS);
        self.check_all_computers()?;

        for (from, to) in pairs().filter(|(from, to)| members.contains(from) && members.contains(to)) {
            let digest_at = |at| self.copy(at, last).map(crdt::Album::digest);
            require(self.sends(last, from, to) && digest_at(from) == digest_at(to), || {
                format!("HEALED: {} sends nothing to {}", COMPUTERS[from], COMPUTERS[to])
            })?;
        }
        Ok(())
    }

    /// Returns the computers of the members.
    fn enter_last_album(&mut self) -> Vec<PeerIndex> {
        let last = self.albums.len() - 1;
        let id = self.albums[last].id;
        let roles = self.world.album(self.albums[last].at, id).roles();
        let is_member = |user: UserId| roles.contains_key(&user) && !self.quitters.contains(&user);
        let members: Vec<PeerIndex> = (LAPTOP..=EVE).filter(|at| is_member(self.user(*at))).collect();

        for at in &members {
            if self.world.engine(*at).album(&id).is_none() {
                self.world.open(*at, id);
            }
        }
        members
    }

    /// All have met, so the last album has to have taken in what was typed in the one before it.
    fn check_repeated_and_told(&self, last: usize) -> Checked {
        let (at, everything) = (self.albums[last].at, (0..self.typed.len()).collect());
        let (old, successor) = self.copy(at, last - 1).zip(self.copy(at, last)).unwrap();

        for (number, removal) in self.typed.iter().enumerate() {
            let role = successor.role_of(&removal.user);
            let typist = (LAPTOP..=EVE).find(|at| self.user(*at) == removal.by).unwrap();
            let may_repeat =
                self.in_use(typist) == Some(last) && successor.role_of(&removal.by) >= Role::Curator;

            let is_due = may_repeat && role < Role::Curator && self.surely_holds(number, last, &everything);
            require(!is_due || role == Role::None, || {
                format!("OUT: {} has not repeated a removal", COMPUTERS[typist])
            })?;
        }

        let was_removed_there = |user| self.typed.iter().any(|it| it.user == user && it.place == last);
        for user in old.roles().into_keys().filter(|user| !successor.may(user, Role::Viewer)) {
            let is_told = was_removed_there(user) || self.named_to_heir(last).contains(&user);
            require(is_told, || "STAYS: the heir is not told of a member of the old album".to_owned())?;
        }
        Ok(())
    }
}
