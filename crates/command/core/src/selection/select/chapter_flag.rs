//! The flag `--chapter`, and how a typed title finds its chapter.

use crdt::order::{Chapter, is_same_title};

use crate::arguments::note_texts::refusal;
use crate::prelude::*;

/// What `--chapter` selects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChapterChoice {
    /// `none` stands for the photos that are in no chapter, unless a chapter has that title.
    pub title: String,
    /// A link keeps its chapter by this, since a title can pass to another chapter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
}

impl ChapterChoice {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let title = checked_title(text).map_err(|failure| failure.message)?;
        Ok(ChapterChoice { title, id: None })
    }

    /// `None` for the photos that are in no chapter.
    /// Errors: `not_found`.
    pub fn find(&self, album: &Album) -> Result<Option<Chapter>> {
        let mut chapters = album.chapters();
        if let Some(id) = &self.id {
            let is_gone = || {
                Failure::new(
                    Code::NotFound,
                    format!("the album no longer has the chapter that was called {:?} then", self.title),
                    "",
                )
            };
            return chapters
                .into_iter()
                .find(|chapter| chapter.ids().any(|other| other == id))
                .map(Some)
                .ok_or_else(is_gone);
        }

        match chapter_titled(album, &chapters, &self.title) {
            Err(_) if self.title.eq_ignore_ascii_case("none") => Ok(None),
            number => Ok(Some(chapters.swap_remove(number?))),
        }
    }
}

/// Checks the title of a chapter, and returns it in normal form.
pub fn checked_title(text: &str) -> Result<String> {
    crdt::note::tag(text).map_err(|error| refusal("title", &error))
}

/// The number of the chapter with this title.
/// Errors: `not_found`.
pub fn chapter_titled(album: &Album, chapters: &[Chapter], title: &str) -> Result<usize> {
    chapters.iter().position(|chapter| is_same_title(&chapter.title, title)).ok_or_else(|| {
        let titles: Vec<String> = chapters.iter().map(|chapter| chapter.title.clone()).collect();
        let hint = did_you_mean(title, &titles, "\0/chapter lists the chapters").text;
        Failure::new(Code::NotFound, format!("no chapter {title:?} in {}", album.name()), hint)
    })
}

/// Errors: `too_large` if an album may not have so many chapters. A published link lists all of them in one file.
pub fn refuse_further_chapters(count: usize) -> Result<()> {
    const CHAPTERS_MAX: usize = 1_000;

    if count > CHAPTERS_MAX {
        let message =
            format!("an album can have at most {} chapters", human::group_digits(CHAPTERS_MAX as u64));
        return Err(Failure::new(Code::TooLarge, message, "use several albums"));
    }
    Ok(())
}
