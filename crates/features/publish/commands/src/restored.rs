//! A link that came from a backup is compared with its web space before anything is written there. Since the backup it may have
//! ended or lost photos, and the restored home must not bring any of that back by itself.
//!
//! Until then, `published-ID.from-backup` has the link as it was restored.

use publish_format::{ROOT, Space as _};

use crate::link::{Link, LinkFiles};
use crate::space::WebSpace;
use crate::to_json;
use commands_core::entrances::GalleryFolder;
use commands_core::prelude::*;

pub(super) const KIND: &str = "from-backup";

/// What has happened to a link since the backup.
enum Since {
    Nothing,
    Updated,
    Ended,
}

/// Marks all links of a home that was just restored.
pub async fn mark_all(folder: &GalleryFolder) -> Result<()> {
    for files in LinkFiles::all(folder).await {
        if let Ok(Some(link)) = files.link().await {
            files.with(move |files| files.write(KIND, &to_json(&link))).await?;
        }
    }
    Ok(())
}

/// `None` for a link that is not marked.
async fn compare(node: &Handle, files: &LinkFiles, link: &Link) -> Result<Option<Since>> {
    let Some(restored) = files.with(|files| files.read::<Link>(KIND)).await? else {
        if files.folder.path(node::loading::restored::RESTORED_RECORD).exists() {
            return Err(Failure::new(
                Code::Busy,
                "the restored links are not set up yet",
                format!("check the disk, and {}", node::RESTART_ADVICE),
            ));
        }
        return Ok(None);
    };
    node.require_online()?;

    let Some(root) = WebSpace::open(link, files)?.get(ROOT).await? else {
        return Ok(Some(Since::Updated));
    };
    let plain = restored
        .keys
        .open_root(&root)
        .and_then(|json| serde_json::from_slice::<serde_json::Value>(&json).ok());

    // Whoever has changed the link in this home has said what it is to be.
    let is_settled = link.changes.made > restored.changes.made || files.ledger().await?.knows_root(&root);
    Ok(Some(match plain {
        Some(root) if root["ended"] == true => Since::Ended,
        _ if is_settled => Since::Nothing,
        _ => Since::Updated,
    }))
}

/// Whether a link goes on; if not, it has to be ended. `is_asked_for` says whether a person wants this update.
/// Errors: `denied` if it has to wait for a person.
pub(super) async fn goes_on(
    node: &Handle,
    files: &LinkFiles,
    link: &Link,
    is_asked_for: bool,
) -> Result<bool> {
    match compare(node, files, link).await? {
        None => Ok(true),
        Some(Since::Ended) => Ok(false),
        Some(Since::Updated) if !is_asked_for => {
            let hint = format!("check with \0/published --view {} what this home would show", link.id);
            Err(Failure::new(
                Code::Denied,
                "it has changed since the backup was made, and is left as it is",
                hint,
            ))
        }
        Some(Since::Nothing | Since::Updated) => {
            let removed = files.with(|files| platform::scratch::remove_file(files.path(KIND))).await;
            removed.map(|()| true).map_err(|error| files.folder.failure(&error))
        }
    }
}

/// Whether answers may be taken in, which also invites visitors to send more.
pub(super) async fn takes_answers(node: &Handle, files: &LinkFiles, link: &Link) -> Result<bool> {
    Ok(!matches!(compare(node, files, link).await?, Some(Since::Ended)))
}
