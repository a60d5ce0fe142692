//! The causes of failures on which our own code acts. Unlike a [`Reason`](crate::Reason), a cause is never printed or stored, so the
//! list can change freely.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::Failure;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The request was cut short because the node is ending.
    ShuttingDown,
    /// The node ended before it took the request, or none is running. Nothing was done.
    EndedBeforeRequest,
    /// The node ended after it took the request. How much of it was done is not known.
    EndedBeforeReply,
    /// The node is another version of calotype than the door. Nothing was done.
    OtherVersion,
    /// A person has cut all syncing.
    Offline,
    /// A password is needed, and nobody can be asked for it.
    PasswordNeeded,
    /// A name is unknown, and the hint suggests a similar one.
    SimilarName,
    /// The same, if both words are known.
    Misspelt { typed: String, meant: String },
    /// The hint offers the one line that was meant. It is for the prompt, and may have [marks](crate::marks).
    Correction { line: String },
    /// The central server does not know a user name.
    NoAccount { has_similar_name: bool },
    /// The album has no image with this name or hash.
    NoImage { name: String, similar_name: Option<String> },
    /// A server has shown a certificate that is not trusted.
    RefusedCertificate { fingerprint: String },
    /// The decoder took too long for a file. That also happens on a computer that is very busy.
    OutOfTime,
    /// Another program's library marks a file as hidden or deleted, so leaving it out is its owner's wish.
    HiddenInLibrary,
    /// An object store has the bucket in another region than the one that was asked.
    OtherRegion { region: String },
}

/// The form of a failure on the control socket. Only there does it keep its cause.
#[derive(Serialize, Deserialize)]
struct WithCause<F, C> {
    #[serde(flatten)]
    failure: F,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<C>,
}

pub(crate) fn serialize<S: Serializer>(failure: &Failure, serializer: S) -> Result<S::Ok, S::Error> {
    // A node may have asked another node. That this one did nothing must not make the door send its own request again.
    let cause = failure.cause().filter(|cause| **cause != Cause::EndedBeforeRequest);

    WithCause { failure, cause }.serialize(serializer)
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Failure, D::Error> {
    let WithCause::<Failure, Box<Cause>> { failure, cause } = WithCause::deserialize(deserializer)?;

    Ok(Failure { cause, ..failure })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Answer, Code, Reason};

    fn across_socket(failure: &Failure) -> Failure {
        let line = serde_json::to_string(&<Answer>::Failure(failure.clone())).unwrap();
        let Answer::Failure(received) = serde_json::from_str::<Answer>(&line).unwrap() else {
            panic!("{line}")
        };
        received
    }

    #[test]
    fn a_reason_and_a_cause_cross_the_socket() {
        let sent = Failure::new(Code::Exists, "", "")
            .because(Reason::AlbumExists { name: "trip".to_owned() })
            .caused_by(Cause::OtherRegion { region: "north".to_owned() });

        assert_eq!(across_socket(&sent), sent);
    }

    #[test]
    fn a_node_never_tells_a_door_to_repeat_a_request_that_it_has_taken() {
        let sent = Failure::new(Code::Unreachable, "", "").caused_by(Cause::EndedBeforeRequest);

        assert_eq!(across_socket(&sent).cause(), None);
    }

    #[test]
    fn a_failure_within_a_reply_or_a_record_has_no_cause() {
        let failure = Failure::new(Code::Unreachable, "a", "b").caused_by(Cause::Offline);

        let json = serde_json::to_string(&failure).unwrap();
        assert_eq!(json, r#"{"code":"unreachable","message":"a","hint":"b"}"#);
    }
}
