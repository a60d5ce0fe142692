//! Drives three engines through a network partition, all in memory.
//!
//! An engine does no input or output. This file is its *shell*: it takes the actions of each engine, and turns them into
//! events for the others. To run it:
//!
//! ```text
//! cargo test -p engine -p workspace-hack --example partition -- --nocapture
//! ```

use std::collections::BTreeSet;

use crdt::Author;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use engine::{Action, AskId, CallId, Config, EditError, Engine, Event, Me, Strategy};

const NAMES: [&str; 3] = ["alice", "bob", "carol"];
const ALICE: usize = 0;
const BOB: usize = 1;
const CAROL: usize = 2;

#[derive(Default)]
struct Network {
    engines: Vec<Engine>,
    certificates: Vec<Certificate>,
    /// Which peers can reach each other, as (from, to).
    links: BTreeSet<(usize, usize)>,
    /// For each request, who asked and the asker's number for it. The index is the request's `CallId`.
    requests: Vec<(usize, AskId)>,
    /// The simulated time in milliseconds.
    now: u64,
}

impl Network {
    fn add_peer(&mut self, name: &str) {
        // A real program takes these seeds from a random source.
        let seed = self.engines.len() as u8;
        let root = KeyPair::from_seed(&[seed; 32]);
        let device = KeyPair::from_seed(&[seed + 100; 32]);

        let certificate = Certificate::issue(&root, &device.public());
        self.certificates.push(certificate.clone());

        let author = Author { device, certificate, incarnation: Incarnation([seed; 16]) };
        let mut engine = Engine::new(Config { strategy: Strategy::Op, anti_entropy: true }, [seed; 32]);
        engine.sign_in(Some(Me { author, name: name.to_owned() }));
        self.engines.push(engine);
    }

    fn set_link(&mut self, one: usize, other: usize, is_up: bool) {
        for (from, to) in [(one, other), (other, one)] {
            let certificate = self.certificates[to].clone();
            let peer = certificate.device;

            if is_up {
                self.links.insert((from, to));
                self.engines[from]
                    .handle(self.now, Event::LinkUp { peer, certificate, is_dialled: from == one });
            } else {
                self.links.remove(&(from, to));
                self.engines[from].handle(self.now, Event::LinkDown { peer });
            }
        }
    }

    /// Does one action of the engine `from`.
    fn perform(&mut self, from: usize, action: Action) {
        let sender = self.certificates[from].device;
        let mut reachable = (0..NAMES.len()).filter(|to| self.links.contains(&(from, *to)));

        match action {
            // A real shell writes the ops to its disk first. The engine sends nothing about them until then.
            Action::Persist { token, .. } => self.engines[from].handle(self.now, Event::Persisted { token }),
            Action::Publish { album, payload } => {
                for to in reachable {
                    self.engines[to]
                        .handle(self.now, Event::Gossip { album, from: sender, payload: payload.clone() });
                }
            }
            Action::Ask { ask, peer, body } => {
                let call = CallId(self.requests.len() as u64);
                self.requests.push((from, ask));

                if let Some(to) = reachable.find(|to| self.certificates[*to].device == peer) {
                    self.engines[to].handle(self.now, Event::Called { call, peer: sender, body });
                }
            }
            Action::Answer { call, frames } => {
                let (asker, ask) = self.requests[call.0 as usize];

                for frame in frames {
                    self.engines[asker].handle(self.now, Event::Frame { ask, frame });
                }
                self.engines[asker].handle(self.now, Event::Ended { ask, whole: true });
            }
            // The other actions concern image files, restarts and the user interface, which this example does not have.
            _ => {}
        }
    }

    /// Lets ten simulated seconds pass, and returns the chat that each peer shows afterwards.
    fn run(&mut self, title: &str, album: AlbumId) -> Vec<Vec<String>> {
        for _ in 0..100 {
            self.now += 100;
            self.engines.iter_mut().for_each(|engine| engine.handle(self.now, Event::Tick));

            while let Some((from, action)) = self.next_action() {
                self.perform(from, action);
            }
        }

        println!("{title}");
        let mut chats = Vec::new();

        for (name, engine) in NAMES.iter().zip(&self.engines) {
            let replica = engine.album(&album).expect("every peer has opened the album");
            let chat: Vec<String> = replica.chat().map(|line| line.text).collect();

            println!("  {name:5}  digest {}  chat {chat:?}", &replica.digest().hex()[..8]);
            chats.push(chat);
        }
        chats
    }

    fn next_action(&mut self) -> Option<(usize, Action)> {
        self.engines.iter_mut().enumerate().find_map(|(index, engine)| Some((index, engine.poll()?)))
    }
}

fn main() -> Result<(), EditError> {
    let mut net = Network::default();
    NAMES.into_iter().for_each(|name| net.add_peer(name));

    let (album, _) = net.engines[ALICE].create("trip", 0)?;

    for member in [BOB, CAROL] {
        let user = net.certificates[member].user();
        let grant =
            Fact::Grant { user, role: Role::Viewer, name: NAMES[member].to_owned(), at: 0, invite: None };

        net.engines[ALICE].edit(net.now, album, vec![grant], Vec::new())?;
        net.engines[member].open(net.now, album);
        net.set_link(ALICE, member, true);
    }
    net.run("Bob and Carol have joined:", album);

    net.set_link(ALICE, CAROL, false);
    net.engines[ALICE].say(net.now, album, "lake?".to_owned(), 0)?;
    net.engines[CAROL].say(net.now, album, "hills?".to_owned(), 0)?;

    let chats = net.run("Carol is cut off, and both sides write:", album);
    assert_eq!(chats, [["lake?"], ["lake?"], ["hills?"]]);

    // Carol never reaches Alice again. Bob passes on the ops of both, when the engines compare their albums.
    net.set_link(BOB, CAROL, true);

    let chats = net.run("Carol reaches Bob:", album);
    assert!(chats.iter().all(|chat| chat.len() == 2 && *chat == chats[ALICE]));
    Ok(())
}

#[test]
fn the_three_engines_converge() -> Result<(), EditError> {
    main()
}
