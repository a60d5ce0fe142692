//! Notices that the node of a home is another version than the program that talks to it. That is so after an upgrade, until the
//! node is restarted: the old process carries out every command, with all its faults.
//!
//! The door compares the two, because the old node knows nothing of this.

use node::diagnose::Finding;
use node::program_versions::OWN;

use crate::control::Control;
use crate::prelude::*;
use crate::system::prompt::Prompt;

/// How long the node has to answer. One that hangs must not hold up `service status`.
const ANSWER_WAIT: Duration = Duration::from_secs(3);
/// Stands for the version of a node that does not tell it.
const UNTOLD: &str = "0.1.2 or older";

/// The added key in which a node tells its version to the prompt. `status` has it only if the command has another version.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct VersionKey {
    #[serde(skip_serializing_if = "Option::is_none")]
    running_version: Option<String>,
}

impl ReplyKeys for VersionKey {}

impl VersionKey {
    pub(super) fn own() -> Self {
        VersionKey { running_version: Some(OWN.to_owned()) }
    }
}

/// The version of a running node that differs from this program's.
pub struct OtherVersion(String);

impl OtherVersion {
    /// `None` if the versions are the same, or if no node answers.
    pub async fn of(control: &Control) -> Option<Self> {
        let control = control.reading_keys();
        let question = control.ask_at_once(Prompt {}.into());
        let reply = tokio::time::timeout(ANSWER_WAIT, question).await.ok()?.ok()?;
        let key: VersionKey = reply.keys().ok()?;

        let version = key.running_version.unwrap_or_else(|| UNTOLD.to_owned());
        (version != OWN).then_some(OtherVersion(version))
    }

    /// A line for people.
    pub fn warning(&self) -> String {
        format!("warning: {}; {}\n", self.statement(), node::RESTART_ADVICE)
    }

    fn statement(&self) -> String {
        format!("the calotype that runs here is version {}, but this program is {OWN}", clean(&self.0))
    }

    /// Adds the other version to a reply of `status` or `doctor`. Also returns what to tell people beside that reply.
    pub async fn add_to(reply: Reply, control: &Control) -> (Reply, Option<String>) {
        let inner = match &reply {
            Reply::Extended(extended) => &*extended.reply,
            reply => reply,
        };
        if !matches!(inner, Reply::Status(_) | Reply::Diagnosis(_)) {
            return (reply, None);
        }
        let Some(other) = Self::of(control).await else { return (reply, None) };

        if let Reply::Diagnosis(mut diagnosis) = reply {
            diagnosis.healthy = false;
            diagnosis.findings.insert(0, other.finding());
            return (Reply::Diagnosis(diagnosis), None);
        }

        let warning = other.warning();
        (reply.with_keys(&VersionKey { running_version: Some(other.0) }), Some(warning))
    }

    fn finding(&self) -> Finding {
        Finding {
            check: "version".to_owned(),
            kind: "running".to_owned(),
            about: Some(self.0.clone()),
            what: self.statement(),
            why: "the program was replaced while calotype ran, and the old process still carries out every command".to_owned(),
            next: node::RESTART_ADVICE.to_owned(),
        }
    }
}
