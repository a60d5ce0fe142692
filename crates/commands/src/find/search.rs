//! `search`: finds images by their words and by what they show.

use super::all_albums::{AllAlbumsFlag, Meant};
use super::found;
use super::ranking::{self, Query};
use crate::prelude::*;
use crate::select::{SelectFlags, StackFlags};

/// Find images by words, place, date and what they show
///
/// Looks at names, captions, tags, people, comments, members, places, cameras and dates, in any letter case and accents. An
/// image has to match all words. The best come first; at the prompt /more shows the next page.
///
/// It also finds plurals and parts of compounds, and understands "summer 2019", "last year", "christmas", "video" and
/// "5 stars", in English, German, Spanish, French and Portuguese. It says how it read the words.
///
/// After /index it also finds what is in the pictures, best by English words. These guesses follow the hits by words.
/// A date, a place or a member among the words says where to look: "dog Rome 2019".
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype search dog on a beach --json
  /search Rome 2019
  /search birthday --all-albums
  /search videos California last summer
  /search july 2024 --by bob --min-rating 4
  /search bicycle --more")]
#[serde(default)]
pub struct Search {
    #[arg(skip)]
    pub album: Option<String>,
    #[command(flatten)]
    #[serde(skip)]
    pub all: AllAlbumsFlag,
    /// What to look for
    #[arg(required = true)]
    pub words: Vec<String>,
    /// Show weaker guesses of what is in the pictures too
    #[arg(long)]
    pub more: bool,
    /// Do not look at what is in the pictures; never waits for the model
    #[arg(long, conflicts_with = "more")]
    pub words_only: bool,
    #[command(flatten)]
    pub select: SelectFlags,
    /// The request has what these mean in `select`.
    #[command(flatten)]
    #[serde(skip)]
    pub stacks: StackFlags,
}

impl Search {
    pub(crate) fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        node::find::words::parse(&self.words.join(" "))?;
        self.album = self.all.label(context);
        self.select = self.select.for_list(self.stacks, context);
        Ok(DoorTask::Ask(self.into()))
    }
}

impl Command for Search {
    const ACCESS: Access = Access::Terminal;
    const ONLY_LOOKS: bool = true;

    selects_by!(select);

    fn next_page(&self, reply: &Reply) -> Option<Self> {
        Some(Self { select: found::next_page(&self.select, reply)?, ..self.clone() })
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, words, more, words_only, select, .. } = self;
        let meant = Meant::by(node, album).await?;
        let query = Query { text: words.join(" "), more, words_only };
        let ranking = ranking::search(node, &meant, &query, progress_sender).await?;
        Ok(Reply::Found(found::select_page(node, &meant, ranking, select).await?))
    }
}
