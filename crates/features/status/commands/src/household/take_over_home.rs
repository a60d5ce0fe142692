//! The request by which `household remove` has each remaining home take over from the one that goes (`node::keep::housemates`).
//!
//! Effects of `TakeOverHome`: part of `household remove`.

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TakeOverHome {
    pub home: PathBuf,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TakenOver {
    /// The files that were set aside there, and that this home's store has now.
    pub files: Vec<PathBuf>,
}

impl Command for TakeOverHome {
    const NAME: &str = "take-over-home";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = TakenOver;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let files = Box::pin(node::keep::housemates::take_over(call.node, self.home)).await?;
        Ok(TakenOver { files })
    }
}

impl Show for TakenOver {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("took over {}\n", human::count(self.files.len() as u64, "file", "files")).into()
    }
}
