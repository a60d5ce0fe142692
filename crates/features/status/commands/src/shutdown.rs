//! Ends the node. There is no command for it: `household remove` sends it to the home that goes.
//!
//! Effects of `Shutdown`: none.

use node::run::Input;

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Shutdown {}

impl Command for Shutdown {
    const NAME: &str = "shutdown";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // Replies that are under way, such as this one, are still sent before the node's process ends.
        call.node.send(Input::Stop);
        reply_done("the node ends")
    }
}
