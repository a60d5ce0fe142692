//! `demo`: several peers on this machine, put through what may go wrong. These are its arguments; `peer/src/doors/demo`
//! plays it.

use std::path::PathBuf;

use clap::Args;

/// Run a demo in which three members edit offline, crash and sync
///
/// Starts alice, bob and carol as processes of their own, with their own central, in a temporary folder; your homes
/// are not touched. Each step says what was done, what was seen and what that proves. Ends with 0 only if all held.
///
/// With --gallery the three fill a sample album instead, and you try it in your browser until Ctrl-C.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype demo
  calotype demo --gallery
  calotype demo --photos ~/Pictures/trip --keep")]
pub struct Demo {
    /// Open a sample album of the three in a browser
    #[arg(long)]
    pub gallery: bool,
    /// Use the photos in this folder instead of the demo's own
    #[arg(long, value_name = "DIR")]
    pub photos: Option<PathBuf>,
    /// Keep the temporary folder with the three homes
    #[arg(long)]
    pub keep: bool,
}
