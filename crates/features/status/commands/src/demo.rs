//! `demo`: several peers on this machine, put through what may go wrong. These are its arguments; `peer/src/doors/demo`
//! plays it.
//!
//! Effects of `demo`: none.

use std::path::PathBuf;

use clap::Args;

/// Play a story with several real peers, or the built-in demo
///
/// The peers run on this computer in a temporary folder, with their own central server. Your homes are not touched. The
/// exit code is 0 only if everything went as expected. Without a story, the demo shows how three members deal with
/// conflicts, a crash and a member who cheats.
///
/// A story is a text file like the one above. Each name before a > is a peer that already has an account, and types the
/// rest of the line as at the prompt. After each line, the peers sync as far as they can, and their news is shown. A line
/// without a prompt is text that the reply above it must contain, and ... in it stands for any text. `error:` expects a
/// failure, `! TEXT` forbids a text, and `bob sees: TEXT` expects news. A comment starts with #. A photo that does not exist
/// is generated. At the end, all peers are started and connected again, and must have the same albums and files.
///
/// A story has commands of its own. `/split alice bob | carol` lets peers reach only their own group. `/lose 30%`,
/// `/repeat 30%`, `/reorder 30%` and `/delay 2s` disturb the gossip, and `/seed 7` decides which messages are hit. `/heal` ends
/// all that. `/kill NAME` and `/restart NAME` crash and start a peer, or the `central`. `/strategy op`, `delta` or `state` sets
/// how the peer at the prompt sends its changes, and `/burst NAMES` shows what that costs.
#[derive(Debug, Args)]
#[command(group(clap::ArgGroup::new("played").args(["story", "interactive"]).multiple(true)))]
#[command(after_help = "Example:
  calotype demo
  calotype demo add-wins
  calotype demo my.story
  calotype demo -i
  calotype demo --gallery

A story:
  alice > /createAlbum trip
  alice > /addUser bob
  bob > /enterAlbum trip
  demo > /split alice | bob
  bob > /addImage cat.jpg
  demo > /kill bob
  demo > /heal
  demo > /restart bob
  alice > /why cat.jpg
  cat.jpg is in trip")]
pub struct Demo {
    /// Open a sample album in a browser
    #[arg(long)]
    pub gallery: bool,
    /// Use the photos in this folder instead of the demo's own
    #[arg(long, value_name = "DIR")]
    pub photos: Option<PathBuf>,
    /// Keep the temporary folder with the peers' homes
    #[arg(long)]
    pub keep: bool,
    /// A story's file, or a built-in story: add-wins, two-cameras, filter, edits-merge, arrange, ratings, partition, crash,
    /// lost-message, lost-central, removed-member, strategies
    #[arg(value_name = "FILE", conflicts_with_all = ["gallery", "photos"])]
    pub story: Option<PathBuf>,
    /// Show each message that a peer sends or gets in the story, as net --follow -v does
    #[arg(long, requires = "played")]
    pub messages: bool,
    /// Type for all peers at one prompt, after the story if one is given
    #[arg(long, short, conflicts_with_all = ["gallery", "photos"])]
    pub interactive: bool,
}
