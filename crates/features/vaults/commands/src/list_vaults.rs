//! `vaults`: shows how an album's vaults stand, checks them, and tidies them.
//!
//! Effects of `vaults`: moves a file, ends a file.

use std::sync::Arc;

use node::custody::{Custody, Losses};
use terminal::time::date_and_time;
use vault_sync::HasVaults as _;
use vault_sync::{Vault, VaultState, VaultStatus, patiently};

use crate::continued::FormerVault;
use crate::credentials::SharedCredentials;
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::covering;
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;

/// Most lost photos that an error names.
const LOST_NAMED: usize = 5;

/// List the album's vaults, what each lacks, and who has read it
///
/// --check downloads everything in each vault, and repairs what is missing or damaged. It fails as long as a photo is lost.
/// After any damage it also checks the other albums in that place.
///
/// --tidy deletes the files that a purge or a merge has replaced. If another program syncs the vault's folder, let it
/// finish first. --tidy also deletes the leftovers of interrupted uploads, if an earlier --tidy saw them at least 30 days
/// ago. It is refused while one of the vault's log files cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype vaults --all-albums --check
  /vaults")]
pub struct Vaults {
    /// List the vaults of all albums
    #[arg(long)]
    pub all_albums: bool,
    /// Download and check everything, and repair any damage
    #[arg(long)]
    pub check: bool,
    /// Delete files that are no longer needed
    #[arg(long)]
    pub tidy: bool,
    /// Whether to answer from memory, without asking the storage.
    #[arg(skip)]
    pub cached: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VaultList {
    /// Empty for all albums; then each vault names its own.
    pub album: String,
    pub vaults: Vec<VaultStatus>,
    /// The vaults from before an album was continued.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_vaults: Vec<FormerVault>,
    /// The vaults whose credentials the members have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared_credentials: Vec<SharedCredentials>,
    /// The albums that `--all-albums` does not list, because they have no vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub albums_without_vault: Vec<String>,
    /// The user's albums that this computer lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_albums: Vec<AbsentAlbum>,
    /// The other people of the household, whose vaults their own homes list and check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub people_left_out: Vec<String>,
}

/// The numbers of the files that `--check` has found damaged, and that `--tidy` has deleted.
type Counts = (Option<u64>, Option<u64>);

impl Typed for Vaults {
    asks_as_typed!();
}

impl Command for Vaults {
    const NAME: &str = "vaults";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("vaults", |page| {
        Ok(Vaults {
            all_albums: page.get("all_albums")?,
            check: page.get("check")?,
            tidy: page.get("tidy")?,
            cached: page.get("cached")?,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = VaultList;

    fn access(&self) -> Access {
        if self.only_looks() { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn only_looks(&self) -> bool {
        !self.check && !self.tidy
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !self.cached && (self.all_albums || self.check) {
            let effort = if self.check { vault_sync::Effort::Thorough } else { vault_sync::Effort::Now };
            vault_sync::search_for_own_albums(call.node, effort, crate::SEARCH_WAIT).await;
        }

        let albums = self.albums(call.album.clone(), call.node).await?;
        vault_sync::refresh(call.node).await?;

        let vaults: Vec<_> = albums.iter().flat_map(|(_, id)| call.node.vaults().of(*id)).collect();
        for vault in &vaults {
            if !self.all_albums {
                vault.note_use();
            }
            if !self.cached {
                vault.forget_refusal();
            }
        }

        let mut results = BTreeMap::new();
        let mut suspects: BTreeMap<_, Arc<Vault>> = BTreeMap::new();
        for vault in vaults {
            let result = self.attend_to(&vault, call.progress).await;
            if !self.all_albums && has_found_damage(&result) {
                suspects
                    .extend(vault.neighbours().into_iter().map(|other| ((other.album(), other.id), other)));
            }
            results.insert((vault.album(), vault.id), result);
        }

        // What has hit one album may have hit all in that place.
        let check_all = Vaults { all_albums: true, check: true, ..Vaults::default() };
        for (key, vault) in &suspects {
            results.insert(*key, check_all.attend_to(vault, call.progress).await);
        }

        let ids = albums.iter().map(|(_, id)| *id).collect();
        let former_vaults = crate::continued::list_former(call.node, ids).await?;

        let mut list = VaultList { former_vaults, ..VaultList::default() };
        let mut loss = None;
        for (name, album) in albums {
            let find_shared = move |node: &mut Node| {
                album_here(node, album).map(|album| SharedCredentials::in_album(node, album))
            };
            list.shared_credentials.extend(call.node.with(find_shared).await??);

            let statuses = crate::statuses(call.node, album).await?;
            if self.all_albums && statuses.is_empty() {
                list.albums_without_vault.push(name.clone());
            }
            if self.check && loss.is_none() && !statuses.is_empty() {
                loss = call.node.read_snapshot(move |node| loss_in(node, album)).await?;
            }

            for (id, status) in statuses {
                let counts = results.get(&(album, id)).cloned().and_then(Result::ok);
                let (damaged, tidied) = counts.unwrap_or_default();
                let album = self.all_albums.then(|| name.clone());
                list.vaults.push(VaultStatus { album, damaged, tidied, ..status });
            }
            if !self.all_albums {
                list.album = name;
            }
        }

        if !suspects.is_empty() {
            for (name, album) in check_all.albums(None, call.node).await? {
                let statuses = crate::statuses(call.node, album).await?.into_iter();
                for (id, status) in statuses.filter(|(id, _)| suspects.contains_key(&(album, *id))) {
                    let damaged = results[&(album, id)].as_ref().ok().and_then(|counts| counts.0);
                    list.vaults.push(VaultStatus { album: Some(name.clone()), damaged, ..status });
                }
            }
        }

        if self.all_albums || self.check {
            list.missing_albums = AbsentAlbum::read(call.node).await?;
        }
        if self.all_albums {
            let people = covering::people_of(call.node).await?;
            list.people_left_out = people.into_iter().map(|person| person.name).collect();
        }

        let unrepaired = list.vaults.iter().filter(|_| self.check).find_map(unrepaired);
        match results.into_values().find_map(Result::err).or(unrepaired).or(loss) {
            Some(failure) => Err(failure.with_reply(list)),
            None => Ok(list),
        }
    }
}

impl Vaults {
    /// The albums that are meant, by name.
    async fn albums(&self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<Vec<(String, AlbumId)>> {
        let label = album_label.clone();
        let all_albums = self.all_albums;

        let find = move |node: &mut Node| {
            let named = |album: &Album| (album.name().to_owned(), album.id());
            if !all_albums {
                return Ok(vec![named(node.album(label.as_deref())?)]);
            }

            let mut albums: Vec<_> = node::albums::Inventory::of(node).albums().map(named).collect();
            albums.sort();
            Ok(albums)
        };
        node.with(find).await?
    }

    async fn attend_to(&self, vault: &Vault, progress_sender: &ProgressSender) -> Result<Counts> {
        let mut damaged = Ok(None);
        if self.check {
            damaged = patiently(|| vault.check(Some(progress_sender))).await.map(Some);
        }

        // A full vault fails its check, and tidying is what helps it.
        let mut tidied = None;
        if self.tidy && damaged.as_ref().err().is_none_or(|failure| failure.code == Code::DiskFull) {
            let mut count = patiently(|| vault.tidy()).await?;
            for former in vault.former_vaults() {
                // Another member may have deleted it. If it keeps purged files, the list says so.
                count += former.tidy().await.unwrap_or(0);
            }
            tidied = Some(count);
        }

        if !self.cached {
            // A failure is a part of the status.
            let _ = vault.look().await;
        }
        Ok((damaged?, tidied))
    }
}

fn has_found_damage(result: &Result<Counts>) -> bool {
    match result {
        Ok((damaged, _)) => *damaged > Some(0),
        Err(failure) => failure.code == Code::Damaged,
    }
}

/// What a check has left wrong with a vault.
fn unrepaired(vault: &VaultStatus) -> Option<Failure> {
    let name = match &vault.album {
        Some(album) => format!("{} of {album}", vault.name),
        None => vault.name.clone(),
    };
    let hint = "members who have them send them again when they are online";

    if vault.lost_files > 0 {
        let message = format!("the vault {name} has lost {}", lost_text(vault));
        let hint = format!(
            "{hint}; or add the files again, or restore the vault's files at the provider and check again"
        );
        return Some(Failure::new(Code::Partial, message, hint));
    }
    if let Some(error) = vault.error.as_ref().filter(|error| error.code == Code::Damaged) {
        return Some(Failure::new(Code::Partial, format!("{name}: {}", error.message), error.hint.clone()));
    }

    let lacks_files = vault.damaged > Some(0) && vault.lacking_files > 0;
    lacks_files.then(|| {
        Failure::new(
            Code::Partial,
            format!("the vault {name} lacks files that this computer does not have"),
            hint,
        )
    })
}

/// The error for an album's lost photos. A vault does not miss a photo that was lost before it could be sent.
fn loss_in(node: &Snapshot, album: AlbumId) -> Option<Failure> {
    let album = node.engine.album(&album)?;
    let custody = Custody::of(node, album);
    let losses = Losses::new(&node.engine, &node.known_devices, album);

    let mut names = Vec::new();
    let mut files = Vec::new();
    for entry in album.entry_refs() {
        let crdt::Outline { file, media, .. } = entry.outline();
        if media.is_some()
            && custody.places(&file).next().is_none()
            && let Some(view) = entry.view().filter(|view| losses.is_lost(view))
        {
            names.push(view.name);
            files.push(file);
        }
    }
    if names.is_empty() {
        return None;
    }

    let originals = human::count(names.len() as u64, "original", "originals");
    let names = human::list_names(&names, LOST_NAMED);
    let message = format!("no vault or computer has {originals} of {}: {names}", album.name());
    let hint = Recoverable::hint_for(node, files)
        .unwrap_or_else(|| "add the files again, from a memory card or a backup".to_owned());
    Some(Failure::new(Code::Partial, message, hint))
}

/// `2 originals: a.jpg and b.jpg`
fn lost_text(vault: &VaultStatus) -> String {
    let count = human::count(vault.lost_files, "original", "originals");
    let lead = if vault.lost_files > vault.lost_names.len() as u64 { ", among them" } else { ":" };

    format!("{count}{lead} {}", human::list_names(&vault.lost_names, vault.lost_names.len()))
}

fn details(vault: &VaultStatus) -> Vec<(String, String)> {
    let files = |count| human::count(count, "file", "files");
    let if_any = |count: u64, text: &str| (count > 0).then(|| files(count) + text);
    let when = |time: &Option<String>| Some(time.as_deref().map_or("never".to_owned(), date_and_time));
    let lines = [
        ("album", vault.album.clone()),
        ("hint", vault.error.as_ref().map(|it| it.hint.clone())),
        ("LOST", (vault.lost_files > 0).then(|| lost_text(vault))),
        ("place", vault.place.clone()),
        ("holds", Some(format!("{}, {}", files(vault.files), human::bytes(vault.bytes)))),
        ("lacks", if_any(vault.lacking_files, &format!(", {}", human::bytes(vault.lacking_bytes)))),
        ("purged", if_any(vault.purges_pending, " still in it, until the purge delay is over")),
        ("unreadable", if_any(vault.unreadable, " of its log: incomplete, or not written for this computer")),
        ("trusted", vault.trusted.then(|| "counts as a copy for \0/freeSpace".to_owned())),
        ("read", when(&vault.read)),
        ("checked", when(&vault.checked)),
        ("damaged", vault.damaged.map(files)),
        ("tidied", vault.tidied.map(files)),
    ];
    let readers = vault.readers.iter().map(|reader| {
        let how_far = if reader.up_to_date { "has all changes," } else { "has read up to" };
        let credentials =
            if reader.has_credentials || vault.kind == "folder" { "" } else { "; may have old credentials" };
        let who =
            format!("{} ({})", shorten(&reader.user, USER_NAME_COLUMNS), human::short_id(&reader.device));
        (who, format!("{how_far} {}{credentials}", date_and_time(&reader.read)))
    });
    lines.into_iter().filter_map(|(label, text)| Some((label.to_owned(), text?))).chain(readers).collect()
}

impl VaultList {
    /// One line for each vault.
    fn page_of_all_albums(&self) -> Page {
        if self.vaults.is_empty() {
            return page_with_next("no album has a vault".to_owned(), "\0/addVault PLACE --all-albums");
        }

        let row = |vault: &VaultStatus| {
            let mut state = crate::state_line(vault);
            if let Some(damaged) = vault.damaged.filter(|count| *count > 0) {
                state += &format!("; {} found damaged", human::count(damaged, "file", "files"));
            }
            if let Some(tidied) = vault.tidied.filter(|count| *count > 0) {
                state += &format!("; {} deleted", human::count(tidied, "file", "files"));
            }

            let album = shorten(vault.album.as_deref().unwrap_or_default(), IMAGE_NAME_COLUMNS);
            vec![left(album), right(human::bytes(vault.bytes)), left(state)]
        };
        lay_out_rows("", &self.vaults.iter().map(row).collect::<Vec<_>>()).into()
    }
}

impl VaultList {
    fn page_of_vaults(&self, paint: Paint) -> Page {
        if self.album.is_empty() {
            return self.page_of_all_albums();
        }
        if self.vaults.is_empty() {
            return page_with_next(format!("{} has no vault", clean(&self.album)), "\0/addVault PLACE");
        }
        let texts = self.vaults.iter().map(|vault| {
            let lines = details(vault).into_iter().filter(|_| vault.state != VaultState::Unused);
            let rows: Vec<_> = lines
                .map(|(label, text)| vec![left(label).paint(|t| paint.dim(t)), left(clean(&text))])
                .collect();
            format!("{}\n{}", crate::state_line(vault), lay_out_rows("  ", &rows))
        });
        texts.collect::<String>().into()
    }
}

impl Show for VaultList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album vaults"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.page_of_vaults(paint);

        page.notes.extend(self.shared_credentials.iter().map(SharedCredentials::line));
        page.notes.extend(self.former_vaults.iter().map(FormerVault::line));
        if !self.albums_without_vault.is_empty() && !self.vaults.is_empty() {
            page.notes += &format!("in no vault: {}\n", human::list_names(&self.albums_without_vault, 10));
        }
        page.notes += &absent_albums::notes(&self.missing_albums);
        if !self.people_left_out.is_empty() {
            let people = human::list_names(&self.people_left_out, 10);
            page.notes += &format!(
                "left out: the vaults of {people}; give this command in their homes too, with --home\n"
            );
        }
        page
    }
}
