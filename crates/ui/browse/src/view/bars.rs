//! The heading, and the two rows below the photos: one for news or the present photo, one for keys or the answer to the last.

use terminal::human;
use terminal_images::Coarseness;

use crate::actions::Action;
use crate::browser::{Browser, Mode};
use crate::filter_choices::filter_choices;
use crate::list::Scope;
use crate::photo::{Kind, Photo, Stars};
use crate::screen::Frame;
use crate::text::{Line, Style, shorten_name, width_of};

const SEPARATOR: &str = " · ";

/// A key, and what it does.
type Hint = (&'static str, &'static str);

pub(super) fn draw(browser: &Browser, frame: &mut Frame) {
    // A column stays free at each side, as beside the tiles.
    let width = browser.window.columns - 2;
    let position = position(browser);
    let heading = heading(browser, width.saturating_sub(position.width()));
    frame.put_text(1, 0, width, heading.beside(position, width));
    frame.put_text(1, browser.window.rows - 2, width, about_line(browser));
    frame.put_text(1, browser.window.rows - 1, width, key_line(browser, width));
}

fn heading(browser: &Browser, width: usize) -> Line {
    if let Some(photo) = browser.list.current().filter(|_| browser.shows_one_picture()) {
        let is_selected = browser.selection.contains(&photo.target());
        let mark = if is_selected { "✓ " } else { "" };
        let mut line = Line::of(Style::Selected, mark);
        if let Some(text) = browser.departure_text() {
            line.push(Style::Error, &format!("{text}: "));
        }

        let name = shorten_name(&photo.name, width.saturating_sub(line.width()));
        return line.with(Style::Bold, &name);
    }

    let line = Line::of(Style::Accent, &browser.album);
    match &browser.list.scope {
        Scope::All => line,
        Scope::Search(words) => line.with(Style::Dim, " · search: ").with(Style::Bold, words),
        Scope::Stack(top) => line.with(Style::Dim, " · versions of ").with(Style::Bold, &top.name),
    }
}

/// The right end of the heading.
fn position(browser: &Browser) -> Line {
    let list = &browser.list;
    let mut line = Line::default();
    if let Some(photo) = list.current().filter(|_| browser.shows_one_picture()) {
        line = stars_line(photo.stars);
    }
    if let Some(sides) = browser.wanted_close_up().and_then(|wanted| browser.close_up.open_sides(&wanted)) {
        line.push(Style::Accent, &format!("  100 % {sides}"));
    }
    if !browser.selection.is_empty() {
        line.push(Style::Selected, &format!("  {} selected", browser.selection.len()));
    }
    if list.total() > 0 {
        let number = human::group_digits(list.cursor as u64 + 1);
        line.push(Style::Dim, &format!("  {number} of {}", human::group_digits(list.total() as u64)));
    }
    line
}

/// This user's stars, and the average if others have rated too.
fn stars_line(stars: Stars) -> Line {
    let mine = usize::from(stars.mine.unwrap_or(0).min(5));
    let empty_style = if stars.mine.is_some() { Style::Star } else { Style::Dim };
    let mut line = Line::of(Style::Star, &format!("  {}", "★".repeat(mine)));
    line.push(empty_style, &"☆".repeat(5 - mine));

    if let Some(mean) = stars.mean.filter(|_| stars.count > u64::from(stars.mine.is_some())) {
        line.push(Style::Plain, &format!("  average {mean:.1}"));
    }
    line
}

/// How to see the photos sharp. It fits into 80 columns.
fn coarseness_advice(coarseness: Coarseness) -> &'static str {
    match coarseness {
        Coarseness::Tmux => "For sharp photos: o, /gallery, or `set -g allow-passthrough on` in tmux",
        Coarseness::Terminal => "Photos are coarse in this terminal; o or /gallery shows them sharp",
    }
}

fn about_line(browser: &Browser) -> Line {
    if let Some(coarseness) = browser.shown_coarseness
        && browser.news_seconds_left == 0
        && browser.list.total() > 0
    {
        return Line::of(Style::News, coarseness_advice(coarseness));
    }

    match (&browser.mode, browser.news.back()) {
        (Mode::Filters(position), _) => {
            let choice = &filter_choices()[*position];
            Line::of(Style::Bold, &choice.recipe).with(Style::Plain, &format!("  {}", choice.description))
        }
        (Mode::Photos | Mode::Help, Some(news)) if browser.news_seconds_left > 0 => {
            Line::of(Style::News, news)
        }
        (Mode::Help, _) => Line::default(),
        _ => browser
            .list
            .current()
            .map(|photo| about_photo(photo, !browser.shows_one_picture()))
            .unwrap_or_default(),
    }
}

fn about_photo(photo: &Photo, with_name: bool) -> Line {
    let mut line = Line::default();
    let name = with_name.then_some(&photo.name);
    for text in name.into_iter().chain(&photo.caption).chain(&photo.chapter).chain(&photo.recipe) {
        line.push(Style::Plain, text);
        line.push(Style::Dim, SEPARATOR);
    }

    let mut facts = vec![match photo.time_of_day() {
        Some(time) => format!("{} {time}", photo.day_text()),
        None => photo.day_text(),
    }];
    facts.push(format!("by {}", photo.author));
    if photo.kind == Kind::Film {
        facts.push("a video: o plays it".to_owned());
    }
    if photo.kind != Kind::NoFile && !photo.is_here {
        facts.push("the original is not on this computer".to_owned());
    }
    if photo.stacked_count > 0 {
        facts.push(format!("v shows {} more", photo.stacked_count));
    }
    line.with(Style::Dim, &facts.join(SEPARATOR))
}

fn key_line(browser: &Browser, width: usize) -> Line {
    if browser.is_leaving {
        return Line::of(Style::Plain, "Finishing your last changes… Ctrl-C does not wait");
    }
    if browser.mode == Mode::ConfirmRemoval {
        let photos = human::count(browser.selection.len() as u64, "photo", "photos");
        let question = Line::of(Style::Error, &format!("Remove {photos} for all members?  "));
        return question.with(Style::Accent, "y").with(Style::Dim, " removes, any other key does not");
    }
    if browser.pending_selection.is_some() {
        return Line::of(Style::Plain, "Selecting all…");
    }
    if let Some(message) = &browser.message {
        return Line::of(if message.is_error { Style::Error } else { Style::Plain }, &message.text);
    }

    match (&browser.mode, browser.actions.running()) {
        (Mode::Search(words), _) => typed_line("Search: ", words, "words, a place, a date or a name", width),
        (Mode::Chat(text), _) => typed_line("Say to all: ", text, "Enter sends, Esc closes the chat", width),
        (Mode::Help, _) => Line::of(Style::Dim, "Any key goes back"),
        (Mode::Filters(_), _) => {
            hint_line(&[("↑↓", "try")], &[("Enter", "keep as a version"), ("Esc", "back")], width)
        }
        (_, Some(Action::Filter(_, recipe))) => {
            Line::of(Style::Plain, &format!("Making the version with {recipe}…"))
        }
        (_, Some(Action::Open(target))) => Line::of(Style::Plain, &format!("Opening {}…", target.name)),
        (Mode::Photos | Mode::ConfirmRemoval, _) => photo_hints(browser, width),
    }
}

fn photo_hints(browser: &Browser, width: usize) -> Line {
    let hints: &[Hint] = if browser.list.total() == 0 {
        &[("u", "undo"), ("/", "search"), ("c", "chat")]
    } else if browser.acts_on_selection() {
        &[
            ("Space", "select"),
            ("0-5", "rate all"),
            ("x", "remove all"),
            ("Esc", "select none"),
            ("a", "select all"),
            ("r", "turn all"),
        ]
    } else if browser.shows_close_up() {
        &[("←↓↑→", "look around"), ("n p", "next, previous"), ("0-5", "rate"), ("x", "remove"), ("u", "undo")]
    } else if browser.shows_one_picture() {
        &[
            ("←→", "move"),
            ("0-5", "rate"),
            ("x", "remove"),
            ("u", "undo"),
            ("z", "100 %"),
            ("f", "filter"),
            ("i", "details"),
            ("r", "turn"),
        ]
    } else {
        &[
            ("Enter", "open"),
            ("0-5", "rate"),
            ("x", "remove"),
            ("u", "undo"),
            ("/", "search"),
            ("Space", "select"),
            ("a", "all"),
            ("f", "filter"),
            ("i", "details"),
            ("c", "chat"),
        ]
    };

    let ends_with_q = !browser.shows_one_picture() && browser.list.scope == Scope::All;
    hint_line(hints, &[("?", "keys"), ("q", if ends_with_q { "quit" } else { "back" })], width)
}

/// As many of `hints` as there is room for, and then all of `last_hints`.
fn hint_line(hints: &[Hint], last_hints: &[Hint], width: usize) -> Line {
    let line_of =
        |(key, action): &Hint| Line::of(Style::Accent, key).with(Style::Dim, &format!(" {action}  "));
    let last_width: usize = last_hints.iter().map(|hint| line_of(hint).width()).sum();

    let mut line = Line::default();
    for hint in hints.iter().map(line_of) {
        if line.width() + hint.width() + last_width > width {
            break;
        }
        line.append(hint);
    }
    last_hints.iter().for_each(|hint| line.append(line_of(hint)));
    line
}

/// A text that is being typed, with a cursor. Of a long one the end is shown.
fn typed_line(label: &str, text: &str, advice: &str, width: usize) -> Line {
    let room = width.saturating_sub(width_of(label) + 1);
    let mut hidden_width = width_of(text).saturating_sub(room);
    let shown_text = text.trim_start_matches(|character: char| {
        let is_hidden = hidden_width > 0;
        hidden_width = hidden_width.saturating_sub(width_of(character.encode_utf8(&mut [0; 4])));
        is_hidden
    });

    let line = Line::of(Style::Accent, label).with(Style::Plain, shown_text).with(Style::Cursor, " ");
    if text.is_empty() { line.with(Style::Dim, &format!(" {advice}")) } else { line }
}
