//! `add-image --as-albums`: adds each folder to a private album of its name.

use super::add_image::{AddImage, AddedImages, FoundBy};
use crate::albums::create_album::create;
use commands_core::entrances::AlbumAudience;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FolderAlbums {
    /// What `add-image` says of each folder. The folders after a Ctrl-C are missing.
    pub albums: Vec<AddedImages>,
    /// The names of the folders that got no album, because they have no photo.
    pub empty_folders: Vec<String>,
}

pub(super) async fn add_as_albums(
    request: AddImage,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<FolderAlbums> {
    // All folders are checked first, so that a refusal leaves nothing half done.
    let mut names = Vec::new();
    for folder in &request.paths {
        let name = album_name_for(folder).await?;
        find_private_album(node, &name).await?;
        names.push(name);
    }

    let mut albums = Vec::new();
    let mut empty_folders = Vec::new();
    for (folder, name) in request.paths.iter().zip(names) {
        if progress_sender.is_closed() {
            break;
        }
        if request.finds_nothing_in(node, folder.clone()).await? {
            empty_folders.push(name);
            continue;
        }

        let id = match find_private_album(node, &name).await? {
            Some(id) => id,
            None => create(node, &name).await?,
        };
        let add = AddImage { paths: vec![folder.clone()], ..request.clone() };
        let (report, _) = add.add_files(Some(id.into()), FoundBy::User, node, progress_sender).await?;

        central::announce_members(node, id).await;
        albums.push(report);
    }
    Ok(FolderAlbums { albums, empty_folders })
}

async fn album_name_for(folder: &std::path::Path) -> Result<String> {
    let path = folder.to_owned();

    // The real path has a name, also if `.` was typed.
    let real = blocking(move || path.canonicalize().ok().filter(|real| real.is_dir())).await;
    let Some(name) = real.as_deref().and_then(std::path::Path::file_name) else {
        let message =
            format!("--as-albums takes folders, and {} is none; nothing was added", folder.display());
        return Err(Failure::new(
            Code::Usage,
            message,
            "a pattern that ends with a slash, such as */, gives only folders",
        ));
    };
    check::album_name(name.to_string_lossy().trim())
}

/// The user's album of this name. Fails if anybody else can see it, because the flag promises a private album.
async fn find_private_album(node: &Handle, name: &str) -> Result<Option<AlbumId>> {
    let name = name.to_owned();

    let find = move |node: &mut Node| {
        let is_meant = |album: &&Album| album.name() == name && !node::albums::has_quit(node, &album.id());
        let Some(album) = node.engine.albums().find(is_meant) else { return Ok(None) };

        if !AlbumAudience::of_new_photos(node, album).is_empty() {
            let message = format!("other people can see the album {name:?}; nothing was added");
            let hint = "rename the folder; or add it to that album, without --as-albums";
            return Err(Failure::new(Code::Exists, message, hint));
        }

        rights::require_role(node, album, Role::Contributor)?;
        Ok(Some(album.id()))
    };
    node.with(find).await?
}

impl Show for FolderAlbums {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let mut whole = Page { out: String::new(), notes: String::new(), next: Some("\0/list".to_owned()) };

        for added in &self.albums {
            let page = added.page(paint, columns);
            whole.out += &page.out;
            whole.notes += &page.notes;
        }

        if !self.empty_folders.is_empty() {
            let folders = human::list_names(&self.empty_folders, 5);
            whole.notes += &format!("no album was made for {folders}, where no photo was found\n");
        }
        whole
    }

    fn shortfall(&self) -> Option<Failure> {
        let is_incomplete = |added: &&AddedImages| !added.failed.is_empty() || !added.left_out.is_empty();
        let names: Vec<String> =
            self.albums.iter().filter(is_incomplete).map(|added| added.album.clone()).collect();

        let message = format!("some files could not be added to {}", human::list_names(&names, 5));
        (!names.is_empty()).then(|| Failure::new(Code::Partial, message, "the others are in their albums"))
    }
}
