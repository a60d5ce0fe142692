//! Carries the JSON keys that replies got after their structs were released.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::fields::Fields;
use crate::command::Result;
use crate::printing::json_line;
use crate::registry::Reply;
use messages::{Code, Failure};

/// Marks a struct whose fields are added keys of a reply. It has `#[serde(default)]`, because an older node does not send them,
/// and it leaves out each key that is empty. `scripts/lint/reply_types.py` finds the keys by this mark.
pub trait ReplyKeys: Default + Serialize + DeserializeOwned {}

/// The added keys of one reply. `--json` prints them after the reply's own.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AddedKeys(Fields);

impl AddedKeys {
    /// The keys that this struct knows.
    /// Errors: `internal` if a newer node has sent a value that this program does not know.
    pub fn read<K: ReplyKeys>(&self) -> Result<K> {
        self.0.read().map_err(|error| {
            let message = format!("a part of the answer is not understood by this calotype: {error}");
            Failure::new(Code::Internal, message, node::other_version_hint())
        })
    }

    /// Adds these keys to a line with one JSON object.
    pub(crate) fn add_to_json(&self, line: String) -> String {
        // The line of the keys is `{"schema":1,KEYS}`, and has no comma if none is set.
        let own_line = json_line::to_line(self);

        match (line.strip_suffix("}\n"), own_line.split_once(',')) {
            (Some(beginning), Some((_, keys))) => format!("{beginning},{keys}"),
            _ => line,
        }
    }
}

/// A reply with its added keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExtendedReply {
    pub(crate) keys: AddedKeys,
    pub(crate) reply: Box<Reply>,
}

impl Reply {
    /// This reply with further added keys. It gets no envelope while it has none.
    pub fn with_keys(self, added: &impl ReplyKeys) -> Reply {
        let (mut keys, reply) = match self {
            Reply::Extended(extended) => (extended.keys, *extended.reply),
            reply => (AddedKeys::default(), reply),
        };
        keys.0.add(added);

        if keys.0.is_empty() {
            return reply;
        }
        Reply::Extended(ExtendedReply { keys, reply: Box::new(reply) })
    }

    /// Those of this reply's added keys that the struct knows.
    pub fn keys<K: ReplyKeys>(&self) -> Result<K> {
        match self {
            Reply::Extended(extended) => extended.keys.read(),
            _ => Ok(K::default()),
        }
    }

    /// This reply without the added keys that have other names.
    pub(crate) fn with_only_keys(self, names: &[&str]) -> Reply {
        let Reply::Extended(mut extended) = self else { return self };
        extended.keys.0.keep_only(names);

        if extended.keys.0.is_empty() { *extended.reply } else { Reply::Extended(extended) }
    }

    /// The reply as it was released.
    pub fn without_keys(self) -> Reply {
        match self {
            Reply::Extended(extended) => extended.reply.without_keys(),
            reply => reply,
        }
    }
}
