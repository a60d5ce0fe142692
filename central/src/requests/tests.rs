//! What the built-in central does with requests from other computers. Tests with sockets come from the loopback address.

use crdt::id::AlbumId;
use crdt::keys::{Certificate, Domain, KeyPair};

use super::*;
use crate::hub::Core;
use crate::proto::{Bytes, End, KnockOk, LookupOk, MailboxKind, SealedBox};
use crate::store::Store;

const HERE: [u8; 4] = [127, 0, 0, 1];
const AFAR: [u8; 4] = [192, 0, 2, 9];

struct Computer {
    handler: RequestHandler,
    device: KeyPair,
    cert: Certificate,
}

impl Computer {
    fn connect(hub: &Hub, number: u8, address: [u8; 4]) -> Computer {
        let (root, device) = (KeyPair::from_seed(&[number; 32]), KeyPair::from_seed(&[number + 100; 32]));
        let handler = RequestHandler::new(hub.clone(), number.into(), address.into(), Nonce([number; 32]));
        Computer { handler, cert: Certificate::issue(&root, &device.public()), device }
    }

    /// Returns the answer as JSON.
    async fn ask(&mut self, ask: Ask) -> Result<String, Code> {
        let answer = self.handler.on_ask(ask).await;
        answer.map(|answer| answer.get().to_owned()).map_err(|failure| failure.code)
    }

    async fn claim(&mut self, name: &str) -> Result<String, Code> {
        let sig = self.device.sign(Domain::Session, &[self.handler.nonce.0, self.cert.device.0].concat());
        self.ask(Ask::Resume { cert: self.cert.clone(), sig, name: Some(name.to_owned()) }).await
    }

    async fn open_code(&mut self) -> Result<String, Code> {
        let boxes = vec![SealedBox { device: self.cert.device, sealed: Bytes(vec![1]) }];
        let (kind, album) = (MailboxKind::Album, Some(AlbumId([5; 32])));
        self.ask(Ask::MailboxOpen { kind, album, boxes, ttl_ms: 600_000, uses: 2, number: Some(7) }).await
    }

    async fn finds(&mut self, name: &str) -> Option<crdt::id::UserId> {
        let answer = self.ask(Ask::Lookup { name: name.to_owned() }).await.ok()?;
        Some(serde_json::from_str::<LookupOk>(&answer).unwrap().user)
    }

    /// Lets a guest who calls themselves `bob` try the code.
    async fn answer(&mut self, guest: &mut Computer, end: End) {
        let knocked = guest.ask(Ask::Knock { number: 7, body: Bytes(vec![2]) }).await.unwrap();
        let exchange = serde_json::from_str::<KnockOk>(&knocked).unwrap().exchange;

        self.ask(Ask::Mail { exchange, body: Bytes(vec![3]), end: None }).await.unwrap();
        assert_eq!(self.finds("bob").await, Some(guest.cert.user()), "whoever answers checks the name");
        self.ask(Ask::Mail { exchange, body: Bytes(vec![4]), end: Some(end) }).await.unwrap();
    }
}

#[tokio::test]
async fn the_built_in_central_registers_only_its_own_computer_and_whoever_proves_a_code() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("central.db");
    let (store, setup, rows) = Store::open(&path).unwrap();
    let (hub, _writer) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
    let stored_names = || -> String {
        let database = rusqlite::Connection::open(&path).unwrap();
        database
            .query_row("SELECT group_concat(name ORDER BY name) FROM account", [], |row| row.get(0))
            .unwrap()
    };

    // A central that somebody has started on purpose takes anybody.
    Computer::connect(&hub, 4, AFAR).claim("carol").await.unwrap();
    hub.core.lock().registry.serve_as_built_in();

    let mut alice = Computer::connect(&hub, 1, HERE);
    let (mut eve, mut bob) = (Computer::connect(&hub, 2, AFAR), Computer::connect(&hub, 3, AFAR));
    alice.claim("alice").await.unwrap();
    assert_eq!(eve.claim("bob").await, Err(Code::Denied), "no code is open");

    // Eve is quicker than Bob, but she does not know the words.
    alice.open_code().await.unwrap();
    eve.claim("bob").await.unwrap();
    assert_eq!(eve.open_code().await, Err(Code::Denied));
    assert_eq!(eve.ask(Ask::EscrowPut { sealed: Some(Bytes(vec![1])) }).await, Err(Code::Denied));
    assert_eq!(alice.finds("bob").await, None);
    alice.answer(&mut eve, End::Burnt).await;
    assert_eq!((alice.finds("bob").await, stored_names()), (None, "alice,carol".to_owned()));

    bob.claim("bob").await.unwrap();
    alice.answer(&mut bob, End::Used).await;
    assert_eq!(
        (alice.finds("bob").await, stored_names()),
        (Some(bob.cert.user()), "alice,bob,carol".to_owned())
    );
    assert_eq!(eve.claim("bob").await, Err(Code::Exists));
    assert_eq!(eve.claim("eve").await, Err(Code::Denied), "the code is used up");
}
