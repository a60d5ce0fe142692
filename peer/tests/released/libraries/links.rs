//! `net`: two devices prove their keys over loopback, gossip about an album, and ask each other.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::{AlbumId, PublicKey};
use crdt::keys::Certificate;
use net::{Config, DialError, Event, Net, Policy, PublishError, RequestError, StartError};
use tokio::sync::mpsc;

use super::device;

/// Lets everybody in whose root it knows.
struct Friends(Vec<PublicKey>);

impl Policy for Friends {
    fn may_link(&self, _device: &PublicKey, certificate: &Certificate) -> bool {
        self.0.contains(&certificate.root)
    }

    fn may_read(&self, _device: &PublicKey, topic: &AlbumId) -> bool {
        *topic == ALBUM
    }
}

const ALBUM: AlbumId = AlbumId([3; 32]);

struct Peer {
    net: Net,
    key: PublicKey,
    events: mpsc::Receiver<Event>,
    _sockets: tempfile::TempDir,
}

/// A socket's path may have only 104 bytes, and the folder that `TMPDIR` names may take most of them.
fn socket_folder() -> tempfile::TempDir {
    let parent = if cfg!(unix) { "/tmp".into() } else { std::env::temp_dir() };
    tempfile::tempdir_in(parent).unwrap()
}

fn config(person: u8, sockets: &tempfile::TempDir) -> Config {
    let author = device(person);
    Config {
        listen: SocketAddr::from(([127, 0, 0, 1], 0)),
        ipc_dir: sockets.path().join("ipc"),
        keys: author.device,
        certificate: author.certificate,
        hello: vec![person],
    }
}

impl Peer {
    async fn start(person: u8) -> Peer {
        let sockets = socket_folder();
        let config = config(person, &sockets);
        let key = config.keys.public();
        let friends = Friends([1, 2].map(|person| device(person).certificate.root).to_vec());
        let (sender, events) = mpsc::channel(64);
        let net = Net::start(config, Arc::new(friends), sender).await.unwrap();
        Peer { net, key, events, _sockets: sockets }
    }

    /// The next event that is wanted; others pass.
    async fn next<T>(&mut self, wanted: impl Fn(Event) -> Option<T>) -> T {
        let look = async {
            loop {
                if let Some(found) = wanted(self.events.recv().await.unwrap()) {
                    return found;
                }
            }
        };
        tokio::time::timeout(Duration::from_secs(30), look).await.expect("an event in time")
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_link_and_talk() {
    let (mut alice, mut bob) = (Peer::start(1).await, Peer::start(2).await);
    alice.net.subscribe(ALBUM);
    bob.net.subscribe(ALBUM);
    assert!(matches!(alice.net.request(bob.key, vec![]).await.err(), Some(RequestError::NotLinked)));
    alice.net.dial(bob.key, vec![bob.net.local_addr()]);
    let up = |event| match event {
        Event::LinkUp { peer, certificate, dialled, hello, .. } => {
            Some((peer, certificate.device, dialled, hello))
        }
        _ => None,
    };
    assert_eq!(alice.next(up).await, (bob.key, bob.key, true, vec![2]));
    assert_eq!(bob.next(up).await, (alice.key, alice.key, false, vec![1]));
    let links = alice.net.links();
    assert_eq!((links.len(), links[0].peer, links[0].dialled), (1, bob.key, true));
    assert_eq!(alice.net.connecting(), []);
    alice.net.try_once(bob.key, bob.net.local_addr()).await.unwrap();

    alice.net.publish(ALBUM, b"news".to_vec()).await.unwrap();
    let gossip = |event| match event {
        Event::Gossip { topic, from, payload } => Some((topic, from, payload)),
        _ => None,
    };
    assert_eq!(bob.next(gossip).await, (ALBUM, alice.key, b"news".to_vec()));

    let mut replies = bob.net.request(alice.key, b"what?".to_vec()).await.unwrap();
    let request = |event| match event {
        Event::Request { peer, body, reply } => Some((peer, body, reply)),
        _ => None,
    };
    let (peer, body, mut reply) = alice.next(request).await;
    assert_eq!((peer, body), (bob.key, b"what?".to_vec()));
    reply.send(b"this").await.unwrap();
    assert_eq!(replies.next().await, Some(Ok(b"this".to_vec())));
    reply.finish().await.unwrap();
    assert_eq!(replies.next().await, None);
    assert!(alice.net.carried().0 > 0 && alice.net.counters().is_empty());

    bob.net.unsubscribe(ALBUM);
    alice.net.block(bob.key);
    let down = |event| match event {
        Event::LinkDown { peer, .. } => Some(peer),
        _ => None,
    };
    assert_eq!(alice.next(down).await, bob.key);
    assert_eq!(bob.next(down).await, alice.key);
    let unwanted = alice.net.try_once(bob.key, bob.net.local_addr()).await;
    assert!(matches!(unwanted, Err(DialError::Unwanted("blocked"))), "{unwanted:?}");
    alice.net.unblock(bob.key);
    alice.net.recheck();
    alice.net.forget(bob.key);
    bob.net.cut(alice.key, "for this test");
    let too_long = vec![0; net::limits::GOSSIP_PAYLOAD_BYTES_MAX + 1];
    assert!(matches!(alice.net.publish(ALBUM, too_long).await, Err(PublishError::TooLong { .. })));
    alice.net.shutdown().await;
    bob.net.shutdown().await;
}

#[tokio::test]
async fn another_devices_certificate_is_refused() {
    let sockets = socket_folder();
    let mut config = config(1, &sockets);
    config.certificate = device(2).certificate;
    let (sender, _events) = mpsc::channel(1);
    let started = Net::start(config, Arc::new(Friends(vec![])), sender).await;
    assert!(matches!(started.err(), Some(StartError::Certificate)));
}
