//! Begins the use of a place: makes a vault there, or finds out whose it is.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::HasVaults as _;
use crdt::fact::Fact;
use crdt::id::{AlbumId, VaultId};
use crdt::keys::KeyPair;
use crdt::op::Op;
use messages::{Code, Failure};
use remote::{Bytes, Store};
use vault_format::{LogFile, Marker, Name, Unreadable};

use crate::files::{Folders, Found, get, list, patiently};
use crate::log::open_file;
use crate::{Choices, Result, Vault, choose, shared_vaults};
use node::run::{Handle, clock_ms};
use remote::Place;

/// Errors: `unreachable` if there is no vault; `exists` if it is another album's.
pub(super) async fn require_marker(store: &Store, album: Option<AlbumId>) -> Result<Marker> {
    let address = store.address();
    match get(store, Marker::PATH, Marker::BYTES_MAX).await?.and_then(|bytes| Marker::parse(&bytes)) {
        Some(marker) if album.is_none_or(|album| marker.is_of(album)) => Ok(marker),
        Some(_) => Err(Failure::new(
            Code::Exists,
            format!("{address} is the vault of another album"),
            "give each album a folder of its own",
        )),
        None => Err(no_vault(address)),
    }
}

/// A place that has the vault of a known album.
pub struct Site {
    pub album: AlbumId,
    pub id: VaultId,
    pub is_new: bool,
    place: Place,
    /// False if it was recognised by its log alone.
    has_marker: bool,
}

/// What came of trying a key on all of a log.
#[derive(Default)]
struct Unopened {
    is_newer: bool,
    damaged_count: u64,
    file_count: u64,
}

/// Hands each log file that a key reaches to `take`, until that has found what it looks for.
async fn scan_log(
    store: &Store,
    key: &KeyPair,
    mut take: impl FnMut(&LogFile, &[Op]) -> ControlFlow<()>,
) -> Result<Unopened> {
    let listing = list(store, &Folders::find(store).await.log).await?;
    let mut unopened = Unopened::default();
    let mut file_keys = BTreeMap::new();

    for name in listing.names() {
        let found = Found::log_file(store, name, listing.paths_to_try(&name, None)).await?;
        unopened.file_count += 1;

        match open_file(name, found.whole, file_keys.get(&name).copied(), vec![key.clone()]).await {
            Ok((file, ops)) => {
                if take(&file, &ops).is_break() {
                    break;
                }
                file_keys.extend(file.log.keys);
            }
            Err(Unreadable::Newer) => unopened.is_newer = true,
            Err(Unreadable::Incomplete) => unopened.damaged_count += 1,
            Err(Unreadable::Closed | Unreadable::Malformed) => {}
        }
    }
    Ok(unopened)
}

fn facts_in(op: &Op) -> impl Iterator<Item = Fact> {
    (0..op.facts.len()).filter_map(|index| Fact::read(op.fact_text(index)?).ok())
}

fn no_vault(address: &remote::Address) -> Failure {
    let hint =
        "is the disk plugged in, and the address right? If the vault was emptied, \0/addVault fills it again";
    Failure::new(Code::Unreachable, format!("there is no vault at {address}"), hint)
}

impl Site {
    /// Finds an album's vault, or makes it with the id `known`, or else a new one.
    pub async fn find_or_make(place: Place, album: AlbumId, known: Option<VaultId>) -> Result<Site> {
        let store = place.open()?;
        store.forget_refusal();
        store.create().await?;
        let readme = store.get(Marker::PATH, Marker::BYTES_MAX).await?;
        if readme.as_ref().is_some_and(|bytes| Marker::parse(bytes).is_some()) {
            let id = require_marker(&store, Some(album)).await?.id;
            return Ok(Site { album, id, is_new: false, place, has_marker: true });
        }
        if readme.is_some_and(|bytes| !bytes.is_empty()) {
            let message = format!("{} has a {} that is not a vault's", place.address, Marker::PATH);
            return Err(Failure::new(Code::Exists, message, "name a new folder in it"));
        }

        // An older program leaves the second copies behind when it deletes a vault, and these alone are no vault.
        let log = store.list("log").await?;
        if known.is_none() && log.iter().any(|entry| Name::from_path(&entry.name).is_some()) {
            let message = format!("{} has files of a vault, but not its {}", place.address, Marker::PATH);
            return Err(Failure::new(
                Code::Unreachable,
                message,
                "wait until all has arrived, or name another folder",
            ));
        }
        try_full_pack(&store, |name| name.pack_path()).await?;
        let id = known.unwrap_or(VaultId(node::random_bytes()));
        store.put(Marker::PATH, Marker::new(id, album).text().into()).await?;
        Ok(Site { album, id, is_new: true, place, has_marker: true })
    }

    /// The vault at a place, if this marker of it is that album's.
    pub fn marked(place: Place, marker: Marker, album: AlbumId) -> Option<Site> {
        marker.is_of(album).then_some(Site { album, id: marker.id, is_new: false, place, has_marker: true })
    }

    /// Whether a place has a vault of this album now.
    pub async fn is_at(place: &Place, album: AlbumId) -> bool {
        let Ok(store) = place.open() else { return false };
        require_marker(&store, Some(album)).await.is_ok()
    }

    pub fn place(&self) -> &Place {
        &self.place
    }

    /// Gives a copy of a vault an id of its own, so that both can be used side by side.
    pub fn make_separate(&mut self) {
        self.id = VaultId(node::random_bytes());
        self.has_marker = false;
    }

    /// Finds the album that a key can read there, even without a marker. `None` if it opens nothing.
    pub async fn read_by(place: Place, key: &KeyPair) -> Result<Option<Site>> {
        let store = place.open()?;
        let marker = require_marker(&store, None).await;
        if let Err(failure) = &marker {
            crate::files::require_reachable(&store).await.map_err(|_| failure.clone())?;
        }
        let marker = marker.ok();

        // Without a marker, the album's own facts say which of its vaults this is.
        let (stated_address, _) = place.to_state();
        let mut album = None;
        let mut stated_id = None;
        let mut is_marked = false;

        let look_for_album = |file: &LogFile, ops: &[Op]| {
            is_marked = marker.is_some_and(|marker| marker.is_of(file.log.album));
            if is_marked {
                album = Some(file.log.album);
                return ControlFlow::Break(());
            }

            album.get_or_insert(file.log.album);
            for fact in ops.iter().flat_map(facts_in) {
                if let Fact::Vault(vault) = fact
                    && vault.address == stated_address
                {
                    stated_id = Some(vault.id);
                }
            }
            ControlFlow::Continue(())
        };
        let unopened = scan_log(&store, key, look_for_album).await?;

        if let Some(album) = album {
            let marked_id = marker.filter(|_| is_marked).map(|marker| marker.id);
            let id =
                marked_id.or(id_in_library(&place)).or(stated_id).unwrap_or(VaultId(node::random_bytes()));
            return Ok(Some(Site { album, id, is_new: false, place, has_marker: is_marked }));
        }

        if unopened.is_newer {
            Err(newer_format())
        } else if unopened.damaged_count > 0 {
            let count = terminal::human::count(unopened.damaged_count, "file", "files");
            let message = format!("{count} of the log of the vault at {} cannot be read", place.address);
            Err(Failure::new(
                Code::Damaged,
                message,
                "let a sync program finish, or restore them at the provider",
            ))
        } else if marker.is_none() && unopened.file_count == 0 {
            Err(no_vault(&place.address))
        } else {
            Ok(None)
        }
    }

    /// The names under which the album has known the user of this main key. The search ends once it has found `expected`.
    pub async fn names_of(&self, root: &KeyPair, expected: &str) -> Result<Vec<String>> {
        let me = crdt::keys::user_id(&root.public());
        let mut names = Vec::new();

        let look_for_names = |_: &LogFile, ops: &[Op]| {
            for op in ops {
                let is_mine = op.header.intro.as_ref().is_some_and(|intro| intro.certificate().user() == me);
                names.extend(facts_in(op).filter_map(|fact| match fact {
                    Fact::Genesis { by, .. } if is_mine => Some(by),
                    Fact::Grant { user, name, .. } if user == me => Some(name),
                    _ => None,
                }));
            }
            if names.iter().any(|name| name == expected) {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        };
        scan_log(&self.place.open()?, root, look_for_names).await?;

        Ok(names)
    }

    /// Uses the vault from now on, and reads its log: with `root` too, which is then forgotten.
    pub async fn adopt(
        self,
        handle: &Handle,
        root: Option<KeyPair>,
        change: impl FnOnce(&mut Choices),
    ) -> Result<Arc<Vault>> {
        let Site { album, id, place, is_new, has_marker } = self;
        let _lent = root.map(|root| handle.vaults().lend_root(root));

        if !has_marker {
            // Storage that is write-protected still gives its photos.
            let _ = place.open()?.put(Marker::PATH, Marker::new(id, album).text().into()).await;
        }

        // It begins anew, as files may open now that did not.
        let running = handle.vaults().shared.lock().running.remove(&(album, id));
        running.into_iter().for_each(|(vault, _)| vault.retire());

        choose(handle, (album, id), |it| {
            (it.place, it.is_off, it.outlives_fact) = (Some(place), false, true);
            it.used = clock_ms();

            // A place that was emptied may still have log files that name packs. In any other, packs may still be arriving.
            it.listed = if is_new { None } else { it.listed.or(Some(clock_ms())) };
            it.rehearsal.take_if(|_| is_new);
            change(it);
        })
        .await?;
        let vault = handle.vaults().of(album).into_iter().find(|vault| vault.id == id);
        let vault = vault.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", "\0/login NAME"))?;
        patiently(|| vault.look()).await?;
        let is_removed = vault.with_album(move |album, _| {
            album.vaults().iter().any(|it| it.fact.id == id) && !shared_vaults(album).contains_key(&id)
        });
        let is_removed = is_removed.await?;
        choose(handle, (album, id), |it| it.outlives_fact = is_removed).await?;
        Ok(vault)
    }
}

/// A vault in a library has its id as the name of its folder.
pub(super) fn id_in_library(place: &Place) -> Option<VaultId> {
    let folder = match &place.address {
        remote::Address::Folder(path) => path.file_name()?.to_str()?,
        remote::Address::Bucket { folder, .. } => folder.rsplit('/').next()?,
        remote::Address::WebDav(url) => url.trim_end_matches('/').rsplit('/').next()?,
    };
    VaultId::from_hex(folder)
}

pub(super) fn newer_format() -> Failure {
    Failure::new(Code::Usage, "a newer calotype has written to this vault", "update calotype here")
}

/// Servers limit the size of files, and some ignore ranges. That must show now, and not on the day of the fire.
pub(super) async fn try_full_pack(store: &Store, path_of: impl FnOnce(Name) -> String) -> Result<()> {
    let mut bytes = vec![0; vault_format::PACK_BYTES + 4096];
    blake3::Hasher::new_keyed(&node::random_bytes()).finalize_xof().fill(&mut bytes);
    let (path, bytes) = (path_of(Name::of(&bytes)), Bytes::from(bytes));

    // First with one byte, so that a key that may not delete leaves no more than that behind.
    store.put(&path, bytes.slice(..1)).await?;
    store.delete_scratch(&path).await?;

    let read = match store.put(&path, bytes.clone()).await {
        Ok(()) => store.get_range(&path, vault_format::PACK_BYTES as u64..bytes.len() as u64).await,
        Err(failure) => Err(failure),
    };
    let deleted = store.delete_scratch(&path).await;
    if read? != Some(bytes.slice(vault_format::PACK_BYTES..)) {
        let message = format!("{} did not give back what was written", store.address());
        return Err(Failure::new(Code::Damaged, message, "use other storage"));
    }
    deleted
}
