//! Passwords by OPAQUE (RFC 9807). The central never learns the password, and only somebody with the central's database
//! can try to guess it offline. The suite is ristretto255, 3DH with SHA-512, Argon2id.
//!
//! Registering and logging in take two requests each. The client's half is [`Registering`] and [`LoggingIn`],
//! the central's is [`Setup`] and [`Challenge`].
//!
//! All values here are part of the format: if one changes, no registered password fits any more.

use opaque_ke::argon2::{Algorithm, Argon2, Params, Version};
use opaque_ke::ciphersuite::CipherSuite;
use opaque_ke::errors::{InternalError, ProtocolError};
use opaque_ke::generic_array::{ArrayLength, GenericArray};
use opaque_ke::rand::rngs::OsRng;
use opaque_ke::{
    ClientLogin, ClientLoginFinishParameters, ClientRegistration, ClientRegistrationFinishParameters,
    CredentialFinalization, CredentialRequest, CredentialResponse, Identifiers, RegistrationRequest,
    RegistrationResponse, RegistrationUpload, ServerLogin, ServerLoginParameters, ServerRegistration,
    ServerSetup,
};
use zeroize::Zeroizing;

use crate::limits::PASSWORD_BYTES_MAX;
use crate::proto::Nonce;

/// Memory for Argon2id, in KiB. Only the client needs it, once for each login.
pub const ARGON2_KIB: u32 = 64 * 1024;
/// Passes of Argon2id.
pub const ARGON2_PASSES: u32 = 2;
/// Lanes of Argon2id.
pub const ARGON2_LANES: u32 = 1;

/// The server's identity in OPAQUE.
const SERVER: &[u8] = b"calotype 1 central";
/// The context of a login in OPAQUE; the connection's nonce follows it.
const CONTEXT: &[u8] = b"calotype 1 central password\n";

/// Why a step of OPAQUE failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PasswordError {
    /// The password is empty or longer than [`PASSWORD_BYTES_MAX`].
    #[error("a password has 1 to {PASSWORD_BYTES_MAX} bytes")]
    Length,
    /// The password is wrong, or there is no such account. The two cannot be told apart.
    #[error("wrong name or password")]
    Wrong,
    /// The bytes are not a message of this step.
    #[error("not an OPAQUE message of this step")]
    Malformed,
}

impl<T> From<ProtocolError<T>> for PasswordError {
    fn from(_: ProtocolError<T>) -> Self {
        Self::Malformed
    }
}

struct Suite;

impl CipherSuite for Suite {
    type OprfCs = opaque_ke::Ristretto255;
    type KeyExchange = opaque_ke::TripleDh<opaque_ke::Ristretto255, sha2::Sha512>;
    type Ksf = Argon2Stretching;
}

/// The password of the accounts that tests make. Since it stands here, no cost of hashing could protect it.
const PASSWORD_OF_TESTS: &str = "a password of tests";

/// The memory for Argon2id in KiB.
///
/// Tests make hundreds of accounts, so in a debug build `CALOTYPE_TEST_CHEAP_PASSWORDS` asks for the least. `cargo run` is a debug
/// build too, and people make real accounts with it. So the variable has no effect on any password but that of the tests.
pub fn argon2_kib(usual: u32, password: &str) -> u32 {
    let is_asked_for =
        cfg!(debug_assertions) && platform::surroundings::variable("CALOTYPE_TEST_CHEAP_PASSWORDS").is_some();

    if is_asked_for && password == PASSWORD_OF_TESTS { Params::MIN_M_COST } else { usual }
}

/// Makes each guess at a password costly, by Argon2id with our parameters. Those of `argon2::Argon2::default()` may
/// change with that crate.
struct Argon2Stretching {
    memory_kib: u32,
}

impl Argon2Stretching {
    fn for_password(password: &str) -> Self {
        Self { memory_kib: argon2_kib(ARGON2_KIB, password) }
    }
}

impl Default for Argon2Stretching {
    fn default() -> Self {
        Self { memory_kib: ARGON2_KIB }
    }
}

impl opaque_ke::ksf::Ksf for Argon2Stretching {
    fn hash<L: ArrayLength<u8>>(
        &self,
        input: GenericArray<u8, L>,
    ) -> Result<GenericArray<u8, L>, InternalError> {
        let params = Params::new(self.memory_kib, ARGON2_PASSES, ARGON2_LANES, Some(L::USIZE))
            .map_err(|_| InternalError::KsfError)?;
        let mut output = GenericArray::default();
        // The input is already keyed by the account's OPRF key, so RFC 9807 allows a constant salt.
        Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
            .hash_password_into(&input, &[0; 16], &mut output)
            .map_err(|_| InternalError::KsfError)?;
        Ok(output)
    }
}

fn identifiers(name: &str) -> Identifiers<'_> {
    Identifiers { client: Some(name.as_bytes()), server: Some(SERVER) }
}

/// Binds a login to its connection, so that its messages are worthless on another connection.
fn context(nonce: &Nonce) -> Vec<u8> {
    [CONTEXT, &nonce.0].concat()
}

/// The export key of OPAQUE: 64 bytes that only those who know the password can compute.
pub type ExportKey = Zeroizing<Vec<u8>>;

/// A client in the middle of registering.
pub struct Registering {
    name: String,
    password: Zeroizing<String>,
    state: ClientRegistration<Suite>,
}

impl Registering {
    /// Returns the client's state, and the `request` for `register-start`.
    pub fn start(name: &str, password: &str) -> Result<(Self, Vec<u8>), PasswordError> {
        let password = check_length(password)?;
        let start = ClientRegistration::<Suite>::start(&mut OsRng, password.as_bytes())?;
        Ok((Self { name: name.to_owned(), password, state: start.state }, start.message.serialize().to_vec()))
    }

    /// Returns the `upload` for `register-finish`. This runs Argon2, so do not call it on an async thread.
    pub fn finish(self, response: &[u8]) -> Result<Vec<u8>, PasswordError> {
        let response = RegistrationResponse::deserialize(response)?;
        let stretching = Argon2Stretching::for_password(&self.password);
        let params = ClientRegistrationFinishParameters::new(identifiers(&self.name), Some(&stretching));
        let finish = self.state.finish(&mut OsRng, self.password.as_bytes(), response, params)?;
        Ok(finish.message.serialize().to_vec())
    }
}

/// A client in the middle of logging in.
pub struct LoggingIn {
    name: String,
    nonce: Nonce,
    password: Zeroizing<String>,
    state: ClientLogin<Suite>,
}

impl LoggingIn {
    /// Returns the client's state, and the `request` for `login-start`.
    pub fn start(name: &str, password: &str, nonce: Nonce) -> Result<(Self, Vec<u8>), PasswordError> {
        let password = check_length(password)?;
        let start = ClientLogin::<Suite>::start(&mut OsRng, password.as_bytes())?;
        let request = start.message.serialize().to_vec();
        Ok((Self { name: name.to_owned(), nonce, password, state: start.state }, request))
    }

    /// Returns the `finalization` for `login-finish`, and the export key. If the password is wrong, the client learns
    /// that here, before the central does. The export key is the same at each login with this password, and the central
    /// never has it. This runs Argon2, so do not call it on an async thread.
    pub fn finish(self, response: &[u8]) -> Result<(Vec<u8>, ExportKey), PasswordError> {
        let response = CredentialResponse::deserialize(response)?;
        let context = context(&self.nonce);
        let stretching = Argon2Stretching::for_password(&self.password);
        let params =
            ClientLoginFinishParameters::new(Some(&context), identifiers(&self.name), Some(&stretching));
        let finish = self.state.finish(&mut OsRng, self.password.as_bytes(), response, params);
        let finish = finish.map_err(|_| PasswordError::Wrong)?;
        Ok((finish.message.serialize().to_vec(), Zeroizing::new(finish.export_key.to_vec())))
    }
}

fn check_length(password: &str) -> Result<Zeroizing<String>, PasswordError> {
    match password.len() {
        1..=PASSWORD_BYTES_MAX => Ok(Zeroizing::new(password.to_owned())),
        _ => Err(PasswordError::Length),
    }
}

/// The central's secret for the passwords of all accounts. If it is lost, no password works any more, but sessions by
/// device key do.
pub struct Setup(ServerSetup<Suite>);

/// The central's half of a login under way.
pub struct Challenge {
    name: String,
    nonce: Nonce,
    state: ServerLogin<Suite>,
}

impl Setup {
    /// A new random secret.
    pub fn generate() -> Self {
        Self(ServerSetup::new(&mut OsRng))
    }

    /// The bytes to store.
    pub fn to_bytes(&self) -> Zeroizing<Vec<u8>> {
        Zeroizing::new(self.0.serialize().to_vec())
    }

    /// Reads the stored bytes.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, PasswordError> {
        Ok(Self(ServerSetup::deserialize(bytes)?))
    }

    /// The `response` to `register-start`.
    pub fn register(&self, name: &str, request: &[u8]) -> Result<Vec<u8>, PasswordError> {
        let request = RegistrationRequest::deserialize(request)?;
        let start = ServerRegistration::<Suite>::start(&self.0, request, name.as_bytes())?;
        Ok(start.message.serialize().to_vec())
    }

    /// The `response` to `login-start`. `record` is `None` if there is no such account. The response is then made up,
    /// in the same time, and no finalization fits it.
    pub fn challenge(
        &self,
        name: &str,
        nonce: Nonce,
        record: Option<&[u8]>,
        request: &[u8],
    ) -> Result<(Challenge, Vec<u8>), PasswordError> {
        let request = CredentialRequest::deserialize(request)?;
        let record = record.map(ServerRegistration::<Suite>::deserialize).transpose()?;
        let context = context(&nonce);
        let params = ServerLoginParameters { context: Some(&context), identifiers: identifiers(name) };
        let start = ServerLogin::start(&mut OsRng, &self.0, record, request, name.as_bytes(), params)?;
        let challenge = Challenge { name: name.to_owned(), nonce, state: start.state };
        Ok((challenge, start.message.serialize().to_vec()))
    }
}

/// Makes the password record of an account from the `upload` of `register-finish`.
pub fn record(upload: &[u8]) -> Result<Vec<u8>, PasswordError> {
    let upload = RegistrationUpload::<Suite>::deserialize(upload)?;
    Ok(ServerRegistration::finish(upload).serialize().to_vec())
}

impl Challenge {
    /// The name that `login-start` gave.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the password was right.
    pub fn finish(self, finalization: &[u8]) -> Result<(), PasswordError> {
        let finalization = CredentialFinalization::deserialize(finalization)?;
        let context = context(&self.nonce);
        let params = ServerLoginParameters { context: Some(&context), identifiers: identifiers(&self.name) };
        self.state.finish(finalization, params).map(drop).map_err(|_| PasswordError::Wrong)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NONCE: Nonce = Nonce([9; 32]);

    fn registered(setup: &Setup, name: &str, password: &str) -> Vec<u8> {
        let (client, request) = Registering::start(name, password).unwrap();
        let response = setup.register(name, &request).unwrap();
        record(&client.finish(&response).unwrap()).unwrap()
    }

    fn login(
        setup: &Setup,
        record: Option<&[u8]>,
        (name, password): (&str, &str),
        nonces: (Nonce, Nonce),
    ) -> Result<(), PasswordError> {
        let (client, request) = LoggingIn::start(name, password, nonces.0).unwrap();
        let (challenge, response) = setup.challenge(name, nonces.1, record, &request).unwrap();
        challenge.finish(&client.finish(&response)?.0)
    }

    #[test]
    fn only_the_right_password_logs_in() {
        let setup = Setup::generate();
        let record = registered(&setup, "alice", "pw");
        let setup = Setup::from_bytes(&setup.to_bytes()).unwrap();
        let wrong = Err(PasswordError::Wrong);
        assert_eq!(login(&setup, Some(&record), ("alice", "pw"), (NONCE, NONCE)), Ok(()));
        assert_eq!(login(&setup, Some(&record), ("alice", "pW"), (NONCE, NONCE)), wrong);
        assert_eq!(login(&setup, Some(&record), ("bob", "pw"), (NONCE, NONCE)), wrong);
        assert_eq!(login(&setup, None, ("alice", "pw"), (NONCE, NONCE)), wrong);
        assert_eq!(login(&setup, Some(&record), ("alice", "pw"), (NONCE, Nonce([8; 32]))), wrong);
    }

    #[test]
    fn empty_and_too_long_passwords_are_refused() {
        assert!(Registering::start("a", &"x".repeat(PASSWORD_BYTES_MAX)).is_ok());
        for bad in ["", &"x".repeat(PASSWORD_BYTES_MAX + 1)] {
            assert_eq!(Registering::start("a", bad).err(), Some(PasswordError::Length));
            assert_eq!(LoggingIn::start("a", bad, NONCE).err(), Some(PasswordError::Length));
        }
    }

    #[test]
    fn garbage_is_refused() {
        let setup = Setup::generate();
        for length in [0, 1, 31, 32, 64, 96, 192, 1024] {
            let bytes = vec![0xff; length];
            assert!(setup.register("a", &bytes).is_err());
            assert!(setup.challenge("a", NONCE, None, &bytes).is_err());
            assert!(record(&bytes).is_err());
            assert!(Setup::from_bytes(&bytes).is_err());
        }
    }

    #[test]
    fn an_unknown_account_gets_a_response_of_the_same_length() {
        let setup = Setup::generate();
        let record = registered(&setup, "alice", "pw");
        let (_, request) = LoggingIn::start("alice", "pw", NONCE).unwrap();
        let known = setup.challenge("alice", NONCE, Some(&record), &request).unwrap().1;
        let unknown = setup.challenge("alicf", NONCE, None, &request).unwrap().1;
        assert_eq!(known.len(), unknown.len());
    }
}
