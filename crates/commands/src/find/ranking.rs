//! The files that a search finds, the best first. Hits by words come before guesses of the model.

use std::collections::{HashMap, HashSet};

use node::find::content;
pub use node::find::content::Indexed;
use node::find::index::Kind;
use node::find::words::{self, Explanation, Fields};

use crate::prelude::*;
use crate::selection::all_albums::{Meant, Shelf};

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
    pub explanation: Explanation,
    /// What the query leaves out, as it was typed but without the negation.
    pub unwanted: Vec<String>,
}

/// Searches. Words that name a date, a place or a member say among which photos the model looks for the other words. What the
/// query leaves out is left out whether words say it or the model sees it.
/// Errors: `usage` for a query without words; `too_large`.
pub(crate) async fn search(
    node: &Handle,
    meant: &Meant,
    query: &Query,
    progress_sender: &ProgressSender,
) -> Result<Ranking> {
    let found = search_words(node, meant, &query.text, progress_sender).await?;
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

    let cut_off = if query.more { content::CUT_OFF_MORE } else { content::CUT_OFF };
    let mut seen_wanted = Vec::new();
    let mut seen_unwanted = Vec::new();
    let wanted_texts = subjects.iter().map(|text| (text, true));
    let texts: Vec<_> = wanted_texts.chain(unwanted_subjects.iter().map(|text| (text, false))).collect();
    for (text, is_wanted) in texts {
        // A weak guess is no reason to leave a photo out.
        let weakest = if is_wanted { content::CUT_OFF_MORE } else { content::CUT_OFF };
        let matches = match content::by_text(node, meant.scope.clone(), text, weakest, progress_sender).await
        {
            Ok(matches) => matches,
            Err(failure) => {
                let indexed = Some(content::coverage(node, meant.scope.clone()).await?);
                let content_failure = Some(format!("{}; {}", failure.message, failure.hint));
                return Ok(Ranking { indexed, content_failure, ..ranking });
            }
        };

        // Words that the model has seen in a picture have matched.
        if matches.hits.iter().any(|(_, cosine)| *cosine >= cut_off) {
            ranking
                .explanation
                .unmatched
                .retain(|words| !format!(" {text} ").contains(&format!(" {words} ")));
        }
        ranking.indexed = Some(matches.indexed);
        let seen = if is_wanted { &mut seen_wanted } else { &mut seen_unwanted };
        seen.extend(matches.hits);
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
    ranking.add_guesses(best_guesses(seen_wanted, left_out).into_iter().filter_map(guess), cut_off);
    Ok(ranking)
}

/// Brings the index up to date as far as the words need it, and searches by them.
async fn search_words(
    node: &Handle,
    meant: &Meant,
    text: &str,
    progress_sender: &ProgressSender,
) -> Result<words::Found> {
    let query = words::parse(text)?;

    // The other words are found even if places and cameras cannot be stored, as on a full disk.
    let _ = meant.scope.update_index(node, Kind::Camera, progress_sender).await;
    let found = words::search(node, meant.scope.clone(), query.clone()).await?;
    if !words::may_need_lenses(&query, &found) {
        return Ok(found);
    }

    // Lenses are read with the cameras, so they are lacking only where an earlier program has read those.
    let lenses_mark = || node::find::index::of(node).lenses.mark();
    let before = lenses_mark();
    let _ = meant.scope.update_index(node, Kind::Lens, progress_sender).await;
    if lenses_mark() == before { Ok(found) } else { words::search(node, meant.scope.clone(), query).await }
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
pub(crate) async fn similar(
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
    let cut_off = if more { content::SIMILAR_CUT_OFF_MORE } else { content::SIMILAR_CUT_OFF };
    ranking.add_guesses(others.map(|(file, cosine)| Hit::by_content(file, cosine)), cut_off);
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

impl Ranking {
    /// Puts guesses, which are sorted, after the hits. A file that is a hit already keeps its place.
    fn add_guesses(&mut self, guesses: impl Iterator<Item = Hit>, cut_off: f32) {
        let positions: HashMap<BlobHash, usize> = self.hits.iter().map(|hit| hit.file).zip(0..).collect();
        for guess in guesses {
            match (positions.get(&guess.file), guess.score.filter(|cosine| *cosine >= cut_off)) {
                (Some(&position), score) => self.hits[position].score = score,
                (None, Some(_)) => self.hits.push(guess),
                (None, None) => self.weaker_files.push(guess.file),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guesses_follow_the_hits_by_words_and_weak_ones_wait() {
        let file = |byte| BlobHash([byte; 32]);
        let tagged = |byte| Hit { file: file(byte), fields: words::Field::Tag.into(), score: None };
        let mut ranking = Ranking { hits: vec![tagged(1), tagged(2)], ..Ranking::default() };
        let guesses = [(3, 0.9), (2, 0.8), (4, 0.5), (1, 0.4), (5, 0.4)];
        ranking
            .add_guesses(guesses.into_iter().map(|(byte, cosine)| Hit::by_content(file(byte), cosine)), 0.5);
        let (best, last) = (Hit::by_content(file(3), 0.9), Hit::by_content(file(4), 0.5));
        assert_eq!(ranking.hits, [tagged(1), Hit { score: Some(0.8), ..tagged(2) }, best, last]);
        assert_eq!(ranking.weaker_files, [file(5)]);
    }
}
