//! `central accounts`: lists the accounts in a data folder, and compares them with the allow list.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::UserId;
use crdt::keys::user_id;
use crdt::name::clean_for_display;
use serde::Serialize;

use super::{AdminError, DataFolder, ErrorCode, Report};
use crate::allow::{AllowList, line_for_name, remembered_path};
use crate::names::caseless;
use crate::registry::Rows;
use crate::server::DATABASE;
use crate::store::{Store, copy_database};

#[derive(Serialize)]
struct Account {
    name: String,
    user: UserId,
    /// Without revoked ones.
    devices: usize,
    /// The albums that it owns.
    albums: usize,
    allowed: bool,
}

pub(super) fn list(folder: &DataFolder, only_names: bool) -> Result<Report, AdminError> {
    let rows = read_rows(folder)?;

    // This is how an operator makes a new list, so it must work while the old one is lost.
    if only_names {
        let names = BTreeSet::from_iter(rows.accounts.iter().map(|account| account.name.as_str()));
        let text = names.iter().map(|name| line_for_name(&clean_for_display(name)) + "\n").collect();
        return Ok(Report { text, json: serde_json::json!({ "names": names }) });
    }

    let allow_list = read_allow_list(folder)?;
    let accounts = summarise(&rows, allow_list.as_ref());

    // These people have not registered yet, or their names are misspelt in the list.
    let taken_names = BTreeSet::from_iter(accounts.iter().map(|account| caseless(&account.name)));
    let listed_names = allow_list.iter().flat_map(|list| list.names());
    let unused_names: Vec<&str> =
        listed_names.filter(|name| !taken_names.contains(&caseless(name))).collect();

    let json = serde_json::json!({
        "accounts": accounts,
        "allow_list": allow_list.as_ref().map(|list| list.path().to_string_lossy()),
        "allowed_without_account": unused_names,
    });
    let text = table(&accounts) + &describe_admission(allow_list.as_ref(), &unused_names);
    Ok(Report { text, json })
}

/// Reads a copy of the database, because a running central may keep other programs out of the database itself.
fn read_rows(folder: &DataFolder) -> Result<Rows, AdminError> {
    let database = folder.path.join(DATABASE);
    let temp_dir = std::env::temp_dir();
    let failure = |error| AdminError::of_copy(&error, &database, &temp_dir);

    let scratch = platform::private::temp_folder(&temp_dir).map_err(failure)?;
    let copy = scratch.path().join(DATABASE);
    copy_database(&database, &copy).map_err(failure)?;

    match Store::open(&copy) {
        Ok((_, _, rows)) => Ok(rows),
        Err(error) => Err(AdminError::new(
            ErrorCode::Damaged,
            format!("a copy of {} cannot be read: {error}", database.display()),
            "use the same version of the program as the central does",
        )),
    }
}

fn read_allow_list(folder: &DataFolder) -> Result<Option<AllowList>, AdminError> {
    let list =
        remembered_path(&folder.path).and_then(|path| path.map(|path| AllowList::read(&path)).transpose());
    let hint = "repair that file; with --names the accounts are listed without it";
    list.map_err(|error| AdminError::new(ErrorCode::Usage, error, hint))
}

/// The accounts, sorted by name.
fn summarise(rows: &Rows, allow_list: Option<&AllowList>) -> Vec<Account> {
    let mut accounts = BTreeMap::new();
    for row in &rows.accounts {
        let user = user_id(&row.root);
        let allowed = allow_list.is_none_or(|list| list.admits(&row.name));
        accounts.insert(user, Account { name: row.name.clone(), user, devices: 0, albums: 0, allowed });
    }

    let revoked = BTreeSet::from_iter(rows.revoked.iter().map(|revoked| (revoked.root, revoked.device)));
    for cert in rows.devices.iter().map(|device| &device.cert) {
        if !revoked.contains(&(cert.root, cert.device)) {
            accounts.entry(cert.user()).and_modify(|account| account.devices += 1);
        }
    }
    for album in &rows.albums {
        accounts.entry(album.owner).and_modify(|account| account.albums += 1);
    }

    let mut accounts = Vec::from_iter(accounts.into_values());
    accounts.sort_by_cached_key(|account| caseless(&account.name));
    accounts
}

fn table(accounts: &[Account]) -> String {
    if accounts.is_empty() {
        return "there are no accounts\n".to_owned();
    }

    // The name comes last, because its width on the screen is not known.
    let mut text = "devices  albums  allowed  name\n".to_owned();
    for Account { name, devices, albums, allowed, .. } in accounts {
        let allowed = if *allowed { "yes" } else { "no" };
        text += &format!("{devices:>7}  {albums:>6}  {allowed:<7}  {}\n", clean_for_display(name));
    }
    text
}

fn describe_admission(allow_list: Option<&AllowList>, unused_names: &[&str]) -> String {
    let Some(list) = allow_list else {
        return "anybody who reaches this central can register; --allow FILE restricts that\n".to_owned();
    };

    let mut text = format!("allow list: {}\n", clean_for_display(&list.path().to_string_lossy()));
    if !unused_names.is_empty() {
        text += &format!("on the list, but without an account: {}\n", unused_names.join(", "));
    }
    if let Some(mistake) = list.first_mistake() {
        text += &format!("the list has a mistake in {mistake}\n");
    }
    text
}
