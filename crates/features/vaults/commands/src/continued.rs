//! What the commands do about the vaults of a continued album. The node's part is in `node/src/vaults/succession`.

use std::sync::Arc;

use crdt::id::VaultId;
use node::custody::Custody;
use node::space::{IfUnreadable, Marks, Space};
use remote::Place;
use tokio::time::{Instant, timeout_at};
use vault_format::continuing;
use vault_sync::HasVaults as _;
use vault_sync::{Choices, Library, Site, Vault, shared_vaults};

use commands_core::arguments::offered_line::offered_line;
use commands_core::prelude::*;

/// The database's space of the successors whose members this computer has told of the vaults.
pub(crate) const TOLD: Marks<AlbumId> = Space::marks("vaults-continued", IfUnreadable::Absent);
/// How long a command waits for the vaults of offered successors. They go on being read after that.
const OFFERED_WAIT: Duration = Duration::from_secs(20);

/// The vault that an album had before it was continued.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FormerVault {
    pub name: String,
    /// That of the old album.
    pub album_id: Hex<AlbumId>,
    pub place: String,
    pub bytes: u64,
    /// How many files it still has that were purged since.
    pub purged_files: u64,
}

impl FormerVault {
    pub(crate) fn delete_command(name: &str, album_id: Hex<AlbumId>) -> String {
        offered_line(
            "\0/removeVault",
            &[name],
            &[format!("--delete --album {}", human::short_id(&album_id.hex()))],
        )
    }

    pub fn line(&self) -> String {
        let purged = match self.purged_files {
            0 => String::new(),
            count => format!(
                ", with {} purged since (previews are counted too)",
                human::count(count, "file", "files")
            ),
        };
        format!(
            "{} also has {} from before the album was continued{purged}; once nobody uses the old album: {}\n",
            shorten(&self.name, CHOSEN_NAME_COLUMNS),
            human::bytes(self.bytes),
            Self::delete_command(&self.name, self.album_id)
        )
    }
}

/// On the computer that has made a successor, tells its members where the shared vaults go on. That happens only once, so that no
/// curator of the old album can add a vault to the successor later.
pub async fn tell_members(node: &Handle, archive: AlbumId, followed: AlbumId) -> Result<()> {
    let write = move |node: &mut Node| {
        let (old, new) = (album_here(node, archive)?, album_here(node, followed)?);
        let maker =
            new.genesis_op().and_then(|op| op.header.intro.as_ref().map(|intro| intro.certificate().device));
        let is_told = TOLD.has(node.db(), &followed);
        if is_told || new.continues() != Some(archive) || maker != node.device() {
            return Ok(None);
        }

        let facts = facts_for(old, new);
        edit_by(node, Origin::Background, followed, facts, Vec::new()).map(Some)
    };

    if let Some(durable) = node.with(write).await?? {
        wait_until_stored(durable).await?;
        node.commit(TOLD.mark(&followed)).await?;
    }
    vault_sync::refresh(node).await
}

fn facts_for(old: &Album, new: &Album) -> Vec<Fact> {
    let known: BTreeSet<VaultId> = new.vaults().iter().map(|stated| stated.fact.id).collect();
    let mut facts = Vec::new();

    for mut fact in shared_vaults(old).into_values() {
        fact.id = continuing::id_in(new.id(), old.id(), fact.id);
        if let Some(place) = Place::stated(&fact.address, &[]) {
            fact.address = vault_sync::continued_place(&place, new.id()).address.to_string();
        }

        if !known.contains(&fact.id) {
            facts.push(Fact::Vault(Box::new(fact)));
        }
    }
    facts
}

/// Reads the vaults of offered successors that were not `asked` yet, for members who meet nowhere else.
pub async fn read_offered(node: &Handle, asked: &mut BTreeSet<VaultId>, deadline: Instant) -> Result<()> {
    vault_sync::refresh(node).await?;
    let deadline = deadline.min(Instant::now() + OFFERED_WAIT);

    for vault in node.vaults().all() {
        if vault.is_offered() && asked.insert(vault.id) {
            // It is not there until a follower has made it.
            let _ = timeout_at(deadline, vault.look()).await;
        }
    }
    Ok(())
}

/// A shared former vault belongs to the old album for as long as a member of that may rely on it.
pub(super) fn require_right_to_delete(node: &Snapshot, archive: &Album, id: VaultId) -> Result<()> {
    if node.my_role(archive) >= Role::Curator {
        return Ok(());
    }

    let vaults = node.handle.vaults().of(archive.id());
    if !vaults.iter().any(|vault| vault.id == id && vault.have_all_users_left()) {
        let message = "not all members who have used this vault have followed";
        return Err(Failure::new(
            Code::Denied,
            message,
            "until then only a curator of the old album can delete it",
        ));
    }
    rights::require_role_even_if_deleted(node, album_here(node, node.followed(archive.id()))?, Role::Curator)
}

/// People go on typing the place that they have written down. Returns where the album's vault is meant to be, and its id if it
/// continues one. The former vault is taken up too, so that its packs can be copied.
pub(super) async fn find_place(
    node: &Handle,
    album: AlbumId,
    typed: Place,
) -> Result<(Place, Option<VaultId>)> {
    let read = move |node: &mut Node| {
        (node.archives_of(album), node.engine.album(&album).and_then(Album::continues))
    };
    let (archives, predecessor) = node.with(read).await?;
    if archives.is_empty() && predecessor.is_none() {
        return Ok((typed, None));
    }

    let marker = vault_sync::marker_at(&typed).await;
    if marker.is_some_and(|marker| marker.is_of(album)) {
        return Ok((typed, None));
    }

    let mut id = None;
    for archive in archives {
        let is_first = marker.is_some_and(|marker| marker.is_of(archive));
        let place = if is_first { typed.clone() } else { vault_sync::continued_place(&typed, archive) };
        let Some(mut site) = vault_sync::marker_at(&place)
            .await
            .and_then(|marker| Site::marked(place.clone(), marker, archive))
        else {
            continue;
        };

        crate::second_place::keep_both_if_copy(node, &mut site).await;
        id = Some(continuing::id_in(album, archive, site.id));
        let name_it = |choices: &mut Choices| {
            if choices.name.is_empty() {
                place.address.kind().clone_into(&mut choices.name);
            }
        };
        Box::pin(site.adopt(node, None, name_it)).await?;
    }

    // A newcomer does not have the old album.
    if let Some((marker, old)) = marker.zip(predecessor).filter(|(marker, old)| marker.is_of(*old)) {
        id.get_or_insert(continuing::id_in(album, old, marker.id));
    }

    let continued = vault_sync::continued_place(&typed, album);
    let is_meant = id.is_some() || Site::is_at(&continued, album).await;
    Ok((if is_meant { continued } else { typed }, id))
}

pub(super) fn former_vaults_in(node: &Handle, library: &Library) -> Vec<Arc<Vault>> {
    let mut vaults = node.vaults().all();
    vaults.retain(|vault| vault.followed_album().is_some() && vault.is_in(library));
    vaults
}

/// What `remove-vault` says of the former vaults, which it leaves alone.
pub(super) fn staying_text(vault: &Vault) -> String {
    let text_of = |former: &Arc<Vault>| {
        let command = FormerVault::delete_command(&former.name(), former.album().into());
        format!("; the files from before the album was continued stay, until {command}")
    };
    vault.former_vaults().iter().map(text_of).collect()
}

/// The former vaults that still have files which an album has purged.
pub async fn with_purged_files(node: &Handle, album: AlbumId) -> Result<Vec<FormerVault>> {
    let mut vaults = Box::pin(list_former(node, vec![album])).await?;
    vaults.retain(|vault| vault.purged_files > 0);
    Ok(vaults)
}

/// The former vaults that would keep some of these files if the album purged them now.
pub async fn keeping(node: &Handle, album: AlbumId, files: Vec<BlobHash>) -> Result<Vec<FormerVault>> {
    let mut vaults = node.vaults().all();
    vaults.retain(|vault| vault.followed_album() == Some(album));
    if vaults.is_empty() {
        return Ok(Vec::new());
    }
    node.vaults().loaded().await?;

    let read = move |node: &Snapshot| {
        let describe = |vault: &Arc<Vault>| {
            let archive = node.engine.album(&vault.album())?;
            let custody = Custody::of(node, archive);
            let is_there = |file: &BlobHash| custody.vaults_with(file).any(|place| place.id == vault.id);
            if vault.have_all_users_left() || !files.iter().any(is_there) {
                return None;
            }

            let statuses = node.handle.vaults().statuses(&node.engine, archive);
            let (_, status) = statuses.into_iter().find(|(id, _)| *id == vault.id)?;
            Some(FormerVault {
                name: status.name,
                album_id: archive.id().into(),
                place: status.place.unwrap_or_default(),
                bytes: status.bytes,
                purged_files: vault.count_purged_in(node.engine.album(&album)?),
            })
        };
        vaults.iter().filter_map(describe).collect::<Vec<_>>()
    };
    node.read_snapshot(read).await
}

/// The vaults of these albums' archives that have purged files, or have photos and are within reach.
pub(super) async fn list_former(node: &Handle, albums: Vec<AlbumId>) -> Result<Vec<FormerVault>> {
    let mut list = Vec::new();

    for vault in node.vaults().all() {
        let Some(followed) = vault.followed_album().filter(|album| albums.contains(album)) else {
            continue;
        };
        let statuses = crate::statuses(node, vault.album()).await?;
        let Some((_, status)) = statuses.into_iter().find(|(id, _)| *id == vault.id) else {
            continue;
        };

        let album_id = vault.album().into();
        let purged_files = node.read_snapshot(move |node| {
            node.engine.album(&followed).map(|album| vault.count_purged_in(album))
        });
        let purged_files = purged_files.await?.unwrap_or(0);
        if purged_files == 0 && (status.files == 0 || status.error.is_some()) {
            continue;
        }

        list.push(FormerVault {
            name: status.name,
            album_id,
            place: status.place.unwrap_or_default(),
            bytes: status.bytes,
            purged_files,
        });
    }
    Ok(list)
}
