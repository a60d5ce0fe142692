//! Decides what takes a song apart: its *separator*.
//!
//! The service decides once for the whole song, when the song has been cut into blocks. Each block then needs a worker with the
//! separator's tag. If the blocks had different separators, the sound would change every few seconds.

use std::collections::BTreeSet;

use messages::Code;

use crate::error::{self, Result};
use crate::needs::{SEPARATOR, separator_tag};
use crate::worker_list::WorkerInfo;

const BUILT_IN: &str = "built-in";
/// The beginning of the tag of a worker that was started with `--models`. A hash of the models follows.
pub(crate) const MODELS_PREFIX: &str = "models-";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SeparatorChoice {
    /// The networks that every worker has.
    BuiltIn,
    /// The networks of `--models`.
    OwnModels { tag: String },
    /// The outside program of `--separator`.
    Program { name: String },
}

impl SeparatorChoice {
    /// Reads what [`SeparatorChoice::name`] returns.
    pub(crate) fn from_name(name: &str) -> SeparatorChoice {
        if name == BUILT_IN {
            SeparatorChoice::BuiltIn
        } else if name.starts_with(MODELS_PREFIX) {
            SeparatorChoice::OwnModels { tag: name.to_owned() }
        } else {
            SeparatorChoice::Program { name: name.to_owned() }
        }
    }

    /// The name that users see, and that the database keeps.
    pub(crate) fn name(&self) -> &str {
        match self {
            SeparatorChoice::BuiltIn => BUILT_IN,
            SeparatorChoice::OwnModels { tag } => tag,
            SeparatorChoice::Program { name } => name,
        }
    }

    /// The tag of the workers that have this separator, if not all do.
    pub(crate) fn tag(&self) -> Option<String> {
        match self {
            SeparatorChoice::BuiltIn => None,
            SeparatorChoice::OwnModels { tag } => Some(tag.clone()),
            SeparatorChoice::Program { name } => Some(separator_tag(name)),
        }
    }

    /// The separator of a song whose user has named none. `models_tag` is that of the worker that has cut the song.
    ///
    /// A program comes first, whichever worker has cut the song: whoever starts a worker with one wants it to be used, and neither
    /// the web page nor the clients of the older service can ask for it.
    pub(crate) fn by_default(workers: &[WorkerInfo], models_tag: Option<String>) -> SeparatorChoice {
        match (offered_programs(workers).first(), models_tag) {
            (Some(name), _) => SeparatorChoice::Program { name: (*name).to_owned() },
            (None, Some(tag)) => SeparatorChoice::OwnModels { tag },
            (None, None) => SeparatorChoice::BuiltIn,
        }
    }

    /// Refuses a separator that a user has named and no worker offers, so that no song waits for a mistyped name.
    pub(crate) fn require_offered(&self, workers: &[WorkerInfo]) -> Result<()> {
        let mut names = vec![BUILT_IN];
        names.extend(offered_programs(workers));
        if names.contains(&self.name()) {
            return Ok(());
        }

        let why = format!("no connected worker offers the separator {:?}", self.name());
        Err(error::new(Code::Usage, why, format!("the separators are {}", names.join(", "))))
    }
}

/// The names of the programs that these workers offer, in alphabetical order.
fn offered_programs(workers: &[WorkerInfo]) -> BTreeSet<&str> {
    let abilities = workers.iter().flat_map(|worker| &worker.abilities);
    abilities.filter_map(|ability| ability.strip_prefix(SEPARATOR)).collect()
}
