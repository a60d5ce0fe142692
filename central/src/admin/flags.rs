//! The flags `--allow` and `--allow-everybody` of a central that serves.
//!
//! They are not fields of [`crate::cli::Args`], because other programs construct that struct.

use std::path::{Path, PathBuf};

use clap::{Arg, ArgAction, ArgMatches, value_parser};

use super::{AdminError, ErrorCode};
use crate::allow::{AllowChoice, AllowList, remembered_path};

const ALLOW: &str = "allow";
const ALLOW_EVERYBODY: &str = "allow-everybody";

/// The flags, to be added to a parser.
pub fn allow_flags() -> [Arg; 2] {
    let allow = Arg::new(ALLOW).long(ALLOW).value_name("FILE").value_parser(value_parser!(PathBuf)).help(
        "Admit only the account names in this file, one on each line. Changes to the file take effect within seconds, and \
         the data folder remembers its path",
    );
    let allow_everybody = Arg::new(ALLOW_EVERYBODY)
        .long(ALLOW_EVERYBODY)
        .action(ArgAction::SetTrue)
        .conflicts_with(ALLOW)
        .help("Forget the file of an earlier --allow, so that anybody can have an account again");

    [allow, allow_everybody]
}

/// Who may have an account, as the flags say. It is passed to [`crate::cli::run_admitting`].
#[derive(Debug)]
pub struct Admission(pub(crate) AllowChoice);

impl Admission {
    /// Reads the flags of a parsed line, and the list that they name. Fails if the central in `folder` could not use its list.
    pub fn of_line(line: &ArgMatches, folder: &Path) -> Result<Self, AdminError> {
        if line.get_flag(ALLOW_EVERYBODY) {
            return Ok(Self(AllowChoice::Everybody));
        }

        if let Some(path) = line.get_one::<PathBuf>(ALLOW) {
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
