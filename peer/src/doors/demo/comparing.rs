//! The check at the end of a story: all members of each album have the same digest, show the same images, and have the same files.

use std::collections::{BTreeMap, BTreeSet};

use super::cast::Cast;
use super::peer::Peer;
use super::process::io_failure;
use super::settling::{PeerState, read_states};
use super::world::list;
use cli::api::Command as _;
use cli::api::{Code, Export, Failure, GetImages, ImageEntry, Replica, Result};
use crdt::id::BlobHash;
use node::ids::Hex;
use terminal::human;

/// Compares the copies of the albums that `is_chosen` picks by their names. The peers must have settled. Returns a sentence
/// about each album.
pub(crate) async fn compare_albums(cast: &Cast, is_chosen: impl Fn(&str) -> bool) -> Result<Vec<String>> {
    let mut states = read_states(cast.peers()).await?;
    states.sort_by_key(|state| state.name);

    let mut copies_by_album: BTreeMap<&str, Vec<(&PeerState<'_>, &Replica)>> = BTreeMap::new();
    for state in &states {
        for (id, copy) in state.replicas.albums.iter().filter(|(_, copy)| is_chosen(&copy.name)) {
            copies_by_album.entry(id).or_default().push((state, copy));
        }
    }

    let mut sentences = Vec::new();
    for (id, copies) in copies_by_album {
        // A removed member keeps an old copy, which may lack that another one was added again. The owner's copy is up to date.
        let owners_copy =
            copies.iter().find(|(state, copy)| copy.owner.as_ref() == Some(&state.replicas.user));
        let judges = owners_copy.map_or(&copies[..], std::slice::from_ref);

        let mut members = Vec::new();
        let mut removed = Vec::new();
        for (state, copy) in &copies {
            if judges.iter().any(|(_, other)| other.removed.contains(&state.replicas.user)) {
                removed.push(state.name);
            } else {
                members.push((cast.peer(state.name)?, *copy));
            }
        }

        let Some(mut sentence) = compare_copies(cast, id, &members).await? else { continue };
        if !removed.is_empty() {
            sentence += &format!(" (without {}, who had to leave)", list(&removed));
        }
        sentences.push(sentence);
    }
    sentences.sort();
    Ok(sentences)
}

/// `None` if the album has no member left.
async fn compare_copies(
    cast: &Cast,
    album_id: &str,
    members: &[(&Peer, &Replica)],
) -> Result<Option<String>> {
    let Some((first_peer, first_copy)) = members.first() else { return Ok(None) };
    let album = &first_copy.name;
    let first_images = shown_images(first_peer, album_id).await?;

    let mut all_files = BTreeSet::<Hex<BlobHash>>::new();
    for (peer, copy) in members {
        let differ_in = |what: &str| {
            let why = format!("{} and {} have different {what} of {album}", first_peer.name, peer.name);
            Err(Failure::new(Code::Internal, why, "please report this"))
        };
        if copy.digest != first_copy.digest {
            return differ_in("digests");
        }
        if shown_images(peer, album_id).await? != first_images {
            return differ_in("lists of the images");
        }

        check_files(cast, peer, album_id, copy).await?;
        all_files.extend(&copy.files);
    }

    let names: Vec<&str> = members.iter().map(|(peer, _)| peer.name.as_str()).collect();
    let verb = if names.len() == 1 { "has" } else { "have" };
    let files = human::count(all_files.len() as u64, "intact file", "intact files");
    Ok(Some(format!(
        "{album}: {} {verb} the digest {} and {files}",
        list(&names),
        human::short_id(&first_copy.digest)
    )))
}

/// What a peer shows of the images, as far as it must be the same on all peers.
async fn shown_images(peer: &Peer, album_id: &str) -> Result<Vec<impl PartialEq + use<>>> {
    let request = GetImages::default().in_album(Some(album_id.into()));
    let images = peer.get(request).await?.images;

    let shared_parts = |image: ImageEntry| {
        let ImageEntry { name, hash, version_of, rating, caption, .. } = image;
        (name, hash, version_of, rating.mean, rating.count, caption)
    };
    Ok(images.into_iter().map(shared_parts).collect())
}

/// Lets a peer export an album, and checks that each file which it claims to have comes out with the right hash.
async fn check_files(cast: &Cast, peer: &Peer, album_id: &str, copy: &Replica) -> Result<()> {
    if copy.files.is_empty() {
        return Ok(());
    }
    let failure = |error| io_failure(&format!("read the export of {}", peer.name), &error);
    let folder = tempfile::tempdir_in(cast.dir()).map_err(failure)?;

    // An export fails in part if the album has an entry without a file. The hashes below say whether that matters.
    let export =
        Export { dir: folder.path().to_owned(), ..Export::default() }.in_album(Some(album_id.into()));
    let export_failure = peer.ask(export).await.err();

    // Files are found by their hash, because two images with one name are exported under different ones.
    let mut missing = copy.files.clone();
    for entry in std::fs::read_dir(folder.path()).map_err(failure)? {
        let path = entry.map_err(failure)?.path();
        if path.is_file() {
            let mut hasher = blake3::Hasher::new();
            hasher.update_reader(std::fs::File::open(path).map_err(failure)?).map_err(failure)?;
            missing.remove(&Hex(BlobHash(hasher.finalize().into())));
        }
    }

    let Some(hash) = missing.first() else { return Ok(()) };
    let cause = export_failure.map(|failure| format!(": {}", failure.message)).unwrap_or_default();
    let why = format!(
        "{} cannot export the file {} of {}{cause}",
        peer.name,
        human::short_id(&hash.hex()),
        copy.name
    );
    Err(Failure::new(Code::Internal, why, "please report this"))
}
