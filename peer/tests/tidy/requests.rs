//! Keeps lists of commands from growing beside the commands. Such a list silently ignores each command that is added later.

use std::collections::BTreeSet;

use super::{has_commands, shipped_code};

/// A file that names more kinds of request than this has a list.
const NAMED_MAX: usize = 3;

/// The file whose job it is to tell requests apart.
const DISPATCHER: &str = "crates/ui/cli/src/registry/in_node.rs";

#[test]
fn only_the_dispatcher_lists_requests() {
    let mut checked_count = 0;

    for (path, code) in shipped_code() {
        if !has_commands(&path) {
            continue;
        }
        checked_count += 1;

        // These methods of `Request` and `DoorTask` ask for one type of command.
        let after_methods =
            ["request.get::<", ".is::<", ".asks::<", ".request::<"].map(|call| code.split(call).skip(1));
        let named: BTreeSet<&str> =
            after_methods.into_iter().flatten().filter_map(|rest| rest.split('>').next()).collect();

        assert!(
            named.len() <= NAMED_MAX || path == DISPATCHER,
            "{path} lists {named:?}; make that a property of `Command`"
        );
    }
    assert!(checked_count > 300);
}
