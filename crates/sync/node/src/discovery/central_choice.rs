//! Decides at a start which central servers the node uses: its own central, and any further ones. What the user chose for this
//! start counts first. If they chose nothing, the node goes by what its home folder remembers, so that an address is typed only
//! once.

use decoder::explain::ExplainedError as _;
use messages::Failure;
use store::{Db, Write};

use crate::account::{Account, EMBEDDED};
use crate::config::{CentralChoice, Config, StartChoices};
use crate::explain_read_error;

/// The database key of the further centrals that the user named last.
const MORE_CENTRALS_KEY: &[u8] = b"more-centrals";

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
        None => {
            let joined = db.get("node", b"central").ok().flatten();
            joined.and_then(|bytes| String::from_utf8(bytes).ok()).map_or(built_in, CentralChoice::Address)
        }
    }
}

fn kept_more_centrals(db: &Db) -> Result<Vec<String>, Failure> {
    let kept = db.get("node", MORE_CENTRALS_KEY).map_err(explain_read_error)?;
    Ok(kept.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default())
}

/// Stores the further centrals that the user named for this start, so that later starts use them too.
pub fn keep_more_centrals(db: &Db, named: &[String]) -> Result<(), Failure> {
    if kept_more_centrals(db)? == named {
        return Ok(());
    }
    let value = serde_json::to_vec(named).expect("plain data has a JSON text");
    let write = Write::Put { space: "node", key: MORE_CENTRALS_KEY.to_vec(), value };
    db.commit_wait(vec![write]).map_err(|error| error.failure())?;
    Ok(())
}
