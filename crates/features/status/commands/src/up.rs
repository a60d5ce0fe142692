//! `up`: runs a node without a prompt, all the time.
//!
//! Effects of `up`: moves a file, ends a file.

use std::path::PathBuf;

use clap::Args;

use commands_core::arguments::flags::NodeFlags;

/// Run without a prompt, to keep your albums synced and available
///
/// Use this command on a computer that is always on. To have the system start it, use `service install`. It runs until it
/// receives Ctrl-C or SIGTERM, and the exit code is then 0. A restart needs no password.
///
/// Once calotype has started, it writes the ready file, which contains a JSON object with the keys control, peer_address,
/// pid, user and album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype --home ~/attic up --user attic --password-file pw --register
  calotype --home ~/attic up --album trip --ready-file ready.json")]
pub struct Up {
    /// Account to use
    #[arg(long, value_name = "USER")]
    pub user: Option<String>,
    /// Create the account if it does not exist yet
    #[arg(long, requires = "user")]
    pub register: bool,
    /// Write a JSON object to this file once calotype has started
    #[arg(long, value_name = "FILE")]
    pub ready_file: Option<PathBuf>,
    /// The node's own flags.
    #[command(flatten)]
    pub node: NodeFlags,
}
