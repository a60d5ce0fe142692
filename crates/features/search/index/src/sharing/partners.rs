//! The *partners*: linked devices that answer the request `index`. What is known of one ends with its link, except that it
//! has cheated.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use ::find::exchange::Request;
use crdt::id::{AlbumId, PublicKey};
use messages::Failure;
use net::{Net, Policy as _};
use parking_lot::Mutex;

use super::{members, sample};
use node::run::{Handle, Node};

/// An answer may take this long, and [`WAIT_PER_FILE`] for each file: a line of 3 kB a second is enough.
const ANSWER_WAIT: Duration = Duration::from_secs(4);
const WAIT_PER_FILE: Duration = Duration::from_millis(250);
/// How long a device that did not answer in time is not asked, so that it does not hold up each search.
const SILENT_REST: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Partners(Mutex<BTreeMap<PublicKey, Arc<Partner>>>);

pub(super) struct Partner {
    pub(super) device: PublicKey,
    net: Net,
    /// Held from a request for values until they are stored, so that two pulls do not fetch the same, and nothing of a cheat is
    /// stored after it was found out. The number is that of the checks which the device has passed.
    pub(super) turn: tokio::sync::Mutex<usize>,
    /// Whether a value of it was taken.
    pub(super) has_given: AtomicBool,
    is_dismissed: AtomicBool,
    rests_until: Mutex<Option<Instant>>,
    /// By album, subject and bucket: its sum, and that of what still lacked here, after it was last asked.
    asked: Mutex<BTreeMap<(AlbumId, String), AskedBuckets>>,
}

pub(super) type AskedBuckets = BTreeMap<u8, (u32, u32)>;

pub(crate) fn on_link_up(node: &Node, device: PublicKey) {
    on_link_down(node, &device);
    let is_partner = !sample::has_cheated(node, &device);
    let Some(net) = node.net.clone().filter(|_| is_partner) else { return };
    let partner = Partner {
        device,
        net,
        turn: tokio::sync::Mutex::default(),
        has_given: AtomicBool::default(),
        is_dismissed: AtomicBool::default(),
        rests_until: Mutex::default(),
        asked: Mutex::default(),
    };
    members(&node.handle).partners.0.lock().insert(device, Arc::new(partner));
    super::wake(&node.handle);
}

pub(crate) fn on_link_down(node: &Node, device: &PublicKey) {
    dismiss(&node.handle, device);
}

/// Ends the asking of a device, also in pulls that are under way.
pub(super) fn dismiss(handle: &Handle, device: &PublicKey) {
    if let Some(partner) = members(handle).partners.0.lock().remove(device) {
        partner.is_dismissed.store(true, Ordering::Relaxed);
    }
}

/// The partners to ask now about an album. Only members learn which files it has.
pub(super) async fn of(handle: &Handle, album: AlbumId) -> Result<Vec<Arc<Partner>>, Failure> {
    let mut partners: Vec<Arc<Partner>> = members(handle).partners.0.lock().values().cloned().collect();
    let keep_members = move |node: &mut Node| {
        partners.retain(|partner| partner.may_be_asked() && node.gate.may_read(&partner.device, &album));
        partners
    };
    handle.with(keep_members).await
}

impl Partner {
    fn may_be_asked(&self) -> bool {
        let is_resting = self.rests_until.lock().is_some_and(|until| Instant::now() < until);
        !is_resting && !self.is_dismissed.load(Ordering::Relaxed)
    }

    /// The one frame of the answer, if it comes in time.
    pub(super) async fn ask(&self, request: &Request) -> Option<Vec<u8>> {
        if !self.may_be_asked() {
            return None;
        }
        let answer = async {
            let mut replies = self.net.request(self.device, request.encode()).await.ok()?;
            let frame = replies.next().await?.ok()?;
            replies.next().await.is_none().then_some(frame)
        };
        let wait = ANSWER_WAIT + WAIT_PER_FILE * request.files.len() as u32;
        tokio::time::timeout(wait, answer).await.unwrap_or_else(|_| {
            *self.rests_until.lock() = Some(Instant::now() + SILENT_REST);
            None
        })
    }

    pub(super) fn asked_buckets(&self, album: AlbumId, subject: &str) -> AskedBuckets {
        self.asked.lock().get(&(album, subject.to_owned())).cloned().unwrap_or_default()
    }

    pub(super) fn note_asked(&self, album: AlbumId, subject: &str, buckets: AskedBuckets) {
        self.asked.lock().entry((album, subject.to_owned())).or_default().extend(buckets);
    }
}
