//! `storage trust`: lets a vault count as a copy when originals are freed here.
//!
//! Effects of `TrustVault`: part of `storage`.

use crate::NamedVault;
use commands_core::prelude::*;
use commands_core::selection::all_albums::ALL_ALBUMS;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrustVault {
    pub name: String,
    pub trusted: bool,
}

impl Command for TrustVault {
    const NAME: &str = "trust-vault";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("trust-vault", |page| {
        Ok(TrustVault { name: page.get("name")?, trusted: page.get("trusted")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { name, trusted } = self;
        let album = call.album;

        let scope = if album.as_deref() == Some(ALL_ALBUMS) {
            let library = crate::library_named(call.node, &name)?;
            if trusted && library.is_on_own_disk(call.node).await? {
                return Err(no_second_copy(&name));
            }

            library.set_trusted(call.node, trusted).await?;
            if trusted { " in all albums, later ones too" } else { " in any album" }
        } else {
            let vault = NamedVault::find(call.node, album, &name).await?.used?;
            if trusted {
                vault.look().await?;
                if vault.is_on_own_disk().await? {
                    return Err(no_second_copy(&name));
                }
            }

            vault.set_trusted(trusted).await?;
            ""
        };

        reply_done(match trusted {
            true => format!(
                "the vault {name} counts as a copy{scope}, once a file is read back from it; whoever can delete it may then delete the last copy"
            ),
            false => format!("the vault {name} does not count as a copy{scope}"),
        })
    }
}

fn no_second_copy(name: &str) -> Failure {
    let message = format!(
        "the vault {name} is on the same disk as this home, or in the temporary folder, so it is no second copy"
    );
    Failure::new(Code::Denied, message, "use a vault on another disk, in a bucket or on a share")
}
