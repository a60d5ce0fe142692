//! Checks whether an account may have a name: by the rule for new names, and by the names that are taken. The central server
//! asks this before it registers an account (`accounts.rs`). [`crate::names`] says when two names read alike.

use super::{Registry, Result, SessionId};
use crate::names;
use crate::proto::{Code, Failure};

impl Registry {
    /// Checks whether `name` can be registered. That is so in two cases:
    ///
    /// - No account has it or a name like it, and it is a valid new name.
    /// - Its account has no password, because it was made anew after the central lost its database
    ///   (`Registry::plan_reclaim`), and a device of that account is logged in on the connection `by`. Registering then sets
    ///   the password.
    pub fn check_name(&self, name: &str, by: Option<SessionId>) -> Result<()> {
        match (self.accounts.get(name), by.and_then(|by| self.sessions.get(&by))) {
            (None, _) => {
                names::new_name(name)
                    .map_err(|error| Failure::new(Code::Usage, error.to_string(), "choose another name"))?;
                self.check_free(name)
            }
            (Some(account), Some(session))
                if account.password.is_none() && session.cert.root == account.root =>
            {
                Ok(())
            }
            // The name is taken, so this returns the failure that says so.
            _ => self.check_free(name),
        }
    }

    /// Fails if an account has this name, or one that reads like it.
    pub(super) fn check_free(&self, name: &str) -> Result<()> {
        // The caseless form of every account's name is in `similar_names`, since accounts are never removed.
        let Some(similar_name) = self.similar_names.get(&names::caseless(name)) else { return Ok(()) };
        if self.accounts.contains_key(name) {
            return Err(Failure::new(
                Code::Exists,
                format!("there is an account {name} already"),
                "log in, if it is yours; else choose another name",
            ));
        }
        Err(Failure::new(
            Code::Exists,
            format!("there is an account {similar_name} already, and {name} reads like it"),
            format!("choose another name, or log in as {similar_name}, if that is you"),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::ACCOUNTS_MAX;
    use crate::registry::tests::{error_code, home, registry};
    use crate::registry::{AccountRow, Rows};

    #[test]
    fn a_new_name_reads_like_no_other() {
        let (alice, bob) = (home("alice", 1), home("bob", 2));
        let mut registry = registry(&[&alice]);
        for name in ["Alice", "ALICE", "\u{ff41}lice"] {
            let taken = registry.check_name(name, None).unwrap_err();
            let message = format!("there is an account alice already, and {name} reads like it");
            assert_eq!((taken.code, taken.message), (Code::Exists, message));
            // Claiming that the central has lost the account does not help either.
            assert_eq!(error_code(registry.plan_reclaim(name, &bob.cert)), Code::Exists);
            assert_eq!(registry.lookup(name).unwrap_err().hint, "did you mean alice?");
        }
        let refused = registry.check_name("al\u{200b}ice", None).unwrap_err();
        assert_eq!(refused.code, Code::Usage);
        assert!(refused.message.contains("\\u{200b}, which does not show"), "{refused}");
        assert_eq!(error_code(registry.plan_reclaim("al\u{200b}ice", &bob.cert)), Code::Exists);

        // A name from before that rule can be reclaimed at a central that lost its database, and then is taken.
        let change = registry.plan_reclaim("bo\u{200b}b", &bob.cert).unwrap();
        let (session, now_ms) = (2, 0);
        registry.apply(change, session, now_ms);
        assert_eq!(registry.lookup("bo\u{200b}b").unwrap().root, bob.cert.root);
        assert_eq!(error_code(registry.check_name("bob", None)), Code::Exists);
    }

    /// Old accounts whose names differ only by letter case or invisible characters keep working.
    #[test]
    fn old_accounts_with_similar_names_keep_working() {
        let names = ["alice", "Alice", "al\u{200b}ice"];
        let certs = [1, 2, 3].map(|seed| home("", seed).cert);
        let rows = Rows {
            accounts: std::iter::zip(names, &certs)
                .map(|(name, cert)| AccountRow {
                    name: name.to_owned(),
                    root: cert.root,
                    password: Some(vec![7; 192]),
                    escrow: None,
                })
                .collect(),
            ..Rows::default()
        };
        let (mut registry, left_out) = Registry::load(rows);
        assert_eq!(left_out, 0);
        for ((name, cert), session) in std::iter::zip(names, &certs).zip(1..) {
            assert_eq!(registry.password(name).unwrap(), Some(&[7; 192][..]));
            let change = registry.plan_device(name, cert).unwrap().unwrap();
            let now_ms = 0;
            registry.apply(change, session, now_ms);
            registry.begin(session, cert.clone()).unwrap();
            assert_eq!(registry.lookup(name).unwrap().user, cert.user());
            assert_eq!(error_code(registry.check_name(name, None)), Code::Exists);
        }
        assert_eq!(error_code(registry.check_name("ALICE", None)), Code::Exists);
    }

    /// Comparing each name with every account would take 10,000,000,000 steps here, so the test would seem to hang.
    #[test]
    fn a_taken_name_is_found_at_once_among_100_000() {
        let row = |n: usize| AccountRow {
            name: format!("u{n}"),
            root: crdt::id::PublicKey(*blake3::hash(&n.to_le_bytes()).as_bytes()),
            password: None,
            escrow: None,
        };
        let rows = Rows { accounts: (0..ACCOUNTS_MAX).map(row).collect(), ..Rows::default() };
        let (registry, _) = Registry::load(rows);
        for n in 0..ACCOUNTS_MAX {
            assert_eq!(error_code(registry.check_name(&format!("U{n}"), None)), Code::Exists);
        }
    }
}
