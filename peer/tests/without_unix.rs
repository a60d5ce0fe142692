//! Reports the quick tests that `main.rs` and `contract/docs.rs` build only for Unix, so that nobody takes them for passed.

#[test]
fn tests_that_start_the_program() {
    crate::skip::skip_optional(
        "their helpers need the signals, sockets and pseudo-terminals of Unix; \
         scripts/e2e/any_system.sh tests the program on this system",
    );
}
