//! `search`: finds images by their words and by what they show.

use super::found;
use super::ranking::{self, Query};
use crate::arguments::dashed_words;
use crate::prelude::*;
use crate::selection::all_albums::{AllAlbumsFlag, Meant};
use crate::selection::select::{SelectFlags, StackFlags};

/// Find images by words, place, date and what they show
///
/// Looks at names, captions, tags, people, comments, members, places, cameras and dates, in any letter case and accents. An
/// image has to match all words. The best come first; at the prompt /more shows the next page.
///
/// "-dog" and "without dog" leave images out; "dog or cat" takes either. It also finds plurals and parts of compounds, and
/// understands "summer 2019", "before 2000", "1980s", "2 years ago", "video", "selfie" and "5 stars", in English, German,
/// Spanish, French, Portuguese and Chinese. It says how it read the words.
///
/// After /index it also finds what is in the pictures, best by English words. These guesses follow the hits by words.
/// A date, a place or a member among the words says where to look: "dog Rome 2019".
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype search dog on a beach --json
  /search Rome 2019
  /search beach -dog before 2000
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
        self.words = dashed_words::restore(self.words);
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
        let Self { mut album, mut words, more, words_only, select, .. } = self;
        if let Some((position, id)) = attached_album(node, &words).await? {
            words.remove(position);
            album = Some(id.hex());
        }

        let meant = Meant::by(node, album).await?;
        let query = Query { text: words.join(" "), more, words_only };
        let ranking = ranking::search(node, &meant, &query, progress_sender).await?;
        Ok(Reply::Found(found::select_page(node, &meant, ranking, select).await?))
    }
}

/// `-atrip` is short for `--album trip`, but `-anna` leaves Anna out. Only the names of the albums can tell which is meant. Returns
/// the position of such a word, and its album.
async fn attached_album(node: &Handle, words: &[String]) -> Result<Option<(usize, AlbumId)>> {
    if words.len() < 2 || !words.iter().any(|word| word.starts_with("-a")) {
        return Ok(None);
    }

    let words = words.to_vec();
    let find = move |node: &mut Node| {
        words.iter().enumerate().find_map(|(position, word)| {
            let label = word.strip_prefix("-a")?;
            let album = node.album(Some(label)).ok()?;
            let is_whole_name = album.name().to_lowercase() == label.to_lowercase();
            (is_whole_name || label.len() >= DIGITS_MIN).then(|| (position, album.id()))
        })
    };
    node.with(find).await
}
