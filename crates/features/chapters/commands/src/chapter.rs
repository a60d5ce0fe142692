//! `chapter`: makes, fills, describes, moves, renames, removes and lists chapters.
//!
//! Effects of `chapter`: none.

use std::collections::HashSet;

use clap::ArgGroup;
use commands_core::arguments::note_texts::checked_words;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{SelectFlags, chapter_titled, checked_title, refuse_further_chapters};
use crdt::DatedFile;
use crdt::order::{Chapter, is_same_title};
use node::timeline::AlbumOrder;

use crate::list::ChapterList;
use crate::writing::{ChangedOrder, Planning, no_room, write_order};

/// Put photos into a chapter, or change or list the chapters
///
/// A chapter is made if its title is new, and stands among the others by the date of its first photo. A title needs quotes
/// if it contains spaces. A photo is in one chapter at most, and the photos that are in none come last. /arrange moves photos.
///
/// Guests and the visitors of a link see the title and the text of each chapter of which they get a photo.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(group(ArgGroup::new("goal").requires("title").args(["first", "last", "before", "after"])))]
#[command(after_help = "Example:
  calotype chapter Mallorca --taken 2024-07
  calotype chapter Mallorca --text 'Two weeks by the sea'
  /chapter Mallorca --before Christmas
  /chapter")]
pub struct EditChapter {
    /// The chapter's title; without it, all chapters are listed
    pub title: Option<String>,
    /// Names of images, or patterns, to put into it
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// A text that stands beneath the title; '' removes it
    #[arg(long, requires = "title")]
    pub text: Option<String>,
    /// Give it another title
    #[arg(long, value_name = "TITLE", requires = "title")]
    pub rename: Option<String>,
    /// Make it the first chapter
    #[arg(long)]
    pub first: bool,
    /// Make it the last chapter
    #[arg(long)]
    pub last: bool,
    /// Move it before this chapter
    #[arg(long, value_name = "TITLE")]
    pub before: Option<String>,
    /// Move it after this chapter
    #[arg(long, value_name = "TITLE")]
    pub after: Option<String>,
    /// Remove the chapter; its photos stay in the album
    #[arg(long, requires = "title", conflicts_with_all = ["names", "text", "rename", "goal"])]
    pub remove: bool,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for EditChapter {
    arguments_are!([One(NewTag), Any(Image)]);
    asks_as_typed!();
}

reply_forms! {
    pub enum ChapterReply {
        List(ChapterList),
        Changed(ChangedOrder),
    }
}

impl Command for EditChapter {
    const NAME: &str = "chapter";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(names);

    const FROM_PAGE: &[PageRule] = &[
        PageRule::anywhere("chapters", |page| Ok(EditChapter::default().in_album(page.album()?).into())),
        PageRule::at_home("chapter", |page| {
            let edit = EditChapter {
                title: Some(page.required("title")?),
                names: Vec::new(),
                text: page.get("text")?,
                rename: page.get("rename")?,
                first: page.get("first")?,
                last: page.get("last")?,
                before: page.get("before")?,
                after: page.get("after")?,
                remove: page.get("remove")?,
                select: page.if_chosen(PageInput::select)?.unwrap_or_default(),
            };
            Ok(edit.in_album(page.album()?).into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = ChapterReply;

    fn only_looks(&self) -> bool {
        self.title.is_none()
    }

    fn changes(&self) -> bool {
        self.title.is_some()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.has_photos() && (self.title.is_none() || self.remove) {
            let hint = "for example: \0/chapter Mallorca --taken 2024-07";
            return Err(Failure::new(
                Code::Usage,
                "photos are chosen, but no chapter that they go into",
                hint,
            ));
        }

        let Some(title) = self.title.as_deref().map(checked_title).transpose()? else {
            let label = call.album;
            let list =
                move |node: &Snapshot| node.album(label.as_deref()).map(|album| ChapterList::of(node, album));
            return Ok(call.node.read_snapshot(list).await??.into());
        };
        Ok(write_order(call, move |planning, order| self.plan(planning, order, &title)).await?.into())
    }
}

impl EditChapter {
    fn has_photos(&self) -> bool {
        !self.names.is_empty() || self.select.narrows()
    }

    fn plan(&self, planning: &mut Planning<'_>, order: &AlbumOrder, title: &str) -> Result<()> {
        let (album, pen) = (planning.album, planning.pen);
        let which = ImageChoice { names: self.names.clone(), select: self.select.clone() };
        let photos = if self.has_photos() { planning.chosen_photos(order, &which)? } else { Vec::new() };

        // A mistyped title must not make a chapter that the user meant to move, rename or remove.
        let is_moved = self.first || self.last || self.before.is_some() || self.after.is_some();
        let must_exist = self.remove || self.rename.is_some() || (is_moved && photos.is_empty());

        let mut others = order.chapters().to_vec();
        let mut chapter = match chapter_titled(album, &others, title) {
            Ok(number) => {
                let mut chapter = others.remove(number);
                if let Some(number) = self.wanted_number(album, &others, title)? {
                    let (before, after) = neighbours(&others, number);
                    planning.add(
                        chapter.move_between(before, after, &pen).map_err(no_room)?,
                        format!("moved the chapter {}", chapter.title),
                    );
                }
                chapter
            }
            Err(failure) if must_exist => return Err(failure),
            Err(_) => {
                refuse_further_chapters(others.len() + 1)?;
                let number = self
                    .wanted_number(album, &others, title)?
                    .unwrap_or_else(|| number_by_date(order, &photos));
                let (before, after) = neighbours(&others, number);
                let (chapter, notes) = Chapter::make(title, before, after, &pen).map_err(no_room)?;
                let remark = if photos.is_empty() { ", which shows once it has a photo" } else { "" };
                planning.add(notes, format!("made the chapter {title}{remark}"));
                chapter
            }
        };

        if self.remove {
            let done = format!("removed the chapter {}; its photos stay", chapter.title);
            planning.add(chapter.remove(&pen), done);
            return Ok(());
        }
        self.plan_words(planning, &mut chapter, &others)?;

        let positions = album.put_into_chapter(&photos, Some(&chapter), &pen);
        planning.add_positions(&photos, positions, |photos| format!("put {photos} into {}", chapter.title));
        Ok(())
    }

    fn plan_words(
        &self,
        planning: &mut Planning<'_>,
        chapter: &mut Chapter,
        others: &[Chapter],
    ) -> Result<()> {
        let pen = planning.pen;
        if let Some(title) =
            self.rename.as_deref().map(checked_title).transpose()?.filter(|title| *title != chapter.title)
        {
            if let Some(other) = others.iter().find(|other| is_same_title(&other.title, &title)) {
                let flag = format!("--chapter {}", quote_if_needed(&chapter.title));
                let hint = format!(
                    "choose another title; \0/chapter {} {flag} moves the photos there",
                    as_argument(&other.title)
                );
                return Err(Failure::new(
                    Code::Exists,
                    format!("the album has a chapter {:?} already", other.title),
                    hint,
                ));
            }
            let done = format!("renamed the chapter {} to {title}", chapter.title);
            planning.add(chapter.rename(&title, &pen), done);
        }

        if let Some(typed) = &self.text {
            let text = (!typed.trim().is_empty()).then(|| checked_words("text", typed)).transpose()?;
            if text != chapter.text {
                let done = format!(
                    "{} the text of {}",
                    if text.is_some() { "set" } else { "removed" },
                    chapter.title
                );
                planning.add(chapter.describe(text.as_deref(), &pen), done);
            }
        }
        Ok(())
    }

    /// How many of the other chapters are to come before it, if the user has said so.
    fn wanted_number(&self, album: &Album, others: &[Chapter], title: &str) -> Result<Option<usize>> {
        let Some(neighbour) =
            self.before.as_deref().or(self.after.as_deref()).map(checked_title).transpose()?
        else {
            return Ok(self.first.then_some(0).or(self.last.then_some(others.len())));
        };
        if is_same_title(&neighbour, title) {
            return Err(Failure::new(
                Code::Usage,
                "a chapter cannot stand beside itself",
                "\0/chapter lists the others",
            ));
        }
        Ok(Some(chapter_titled(album, others, &neighbour)? + usize::from(self.before.is_none())))
    }
}

fn neighbours(others: &[Chapter], number: usize) -> (Option<&Chapter>, Option<&Chapter>) {
    (others[..number].last(), others.get(number))
}

/// A new chapter comes before the first one that begins later. Without a date it comes last.
fn number_by_date(order: &AlbumOrder, photos: &[BlobHash]) -> usize {
    let photos: HashSet<&BlobHash> = photos.iter().collect();
    let beginning = |among: &[DatedFile], is_of_new_chapter: bool| {
        let dated =
            among.iter().filter(|photo| photo.day > 0 && photos.contains(&photo.file) == is_of_new_chapter);
        dated.map(|photo| (photo.day, photo.time_of_day)).min()
    };

    let count = order.chapters().len();
    let Some(own) = beginning(order.photos(), true) else { return count };
    (0..count)
        .find(|number| beginning(&order.photos()[order.places_in(*number)], false) > Some(own))
        .unwrap_or(count)
}
