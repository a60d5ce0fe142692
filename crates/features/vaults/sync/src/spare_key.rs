//! The file by which the owner's recovery words bring a person of the household back (docs/internals/protocol.md §25).
//!
//! It is a `sealed` file of the owner in a library. Its header tells whether it has the person's key.

use crdt::id::{Digest, PublicKey, UserId};
use crdt::keys::{Certificate, KeyPair};
use serde::{Deserialize, Serialize};

use crate::sealed::{Sealed, split};
use node::account::Account;
use node::run::Node;

/// The folder of these files in a library.
pub(super) const FOLDER: &str = "household/";
pub(super) const BYTES_MAX: u64 = 16 << 10;

/// What a library knows of a person of the household.
#[derive(Clone, Serialize, Deserialize)]
pub struct SpareKey {
    pub name: String,
    pub user: UserId,
    /// Of the person's root key. `None` once they have confirmed their own words.
    seed: Option<Digest>,
    by: Certificate,
    /// The person's device on the writer's computer. Nothing else may know it, if they have never changed an album.
    #[serde(default)]
    device: Option<Certificate>,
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
    split(file).map(|([has_key], sealed)| (*has_key == 1, sealed))
}

impl Sealed for SpareKey {
    const CONTEXT: &str = "calotype 1 household key";

    fn writer(&self) -> &Certificate {
        &self.by
    }
}

impl SpareKey {
    /// The person's root key, unless only their own words bring them back.
    pub fn root(&self) -> Option<KeyPair> {
        self.seed.map(|seed| KeyPair::from_seed(&seed.0))
    }

    /// The owner's device on the computer where the person had their home.
    pub fn owners_device(&self) -> PublicKey {
        self.by.device
    }

    /// Tells the person's new home of their device on that computer, which is called `label`, so that it can be revoked.
    pub fn teach_device(&self, node: &mut Node, label: &str) {
        let is_theirs =
            |certificate: &&Certificate| certificate.user() == self.user && certificate.is_valid();
        let Some(certificate) = self.device.as_ref().filter(is_theirs) else { return };

        if Some(certificate.device) != node.device() && node.label_of(&certificate.device).is_none() {
            node.learn_expected_device(certificate.device, certificate.clone(), None, Vec::new());
            node.learn_label(certificate.device, label);
        }
    }

    /// Makes the file. `None` if nothing can be sealed to the owner's key.
    pub(super) fn seal(owner: &Account, person: &Account, root: Option<&KeyPair>) -> Option<Vec<u8>> {
        let key = SpareKey {
            name: person.name.clone(),
            user: person.certificate.user(),
            seed: root.map(|root| Digest(*root.seed())),
            by: owner.certificate.clone(),
            device: Some(person.certificate.clone()),
        };
        key.to_file(&[u8::from(root.is_some())], owner)
    }

    /// `None` if the file is damaged, or was not written by a device of this owner.
    pub(super) fn open(file: &[u8], owner: &KeyPair) -> Option<SpareKey> {
        let (_, sealed) = check(file)?;
        let key = SpareKey::unseal(sealed, owner)?;

        // The name becomes that of a folder.
        let is_plain_name =
            !key.name.is_empty() && !key.name.starts_with('.') && !key.name.contains(['/', '\\', ':']);
        is_plain_name.then_some(key)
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
