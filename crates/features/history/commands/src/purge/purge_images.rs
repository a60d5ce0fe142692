//! `purge`: deletes images for good. Without `--yes` the node first asks, with the facts in a [`PurgeQuestion`].
//!
//! Effects of `purge`: ends a file.

use commands_core::changes::purged::{purged_images, purged_named};
use crdt::fact::Image;
use crdt::purge::{PurgePlan, PurgedEntry};
use crdt::story::GoneView;
use crdt::{Found, ImageView};
use engine::purge::{Progress, draft, plans_for_trash};
use node::custody::{Custody, Place};
use node::images::view::ambiguous_name_failure;
use node::purge::for_adders;
use node::stacks::{Reach, Stacks};
use unicode_normalization::UnicodeNormalization as _;

use super::kept_by_adder::KeptByAdder;
use super::other_albums::AlsoInAlbum;
use super::purges::{DeviceState, device_rows, device_states};
use albums_commands::albums::succession_notes::of_purges_out_of_reach;
use albums_commands::albums::succession_texts::{SuccessionKind, SuccessionNote};
use albums_commands::images::remove_image::uncovered_by_removal;
use commands_core::arguments::period;
use commands_core::changes::overruled::OverruledWork;
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;
use commands_core::selection::image_choice::{ImageChoice, removed_image_named, view_of_removed};
use commands_core::selection::select::{SelectFlags, StackFlags};
use commands_core::selection::short_names::Among;
use vaults_commands::continued::FormerVault;

/// How long the reply waits for the members' devices to confirm.
const CONFIRM_WAIT: Duration = Duration::from_secs(2);
const CONFIRM_INTERVAL: Duration = Duration::from_millis(100);
/// Most names in the line about images that go from the album.
const IN_ALBUM_SHOWN: usize = 20;

/// Permanently delete images for all members
///
/// The images can be in the album or in the trash. Their versions and previews are deleted too. This computer deletes the
/// files immediately. Other computers hide them immediately, and delete them after their setting purge_delay (7d by
/// default). Until then, you and the curators can cancel the purge with /restore.
///
/// You can purge the images that you were the first to add. Curators and the owner can purge any image. The command asks
/// you to confirm. If another member first added an image, the command says whether a copy is set aside for that member.
///
/// Purging a photo also purges its RAW file or Live Photo video.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype purge 'IMG_00*' --by bob --yes
  /purge sunset.jpg moon.jpg")]
pub struct Arguments {
    /// Names of images, or patterns
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: StackFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(ImageOrRemoved)].deleting());

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let which =
            ImageChoice { names: self.names, select: self.select }.with_stacks(self.stacks.are_taken());
        Purge::task(Some(which.refuse_if_empty("\0/purge sunset.jpg")?), context)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Purge {
    /// `None`: the trash.
    pub which: Option<ImageChoice>,
    pub consent: Consent,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgeQuestion {
    pub album: String,
    pub images: Vec<PurgedImage>,
    /// How many of the files no other machine is known to have.
    pub last_copies: u64,
    /// Which these are. The gallery counts each once for all albums.
    #[serde(skip)]
    pub last_files: Vec<BlobHash>,
    /// This machine's `purge_delay`, in seconds.
    pub delay: u64,
    /// A hash of the entries that would go.
    pub fingerprint: String,
    #[serde(flatten)]
    pub remarks: PurgeRemarks,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgedImages {
    pub album: String,
    /// Id of the command, hex; `null` if there was nothing to purge.
    pub id: Option<String>,
    pub purged: Vec<PurgedImage>,
    /// Number of images that stay in the trash: the user may not purge them, or the album has them or versions of them.
    pub left: u64,
    /// How many of the chosen files no other machine is known to have.
    pub last_copies: u64,
    /// This machine's `purge_delay`, in seconds.
    pub delay: u64,
    /// This machine first, then the members' devices that it knows.
    pub devices: Vec<DeviceState>,
    #[serde(flatten)]
    pub remarks: PurgeRemarks,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgedImage {
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub size: u64,
    /// Whether it is a version that goes along with photos.
    pub is_version: bool,
    /// Whether it goes from the album, and not from the trash.
    pub in_album: bool,
    /// Whether only the purge hides it, because the user may not remove its entry. Scripts know it by this name.
    pub shown_by_older: bool,
}

impl Purge {
    pub(super) fn task(which: Option<ImageChoice>, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Purge { which, consent: Consent::Ask }.in_album(context.album()).into()))
    }

    /// Asks whether to purge what `facts` lists.
    fn question(self, album: Option<AlbumLabel>, facts: PurgeQuestion) -> Question {
        let confirmed = Self { consent: Consent::Listed(facts.fingerprint.clone()), ..self }.in_album(album);
        Question::about(
            facts,
            "Delete permanently?",
            confirmed,
            Otherwise::Stop("nothing was deleted".to_owned()),
        )
    }

    /// Also returns what is to be written.
    fn plan(self, album_label: Option<&str>, node: &Snapshot) -> Result<(Planned, AlbumId, Wish)> {
        let album = node.album(album_label)?;
        rights::require_role(node, album, Role::Contributor)?;
        let user = node.user().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let (plans, left) = match self.which {
            Some(which) => (plan_chosen(node, album, &user, which, &self.consent)?, 0),
            None => plan_trash(album, &user),
        };
        let draft = draft(album, &user, &plans, clock_ms(), false);
        let entries = plans.iter().flat_map(|plan| &plan.entries).map(|entry| (entry.id, entry));
        let entries: BTreeMap<_, _> = entries.collect();
        let fingerprint = entries.keys().fold(blake3::Hasher::new(), |mut hasher, id| {
            hasher.update(&id.header.0).update(&id.seq.to_le_bytes());
            hasher
        });
        let fingerprint = fingerprint.finalize().to_hex().to_string();
        let images = list_images(&plans, entries.into_values(), &draft.removes.iter().copied().collect());
        let custody = Custody::of(node, album);
        let (set_aside_by, kept_here) = kept_by_adders(node, album, &user, &plans);
        let out_of_reach = of_purges_out_of_reach(node, album).filter(|_| !plans.is_empty());
        let mut remarks = PurgeRemarks {
            set_aside_by,
            also_in: AlsoInAlbum::find(node, album.id(), &plans),
            successions: out_of_reach.into_iter().collect(),
            ..PurgeRemarks::default()
        };
        let stays_for_other_album = |file: &BlobHash| {
            let mut others = remarks.also_in.iter().map(|other| other.album_id.0);
            node.engine.is_here(file)
                && others.any(|id| node.engine.album(&id).is_some_and(|it| it.names_blob(file)))
        };
        let last_files: Vec<BlobHash> = plans
            .iter()
            .filter(|plan| !kept_here.contains(&plan.file) && !stays_for_other_album(&plan.file))
            .filter(|plan| !custody.verdict_of(&plan.file, |place| *place != Place::ThisHome).exists())
            .map(|plan| plan.file)
            .collect();
        let last_copies = last_files.len() as u64;
        remarks.recoverable = Recoverable::find(node, last_files.clone());

        let hashes = images.iter().filter(|_| self.consent == Consent::Ask).map(|image| image.hash.0);
        let overruled = OverruledWork::in_trash(node, album, &hashes.collect());

        let (id, album, delay) = (album.id(), album.name().to_owned(), node::purge::delay(node).as_secs());
        match self.consent {
            Consent::Ask if !plans.is_empty() => {
                let remarks = PurgeRemarks { overruled, ..remarks };
                let question =
                    PurgeQuestion { album, images, last_copies, last_files, delay, fingerprint, remarks };
                return Ok((Planned::Question(question), id, Wish::draft(Vec::new(), Vec::new())));
            }
            consent if !plans.is_empty() && !consent.covers(&Consent::Listed(fingerprint.clone())) => {
                let message = "these images changed while you were asked; nothing was deleted";
                return Err(Failure::new(Code::Busy, message, "type the command again"));
            }
            _ => {}
        }
        let purged = PurgedImages {
            album,
            id: None,
            purged: images,
            left,
            last_copies,
            delay,
            devices: Vec::new(),
            remarks,
        };
        Ok((Planned::Purge(purged), id, Wish::Draft(draft)))
    }
}

enum Planned {
    Question(PurgeQuestion),
    /// The reply, still without its id and its devices.
    Purge(PurgedImages),
}

/// What the reply and the question both say besides the list of images.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PurgeRemarks {
    /// That members use another album instead, and keep there what is purged in this one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    successions: Vec<SuccessionNote>,
    /// The members whose computers set some of the images aside.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    set_aside_by: Vec<KeptByAdder>,
    /// The other albums that go on showing some of the images.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    also_in: Vec<AlsoInAlbum>,
    /// The vaults from before the album was continued that keep some of the files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_vaults: Vec<FormerVault>,
    /// Of the question: the changes to these images that lost a conflict.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overruled: Vec<OverruledWork>,
    /// The last copies that a backup, an export or another computer's vault has too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    recoverable: Vec<Recoverable>,
}

impl PurgeRemarks {
    /// How many of the last copies have no way back.
    fn without_way_back(&self, last_copies: u64) -> u64 {
        let recoverable: usize = self.recoverable.iter().map(|found| found.files.len()).sum();
        last_copies.saturating_sub(recoverable as u64)
    }
}

impl Command for Purge {
    const NAME: &str = "purge";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| match &request.which {
        Some(which) => uncovered_by_removal(node, node.album(label)?, which),
        None => Ok(Vec::new()),
    });
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("purge", |page| {
        Ok(Purge { which: page.if_chosen(PageInput::stacks_or_trash)?, consent: page.get("consent")? }
            .in_album(page.album()?)
            .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = PurgedImages;

    fn agree(&mut self) {
        self.consent = Consent::All;
    }

    fn selection(&mut self) -> Option<&mut SelectFlags> {
        Some(&mut self.which.as_mut()?.select)
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        let names = TypedNames::new(&mut self.which.as_mut()?.names);
        Some(names.among(Among::AlbumAndTrash).for_deletion())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (request, label) = (self.clone(), call.album.clone());
        let (planned, edit) =
            plan_edit(call.node, Origin::Person, move |node| request.plan(label.as_deref(), node)).await?;
        let album = edit.album();

        let mut purged = match planned {
            Planned::Purge(purged) => purged,
            Planned::Question(mut facts) => {
                let files = facts.images.iter().map(|image| image.hash.0).collect();
                facts.remarks.former_vaults =
                    Box::pin(vaults_commands::continued::keeping(call.node, album, files)).await?;
                return Err(self.question(call.album, facts).because("this deletes permanently"));
            }
        };

        let Some(command) = edit.write(call.node).await? else { return Ok(purged) };
        purged.id = Some(command.hex());

        // By name too, as the original may not be here to compare with, or was added without its place.
        let (blobs, names) =
            (call.node.blobs.clone(), purged.purged.iter().map(|it| it.name.clone()).collect());
        // What cannot be deleted now expires within a week.
        let _ = blocking(move || blobs.remove_uploads_named(&names)).await;

        let files = purged.purged.iter().map(|image| (image.hash.0, image.size));
        let files = files.collect();
        let features: Vec<_> = call.node.features.iter().collect();
        for feature in features {
            feature.after_own_purge(call.node, album, &files).await?;
        }

        purged.devices = delete_and_ask(call.node, album, command).await?;
        note_confirmed(call.node, album, &purged.purged, &mut purged.remarks.set_aside_by).await?;
        purged.remarks.former_vaults =
            vaults_commands::continued::with_purged_files(call.node, album).await?;
        Ok(purged)
    }
}

/// Deletes the files here, and gives the members' devices a moment to confirm.
async fn delete_and_ask(node: &Handle, album: AlbumId, command: CommandId) -> Result<Vec<DeviceState>> {
    let deadline = tokio::time::Instant::now() + CONFIRM_WAIT;
    let read_ops = move |node: &Snapshot| {
        let purges = album_here(node, album)?.purges().into_iter().filter(|purge| purge.command == command);
        Ok::<BTreeSet<_>, Failure>(purges.map(|purge| purge.id.header).collect())
    };
    let ops = node.read_snapshot(read_ops).await??;
    loop {
        node::purge::sweep(node).await;
        node::purge::ask_members(node, album, CONFIRM_WAIT).await;

        let time_left = deadline.saturating_duration_since(tokio::time::Instant::now());
        Box::pin(for_adders::wait_for_word(node, album, time_left)).await;

        let ops = ops.clone();
        let read_states = move |node: &Snapshot| {
            let is_done_here =
                ops.iter().all(|op| node::purge::progress(node, &album, op) > Progress::Hidden);
            Ok::<_, Failure>((is_done_here, device_states(node, album_here(node, album)?, &ops)))
        };
        let (is_done_here, devices) = node.read_snapshot(read_states).await??;
        if (is_done_here && devices.iter().all(DeviceState::has_answered))
            || tokio::time::Instant::now() >= deadline
        {
            return Ok(devices);
        }
        tokio::time::sleep(CONFIRM_INTERVAL).await;
    }
}

/// Corrects what was planned by what the first adders have answered meanwhile.
async fn note_confirmed(
    node: &Handle,
    album: AlbumId,
    images: &[PurgedImage],
    adders: &mut [KeptByAdder],
) -> Result<()> {
    let read = move |node: &Snapshot| {
        let confirmed = for_adders::confirmed_in(node, album).into_iter();
        confirmed.map(|(user, file)| (node.name_of(&user), Hex(file))).collect::<BTreeSet<_>>()
    };
    let confirmed = node.read_snapshot(read).await?;

    for adder in adders {
        // Two files may have one name, which counts as confirmed only if both are.
        let is_open = |image: &&PurgedImage| !confirmed.contains(&(adder.user.clone(), image.hash));
        let open_names: BTreeSet<&String> = images.iter().filter(is_open).map(|image| &image.name).collect();

        adder.confirmed = adder.images.iter().filter(|name| !open_names.contains(name)).cloned().collect();
        adder.here.retain(|name| open_names.contains(name));
    }
    Ok(())
}

/// Finds the chosen images in the album and in its trash, and checks that the user may purge them all.
fn plan_chosen(
    node: &Snapshot,
    album: &Album,
    user: &UserId,
    which: ImageChoice,
    consent: &Consent,
) -> Result<Vec<PurgePlan>> {
    let gone = album.gone();
    let list_all = || album.images().chain(gone.iter().map(view_of_removed)).collect::<Vec<_>>();
    let find_one = |name: &str| match (
        image_named(album, name),
        removed_image_named(&gone, &name.nfc().collect::<String>()),
    ) {
        (Ok(live), Found::One(removed)) => refuse_namesakes(name, live, &[removed]),
        (Ok(live), Found::Ambiguous(removed)) => refuse_namesakes(name, live, &removed),
        (Err(failure), Found::One(view)) if failure.code == Code::NotFound => Ok(view_of_removed(view)),
        (Err(failure), Found::Ambiguous(views)) if failure.code == Code::NotFound => {
            Err(ambiguous_name_failure(name, views.iter().map(|it| it.name.clone()).collect()))
        }
        (Err(failure), _) if failure.code == Code::NotFound => {
            match purged_named(&purged_images(album), name).first() {
                Some((_, name)) => {
                    let hint = "\0/purges tells which devices have deleted it";
                    Err(Failure::new(Code::Exists, format!("{name} is purged already"), hint))
                }
                None => Err(failure),
            }
        }
        (view, _) => view,
    };
    let (takes_pairs, which) =
        (which.select.stacks, which.with_stacks(false).refuse_if_empty("\0/purge sunset.jpg")?);
    let mut views: Vec<ImageView> = which.find_among(node, album, list_all, find_one)?;
    if takes_pairs {
        // A JPEG in the trash takes no RAW along that was left in the album.
        let (live, removed): (Vec<ImageView>, Vec<_>) =
            list_all().into_iter().partition(|view| album.is_fact_live(&view.id));
        let chosen_ids: BTreeSet<_> = views.iter().map(|view| view.id).collect();
        for part in [live, removed] {
            let chosen = part.iter().filter(|view| chosen_ids.contains(&view.id)).map(|view| view.image.hash);
            let others = BTreeSet::from_iter(Stacks::within(album, &part).others(chosen, Reach::PairBeneath));
            views.extend(part.into_iter().filter(|view| others.contains(&view.image.hash)));
        }
    }
    let plans = album.plan_purges(user, &views.iter().map(|view| view.image.hash).collect());
    let refused: Vec<&PurgePlan> = plans.iter().filter(|plan| !plan.is_allowed).collect();
    let Some(plan) = refused.first() else {
        if *consent == Consent::All {
            refuse_unchosen_twins(album, &views)?;
        }
        return Ok(plans);
    };
    let name = views.iter().find(|view| view.image.hash == plan.file).map_or("", |view| &view.name);
    let adders: Vec<UserId> = plan.first_adders.iter().copied().collect();
    let adder_names = human::list_names(&adders.iter().map(|it| node.name_of(it)).collect::<Vec<_>>(), 3);
    let (message, mut hint) = match adders.len() {
        1 => (
            format!("only who first added {name} ({adder_names}) and curators can purge it"),
            rights::whom_to_ask(node, album, &adders),
        ),
        _ => (
            format!("{adder_names} each added {name}, so only curators can purge it"),
            rights::whom_to_ask(node, album, &[]),
        ),
    };
    if refused.len() < plans.len() {
        let (count, total) = (refused.len(), plans.len());
        hint += &format!(
            "; you cannot purge {count} of these {total} files: --by with your name leaves them out"
        );
    }
    Err(Failure::new(Code::Denied, message, hint))
}

/// Errors: `ambiguous` if the name of the image `live` also means another file in the trash.
fn refuse_namesakes(name: &str, live: ImageView, removed: &[&GoneView]) -> Result<ImageView> {
    let choice = |image: &crdt::fact::Image, place: &str| {
        format!("{} (in the {place}, {})", human::short_id(&image.hash.hex()), human::bytes(image.size))
    };
    let others = removed.iter().filter(|view| view.image.hash != live.image.hash);
    let mut choices: Vec<String> = others.map(|view| choice(&view.image, "trash")).collect();
    if choices.is_empty() {
        return Ok(live);
    }
    choices.push(choice(&live.image, "album"));
    Err(ambiguous_name_failure(name, choices))
}

/// A purge takes a file under all its names. Errors: `ambiguous` if a file of the album is chosen only by a name in the trash.
fn refuse_unchosen_twins(album: &Album, chosen: &[ImageView]) -> Result<()> {
    let live = chosen.iter().filter(|view| album.is_fact_live(&view.id));
    let chosen_in_album: BTreeSet<BlobHash> = live.map(|view| view.image.hash).collect();
    for view in chosen.iter().filter(|view| !chosen_in_album.contains(&view.image.hash)) {
        if let Some(twin) = album.images_of_blob(&view.image.hash).first() {
            let message = format!(
                "{} in the trash is the same file as {} in the album; nothing was deleted",
                view.name, twin.name
            );
            let hint = format!(
                "it takes no disk space of its own; \0/purge {} deletes both",
                as_argument(&twin.name)
            );
            return Err(Failure::new(Code::Ambiguous, message, hint));
        }
    }
    Ok(())
}

/// Returns the plans, and the number of images that stay in the trash.
fn plan_trash(album: &Album, user: &UserId) -> (Vec<PurgePlan>, u64) {
    let gone = album.gone();
    let plans = plans_for_trash(album, user, &gone.iter().map(|view| view.image.hash).collect());
    let going: BTreeSet<_> = plans.iter().flat_map(|plan| &plan.entries).map(|entry| entry.id).collect();
    (plans, gone.iter().filter(|view| !going.contains(&view.id)).count() as u64)
}

/// One image for each name and file, the chosen ones first.
fn list_images<'a>(
    plans: &[PurgePlan],
    entries: impl Iterator<Item = &'a PurgedEntry>,
    removes: &BTreeSet<crdt::FactId>,
) -> Vec<PurgedImage> {
    let chosen: BTreeSet<BlobHash> = plans.iter().map(|plan| plan.file).collect();
    // Emptying the trash chooses its versions too. Beside photos they are not named or counted as such.
    let has_original = plans.iter().flat_map(|plan| &plan.entries).any(|entry| entry.image.version.is_none());

    let mut images = BTreeMap::new();
    for PurgedEntry { id, image, is_live } in entries {
        let is_version = !chosen.contains(&image.hash) || (has_original && image.version.is_some());
        let listed = images.entry((is_version, &image.name, image.hash)).or_insert_with(|| PurgedImage {
            name: image.name.clone(),
            hash: image.hash.into(),
            size: image.size,
            is_version,
            in_album: false,
            shown_by_older: false,
        });
        listed.in_album |= *is_live;
        listed.shown_by_older |= *is_live && !removes.contains(id);
    }
    images.into_values().collect()
}

/// The other members who first added some of these images and have not removed them, and the images that this computer sets aside
/// for them.
fn kept_by_adders(
    node: &Snapshot,
    album: &Album,
    me: &UserId,
    plans: &[PurgePlan],
) -> (Vec<KeptByAdder>, BTreeSet<BlobHash>) {
    let entries = plans.iter().flat_map(|plan| &plan.entries);
    let images: BTreeMap<BlobHash, &Image> = entries.map(|entry| (entry.image.hash, &entry.image)).collect();
    let sorted_names = |files: &BTreeSet<BlobHash>| {
        let mut names: Vec<String> = files.iter().map(|file| images[file].name.clone()).collect();
        names.sort();
        names
    };

    let mut keepers = album.keepers_after_purge(&images.keys().copied().collect());
    keepers.remove(me);

    let mut adders = Vec::new();
    let mut kept_here = BTreeSet::new();
    for (user, files) in keepers {
        let owed = for_adders::owed_if_purged(node, album, user, &files);
        kept_here.extend(owed.iter().copied());
        adders.push(KeptByAdder {
            user: node.name_of(&user),
            images: sorted_names(&files),
            here: sorted_names(&owed),
            confirmed: Vec::new(),
            may_delete: !for_adders::is_known_to_set_aside(node, album, user),
        });
    }
    (adders, kept_here)
}

fn names_of(images: &[PurgedImage], is_named: impl Fn(&PurgedImage) -> bool) -> Vec<String> {
    images.iter().filter(|image| is_named(image)).map(|image| image.name.clone()).collect()
}

/// `3 images (4.1 MB) from trip: a.jpg and b.jpg`, a line with the versions, and one with those in the album if others are not.
fn images_text(images: &[PurgedImage], album: &str) -> String {
    let (chosen, versions) = (names_of(images, |it| !it.is_version), names_of(images, |it| it.is_version));
    let bytes = human::bytes(images.iter().fold(0, |sum, image| image.size.saturating_add(sum)));
    let count = human::files(images.len() as u64);
    let text = format!("{count} ({bytes}) from {}: {}\n", shorten(album, 64), human::list_names(&chosen, 5));
    let text = match versions.len() {
        0 => text,
        1 => format!("{text}  with the version {}\n", human::list_names(&versions, 5)),
        _ => format!("{text}  with the versions {}\n", human::list_names(&versions, 5)),
    };
    let in_album = names_of(images, |it| it.in_album);
    if in_album.is_empty() || in_album.len() == images.len() {
        return text;
    }
    format!(
        "{text}  of these, in the album and NOT in the trash: {}\n",
        human::list_names(&in_album, IN_ALBUM_SHOWN)
    )
}

impl Show for PurgeQuestion {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_question("album images last_copies delay fingerprint")
                .visitor_details("successions former_vaults overruled")
                .full_details("set_aside_by also_in recoverable"),
        )
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let remarks = &self.remarks;
        let hashes: BTreeSet<_> = remarks.overruled.iter().filter_map(|work| work.hash).collect();
        let names = names_of(&self.images, |image| hashes.contains(&image.hash));

        let delay = period::text(Duration::from_secs(self.delay));
        let mut page = Page::from(format!(
            "This purges {}This computer deletes the files at once. Other members' computers hide them at once, and delete \
             them after their delay ({delay} here).\n",
            images_text(&self.images, &self.album)
        ));
        let gone = remarks.without_way_back(self.last_copies);
        if gone > 0 {
            let count = human::count(gone, "of them", "of them");
            page.out += &format!(
                "No other computer is known to have {count}: cancelling the purge cannot bring that back.\n"
            );
        }
        page.out.extend(remarks.recoverable.iter().map(Recoverable::line_for_purge));
        if !names.is_empty() {
            let names = human::list_names(&names, IN_ALBUM_SHOWN);
            page.out +=
                &format!("Somebody worked on {names} without knowing of the removal. That work goes too.\n");
        }
        page.out.extend(remarks.successions.iter().map(|note| note.line()));
        page.out.extend(remarks.set_aside_by.iter().map(KeptByAdder::line));
        page.out.extend(remarks.also_in.iter().map(AlsoInAlbum::line));
        page.notes.extend(remarks.former_vaults.iter().map(FormerVault::line));
        page
    }
}

impl Show for PurgedImages {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album id purged left last_copies delay devices")
                .visitor_details("successions former_vaults overruled")
                .full_details("set_aside_by also_in recoverable"),
        )
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let remarks = &self.remarks;
        let have_others_gone_on =
            remarks.successions.iter().any(|note| matches!(note.kind, SuccessionKind::PurgeOutOfReach));
        let nobody = if have_others_gone_on {
            "no other computer that stayed in this album"
        } else {
            "no other computer"
        };

        let mut page = self.report(paint, nobody, remarks.without_way_back(self.last_copies));
        page.notes.extend(remarks.recoverable.iter().map(Recoverable::line_for_purge));
        page.notes.extend(remarks.successions.iter().map(|note| note.line()));
        page.out.extend(remarks.set_aside_by.iter().map(KeptByAdder::line));
        page.out.extend(remarks.also_in.iter().map(AlsoInAlbum::line));
        page.notes.extend(remarks.former_vaults.iter().map(FormerVault::line));
        page
    }
}

impl PurgedImages {
    /// `nobody` begins the sentence about the last copies that are `gone` without a way back.
    fn report(&self, paint: Paint, nobody: &str, gone: u64) -> Page {
        let mut notes = match self.left {
            0 => String::new(),
            left => format!(
                "left in the trash: {} that others first added, or that the album has as a version or by another name\n",
                human::files(left)
            ),
        };
        let Some(id) = &self.id else {
            return Page {
                out: format!("nothing to purge in the trash of {}\n", shorten(&self.album, 64)),
                notes,
                next: None,
            };
        };
        if gone > 0 {
            let count = human::count(gone, "of them", "of them");
            notes +=
                &format!("{nobody} is known to have {count}: cancelling the purge cannot bring that back\n");
        }
        notes += "cannot be promised: saved or exported copies, backups, and computers that never connect again or run an older or \
                  changed program keep the files. An export that is kept current moves them into its folder removed/. Names, \
                  dates, hashes and ratings stay in the album's log. Captions, tags, comments, places and people are hidden, but \
                  stay in the signed history on the disks of all members, also of those who join later\n";
        let (id, delay) = (human::short_id(id), period::text(Duration::from_secs(self.delay)));
        let chosen: BTreeSet<_> = self.purged.iter().filter(|it| !it.is_version).map(|it| &it.hash).collect();
        let next = match self.devices.len() > 1 && self.delay > 0 && self.last_copies < chosen.len() as u64 {
            true => format!(
                "\0/purges tells who has confirmed; \0/undo {id} cancels it within {delay}, and gets the files from computers that have them"
            ),
            false => "\0/purges tells who has confirmed".to_owned(),
        };
        let out =
            format!("purged {}{}", images_text(&self.purged, &self.album), device_rows(&self.devices, paint));
        Page { out, notes, next: Some(next) }
    }
}
