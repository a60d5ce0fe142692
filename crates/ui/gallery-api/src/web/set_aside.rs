//! Lists the files that are set aside for the gallery's Trash, and adds them to an album again.
//!
//! A page names a folder only by its name, which is looked up in the list of folders. So no path comes from a page.
//!
//! Effects of `ListSetAside`: none.
//! Effects of `RestoreSetAside`: part of `add-image`.

use node::purge::keepers::kept_for_others;
use store::{AsideFile, AsideFolder};

use super::change_report::ChangeReport;
use albums_commands::images::add_image::{AddImage, FoundBy};
use commands_core::prelude::*;
use storage_commands::delete_set_aside::SetAsideFolder;

/// How many files of a folder are named.
const NAMES_MAX: usize = 5;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ListSetAside {
    /// Whether the folders of people who have left the household are included. No phone may learn of another person's photos.
    pub with_other_people: bool,
}

/// Adds the files of one folder to an album. They stay set aside too, as after `add-image`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RestoreSetAside {
    pub folder: String,
    /// As in [`ListSetAside`].
    pub with_other_people: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SetAsideList {
    pub folders: Vec<SetAsideSummary>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetAsideSummary {
    pub name: String,
    /// The names of its first files.
    pub first_files: Vec<String>,
    pub count: u64,
    pub bytes: u64,
    /// How many of the files an album shows again, with their originals on this computer.
    pub in_albums: u64,
    /// The members who first added some of the files, and may have no copy.
    pub kept_for: Vec<String>,
}

fn access_for(with_other_people: bool) -> Access {
    if with_other_people { Access::Local } else { Access::Paired }
}

async fn visible_folders(node: &Handle, with_other_people: bool) -> Vec<AsideFolder> {
    let aside = node.blobs.aside();
    let list = move || {
        let mut folders = aside.folders();
        if !with_other_people {
            folders.retain(|folder| !folder.path.join(SetAsideFolder::MARK_OF_PERSON).exists());
        }
        folders
    };
    blocking(list).await
}

impl Command for ListSetAside {
    const NAME: &str = "list-set-aside";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-aside", |page| {
        Ok(ListSetAside { with_other_people: page.sender >= Access::Local }.into())
    })];

    type Scope = OfHome;
    type Reply = SetAsideList;

    fn access(&self) -> Access {
        access_for(self.with_other_people)
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let folders = visible_folders(call.node, self.with_other_people).await;
        let kept_for = kept_for_others(call.node).await?;

        let with_files = |folder: AsideFolder| (AsideFile::all_in(&folder.path), folder);
        let folders: Vec<(Vec<AsideFile>, AsideFolder)> =
            blocking(move || folders.into_iter().map(with_files).collect()).await;

        let describe = move |node: &Snapshot| {
            let is_in_album = |file: &&AsideFile| {
                let file = BlobHash(file.hash);
                node.engine.is_here(&file) && node.engine.album_showing(&file).is_some()
            };

            let mut list = SetAsideList::default();
            for (files, folder) in folders {
                let folder = SetAsideFolder::from(folder);
                let kept_here = kept_for.iter().filter(|kept| kept.folder == folder.name);
                list.folders.push(SetAsideSummary {
                    first_files: folder.files.iter().take(NAMES_MAX).cloned().collect(),
                    count: folder.files.len() as u64,
                    bytes: folder.bytes,
                    in_albums: files.iter().filter(is_in_album).count() as u64,
                    kept_for: kept_here.map(|kept| kept.user.clone()).collect(),
                    name: folder.name,
                });
            }
            list
        };
        call.node.read_snapshot(describe).await
    }
}

impl Command for RestoreSetAside {
    const NAME: &str = "restore-set-aside";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[
        // Not the album of the page's address, for which the server has a default.
        PageRule::at_home("restore-set-aside", |page| {
            let with_other_people = page.sender >= Access::Local;
            Ok(RestoreSetAside { folder: page.get("folder")?, with_other_people }
                .in_album(page.get("to")?)
                .into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = ChangeReport;

    fn access(&self) -> Access {
        access_for(self.with_other_people)
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // A name could also mean another owner's album, and no label would mean the current one.
        let Some(id) = call.album.as_deref().and_then(AlbumId::from_hex) else {
            return Err(Failure::new(Code::Usage, "no album is chosen for these files", "choose one first"));
        };

        let folders = visible_folders(call.node, self.with_other_people).await;
        let is_named = |folder: &AsideFolder| folder.path.file_name().is_some_and(|it| *it == *self.folder);
        let Some(folder) = folders.into_iter().find(is_named) else {
            let message = "these files are not set aside any more";
            return Err(Failure::new(Code::NotFound, message, "they may have been restored or deleted"));
        };

        // Files that are named one by one are added even if they were once removed from that album. A text file has the comments
        // of a link's visitors.
        let photos = folder.names.iter().filter(|name| !name.ends_with(".txt"));
        let paths: Vec<PathBuf> = photos.map(|name| folder.path.join(name)).collect();
        if paths.is_empty() {
            let hint = format!("the comments can be read in {}", folder.path.display());
            return Err(Failure::new(Code::NotAnImage, "only comments are set aside here", hint));
        }

        let add = AddImage { paths, ..AddImage::default() };
        let (added, _) = add.add_files(call.album, FoundBy::User, call.node, call.progress).await?;
        let reply =
            ChangeReport::default().complete(call.node, id, added.into_result().map(Reply::new)).await?;

        // Files that have returned to an album of their folder's name leave the folder. If that fails, it is tried again later.
        let _ = Box::pin(node::keep::aside::take_back(call.node)).await;
        Ok(reply)
    }
}

impl Show for SetAsideList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("folders"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |folder: &SetAsideSummary| {
            format!("{} {}\n", shorten(&folder.name, CHOSEN_NAME_COLUMNS), folder.count)
        };
        self.folders.iter().map(line).collect::<String>().into()
    }
}
