//! Ends the node. There is no command for it, and no door of this program asks for it: it is for other programs of this
//! user, which can send it to the control socket.

use node::run::Input;

use crate::prelude::*;

pub struct Shutdown {}

impl Command for Shutdown {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        // Replies that are under way, such as this one, are still sent before the node's process ends.
        node.send(Input::Stop);
        reply_done("the node ends")
    }
}
