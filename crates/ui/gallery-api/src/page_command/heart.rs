//! Takes a heart back. The stars that return come from the album, and not from the page.

use crdt::history::Deed;
use node::photos::photo::HEART_STARS;

use super::change;
use crate::page_command::work::Work;
use commands_core::page::input::{PageInput, refusal};
use commands_core::prelude::*;

/// Takes a heart back, and gives the photo the stars that it had from this user before. The album's history knows them, so it does
/// not matter in which browser the heart was given.
pub(super) fn take_heart_back(page: &mut PageInput<'_>) -> Result<Work> {
    let images = page.images()?;
    let [image] = &images[..] else {
        return Err(refusal("this command takes one image".to_owned()));
    };

    let album = page.album_itself()?;
    let file = image.hash.0;
    let own_commands = album.history().filter(|command| Some(command.user) == page.node.user());

    let stars_before_heart = |deed: Deed| match deed {
        Deed::Rated { image, stars: Some(HEART_STARS), before }
            if image == file && before != Some(HEART_STARS) =>
        {
            Some(before)
        }
        _ => None,
    };
    let stars = own_commands.flat_map(|command| album.deeds(&command)).find_map(stars_before_heart).flatten();

    change::rate(album, images, stars)
}
