//! The list of an album's chapters, which `chapter` gives without a title.

use commands_core::prelude::*;
use node::photos::{PhotoCount, Photos};
use node::timeline::AlbumOrder;

const TEXT_COLUMNS: usize = 60;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChapterList {
    pub album: String,
    /// In their order.
    pub chapters: Vec<ListedChapter>,
    /// How many photos are in no chapter.
    pub in_none: PhotoCount,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ListedChapter {
    pub title: String,
    pub text: Option<String>,
    pub photos: PhotoCount,
}

impl ChapterList {
    pub(crate) fn of(node: &Snapshot, album: &Album) -> Self {
        let (order, photos) = (AlbumOrder::of(node, album), Photos::of_album(node, album));
        let count_in = |section| {
            photos.count_tops(order.photos()[order.places_in(section)].iter().map(|photo| photo.file))
        };

        let listed = order.chapters().iter().enumerate().map(|(number, chapter)| ListedChapter {
            title: chapter.title.clone(),
            text: chapter.text.clone(),
            photos: count_in(number),
        });
        ChapterList {
            album: album.name().to_owned(),
            chapters: listed.collect(),
            in_none: count_in(order.chapters().len()),
        }
    }
}

impl Show for ChapterList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album chapters in_none"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if self.chapters.is_empty() {
            let notes = format!("{} has no chapters\n", clean(&self.album));
            return Page {
                out: String::new(),
                notes,
                next: Some("\0/chapter TITLE NAME makes one".to_owned()),
            };
        }

        let row = |chapter: &ListedChapter| {
            let text = chapter.text.as_deref().unwrap_or_default().replace(['\n', '\t'], " ");
            vec![
                left(shorten(&chapter.title, IMAGE_NAME_COLUMNS)),
                right(chapter.photos.to_string()),
                left(shorten(&text, TEXT_COLUMNS)).paint(|t| paint.dim(t)),
            ]
        };
        let out = lay_out_rows("", &self.chapters.iter().map(row).collect::<Vec<_>>());
        let notes =
            if self.in_none.is_zero() { String::new() } else { format!("in no chapter: {}\n", self.in_none) };
        Page { out, notes, next: None }
    }
}
