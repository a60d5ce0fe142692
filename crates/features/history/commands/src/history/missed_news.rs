//! The news that a program has missed, for `watch --since`.
//!
//! Effects of `ReadMissedNews`: none.

use messages::Notice;

use commands_core::changes::moment::op_named;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReadMissedNews {
    /// The ID of a change in any album here. The news of what has arrived in that album after it is wanted.
    pub since: String,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MissedNews {
    pub notices: Vec<Notice>,
}

impl Command for ReadMissedNews {
    const NAME: &str = "read-missed-news";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = MissedNews;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read_news = move |node: &Snapshot| {
            for album in node.engine.albums() {
                if let Some(op) = op_named(album, &self.since)? {
                    return Ok(MissedNews { notices: node::news::notices_after(node, album, &op) });
                }
            }

            let message = format!("no album here has a change {:?}", self.since);
            Err(Failure::new(
                Code::NotFound,
                message,
                "give the key `since` of an event, or an ID from \0/log",
            ))
        };
        call.node.read_snapshot(read_news).await?
    }
}

impl Show for MissedNews {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", human::count(self.notices.len() as u64, "event", "events")).into()
    }
}
