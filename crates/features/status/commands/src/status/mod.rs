//! `status`: shows the state of this node: who is logged in, what is still to download, what was refused from others.
//!
//! Effects of `status`: none.

mod brief;
mod counts;
mod edit_conflicts;

use node::access::refused::{self, RefusedFrom};
use node::custody::{Custody, Level};
use node::health::diagnose::Finding;
use node::health::jobs::{JobKind, JobState};
use node::images::view::Losses;
use node::overruled::NotShown;
use node::purge::keepers::{PurgedByOthers, catch_up_with_purges, purged_by_others};
use node::storage::disk_room::{NoRoomFor, no_room_for};
use node::strategy_name;
use node::verify::version_audit::VersionCounts;
use vault_sync::{VaultState, VaultStatus};

use self::counts::{refused_text, versions_text};
use crate::health::access::AccessReport;
use crate::health::safety::SafetyCount;
use crate::health::{HealthDetails, JobStatus, LibraryHealth, RiskKind, Safety, cautions, jobs};
use crate::notices::alarms;
use crate::offline::with_offline_notice;
use crate::prompt::album_of_prompt;
use albums_commands::images::watched_status::WatchingState;
use commands_core::arguments::offered_line::flag_with_value;
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::further_copies::{MISSING_NAMED, MissingImages, originals_text};
use commands_core::common::holders::{FormerMembers, GoneOn, lost_hint_in};
use commands_core::common::open_purges::OpenPurge;
use commands_core::common::safety::SafetyCautionKind;
use commands_core::common::transfers::{Amount, Transfers, is_declined};
use commands_core::entrances::announcements::{Publication, links_text};
use commands_core::prelude::*;
use commands_core::selection::twins::LaterTwins;
use publish_commands::answering::waiting_photos;
use publish_commands::answering::waiting_photos::WaitingPhotos;
use storage_commands::delete_set_aside::SetAsideFolder;
use vaults_commands::rehearsed::last_rehearsals;

/// How long to wait for the first connection to the central, the server through which members find each other. After that the
/// answer calls it down.
const FIRST_CONNECT_WAIT: Duration = Duration::from_millis(500);

/// Show the state of your photos, account, downloads, connections
///
/// The output first says whether the photos of all albums are safe, and what to type if they are not. It lists each vault,
/// link, phone and folder that needs attention. The first home of a household reports this for all its people. The command
/// also shows your last backup and export, and looks for lost photos in them.
///
/// In a terminal, anything that is in order is left out. With -v, or in a pipe, the output also shows when you can turn the
/// computer off after adding images, how much disk space is used, and whether filtered versions match their recipes.
/// docs/reference/errors.md explains the terms.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype status -v
  calotype status --json
  /status")]
pub struct Status {}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeState {
    pub user: Option<String>,
    pub album: Option<String>,
    pub role: Option<String>,
    pub peers: u64,
    /// Bytes of images in the albums here that are not downloaded yet.
    pub pending_bytes: u64,
    pub pending_images: u64,
    /// Bytes a second that have come lately. Left out while nothing comes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download_rate: Option<u64>,
    /// How long it takes at that rate until all is here that can come now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds_left: Option<u64>,
    /// What has to be sent until the other members together have all images of this user. Left out if that is nothing and no
    /// image was added since the node started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_send: Option<Amount>,
    /// Those of the current album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vaults: Vec<VaultStatus>,
    pub disk_bytes: u64,
    /// What the disk has no room for: `images` or `changes`. Left out while it is not full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_full: Option<NoRoomFor>,
    /// Images that the connected members are not known to have, whole or in parts. One that is in two albums counts twice.
    pub only_copies: u64,
    /// Number of images that are known to be on at least two machines, online or not, and of those that are not.
    pub safe_images: u64,
    pub unsafe_images: u64,
    /// Number of the unsafe ones of which no copy is known, but which a machine that has not answered may have.
    pub unlocated_images: u64,
    /// The unsafe ones that no machine of a member has, by album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<LostImages>,
    /// Number of files that are set aside. They stay until the user deletes them.
    pub set_aside: u64,
    /// Number of images whose originals are fetched only when they are needed.
    pub previews_only: u64,
    /// The filtered versions here, counted by whether they are what their recipes give.
    pub versions: VersionCounts,
    /// What this machine computes differently from what its engines and encoders should give, in words. Versions that
    /// need it are neither made nor checked here. Empty on a sound machine.
    pub inexact: Vec<String>,
    /// `connected`, `down`, or `none` if nobody is logged in.
    pub central: String,
    pub central_address: Option<String>,
    /// While the central is down: the member's machine on which it runs, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub central_machine: Option<String>,
    /// The address on which this node accepts connections.
    pub peer_address: String,
    /// Whether this device was shut out of its account.
    pub revoked: bool,
    /// calotype's data folder.
    pub home: String,
    pub pid: u32,
    /// How changes are sent to other members: `op`, `delta`, `state`.
    pub replication: String,
    /// Messages of other devices that were refused since the start, by kind; docs/reference/errors.md lists them.
    pub refused: BTreeMap<String, u64>,
    /// The same by the member's device that sent it, as far as that is known, the worst first. Of what is refused on
    /// connections, at most 20 a second are counted with their sender.
    pub refused_from: Vec<RefusedFrom>,
    /// What is wrong with connected phones, in words.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phones: Vec<String>,
    /// Where the photos of all albums are. Unlike `safe_images`, it counts vaults, and the homes on one computer as one.
    pub safety: Safety,
    /// The background jobs of all albums.
    pub jobs: Vec<JobStatus>,
    /// The links by which people who are no members see any of the albums.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Publication>,
    /// Whether `offline` has cut all syncing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
    #[serde(flatten)]
    pub health: HealthDetails,
    #[serde(flatten)]
    pub watching: WatchingState,
    /// The size of the files that are set aside.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_aside_bytes: Option<u64>,
    /// How many of this user's changes lost a conflict, by album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_shown: Vec<NotShown>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edit_conflicts: Vec<edit_conflicts::EditConflicts>,
    /// The albums in which photos of visitors wait for a member.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_photos: Vec<WaitingPhotos>,
    /// The user's photos that others have purged, and that this computer lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub purged_by_others: Vec<PurgedByOthers>,
    /// The purges that may be a thief's, and that can still be cancelled.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_purges: Vec<OpenPurge>,
    /// The members who use a successor that the user does not follow.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gone_on: Vec<GoneOn>,
    /// For the albums in `lost`: those who have left them, and may still have the originals.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_members: Vec<FormerMembers>,
    /// What is wrong with the central and needs a person, as `doctor` reports it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub central_problems: Vec<Finding>,
    /// Whether all members who are online decline what is counted in `to_send`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unsent_declined: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LostImages {
    pub album: String,
    pub count: u64,
    /// The first few.
    pub names: Vec<String>,
}

impl NodeState {
    /// Adds an album to the fields that take a look at each image.
    ///
    /// Without `losses` the album is a hidden one, and counts for `only_copies` alone.
    fn count_copies<'a>(
        &mut self,
        node: &Snapshot,
        album: &'a Album,
        losses: Option<&Losses<'_>>,
        safety: &mut SafetyCount<'a>,
    ) {
        let engine = &node.engine;
        let custody = Custody::of(node, album);
        let twins = LaterTwins::of(album);
        let mut names = Vec::new();

        // These are needed only for a file that has no place in this album.
        let other_albums = std::cell::LazyCell::new(|| {
            let others = engine.albums().filter(|other| other.id() != album.id());
            others.map(|other| (other, Custody::of(node, other))).collect::<Vec<_>>()
        });
        let archives = node::custody::Archives::of(node, album.id());
        let has_place = |file: &BlobHash| {
            let verdict = custody.verdict(file);
            verdict.exists()
                || archives.with_more_places(file, &verdict).is_some()
                || other_albums
                    .iter()
                    .any(|(other, custody)| other.names_blob(file) && custody.verdict(file).exists())
        };

        let has_vaults = custody.vaults().next().is_some();
        let has_twins = twins.count() > 0;
        let unlocated_before = self.unlocated_images;
        let mut has_photos_only_here = false;
        safety.begin_album(album);

        for entry in album.entry_refs() {
            let outline = entry.outline();
            let crdt::Outline { file, size, .. } = outline;
            let verdict = custody.verdict_of_homes(&file);

            if let Some(losses) = losses {
                let with_vaults = if has_vaults { custody.verdict(&file) } else { verdict };
                safety.add(entry, &outline, &with_vaults, losses);
                has_photos_only_here |= matches!(with_vaults.level(), Level::OnlyHere);
            }
            if has_twins && twins.hides(entry) {
                continue;
            }

            let is_here = verdict.is_in_this_home;
            self.only_copies += u64::from(
                is_here
                    && !engine.held_elsewhere(&file)
                    && engine.bytes_only_here(&album.id(), &file, size) > 0
                    // Only the receipts tell of a photo that was in the trash when its holder connected.
                    && !custody.holders(&file).any(|home| home.is_online && !home.contact.is_cut_off),
            );
            let Some(losses) = losses else { continue };
            match verdict.households {
                // An entry that was added without a file.
                0 if outline.media.is_none() => continue,
                0 if has_place(&file) => self.unsafe_images += 1,
                0 => {
                    self.unsafe_images += 1;
                    if let Some(view) = entry.view().filter(|view| losses.is_lost(view)) {
                        names.push(view.name);
                        continue;
                    }
                    self.unlocated_images += 1;
                }
                1 => self.unsafe_images += 1,
                _ => self.safe_images += 1,
            }
            self.previews_only += u64::from(!is_here && engine.is_left_out(&file));
        }

        if let Some(gone) = commands_core::common::holders::gone_on_from(node, album) {
            let has_unlocated_images = self.unlocated_images > unlocated_before;
            self.gone_on.push(GoneOn { has_unlocated_images, has_photos_only_here, ..gone });
        }
        if !names.is_empty() {
            let count = names.len() as u64;
            names.sort();
            names.truncate(MISSING_NAMED);
            self.lost.push(LostImages { album: album.name().to_owned(), count, names });
            self.former_members.extend(FormerMembers::of(node, album));
        }
    }
}

impl Typed for Status {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Status {}.in_album(context.prompt_album()).into()))
    }
}

impl Command for Status {
    const NAME: &str = "status";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfAlbum;
    type Reply = NodeState;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let current = album_of_prompt(call.node, call.album).await?;
        let is_connecting = call.node.with(|node| node.signed_in && node.central.is_connecting());
        if is_connecting.await? {
            // An error is ignored: the state of the central is part of the answer.
            let _ = central::wait_for_client(call.node, FIRST_CONNECT_WAIT).await;
        }
        Box::pin(learn_own_devices(call.node)).await?;
        let (vaults, (), ()) = tokio::join!(
            Box::pin(vaults_commands::waiting::first_look(call.node, current)),
            Box::pin(node::custody::further::refresh(call.node)),
            absent_albums::search_vaults_briefly(call.node)
        );
        let vaults = vaults?;
        let blobs = call.node.blobs.clone();
        let (disk_bytes, room) = blocking(move || (blobs.shown_bytes().unwrap_or(0), blobs.room())).await;
        let inexact = Box::pin(node::verify::self_test::failures(call.node)).await;
        let aside_folders = SetAsideFolder::all(call.node).await;
        let set_aside: u64 = aside_folders.iter().map(|folder| folder.files.len() as u64).sum();
        let set_aside_bytes =
            (set_aside > 0).then(|| aside_folders.iter().map(|folder| folder.bytes).sum::<u64>());
        let phones = phones_commands::connections::warnings(call.node).await?;
        let jobs = jobs::statuses(call.node).await?;
        let not_shown = Box::pin(node::overruled::recent(call.node)).await?;
        let edit_conflicts = call.node.read_snapshot(edit_conflicts::EditConflicts::find).await?;
        let whole_home = call.node.load_whole_home().await?;
        let count = move |node: &Snapshot| {
            let mut counts = NodeState::default();
            let mut safety = SafetyCount::default();
            for album in node.engine.albums() {
                let losses = Losses::new(&node.engine, &node.known_devices, album);
                let losses = node::albums::Inventory::of(node).has(album).then_some(&losses);
                counts.count_copies(node, album, losses, &mut safety);
            }
            (counts, safety.finish(node, whole_home), cautions::of(node))
        };

        // Both pass over every entry, so each gets a thread.
        let count_transfers = |node: &Snapshot| Transfers::of(node, node.engine.albums());
        let (transfers, counted) =
            tokio::join!(call.node.read_snapshot(count_transfers), call.node.read_snapshot(count));
        let Transfers { missing, coming, unsent, has_new_images, unsent_files } = transfers?;
        let is_unsent_declined = Box::pin(is_declined(call.node, unsent_files)).await;
        let (counts, (safety, further_copies), cautions) = counted?;

        let read_state = move |node: &mut Node| {
            let download_rate =
                Some(node.handle.blob_traffic.download_rate()).filter(|rate| *rate > 0 && coming.bytes > 0);
            let (refused, refused_from) = refused::refusals(node);
            let account = node.account.as_ref().filter(|_| node.signed_in);
            let album = current.and_then(|id| node.engine.album(&id));
            let address = node.net.as_ref().map(|net| net.local_addr().to_string());
            NodeState {
                user: account.map(|account| account.name.clone()),
                album: album.map(|album| album.name().to_owned()),
                role: album.map(|album| rights::shown_role(node, album).to_string()),
                peers: node.engine.linked().count() as u64,
                pending_bytes: missing.bytes,
                pending_images: missing.images,
                download_rate,
                seconds_left: download_rate.map(|rate| coming.bytes.div_ceil(rate)),
                to_send: (has_new_images || unsent.bytes > 0).then_some(unsent),
                vaults,
                disk_bytes,
                disk_full: no_room_for(node, room),
                set_aside,
                versions: node.version_counts(),
                inexact,
                central: node.central.state_name(node.signed_in).into(),
                central_address: node.central.address.clone(),
                central_machine: central::central_machine(node).filter(|_| node.central.client.is_none()),
                peer_address: address.unwrap_or_default(),
                revoked: node.is_revoked(),
                home: node.shown_home().display().to_string(),
                pid: std::process::id(),
                replication: strategy_name(node.config.replication).into(),
                refused,
                refused_from,
                phones,
                safety,
                jobs,
                links: albums_commands::albums::list::known_albums(node)
                    .into_iter()
                    .flat_map(|album| album.links)
                    .collect(),
                set_aside_bytes,
                not_shown,
                edit_conflicts,
                is_unsent_declined,
                ..counts
            }
        };
        let state = call.node.with(read_state).await?;
        alarms::note_losses(call.node, !state.lost.is_empty()).await;

        let successions = call.node.read_snapshot(albums_commands::albums::succession_notes::of).await?;
        let missing_albums = AbsentAlbum::read_without_connecting(call.node).await?;
        let unlisted_files =
            Some(node::storage::unlisted::count_after_loss(call.node).await?).filter(|count| *count > 0);
        let mut health = HealthDetails {
            cautions,
            household: Vec::new(),
            successions,
            missing_albums,
            further_copies,
            unlisted_files,
            access: call.node.read_snapshot(AccessReport::of).await?,
            rehearsals: call.node.read_snapshot(last_rehearsals).await?,
        };
        Box::pin(health.add_household(call.node)).await;

        catch_up_with_purges(call.node).await?;

        let read_problems =
            |node: &mut Node| if node.signed_in { node.central.problems() } else { Vec::new() };
        Ok(NodeState {
            offline: call.node.is_offline(),
            health,
            watching: WatchingState::of(call.node),
            waiting_photos: call.node.read_snapshot(waiting_photos::count_in_all_albums).await?,
            purged_by_others: call.node.read_snapshot(purged_by_others).await?,
            open_purges: call.node.read_snapshot(OpenPurge::suspicious).await?,
            central_problems: call.node.with(read_problems).await?,
            ..state
        })
    }
}

/// A node that was started for this command would answer before it has heard of a computer that has joined the account.
async fn learn_own_devices(node: &Handle) -> Result<()> {
    let client =
        node.with(|node| node.central.client.clone().filter(|_| node::keep::is_starting(node))).await?;

    if let Some(client) = client {
        // An error is ignored: the state of the central is part of the answer.
        let _ = tokio::time::timeout(FIRST_CONNECT_WAIT, central::compare_devices(node, &client)).await;
    }
    Ok(())
}

impl Show for NodeState {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(self.rows(), paint)
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        Some(brief::page(self.clone(), paint))
    }

    fn names_commands(&self) -> bool {
        true
    }
}

impl NodeState {
    /// All rows of the page, each with its label.
    fn rows(&self) -> Vec<(&'static str, String)> {
        let or_word = |value: &Option<String>, other: &str| value.clone().unwrap_or_else(|| other.to_owned());
        let removals =
            self.health.cautions.iter().filter(|caution| caution.kind == SafetyCautionKind::Removed);
        let removed_from: Vec<&String> = removals.map(|caution| &caution.name).collect();
        let album = match (&self.album, self.role.as_deref()) {
            (Some(album), Some("none"))
                if self
                    .vaults
                    .iter()
                    .any(|it| matches!(it.state, VaultState::Waiting | VaultState::Fetching)) =>
            {
                format!("{album}, not a member")
            }
            (Some(album), Some("none")) => format!("{album}, no longer a member"),
            (Some(album), _) if removed_from.contains(&album) => {
                format!("{album}, no longer a member, says the central server or a vault")
            }
            (Some(album), Some(role)) => format!("{album}, {role}"),
            _ => or_word(&self.album, "none"),
        };
        let mut to_download = match (self.pending_images, self.pending_bytes) {
            (0, 0) => "nothing".to_owned(),
            (0, bytes) => format!("previews, {}", human::bytes(bytes)),
            (images, bytes) => Amount { images, bytes }.text(),
        };
        if let Some((rate, seconds)) = self.download_rate.zip(self.seconds_left) {
            to_download.push_str(&format!(", {}/s, {} left", human::bytes(rate), human::duration(seconds)));
        }
        // While nobody is there, the line of the photos says enough.
        let to_send = self.to_send.filter(|unsent| unsent.bytes == 0 || self.peers > 0);
        let may_stay_unsent = to_send.is_some_and(|unsent| unsent.bytes > 0) && !self.gone_on.is_empty();
        let mut to_send = to_send.map(|unsent| to_send_text(&unsent, self.still_lacking()));
        if let Some(unsent) = self.to_send.filter(|_| self.is_unsent_declined) {
            to_send = Some(format!("nothing; the computers that are online do not want {}", unsent.text()));
        }
        if let Some(text) = to_send.as_mut().filter(|_| may_stay_unsent) {
            text.push_str(
                ", but members who switched to another album never download what they have purged there",
            );
        }

        let has_unsent = self.to_send.is_some_and(|unsent| unsent.bytes > 0);
        if let Some(text) = to_send.as_mut().filter(|_| !removed_from.is_empty() && has_unsent) {
            text.push_str("; nothing is sent in an album from which you were removed");
        }

        // For a revoked computer the central is of no use, whether it runs or not.
        let central_state = if self.revoked { "closed to this computer" } else { &self.central };
        let central = match &self.central_address {
            Some(address) => format!("{central_state} {address}"),
            None => central_state.to_owned(),
        };
        let central = match &self.central_machine {
            Some(machine) => format!("{central}, on {machine}"),
            None => central,
        };
        let images = |count| human::files(count);
        let set_aside = match self.set_aside {
            0 => String::new(),
            n => format!(
                "{}{}, kept until you type \0/deleteSetAside; see \0/storage",
                human::files(n),
                self.set_aside_bytes.map(|bytes| format!(" ({})", human::bytes(bytes))).unwrap_or_default()
            ),
        };
        let unlocated = match self.unlocated_images {
            0 => String::new(),
            n if self.gone_on.iter().any(|gone| gone.has_unlocated_images) => format!(
                "no copy known of {}; members who switched to another album may have one; see \0/holders --copies 0",
                images(n)
            ),
            n => format!(
                "no copy known of {}, but not all computers have answered; see \0/holders --copies 0",
                images(n)
            ),
        };
        let previews_only = match self.previews_only {
            0 => String::new(),
            n => format!("; only previews of {}", images(n)),
        };
        let device = if self.revoked { "REVOKED: nobody accepts what it adds" } else { "" };
        // Only somebody who has chosen another way to send changes knows this word.
        let is_usual_replication = self.replication == strategy_name(engine::Strategy::Op);
        let replication = if is_usual_replication { String::new() } else { self.replication.clone() };
        let mut lines = vec![
            ("user", or_word(&self.user, "nobody yet")),
            ("album", album),
            ("peers", format!("{} linked", self.peers)),
            ("to download", to_download),
            ("to send", to_send.unwrap_or_default()),
            ("on disk", human::bytes(self.disk_bytes) + &previews_only),
            ("disk", self.disk_full.map(|lacking| format!("FULL: {}", lacking.text())).unwrap_or_default()),
            ("missing", unlocated),
            ("set aside", set_aside),
            ("versions", versions_text(&self.versions)),
            ("central", central.trim_end().to_owned()),
            ("address", self.peer_address.clone()),
            ("device", device.to_owned()),
            ("replication", replication),
            ("home", self.home.clone()),
            ("process", self.pid.to_string()),
        ];
        let before_disk = lines.iter().take_while(|(label, _)| *label != "on disk").count();
        lines.splice(
            before_disk..before_disk,
            self.vaults.iter().map(|it| ("vault", vault_text(it, self.offline))),
        );
        lines.splice(0..0, self.central_problems.iter().flat_map(problem_rows));
        if self.user.is_some() {
            lines.splice(0..0, LibraryHealth::rows(&self.safety, &self.jobs, &self.health));
        }
        lines.splice(0..0, self.former_members.iter().map(|former| ("ask", former.advice())));
        lines.splice(0..0, self.lost_rows(&self.health.further_copies.missing));
        lines.extend(self.purged_by_others.iter().flat_map(purged_rows));
        lines.extend(OpenPurge::lines(&self.open_purges).into_iter().map(|line| ("purged", line)));
        lines.extend(self.not_shown.iter().map(|work| ("conflict", work.text("\0/"))));
        lines.extend(self.edit_conflicts.iter().map(|conflicts| ("conflict", conflicts.text())));
        lines.extend(self.public_rows());
        lines.extend(self.waiting_photos.iter().map(|waiting| ("answers", waiting.text())));
        lines.extend(self.watched_folder_rows());
        lines.extend(self.watching.rows());
        lines.extend(self.other_job_rows());
        if !self.inexact.is_empty() {
            lines.push(("filters", format!("FAIL HERE: {}", self.inexact.join("; "))));
        }
        if let Some(refused) = refused_text(self) {
            lines.push(("refused", refused));
        }
        lines.retain(|(_, value)| !value.is_empty());
        lines
    }

    /// If backups or trees have some of the lost originals, `missing` has all of them.
    fn lost_rows(&self, missing: &[MissingImages]) -> Vec<(&'static str, String)> {
        if !missing.is_empty() {
            return missing.iter().flat_map(MissingImages::rows).collect();
        }

        let rows = |lost: &LostImages| {
            [("LOST", originals_text(&lost.album, lost.count, &lost.names)), ("", lost_hint_in(&lost.album))]
        };
        self.lost.iter().flat_map(rows).collect()
    }

    fn page_of(&self, lines: Vec<(&'static str, String)>, paint: Paint) -> Page {
        let rows: Vec<_> = lines
            .iter()
            .map(|(label, value)| vec![left(label).paint(|t| paint.dim(t)), sentence(value)])
            .collect();
        let next = match (&self.user, &self.album) {
            (None, _) => Some("\0/register NAME"),
            (_, None) => Some("\0/list, \0/createAlbum NAME, \0/enterAlbum NAME"),
            _ => None,
        };
        let page = Page { out: lay_out_rows("", &rows), notes: String::new(), next: next.map(str::to_owned) };
        with_offline_notice(page, self.offline)
    }

    fn still_lacking(&self) -> Option<StillLacking> {
        let only_here = self.safety.risk(RiskKind::OnlyHere);
        let is_at_risk = |gone: &GoneOn| only_here.is_some() && gone.has_photos_only_here;

        if !self.lost.is_empty() {
            Some(StillLacking::LostOriginals)
        } else if only_here.is_some_and(|risk| risk.in_several_homes > 0) {
            Some(StillLacking::OtherComputer)
        } else if self.gone_on.iter().any(is_at_risk) {
            Some(StillLacking::CopyThatCounts)
        } else {
            StillLacking::in_jobs(&self.jobs)
        }
    }

    /// A row for each album that has a link.
    fn public_rows(&self) -> Vec<(&'static str, String)> {
        let by_album = self.links.chunk_by(|one, next| one.album_id == next.album_id);
        let row = |links: &[Publication]| {
            ("public", format!("{}, by {}", shorten(&links[0].album, IMAGE_NAME_COLUMNS), links_text(links)))
        };
        by_album.map(row).collect()
    }

    /// A row for each watched folder, with the album that it feeds.
    fn watched_folder_rows(&self) -> Vec<(&'static str, String)> {
        let row = |job: &JobStatus| {
            let album = shorten(job.album.as_ref()?, IMAGE_NAME_COLUMNS);
            let mut text = format!("{}, for the album {album}", shorten(&job.name, REASON_COLUMNS));

            // A folder that is missing needs no attention, since it may be on a memory card. So no other row mentions it.
            if let Some(error) = job.reason_for_waiting() {
                text.push_str(&format!("; waiting, because {}", shorten(&error.message, REASON_COLUMNS)));
            }
            Some(("watching", text))
        };
        self.jobs.iter().filter(|job| job.kind == JobKind::Watch).filter_map(row).collect()
    }

    /// Rows for the jobs that are behind but need no attention, and for the remarks about phones that are not shown as problems.
    fn other_job_rows(&self) -> Vec<(&'static str, String)> {
        let groups = jobs::group(&self.jobs);
        let working = groups.iter().filter(|group| group.first.state == JobState::Working);
        let mut rows: Vec<_> = working.map(|group| ("behind", group.line())).collect();

        let phones = self.jobs.iter().filter(|job| job.kind == JobKind::Phone && job.needs_attention());
        let errors: Vec<String> =
            phones.filter_map(|job| Some(format!("{}: {}", job.name, job.error.as_ref()?.message))).collect();
        let remarks = self.phones.iter().filter(|warning| !errors.contains(warning));
        rows.extend(remarks.map(|warning| ("phone", format!("{warning}; see \0/connections"))));
        rows
    }
}

/// Why the user is not told to switch off, although the members need nothing more from this home.
#[derive(Clone, Copy)]
pub(crate) enum StillLacking {
    LostOriginals,
    /// The other homes that have the images are on this computer.
    OtherComputer,
    /// Members who have gone on in a successor fetch the images, but a purge there deletes their copies.
    CopyThatCounts,
    /// A vault or a published link lacks something.
    Storage,
    /// Files of a phone or a folder are in no album yet.
    Uploads,
}

impl StillLacking {
    pub(crate) fn in_jobs(jobs: &[JobStatus]) -> Option<Self> {
        let is_behind = |job: &JobStatus| {
            matches!(job.kind, JobKind::Vault | JobKind::Link) && job.state != JobState::Fine
        };
        if jobs.iter().any(is_behind) {
            return Some(StillLacking::Storage);
        }

        let has_uploads = |job: &JobStatus| job.kind == JobKind::Phone && job.lacking > 0;
        jobs.iter().any(has_uploads).then_some(StillLacking::Uploads)
    }
}

pub(crate) fn to_send_text(unsent: &Amount, still_lacking: Option<StillLacking>) -> String {
    if unsent.bytes > 0 {
        return format!("{} not with other members yet; keep calotype running", unsent.text());
    }

    let text = match still_lacking {
        None => "all your images have reached other members; you may switch off",
        Some(StillLacking::LostOriginals) => "nothing, but there are originals that no member has",
        Some(StillLacking::OtherComputer) => {
            "some photos have no copy on another computer, because the other members' homes are on this one too"
        }
        Some(StillLacking::CopyThatCounts) => {
            "nothing, but the copies of members who switched to another album do not count"
        }
        Some(StillLacking::Uploads) => {
            "nothing yet, but uploads that wait for their album are only on this computer"
        }
        Some(StillLacking::Storage) => {
            "your images have reached other members, but a vault or a link still lacks something"
        }
    };
    text.to_owned()
}

/// While this peer is offline, neither waiting nor `sync` helps a vault.
fn vault_text(vault: &VaultStatus, is_offline: bool) -> String {
    let has_work = matches!(vault.state, VaultState::Unread | VaultState::Sending | VaultState::Fetching);
    if is_offline && has_work {
        return format!("{}: waits until you type \0/online", shorten(&vault.name, USER_NAME_COLUMNS));
    }
    vaults_commands::state_line(vault)
}

/// The rows about one problem with the central. Its reason may quote the central, so it is cleaned and shortened.
fn problem_rows(problem: &Finding) -> [(&'static str, String); 3] {
    [
        ("PROBLEM", shorten_advice(&problem.what, REASON_COLUMNS)),
        ("", shorten_advice(&problem.why, REASON_COLUMNS)),
        ("to fix", shorten_advice(&problem.next, REASON_COLUMNS)),
    ]
}

/// The rows about the purged photos of one album.
fn purged_rows(photos: &PurgedByOthers) -> [(&'static str, String); 2] {
    let what = format!(
        "{} purged {}, which you added to {}; this computer has no copy",
        human::list_names(&photos.purged_by, 3),
        human::list_names(&photos.images, 5),
        shorten(&photos.album, CHOSEN_NAME_COLUMNS)
    );
    let keepers = if photos.kept_by.is_empty() {
        String::from("no computer has said that it keeps one")
    } else {
        format!("{} may still have one to pass on", human::list_names(&photos.kept_by, 5))
    };

    [("purged", what), ("", format!("{keepers}; see \0/purges {}", flag_with_value("album", &photos.album)))]
}
