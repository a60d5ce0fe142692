//! Fuzz target: messages of a live stage's coordinator, for a device that follows it.

use ::stage::limits::{EVENTS_MAX, MESSAGE_BYTES_MAX, QUEUE_MAX};
use ::stage::{Action, Event, MemberAct, Stage, is_stage};
use crdt::Author;
use crdt::id::{AlbumId, BlobHash, Incarnation};
use crdt::keys::{Certificate, KeyPair};

use crate::{Seed, seed};

const ALBUM: AlbumId = AlbumId([7; 32]);
/// The wall clock at the beginning, in milliseconds since 1970.
const WALL_MS: u64 = 1_800_000_000_000;
/// Most messages of an input. The rest is ignored.
const LINES_MAX: usize = 300;

/// Two members. The second has the higher device key and so coordinates.
fn authors() -> [Author; 2] {
    let mut both = [1, 2].map(|n| {
        let (root, device) = (KeyPair::from_seed(&[n + 10; 32]), KeyPair::from_seed(&[n; 32]));
        let certificate = Certificate::issue(&root, &device.public());
        Author { device, certificate, incarnation: Incarnation([0; 16]) }
    });
    both.sort_by_key(|author| author.certificate.device);
    both
}

fn start_stage(author: &Author) -> Stage {
    let mut stage = Stage::new(author.clone(), ALBUM);
    let members = authors().iter().map(Author::user).collect();
    stage.handle(1, WALL_MS, Event::Members(members));
    stage
}

fn heard_event(from: &Author, payload: Vec<u8>) -> Event {
    Event::Message { from: from.certificate.device, user: from.user(), payload }
}

/// Each line of the input is a message.
pub fn run(data: &[u8]) {
    let [me, coordinator] = authors();
    let mut stage = start_stage(&me);
    for (payload, now) in data.split(|byte| *byte == b'\n').take(LINES_MAX).zip((100..).step_by(100)) {
        stage.handle(now, WALL_MS + now, heard_event(&coordinator, payload.to_vec()));
        while let Some(action) = stage.poll() {
            if let Action::Send(payload) = action {
                assert!(is_stage(&payload) && payload.len() <= MESSAGE_BYTES_MAX);
            }
        }
        assert!(stage.next_timer().is_none_or(|at| at > now));
    }
    let events: Vec<_> = stage.events().map(|event| (event.lamport, event.device)).collect();
    // A full list still takes the end of the vote, of each turn and of the stage.
    assert!(events.is_sorted() && events.len() <= 4 * EVENTS_MAX + QUEUE_MAX + 3);
}

/// The messages of the coordinator while the other member opens a stage and both vote.
fn record_vote() -> Vec<Vec<u8>> {
    let authors = authors();
    let mut stages = [start_stage(&authors[0]), start_stage(&authors[1])];
    let mut messages = Vec::new();
    for now in (50..6_000).step_by(50) {
        let vote = || MemberAct::Vote { round: 1, recipe: "sepia".into() };
        let act = match now {
            50 => Some((0, MemberAct::Open { image: BlobHash([1; 32]), name: "sunset.jpg".into() })),
            2_000 => Some((0, MemberAct::Ask {})),
            2_500 => Some((
                0,
                MemberAct::Propose { recipes: vec!["sepia".into(), "oil:4".into()], vote_ms: 1_000 },
            )),
            3_000 => Some((0, vote())),
            3_100 => Some((1, vote())),
            4_500 => Some((0, vote())),
            5_000 => Some((1, MemberAct::Close {})),
            _ => None,
        };
        if let Some((member, act)) = act {
            stages[member].act(now, WALL_MS + now, act).unwrap();
        }
        stages.iter_mut().for_each(|stage| stage.handle(now, WALL_MS + now, Event::Tick));
        while let Some((from, action)) = (0..2).find_map(|n| Some((n, stages[n].poll()?))) {
            if let Action::Send(payload) = action {
                if from == 1 {
                    messages.push(payload.clone());
                }
                stages[1 - from].handle(now, WALL_MS + now, heard_event(&authors[from], payload));
            }
        }
    }
    messages
}

pub fn seeds() -> Vec<Seed> {
    let messages = record_vote();
    let is_no_beat = |payload: &&Vec<u8>| !payload.windows(6).any(|part| part == b"\"beat\"");
    let mut seeds = vec![seed("vote", messages.join(&b'\n'))];
    let single_messages = messages.iter().filter(is_no_beat).zip(0..);
    seeds.extend(single_messages.map(|(payload, number)| seed(&format!("say-{number:02}"), payload.clone())));
    seeds
}

pub fn large() -> Vec<Vec<u8>> {
    let prefix = r#"{"v":1,"kind":"stage","say":"#;
    let zeros = crdt::id::Digest([0; 32]);
    let page = |item: &str| {
        let items = format!("{item},").repeat((MESSAGE_BYTES_MAX - 300) / (item.len() + 1));
        let page = format!(r#"{{"from":0,"after":"{zeros}","entries":[{items}{item}]}}"#);
        format!(r#"{prefix}{{"events":{{"term":1,"phase_ms":0,"page":{page}}}}}}}"#).into_bytes()
    };
    vec![page("0"), page("{}"), page("[]"), vec![b'{'; MESSAGE_BYTES_MAX], vec![b'\n'; 1024 * 1024]]
}
