//! Decides at a start which central servers the node uses: its own central, and any further ones. What the user chose for this
//! start counts first. If they chose nothing, the node goes by what its home folder remembers, so that an address is typed only
//! once.

use crate::space::{IfUnreadable, Single, Space};
use decoder::explain::ExplainedError as _;
use messages::Failure;
use store::Db;

use crate::account::{Account, EMBEDDED};
use crate::config::{CentralChoice, Config, StartChoices};
use crate::explain_read_error;

/// The central of an invitation, which an account that is not confirmed yet will use.
pub(crate) const JOINED_CENTRAL: Single<String> =
    Space::plain("node", IfUnreadable::Absent).under(b"central");

/// The database key of the further centrals that the user named last.
pub(crate) const MORE_CENTRALS: Single<Vec<String>> =
    Space::json("node", IfUnreadable::Absent).under(b"more-centrals");

/// Sets the centrals in `config`. Returns the central where the home's account is, if that is not the one in use now.
pub(crate) fn settle_centrals(
    db: &Db,
    config: &mut Config,
    account: Option<&Account>,
    choices: StartChoices,
) -> Result<Option<String>, Failure> {
    let accounts_central = account.and_then(|account| account.central.clone());
    if choices.is_central_chosen {
        keep_more_centrals(db, &config.more_centrals)?;
    } else {
        config.central = choose_central(db, accounts_central.as_deref(), config.central.clone());
        config.more_centrals = kept_more_centrals(db)?;
    }
    Ok(accounts_central.filter(|central| central != config.central.name()))
}

/// The central to use if the user chose none for this start. The first of these that exists is taken:
///
/// 1. the configured one, unless that is the built-in one
/// 2. the one where the home's account is
/// 3. the one at which `join CODE@HOST` has begun to make an account
/// 4. the built-in one
pub(crate) fn choose_central(
    db: &Db,
    accounts_central: Option<&str>,
    configured: CentralChoice,
) -> CentralChoice {
    if matches!(configured, CentralChoice::Address(_)) {
        return configured;
    }
    let built_in = configured;
    match accounts_central {
        Some(EMBEDDED) => built_in,
        Some(address) => CentralChoice::Address(address.to_owned()),
        None => JOINED_CENTRAL.value(db).map_or(built_in, CentralChoice::Address),
    }
}

fn kept_more_centrals(db: &Db) -> Result<Vec<String>, Failure> {
    Ok(MORE_CENTRALS.try_value(db).map_err(explain_read_error)?.unwrap_or_default())
}

/// Stores the further centrals that the user named for this start, so that later starts use them too.
pub fn keep_more_centrals(db: &Db, named: &[String]) -> Result<(), Failure> {
    if kept_more_centrals(db)? == named {
        return Ok(());
    }
    let write = MORE_CENTRALS.set(&named.to_vec());
    db.commit_wait(vec![write]).map_err(|error| error.failure())?;
    Ok(())
}
