//! The requests of [`Client`] about an account at the central server: registering, logging in, passwords, escrow.
//!
//! An account belongs to a user's *root key*. The root signs a [`Certificate`] for the key of each of the user's devices. A
//! connection becomes a device's *session* when the device signs the connection's nonce: with the password ([`Client::login`]),
//! or later without it ([`Client::resume`]).
//!
//! The central never sees a password. It is proved by the protocol OPAQUE ([`crate::password`]), in two requests, and no other
//! request may come between the two. So these methods hold the connection's lock `turn` alone meanwhile. OPAQUE also gives the
//! client an *export key*, which only the password yields. With it a user can leave the root key at the central, encrypted
//! (*escrow*).

use crdt::id::Signature;
use crdt::keys::{Certificate, Domain, KeyPair};
use tokio::sync::RwLockWriteGuard;

use super::connection::Inner;
use super::{Client, ClientError, normal_user_name};
use crate::password::{ExportKey, LoggingIn, PasswordError, Registering};
use crate::proto::{Ask, Bytes, Code, EscrowOk, Failure, SessionOk, StartOk};

impl Client {
    /// Creates the account `name` for the root of `cert` and makes this connection `device`'s session.
    pub async fn register(
        &self,
        name: &str,
        password: &str,
        cert: &Certificate,
        device: &KeyPair,
    ) -> Result<(), ClientError> {
        let name = normal_user_name(name)?;
        let (state, request) = Registering::start(&name, password).map_err(password_failure)?;
        let ask = Ask::RegisterStart { name: name.clone(), request: Bytes(request) };
        let _exclusive_turn = self.0.turn.write().await;
        let start: StartOk = self.0.send_request_in_turn(ask).await?;
        let upload = self.0.compute_with_password(move || state.finish(&start.response.0)).await?;
        let (cert, sig) = (cert.clone(), self.0.sign_session(device));
        let ask = Ask::RegisterFinish { name, upload: Bytes(upload), cert, sig };
        self.0.send_request_in_turn::<SessionOk>(ask).await.map(drop)
    }

    /// Fails as [`Client::register`] would for this name, and creates nothing. It is the first half of a registration, so older
    /// servers answer it too.
    pub async fn check_new_name(&self, name: &str) -> Result<(), ClientError> {
        let name = normal_user_name(name)?;
        let (_, request) = Registering::start(&name, "no password").map_err(password_failure)?;

        let ask = Ask::RegisterStart { name, request: Bytes(request) };
        let _exclusive_turn = self.0.turn.write().await;
        self.0.send_request_in_turn::<StartOk>(ask).await.map(drop)
    }

    /// Proves the account's password and makes this connection `device`'s session. A wrong password or an unknown name
    /// is [`Code::Auth`], too many failed attempts are [`Code::Busy`] with `retry_after_ms`. Failed attempts of others
    /// do not lock out a device that the account knows.
    pub async fn login(
        &self,
        name: &str,
        password: &str,
        cert: &Certificate,
        device: &KeyPair,
    ) -> Result<(), ClientError> {
        let name = &normal_user_name(name)?;
        match self.login_once(name, password, cert, device).await.map(drop) {
            Err(ClientError::Refused(failure)) if failure.code == Code::Busy => {
                // There were too many failed attempts, perhaps by somebody else. The central does not count those in a
                // session of the account, and the device key opens one.
                match self.resume(cert, device).await {
                    Ok(known) if known == *name => {}
                    // The device belongs to another account, whose session must not stay open.
                    Ok(_) => {
                        self.logout().await?;
                        return Err(failure.into());
                    }
                    Err(_) => return Err(failure.into()),
                }
                let result = self.login_once(name, password, cert, device).await.map(drop);
                // A wrong password must not leave a session open.
                if result.is_err() {
                    self.logout().await?;
                }
                result
            }
            result => result,
        }
    }

    /// One attempt to log in, in its two requests.
    async fn login_once(
        &self,
        name: &str,
        password: &str,
        cert: &Certificate,
        device: &KeyPair,
    ) -> Result<ExportKey, ClientError> {
        let StartedLogin { exclusive_turn: _turn, finalization, export_key } =
            self.0.start_login(name, password).await?;
        let ask = Ask::LoginFinish { finalization, cert: cert.clone(), sig: self.0.sign_session(device) };
        self.0.send_request_in_turn::<SessionOk>(ask).await.map(|_| export_key)
    }

    /// Checks the password of the account `name`, from a machine that has no device of the account. A right password
    /// opens no session. Wrong ones are refused and limited as in [`Client::login`].
    pub async fn check_password(&self, name: &str, password: &str) -> Result<(), ClientError> {
        let StartedLogin { exclusive_turn: _turn, finalization, .. } =
            self.0.start_login(&normal_user_name(name)?, password).await?;
        // A wrong password has failed by now: only the right one opens the central's response. The request needs a
        // device too, so this shows one that nobody knows. What the central refuses with `Code::Auth` is that device.
        let root = KeyPair::from_seed(&rand::random());
        let device = KeyPair::from_seed(&rand::random());
        let cert = Certificate::issue(&root, &device.public());
        let ask = Ask::LoginFinish { finalization, cert, sig: self.0.sign_session(&device) };
        match self.0.send_request_in_turn::<SessionOk>(ask).await {
            Err(ClientError::Refused(failure)) if failure.code == Code::Auth => Ok(()),
            Err(error) => Err(error),
            Ok(_) => Err(self.0.protocol_error("it let a device in that nobody knows".to_owned())),
        }
    }

    /// Makes this connection `device`'s session by its key alone, and returns the account's name. If the central does
    /// not know the root, that is [`Code::Auth`].
    pub async fn resume(&self, cert: &Certificate, device: &KeyPair) -> Result<String, ClientError> {
        let ask = Ask::Resume { cert: cert.clone(), sig: self.0.sign_session(device), name: None };
        Ok(self.0.send_request::<SessionOk>(ask).await?.name)
    }

    /// Like [`Client::resume`]. But if the central has lost its database, the account is made again under `name`. It
    /// has no password until [`Client::register`] is called on this connection.
    pub async fn resume_or_reclaim(
        &self,
        name: &str,
        cert: &Certificate,
        device: &KeyPair,
    ) -> Result<String, ClientError> {
        let name = Some(normal_user_name(name)?);
        let ask = Ask::Resume { cert: cert.clone(), sig: self.0.sign_session(device), name };
        Ok(self.0.send_request::<SessionOk>(ask).await?.name)
    }

    /// Ends the session; the connection stays for another.
    pub async fn logout(&self) -> Result<(), ClientError> {
        self.0.send_request_without_result(Ask::Logout).await
    }

    /// Sets the password of the account `name`, by its root key. The central then deletes the key in escrow, which
    /// was encrypted under the old password. Needs no session.
    pub async fn set_password(&self, name: &str, password: &str, root: &KeyPair) -> Result<(), ClientError> {
        let name = normal_user_name(name)?;
        let (state, request) = Registering::start(&name, password).map_err(password_failure)?;
        let ask = Ask::PasswordStart {
            name,
            request: Bytes(request),
            cert: Certificate::issue(root, &root.public()),
            sig: self.0.sign_session(root),
        };
        let _exclusive_turn = self.0.turn.write().await;
        let start: StartOk = self.0.send_request_in_turn(ask).await?;
        let upload = self.0.compute_with_password(move || state.finish(&start.response.0)).await?;
        self.0
            .send_request_in_turn::<serde_json::Value>(Ask::PasswordFinish { upload: Bytes(upload) })
            .await
            .map(drop)
    }

    /// Logs in, and returns the export key. Only those who know the password can have this key. Unlike
    /// [`Client::login`], this is refused after too many failed attempts, unless this connection has a session of the
    /// account.
    pub async fn export_key(
        &self,
        name: &str,
        password: &str,
        cert: &Certificate,
        device: &KeyPair,
    ) -> Result<ExportKey, ClientError> {
        self.login_once(&normal_user_name(name)?, password, cert, device).await
    }

    /// Makes the central keep the encrypted root key in escrow, or forget it (`None`). Needs a session.
    pub async fn escrow_put(&self, sealed: Option<Vec<u8>>) -> Result<(), ClientError> {
        self.0.send_request_without_result(Ask::EscrowPut { sealed: sealed.map(Bytes) }).await
    }

    /// Gets the encrypted root key of the account `name` and the export key of the password. This is for a machine that
    /// has nothing but the password, and needs no session. [`Code::NotFound`] means that the password is right, but no
    /// key is in escrow.
    pub async fn escrow_open(&self, name: &str, password: &str) -> Result<(Vec<u8>, ExportKey), ClientError> {
        let StartedLogin { exclusive_turn: _turn, finalization, export_key } =
            self.0.start_login(&normal_user_name(name)?, password).await?;
        let ok: EscrowOk = self.0.send_request_in_turn(Ask::EscrowOpen { finalization }).await?;
        Ok((ok.sealed.0, export_key))
    }
}

impl Inner {
    /// First half of a login. A wrong password fails here already, as the client cannot open the central's response with it.
    async fn start_login(&self, name: &str, password: &str) -> Result<StartedLogin<'_>, ClientError> {
        let (state, request) = LoggingIn::start(name, password, self.nonce).map_err(password_failure)?;
        let ask = Ask::LoginStart { name: name.to_owned(), request: Bytes(request) };
        let exclusive_turn = self.turn.write().await;
        let start: StartOk = self.send_request_in_turn(ask).await?;
        let (finalization, export_key) =
            self.compute_with_password(move || state.finish(&start.response.0)).await?;
        Ok(StartedLogin { exclusive_turn, finalization: Bytes(finalization), export_key })
    }

    /// Proves a key on this connection: signs the connection's nonce, followed by the public key.
    fn sign_session(&self, device: &KeyPair) -> Signature {
        device.sign(Domain::Session, &[self.nonce.0, device.public().0].concat())
    }

    /// Runs a step of OPAQUE that hashes the password, which is slow on purpose, on a thread that may block.
    async fn compute_with_password<T, F>(&self, work: F) -> Result<T, ClientError>
    where
        T: Send + 'static,
        F: FnOnce() -> Result<T, PasswordError> + Send + 'static,
    {
        match tokio::task::spawn_blocking(work).await {
            Ok(result) => result.map_err(password_failure),
            Err(_) => Err(self.protocol_error("the password step was interrupted".to_owned())),
        }
    }
}

/// A login whose first half is done.
struct StartedLogin<'a> {
    /// Keeps other requests from getting between the two halves. It is `Inner::turn`.
    exclusive_turn: RwLockWriteGuard<'a, ()>,
    /// The message that proves the password to the central.
    finalization: Bytes,
    export_key: ExportKey,
}

fn password_failure(error: PasswordError) -> ClientError {
    let (code, hint) = match error {
        PasswordError::Wrong => (Code::Auth, "check both; names are case-sensitive"),
        PasswordError::Length => (Code::Usage, "choose another password"),
        PasswordError::Malformed => (Code::Internal, "the central may be of another version"),
    };
    Failure::new(code, error.to_string(), hint).into()
}
