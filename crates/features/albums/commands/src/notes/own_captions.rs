//! Asks before one caption for many photos replaces those that were written for single ones.

use crdt::ImageView;
use crdt::note::Field;
use node::photos::{PhotoCount, Photos};

use commands_core::command::asking::require_yes_to_replace;
use commands_core::prelude::*;

/// How many photos the question names.
const NAMED_MAX: usize = 5;

const CAPTION_COLUMNS: usize = 50;

#[derive(Debug, Default)]
pub struct OwnCaptions {
    count: PhotoCount,
    /// For each of these photos its name, who wrote its caption, and that caption.
    captions: Vec<(String, String, String)>,
}

impl OwnCaptions {
    pub fn among<'a>(
        photos: &Photos<'_>,
        views: impl Iterator<Item = &'a ImageView> + Clone,
        new: &str,
    ) -> Self {
        if photos.count_touched(views.clone().map(|view| view.image.hash)).get() < 2 {
            return Self::default();
        }

        let with_caption =
            |view: &'a ImageView| Some((view, photos.photo(view.image.hash).noted(Field::Caption)?));
        let mut replaced: Vec<_> =
            views.filter_map(with_caption).filter(|(_, caption)| *caption != new).collect();
        photos.put_photos_first(&mut replaced, |(view, _)| Some(view.image.hash));
        let count = photos.count_touched(replaced.iter().map(|(view, _)| view.image.hash));

        // One caption that several photos share was given to them together, and is now corrected.
        if count.get() > 1 && replaced.iter().all(|(_, caption)| *caption == replaced[0].1) {
            return Self::default();
        }

        let named = replaced.into_iter().take(count.get() as usize);
        let describe = |(view, caption): (&ImageView, &str)| {
            let author = photos.photo(view.image.hash).noted_by(Field::Caption);
            let author = author.map(|user| photos.node.name_of(&user)).unwrap_or_default();
            (view.name.clone(), author, caption.to_owned())
        };
        OwnCaptions { count, captions: named.map(describe).collect() }
    }

    /// Fails with a question, unless there are none or the user has agreed.
    pub fn ask(&self) -> Result<()> {
        if self.captions.is_empty() {
            return Ok(());
        }

        let mut text = format!("this would replace the caption of {}\n", self.count);
        for (name, author, caption) in self.captions.iter().take(NAMED_MAX) {
            let caption = shorten(&caption.replace('\n', " "), CAPTION_COLUMNS);
            let (name, author) = (shorten(name, IMAGE_NAME_COLUMNS), shorten(author, USER_NAME_COLUMNS));
            text += &format!("  {name}: \"{caption}\", by {author}\n");
        }
        if self.captions.len() > NAMED_MAX {
            text += &format!("  and {} more\n", self.captions.len() - NAMED_MAX);
        }
        text += "--match 'no caption' selects only the photos without one\n";
        require_yes_to_replace(&self.captions, text)
    }
}
