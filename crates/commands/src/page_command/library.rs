//! The page's commands whose images or values come from the albums, and not from the page.

use crdt::history::Deed;

use super::input::Input;
use crate::albums::only_here::photos_only_in;
use crate::api::{GalleryAct, GalleryChange, Tiles, TilesFrom, TimelineView};
use crate::copying::transfer::Transfer;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::select::SelectFlags;

/// The stars that a heart stands for.
const FAVOURITE_STARS: u8 = 5;

/// Copies or moves the chosen photos, or with `only_here` those that are in no other album.
pub(super) fn transfer(page: &mut Input<'_>, is_move: bool) -> Result<Transfer> {
    let which = if page.get("only_here")? {
        let select = SelectFlags::of_entries(photos_only_in(page.node, page.album_itself()?));
        ImageChoice { names: Vec::new(), select }.with_stacks(true)
    } else {
        page.stacks()?
    };
    Ok(Transfer {
        album: page.album()?,
        which,
        to: page.get("to")?,
        is_move,
        comments: page.get("comments")?,
    })
}

/// An empty page of tiles, whose `total` counts the photos that are in no other album.
pub(super) fn count_only_here(page: &mut Input<'_>) -> Result<Tiles> {
    let photos = photos_only_in(page.node, page.album_itself()?);
    let from = TilesFrom::Files(photos.iter().map(|view| view.image.hash.hex()).collect());

    Ok(Tiles { album: page.album()?, view: TimelineView::default(), from, limit: 0 })
}

/// Takes a heart back, and gives the photo the stars that it had from this user before. The album's history knows them, so it does
/// not matter in which browser the heart was given.
pub(super) fn take_heart_back(page: &mut Input<'_>) -> Result<GalleryAct> {
    let images = page.images()?;
    let [image] = &images[..] else {
        return Err(super::input::refusal("this command takes one image".to_owned()));
    };

    let album = page.album_itself()?;
    let file = BlobHash::from_hex(&image.hash);
    let own_commands = album.history().filter(|command| Some(command.user) == page.node.user());

    let stars_before_heart = |deed: Deed| match deed {
        Deed::Rated { image, stars: Some(FAVOURITE_STARS), before }
            if Some(image) == file && before != Some(FAVOURITE_STARS) =>
        {
            Some(before)
        }
        _ => None,
    };
    let stars = own_commands.flat_map(|command| album.deeds(&command)).find_map(stars_before_heart).flatten();

    Ok(GalleryAct { album: page.album()?, deed: GalleryChange::Rate { images, stars } })
}
