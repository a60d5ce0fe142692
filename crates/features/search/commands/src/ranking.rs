//! The files that a search finds, the best first. Hits by words come before guesses of the model.

use std::collections::{HashMap, HashSet};

use search_index::content;
pub use search_index::content::Indexed;
use search_index::words;
use search_index::words::{Explanation, Fields};

use crate::selecting::search_words;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};

/// So many weaker guesses are offered whatever their cosines. For a broad word such as `people`, even the right photos stay below
/// any cut-off that suits other words.
const WEAKER_GUESSES_MIN: usize = 50;
/// No two vectors have a lower cosine.
const ANY_COSINE: f32 = -1.0;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Query {
    pub text: String,
    /// Whether weak guesses of the model count too.
    pub more: bool,
    /// Whether the model is left out.
    pub words_only: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Hit {
    pub file: BlobHash,
    /// Where words have matched.
    pub fields: Fields,
    /// The cosine, if the content has matched.
    pub score: Option<f32>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Ranking {
    /// Each file once.
    pub hits: Vec<Hit>,
    /// `None` if the query does not ask what the pictures show, as `Rome 2019`.
    pub indexed: Option<Indexed>,
    /// The files that `more` would add.
    pub weaker_files: Vec<BlobHash>,
    /// Why the hits are by words alone, although the model is here.
    pub content_failure: Option<String>,
    /// The words that the model cannot read. `content_failure` names them too.
    pub unreadable: Vec<String>,
    pub explanation: Explanation,
    /// What the query leaves out, as it was typed but without the negation.
    pub unwanted: Vec<String>,
}

/// Searches. Words that name a date, a place or a member say among which photos the model looks for the other words. What the
/// query leaves out is left out whether words say it or the model sees it.
/// Errors: `usage` for a query without words; `too_large`.
pub async fn search(
    node: &Handle,
    meant: &Meant,
    query: &Query,
    progress_sender: &ProgressSender,
) -> Result<Ranking> {
    let (found, _) = search_words(node, meant, &query.text, progress_sender).await?;
    let words::Found {
        hits, subjects, within, explanation, unwanted, unwanted_subjects, mut left_out, ..
    } = found;
    let hit_by_words = |hit: &words::Hit| Hit { file: hit.file, fields: hit.matched, score: None };
    let mut ranking = Ranking {
        hits: hits.iter().map(hit_by_words).collect(),
        explanation,
        unwanted,
        ..Ranking::default()
    };

    let is_for_model = |words: &String| !query.words_only && may_be_content(words);
    let subjects: Vec<String> = subjects.into_iter().filter(is_for_model).collect();
    let unwanted_subjects: Vec<String> = unwanted_subjects.into_iter().filter(is_for_model).collect();
    if subjects.is_empty() && unwanted_subjects.is_empty() {
        return Ok(ranking);
    }
    if !content::has_model(node) {
        let of = meant
            .read(node, |shelf| Ok(shelf.single().map_or_else(|| shelf.file_count(), Album::image_count)))
            .await? as u64;
        return Ok(Ranking { indexed: Some(Indexed { model: false, images: 0, of }), ..ranking });
    }

    let mut seen_wanted = Vec::new();
    let mut seen_unwanted = Vec::new();
    let wanted_texts = subjects.iter().map(|text| (text, true));
    let texts: Vec<_> = wanted_texts.chain(unwanted_subjects.iter().map(|text| (text, false))).collect();
    for (text, is_wanted) in texts {
        // A weak guess is no reason to leave a photo out.
        let weakest = if is_wanted { ANY_COSINE } else { content::CUT_OFF };
        let matches = match content::by_text(node, meant.scope.clone(), text, weakest, progress_sender).await
        {
            Ok(matches) => matches,
            Err(failure) => {
                let indexed = Some(content::coverage(node, meant.scope.clone()).await?);
                let content_failure = Some(format!("{}; {}", failure.message, failure.hint));
                return Ok(Ranking { indexed, content_failure, ..ranking });
            }
        };

        // The model can miss what a picture shows, so nobody knows that no photo has these words.
        ranking.explanation.unmatched.retain(|words| !format!(" {text} ").contains(&format!(" {words} ")));
        ranking.unreadable.extend(unreadable_words(node, text).await);
        ranking.indexed = Some(matches.indexed);
        let seen = if is_wanted { &mut seen_wanted } else { &mut seen_unwanted };
        seen.extend(matches.hits);
    }

    if !ranking.unreadable.is_empty() {
        let words = human::list_names(&ranking.unreadable, 10);
        ranking.content_failure = Some(format!("the model cannot read {words}; try it in English"));
    }

    if !seen_unwanted.is_empty() {
        // The files of a stack show the same, as if each had it for a tag.
        let as_tagged = |(file, _): (BlobHash, f32)| words::Hit { file, matched: words::Field::Tag.into() };
        let shown: Vec<words::Hit> = seen_unwanted.into_iter().map(as_tagged).collect();
        let whole_photos =
            move |shelf: &Shelf<'_>| Ok(words::with_their_stacks(shelf.node, &shelf.albums, &shown));
        left_out.extend(meant.read(node, whole_photos).await?);
        ranking.hits.retain(|hit| !left_out.contains(&hit.file));
    }

    let guess = |(file, cosine)| {
        let Some(within) = &within else { return Some(Hit::by_content(file, cosine)) };
        let position = within.binary_search_by_key(&file, |hit| hit.file).ok()?;
        Some(Hit { score: Some(cosine), ..hit_by_words(&within[position]) })
    };
    let guesses = best_guesses(seen_wanted, left_out).into_iter().filter_map(guess);
    ranking.add_guesses(guesses, CutOffs { good: content::CUT_OFF, weak: content::CUT_OFF_MORE }, query.more);
    Ok(ranking)
}

/// The words of which the model knows no letter, such as Chinese ones. It knows all letters and digits of ASCII.
async fn unreadable_words(node: &Handle, text: &str) -> Vec<String> {
    let may_be_unknown = |word: &&str| {
        word.contains(char::is_alphabetic) && !word.contains(|letter: char| letter.is_ascii_alphanumeric())
    };

    let mut unreadable = Vec::new();
    for word in text.split_whitespace().filter(may_be_unknown) {
        if matches!(content::model(node).text_vector(word).await, Ok(None)) {
            unreadable.push(word.to_owned());
        }
    }
    unreadable
}

/// Each file that is not to be passed over, once and with its highest cosine; the best first.
fn best_guesses(
    mut guesses: Vec<(BlobHash, f32)>,
    mut passed_over: HashSet<BlobHash>,
) -> Vec<(BlobHash, f32)> {
    guesses.sort_by(|(_, cosine), (_, other)| other.total_cmp(cosine));
    guesses.retain(|(file, _)| passed_over.insert(*file));
    guesses
}

/// Whether words can say what a picture shows. For a file's name, such as `IMG_0042`, the model guesses wildly.
fn may_be_content(words: &str) -> bool {
    let is_name =
        |word: &str| word.trim_end_matches('.').contains(|c: char| c.is_ascii_digit() || "_.".contains(c));
    !words.split_whitespace().all(is_name)
}

/// The files that look like this one, without those of its own stack.
/// Errors: `not_found` if the file has no vector and none can be made.
pub async fn similar(
    node: &Handle,
    meant: &Meant,
    file: BlobHash,
    more: bool,
    progress_sender: &ProgressSender,
) -> Result<Ranking> {
    let matches =
        content::by_file(node, meant.scope.clone(), file, content::SIMILAR_CUT_OFF_MORE, progress_sender)
            .await?;
    let mut hits = matches.hits;
    let without_its_stack = move |shelf: &Shelf<'_>| {
        let top = shelf.top_of(file);
        hits.retain(|(other, _)| shelf.top_of(*other) != top);
        Ok(hits)
    };
    let others = meant.read(node, without_its_stack).await?.into_iter();
    let mut ranking = Ranking { indexed: Some(matches.indexed), ..Ranking::default() };
    let cut_offs = CutOffs { good: content::SIMILAR_CUT_OFF, weak: content::SIMILAR_CUT_OFF_MORE };
    ranking.add_guesses(others.map(|(file, cosine)| Hit::by_content(file, cosine)), cut_offs, more);
    Ok(ranking)
}

impl Hit {
    fn by_content(file: BlobHash, cosine: f32) -> Self {
        Hit { file, fields: Fields::default(), score: Some(cosine) }
    }

    /// `name`, `caption` and the like, and `content`.
    pub fn matched(&self) -> Vec<String> {
        let names = self.fields.iter().map(|field| field.name()).chain(self.score.map(|_| "content"));
        names.map(str::to_owned).collect()
    }
}

/// The cosines from which a guess is a good one, and from which a weak one is offered however many come before it.
#[derive(Clone, Copy)]
struct CutOffs {
    good: f32,
    weak: f32,
}

impl Ranking {
    /// Puts guesses, which are sorted, after the hits. A file that is a hit already keeps its place. The weak guesses become hits
    /// only with `more`.
    fn add_guesses(&mut self, guesses: impl Iterator<Item = Hit>, cut_offs: CutOffs, more: bool) {
        let positions: HashMap<BlobHash, usize> = self.hits.iter().map(|hit| hit.file).zip(0..).collect();
        let cut_off = if more { cut_offs.weak } else { cut_offs.good };

        let mut weaker = Vec::new();
        for guess in guesses {
            let reaches = |least: f32| guess.score.is_some_and(|cosine| cosine >= least);
            match positions.get(&guess.file) {
                Some(&position) => self.hits[position].score = guess.score.filter(|_| reaches(cut_off)),
                None if reaches(cut_offs.good) => self.hits.push(guess),
                None if reaches(cut_offs.weak) || weaker.len() < WEAKER_GUESSES_MIN => weaker.push(guess),
                None => break,
            }
        }

        if more {
            self.hits.extend(weaker);
        } else {
            self.weaker_files = weaker.iter().map(|guess| guess.file).collect();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CUT_OFFS: CutOffs = CutOffs { good: 0.5, weak: 0.3 };

    fn file(byte: u8) -> BlobHash {
        BlobHash([byte; 32])
    }

    #[test]
    fn guesses_follow_the_hits_by_words_and_weak_ones_wait() {
        let tagged = |byte| Hit { file: file(byte), fields: words::Field::Tag.into(), score: None };
        let mut ranking = Ranking { hits: vec![tagged(1), tagged(2)], ..Ranking::default() };
        let guesses = [(3, 0.9), (2, 0.8), (4, 0.5), (1, 0.4), (5, 0.4)];
        let guesses = guesses.into_iter().map(|(byte, cosine)| Hit::by_content(file(byte), cosine));
        ranking.add_guesses(guesses, CUT_OFFS, false);
        let (best, last) = (Hit::by_content(file(3), 0.9), Hit::by_content(file(4), 0.5));
        assert_eq!(ranking.hits, [tagged(1), Hit { score: Some(0.8), ..tagged(2) }, best, last]);
        assert_eq!(ranking.weaker_files, [file(5)]);
    }

    #[test]
    fn the_next_guesses_are_offered_however_weak_they_are() {
        for (cosine, offered) in [(-0.1, WEAKER_GUESSES_MIN), (0.3, 80)] {
            let guesses = || (0..80).map(|byte| Hit::by_content(file(byte), cosine));
            let mut without_more = Ranking::default();
            let mut with_more = Ranking::default();

            without_more.add_guesses(guesses(), CUT_OFFS, false);
            with_more.add_guesses(guesses(), CUT_OFFS, true);

            assert_eq!((without_more.hits.len(), without_more.weaker_files.len()), (0, offered));
            assert_eq!(with_more.hits, Vec::from_iter(guesses().take(offered)));
        }
    }
}
