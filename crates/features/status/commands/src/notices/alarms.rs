//! The notices about lost photos, successions, and computers that have joined the account. Each is stored until it was delivered, because
//! the node that finds it may end with its command.

use crdt::ImageView;
use node::custody::{Custody, Losses, is_housemate};
use node::health::jobs::Channel;
use node::space::{IfUnreadable, Single, Space};

use crate::health::cautions;
use albums_commands::albums::succession_texts::SuccessionKind;
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;

pub(crate) const ALARMS: Single<Alarms> = Space::json("node", IfUnreadable::Absent).under(b"alarms");
const LOST_NAMED: usize = 3;

/// Held from reading the stored alarms until they are written, since `status` and the notifier both change them.
static CHANGING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Alarm {
    text: String,
    /// The number of photos that no member has. The alarm is raised again when that grows.
    count: usize,
    /// How many of them a backup or an export had. The alarm is also raised again when more of them are lost for good.
    recoverable: usize,
    told: BTreeSet<Channel>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Alarms {
    /// By the album's id, and by the device's key, in hex.
    losses: BTreeMap<String, Alarm>,
    devices: BTreeMap<String, Alarm>,
    /// By the note's kind and member, so that thirty albums make one notice.
    successions: BTreeMap<String, Alarm>,
}

impl Alarms {
    fn load(node: &Snapshot) -> Self {
        ALARMS.value(node.db()).unwrap_or_default()
    }

    fn all(&mut self) -> impl Iterator<Item = &mut Alarm> {
        [&mut self.devices, &mut self.losses, &mut self.successions]
            .into_iter()
            .flat_map(BTreeMap::values_mut)
    }

    fn follow_devices(&mut self, node: &Snapshot) {
        let mut before = std::mem::take(&mut self.devices);

        for (device, since_ms) in node.announced_devices() {
            let new_alarm =
                || Alarm { text: cautions::new_device(node, &device, since_ms).text(), ..Alarm::default() };
            self.devices.insert(device.hex(), before.remove(&device.hex()).unwrap_or_else(new_alarm));
        }
    }

    fn follow_successions(&mut self, node: &Snapshot) {
        if node.whole_home().is_none() {
            return;
        }
        let mut before = std::mem::take(&mut self.successions);

        for note in albums_commands::albums::succession_notes::quick(node) {
            if note.kind == SuccessionKind::AwaitsHeir || note.kind.is_only_for_list() {
                continue;
            }
            let key = format!("{:?} {}", note.kind, note.user);
            let alarm = before.remove(&key).unwrap_or_else(|| Alarm { text: note.text, ..Alarm::default() });
            self.successions.entry(key).or_insert(alarm);
        }
    }

    fn follow_losses(&mut self, node: &Snapshot) {
        let mut before = std::mem::take(&mut self.losses);

        for album in node::albums::Inventory::of(node).albums() {
            let id = album.id().hex();
            let mut alarm = before.remove(&id).unwrap_or_default();
            let (missing, without_place) = missing_in(node, album);

            // The report that has found the loss has just looked into the backups, and has noted what they lack.
            let files = missing.iter().map(|view| view.image.hash).collect();
            let found = Recoverable::expected_files(node, files);
            let (recoverable, lost): (Vec<ImageView>, Vec<ImageView>) =
                missing.into_iter().partition(|view| found.contains(&view.image.hash));

            // A photo is called lost only while all members answer. It is not told again each time that they do.
            alarm.count = alarm.count.min(without_place);
            alarm.recoverable = alarm.recoverable.min(alarm.count);

            let count = lost.len() + recoverable.len();
            if count > alarm.count || lost.len() > alarm.count - alarm.recoverable {
                alarm = Alarm {
                    text: loss_text(album, &lost, &recoverable),
                    count,
                    recoverable: recoverable.len(),
                    told: BTreeSet::new(),
                };
            }
            if alarm.count > 0 {
                self.losses.insert(id, alarm);
            }
        }
    }
}

/// The photos that no member has and that this home has to tell of, and the number of photos without a place.
fn missing_in(node: &Snapshot, album: &Album) -> (Vec<ImageView>, usize) {
    let custody = Custody::of(node, album);
    let losses = Losses::new(&node.engine, &node.known_devices, album);
    let mut missing = Vec::new();
    let mut without_place = 0;

    for entry in album.entry_refs() {
        let crdt::Outline { file, media, .. } = entry.outline();
        if media.is_none() || custody.places(&file).next().is_some() {
            continue;
        }
        without_place += 1;

        // A vault tells of its own losses, and in a household the home of whoever added the photo does.
        if let Some(view) = entry.view().filter(|view| losses.is_lost(view))
            && !custody.was_lost_by_vault(&file)
            && !is_housemate(node, &view.added_by)
        {
            missing.push(view);
        }
    }
    (missing, without_place)
}

fn loss_text(album: &Album, lost: &[ImageView], recoverable: &[ImageView]) -> String {
    let album = shorten(album.name(), IMAGE_NAME_COLUMNS);
    let count = |views: &[ImageView]| human::files(views.len() as u64);
    let names = |views: &[ImageView]| {
        let names: Vec<String> = views.iter().map(|view| view.name.clone()).collect();
        human::list_names(&names, LOST_NAMED)
    };

    let mut sentences = Vec::new();
    if !lost.is_empty() {
        sentences.push(format!("{album} has lost {}: {}", count(lost), names(lost)));
    }
    if !recoverable.is_empty() {
        // A notice may pass through a public server, so it names no folder and no computer.
        let them = if recoverable.len() == 1 { "it" } else { "them" };
        sentences.push(format!(
            "no computer has {} of {album} ({}), but a backup, an export or a vault had {them}",
            count(recoverable),
            names(recoverable)
        ));
    }
    sentences.join("; ")
}

/// Changes the stored alarms beside the node's loop, and returns them.
async fn change(
    node: &Handle,
    change: impl FnOnce(&mut Alarms, &Snapshot) + Send + 'static,
) -> Result<Alarms> {
    let _turn = CHANGING.lock().await;
    let apply = move |node: &Snapshot| {
        let before = Alarms::load(node);
        let mut alarms = before.clone();
        change(&mut alarms, node);
        (alarms != before, alarms)
    };

    let (has_changed, alarms) = node.read_snapshot(apply).await?;
    if has_changed {
        node.commit(ALARMS.set(&alarms)).await?;
    }
    Ok(alarms)
}

/// Looks at each photo, and makes a notice due for those that are newly lost.
pub(super) async fn look_for_losses(node: &Handle) -> Result<()> {
    node.wait_for_whole_home().await?;
    change(node, Alarms::follow_losses).await.map(drop)
}

/// For a command that has just looked at each photo. It costs nothing unless something is or was lost.
pub(crate) async fn note_losses(node: &Handle, is_any_lost: bool) {
    let follow = move |alarms: &mut Alarms, node: &Snapshot| {
        if is_any_lost || !alarms.losses.is_empty() {
            alarms.follow_losses(node);
        }
    };

    // The command's answer matters more, also on a full disk.
    if let Err(failure) = change(node, follow).await {
        tracing::info!("a notice about lost photos was not stored: {failure}");
    }
}

/// The texts that are due on a channel.
pub(super) async fn untold(node: &Handle, channel: Channel) -> Result<Vec<String>> {
    let follow = |alarms: &mut Alarms, node: &Snapshot| {
        alarms.follow_devices(node);
        alarms.follow_successions(node);
    };
    let mut alarms = change(node, follow).await?;
    Ok(alarms.all().filter(|alarm| !alarm.told.contains(&channel)).map(|alarm| alarm.text.clone()).collect())
}

pub(super) async fn note_told(node: &Handle, channel: Channel, text: String) -> Result<()> {
    let note = move |alarms: &mut Alarms, _: &Snapshot| {
        for alarm in alarms.all().filter(|alarm| alarm.text == text) {
            alarm.told.insert(channel);
        }
    };
    change(node, note).await.map(drop)
}

/// Decides when a running node looks for losses. That reads all albums, which an idle computer should seldom do.
#[derive(Default)]
pub(super) struct LossSchedule {
    /// The numbers of files here and of links at the last turn.
    last_counts: Option<(usize, usize)>,
    quiet_turns: u32,
}

impl LossSchedule {
    /// Members need a moment to say that they lack a file too, so the turns after a change also look.
    const TURNS_AFTER_CHANGE: u32 = 2;
    /// Another computer may lose a file while nothing changes here.
    const QUIET_TURNS_MAX: u32 = 180;

    pub(super) async fn is_due(&mut self, node: &Handle) -> Result<bool> {
        let counts = node.with(|node| (node.engine.blob_count(), node.engine.linked().count())).await?;

        self.quiet_turns += 1;
        if self.last_counts.replace(counts) != Some(counts) || self.quiet_turns > Self::QUIET_TURNS_MAX {
            self.quiet_turns = 0;
        }
        Ok(self.quiet_turns <= Self::TURNS_AFTER_CHANGE)
    }
}
