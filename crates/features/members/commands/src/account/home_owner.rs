//! What to tell somebody who names another account than the one that the home has. A home belongs to one account, so a second
//! person on the computer starts a second peer.

use node::account::Account;

use commands_core::prelude::*;

/// The name of the account that the home has. It is read without a node, so that it is known before a password is asked for.
pub(super) fn read(context: &Context<'_>) -> Option<String> {
    Account::read_confirmed(&context.settings.home.value).map(|account| account.name)
}

/// The failure of `register` in a home that has an account.
pub(super) fn cannot_register(owner: &str, user: &str) -> Failure {
    Failure::new(Code::Exists, format!("this home belongs to {owner} already"), hint(owner, user))
}

/// The line with which `user` gets on, who has started calotype in the home of `owner`.
pub(super) fn hint(owner: &str, user: &str) -> String {
    if owner.to_lowercase() == user.to_lowercase() {
        return format!("\0/login {}", as_argument(owner));
    }

    // Cargo sets this variable for the program that it runs. Whoever uses `cargo run` may have no `calotype` on their PATH.
    let is_run_by_cargo =
        platform::surroundings::variable("CARGO_PKG_NAME").is_some_and(|package| package == "calotype");
    let program = if is_run_by_cargo { "cargo run --" } else { "calotype" };
    format!("start a peer for {user} in another terminal: {program} --home ~/{}", quote_if_needed(user))
}
