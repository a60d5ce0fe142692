//! `household add`. The home is prepared under a hidden name, and gets its own only when it is complete. If that is cut short,
//! the same command goes on with the keys and the password of the first try, so the name is not lost at the central server.

use std::path::Path;

use cli::api::Command as _;
use cli::api::{
    AddUser, AlbumEntry, Code, EnterAlbum, Failure, GetMetadata, Metadata, PassOnVaults, Register, Request,
    Result, SelectFlags, SetName,
};
use cli::control::Control;
use cli::host::run_blocking;
use cli::settings::Settings;
use node::household::PersonsHome;
use platform::disk;

use crate::process::PersonsNode;
use crate::{FirstPassword, announce_change, file_failure, locks, managed_by, names, people_of};

/// What [`add`] has made.
pub struct AddedPerson {
    /// Their name and home.
    pub person: PersonsHome,
    /// The names of the albums to which they can add.
    pub albums: Vec<String>,
    /// Why a vault for all albums does not cover them yet.
    pub vault_error: Option<String>,
}

/// Gives a person an account and a home, and lets them add to these albums. `first` reaches the node of the first home. The
/// caller has asked the user about the phones that add to the albums.
pub async fn add(
    settings: &Settings,
    first: &Control,
    typed_name: &str,
    albums: &[String],
) -> Result<AddedPerson> {
    let household = managed_by(settings)?;
    let name = names::account_name(typed_name)?;
    let albums = find_albums(first, albums).await?;

    household.create_folder().map_err(|error| file_failure(&household.folder(), &error))?;
    let lock = locks::lock_home(&household, &name).await?;
    if let Some(person) = people_of(&household)?.iter().find(|person| names::are_alike(&person.name, &name)) {
        let message = format!("{} has a home here already", person.name);
        let hint = format!("choose another name; for a new phone: calotype household code {}", person.name);
        return Err(Failure::new(Code::Exists, message, hint));
    }

    // The albums know a missing person by their key, so a new account of that name would be taken for an impostor.
    for person in household.missing_people().iter().filter(|person| names::are_alike(&person.name, &name)) {
        person.require_present()?;
    }

    let unfinished = household.folder().join(format!(".{name}.new"));
    let prepared = match PersonsNode::reach(settings, &unfinished).await {
        Ok(node) => {
            let prepared = prepare(first, &node.control, &unfinished, typed_name, &albums).await;
            node.leave().await;
            prepared
        }
        Err(failure) => Err(failure),
    };
    let vault_error = prepared.map_err(|failure| give_up(&unfinished, &name, failure))?;

    let path = household.folder().join(&name);
    let renamed = disk::rename(&unfinished, &path).and_then(|()| disk::sync_folder(&household.folder()));
    renamed.and_then(|()| household.note_present()).map_err(|error| file_failure(&path, &error))?;
    drop(lock);

    run_blocking(move || announce_change(household.first_home())).await??;
    let albums = albums.into_iter().map(|album| album.name).collect();
    Ok(AddedPerson { person: PersonsHome { name, path }, albums, vault_error })
}

/// Finds the albums, and checks that the user may let people in, before anything is made.
async fn find_albums(first: &Control, labels: &[String]) -> Result<Vec<AlbumEntry>> {
    if labels.is_empty() {
        return Ok(Vec::new());
    }

    let mut ids = Vec::new();
    for label in labels {
        let no_images = SelectFlags { limit: Some(0), ..SelectFlags::default() };
        let album: Metadata = first
            .get(
                GetMetadata { select: no_images, ..GetMetadata::default() }
                    .in_album(Some(label.as_str().into())),
            )
            .await?;
        ids.push(album.album_id);
    }

    let mut albums = first.get(cli::api::List::default().in_current_album()).await?.albums;
    albums.retain(|album| ids.contains(&album.album_id));
    if let Some(album) = albums.iter().find(|album| !matches!(album.role.as_str(), "owner" | "curator")) {
        let message = format!("you are {} of {}, and cannot let people in", album.role, album.name);
        return Err(Failure::new(Code::Denied, message, "leave it out, and ask its owner for a code"));
    }
    Ok(albums)
}

/// Each step may have been done by an earlier try. Returns why a vault does not cover the home, which does not keep anybody out.
async fn prepare(
    first: &Control,
    own: &Control,
    home: &Path,
    typed_name: &str,
    albums: &[AlbumEntry],
) -> Result<Option<String>> {
    let name = names::account_name(typed_name)?;
    if !node::has_account(home) {
        let password = FirstPassword::of(home).read_or_make()?;
        own.ask_at_once(Register { user: name.clone(), password }.into()).await?;
    }

    // A name with spaces is shown as it was typed.
    if let Ok(called) = node::account::called::checked(typed_name)
        && called != name
    {
        own.ask_at_once(SetName { name: Some(called) }.into()).await?;
    }

    for album in albums {
        let grant = AddUser::new(&name).in_album(Some(album.album_id.into()));
        first.ask_at_once(Request::from(grant).agreed_to()).await?;
        own.ask_at_once(EnterAlbum::new(album.album_id).into()).await?;
    }

    let passed_on = first.ask_at_once(PassOnVaults { name, home: home.to_owned() }.into()).await;
    Ok(passed_on.err().map(|failure| failure.message))
}

/// Deletes an unfinished home, unless it has keys that the central server may know. Returns the failure to show.
fn give_up(unfinished: &Path, name: &str, failure: Failure) -> Failure {
    if !unfinished.join("account.json").exists() {
        // If this fails, the next try uses the folder.
        let _ = platform::scratch::remove_folder(unfinished);
    }

    let hint = match failure.code {
        Code::Exists => "choose another name, such as one with the surname",
        Code::DiskFull => "free some space, and give the same command again",
        _ => "give the same command again; it goes on where it has stopped",
    };
    Failure::new(failure.code, format!("{name} was not added: {}", failure.message), hint)
}
