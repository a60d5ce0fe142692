//! A *stage* is where members of an album choose a filter for an image together, live: they take turns, propose recipes and
//! vote. Each such deed is an *act*. One member's device, the *coordinator*, puts the acts in order and so decides which count.
//!
//! The crate `stage` computes all that without input or output. This file connects it with the node: `feed_stage` passes it an
//! event (a message from a member, a timer, a change of members), and `carry_out_stage` does what it asks for then. Its
//! messages go to all members of the album, and what happens on the stage becomes news. Commands call [`Node::act_on_stage`].

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, PublicKey, UserId};
use net::Policy as _;
use tokio::sync::oneshot;

use super::run::{Node, clock_ms};
use super::{news, swarm};
use ::stage::{Action, Event, EventKind, Stage, StageEvent};
use messages::News;

pub use ::stage::{MemberAct, Refusal, Round, Show};

/// Receives whether an act counts.
pub type ActResult = oneshot::Receiver<Result<(), Refusal>>;

/// The stages of this home's albums.
#[derive(Default)]
pub struct Stages {
    by_album: BTreeMap<AlbumId, Stage>,
    /// For commands that wait to hear whether their acts count, by album and the act's number.
    pending_acts: BTreeMap<(AlbumId, u64), oneshot::Sender<Result<(), Refusal>>>,
}

impl Stages {
    pub fn next_timer(&self) -> Option<u64> {
        self.by_album.values().filter_map(Stage::next_timer).min()
    }

    pub fn of(&self, album: &AlbumId) -> Option<&Stage> {
        self.by_album.get(album)
    }
}

impl Node {
    /// The members of an album, former ones included: what those did on the stage still counts.
    fn present_and_former_members(&self, id: &AlbumId) -> BTreeSet<UserId> {
        self.engine.album(id).into_iter().flat_map(|album| album.present_and_former_users()).collect()
    }

    /// Passes an event to an album's stage, which is made first if this node has none.
    fn feed_stage(&mut self, id: AlbumId, event: Event) {
        let Some(me) = self.engine.me().filter(|_| self.net.is_some()) else { return };
        if !self.stages.by_album.contains_key(&id) {
            let mut stage = Stage::new(me.author.clone(), id);
            let members = Event::Members(self.present_and_former_members(&id));
            stage.handle(self.now(), clock_ms(), members);
            self.stages.by_album.insert(id, stage);
        }
        let now = self.now();
        if let Some(stage) = self.stages.by_album.get_mut(&id) {
            stage.handle(now, clock_ms(), event);
        }
        self.carry_out_stage(id);
    }

    /// Handles a message that a device has sent about an album's stage.
    pub(super) fn take_stage_message(&mut self, id: AlbumId, from: PublicKey, payload: Vec<u8>) {
        let is_album_here = self.engine.album(&id).is_some_and(crdt::Album::has_genesis);
        let user = self.known_devices.get(&from).map(|known| known.certificate.user());
        match user.filter(|_| is_album_here && self.gate.may_read(&from, &id)) {
            Some(user) if swarm::on_stage_message(self, id) => {
                self.feed_stage(id, Event::Message { from, user, payload })
            }
            Some(_) => {}
            None => self.note_refusal("gossip_denied", Some(from), 1, ""),
        }
    }

    /// Called when the link to a device has ended.
    pub(super) fn remove_from_stages(&mut self, device: PublicKey) {
        for id in self.stages.by_album.keys().copied().collect::<Vec<_>>() {
            self.feed_stage(id, Event::LinkDown { device });
        }
    }

    pub(super) fn update_stage_members(&mut self) {
        for id in self.stages.by_album.keys().copied().collect::<Vec<_>>() {
            if self.engine.album(&id).is_none() {
                self.stages.by_album.remove(&id);
                // Dropping the senders tells the waiting commands that no answer will come.
                self.stages.pending_acts.retain(|(album, _), _| *album != id);
                continue;
            }
            self.feed_stage(id, Event::Members(self.present_and_former_members(&id)));
        }
    }

    /// Tells the stages that time has passed, if they have a timer that is due.
    pub(super) fn tick_stages(&mut self) {
        let now = self.now();
        let is_due = |stage: &Stage| stage.next_timer().is_some_and(|at| at <= now);
        let due = self.stages.by_album.iter().filter(|(_, stage)| is_due(stage)).map(|(id, _)| *id);
        for id in due.collect::<Vec<_>>() {
            self.feed_stage(id, Event::Tick);
        }
    }

    /// This home's user acts on the stage of an album.
    pub fn act_on_stage(&mut self, id: AlbumId, act: MemberAct) -> Result<ActResult, Refusal> {
        // This also makes the stage, if this node has none.
        self.feed_stage(id, Event::Tick);
        let now = self.now();
        // There is none while nobody is logged in.
        let stage = self.stages.by_album.get_mut(&id).ok_or(Refusal::NoCoordinator)?;
        let number = stage.act(now, clock_ms(), act)?;
        let (sender, result) = oneshot::channel();
        self.stages.pending_acts.insert((id, number), sender);
        self.carry_out_stage(id);
        Ok(result)
    }

    /// Carries out what a stage asks for, until nothing is left.
    fn carry_out_stage(&mut self, id: AlbumId) {
        while let Some(action) = self.stages.by_album.get_mut(&id).and_then(Stage::poll) {
            match action {
                Action::Send(payload) => self.publish(id, payload),
                Action::Tell(event) => {
                    // Nobody needs to know who coordinates while no stage is open.
                    let is_open = self.stages.of(&id).is_some_and(|stage| stage.show().is_some());
                    if is_open || !matches!(event.kind, EventKind::CoordinatorChanged { .. }) {
                        self.report_stage_news(id, self.stage_news_in(id, &event));
                    }
                    // If somebody watches, this starts making the picture that won. If the stage is closed, it drops the picture.
                    if self.handle.has_watchers() || !is_open {
                        self.stage_result(id);
                    }
                    if !is_open {
                        // This frees the rows that were kept for other members' screens. Those of other albums' stages go too;
                        // they are made again if somebody asks for them.
                        self.helper_service.clear_stage();
                    }
                }
                // The events that count instead follow as `Tell`, which also replaces the picture.
                Action::Retract(count) => {
                    self.report_stage_news(id, News::StageDropped { count: count as u64 })
                }
                // People hear of it by the event of the same name.
                Action::CoordinatorChanged(_) => {}
                Action::ActCounted { number } => self.settle_act(id, number, Ok(())),
                Action::ActRefused { number, why } => self.settle_act(id, number, Err(why)),
                Action::UnreadableMessage { from } => {
                    self.note_refusal("gossip_unknown", Some(from), 1, "on a stage")
                }
                Action::ForgedAct { from } => self.note_refusal("op_signature", Some(from), 1, "on a stage"),
            }
        }
    }

    /// Tells the command that waits for it whether an act counts.
    fn settle_act(&mut self, id: AlbumId, number: u64, result: Result<(), Refusal>) {
        if let Some(sender) = self.stages.pending_acts.remove(&(id, number)) {
            let _ = sender.send(result);
        }
    }

    fn report_stage_news(&self, id: AlbumId, news: News) {
        let album = self.engine.album(&id).map(|album| album.name().to_owned());
        news::report(self, album, news);
    }

    /// An event of an album's stage as news. A picture is named as it is here, with the digits that tell equal names apart.
    pub fn stage_news_in(&self, id: AlbumId, event: &StageEvent) -> News {
        let mut news = self.stage_news(event);

        if let EventKind::MemberActed(_, MemberAct::Open { image, .. } | MemberAct::Keep { image, .. }) =
            &event.kind
            && let News::StageOpened { name, .. } | News::StageKept { name, .. } = &mut news
            && let Some(album) = self.engine.album(&id)
            && let Some(view) = album.images_of_blob(image).into_iter().find(|view| view.image.name == *name)
        {
            *name = view.name;
        }
        news
    }

    /// An event of a stage as news.
    pub(crate) fn stage_news(&self, event: &StageEvent) -> News {
        let name_of = |user: &UserId| self.name_of(user);
        match &event.kind {
            EventKind::MemberActed(user, act) => {
                let user = self.name_of(user);
                match act {
                    MemberAct::Open { image, name } => {
                        News::StageOpened { user, name: name.clone(), hash: image.hex() }
                    }
                    MemberAct::Ask {} => News::StageAsked { user },
                    MemberAct::Propose { recipes, vote_ms } => News::StageProposed {
                        user,
                        recipes: recipes.clone(),
                        seconds: vote_ms.div_ceil(1000),
                    },
                    MemberAct::Vote { round, recipe } => {
                        News::StageVoted { user, round: *round, recipe: recipe.clone() }
                    }
                    MemberAct::Keep { name, .. } => News::StageKept { user, name: name.clone() },
                    MemberAct::Close {} => News::StageClosed { user: Some(user) },
                }
            }
            EventKind::CoordinatorChanged { term } => News::StageCoordinator {
                user: self.user_of_device(&event.device).map(|user| self.name_of(&user)).unwrap_or_default(),
                term: *term,
            },
            EventKind::TurnChanged(user) => News::StageTurn { user: user.as_ref().map(name_of) },
            EventKind::VoteEnded { round, winner, ballots } => {
                News::StageDecided { round: *round, winner: winner.clone(), votes: *ballots as u64 }
            }
            EventKind::StageTimedOut => News::StageClosed { user: None },
        }
    }

    /// The user of a device, if this node knows the device.
    pub fn user_of_device(&self, device: &PublicKey) -> Option<UserId> {
        let own_certificate = self.account.as_ref().map(|account| &account.certificate);
        let own_certificate = own_certificate.filter(|certificate| certificate.device == *device);
        let certificate =
            own_certificate.or_else(|| self.known_devices.get(device).map(|known| &known.certificate));
        certificate.map(|certificate| certificate.user())
    }
}
