//! The format of a library's small files that only an account's recovery words open (docs/internals/protocol.md §25).
//!
//! Such a file is signed by a device of the account, and sealed to the account's root key. Its writer cannot open it again. So it
//! begins with a checksum and an open *header*, by which the writer tells whether it is whole and still right.

use crdt::id::Signature;
use crdt::keys::{Certificate, Domain, KeyPair, sealing_key, verify};
use serde::Serialize;
use serde::de::DeserializeOwned;

use node::account::Account;

/// The text is padded to this length or to a power of two above it, so that the file does not tell the length of a name.
const TEXT_BYTES_MIN: usize = 1024;
const VERSION: u8 = 1;

/// What such a file has inside.
pub(super) trait Sealed: Serialize + DeserializeOwned {
    /// Goes into the hash that is signed, so that the signature cannot pass for that of a log file or of another kind of file.
    const CONTEXT: &str;

    /// The device that has written it.
    fn writer(&self) -> &Certificate;

    /// Makes the file. `None` if nothing can be sealed to the account's key.
    fn to_file(&self, header: &[u8], account: &Account) -> Option<Vec<u8>> {
        let mut text = serde_json::to_vec(self).expect("plain data has a JSON text");
        text.resize(text.len().next_power_of_two().max(TEXT_BYTES_MIN), b' ');
        let signature = account.device().sign(Domain::VaultLog, &blake3::derive_key(Self::CONTEXT, &text));

        let reader = crypto_box::PublicKey::from(sealing_key(&account.certificate.root)?);
        let sealed = reader.seal(&mut rand::rngs::OsRng, &[&signature.0[..], &text].concat()).ok()?;
        let rest = [&[VERSION], header, &sealed].concat();

        Some([&blake3::hash(&rest).as_bytes()[..], &rest].concat())
    }

    /// Opens what follows the header. `None` if it was not written by a device of this account.
    fn unseal(sealed: &[u8], root: &KeyPair) -> Option<Self> {
        let plain = crypto_box::SecretKey::from(*root.opening_key()).unseal(sealed).ok()?;
        let (signature, text) = plain.split_first_chunk()?;
        let contents: Self = serde_json::from_slice(text).ok()?;

        let writer = contents.writer();
        let signed_hash = blake3::derive_key(Self::CONTEXT, text);
        let is_of_account = writer.root == root.public()
            && writer.is_valid()
            && verify(&writer.device, Domain::VaultLog, &signed_hash, &Signature(*signature));

        is_of_account.then_some(contents)
    }
}

/// A file's header of `N` bytes, and its sealed part. `None` if it is damaged.
pub(super) fn split<const N: usize>(file: &[u8]) -> Option<(&[u8; N], &[u8])> {
    let (checksum, rest) = file.split_first_chunk::<32>()?;
    if blake3::hash(rest) != *checksum {
        return None;
    }
    rest.strip_prefix(&[VERSION])?.split_first_chunk()
}
