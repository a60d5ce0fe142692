//! Begins the use of a place: makes a vault there, or finds out whose it is.

use std::sync::Arc;

use crdt::id::{AlbumId, VaultId};
use crdt::keys::KeyPair;
use messages::{Code, Failure};
use remote::{Bytes, Store};
use vault::{Marker, Name, Unreadable};

use super::log::{get, list, read_file};
use super::{Choices, Place, Result, Vault, choose, lock, shared_vaults};
use crate::run::Handle;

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
        None => {
            let hint = "is the disk plugged in, and the address right? If the vault was emptied, /addVault fills it again";
            Err(Failure::new(Code::Unreachable, format!("there is no vault at {address}"), hint))
        }
    }
}

/// A place that has the vault of a known album.
pub struct Site {
    pub album: AlbumId,
    pub id: VaultId,
    pub is_new: bool,
    place: Place,
}

impl Site {
    /// Finds an album's vault, or makes it with the id `known`, or else a new one.
    pub async fn find_or_make(place: Place, album: AlbumId, known: Option<VaultId>) -> Result<Site> {
        let store = place.open()?;
        store.create().await?;
        let readme = store.get(Marker::PATH, Marker::BYTES_MAX).await?;
        if readme.as_ref().is_some_and(|bytes| Marker::parse(bytes).is_some()) {
            return Ok(Site {
                id: require_marker(&store, Some(album)).await?.id,
                album,
                is_new: false,
                place,
            });
        }
        if readme.is_some_and(|bytes| !bytes.is_empty()) {
            let message = format!("{} has a {} that is not a vault's", place.address, Marker::PATH);
            return Err(Failure::new(Code::Exists, message, "name a new folder in it"));
        }
        if known.is_none() && !list(&store, "log").await?.is_empty() {
            let message = format!("{} has files of a vault, but not its {}", place.address, Marker::PATH);
            return Err(Failure::new(
                Code::Unreachable,
                message,
                "wait until all has arrived, or name another folder",
            ));
        }
        try_full_pack(&store).await?;
        let id = known.unwrap_or(VaultId(crate::random_bytes()));
        store.put(Marker::PATH, Marker::new(id, album).text().into()).await?;
        Ok(Site { album, id, is_new: true, place })
    }

    /// Finds the album that a key can read there. `None` if it opens nothing.
    pub async fn read_by(place: Place, key: &KeyPair) -> Result<Option<Site>> {
        let store = place.open()?;
        let (marker, mut is_newer) = (require_marker(&store, None).await?, false);
        for name in list(&store, "log").await?.into_keys() {
            match read_file(store.clone(), name, None, vec![key.clone()]).await? {
                Ok((file, _)) if marker.is_of(file.log.album) => {
                    return Ok(Some(Site { album: file.log.album, id: marker.id, is_new: false, place }));
                }
                other => is_newer |= other.err() == Some(Unreadable::Newer),
            }
        }
        if is_newer { Err(newer_format()) } else { Ok(None) }
    }

    /// Uses the vault from now on, and reads its log: with `root` too, which is then forgotten.
    pub async fn adopt(
        self,
        handle: &Handle,
        root: Option<KeyPair>,
        change: impl FnOnce(&mut Choices),
    ) -> Result<Arc<Vault>> {
        struct Lent<'a>(&'a Handle);
        impl Drop for Lent<'_> {
            fn drop(&mut self) {
                lock(&self.0.vaults.0).root = None;
            }
        }
        let (Site { album, id, place, .. }, _lent) = (self, Lent(handle));
        {
            let mut shared = lock(&handle.vaults.0);
            shared.root = root;
            // It begins anew, as files may open now that did not.
            shared.running.remove(&(album, id)).iter().for_each(|(vault, _)| vault.retire());
        }
        choose(handle, (album, id), |it| {
            (it.place, it.is_off, it.outlives_fact) = (Some(place), false, true);
            change(it);
        })
        .await?;
        let vault = handle.vaults.of(album).into_iter().find(|vault| vault.id == id);
        let vault = vault.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", "/login NAME"))?;
        vault.look().await?;
        let is_removed = vault.with_album(move |album, _| {
            album.vaults().iter().any(|it| it.fact.id == id) && !shared_vaults(album).contains_key(&id)
        });
        let is_removed = is_removed.await?;
        choose(handle, (album, id), |it| it.outlives_fact = is_removed).await?;
        Ok(vault)
    }
}

pub(super) fn newer_format() -> Failure {
    Failure::new(Code::Usage, "a newer calotype has written to this vault", "update calotype here")
}

/// Servers limit the size of files, and some ignore ranges. That must show now, and not on the day of the fire.
async fn try_full_pack(store: &Store) -> Result<()> {
    let mut bytes = vec![0; vault::PACK_BYTES + 4096];
    blake3::Hasher::new_keyed(&crate::random_bytes()).finalize_xof().fill(&mut bytes);
    let (path, bytes) = (Name::of(&bytes).pack_path(), Bytes::from(bytes));
    let read = match store.put(&path, bytes.clone()).await {
        Ok(()) => store.get_range(&path, vault::PACK_BYTES as u64..bytes.len() as u64).await,
        Err(failure) => Err(failure),
    };
    let deleted = store.delete(&path).await;
    if read? != Some(bytes.slice(vault::PACK_BYTES..)) {
        let message = format!("{} did not give back what was written", store.address());
        return Err(Failure::new(Code::Damaged, message, "use other storage"));
    }
    deleted
}
