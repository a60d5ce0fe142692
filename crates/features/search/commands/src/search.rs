//! `search`: finds images by their words and by what they show.
//!
//! Effects of `search`: none.

use crate::found;
use crate::found::FoundImages;
use crate::ranking;
use crate::ranking::Query;
use commands_core::arguments::dashed_words;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, Meant};
use commands_core::selection::select::{SelectFlags, StackFlags};

/// Search for images by text, place, date or what they show
///
/// Searches names, captions, tags, people, comments, members, places, cameras and dates, ignoring case and accents. An
/// image must match all the words. The best matches come first. At the prompt, /more shows the next page.
///
/// "-dog" and "without dog" exclude images, and "dog or cat" matches either word. The search also finds plurals and parts
/// of compound words. It understands "summer 2019", "before 2000", "1980s", "2 years ago", "video", "selfie" and "5 stars",
/// in English, German, Spanish, French, Portuguese and Chinese. The output shows how your words were interpreted.
///
/// After you have run /index, the search also finds images by what they show. This works best with English words. These
/// results are guesses, and are listed after the text matches. Add a date, a place or a member to narrow the search, as in
/// "dog Rome 2019".
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype search dog on a beach --json
  /search Rome 2019
  /search beach -dog before 2000
  /search birthday --all-albums
  /search videos California last summer
  /search july 2024 --by bob --min-rating 4
  /search bicycle --more")]
pub struct Search {
    #[command(flatten)]
    #[serde(skip)]
    pub all: AllAlbumsFlag,
    /// What to look for
    #[arg(required = true)]
    pub words: Vec<String>,
    /// Also list less certain guesses about what the pictures show
    #[arg(long)]
    pub more: bool,
    /// Search only the text, not what the pictures show; never waits for the model
    #[arg(long, conflicts_with = "more")]
    pub words_only: bool,
    #[command(flatten)]
    pub select: SelectFlags,
    /// The request has what these mean in `select`.
    #[command(flatten)]
    #[serde(skip)]
    pub stacks: StackFlags,
}

impl Typed for Search {
    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.words = dashed_words::restore(self.words);
        search_index::words::parse(&self.words.join(" "))?;
        let album = self.all.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl Command for Search {
    const NAME: &str = "search";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    selects_by!(select);

    type Scope = OfAlbum;
    type Reply = FoundImages;

    fn lay_out(&mut self, layout: Layout) {
        self.select.lay_out(self.stacks, layout);
    }

    fn next_page(&self, reply: &FoundImages) -> Option<Self> {
        Some(Self { select: found::next_page(&self.select, reply)?, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { mut words, more, words_only, select, .. } = self;
        let mut album = call.album;
        if let Some((position, id)) = attached_album(call.node, &words).await? {
            words.remove(position);
            album = Some(id.into());
        }

        let meant = Meant::by(call.node, album).await?;
        let query = Query { text: words.join(" "), more, words_only };
        let ranking = ranking::search(call.node, &meant, &query, call.progress).await?;
        found::select_page(call.node, &meant, ranking, select).await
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
