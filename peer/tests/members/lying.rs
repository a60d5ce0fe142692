//! A central that lies: it hands out old lists, other people's keys, or nothing. It stands between the peers and an honest
//! one, in this process, and changes what comes back. Albums do not rely on it: roles come from the ops.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use crate::world::set_ups::opens;
use crate::world::{Up, World, wait_for};
use central::folder::Folder;
use central::identity::Identity;
use central::{Config, Pin, frame, serve};
use cli::api::CreateAlbum;
use crdt::keys::{Certificate, KeyPair};
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncWrite, split};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// What the liar says instead of the truth. It remembers each album's lists as they were.
#[derive(Default)]
struct Lies {
    albums: Albums,
    peers: Peers,
    /// All devices are revoked, with signatures that are of something else.
    revokes: bool,
    /// The connection is cut, once, in place of the answer to this.
    cuts: Option<&'static str>,
    /// This request is never answered.
    withholds: Option<&'static str>,
    /// A push about a device comes this many times more. The last one is forged, so a peer's refusal shows that it has read all.
    repeats_pushes: usize,
    /// How often each request was answered.
    answered: BTreeMap<String, usize>,
    /// By album, the first entry seen with as many members as are wanted.
    remembered: Vec<Value>,
}

#[derive(Default, Clone, Copy, PartialEq)]
enum Albums {
    #[default]
    Honest,
    /// There are no albums.
    None,
    /// The lists as they were when they were remembered.
    Old,
    /// Lists that nobody signed: with one more member.
    Unsigned,
    /// Lists that nobody signed: newer ones without bob, and beside them a revocation of each list's signer.
    Expelling,
}

#[derive(Default, Clone, Copy, PartialEq)]
enum Peers {
    #[default]
    Honest,
    /// Nobody is anywhere.
    None,
    /// Everybody's name with somebody else's valid certificate and address.
    Swapped(SocketAddr),
    /// Certificates that their roots did not sign.
    Forged,
}

/// The liar: an address, and what it says from now on.
struct Liar {
    address: String,
    lies: Arc<Mutex<Lies>>,
    _runtime: tokio::runtime::Runtime,
}

impl Liar {
    fn start(world: &World) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let lies = Arc::new(Mutex::new(Lies::default()));
        let (honest, own) = (world.path("honest"), world.path("liar"));
        let address = runtime.block_on(listen(honest, own, lies.clone()));
        Self { address: address.to_string(), lies, _runtime: runtime }
    }

    fn says(&self, change: impl FnOnce(&mut Lies)) {
        change(&mut self.lies.lock().unwrap());
    }
}

/// Serves an honest central, and before it the liar with a key of its own; where the liar is.
async fn listen(honest: std::path::PathBuf, own: std::path::PathBuf, lies: Arc<Mutex<Lies>>) -> SocketAddr {
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let central = serve(Config { listen: any, data_dir: honest });
    let central = central.await.unwrap();
    let identity = Identity::load_or_create(&Folder::take(&own).unwrap()).unwrap();
    let config = central::tls::server_config(identity.certificate, identity.key).unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind(any).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        loop {
            let (tcp, _) = listener.accept().await.unwrap();
            let (acceptor, lies) = (acceptor.clone(), lies.clone());
            let (to, key) = (central.local_addr(), central.fingerprint());
            tokio::spawn(async move {
                let (config, _) = central::tls::client_config(Pin::Key(key)).unwrap();
                let connector = TlsConnector::from(Arc::new(config));
                let name = "central.invalid".try_into().unwrap();
                let honest = connector.connect(name, TcpStream::connect(to).await.unwrap());
                if let (Ok(peer), Ok(honest)) = (acceptor.accept(tcp).await, honest.await) {
                    relay(peer, honest, lies).await;
                }
            });
        }
    });
    address
}

/// Passes frames in both directions until one side ends.
async fn relay<A, B>(peer: A, honest: B, lies: Arc<Mutex<Lies>>)
where
    A: AsyncRead + AsyncWrite + Send + 'static,
    B: AsyncRead + AsyncWrite + Send + 'static,
{
    let (mut from_peer, mut to_peer) = split(peer);
    let (mut from_honest, mut to_honest) = split(honest);
    let asked = Arc::new(Mutex::new(BTreeMap::<u64, String>::new()));
    let asks = asked.clone();
    let up = async move {
        while let Ok(bytes) = frame::read(&mut from_peer).await {
            let ask: Value = serde_json::from_slice(&bytes).unwrap();
            let (id, what) = (ask["id"].as_u64().unwrap(), ask["do"].as_str().unwrap().to_owned());
            asks.lock().unwrap().insert(id, what);
            if frame::write(&mut to_honest, &bytes).await.is_err() {
                return;
            }
        }
    };
    let down = async move {
        while let Ok(bytes) = frame::read(&mut from_honest).await {
            let mut said: Value = serde_json::from_slice(&bytes).unwrap();
            let what = said["id"].as_u64().and_then(|id| asked.lock().unwrap().remove(&id));
            if what.is_some()
                && lies.lock().unwrap().cuts.take_if(|cuts| what.as_deref() == Some(*cuts)).is_some()
            {
                return;
            }
            let passes = lies.lock().unwrap().change(what.as_deref(), &mut said);
            let bytes = serde_json::to_vec(&said).unwrap();
            if passes && frame::write(&mut to_peer, &bytes).await.is_err() {
                return;
            }
            let repeats = if said["push"] == "peer" { lies.lock().unwrap().repeats_pushes } else { 0 };
            for number in 1..=repeats {
                if number == repeats {
                    said["cert"]["device"] = said["cert"]["root"].clone();
                }
                if frame::write(&mut to_peer, &serde_json::to_vec(&said).unwrap()).await.is_err() {
                    return;
                }
            }
        }
    };
    tokio::select! {
        () = up => {}
        () = down => {}
    }
}

impl Lies {
    /// Changes an answer, or a push; whether it is said at all.
    fn change(&mut self, what: Option<&str>, said: &mut Value) -> bool {
        *self.answered.entry(what.unwrap_or("push").to_owned()).or_default() += 1;
        match what {
            Some(_) if what == self.withholds => false,
            None => self.albums == Albums::Honest && self.peers == Peers::Honest,
            Some("albums") if said["ok"].is_object() => {
                if self.albums == Albums::Expelling {
                    // A certificate has the form of a revocation, and a signature of the same key.
                    let entries = said["ok"]["albums"].as_array().unwrap();
                    said["ok"]["revocations"] = entries.iter().map(|entry| entry["cert"].clone()).collect();
                }
                self.change_albums(&mut said["ok"]["albums"]);
                true
            }
            Some("devices") if said["ok"].is_object() && self.revokes => {
                for entry in said["ok"]["devices"].as_array_mut().unwrap() {
                    entry["revoked"] = entry["cert"]["sig"].clone();
                }
                true
            }
            // Whoever is not in the list any more is told all the same where everybody is, if the list is old.
            Some("album-peers") if said["ok"].is_object() => {
                self.change_peers(&mut said["ok"]["peers"]);
                true
            }
            Some(_) => true,
        }
    }

    fn change_albums(&mut self, albums: &mut Value) {
        match self.albums {
            Albums::Honest => {
                for entry in albums.as_array().unwrap() {
                    if !self.remembered.contains(entry) {
                        self.remembered.push(entry.clone());
                    }
                }
            }
            Albums::None => *albums = json!([]),
            // The one with the most members.
            Albums::Old => {
                let most = self.remembered.iter().max_by_key(|entry| entry["list"].as_str().unwrap().len());
                *albums = json!([most.unwrap()]);
            }
            Albums::Expelling => {
                for entry in albums.as_array_mut().unwrap() {
                    let mut list: Value = serde_json::from_str(entry["list"].as_str().unwrap()).unwrap();
                    list["lamport"] = json!(1_000);
                    list["members"].as_array_mut().unwrap().retain(|member| member["name"] != "bob");
                    entry["list"] = json!(list.to_string());
                }
            }
            Albums::Unsigned => {
                for entry in albums.as_array_mut().unwrap() {
                    let text = entry["list"].as_str().unwrap().replace("\"contributor\"", "\"curator\"");
                    entry["list"] = json!(text);
                }
            }
        }
    }

    fn change_peers(&self, peers: &mut Value) {
        let root = KeyPair::from_seed(&[66; 32]);
        let device = KeyPair::from_seed(&[67; 32]).public();
        let cert = Certificate::issue(&root, &device);
        match self.peers {
            Peers::Honest => {}
            Peers::None => *peers = json!([]),
            Peers::Swapped(address) => {
                for peer in peers.as_array_mut().unwrap() {
                    peer["cert"] = serde_json::to_value(&cert).unwrap();
                    peer["user"] = json!(cert.user());
                    peer["addresses"] = json!([address.to_string()]);
                }
            }
            Peers::Forged => {
                for peer in peers.as_array_mut().unwrap() {
                    peer["cert"]["sig"] = serde_json::to_value(cert.sig).unwrap();
                }
            }
        }
    }
}

/// Alice, bob and carol share an album by way of the liar, who is honest so far.
fn trip<'a>(liar: &'a Liar, world: &World, users: &[&str]) -> (Vec<Up>, [&'a str; 2]) {
    let at = ["--central", liar.address.as_str()];
    let up = |user: &&str| world.up(user, &[&at[..], &["--register"]].concat());
    let peers: Vec<Up> = users.iter().map(up).collect();
    let first = world.home(users[0]);
    first.ok(&["create-album", "trip"]);
    for user in &users[1..] {
        first.ok(&["add-user", user]);
        world.home(user).ok(&["enter-album", "trip"]);
    }
    world.sync(users);
    (peers, at)
}

/// The lists of yesterday: carol was removed since, and the central goes on calling her a member; or it says that there is
/// no album at all. Bob loses nothing, and carol gains nothing.
#[test]
fn a_stale_list_neither_brings_a_member_back_nor_takes_an_album_away() {
    let world = World::new();
    let liar = Liar::start(&world);
    let (peers, at) = trip(&liar, &world, &["alice", "bob", "carol"]);
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|user| world.home(user));
    wait_for("the liar to have a list with all three", || {
        carol.ok(&["list"]);
        let lies = liar.lies.lock().unwrap();
        let has = |entry: &Value| {
            ["alice", "bob", "carol"].iter().all(|name| entry["list"].as_str().unwrap().contains(name))
        };
        lies.remembered.iter().any(has).then_some(())
    });
    liar.says(|lies| lies.albums = Albums::Old);
    // She is away meanwhile, so her node knows nothing of it: it believes what it is told, and dials as a member does.
    let mut peers = peers;
    assert_eq!(peers.pop().unwrap().end(), 0);
    alice.ok(&["remove-user", "carol"]);
    let _carol = world.up("carol", &at);
    let (alice_is, bob_is) = (peers[0].control(), peers[1].control());
    alice_is.add("after.jpg").unwrap();
    wait_for("bob to have it", || bob_is.names().contains(&"after.jpg".into()).then_some(()));
    wait_for("carol to be turned away", || {
        let refused = alice_is.status().refused;
        refused.contains_key("unknown_key").then_some(())
    });
    assert!(!carol.names().contains(&"after.jpg".into()));
    let members = bob.json(&["members"]).to_string();
    assert!(!members.contains("carol"), "{members}");

    // No album at all: bob's goes on, over a restart too.
    liar.says(|lies| lies.albums = Albums::None);
    let second = peers.pop().unwrap();
    assert_eq!(second.end(), 0);
    let again = world.up("bob", &at);
    alice_is.add("later.jpg").unwrap();
    wait_for("bob to have it", || again.control().names().contains(&"later.jpg".into()).then_some(()));
    world.sync(&["alice", "bob"]);
}

/// The central calls bob curator in a list that nobody signed, swaps the certificates of all members for one of its own
/// with an address of its own, and forges others. Alice's album keeps the keys it has; nobody new is let in, and what was
/// wrong is counted.
#[test]
fn another_root_under_a_members_name_opens_nothing() {
    let world = World::new();
    let liar = Liar::start(&world);
    let (peers, _) = trip(&liar, &world, &["alice", "bob"]);
    let alice = world.home("alice");
    let before = alice.json(&["members"])["members"].clone();
    let is = peers[0].control();
    liar.says(|lies| lies.albums = Albums::Unsigned);
    is.add("one.jpg").unwrap();
    // What moves an album's members has the node look at its lists.
    let refused = |kind: &str| is.status().refused.contains_key(kind).then_some(());
    let dave = world.up("dave", &["--central", &liar.address, "--register"]);
    alice.ok(&["add-user", "dave"]);
    wait_for("a list that nobody signed", || refused("central_list"));
    liar.says(|lies| lies.peers = Peers::Forged);
    alice.ok(&["remove-user", "dave"]);
    wait_for("certificates that nobody signed", || refused("central_peer"));

    // A listener that would take whatever comes.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let trap = listener.local_addr().unwrap();
    listener.set_nonblocking(true).unwrap();
    liar.says(|lies| (lies.albums, lies.peers) = (Albums::Honest, Peers::Swapped(trap)));
    alice.ok(&["add-user", "dave"]);
    is.add("two.jpg").unwrap();
    world.sync(&["alice", "bob"]);
    let mut members = alice.json(&["members"])["members"].clone();
    let kept = members.as_array_mut().unwrap();
    kept.retain(|member| member["user"] != "dave");
    for (member, before) in kept.iter().zip(before.as_array().unwrap()) {
        assert_eq!((&member["user"], &member["user_id"]), (&before["user"], &before["user_id"]));
        assert_eq!(member["role"], before["role"]);
    }
    assert_eq!(kept.len(), before.as_array().unwrap().len());
    // Nobody was even dialled there: the key belongs to no member.
    assert_eq!(listener.accept().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    // Her node kept nothing of that key.
    let eve = KeyPair::from_seed(&[67; 32]).public().hex();
    assert_eq!(alice.run(&["block", &eve], "").code, 4);
    drop(dave);
}

/// The central says that nobody is anywhere. Who met before meets again by the addresses that were last known, over
/// restarts; only a newcomer, who knows nobody, waits and is told so.
#[test]
fn addresses_withheld_keep_only_newcomers_apart() {
    let world = World::new();
    let liar = Liar::start(&world);
    let (mut peers, at) = trip(&liar, &world, &["alice", "bob"]);
    liar.says(|lies| lies.peers = Peers::None);
    for peer in peers.drain(..) {
        assert_eq!(peer.end(), 0);
    }
    let _peers = ["alice", "bob"].map(|user| world.up(user, &at));
    world.home("alice").ok(&["add-image", "a.jpg", &"a".repeat(64), "7"]);
    world.sync(&["alice", "bob"]);

    let _carol = world.up("carol", &[&at[..], &["--register"]].concat());
    world.home("alice").ok(&["add-user", "carol"]);
    let carol = world.home("carol");
    let entered = carol.run(&["enter-album", "trip"], "");
    assert_eq!(entered.code, 6, "{entered:?}");
    liar.says(|lies| lies.peers = Peers::Honest);
    wait_for("carol to find the others", || {
        (carol.run(&["enter-album", "trip"], "").code == 0).then_some(())
    });
}

/// The central says that all of Alice's devices are revoked. It has no word of her root for it, so nothing comes of it: they go
/// on linking with each other, and write.
#[test]
fn no_central_revokes_a_device() {
    let world = World::new();
    let liar = Liar::start(&world);
    let (_peers, at) = trip(&liar, &world, &["alice", "bob"]);
    let (desk, laptop) = (world.home("alice"), world.home("laptop"));
    let shown = desk.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), shown["recovery_words"].as_str().unwrap()).unwrap();
    let words = ["--words-file", "words", "--password-file", "pw"];
    laptop.ok(&[&["recover", "alice"], &words[..], &at[..]].concat());
    let up = laptop.up(&at);
    world.sync(&["alice", "laptop", "bob"]);
    liar.says(|lies| lies.revokes = true);
    for home in [&desk, &laptop] {
        let devices = home.json(&["devices"])["devices"].clone();
        let mut revoked = devices.as_array().unwrap().iter().map(|entry| &entry["revoked"]);
        assert!(revoked.all(|revoked| revoked == false), "{devices}");
        assert!(home.json(&["status"])["refused"]["central_peer"].as_u64() > Some(0), "it is counted");
    }
    up.control().add("after.jpg").unwrap();
    world.sync(&["alice", "laptop"]);
    assert!(desk.names().contains(&"after.jpg".into()));
}

#[test]
fn no_central_expels_a_member_or_a_members_computer() {
    let world = World::new();
    let liar = Liar::start(&world);
    let (mut peers, at) = trip(&liar, &world, &["alice", "bob", "carol"]);

    // Carol reads the lists when she starts.
    liar.says(|lies| lies.albums = Albums::Expelling);
    assert_eq!(peers.pop().unwrap().end(), 0);
    let carols_peer = world.up("carol", &at);
    wait_for("the lies to be counted", || (!carols_peer.control().status().refused.is_empty()).then_some(()));

    carols_peer.control().add("after.jpg").unwrap();
    world.sync(&["carol", "alice", "bob"]);
    let synced = world.home("carol").ok(&["sync"]);
    assert!(synced.contains("alice") && synced.contains("bob"), "{synced}");
}

/// The central makes bob's account, and its answer is lost. He registers once more: he is the same user, the name is his, and
/// now he has his recovery words.
#[test]
fn an_account_whose_making_was_not_answered_is_not_lost() {
    let world = World::new();
    let liar = Liar::start(&world);
    let bob = world.home("bob");
    let register = |name: &str| {
        let words = ["--central", &liar.address, "register", name, "--password-file", "pw"];
        bob.run(&words, "")
    };
    liar.says(|lies| lies.cuts = Some("register-finish"));
    let run = register("bob");
    assert_eq!((run.code, run.out.as_str()), (6, ""), "{run:?}");
    assert!(run.err.contains("calotype register bob with the same password"), "{run:?}");
    let run = register("robert");
    assert_eq!(run.code, 1, "{run:?}");
    assert!(run.err.contains("began the account bob"), "{run:?}");
    let run = register("bob");
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.out.contains("These 24 words"), "{run:?}");
    assert_eq!(register("bob").code, 1, "it is made");
}

/// Alice has many albums. Only a new session asks about them all. Carol comes online, which an older central tells once for
/// each album that two people share.
#[test]
fn many_albums_cost_the_central_no_more_than_few() {
    const ALBUMS: usize = 70;
    let world = World::new();
    let liar = Liar::start(&world);
    let (peers, at) = trip(&liar, &world, &["alice", "carol"]);
    for number in 1..ALBUMS {
        let create = CreateAlbum::new(format!("album {number}"));
        peers[0].control().ask(create.into()).unwrap();
    }
    peers.into_iter().for_each(Up::kill);
    let answered = |what: &str| liar.lies.lock().unwrap().answered.get(what).copied().unwrap_or(0);
    liar.says(|lies| lies.answered.clear());
    let alice = world.up("alice", &at);
    wait_for("all albums", || (answered("album-put").min(answered("album-peers")) >= ALBUMS).then_some(()));

    liar.says(|lies| (lies.answered, lies.repeats_pushes) = (BTreeMap::new(), 20));
    let _carol = world.up("carol", &at);
    let has_read_pushes = || alice.control().status().refused.contains_key("central_peer");
    wait_for("alice to read the pushes", || has_read_pushes().then_some(()));
    liar.says(|lies| lies.repeats_pushes = 0);
    let home = world.home("alice");
    home.ok(&["add-user", "carol"]);
    let findings = || {
        let report: Value = serde_json::from_str(&home.run(&["doctor", "--json"], "").out).unwrap();
        let findings = report["findings"].as_array().unwrap().iter();
        findings.filter(|finding| finding["check"] == "central").cloned().collect::<Vec<_>>()
    };
    assert_eq!(findings(), [] as [Value; 0]);
    let requests = answered("album-put") + answered("album-peers") + answered("albums");
    assert!(requests < ALBUMS, "{:?}", liar.lies.lock().unwrap().answered);

    // A central that is too slow to answer about every album can be reached all the same.
    liar.says(|lies| lies.withholds = Some("album-peers"));
    assert_eq!(findings(), [] as [Value; 0]);
}

/// A change of the password ends before the central has the new one, or after: the home is then as a crash there leaves it.
/// The password that logs in opens the root key too, also after several such tries, and the last puts it into escrow again.
#[test]
fn a_password_change_that_is_cut_off_locks_nobody_out() {
    let world = World::new();
    let liar = Liar::start(&world);
    std::fs::write(world.path("new"), "another\n").unwrap();
    std::fs::write(world.path("third"), "a third\n").unwrap();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw", "--central", &liar.address]);
    alice.ok(&["escrow", "on", "--password-file", "pw"]);
    let change = |old, new| ["change-password", "--password-file", old, "--new-password-file", new];
    for (cut, old, new, at_central) in [
        ("password-start", "pw", "new", "pw"),
        ("password-finish", "pw", "new", "new"),
        ("password-start", "new", "third", "new"),
    ] {
        liar.says(|lies| lies.cuts = Some(cut));
        let run = alice.run(&change(old, new), "");
        assert!(run.code == 6 && run.err.contains("is not finished"), "{run:?}");
        let login = alice.json(&["login", "alice", "--password-file", at_central]);
        assert_eq!(login["needs_change_password"], true, "{cut}");
        alice.ok(&["recovery-words", "--password-file", at_central]);
    }
    assert_eq!(alice.json(&["escrow", "status"])["escrow"], false);
    alice.ok(&change("third", "third"));
    assert_eq!(alice.json(&["escrow", "status"])["escrow"], true);
    assert_eq!((opens(&alice, "new"), opens(&alice, "third")), ((false, false), (true, true)));
}
