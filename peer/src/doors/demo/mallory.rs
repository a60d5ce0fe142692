//! Mallory, the member who cheats in `calotype demo`. She has valid keys, but sends what calotype never would. So she is no process
//! of calotype: she runs in the demo's process, and speaks the protocol with the libraries directly.
//!
//! 1. [`Newcomer::register`] makes her an ordinary account at the central, the server for accounts. The demo then has alice add her.
//! 2. [`Newcomer::enter_album`] connects her to the other peers, and downloads all *ops* of the album: its signed edits. She needs
//!    them to make ops that fit.
//! 3. The demo's steps call the public methods of [`Mallory`] to have her cheat. `forged_ops.rs` builds her ops.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use central::{Client, Pin};
use crdt::fact::Role;
use crdt::id::{AlbumId, Incarnation, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use crdt::{Album, Author, Trust};
use engine::limits::{LEAVES_MAX, WANTS_MAX};
use engine::wire::{Answer, Call, Epoch, decode_answer, encode_call, encode_message};
use net::{Event, Net};
use tokio::sync::mpsc;

use super::forged_ops;
use super::process::wait_until;
use cli::api::{Code, Failure, Result};

/// A peer sorts the album's heads (the last op of each writer) into this many buckets, the leaves of a hash tree.
const LEAVES: u16 = 64 * 64;
/// How long her links may take to end.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) struct Mallory {
    /// Her keys.
    author: Author,
    album: Album,
    net: Net,
    events: mpsc::Receiver<Event>,
    /// Her session at the central, which ends when this is dropped.
    client: Client,
    /// How many messages she has sent to the album.
    messages_sent: u64,
    /// How many votes she has sent to the album's stage.
    votes_sent: AtomicU64,
}

/// A policy that lets everybody link with her and read everything.
struct AllowAll;

impl net::Policy for AllowAll {
    fn may_link(&self, _: &PublicKey, _: &Certificate) -> bool {
        true
    }

    fn may_read(&self, _: &PublicKey, _: &AlbumId) -> bool {
        true
    }
}

/// An ordinary new account at the central, before it is a member of an album.
pub(crate) struct Newcomer {
    author: Author,
    client: Client,
}

impl Newcomer {
    /// Registers `name` at the central that is served from the folder `central_dir`.
    pub(crate) async fn register(central_dir: &Path, name: &str) -> Result<Self> {
        let server = central::embedded::join(central_dir).await.map_err(failure)?;
        let (client, _) =
            Client::connect(&server.address().to_string(), Pin::Key(server.key())).await.map_err(failure)?;
        let (root, device) = (KeyPair::from_seed(&rand::random()), KeyPair::from_seed(&rand::random()));
        let author = Author {
            certificate: Certificate::issue(&root, &device.public()),
            device,
            incarnation: Incarnation(rand::random()),
        };
        let password = "as any other";
        client.register(name, password, &author.certificate, &author.device).await.map_err(failure)?;
        Ok(Newcomer { author, client })
    }

    /// Finds the only album that lists her, links with at least `links_min` devices of its members, and reads the whole album.
    pub(crate) async fn enter_album(self, dir: &Path, links_min: usize) -> Result<Mallory> {
        let Newcomer { author, client } = self;
        let album = wait_until("mallory finds the album", async || {
            let albums = client.albums().await.map_err(|e| e.to_string())?;
            albums.first().map(|entry| entry.album).ok_or("no album".to_owned())
        })
        .await?;
        let (sender, events) = mpsc::channel(1024);
        let config = net::Config {
            listen: ([127, 0, 0, 1], 0).into(),
            ipc_dir: dir.join("run").join("mallory"),
            keys: author.device.clone(),
            certificate: author.certificate.clone(),
            hello: node::account::devices::encode_hello("mallory", false),
        };
        let net = Net::start(config, Arc::new(AllowAll), sender).await.map_err(failure)?;
        net.subscribe(album);
        let mut mallory = Mallory {
            author,
            album: Album::empty(album),
            net,
            events,
            client,
            messages_sent: 0,
            votes_sent: AtomicU64::new(0),
        };
        let linked_peers = wait_until("mallory is linked", async || {
            mallory.dial_members().await?;
            mallory.drop_events();
            let peers: Vec<PublicKey> = mallory.net.links().iter().map(|link| link.peer).collect();
            if peers.len() >= links_min { Ok(peers) } else { Err(format!("{} links", peers.len())) }
        })
        .await?;
        wait_until("mallory has read the album", async || {
            mallory.read_album(linked_peers[0]).await.map_err(|failure| failure.message)
        })
        .await?;
        Ok(mallory)
    }
}

impl Mallory {
    /// Starts links to all devices of the album's members.
    async fn dial_members(&self) -> Result<(), String> {
        let peers = self.client.album_peers(&self.album.id()).await;
        for peer in peers.map_err(|e| e.to_string())? {
            let addresses: Vec<_> = peer.addresses.iter().filter_map(|a| a.parse().ok()).collect();
            if peer.cert.device != self.author.device.public() && !addresses.is_empty() {
                self.net.dial(peer.cert.device, addresses);
            }
        }
        Ok(())
    }

    /// Throws away what the links received, so that their queue does not fill up.
    fn drop_events(&mut self) {
        while self.events.try_recv().is_ok() {}
    }

    pub(crate) fn count_links(&mut self) -> usize {
        self.drop_events();
        self.net.links().len()
    }

    /// Asks a peer for every head of the album, and for all ops that lead to these heads.
    async fn read_album(&mut self, peer: PublicKey) -> Result<()> {
        let album = self.album.id();
        let mut heads = Vec::new();
        for first in (0..LEAVES).step_by(LEAVES_MAX) {
            let leaves = (first..).take(LEAVES_MAX).collect();
            for answer in self.ask(peer, &Call::Heads { album, leaves }).await? {
                if let Answer::Heads(heads_of_leaves) = answer {
                    heads.extend(heads_of_leaves);
                }
            }
        }
        // Asks for each head and all ops of its writer before it, back to the beginning (0).
        let wants: Vec<_> = heads.into_iter().map(|(actor, _, hash)| (actor, hash, 0)).collect();
        for want in wants.chunks(WANTS_MAX) {
            let call = Call::Ops { album, want: want.to_vec() };
            for answer in self.ask(peer, &call).await? {
                let Answer::Ops(texts) = answer else { continue };
                for text in texts {
                    let op = Op::decode(text.get()).map_err(failure)?;
                    self.album.receive(Arc::new(op), Trust::Verify);
                }
            }
        }
        #[expect(clippy::disallowed_methods, reason = "she has only a copy, and no node")]
        match self.album.role_of(&self.author.user()) {
            Role::None => Err(failure("the album does not name her yet")),
            _ => Ok(()),
        }
    }

    async fn ask(&mut self, peer: PublicKey, call: &Call) -> Result<Vec<Answer>> {
        let mut replies = self.net.request(peer, encode_call(call)).await.map_err(failure)?;
        let mut answers = Vec::new();
        while let Some(frame) = replies.next().await {
            answers.push(decode_answer(&frame.map_err(failure)?).map_err(failure)?);
        }
        self.drop_events();
        Ok(answers)
    }

    /// Sends two ops that her role does not allow. Returns how many images of others they would remove.
    pub(crate) async fn send_forbidden_ops(&mut self) -> Result<usize> {
        let (ops, image_count) = forged_ops::forbidden_ops(&self.album, &self.author)?;
        self.send_ops(&ops).await?;
        Ok(image_count)
    }

    /// Sends an op in another member's name.
    pub(crate) async fn send_forged_op(&mut self) -> Result<()> {
        let op = forged_ops::op_in_other_name(&self.album, &self.author)?;
        self.send_ops(&[op]).await
    }

    /// Votes for a recipe on the album's live stage, which is named by the Lamport time of its opening. Each call is one more vote.
    pub(crate) async fn vote(&self, opening_time: u64, round: u64, recipe: &str) -> Result<()> {
        // A vote counts only if its number is higher than that of the device's last one.
        let number = 1 + self.votes_sent.fetch_add(1, Ordering::Relaxed);
        let act = stage::MemberAct::Vote { round, recipe: recipe.to_owned() };
        let signed = stage::SignedAct::new(&self.author, self.album.id(), opening_time, number, act);
        let signed = serde_json::to_string(&signed).map_err(failure)?;
        let message = format!(r#"{{"v":1,"kind":"stage","say":{{"do":{signed}}}}}"#);
        self.net.publish(self.album.id(), message.into_bytes()).await.map_err(failure)
    }

    /// Sends bytes that are no valid message.
    pub(crate) async fn send_invalid_message(&mut self) -> Result<()> {
        let payload = [b"{\"ops\":", "[".repeat(10_000).as_bytes()].concat();
        self.net.publish(self.album.id(), payload).await.map_err(failure)
    }

    async fn send_ops(&mut self, ops: &[Arc<Op>]) -> Result<()> {
        self.messages_sent += 1;
        // The epoch is a random number of a program's run, so any will do.
        let payload = encode_message(Epoch([7; 8]), self.messages_sent, &self.album.heads_root(), ops);
        self.net.publish(self.album.id(), payload).await.map_err(failure)
    }

    pub(crate) async fn shut_down(self) {
        let _ = self.client.logout().await;
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, self.net.shutdown()).await;
    }
}

pub(crate) fn failure(error: impl std::fmt::Display) -> Failure {
    Failure::new(Code::Internal, format!("mallory: {error}"), "")
}
