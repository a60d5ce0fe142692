//! Golden tests: what each reply, failure and piece of news looks like, as text and as JSON. A test in `hostile.rs`
//! fails if a kind has no sample.

use super::samples::{HOSTILE_TEXT, failures, notices, replies};
use super::{Paint, clean, failure, json, notice};
use crate::api::{Code, Failure, News, Notice, Reply};
use crate::cli::names::Spelling;
use commands_core::printing::page::render_reply;

/// All replies as a person sees them: stdout, then stderr (`|`), then the suggested next step (`>`).
fn pages(paint: Paint) -> String {
    let mut text = String::new();
    for (name, reply) in replies() {
        let page = render_reply(&reply, paint, None);
        text.push_str(&format!("## {name}\n{}", page.out));
        page.notes.lines().for_each(|line| text.push_str(&format!("| {line}\n")));
        text.extend(page.next.map(|next| format!("> {next}\n")));
        text.push('\n');
    }
    messages::marks::without_marks(&text)
}

#[test]
fn replies_as_text() {
    insta::assert_snapshot!(pages(Paint::Plain));
}

/// Some samples have hostile text, and are printed here in colour too. `hostile.rs` puts such text into every field,
/// but prints without colours.
#[test]
fn foreign_text_cannot_control_the_terminal() {
    let has_control_characters =
        |text: &str| text.replace('\n', "").contains(terminal::clean::is_control_or_invisible);
    assert!(!has_control_characters(&pages(Paint::Plain)));
    // In colour, the only control characters are the codes that `Paint` writes.
    let painted = pages(Paint::Colored);
    let our_codes = [
        "\x1b[0m", "\x1b[38;5;16;48;5;231m", "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[32m", "\x1b[33m",
        "\x1b[1;31m",
    ];
    let rest = our_codes.iter().fold(painted, |text, code| text.replace(code, ""));
    assert!(!has_control_characters(&rest), "{}", rest.escape_debug());
    for (_, reply) in replies() {
        assert!(!has_control_characters(&reply.json()));
    }
    for notice in notices() {
        assert!(!has_control_characters(&notice::text(&notice)));
        assert!(!has_control_characters(&json::notice(&notice)));
    }
    let failure = Failure::new(Code::Internal, HOSTILE_TEXT, HOSTILE_TEXT);
    assert!(!has_control_characters(&failure::text(&failure, Spelling::Slash, Paint::Plain)));
}

#[test]
fn replies_as_json() {
    let mut text = String::new();
    for (name, reply) in replies() {
        let line = reply.json();
        assert!(line.starts_with("{\"schema\":1,") && line.ends_with("}\n"), "{line}");
        let parsed: serde_json::Value = serde_json::from_str(&line).unwrap();
        text.push_str(&format!("## {name}\n{}\n", serde_json::to_string_pretty(&parsed).unwrap()));
    }
    insta::assert_snapshot!(text);
}

/// `schema` comes first, then the fields as their structs declare them.
#[test]
fn json_keys_keep_their_order() {
    let (_, images) = replies().into_iter().find(|(name, _)| *name == "images").unwrap();
    let line = images.json();
    let keys = [
        "\"schema\"", "\"album\"", "\"images\"", "\"name\"", "\"hash\"", "\"size\"", "\"width\"",
        "\"height\"",
    ];
    let positions: Vec<_> = keys.iter().map(|key| line.find(key).unwrap()).collect();
    assert!(positions.is_sorted(), "{line}");
}

#[test]
fn failures_in_both_spellings_and_as_json() {
    let mut all = String::new();
    for it in failures() {
        all.push_str(&failure::text(&it, Spelling::Slash, Paint::Plain));
        all.push_str(&failure::text(&it, Spelling::Shell, Paint::Plain));
        all.push_str(&json::failure(&it, Spelling::Shell));
        all.push_str(&format!("exit {}\n\n", it.code.exit_code()));
    }
    insta::assert_snapshot!(all);
}

#[test]
fn a_partial_failure_carries_what_was_done() {
    let (_, added) = replies().into_iter().find(|(name, _)| *name == "added in part").unwrap();
    let it = added.attached_to(Failure::new(Code::Partial, "1 could not be added", "the others were"));
    let line = json::failure(&it, Spelling::Shell);
    let parsed: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!(parsed["schema"], 1);
    assert_eq!(parsed["added"][0]["name"], "sunset.jpg");
    assert_eq!(parsed["failed"][0]["code"], "not_an_image");
    assert_eq!(parsed["error"]["code"], "partial");
    assert!(line.starts_with("{\"schema\":1,\"album\":\"trip\",\"added\":["));
}

#[test]
fn news_as_text_and_json() {
    let mut all = String::new();
    for it in notices() {
        all.push_str(&format!("{}\n{}", notice::text(&it), json::notice(&it)));
    }
    insta::assert_snapshot!(all);
}

#[test]
fn news_of_a_moment_become_few_lines() {
    let added = |name: &str, author: &str| Notice {
        since: None,
        at: "2026-11-21T08:30:00Z".into(),
        news: News::ImageAdded {
            beneath: false,
            name: name.into(),
            hash: String::new(),
            author: author.into(),
            version_of: None,
            recipe: None,
        },
        album: Some("trip".into()),
    };
    let mut many: Vec<Notice> = (0..12).map(|i| added(&format!("{i}.jpg"), "bob")).collect();
    many.push(added("c.jpg", "carol"));
    many.push(added("d.jpg", "carol"));
    let expect = ["bob added 12 photos", "carol added 2 photos", "/log shows each change"];
    assert_eq!(notice::summary(&many), expect);
    assert_eq!(notice::summary(&[]), Vec::<String>::new());
    let told_twice = |news: Notice| notice::summary(&[news.clone(), news]);
    assert_eq!(told_twice(added("a.jpg", "bob")), ["bob added a.jpg"]);
    let chat = News::Chat { user: "bob".into(), text: "ha".into(), heir: None };
    assert_eq!(told_twice(Notice { news: chat, ..added("", "") }), ["bob: ha", "bob: ha"]);
}

#[test]
fn news_of_another_album_offers_commands_for_that_album() {
    let line = |news: &News, own_album| {
        let notice = Notice { at: String::new(), news: news.clone(), album: Some("old".into()), since: None };
        notice::summary_at_prompt(&[notice], Some(own_album)).concat()
    };
    let changes = News::MoreChanges { count: 2, by: "bob".into() };
    let chat = News::Chat { user: "bob".into(), text: "try /undo".into(), heir: None };

    assert_eq!(line(&changes, "trip"), "2 more changes in old: /log --album old shows them");
    assert_eq!(line(&changes, "old"), "2 more changes in old: /log shows them");
    assert_eq!(line(&chat, "trip"), "in old: bob: try /undo");
}

/// The pages of `/net` (what was sent and received) and `/getOrSet` (the album's OR-set) on terminals of 80 and of 20
/// columns.
#[test]
fn net_and_or_set_pages_fit_the_screen() {
    let mut pages = String::new();
    for columns in [80, 20] {
        for (name, reply) in replies().into_iter().filter(|(name, _)| matches!(*name, "or-set" | "net")) {
            let page = render_reply(&reply, Paint::Plain, Some(columns));
            for line in page.out.lines() {
                assert!(unicode_width::UnicodeWidthStr::width(line) <= columns, "{columns}: {line}");
            }
            pages.push_str(&format!("## {name}, {columns} columns\n{}\n", page.out));
        }
    }
    insta::assert_snapshot!(pages);
}

#[test]
fn long_texts_of_others_stay_short_in_tables() {
    let long = "x".repeat(10_000);
    let mut entry = super::samples::image(&long, &"00".repeat(32));
    entry.author = long.clone();
    entry.recipe = Some(long.clone());
    entry.version_of = Some(long.clone());
    let reply = Reply::new(crate::api::Images {
        chapters: Vec::new(),
        album: "trip".into(),
        images: vec![entry],
        stacked: None,
        sort: None,
        total: 1,
        offset: 0,
        in_album: 1,
        held: 0,
        recoverable: Vec::new(),
    });
    let page = render_reply(&reply, Paint::Plain, None);
    // One line with a few shortened texts, where they would have 40,000 characters.
    assert!(page.out.chars().count() < 250, "{}", page.out.len());
    assert!(clean(&page.out).starts_with("xxx"));
}
