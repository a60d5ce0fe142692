//! Copies and moves images to another album. Files are stored by their hashes, so only entries and notes are written. The exception
//! is a file that has to lose its place on the way (`twins`).
//!
//! A move is two commands: the copy, and once that is durable the removal. `undoing` links them, so that `/undo` of one takes back
//! both. `words` says which words go along with an image. Its author and the stars of others go by [`crdt::carry`].

pub mod copy_image;
pub mod move_image;
pub mod transfer;
mod twins;
pub mod uncovering;
pub mod undoing;
pub mod words;

use crate::albums::only_here::photos_only_in;
use crdt::ImageView;
use crdt::carry::Copies;
use crdt::fact::Image;
use messages::Progress;
use node::photos::details::Detail;
use node::photos::{PhotoCount, Photos};
use node::stacks::Reach;
use node::storage::blobs::discard_if_damaged;

use self::transfer::{Transfer, WhoseComments};
use self::twins::Twins;
use crate::images::add_image::again;
use crate::images::adding::stored_files;
use crate::images::remove_image::{Removal, left_note, require_right_to_remove};
use commands_core::admission::{Way, admit};
use commands_core::arrivals::{Admitted, Arrival};
use commands_core::changes::effects::RemovedEntry;
use commands_core::common::apart;
use commands_core::common::transfers;
use commands_core::entrances::announcements::{Publication, audience_line};
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;
use commands_core::printing::page::names_note;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};
use node::photos::library_with;

/// The arguments of both commands.
#[derive(Debug, Args)]
pub struct ImagesAndAlbum {
    /// Names of images, or patterns
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    /// The other album, by name or id
    #[arg(long, required = true, value_name = "ALBUM", num_args = 1..)]
    pub to: Vec<String>,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
    /// Whose comments go along (default: own, but none from a private album to a shared one)
    #[arg(long, value_name = "WHOSE")]
    pub comments: Option<WhoseComments>,
}

impl ImagesAndAlbum {
    /// Returns the images, the other album, and whose comments go along. All words after `--to` are the album's name, unless then no
    /// image would be chosen.
    fn into_parts(mut self, example: &str) -> Result<(ImageChoice, String, Option<WhoseComments>)> {
        if self.names.is_empty() && !self.select.narrows() {
            self.names = self.to.split_off(1);
        }
        let which = ImageChoice { names: self.names, select: self.stacks.apply(self.select) };
        Ok((which.refuse_if_empty(example)?, self.to.join(" "), self.comments))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CopiedImages {
    /// The album that they come from.
    pub album: String,
    pub to: String,
    pub to_id: Hex<AlbumId>,
    /// Whether they were removed from `album`.
    pub moved: bool,
    /// Id of the command in `to`, hex; `null` if nothing had to be written.
    pub id: Option<String>,
    /// The images that are new in `to`.
    pub copied: Vec<RemovedEntry>,
    /// How many photos were copied, or moved.
    pub photos: PhotoCount,
    /// Those whose files it had already. They got the words and dates that they lacked.
    pub already: Vec<RemovedEntry>,
    /// Names of moved images that also stay where they were, because the user may not remove them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<String>,
    /// The links by which people who are no members may see the new images.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seen_by: Vec<Publication>,
    /// The users whose stars stay behind, since they are not members of both albums.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stars_left: Vec<String>,
    /// How many comments of other people stay behind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comments_left: Option<u64>,
    /// How many comments of other people the other album has now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comments_quoted: Option<u64>,
    /// How many of the user's comments stay behind, because they were written in a private album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_comments_left: Option<u64>,
    /// The names of the copies that have lost their location. They are other files than those in `album`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stripped: Vec<String>,
    /// Whether `to` was empty and has the same members, so that a chapter would have done.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub could_be_chapter: bool,
}

/// What is to be copied, and where.
struct Plan {
    from: AlbumId,
    to: AlbumId,
    views: Vec<ImageView>,
    /// Those that a move removes: not the versions of others in their stacks, unless the user is a curator.
    removed: Vec<ImageView>,
    left: Vec<String>,
    /// The names of those that are not copied, because their files will never come.
    out_of_reach: Vec<String>,
    is_move: bool,
    /// What the user has chosen.
    comments: Option<WhoseComments>,
    among_all: bool,
}

/// What the gate lets go along.
struct Terms {
    twins: Twins,
    takes_places: bool,
    /// Whether a place goes along that only a third album knows. The gate has not weighed who is in that one.
    takes_places_of_others: bool,
    comments: WhoseComments,
}

impl Plan {
    /// Checks the user's rights in both albums, and finds the images. Copying needs no right in the album that has them.
    fn make(node: &Snapshot, transfer: &Transfer) -> Result<Self> {
        let Transfer { album, which, to, .. } = transfer;
        let Transfer { is_move, comments, among_all, .. } = *transfer;

        let (from, to) = (node.album(album.as_deref())?, node.album(Some(to))?);
        if from.id() == to.id() {
            let message = format!("these images are in {} already", to.name());
            return Err(Failure::new(
                Code::Usage,
                message,
                "--to names the other album; \0/list shows yours",
            )
            .because(Reason::SameAlbum { album: to.name().to_owned() }));
        }
        rights::require_role(node, to, Role::Contributor).map_err(|failure| Failure {
            message: format!("in {}: {}", to.name(), failure.message),
            ..failure
        })?;
        let chosen = which.find_chosen(node, from)?;
        let Removal { views: removed, left } = match is_move {
            true => Removal::plan(node, from, &which.select, chosen.clone())?,
            false => Removal { views: Vec::new(), left: Vec::new() },
        };
        let left = left.into_iter().map(|view| view.name).collect();
        let mut views = which.select.add_stacked(node, from, chosen, Reach::Beneath);

        // Only the choice that counts goes along, so the other album's links would not know of a crop that has lost.
        let edits = Edits::of(from);
        for view in &views {
            if let Some(edit) = edits.lost_cut(&view.image.hash) {
                return Err(edits.refusal(&view.name, edit));
            }
        }

        // In the order in which they were added, which puts originals before their versions.
        views.sort_by_key(|view| (view.lamport, view.id.seq));

        // Members send nothing to somebody who was removed, so one missing file must not hold up the rest.
        let mut out_of_reach = Vec::new();
        if !is_move && node::custody::was_removed_from(node, from) {
            let custody = node::custody::Custody::of(node, from);
            let has_no_place = |view: &mut ImageView| {
                let file = &view.image.hash;
                !node.engine.is_here(file) && !custody.vaults_with(file).any(|vault| vault.is_within_reach)
            };
            out_of_reach.extend(views.extract_if(.., has_no_place).map(|view| view.name));
        }

        Ok(Self {
            from: from.id(),
            to: to.id(),
            views,
            removed,
            left,
            out_of_reach,
            is_move,
            comments,
            among_all,
        })
    }

    /// Takes the images through the gate of the other album.
    async fn admit(&self, node: &Handle) -> Result<(Terms, Admitted)> {
        let arrivals = self.views.iter().map(|view| Arrival::of(&view.image)).collect();
        let admission = admit(node, self.to, &Way::Copy { from: self.from }, arrivals).await?;

        let unasked = if admission.takes_comments { WhoseComments::Own } else { WhoseComments::None };
        let comments = self.comments.unwrap_or(unasked);
        let terms = Terms {
            twins: Twins(admission.twins),
            takes_places: admission.takes_places,
            takes_places_of_others: !node.strip_gps.is_on().await,
            comments,
        };
        Ok((terms, admission.admitted))
    }

    /// A report that says only what does not go along.
    fn what_stays_behind(&self, node: &Snapshot, from: &Album, to: &Album, terms: &Terms) -> CopiedImages {
        let mut raters = BTreeSet::new();
        let (mut own_comments, mut others_comments) = (0, 0);

        for file in self.views.iter().map(|view| view.image.hash) {
            // Another member's stars are about the file that they have seen.
            let goes_along = |user: &UserId| {
                let is_in_both =
                    [from, to].iter().all(|album| node.engine.members(album).may(user, Role::Viewer));
                Some(*user) == node.user() || (is_in_both && !terms.twins.has(&file))
            };
            raters.extend(from.ratings(&file).map(|(user, _)| user).filter(|user| !goes_along(user)));

            for comment in from.comments(&file) {
                match WhoseComments::Own.includes(node, from, &comment) {
                    true => own_comments += 1,
                    false => others_comments += 1,
                }
            }
        }

        let mut stars_left: Vec<String> = raters.iter().map(|user| node.name_of(user)).collect();
        stars_left.sort();
        let count_if = |count: u64, is_so: bool| (count > 0 && is_so).then_some(count);
        let are_own_private = self.comments.is_none() && terms.comments == WhoseComments::None;

        CopiedImages {
            could_be_chapter: !self.is_move
                && to.image_count() == 0
                && from.listed_users() == to.listed_users(),
            stars_left,
            comments_left: count_if(others_comments, terms.comments != WhoseComments::All),
            comments_quoted: count_if(others_comments, terms.comments == WhoseComments::All),
            private_comments_left: count_if(own_comments, are_own_private),
            ..CopiedImages::default()
        }
    }

    /// The files that this machine lacks and needs: the members of the other album can get them only from here.
    fn missing_files(&self, node: &Snapshot) -> Result<Vec<BlobHash>> {
        let to = album_here(node, self.to)?;
        let custody_here = node::custody::Custody::of(node, album_here(node, self.from)?);
        let custody_there = node::custody::Custody::of(node, to);

        // The other album may list a photo of which only this one's members have a copy. After a move theirs would be trash.
        let depends_on_this_album = |file: &BlobHash| {
            self.is_move && custody_here.verdict(file).exists() && !custody_there.verdict(file).exists()
        };
        let is_needed = |file: &BlobHash| to.images_of_blob(file).is_empty() || depends_on_this_album(file);

        let images = self.views.iter().map(|view| &view.image).filter(|image| is_needed(&image.hash));
        let files = images
            .flat_map(|image| image.preview.map(|preview| preview.hash).into_iter().chain([image.hash]));
        Ok(files.filter(|file| !node.engine.is_here(file)).collect())
    }

    /// The entries and notes for the other album, with the report and the files that they name.
    fn copies(
        &self,
        node: &Snapshot,
        terms: &Terms,
    ) -> Result<((CopiedImages, BTreeSet<BlobHash>), AlbumId, Wish)> {
        let (from, to) = (album_here(node, self.from)?, album_here(node, self.to)?);
        rights::require_role(node, to, Role::Contributor)?;
        let me = node.user().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let (mut copied, mut already, mut files) = (Vec::new(), Vec::new(), BTreeMap::new());
        let now = clock_ms();

        let twins = &terms.twins;
        let mut stripped = Vec::new();
        let mut entries = Copies::new(from, to, me, now);
        for view in &self.views {
            let file = view.image.hash;
            let is_new = *files.entry(file).or_insert_with(|| !to.has_file(&twins.target_of(file)));
            if is_new {
                // Nobody else has added a twin, so it cannot be said to be theirs.
                let author = if twins.has(&file) { me } else { view.added_by };
                entries.add_entry(author, twins.entry_for(new_entry(node, from, view, now)?));
                stripped.extend(twins.has(&file).then(|| view.name.clone()));
            }
            if is_new { &mut copied } else { &mut already }
                .push(RemovedEntry { hash: twins.target_of(file).into(), ..RemovedEntry::of(view.clone()) });
        }
        let facts = entries.into_facts();
        let new_images =
            facts.iter().filter_map(|fact| if let Fact::Image(image) = fact { Some(image) } else { None });
        let new_files = stored_files(new_images);

        let mut draft = crdt::Draft { facts, removes: Vec::new() };
        if self.is_move || apart::others_can_edit(node, to) {
            self.renew_known_entries(node, to, twins, Copies::new(from, to, me, now), &mut draft);
        }
        let in_sight = if self.among_all { library_with(node, from) } else { vec![from] };
        let people =
            words::people(node, words::sources(Detail::People, &in_sight), to, files.keys(), twins, now)?;
        draft.facts.extend(people.into_iter().map(Fact::from));

        let stacks = node::stacks::current(node, from);
        let is_move = self.is_move;
        let mut corrections = Vec::new();
        for (&file, &is_new) in &files {
            let top = stacks.top_above(&file).unwrap_or(file);
            let target = twins.target_of(file);
            let words = words::Words {
                node,
                from,
                to,
                file,
                target,
                top,
                in_sight: &in_sight,
                is_new,
                is_move,
                terms,
                copied: &files,
                now,
            };
            words.add_to(&mut draft);
            corrections.extend(words.corrections().map(Fact::from));
        }
        crdt::overruled::mark_as_typed(&mut draft.facts);

        // A command has the time of its first fact, which therefore must not be an old correction.
        if draft.facts.is_empty() {
            crdt::overruled::mark_as_imported(&mut corrections, now);
        }
        draft.facts.extend(corrections);

        let mut stars = Copies::new(from, to, me, now);
        stars.add_stars(files.into_keys().filter(|file| !twins.has(file)));
        draft.facts.extend(stars.into_facts());

        let seen_by = if copied.is_empty() { Vec::new() } else { Publication::following(node, to) };
        let chosen_files = self.views.iter().map(|view| view.image.hash);
        let done = chosen_files.filter(|file| is_move || !to.has_file(&twins.target_of(*file)));
        let report = CopiedImages {
            photos: Photos::of_album(node, from).count_tops(done),
            album: from.name().to_owned(),
            to: to.name().to_owned(),
            to_id: self.to.into(),
            copied,
            already,
            left: self.left.clone(),
            seen_by,
            stripped,
            ..self.what_stays_behind(node, from, to, terms)
        };
        Ok(((report, new_files), self.to, Wish::Draft(draft)))
    }

    /// Gives each image that the other album has already a new entry, under the name that it has there. Somebody may be removing
    /// the old one, and a moved photo would then be in neither album.
    fn renew_known_entries(
        &self,
        node: &Snapshot,
        to: &Album,
        twins: &Twins,
        mut copies: Copies<'_>,
        draft: &mut crdt::Draft,
    ) {
        let mut renewed_files = BTreeSet::new();
        for view in self.views.iter().filter(|view| renewed_files.insert(view.image.hash)) {
            let entries = to.images_of_blob(&twins.target_of(view.image.hash)).into_iter();
            let Some(entry) = entries.min_by_key(|entry| entry.image.name != view.image.name) else {
                continue;
            };

            if Some(view.added_by) == node.user() || twins.has(&view.image.hash) {
                let renewal = again::draft(node, to, &entry);
                draft.facts.extend(renewal.facts);
                draft.removes.extend(renewal.removes);
            } else if let Some(Fact::Image(as_written)) = to.read_fact(&entry.id) {
                // The new entry is its author's too, who could otherwise not take the photo out.
                copies.add_entry(view.added_by, as_written);

                let is_earlier_copy = |other: &ImageView| {
                    Some(other.user) == node.user()
                        && other.added_by == view.added_by
                        && other.image.name == entry.image.name
                };
                let earlier = to.images_of_blob(&view.image.hash).into_iter().filter(is_earlier_copy);
                draft.removes.extend(earlier.map(|other| other.id));
            }
        }
        draft.facts.extend(copies.into_facts());
    }

    /// The removal of those of the images that are still in their album.
    fn removal(&self, node: &Snapshot) -> Result<((), AlbumId, Wish)> {
        let from = album_here(node, self.from)?;
        require_right_to_remove(node, from, &self.removed)?;
        let ids = self.removed.iter().map(|view| view.id).filter(|id| from.is_fact_live(id)).collect();
        Ok(((), self.from, Wish::draft(Vec::new(), ids)))
    }
}

/// The entry of an image in the other album, with the name that it has now. A mended date stays a note, so that it can be cleared.
/// Errors: `not_found` if the file is not here.
fn new_entry(node: &Snapshot, from: &Album, view: &ImageView, now: u64) -> Result<Image> {
    let stays_here = |file: &BlobHash| node.engine.is_here(file) && !node.engine.is_being_freed(file);
    if !stays_here(&view.image.hash) {
        let failure = transfers::not_here(node, &view.image.hash, &view.name);
        let message =
            format!("{}, so the other album could not get it; nothing was changed", failure.message);
        return Err(Failure { message, ..failure });
    }
    let taken = match from.fact(&view.id).map(|element| element.fact) {
        Some(Fact::Image(as_added)) => as_added.taken,
        _ => None,
    };
    let preview = view.image.preview.filter(|preview| stays_here(&preview.hash));
    Ok(Image { at: now, taken, preview, ..view.image.clone() })
}

/// Reads the originals that count as here, and fetches the damaged and vanished ones again. The other album has no other copy.
/// Errors: `not_found` if one does not come.
async fn replace_bad_originals(
    node: &Handle,
    views: &[ImageView],
    progress_sender: &ProgressSender,
) -> Result<()> {
    for (done, view) in views.iter().enumerate() {
        let progress = Progress::new("checking the originals", done as u64, views.len() as u64, "files");
        let _ = progress_sender.try_send(progress);

        let file = view.image.hash;
        if node.with(move |node| node.engine.is_here(&file)).await? && discard_if_damaged(node, file).await {
            transfers::require(node, file, &view.name, progress_sender).await?;
        }
    }
    Ok(())
}

/// Copies images to the other album, and for a move then removes them.
async fn copy(node: &Handle, transfer: Transfer, progress_sender: &ProgressSender) -> Result<CopiedImages> {
    let is_move = transfer.is_move;
    let make_plan = move |node: &Snapshot| {
        let plan = Plan::make(node, &transfer)?;
        Ok::<_, Failure>((plan.missing_files(node)?, plan))
    };
    let (missing_files, plan) = node.read_snapshot(make_plan).await??;
    if !missing_files.is_empty() {
        transfers::download(node, missing_files, "the originals", progress_sender).await?;
    }
    Box::pin(replace_bad_originals(node, &plan.views, progress_sender)).await?;
    let (terms, admitted) = Box::pin(plan.admit(node)).await?;

    let make_copies = move |node: &Snapshot| {
        plan.copies(node, &terms).map(|(outcome, to, wish)| ((outcome, plan), to, wish))
    };
    let (((mut report, files), plan), edit) = plan_edit(node, Origin::Person, make_copies).await?;
    let are_still_here = |node: &Node, files: &BTreeSet<BlobHash>| {
        let message = "one of these files was freed while it was being copied; nothing was changed";
        let is_so = files.iter().all(|file| node.engine.is_here(file) && !node.engine.is_being_freed(file));
        is_so.then_some(()).ok_or_else(|| Failure::new(Code::Busy, message, "type the command again"))
    };
    let copy = edit.with(admitted).write_if(node, files, Box::new(are_still_here)).await?;
    report.id = copy.map(|command| command.hex());
    if !plan.out_of_reach.is_empty() {
        let message =
            format!("not on this computer, so not copied: {}", human::list_names(&plan.out_of_reach, 10));
        let hint = format!("you were removed from {}; ask one of its members for these files", report.album);
        return Err(Failure::new(Code::Partial, message, hint).with_reply(report));
    }

    if !is_move {
        return Ok(report);
    }
    let (from, to) = (plan.from, plan.to);
    let remove =
        async { plan_edit(node, Origin::Person, move |node| plan.removal(node)).await?.1.write(node).await };
    let removal = remove.await.map_err(|failure| {
        let message = format!("they were copied, but stay in {} too: {}", report.album, failure.message);
        Failure { code: Code::Partial, message, ..failure }.with_reply(report.clone())
    })?;
    if let Some((copy, removal)) = copy.zip(removal) {
        undoing::link(node, (to, copy), (from, removal)).await;
    }
    Ok(CopiedImages { moved: true, ..report })
}

impl Show for CopiedImages {
    fn changed_photo_count(&self) -> Option<u64> {
        (!self.moved).then(|| self.photos.get())
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album to to_id moved id copied already left seen_by stripped")
                .visitor_details("stars_left comments_left")
                .full_details("comments_quoted"),
        )
    }

    fn undo_id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (from, to) = (clean(&self.album), clean(&self.to));
        let already = RemovedEntry::names_for_people(self.already.iter());
        let verb = if self.moved { "moved" } else { "copied" };
        let files = self.copied.iter().chain(self.already.iter().filter(|_| self.moved));

        let count = self.photos.with_files(files.clone().count() as u64);
        let done = RemovedEntry::names_for_people(files);
        let out = match done.is_empty() {
            true => format!("copied no image from {from} to {to}\n"),
            false => format!("{verb} {count} from {from} to {to}: {}\n", human::list_names(&done, 5)),
        };
        let notes = names_note(&format!("in {to} already"), &already, 5);
        let other_album = format!("--album {}", quote_if_needed(&self.to));
        let undo = if self.moved || self.id.is_some() { ", \0/undo" } else { "" };
        let mut next = format!("\0/getImages {other_album}{undo}");
        if self.could_be_chapter && !self.copied.is_empty() {
            next += &format!(
                "; both albums have the same members, so \0/chapter {} NAME would do without copies",
                as_argument(&self.to)
            );
        }
        let notes = notes + &left_note(&self.left) + &audience_line(&self.seen_by) + &self.words_notes();
        Page { out, notes, next: Some(next) }
    }
}

impl CopiedImages {
    /// Says what became of places, stars and comments.
    fn words_notes(&self) -> String {
        let mut notes = names_note("copied without the location, as strip_gps is on", &self.stripped, 5);
        if self.moved && !self.stripped.is_empty() {
            notes += &format!("the files with the location are in the trash of {}\n", clean(&self.album));
        }

        if let Some(count) = self.private_comments_left {
            let comments = human::count(count, "private comment stays", "private comments stay");
            notes += &format!("{comments} behind; --comments own takes them along\n");
        }
        if !self.stars_left.is_empty() {
            let users = human::list_names(&self.stars_left, 10);
            let unchanged = if self.stripped.is_empty() { "" } else { ", with unchanged files" };
            notes += &format!(
                "the stars of {users} stay behind: only those of members of both albums go along{unchanged}\n"
            );
        }
        if let Some(count) = self.comments_left {
            let comments =
                human::count(count, "comment of another person stays", "comments of other people stay");
            notes += &format!("{comments} behind; --comments all takes them along\n");
        }
        if let Some(count) = self.comments_quoted {
            let comments = human::count(count, "comment of another person", "comments of other people");
            notes += &format!("{comments} can be read there too; --comments own leaves them behind\n");
        }
        notes
    }
}

/// The chosen photos, or with `only_here` those that are in no other album.
fn photos_to_transfer(page: &mut PageInput<'_>) -> Result<ImageChoice> {
    if !page.get::<bool>("only_here")? {
        return page.stacks();
    }

    let select = SelectFlags::of_entries(photos_only_in(page.node, page.album_itself()?));
    Ok(ImageChoice { names: Vec::new(), select }.with_stacks(true))
}
