//! `restore`: brings removed images back.
//!
//! Effects of `restore`: moves a file.

use crdt::story::GoneView;
use crdt::{FactId, Found, ImageView};
use node::images::view::ambiguous_name_failure;
use node::run::LastCheck;
use node::stacks::{Reach, Stacks};
use serde_json::json;

use crate::purge::call_back;
use commands_core::admission::{AlbumChoice, Way, admit_edit};
use commands_core::changes::removers::is_inherited_removal;
use commands_core::changes::without_copy::{WithoutCopy, ask_members};
use commands_core::command::asking::only_question;
use commands_core::common::holders::WITHOUT_ORIGINAL_HINT;
use commands_core::edits::PlannedEdit;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::{
    ImageChoice, files_ever_named, removed_image_named, view_of_removed,
};
use commands_core::selection::select::{SelectFlags, StackFlags};

/// Restore images from the trash, for all members
///
/// The images are restored as they were, with their ratings and the name of the member who first added them. You can
/// restore the images that you added or removed. Curators and the owner can restore any image.
///
/// Select the images by name, with patterns such as 'IMG*', or with the flags of get-images. Either all selected images are
/// restored or none. During the purge delay, giving the name of a purged image cancels its purge.
///
/// If others see the album, you are asked about a photo that has a box in another album, that tells its location although
/// strip_gps is on, or, with --all-albums, that another album still has, or has lost by another command.
///
/// Restoring a photo also restores the RAW file, the Live Photo video and the versions that were removed with it.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype restore sunset.jpg
  calotype restore 'IMG_00*' --by bob
  /restore sunset.jpg moon.jpg")]
pub struct Arguments {
    /// Names of the images, as /trash shows them, or patterns
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: StackFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(Removed)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let which = ImageChoice { names: self.names, select: self.select }
            .refuse_if_empty("\0/restore sunset.jpg")?;
        let which = which.with_stacks(self.stacks.are_taken());
        Ok(DoorTask::Ask(
            RestoreImages { which, album_choice: AlbumChoice::User }
                .in_album(self.albums.label(context))
                .into(),
        ))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RestoreImages {
    pub which: ImageChoice,
    pub album_choice: AlbumChoice,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RestoredImages {
    pub album: String,
    pub restored: Vec<ImageEntry>,
    /// Id of the command, hex, for the gallery's Undo. It does not leave the node.
    #[serde(skip)]
    pub undo_id: Option<String>,
}

impl Command for RestoreImages {
    const NAME: &str = "restore-images";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select);
    completes_names_in!(which.names, Trash);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = RestoredImages;

    fn for_photos(&self) -> Option<ForPhotos> {
        Some(ForPhotos { command: "restore", fields: json!({"stacks": true}), which: self.which.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (returning, edit) = self.admitted_edit(call.album.clone(), call.node).await?;
        let (album, mut restored, command) = returning.write(call.node, edit).await?;

        ask_members(call.node, album, &mut restored.restored).await?;
        restored.undo_id = command.map(|command| command.hex());
        Ok(restored)
    }
}

/// The files of the images that a command brings back.
pub(crate) enum Returning {
    Removed(Vec<BlobHash>),
    Purged(BTreeSet<BlobHash>, LastCheck),
}

type Restored = (AlbumId, RestoredImages, Option<CommandId>);

impl Returning {
    /// Writes that command, and lists the images.
    pub(crate) async fn write(self, node: &Handle, edit: PlannedEdit) -> Result<Restored> {
        let (id, were_purged) = (edit.album(), matches!(self, Returning::Purged(..)));
        let (files, command) = match self {
            Returning::Removed(files) => (files, edit.write(node).await?),
            Returning::Purged(files, check) => {
                (files.iter().copied().collect(), edit.write_if(node, files, check).await?)
            }
        };
        let list = move |node: &Snapshot| {
            let (album, me) = (album_here(node, id)?, node.user());
            let entries = files.iter().map(|file| album.images_of_blob(file).into_iter());
            let mut views: Vec<_> = match were_purged {
                true => entries.flatten().collect(),
                // A restored image is a new entry, of this user's.
                false => entries.filter_map(|mut views| views.rfind(|view| Some(view.user) == me)).collect(),
            };
            if were_purged {
                views.sort_by_cached_key(|view| view.name.clone());
            }

            let stacks = node::stacks::current(node, album);
            let mut restored = node.image_entries(album, views);
            for entry in &mut restored {
                entry.stack = stacks.place(&entry.hash.0).map(Box::new);
            }
            Ok((id, RestoredImages { album: album.name().to_owned(), restored, undo_id: None }, command))
        };
        node.read_snapshot(list).await?
    }
}

impl RestoreImages {
    async fn admitted_edit(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
    ) -> Result<(Returning, PlannedEdit)> {
        let way = Way::Unchanged(self.album_choice);
        let (returning, edit) =
            plan_edit(node, Origin::Person, move |node| self.plan(album_label.as_deref(), node)).await?;
        Ok((returning, admit_edit(node, &way, edit).await?))
    }

    /// Fails with the gate's question, if it has one, and changes nothing.
    pub async fn ask_first(self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<()> {
        only_question(Box::pin(self.admitted_edit(album_label.clone(), node)).await)
    }

    fn plan(self, album_label: Option<&str>, node: &Snapshot) -> Result<(Returning, AlbumId, Wish)> {
        let album = node.album(album_label)?;
        rights::require_role(node, album, Role::Contributor)?;
        let which = self.which.refuse_if_empty("\0/restore sunset.jpg")?;
        let removed_images = node::photos::trash::entries(node, album);
        if let Some(purges) = call_back::named_purges(album, &removed_images, &which)? {
            return call_back::plan(node, album, &purges);
        }
        let find_named = |name: &str| find_in_trash(album, &removed_images, name);
        let mut chosen =
            which.clone().with_stacks(false).find_removed(node, album, &removed_images, find_named)?;
        let mut ids: Vec<_> = chosen.iter().map(|view| view.id).collect();
        require_right_to_restore(node, album, &removed_images, &ids)?;
        if which.select.stacks {
            let others = removed_with(album, &removed_images, &ids, which.select.limit_reach(Reach::Beneath));
            for image in others.into_iter().filter(|image| rights::may_restore(node, album, image)) {
                ids.push(image.id);
                chosen.push(view_of_removed(image));
            }
        }
        let Some(revision) = album.restore(&ids) else {
            let hint = "\0/trash lists what can be restored";
            return Err(Failure::new(Code::Usage, "no image is named", hint));
        };
        Ok((
            Returning::Removed(chosen.iter().map(|view| view.image.hash).collect()),
            album.id(),
            Wish::Revision(revision),
        ))
    }
}

/// What lies beneath the chosen images in the trash's stacks, unless it was removed before them or by somebody else.
fn removed_with<'a>(
    album: &Album,
    gone: &'a [GoneView],
    chosen: &[FactId],
    reach: Reach,
) -> Vec<&'a GoneView> {
    let chosen: BTreeSet<&FactId> = chosen.iter().collect();
    let chosen = gone.iter().filter(|image| chosen.contains(&image.id));
    let stacks = Stacks::within(album, gone.iter().map(view_of_removed));
    let stack_and_remover = |image: &GoneView| {
        (stacks.top_above(&image.image.hash).unwrap_or(image.image.hash), image.removed_by)
    };
    // The trash has the last removed first, so the earliest time stays. A large removal is several ops, each with its own time.
    let times: BTreeMap<_, u64> =
        chosen.clone().map(|image| (stack_and_remover(image), image.lamport)).collect();
    let others: BTreeSet<BlobHash> =
        stacks.others(chosen.map(|image| image.image.hash), reach).into_iter().collect();
    let went_along = |image: &&GoneView| {
        others.contains(&image.image.hash)
            && times.get(&stack_and_remover(image)).is_some_and(|time| image.lamport >= *time)
    };
    gone.iter().filter(went_along).collect()
}

/// Errors: `denied`, with who can restore the first of the `chosen` images that the user cannot.
fn require_right_to_restore(
    node: &Snapshot,
    album: &Album,
    gone: &[GoneView],
    chosen: &[FactId],
) -> Result<()> {
    let chosen: BTreeSet<&FactId> = chosen.iter().collect();
    let mut refused =
        gone.iter().filter(|image| chosen.contains(&image.id) && !rights::may_restore(node, album, image));
    let Some(image) = refused.next() else { return Ok(()) };
    let (name, adder) = (&image.name, node.name_of(&image.added_by));
    let message = if is_inherited_removal(image) {
        format!(
            "only who added {name} ({adder}) and curators can restore it: it came with the old album's trash"
        )
    } else {
        let remover = node.name_of(&image.removed_by);
        format!("only who added {name} ({adder}), who removed it ({remover}) and curators can restore it")
    };
    let mut hint = rights::whom_to_ask(node, album, &[image.added_by, image.removed_by]);
    let refused_count = 1 + refused.count();
    if refused_count < chosen.len() {
        hint.push_str(&format!(
            "; you cannot restore {refused_count} of these {} files: --by with your name leaves them out",
            chosen.len()
        ));
    }
    Err(Failure::new(Code::Denied, message, hint))
}

fn find_in_trash(album: &Album, gone: &[GoneView], name: &str) -> Result<ImageView> {
    let found = match removed_image_named(gone, name) {
        // While an image of the album has the name, that one is meant, and not one that had it earlier.
        Found::None if matches!(album.image_named(name), Found::None) => formerly_named(album, gone, name),
        found => found,
    };

    match found {
        Found::One(view) => Ok(view_of_removed(view)),
        Found::Ambiguous(views) => {
            let names = views.into_iter().map(|view| view.name.clone());
            Err(ambiguous_name_failure(name, names.collect()))
        }
        Found::None => Err(not_in_trash(album, gone, name)),
    }
}

fn formerly_named<'a>(album: &Album, gone: &'a [GoneView], name: &str) -> Found<&'a GoneView> {
    let files = files_ever_named(album, name);
    let views: Vec<&GoneView> = gone.iter().filter(|view| files.contains(&view.image.hash)).collect();

    match views[..] {
        [] => Found::None,
        [view] => Found::One(view),
        _ => Found::Ambiguous(views),
    }
}

fn not_in_trash(album: &Album, gone: &[GoneView], name: &str) -> Failure {
    if let Found::One(view) = album.image_named(name) {
        let message = format!("{} is not in the trash: it is in {}", view.name, album.name());
        let hint = "\0/trash lists what can be restored";
        return Failure::new(Code::Exists, message, hint);
    }
    let names: Vec<String> = gone.iter().map(|view| view.name.clone()).collect();
    let hint = node::images::view::similar_image_hint(name, names, "\0/trash lists what can be restored");
    let message = format!("no image {name:?} in the trash of {}", album.name());
    Failure::new(Code::NotFound, message, hint)
}

impl Show for RestoredImages {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(self.restored.len() as u64)
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album restored"))
    }

    fn undo_id(&self) -> Option<&str> {
        self.undo_id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let with_copy = self.restored.iter().filter(|image| !image.lacks_copy());
        // What has come back with its photo is a part of that.
        let files: BTreeSet<_> = with_copy.clone().map(|image| image.hash).collect();
        let is_part = |image: &ImageEntry| {
            image.stack.as_ref().is_some_and(|stack| stack.top != image.hash && files.contains(&stack.top))
        };
        let names: Vec<String> =
            with_copy.clone().filter(|image| !is_part(image)).map(|image| image.name.clone()).collect();
        let (album, without_copy) = (clean(&self.album), WithoutCopy::among(&self.restored));
        let mut lines = Vec::new();
        if !names.is_empty() || without_copy.is_none() {
            lines.push(format!("restored {} in {album}", human::list_names(&names, 5)));
        }
        lines.extend(without_copy.map(|images| format!("listed in {album} again, but {}", images.text())));
        let next = if self.restored.iter().any(|image| image.lost) {
            WITHOUT_ORIGINAL_HINT
        } else {
            "\0/getImages, \0/undo"
        };
        let mut page =
            Page { out: lines.join("\n") + "\n", notes: String::new(), next: Some(next.to_owned()) };
        let not_downloaded = with_copy.filter(|image| !image.local && !image.preview_only);
        let missing_names: Vec<String> = not_downloaded.map(|image| image.name.clone()).collect();
        if !missing_names.is_empty() {
            let missing = human::list_names(&missing_names, 5);
            page.notes = format!("not downloaded yet, coming from members who have it: {missing}\n");
        }
        page
    }
}
