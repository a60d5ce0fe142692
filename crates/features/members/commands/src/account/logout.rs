//! `logout`: goes offline, and ends the sessions at the centrals: the servers through which members find each other. A node
//! has one that keeps its account, and may use more.
//!
//! Effects of `logout`: none.

use ::central::Client;
use node::{SignedOut, sign_out};
use tokio::task::JoinSet;

use commands_core::prelude::*;

/// Log out of your account
///
/// Your albums and keys stay on this computer. To log in again, use /login NAME.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype logout
  /logout")]
pub struct Logout {}

impl Typed for Logout {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Logout {
    const NAME: &str = "logout";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let SignedOut { net, sessions, name } = call.node.with(sign_out).await?;
        if let Some(net) = net {
            net.shutdown().await;
        }
        let silent_centrals = end_sessions(sessions).await;
        call.node.with(|node| node.central.request_update()).await?;
        let Some(name) = name else { return reply_done("nobody was logged in") };
        let mut done = format!("{name} is logged out; albums and keys stay on this computer");
        if !silent_centrals.is_empty() {
            done.push_str(&format!(
                "; no answer from {}: your session there ends automatically within two minutes",
                silent_centrals.join(", ")
            ));
        }
        reply_done(done)
    }
}

/// Ends sessions at centrals. Returns the addresses of those that do not answer. Such a central ends the session together
/// with the connection, at the latest when it has heard nothing for a while.
async fn end_sessions(sessions: Vec<Client>) -> Vec<String> {
    let mut logouts = JoinSet::new();
    for session in sessions {
        logouts.spawn(async move {
            let has_ended = session.logout().await.is_ok();
            (!has_ended).then(|| session.address().to_owned())
        });
    }
    let mut silent_centrals: Vec<String> = logouts.join_all().await.into_iter().flatten().collect();
    silent_centrals.sort();
    silent_centrals
}
