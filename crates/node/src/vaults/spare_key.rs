//! The file by which the owner's recovery words bring a person of the household back (docs/internals/protocol.md §25).
//!
//! It lies in a library, signed by a device of the owner and sealed to the owner's root key. Its writer cannot open it again, so
//! its beginning tells whether it is whole and whether it has the person's key.

use crdt::id::{Digest, Signature, UserId};
use crdt::keys::{Certificate, Domain, KeyPair, sealing_key, verify};
use serde::{Deserialize, Serialize};

use crate::account::Account;

/// The folder of these files in a library.
pub(super) const FOLDER: &str = "household/";
pub(super) const BYTES_MAX: u64 = 16 << 10;
/// The text is padded to this length, so that the file does not tell the length of a name.
const TEXT_BYTES: usize = 1024;
const VERSION: u8 = 1;

/// What a library knows of a person of the household.
#[doc(hidden)]
#[derive(Clone, Serialize, Deserialize)]
pub struct SpareKey {
    pub name: String,
    pub user: UserId,
    /// Of the person's root key. `None` once they have confirmed their own words.
    seed: Option<Digest>,
    by: Certificate,
}

/// What the names of all of an owner's files begin with.
pub(super) fn prefix_of(owner: &UserId) -> String {
    format!("{FOLDER}{}-", &Digest(blake3::derive_key("calotype 1 household owner", &owner.0)).hex()[..32])
}

/// Each file is there twice, since all of a person's photos may depend on it.
pub(super) fn paths_of(owner: &UserId, person: &UserId) -> [String; 2] {
    let tag = Digest(blake3::derive_key("calotype 1 household person", &[owner.0, person.0].concat()));
    ["", ".copy"].map(|ending| format!("{}{}{ending}", prefix_of(owner), &tag.hex()[..32]))
}

/// Whether a file has a key, and its sealed part. `None` if it is damaged.
pub(super) fn check(file: &[u8]) -> Option<(bool, &[u8])> {
    let (checksum, rest) = file.split_first_chunk::<32>()?;
    let [VERSION, has_key, sealed @ ..] = rest else { return None };

    (blake3::hash(rest) == *checksum).then_some((*has_key == 1, sealed))
}

/// No log file has this hash, so a signature of one cannot pass for the other.
fn signed_hash(text: &[u8]) -> [u8; 32] {
    blake3::derive_key("calotype 1 household key", text)
}

impl SpareKey {
    /// The person's root key, unless only their own words bring them back.
    pub fn root(&self) -> Option<KeyPair> {
        self.seed.map(|seed| KeyPair::from_seed(&seed.0))
    }

    /// Makes the file. `None` if nothing can be sealed to the owner's key.
    pub(super) fn seal(owner: &Account, person: &Account, root: Option<&KeyPair>) -> Option<Vec<u8>> {
        let key = SpareKey {
            name: person.name.clone(),
            user: person.certificate.user(),
            seed: root.map(|root| Digest(*root.seed())),
            by: owner.certificate.clone(),
        };
        let mut text = serde_json::to_vec(&key).expect("plain data has a JSON text");
        text.resize(text.len().max(TEXT_BYTES), b' ');
        let signature = owner.device().sign(Domain::VaultLog, &signed_hash(&text));

        let reader = crypto_box::PublicKey::from(sealing_key(&owner.certificate.root)?);
        let mut rest = vec![VERSION, u8::from(root.is_some())];
        rest.extend(reader.seal(&mut rand::rngs::OsRng, &[&signature.0[..], &text].concat()).ok()?);

        Some([&blake3::hash(&rest).as_bytes()[..], &rest].concat())
    }

    /// `None` if the file is damaged, or was not written by a device of this owner.
    pub(super) fn open(file: &[u8], owner: &KeyPair) -> Option<SpareKey> {
        let (_, sealed) = check(file)?;
        let plain = crypto_box::SecretKey::from(*owner.opening_key()).unseal(sealed).ok()?;
        let (signature, text) = plain.split_first_chunk()?;
        let key: SpareKey = serde_json::from_slice(text).ok()?;

        let is_of_owner = key.by.root == owner.public()
            && key.by.is_valid()
            && verify(&key.by.device, Domain::VaultLog, &signed_hash(text), &Signature(*signature));

        // The name becomes that of a folder.
        let is_plain_name =
            !key.name.is_empty() && !key.name.starts_with('.') && !key.name.contains(['/', '\\', ':']);
        (is_of_owner && is_plain_name).then_some(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_file_by_the_owner_opens_and_only_for_the_owner() {
        let [owners_root, persons_root] = [1, 2].map(|byte| KeyPair::from_seed(&[byte; 32]));
        let owner = Account::create_for_root("alice", &owners_root, "password").unwrap();
        let person = Account::create_for_root("mia", &persons_root, "password").unwrap();

        let file = SpareKey::seal(&owner, &person, Some(&persons_root)).unwrap();
        assert_eq!(
            SpareKey::open(&file, &owners_root).unwrap().root().unwrap().public(),
            persons_root.public()
        );
        assert!(SpareKey::open(&file, &persons_root).is_none());
        assert!((0..file.len()).all(|length| check(&file[..length]).is_none()));

        let mut stranger = person.clone();
        stranger.certificate = owner.certificate.clone();
        let forged = SpareKey::seal(&stranger, &person, Some(&persons_root)).unwrap();
        assert!(SpareKey::open(&forged, &owners_root).is_none());
    }
}
