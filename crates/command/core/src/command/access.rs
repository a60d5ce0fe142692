//! How far the sender of a request is trusted.

use messages::{Code, Failure};

use super::Result;

/// Who sends a request, from the least trusted to the most. Each may do all that those before it may. The user's role in the album
/// is checked besides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// Whoever has a guest link. The link narrows it further.
    Guest,
    /// A phone that was paired for a limited time. It works with photos, but deletes none for good, and changes neither who may
    /// come in nor what this machine keeps.
    PairedTemporarily,
    /// A phone of the user's own, or their browser on another machine.
    Paired,
    /// A browser on this machine. It also looks after the account, backups and the service.
    Local,
    /// The shell, the prompt and scripts; no browser.
    Terminal,
}

impl Access {
    /// Errors: `denied` if this sender is trusted less than `needed`.
    pub fn require(self, needed: Access) -> Result<()> {
        let (why, hint) = match self {
            _ if self >= needed => return Ok(()),
            Access::Guest => ("this link does not let you do that", "ask whoever sent it"),
            Access::PairedTemporarily => (
                "this phone is paired for a limited time: it cannot delete permanently or manage people and storage, and \
                 cannot start the model",
                "do it on the computer itself",
            ),
            Access::Paired if needed == Access::Local => {
                ("a paired phone cannot do that", "do it on the computer itself")
            }
            Access::Paired | Access::Local | Access::Terminal => {
                ("a browser cannot do that", "do it in a terminal")
            }
        };
        Err(Failure::new(Code::Denied, why, hint))
    }
}
