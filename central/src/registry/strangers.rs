//! Who may have an account at the built-in central server. Nobody starts that one on purpose, and after one invitation it listens in
//! every network that its computer joins. So it is only for that computer, and for the people whom its users let in.
//!
//! A guest needs an account to try a code. So while a code is open, another computer can make one, but its user is a *stranger* until
//! a member has confirmed that they knew the code's words. Nobody finds a stranger by name, so nobody gives them an album in the
//! belief that they are a friend. Nor can they open a code, with which they would confirm each other.

use std::collections::BTreeSet;
use std::net::IpAddr;

use crdt::id::UserId;

use super::{Change, GuessId, Registry, Result, SessionId};
use crate::proto::{Code, End, Failure, LookupOk};

#[derive(Debug)]
pub(super) struct Strangers {
    /// A central that somebody has started on purpose knows no strangers.
    is_built_in: bool,
    /// The users whose account came from another computer, and who have proved no code.
    pub(super) unproven: BTreeSet<UserId>,
}

impl Strangers {
    pub(super) fn new(unproven: Vec<UserId>) -> Self {
        Strangers { is_built_in: false, unproven: unproven.into_iter().collect() }
    }
}

impl Registry {
    pub(crate) fn serve_as_built_in(&mut self) {
        self.strangers.is_built_in = true;
    }

    /// Checks whether a user may make an account from `address`. Returns what has to be stored before that account.
    pub(crate) fn plan_newcomer(&self, user: UserId, address: IpAddr, now_ms: u64) -> Result<Option<Change>> {
        let is_known = self.names.contains_key(&user) || self.is_vouched_for(&user);
        if !self.strangers.is_built_in || address.is_loopback() || is_known {
            return Ok(None);
        }

        if !self.has_open_album_code(now_ms) {
            return Err(Failure::new(
                Code::Denied,
                "this is the built-in central server of another computer, which takes only people with an invitation code",
                "ask for a code, and join with it; `calotype central` runs a server at which anybody can register",
            ));
        }
        Ok(Some(Change::Stranger { user, is_stranger: true }))
    }

    /// Plans to note that a stranger has proved a code. `None` if the guess was wrong, or was not a stranger's.
    pub(crate) fn plan_proof(&self, guess_id: GuessId) -> Option<Change> {
        let device = self.guess(guess_id).filter(|guess| guess.end == Some(End::Used))?.by.device?;
        let has_device = |user: &&UserId| {
            self.account_of(user).is_some_and(|account| account.devices.contains_key(&device))
        };

        let user = *self.strangers.unproven.iter().find(has_device)?;
        Some(Change::Stranger { user, is_stranger: false })
    }

    /// As `lookup`, for a session. The device that answers a stranger's code has to check their name, so it alone finds them.
    pub(crate) fn lookup_for(&self, session: SessionId, name: &str) -> Result<LookupOk> {
        let asking_user = self.session_user(session)?;
        let found = self.lookup(name)?;

        if self.is_stranger(&found.user)
            && found.user != asking_user
            && !self.is_answering(session, &found.user)
        {
            let hint = "people on other computers get in with an invitation code";
            return Err(Failure::new(Code::NotFound, format!("there is no account {name}"), hint));
        }
        Ok(found)
    }

    pub(super) fn refuse_stranger(&self, user: &UserId) -> Result<()> {
        if !self.is_stranger(user) {
            return Ok(());
        }
        let message = "you have not joined an album at this central server, which is the built-in one of another computer";
        Err(Failure::new(Code::Denied, message, "ask for a new code, and join with it"))
    }

    fn is_stranger(&self, user: &UserId) -> bool {
        self.strangers.is_built_in && self.strangers.unproven.contains(user) && !self.is_vouched_for(user)
    }

    /// Whether an album lists this user, who may have joined it without this central. A stranger's own albums do not count.
    fn is_vouched_for(&self, user: &UserId) -> bool {
        let mut albums =
            self.albums_of_user.get(user).into_iter().flatten().filter_map(|id| self.albums.get(id));
        albums.any(|album| !self.strangers.unproven.contains(&album.owner()))
    }
}
