//! What an operator does besides serving: the subcommands `accounts`, `health` and `backup`, and the check of the allow list.
//! `calotype-central` and `calotype central` both take them from here, so that the two programs agree.
//!
//! The subcommands only read the data folder, and work while the central runs. Nothing here prints: the program prints the
//! [`Report`] or the [`AdminError`].

mod accounts;
mod admission;
mod backup;
mod health;

use std::path::{Path, PathBuf};

use serde::Serialize;

use crate::identity::read_fingerprint;
use crate::tls::Fingerprint;

pub use admission::Admission;

/// A subcommand for operators.
#[derive(Debug, clap::Subcommand)]
pub enum Task {
    /// List the accounts of a central server, from its data folder
    Accounts {
        /// Print only the names, in the form that --allow reads
        #[arg(long)]
        names: bool,
        /// Data folder [default: that of the embedded central]
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
    },
    /// Check a central server; the exit code is 0 if it is healthy
    ///
    /// The exit code is 6 if the server does not answer, and 7 if it answers but its allow list or its disk needs attention.
    Health {
        /// Check only whether the server at this address answers; this works from any computer
        #[arg(value_name = "HOST:PORT", conflicts_with = "data")]
        address: Option<String>,
        /// Data folder [default: that of the embedded central]
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
    },
    /// Copy a central server's key and accounts into a new folder, also while it runs
    ///
    /// To restore the backup, stop the server and put a copy of that folder in the place of its data folder.
    Backup {
        /// The folder to create
        #[arg(value_name = "FOLDER")]
        to: PathBuf,
        /// Data folder [default: that of the embedded central]
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
    },
}

impl Task {
    /// Does the task. `default_folder` is called if the task needs a data folder and none was named.
    pub async fn run(
        self,
        default_folder: impl FnOnce() -> Result<PathBuf, AdminError>,
    ) -> Result<Report, AdminError> {
        let open = |named: Option<PathBuf>| DataFolder::open(named.map_or_else(default_folder, Ok)?);
        match self {
            Self::Accounts { names, data } => accounts::list(&open(data)?, names),
            Self::Health { address: Some(address), .. } => health::check_address(&address).await,
            Self::Health { address: None, data } => health::check_folder(&open(data)?).await,
            Self::Backup { to, data } => backup::make(&open(data)?, &to),
        }
    }
}

/// The key of the central in a data folder, as six words.
pub fn key_words(folder: PathBuf) -> Result<Report, AdminError> {
    let key = DataFolder::open(folder)?.key;
    let words = crate::words::fingerprint(&key);

    let json = serde_json::json!({ "key": blake3::Hash::from_bytes(key).to_string(), "words": words });
    Ok(Report { text: format!("{words}\n"), json })
}

/// A folder in which a central has been started.
struct DataFolder {
    path: PathBuf,
    key: Fingerprint,
}

impl DataFolder {
    fn open(path: PathBuf) -> Result<Self, AdminError> {
        match read_fingerprint(&path) {
            Ok(key) => Ok(Self { path, key }),
            Err(error) => Err(AdminError::new(
                ErrorCode::NotFound,
                format!("no central's key is in {}: {error}", path.display()),
                "name the folder that the central was started with (--data DIR), and run this as the user who owns it",
            )),
        }
    }
}

/// The result of a task.
#[derive(Debug)]
pub struct Report {
    /// Whole lines, for people.
    pub text: String,
    /// An object, for `--json`.
    pub json: serde_json::Value,
}

/// Why a task failed, and what to do about it.
#[derive(Debug, Serialize, thiserror::Error)]
#[error("{message}")]
pub struct AdminError {
    /// The kind of failure.
    pub code: ErrorCode,
    /// What went wrong.
    pub message: String,
    /// What to do next.
    pub hint: &'static str,
}

impl AdminError {
    /// A failure of this kind.
    pub fn new(code: ErrorCode, message: impl ToString, hint: &'static str) -> Self {
        Self { code, message: message.to_string(), hint }
    }

    /// A failure to copy the data of a central into `destination`.
    fn of_copy(error: &std::io::Error, source: &Path, destination: &Path) -> Self {
        let message = format!("cannot copy {} into {}: {error}", source.display(), destination.display());

        if ::store::is_full(error) {
            return Self::new(ErrorCode::DiskFull, message, "free some space there, and try again");
        }
        match error.kind() {
            std::io::ErrorKind::NotFound => Self::new(ErrorCode::NotFound, message, "check that both exist"),
            std::io::ErrorKind::PermissionDenied | std::io::ErrorKind::ReadOnlyFilesystem => Self::new(
                ErrorCode::Denied,
                message,
                "check that this user may read the one and write the other",
            ),
            _ => Self::new(
                ErrorCode::Damaged,
                message,
                "try again; if the database is damaged, restore a backup",
            ),
        }
    }
}

/// The kinds of failure. Their names and exit codes are those of docs/reference/errors.md.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ErrorCode {
    /// A flag or the allow list is wrong.
    Usage,
    /// A folder or a file is missing.
    NotFound,
    /// The system denies access to a file.
    Denied,
    /// The central does not answer.
    Unreachable,
    /// The central answers, but needs attention.
    Partial,
    /// The database cannot be read.
    Damaged,
    /// There is no room for a copy.
    DiskFull,
    /// The folder for a backup exists already.
    Exists,
}

impl ErrorCode {
    /// The exit code of the program.
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Damaged | Self::DiskFull | Self::Exists => 1,
            Self::Usage => 2,
            Self::NotFound => 4,
            Self::Denied => 5,
            Self::Unreachable => 6,
            Self::Partial => 7,
        }
    }
}
