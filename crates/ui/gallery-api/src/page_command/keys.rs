//! Leaves only the keys of a reply that a browser may know. Every reply that is passed on to a browser goes through
//! [`keys_for_browser`].

use commands_core::page::Detail;
use serde_json::{Map, Value};

use commands_core::prelude::*;

/// Those of the reply's keys and warnings that a browser gets.
/// Errors: `internal` if no browser gets a reply of this type.
pub fn keys_for_browser(reply: &Reply, detail: Detail) -> Result<Map<String, Value>> {
    let internal = |why: String| Failure::new(Code::Internal, why, "please report this");
    let Some(allowed) = reply.as_show().keys_for_browser() else {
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
    facts.as_show().keys_for_browser()?.is_question.then(|| facts.clone())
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
        let plain = PageRule::at_home("plain", |_| Ok(()));
        assert_eq!(keys_for(plain.detail_for(Access::Local)), ["done", "still_shown"]);

        let detailed = plain.with_details();
        let for_visitor = keys_for(detailed.detail_for(Access::PairedTemporarily));
        assert_eq!(for_visitor, ["done", "still_shown"]);
        let for_phone = keys_for(detailed.detail_for(Access::Paired));
        assert_eq!(for_phone, ["done", "heir_warning", "still_shown"]);
    }

    #[test]
    fn a_reply_of_an_unlisted_type_is_withheld() {
        let reply = Reply::new(StoredFiles { files: Vec::new() });
        assert_eq!(keys_for_browser(&reply, Detail::Full).unwrap_err().code, Code::Internal);
    }
}
