//! `purges`: lists the purges of an album with how far each device is, or calls one back.
//!
//! Effects of `purges`: moves a file.

use crdt::id::HeaderHash;
use crdt::purge::Purge;
use engine::purge::Progress;

use super::call_back;
use super::restore::RestoredImages;
use albums_commands::albums::succession_notes::{of_purges_behind, of_purges_out_of_reach};
use albums_commands::albums::succession_texts::SuccessionNote;
use commands_core::admission::{AlbumChoice, Way, admit_edit};
use commands_core::arguments::period;
use commands_core::changes::effects::RemovedEntry;
use commands_core::changes::without_copy;
use commands_core::prelude::*;
use commands_core::selection::select::parse_count;
use vaults_commands::continued::FormerVault;

/// How long the list waits for the answers of linked devices.
const ANSWER_WAIT: Duration = Duration::from_secs(1);
/// How many purges are listed unless the user says otherwise.
const LISTED: usize = 20;
/// Most devices that the text shows for one purge.
const DEVICES_SHOWN: usize = 12;

/// List permanent deletions, and which devices have confirmed them
///
/// The newest purge comes first. A device confirms a purge while it is connected to this one, and its confirmation is
/// remembered. Nobody can check that a device has really deleted the files.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype purges --json
  /purges --call-back 3f2a9c1b")]
pub struct Arguments {
    /// Show at most N purges (default: 20)
    #[arg(long, short = 'n', value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    pub limit: Option<usize>,
    /// Cancel the purge whose id begins with these digits, during the purge delay; only a curator can cancel another
    /// member's purge
    #[arg(long, value_name = "DIGITS", conflicts_with = "limit")]
    pub call_back: Option<String>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = context.album();
        Ok(DoorTask::Ask(match self.call_back {
            Some(digits) => CallBack { digits }.in_album(album).into(),
            None => Purges { limit: self.limit }.in_album(album).into(),
        }))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Purges {
    pub limit: Option<usize>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CallBack {
    pub digits: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgeList {
    pub album: String,
    pub purges: Vec<PurgeEntry>,
    pub total: u64,
    /// The purges that do not reach an earlier or a later album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub successions: Vec<SuccessionNote>,
    /// The vaults from before the album was continued that have purged files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_vaults: Vec<FormerVault>,
    /// The hashes of the listed images that are edited versions.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub purged_edits: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgeEntry {
    /// Id of the command, hex.
    pub id: String,
    /// An id that the purges in several albums share, if they were one command on this computer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<String>,
    pub user: String,
    /// By the author's clock.
    pub at: String,
    /// Whether it came about because the trash expired.
    pub expired: bool,
    /// With their versions.
    pub images: Vec<RemovedEntry>,
    /// Seconds until its delay has passed on this machine. Until then it can be called back here.
    pub seconds_left: u64,
    /// This machine first, then the members' devices that it knows.
    pub devices: Vec<DeviceState>,
}

/// How far a device is with a purge.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeviceState {
    pub user: String,
    /// Its key; `null` for a member of whom no device is known here.
    pub device: Option<String>,
    pub label: Option<String>,
    /// Whether it is this machine.
    pub here: bool,
    /// `deleted`; `kept`: another image has the same bytes, or its first adder has set it aside; `hidden`: it waits for its delay;
    /// `older`: its program knows no purges; `elsewhere`: its user has left for another album, which may have the images;
    /// `unconfirmed`.
    pub state: String,
    /// When it said so; `null` for this machine, and for one that has not answered.
    pub confirmed: Option<String>,
}

impl DeviceState {
    pub(super) fn has_answered(&self) -> bool {
        self.state != "unconfirmed"
    }
}

impl Command for Purges {
    const NAME: &str = "purges";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("purges", |page| {
        Ok(Purges { limit: page.limit(20)? }.in_album(page.album()?).into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = PurgeList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let id = call.node.with(move |node| node.album(call.album.as_deref()).map(Album::id)).await??;
        node::purge::sweep(call.node).await;
        node::purge::ask_members(call.node, id, ANSWER_WAIT).await;
        let former_vaults = vaults_commands::continued::with_purged_files(call.node, id).await?;
        let read_list = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let mut commands: BTreeMap<CommandId, Vec<Purge>> = BTreeMap::new();
            album.purges().into_iter().for_each(|it| commands.entry(it.command).or_default().push(it));
            let mut commands: Vec<Vec<Purge>> = commands.into_values().collect();
            commands.sort_by_key(|purges| std::cmp::Reverse(purges[0].at));
            let listed = commands.iter().take(self.limit.unwrap_or(LISTED));
            let entries = listed.clone().flat_map(|purges| album.purged_by(purges));
            let edits = entries.filter(|entry| entry.image.version.is_some());
            let edits: BTreeSet<String> = edits.map(|entry| entry.image.hash.hex()).collect();

            let note = node.engine.album(&node.followed(id)).and_then(|used| of_purges_behind(node, used));
            let out_of_reach = of_purges_out_of_reach(node, album).filter(|_| !commands.is_empty());

            Ok(PurgeList {
                album: album.name().to_owned(),
                purges: listed.map(|purges| describe(node, album, purges)).collect(),
                total: commands.len() as u64,
                successions: note.into_iter().chain(out_of_reach).collect(),
                former_vaults,
                purged_edits: edits,
            })
        };
        call.node.read_snapshot(read_list).await?
    }
}

impl Command for CallBack {
    const NAME: &str = "call-back";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("call-back", |page| {
        Ok(CallBack { digits: page.get("digits")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = RestoredImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let plan = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            rights::require_role(node, album, Role::Contributor)?;
            let (commands, mut purges) = (album.ops_named(&self.digits), album.purges());
            purges.retain(|purge| commands == [purge.command]);
            if purges.is_empty() {
                let message = format!("{} has no purge {:?}", album.name(), self.digits);
                return Err(Failure::new(Code::NotFound, message, "\0/purges lists them with their digits"));
            }
            call_back::plan(node, album, &purges)
        };
        let (returning, edit) = plan_edit(call.node, Origin::Person, plan).await?;
        let edit = admit_edit(call.node, &Way::Unchanged(AlbumChoice::User), edit).await?;
        let (album, mut restored, _) = returning.write(call.node, edit).await?;
        without_copy::ask_members(call.node, album, &mut restored.restored).await?;
        Ok(restored)
    }
}

/// `purges` are those of one command, at least one.
fn describe(node: &Snapshot, album: &Album, purges: &[Purge]) -> PurgeEntry {
    let ops: BTreeSet<HeaderHash> = purges.iter().map(|purge| purge.id.header).collect();
    let images = album.purged_by(purges).into_iter().map(|entry| entry.image);
    let images = images.map(|image| (image.name, image.hash, image.version.is_some()));
    let images = images.collect::<BTreeSet<_>>().into_iter();
    let time_left = ops.iter().map(|op| node::purge::time_left(node, op)).min().unwrap_or_default();

    PurgeEntry {
        id: purges[0].command.hex(),
        change: node.change_of(album.id(), purges[0].command).map(|change| change.hex()),
        user: node.name_of(&purges[0].user),
        at: rfc3339(purges[0].at),
        expired: purges[0].is_expiry,
        images: images
            .map(|(name, hash, is_version)| RemovedEntry { name, hash: hash.into(), is_version })
            .collect(),
        seconds_left: time_left.as_secs() + u64::from(time_left.subsec_nanos() > 0),
        devices: device_states(node, album, &ops),
    }
}

/// The members who use another album instead of this one, unless that is known to have none of the files that these ops purge.
fn members_elsewhere(node: &Snapshot, album: &Album, ops: &BTreeSet<HeaderHash>) -> BTreeSet<UserId> {
    let in_use = node.followed(album.id());
    let mut followers = album.followers();
    followers.extend(node.user().map(|me| (me, in_use)));
    followers.retain(|_, followed| *followed != album.id());
    if followers.is_empty() {
        return BTreeSet::new();
    }

    let purged = album.purged_by(&album.purges_in(ops));
    let files: BTreeSet<BlobHash> = purged.iter().map(|entry| entry.image.hash).collect();

    let mut keeping: BTreeSet<AlbumId> = followers.values().copied().collect();
    keeping.retain(|id| {
        // Of an album that was only offered, this computer may have a part.
        let Some(other) = node.engine.album(id).filter(|_| node.followed(*id) == in_use) else {
            return true;
        };

        let mut unnamed = files.clone();
        other.keep_named(&mut unnamed, &other.purges());
        unnamed != files
    });

    followers.retain(|_, followed| keeping.contains(&*followed));
    followers.into_keys().collect()
}

/// How far this machine and the members' devices are with the purges in these ops: each with the one that it is least far with.
pub(super) fn device_states(node: &Snapshot, album: &Album, ops: &BTreeSet<HeaderHash>) -> Vec<DeviceState> {
    // A device speaks only of this album. Through another it can show the photo, and fetch a file that it has deleted.
    let elsewhere = members_elsewhere(node, album, ops);
    let word = |user: Option<UserId>, progress: Option<Progress>| match progress {
        None => "older",
        Some(_) if user.is_some_and(|user| elsewhere.contains(&user)) => "elsewhere",
        Some(Progress::Unknown) => "unconfirmed",
        Some(Progress::Hidden) => "hidden",
        Some(Progress::Kept) => "kept",
        Some(Progress::Deleted) => "deleted",
    };
    let mut states = Vec::new();
    for member in album.members().filter(|member| member.is_listed()) {
        let unconfirmed = DeviceState {
            user: node.name_of(&member.user),
            device: None,
            label: None,
            here: false,
            state: word(Some(member.user), Some(Progress::Unknown)).to_owned(),
            confirmed: None,
        };
        let devices = node.known_devices.iter().filter(|(device, known)| {
            known.certificate.user() == member.user
                && Some(**device) != node.device()
                && !album.device_revoked(&member.user, device)
        });
        let count_before = states.len();
        for (device, known) in devices {
            let reports: Option<Vec<_>> =
                ops.iter().map(|op| node::purge::report_of(node, *op, *device)).collect();
            let report = reports.into_iter().flatten().min_by_key(|report| report.progress);
            let report = report.filter(|report| report.progress != Some(Progress::Unknown));
            let progress = report.map_or(Some(Progress::Unknown), |report| report.progress);
            states.push(DeviceState {
                device: Some(device.hex()),
                label: known.label.clone(),
                state: word(Some(member.user), progress).to_owned(),
                confirmed: report.map(|report| rfc3339(report.at_ms)),
                ..unconfirmed.clone()
            });
        }
        if states.len() == count_before && Some(member.user) != node.user() {
            states.push(unconfirmed);
        }
    }
    states.sort_by(|a, b| (&a.user, &a.label).cmp(&(&b.user, &b.label)));
    let progress = ops.iter().map(|op| node::purge::progress(node, &album.id(), op)).min();
    let own = DeviceState {
        user: node.user().map(|user| node.name_of(&user)).unwrap_or_default(),
        device: node.device().map(|device| device.hex()),
        label: Some(node.config.device_name.clone()),
        here: true,
        state: word(node.user(), progress.max(Some(Progress::Hidden))).to_owned(),
        confirmed: None,
    };
    std::iter::once(own).chain(states).collect()
}

/// A text that is no time is passed through by the formatter.
fn time_text(rfc3339: &str) -> String {
    shorten(&terminal::time::date_and_time(rfc3339), 20)
}

pub(super) fn device_rows(devices: &[DeviceState], paint: Paint) -> String {
    let row = |device: &DeviceState| {
        let user = shorten(&device.user, USER_NAME_COLUMNS);
        let name = match &device.label {
            _ if device.here => "this computer".to_owned(),
            Some(label) => format!("{user} ({})", shorten(label, DEVICE_NAME_COLUMNS)),
            None => user,
        };
        let state = match &*device.state {
            "hidden" => "hidden, not deleted yet".to_owned(),
            "kept" => "hidden; keeps bytes for another image, or set aside".to_owned(),
            "elsewhere" => "uses another album, which may still have it".to_owned(),
            "older" => "runs an older program, which keeps the files".to_owned(),
            "unconfirmed" => "has not confirmed".to_owned(),
            other => shorten(other, 20),
        };
        let time = device.confirmed.as_deref().map(time_text);
        vec![left(name), left(state), left(time.unwrap_or_default()).paint(|t| paint.dim(t))]
    };
    let (shown, others) = devices.split_at(devices.len().min(DEVICES_SHOWN));
    let rows = lay_out_rows("  ", &shown.iter().map(row).collect::<Vec<_>>());
    let deleted_count = others.iter().filter(|device| device.state == "deleted").count();
    match others.len() {
        0 => rows,
        count => {
            format!("{rows}  and {count} more, of which {deleted_count} have deleted; --json lists all\n")
        }
    }
}

impl Show for PurgeList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album purges total")
                .visitor_details("successions former_vaults purged_edits"),
        )
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let entry = |purge: &PurgeEntry| {
            let names = RemovedEntry::names_for_people(purge.images.iter());
            let cause = if purge.expired { ", as the trash expired" } else { "" };
            let delay = match purge.seconds_left {
                0 => String::new(),
                seconds => format!("; its delay ends here in {}", period::rough_text(seconds)),
            };
            format!(
                "{} {} {} purged {}{cause}{delay}\n{}",
                paint.dim(&human::short_id(&purge.id)),
                paint.dim(&time_text(&purge.at)),
                shorten(&purge.user, USER_NAME_COLUMNS),
                human::list_names(&names, 3),
                device_rows(&purge.devices, paint)
            )
        };
        let mut notes = match self.total {
            0 => format!("nothing is purged in {}\n", shorten(&self.album, 64)),
            total if total > self.purges.len() as u64 => {
                format!("there are more; --limit {total} shows all\n")
            }
            _ => String::new(),
        };
        notes.extend(self.successions.iter().map(SuccessionNote::line));
        notes.extend(self.former_vaults.iter().map(FormerVault::line));

        let open_purge = self.purges.iter().find(|purge| purge.seconds_left > 0);
        let next = open_purge.map(|purge| format!("\0/purges --call-back {}", human::short_id(&purge.id)));
        Page { out: self.purges.iter().map(entry).collect(), notes, next }
    }
}
