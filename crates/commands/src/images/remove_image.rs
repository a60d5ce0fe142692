//! `remove-image`: removes images from an album. It removes the entries that this device has; one that another member
//! adds at the same moment stays.

use crdt::ImageView;

use crate::image_choice::{ImageChoice, means_one_image};
use crate::prelude::*;
use crate::select::SelectFlags;

/// Remove images from the album, for all members
///
/// Choose them by names, patterns such as 'IMG*', and the flags of get-images: all of them go or none, and one /undo
/// brings them back. An image that another member adds at the same moment stays.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype remove-image sunset.jpg
  calotype remove-image 'IMG_00*' --by bob
  /removeImage sunset.jpg moon.jpg")]
pub struct Arguments {
    /// Names of images, or patterns
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Arguments {
    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (album, which) = (context.album(), ImageChoice { names: self.names, select: self.select });
        Ok(DoorTask::Ask(match which.single_name() {
            Some(name) => RemoveImage { album, name: name.to_owned() }.into(),
            None => RemoveImages { album, which: which.refuse_if_empty("/removeImage sunset.jpg")? }.into(),
        }))
    }
}

/// The request for a single name or pattern. The reply to a name is one object instead of a list, and scripts rely on
/// that.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemoveImage {
    pub album: Option<String>,
    pub name: String,
}

/// The request for any other choice of images. The reply is always a list.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemoveImages {
    pub album: Option<String>,
    pub which: ImageChoice,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedImage {
    pub album: String,
    pub name: String,
    pub hash: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedImages {
    pub album: String,
    pub removed: Vec<RemovedEntry>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedEntry {
    pub name: String,
    pub hash: String,
}

impl Command for RemoveImage {
    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let is_single_name = means_one_image(node, self.album.as_deref(), &self.name).await?;
        let which = ImageChoice::from_names(vec![self.name]);
        let (mut removal, _) = remove_images(node, self.album, which).await?;
        Ok(match removal.removed.pop() {
            Some(RemovedEntry { name, hash }) if is_single_name => {
                Reply::Removed(RemovedImage { album: removal.album, name, hash })
            }
            // The answer to a pattern is a list, also if it matches a single image.
            last_entry => {
                removal.removed.extend(last_entry);
                Reply::RemovedMany(removal)
            }
        })
    }
}

impl Command for RemoveImages {
    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        Ok(Reply::RemovedMany(remove_images(node, self.album, self.which).await?.0))
    }
}

pub(crate) async fn remove_images(
    node: &Handle,
    album_label: Option<String>,
    which: ImageChoice,
) -> Result<(RemovedImages, Option<CommandId>)> {
    let write_removal = move |node: &mut Node| {
        let album = node.album(album_label.as_deref())?;
        // What the user may do is checked before anything else is read.
        rights::require_role(node, album, Role::Viewer)?;
        let views = which.find(node, album)?;
        require_right_to_remove(node, album, &views)?;
        let ids = views.iter().map(|view| view.id).collect();
        let removed_entries =
            views.into_iter().map(|view| RemovedEntry { name: view.name, hash: view.image.hash.hex() });
        let removal = RemovedImages { album: album.name().to_owned(), removed: removed_entries.collect() };
        let edit = write_edit(node, album.id(), Vec::new(), ids)?;
        Ok::<_, Failure>((removal, edit))
    };
    let (removal, edit) = node.with(write_removal).await??;
    Ok((removal, stored_command(edit).await?))
}

/// Checks the user's right. Removing one's own entries takes a lower role than removing those of others.
fn require_right_to_remove(node: &Node, album: &Album, views: &[ImageView]) -> Result<()> {
    let of_others: Vec<&ImageView> = views.iter().filter(|view| Some(view.user) != node.user()).collect();
    let needed_role = if of_others.is_empty() { Role::Contributor } else { Role::Curator };
    rights::require_role(node, album, needed_role).map_err(|failure| {
        if rights::require_role(node, album, Role::Contributor).is_err() {
            return failure;
        }
        // An image that was brought back is an entry of whoever did that, and every member's program judges by entries.
        if let Some(view) = of_others.iter().find(|view| Some(view.added_by) == node.user()) {
            let (name, restorer_name) = (&view.name, node.name_of(&view.user));
            let message = format!(
                "you added {name}, but {restorer_name} restored it: only they and curators can remove it now"
            );
            return Failure::new(Code::Denied, message, rights::whom_to_ask(node, album, &[view.user]));
        }
        if of_others.len() == views.len() {
            return failure;
        }
        let hint = format!(
            "{} of these {} images are of others; --by with your name leaves them out",
            of_others.len(),
            views.len()
        );
        Failure { hint, ..failure }
    })
}

impl Show for RemovedImage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        page_with_next(format!("removed {} from {}", clean(&self.name), clean(&self.album)), "/getImages")
    }
}

impl Show for RemovedImages {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let names: Vec<String> = self.removed.iter().map(|image| image.name.clone()).collect();
        let count = human::count(names.len() as u64, "image", "images");
        // `list_names` cleans the names.
        let out = format!("removed {count} from {}: {}", clean(&self.album), human::list_names(&names, 5));
        page_with_next(out, "/undo brings them back, /getImages")
    }
}
