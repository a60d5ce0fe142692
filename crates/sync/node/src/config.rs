//! The settings with which a node is started. The program makes them from its command line and `config.toml`, and passes them to
//! `start`.
//!
//! The *home* is the folder with one user's account, database and images; one node runs in it. A *central* is a server that has
//! the accounts and tells members each other's addresses.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use decoder::Decoder;
use engine::Strategy;

use crate::common::is_loopback;
use crate::run::watchdog::Pace;
use crate::strip_gps::StripGps;

/// The name that stands for the central on this machine, which all homes of one system user share.
pub const EMBEDDED: &str = "embedded";

#[derive(Debug, Clone)]
pub struct Config {
    /// The home folder; made if it does not exist.
    pub home: PathBuf,
    pub decoder: Decoder,
    pub central: CentralChoice,
    /// Further centrals, `HOST:PORT`. Members find each other there too, and some pass data on between members.
    pub more_centrals: Vec<String>,
    /// The address on which to accept connections. `None`: 127.0.0.1 while the central is on loopback and nobody was
    /// invited, else [`StartChoices::lan_address`]. The port is kept in the home.
    pub listen: Option<SocketAddr>,
    /// What this device calls itself, at most 64 bytes.
    pub device_name: String,
    /// Whether that name is stored with an account that this run registers or takes over, for later starts.
    pub keeps_device_name: bool,
    /// The form in which a change is sent to connected members as soon as it is made.
    pub replication: Strategy,
    /// How long to wait for another process's lock on the home.
    pub lock_wait: Duration,
    /// Whether albums are compared with peers regularly, to find missed changes; off only in tests.
    pub anti_entropy: bool,
    /// Whether images that others made with filters are made again in spare time, to check them.
    pub verify: bool,
    /// Whether members who may add images use this machine in its spare time.
    pub share_work: bool,
    pub strip_gps: StripGps,
    /// Whether this node announces itself in the local network and looks for members there. It never does while it
    /// accepts connections on loopback only.
    pub mdns: bool,
    /// Nodes of the public DHT, `HOST:PORT`, by which others are found across the internet. Empty if that is not
    /// wanted, or if the node is kept on this machine.
    pub internet: Vec<String>,
    pub periods: Periods,
}

/// How long the node and its features wait. Only tests change the defaults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Periods {
    /// How long a node runs before it begins work that can wait, and the pause between two looks for such work. A single command's node
    /// ends before that.
    pub spare_work: Duration,
    /// The same for the check of stored files. Its place is stored as often.
    pub file_check: Duration,
    /// The pause between two looks for something to tell the user of.
    pub notices: Duration,
    /// How long a command waits for the news that the user was let into an album, which may be on its way.
    pub grant_wait: Duration,
    /// With this, the process rests after so long a quiet, and a rest has no end in time. A missing call of `rest::wake` then shows.
    pub endless_rest_after: Option<Duration>,
    /// When a node that hangs is ended.
    pub watchdog: Pace,
}

impl Periods {
    pub const USUAL: Periods = Periods {
        spare_work: Duration::from_secs(30),
        file_check: Duration::from_secs(30),
        notices: Duration::from_secs(1),
        grant_wait: Duration::from_millis(1500),
        endless_rest_after: None,
        watchdog: Pace::USUAL,
    };
}

impl Default for Periods {
    fn default() -> Self {
        Periods::USUAL
    }
}

/// What the user chose for this start, as far as [`Config`] does not show it.
#[derive(Debug, Clone, Copy, Default)]
pub struct StartChoices {
    /// Whether the user chose a central. If not, a home that would use the built-in one goes to the one where its account
    /// is.
    pub is_central_chosen: bool,
    /// The address on which the node and the built-in central may accept connections from other machines, once somebody
    /// is invited or the home's central is on one of them: `0.0.0.0`. `None` keeps them on this machine.
    pub lan_address: Option<IpAddr>,
}

/// Which central server a home uses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CentralChoice {
    /// The built-in central of this machine's user, with its data in this folder. It is started here if nobody runs it.
    Embedded { dir: PathBuf },
    /// A central that somebody runs as a program of its own, here or on another machine: `HOST:PORT`.
    Address(String),
}

impl CentralChoice {
    /// How settings and accounts name it: `embedded`, or `HOST:PORT`.
    pub fn name(&self) -> &str {
        match self {
            Self::Embedded { .. } => EMBEDDED,
            Self::Address(address) => address,
        }
    }

    /// Whether its address can only be reached from this machine.
    pub(crate) fn is_on_this_machine(&self) -> bool {
        match self {
            Self::Embedded { .. } => true,
            Self::Address(address) => is_loopback(address),
        }
    }
}

/// How settings and replies name a strategy.
pub fn strategy_name(strategy: Strategy) -> &'static str {
    match strategy {
        Strategy::Op => "op",
        Strategy::Delta => "delta",
        Strategy::State => "state",
    }
}
