//! `add-vault`: makes a vault for an album, or tells this machine where one is.
//!
//! Effects of `add-vault`: adds a place.

use std::sync::Arc;

use messages::ELSEWHERE;
use messages::Progress;
use remote::Credentials;
use remote::Place;
use vault_sync::HasVaults as _;
use vault_sync::{Site, Vault, VaultStatus, shared_vaults};

use crate::add_library::AddLibrary;
use crate::credentials::{has_login_of, place_for_members};
use crate::reaching;
use crate::reaching::{CertificateFlag, NamesPlace};
use commands_core::arguments::place::PlaceFlags;
use commands_core::common::password::{own_account, unseal_root_key, with_password};
use commands_core::common::safety::SafetyCaution;
use commands_core::prelude::*;

/// Keep encrypted copies of albums in a folder, S3 or WebDAV
///
/// If all your computers are lost, your 24 recovery words restore your albums from a vault. The storage sees only encrypted
/// data. PLACE is the address of a bucket or a WebDAV share, or a folder. The folder can be on a USB drive or a NAS, or be
/// synced by another program. To change the credentials, run the command again.
///
/// With --all-albums, each album gets its own folder in PLACE. This includes later albums, and those of your household. No
/// other member is told about these vaults.
///
/// Without --all-albums, the vault is for this album. The address and the credentials of a bucket or a share stay on this
/// computer, unless a curator adds --share. All members then receive them, also later ones, and get each other's photos
/// through the vault without being online at the same time. New credentials need --share again. To use a folder, an http
/// address or an address in a private network, each member must run this command too.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype add-vault /media/usb/photos --all-albums
  calotype add-vault s3://family/trip --endpoint https://s3.example.org --secret-file key
  /addVault https://cloud.example.org/dav/trip --secret-file login --name cloud --share")]
pub struct Arguments {
    /// A folder, s3://BUCKET/FOLDER, or the address of a WebDAV share
    pub place: String,
    /// Protect all albums, including later ones
    #[arg(long)]
    pub all_albums: bool,
    /// Give the address and the credentials to all members of this album, also to later ones
    #[arg(long, conflicts_with = "all_albums")]
    pub share: bool,
    /// Name of the vault (default: folder, s3 or webdav)
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    #[command(flatten)]
    pub flags: PlaceFlags,
    /// Store no originals in the vault
    #[arg(long)]
    pub previews_only: bool,
    /// Store originals again, after --previews-only
    #[arg(long, conflicts_with = "previews_only")]
    pub with_originals: bool,
    #[command(flatten)]
    pub certificate: CertificateFlag,
}

impl Typed for Arguments {
    arguments_are!([One(Target)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let place = self.flags.place(&self.place, true, context)?;
        let Self { name, previews_only, with_originals, share, .. } = self;
        let fingerprint = self.certificate.fingerprint;

        let request = if self.all_albums {
            let previews_only = (previews_only || with_originals).then_some(previews_only);
            AddLibrary { place, name, previews_only, password: None, fingerprint }.into()
        } else {
            let album = context.album();
            AddVault { place, name, previews_only, with_originals, share, password: None, fingerprint }
                .in_album(album)
                .into()
        };

        let password_from = context.own_password_source("\0/addVault PLACE").ok();
        Ok(DoorTask::AddVault { request, password_from })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddVault {
    pub place: Place,
    pub name: Option<String>,
    pub previews_only: bool,
    pub with_originals: bool,
    /// Whether the members may get the address and the credentials.
    pub share: bool,
    /// The account's password, for log files that were not written for this machine.
    pub password: Option<Secret>,
    /// That of the server's certificate, if a person has confirmed it.
    pub fingerprint: Option<String>,
}

impl AddVault {
    pub fn new(place: Place, name: Option<String>) -> Self {
        Self {
            place,
            name,
            previews_only: false,
            with_originals: false,
            share: false,
            password: None,
            fingerprint: None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddedVault {
    pub album: String,
    pub vault: Box<VaultStatus>,
    /// False if the place had the vault already.
    pub created: bool,
    /// Whether the album tells all members of it.
    pub shared: bool,
    /// Whether the members know it by other credentials, or by another address, than this computer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_credentials: bool,
    /// The place where this machine looked for it before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved_from: Option<String>,
    /// That nobody has shown to have the words which open the vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
}

/// Checks the name that the user has given a vault.
pub(super) fn vault_name(typed: Option<String>) -> Result<Option<String>> {
    let check = |name: String| {
        crdt::name::album_name(&name).map_err(|error| {
            Failure::new(
                Code::Usage,
                format!("{name:?} cannot be a vault's name: {error}"),
                "for example: --name attic",
            )
        })
    };
    typed.map(check).transpose()
}

/// Reads the log files that were written before this machine joined the account. The account's main key opens them.
pub(super) async fn open_closed_files(node: &Handle, vaults: &[Arc<Vault>], password: Secret) -> Result<()> {
    let account = &own_account(node).await?;
    let attempt = |spelling: Secret| async move {
        let root = unseal_root_key(account, &spelling).await?;
        let closed: Vec<&Arc<Vault>> = vaults.iter().filter(|vault| vault.closed_count() > 0).collect();

        let _lent = node.vaults().lend_root(root);
        for vault in closed {
            vault.look().await?;
        }
        vault_sync::search_for_own_albums(node, vault_sync::Effort::Thorough, crate::SEARCH_WAIT).await;
        Ok(())
    };
    with_password(password, attempt).await
}

pub(super) fn closed_note(count: u64) -> Option<String> {
    (count > 0).then(|| {
        format!(
            "warning: this computer cannot open {} of the vault's log yet. They open when a member's computer writes there \
             again, or by your password: type this again with --password-file FILE\n",
            human::count(count, "file", "files")
        )
    })
}

/// If `place` is one that has all albums, returns the folder of this album in it. That is meant only with `--share`.
fn folder_in_library(node: &Handle, album: AlbumId, place: Place, share: bool) -> Result<Place> {
    let libraries = node.vaults().libraries();
    let Some(library) = libraries.iter().find(|library| library.place.address == place.address) else {
        return Ok(place);
    };

    let own_place =
        node.vaults().of(album).into_iter().find(|vault| vault.is_in(library)).map(|vault| vault.place());
    let address = own_place.unwrap_or_else(|| library.place_of(album)).address;

    if !share && address != place.address {
        return Err(Failure::new(
            Code::Usage,
            format!("{} has all your albums already", place.address),
            "--all-albums changes its secret or name; --share tells the members of this album",
        ));
    }
    Ok(Place { address, ..place })
}

impl Command for AddVault {
    const NAME: &str = "add-vault";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("add-vault", |page| {
        Ok(AddVault {
            place: page.confirmed_place()?,
            fingerprint: None,
            name: page.get("name")?,
            previews_only: page.get("previews_only")?,
            with_originals: page.get("with_originals")?,
            share: page.power_over_vault("share")?,
            password: page.get("password")?,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = AddedVault;

    fn access(&self) -> Access {
        if self.password.is_some() { Self::ACCESS } else { Access::Paired }
    }

    fn set_password(&mut self, password: Secret) {
        self.password = Some(password);
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        reaching::run(self, call).await
    }
}

impl NamesPlace for AddVault {
    fn named_place(&mut self) -> Option<&mut Place> {
        Some(&mut self.place)
    }

    fn fingerprint(&mut self) -> &mut Option<String> {
        &mut self.fingerprint
    }

    async fn run_at_place(self, call: Call<'_>) -> Result<AddedVault> {
        let Call { node, progress: progress_sender, .. } = call;
        let Self { place, name, previews_only, with_originals, share, password, .. } = self;
        let album = call.album;
        let name = vault_name(name)?;
        let read = move |node: &mut Node| {
            let album = node.album(album.as_deref())?;
            rights::require_role(node, album, Role::Viewer).map(|()| (album.id(), shared_vaults(album)))
        };
        let (album, shared) = node.with(read).await??;

        vault_sync::refresh(node).await?;
        let mut place = folder_in_library(node, album, place, share)?;
        let libraries = node.vaults().libraries();
        if !place.credentials.has_login() {
            let stated = shared.values().filter_map(|it| Place::stated(&it.address, &it.credentials));
            let own = node.vaults().of(album).into_iter().map(|it| it.place());

            // Whoever shares means the credentials that they use themselves.
            let known: Vec<Place> =
                if share { own.chain(stated).collect() } else { stated.chain(own).collect() };
            let library = libraries.iter().find(|library| library.place.address.contains(&place.address));
            let addresses = [place.address.clone(), vault_sync::continued_place(&place, album).address];
            let found = match (known.into_iter().find(|it| addresses.contains(&it.address)), library) {
                (Some(known), _) => known.credentials,
                (None, Some(library)) => library.place.credentials.clone(),
                (None, None) => Credentials::find(&place.address.to_string(), None, |_| None)?,
            };
            place.credentials = place.credentials.or_known(&found);
        }

        let (place, continued_id) = Box::pin(crate::continued::find_place(node, album, place)).await?;
        let others = crate::statuses(node, album).await?;
        let known =
            others.iter().find(|(_, it)| it.place == Some(place.address.to_string())).map(|(id, _)| *id);
        let _ = progress_sender.try_send(Progress::new("trying the storage", 0, 0, "nothing"));
        let mut site = Box::pin(Site::find_or_make(place.clone(), album, known.or(continued_id))).await?;
        let moved_from = crate::second_place::keep_both_if_copy(node, &mut site).await;
        let (id, created, kind) = (site.id, site.is_new, place.address.kind());
        let before = others.iter().find(|(other, _)| *other == id).map(|(_, it)| it);
        let mut usual = std::iter::once(kind.to_owned()).chain((2..).map(|number| format!("{kind}{number}")));
        let usual = usual.find(|name| others.iter().all(|(_, it)| it.name != *name));
        let own_name = name.clone().or(before.map(|it| it.name.clone())).or(usual).unwrap_or_default();
        let previews_only = previews_only || (!with_originals && before.is_some_and(|it| it.previews_only));
        let vault = Box::pin(
            site.adopt(node, None, |it| (it.name, it.previews_only) = (own_name.clone(), previews_only)),
        )
        .await?;
        if let Some(password) = password {
            open_closed_files(node, &[vault], password).await?;
        }

        let own_place = place.clone();
        let tell_members = move |node: &mut Node| {
            let album = album_here(node, album)?;
            let old = shared_vaults(album).remove(&id);
            let told = place_for_members(&place, old.as_ref(), share);
            let stated = told.or(old.clone().map(|old| (old.address, old.credentials)));
            let Some((address, credentials)) = stated else { return Ok(None) };

            let mut new =
                crdt::vault::Vault { id, name: own_name, address, credentials, previews_only, at: 0 };
            if let Some(old) = old.clone() {
                (new.name, new.previews_only, new.at) = (
                    name.unwrap_or(old.name),
                    previews_only || (old.previews_only && !with_originals),
                    old.at,
                );
            }
            if node.my_role(album) < Role::Curator || old.as_ref() == Some(&new) {
                return Ok(None);
            }
            let (fact, removes) =
                (Fact::Vault(Box::new(crdt::vault::Vault { at: clock_ms(), ..new })), facts_of(album, id));
            let album = album.id();
            edit_by(node, Origin::Person, album, vec![fact], removes)
        };
        let durable = node.with(tell_members).await??;
        wait_until_stored(durable).await?;

        let read = move |node: &mut Node| {
            album_here(node, album).map(|album| (album.name().to_owned(), shared_vaults(album).remove(&id)))
        };
        let (album_name, fact) = node.with(read).await??;
        let shared = fact.is_some();
        let own_credentials = !own_place.is_folder() && fact.is_some_and(|it| !has_login_of(&it, &own_place));
        vault_sync::choose(node, (album, id), |it| it.outlives_fact &= !shared).await?;
        let vault = crate::statuses(node, album)
            .await?
            .into_iter()
            .find(|it| it.0 == id)
            .map(|it| it.1)
            .unwrap_or_default();
        let cautions = crate::words::cautions(node).await?;
        let vault = Box::new(vault);
        Ok(AddedVault { album: album_name, vault, created, shared, own_credentials, moved_from, cautions })
    }
}

/// The live facts about a vault.
pub(super) fn facts_of(album: &Album, id: crdt::id::VaultId) -> Vec<crdt::FactId> {
    album.vaults().into_iter().filter(|it| it.is_live && it.fact.id == id).map(|it| it.id).collect()
}

impl Show for AddedVault {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album vault created shared own_credentials moved_from"))
    }

    fn warning(&self) -> Option<String> {
        closed_note(self.vault.closed)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let Self { album, vault, .. } = self;
        let (place, is_folder) = (vault.place.as_deref().unwrap_or_default(), vault.kind == "folder");
        let verb = if self.created { "made" } else { "this computer uses" };
        let what =
            if vault.previews_only { " and previews, but no originals" } else { ", previews and originals" };
        let mut out = format!(
            "{verb} the vault {} of {} at {}\nit will hold the album's history{what}, encrypted: about {} now\n",
            clean(&vault.name),
            clean(album),
            clean(place),
            human::bytes(vault.bytes.saturating_add(vault.lacking_bytes))
        );
        if let Some(old_place) = &self.moved_from {
            out += &format!("this computer no longer looks for it at {}\n", clean(old_place));
        }
        let is_public = Place::stated(place, &[]).is_some_and(|it| it.address.is_public());
        let after_adding = format!("other members use it after {ELSEWHERE}\0/addVault on their computers");
        let others = match self.shared {
            true if self.own_credentials => {
                "other members keep the address and the credentials that they had; a curator's --share gives them these"
            }
            true if is_public => "other members use it automatically",
            true => after_adding.as_str(),
            false if vault.library.is_some() || !is_folder => {
                "other members are not told of it: that needs --share, and a curator"
            }
            false => "other members are not told of it: that needs a curator",
        };
        let is_told = self.shared && !self.own_credentials;
        let (who, paper) = match is_folder {
            true => ("whoever can write to the folder can delete it", "where it is"),
            false if is_told && vault.library.is_some() => (
                "all members get the credentials: they cannot read your other albums there, but can delete them",
                "its address and credentials",
            ),
            false if is_told => (
                "all members get the credentials and can delete it: use a key for this folder alone, and turn versioning on",
                "its address and credentials",
            ),
            false => ("whoever has the credentials can delete it", "its address and credentials"),
        };
        let mut notes = format!(
            "{others}\n{who}\nwrite down {paper}, beside your 24 words: calotype recover NAME --vault PLACE brings all back\n"
        );
        notes.extend(self.warning());
        notes += &crate::words::lines(&self.cautions);
        let next = if self.shared { "\0/vaults, \0/invite --link" } else { "\0/vaults" };
        Page { out, notes, next: Some(next.to_owned()) }
    }
}
