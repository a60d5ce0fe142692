//! The account of a *home*, the folder in which a node runs: its user's name, the key of this device, and the user's root key,
//! which certifies devices. The account is registered at a *central*, the server at which members find each other.
//!
//! `account.json` can be read by its owner only. It holds the device's secret seed in the clear, as any program that works
//! unattended must, and the root key's seed encrypted: Argon2id makes a key from the password, and XChaCha20-Poly1305
//! encrypts with it. Only a few commands need the root key: those that approve or revoke a device, show the recovery words
//! or leave an encrypted copy of it at the central ([`escrow`]).

mod before_revocation;
pub mod called;
pub mod devices;
pub mod display_names;
pub mod name_keys;
pub(crate) mod new_devices;
pub mod program_versions;
pub mod recovery;
pub mod returning;
pub mod revoke_ops;
pub mod safety_words;
pub(crate) mod signing_in;
pub(crate) mod too_old;

use std::path::Path;

use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use crdt::id::{Incarnation, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use rand::RngCore as _;
use serde::{Deserialize, Serialize};
use store::Home;
use zeroize::Zeroizing;

use super::random_bytes;

/// The file of a home that keeps its password, because its user has not chosen one yet.
pub(crate) const KEPT_PASSWORD: &str = "first-password";
use messages::{Code, Failure};

pub use crate::config::EMBEDDED;

/// Name of the file with the account, in the home.
const FILE_NAME: &str = "account.json";
/// Version of the file's format.
const FORMAT_VERSION: u32 = 1;
/// Memory of Argon2id (RFC 9106) in KiB. This and the next two are the defaults of the crate `argon2`. The file does
/// not name them, so with other values no stored key would open any more.
const ARGON2_KIB: u32 = 19 * 1024;
/// How often Argon2id goes over its memory.
const ARGON2_PASSES: u32 = 2;
/// Parts of that memory that could be computed side by side.
const ARGON2_LANES: u32 = 1;
/// Length of a nonce of XChaCha20.
const NONCE_BYTES: usize = 24;

#[derive(Clone, Serialize, Deserialize)]
pub struct Account {
    /// [`FORMAT_VERSION`].
    v: u32,
    pub name: String,
    /// Whether the central has the account. False only from the moment when this file is written until the central's
    /// answer.
    pub confirmed: bool,
    /// The central where the account is: `HOST:PORT`, or [`EMBEDDED`]. `None` until it has confirmed the account, and if an
    /// earlier release made the home.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub central: Option<String>,
    /// What this device calls itself, if the user named it when the account came to this home.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_name: Option<String>,
    /// The seed of the device's secret key, in hex.
    device_seed: String,
    /// The certificate by which the root key confirms the device.
    pub certificate: Certificate,
    sealed_root: SealedRoot,
    /// Changes that were begun and not finished. The central may have the password of any of them, or the old one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    password_changes: Vec<PasswordChange>,
}

/// What a home has to remember while its password changes.
#[derive(Clone, Serialize, Deserialize)]
pub struct PasswordChange {
    /// The root key under the new password.
    sealed_root: SealedRoot,
    /// Whether the key was in [`escrow`]. The central deletes it there when it takes a new password.
    escrow: bool,
}

impl PasswordChange {
    /// Seals the root key with the new password. Computing Argon2id takes noticeable time.
    pub fn new(root: &KeyPair, new_password: &str, escrow: bool) -> Result<Self, Failure> {
        Ok(Self { sealed_root: SealedRoot::new(root, new_password)?, escrow })
    }
}

/// The root key's seed, encrypted under the password. All fields are in hex.
#[derive(Clone, Serialize, Deserialize)]
struct SealedRoot {
    salt: String,
    nonce: String,
    #[serde(rename = "text")]
    ciphertext: String,
}

impl Account {
    /// Makes a new user with a new root key, and this device as the user's first.
    pub fn create(name: &str, password: &str) -> Result<Self, Failure> {
        let mut root_seed = Zeroizing::new([0; 32]);
        rand::rngs::OsRng.fill_bytes(&mut *root_seed);
        Self::create_for_root(name, &KeyPair::from_seed(&root_seed), password)
    }

    /// Makes a new device for the user who has this root key.
    pub fn create_for_root(name: &str, root: &KeyPair, password: &str) -> Result<Self, Failure> {
        let mut seed = Zeroizing::new([0; 32]);
        rand::rngs::OsRng.fill_bytes(&mut *seed);
        let device = KeyPair::from_seed(&seed);
        let certificate = Certificate::issue(root, &device.public());
        Ok(Self::new(name.into(), &device, certificate, SealedRoot::new(root, password)?))
    }

    fn new(name: String, device: &KeyPair, certificate: Certificate, sealed_root: SealedRoot) -> Self {
        Self {
            v: FORMAT_VERSION,
            name,
            confirmed: false,
            central: None,
            device_name: None,
            device_seed: HEXLOWER.encode(&*device.seed()),
            certificate,
            sealed_root,
            password_changes: Vec::new(),
        }
    }

    /// The account of a device that another device has approved: it sent the certificate and its sealed root key
    /// ([`Account::sealed_root`]). Fails with `auth` if the certificate is for another device, or the sealed root key is
    /// not the JSON of one. Whether it opens shows only when the password is typed.
    pub fn from_approval(
        name: &str,
        device: &KeyPair,
        certificate: Certificate,
        sealed_root: &[u8],
    ) -> Result<Self, Failure> {
        let wrong = |message: &str| Failure::new(Code::Auth, message, "make a new code: \0/approveDevice");
        if certificate.device != device.public() || !certificate.is_valid() {
            return Err(wrong("the other computer's certificate is not for this one"));
        }
        let name = crdt::name::user_name(name)
            .map_err(|_| wrong("the other computer sent a name that no account can have"))?;
        let sealed_root = serde_json::from_slice(sealed_root);
        let sealed_root = sealed_root.map_err(|_| wrong("the other computer sent no sealed root key"))?;
        Ok(Self::new(name, device, certificate, sealed_root))
    }

    /// The root key, sealed under the password, in the form that another device keeps (docs/internals/protocol.md §11).
    pub fn sealed_root(&self) -> Vec<u8> {
        serde_json::to_vec(&self.sealed_root).expect("plain data has a JSON text")
    }

    pub fn load(home: &Home) -> Result<Option<Self>, Failure> {
        let damaged = |why: String| {
            let message = format!("{} is damaged: {why}", home.path().join(FILE_NAME).display());
            let hint = "restore it from a backup, or use another --home and register again";
            Failure::new(Code::Damaged, message, hint)
        };
        let bytes = home.read_private(FILE_NAME).map_err(|error| damaged(error.to_string()))?;
        let Some(bytes) = bytes else { return Ok(None) };
        let account: Self = serde_json::from_slice(&bytes).map_err(|error| damaged(error.to_string()))?;
        let device = account.try_device().ok_or_else(|| damaged("no device key".into()))?;
        let certificate = &account.certificate;
        let is_certified = certificate.device == device.public() && certificate.is_valid();
        if account.v != FORMAT_VERSION {
            return Err(damaged(format!(
                "it names format {}, and this calotype knows {FORMAT_VERSION}",
                account.v
            )));
        }
        if !is_certified {
            return Err(damaged("its keys do not belong together".into()));
        }
        Ok(Some(account))
    }

    /// Reads the account of a home that another process may hold, if the central has confirmed it. For decisions that
    /// are made before there is a node. Format and certificate are left to [`Account::load`], which can say what is wrong.
    pub fn read_confirmed(home: &Path) -> Option<Self> {
        let account: Self = serde_json::from_slice(&std::fs::read(home.join(FILE_NAME)).ok()?).ok()?;
        (account.confirmed && account.try_device().is_some()).then_some(account)
    }

    /// Writes the account durably, readable by its user only (0600).
    pub fn save(&self, home: &Home) -> Result<(), Failure> {
        let bytes = serde_json::to_vec_pretty(self).expect("plain data has a JSON text");
        let hint = "free some space or check the folder's permissions";
        let written = home.write_private(FILE_NAME, &bytes);
        written.map_err(|error| Failure::new(Code::Internal, error.to_string(), hint))
    }

    /// Removes an account that the central has refused.
    pub fn remove(home: &Home) -> Result<(), Failure> {
        let removed = home.remove_private(FILE_NAME);
        removed.map(drop).map_err(|error| Failure::new(Code::Internal, error.to_string(), ""))
    }

    fn try_device(&self) -> Option<KeyPair> {
        // A seed is as long as a public key, so the type for these reads its hex digits too.
        PublicKey::from_hex(&self.device_seed).map(|seed| KeyPair::from_seed(&seed.0))
    }

    pub fn device(&self) -> KeyPair {
        self.try_device().expect("checked when it was loaded or made")
    }

    /// What signs this home's changes to albums. `incarnation` tells this home apart from restored copies of it.
    pub fn author(&self, incarnation: Incarnation) -> crdt::Author {
        crdt::Author { device: self.device(), certificate: self.certificate.clone(), incarnation }
    }

    /// Whether this password opens the sealed root key. Used to log in when the central cannot be reached.
    pub fn is_password(&self, password: &str) -> bool {
        self.unseal_root(password).is_ok()
    }

    /// The root key. Computing Argon2id takes noticeable time.
    /// Fails: `auth` if the password is wrong.
    pub fn unseal_root(&self, password: &str) -> Result<KeyPair, Failure> {
        let new_seals = self.password_changes.iter().map(|change| &change.sealed_root);
        let root = std::iter::once(&self.sealed_root).chain(new_seals).find_map(|seal| seal.open(password));
        root.filter(|root| root.public() == self.certificate.root).ok_or_else(|| {
            let message = "wrong password";
            let hint = "if you changed it on another computer, this one still has the earlier one; \
                        \0/changePassword --forgot sets a new one by the 24 recovery words";
            Failure::new(Code::Auth, message, hint).because(messages::Reason::WrongPassword)
        })
    }

    /// From now on the new password opens the root key too.
    pub fn begin_password_change(&mut self, change: PasswordChange) {
        self.password_changes.push(change);
    }

    /// From now on only the new password opens the root key.
    pub fn finish_password_change(&mut self, change: PasswordChange) {
        self.sealed_root = change.sealed_root;
        self.password_changes.clear();
    }

    /// Whether a change of the password was begun and not finished.
    pub fn is_changing_password(&self) -> bool {
        !self.password_changes.is_empty()
    }

    /// Whether an unfinished change of the password has yet to put the root key back into escrow.
    pub fn owes_escrow(&self) -> bool {
        self.password_changes.iter().any(|change| change.escrow)
    }
}

/// Whether a home has an account already, so that nobody has to be asked for a name.
pub fn has_account(home: &Path) -> bool {
    Account::read_confirmed(home).is_some()
}

/// The central where a home's account is, `HOST:PORT` or `embedded`; `None` if the home has no account, or does not
/// know.
pub fn account_central(home: &Path) -> Option<String> {
    Account::read_confirmed(home)?.central
}

/// What the user called a home's device when the account came to it; `None` if they gave it no name.
pub fn account_device_name(home: &Path) -> Option<String> {
    Account::read_confirmed(home)?.device_name
}

/// The key of a home's device, without opening the home.
pub(crate) fn device_of_home(home: &Path) -> Option<crdt::id::PublicKey> {
    Some(Account::read_confirmed(home)?.certificate.device)
}

impl SealedRoot {
    fn new(root: &KeyPair, password: &str) -> Result<Self, Failure> {
        let salt: [u8; 16] = random_bytes();
        let (nonce, ciphertext) = seal(root, &*derive_key(password, &salt)?)?;
        Ok(Self {
            salt: HEXLOWER.encode(&salt),
            nonce: HEXLOWER.encode(&nonce),
            ciphertext: HEXLOWER.encode(&ciphertext),
        })
    }

    fn open(&self, password: &str) -> Option<KeyPair> {
        let salt = from_hex(&self.salt)?;
        let (nonce, ciphertext) = (from_hex(&self.nonce)?, from_hex(&self.ciphertext)?);
        unseal(&nonce, &ciphertext, &*derive_key(password, &salt).ok()?)
    }
}

/// Encrypts the root key's seed; returns the nonce and the ciphertext.
fn seal(root: &KeyPair, key: &[u8; 32]) -> Result<([u8; NONCE_BYTES], Vec<u8>), Failure> {
    let nonce = random_bytes();
    let ciphertext = XChaCha20Poly1305::new(key.into()).encrypt(&XNonce::from(nonce), &root.seed()[..]);
    Ok((nonce, ciphertext.map_err(|_| Failure::new(Code::Internal, "cannot seal the root key", ""))?))
}

/// Decrypts the root key; `None` if it was not sealed with this key.
fn unseal(nonce: &[u8], ciphertext: &[u8], key: &[u8; 32]) -> Option<KeyPair> {
    let nonce: &[u8; NONCE_BYTES] = nonce.try_into().ok()?;
    let seed = XChaCha20Poly1305::new(key.into()).decrypt(nonce.into(), ciphertext).ok()?;
    let seed = Zeroizing::new(seed);
    Some(KeyPair::from_seed(&Zeroizing::new(seed[..].try_into().ok()?)))
}

/// The root key as the central keeps it for users who only have their password: encrypted with XChaCha20-Poly1305 under
/// a key that only the user has, with the nonce in front (docs/internals/protocol.md §12). That key comes from the `export_key` of a
/// login by OPAQUE, a protocol in which the central never learns the password.
pub mod escrow {
    use super::*;

    fn key(export_key: &[u8]) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::derive_key("calotype 1 escrow", export_key))
    }

    pub fn seal(root: &KeyPair, export_key: &[u8]) -> Result<Vec<u8>, Failure> {
        let (nonce, ciphertext) = super::seal(root, &key(export_key))?;
        Ok([&nonce[..], &ciphertext].concat())
    }

    pub fn open(sealed: &[u8], export_key: &[u8]) -> Option<KeyPair> {
        let (nonce, ciphertext) = sealed.split_at_checked(NONCE_BYTES)?;
        unseal(nonce, ciphertext, &key(export_key))
    }
}

/// Makes a key from a password.
fn derive_key(password: &str, salt: &[u8]) -> Result<Zeroizing<[u8; 32]>, Failure> {
    let mut key = Zeroizing::new([0; 32]);
    let memory_kib = central::password::argon2_kib(ARGON2_KIB, password);
    argon2::Params::new(memory_kib, ARGON2_PASSES, ARGON2_LANES, Some(32))
        .map(|params| argon2::Argon2::new(argon2::Algorithm::Argon2id, argon2::Version::V0x13, params))
        .and_then(|argon| argon.hash_password_into(password.as_bytes(), salt, &mut *key))
        .map_err(|error| Failure::new(Code::Internal, format!("cannot derive a key: {error}"), ""))?;
    Ok(key)
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn an_account_survives_the_disk_and_its_password_opens_it() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
        assert!(Account::load(&home).unwrap().is_none());
        let made = Account::create("alice", "correct horse").unwrap();
        made.save(&home).unwrap();
        let read = Account::load(&home).unwrap().unwrap();
        assert_eq!(read.device().public(), made.device().public());
        assert!(read.is_password("correct horse"));
        assert!(!read.is_password("correct horse "));
        assert_eq!(read.unseal_root("correct horse").unwrap().public(), made.certificate.root);
        let root = read.unseal_root("correct horse").unwrap();
        let second = Account::create_for_root("alice", &root, "another").unwrap();
        assert_eq!(second.certificate.user(), read.certificate.user());
        assert_ne!(second.device().public(), read.device().public());
        assert_eq!(second.unseal_root("another").unwrap().public(), root.public());
        let text = String::from_utf8(home.read_private(FILE_NAME).unwrap().unwrap()).unwrap();
        assert!(!text.contains("correct horse"));
    }

    /// Another device's certificate, a name that nobody can have, or a malformed sealed key do not make an account.
    #[test]
    fn an_approval_is_for_this_device_and_complete() {
        let old = Account::create("alice", "a").unwrap();
        let root = old.unseal_root("a").unwrap();
        let device = KeyPair::from_seed(&[3; 32]);
        let certificate = Certificate::issue(&root, &device.public());
        let sealed = old.sealed_root();
        let made = Account::from_approval("alice", &device, certificate.clone(), &sealed).unwrap();
        assert_eq!(made.unseal_root("a").unwrap().public(), root.public());
        assert_eq!(made.device().public(), device.public());
        for (name, certificate, sealed) in [
            ("alice", old.certificate.clone(), &sealed[..]),
            ("al\u{1b}ice", certificate.clone(), &sealed[..]),
            ("alice", certificate, b"{}"),
        ] {
            let refused = Account::from_approval(name, &device, certificate, sealed);
            assert_eq!(refused.err().unwrap().code, Code::Auth);
        }
    }

    /// Another key does not open the box, and neither does the right key if the central cut or changed it.
    #[test]
    fn what_is_in_escrow_opens_for_its_key() {
        let root = KeyPair::from_seed(&[7; 32]);
        let sealed = escrow::seal(&root, &[1; 64]).unwrap();
        assert_eq!(sealed.len(), 24 + 32 + 16);
        assert_eq!(escrow::open(&sealed, &[1; 64]).unwrap().public(), root.public());
        assert!(escrow::open(&sealed, &[2; 64]).is_none());
        for cut in [0, 23, 24, sealed.len() - 1] {
            assert!(escrow::open(&sealed[..cut], &[1; 64]).is_none());
        }
        let mut flipped = sealed;
        flipped[30] ^= 1;
        assert!(escrow::open(&flipped, &[1; 64]).is_none());
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_device_name_that_the_user_gave_is_kept_with_the_account() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = crate::run::disk_failure_tests::start(dir.path());
        for (is_kept, expected) in [(false, None), (true, Some("desk".to_owned()))] {
            let keep = move |node: &mut crate::run::Node| {
                node.config.keeps_device_name = is_kept;
                node.keep_account(node.account.clone().unwrap())
            };
            handle.with(keep).await.unwrap().unwrap();
            assert_eq!(crate::account_device_name(&dir.path().join("home")), expected);
        }
        handle.send(crate::run::Input::Stop);
        running.await.unwrap().unwrap();
    }

    #[test]
    fn a_swapped_key_is_noticed() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
        let mut made = Account::create("alice", "a").unwrap();
        made.device_seed = "11".repeat(32);
        made.save(&home).unwrap();
        assert_eq!(Account::load(&home).err().unwrap().code, Code::Damaged);
    }
}
