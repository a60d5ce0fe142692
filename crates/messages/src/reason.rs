//! Why a request has failed, in a form that a program can act on or translate. Only common failures have a reason.
//!
//! [`Failure`] is a released struct and cannot gain a field. So the reason travels in its field `reply`, under a key that no reply
//! has. Released programs ignore it there.

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::Failure;

const KEY: &str = "reason";

/// Unlike a message, its name and its values never change. docs/reference/errors.md lists them, and the gallery has a text for each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Reason {
    AlbumExists { name: String },
    ImageExists { name: String },
    PersonExists { name: String },
    AccountExists { name: String },
    AlbumDeleted { album: String, by: String },
    AlbumDeletedByYou { album: String },
    ImageRemoved,
    SameAlbum { album: String },
    EmptyFile,
    UnknownPlace { name: String },
    UnreadableDate,
    TextTooLong,
    AlreadyUndone,
    RoleTooLow,
    ImageOfOtherMember,
    NotAMember,
    RemovedFromAlbum { album: String, by: String },
    NoMemberOnline { album: String },
    MalformedCode,
    WrongCodeWords,
    UnknownCode { number: u32 },
    NoInviterOnline,
    CodeWithServer,
    DamagedLink,
    LinkToFolder,
    LinkToPrivateAddress,
    WrongPassword,
    RelativeFolder,
    MissingFolder { folder: String },
    NoWebSpace,
    OnlyAtHome,
}

impl Failure {
    /// The same failure with its reason. One that carries a reply keeps that instead.
    #[must_use]
    pub fn because(mut self, reason: Reason) -> Self {
        if !self.has_reply() {
            self.reply = Some(Box::new(json!({ KEY: reason })));
        }
        self
    }

    /// `None` also for a reason that only a later release knows.
    pub fn reason(&self) -> Option<Reason> {
        Reason::deserialize(self.reply.as_ref()?.get(KEY)?).ok()
    }

    /// Whether a part of the work was done, so that the failure carries a reply.
    pub fn has_reply(&self) -> bool {
        self.reply.as_ref().is_some_and(|reply| reply.get(KEY).is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Code;

    #[test]
    fn a_reason_crosses_the_socket_and_is_no_reply() {
        let reason = Reason::AlbumExists { name: "trip".to_owned() };
        let sent = Failure::new(Code::Exists, "", "").because(reason.clone());
        let received: Failure = serde_json::from_str(&serde_json::to_string(&sent).unwrap()).unwrap();

        assert_eq!(received.reason(), Some(reason));
        assert!(!received.has_reply());
    }

    #[test]
    fn a_reason_never_replaces_a_reply() {
        let reply = Some(Box::new(json!({ "added": {} })));
        let partial = Failure { reply, ..Failure::new(Code::Partial, "", "") };

        assert_eq!(partial.clone().because(Reason::EmptyFile), partial);
        assert!(partial.has_reply());
    }
}
