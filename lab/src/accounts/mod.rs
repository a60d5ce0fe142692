//! The service's accounts and their passwords, which are stored as Argon2 hashes. A login with the right password gives a
//! token (`tokens.rs`). To slow down guessing, an account is paused for a minute after ten wrong passwords in a row.

mod tokens;

use argon2::Argon2;
use argon2::password_hash::rand_core::OsRng;
use argon2::password_hash::{PasswordHash, PasswordHasher as _, PasswordVerifier as _, SaltString};
use jobs::Value;
use messages::{Code, Secret};

use crate::error::{self, Error, Result, internal};
use crate::state::{Lab, blocking};

pub(crate) use tokens::{NO_EXPIRY_MS, Purpose, random_token, renew_token};

/// How long a login lasts.
const LOGIN_MS: i64 = 24 * 60 * 60 * 1_000;
/// After this many wrong passwords for a name, no password is accepted for it until [`WRONG_PAUSE_MS`] have passed.
const WRONG_PASSWORDS_MAX: i64 = 10;
const WRONG_PAUSE_MS: i64 = 60_000;
/// Longest name of an account, in characters.
pub(crate) const NAME_MAX: usize = 64;
/// Longest password, in bytes.
const PASSWORD_MAX: usize = 1_024;

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
/// `account.wrong` counts the wrong passwords in a row, and `wrong_at` is when a password was last checked.
pub(crate) const MIGRATIONS: &[&str] = &["
    CREATE TABLE account (
        name TEXT PRIMARY KEY, password TEXT NOT NULL, created BIGINT NOT NULL,
        wrong BIGINT NOT NULL, wrong_at BIGINT NOT NULL
    );
    CREATE TABLE token (
        hash TEXT PRIMARY KEY, account TEXT NOT NULL, purpose TEXT NOT NULL, ends BIGINT NOT NULL
    );
    CREATE INDEX token_ends ON token (ends)
"];

/// Takes the values of [`account_values`].
const INSERT_ACCOUNT: &str =
    "INSERT INTO account (name, password, created, wrong, wrong_at) VALUES ($1, $2, now_ms(), 0, 0)";

struct StoredAccount {
    password_hash: String,
    /// There were too many wrong passwords, so none is checked at the moment.
    is_paused: bool,
}

impl Lab {
    /// Checks the password and returns a token. With `may_create_account`, the first login with a name creates its account.
    pub(crate) async fn login(
        &self,
        name: &str,
        password: Secret,
        may_create_account: bool,
    ) -> Result<Secret> {
        let wrong_login = || {
            let hint = "check both; to create an account, run `calotype-lab user add NAME` on the service's computer";
            error::new(Code::Auth, "wrong name or password", hint)
        };
        // Checking a password is slow on purpose, so only a few logins may run at once.
        let _permit =
            self.password_checks.acquire().await.map_err(|_| internal("the service is shutting down"))?;
        let mut account = self.find_account(name).await?;
        if account.is_none() && may_create_account {
            let values = account_values(name, password.clone()).await?;
            let insert = format!("{INSERT_ACCOUNT} ON CONFLICT (name) DO NOTHING");
            self.run(move |sql| sql.execute(&insert, &values)).await?;
            // Another login may have created the account at the same moment, so the password is checked all the same.
            account = self.find_account(name).await?;
        }
        let StoredAccount { password_hash, is_paused } = account.ok_or_else(wrong_login)?;
        if is_paused {
            let mut paused =
                error::new(Code::Busy, format!("too many wrong passwords for {name}"), "wait a minute");
            paused.0.retry_after_ms = Some(WRONG_PAUSE_MS as u64);
            return Err(paused);
        }
        let checked_hash = password_hash.clone();
        let is_right = blocking(move || is_password(&checked_hash, &password)).await?;

        // A new password may be set meanwhile. Either that finds the token and ends it, or the count notices the new password.
        let token =
            if is_right { Some(self.new_token(name, Purpose::Pictures, LOGIN_MS).await?) } else { None };
        let is_current = self.count_wrong_passwords(name, &password_hash, is_right).await?;
        token.filter(|_| is_current).ok_or_else(wrong_login)
    }

    /// A name as its account spells it: `ann` for `Ann`. Earlier versions could create both, and then each stays itself.
    pub(crate) async fn name_as_stored(&self, name: &str) -> Result<String> {
        if self.find_account(name).await?.is_some() {
            return Ok(name.to_owned());
        }
        // SQLite knows the capitals of ASCII only.
        let lowercase = name.to_lowercase();
        let stored =
            self.account_names().await?.into_iter().find(|stored| stored.to_lowercase() == lowercase);
        Ok(stored.unwrap_or_else(|| name.to_owned()))
    }

    async fn find_account(&self, name: &str) -> Result<Option<StoredAccount>> {
        let select = "SELECT password, CASE WHEN wrong >= $2 AND wrong_at > now_ms() - $3 THEN 1 ELSE 0 END
            FROM account WHERE name = $1";
        let values = [Value::from(name), WRONG_PASSWORDS_MAX.into(), WRONG_PAUSE_MS.into()];
        let rows = self.run(move |sql| sql.query(select, &values)).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(StoredAccount { password_hash: row.text(0)?, is_paused: row.int(1)? == 1 }))
    }

    /// Updates the count of wrong passwords in a row. A right password sets it to 0. A wrong one adds 1, or begins again at 1
    /// if the last check is more than [`WRONG_PAUSE_MS`] ago. Returns whether the account still has the hash that was checked.
    async fn count_wrong_passwords(&self, name: &str, checked_hash: &str, is_right: bool) -> Result<bool> {
        let count_wrong = "UPDATE account SET wrong_at = now_ms(), wrong = CASE
            WHEN $2 = 1 THEN 0 WHEN wrong_at > now_ms() - $3 THEN wrong + 1 ELSE 1 END WHERE name = $1 AND password = $4";
        let values =
            [Value::from(name), i64::from(is_right).into(), WRONG_PAUSE_MS.into(), checked_hash.into()];
        // The transaction may run twice. That a wrong password then counts twice does no harm.
        Ok(self.run(move |sql| sql.execute(count_wrong, &values)).await? == 1)
    }

    /// Makes an account, or gives it another password, which ends its logins.
    pub(crate) async fn add_account(&self, name: &str, password: Secret) -> Result<()> {
        let stored = self.name_as_stored(name).await?;
        if stored != name {
            let hint = "choose another name, or spell it like that to set its password";
            return Err(error::new(Code::Exists, format!("there is an account {stored} already"), hint));
        }

        let values = account_values(name, password).await?;
        let insert = format!("{INSERT_ACCOUNT} ON CONFLICT (name) DO UPDATE SET password = $2, wrong = 0");
        self.run(move |sql| {
            sql.execute(&insert, &values)?;
            tokens::end_logins(sql, &stored)
        })
        .await
    }

    /// The names of all accounts, in alphabetical order.
    pub(crate) async fn account_names(&self) -> Result<Vec<String>> {
        let rows = self.run(|sql| sql.query("SELECT name FROM account ORDER BY name", &[])).await?;
        rows.iter().map(|row| row.text(0).map_err(Error::from)).collect()
    }
}

/// Checks the name and the password of an account. Returns the name and the password's hash.
async fn account_values(name: &str, password: Secret) -> Result<[Value; 2]> {
    let is_allowed = |c: char| c.is_alphanumeric() || "._-@+".contains(c);
    if name.is_empty() || name.chars().count() > NAME_MAX || !name.chars().all(is_allowed) {
        let hint = "use up to 64 letters, digits and . _ - @ +";
        return Err(error::new(Code::Usage, format!("{name:?} cannot be the name of an account"), hint));
    }
    if password.0.is_empty() || password.0.len() > PASSWORD_MAX {
        return Err(error::new(Code::Usage, "a password must have 1 to 1,024 bytes", "choose another"));
    }
    let hash = blocking(move || {
        let salt = SaltString::generate(&mut OsRng);
        Argon2::default().hash_password(password.0.as_bytes(), &salt).map(|hash| hash.to_string())
    });
    let hash = hash.await?.map_err(|error| internal(format!("cannot hash the password: {error}")))?;
    Ok([name.into(), Value::Text(hash)])
}

fn is_password(hash: &str, password: &Secret) -> bool {
    let hash = PasswordHash::new(hash);
    hash.is_ok_and(|hash| Argon2::default().verify_password(password.0.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::state::{new_bells, now_ms};
    use crate::storage::Storage;

    #[tokio::test(flavor = "multi_thread")]
    async fn of_two_first_logins_at_once_one_sets_the_password() {
        let folder = tempfile::tempdir().unwrap();
        let (bells, ring) = new_bells();
        let db = jobs::Sqlite::open(&folder.path().join("lab.db"), Arc::new(now_ms), ring).unwrap();
        let lab = Lab::new(Arc::new(db), Storage::Rows, bells).await.unwrap();
        let login = |password: &str| lab.login("ann", Secret(password.into()), true);
        let (first, second) = tokio::join!(login("one"), login("two"));
        let (right, wrong) = if first.is_ok() { ("one", second) } else { ("two", first) };
        assert_eq!(wrong.unwrap_err().0.code, Code::Auth);
        login(right).await.unwrap();
    }
}
