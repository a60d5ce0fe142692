//! What an album says about its vaults and invitation links (docs/internals/protocol.md §25).
//!
//! Older programs let any contributor write these kinds. So, as with purges, it is the view that counts only those of curators.

use serde::{Deserialize, Serialize};

use crate::fact::{Fact, Role};
use crate::id::{PublicKey, VaultId};
use crate::keys::Certificate;
use crate::rights::Standing;
use crate::{Album, FactId};

/// Storage that holds the album as ciphertext.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename = "vault")]
pub struct Vault {
    /// Of several facts with one id, the last counts.
    pub id: VaultId,
    /// What people call it; to be cleaned for display.
    pub name: String,
    /// Empty for a folder, whose path each machine has to be told.
    pub address: String,
    /// User, secret and perhaps a token.
    pub credentials: Vec<String>,
    /// Whether it takes no originals.
    pub previews_only: bool,
    /// Author's clock, ms since 1970.
    pub at: u64,
}

impl std::fmt::Debug for Vault {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Vault").field("id", &self.id).finish_non_exhaustive()
    }
}

/// An invitation link, without its secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename = "invite")]
pub struct Invite {
    /// The public half of the link's key.
    pub key: PublicKey,
    /// What its guests become.
    pub role: Role,
    /// How many people it lets in.
    pub seats: u8,
    /// Its end, ms since 1970.
    pub until: u64,
    /// Author's clock, ms since 1970.
    pub at: u64,
}

/// A fact that a curator or the owner wrote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stated<T> {
    /// Its identity.
    pub id: FactId,
    /// What it says.
    pub fact: T,
    /// The device that wrote it.
    pub author: Certificate,
    /// False once it is removed.
    pub is_live: bool,
}

impl Album {
    /// The facts about vaults, also removed ones, in the total order.
    pub fn vaults(&self) -> Vec<Stated<Vault>> {
        self.stated(|fact| if let Fact::Vault(vault) = fact { Some(*vault) } else { None })
    }

    /// The same for invitation links.
    pub fn invite_links(&self) -> Vec<Stated<Invite>> {
        self.stated(|fact| if let Fact::Invite(invite) = fact { Some(invite) } else { None })
    }

    /// The certificates of all devices that have written an op.
    pub fn certificates(&self) -> impl Iterator<Item = Certificate> + '_ {
        self.graph.actors.iter().map(|actor| actor.intro.certificate())
    }

    fn stated<T>(&self, pick: fn(Fact) -> Option<T>) -> Vec<Stated<T>> {
        let mut facts = self.purges.vault_facts.clone();
        facts.sort_unstable_by_key(|fact| self.graph.order(*fact));
        let stated = facts.into_iter().filter_map(|fact| {
            let node = self.graph.node(fact.op);
            (node.valid && node.standing > Standing::Member).then_some(Stated {
                id: self.fact_id(fact),
                fact: pick(self.graph.read_fact(fact))?,
                author: self.graph.intro(fact.op).certificate(),
                is_live: self.is_live(fact),
            })
        });
        stated.collect()
    }
}
