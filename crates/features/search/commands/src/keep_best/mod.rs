//! `keep-best`: keeps one copy of each photo, and moves the others to the trash. `inheritance` says what the copy that stays gets
//! from them. All of it is one command, so one `/undo` takes it back.
//!
//! If two members with older programs keep different copies while apart, both copies go into the trash.
//!
//! Effects of `keep-best`: moves a file.

mod inheritance;

use crdt::note::CopyLine;
use crdt::note::{Field, Note};
use crdt::{Draft, FactId, ImageView};
use node::stacks::{self, Reach, Stacks};
use search_index::duplicates;
use search_index::duplicates::Compared;

pub use self::inheritance::Gain;
use self::inheritance::{FilePlaces, Inheritance};
use node::custody::Custody;

use crate::duplicates::{GroupChoice, unseen_note};
use crate::undecided;
use crate::undecided::UndecidedPair;
use albums_commands::images::remove_image::is_own;
use albums_commands::images::remove_image::require_right_to_remove;
use commands_core::changes::effects::RemovedEntry;
use commands_core::entrances::AlbumAudience;
use commands_core::entrances::announcements::{Publication, links_text};
use commands_core::outsiders::is_edited;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Keep the best copy of duplicates, and move the others to the trash
///
/// The command acts on the groups that /duplicates lists for the same names and flags, so you can name any copy of a photo.
/// One /undo reverts the whole command. If members concurrently keep different copies, one of the copies is restored when
/// their computers sync.
///
/// The copy that is kept receives the tags and people of the other copies, and your rating and comments. It also receives
/// their caption, date and place if it has none. Further captions, and the comments and ratings of other people, stay with the
/// copies in the trash.
///
/// When a copy is moved to the trash, so are its RAW file, its Live Photo video and its versions. Copies that show an edit
/// stay in the album. Other members' copies stay too, unless you are a curator.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype keep-best --all
  calotype keep-best --keep IMG_0042.jpg
  /keepBest sunset.jpg")]
pub struct Arguments {
    /// Names or patterns that match any copy of each photo
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    /// Act on all duplicates in the album
    #[arg(long, conflicts_with = "names")]
    pub all: bool,
    /// Keep this copy instead of the best one; repeat the flag to keep several copies
    #[arg(long, value_name = "NAME")]
    pub keep: Vec<String>,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)].deleting());

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let mut which = ImageChoice { names: self.names, select: self.select };
        if !self.all && which.names.is_empty() && !which.select.narrows() {
            which.names.clone_from(&self.keep);
            let hint =
                "name a copy, as in \0/keepBest sunset.jpg, or take all that \0/duplicates lists with --all";
            which = which.refuse_if_empty("").map_err(|failure| Failure { hint: hint.into(), ..failure })?;
        }
        Ok(DoorTask::Ask(KeepBest { which, keep: self.keep }.in_album(context.album()).into()))
    }
}

/// The request that finds the duplicates itself.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeepBest {
    /// Chooses the groups; all if it is empty.
    pub which: ImageChoice,
    /// Names of copies that stay in place of the best.
    pub keep: Vec<String>,
}

/// The request for groups that a person has looked at. Nothing is compared, so no other image can go.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct KeepCopies {
    /// Names or whole hashes. The first of each group stays.
    pub groups: Vec<Vec<String>>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct KeptBest {
    pub album: String,
    /// Id of the command, hex; `null` if nothing was changed.
    pub id: Option<String>,
    pub groups: Vec<KeptGroup>,
    /// Names of the copies, and of files in their stacks, that stay because the user may not remove them.
    pub left: Vec<String>,
    /// Names of the copies that would stay, but whose originals nobody is known to have. Their groups are left as they are.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
    /// Names of the copies that stay because they show an edit, which the best copy lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edited: Vec<String>,
    /// Names of the removed copies that have a caption, or the comments or stars of others, which the copy that stays has not got.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub with_more: Vec<String>,
    /// Whether the album is published, and a copy that stays has got something by which links select.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_join_links: bool,
    /// `null` if the groups were given.
    pub compared: Option<Compared>,
    /// The album's pairs that look like copies, and are in no group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undecided: Vec<UndecidedPair>,
    /// The album's links for chosen photos. They lose a copy that was chosen, and do not get the one that stays.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen_links: Vec<Publication>,
}

/// A copy that stays.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct KeptGroup {
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// The other copies, and after them the files of their stacks.
    pub removed: Vec<RemovedEntry>,
    /// What it got from them.
    pub gained: Vec<Gain>,
}

impl Command for KeepBest {
    const NAME: &str = "keep-best";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = KeptBest;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(self.which.names.iter_mut().chain(&mut self.keep)).for_deletion())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { which, keep } = self;
        let label = call.album;
        let look_up = move |node: &Snapshot| {
            let album = node.album(label.as_deref())?;
            rights::require_role(node, album, Role::Contributor)?;
            let keep: Result<Vec<_>> = keep.iter().map(|name| image_named(album, name)).collect();
            Ok::<_, Failure>((album.id(), keep?, GroupChoice::new(node, album, which)?))
        };
        let (id, keep, choice) = call.node.read_snapshot(look_up).await??;
        let found = duplicates::find(call.node, id, call.progress).await?;
        if found.compared.stopped || call.progress.is_closed() {
            return Err(Failure::new(
                Code::Partial,
                "stopped, and nothing was removed",
                "run it again to go on",
            ));
        }
        let (compared, all) = (Some(found.compared), found.clone());
        let undecided = call
            .node
            .with(move |node| album_here(node, id).map(|album| undecided::pairs(&[album], &all)))
            .await??;
        let reply = keep_copies(call.node, id, move |node, album| {
            let groups = choice.page(choice.matching(node, album, &found.groups)?);
            let is_chosen = |kept: &ImageView| groups.iter().flatten().any(|view| view.id == kept.id);
            // It might lie beneath a copy, and go with that.
            if let Some(view) = keep.iter().find(|view| !is_chosen(view)) {
                let message = format!("{:?} is not a copy in one of the chosen groups", view.name);
                let hint = "--keep takes names that \0/duplicates lists; to keep a RAW, video or version, name its photo";
                return Err(Failure::new(Code::Usage, message, hint));
            }
            let keep: BTreeSet<FactId> = keep.iter().map(|view| view.id).collect();
            Ok(groups.into_iter().filter_map(|copies| Group::keeping(copies, &keep)).collect())
        });
        with_chosen_links(call.node, id, KeptBest { compared, undecided, ..reply.await? }).await
    }
}

impl Command for KeepCopies {
    const NAME: &str = "keep-copies";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("keep-best", |page| {
        Ok(KeepCopies { groups: page.get("groups")? }.in_album(page.album()?).into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = KeptBest;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { groups } = self;
        let label = call.album;
        let id = call.node.with(move |node| node.album(label.as_deref()).map(Album::id)).await??;
        let reply = keep_copies(call.node, id, move |_, album| {
            let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
            for names in &groups {
                let copies: Result<Vec<_>> = names.iter().map(|name| entries_named(album, name)).collect();
                let copies = copies?.concat();
                // Else each of two copies could go in favour of the other.
                if let Some(view) = copies.iter().find(|view| !seen.insert(view.id)) {
                    let message = format!("{:?} is named twice", view.name);
                    return Err(Failure::new(Code::Usage, message, "name each copy once"));
                }
                found.extend(
                    Group::keeping(copies, &BTreeSet::new()).map(|group| Group { is_best: false, ..group }),
                );
            }
            Ok(found)
        });
        with_chosen_links(call.node, id, reply.await?).await
    }
}

async fn with_chosen_links(node: &Handle, album: AlbumId, report: KeptBest) -> Result<KeptBest> {
    let read = move |node: &mut Node| {
        let album = node.engine.album(&album)?;
        Some(AlbumAudience::of(node, album).links)
    };
    let mut chosen_links = node.with(read).await?.unwrap_or_default();
    chosen_links.retain(|link| link.is_chosen && !link.is_ending && !report.groups.is_empty());

    Ok(KeptBest { chosen_links, ..report })
}

/// A whole hash means all entries of its file.
fn entries_named(album: &Album, name: &str) -> Result<Vec<ImageView>> {
    match BlobHash::from_hex(name).map(|file| album.images_of_blob(&file)) {
        Some(entries) if !entries.is_empty() => Ok(entries),
        _ => Ok(vec![image_named(album, name)?]),
    }
}

/// A copy that stays, and those that are to go.
struct Group {
    kept: ImageView,
    others: Vec<ImageView>,
    /// Whether the comparison chose `kept`, and not a person.
    is_best: bool,
}

impl Group {
    /// Keeps those of the copies that are in `keep`; if none is, the first.
    fn keeping(copies: Vec<ImageView>, keep: &BTreeSet<FactId>) -> Option<Self> {
        let kept = copies.iter().find(|view| keep.contains(&view.id)).or(copies.first())?.clone();
        let is_best = kept.id == copies.first()?.id;
        let others =
            copies.into_iter().filter(|view| view.id != kept.id && !keep.contains(&view.id)).collect();
        Some(Self { kept, others, is_best })
    }
}

/// Writes the removals and the notes for the groups that `find_groups` returns, as one command.
async fn keep_copies(
    node: &Handle,
    id: AlbumId,
    find_groups: impl Fn(&Snapshot, &Album) -> Result<Vec<Group>> + Send + 'static,
) -> Result<KeptBest> {
    let find_chosen = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        rights::require_role(node, album, Role::Contributor)?;
        // The best copy has the place and the camera of all others.
        let chosen = find_groups(node, album)?.into_iter().filter(|group| !group.is_best);
        let copies = chosen.flat_map(|group| group.others.into_iter().chain([group.kept]));
        Ok::<_, Failure>((copies.map(|view| view.image.hash).collect(), find_groups))
    };
    let (chosen, find_groups) = node.read_snapshot(find_chosen).await??;
    let places = FilePlaces::read(node, id, chosen).await?;

    let make_plan = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        rights::require_role(node, album, Role::Contributor)?;
        let (reply, draft) = plan(node, album, find_groups(node, album)?, &places)?;
        Ok((reply, id, Wish::Draft(draft)))
    };
    let (reply, edit) = plan_edit(node, Origin::Person, make_plan).await?;
    Ok(KeptBest { id: edit.write(node).await?.map(|command| command.hex()), ..reply })
}

/// Errors, if there are copies and none can go: `not_found` for want of an original; `denied` if the user may remove none, or if all show an edit.
fn plan(
    node: &Snapshot,
    album: &Album,
    groups: Vec<Group>,
    places: &FilePlaces,
) -> Result<(KeptBest, Draft)> {
    let is_curator = rights::require_role(node, album, Role::Curator).is_ok();
    let may_remove = |view: &ImageView| is_curator || is_own(node, album, view);
    let (stacks, now) = (stacks::current(node, album), clock_ms());
    let copies = groups.iter().flat_map(|group| group.others.iter().chain([&group.kept]));
    let grouped: BTreeSet<BlobHash> = copies.map(|view| view.image.hash).collect();
    let mut draft = Draft { facts: Vec::new(), removes: Vec::new() };
    let (mut kept_groups, mut left, mut skipped) = (Vec::new(), Vec::new(), Vec::new());
    let (mut edited, mut with_more, mut lines) = (Vec::new(), Vec::new(), Vec::new());
    let custody = Custody::of(node, album);
    let exists = |file: &BlobHash| custody.verdict(file).exists();
    for Group { kept, others, is_best } in groups {
        // A preview is enough to be the best copy, and its original may never come.
        if !exists(&kept.image.hash) && others.iter().any(|view| view.image.hash != kept.image.hash) {
            skipped.push(kept.name);
            continue;
        }
        let (mut going, staying): (Vec<_>, Vec<_>) = others.into_iter().partition(may_remove);
        left.extend(staying);

        // With the tags of a cropped copy, the one that stays would take its place on links, and show what was cropped away.
        let has_own_edit = |view: &mut ImageView| {
            // A RAW may have been cropped before its photo came.
            let mut pair = stacks.others([view.image.hash], Reach::PairBeneath);
            pair.push(view.image.hash);
            view.image.hash != kept.image.hash && pair.iter().any(|file| is_edited(album, file))
        };
        edited.extend(going.extract_if(.., has_own_edit).map(|view| view.name));
        if going.is_empty() {
            continue;
        }
        let inheritance = Inheritance { node, album, heir: &kept, copies: &going, places, now };
        let gained = inheritance.add_to(&mut draft);
        with_more.extend(inheritance.copies_with_more());
        for view in beneath(album, &stacks, &going).into_iter().filter(|it| !grouped.contains(&it.image.hash))
        {
            if may_remove(&view) { &mut going } else { &mut left }.push(view);
        }
        lines.extend(copy_lines(album, &kept, is_best, &going, now));
        draft.removes.extend(going.iter().map(|view| view.id));
        let removed = going.into_iter().map(RemovedEntry::of);
        kept_groups.push(KeptGroup {
            name: kept.name,
            hash: kept.image.hash.into(),
            removed: removed.collect(),
            gained,
        });
    }
    draft.facts.append(&mut lines);

    if kept_groups.is_empty() {
        if !skipped.is_empty() {
            let hint = "\0/sync fetches what online members have; or keep another copy";
            return Err(Failure::new(Code::NotFound, skipped_text(&skipped), hint));
        }
        if !edited.is_empty() {
            let hint = "keep the edited copy instead, with --keep NAME; or remove it separately";
            return Err(Failure::new(Code::Denied, edited_text(&edited), hint));
        }
        require_right_to_remove(node, album, &left)?;
    }
    let left = left.into_iter().map(|view| view.name).collect();

    let selects =
        |gain: &Gain| matches!(gain, Gain::Stars | Gain::Date | Gain::Place | Gain::Tags | Gain::People);
    let is_published = Publication::following(node, album).iter().any(|link| !link.is_guest_link);
    let may_join_links = is_published && kept_groups.iter().any(|group| group.gained.iter().any(selects));

    let album = album.name().to_owned();
    let reply = KeptBest {
        album,
        groups: kept_groups,
        left,
        skipped,
        edited,
        with_more,
        may_join_links,
        ..KeptBest::default()
    };
    Ok((reply, draft))
}

/// Says of each file for which copy it goes, so that it can come back if another member removes that one meanwhile.
fn copy_lines(album: &Album, kept: &ImageView, is_better: bool, going: &[ImageView], now: u64) -> Vec<Fact> {
    let line = CopyLine { kept: kept.image.hash, is_better };
    let mut files: BTreeSet<BlobHash> = going.iter().map(|view| view.image.hash).collect();
    // On the file that stays a line would show. Members who all keep its first entry cannot cross each other.
    if album.images_of_blob(&line.kept).first().is_some_and(|first| first.id == kept.id) {
        files.remove(&line.kept);
    }
    files.into_iter().map(|file| Note::of_file(file, Field::Comment, Some(line.text()), now).into()).collect()
}

fn skipped_text(names: &[String]) -> String {
    format!(
        "no computer is known to have the original of {}, so the copies stay",
        human::list_names(names, 5)
    )
}

fn edited_text(names: &[String]) -> String {
    format!("edited, so not removed: {}", human::list_names(names, 5))
}

/// What lies beneath entries that go. A file that stays in the album under another name keeps its stack.
fn beneath(album: &Album, stacks: &Stacks, going: &[ImageView]) -> Vec<ImageView> {
    let ids: BTreeSet<FactId> = going.iter().map(|view| view.id).collect();
    let goes_wholly = |file: &BlobHash| album.images_of_blob(file).iter().all(|view| ids.contains(&view.id));
    let files = going.iter().map(|view| view.image.hash).filter(goes_wholly);
    stacks.others(files, Reach::Beneath).iter().flat_map(|file| album.images_of_blob(file)).collect()
}

/// Most groups that get a line of their own.
const GROUPS_SHOWN_MAX: usize = 20;

impl Show for KeptBest {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply(
                "album id groups left skipped edited with_more may_join_links compared undecided",
            )
            .visitor_details("chosen_links"),
        )
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = self.compared.as_ref().map(|it| unseen_note(it, &self.undecided)).unwrap_or_default();
        if !self.left.is_empty() {
            notes += &format!("of other members, so not removed: {}\n", human::list_names(&self.left, 5));
        }
        if !self.skipped.is_empty() {
            notes += &format!("{}\n", skipped_text(&self.skipped));
        }
        if !self.edited.is_empty() {
            notes += &format!("{}\n", edited_text(&self.edited));
        }
        if !self.with_more.is_empty() {
            let names = human::list_names(&self.with_more, 5);
            notes +=
                &format!("a caption, or the comments or stars of others, went to the trash with {names}\n");
        }
        if self.may_join_links {
            notes +=
                "the album is published: a link that showed a removed copy may now show the one that stays\n";
        }
        if !self.chosen_links.is_empty() {
            notes += &format!(
                "if a removed copy was chosen for {}, that no longer shows the photo; choose the copy that stays\n",
                links_text(&self.chosen_links)
            );
        }
        let album = clean(&self.album);
        if self.groups.is_empty() {
            let out = format!("{album}: no copy to remove\n");
            return Page { out, notes, next: Some("\0/duplicates".to_owned()) };
        }
        let mut out: String = self.groups.iter().take(GROUPS_SHOWN_MAX).map(KeptGroup::line).collect();
        if self.groups.len() > GROUPS_SHOWN_MAX {
            out +=
                &format!("and {} more\n", human::group_digits((self.groups.len() - GROUPS_SHOWN_MAX) as u64));
        }
        let removed = self.groups.iter().map(|group| group.removed.len() as u64).sum();
        out += &format!("moved {} to the trash of {album}\n", human::files(removed));
        Page { out, notes, next: Some("\0/undo takes it all back, \0/trash".to_owned()) }
    }
}

impl KeptGroup {
    fn line(&self) -> String {
        let removed: Vec<String> = self.removed.iter().map(|image| image.name.clone()).collect();
        let gained: Vec<&str> = self.gained.iter().map(|gain| gain.word()).collect();
        let gained =
            if gained.is_empty() { String::new() } else { format!(" (it got {})", gained.join(", ")) };
        format!("kept {}{gained}, removed {}\n", clean(&self.name), human::list_names(&removed, 5))
    }
}
