//! Tests of the codes that let in a new member or a new device: whole nodes around a real central in one process, and a
//! client that the test itself lets speak. They cover a central that lies, somebody who guesses the words, and a crash.
//! Other commands that need such nodes are tested in [`people`].
//!
//! Who has a code and who answers it exchange four messages: the first two make a key from the code's words, the third
//! claims the membership or the device, and the fourth is the answer.

#![allow(clippy::disallowed_fields, reason = "the tests look at what a copy says")]
#![allow(clippy::unwrap_used, reason = "tests")]

mod guests;
mod people;

use std::path::Path;
use std::time::Duration;

use central::proto::{Bytes, ExchangeId, MailboxKind};
use central::{Client, Pin, Push, Server};
use cli::api::Command as _;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, Digest, InviteId, UserId};
use tokio::sync::mpsc;

use cli::api::{
    ApproveDevice, CancelInvite, CreateAlbum, Failure, Join, Register, RemoveUser, Reply, Request,
};
use node::account::Account;
use node::invitations::exchange::{Joiner, OpenedOffer};
use node::invitations::invite::Invite;
use node::invitations::invite_words::SpokenCode;
use node::invitations::{answer, device};
use node::run::{Handle, Node};
use node::{CentralChoice, Config, RunningNode, StartChoices};

const PATIENCE: Duration = Duration::from_secs(30);

async fn start_central(dir: &Path) -> Server {
    let config = central::Config { listen: ([127, 0, 0, 1], 0).into(), data_dir: dir.join("central") };
    central::serve(config).await.unwrap()
}

/// A node with an account of its home's name.
struct Peer {
    running: RunningNode,
    handle: Handle,
}

async fn start_peer(dir: &Path, server: &Server, name: &str) -> Peer {
    start_peer_at(dir, &[server], name).await
}

/// A node that uses several centrals. The first is its own.
async fn start_peer_at(dir: &Path, servers: &[&Server], name: &str) -> Peer {
    let mut centrals = servers.iter().map(|server| server.local_addr().to_string());
    let config = Config {
        home: dir.join(name),
        decoder: decoder::Decoder::own(),
        central: CentralChoice::Address(centrals.next().unwrap()),
        more_centrals: centrals.collect(),
        listen: None,
        replication: engine::Strategy::Op,
        lock_wait: Duration::from_secs(5),
        mdns: false,
        internet: Vec::new(),
        device_name: name.to_owned(),
        keeps_device_name: false,
        anti_entropy: true,
        verify: false,
        share_work: false,
        strip_gps: node::StripGps::default(),
        periods: node::Periods::USUAL,
    };
    let choices = StartChoices { is_central_chosen: true, lan_address: None };
    let running = cli::start(config, choices, None).await.unwrap();
    let handle = running.handle().clone();
    let peer = Peer { running, handle };
    if !node::has_account(&dir.join(name)) {
        let password = cli::api::Secret("a password".to_owned());
        let user = name.to_owned();
        peer.ask(Register { user, password }.into()).await.unwrap();
    }
    // Who answers names the central's key, which a node has once it is connected.
    wait_until("the central", || peer.with(|node| node.central.key.is_some())).await;
    peer
}

impl Peer {
    /// Ends the node, so that another one can open its home.
    async fn stop(self) {
        let Self { running, handle } = self;
        drop(handle);
        running.stop().await;
    }

    async fn ask(&self, request: Request) -> Result<Reply, Failure> {
        let (steps, _hears) = mpsc::channel(8);
        cli::carry_out(request, self.handle.clone(), steps).await
    }

    async fn with<T: Send + 'static>(&self, step: impl FnOnce(&mut Node) -> T + Send + 'static) -> T {
        self.handle.with(step).await.unwrap()
    }

    async fn album(&self) -> AlbumId {
        self.with(|node| node.engine.albums().next().unwrap().id()).await
    }

    async fn invite(&self, role: &str) -> SpokenCode {
        let request = cli::api::Invite { role: role.to_owned(), uses: 1 }.in_album(Some("trip".into()));
        let it: cli::api::InviteCode = self.ask(request.into()).await.unwrap().take().unwrap();
        SpokenCode::parse(&it.code).unwrap()
    }

    async fn join(&self, code: &SpokenCode, seconds: u64) -> Result<Reply, Failure> {
        let request = Join { code: code.to_string(), host: None, account: None, timeout_ms: seconds * 1_000 };
        self.ask(request.into()).await
    }

    async fn members(&self) -> Vec<String> {
        self.with(|node| {
            let album = node.engine.albums().next().unwrap();
            let members = album.members().filter(|member| member.role > Role::None);
            let mut names: Vec<String> = members.map(|member| member.name).collect();
            names.sort();
            names
        })
        .await
    }

    async fn invites(&self) -> Vec<String> {
        let it: cli::api::InviteList = self.ask(cli::api::Invites {}.into()).await.unwrap().take().unwrap();
        it.invites.into_iter().map(|one| one.state).collect()
    }

    /// An invite that `signer` signed, sealed for this device.
    async fn sealed_invite(&self, signer: &Peer, invite: &Invite) -> Vec<u8> {
        let invite = invite.clone();
        let signed = signer
            .with(move |node| {
                let identity = node.identity().unwrap();
                invite.sign(&identity.device, &identity.certificate)
            })
            .await;
        let device = self.with(|node| node.identity().unwrap().certificate.device).await;
        signed.seal(&device).unwrap()
    }
}

/// Waits until a condition holds.
async fn wait_until<F: Future<Output = bool>>(what: &str, mut condition: impl FnMut() -> F) {
    let deadline = tokio::time::Instant::now() + PATIENCE;
    while !condition().await {
        assert!(tokio::time::Instant::now() < deadline, "waited in vain for {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// A client with an account, whose messages to the central the test writes one by one.
struct HandClient {
    account: Account,
    client: Client,
    pushes: mpsc::Receiver<Push>,
    key: Digest,
}

async fn connect_by_hand(server: &Server, name: &str) -> HandClient {
    let account = Account::create(name, "a password").unwrap();
    let address = server.local_addr().to_string();
    let (client, key) = Client::connect(&address, Pin::Key(server.fingerprint())).await.unwrap();
    client.register(name, "a password", &account.certificate, &account.device()).await.unwrap();
    let pushes = client.pushes().unwrap();
    HandClient { account, client, pushes, key: Digest(key) }
}

impl HandClient {
    /// Sends the first message of an exchange, and reads the second.
    async fn exchange_first_messages(
        &mut self,
        joiner: &Joiner,
        code: &SpokenCode,
    ) -> (ExchangeId, OpenedOffer) {
        let first_message = joiner.first_message();
        let begun_exchange = self.client.knock(code.number, first_message).await.unwrap();
        let second_message = self.next_mail().await;
        (begun_exchange.exchange, joiner.read_offer(MailboxKind::Album, &second_message).unwrap())
    }

    async fn next_mail(&mut self) -> Vec<u8> {
        loop {
            let push = tokio::time::timeout(PATIENCE, self.pushes.recv());
            if let Push::Mail { body, .. } = push.await.unwrap().unwrap() {
                return body.0;
            }
        }
    }

    fn make_claim(&self, opened_offer: &OpenedOffer) -> Vec<u8> {
        let certificate = Some(self.account.certificate.clone());
        opened_offer.make_claim(self.key, &self.account.name, &self.account.device(), certificate)
    }

    fn user(&self) -> UserId {
        self.account.certificate.user()
    }
}

fn create_trip() -> Request {
    CreateAlbum::new("trip").into()
}

/// Alice enters another album while the command for a code is under way.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_is_for_the_album_that_was_current_at_first() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    alice.ask(create_trip()).await.unwrap();
    let trip = alice.album().await;
    alice.ask(CreateAlbum::new("club").into()).await.unwrap();
    let invite = cli::api::Invite { role: "viewer".to_owned(), uses: 1 }.in_current_album();
    // The command looks for its album first, and the other one is entered right after that.
    let (made, ()) = tokio::join!(
        biased;
        alice.ask(invite.into()),
        alice.with(move |node| node.enter_album(trip))
    );
    let made: cli::api::InviteCode = made.unwrap().take().unwrap();
    assert_eq!(made.album, "club");
    alice.stop().await;
}

/// Alice has an older code with the same number, from another central.
#[tokio::test(flavor = "multi_thread")]
async fn the_newest_code_of_a_number_is_cancelled() {
    use node::invitations::own_codes;
    use node::invitations::own_codes::OwnCode;
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    let new_code = alice.with(|node| own_codes::all(node).remove(0)).await;
    let (id, words, until) = (InviteId([9; 16]), "carpet-monkey-lamp".to_owned(), new_code.until - 1);
    own_codes::store(&alice.handle, &OwnCode { id, words, until, ..new_code }).await.unwrap();
    let message: cli::api::DoneMessage =
        alice.ask(CancelInvite { number: code.number }.into()).await.unwrap().take().unwrap();
    assert!(message.done.contains(&code.to_string()), "{message:?}");
    alice.stop().await;
}

/// Alice's node dies between the grant, which is durable, and the answer. Bob asks again with the same message: he is
/// the same member, by the same one grant, and the code is used.
#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_claim_gets_the_same_membership() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("contributor").await;
    let mut bob = connect_by_hand(&server, "bob").await;
    let joiner = Joiner::new(code.clone(), [4; 32]);
    let (exchange, opened_offer) = bob.exchange_first_messages(&joiner, &code).await;
    // What Alice's node does with the claim, up to the answer.
    let (claim_message, user) = (bob.make_claim(&opened_offer), bob.user());
    let answering = alice.with(move |node| node.codes.take_exchange(&exchange).unwrap()).await;
    let claim = answering.responder.read_claim(&claim_message).unwrap();
    let (invite, inviter) = (answering.invite, answering.inviter);
    let granted = alice.with(move |node| {
        let durable = answer::grant_membership(node, &invite, &inviter, user, claim.name);
        // Whoever else shows the same invite, to a node that has forgotten all but the album.
        let second_grant =
            answer::grant_membership(node, &invite, &inviter, UserId([9; 32]), "mallory".to_owned());
        (durable, second_grant.map(|_| ()))
    });
    let (durable, second_grant) = granted.await;
    durable.unwrap().unwrap().await.unwrap().unwrap();
    assert_eq!(second_grant, Err(("denied", "the code was used by another".to_owned())));
    alice.stop().await;

    let alice = start_peer(dir.path(), &server, "alice").await;
    let (exchange, opened_offer) = bob.exchange_first_messages(&joiner, &code).await;
    bob.client.mail(exchange, bob.make_claim(&opened_offer), None).await.unwrap();
    let answer_message = bob.next_mail().await;
    assert!(opened_offer.read_answer(&answer_message).unwrap().refused.is_none());
    assert_eq!(alice.members().await, ["alice", "bob"]);
    let id = alice.album().await;
    let grants = alice.with(move |node| {
        let album = node.engine.album(&id).unwrap();
        let facts =
            album.ops().flat_map(|op| op.facts.iter().map(|text| text.fact.clone()).collect::<Vec<_>>());
        facts.filter(|fact| matches!(fact, Fact::Grant { .. })).count()
    });
    assert_eq!(grants.await, 1);
    wait_until("the code's end", async || alice.invites().await == ["used"]).await;
    alice.stop().await;
}

/// What a lying central hands to a node: it answers none of it.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_answers_for_real_invites_only_and_one_guess() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, carol) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "carol"));
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    carol.join(&code, 30).await.unwrap();
    let album = alice.album().await;
    let words = "carpet-monkey-lamp";
    let invite =
        |id: u8, role| Invite::new(InviteId([id; 16]), (album, role), words.to_owned(), u64::MAX >> 12);
    let number = 9;
    let first_message = |seed: u8| Joiner::new(SpokenCode::new(number, words), [seed; 32]).first_message();
    // Hands the invite and the first message over, as the central would. Returns whether the node answers.
    let is_answered = async |at: &Peer, sealed: Vec<u8>, first_message: Vec<u8>| {
        let (sealed, first_message) = (Bytes(sealed), Bytes(first_message));
        let offered = answer::answer_first_message(&at.handle, number, &sealed, &first_message);
        offered.await.is_some_and(|answer| answer.exchange.is_ok())
    };
    // Carol sees the album and may not invite: what she signs is worth nothing, also sealed for Alice.
    let by_carol = alice.sealed_invite(&carol, &invite(1, Role::Viewer)).await;
    assert!(!is_answered(&alice, by_carol, first_message(1)).await);
    // A real invite, but at Carol, who may not answer it.
    let to_carol = carol.sealed_invite(&alice, &invite(2, Role::Viewer)).await;
    assert!(!is_answered(&carol, to_carol.clone(), first_message(1)).await);
    // The same at Alice, who may. A second guess is not answered; the first one again is, as it is the same guess.
    let to_alice = alice.sealed_invite(&alice, &invite(2, Role::Viewer)).await;
    assert!(is_answered(&alice, to_alice.clone(), first_message(1)).await);
    assert!(!is_answered(&alice, to_alice.clone(), first_message(2)).await);
    assert!(is_answered(&alice, to_alice.clone(), first_message(1)).await);
    assert!(!is_answered(&alice, to_carol, first_message(1)).await, "a box of another device");
    // Not after a restart either: it was noted before the answer.
    alice.stop().await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    wait_until("her session", || alice.with(|node| node.signed_in && node.central.key.is_some())).await;
    assert!(!is_answered(&alice, to_alice.clone(), first_message(2)).await);
    assert!(is_answered(&alice, to_alice, first_message(1)).await);
    // A closed invite.
    let closed_invite = alice.sealed_invite(&alice, &invite(3, Role::Viewer)).await;
    answer::stop_answering(&alice.handle, InviteId([3; 16]), u64::MAX >> 12).await.unwrap();
    assert!(!is_answered(&alice, closed_invite, first_message(1)).await);
    let status: cli::api::NodeState =
        alice.ask(cli::api::Status::default().in_current_album().into()).await.unwrap().take().unwrap();
    assert_eq!(status.refused.get("central_code"), Some(&2));
    alice.stop().await;
    carol.stop().await;
}

/// A central that lies asks Alice's node at once with more guesses at a code for three than it has places: each place
/// is one guess, also after a restart, and each lets in one person.
#[tokio::test(flavor = "multi_thread")]
async fn a_code_for_three_is_three_guesses_and_three_members() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    alice.ask(create_trip()).await.unwrap();
    let (album, words, id) = (alice.album().await, "carpet-monkey-lamp", InviteId([4; 16]));
    let expiry = u64::MAX >> 12;
    let invite = Invite::new(id, (album, Role::Viewer), words.to_owned(), expiry).for_people(3);
    let sealed = Bytes(alice.sealed_invite(&alice, &invite).await);
    let first_message = |seed: u8| Bytes(Joiner::new(SpokenCode::new(9, words), [seed; 32]).first_message());
    let guesses = (1..=5).map(|seed| {
        let (handle, sealed, first_message) = (alice.handle.clone(), sealed.clone(), first_message(seed));
        tokio::spawn(async move {
            answer::answer_first_message(&handle, 9, &sealed, &first_message).await.is_some().then_some(seed)
        })
    });
    let mut answered = Vec::new();
    for guess in guesses.collect::<Vec<_>>() {
        answered.extend(guess.await.unwrap());
    }
    assert_eq!(answered.len(), 3, "{answered:?}");
    alice.stop().await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    wait_for_session(&alice).await;
    for seed in 1..=6 {
        let answer = answer::answer_first_message(&alice.handle, 9, &sealed, &first_message(seed)).await;
        assert_eq!(answer.is_some(), answered.contains(&seed), "{seed}");
    }

    let inviter = alice.with(|node| node.identity().unwrap().certificate).await;
    for (user, lets_in) in [(1, true), (2, true), (1, true), (3, true), (4, false)] {
        let (invite, inviter) = (invite.clone(), inviter.clone());
        let grant = move |node: &mut Node| {
            answer::grant_membership(node, &invite, &inviter, UserId([user; 32]), format!("user{user}"))
        };
        match alice.with(grant).await {
            Ok(durable) => {
                assert!(lets_in, "{user}");
                if let Some(durable) = durable {
                    durable.await.unwrap().unwrap();
                }
            }
            Err((code, _)) => assert!(!lets_in && code == "denied", "{user}"),
        }
    }
    assert_eq!(alice.members().await, ["alice", "user1", "user2", "user3"]);
    let doubled = alice.with(move |node| node.engine.album(&album).unwrap().invited_twice());
    assert_eq!(doubled.await, []);

    answer::stop_answering(&alice.handle, id, expiry).await.unwrap();
    assert!(
        answer::answer_first_message(&alice.handle, 9, &sealed, &first_message(answered[0])).await.is_none(),
        "it was ended"
    );
    alice.stop().await;
}

async fn wait_for_session(peer: &Peer) {
    wait_until("a session", || peer.with(|node| node.signed_in && node.central.key.is_some())).await;
}

/// Somebody stands between Bob and the central that Alice uses, and shows him a key of his own. Each side tells the
/// other which key it sees, where nobody in between can change it: the joiner leaves, the one who answers refuses.
#[tokio::test(flavor = "multi_thread")]
async fn both_sides_must_see_one_central() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    bob.with(|node| node.central.key = Some([1; 32])).await;
    let failure = bob.join(&code, 20).await.unwrap_err();
    assert_eq!(failure.code, cli::api::Code::Auth);
    assert!(failure.message.contains("do not see the same central"), "{failure:?}");
    wait_until("the code to be burnt", || async { alice.invites().await == ["burnt"] }).await;

    let code = alice.invite("viewer").await;
    let mut mallory = connect_by_hand(&server, "mallory").await;
    let joiner = Joiner::new(code.clone(), [4; 32]);
    let (exchange, opened_offer) = mallory.exchange_first_messages(&joiner, &code).await;
    mallory.key = Digest([1; 32]);
    let claim = mallory.make_claim(&opened_offer);
    mallory.client.mail(exchange, claim, None).await.unwrap();
    let refused = opened_offer.read_answer(&mallory.next_mail().await).unwrap().refused.unwrap();
    assert_eq!(refused.code, "auth");
    assert_eq!(alice.members().await, ["alice"]);
    alice.stop().await;
    bob.stop().await;
}

/// Mallory's program states another name than his: one that looks like Alice's, or another person's. He is let in by
/// his own name or not at all.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_member_gets_the_name_that_the_central_knows() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    connect_by_hand(&server, "carol").await;
    alice.ask(create_trip()).await.unwrap();
    let mut mallory = connect_by_hand(&server, "mallory").await;
    for name in ["al\u{200b}ice", "Alice", "carol", "nobody", "mallory"] {
        let code = alice.invite("viewer").await;
        let joiner = Joiner::new(code.clone(), [4; 32]);
        let (exchange, opened_offer) = mallory.exchange_first_messages(&joiner, &code).await;
        let certificate = Some(mallory.account.certificate.clone());
        let claim = opened_offer.make_claim(mallory.key, name, &mallory.account.device(), certificate);
        mallory.client.mail(exchange, claim, None).await.unwrap();
        let refused = opened_offer.read_answer(&mallory.next_mail().await).unwrap().refused;
        let code = refused.map(|refused| refused.code);
        assert_eq!(code.as_deref(), (name != "mallory").then_some("denied"), "{name:?}");
    }
    assert_eq!(alice.members().await, ["alice", "mallory"]);
    alice.stop().await;
}

/// Whoever may let people in can state any name. One that looks like another's is shown with the first digits of its
/// user's id, and whom this home knew by it first is called as before.
#[tokio::test(flavor = "multi_thread")]
async fn members_with_similar_names_are_told_apart() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    bob.join(&code, 30).await.unwrap();
    let album = alice.album().await;
    let names_stated = [
        (7, "al\u{200b}ice", "al\u{200b}ice~07070707"),
        (8, "alice", "alice~08080808"),
        (9, "bo\u{ad}b", "bo\u{ad}b~09090909"),
        (10, "Bob", "Bob"),
        (11, "carol", "carol~0b0b0b0b"),
        (12, "carol", "carol~0c0c0c0c"),
    ];
    let written = alice.with(move |node| {
        let grants = names_stated.map(|(id, name, _)| Fact::Grant {
            user: UserId([id; 32]),
            role: Role::Viewer,
            name: name.to_owned(),
            at: 1,
            invite: None,
        });
        let now = node.now();
        let token = node.engine.edit(now, album, grants.to_vec(), Vec::new()).unwrap();
        node.durable(token)
    });
    written.await.await.unwrap().unwrap();
    let alice_id = alice.with(|node| node.user().unwrap()).await;
    let bob_id = bob.with(|node| node.user().unwrap()).await;
    let expect = names_stated.map(|(_, _, shown)| shown.to_owned());
    for peer in [&alice, &bob] {
        let find_names = move |node: &mut Node| {
            let others = names_stated.map(|(id, _, _)| node.name_of(&UserId([id; 32])));
            (node.name_of(&alice_id), node.name_of(&bob_id), others)
        };
        // News and lists speak of what is on disk.
        wait_until("all of them to be told apart", || async { peer.with(find_names).await.2 == expect })
            .await;
        let (alice, bob, _) = peer.with(find_names).await;
        assert_eq!((alice.as_str(), bob.as_str()), ("alice", "bob"));
    }
    // They can be named as they are shown.
    alice.ask(RemoveUser::new("alice~08080808").in_current_album().into()).await.unwrap();
    assert_eq!(alice.members().await.len(), 7);
    alice.stop().await;
    bob.stop().await;
}

/// A try that was cut off when the answer was on its way: the album is entered all the same by the same code.
#[tokio::test(flavor = "multi_thread")]
async fn a_join_that_was_cut_off_goes_on() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    // Bob hangs up once Alice's grant is on its way.
    let granted = async {
        wait_until("the grant", || async { alice.members().await.len() == 2 }).await;
    };
    tokio::select! {
        () = granted => {}
        joined = bob.join(&code, 30) => drop(joined.unwrap()),
    }
    if bob.with(|node| node.current_album.is_none()).await {
        let joined = bob.join(&code, 30).await;
        joined.unwrap();
    }
    assert_eq!(alice.members().await, ["alice", "bob"]);
    alice.stop().await;
    bob.stop().await;
}

/// Starts `approve-device`. Returns its code, and the task that waits until a new device has used it.
async fn start_approval(peer: &Peer) -> (SpokenCode, tokio::task::JoinHandle<Result<Reply, Failure>>) {
    let password = cli::api::Secret("a password".to_owned());
    let code = {
        let it: cli::api::DeviceCode =
            peer.ask(ApproveDevice { password }.into()).await.unwrap().take().unwrap();
        SpokenCode::parse(&it.code).unwrap()
    };
    let (steps, _hears) = mpsc::channel(8);
    let approval = tokio::spawn(cli::carry_out(cli::api::Approval {}.into(), peer.handle.clone(), steps));
    wait_until("the wait", || peer.with(|node| node.codes.approval_outcome.is_none())).await;
    (code, approval)
}

/// Alice stops the command that waits. The root key then leaves the memory, and the code's number leads nowhere.
#[tokio::test(flavor = "multi_thread")]
async fn a_device_code_ends_when_nobody_waits_for_it() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    let bob = connect_by_hand(&server, "bob").await;
    let (code, approval) = start_approval(&alice).await;
    assert!(alice.with(|node| node.codes.device_approval.is_some()).await);
    approval.abort();
    wait_until("the end of the code", || alice.with(|node| node.codes.device_approval.is_none())).await;
    let first_message = Joiner::new(code.clone(), [4; 32]).first_message();
    wait_until("the end of its number", || async {
        let result = bob.client.knock(code.number, first_message.clone()).await;
        result.is_err_and(|error| error.code() == Some(central::proto::Code::NotFound))
    })
    .await;
    alice.stop().await;
}

/// A central that lies has Alice's machine answer Mallory's guesses, one exchange after the other: it answers the first
/// one, and certifies nothing that was not claimed with the words.
#[tokio::test(flavor = "multi_thread")]
async fn a_device_code_allows_one_guess() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    let mallory = connect_by_hand(&server, "mallory").await;
    let (code, approval) = start_approval(&alice).await;
    let mut guess = SpokenCode::new(code.number, "abandon-ability-able");
    if guess == code {
        guess = SpokenCode::new(code.number, "able-ability-abandon");
    }
    for (number, expected) in [(1, true), (2, false)] {
        let exchange = ExchangeId([number; 16]);
        let first_message = Bytes(Joiner::new(guess.clone(), [number; 32]).first_message());
        let (handle, client) = (alice.handle.clone(), mallory.client.clone());
        device::answer_knock(handle, client, (exchange, code.number), first_message).await;
        let answered = alice.with(move |node| node.codes.is_answering(&exchange)).await;
        assert_eq!(answered, expected, "guess {number}");
    }
    let (handle, client) = (alice.handle.clone(), mallory.client.clone());
    device::answer_claim(handle, client, ExchangeId([1; 16]), Bytes(Vec::new())).await;
    let failure = approval.await.unwrap().unwrap_err();
    assert_eq!(failure.code, cli::api::Code::Auth, "{failure:?}");
    assert!(alice.with(|node| node.codes.device_approval.is_none()).await);
    alice.stop().await;
}

/// Somebody stands in between: the new machine sees another central than the old one. It gets no certificate, and the
/// code is burnt.
#[tokio::test(flavor = "multi_thread")]
async fn a_device_that_sees_another_central_gets_no_certificate() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    let mut bob = connect_by_hand(&server, "bob").await;
    let (code, approval) = start_approval(&alice).await;
    let joiner = Joiner::new(code.clone(), [4; 32]);
    let begun_exchange = bob.client.knock(code.number, joiner.first_message()).await.unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Device, &bob.next_mail().await).unwrap();
    let device = crdt::keys::KeyPair::from_seed(&[5; 32]);
    let claim_message = opened_offer.make_claim(Digest([9; 32]), "laptop", &device, None);
    bob.client.mail(begun_exchange.exchange, claim_message, None).await.unwrap();
    let answer = opened_offer.read_answer(&bob.next_mail().await).unwrap();
    assert_eq!(answer.refused.unwrap().code, "auth");
    assert!(answer.cert.is_none() && answer.sealed_root.is_none());
    assert_eq!(approval.await.unwrap().unwrap_err().code, cli::api::Code::Auth);
    assert_eq!(alice.with(|node| node.my_devices().count()).await, 0);
    alice.stop().await;
}

/// The connection with the central breaks while the certificate is on its way. Alice is not told that no machine was added,
/// as the laptop may have it.
#[tokio::test(flavor = "multi_thread")]
async fn a_device_whose_answer_was_not_confirmed_may_be_added() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    let mut bob = connect_by_hand(&server, "bob").await;
    let (code, approval) = start_approval(&alice).await;
    let joiner = Joiner::new(code.clone(), [4; 32]);
    let begun_exchange = bob.client.knock(code.number, joiner.first_message()).await.unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Device, &bob.next_mail().await).unwrap();
    let laptop = crdt::keys::KeyPair::from_seed(&[5; 32]);
    let claim_message = opened_offer.make_claim(bob.key, "laptop", &laptop, None);
    let lost_server = start_central(&dir.path().join("lost")).await;
    let lost_address = lost_server.local_addr().to_string();
    let (lost_client, _) = Client::connect(&lost_address, Pin::FirstUse).await.unwrap();
    lost_server.shutdown().await;
    let (handle, exchange) = (alice.handle.clone(), begun_exchange.exchange);
    device::answer_claim(handle, lost_client, exchange, Bytes(claim_message)).await;
    let failure = approval.await.unwrap().unwrap_err();
    assert_eq!(failure.code, cli::api::Code::Unreachable, "{failure:?}");
    assert!(failure.message.contains("may be yours now, or not"), "{failure:?}");
    assert_eq!(alice.with(|node| node.my_devices().count()).await, 1);
    alice.stop().await;
}
