//! The page's commands whose images or values come from the albums, and not from the page.

use crdt::history::Deed;
use node::photos::photo::HEART_STARS;

use super::change;
use super::input::{Input, refusal};
use super::rule::Work;
use crate::web::browse::{Tiles, TilesFrom, TimelineView};
use albums_commands::albums::only_here::photos_only_in;
use albums_commands::dates::set_date::SetDate;
use albums_commands::notes::turn::Turn;
use commands_core::outsiders::chosen::ChosenPhotos;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;
use guests_commands::guests::guest_link::MakeGuestLink;

/// Turns the chosen photos. `in_sight` has those whose albums disagree.
pub(super) fn turn(page: &mut Input<'_>) -> Result<Turn> {
    let (album, which) = (page.album()?, page.stacks()?);
    Ok(Turn { album, which, quarters: page.get("quarters")?, in_sight: page.get("in_sight")? })
}

/// Changes the dates of the chosen photos, with `in_sight` as for [`turn`].
pub(super) fn set_date(page: &mut Input<'_>) -> Result<SetDate> {
    let (to, shift, clear): (Option<_>, Option<_>, _) =
        (page.get("to")?, page.get("shift")?, page.get("clear")?);
    if [to.is_some(), shift.is_some(), clear].iter().filter(|is_given| **is_given).count() != 1 {
        return Err(Failure::new(Code::Usage, "a date or a shift is needed", "give one of them"));
    }

    let (album, select, in_sight) = (page.album()?, page.select()?, page.get("in_sight")?);
    Ok(SetDate { album, to, shift, clear, select, in_sight, ..SetDate::default() })
}

/// The chosen photos, or with `only_here` those that are in no other album.
pub(super) fn photos_to_transfer(page: &mut Input<'_>) -> Result<ImageChoice> {
    if !page.get::<bool>("only_here")? {
        return page.stacks();
    }

    let select = SelectFlags::of_entries(photos_only_in(page.node, page.album_itself()?));
    Ok(ImageChoice { names: Vec::new(), select }.with_stacks(true))
}

pub(super) fn guest_link(page: &mut Input<'_>, chosen: Option<ChosenPhotos>) -> Result<MakeGuestLink> {
    Ok(MakeGuestLink {
        album: page.album()?,
        chosen,
        seconds: page.required("seconds")?,
        bytes: None,
        originals: page.get("originals")?,
        comment: page.get("comment")?,
        names: page.get("names")?,
        label: page.get("label")?,
        no_lan: false,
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
pub(super) fn take_heart_back(page: &mut Input<'_>) -> Result<Work> {
    let images = page.images()?;
    let [image] = &images[..] else {
        return Err(refusal("this command takes one image".to_owned()));
    };

    let album = page.album_itself()?;
    let file = BlobHash::from_hex(&image.hash);
    let own_commands = album.history().filter(|command| Some(command.user) == page.node.user());

    let stars_before_heart = |deed: Deed| match deed {
        Deed::Rated { image, stars: Some(HEART_STARS), before }
            if Some(image) == file && before != Some(HEART_STARS) =>
        {
            Some(before)
        }
        _ => None,
    };
    let stars = own_commands.flat_map(|command| album.deeds(&command)).find_map(stars_before_heart).flatten();

    change::rate(album, images, stars)
}
