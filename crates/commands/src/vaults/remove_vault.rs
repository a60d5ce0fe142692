//! `remove-vault`: ends the use of a vault, and may delete its files.

use node::vaults::{Choices, choose};

use super::NamedVault;
use super::add_vault::facts_of;
use crate::prelude::*;

/// Stop using a vault
///
/// If you are a curator, it ends for all members; otherwise for this machine. Its files stay, and /addVault takes it up again.
/// --delete is refused while the vault has an original that this machine has not.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype remove-vault attic --delete
  /removeVault attic")]
pub struct RemoveVault {
    #[arg(skip)]
    pub album: Option<String>,
    /// Its name, as /vaults shows it
    pub name: String,
    /// Also delete its files
    #[arg(long)]
    pub delete: bool,
}

impl Command for RemoveVault {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, name, delete } = self;
        let NamedVault { album, id, used } = NamedVault::find(node, album, &name).await?;
        // No original may be freed on the vault's word from the count below until it is off.
        let _paused = node::vaults::pause_freeing(node).await?;
        if delete {
            used.clone()?.look().await?;
        }
        let vault = used.clone().ok();
        let remove = move |node: &mut Node| {
            let here = album_here(node, album)?;
            let (mut facts, absent) =
                (facts_of(here, id), vault.map_or(0, |it| it.originals_not_here(&node.engine).len()));
            let absent = (absent > 0).then(|| {
                format!(
                    "it has {} that this machine has not",
                    human::count(absent as u64, "original", "originals")
                )
            });
            match rights::require_role_even_if_deleted(node, here, Role::Curator) {
                Err(failure) if delete && !facts.is_empty() => return Err(failure),
                Err(_) => facts.clear(),
                Ok(()) => {}
            }
            if let Some(absent) = absent.as_ref().filter(|_| delete) {
                let hint = "/storage keep all and /sync fetch them; /restore or /purge those in the trash";
                return Err(Failure::new(Code::Denied, format!("the vault is not deleted: {absent}"), hint));
            }
            Ok((absent, edit(node, album, Vec::new(), facts)?))
        };
        let (absent, durable) = node.with(remove).await??;
        let is_for_all = durable.is_some();
        wait_until_stored(durable).await?;
        // After a removal for all the place is remembered, so that /undo brings the vault back.
        choose(node, (album, id), |it: &mut Choices| {
            (it.is_off, it.outlives_fact, it.trusted) = (!is_for_all, false, None)
        })
        .await?;
        let files = match used {
            Ok(vault) if delete => vault.erase().await.map(|()| "its files are deleted")?,
            Ok(vault) if is_for_all && vault.write_changes().await.is_err() => {
                "its files stay, and members who meet only there are not told"
            }
            _ => "its files stay",
        };
        let (who, absent) =
            (if is_for_all { "the album" } else { "this machine" }, absent.map(|it| format!("; {it}")));
        reply_done(format!("{who} no longer uses the vault {name}; {files}{}", absent.unwrap_or_default()))
    }
}
