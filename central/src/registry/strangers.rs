//! Who may have an account at the built-in central. Nobody starts that one on purpose, and after one invitation it listens in every
//! network that its computer joins. So it is only for that computer, and for the people whom its users let in.
//!
//! A guest needs a session to try a code. So while a code is open, another computer gets one as a *stranger*. What it has sent to
//! register is only an *application*, which is kept in memory and reserves no name. That becomes an account once a member has
//! confirmed the code's words, or an album lists the user.

use std::collections::BTreeMap;
use std::net::IpAddr;

use crdt::id::UserId;
use crdt::keys::Certificate;

use super::{Change, GuessId, Registry, Result, SessionId};
use crate::proto::{Code, End, Failure, LookupOk};

/// Most applications that are kept. A device whose application was dropped sends it again when it next connects.
const APPLICATIONS_MAX: usize = 1024;

/// The account that a stranger has asked for, as in [`Change::Account`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    name: String,
    password: Option<Vec<u8>>,
    cert: Certificate,
}

#[derive(Debug, Default)]
pub(super) struct Strangers {
    /// A central that somebody has started on purpose knows no strangers.
    is_built_in: bool,
    pub(super) applications: BTreeMap<UserId, Application>,
}

impl Strangers {
    pub(super) fn note(&mut self, application: Application) {
        if self.applications.len() >= APPLICATIONS_MAX {
            self.applications.pop_first();
        }
        self.applications.insert(application.cert.user(), application);
    }
}

impl Registry {
    pub(crate) fn serve_as_built_in(&mut self) {
        self.strangers.is_built_in = true;
    }

    /// Decides what becomes of a planned account that was asked for from `address`. Any other change passes.
    pub(crate) fn screen_account(&self, planned: Change, address: IpAddr, now_ms: u64) -> Result<Change> {
        let Change::Account { name, password, cert } = planned else { return Ok(planned) };
        let user = cert.user();

        // A device registers with its password on one connection, and then resumes without it on another.
        let earlier = self.strangers.applications.get(&user).filter(|earlier| earlier.name == name);
        let password = password.or_else(|| earlier?.password.clone());

        if !self.strangers.is_built_in || address.is_loopback() || self.albums_of_user.contains_key(&user) {
            return Ok(Change::Account { name, password, cert });
        }
        if !self.has_open_album_code(now_ms) {
            return Err(refusal_of_stranger());
        }
        Ok(Change::Application(Application { name, password, cert }))
    }

    /// Plans the account of a stranger who has proved a code. `None` if the guess was wrong, or was not a stranger's.
    pub(crate) fn plan_proof(&self, guess_id: GuessId) -> Option<Change> {
        let device = self.guess(guess_id).filter(|guess| guess.end == Some(End::Used))?.by.device?;
        self.plan_grant(self.strangers.applications.values().find(|it| it.cert.device == device)?)
    }

    /// Plans the account of a session's stranger whom an album has listed since they applied.
    pub(crate) fn plan_listed(&self, session: SessionId) -> Option<Change> {
        let user = self.session_user(session).ok().filter(|user| self.albums_of_user.contains_key(user))?;
        self.plan_grant(self.strangers.applications.get(&user)?)
    }

    /// `None` if somebody else has got the name meanwhile.
    fn plan_grant(&self, Application { name, password, cert }: &Application) -> Option<Change> {
        self.check_free(name).and_then(|()| self.plan_account(name, cert, password.clone())).ok()
    }

    pub(crate) fn is_stranger(&self, session: SessionId) -> bool {
        self.session_user(session).is_ok_and(|user| !self.names.contains_key(&user))
    }

    /// The name of a user's account, or else the one that they have applied for.
    pub(crate) fn claimed_name(&self, user: &UserId) -> Option<&str> {
        self.name_of(user).or_else(|| Some(&self.strangers.applications.get(user)?.name))
    }

    /// As `lookup`, for a session. The device that answers a stranger's code has to check their name, so it alone finds them.
    pub(crate) fn lookup_for(&self, session: SessionId, name: &str) -> Result<LookupOk> {
        let asking_user = self.session_user(session)?;
        let is_found = |(user, application): &(&UserId, &Application)| {
            application.name == name && (**user == asking_user || self.is_answering(session, user))
        };

        match self.strangers.applications.iter().find(is_found) {
            Some((user, application)) if self.check_free(name).is_ok() => {
                Ok(LookupOk { name: name.to_owned(), root: application.cert.root, user: *user })
            }
            _ => self.lookup(name),
        }
    }
}

pub(crate) fn refusal_of_stranger() -> Failure {
    Failure::new(
        Code::Denied,
        "this is the built-in central server of another computer, which takes only people with an invitation code",
        "ask for a code, and join with it; `calotype central` runs a server at which anybody can register",
    )
}
