//! The four promises about members.
//!
//! * OUT: no computer sends a photo to somebody whose removal it knows, or could have learned from the central or a member.
//! * IN: nobody is paused unless somebody entitled has removed them, or whoever let them in may have lost that right.
//! * MEET: two members who reach each other, and who together have the history that proves it, exchange photos. They wait for a
//!   third only if each has a reason to think that the other is out.
//! * HEALED: once all computers reach each other, the members converge, and each pause has ended or is ended by the line that
//!   `status` names for the owner.

use std::collections::BTreeSet;

use crdt::fact::Role;
use crdt::id::AlbumId;
use engine::PauseCause;
use engine::limits::ROUND_MS;
use proptests::world::{PeerIndex, people};

use super::family::{Books, Family};
use super::history::{BOB, COMPUTERS, DESKTOP, EVE, LAPTOP, Step};
use super::model::{Entry, Ops, Says};
use super::pairs;

/// What a check has found.
pub(crate) type Checked = Result<(), String>;

pub(crate) fn require(holds: bool, fault: impl FnOnce() -> String) -> Checked {
    if holds { Ok(()) } else { Err(fault()) }
}

impl Family {
    pub(crate) fn check_all_computers(&self) -> Checked {
        for (from, to) in pairs().filter(|(_, to)| *to >= BOB) {
            if self.sends(self.album, from, to) {
                self.check_may_send(from, to)?;
            } else {
                self.check_may_refuse(from, to)?;
                self.check_may_show_history(from, to)?;
            }
        }
        Ok(())
    }

    /// Adds a photo while the links are as they are. Whoever gets it has to be let read by a computer that has it.
    pub(crate) fn check_who_gets_a_photo(&mut self, at: PeerIndex, album: AlbumId) -> Checked {
        let allowed_before: Vec<_> = pairs().filter(|(from, to)| self.sends(album, *from, *to)).collect();
        let Some(name) = self.add_photo(at, album) else { return Ok(()) };
        self.wait(3_000);

        let has_photo = |at: PeerIndex| {
            let blob = people::blob(&name);
            self.world.album(at, album).names_blob(&blob) || self.world.peers[at].disk.blobs.contains(&blob)
        };
        for to in (LAPTOP..=EVE).filter(|to| *to != at && has_photo(*to)) {
            let has_sent = |from| {
                from != to
                    && has_photo(from)
                    && (self.sends(album, from, to) || allowed_before.contains(&(from, to)))
            };
            require((LAPTOP..=EVE).any(has_sent), || format!("OUT: {} has got {name}", COMPUTERS[to]))?;
        }
        Ok(())
    }

    /// All removals of a user by the owner, or by somebody whom she has ever appointed.
    fn removals_of(&self, at: PeerIndex) -> Ops {
        let entitled = self.model.by_entitled_signers(Ops::MAX);
        self.model.select(entitled, |op| op.role_for(self.user(at)) == Some(Role::None))
    }

    fn check_may_send(&self, from: PeerIndex, to: PeerIndex) -> Checked {
        let (model, books, user) = (&self.model, self.books[from], self.user(to));
        let (sender, receiver) = (COMPUTERS[from], COMPUTERS[to]);

        // A computer may go by the grants that it took before it had a reason to doubt them.
        let (known, in_copy) = (self.could_know(books), model.judge(books.copy, 0));
        let truth = model.judge(known, 0);
        let is_member = model.role_of(user, truth) > Role::None
            || model.role_of(user, model.judge(known, books.believed & in_copy.valid)) > Role::None;

        let valid_removals = self.removals_of(to) & truth.valid;
        let is_removal_unheard = valid_removals != 0 && valid_removals & books.offered == 0;
        require(is_member || is_removal_unheard, || format!("OUT: {sender} sends to {receiver}"))?;

        let laptop = self.world.peers[LAPTOP].key();
        let is_answer = |op: &Entry| {
            op.by == self.user(DESKTOP)
                && matches!(op.says, Says::Grant(named, _) | Says::Limit(named, Role::None) if named == user)
                && model.revocations_of(laptop, op.past) != 0
        };
        let is_back_by_revocation = self.removals_of(to) & truth.on_hold & books.offered & !in_copy.valid
            != 0
            && model.select(in_copy.valid, is_answer) == 0;
        require(!is_back_by_revocation, || format!("OUT: a revocation brings {receiver} back on {sender}"))
    }

    fn check_may_refuse(&self, from: PeerIndex, to: PeerIndex) -> Checked {
        let (model, books, user) = (&self.model, self.books[from], self.user(to));
        let (sender, receiver) = (COMPUTERS[from], COMPUTERS[to]);
        let in_copy = model.judge(books.copy, 0);

        let was_named =
            model.among(books.copy).any(|op| op.role_for(user).is_some_and(|role| role > Role::None));
        let gets_archive = self.archive.is_some_and(|archive| self.sends(archive, from, to));
        require(!(was_named && gets_archive), || format!("OUT: {sender} sends the archive to {receiver}"))?;

        // Whatever a curator brings would count, also a purge.
        let engine = self.world.engine(from);
        let is_only_paused = engine.is_carrier(&self.album, &user) && !engine.is_awaited(&self.album, &user);
        require(!is_only_paused || model.role_of(user, in_copy) < Role::Curator, || {
            format!("OUT: {sender} takes ops from the paused curator {receiver}")
        })?;

        let removals = self.removals_of(to);
        let is_removal_open = removals & (!books.copy | in_copy.on_hold) != 0;

        // The model does not know of replayed ops, so any op that the copy lacks may be the cause of a doubt.
        let lacked = model.by_entitled_signers(Ops::MAX) & !books.copy;
        let ends_rights = |op: &Entry| match op.says {
            Says::Limit(_, role) => role < Role::Curator,
            says => matches!(says, Says::Revoke(_)),
        };
        let may_doubt = model.select(lacked, |op| op.by == self.user(DESKTOP) && ends_rights(op)) != 0;
        let was_removed_or_let_in_lately = books.copy & !self.first_ops != 0;

        let is_explained = is_removal_open || (may_doubt && was_removed_or_let_in_lately);
        require(is_explained || model.role_of(user, in_copy) == Role::None, || {
            format!("IN: {sender} pauses {receiver}, although it has judged every removal")
        })
    }

    /// The ops about members that a computer has, in its copy or detached. Unlike its books, this includes replayed ones.
    fn heard_by(&self, at: PeerIndex) -> Ops {
        let ids = self.world.engine(at).member_ops_for_central(&self.album);
        ids.values().filter_map(|hash| self.model.bit_of(hash)).fold(0, |all, bit| all | bit)
    }

    /// Whether a computer knows nothing against a grant that it has heard of, nor against its signer.
    fn has_undisputed_grant(&self, at: PeerIndex, user_at: PeerIndex) -> bool {
        let (model, heard) = (&self.model, self.heard_by(at));
        let is_limited =
            |user| model.among(heard).any(|op| matches!(op.says, Says::Limit(it, _) if it == user));
        let is_undisputed = |op: &Entry| {
            matches!(op.says, Says::Grant(user, _) if user == self.user(user_at) && !is_limited(user))
                && !is_limited(op.by)
                && model.select(heard, |it| matches!(it.says, Says::Revoke(_))) == 0
        };
        model.select(heard, is_undisputed) != 0
    }

    fn check_may_show_history(&self, from: PeerIndex, to: PeerIndex) -> Checked {
        if !self.world.engine(from).shows_history_to(&self.album, &self.user(to)) {
            return Ok(());
        }

        let books = Books { offered: self.heard_by(from), ..self.books[from] };
        let truth = self.model.judge(self.could_know(books), books.believed);
        let is_removed = self.removals_of(to) & truth.valid & books.offered != 0;

        let model = &self.model;
        let is_sound = |op: &Entry| {
            let ends_right = |it: &Entry| {
                matches!(it.says, Says::Limit(user, role) if user == op.by && role < Role::Curator)
                    && !it.is_in(books.copy | truth.on_hold)
                    && !self.copy(from).device_revoked(&it.by, &it.device)
                    && self.copy(from).owner() == Some(it.by)
                    && it.is_in(self.could_know(books))
            };
            op.role_for(self.user(to)) > Some(Role::None)
                && model.revocations_of(op.device, books.offered) == 0
                && model.select(books.offered, ends_right) == 0
        };
        require(!is_removed && model.select(books.offered, is_sound) != 0, || {
            format!("OUT: {} shows the history to {}", COMPUTERS[from], COMPUTERS[to])
        })
    }

    /// Whether two computers have all that they need to settle that both are members.
    fn can_settle_alone(&self, one: PeerIndex, other: PeerIndex) -> bool {
        let (model, together) = (&self.model, self.books[one].copy | self.books[other].copy);
        let (truth, about_members) = (model.judge(together, 0), model.by_entitled_signers(together));

        let is_member = |at: PeerIndex| {
            let is_revoked = model.revocations_of(self.world.peers[at].key(), together) != 0;
            self.books[at].copy != 0 && model.role_of(self.user(at), truth) > Role::None && !is_revoked
        };
        let has_reason_to_link = |at: PeerIndex, user_at: PeerIndex| {
            let (copy, heard) = (self.books[at].copy, self.heard_by(at));
            let by_owner = model.select(self.removals_of(user_at), |op| op.by == self.user(DESKTOP));
            let has_all_news = about_members & !heard == 0;

            // Nobody takes ops from a paused curator. Nor from somebody who seems to be out, unless some news speaks for them.
            match model.role_of(self.user(user_at), model.judge(copy, 0)) {
                Role::Owner | Role::Curator => self.sends(self.album, at, user_at),
                Role::None => has_all_news,
                _ => has_all_news || by_owner & heard & !copy == 0,
            }
        };
        let trusts =
            |at, user_at| self.sends(self.album, at, user_at) || self.has_undisputed_grant(at, user_at);

        // The past of an op does not matter if its signer is known to have lost the right.
        let lacked = (self.heard_by(one) | self.heard_by(other)) & !together;
        let may_count = |op: &Entry| {
            let appoints_signer = |it: &Entry| it.role_for(op.by) == Some(Role::Curator);
            model.role_of(op.by, truth) >= Role::Curator || model.select(lacked, appoints_signer) != 0
        };

        let is_history_whole = model.select(lacked, may_count) == 0 && truth.on_hold == 0;
        is_history_whole
            && [(one, other), (other, one)]
                .iter()
                .all(|(at, it)| is_member(*at) && has_reason_to_link(*at, *it))
            && (trusts(one, other) || trusts(other, one))
    }

    pub(crate) fn check_meeting(&mut self) -> Checked {
        let find_waiting = |family: &Family| {
            let meet = |(from, to): &(_, _)| family.meeting.contains(from) && family.meeting.contains(to);
            let mut starved =
                pairs().filter(meet).filter(|(from, to)| !family.sends(family.album, *from, *to));
            starved.find(|(from, to)| family.can_settle_alone(*from, *to))
        };

        // A request that was refused is repeated only after a while.
        if find_waiting(self).is_some() {
            self.wait(2 * ROUND_MS);
        }
        match find_waiting(self) {
            Some((from, to)) => Err(format!("MEET: {} sends nothing to {}", COMPUTERS[from], COMPUTERS[to])),
            None => Ok(()),
        }
    }

    /// Returns whether the owner had to type anything.
    pub(crate) fn check_healing(&mut self) -> Result<bool, String> {
        (LAPTOP..=EVE).for_each(|at| self.play(&Step::Visit(at)));
        self.play(&Step::Meet((LAPTOP..=EVE).collect()));
        self.add_photo(DESKTOP, self.album);
        self.wait(3 * ROUND_MS);
        self.check_all_computers()?;

        // Only an op whose past nobody has, or a removal by the revoked laptop, may still pause anybody.
        let members = self.members();
        let in_copies = members.iter().fold(0, |all, at| all | self.books[*at].copy);
        let lost = self.model.by_entitled_signers(Ops::MAX) & !in_copies;
        let needs_owner = self.starved().is_some();
        if lost == 0 && self.model.judge(in_copies, 0).on_hold == 0 {
            self.check_converged("although all have met")?;
        }

        if !members.contains(&LAPTOP) {
            self.play(&Step::Revoke);
            self.wait(2 * ROUND_MS);
        }
        // An answer can uncover a further pause, such as that of somebody whom the overruled op had kept out of the copy.
        for _ in 0..3 {
            let named = self.users_named_by_status();
            if named.is_empty() {
                break;
            }

            for at in named {
                let role = self.copy(DESKTOP).role_of(&self.user(at));
                self.change(DESKTOP, at, role.max(Role::Contributor));
            }
            self.wait(2 * ROUND_MS);
        }
        self.check_converged("although the owner has typed what status names")?;

        self.check_forgeries()?;
        Ok(needs_owner)
    }

    /// The computers that the owner's desktop would let read if nobody were paused.
    fn members(&self) -> Vec<PeerIndex> {
        let revoked = &self.world.engine(DESKTOP).exclusions().devices;
        let is_member = |at: &PeerIndex| {
            self.copy(DESKTOP).role_of(&self.user(*at)) > Role::None
                && !revoked.contains(&(self.user(*at), self.world.peers[*at].key()))
        };
        (LAPTOP..=EVE).filter(is_member).collect()
    }

    /// The users for whom `status`, on any member's computer, tells the owner to type `add-user`.
    fn users_named_by_status(&self) -> BTreeSet<PeerIndex> {
        let pauses = self.members().into_iter().flat_map(|at| self.world.engine(at).pauses(&self.album));
        let named = pauses.map(|(user, pause)| match pause.cause {
            PauseCause::LateGrant => pause.by,
            _ => user,
        });
        named.filter_map(|user| (BOB..=EVE).find(|at| self.user(*at) == user)).collect()
    }

    fn starved(&self) -> Option<(PeerIndex, PeerIndex)> {
        let members = self.members();
        pairs().find(|(from, to)| {
            members.contains(from) && members.contains(to) && !self.sends(self.album, *from, *to)
        })
    }

    fn check_converged(&self, although: &str) -> Checked {
        if let Some((from, to)) = self.starved() {
            return Err(format!(
                "HEALED: {} sends nothing to {}, {although}",
                COMPUTERS[from], COMPUTERS[to]
            ));
        }

        let members = self.members();
        let has = |at: &PeerIndex, blob: &_| self.world.peers[*at].disk.blobs.contains(blob);
        for at in &members {
            let lacks = |(blob, _): (_, _)| !has(at, &blob) && members.iter().any(|other| has(other, &blob));
            let is_equal = self.copy(*at).digest() == self.copy(DESKTOP).digest();

            require(is_equal && !self.copy(*at).blobs().into_iter().any(lacks), || {
                format!("HEALED: {} has another album than the desktop, {although}", COMPUTERS[*at])
            })?;
        }
        Ok(())
    }

    /// All who lack the right sign removals and appointments, and every op of the album is replayed. That changes nothing.
    fn check_forgeries(&mut self) -> Checked {
        // A detached op about somebody can still give them a right, or take their protection.
        let members = self.members();
        let is_unsettled = |family: &Family, at: PeerIndex| {
            members
                .iter()
                .any(|member| family.world.engine(*member).is_in_doubt(&family.album, &family.user(at)))
        };

        let mut ops = self.signed.clone();
        ops.retain(|op| {
            self.copy(DESKTOP).knows(&op.hash) && members.iter().all(|at| self.copy(*at).knows(&op.hash))
        });
        for (at, user_at) in pairs().filter(|(at, user_at)| *at >= BOB && *user_at >= BOB) {
            let role_of = |at| self.copy(DESKTOP).role_of(&self.user(at));
            let lacks_right = role_of(at) < Role::Curator || role_of(user_at) == Role::Curator;

            if lacks_right && !is_unsettled(self, at) && !is_unsettled(self, user_at) {
                ops.extend(self.sign(at, user_at, Role::None));
            }
        }

        for at in &members {
            self.hand_over(*at, &ops);
        }
        self.world.run(100);
        self.check_converged("after forged and replayed ops")
    }
}
