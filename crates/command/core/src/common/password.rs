//! Uses the account's password, and opens the root key with it.

use crdt::keys::KeyPair;
use node::account::Account;
use unicode_normalization::UnicodeNormalization as _;

use crate::prelude::*;

/// Does something that needs the password of an existing account. Tries each spelling in which the password may have been
/// set.
pub async fn with_password<T, F>(password: Secret, attempt: impl Fn(Secret) -> F) -> Result<T>
where
    F: Future<Output = Result<T>>,
{
    let has_zeros = password.0.contains('\0');
    let mut first_failure = None;
    for spelling in spellings(&password.0) {
        match attempt(spelling).await {
            // The password was wrong, and the central allows another attempt: otherwise it would say how long to wait.
            Err(failure) if failure.code == Code::Auth && failure.retry_after_ms.is_none() => {
                first_failure = first_failure.or(Some(failure));
            }
            result => return result,
        }
    }
    let first_failure = first_failure.expect("each password has a spelling that was tried");
    Err(match has_zeros {
        true => {
            Failure { hint: "is it from a file in UTF-16? Save that as UTF-8".to_owned(), ..first_failure }
        }
        false => first_failure,
    })
}

/// The texts that may be the password, the likeliest first.
///
/// New passwords are in NFC, without the byte-order mark that editors put at the start of a file (RFC 8265, section
/// 4.2). Earlier releases took the text as it came: from macOS that may be NFD, and from Windows the mark may belong to
/// it.
fn spellings(typed: &str) -> Vec<Secret> {
    let text = typed.trim_start_matches('\u{feff}');
    let mut secrets = Vec::new();
    for spelling in [text.nfc().collect(), text.nfd().collect(), text.to_owned(), typed.to_owned()] {
        let spelling = Secret(spelling);
        if !secrets.contains(&spelling) {
            secrets.push(spelling);
        }
    }
    secrets
}

/// Unseals the account's root key with the password.
pub async fn unseal_root_key(account: &Account, password: &Secret) -> Result<KeyPair> {
    let (account, password) = (account.clone(), password.clone());
    blocking(move || account.unseal_root(&password.0)).await
}

/// As [`unseal_root_key`], for the account of this node. While the key is at hand, the revocations that albums lack are recorded.
pub async fn unlock_account(node: &Handle, account: &Account, password: &Secret) -> Result<KeyPair> {
    let root = unseal_root_key(account, password).await?;
    Box::pin(node::account::revoke_ops::record_revocations(node, &root)).await;
    Ok(root)
}

/// The account of this home.
/// Errors: `auth` if it has none.
pub async fn own_account(node: &Handle) -> Result<Account> {
    node.with(|node| node.account.clone()).await?.ok_or_else(|| edit_failure(EditError::NoUser))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_has_few_spellings() {
        let check = |typed: &str, expect: &[&str]| {
            let found: Vec<String> = spellings(typed).iter().map(|secret| secret.0.clone()).collect();
            assert_eq!(found, expect, "{}", typed.escape_unicode());
        };
        check("secret", &["secret"]);
        check("\u{feff}secret", &["secret", "\u{feff}secret"]);
        check("caf\u{e9}", &["caf\u{e9}", "cafe\u{301}"]);
        check("cafe\u{301}", &["caf\u{e9}", "cafe\u{301}"]);
        check("\u{e9}e\u{301}", &["\u{e9}\u{e9}", "e\u{301}e\u{301}", "\u{e9}e\u{301}"]);
    }
}
