//! Alice's engine and its only peer, Bob. What Bob sends is the input.
//!
//! The first character of a line says what it is: `g` a gossip message, `?` a request, `!` a frame of the answer to the engine's
//! oldest request, `.` the end of that answer, `x` the answer breaks off, `~` time passes until the next timer is due.

use std::collections::{BTreeSet, VecDeque};

use crdt::id::HeaderHash;
use engine::limits::{ANSWER_BYTES_MAX, FRAME_BYTES_MAX, GOSSIP_BYTES_MAX};
use engine::wire::{Call, decode_call, decode_message};
use engine::{Action, AskId, CallId, Config, Engine, Event, Me, Strategy};
use serde_json::value::RawValue;

use crate::album::{ALICE, BOB, author, scene};
use crate::op::{check_another_order, read_everything};

/// Most lines of an input. The rest is ignored.
const LINES_MAX: usize = 64;

pub(crate) struct Talk {
    engine: Engine,
    now: u64,
    calls_received: u64,
    /// The engine's requests that are not answered yet, oldest first.
    open_requests: VecDeque<(AskId, Call)>,
    /// Ops that are on the engine's disk.
    ops_on_disk: BTreeSet<HeaderHash>,
}

impl Talk {
    pub(crate) fn new() -> Talk {
        let config = Config { strategy: Strategy::Op, anti_entropy: true };
        let mut engine = Engine::new(config, [1; 32]);
        engine.sign_in(Some(Me { author: author(ALICE), name: "alice".to_owned() }));
        let mut talk = Talk {
            engine,
            now: 0,
            calls_received: 0,
            open_requests: VecDeque::new(),
            ops_on_disk: scene().ops.iter().map(|op| op.hash).collect(),
        };
        let (album, ops) = (scene().album.id(), scene().ops.clone());
        talk.pass_event(Event::Loaded { album, ops });
        let certificate = author(BOB).certificate;
        talk.pass_event(Event::LinkUp { peer: certificate.device, certificate, is_dialled: true });
        talk
    }

    /// Sends all lines of an input to the engine. Lines with ops are sent a second time with valid signatures.
    pub(crate) fn send_lines(&mut self, lines: &[u8]) {
        for line in lines.split(|byte| *byte == b'\n').take(LINES_MAX) {
            let Some((kind, body)) = line.split_first() else {
                continue;
            };
            self.send_line(*kind, body.to_vec());
            if let (b'g' | b'!', Some(signed)) = (kind, sign_ops_again(body)) {
                self.send_line(*kind, signed);
            }
        }
    }

    fn send_line(&mut self, kind: u8, body: Vec<u8>) {
        let peer = author(BOB).certificate.device;
        match kind {
            b'g' => self.pass_event(Event::Gossip { album: scene().album.id(), from: peer, payload: body }),
            b'?' => {
                self.calls_received += 1;
                let call = CallId(self.calls_received);
                self.pass_event(Event::Called { call, peer, body });
            }
            b'!' => {
                if let Some((ask, _)) = self.open_requests.front() {
                    let ask = *ask;
                    self.pass_event(Event::Frame { ask, frame: body });
                }
            }
            b'.' | b'x' => {
                if let Some((ask, _)) = self.open_requests.pop_front() {
                    let whole = kind == b'.';
                    self.pass_event(Event::Ended { ask, whole });
                }
            }
            b'~' => {
                if let Some(due) = self.engine.next_timer() {
                    self.now = self.now.max(due);
                    self.pass_event(Event::Tick);
                }
            }
            _ => {}
        }
    }

    /// Passes an event to the engine and checks its actions. Its writes succeed at once.
    fn pass_event(&mut self, event: Event) {
        self.engine.handle(self.now, event);
        while let Some(action) = self.engine.poll() {
            match action {
                Action::Persist { token, ops, .. } => {
                    for op in ops {
                        assert!(self.ops_on_disk.insert(op.hash), "written twice");
                        assert!(!scene().is_forged(&op), "a forged op is written");
                    }
                    self.engine.handle(self.now, Event::Persisted { token });
                }
                Action::Ask { ask, body, .. } => {
                    let call = decode_call(&body).expect("an engine asks what it understands");
                    self.open_requests.push_back((ask, call));
                }
                Action::Answer { frames, .. } => {
                    assert!(frames.iter().all(|frame| frame.len() <= FRAME_BYTES_MAX), "a frame too long");
                    assert!(
                        frames.iter().map(Vec::len).sum::<usize>() <= ANSWER_BYTES_MAX,
                        "an answer too long"
                    );
                }
                Action::Publish { payload, .. } => {
                    assert!(payload.len() <= GOSSIP_BYTES_MAX && decode_message(&payload).is_ok());
                }
                _ => {}
            }
        }
        self.engine.check_invariants();
        let due = self.engine.next_timer();
        assert!(due.is_none_or(|due| due > self.now), "due at once: a hot loop");
    }

    /// The engine's oldest request that is not answered yet.
    pub(crate) fn oldest_request(&self) -> Option<&Call> {
        self.open_requests.front().map(|(_, call)| call)
    }

    /// Checks the engine's state at the end of an input.
    pub(crate) fn finish(mut self) {
        // Break off all answers that are still open.
        for _ in 0..LINES_MAX {
            self.send_line(b'x', vec![]);
        }
        let id = scene().album.id();
        let mut album = self.engine.album(&id).expect("the album stays").clone();
        album.check_invariants().unwrap();
        if self.ops_on_disk.len() > scene().ops.len() {
            check_another_order(&album);
            read_everything(&mut album);
        }
        self.engine.obtainable(&id);
        self.engine.access();
        self.engine.standing(&id);
    }
}

/// Signs the ops of a message or an answer again. `None` if there are none, or if they cannot be read.
fn sign_ops_again(body: &[u8]) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(body).ok()?;
    let (head, rest) = text.split_once(r#""ops":["#)?;
    let list = format!("[{rest}");
    let mut values = serde_json::Deserializer::from_str(&list).into_iter::<Vec<Box<RawValue>>>();
    let ops = values.next()?.ok()?;
    let tail = &list[values.byte_offset()..];
    let signed = ops.iter().take(16).map(|op| scene().sign_again(op.get()));
    let signed: Vec<String> = signed.collect::<Option<_>>()?;
    (!signed.is_empty()).then(|| format!(r#"{head}"ops":[{}]{tail}"#, signed.join(",")).into_bytes())
}
