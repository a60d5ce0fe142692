//! `add-vault --all-albums`: makes one place the *library* of this home, which gives each album a vault, also later ones.
//!
//! Effects of `AddLibrary`: part of `add-vault`.

use crdt::id::VaultId;
use messages::Progress;
use node::household::CoveredPerson;
use remote::Credentials;
use remote::Place;
use vault_format::LibraryMarker;
use vault_sync::HasVaults as _;
use vault_sync::{Choices, Library, Search, Site, choose, shared_vaults};

use crate::add_vault::{closed_note, open_closed_files, vault_name};
use crate::credentials::has_login_of;
use crate::for_household;
use crate::reaching;
use crate::reaching::NamesPlace;
use crate::second_place::SecondPlace;
use commands_core::common::covering;
use commands_core::common::safety::SafetyCaution;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddLibrary {
    pub place: Place,
    pub name: Option<String>,
    /// `None` leaves it as it is; a new place takes originals.
    pub previews_only: Option<bool>,
    /// The account's password, for log files that were not written for this machine.
    pub password: Option<Secret>,
    /// That of the server's certificate, if a person has confirmed it.
    pub fingerprint: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddedLibrary {
    /// The name of each album's vault there.
    pub name: String,
    /// `folder`, `s3` or `webdav`.
    pub kind: String,
    pub place: String,
    /// False if the place was set up for all albums already.
    pub created: bool,
    pub previews_only: bool,
    /// How many albums it protects now, and about how much room they take.
    pub albums: u64,
    pub bytes: u64,
    /// Whether the secret was replaced.
    pub new_secret: bool,
    /// Always empty: members get a secret only by `--share`.
    pub told_albums: Vec<String>,
    /// The albums whose members still have the old secret.
    pub albums_with_old_secret: Vec<String>,
    /// The place where this machine looked for it before.
    pub moved_from: Option<String>,
    /// How many log files were not written for this machine.
    pub closed: u64,
    /// The other people of the household. `albums` and `bytes` do not count theirs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<CoveredPerson>,
    /// That nobody has shown to have the words which open the vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
}

impl Command for AddLibrary {
    const NAME: &str = "add-library";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("add-library", |page| {
        Ok(AddLibrary {
            place: page.confirmed_place()?,
            fingerprint: None,
            name: page.get("name")?,
            previews_only: page.get("previews_only")?,
            password: page.get("password")?,
        }
        .into())
    })];

    type Scope = OfHome;
    type Reply = AddedLibrary;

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

impl NamesPlace for AddLibrary {
    fn named_place(&mut self) -> Option<&mut Place> {
        Some(&mut self.place)
    }

    fn fingerprint(&mut self) -> &mut Option<String> {
        &mut self.fingerprint
    }

    async fn run_at_place(self, call: Call<'_>) -> Result<AddedLibrary> {
        let Call { node, progress: progress_sender, .. } = call;
        let Self { mut place, name, previews_only, password, .. } = self;
        let name = vault_name(name)?;
        rights::refuse_if_revoked(node).await?;
        let me = node.with(|node| node.user()).await?.ok_or_else(|| edit_failure(EditError::NoUser))?;

        let libraries = node.vaults().libraries();
        let mut before = libraries.iter().find(|library| library.place.address == place.address).cloned();
        if !place.credentials.has_login() {
            let found = match &before {
                Some(before) => before.place.credentials.clone(),
                None => Credentials::find(&place.address.to_string(), None, |_| None)?,
            };
            place.credentials = place.credentials.or_known(&found);
        }

        let _ = progress_sender.try_send(Progress::new("trying the storage", 0, 0, "nothing"));
        let found = Box::pin(Library::find_or_try(&place, before.is_some())).await?;
        let new_marker = || LibraryMarker::new(VaultId(rand::random()));
        let mut marker = match (&found, &before) {
            (Some(found), _) => found.clone(),
            (None, Some(before)) => LibraryMarker::new(before.id),
            (None, None) => new_marker(),
        };

        let mut moved_from = None;
        if let Some(other) = libraries.iter().find(|other| before.is_none() && other.id == marker.id) {
            match SecondPlace::of(&other.place, other.is_there().await, &place) {
                SecondPlace::Copy => marker = new_marker(),
                SecondPlace::Moved => {
                    moved_from = Some(other.place.address.to_string());
                    before = Some(other.clone());
                }
            }
        }

        let old_credentials = before.as_ref().map(|before| before.place.credentials.clone());
        let old_credentials = old_credentials.filter(|old| *old != place.credentials);

        // An old secret is forgotten only once the new one has shown that it may write.
        marker.add_user(&me);
        if found.as_ref() != Some(&marker) || old_credentials.is_some() {
            Library::write_marker(&place, &marker).await?;
        }

        // Two sticks that take turns at one path stay one library, and each is brought up to date in its turn.
        let id = before.as_ref().map_or(marker.id, |before| before.id);

        // A new secret must not bring back a vault that the user has removed for one album.
        let has_new_setting = old_credentials.is_some() || previews_only.is_some() || password.is_some();
        let only_changes_settings = before.is_some() && moved_from.is_none() && has_new_setting;

        let library = Library {
            id,
            name: name
                .or(before.as_ref().map(|before| before.name.clone()))
                .unwrap_or_else(|| free_name(node, &place)),
            previews_only: previews_only
                .unwrap_or(before.as_ref().is_some_and(|before| before.previews_only)),
            place,
        };
        if !only_changes_settings {
            Box::pin(adopt_existing_vaults(node, &library)).await?;
        }
        library.clone().keep(node).await?;
        if !only_changes_settings {
            include_all_albums(node, &library).await?;
        }
        update_choices(node, &library, previews_only, old_credentials.as_ref()).await?;

        // The vaults of an emptied place have failed, and nobody would wait for them. A look makes them again.
        if found.is_none() && before.is_some() {
            for vault in vaults_in(node, &library) {
                // Whatever still fails is reported when they are filled.
                let _ = vault.look().await;
            }
        }

        let albums_with_old_secret = match old_credentials.clone() {
            Some(old_credentials) => albums_sharing(node, &library, old_credentials).await?,
            None => Vec::new(),
        };

        // The user's other computers may have put further albums there.
        vault_sync::search_for_own_albums(node, vault_sync::Effort::Now, crate::SEARCH_WAIT).await;

        let vaults = vaults_in(node, &library);
        if let Some(password) = password {
            open_closed_files(node, &vaults, password).await?;
        }

        let mut bytes = 0_u64;
        for vault in &vaults {
            bytes = bytes.saturating_add(vault.bytes_when_complete().await?);
        }

        // If anything is closed, the door asks for the password and sends the request again.
        let closed_files: u64 = vaults.iter().map(|vault| vault.closed_count()).sum();
        let closed_albums = node.vaults().closed_album_count(&library);

        let household = for_household::add_for_people(node, &library, progress_sender).await?;

        let new_secret = old_credentials.is_some_and(|old| !old.is_same_login(&library.place.credentials));
        Ok(AddedLibrary {
            name: library.name,
            kind: library.place.address.kind().to_owned(),
            place: library.place.address.to_string(),
            created: found.is_none(),
            previews_only: library.previews_only,
            albums: vaults.len() as u64,
            bytes,
            new_secret,
            told_albums: Vec::new(),
            albums_with_old_secret,
            moved_from,
            closed: closed_files + closed_albums,
            household,
            cautions: crate::words::cautions(node).await?,
        })
    }
}

/// The vaults that this machine uses in a library.
pub(super) fn vaults_in(node: &Handle, library: &Library) -> Vec<std::sync::Arc<vault_sync::Vault>> {
    let mut vaults = node.vaults().all();
    vaults.retain(|vault| vault.is_in(library) && !vault.is_shelved());
    vaults
}

/// The first of `folder`, `folder2` and so on that no vault elsewhere has as its name.
pub fn free_name(node: &Handle, place: &Place) -> String {
    let others =
        node.vaults().all().into_iter().filter(|vault| !place.address.contains(&vault.place().address));
    let mut taken: BTreeSet<String> = others.map(|vault| vault.name()).collect();
    taken.extend(node.vaults().libraries().into_iter().map(|library| library.name));

    let kind = place.address.kind();
    let mut names = std::iter::once(kind.to_owned()).chain((2..).map(|number| format!("{kind}{number}")));
    names.find(|name| !taken.contains(name)).unwrap_or_default()
}

async fn album_ids(node: &Handle) -> Result<Vec<AlbumId>> {
    node.with(|node| node::albums::Inventory::of(node).album_ids()).await
}

/// Takes up the vaults that the albums have in this place already, so that no photo is sent twice.
async fn adopt_existing_vaults(node: &Handle, library: &Library) -> Result<()> {
    let is_inside = |place: &Place| library.place.address.contains(&place.address);
    let mut albums = album_ids(node).await?;
    albums.retain(|album| !node.vaults().of(*album).iter().any(|vault| is_inside(&vault.place())));
    if albums.is_empty() {
        return Ok(());
    }

    for (place, marker) in Search::of(&library.place).await?.vaults {
        let Some(marker) = marker else { continue };
        let Some(mut site) = albums.iter().find_map(|album| Site::marked(place.clone(), marker, *album))
        else {
            continue;
        };
        albums.retain(|album| *album != site.album);

        crate::second_place::keep_both_if_copy(node, &mut site).await;
        let name_it = |choices: &mut Choices| {
            choices.name.clone_from(&library.name);
            choices.previews_only = library.previews_only;
        };
        Box::pin(site.adopt(node, None, name_it)).await?;
    }
    Ok(())
}

/// Takes the albums in again for which the library's vault was removed.
async fn include_all_albums(node: &Handle, library: &Library) -> Result<()> {
    let vaults = vaults_in(node, library);
    for album in album_ids(node).await? {
        if vaults.iter().all(|vault| vault.album() != album) {
            choose(node, (album, library.vault_of(album)), |choices| choices.is_off = false).await?;
        }
    }
    Ok(())
}

/// Brings what this home remembers of single vaults in line with their library.
async fn update_choices(
    node: &Handle,
    library: &Library,
    previews_only: Option<bool>,
    old_credentials: Option<&Credentials>,
) -> Result<()> {
    if previews_only.is_none() && old_credentials.is_none() {
        return Ok(());
    }

    for vault in vaults_in(node, library) {
        let update = |choices: &mut Choices| {
            choices.previews_only = previews_only.unwrap_or(choices.previews_only);
            if let Some(place) = choices
                .place
                .as_mut()
                .filter(|place| old_credentials.is_some_and(|old| old.is_same_login(&place.credentials)))
            {
                place.credentials = library.place.credentials.clone();
            }
        };
        choose(node, (vault.album(), vault.id), update).await?;
    }
    Ok(())
}

/// The names of the albums whose members have this login to their vault in the library.
async fn albums_sharing(node: &Handle, library: &Library, login: Credentials) -> Result<Vec<String>> {
    let vaults = vaults_in(node, library);
    let find_names = move |node: &mut Node| {
        let mut names = Vec::new();
        for vault in vaults {
            let Some(album) = node.engine.album(&vault.album()) else { continue };
            let place = Place { credentials: login.clone(), ..vault.place() };

            if shared_vaults(album).get(&vault.id).is_some_and(|fact| has_login_of(fact, &place)) {
                names.push(album.name().to_owned());
            }
        }
        names.sort();
        names
    };
    node.with(find_names).await
}

impl Show for AddedLibrary {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "name kind place created previews_only albums bytes new_secret albums_with_old_secret moved_from \
         closed household",
        ))
    }

    fn warning(&self) -> Option<String> {
        closed_note(self.closed)
    }

    fn shortfall(&self) -> Option<Failure> {
        covering::shortfall(&self.household, "the vault does not cover")
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let what = if self.previews_only {
            "history and previews, but no originals"
        } else {
            "history, previews and originals"
        };
        let mut out = format!(
            "all albums go into the vault {} at {}, later ones too\nit will hold their {what}, encrypted: {}, about {} now\n",
            clean(&self.name),
            clean(&self.place),
            human::count(self.albums, "album", "albums"),
            human::bytes(self.bytes)
        );
        if let Some(old_place) = &self.moved_from {
            out += &format!("this computer no longer looks for it at {}\n", clean(old_place));
        }

        let mut notes = String::new();
        if let Some(line) = covering::covered_line(&self.household) {
            out += &line;
            notes += "their own albums take space on top of that\n\
                      your 24 words bring each of them back too, until they have confirmed their own\n";
        }
        if self.new_secret {
            out += "all of them use the new secret\n";
            if !self.albums_with_old_secret.is_empty() {
                notes += &format!(
                    "the members of {} still have the old one; \0/addVault PLACE --share gives the new one to those of one album\n",
                    human::list_names(&self.albums_with_old_secret, 5)
                );
            }
            notes += "type this command on your other computers too\n";
        } else {
            let paper = if self.kind == "folder" { "where it is" } else { "its address and secret" };
            notes += &format!(
                "other members are not told of it; \0/addVault PLACE --share tells those of one album\n\
                 write down {paper}, beside your 24 words: calotype recover NAME --vault PLACE brings all albums back\n"
            );
        }
        notes.extend(self.warning());
        notes += &crate::words::lines(&self.cautions);

        Page { out, notes, next: Some("\0/status, \0/vaults --all-albums".to_owned()) }
    }
}
