//! The command `calotype-central`, also `calotype central`: runs a central server until a signal ends it.

use std::io::{self, IsTerminal as _};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use platform::signals::Signals;
use serde::Serialize;

use crate::admin::Admission;
use crate::embedded::{JoinError, default_dir};
use crate::folder::{FolderError, remove_if_there, write_whole};
use crate::lan::{Announcement, Lan};
use crate::reach::Reach;
use crate::relay::RelayRate;
use crate::server::{Listen, ServeError, Server, start_admitting};

/// What a central logs unless it is told otherwise: warnings, and the lines about accounts.
pub const DEFAULT_LOG_FILTER: &str = "warn,central::accounts=info";

/// Run a central server: it introduces peers to each other and keeps no album.
#[derive(Debug, Clone, clap::Args)]
pub struct Args {
    /// Where to listen, ADDRESS:PORT; port 0 takes a free one [default: this computer only; for the embedded central's
    /// folder also the local network, once somebody was invited]
    #[arg(long, value_name = "ADDR:PORT", default_value = "", hide_default_value = true)]
    pub listen: String,
    /// Data folder: accounts, identity, lock [default: that of the embedded central]
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Write {"address","pid","key","words"} into this file once the central serves
    #[arg(long, value_name = "FILE")]
    pub ready_file: Option<PathBuf>,
    /// Also relay between devices that cannot reach each other: their connections pass through here, and stay
    /// encrypted
    #[arg(long)]
    pub relay: bool,
    /// How much the relay carries in all, megabytes a second; one pair has half of it at most [default: 125]
    #[arg(long, value_name = "MB", requires = "relay", value_parser = clap::value_parser!(u32).range(1..))]
    pub relay_rate: Option<u32>,
    /// Say nothing in the local network; a central on loopback never does
    #[arg(long)]
    pub no_mdns: bool,
    /// Say more on stderr (-vv: everything); CALOTYPE_LOG takes precedence
    #[arg(short, long, action = clap::ArgAction::Count)]
    pub verbose: u8,
    /// Admit only the account names in this file, one on each line. Changes to the file take effect within seconds, and
    /// the data folder remembers its path
    #[arg(long, value_name = "FILE")]
    pub allow: Option<PathBuf>,
    /// Forget the file of an earlier --allow, so that anybody can have an account again
    #[arg(long, conflicts_with = "allow")]
    pub allow_everybody: bool,
}

/// Why the command ended, if not by a signal.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The server did not start.
    #[error(transparent)]
    Serve(#[from] ServeError),
    /// There is no data folder.
    #[error(transparent)]
    Folder(#[from] JoinError),
    /// The address to listen at cannot be resolved.
    #[error("cannot listen on {listen}: {reason}")]
    Listen {
        /// The address as it was given.
        listen: String,
        /// Why.
        reason: String,
    },
    /// The ready file cannot be written, or an old one not removed.
    #[error("ready file: {0}")]
    ReadyFile(FolderError),
    /// The system refused something.
    #[error(transparent)]
    System(#[from] io::Error),
    /// The disk failed while serving.
    #[error("the central has stopped: {0}")]
    Broken(String),
}

/// Content of the ready file.
#[derive(Debug, Serialize)]
struct Ready {
    address: SocketAddr,
    pid: u32,
    key: String,
    words: String,
}

/// Serves until SIGTERM or SIGINT.
pub async fn run(args: Args, admission: Admission) -> Result<(), RunError> {
    // Signals are caught before anything else, so that none ends the process halfway through the start.
    let mut stop_signal = Signals::listen(Signals::STOP)?;
    if let Some(file) = &args.ready_file {
        remove_old_ready_file(file)?;
    }
    raise_descriptor_limit();
    let data_dir = args.data.map_or_else(default_dir, Ok)?;
    let listen = match args.listen.as_str() {
        // No address was given.
        "" => Listen::Embedded(Reach { lan: Some(Ipv4Addr::UNSPECIFIED.into()), mdns: !args.no_mdns }),
        address => Listen::At(resolve_address(address).await?),
    };
    let relay_rate = match args.relay_rate {
        Some(megabytes) => RelayRate { bytes_per_s: u64::from(megabytes) * 1_000_000 },
        None => RelayRate::default(),
    };
    let server = start_admitting(data_dir, listen, args.relay.then_some(relay_rate), admission.0).await?;
    let address = server.local_addr();
    let key = blake3::Hash::from_bytes(server.fingerprint());
    let words = crate::words::fingerprint(&server.fingerprint());
    if let Some(file) = &args.ready_file {
        let ready = Ready { address, pid: std::process::id(), key: key.to_string(), words: words.clone() };
        let json = serde_json::to_vec(&ready).map_err(io::Error::from)?;
        write_whole(file, &json).map_err(RunError::ReadyFile)?;
    }
    eprintln!("central listening on {address}, key {key}\nin words: {words}");
    // Without an address to listen at, the server announces itself once it is opened to the local network.
    let announces_itself = args.listen.is_empty();
    let announcement = if args.no_mdns || announces_itself { None } else { announce(&server) };
    let result = tokio::select! {
        () = stop_signal.received() => Ok(()),
        reason = server.broken() => Err(RunError::Broken(reason)),
    };
    drop(announcement);
    server.shutdown().await;
    result
}

/// Removes the file of an earlier run, which would name a dead process.
fn remove_old_ready_file(file: &Path) -> Result<(), RunError> {
    let failure = |source| RunError::ReadyFile(FolderError::Io { path: file.to_owned(), source });
    remove_if_there(file).map_err(failure)
}

/// Announces the central in the local network until the returned value is dropped, if it can be reached from there. A
/// failure is only logged.
fn announce(server: &Server) -> Option<Lan> {
    let address = server.local_addr();
    if address.ip().is_loopback() {
        return None;
    }
    let announcement = Announcement::central(address, &server.fingerprint());
    let listen_for = None;
    Lan::start(Some(&announcement), listen_for)
        .inspect_err(|error| tracing::warn!(%error, "not announced"))
        .ok()
}

/// Sends log lines to stderr: warnings and the lines about accounts, more with `-v`, or what CALOTYPE_LOG says. A second call does nothing.
pub fn log_to_stderr(verbose: u8) {
    let default = match verbose {
        0 => DEFAULT_LOG_FILTER,
        1 => "info",
        _ => "debug",
    };
    let filter = std::env::var("CALOTYPE_LOG").ok().filter(|filter| !filter.is_empty());
    let filter = filter.unwrap_or_else(|| default.to_owned());
    let filter = tracing_subscriber::EnvFilter::try_new(filter)
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new(default));

    let mut logger = tracing_subscriber::fmt().with_env_filter(filter).with_writer(io::stderr);
    if !io::stderr().is_terminal() {
        logger = logger.with_ansi(false);
    }
    let _ = logger.try_init();
}

async fn resolve_address(listen: &str) -> Result<SocketAddr, RunError> {
    let error = |reason: String| RunError::Listen { listen: listen.to_owned(), reason };
    let mut addresses = tokio::net::lookup_host(listen).await.map_err(|source| error(source.to_string()))?;
    addresses.next().ok_or_else(|| error("it names no address".to_owned()))
}

/// Raises the limit on open files as far as the system allows. Each session needs one, and the default limit is often a
/// tenth of the sessions that a central accepts.
fn raise_descriptor_limit() {
    if let Err(error) = platform::process::allow_open_files(u64::MAX) {
        tracing::warn!(%error, "the limit on open files stays as it is");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The error names the file. Here a folder is in its place.
    #[test]
    fn a_ready_file_that_cannot_be_removed_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let error = remove_old_ready_file(folder.path()).unwrap_err();
        assert!(matches!(error, RunError::ReadyFile(_)), "{error}");
        assert!(remove_old_ready_file(&folder.path().join("none")).is_ok());
    }
}
