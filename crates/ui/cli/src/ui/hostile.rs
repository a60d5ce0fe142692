//! Puts hostile text wherever a reply, failure or piece of news has a text. What is shown must not act on the terminal,
//! be endless, or be wider than the terminal. New kinds are covered by their samples, and a kind without a sample makes
//! a test fail.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::samples::{HOSTILE_TEXT, failures, notices, replies};
use super::{Paint, failure, fold, json, notice};
use crate::api::{Code, Failure, News, Notice, Reply};
use crate::cli::names::Spelling;
use crate::registry;
use commands_core::printing::page::render_reply;

/// Longest line that others can cause, in columns. Chat is excepted, as it is shown whole, and so is the JSON for the
/// gallery's page.
const LINE_COLUMNS_MAX: usize = 2_500;

/// The names of an enum's variants, taken from serde's error about an unknown one.
fn variant_names<T: DeserializeOwned>(unknown: Value) -> Vec<String> {
    let error = serde_json::from_value::<T>(unknown).err().unwrap().to_string();
    let list = error.split_once("expected one of ").unwrap_or_else(|| panic!("{error}")).1;
    list.split(", ").map(|name| name.trim_matches('`').to_owned()).collect()
}

#[test]
fn every_kind_has_a_sample() {
    let sampled: Vec<&str> = replies().iter().map(|(_, reply)| reply.form().kind).collect();
    let forms = registry::requests().flat_map(|request| (request.reply_forms)());
    let kinds: BTreeSet<&str> = forms.map(|form| form.kind).collect();
    assert!(kinds.len() > 20, "the way to list kinds works");

    let lacking: Vec<&str> = kinds.into_iter().filter(|kind| !sampled.contains(kind)).collect();
    assert!(lacking.is_empty(), "samples/mod.rs has no reply of these types: {lacking:?}");

    let news: Vec<Value> =
        notices().iter().map(|it| serde_json::to_value(&it.news).unwrap()["kind"].clone()).collect();
    for kind in variant_names::<News>(serde_json::json!({"kind": "?"})) {
        assert!(news.contains(&Value::from(kind.as_str())), "samples/mod.rs has no news {kind}");
    }
    let codes: Vec<Value> = failures().iter().map(|it| serde_json::to_value(it.code).unwrap()).collect();
    for kind in variant_names::<Code>("?".into()) {
        assert!(codes.contains(&Value::from(kind.as_str())), "samples/mod.rs has no failure {kind}");
    }
}

/// Copies of a thing with hostile text: one copy for each of its texts and each key of its maps, then one with all texts
/// but no key replaced. Texts of which only certain words are allowed (a code) stay.
fn with_hostile_texts<T: Serialize + DeserializeOwned>(thing: &T, hostile: &str) -> Vec<T> {
    let plain = serde_json::to_value(thing).unwrap();
    hostile_copies(&plain, hostile, serde_json::from_value)
}

/// As [`with_hostile_texts`], for a reply's own keys and its warnings.
fn hostile_replies(reply: &Reply, hostile: &str) -> Vec<Reply> {
    let content: Value = serde_json::from_str(&reply.content_json()).unwrap();
    let plain = serde_json::json!([content, reply.warnings]);

    hostile_copies(&plain, hostile, |json| {
        let mut copy = reply.with_content_json(&json[0].to_string())?;
        copy.warnings = serde_json::from_value(json[1].clone())?;
        Ok(copy)
    })
}

/// `read` makes a thing of its changed JSON, and fails if a text must not be replaced.
fn hostile_copies<T>(plain: &Value, hostile: &str, read: impl Fn(Value) -> serde_json::Result<T>) -> Vec<T> {
    let mut all_replaced = plain.clone();
    let mut copies = Vec::new();
    for index in 0..count_texts(plain) {
        let mut copy = plain.clone();
        let is_key = replace_text(&mut copy, &mut index.clone(), hostile) == Some(Replaced::Key);
        let Ok(changed) = read(copy) else {
            continue;
        };
        copies.push(changed);
        if !is_key {
            replace_text(&mut all_replaced, &mut index.clone(), hostile);
        }
    }
    copies.push(read(all_replaced).unwrap());
    copies
}

/// Counts the texts in a value, in the order of [`replace_text`].
fn count_texts(value: &Value) -> usize {
    match value {
        Value::String(_) => 1,
        Value::Array(list) => list.iter().map(count_texts).sum(),
        Value::Object(map) => map.len() + map.values().map(count_texts).sum::<usize>(),
        _ => 0,
    }
}

/// What a replaced text was.
#[derive(PartialEq)]
enum Replaced {
    Text,
    /// The key of a map.
    Key,
}

/// Replaces the text before which `texts_to_skip` others come. `None` if the value has no more than that; then the number
/// is less by the texts that it has.
fn replace_text(value: &mut Value, texts_to_skip: &mut usize, hostile: &str) -> Option<Replaced> {
    match value {
        Value::String(text) if *texts_to_skip == 0 => {
            hostile.clone_into(text);
            return Some(Replaced::Text);
        }
        Value::String(_) => *texts_to_skip -= 1,
        Value::Array(list) => {
            return list.iter_mut().find_map(|value| replace_text(value, texts_to_skip, hostile));
        }
        Value::Object(map) => {
            let keys: Vec<String> = map.keys().cloned().collect();
            for key in keys {
                if *texts_to_skip == 0 {
                    let value = map.remove(&key).unwrap_or_default();
                    map.insert(hostile.to_owned(), value);
                    return Some(Replaced::Key);
                }
                *texts_to_skip -= 1;
                let replaced =
                    map.get_mut(&key).and_then(|value| replace_text(value, texts_to_skip, hostile));
                if replaced.is_some() {
                    return replaced;
                }
            }
        }
        _ => {}
    }
    None
}

/// What is printed for a sample.
struct Printout {
    /// The sample's name.
    name: String,
    /// What people see.
    texts: Vec<String>,
    /// What scripts read.
    json: String,
}

/// Prints each sample with hostile texts: for people, in both spellings, and for scripts.
fn print_everything(hostile: &str) -> Vec<Printout> {
    let mut printouts = Vec::new();
    for (name, reply) in replies() {
        for reply in hostile_replies(&reply, hostile) {
            let mut texts = Vec::new();
            // Without a width, and on small terminals.
            for columns in [None, Some(20), Some(80)] {
                let page = render_reply(&reply, Paint::Plain, columns);
                let parts = [page.out, page.notes, page.next.unwrap_or_default()];
                texts.extend(parts.map(|text| messages::marks::without_marks(&text)));
            }
            printouts.push(Printout { name: name.to_owned(), texts, json: reply.json() });
        }
    }
    for it in notices().iter().flat_map(|it| with_hostile_texts::<Notice>(it, hostile)) {
        let name = format!("{:?}", it.news).chars().take(12).collect();
        let texts = vec![notice::text(&it), notice::summary(&vec![it.clone(); 5]).join("\n")];
        printouts.push(Printout { name, texts, json: json::notice(&it) });
    }
    for it in failures().iter().flat_map(|it| with_hostile_texts::<Failure>(it, hostile)) {
        let texts =
            [Spelling::Slash, Spelling::Shell].map(|spelling| failure::text(&it, spelling, Paint::Plain));
        let json = json::failure(&it, Spelling::Shell);
        printouts.push(Printout { name: format!("{:?}", it.code), texts: texts.to_vec(), json });
    }
    printouts
}

#[test]
fn hostile_text_controls_no_terminal() {
    let mut texts_with_it = 0;
    for Printout { name, texts, json } in print_everything(HOSTILE_TEXT) {
        for text in texts.iter().chain([&json]) {
            assert!(
                !text.replace('\n', "").contains(terminal::clean::is_control_or_invisible),
                "{name}: {}",
                text.escape_debug()
            );
        }
        assert_eq!(json.matches('\n').count(), 1, "{name}: {json}");
        serde_json::from_str::<Value>(&json).unwrap();
        texts_with_it += texts.iter().filter(|text| text.contains("vgpj.")).count();
    }
    assert!(texts_with_it > 200, "the hostile text was shown in {texts_with_it} texts");
}

#[test]
fn hostile_text_makes_no_endless_line() {
    let long = "x".repeat(10_000);
    for Printout { name, texts, .. } in print_everything(&long) {
        for line in texts.iter().flat_map(|text| text.lines()) {
            let length = line.chars().count();
            assert!(
                length <= LINE_COLUMNS_MAX
                    || name == "said"
                    || name == "page answer"
                    || name.ends_with("chat")
                    || name.starts_with("Chat"),
                "{name}: a line of {length}"
            );
        }
    }
}

/// On a terminal of 20 columns no line is wider, unless it is a single word, and no width causes a panic.
#[test]
fn everything_fits_a_narrow_terminal() {
    let words = "several words of a name that is rather long";
    for Printout { name, texts, .. } in print_everything(words) {
        for text in texts {
            for columns in [0, 1, 20, 80] {
                for line in fold::fold(&text, columns).lines() {
                    let one_word = !line.trim_start().contains(' ');
                    assert!(one_word || line.chars().count() <= columns, "{name} on {columns}: {line:?}");
                }
            }
        }
    }
    let help = fold::fold(&super::help::HelpPages::new(Spelling::Slash, Paint::Plain, 20).for_line(&[]), 20);
    assert!(
        help.lines().all(|line| !line.trim_start().contains(' ') || line.chars().count() <= 20),
        "{help}"
    );
}

#[test]
fn no_mark_gets_out() {
    for Printout { name, texts, json } in print_everything("see \0/storage") {
        assert!(!json.contains(r"\u0000"), "{name}: {json}");
        assert!(!texts.concat().contains('\0'), "{name}: {texts:?}");
    }
}
