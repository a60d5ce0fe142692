//! Decides with which devices to keep links (docs/internals/protocol.md §19). In a small album that is everybody. In a *large* one,
//! gossip and files pass from member to member, so a few are enough:
//!
//! | link with | why | file |
//! |---|---|---|
//! | six *neighbours* | edits, files and news of who is online (`presence`) | `rings` |
//! | one that is visited | files that no neighbour has | `visits` |
//! | all who take part in the stage, and a few who share work | while this device needs them | this one |
//!
//! The shell says which devices an album has, and asks for a [`LinkPlan`] whenever a link begins or ends, and every [`PLAN_MS`]
//! while there is a large album. A link that is not wanted is closed by the side that dialled it. If the other side wants it, that
//! side dials.
//!
//! [`PLAN_MS`]: crate::limits::PLAN_MS

mod presence;
mod rests;
mod rings;
mod visits;

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash, PublicKey, UserId};

use crate::Engine;
use crate::limits::{
    ANSWER_GRACE_MS, CALL_AFTER_MS, CALLS_MAX, FEW_LINKS, HELPERS_CALLED, LINKS_GOAL, SPARE_LINKS_MIN,
    STAGE_DEVICES_MAX,
};
use crate::wire::{Mark, MarkKind, MarkNews, short};
use presence::Presence;
use rests::Rests;
use rings::Rings;
use visits::Visits;

/// What to do about links now.
#[derive(Debug, Default)]
pub struct LinkPlan {
    /// The devices with which to keep links, by dialling whenever there is none. No other device of an album is to be dialled.
    pub dial: BTreeSet<PublicKey>,
    /// The links to close.
    pub close: Vec<PublicKey>,
}

/// What this device does in an album, as far as that needs links with others than its neighbours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Activity {
    /// It makes parts of images for others.
    pub shares_work: bool,
    /// Since when it wants others to do that for it.
    pub wants_helpers_since: Option<u64>,
    /// It takes part in the stage.
    pub is_on_stage: bool,
    /// A stage is open here.
    pub is_stage_open: bool,
}

#[derive(Default, Clone)]
pub(crate) struct Neighbours {
    circles: BTreeMap<AlbumId, Circle>,
    rests: Rests,
}

/// The other devices of one album.
#[derive(Default, Clone)]
struct Circle {
    /// Sorted.
    devices: Vec<PublicKey>,
    is_large: bool,
    activity: Activity,
    presence: Presence,
    rings: Rings,
    visits: Visits,
}

impl Circle {
    fn rations(&self, device: &PublicKey) -> bool {
        self.is_large && self.devices.binary_search(device).is_ok()
    }
}

impl Neighbours {
    pub(crate) fn on_link_down(&mut self, now: u64, peer: PublicKey) {
        if self.circles.values().any(|circle| circle.rations(&peer)) {
            self.rests.begin(now, peer);
        }
        self.circles.values_mut().for_each(|circle| circle.presence.forget(|device| *device == peer));
    }

    pub(crate) fn forget_album(&mut self, album: &AlbumId) {
        self.circles.remove(album);
    }

    pub(crate) fn hear(&mut self, album: AlbumId, peer: PublicKey, news: Vec<MarkNews>) {
        self.circles.entry(album).or_default().presence.hear(peer, news);
    }

    /// Has the next plan look for a blob that somebody waits for.
    pub(crate) fn look_for(&mut self, album: &AlbumId, blob: BlobHash) {
        if let Some(circle) = self.circles.get_mut(album) {
            circle.visits.opened = Some(blob);
        }
    }

    pub(crate) fn marks(&self, album: &AlbumId) -> impl Iterator<Item = Mark> {
        self.circles.get(album).into_iter().flat_map(|circle| circle.presence.marks())
    }

    /// Whether the neighbours in a large album say that a device is online.
    pub(crate) fn hears_of(&self, album: &AlbumId, device: &PublicKey) -> bool {
        self.circles.get(album).is_some_and(|it| it.presence.of_device(MarkKind::Online, device).is_some())
    }

    pub(crate) fn hops(&self, album: &AlbumId, mark: &Mark) -> Option<u8> {
        self.circles.get(album)?.presence.hops(mark)
    }

    /// The marks that have changed since the last call.
    pub(crate) fn take_news(&mut self) -> Vec<(AlbumId, Mark)> {
        let circles = self.circles.iter_mut();
        circles.flat_map(|(album, it)| it.presence.changed.drain(..).map(|mark| (*album, mark))).collect()
    }
}

impl Engine {
    /// Says which other devices have an album, or may have it.
    pub fn set_devices(&mut self, album: AlbumId, mut devices: Vec<PublicKey>) {
        let Some(replica) = self.albums.get(&album) else { return };
        devices.sort_unstable();
        devices.dedup();
        let other_members = || replica.album.listed_users().into_iter().skip(1);
        let circle = self.neighbours.circles.entry(album).or_default();
        circle.is_large = devices.len() > LINKS_GOAL || other_members().nth(LINKS_GOAL).is_some();
        if circle.devices != devices {
            circle.devices = devices;
            circle.rings.on_other_devices();
        }
    }

    /// Says what this device does in an album. The next plan acts on it.
    pub fn set_activity(&mut self, album: &AlbumId, activity: Activity) {
        if let Some(circle) = self.neighbours.circles.get_mut(album) {
            circle.activity = activity;
        }
    }

    /// The albums that have too many devices for links with all.
    pub fn large_albums(&self) -> impl Iterator<Item = AlbumId> {
        self.neighbours.circles.iter().filter(|(_, circle)| circle.is_large).map(|(album, _)| *album)
    }

    /// Whether a device of this user is linked, or is online in this album by what the neighbours tell.
    pub fn is_online(&self, album: &AlbumId, user: &UserId) -> bool {
        self.links.devices().any(|(_, linked)| linked == *user)
            || self.marks_of_kind(album, MarkKind::Online).any(|mark| mark.other == short(&user.0))
    }

    /// Whether a device is linked, or is online in any album by what the neighbours tell.
    pub fn is_device_online(&self, device: &PublicKey) -> bool {
        self.links.user(device).is_some()
            || self.neighbours.circles.keys().any(|album| self.neighbours.hears_of(album, device))
    }

    /// How many other devices of a large album say this of themselves. Made-up devices do not count.
    pub fn count_marks(&self, album: &AlbumId, kind: MarkKind) -> usize {
        let Some(Circle { devices, presence, .. }) = self.neighbours.circles.get(album) else { return 0 };
        devices.iter().filter(|device| presence.of_device(kind, device).is_some()).count()
    }

    fn marks_of_kind(&self, album: &AlbumId, kind: MarkKind) -> impl Iterator<Item = Mark> {
        self.neighbours.circles.get(album).into_iter().flat_map(move |circle| circle.presence.of_kind(kind))
    }

    /// Decides which links to keep. `wall_ms` is the wall clock, in milliseconds since 1970.
    pub fn plan_links(&mut self, now: u64, wall_ms: u64) -> LinkPlan {
        let Some(me) = self.me.as_ref().map(|me| (me.author.certificate.device, me.author.user())) else {
            return LinkPlan::default();
        };
        let small = self.neighbours.circles.values().filter(|circle| !circle.is_large);
        let mut dial: BTreeSet<PublicKey> = small.flat_map(|circle| circle.devices.iter().copied()).collect();
        let mut answering = BTreeSet::new();
        let mut has_all_neighbours = true;
        for album in self.large_albums().collect::<Vec<_>>() {
            let members = self.linked_members(&album).into_iter();
            let answers: BTreeSet<_> = members.filter(|peer| self.answers(now, peer, &album)).collect();
            self.plan_visit(now, album);
            let mut wanted = self.plan_activity(now, album, me, wall_ms);
            if let Some(circle) = self.neighbours.circles.get_mut(&album) {
                let is_alone = answers.is_empty();
                has_all_neighbours &=
                    circle.rings.walk(now, is_alone, |it| answers.contains(it), &mut wanted);
            }
            let is_worth_dialling = |device: &PublicKey| match self.links.user(device) {
                Some(_) => answers.contains(device),
                None => !self.neighbours.rests.is_resting(now, device),
            };
            dial.extend(wanted.into_iter().filter(is_worth_dialling));
            answering.extend(answers);
        }
        let close = self.links_to_close(&dial, &answering, has_all_neighbours);
        self.tell_due(now);
        LinkPlan { dial, close }
    }

    /// Whether a linked member answers requests about an album, or has not had the time for it.
    fn answers(&self, now: u64, peer: &PublicKey, album: &AlbumId) -> bool {
        self.links.round_state(peer, album).is_some_and(|round| round.is_answered())
            || self.links.link(peer).is_some_and(|link| now < link.since + ANSWER_GRACE_MS)
    }

    /// Renews the marks in a large album, and returns the devices that are wanted besides the neighbours.
    fn plan_activity(
        &mut self,
        now: u64,
        album: AlbumId,
        me: (PublicKey, UserId),
        wall_ms: u64,
    ) -> Vec<PublicKey> {
        let (me, my_user) = me;
        let members = self.linked_members(&album);
        let Some(circle) = self.neighbours.circles.get_mut(&album) else { return Vec::new() };
        let Circle { devices, activity, presence, rings, visits, .. } = circle;
        rings.arrange(&me, devices, wall_ms);
        if self.albums.contains_key(&album) {
            presence.forget(|peer| !members.contains(peer));
        }
        let (heard, in_order) = (&*presence, rings.in_order());
        let marked = |kind| in_order.iter().filter(move |it| heard.of_device(kind, it).is_some());
        let mut sought: Vec<(PublicKey, u64)> = visits.current.into_iter().collect();
        if let Some(since) = activity.wants_helpers_since {
            let helpers = marked(MarkKind::Helper).filter(|it| !self.neighbours.rests.is_resting(now, it));
            sought.extend(helpers.take(HELPERS_CALLED).map(|helper| (*helper, since)));
        }
        let mut wanted: Vec<PublicKey> = sought.iter().map(|(device, _)| *device).collect();
        if activity.is_on_stage {
            wanted.extend(marked(MarkKind::OnStage).take(STAGE_DEVICES_MAX));
        }
        let calls = presence.of_kind(MarkKind::Call).filter(|call| call.other == short(&me.0));
        let callers = calls.filter_map(|call| devices.iter().find(|device| short(&device.0) == call.device));
        wanted.extend(callers.take(CALLS_MAX));

        let mut own = BTreeSet::from([Mark::new(MarkKind::Online, &me, Some(&my_user.0))]);
        let said = [
            (MarkKind::Helper, activity.shares_work),
            (MarkKind::OnStage, activity.is_on_stage),
            (MarkKind::StageOpen, activity.is_stage_open),
        ];
        own.extend(said.into_iter().filter(|(_, is_so)| *is_so).map(|(kind, _)| Mark::new(kind, &me, None)));
        // Through two home routers a link comes about only if both sides try. The called side keeps it while it is called.
        for (device, since) in sought {
            let call = Mark::new(MarkKind::Call, &me, Some(&device.0));
            let is_unreached = !members.contains(&device) && now >= since + CALL_AFTER_MS;
            own.extend((is_unreached || presence.hops(&call).is_some()).then_some(call));
        }
        presence.set_own(own);
        wanted
    }

    /// Chooses among the *spare* links: those with devices of large albums that this device does not want.
    fn links_to_close(
        &self,
        dial: &BTreeSet<PublicKey>,
        answering: &BTreeSet<PublicKey>,
        has_all_neighbours: bool,
    ) -> Vec<PublicKey> {
        let circles = || self.neighbours.circles.values();
        let (mut wanted_count, mut spare) = (0, Vec::new());
        for (peer, user) in self.links.devices() {
            let link = self.links.link(&peer);
            let is_own = self.me.as_ref().is_some_and(|me| me.author.user() == user);
            match link.filter(|_| !is_own && circles().any(|circle| circle.rations(&peer))) {
                Some(_) if dial.contains(&peer) => wanted_count += 1,
                Some(link) => spare.push((link.since, peer, link.is_dialled)),
                None => {}
            }
        }
        // The newest go first, so that the others can finish what they came for.
        spare.sort_unstable_by(|a, b| b.cmp(a));
        let mut excess =
            spare.len().saturating_sub(LINKS_GOAL.saturating_sub(wanted_count).max(SPARE_LINKS_MIN));
        let mut close = Vec::new();
        for (_, peer, is_dialled) in spare {
            let has_other_links = circles().any(|circle| circle.presence.links_of(&peer) > FEW_LINKS);
            let is_useless = is_dialled && !answering.contains(&peer);
            if is_useless || (has_other_links && (excess > 0 || (is_dialled && has_all_neighbours))) {
                excess = excess.saturating_sub(1);
                close.push(peer);
            }
        }
        close
    }
}
