//! `up`: runs a node without a prompt, all the time.

use std::path::PathBuf;

use clap::Args;

use crate::arguments::flags::NodeFlags;

/// Run without a prompt, to keep your albums synced and available
///
/// For a machine that is always on; `service install` has the system start it. It runs until Ctrl-C or SIGTERM, then ends with 0. A restart needs
/// no password. The ready file is written when it has started: a JSON object with control, peer_address, pid, user and
/// album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype --home ~/attic up --user attic --password-file pw --register
  calotype --home ~/attic up --album trip --ready-file ready.json")]
pub struct Up {
    /// Account to use
    #[arg(long, value_name = "USER")]
    pub user: Option<String>,
    /// Make the account if it is not there yet
    #[arg(long, requires = "user")]
    pub register: bool,
    /// Write a JSON object into this file when it has started
    #[arg(long, value_name = "FILE")]
    pub ready_file: Option<PathBuf>,
    /// The node's own flags.
    #[command(flatten)]
    pub node: NodeFlags,
}
