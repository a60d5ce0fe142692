//! Has a peer of `calotype demo` lose gossip, for a story's `/lose` and `/heal`. Nobody can type this request.
//!
//! Effects of `LoseGossip`: none.

use commands_core::prelude::*;

/// The demo sets this variable for the peers that it starts. Any other node refuses to lose anything.
pub const DEMO_PEER_VARIABLE: &str = "CALOTYPE_DEMO_PEER";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoseGossip {
    /// How much of the gossip that arrives is dropped from now on.
    pub percent: u8,
    /// Whether to fetch at once what was lost so far.
    pub repairs: bool,
}

impl Command for LoseGossip {
    const NAME: &str = "lose-gossip";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Reply = DoneMessage;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        if std::env::var_os(DEMO_PEER_VARIABLE).is_none() {
            let message = "only the peers of a demo can lose messages";
            return Err(Failure::new(
                Code::Denied,
                message,
                "\0calotype demo lost-message plays a story in which they do",
            ));
        }

        let set_loss = move |node: &mut Node| {
            let now = node.now();
            node.engine.lose_gossip(self.percent);
            if self.repairs {
                node.engine.repair_losses(now);
            }
        };
        node.with(set_loss).await?;
        reply_done("the loss is set")
    }
}
