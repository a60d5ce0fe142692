//! `remove-image`: removes images from an album. It removes the entries that this device has; one that another member
//! adds at the same moment stays.
//!
//! Effects of `remove-image`: moves a file.

use crdt::story::GoneView;
use crdt::{Found, ImageView};
use messages::ELSEWHERE;
use node::photos::{PhotoCount, Photos};
use node::stacks::{self, Reach, Stacks};
use serde_json::json;

use commands_core::changes::effects::RemovedEntry;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;
use commands_core::printing::page::names_note;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::{
    ImageChoice, means_one_image, removed_image_named, view_of_removed,
};
use commands_core::selection::select::{SelectFlags, StackFlags};
use commands_core::selection::twins;

/// Move images to the trash, for all members
///
/// Select the images by name, with patterns such as 'IMG*', or with the flags of get-images. Either all selected images are
/// removed or none, and one /undo restores them. An image stays in the album if another member adds it concurrently.
///
/// Removing a photo also removes its RAW file, its Live Photo video and its versions, if you have permission to remove
/// them. Removing one of those files does not remove the photo.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype remove-image sunset.jpg
  calotype remove-image 'IMG_00*' --by bob
  /removeImage sunset.jpg moon.jpg")]
pub struct Arguments {
    /// Names of images, or patterns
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
    arguments_are!([Many(Image)].deleting());

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (album, which) =
            (self.albums.label(context), ImageChoice { names: self.names, select: self.select });
        let (stacks, which) = (self.stacks.are_taken(), which.refuse_if_empty("\0/removeImage sunset.jpg")?);
        Ok(DoorTask::Ask(RemoveImage { which: which.with_stacks(stacks) }.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemoveImage {
    pub which: ImageChoice,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedImage {
    pub album: String,
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// The files of its stack that went with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub with: Vec<RemovedEntry>,
    /// As in [`RemovedImages`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedImages {
    pub album: String,
    pub removed: Vec<RemovedEntry>,
    /// How many of these are photos by themselves.
    pub photos: PhotoCount,
    /// Names of their twins and of the files of their stacks that stay, because the user may not remove them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<String>,
    /// Id of the command, hex, if it wrote something. Only the gallery reads it.
    #[serde(skip)]
    pub command: Option<String>,
}

reply_forms! {
    pub enum RemoveReply {
        One(RemovedImage),
        Many(RemovedImages),
    }
}

impl Command for RemoveImage {
    const NAME: &str = "remove-image";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| {
        uncovered_by_removal(node, node.album(label)?, &request.which)
    });
    deletes_by_names_in!(which.names);
    selects_by!(which.select);
    needs_one_album!(Edits);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = RemoveReply;

    fn for_photos(&self) -> Option<ForPhotos> {
        Some(ForPhotos { command: "remove", fields: json!({"stacks": true}), which: self.which.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let is_single_name = match super::only_name(&self.which) {
            Some(name) => means_one_image(call.node, call.album.as_deref(), name).await?,
            None => false,
        };

        let removal = match remove_images(call.node, call.album.clone(), self.which.clone()).await {
            Err(failure) if failure.code == Code::NotFound && self.which.select.stacks => call
                .node
                .read_snapshot(move |node| self.earlier_removal(call.album.as_deref(), node))
                .await?
                .ok_or(failure)?,
            result => result?,
        };

        Ok(match removal.removed.split_first() {
            Some((RemovedEntry { name, hash, .. }, with)) if is_single_name => {
                let (name, hash, with) = (name.clone(), *hash, with.to_vec());
                RemovedImage { album: removal.album, name, hash, with, left: removal.left }.into()
            }
            // The answer to a pattern is a list, also if it matches a single image.
            _ => removal.into(),
        })
    }
}

impl RemoveImage {
    /// The removal in which this user took the file along with its top. A script that removes each file of a list in turn must
    /// not fail at the second one of a stack.
    fn earlier_removal(&self, album_label: Option<&str>, node: &Snapshot) -> Option<RemovedImages> {
        let name = super::only_name(&self.which)?;
        let album = node.album(album_label).ok()?;
        let gone = album.gone();
        let Found::One(image) = removed_image_named(&gone, name) else { return None };
        let is_with_it = |other: &&GoneView| other.removal == image.removal;
        let stacks = Stacks::within(album, gone.iter().filter(is_with_it).map(view_of_removed));
        (Some(image.removed_by) == node.user() && stacks.is_beneath(&image.image.hash)).then(|| {
            RemovedImages {
                album: album.name().to_owned(),
                removed: vec![RemovedEntry::of(view_of_removed(image))],
                photos: PhotoCount::default(),
                left: Vec::new(),
                command: None,
            }
        })
    }
}

async fn remove_images(
    node: &Handle,
    album_label: Option<AlbumLabel>,
    which: ImageChoice,
) -> Result<RemovedImages> {
    let plan_removal = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        // What the user may do is checked before anything else is read.
        rights::require_role(node, album, Role::Viewer)?;
        let Removal { mut views, mut left } =
            Removal::plan(node, album, &which.select, which.find_chosen(node, album)?)?;
        let ids = views.iter().map(|view| view.id).collect();
        if which.select.twins {
            twins::keep_one(&mut views);
            twins::keep_one(&mut left);
        }
        let photos = Photos::of_album(node, album).count_tops(views.iter().map(|view| view.image.hash));
        let removed_entries = views.into_iter().map(RemovedEntry::of);
        let left = left.into_iter().map(|view| view.name).collect();
        let removal = RemovedImages {
            album: album.name().to_owned(),
            removed: removed_entries.collect(),
            photos,
            left,
            command: None,
        };
        Ok((removal, album.id(), Wish::draft(Vec::new(), ids)))
    };
    let (removal, edit) = plan_edit(node, Origin::Person, plan_removal).await?;
    let command = edit.write(node).await?.map(|command| command.hex());
    Ok(RemovedImages { command, ..removal })
}

/// What goes out of the album for some chosen images.
pub(crate) struct Removal {
    pub(crate) views: Vec<ImageView>,
    /// Their twins and the files of their stacks that the user may not remove.
    pub(crate) left: Vec<ImageView>,
}

impl Removal {
    /// Errors: `denied` if the user may remove no entry of one of the images.
    pub(crate) fn plan(
        node: &Snapshot,
        album: &Album,
        select: &SelectFlags,
        mut chosen: Vec<ImageView>,
    ) -> Result<Self> {
        let is_curator = rights::require_role(node, album, Role::Curator).is_ok();
        let may_remove = |view: &ImageView| is_curator || is_own(node, album, view);
        let (mut views, mut left) = (Vec::new(), Vec::new());
        // Without twins the list stays as it is, and so is not in memory twice.
        if !select.twins || album.repeated_files().is_empty() {
            views = std::mem::take(&mut chosen);
        }
        for view in chosen {
            let mut twins = select.unfold_twins(album, view);
            if twins.iter().any(may_remove) {
                left.extend(twins.extract_if(.., |twin| !may_remove(twin)));
            }
            views.append(&mut twins);
        }
        require_right_to_remove(node, album, &views)?;
        for view in find_beneath(node, album, select, &views) {
            if may_remove(&view) { &mut views } else { &mut left }.push(view);
        }
        Ok(Self { views, left })
    }
}

/// Members see the original of a photo whose edit has left the album.
pub fn uncovered_by_removal(
    node: &Snapshot,
    album: &Album,
    which: &ImageChoice,
) -> Result<Vec<UncoveredPhoto>> {
    let chosen = which.find_chosen(node, album)?;
    if chosen.iter().all(|view| view.image.version.is_none()) {
        return Ok(Vec::new());
    }

    // A file stays as long as one of its entries does.
    let removed = Removal::plan(node, album, &which.select, chosen)?.views;
    let ids: BTreeSet<_> = removed.iter().map(|view| view.id).collect();
    let is_leaving = |file: &BlobHash| album.images_of_blob(file).iter().all(|view| ids.contains(&view.id));
    let mut leaving: BTreeSet<BlobHash> = removed.iter().map(|view| view.image.hash).collect();
    leaving.retain(is_leaving);

    let stacks = stacks::current(node, album);
    let mut photos: BTreeSet<BlobHash> = leaving.iter().filter_map(|file| stacks.top_above(file)).collect();
    photos.retain(|photo| !leaving.contains(photo));

    // An edit also leaves its stack together with a version that it was made of.
    let beneath = stacks.others(leaving.iter().copied(), Reach::Beneath);
    leaving.extend(beneath);
    photos.retain(|photo| stacks.shown(album, photo).is_some_and(|edit| leaving.contains(&edit.image.hash)));

    let edits = Edits::of(album);
    Ok(photos.into_iter().filter_map(|photo| edits.uncovered_by_file(&stacks, photo)).collect())
}

/// What lies beneath the chosen images, if stacks count. A file that stays in the album under another name keeps its stack.
fn find_beneath(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    chosen: &[ImageView],
) -> Vec<ImageView> {
    if !select.stacks {
        return Vec::new();
    }
    let ids: BTreeSet<_> = chosen.iter().map(|view| view.id).collect();
    let mut files: BTreeSet<BlobHash> = chosen.iter().map(|view| view.image.hash).collect();
    files.retain(|file| album.images_of_blob(file).iter().all(|view| ids.contains(&view.id)));
    let others = stacks::current(node, album).others(files, select.limit_reach(Reach::Beneath));
    let views = others.iter().flat_map(|file| album.images_of_blob(file));
    views.filter(|view| !ids.contains(&view.id)).collect()
}

/// Whether the user wrote an entry, or somebody brought it from another album in the user's name.
pub fn is_own(node: &Snapshot, album: &Album, view: &ImageView) -> bool {
    node.user().is_some_and(|me| view.user == me || album.is_carried_for(&view.id, &me))
}

/// Whether the user's role allows removing an entry.
pub fn may_remove(node: &Snapshot, album: &Album, view: &ImageView) -> bool {
    let needed_role = if is_own(node, album, view) { Role::Contributor } else { Role::Curator };
    !album.is_deleted() && rights::shown_role(node, album) >= needed_role
}

/// Checks the user's right. Removing one's own entries takes a lower role than removing those of others.
pub fn require_right_to_remove(node: &Snapshot, album: &Album, views: &[ImageView]) -> Result<()> {
    let of_others: Vec<&ImageView> = views.iter().filter(|view| !is_own(node, album, view)).collect();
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
            return Failure::new(Code::Denied, message, rights::whom_to_ask(node, album, &[view.user]))
                .because(Reason::ImageOfOtherMember);
        }
        if of_others.len() == views.len() {
            return only_of_others(node, album, views);
        }
        let hint = format!(
            "{} of these {} files were added by other members; --by with your name leaves them out",
            of_others.len(),
            views.len()
        );
        Failure { hint, ..failure }.because(Reason::ImageOfOtherMember)
    })
}

/// The failure for a contributor who has chosen nothing but images of other members.
fn only_of_others(node: &Snapshot, album: &Album, views: &[ImageView]) -> Failure {
    let message = match views {
        [view] => format!(
            "only {} or a curator can remove {}: it is not yours",
            node.name_of(&view.user),
            view.name
        ),
        _ => format!(
            "these {} files are not yours: only who added them or a curator can remove them",
            views.len()
        ),
    };

    let authors: Vec<UserId> = views.iter().map(|view| view.user).collect();
    let name_of = |user: Option<UserId>| user.map(|user| node.name_of(&user)).unwrap_or_default();
    let hint = format!(
        "{}; {} can make you a curator with {ELSEWHERE}\0/setRole {} curator",
        rights::whom_to_ask(node, album, &authors),
        name_of(album.owner()),
        as_argument(&name_of(node.user()))
    );
    Failure::new(Code::Denied, message, hint).because(Reason::ImageOfOtherMember)
}

impl Show for RemovedImage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        if self.left.contains(&self.name) {
            let (name, album) = (clean(&self.name), clean(&self.album));
            let out = format!("took back your {name}, but it stays in {album}: another member added it too");
            return page_with_next(
                out,
                format!("\0/why {} tells who; they and curators can remove it", as_argument(&self.name)),
            );
        }
        let out = format!("removed {} from {}", clean(&self.name), clean(&self.album));
        let (versions, others): (Vec<_>, Vec<_>) = self.with.iter().partition(|image| image.is_version);
        let mut names: Vec<String> = others.iter().map(|image| image.name.clone()).collect();
        names.extend(
            (!versions.is_empty()).then(|| human::count(versions.len() as u64, "version", "versions")),
        );

        let page = match names.is_empty() {
            true => page_with_next(out, "\0/undo brings it back"),
            false => page_with_next(
                format!("{out}, and with it {}", human::list_names(&names, 5)),
                "\0/undo brings them back; --no-stacks removes one file alone",
            ),
        };
        Page { notes: left_note(&self.left), ..page }
    }
}

impl Show for RemovedImages {
    fn undo_id(&self) -> Option<&str> {
        self.command.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let names = RemovedEntry::names_for_people(self.removed.iter());
        let count = self.photos.with_files(self.removed.len() as u64);
        // `list_names` cleans the names.
        let out = format!("removed {count} from {}: {}", clean(&self.album), human::list_names(&names, 5));
        Page { notes: left_note(&self.left), ..page_with_next(out, "\0/undo brings them back, \0/getImages") }
    }
}

pub(crate) fn left_note(names: &[String]) -> String {
    names_note("of other members, so not removed", names, 5)
}
