//! Decides which of a reply's added keys a page gets.
//!
//! The gallery's server applies this to the node's answer. An older node would give all keys, so it cannot be left to the node.

use super::{PageCommand, request_for};
use crate::api::{Reply, Result};
use crate::published::still_shown::StillShownKeys;

impl PageCommand {
    /// Removes the added keys from the answer to the page's command of this name, unless that command gives them to the gallery.
    pub fn withhold_keys(command: &str, answer: Result<Reply>) -> Result<Reply> {
        if request_for(command).is_some_and(|rule| rule.gives_keys()) {
            return answer;
        }

        match answer {
            Ok(reply) => {
                // Any edit may take a photo off a published link, and whoever makes the edit has to learn that it is still there.
                let still_shown: StillShownKeys = reply.keys()?;
                Ok(reply.without_keys().with_keys(&still_shown))
            }
            Err(mut failure) => {
                if let Some(reply @ Reply::Extended(_)) = Reply::from_failure(&failure) {
                    failure.reply = reply.without_keys().for_failure();
                }
                Err(failure)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::extension::ReplyKeys;
    use crate::published::still_shown::StillShown;
    use crate::system::offline::OfflineKey;

    fn keys_for_page<K: ReplyKeys>(command: &str) -> K {
        let link = StillShown {
            link: "1a2b3c4d".into(),
            by: "alice".into(),
            host: "example.org".into(),
            is_here: true,
            computer: None,
            is_certain: true,
        };
        let reply = crate::printing::done::reply_done("done").unwrap();
        let reply = reply.with_keys(&OfflineKey { offline: true });
        let reply = reply.with_keys(&StillShownKeys { still_shown: vec![link] });

        PageCommand::withhold_keys(command, Ok(reply)).unwrap().keys().unwrap()
    }

    #[test]
    fn a_page_gets_the_keys_only_of_commands_that_give_them() {
        for command in ["health", "remove", "filter", "info", "test-place"] {
            assert!(keys_for_page::<OfflineKey>(command).offline, "{command}");
        }
        for command in ["storage", "list", "publish", "untag", "no-such-command"] {
            assert!(!keys_for_page::<OfflineKey>(command).offline, "{command}");
        }
    }

    #[test]
    fn every_edit_tells_the_page_of_links_that_still_show_a_photo() {
        for command in ["remove", "untag", "rate", "set-date"] {
            assert_eq!(keys_for_page::<StillShownKeys>(command).still_shown.len(), 1, "{command}");
        }
    }
}
