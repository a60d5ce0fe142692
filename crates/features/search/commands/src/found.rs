//! The reply of `search` and `similar`: a page of the hits that the flags select.

use search_index::words::{Explanation, Reading};

use crate::ranking::{Hit, Indexed, Ranking};
use albums_commands::images::get_images::{Images, image_table_with};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};
use commands_core::selection::entries::ListPart;
use commands_core::selection::select::SelectFlags;

/// Has the keys of `get-images`, and some more.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FoundImages {
    #[serde(flatten)]
    pub list: Images<FoundImage>,
    /// For `similar`: the name of the image that these look like.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub like: Option<String>,
    /// How many files can be found by what they show; `null` if that was not asked for.
    pub indexed: Option<Indexed>,
    /// How many further images `--more` would find.
    pub weaker: u64,
    /// Why the hits are by words alone, although the model is here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content_failure: Option<String>,
    #[serde(flatten)]
    pub explanation: Explanation,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FoundImage {
    #[serde(flatten)]
    pub image: ImageEntry,
    /// Some of `name`, `caption`, `tag`, `comment`, `member`, `place`, `camera`, `date`, `kind`, `stars` and `content`.
    pub matched: Vec<String>,
    /// How well the content matches, as a cosine; `null` if it does not.
    pub score: Option<f64>,
}

/// The hits that the flags select.
pub(super) async fn select_page(
    node: &Handle,
    meant: &Meant,
    ranking: Ranking,
    select: SelectFlags,
) -> Result<FoundImages> {
    let Ranking { hits, indexed, weaker_files, content_failure, explanation, .. } = ranking;
    let files: Vec<BlobHash> = hits.iter().map(|hit| hit.file).collect();

    // The reply itself names the words that no photo has, and offers the weaker guesses.
    let is_explained = !explanation.unmatched.is_empty() || !weaker_files.is_empty();
    if let Some(words) = explanation.emptied_by.as_ref().filter(|_| files.is_empty() && !is_explained) {
        select.report.note_words(words);
    }

    let read_page = move |shelf: &Shelf<'_>| {
        let only_count = SelectFlags { limit: Some(0), per: None, sort: None, ..select.clone() };
        let (node, Some(album)) = (shelf.node, shelf.single()) else {
            let found = select.find_across(shelf, Some(&files))?;
            let page_files: Vec<BlobHash> = found.0.iter().map(|(_, view)| view.image.hash).collect();
            let (_, weaker) = only_count.find_across(shelf, Some(&weaker_files))?;
            return Ok((Images::across(shelf, found, &select), page_files, weaker));
        };
        let selected = select.find_ranked(node, album, &files)?;
        let page_files: Vec<BlobHash> = selected.views.iter().map(|view| view.image.hash).collect();
        let weaker = only_count.find_ranked(node, album, &weaker_files)?.total;
        Ok::<_, Failure>((Images::of(node, album, selected, &select), page_files, weaker))
    };
    let (list, page_files, weaker) = meant.read(node, read_page).await?;
    let on_page: BTreeSet<&BlobHash> = page_files.iter().collect();
    let hits: BTreeMap<BlobHash, Hit> =
        hits.into_iter().filter(|hit| on_page.contains(&hit.file)).map(|hit| (hit.file, hit)).collect();
    let mut page_hits = page_files.iter().map(|file| hits.get(file));
    let list = list.map(|image| {
        let hit = page_hits.next().flatten();
        FoundImage {
            image,
            matched: hit.map(Hit::matched).unwrap_or_default(),
            // Further digits differ between machines.
            score: hit.and_then(|hit| hit.score).map(|cosine| (f64::from(cosine) * 1e3).round() / 1e3),
        }
    });
    Ok(FoundImages { list, like: None, indexed, weaker, content_failure, explanation })
}

/// The flags for the page after this reply.
pub(super) fn next_page(select: &SelectFlags, reply: &FoundImages) -> Option<SelectFlags> {
    select.next_page(reply.list.images.len(), reply.list.total)
}

impl FoundImages {
    /// Says what a search by content could not look at.
    fn content_note(&self) -> Option<String> {
        let Indexed { model, images, of } = self.indexed?;
        match &self.content_failure {
            Some(why) => Some(format!(
                "the search by what the pictures show is incomplete: {}",
                shorten_advice(why, 300)
            )),
            // `similar` needs no model if members have sent their vectors.
            None if !model && self.like.is_none() => (self.list.total == 0)
                .then(|| "to find by what the pictures show too, run \0/index".to_owned()),
            None if images < of => Some(format!(
                "{} of {} indexed so far; \0/index does the rest, or says why not",
                human::group_digits(images),
                human::files(of)
            )),
            None => None,
        }
    }
}

impl Show for FoundImages {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let Images { album, images, total, offset, in_album, stacked, .. } = &self.list;
        let (total, offset, in_album) = (*total, *offset, *in_album);
        let shown_count = images.len() as u64;
        let part = ListPart { album, shown_count, offset, total, in_album, photos: *stacked };
        let (mut notes, mut next) = part.note_and_next();
        if in_album == 0 {
            return Page { notes, next, ..Page::default() };
        }
        if total == 0 && self.weaker > 0 {
            let among = part.whole();
            notes = format!("no good match among {among} in {}\n", clean(album));
        }
        let Explanation { read, unmatched, .. } = &self.explanation;
        for Reading { words, meaning } in read.iter().filter(|_| offset == 0) {
            notes += &format!("\"{}\": {}\n", shorten(words, 60), shorten(meaning, 200));
        }
        if !unmatched.is_empty() {
            notes += &format!("nothing has: {}\n", human::list_names(unmatched, 10));
        }
        if total == 0 {
            let hint = "try fewer words or flags; \0/tags, \0/places and \0/timeline show what there is";
            next = (self.weaker == 0 && self.like.is_none()).then(|| hint.to_owned());
        }
        if self.weaker > 0 && offset.saturating_add(shown_count) >= total {
            notes +=
                &format!("--more adds {}\n", human::count(self.weaker, "weaker guess", "weaker guesses"));
        }
        notes.extend(self.content_note().map(|note| note + "\n"));
        let rows = images.iter().map(|found| (&found.image, Some(shorten(&found.matched.join(", "), 60))));
        Page {
            out: image_table_with(Some("matched"), rows, stacked.is_some(), self.list.sort, paint, columns),
            notes,
            next,
        }
    }
}
