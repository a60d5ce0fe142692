//! `storage trust`: lets a vault count as a copy when originals are freed here.

use super::NamedVault;
use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrustVault {
    pub album: Option<String>,
    pub name: String,
    pub trusted: bool,
}

impl Command for TrustVault {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, name, trusted } = self;
        let NamedVault { album, id, used } = NamedVault::find(node, album, &name).await?;
        let vault = used?;
        if trusted {
            vault.look().await?;
            if vault.is_on_own_disk().await? {
                let message =
                    format!("the vault {name} is on the same disk as this home, so it is no second copy");
                return Err(Failure::new(
                    Code::Denied,
                    message,
                    "use a vault on another disk, in a bucket or on a share",
                ));
            }
        }
        node::vaults::choose(node, (album, id), |it| it.trusted = trusted.then(|| vault.place().address))
            .await?;
        reply_done(match trusted {
            true => format!(
                "the vault {name} counts as a copy, once a file is read back from it; whoever can delete it may then delete the last copy"
            ),
            false => format!("the vault {name} does not count as a copy"),
        })
    }
}
