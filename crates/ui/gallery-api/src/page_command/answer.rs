//! The reply of a command as a page gets it: the keys that its browser may know, the ids for an undo, and the history in words.

use commands_core::changes::edit_change::EditChange;
use serde_json::{Map, Value, json};

use super::ChangedPhotos;
use super::Detail;
use super::keys::keys_for_browser;
use commands_core::changes::effects::{Effect, LogEntry, effects_text, inherited_text};
use commands_core::command::Agreed;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;
use history_commands::history::log::History;
use vaults_commands::credentials::CredentialList;

/// Most images that an entry of the history shows.
const PICTURES_MAX: usize = 6;

/// The JSON object for the page. The gallery's server passes it on as it is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PageAnswer(pub Map<String, Value>);

impl PageAnswer {
    pub(super) fn of(reply: &Reply, detail: Detail) -> Result<Self> {
        let mut answer = keys_for_browser(reply, detail)?;
        let command = reply.as_show().undo_id();
        answer.entry("commands").or_insert(json!(Vec::from_iter(command)));

        for part in reply.get::<ChangedPhotos>().iter().flat_map(|changed| &changed.replies) {
            add_lists(&mut answer, keys_for_browser(part, detail)?);
        }

        if let (Some(history), Some(Value::Array(entries))) =
            (reply.get::<History>(), answer.get_mut("entries"))
        {
            for (entry, shown) in history.entries.iter().zip(entries) {
                shown["text"] = json!(entry_text(entry));
                shown["may_undo"] = json!(history.undoable.contains(&entry.id));
                shown["pictures"] = json!(pictures(entry));
                shown["edit"] = json!(
                    EditChange::of(&entry.did)
                        .map(|edit| edit_for_page(&edit, history.merges.contains(&entry.id)))
                );

                // From the effects, the page would make a sentence that credits the carrier with them.
                if history.inherited.contains(&entry.id) {
                    shown["text"] = json!(inherited_text(&entry.did));
                    shown["did"] = json!([]);
                }
            }
        }
        Ok(PageAnswer(answer))
    }

    /// The node's question whether the command may reveal something. After a yes, the page sends the command again with `agreed`.
    /// Without `uncovered`, `doubts` and `credentials`, the question is about the phones and folders that add to the album.
    pub(super) fn question_in(failure: &Failure) -> Option<Self> {
        let question = Question::<Request>::of(failure)?;
        let agreed = &question.confirmed.agreed;
        (*agreed != Agreed::default()).then(|| Self::question(agreed, question))
    }

    /// `agreed` is that of the question's confirmed request.
    pub fn question<R>(agreed: &Agreed, question: &Question<R>) -> Self {
        let credentials = question.facts.as_ref().and_then(Reply::get::<CredentialList>);
        let keys = [
            ("agreed", json!(agreed)),
            ("uncovered", json!(question.uncovered)),
            ("doubts", json!(question.doubts)),
            ("credentials", json!(credentials.map(|list| &list.shared))),
        ];
        PageAnswer(Map::from_iter(keys.map(|(key, value)| (key.to_owned(), value))))
    }

    /// The failure, with only what the page gets of the part that was done. A question for a terminal is dropped.
    pub(super) fn within(mut failure: Failure, detail: Detail) -> Failure {
        let done = failure.any_reply().and_then(|reply| keys_for_browser(reply, detail).ok());
        failure.reply = None;
        failure.question = None;

        match done {
            Some(keys) => failure.with_reply(PageAnswer(keys)),
            None => failure,
        }
    }
}

impl Show for PageAnswer {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        commands_core::printing::json_line::to_line(self).into()
    }
}

/// Adds the lists in one album's reply to those of the whole change. What several albums say alike is listed once.
fn add_lists(whole: &mut Map<String, Value>, part: Map<String, Value>) {
    for (key, value) in part.into_iter().filter(|(key, _)| key != "commands" && key != "failed") {
        let Value::Array(items) = value else { continue };
        let Value::Array(list) = whole.entry(key).or_insert(json!([])) else { continue };

        let known: BTreeSet<String> = list.iter().map(Value::to_string).collect();
        list.extend(items.into_iter().filter(|item| !known.contains(&item.to_string())));
    }
}

fn entry_text(entry: &LogEntry) -> String {
    match effects_text(&entry.did) {
        text if text.is_empty() => "took something back, but nothing was left of it".to_owned(),
        text => text,
    }
}

/// What a page needs to say that photos were edited.
fn edit_for_page(edit: &EditChange<'_>, is_merge: bool) -> Value {
    let kind = if is_merge { json!("merged") } else { json!(edit.kind) };
    let name = edit.choices.notes.first().map(|note| &note.name);
    json!({"kind": kind, "photos": edit.choices.photos, "name": name})
}

/// The first images that a command was about, each once.
fn pictures(entry: &LogEntry) -> Vec<PageImage> {
    // An edit is shown by its photo, and not by the pictures before and after it.
    let is_edit = EditChange::of(&entry.did).is_some();
    let is_shown = |effect: &&Effect| {
        !is_edit
            || matches!(effect, Effect::Noted(notes) | Effect::Unnoted(notes) if notes.field == crdt::note::Field::Top)
    };

    let named = entry.did.iter().filter(is_shown).flat_map(|effect| match effect {
        Effect::Added(names) | Effect::Restored(names) | Effect::Removed(names) => {
            names.images.iter().map(|image| (image.hash, &image.name)).collect()
        }
        Effect::Noted(notes) | Effect::Unnoted(notes) => {
            notes.notes.iter().filter_map(|note| Some((note.hash?, &note.name))).collect()
        }
        Effect::Rated { name, hash, .. } => vec![(*hash, name)],
        _ => Vec::new(),
    });
    let is_purge = entry.did.iter().any(|effect| matches!(effect, Effect::Purged(_)));
    let mut pictures: Vec<PageImage> = Vec::new();
    for (hash, name) in named.filter(|_| !is_purge) {
        if pictures.len() < PICTURES_MAX && pictures.iter().all(|picture| picture.hash != hash) {
            pictures.push(PageImage { hash, name: name.clone() });
        }
    }
    pictures
}
