//! The browser beside a plain list that stands for the node.

use filters::{Channels, Raster, Samples};
use terminal_images::input::{Input, Parser};
use terminal_images::{Method, Pixels};

use super::*;
use crate::close_up::CloseUpPicture;
use crate::photo::Photo;
use crate::pictures::Pictures;
use crate::screen::{Frame, Screen};

struct Sitting {
    browser: Browser,
    album: Vec<Photo>,
    /// The commands that were run.
    actions: Vec<Action>,
    /// The album before each change.
    history: Vec<Vec<Photo>>,
}

fn photo(number: usize) -> Photo {
    Photo {
        hash: format!("h{number}"),
        shown_hash: format!("h{number}"),
        name: format!("{number}.jpg"),
        taken: Some(format!("2024-07-{:02}T10:00:00", 28 - number / 4 % 28)),
        is_here: true,
        ..Photo::default()
    }
}

impl Sitting {
    /// The grid has three columns and two rows.
    fn with(count: usize) -> Self {
        let browser = Browser::new(Cells { columns: 80, rows: 24 }, Display::with_method(Method::Colors));
        let album = (0..count).map(photo).collect();
        let mut sitting = Sitting { browser, album, actions: Vec::new(), history: Vec::new() };
        sitting.answer();
        sitting
    }

    /// All keys arrive before the node answers anything.
    fn types(&mut self, keys: &str) {
        self.types_without_answer(keys);
        self.answer();
    }

    fn types_without_answer(&mut self, keys: &str) {
        let mut parser = Parser::default();
        let mut inputs: Vec<Input> = keys.bytes().filter_map(|byte| parser.push(byte)).collect();
        inputs.extend(parser.pause());
        inputs.into_iter().for_each(|input| self.browser.input(input));
    }

    fn answer(&mut self) {
        loop {
            if let Some(action) = self.browser.take_action() {
                self.run(action);
                self.browser.action_ended(Outcome::Changed("done".into()));
            } else if let Some(request) = self.browser.take_page_request() {
                self.browser.page_arrived(request.serial, self.page(&request));
            } else {
                return;
            }
        }
    }

    fn run(&mut self, action: Action) {
        if action == Action::Undo {
            self.album = self.history.pop().unwrap();
        } else {
            self.history.push(self.album.clone());
        }
        if let Action::Remove(targets) = &action {
            self.album.retain(|photo| !targets.contains(&photo.target()));
        }
        self.actions.push(action);
    }

    fn page(&self, request: &PageRequest) -> Page {
        let words = if let Scope::Search(words) = &request.scope { words.as_str() } else { "" };
        let all: Vec<&Photo> = self.album.iter().filter(|photo| photo.name.contains(words)).collect();

        let found = all.iter().position(|photo| Some(&photo.hash) == request.around.as_ref());
        let middle = found.unwrap_or(request.position).min(all.len().saturating_sub(1));
        let offset = middle.saturating_sub(request.reach);
        let photos = all.iter().take(middle + request.reach + 1).skip(offset).map(|photo| (*photo).clone());
        Page { album: "trip".into(), total: all.len(), offset, photos: photos.collect() }
    }

    fn bob_removes(&mut self, number: usize) {
        let hash = photo(number).hash;
        self.album.retain(|photo| photo.hash != hash);
        self.browser.photo_removed(&hash, "bob");
        self.browser.album_changed();
        self.answer();
    }

    fn shows(&self, text: &str) -> bool {
        self.browser.frame(&Pictures::default()).texts.values().any(|line| line.contains(text))
    }

    /// Makes the wanted close-up of a photo of 201 × 100 pixels. Returns the column and the row at which it begins.
    fn close_up_corner(&mut self) -> Option<[u8; 2]> {
        let request = self.browser.take_close_up_request()?;
        let samples = (0..100).flat_map(|y| (0..201).flat_map(move |x| [x, y, 0])).collect();
        let raster = Raster::new(201, 100, Channels::Rgb, Samples::U8(samples)).unwrap();
        let part = request.cut_out(&Pixels::from_raster(raster).unwrap());

        let sprite = request.display.encode(&part).unwrap().into();
        self.browser.close_up_arrived(request, Ok(CloseUpPicture { sprite, photo_size: [201, 100] }));
        let Samples::U8(samples) = &part.raster().samples else { unreachable!() };
        Some([samples[0], samples[1]])
    }

    fn current(&self) -> &str {
        &self.browser.list.current().unwrap().name
    }

    /// The frame once all its pictures are made.
    fn frame(&self, pictures: &mut Pictures) -> Frame {
        let raster = Raster::new(3, 2, Channels::Rgb, Samples::U8(vec![9; 18])).unwrap();
        let pixels = Pixels::from_raster(raster).unwrap();
        for wish in self.browser.frame(pictures).wanted {
            if pictures.lacks(&wish) {
                let sprite = self.browser.display.sprite(&pixels, wish.frame, wish.fit).unwrap();
                pictures.insert(wish, Ok(sprite));
            }
        }
        self.browser.frame(pictures)
    }
}

fn targets(numbers: &[usize]) -> Vec<Target> {
    numbers.iter().map(|number| photo(*number).target()).collect()
}

#[test]
fn keys_that_outrun_the_node_act_on_the_right_photos() {
    let mut sitting = Sitting::with(5000);
    sitting.types("5xx3Gh1");

    let expected = [
        Action::Rate(targets(&[0]), 5),
        Action::Remove(targets(&[1])),
        Action::Remove(targets(&[2])),
        Action::Rate(targets(&[3]), 3),
        Action::Rate(targets(&[4998]), 1),
    ];
    assert_eq!(sitting.actions, expected);
    assert!(sitting.browser.list.photo(4000).is_none(), "only the photos near the cursor are kept");
}

#[test]
fn undo_goes_to_its_photo_and_no_further_back_than_this_sitting() {
    let mut sitting = Sitting::with(500);
    sitting.types("lxGuu");

    assert_eq!(sitting.actions, [Action::Remove(targets(&[1])), Action::Undo]);
    assert_eq!(sitting.current(), "1.jpg");
    assert!(sitting.browser.message.as_ref().unwrap().text.starts_with("nothing more to undo"));
}

#[test]
fn a_selection_is_one_command_but_not_where_it_is_hidden() {
    let mut sitting = Sitting::with(9);
    sitting.types(" l \r4\rx");
    assert_eq!(sitting.actions, [Action::Rate(targets(&[3]), 4), Action::Remove(targets(&[0, 2]))]);
    assert_eq!(sitting.current(), "4.jpg");
}

#[test]
fn the_cursor_stays_on_its_photo_while_others_change_the_album() {
    let mut sitting = Sitting::with(50);
    sitting.types("jl");
    sitting.album.splice(0..0, (100..1100).map(photo));
    sitting.browser.album_changed();
    sitting.answer();
    assert_eq!((sitting.current(), sitting.browser.list.cursor), ("4.jpg", 1004));

    sitting.album.clear();
    sitting.browser.photo_removed("h4", "bob");
    sitting.browser.album_changed();
    sitting.types("");
    sitting.types("5x rfvo\rjG");
    assert_eq!(sitting.actions, []);
}

#[test]
fn a_page_from_before_a_removal_does_not_bring_the_photo_back() {
    let mut sitting = Sitting::with(9);
    sitting.browser.album_changed();
    let request = sitting.browser.take_page_request().unwrap();
    let old_page = sitting.page(&request);

    sitting.types_without_answer("x");
    sitting.browser.page_arrived(request.serial, old_page);
    assert_eq!(sitting.browser.list.total(), 8);
}

#[test]
fn pasted_text_is_never_keys() {
    let mut sitting = Sitting::with(30);
    sitting.types("\x1b[200~x5q\x1b[201~/\x1b[200~17\x1b[201~\r");
    assert_eq!(sitting.actions, []);
    assert_eq!((sitting.current(), sitting.browser.list.total()), ("17.jpg", 1));

    sitting.types("q");
    assert_eq!(sitting.current(), "0.jpg");
    assert_eq!(sitting.browser.take_control(), None);
}

#[test]
fn the_end_waits_for_commands_and_for_their_failure_to_be_seen() {
    let mut sitting = Sitting::with(3);
    sitting.types_without_answer("xq");
    assert_eq!(sitting.browser.take_control(), None);

    sitting.browser.take_action().unwrap();
    sitting.browser.action_ended(Outcome::Failed("a viewer cannot".into()));
    sitting.answer();
    assert_eq!((sitting.browser.take_control(), sitting.browser.list.total()), (None, 3));

    sitting.types("5q");
    assert_eq!(sitting.browser.take_control(), Some(Control::Quit));
}

#[test]
fn moving_the_cursor_sends_no_picture() {
    let mut sitting = Sitting::with(30);
    let display = Display::with_method(Method::Sixel);
    sitting.browser.resize(sitting.browser.window, display);
    let mut pictures = Pictures::default();
    let mut screen = Screen::default();
    assert_eq!(screen.update(&sitting.frame(&mut pictures), &display).matches("\x1bP").count(), 6);

    sitting.types("lj");
    let out = screen.update(&sitting.frame(&mut pictures), &display);
    assert!(out.contains("4.jpg") && !out.contains("\x1bP"), "{out:?}");
    assert_eq!(screen.update(&sitting.frame(&mut pictures), &display), "");
}

#[test]
fn in_any_window_nothing_overlaps_or_leaves_it_and_foreign_text_stays_text() {
    const HOSTILE: &str = "写\x1b]0;title\x07\u{9b}2J\n\u{202e}真";

    let sizes = [(1, 1), (5, 30), (23, 7), (24, 8), (25, 9), (41, 13), (80, 24), (300, 9), (30, 70)];
    for (columns, rows) in sizes {
        for keys in ["", " j", "i", "\ri", "f", "?", "cabc", "/x\r", "---", "+G", "z", "zi", "ax"] {
            let mut sitting = Sitting::with(40);
            for photo in &mut sitting.album {
                photo.name = HOSTILE.repeat(9);
                photo.author = HOSTILE.into();
                photo.stacked_count = 12;
                photo.stars.set_mine(4);
            }
            sitting.browser.album_changed();
            sitting.browser.show_news(HOSTILE);
            sitting.browser.details_arrived(
                "h0".into(),
                vec![Detail { label: HOSTILE.into(), text: HOSTILE.repeat(40) }],
            );
            sitting.types(keys);
            sitting.browser.resize(Cells { columns, rows }, sitting.browser.display);
            sitting.answer();

            let frame = sitting.frame(&mut Pictures::default());
            let mut taken_cells = BTreeSet::new();
            let mut take = |left: usize, top: usize, width: usize, height: usize| {
                assert!(left + width <= columns && top + height <= rows, "{columns}×{rows} {keys:?}");
                for cell in (left..left + width).flat_map(|x| (top..top + height).map(move |y| (x, y))) {
                    assert!(taken_cells.insert(cell), "{columns}×{rows} {keys:?} {cell:?}");
                }
            };
            for placed in &frame.sprites {
                take(placed.column, placed.row, placed.sprite.cells.columns, placed.sprite.cells.rows);
            }
            for (place, text) in &frame.texts {
                take(place.column, place.row, place.width, 1);
                let without_styles = text.replace("\x1b[", "");
                assert!(!without_styles.contains(terminal::clean::is_control_or_invisible), "{text:?}");
            }
        }
    }
}

#[test]
fn the_chat_stays_open_until_escape() {
    let mut sitting = Sitting::with(9);
    sitting.types("chi bob\r\rnext 3 are great\r\x1b");
    sitting.types("4");

    let said = |text: &str| Action::Say(text.into());
    assert_eq!(sitting.actions, [said("hi bob"), said("next 3 are great"), Action::Rate(targets(&[0]), 4)]);
}

#[test]
fn a_photo_that_another_member_removes_stays_until_the_cursor_moves() {
    for (view, key, next) in
        [("", "l", "5.jpg"), ("", "j", "7.jpg"), ("\r", "h", "3.jpg"), ("", "G", "99.jpg")]
    {
        let mut sitting = Sitting::with(100);
        sitting.types(&format!("jl{view}"));
        sitting.bob_removes(4);
        sitting.bob_removes(0);
        assert!(sitting.shows("removed by bob"));

        sitting.types("x3rx");
        assert_eq!(sitting.actions, []);
        assert!(sitting.shows("bob has already removed 4.jpg"));

        sitting.types(key);
        assert_eq!((sitting.current(), sitting.browser.list.total()), (next, 98));
        assert!(!sitting.shows("removed by bob"));
    }
}

#[test]
fn a_removed_photo_that_comes_back_takes_keys_again() {
    let mut sitting = Sitting::with(1);
    sitting.bob_removes(0);
    sitting.album.push(photo(0));
    sitting.browser.album_changed();
    sitting.answer();

    sitting.types("2");
    assert_eq!(sitting.actions, [Action::Rate(targets(&[0]), 2)]);
    assert_eq!(sitting.browser.list.total(), 1);
}

#[test]
fn a_photo_that_stops_matching_while_the_cursor_comes_still_gets_its_key() {
    let mut sitting = Sitting::with(9);
    sitting.album.remove(1);
    sitting.browser.album_changed();
    let request = sitting.browser.take_page_request().unwrap();
    sitting.types_without_answer("l");
    sitting.browser.page_arrived(request.serial, sitting.page(&request));
    sitting.answer();
    assert!(sitting.shows("no longer in this list"));

    sitting.types("34");
    assert_eq!(sitting.actions, [Action::Rate(targets(&[1]), 3), Action::Rate(targets(&[2]), 4)]);
}

#[test]
fn removed_photos_of_a_selection_are_passed_over() {
    let mut sitting = Sitting::with(9);
    sitting.types(" ");
    sitting.bob_removes(0);
    sitting.types("x");
    assert_eq!(sitting.actions, []);

    sitting.types(" x");
    assert_eq!(sitting.actions, [Action::Remove(targets(&[1]))]);
    assert!(sitting.browser.selection.is_empty());
}

#[test]
fn select_all_reaches_the_whole_list_up_to_its_limit() {
    let mut sitting = Sitting::with(select_all::SELECTED_MAX);
    sitting.types("a3");
    assert_eq!(sitting.actions[0].targets().len(), select_all::SELECTED_MAX);

    let mut sitting = Sitting::with(select_all::SELECTED_MAX + 1);
    sitting.types("a3");
    assert_eq!(sitting.actions, []);
    assert!(sitting.shows("at most 10,000 photos"));
}

#[test]
fn removing_all_hits_asks_first_and_spares_later_ones() {
    let mut sitting = Sitting::with(30);
    sitting.types("/7\ra x");
    assert!(sitting.shows("Remove 2 photos for all members?"));
    sitting.types("x");
    assert_eq!(sitting.actions, []);

    sitting.album.push(photo(37));
    sitting.browser.album_changed();
    sitting.answer();
    sitting.types("xy");
    assert_eq!(sitting.actions, [Action::Remove(targets(&[17, 27]))]);
}

#[test]
fn a_photo_that_leaves_the_list_leaves_the_selection_and_the_question() {
    // It is under the cursor, beside it, or far beyond the known part.
    for (count, leaving) in [(3, 0), (3, 1), (3000, 2500)] {
        let mut sitting = Sitting::with(count);
        sitting.types("ax");
        let gone = sitting.album.remove(leaving).target();
        sitting.browser.album_changed();
        sitting.types("y");

        let removed = sitting.actions[0].targets();
        assert!(removed.len() == count - 1 && !removed.contains(&gone), "{leaving} of {count}");
    }
}

#[test]
fn a_question_ends_when_its_last_photo_leaves() {
    let mut sitting = Sitting::with(1);
    sitting.types("ax");
    sitting.album = vec![photo(7)];
    sitting.browser.album_changed();
    sitting.answer();
    assert!(sitting.shows("1 selected photo has left this list"));

    sitting.types("y");
    assert_eq!(sitting.actions, []);
}

#[test]
fn a_close_up_stops_at_the_edges_and_keeps_its_spot_on_the_next_photo() {
    // The window has room for 80 × 42 pixels.
    let mut sitting = Sitting::with(3);
    let steps = [
        ("z", Some([60, 29])),
        ("lk", Some([100, 8])),
        ("llllkkkk", Some([121, 0])),
        ("l", None),
        ("h", Some([81, 0])),
        ("n", Some([81, 0])),
        ("q", None),
        ("z", Some([60, 29])),
    ];
    for (keys, corner) in steps {
        sitting.types(keys);
        assert_eq!(sitting.close_up_corner(), corner, "{keys}");
    }
    assert_eq!(sitting.current(), "1.jpg");
    assert!(sitting.shows("100 % ←↓↑→"));

    sitting.types("n");
    assert!(sitting.frame(&mut Pictures::default()).sprites.is_empty(), "no other photo stands in");
}

#[test]
fn coarse_pictures_are_explained_at_the_start_and_below_the_first_one() {
    let mut sitting = Sitting::with(3);
    sitting.browser.explain_coarseness(Coarseness::Tmux);
    for (keys, is_shown) in [("", true), ("l", false), ("\r", true), ("\r\r", false)] {
        sitting.types(keys);
        assert_eq!(sitting.shows("allow-passthrough on` in tmux"), is_shown, "{keys:?}");
    }
}
