//! `arrange`: moves photos in the album's order.
//!
//! Effects of `arrange`: none.

use clap::ArgGroup;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;
use crdt::order::Goal;
use node::timeline::AlbumOrder;

use crate::writing::{ChangedOrder, Planning, no_room, write_order};

/// Move photos in the album's order
///
/// The photos keep the order in which you type their names, or that of --sort. A photo that nobody has moved stands where its
/// date puts it, the oldest first. Once an album has a moved photo or a /chapter, all lists, links and exported pages have this order.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(group(ArgGroup::new("goal").required(true).args(["first", "last", "before", "after", "reset", "no_chapter"])))]
#[command(after_help = "Example:
  calotype arrange c.jpg a.jpg b.jpg --first
  calotype arrange --chapter Mallorca --sort name --first
  /arrange sunset.jpg --after moon.jpg")]
pub struct Arrange {
    /// Names of images, or patterns
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// Move them to the beginning of their chapter
    #[arg(long)]
    pub first: bool,
    /// Move them to the end of their chapter
    #[arg(long)]
    pub last: bool,
    /// Put them before this photo, and so into its chapter
    #[arg(long, value_name = "NAME")]
    pub before: Option<String>,
    /// Put them after this photo
    #[arg(long, value_name = "NAME")]
    pub after: Option<String>,
    /// Sort them by date again, within their chapter
    #[arg(long)]
    pub reset: bool,
    /// Take them out of their chapter
    #[arg(long)]
    pub no_chapter: bool,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arrange {
    arguments_are!([Any(Image)]);
    asks_as_typed!();
}

impl Command for Arrange {
    const NAME: &str = "arrange";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("arrange", |page| {
        let arrange = Arrange {
            names: Vec::new(),
            first: page.get("first")?,
            last: page.get("last")?,
            before: page.get("before")?,
            after: page.get("after")?,
            reset: page.get("reset")?,
            no_chapter: page.get("no_chapter")?,
            select: page.select()?,
        };
        Ok(arrange.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = ChangedOrder;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which = ImageChoice { names: self.names.clone(), select: self.select.clone() };
        let which = which.refuse_if_empty("\0/arrange sunset.jpg --first")?;
        write_order(call, move |planning, order| self.plan(planning, order, &which)).await
    }
}

impl Arrange {
    fn plan(&self, planning: &mut Planning<'_>, order: &AlbumOrder, which: &ImageChoice) -> Result<()> {
        let (album, pen) = (planning.album, planning.pen);
        let photos = planning.chosen_photos(order, which)?;

        if self.reset {
            planning.add_positions(&photos, album.sort_by_date_again(&photos, &pen), |photos| {
                format!("sorted {photos} by date again")
            });
        } else if self.no_chapter {
            planning.add_positions(&photos, album.put_into_chapter(&photos, None, &pen), |photos| {
                format!("put {photos} into no chapter")
            });
        } else {
            let (goal, place) = self.goal(album, order)?;
            let notes = order.move_photos(album, &photos, goal, &pen).map_err(no_room)?;
            planning.add_positions(&photos, notes, |photos| format!("moved {photos} {place}"));
        }
        Ok(())
    }

    /// Where the photos go, and the words for that.
    fn goal(&self, album: &Album, order: &AlbumOrder) -> Result<(Goal, String)> {
        let Some(neighbour) = self.before.as_ref().or(self.after.as_ref()) else {
            return Ok(if self.last {
                (Goal::Last, "to the end".to_owned())
            } else {
                (Goal::First, "to the beginning".to_owned())
            });
        };

        // A page gives the hash of a file, which the album may have under two names.
        let by_hash =
            BlobHash::from_hex(neighbour).and_then(|file| album.images_of_blob(&file).into_iter().next());
        let view = by_hash.map_or_else(|| image_named(album, neighbour), Ok)?;

        let top = order.top_of(view.image.hash);
        let place =
            order.photos().iter().position(|photo| photo.file == top).ok_or_else(node::photos::album_gone)?;
        let chapter = album.chapter_of(&top).map(|title| format!(", in {title}")).unwrap_or_default();

        Ok(match self.before {
            Some(_) => (Goal::Before(place), format!("before {}{chapter}", view.name)),
            None => (Goal::After(place), format!("after {}{chapter}", view.name)),
        })
    }
}
