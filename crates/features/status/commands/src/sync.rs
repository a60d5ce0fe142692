//! `sync`: waits until all members who are online have the same album.
//!
//! The node exchanges changes by itself all the time. This command only has it compare the album with the connected devices,
//! and then polls until all have the same album and each other's files, or until the time is up.
//!
//! Effects of `sync`: moves a file.

use engine::Standing;
use messages::Progress;
use node::custody::Custody;
use node::health::jobs::{JobKind, JobState};
use node::images::view::Losses;
use node::loading::AlbumUse;
use node::storage::delivery::{self, Arrived, Delivery, ImageFilter};
use tokio::time::{Instant, sleep};
use vault_sync::{VaultState, VaultStatus};

use crate::health::{JobStatus, jobs};
use crate::status::{StillLacking, to_send_text};
use backup_commands::is_zero;
use commands_core::arguments::when::parse_duration;
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::holders::lost_hint_of;
use commands_core::common::only_here::count_copied_only_here;
use commands_core::common::recoverable::Recoverable;
use commands_core::common::shut_out_receipt::VoidRemoval;
use commands_core::common::transfers::{Amount, Transfers, has_other_members, is_pending};
use commands_core::prelude::*;
use editing_commands::editing::filter::merging::finish_sync;
use publish_commands::keeper;
use succession_commands::exchange::{begin_comparing, catch_up};
use vaults_commands::waiting;
use vaults_commands::waiting::Until;

/// Time between two checks whether all have the same album. Each check is cheap.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// After this long, and then twice as long each time, albums that seemed to differ are compared again. A member that has got the
/// missing change from a third one does not say so by itself.
const COMPARE_AGAIN: Duration = Duration::from_secs(2);
/// How long the command goes on after the last file has moved. Its node may end with it, and a `sync` on the other side has
/// still to ask whether the file has arrived.
const LINGER: Duration = Duration::from_millis(500);
/// How long members have to answer before a vault alone decides.
const LINK_WAIT: Duration = Duration::from_secs(1);
/// How long a command whose node ends with it works on the album's published links.
const PUBLISH_WAIT: Duration = Duration::from_secs(60);

/// Wait until online members have the same album and all its images
///
/// calotype syncs automatically all the time. This command only waits for that, and shows each member's progress. In an
/// album with more than 13 members, it waits for the few members to which this computer is connected, and they pass
/// everything on. It also waits for the album's vaults. If the album has a vault, no other member needs to be online.
///
/// The exit code is 0 when all have the same album and images, 7 if the time ran out, and 6 if no other member is online.
/// It is also 7 if a vault, a published link, a phone or a folder of any album needs attention, and the output then says
/// what to do.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype sync --timeout 10s
  calotype sync --one-copy --timeout 2h
  /sync")]
pub struct Sync {
    /// How long to wait
    #[arg(long = "timeout", value_name = "TIME", default_value = "30s", value_parser = parse_duration_ms)]
    pub timeout_ms: u64,
    /// Finish as soon as all your images have reached another computer, which passes them on
    #[arg(long)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub one_copy: bool,
    /// Whether it is fine if nobody is online or there is no album. Commands that sync after a change set this. Of the files here, it
    /// then waits only for those that were just added.
    #[arg(skip)]
    pub quiet: bool,
}

fn parse_duration_ms(text: &str) -> Result<u64, String> {
    Ok(u64::try_from(parse_duration(text)?.as_millis()).unwrap_or(u64::MAX))
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SyncReport {
    pub album: String,
    /// Whether all members who are online have the same album as this node, and each has the files that the other has.
    pub synced: bool,
    /// A hash of the album's state; equal on two devices if they have the same album.
    pub digest: String,
    /// Names of the members who are online and have the same album and the files that are here.
    pub compared: Vec<String>,
    /// Names of the members who are online and do not have all that yet, as far as this node knows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited: Vec<String>,
    /// Images that are not downloaded yet.
    pub pending_images: u64,
    /// The members' devices that lack files which are here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub behind: Vec<MemberBehind>,
    /// While members lack files: what has to go until a whole copy of this user's images is out among them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_send: Option<Amount>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vaults: Vec<VaultStatus>,
    /// Ids of the album's published links that could not be brought up to date.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stale_links: Vec<String>,
    /// The background jobs of all albums that are behind or need attention.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub jobs: Vec<JobStatus>,
    /// Number of this user's images that other homes on this computer have, and no other computer or vault.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub only_on_this_computer: u64,
    /// The user's albums that this computer lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_albums: Vec<AbsentAlbum>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub void_removals: Vec<VoidRemoval>,
}

reply_forms! {
    pub enum SyncReply {
        Report(SyncReport),
        /// A quiet `sync` has found nothing that it could wait for.
        Skipped(DoneMessage),
    }
}

/// A member's device that has `images` out of the `of` images here.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberBehind {
    pub user: String,
    pub images: u64,
    pub of: u64,
    pub missing_bytes: u64,
}

impl MemberBehind {
    /// `bob has 3 of 40 images, 12.5 MB to go`
    fn line(&self) -> String {
        let (images, of) = (human::group_digits(self.images), human::files(self.of));
        format!("{} has {images} of {of}, {} to go", clean(&self.user), human::bytes(self.missing_bytes))
    }
}

impl Typed for Sync {
    asks_as_typed!();
}

impl Command for Sync {
    const NAME: &str = "sync";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfAlbum;
    type Reply = SyncReply;

    fn album_use(&self) -> Option<AlbumUse> {
        // A quiet `sync` is the wait after an edit. A typed one reports on all albums.
        self.quiet.then_some(AlbumUse::Edits)
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let quiet = self.quiet;
        if quiet && call.node.is_offline() {
            return reply_done("nothing syncs while this peer is offline").map(SyncReply::Skipped);
        }
        call.node.require_online()?;
        if !quiet {
            let wait = Duration::from_millis(self.timeout_ms);
            Box::pin(waiting::fetch_own_albums(call.node, wait, call.progress)).await?;
        }

        // What has come may call for merged edits, or for turns that set versions upright. The sync is not over until those are sent too.
        let mut outcome = Box::pin(self.clone().wait(call.album.clone(), call.node, call.progress)).await;
        // It may also be the news that the album goes on as another.
        let wait = Duration::from_millis(self.timeout_ms);
        if Box::pin(catch_up(call.node, wait)).await? && !quiet && outcome.is_ok() {
            outcome = Box::pin(self.clone().wait(call.album.clone(), call.node, call.progress)).await;
        }
        if !quiet && outcome.is_ok() && Box::pin(finish_sync(call.node, call.progress)).await? {
            outcome = Box::pin(self.wait(call.album.clone(), call.node, call.progress)).await;
        }

        let (mut report, failure) = match outcome {
            Ok(SyncReply::Report(report)) => (report, None),
            Err(failure) => match failure.reply::<SyncReport>() {
                Some(report) => (report, Some(failure)),
                None => return Err(failure),
            },
            Ok(skipped) => return Ok(skipped),
        };

        // Asking the jobs takes all albums. After an edit in one, that is done only if a last report is bad.
        let is_any_job_troubled =
            || call.node.jobs().list().iter().any(|(_, health)| health.state(clock_ms()) != JobState::Fine);
        if !call.node.is_partly_loaded() || is_any_job_troubled() {
            report.jobs = jobs::statuses(call.node).await?;
        }
        report.jobs.retain(|job| job.state != JobState::Fine);

        // Waiting longer does not bring files that the vault does not have.
        let failure = failure.map(|failure| match report.fix_for_stuck_vault() {
            Some(hint) => Failure { hint, ..failure },
            None => failure,
        });

        // Nobody links with a revoked computer, which would look as if nobody were there to sync with.
        let refusal = if quiet { None } else { rights::refuse_if_revoked(call.node).await.err() };
        report.synced &= refusal.is_none();
        let failure = refusal.or(failure);

        // The sync after a change only warns of a job, since the change itself has succeeded.
        let failure = if quiet { failure } else { failure.or_else(|| attention_failure(&report.jobs)) };
        if !quiet {
            report.missing_albums = AbsentAlbum::read_without_connecting(call.node).await?;
            report.void_removals = call.node.with(|node| VoidRemoval::find(node, |_, _| true)).await?;
        }
        match failure {
            Some(failure) => Err(failure.with_reply(report)),
            None => Ok(SyncReply::Report(report)),
        }
    }
}

/// The failure that names the first job that needs attention. The report lists all of them.
fn attention_failure(statuses: &[JobStatus]) -> Option<Failure> {
    let groups = jobs::needing_attention(statuses);
    let first = groups.first()?;
    Some(Failure::new(Code::Partial, format!("the {} needs attention", first.title()), first.fix()))
}

impl Sync {
    /// Waits for the members, vaults and links of one album.
    async fn wait(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<SyncReply> {
        let Self { timeout_ms, one_copy, quiet } = self;
        let deadline = Instant::now() + Duration::from_millis(timeout_ms);
        let start_comparing = move |node: &mut Node| {
            let id = node.album(album_label.as_deref())?.id();
            begin_comparing(node, [id]);
            // Sends the questions that `compare` has queued.
            node.carry_out();
            node.dial_known_devices();
            node.redial_now();
            Ok::<_, Failure>(id)
        };
        let id = match node.with(start_comparing).await? {
            Ok(id) => id,
            // After a change, a command syncs whatever there is. Without an album there is nothing to do.
            Err(_) if quiet => return reply_done("nothing to sync").map(SyncReply::Skipped),
            Err(failure) => return Err(failure),
        };
        let links_due = deadline.min(Instant::now() + LINK_WAIT);
        let until = if quiet { Until::Sent } else { Until::Time(deadline) };
        let vaults = Box::pin(waiting::exchange(node, id, until, progress_sender)).await?;
        let has_vault = vaults.iter().any(|it| waiting::is_settled(it) || waiting::is_busy(it));
        let vault_failure = vaults.iter().find_map(|it| it.error.clone()).filter(|_| !has_vault && !quiet);
        let filter: ImageFilter = if quiet { delivery::is_new } else { |_, _| true };
        let mut delivery = Delivery::new(node, id, filter);
        // The most that had to come and to go, and the most bytes that the others lacked.
        let (mut most_coming, mut most_unsent, mut most_behind) = (Amount::default(), Amount::default(), 0);
        let (mut compared_at, mut compare_again) = (Instant::now(), COMPARE_AGAIN);
        loop {
            let mut state = node.read_snapshot(move |node| read_state(node, id)).await?;
            if !state.report.awaited.is_empty() && compared_at.elapsed() >= compare_again {
                (compared_at, compare_again) = (Instant::now(), 2 * compare_again);
                node.enqueue(move |node| begin_comparing(node, [id]));
            }
            delivery.update().await?;
            let is_copy_out = state.report.awaited.is_empty()
                && state.is_anybody_online
                && state.transfers.unsent.bytes == 0
                && state.report.only_on_this_computer == 0;
            state.report.add_delivery(&delivery);
            let Transfers { coming, unsent, .. } = state.transfers;
            state.report.to_send =
                (!state.report.behind.is_empty() || (one_copy && !state.report.synced)).then_some(unsent);
            // Members who keep only previews are in sync without having a copy.
            let lacks_copy = state.only_here.images > 0;
            if lacks_copy && (one_copy || (!quiet && delivery.unconfirmed() > 0)) {
                state.report.to_send = Some(if unsent.bytes > 0 { unsent } else { state.only_here });
            }
            let is_late = Instant::now() >= deadline;
            state.report.vaults = vaults.clone();
            state.report.synced &= quiet || !vaults.iter().any(waiting::is_busy);
            let is_alone =
                !state.is_anybody_online && (!state.is_anybody_reachable || Instant::now() >= links_due);
            if let Some(failure) = vault_failure.clone().filter(|_| is_alone) {
                let report = SyncReport { synced: false, ..state.report };
                return Err(failure.with_reply(report));
            }
            let is_nobody_online =
                state.has_other_members && !state.is_anybody_online && !(has_vault && is_alone);
            let is_done = state.report.synced && !is_nobody_online && !(one_copy && lacks_copy);
            let gives_up_quietly = quiet && (is_late || !state.is_anybody_reachable);
            if is_done && !quiet && most_coming.bytes.max(most_behind) > 0 {
                sleep(LINGER).await;
            }
            if is_done || gives_up_quietly || (one_copy && is_copy_out) {
                if one_copy {
                    node.read_snapshot(move |node| refuse_lost(node, id)).await??;
                    refuse_copies_on_this_computer(&state.report)?;
                }
                let wait =
                    if quiet { PUBLISH_WAIT } else { deadline.saturating_duration_since(Instant::now()) };
                state.report.stale_links =
                    Box::pin(keeper::catch_up(node, id, wait, progress_sender)).await?;
                return Ok(SyncReply::Report(state.report));
            }
            if is_late && state.report.synced && !is_nobody_online {
                return Err(no_copy_failure(state));
            }
            if is_late {
                // Members do not answer a removed one, so they only seem to be offline.
                let refusal = node
                    .with(move |node| rights::refusal_of_removed(node, album_here(node, id).ok()?))
                    .await?;
                let wait =
                    node.with(move |node| wait_for_history(node, id)).await?.filter(|_| is_nobody_online);

                // They do not tell a removed one what they have either, so nothing can be said to have reached them.
                state.report.to_send.take_if(|unsent| refusal.is_some() && unsent.bytes == 0);

                let failure = timeout_failure(state.report, is_nobody_online, timeout_ms);
                return Err(match refusal.or(wait) {
                    Some(Failure { message, hint, .. }) => Failure { message, hint, ..failure },
                    None => failure,
                });
            }
            let behind = &state.report.behind;
            let behind_bytes = behind.iter().fold(0, |sum: u64, it| sum.saturating_add(it.missing_bytes));
            most_behind = most_behind.max(behind_bytes);
            let phases = [
                progress_of("downloading", coming, &mut most_coming),
                progress_of("sending", unsent, &mut most_unsent),
            ];
            let progress = phases.into_iter().flatten().next().unwrap_or_else(|| match behind_bytes {
                0 => Progress::new("syncing", 0, 0, "nothing"),
                _ => {
                    Progress::new("members are downloading", most_behind - behind_bytes, most_behind, "bytes")
                }
            });
            let is_out = state.report.to_send.filter(|it| it.bytes == 0);
            let is_out = is_out.map(|unsent| to_send_text(&unsent, state.report.still_lacking()));
            let helpers = is_out.into_iter().chain(behind.iter().map(MemberBehind::line)).collect();
            let _ = progress_sender.try_send(Progress { helpers, ..progress });
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// The line `downloading 3 of 40 images, 9.1 MB of 120 MB …`, unless nothing is `left`. `most` is the most that was left so far.
fn progress_of(doing: &str, left: Amount, most: &mut Amount) -> Option<Progress> {
    *most = Amount { images: most.images.max(left.images), bytes: most.bytes.max(left.bytes) };
    let doing = format!("{doing} {} of {},", most.images - left.images, human::files(most.images));
    (left.bytes > 0).then(|| Progress::new(doing, most.bytes - left.bytes, most.bytes, "bytes"))
}

impl SyncReport {
    pub fn stale_links_note(&self) -> String {
        let line = |id: &String| {
            format!(
                "the published link {} is out of date: see \0/published\n",
                shorten(id, USER_NAME_COLUMNS)
            )
        };
        self.stale_links.iter().map(line).collect()
    }

    /// Lines about the jobs that need attention, without those that the stale links and the album's vaults name already.
    pub fn other_problems_note(&self) -> String {
        let is_named = |job: &JobStatus| match job.kind {
            JobKind::Link => self.stale_links.contains(&job.name),
            JobKind::Vault => {
                let has_error =
                    self.vaults.iter().any(|vault| vault.name == job.name && vault.error.is_some());
                has_error && job.lost == 0 && job.album.as_ref() == Some(&self.album)
            }
            _ => false,
        };
        let others: Vec<JobStatus> = self.jobs.iter().filter(|job| !is_named(job)).cloned().collect();
        let groups = jobs::needing_attention(&others);
        groups.iter().map(|group| format!("{}; see \0/status\n", group.line())).collect()
    }

    /// With how many of its vaults the album is in sync. A vault that this computer does not use is not counted.
    fn vaults_verdict(&self) -> String {
        let is_troubled =
            |vault: &&VaultStatus| vault.state == VaultState::Failed || self.needs_attention(vault);
        let troubled_count = self.vaults.iter().filter(is_troubled).count();
        if troubled_count == 0 {
            return "in sync with its vault".to_owned();
        }

        let used_count = self.vaults.iter().filter(|vault| vault.state != VaultState::Unused).count();
        match used_count.saturating_sub(troubled_count) {
            0 => "not in sync with any vault".to_owned(),
            good_count => format!("in sync with {good_count} of its {used_count} vaults"),
        }
    }

    /// What to do about a vault from which files are still to come, if it needs attention.
    fn fix_for_stuck_vault(&self) -> Option<String> {
        let is_fetching = |job: &&JobStatus| {
            self.vaults.iter().any(|vault| vault.name == job.name && vault.state == VaultState::Fetching)
        };
        let of_album =
            |job: &&JobStatus| job.kind == JobKind::Vault && job.album.as_ref() == Some(&self.album);

        self.jobs.iter().filter(of_album).filter(is_fetching).find_map(|job| job.fix.clone())
    }

    /// A vault that has nothing left to send may still need attention, for example because it has lost an original.
    fn needs_attention(&self, vault: &VaultStatus) -> bool {
        self.jobs.iter().any(|job| {
            let is_of_album = job.album.as_ref() == Some(&self.album);
            job.kind == JobKind::Vault && job.name == vault.name && is_of_album && job.needs_attention()
        })
    }

    fn still_lacking(&self) -> Option<StillLacking> {
        if self.only_on_this_computer > 0 {
            return Some(StillLacking::OtherComputer);
        }
        if self.vaults.iter().any(|vault| vault.lacking_files > 0) {
            return Some(StillLacking::Storage);
        }
        StillLacking::in_jobs(&self.jobs)
    }

    /// Has the report wait also for the members who lack files.
    fn add_delivery(&mut self, delivery: &Delivery) {
        let mut awaited = delivery.awaited();
        self.synced &= awaited.is_empty();
        self.compared.retain(|user| !awaited.contains(user));
        awaited.extend(self.awaited.drain(..));
        self.awaited = awaited.into_iter().collect();
        let member =
            |Arrived { user, images, of, missing_bytes }| MemberBehind { user, images, of, missing_bytes };
        self.behind = delivery.behind().into_iter().map(member).collect();
    }
}

/// The failure when the time is up. It carries the report.
fn timeout_failure(mut report: SyncReport, is_nobody_online: bool, timeout_ms: u64) -> Failure {
    let failure = if is_nobody_online {
        report.synced = false;
        let message = format!("no other member of {} is online", report.album);
        Failure::new(
            Code::Unreachable,
            message,
            "it goes on automatically as soon as one of them is; see \0/peers",
        )
    } else {
        let message = format!("{} is not in sync yet after {} s", report.album, timeout_ms.div_ceil(1000));
        Failure::new(Code::Partial, message, "it goes on while calotype runs; --timeout 10min waits longer")
    };
    failure.with_reply(report)
}

/// The failure if somebody is linked who may be a member, and only the history of a third can tell.
fn wait_for_history(node: &Snapshot, id: AlbumId) -> Option<Failure> {
    let (_, carrier) = node.engine.linked().find(|(_, user)| node.engine.is_carrier(&id, user))?;
    let signers: Vec<String> =
        node.engine.signers_of_news(&id).iter().map(|user| node.name_of(user)).collect();
    let (carrier, album) = (node.name_of(&carrier), node.engine.album(&id)?.name());

    let message = format!(
        "{carrier} is online, but the history that decides whether they are in {album} has not arrived"
    );
    let whom = if signers.is_empty() { "the new owner".to_owned() } else { human::list_names(&signers, 5) };
    let hint = format!("it waits for {whom}, or for a member who has synced with them");
    Some(Failure::new(Code::Unreachable, message, hint))
}

/// The failure of `--one-copy` when all are in sync, and yet nobody has taken the originals.
fn no_copy_failure(state: SyncState) -> Failure {
    let message = format!("no other computer has a copy of {}", state.only_here.text());
    let (code, hint) = match state.is_anybody_online {
        true => (
            Code::Partial,
            "those online keep only previews, or lack disk space or an update; see \0/holders --copies 1",
        ),
        false => (Code::Unreachable, "switch on another computer of yours, or add a member with \0/invite"),
    };
    Failure::new(code, message, hint).with_reply(state.report)
}

/// A script may wipe the card after `--one-copy`, and two homes on one computer are lost together.
fn refuse_copies_on_this_computer(report: &SyncReport) -> Result<()> {
    if report.only_on_this_computer == 0 {
        return Ok(());
    }

    let message = format!("no other computer has a copy of {}", human::files(report.only_on_this_computer));
    let hint = "a home on this computer does not count; switch on another computer that has the album";
    Err(Failure::new(Code::Partial, message, hint).with_reply(report.clone()))
}

/// Nothing is left to send of a lost image, and no copy of it is out either. Errors: `partial` if one is the user's.
fn refuse_lost(node: &Snapshot, id: AlbumId) -> Result<()> {
    let (album, me) = (album_here(node, id)?, node.user());
    let losses = Losses::new(&node.engine, &node.known_devices, album);
    let lost = album.images().filter(|view| Some(view.user) == me && losses.is_lost(view));
    let (names, files): (Vec<String>, Vec<BlobHash>) = lost.map(|view| (view.name, view.image.hash)).unzip();
    if names.is_empty() {
        return Ok(());
    }

    let hint = Recoverable::hint_for(node, files).unwrap_or_else(|| lost_hint_of(node, album));
    let message = format!("no member has the original of {}", human::list_names(&names, 5));
    Err(Failure::new(Code::Partial, message, hint))
}

/// The user's originals that no other machine has, and that those online do not have among them in parts.
fn only_here(node: &Snapshot, album: &Album) -> Amount {
    let (custody, me, mut amount) = (Custody::of(node, album), node.user(), Amount::default());
    for image in album.entry_refs().filter(|entry| Some(entry.user()) == me).map(|entry| entry.outline()) {
        if node.engine.is_here(&image.file)
            && custody.verdict_of_homes(&image.file).homes == 1
            && !custody.is_sent_by_vault(&image.file)
        {
            let bytes = node.engine.bytes_only_here(&album.id(), &image.file, image.size);
            amount.images += u64::from(bytes > 0);
            amount.bytes = amount.bytes.saturating_add(bytes);
        }
    }
    amount
}

/// How far the album is in sync now.
#[derive(Default)]
struct SyncState {
    report: SyncReport,
    has_other_members: bool,
    is_anybody_online: bool,
    /// Whether another member is online, or has an address that can be tried.
    is_anybody_reachable: bool,
    transfers: Transfers,
    only_here: Amount,
}

fn read_state(node: &Snapshot, id: AlbumId) -> SyncState {
    // For each connected device of a member, whether its album is the same.
    let standing = node.engine.standing(&id);
    // Files that are missing here, and that can come now.
    let obtainable_count = node.engine.obtainable(&id);
    let linked: Vec<_> = node.engine.linked().collect();
    let Some(album) = node.engine.album(&id) else {
        // The album was left since the command began, or is being read again after a failed write.
        let report = SyncReport { album: id.hex(), ..SyncReport::default() };
        return SyncState { report, ..SyncState::default() };
    };
    let has_other_members = has_other_members(node, album);
    let all_equal = standing.iter().all(|(_, standing)| *standing == Standing::Equal);
    let names_of_users = |are_equal: bool| {
        let peers = standing.iter().filter(|(_, standing)| (*standing == Standing::Equal) == are_equal);
        let users = peers.filter_map(|(peer, _)| linked.iter().find(|(device, _)| device == peer));
        let mut names: Vec<String> = users.map(|(_, user)| node.name_of(user)).collect();
        names.sort();
        names.dedup();
        names
    };
    let pending_images = album.entry_refs().filter(|entry| is_pending(node, &entry.file())).count() as u64;
    let own_files =
        album.entry_refs().filter(|entry| Some(entry.user()) == node.user()).map(|entry| entry.file());
    let report = SyncReport {
        only_on_this_computer: count_copied_only_here(node, album, own_files),
        album: album.name().to_owned(),
        synced: all_equal && obtainable_count == 0,
        digest: album.digest().hex(),
        compared: names_of_users(true),
        awaited: names_of_users(false),
        pending_images,
        ..SyncReport::default()
    };
    let is_anybody_online = !standing.is_empty();
    let has_address = node.known_devices.values().any(|known| !known.addresses_to_try().is_empty());
    SyncState {
        report,
        has_other_members,
        is_anybody_online,
        is_anybody_reachable: has_other_members && (is_anybody_online || has_address),
        transfers: Transfers::of(node, std::iter::once(album)),
        only_here: only_here(node, album),
    }
}

impl Show for SyncReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let album = clean(&self.album);
        let list_names = |members: &[String]| human::list_names(members, 8);
        let out = match (&self.awaited[..], &self.compared[..]) {
            ([], []) if self.synced && self.vaults.iter().any(waiting::is_settled) => {
                format!("{album}: {}", self.vaults_verdict())
            }
            ([], []) if self.synced => format!("{album}: you are the only member"),
            // Nobody is online.
            ([], []) => format!("{album}: not in sync with anybody yet"),
            // Images may still be missing here.
            ([], equal) => format!("{album}: in sync with {}", list_names(equal)),
            (awaited, _) => format!("{album}: not in sync with {} yet", list_names(awaited)),
        };
        let images = match self.pending_images {
            0 if self.synced && !self.compared.is_empty() => ", all images downloaded".to_owned(),
            0 => String::new(),
            n => format!("; {} to download", human::files(n)),
        };
        let behind: String = self.behind.iter().map(|member| format!("  {}\n", member.line())).collect();
        let is_done_alone = self.synced && self.compared.is_empty() && self.awaited.is_empty();
        let to_send = match self.to_send {
            // There is nobody to send them to, so the user is not told to wait.
            Some(unsent) if is_done_alone && unsent.bytes > 0 => {
                format!("no other computer is known to have {}\n", unsent.text())
            }
            Some(unsent) => format!("{}\n", to_send_text(&unsent, self.still_lacking())),
            None if self.only_on_this_computer > 0 => {
                let images = human::files(self.only_on_this_computer);
                format!("no other computer has {images} of yours, only other homes on this one\n")
            }
            None => String::new(),
        };
        let vaults: String =
            self.vaults.iter().map(|it| format!("vault {}\n", vaults_commands::state_line(it))).collect();
        let out = format!("{out}{images}\n{behind}{to_send}{vaults}{}", self.stale_links_note());
        let mut notes: String =
            jobs::needing_attention(&self.jobs).iter().map(|group| group.line() + "\n").collect();
        notes += &absent_albums::notes(&self.missing_albums);
        notes.extend(self.void_removals.iter().map(VoidRemoval::line));
        Page { out, notes, next: None }
    }

    fn shortfall(&self) -> Option<Failure> {
        let hint = "wait longer with --timeout, or see \0/peers";
        // With `--one-copy` the command has done its job before all are in sync.
        (!self.synced && self.to_send.is_none_or(|it| it.bytes > 0))
            .then(|| Failure::new(Code::Partial, "not everything is in sync yet", hint))
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches as _};
    use vault_sync::{VaultState, VaultStatus};

    use super::{Amount, Sync, SyncReport};
    use commands_core::prelude::{Paint, Show};

    /// The report of an album whose other members, if it has any, are offline.
    fn report_with_vaults(states: &[VaultState]) -> SyncReport {
        let vault = |state: &VaultState| VaultStatus { state: *state, ..VaultStatus::default() };
        let vaults = states.iter().map(vault).collect();

        SyncReport { album: "trip".into(), synced: true, vaults, ..SyncReport::default() }
    }

    #[test]
    fn the_first_line_does_not_hide_a_vault_that_has_failed() {
        for (second_state, first_line) in [
            (VaultState::Ok, "trip: in sync with its vault"),
            (VaultState::Unused, "trip: in sync with its vault"),
            (VaultState::Failed, "trip: in sync with 1 of its 2 vaults"),
        ] {
            let out = report_with_vaults(&[VaultState::Ok, second_state]).page(Paint::Plain, None).out;
            assert_eq!(out.lines().next(), Some(first_line));
        }
    }

    #[test]
    fn the_user_is_told_to_wait_only_while_a_member_is_online() {
        let mut report = report_with_vaults(&[VaultState::Ok]);
        report.to_send = Some(Amount { images: 2, bytes: 4_100_000 });

        let alone = report.page(Paint::Plain, None).out;
        assert!(alone.contains("no other computer is known to have 2 files, 4.1 MB"), "{alone}");
        assert!(!alone.contains("keep calotype running"), "{alone}");

        report.compared.push("bob".into());
        assert!(report.page(Paint::Plain, None).out.contains("keep calotype running"));
    }

    #[test]
    fn the_timeout_is_a_time_with_its_unit() {
        for (line, ms) in [(&["sync"][..], 30_000), (&["sync", "--timeout", "500ms"], 500)] {
            let parser = Sync::augment_args(clap::Command::new("sync"));
            let sync = Sync::from_arg_matches(&parser.try_get_matches_from(line).unwrap()).unwrap();
            assert_eq!(sync.timeout_ms, ms);
        }
    }
}
