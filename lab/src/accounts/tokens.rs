//! Tokens: the random texts by which requests to the service show who sends them. A user gets one by logging in. A worker
//! gets one when it connects, and one from another machine needs a token from `calotype-lab user worker-token` for that.
//!
//! The table `token` has only the hash of each, with its account, its purpose and the time when it `ends`.

use base64::Engine as _;
use jobs::{DbError, Sql, Value};
use messages::{Code, Secret};
use rand::RngCore as _;

use super::LOGIN_MS;
use crate::error::{self, Result};
use crate::state::Lab;

/// How long an expired token stays in the database. Until then its user is told that it has expired, not that it is wrong.
const EXPIRED_TOKENS_KEPT_MS: i64 = 30 * LOGIN_MS;
/// The validity of a token that never expires, for practical purposes. It is not `i64::MAX`, as the current time is added to it.
pub(crate) const NO_EXPIRY_MS: i64 = i64::MAX / 4;

/// What a token may be used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// For users: the pictures and songs of the token's account.
    Pictures,
    /// For workers: all stored bytes, and jobs to run.
    Work,
}

impl Purpose {
    /// The purpose as the database has it.
    const fn name(self) -> &'static str {
        match self {
            Purpose::Pictures => "pictures",
            Purpose::Work => "work",
        }
    }
}

impl Lab {
    /// Makes a token that is valid for `validity_ms` from now. Only its hash is stored.
    pub(crate) async fn new_token(
        &self,
        account: &str,
        purpose: Purpose,
        validity_ms: i64,
    ) -> Result<Secret> {
        let token = random_token();
        let values = [hash_of(&token.0), account.into(), purpose.name().into(), validity_ms.into()];
        self.run(move |sql| {
            // The token can be there already, because a transaction may run twice.
            let insert = "INSERT INTO token (hash, account, purpose, ends) VALUES ($1, $2, $3, now_ms() + $4)
                ON CONFLICT DO NOTHING";
            sql.execute(insert, &values)?;
            sql.execute("DELETE FROM token WHERE ends < now_ms() - $1", &[EXPIRED_TOKENS_KEPT_MS.into()])
        })
        .await?;
        Ok(token)
    }

    /// Returns the account of a token, if the token is valid for this purpose.
    pub(crate) async fn account_of(&self, token: &str, purpose: Purpose) -> Result<String> {
        // The second column tells whether the token is still valid.
        let select = "SELECT account, CASE WHEN ends > now_ms() THEN 1 ELSE 0 END FROM token
            WHERE hash = $1 AND purpose = $2";
        let values = [hash_of(token), purpose.name().into()];
        let rows = self.run(move |sql| sql.query(select, &values)).await?;
        match rows.first() {
            Some(row) if row.int(1)? == 1 => Ok(row.text(0)?),
            Some(_) => Err(error::new(Code::Auth, "this token has expired", "log in again: POST /login")),
            None => Err(error::new(Code::Auth, "this token is not valid", "log in to get one: POST /login")),
        }
    }

    /// Revokes a token.
    pub(crate) async fn logout(&self, token: &str) -> Result<()> {
        let hash = hash_of(token);
        let delete = "DELETE FROM token WHERE hash = $1";
        self.run(move |sql| sql.execute(delete, std::slice::from_ref(&hash))).await.map(drop)
    }
}

/// Revokes the tokens of an account's logins. Workers' tokens stay, also if a user has the name under which they are stored.
pub(super) fn end_logins(sql: &mut dyn Sql, account: &str) -> Result<(), DbError> {
    let delete = "DELETE FROM token WHERE account = $1 AND purpose = $2";
    sql.execute(delete, &[account.into(), Purpose::Pictures.name().into()]).map(drop)
}

/// Makes a token valid for `validity_ms` from now, also if it has expired. One that was revoked stays revoked.
pub(crate) fn renew_token(sql: &mut dyn Sql, token: &Secret, validity_ms: i64) -> Result<(), DbError> {
    let update = "UPDATE token SET ends = now_ms() + $2 WHERE hash = $1";
    sql.execute(update, &[hash_of(&token.0), validity_ms.into()]).map(drop)
}

/// Makes a token that nobody can guess. It is valid only where it is stored.
pub(crate) fn random_token() -> Secret {
    let mut random = [0; 32];
    rand::rngs::OsRng.fill_bytes(&mut random);
    Secret(base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(random))
}

fn hash_of(token: &str) -> Value {
    Value::Text(blake3::hash(token.as_bytes()).to_hex().to_string())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::*;
    use crate::state::new_bells;
    use crate::storage::Storage;

    #[tokio::test]
    async fn a_token_expires_unless_it_is_renewed() {
        let folder = tempfile::tempdir().unwrap();
        let (bells, ring) = new_bells();
        let now_ms = Arc::new(AtomicI64::new(0));
        let clock = now_ms.clone();
        let read_clock = Arc::new(move || clock.load(Ordering::Relaxed));
        let db = jobs::Sqlite::open(&folder.path().join("lab.db"), read_clock, ring).unwrap();
        let lab = Lab::new(Arc::new(db), Storage::Rows, bells).await.unwrap();
        let token = lab.new_token("studio", Purpose::Work, 100).await.unwrap();
        let is_valid_at = async |ms| {
            now_ms.store(ms, Ordering::Relaxed);
            lab.account_of(&token.0, Purpose::Work).await.is_ok()
        };
        let renew = async || {
            let token = token.clone();
            lab.run(move |sql| renew_token(sql, &token, 100)).await.unwrap();
        };
        assert!(is_valid_at(99).await);
        renew().await;
        assert!(is_valid_at(198).await && !is_valid_at(199).await);
        lab.logout(&token.0).await.unwrap();
        renew().await;
        assert!(!is_valid_at(199).await);
    }
}
