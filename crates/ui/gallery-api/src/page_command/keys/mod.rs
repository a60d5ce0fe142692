//! Decides which keys of a reply a browser gets. Every reply that is passed on to a browser goes through [`keys_for_browser`].
//!
//! A reply is made for the terminal, and may tell of other albums, of the household, or of this computer's folders. So a key is
//! withheld unless `table.rs` lists it. A key is given with all that is in it; `visitors.rs` takes the paths out for visitors.

mod table;

use serde_json::{Map, Value};

use commands_core::prelude::*;

/// How much of a reply a browser gets. Each level includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detail {
    /// The basic keys, and no warning. It is all that a guest ever gets.
    Basic,
    /// Also the links that still show a photo. Any edit may take one off a link, and whoever makes the edit has to learn that.
    OfCommand,
    /// Also the details that a phone may know which is paired for a limited time, or is away from home.
    ForVisitor,
    /// All listed keys.
    Full,
}

/// The page's commands whose replies come with their details.
const COMMANDS_WITH_DETAILS: &[&str] = &[
    "answers", "change-link", "copy-image", "filter", "find", "health", "holders", "info", "keep-best",
    "log", "move-image", "only-here", "published", "purge", "purges", "rate", "recover", "remove",
    "remove-user", "restore", "revoke-device", "set-top", "stage", "take-heart-back", "test-place", "tiles",
    "undo", "web-space",
];

/// The keys of [`Warnings`], with the least detail that includes each.
const WARNINGS: &[(&str, Detail)] = &[
    ("still_shown", Detail::OfCommand),
    ("audience_changes", Detail::OfCommand),
    ("heir_warning", Detail::Full),
    ("wrong_extension", Detail::Full),
];

impl Detail {
    /// What this sender gets of the reply to the page's command of this name.
    pub(super) fn of_command(command: &str, sender: Access) -> Self {
        if !COMMANDS_WITH_DETAILS.contains(&command) {
            Detail::OfCommand
        } else if sender < Access::Paired {
            Detail::ForVisitor
        } else {
            Detail::Full
        }
    }
}

/// The keys of one type of reply. Each text has names with spaces between them.
struct GivenKeys {
    is_for: fn(&Reply) -> bool,
    is_question: bool,
    basic: &'static str,
    visitor_details: &'static str,
    full_details: &'static str,
}

const fn reply<T: Show + 'static>(basic: &'static str) -> GivenKeys {
    let is_for = |reply: &Reply| reply.get::<T>().is_some();
    GivenKeys { is_for, is_question: false, basic, visitor_details: "", full_details: "" }
}

/// The facts of a [`Question`] that the page asks in its own words.
const fn question<T: Show + 'static>(basic: &'static str) -> GivenKeys {
    GivenKeys { is_question: true, ..reply::<T>(basic) }
}

impl GivenKeys {
    const fn visitor_details(self, visitor_details: &'static str) -> Self {
        GivenKeys { visitor_details, ..self }
    }

    const fn full_details(self, full_details: &'static str) -> Self {
        GivenKeys { full_details, ..self }
    }

    fn of(reply: &Reply) -> Option<&'static Self> {
        table::REPLIES.iter().find(|keys| (keys.is_for)(reply))
    }

    fn gives(&self, key: &str, detail: Detail) -> bool {
        let lists = [
            (self.basic, Detail::Basic),
            (self.visitor_details, Detail::ForVisitor),
            (self.full_details, Detail::Full),
        ];
        let mut lists = lists.iter().chain(WARNINGS);
        lists.any(|(names, needed)| detail >= *needed && names.split(' ').any(|name| name == key))
    }
}

/// Those of the reply's keys and warnings that a browser gets.
/// Errors: `internal` if no browser gets a reply of this type.
pub fn keys_for_browser(reply: &Reply, detail: Detail) -> Result<Map<String, Value>> {
    let internal = |why: String| Failure::new(Code::Internal, why, "please report this");
    let Some(allowed) = GivenKeys::of(reply) else {
        return Err(internal(format!("a browser does not get a reply of the type {}", reply.form().kind)));
    };

    // The marks of commands are taken out later, when the answer is written.
    let mut keys: Map<String, Value> =
        serde_json::from_str(&reply.content_json()).map_err(|error| internal(error.to_string()))?;
    if let Ok(Value::Object(warnings)) = serde_json::to_value(&reply.warnings) {
        keys.extend(warnings);
    }

    keys.retain(|key, _| allowed.gives(key, detail));
    Ok(keys)
}

/// The facts of the failure's question, if the page asks that question itself.
pub(super) fn facts_for_page(failure: &Failure) -> Option<Reply> {
    let facts = Question::<Request>::of(failure)?.facts.as_ref()?;
    GivenKeys::of(facts)?.is_question.then(|| facts.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::web::stored_files::StoredFiles;
    use commands_core::command::StillShown;

    fn keys_for(detail: Detail) -> Vec<String> {
        let link = StillShown {
            link: "1a2b3c4d".into(),
            by: "alice".into(),
            host: "example.org".into(),
            is_here: true,
            computer: None,
            is_certain: true,
        };

        let mut reply = Reply::new(reply_done("done").unwrap());
        *reply.warnings = Warnings {
            still_shown: vec![link],
            heir_warning: Some("bob was removed".into()),
            ..Warnings::default()
        };

        let mut keys: Vec<String> = keys_for_browser(&reply, detail).unwrap().keys().cloned().collect();
        keys.sort();
        keys
    }

    #[test]
    fn warnings_depend_on_the_command_and_its_sender() {
        assert_eq!(keys_for(Detail::Basic), ["done"]);
        for command in ["untag", "set-date", "storage", "no-such-command"] {
            assert_eq!(keys_for(Detail::of_command(command, Access::Local)), ["done", "still_shown"]);
        }

        let for_visitor = keys_for(Detail::of_command("remove", Access::PairedTemporarily));
        assert_eq!(for_visitor, ["done", "still_shown"]);
        let for_phone = keys_for(Detail::of_command("remove", Access::Paired));
        assert_eq!(for_phone, ["done", "heir_warning", "still_shown"]);
    }

    #[test]
    fn a_reply_of_an_unlisted_type_is_withheld() {
        let reply = Reply::new(StoredFiles { files: Vec::new() });
        assert_eq!(keys_for_browser(&reply, Detail::Full).unwrap_err().code, Code::Internal);
    }

    #[test]
    fn each_command_with_details_exists() {
        for command in COMMANDS_WITH_DETAILS {
            assert!(crate::page_command::list::rule_for(command).is_some(), "{command}");
        }
    }
}
