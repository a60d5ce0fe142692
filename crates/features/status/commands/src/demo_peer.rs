//! What only a peer of `calotype demo` does, for a story's faults of the network and its `/burst`. Nobody can type these requests.
//!
//! Effects of `DisturbGossip`: none.
//! Effects of `RateInBurst`: none.

use node::run::GossipFaults;

use commands_core::prelude::*;

/// The demo sets this variable for the peers that it starts. Any other node refuses these requests.
pub const DEMO_PEER_VARIABLE: &str = "CALOTYPE_DEMO_PEER";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DisturbGossip {
    /// What goes wrong from now on with the gossip that arrives.
    pub faults: Option<GossipFaults>,
}

impl Command for DisturbGossip {
    const NAME: &str = "disturb-gossip";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        refuse_outside_demo()?;

        call.node.with(move |node| node.set_gossip_faults(self.faults)).await?;
        reply_done("the faults are set")
    }
}

/// Rates each photo of the current album with a change of its own. All are written in one turn of the node's loop, so they are one
/// burst also on a slow computer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RateInBurst {}

impl Command for RateInBurst {
    const NAME: &str = "rate-in-burst";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        refuse_outside_demo()?;

        let write_ratings = |node: &mut Node| -> Result<Option<Durable>> {
            let album = node.album(None)?;
            let id = album.id();
            let files: Vec<BlobHash> = album.entry_refs().map(|entry| entry.file()).collect();

            let mut last_durable = None;
            for image in files {
                let rating = Fact::Rating { image, stars: 4, at: clock_ms() };
                last_durable = edit_by(node, Origin::Person, id, vec![rating], Vec::new())?;
            }
            Ok(last_durable)
        };
        wait_until_stored(call.node.with(write_ratings).await??).await?;
        reply_done("rated")
    }
}

fn refuse_outside_demo() -> Result<()> {
    if platform::surroundings::variable(DEMO_PEER_VARIABLE).is_some() {
        return Ok(());
    }
    Err(Failure::new(
        Code::Denied,
        "only the peers of a demo do this",
        "\0calotype demo lost-message plays a story",
    ))
}
