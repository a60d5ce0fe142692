//! One picture, as large as the window allows, or a close-up of it.

use terminal_images::Fit;

use super::{put_picture, put_remark, want};
use crate::browser::{Browser, Mode};
use crate::filter_choices::filter_choices;
use crate::layout::Area;
use crate::pictures::{PictureWish, Pictures, Source};
use crate::screen::Frame;

pub(super) fn draw(browser: &Browser, pictures: &Pictures, area: Area, frame: &mut Frame) {
    let list = &browser.list;
    let Some(photo) = list.current() else { return put_remark(frame, area, "·") };
    if let Some(wanted) = browser.wanted_close_up() {
        return match browser.close_up.picture(&wanted) {
            Some(Ok(picture)) => frame.put_sprite(area, &picture.sprite),
            Some(Err(why)) => put_remark(frame, area, why),
            None if photo.is_here => put_remark(frame, area, "·"),
            None => put_remark(frame, area, "Fetching the original…"),
        };
    }

    let wish = browser.wish(photo, area.cells, Fit::Whole);
    let preview = PictureWish { source: Source::Preview, ..wish.clone() };

    if let Mode::Filters(position) = browser.mode {
        // A filter such as `blur:2` counts pixels, so only the original shows what it will do.
        let source = if photo.is_here { Source::Original } else { Source::DistantOriginal };
        let filtered =
            PictureWish { source, recipe: Some(filter_choices()[position].recipe.clone()), ..wish };
        if !put_picture(frame, area, photo, &filtered, pictures) {
            put_remark(frame, area, "Filtering…");
        }
        return want(frame, photo, filtered);
    }

    // The preview stands in for the original, which takes longer.
    let is_ready = put_picture(frame, area, photo, &wish, pictures);
    if !is_ready {
        if !put_picture(frame, area, photo, &preview, pictures) {
            put_remark(frame, area, "·");
        }
        want(frame, photo, preview);
    }
    want(frame, photo, wish);

    // The neighbours are made ready while the person looks at this one. Nothing is downloaded for them.
    if is_ready {
        let neighbours = [Some(list.cursor + 1), list.cursor.checked_sub(1), Some(list.cursor + 2)];
        for neighbour in neighbours.into_iter().flatten().filter_map(|position| list.photo(position)) {
            let mut wish = browser.wish(neighbour, area.cells, Fit::Whole);
            if wish.source == Source::DistantOriginal {
                wish.source = Source::Preview;
            }
            want(frame, neighbour, wish);
        }
    }
}
