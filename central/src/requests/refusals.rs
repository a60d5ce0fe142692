//! Says which refused requests are logged for the operator (`crate::account_log`), and under which name.

use super::RequestHandler;
use super::account::HalfDoneRequest;
use crate::account_log::Attempt;
use crate::proto::{Ask, Code, Failure};

/// A request whose refusal is logged.
pub(super) enum LoggedRequest {
    Named(Attempt),
    /// People sometimes type their password where the name belongs. So the name of a login is logged only if an account has it.
    LoginWithoutAccount,
    Relay,
}

impl RequestHandler {
    /// What to log if this request is refused. `None` for requests that are refused in ordinary use, such as a `lookup`.
    pub(super) fn as_logged_request(&self, ask: &Ask) -> Option<LoggedRequest> {
        let named = |action: &'static str, name: Option<&str>| {
            LoggedRequest::Named(Attempt::new(action, name, self.address))
        };

        match ask {
            Ask::RegisterStart { name, .. } | Ask::RegisterFinish { name, .. } => {
                Some(named("registration", Some(name)))
            }
            Ask::LoginStart { name, .. } => Some(self.login_request(name)),
            Ask::LoginFinish { .. } | Ask::EscrowOpen { .. } => self.started_login(),
            Ask::Resume { cert, name, .. } => {
                let state = self.hub.core.lock();
                Some(named("session", state.registry.name_of(&cert.user()).or(name.as_deref())))
            }
            Ask::PasswordStart { name, .. } => Some(named("new password", Some(name))),
            Ask::Relay { .. } => Some(LoggedRequest::Relay),
            _ => None,
        }
    }

    fn login_request(&self, name: &str) -> LoggedRequest {
        let has_account = self.hub.core.lock().registry.lookup(name).is_ok();
        if has_account {
            LoggedRequest::Named(Attempt::new("login", Some(name), self.address))
        } else {
            LoggedRequest::LoginWithoutAccount
        }
    }

    fn started_login(&self) -> Option<LoggedRequest> {
        match &self.half_done {
            Some(HalfDoneRequest::Login { challenge, .. }) => Some(self.login_request(challenge.name())),
            _ => None,
        }
    }

    pub(super) fn log_refusal(&self, request: LoggedRequest, failure: &Failure) {
        // It is normal that the other device is offline. Only a full relay concerns the operator.
        if matches!(request, LoggedRequest::Relay) && failure.code != Code::Busy {
            return;
        }
        self.write_refusal(request, &failure.message);
    }

    /// Logs the login that was begun on this connection, if any, because it will not be finished. That is all that a central sees
    /// of a wrong password: the client learns it from the first answer, and sends nothing more.
    pub(super) fn log_unfinished_login(&self) {
        if let Some(request) = self.started_login() {
            self.write_refusal(request, "the password was wrong, or the client gave up");
        }
    }

    fn write_refusal(&self, request: LoggedRequest, reason: &str) {
        let (attempt, reason) = match request {
            LoggedRequest::Named(attempt) => (attempt, reason),
            LoggedRequest::LoginWithoutAccount => {
                (Attempt::new("login", None, self.address), "there is no such account")
            }
            LoggedRequest::Relay => (Attempt::new("relay", None, self.address), reason),
        };
        self.hub.core.account_log.refused(&attempt, reason, self.hub.core.now_ms());
    }
}

impl Drop for RequestHandler {
    fn drop(&mut self) {
        self.log_unfinished_login();
    }
}
