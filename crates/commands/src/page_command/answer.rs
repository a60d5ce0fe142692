//! The reply of a command as a page gets it: as `--json` prints it, with the ids for an undo, and the history in words.

use serde_json::{Value, json};

use crate::api::{Effect, LogEntry, PageImage, Reply};
use crate::changes::effects::{effects_text, inherited_text};
use crate::history::log::LogKeys;
use crate::printing::json_line::to_line;

/// Most images that an entry of the history shows.
const PICTURES_MAX: usize = 6;

/// One line of JSON.
pub fn page_answer(reply: &Reply) -> String {
    let Ok(Value::Object(mut answer)) = serde_json::from_str(&reply.json()) else {
        return reply.json();
    };
    let command = reply.as_show().undo_id();
    answer.entry("commands").or_insert(json!(Vec::from_iter(command)));

    let keys: LogKeys = reply.keys().unwrap_or_default();
    let reply = if let Reply::Extended(extended) = reply { &*extended.reply } else { reply };
    if let (Reply::Log(history), Some(Value::Array(entries))) = (reply, answer.get_mut("entries")) {
        for (entry, shown) in history.entries.iter().zip(entries) {
            shown["text"] = json!(entry_text(entry));
            shown["pictures"] = json!(pictures(entry));

            // From the effects, the page would make a sentence that credits the carrier with them.
            if keys.inherited.contains(&entry.id) {
                shown["text"] = json!(inherited_text(&entry.did));
                shown["did"] = json!([]);
            }
        }
    }
    answer.remove("schema");
    to_line(&answer)
}

fn entry_text(entry: &LogEntry) -> String {
    match effects_text(&entry.did) {
        text if text.is_empty() => "took something back, but nothing was left of it".to_owned(),
        text => text,
    }
}

/// The first images that a command was about, each once.
fn pictures(entry: &LogEntry) -> Vec<PageImage> {
    let named = entry.did.iter().flat_map(|effect| match effect {
        Effect::Added(names) | Effect::Restored(names) | Effect::Removed(names) => {
            names.images.iter().map(|image| (&image.hash, &image.name)).collect()
        }
        Effect::Noted(notes) | Effect::Unnoted(notes) => {
            notes.notes.iter().map(|note| (&note.hash, &note.name)).collect()
        }
        Effect::Rated { name, hash, .. } => vec![(hash, name)],
        _ => Vec::new(),
    });
    let is_purge = entry.did.iter().any(|effect| matches!(effect, Effect::Purged(_)));
    let mut pictures: Vec<PageImage> = Vec::new();
    for (hash, name) in named.filter(|(hash, _)| !is_purge && !hash.is_empty()) {
        if pictures.len() < PICTURES_MAX && pictures.iter().all(|picture| picture.hash != *hash) {
            pictures.push(PageImage { hash: hash.clone(), name: name.clone() });
        }
    }
    pictures
}
