//! Tests of the queue before the publishing socket, and of what that socket sends.

use bytes::Bytes;
use platform::local;
use zeromq::{PubSocket, SocketSend as _, ZmqMessage};

use super::publisher::run_on_own_thread;
use super::socket_files::{SocketConnector, listen};
use super::*;
use crate::pace::PACE_PROBE;
use crate::zmtp::probe_topic;

impl Bus {
    /// Where the two sockets are now.
    pub(crate) async fn folders(&self) -> [std::path::PathBuf; 2] {
        let folder = async |connector: &Connector| match connector {
            Connector::File(file) => file.path.lock().await.parent().unwrap().to_owned(),
            Connector::Gate(_) => panic!("a gate has no folder"),
        };
        [folder(&self.pub_connector).await, folder(&self.sub_connector).await]
    }
}

const LIMIT: Duration = Duration::from_secs(1);

/// A bus without its PUB task, and what would go to it.
fn queue_only() -> (Bus, mpsc::Receiver<Command>) {
    let (commands, queue) = mpsc::channel(limits::PUBLISH_QUEUE_MAX);
    let connector = |name| Connector::File(SocketConnector::new(Path::new(""), name, mpsc::channel(1).0));
    let bus = Bus {
        pub_connector: connector("pub"),
        sub_connector: connector("sub"),
        commands,
        queue_bytes: Arc::new(Semaphore::new(limits::PUBLISH_QUEUE_BYTES_MAX)),
        pace: Arc::default(),
        tasks: Mutex::default(),
        publisher: tokio::runtime::Handle::current(),
    };
    (bus, queue)
}

/// Whether a message is taken at once.
async fn is_taken(bus: &Bus, bytes: usize) -> bool {
    tokio::select! {
        biased;
        published = bus.publish(AlbumId([1; 32]), vec![0; bytes]) => published.is_ok(),
        () = std::future::ready(()) => false,
    }
}

#[tokio::test]
async fn publishing_waits_when_256_messages_or_8_mib_wait() {
    let (bus, mut queue) = queue_only();
    for n in 0..limits::PUBLISH_QUEUE_MAX {
        assert!(is_taken(&bus, 0).await, "message {n}");
    }
    assert!(!is_taken(&bus, 0).await);
    drop(queue.recv().await);
    assert!(is_taken(&bus, 0).await && !is_taken(&bus, 0).await);

    let (bus, mut queue) = queue_only();
    let most = limits::GOSSIP_PAYLOAD_BYTES_MAX;
    for _ in 0..limits::PUBLISH_QUEUE_BYTES_MAX / most {
        assert!(is_taken(&bus, most).await);
    }
    assert!(is_taken(&bus, 0).await, "no byte more is at the limit");
    assert!(!is_taken(&bus, 1).await);
    drop(queue.recv().await);
    assert!(is_taken(&bus, most).await && !is_taken(&bus, 1).await);
}

/// Sends pairs of messages. The second message is sent just when the socket's own task has finished with the first one and
/// goes to sleep. Both must arrive, although nothing follows them. On a runtime with several threads, one pair in ten
/// thousand does not.
#[test]
#[cfg_attr(not(unix), ignore = "needs Unix sockets")]
fn the_last_message_leaves_by_itself() {
    const PAIRS: u64 = 20_000;
    /// Nanoseconds between the two: about as long as the first one takes.
    const GAP: std::ops::Range<u64> = 5_000..16_000;
    use crate::zmtp::put_subscribe;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("pub");
    let listener = listen(&path).unwrap();
    let (tell, told) = std::sync::mpsc::channel();
    let publisher = run_on_own_thread(async move {
        let mut socket = PubSocket::new();
        bind(&mut socket, Some(listener)).await.unwrap();
        let mut near = local::connect(&path).await.unwrap();
        let mut said = crate::tests::shake("SUB");
        put_subscribe(&mut said, &[1; 32]);
        near.write_all(&said).await.unwrap();
        near.read_exact(&mut vec![0; crate::tests::shake("PUB").len()]).await.unwrap();
        let message = || ZmqMessage::from(Bytes::from_static(&[1; 32]));
        let mut heard = [0; 2 * 34];
        // Sends until the subscription is active, then reads everything that is still on its way.
        let patience = Duration::from_millis(20);
        while tokio::time::timeout(patience, near.read(&mut heard)).await.is_err() {
            socket.send(message()).await.unwrap();
        }
        while tokio::time::timeout(patience, near.read(&mut heard)).await.is_ok() {}
        for pair in 0..PAIRS {
            socket.send(message()).await.unwrap();
            let gap = Duration::from_nanos(GAP.start + pair * 7919 % (GAP.end - GAP.start));
            let sent = std::time::Instant::now();
            while sent.elapsed() < gap {
                std::hint::spin_loop();
            }
            socket.send(message()).await.unwrap();
            let both = tokio::time::timeout(10 * LIMIT, near.read_exact(&mut heard)).await;
            if both.is_err() {
                return tell.send(Some(pair)).unwrap();
            }
        }
        tell.send(None).unwrap();
    });
    assert!(publisher.is_ok());
    assert_eq!(told.recv().unwrap(), None, "the pair that did not arrive whole");
}

/// The PUB sends a marker after exactly this many messages or bytes, and not before.
#[tokio::test]
async fn markers_come_after_512_messages_or_a_mebibyte() {
    use crate::zmtp::{put_message, put_subscribe};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let folder = tempfile::Builder::new().prefix("net").tempdir().unwrap();
    let (stop, topics) = (CancellationToken::new(), watch::Sender::default());
    let (events, _) = mpsc::channel(1);
    let from = PublicKey([9; 32]);
    let path = folder.path().join("ipc");
    let path = local::HAS_SOCKET_FILES.then_some(path.as_path());
    let bus = Bus::start(path, from, topics.subscribe(), events, LIMIT, stop.clone()).await.unwrap();
    // On a single thread no message stays behind; see the test above.
    let flavor = bus.publisher.runtime_flavor();
    assert_eq!(flavor, tokio::runtime::RuntimeFlavor::CurrentThread);
    // The PUB sends markers only if there is a link. It does not wait for this one, which is not ready.
    let _gate = bus.pace.add_link(1);
    let mut near = bus.connect_pub().await.unwrap();
    let mut said = crate::tests::shake("SUB");
    for topic in [probe_topic(PACE_PROBE), probe_topic(1), [1; 32]] {
        put_subscribe(&mut said, &topic);
    }
    near.write_all(&said).await.unwrap();
    near.read_exact(&mut vec![0; crate::tests::shake("PUB").len()]).await.unwrap();
    let (mut probe, mut marker) = (Vec::new(), 0);
    put_message(&mut probe, &probe_topic(1), &from.0, &[]);
    // The first probe that comes shows that the subscriptions are active; more may follow.
    let mut heard = Vec::new();
    while heard.is_empty() {
        bus.publish_probe(1);
        let _ = tokio::time::timeout(Duration::from_millis(5), near.read_buf(&mut heard)).await;
    }
    let mut next = async |wanted: &[u8]| {
        while heard.len() < wanted.len() || heard.starts_with(&probe) {
            match heard.starts_with(&probe) {
                true => drop(heard.drain(..probe.len())),
                false => assert!(near.read_buf(&mut heard).await.unwrap() > 0),
            }
        }
        let rest = heard.split_off(wanted.len());
        assert!(std::mem::replace(&mut heard, rest) == wanted, "{} bytes", wanted.len());
    };
    let (many, most) = (limits::PACE_MESSAGES_MAX, limits::PACE_BYTES_MAX);
    for (messages, bytes) in [(many, 1), (many, 1), (1, most), (2, most - 1), (1, most)] {
        for _ in 0..messages {
            bus.publish(AlbumId([1; 32]), vec![5; bytes]).await.unwrap();
            let mut message = Vec::new();
            put_message(&mut message, &[1; 32], &from.0, &vec![5; bytes]);
            next(&message).await;
        }
        marker += 1u64;
        let mut message = Vec::new();
        put_message(&mut message, &probe_topic(PACE_PROBE), &from.0, &marker.to_be_bytes());
        next(&message).await;
    }
    stop.cancel();
    bus.wait_until_stopped().await;
}
