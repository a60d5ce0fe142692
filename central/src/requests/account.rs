//! Answers the requests about an account at the central server: registering, logging in, setting a password. `requests.rs`
//! calls one `on_…` method for each.
//!
//! An account belongs to a user's *root key*, which signs a [`Certificate`] for each of the user's devices. A device proves its
//! key by signing the connection's nonce. Then the connection becomes its *session*. A device can get there in three ways: it
//! registers a new account, it logs in with the password, or it *resumes* by its certificate alone.
//!
//! The central never sees a password. The protocol OPAQUE ([`crate::password`]) takes two requests, `…-start` and `…-finish`, and
//! [`HalfDoneRequest`] is what the connection remembers in between.
//!
//! `make_change` runs a `plan_…` method of the registry on the thread that writes the database, so these closures own their data.

use crdt::id::Signature;
use crdt::keys::{Certificate, Domain, verify};

use super::{AnswerResult, RequestHandler, ok, ok_without_content};
use crate::password::{self, Challenge, PasswordError};
use crate::proto::{Bytes, Code, EscrowOk, Failure, NO_HINT, SessionOk, StartOk};
use crate::registry::{Change, Registry};

/// A request of two parts whose first part is done.
pub(super) enum HalfDoneRequest {
    Register {
        name: String,
    },
    /// `is_counted` says whether the attempt was counted as failed. That must be taken back if the password is right.
    Login {
        challenge: Box<Challenge>,
        is_counted: bool,
    },
    Password {
        name: String,
        root: Certificate,
    },
}

impl RequestHandler {
    pub(super) fn on_register_start(&mut self, name: String, request: &Bytes) -> AnswerResult {
        check_name(&name)?;
        self.check_allowed(&name)?;
        self.hub.core.lock().registry.check_name(&name, Some(self.id))?;
        let response = self.hub.setup.register(&name, &request.0).map_err(malformed)?;
        self.half_done = Some(HalfDoneRequest::Register { name });
        ok(&StartOk { response: Bytes(response) })
    }

    pub(super) async fn on_register_finish(
        &mut self,
        half_done: Option<HalfDoneRequest>,
        name: String,
        upload: &Bytes,
        cert: Certificate,
        sig: &Signature,
    ) -> AnswerResult {
        if !matches!(half_done, Some(HalfDoneRequest::Register { name: started_name }) if started_name == name)
        {
            return Err(out_of_turn("register-start"));
        }
        let record = password::record(&upload.0).map_err(malformed)?;
        self.check_device(&cert, sig)?;
        self.check_allowed(&name)?;
        self.count_registration()?;

        // An account that was reclaimed gets its password by registering again.
        let (id, planned_name, planned_cert) = (self.id, name.clone(), cert.clone());
        let plan =
            move |registry: &Registry| registry.plan_register(&planned_name, &planned_cert, record, Some(id));
        let has_account = self.has_account(&cert);
        self.make_account(plan).await?;

        if self.has_account(&cert) {
            self.log_change(if has_account { "new password" } else { "new account" }, &name);
        }
        self.begin_session(name, cert)
    }

    fn check_allowed(&self, name: &str) -> Result<(), Failure> {
        self.hub.core.lock().check_allowed(name)
    }

    fn has_account(&self, cert: &Certificate) -> bool {
        self.hub.core.lock().registry.name_of(&cert.user()).is_some()
    }

    /// As `make_change`. At the built-in central, a stranger's account is refused, or becomes an application.
    async fn make_account(
        &self,
        plan: impl FnOnce(&Registry) -> Result<Change, Failure> + Send + 'static,
    ) -> AnswerResult {
        let (address, now) = (self.address, self.hub.core.now_ms());
        self.make_change(move |registry| registry.screen_account(plan(registry)?, address, now).map(Some))
            .await
    }

    fn log_change(&self, what: &str, name: &str) {
        self.hub.core.account_log.changed(what, name, self.address, self.hub.core.now_ms());
    }

    fn count_registration(&self) -> Result<(), Failure> {
        let now = self.hub.core.now_ms();
        let mut state = self.hub.core.lock();
        state.registry.check_room()?;
        state.registry.count_registration(self.address, now)
    }

    /// The attempt is counted as failed right away: a client with a wrong password learns that from the response, and need not
    /// send the second half.
    pub(super) fn on_login_start(&mut self, name: String, request: &Bytes) -> AnswerResult {
        check_name(&name)?;
        self.check_allowed(&name)?;
        let (record, is_counted) = {
            let now = self.hub.core.now_ms();
            let mut state = self.hub.core.lock();
            let record = state.registry.password(&name)?.map(<[u8]>::to_vec);
            (record, state.registry.attempt(&name, self.address, self.id, now)?)
        };
        let (challenge, response) =
            self.hub.setup.challenge(&name, self.nonce, record.as_deref(), &request.0).map_err(malformed)?;
        self.half_done = Some(HalfDoneRequest::Login { challenge: Box::new(challenge), is_counted });
        ok(&StartOk { response: Bytes(response) })
    }

    pub(super) async fn on_login_finish(
        &mut self,
        half_done: Option<HalfDoneRequest>,
        finalization: &Bytes,
        cert: Certificate,
        sig: &Signature,
    ) -> AnswerResult {
        let name = self.finish_password_proof(half_done, finalization)?;
        self.check_device(&cert, sig)?;
        self.admit_device(name, cert).await
    }

    /// Finishes the proof of a password, and returns the account's name. If the password was right, the attempt does
    /// not count.
    fn finish_password_proof(
        &self,
        half_done: Option<HalfDoneRequest>,
        finalization: &Bytes,
    ) -> Result<String, Failure> {
        let Some(HalfDoneRequest::Login { challenge, is_counted }) = half_done else {
            return Err(out_of_turn("login-start"));
        };

        let name = challenge.name().to_owned();
        self.check_allowed(&name)?;
        challenge.finish(&finalization.0).map_err(|error| match error {
            PasswordError::Wrong => {
                Failure::new(Code::Auth, error.to_string(), "check both; names are case-sensitive")
            }
            other => malformed(other),
        })?;
        if is_counted {
            let now = self.hub.core.now_ms();
            self.hub.core.lock().registry.attempt_succeeded(&name, self.address, now);
        }
        Ok(name)
    }

    pub(super) async fn on_resume(
        &mut self,
        cert: Certificate,
        sig: &Signature,
        name: Option<String>,
    ) -> AnswerResult {
        self.check_device(&cert, sig)?;
        let stored_name = self.hub.core.lock().registry.name_of(&cert.user()).map(str::to_owned);
        match (stored_name, name) {
            (Some(stored_name), _) => self.admit_device(stored_name, cert).await,
            (None, Some(name)) => self.reclaim_account(name, cert).await,
            (None, None) => Err(Failure::new(
                Code::Auth,
                "this central knows no account of this device's root key",
                "register at this central, or use the one where the account is",
            )),
        }
    }

    /// Makes the account of a user anew, because the central has lost its database.
    async fn reclaim_account(&mut self, name: String, cert: Certificate) -> AnswerResult {
        check_name(&name)?;
        self.check_allowed(&name)?;
        self.count_registration()?;
        let (planned_name, planned_cert) = (name.clone(), cert.clone());
        self.make_account(move |registry| registry.plan_reclaim(&planned_name, &planned_cert)).await?;
        if self.has_account(&cert) {
            self.log_change("new account, reclaimed by its device", &name);
        }
        self.begin_session(name, cert)
    }

    /// Opens a session for a device that has proved itself. Stores the device first if it is new.
    async fn admit_device(&mut self, name: String, cert: Certificate) -> AnswerResult {
        self.check_allowed(&name)?;
        let is_new_device = self.hub.core.lock().registry.plan_device(&name, &cert)?.is_some();
        // Planned here only to spare a known device the wait for the writer thread, which plans again.
        if is_new_device {
            let (planned_name, planned_cert) = (name.clone(), cert.clone());
            self.make_change(move |registry| registry.plan_device(&planned_name, &planned_cert)).await?;
            self.log_change("new device", &name);
        }
        self.begin_session(name, cert)
    }

    fn begin_session(&mut self, name: String, cert: Certificate) -> AnswerResult {
        let now = self.hub.core.now_ms();
        self.hub.core.lock().begin_session(self.id, cert, now)?;
        ok(&SessionOk { name })
    }

    pub(super) fn on_logout(&self) -> AnswerResult {
        self.hub.core.lock().mark_as_guest(self.id);
        ok_without_content()
    }

    /// First half of setting a password. The root must prove itself before it gets the response. Otherwise somebody who
    /// has one response to a login could ask for more responses here, and by them try passwords offline.
    pub(super) fn on_password_start(
        &mut self,
        name: String,
        request: &Bytes,
        cert: Certificate,
        sig: &Signature,
    ) -> AnswerResult {
        check_name(&name)?;
        self.check_device(&cert, sig)?;
        self.check_allowed(&name)?;
        self.hub.core.lock().registry.check_root(&name, &cert)?;
        let response = self.hub.setup.register(&name, &request.0).map_err(malformed)?;
        self.half_done = Some(HalfDoneRequest::Password { name, root: cert });
        ok(&StartOk { response: Bytes(response) })
    }

    pub(super) async fn on_password_finish(
        &mut self,
        half_done: Option<HalfDoneRequest>,
        upload: &Bytes,
    ) -> AnswerResult {
        let Some(HalfDoneRequest::Password { name, root }) = half_done else {
            return Err(out_of_turn("password-start"));
        };
        let record = password::record(&upload.0).map_err(malformed)?;
        self.check_allowed(&name)?;

        let planned_name = name.clone();
        self.make_change(move |registry| registry.plan_password(&planned_name, &root, record).map(Some))
            .await?;
        self.log_change("new password", &name);
        ok_without_content()
    }

    /// Keeps the user's encrypted root key (*escrow*), or deletes it.
    pub(super) async fn on_escrow_put(&self, sealed: Option<Bytes>) -> AnswerResult {
        let (id, sealed) = (self.id, sealed.map(|sealed| sealed.0));
        self.make_change(move |registry| registry.plan_escrow(id, sealed)).await
    }

    /// Another second half of a login, for a machine that has only the password: it gets the encrypted root key, and no session.
    pub(super) fn on_escrow_open(
        &self,
        half_done: Option<HalfDoneRequest>,
        finalization: &Bytes,
    ) -> AnswerResult {
        let name = self.finish_password_proof(half_done, finalization)?;
        let sealed = Bytes(self.hub.core.lock().registry.escrow(&name)?);
        ok(&EscrowOk { sealed })
    }

    /// Checks that the certificate is signed by its root, and that the other end has the device's key.
    fn check_device(&self, cert: &Certificate, sig: &Signature) -> Result<(), Failure> {
        if !cert.is_valid() {
            return Err(Failure::new(Code::Auth, "the certificate is not signed by its root", NO_HINT));
        }
        let bytes = [self.nonce.0, cert.device.0].concat();
        if !verify(&cert.device, Domain::Session, &bytes, sig) {
            return Err(Failure::new(
                Code::Auth,
                "the device key did not sign this connection's nonce",
                NO_HINT,
            ));
        }
        Ok(())
    }
}

/// Checks that a name is valid and in normal form. Names are compared byte by byte, so each must have one spelling
/// only.
fn check_name(name: &str) -> Result<(), Failure> {
    let failure = |message| Err(Failure::new(Code::Usage, message, "choose another name"));
    match crdt::name::user_name(name) {
        Ok(normal) if normal == name => Ok(()),
        Ok(_) => failure("the name is not in normal form (NFC)".to_owned()),
        Err(error) => failure(error.to_string()),
    }
}

fn malformed(error: PasswordError) -> Failure {
    Failure::usage(error.to_string())
}

/// The refusal of a second part that did not come right after its first part.
fn out_of_turn(first_part: &str) -> Failure {
    Failure::usage(format!("this comes right after {first_part}"))
}
