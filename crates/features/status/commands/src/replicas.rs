//! The state of this node's copies of its albums, and of its connections. `calotype demo` asks all its peers for it, to learn when
//! they have exchanged everything. Unlike `sync` and `peers`, the request sends nothing to other peers, so it cannot hide a change
//! that would not have arrived without it.
//!
//! Effects of `ReadReplicas`: none.

use commands_core::common::transfers::is_pending;
use commands_core::prelude::*;
use editing_commands::editing::filter::merging::albums_with_due_merges;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReadReplicas {}

/// Users are given by their ids in hex, since a member can change the name that others see.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Replicas {
    /// Empty if nobody is logged in.
    pub user: String,
    pub is_offline: bool,
    pub has_central: bool,
    /// The users with whom there is a connection.
    pub linked: BTreeSet<String>,
    pub blocked: BTreeSet<String>,
    /// By the album's id in hex.
    pub albums: BTreeMap<String, Replica>,
}

/// This node's copy of one album.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Replica {
    pub name: String,
    /// `null` until the album's first op has arrived.
    pub owner: Option<String>,
    pub members: BTreeSet<String>,
    /// The users who were removed. This node's own user is among them also if only the central has said so.
    pub removed: BTreeSet<String>,
    /// The hashes of each writer's last op. Copies with the same heads have received the same changes.
    pub heads: Vec<String>,
    pub digest: String,
    /// One hash of all heads, as gossip tells it.
    pub heads_root: String,
    /// That hash of each peer whose last gossip message was lost, or is still on its way.
    pub lost_heads: BTreeSet<String>,
    /// The hashes of the images whose files are here.
    pub files: BTreeSet<Hex<BlobHash>>,
    /// The hashes of the images whose files this node still wants.
    pub wanted: BTreeSet<Hex<BlobHash>>,
    /// Whether this node is about to merge edits, or to repair what was changed apart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_merging: bool,
}

impl Command for ReadReplicas {
    const NAME: &str = "read-replicas";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = Replicas;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let is_offline = call.node.is_offline();
        let (replicas, writes) =
            call.node.with(move |node| (read_replicas(node, is_offline), node.queued_writes())).await?;

        // A change becomes news only when it is on the disk, and a story shows the news of a line before it goes on.
        let _ = writes.await;
        Ok(replicas)
    }
}

fn read_replicas(node: &mut Node, is_offline: bool) -> Replicas {
    let mut merging_albums = albums_with_due_merges(node);
    merging_albums.extend(node::overruled::albums_with_due_repairs(node));
    let node = &*node;
    let Some(user) = node.user().filter(|_| node.signed_in) else { return Replicas::default() };

    let blocked = node.known_devices.iter().filter(|(device, known)| node.is_blocked(device, known));
    let albums = node.engine.albums().filter(|album| !node::albums::is_hidden(node, &album.id()));
    let replica_of = |album: &Album| Replica {
        lost_heads: node.unheard_heads(album.id()).iter().map(|root| root.hex()).collect(),
        is_merging: merging_albums.contains(&album.id()),
        ..read_replica(node, album, user)
    };
    Replicas {
        user: user.hex(),
        is_offline,
        has_central: node.central.state_name(node.signed_in) == "connected",
        linked: node.engine.linked().map(|(_, user)| user.hex()).collect(),
        blocked: blocked.map(|(_, known)| known.certificate.user().hex()).collect(),
        albums: albums.map(|album| (album.id().hex(), replica_of(album))).collect(),
    }
}

fn read_replica(node: &Snapshot, album: &Album, user: UserId) -> Replica {
    let mut replica = Replica {
        name: album.name().to_owned(),
        owner: album.owner().map(|owner| owner.hex()),
        heads: album.heads().iter().map(|head| head.hash.hex()).collect(),
        digest: album.digest().hex(),
        heads_root: album.heads_root().hex(),
        ..Replica::default()
    };

    for member in album.members() {
        let users = if member.is_listed() { &mut replica.members } else { &mut replica.removed };
        users.insert(member.user.hex());
    }
    if node.uninvited(album).is_some() {
        replica.removed.insert(user.hex());
    }

    for file in album.entry_refs().map(|entry| entry.file()) {
        if node.engine.is_here(&file) {
            replica.files.insert(file.into());
        } else if is_pending(node, &file) {
            replica.wanted.insert(file.into());
        }
    }
    replica
}

impl Show for Replicas {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |album: &Replica| format!("{}: {}\n", clean(&album.name), clean(&album.digest));
        self.albums.values().map(line).collect::<String>().into()
    }
}
