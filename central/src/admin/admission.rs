//! Reads what the flags `--allow` and `--allow-everybody` say, before a central begins to serve.

use std::path::Path;

use super::{AdminError, ErrorCode};
use crate::allow::{AllowChoice, AllowList, remembered_path};
use crate::cli::Args;

/// Who may have an account, as the flags say. It is passed to [`crate::cli::run`].
#[derive(Debug)]
pub struct Admission(pub(crate) AllowChoice);

impl Admission {
    /// Reads the list that the flags name. Fails if the central in `folder` could not use its list.
    pub fn of(args: &Args, folder: &Path) -> Result<Self, AdminError> {
        if args.allow_everybody {
            return Ok(Self(AllowChoice::Everybody));
        }

        if let Some(path) = &args.allow {
            let hint = "--allow needs a text file with one account name on each line";

            // Symbolic links are not resolved, since a list may be changed by pointing a link to another file.
            let path =
                std::path::absolute(path).map_err(|error| AdminError::new(ErrorCode::Usage, error, hint))?;
            let list = AllowList::read_strictly(&path)
                .map_err(|error| AdminError::new(ErrorCode::Usage, error, hint))?;
            return Ok(Self(AllowChoice::Listed(list)));
        }

        // The server checks this again when it has locked the folder, but its error cannot have a hint about flags.
        if let Ok(Some(path)) = remembered_path(folder) {
            let hint = "this central was last started with that list: repair it, name another with --allow FILE, or open the \
                        central with --allow-everybody";
            AllowList::read_strictly(&path)
                .map_err(|error| AdminError::new(ErrorCode::Usage, error, hint))?;
        }
        Ok(Self(AllowChoice::AsBefore))
    }
}
