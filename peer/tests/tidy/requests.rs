//! Keeps lists of commands from growing beside the commands. Such a list silently ignores each command that is added later.

use std::collections::BTreeSet;

use super::shipped_code;

/// A file that names more kinds of request than this has a list.
const NAMED_MAX: usize = 3;

/// The files whose job it is to tell requests apart.
const DISPATCHERS: [&str; 4] =
    ["page_command/mod.rs", "registry/door_task.rs", "registry/in_node.rs", "system/at_prompt.rs"];

#[test]
fn only_dispatchers_list_requests() {
    let mut checked_count = 0;

    for (path, code) in shipped_code() {
        let Some(path) = path.strip_prefix("crates/commands/src/") else { continue };
        checked_count += 1;

        let after_enum =
            code.match_indices("Request::").filter(|(at, _)| !code[..*at].ends_with(char::is_alphabetic));
        let words = after_enum
            .filter_map(|(at, name)| code[at + name.len()..].split(|c: char| !c.is_alphanumeric()).next());
        let variants: BTreeSet<&str> = words.filter(|word| word.starts_with(char::is_uppercase)).collect();

        assert!(
            variants.len() <= NAMED_MAX || DISPATCHERS.contains(&path),
            "{path} lists {variants:?}; make that a property of `Command`"
        );
    }
    assert!(checked_count > 300);
}
