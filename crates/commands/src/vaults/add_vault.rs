//! `add-vault`: makes a vault for an album, or tells this machine where one is.

use messages::Progress;
use node::vaults::{Place, Site, VaultStatus, shared_vaults};
use remote::Credentials;

use super::PlaceFlags;
use crate::prelude::*;

/// Keep the album encrypted in a folder, a bucket or a share
///
/// Through a vault, members get each other's photos without being online together, and your 24 recovery words bring the album
/// back when all machines are lost. The storage sees only ciphertext. PLACE is a folder (on a stick, a NAS, or one that another
/// program syncs), s3://BUCKET/FOLDER, or the address of a WebDAV share.
///
/// If you are a curator, all members get the address and the credentials, and use a bucket or share by themselves. For a folder,
/// an http address or one in a private network, each types this command too. Type it again to change the credentials.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype add-vault /media/stick/trip
  calotype add-vault s3://family/trip --endpoint https://s3.example.org --secret-file key
  /addVault https://cloud.example.org/dav/trip --secret-file login --name cloud")]
pub struct Arguments {
    /// A folder, s3://BUCKET/FOLDER, or the address of a share
    pub place: String,
    /// What to call it (default: folder, s3 or webdav)
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    #[command(flatten)]
    pub flags: PlaceFlags,
    /// Put no originals into it
    #[arg(long)]
    pub previews_only: bool,
}

impl Arguments {
    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (album, place) = (context.album(), self.flags.place(&self.place, true, context)?);
        Ok(DoorTask::Ask(
            AddVault { album, place, name: self.name, previews_only: self.previews_only }.into(),
        ))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddVault {
    pub album: Option<String>,
    pub place: Place,
    pub name: Option<String>,
    pub previews_only: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddedVault {
    pub album: String,
    pub vault: Box<VaultStatus>,
    /// False if the place had the vault already.
    pub created: bool,
    /// Whether the album tells all members of it.
    pub shared: bool,
}

impl Command for AddVault {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, mut place, name, previews_only } = self;
        let name = name.map(|name| {
            crdt::name::album_name(&name).map_err(|error| {
                Failure::new(
                    Code::Usage,
                    format!("{name:?} cannot be a vault's name: {error}"),
                    "for example: --name attic",
                )
            })
        });
        let name = name.transpose()?;
        let read = move |node: &mut Node| {
            let album = node.album(album.as_deref())?;
            rights::require_role(node, album, Role::Viewer).map(|()| (album.id(), shared_vaults(album)))
        };
        let (album, shared) = node.with(read).await??;
        if place.credentials == Credentials::default() {
            let stated = shared.values().filter_map(|it| Place::stated(&it.address, &it.credentials));
            let mut known = stated.chain(node.vaults.of(album).into_iter().map(|it| it.place()));
            place.credentials = match known.find(|it| it.address == place.address) {
                Some(known) => known.credentials,
                None => Credentials::find(&place.address.to_string(), None, |_| None)?,
            };
        }
        let others = super::statuses(node, album).await?;
        let known =
            others.iter().find(|(_, it)| it.place == Some(place.address.to_string())).map(|(id, _)| *id);
        let _ = progress_sender.try_send(Progress::new("trying the storage", 0, 0, "nothing"));
        let site = Box::pin(Site::find_or_make(place.clone(), album, known)).await?;
        let (id, created, kind) = (site.id, site.is_new, place.address.kind());
        let before = others.iter().find(|(other, _)| *other == id).map(|(_, it)| it);
        let mut usual = std::iter::once(kind.to_owned()).chain((2..).map(|number| format!("{kind}{number}")));
        let usual = usual.find(|name| others.iter().all(|(_, it)| it.name != *name));
        let own_name = name.clone().or(before.map(|it| it.name.clone())).or(usual).unwrap_or_default();
        let previews_only = previews_only || before.is_some_and(|it| it.previews_only);
        Box::pin(
            site.adopt(node, None, |it| (it.name, it.previews_only) = (own_name.clone(), previews_only)),
        )
        .await?;

        let tell_members = move |node: &mut Node| {
            let album = album_here(node, album)?;
            let (old, (address, credentials)) = (shared_vaults(album).remove(&id), place.to_state());
            let mut new =
                crdt::vault::Vault { id, name: own_name, address, credentials, previews_only, at: 0 };
            if let Some(old) = old.clone() {
                (new.name, new.previews_only, new.at) =
                    (name.unwrap_or(old.name), previews_only || old.previews_only, old.at);
                // A copy on a stick, or this machine's own way to the storage, is of no use to the others.
                if new.address != old.address && !place.address.is_public() {
                    (new.address, new.credentials) = (old.address, old.credentials);
                }
            }
            let album_name = album.name().to_owned();
            if node.my_role(album) < Role::Curator || old.as_ref() == Some(&new) {
                return Ok((album_name, old.is_some(), None));
            }
            let (fact, removes) =
                (Fact::Vault(Box::new(crdt::vault::Vault { at: clock_ms(), ..new })), facts_of(album, id));
            let album = album.id();
            Ok::<_, Failure>((album_name, true, edit(node, album, vec![fact], removes)?))
        };
        let (album_name, shared, durable) = node.with(tell_members).await??;
        wait_until_stored(durable).await?;
        node::vaults::choose(node, (album, id), |it| it.outlives_fact &= !shared).await?;
        let vault = super::statuses(node, album)
            .await?
            .into_iter()
            .find(|it| it.0 == id)
            .map(|it| it.1)
            .unwrap_or_default();
        Ok(Reply::VaultAdded(AddedVault { album: album_name, vault: Box::new(vault), created, shared }))
    }
}

/// The live facts about a vault.
pub(super) fn facts_of(album: &Album, id: crdt::id::VaultId) -> Vec<crdt::FactId> {
    album.vaults().into_iter().filter(|it| it.is_live && it.fact.id == id).map(|it| it.id).collect()
}

impl Show for AddedVault {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let Self { album, vault, .. } = self;
        let (place, is_folder) = (vault.place.as_deref().unwrap_or_default(), vault.kind == "folder");
        let verb = if self.created { "made" } else { "this machine uses" };
        let what =
            if vault.previews_only { " and previews, but no originals" } else { ", previews and originals" };
        let out = format!(
            "{verb} the vault {} of {} at {}\nit will hold the album's history{what}, encrypted: about {} now\n",
            clean(&vault.name),
            clean(album),
            clean(place),
            human::bytes(vault.bytes.saturating_add(vault.lacking_bytes))
        );
        let is_public = Place::stated(place, &[]).is_some_and(|it| it.address.is_public());
        let others = match self.shared {
            true if is_public => "other members use it by themselves",
            true => "other members use it after /addVault on their machines",
            false => "other members are not told of it: that needs a curator",
        };
        let (who, paper) = match is_folder {
            true => ("whoever can write to the folder can delete it", "where it is"),
            false if self.shared => (
                "all members get the credentials and can delete it: use a key for this folder alone, and turn versioning on",
                "its address and credentials",
            ),
            false => ("whoever has the credentials can delete it", "its address and credentials"),
        };
        let notes = format!(
            "{others}\n{who}\nwrite down {paper}, beside your 24 words: calotype recover NAME --vault PLACE brings all back\n"
        );
        Page { out, notes, next: Some("/vaults, /invite --link".to_owned()) }
    }
}
