//! The receipt of a removal or a revocation: on how many of the members' computers it has taken effect, and which have not heard.

use engine::RemovalEffect;
use node::access::shut_out::{Progress, Subject};
use node::albums::{Gap, Inventory};
use tokio::time::{Instant, sleep};

use crate::common::holders::device_name;
use crate::prelude::*;

/// How long a command waits for the computers that are online.
const ANSWER_WAIT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How many computers a line names. `--json` has all.
const NAMED_MAX: usize = 6;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ShutOutReceipt {
    /// The removed member, or the revoked computer.
    pub(crate) who: String,
    /// The album of a removal; `null` for a revocation, which holds in all.
    pub album: Option<String>,
    /// How many of the members' computers are known here, this one included. A member of whom none is known counts as one.
    pub(crate) computers: u64,
    /// Those of them that are not known to have heard, each by its user and, if it is known, its name.
    pub not_heard: Vec<String>,
    /// In a large album: how many further computers get the news from those that have heard. They are not among `computers`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) passed_on_to: Option<u64>,
    /// For a revocation: the user's albums that have not arrived here, and whose members' computers are therefore not counted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) awaited_albums: Vec<String>,
}

impl ShutOutReceipt {
    pub fn of(node: &Snapshot, progress: &Progress) -> Option<Self> {
        let (who, album) = match progress.subject {
            Subject::Device(_, device) => (device_name(node, &device), None),
            Subject::Member(album, user) => {
                (node.name_of(&user), Some(node.engine.album(&album)?.name().to_owned()))
            }
        };

        let name_of = |device: &PublicKey| {
            let known = node.known_devices.get(device)?;
            let computer = known.label.clone().unwrap_or_else(|| human::short_id(&device.hex()));
            Some(format!("{} ({computer})", node.name_of(&known.certificate.user())))
        };
        let mut not_heard: Vec<String> = progress.unheard.iter().filter_map(name_of).collect();
        not_heard.extend(progress.unseen_members.iter().map(|user| node.name_of(user)));
        not_heard.sort();

        let awaited_albums = if album.is_none() { awaited_albums(node) } else { Vec::new() };
        Some(ShutOutReceipt {
            who,
            album,
            computers: (progress.heard_count + not_heard.len()) as u64,
            not_heard,
            passed_on_to: (progress.indirect_count > 0).then_some(progress.indirect_count as u64),
            awaited_albums,
        })
    }

    /// Waits a moment for the computers that are online, and returns the receipt as it is then.
    pub async fn await_answers(node: &Handle, subject: Subject) -> Result<Option<Self>> {
        let read = move |node: &mut Node| {
            let progress =
                node.shut_out_progress().into_iter().find(|progress| progress.subject == subject)?;
            let is_any_online = progress.unheard.iter().any(|device| seems_online(node, device));
            Some((ShutOutReceipt::of(node, &progress)?, is_any_online))
        };

        let deadline = Instant::now() + ANSWER_WAIT;
        loop {
            match node.with(read).await? {
                Some((_, true)) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
                state => return Ok(state.map(|(receipt, _)| receipt)),
            }
        }
    }

    /// `carol is removed from trip on 2 of 3 computers; not heard yet: bob (desk)`
    pub fn line(&self) -> String {
        let who = shorten(&self.who, REASON_COLUMNS);
        let fate = match &self.album {
            Some(album) => format!("removed from {}", shorten(album, IMAGE_NAME_COLUMNS)),
            None => "revoked".to_owned(),
        };
        let heard_count = self.computers.saturating_sub(self.not_heard.len() as u64);
        let computers = human::count(self.computers, "computer", "computers");

        let mut line = format!("{who} is {fate} on {heard_count} of {computers}");
        if let Some(count) = self.passed_on_to {
            line += &format!(", which pass it on to {}", human::count(count, "other", "others"));
        }
        if !self.not_heard.is_empty() {
            line += &format!("; not heard yet: {}", human::list_names(&self.not_heard, NAMED_MAX));
        }
        if !self.awaited_albums.is_empty() {
            line += &format!(
                "; albums that have not arrived: {}",
                human::list_names(&self.awaited_albums, NAMED_MAX)
            );
        }
        line
    }

    /// What follows from computers that have not heard, or that are not known yet.
    pub fn advice(&self) -> Option<&'static str> {
        if !self.not_heard.is_empty() {
            Some(
                "such a computer can send them new photos until it has heard; leave this one on, to tell it and the central server",
            )
        } else if !self.awaited_albums.is_empty() {
            Some(
                "their members are not counted, and can send it new photos until they have heard; leave this computer on",
            )
        } else {
            None
        }
    }

    /// Adds the receipt to the page of the command that has shut somebody out.
    pub fn add_to(&self, page: &mut Page) {
        page.out += &format!("{}\n", self.line());
        page.notes.extend(self.advice().map(|advice| format!("{advice}; \0/status shows who has heard\n")));
    }
}

/// What stands in place of the receipt if a removal does not count, or may not.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VoidRemoval {
    pub who: String,
    pub album: String,
    /// False while the history that decides it has not arrived.
    pub is_certain: bool,
}

impl VoidRemoval {
    /// Those that `is_meant` chooses by the album in use and the member.
    pub fn find(node: &Snapshot, is_meant: impl Fn(AlbumId, UserId) -> bool) -> Vec<Self> {
        let describe = |(album, user, effect)| {
            let album = node.engine.album(&node.followed(album)).filter(|it| is_meant(it.id(), user))?;
            let is_certain = effect == RemovalEffect::Void;
            Some(VoidRemoval { who: node.name_of(&user), album: album.name().to_owned(), is_certain })
        };
        node.void_removals().filter_map(describe).collect()
    }

    /// What has happened, and what to do about it.
    pub fn text_and_advice(&self) -> (String, String) {
        let [who, album] = [&self.who, &self.album].map(|name| shorten(name, USER_NAME_COLUMNS));
        let outcome = match self.is_certain {
            true => "does not count, so they still get its photos",
            false => "may not count, so others may still send them photos",
        };
        let advice = "roles were changed meanwhile; ask the album's owner to remove them";
        (format!("your removal of {who} from {album} {outcome}"), advice.to_owned())
    }

    pub fn line(&self) -> String {
        let (text, advice) = self.text_and_advice();
        format!("warning: {text}; {advice}\n")
    }
}

fn awaited_albums(node: &Snapshot) -> Vec<String> {
    let name_of = |gap: Gap| match gap {
        Gap::Awaited { album, name } | Gap::NotEntered { album, name } => {
            Some(name.unwrap_or_else(|| human::short_id(&album.hex())))
        }
        Gap::Unread { album } => Some(human::short_id(&album.hex())),
        Gap::Closed { .. } | Gap::NotSearched { .. } => None,
    };

    let mut names: Vec<String> = Inventory::of(node).gaps().into_iter().filter_map(name_of).collect();
    names.sort();
    names
}

pub fn seems_online(node: &Node, device: &PublicKey) -> bool {
    let is_linked = node.engine.linked().any(|(linked, _)| linked == *device);
    let is_answering = node.net.as_ref().is_some_and(|net| net.is_answering(device));

    // In a node that has run for long, the central's word may be old. Such a node is linked with those who are online.
    let is_expected = node::keep::is_starting(node) && node.central.has_called_online(device);
    !node.handle.is_offline() && (is_linked || is_answering || is_expected)
}
