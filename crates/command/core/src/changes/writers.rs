//! The names of those who write into an album, as they stand in a *dot* such as `alice/9f86:12`, and the way back from a dot to
//! its change. A dot is a writer (an *actor*) and the number of one of its facts.

use crdt::id::ActorId;

use crate::prelude::*;

/// Digits of a device's key that an actor's name has; more if they do not tell the album's devices apart.
const DEVICE_DIGITS: usize = 4;
/// Hex digits of a device's key.
const KEY_DIGITS: usize = 64;

/// One writer of ops: a device of a user. A device has a new actor if its data folder was restored from a copy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Actor {
    /// Its id, base64url.
    pub actor: String,
    /// `user/device`, with the first digits of the device's key; `user/device/2` for the device's second actor.
    pub name: String,
    pub user: String,
    pub device: String,
}

/// Lists the actors, each with a name: `user/device`, with enough digits to tell all devices apart. If a device has several
/// actors, all but the first by id are numbered.
pub fn list_actors(node: &Snapshot, album: &Album) -> Vec<Actor> {
    let views = album.actor_views();
    let mut actor_counts: BTreeMap<PublicKey, u64> = BTreeMap::new();
    let digits = digits_to_tell_apart(views.iter().map(|view| view.device.hex()).collect());
    let actors = views.iter().map(|view| {
        let (user, device) = (node.name_of(&view.user), view.device.hex());
        let actor_number = actor_counts.entry(view.device).or_default();
        *actor_number += 1;
        let mut name = format!("{user}/{}", &device[..digits]);
        if *actor_number > 1 {
            name.push_str(&format!("/{actor_number}"));
        }
        Actor { actor: view.actor.to_string(), name, user, device }
    });
    actors.collect()
}

/// How many first digits are needed so that no two of these keys, in hex, read the same.
fn digits_to_tell_apart(mut keys: Vec<String>) -> usize {
    keys.sort();
    keys.dedup();
    let tells_apart = |digits: usize| keys.windows(2).all(|pair| pair[0][..digits] != pair[1][..digits]);
    (DEVICE_DIGITS..KEY_DIGITS).find(|digits| tells_apart(*digits)).unwrap_or(KEY_DIGITS)
}

/// The op that has a dot as any command prints it: `alice/9f86:12`, `alice:12`, or `alice:9-12` for the last of these.
/// `None` if the text is no dot of a writer of this album.
pub(super) fn op_with_dot(node: &Snapshot, album: &Album, text: &str) -> Result<Option<CommandId>> {
    let Some((writer, numbers)) = text.rsplit_once(':') else { return Ok(None) };
    let last_number = numbers.split_once('-').map_or(numbers, |(_, last)| last);
    let Ok(seq) = last_number.parse::<u64>() else { return Ok(None) };

    // Both lists have the same order.
    let mut names: BTreeMap<ActorId, String> = BTreeMap::new();
    for (view, actor) in album.actor_views().into_iter().zip(list_actors(node, album)) {
        if actor.name == writer || actor.user == writer || actor.actor == writer {
            names.insert(view.actor, actor.name);
        }
    }
    if names.is_empty() {
        return Ok(None);
    }

    let mut ops =
        album.op_views().filter(|op| names.contains_key(&op.actor) && (op.first..=op.last).contains(&seq));
    match (ops.next(), ops.next()) {
        (Some(op), None) => Ok(Some(op.hash)),
        (None, _) => {
            let message = format!("this computer has no change {text} of {}", album.name());
            Err(Failure::new(Code::NotFound, message, "\0/getOrSet ends with the last dot of each writer"))
        }
        (Some(op), Some(_)) => {
            let hint = format!("write {}:{seq}, or give an ID from \0/log", names[&op.actor]);
            Err(Failure::new(Code::Ambiguous, format!("several changes have the dot {text}"), hint))
        }
    }
}
