//! The page's commands whose images or values come from the albums, and not from the page.

use crdt::history::Deed;
use node::find::photo::HEART_STARS;

use super::input::{Input, refusal};
use super::request_for;
use crate::albums::only_here::photos_only_in;
use crate::api::{
    GalleryAct, GalleryChange, MakeGuestLink, Originals, SetDate, Tiles, TilesFrom, TimelineView, Turn,
    Uncovers,
};
use crate::copying::transfer::Transfer;
use crate::dates::correction::{Correction, CorrectionOf};
use crate::outsiders::chosen::ChosenPhotos;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::select::SelectFlags;

/// Turns the chosen photos. The page adds `in_sight` for those whose albums disagree.
pub(super) fn turn(page: &mut Input<'_>) -> Result<Request> {
    let turn = Turn { album: page.album()?, which: page.stacks()?, quarters: page.get("quarters")? };
    let Some(in_sight) = page.get("in_sight")? else { return Ok(turn.into()) };

    Ok(Correction { album: page.album()?, change: CorrectionOf::Turn(Box::new(turn)), in_sight }.into())
}

/// Changes the dates of the chosen photos, with `in_sight` as for [`turn`].
pub(super) fn set_date(page: &mut Input<'_>) -> Result<Request> {
    let (to, shift, clear): (Option<_>, Option<_>, _) =
        (page.get("to")?, page.get("shift")?, page.get("clear")?);
    if [to.is_some(), shift.is_some(), clear].iter().filter(|is_given| **is_given).count() != 1 {
        return Err(Failure::new(Code::Usage, "a date or a shift is needed", "give one of them"));
    }

    let (album, select) = (page.album()?, page.select()?);
    let set_date = SetDate { album, names: Vec::new(), to, shift, clear, select, stacks: Default::default() };
    let Some(in_sight) = page.get("in_sight")? else { return Ok(set_date.into()) };

    Ok(Correction { album: page.album()?, change: CorrectionOf::Date(Box::new(set_date)), in_sight }.into())
}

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

/// Asks what the command in the field `of` would uncover. That gets the other fields and the images, and is not carried out.
pub(super) fn uncovers(page: &mut Input<'_>) -> Result<Uncovers> {
    let command: String = page.required("of")?;

    // A download and a guest link to a whole album have routes of their own, and no command.
    let request = match command.as_str() {
        "download" => {
            Originals { album: page.album()?, images: page.images()?, stacks: page.get("stacks")? }.into()
        }
        "guest-link" => {
            let chosen = page.if_chosen(Input::chosen_photos)?;
            guest_link(page, chosen)?.into()
        }
        _ => {
            let rule = request_for(&command).ok_or_else(|| refusal("there is no such command".into()))?;
            rule.make_request(page)?
        }
    };
    Ok(Uncovers { request: Box::new(request) })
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
pub(super) fn take_heart_back(page: &mut Input<'_>) -> Result<GalleryAct> {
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

    Ok(GalleryAct { album: page.album()?, deed: GalleryChange::Rate { images, stars } })
}
