//! The flags that belong to no single command, as clap reads them. The doc comments here are the text of `--help`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use node::ids::AlbumLabel;
use terminal::Color;

/// Flags that every command takes, in every door.
#[derive(Debug, Clone, Default, Args)]
pub struct GlobalFlags {
    /// Album to act on, by name or id (default: the current one)
    #[arg(long, short, global = true, value_name = "ALBUM")]
    pub album: Option<AlbumLabel>,
    /// Print one JSON object (JSON Lines for streams)
    #[arg(long, global = true)]
    pub json: bool,
    /// Never ask questions; a command that needs an answer fails
    #[arg(long, global = true)]
    pub no_input: bool,
    /// Answer yes to every question
    #[arg(long, short, global = true)]
    pub yes: bool,
    /// Read the password from the first line of FILE
    #[arg(long, global = true, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// Read the password from standard input
    #[arg(long, global = true, conflicts_with = "password_file")]
    pub password_stdin: bool,
    /// Whether those two were given to the prompt or the script as a whole, and so mean the account's password.
    #[arg(skip)]
    pub password_is_inherited: bool,
    /// Whether `album` was given to the prompt or the script as a whole, and not on this line.
    #[arg(skip)]
    pub album_is_inherited: bool,
    /// At a prompt: the album that it is in, which takes the place of the current one.
    #[arg(skip)]
    pub prompt_album: Option<AlbumLabel>,
}

/// Flags that hold for the whole process. So the prompt does not take them with a single command.
#[derive(Debug, Clone, Default, Args)]
pub struct ProcessFlags {
    /// Folder with your keys, albums and images [env: CALOTYPE_HOME]
    #[arg(long, global = true, value_name = "DIR")]
    pub home: Option<PathBuf>,
    /// Central server (default: your account's) [env: CALOTYPE_CENTRAL]
    ///
    /// For a new account the default is `embedded`, which runs on this computer, in CALOTYPE_CENTRAL_DIR.
    #[arg(long, global = true, value_name = "HOST:PORT")]
    pub central: Option<String>,
    /// When to use colours; auto uses them in a terminal [env: NO_COLOR, CLICOLOR_FORCE]
    #[arg(long, global = true, value_name = "WHEN")]
    pub color: Option<Color>,
    /// Print details and a log; twice for a longer log [env: CALOTYPE_LOG=FILTER]
    #[arg(long, short, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,
    /// Name under which your other devices list this one (default: the host name) [env: CALOTYPE_DEVICE_NAME]
    #[arg(long, global = true, value_name = "NAME")]
    pub device_name: Option<String>,
    /// Do not wait for other members before or after a command
    #[arg(long, global = true)]
    pub no_sync: bool,
}

/// Flags of a node that runs longer than one command: that of the prompt, of a script or of `up`.
#[derive(Debug, Clone, Default, Args)]
pub struct NodeFlags {
    /// How changes are sent to other members (default: op)
    #[arg(long, value_name = "HOW")]
    pub replication: Option<Replication>,
    /// Address to which other computers can connect
    ///
    /// By default, no other computer can connect until you invite somebody or use a central server on another computer.
    #[arg(long, value_name = "ADDR:PORT")]
    pub listen: Option<std::net::SocketAddr>,
    /// Do not accept connections from the local network, even from people you invite
    #[arg(long)]
    pub no_lan: bool,
    /// Do not look for members in the local network, and do not announce this computer there
    #[arg(long)]
    pub no_mdns: bool,
    /// Do not look for members across the internet, and do not let them find this computer there
    #[arg(long)]
    pub no_internet: bool,
}

/// How changes travel to other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Replication {
    /// Send each edit separately
    #[default]
    Op,
    /// Send the edits of a short period together
    Delta,
    /// Send the whole album after each edit
    State,
}

impl From<Replication> for engine::Strategy {
    fn from(replication: Replication) -> Self {
        match replication {
            Replication::Op => Self::Op,
            Replication::Delta => Self::Delta,
            Replication::State => Self::State,
        }
    }
}
