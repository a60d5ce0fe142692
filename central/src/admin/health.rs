//! `central health`: checks a central for a monitoring program, which reads the exit code. It needs no account.

use super::{AdminError, DataFolder, ErrorCode, Report};
use crate::allow::{AllowList, remembered_path};
use crate::client::{Client, Pin};
use crate::embedded::address_from_here;
use crate::folder::read_address;
use crate::server::DATABASE;

/// With less free space than this, the central will soon have to refuse changes. Its write-ahead log alone takes about 4 MB.
const FREE_BYTES_MIN: u64 = 16_000_000;

/// Checks that a central answers at `HOST:PORT`.
pub(super) async fn check_address(address: &str) -> Result<Report, AdminError> {
    let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if !has_port {
        return Err(AdminError::new(
            ErrorCode::Usage,
            format!("{address:?} is not an address with a port"),
            "write it as in photos.example:7440, or name a data folder with --data DIR",
        ));
    }
    greet(address, Pin::FirstUse).await
}

/// Checks that the central of this folder answers with the folder's key, and that nothing in the folder needs attention.
pub(super) async fn check_folder(folder: &DataFolder) -> Result<Report, AdminError> {
    let Some(serving) = read_address(&folder.path) else {
        let message = format!("no central is running in {}", folder.path.display());
        return Err(AdminError::new(
            ErrorCode::Unreachable,
            message,
            "start it, or read in its log why it stopped",
        ));
    };
    let report = greet(&address_from_here(serving.address).to_string(), Pin::Key(folder.key)).await?;

    check_allow_list(folder)?;
    check_disk(folder)?;
    Ok(report)
}

async fn greet(address: &str, pin: Pin) -> Result<Report, AdminError> {
    let hint = "check that the central is running, and that no firewall blocks its port";
    let connected = Client::connect(address, pin).await;
    let (client, key) = connected.map_err(|error| {
        AdminError::new(ErrorCode::Unreachable, crdt::name::clean_for_display(&error.to_string()), hint)
    })?;

    let server = crdt::name::clean_for_display(client.server());
    let words = crate::words::fingerprint(&key);
    Ok(Report {
        text: format!("ok: {server} answers at {address}\nits key in words: {words}\n"),
        json: serde_json::json!({ "address": address, "server": server, "relay": client.relays(), "words": words }),
    })
}

fn check_allow_list(folder: &DataFolder) -> Result<(), AdminError> {
    let path = remembered_path(&folder.path);
    let list = path.and_then(|path| path.map(|path| AllowList::read_strictly(&path)).transpose());

    match list {
        Ok(Some(list)) if list.names().len() == 0 => Err(needs_attention(
            format!("the allow list {:?} has no names", list.path()),
            "add the names of the accounts that may use this central",
        )),
        Ok(_) => Ok(()),
        Err(error) => {
            Err(needs_attention(error.to_string(), "repair that file, or the central cannot start again"))
        }
    }
}

fn check_disk(folder: &DataFolder) -> Result<(), AdminError> {
    let database = folder.path.join(DATABASE);
    if !database.exists() {
        let problem = format!("{} is gone", database.display());
        return Err(needs_attention(problem, "stop the central, and restore a backup"));
    }

    match platform::disk::space(&folder.path) {
        Some(space) if space.free_bytes < FREE_BYTES_MIN => Err(needs_attention(
            format!(
                "the disk of {} has only {} MB free",
                folder.path.display(),
                space.free_bytes / 1_000_000
            ),
            "free some space; on a full disk the central refuses new accounts, albums and invitations",
        )),
        _ => Ok(()),
    }
}

fn needs_attention(problem: String, hint: &'static str) -> AdminError {
    AdminError::new(ErrorCode::Partial, format!("the central answers, but {problem}"), hint)
}
