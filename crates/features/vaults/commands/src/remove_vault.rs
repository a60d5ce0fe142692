//! `remove-vault`: ends the use of a vault, and may delete its files.
//!
//! Effects of `remove-vault`: ends a file, ends a place.

use vault_sync::HasVaults as _;
use vault_sync::{Choices, choose};

use crate::NamedVault;
use crate::add_library::vaults_in;
use crate::add_vault::facts_of;
use crate::for_household;
use commands_core::prelude::*;

/// Stop using a vault
///
/// If you are a curator, all members stop using the vault. Otherwise, only this computer does. The vault's files are kept,
/// and /addVault starts using it again. If the vault has the only copy of an original, you must add --yes.
///
/// --delete asks you to confirm. It is refused if the vault has an original that this computer does not have, or a log file
/// that this computer cannot read.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype remove-vault attic --delete
  calotype remove-vault usb --all-albums
  /removeVault attic")]
pub struct RemoveVault {
    /// Name of the vault, as /vaults shows it
    pub name: String,
    /// Also delete the vault's files
    #[arg(long)]
    pub delete: bool,
    /// Stop using the vault for all albums, if it was added with --all-albums
    #[arg(long)]
    pub all_albums: bool,
    #[arg(skip)]
    pub only_copies: Option<OnlyCopies>,
    /// Whether the user has confirmed that the files are deleted.
    #[arg(skip)]
    pub is_confirmed: bool,
}

impl Typed for RemoveVault {
    asks_as_typed!();
}

/// What `remove-vault` does about originals that only the vault has. Without this it refuses.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OnlyCopies {
    /// It goes on, as `--yes` was given.
    GiveUp,
    /// It refuses, and changes nothing even if there are none.
    CheckOnly,
}

/// What has come of removing one album's vault.
struct Removal {
    is_for_all_members: bool,
    /// Whether the other members could not be told through the vault itself.
    is_untold: bool,
    /// The number of originals that it has, and this machine has not.
    absent_originals: u64,
}

impl Command for RemoveVault {
    const NAME: &str = "remove-vault";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("remove-vault", |page| {
        Ok(RemoveVault {
            name: page.get("name")?,
            delete: page.power_over_vault("delete")?,
            all_albums: page.power_over_vault("all_albums")?,
            only_copies: page.power_over_vault("anyway")?.then_some(OnlyCopies::GiveUp),
            is_confirmed: true,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = RemovedVault;

    fn agree(&mut self) {
        self.only_copies = Some(OnlyCopies::GiveUp);
        self.is_confirmed = true;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if call.node.with(|node| node.is_revoked()).await? {
            return Err(edit_failure(EditError::Author(crdt::AuthorError::Revoked)));
        }

        let Self { name, delete, all_albums, only_copies, is_confirmed } = self.clone();
        let library = if all_albums { Some(crate::library_named(call.node, &name)?) } else { None };
        let name = library.as_ref().map_or(name, |library| library.name.clone());
        let vaults = match &library {
            Some(library) => {
                let vaults = crate::continued::former_vaults_in(call.node, library)
                    .into_iter()
                    .chain(vaults_in(call.node, library));
                vaults.map(NamedVault::in_use).collect()
            }
            None => vec![NamedVault::find(call.node, call.album.clone(), &name).await?],
        };

        // No original may be freed on a vault's word from the checks below until it is off.
        let _paused = node::keep::pause_freeing(call.node).await?;

        // All are checked before the first is touched.
        call.node.vaults().loaded().await?;
        if delete {
            for vault in &vaults {
                require_deletable(call.node, vault, all_albums).await?;
            }
        }

        if only_copies != Some(OnlyCopies::GiveUp) {
            require_other_copies(call.node, &vaults).await?;
            if let Some(library) = &library {
                for_household::remove_for_people(call.node, library, OnlyCopies::CheckOnly, call.progress)
                    .await?;
            }
        }
        if only_copies == Some(OnlyCopies::CheckOnly) {
            return Ok(RemovedVault { done: "it can be removed".to_owned(), absent_originals: 0 });
        }
        if delete && !is_confirmed {
            return Err(self.question(call.album).because("this deletes the vault's files"));
        }

        // The other homes stop first, or they would write anew into the vault of a shared album while it is deleted.
        let people = match &library {
            Some(library) => {
                for_household::remove_for_people(call.node, library, OnlyCopies::GiveUp, call.progress)
                    .await?
            }
            None => Vec::new(),
        };

        // One of them may have sent a photo since the check.
        if delete && !people.is_empty() {
            for vault in &vaults {
                require_deletable(call.node, vault, all_albums).await?;
            }
        }

        let former = match &vaults[..] {
            [NamedVault { used: Ok(vault), .. }] if !all_albums => crate::continued::staying_text(vault),
            _ => String::new(),
        };

        let mut removals = Vec::new();
        for vault in vaults {
            removals.push(remove(call.node, vault, delete).await?);
        }
        if let Some(library) = library {
            library.forget(call.node).await?;
            if delete {
                library.delete_marker().await?;
                library.delete_account_files(call.node).await?;
            }
        }

        // A recovery must not miss an album that was taken out of a library.
        let wait = crate::waiting::ACCOUNT_FILE_WAIT;
        crate::account_files::update_account_files(call.node, vault_sync::Effort::IfDue, wait).await;

        let who = match &removals[..] {
            _ if all_albums => "no album uses",
            [Removal { is_for_all_members: true, .. }] => "the album no longer uses",
            _ => "this computer no longer uses",
        };
        let files = if delete {
            "its files are deleted"
        } else if removals.iter().any(|removal| removal.is_untold) {
            "its files stay, and members who meet only there are not told"
        } else {
            "its files stay"
        };
        let absent_originals = removals.iter().map(|removal| removal.absent_originals).sum();
        let absent = absent_text(absent_originals).map(|text| format!("; {text}")).unwrap_or_default();
        let of_people = if people.is_empty() {
            String::new()
        } else {
            format!("; it has ended for {} too, and the files of their own albums stay", people.join(", "))
        };
        let done = format!("{who} the vault {name}; {files}{absent}{of_people}{former}");
        Ok(RemovedVault { done, absent_originals })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedVault {
    /// What was done, as one sentence.
    pub done: String,
    /// How many originals the vault has that this computer lacks. It is left out if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub absent_originals: u64,
}

pub(crate) fn absent_text(originals: u64) -> Option<String> {
    let count = human::count(originals, "original", "originals");
    (originals > 0).then(|| format!("it has {count} that this computer does not have"))
}

impl Show for RemovedVault {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("done"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", clean(&self.done)).into()
    }
}

impl RemoveVault {
    fn question(self, album: Option<AlbumLabel>) -> Question {
        let scope = if self.all_albums { "all albums" } else { "this album" };
        let name = clean(&self.name);
        let text = format!("This deletes the files of the vault {name} for {scope}. That cannot be undone.");

        let confirmed = RemoveVault { is_confirmed: true, ..self }.in_album(album);
        Question::new(text, "Go on?", confirmed, Otherwise::Stop("nothing was changed".to_owned()))
    }
}

/// Fails if an original would have no place left without these vaults.
async fn require_other_copies(node: &Handle, vaults: &[NamedVault]) -> Result<()> {
    node.vaults().loaded().await?;

    let ids: BTreeSet<_> = vaults.iter().map(|vault| vault.id).collect();
    let mut originals = Vec::new();
    for vault in vaults {
        let files = match &vault.used {
            Ok(used) => Some(used.originals_in_it().await?),
            Err(_) => None,
        };
        originals.push((vault.album, files));
    }

    let find_names = move |node: &Snapshot| {
        let mut names = Vec::new();
        for (album, files) in originals {
            let Some(album) = node.engine.album(&album) else { continue };
            let custody = node::custody::Custody::of(node, album);

            // A vault that this computer does not use may have any original.
            let files = files.unwrap_or_else(|| originals_of(album));

            for file in files {
                let rest =
                    custody.verdict_of(&file, |place| place.vault_id().is_none_or(|id| !ids.contains(&id)));
                if !rest.exists() {
                    let name = album.images_of_blob(&file).pop().map(|view| view.name);
                    names.push(name.unwrap_or_else(|| "one in the trash".to_owned()));
                }
            }
        }
        names.sort();
        names
    };
    let names = node.read_snapshot(find_names).await?;
    if names.is_empty() {
        return Ok(());
    }

    let count = human::count(names.len() as u64, "original", "originals");

    // Files that are missing there count too, since a sync program may bring them back.
    let message = format!("the vault may have the only copy of {count}: {}", human::list_names(&names, 5));
    let hint = "add another vault first, which gets them from this one; --yes removes it anyway";
    Err(Failure::new(Code::Usage, message, hint).because(Reason::OnlyCopyInVault))
}

fn originals_of(album: &Album) -> Vec<crdt::id::BlobHash> {
    let outlines = album.entry_refs().map(|entry| entry.outline());
    let files: BTreeSet<_> =
        outlines.filter(|outline| outline.media.is_some()).map(|outline| outline.file).collect();

    files.into_iter().collect()
}

/// With `names_album` a failure says which album it is about.
async fn require_deletable(node: &Handle, vault: &NamedVault, names_album: bool) -> Result<()> {
    let NamedVault { album, id, .. } = *vault;
    let check_role = move |node: &mut Node| {
        let here = album_here(node, album)?;
        let is_shared = !facts_of(here, id).is_empty();
        if is_shared && node.followed(album) != album {
            crate::continued::require_right_to_delete(node, here, id)?;
        } else if is_shared {
            rights::require_role_even_if_deleted(node, here, Role::Curator)?;
        }
        Ok::<_, Failure>(())
    };
    let mut result = node.with(check_role).await?;
    if result.is_ok() {
        result = vault.used.clone()?.require_nothing_only_there().await;
    }

    match result {
        Err(failure) if names_album => {
            let name =
                node.with(move |node| album_here(node, album).map(|album| album.name().to_owned())).await??;
            Err(Failure { message: format!("{name}: {}", failure.message), ..failure })
        }
        other => other,
    }
}

async fn remove(node: &Handle, vault: NamedVault, delete: bool) -> Result<Removal> {
    let NamedVault { album, id, used } = vault;
    let used = used.ok();

    let originals = match &used {
        Some(vault) => vault.originals_in_it().await?,
        None => Vec::new(),
    };
    let remove_facts = move |node: &mut Node| {
        let here = album_here(node, album)?;
        let is_curator = rights::require_role_even_if_deleted(node, here, Role::Curator).is_ok();
        let facts = if is_curator { facts_of(here, id) } else { Vec::new() };

        // Another member may have sent a photo since the check.
        let absent = originals.iter().filter(|blob| !node.engine.is_here(blob)).count() as u64;
        if delete && absent > 0 {
            let message = "the vault is not deleted: more photos have come meanwhile";
            return Err(Failure::new(Code::Denied, message, "\0/sync fetches them"));
        }
        Ok((absent, edit_by(node, Origin::Person, album, Vec::new(), facts)?))
    };
    let (absent_originals, durable) = node.with(remove_facts).await??;
    let is_for_all_members = durable.is_some();
    wait_until_stored(durable).await?;

    // A library would give the album a vault again at once.
    if let Some(library) = used.as_ref().and_then(|vault| vault.library()) {
        choose(node, (album, library.vault_of(album)), |choices| choices.is_off = true).await?;
    }

    // After a removal for all the place is remembered, so that /undo brings the vault back.
    let is_in_library = used.as_ref().is_some_and(|vault| vault.library().is_some());
    let switch_off = |choices: &mut Choices| {
        choices.is_off = !is_for_all_members || is_in_library;
        choices.outlives_fact = false;
        choices.trusted = None;
    };
    choose(node, (album, id), switch_off).await?;

    let mut is_untold = false;
    match used {
        Some(vault) if delete => vault.erase().await?,
        Some(vault) if is_for_all_members => is_untold = vault.write_changes().await.is_err(),
        _ => {}
    }
    Ok(Removal { is_for_all_members, is_untold, absent_originals })
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}
