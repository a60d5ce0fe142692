//! Decides which images are *lost*: no machine of a member has the original.
//!
//! A count of 0 copies does not say that. The image may be on its way, or a machine that is off may have fetched it from one that
//! has freed it since. So every other machine must say no now, or must have had no way to get the file.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{PublicKey, UserId};
use crdt::keys::user_id;
use crdt::{Album, ImageView};
use engine::{Copies, Engine};

use crate::common::{KnownDevice, quitters};

/// Judges the images of one album, at one moment.
pub struct Losses<'a> {
    engine: &'a Engine,
    devices: &'a BTreeMap<PublicKey, KnownDevice>,
    album: &'a Album,
    /// These are read when they are first needed, which in most lists is never.
    has_unused_vault: OnceCell<bool>,
    copies: OnceCell<Vec<(&'a Album, Copies<'a>)>>,
    machines: OnceCell<Machines>,
}

/// The other machines of an album. Times are this machine's, in milliseconds since 1970.
#[derive(Default)]
struct Machines {
    linked: Vec<PublicKey>,
    /// The users of those that are not linked.
    absent_users: BTreeSet<UserId>,
    /// The earliest of their last links; 0 if one was never met, `None` if all are linked.
    absent_since: Option<u64>,
    /// The last link with any machine, also a former member's.
    last_link: u64,
}

impl<'a> Losses<'a> {
    pub fn new(engine: &'a Engine, devices: &'a BTreeMap<PublicKey, KnownDevice>, album: &'a Album) -> Self {
        Self {
            engine,
            devices,
            album,
            has_unused_vault: OnceCell::new(),
            copies: OnceCell::new(),
            machines: OnceCell::new(),
        }
    }

    pub fn is_lost(&self, view: &ImageView) -> bool {
        let (engine, file) = (self.engine, &view.image.hash);
        // An entry without a shape was added without a file.
        if engine.is_here(file) || view.image.shape.is_none() || engine.may_be_in_vault(file) {
            return false;
        }
        let copies = self
            .copies
            .get_or_init(|| engine.albums_and_archives().map(|it| (it, engine.copies_in(it))).collect());
        if copies.iter().any(|(album, copies)| {
            copies.count(file) > 0 && (album.id() == self.album.id() || album.names_blob(file))
        }) {
            return false;
        }
        let Some(me) = engine.me().map(|me| &me.author) else { return false };
        if *self.has_unused_vault.get_or_init(|| self.find_unused_vault(me.user())) {
            return false;
        }

        let machines = self.machines.get_or_init(|| self.read_machines(&me.certificate.device, me.user()));
        // A file that began here leaves with a receipt. To get further unseen it needs a third machine, which then takes its
        // receipt back: over a link that is later than the file, and than the last one with the absent machine.
        let was_out_of_reach = |absent_since: u64| {
            engine.is_own_actor(&view.id.actor)
                && view.added_by == me.user()
                && !self.album.is_inherited(&view.id)
                && !machines.absent_users.contains(&view.added_by)
                && machines.last_link <= absent_since.max(view.image.at)
        };
        // Nobody is asked for the files of the trash.
        let was_asked_for = machines.linked.is_empty() || self.album.names_blob(file);
        machines.absent_since.is_none_or(was_out_of_reach)
            && was_asked_for
            && machines.linked.iter().all(|peer| engine.has_denied(peer, &self.album.id(), file))
    }

    /// Whether the user has added a vault that this computer does not use, for example because its settings were lost with a damaged
    /// database. That vault may have any original.
    fn find_unused_vault(&self, me: UserId) -> bool {
        self.album.vaults().iter().any(|vault| {
            let takes_own_originals = vault.is_live && !vault.fact.previews_only && vault.author.user() == me;
            takes_own_originals && !self.engine.knows_vault(self.album.id(), vault.fact.id)
        })
    }

    fn read_machines(&self, own_device: &PublicKey, me: UserId) -> Machines {
        let (album, quitters) = (self.album, quitters(self.album));
        let linked: BTreeMap<PublicKey, UserId> = self.engine.linked().collect();
        let mut by_user: BTreeMap<UserId, BTreeSet<PublicKey>> = BTreeMap::new();
        let known = self.devices.iter().map(|(device, known)| (*device, known.certificate.user()));
        let writers = album.actor_views().into_iter().map(|actor| (actor.device, actor.user));
        for (device, user) in known.chain(writers).chain(linked.clone()) {
            // A user's root key writes too, and is no machine.
            if device != *own_device && user_id(&device) != user {
                by_user.entry(user).or_default().insert(device);
            }
        }
        let mut machines = Machines::default();
        let followers = album.followers();
        for member in album.members() {
            // Whoever has gone on in a successor may keep a file there, whatever they answer about this album.
            let has_gone_on = followers.get(&member.user).is_some_and(|followed| *followed != album.id());
            if has_gone_on && member.user != me {
                machines.add_absent(member.user, 0);
            }

            let is_member = member.is_listed() && !quitters.contains(&member.user);
            let devices = by_user.remove(&member.user).unwrap_or_default();
            if is_member && devices.is_empty() && member.user != me {
                machines.add_absent(member.user, 0);
            }
            for device in devices {
                let is_linked = linked.contains_key(&device);
                let seen = self.devices.get(&device).and_then(|known| known.last_seen_ms).unwrap_or(0);
                machines.last_link = machines.last_link.max(if is_linked { u64::MAX } else { seen });
                if !is_member || album.device_revoked(&member.user, &device) {
                    continue;
                }
                match is_linked {
                    true => machines.linked.push(device),
                    false => machines.add_absent(member.user, seen),
                }
            }
        }
        machines
    }
}

impl Machines {
    fn add_absent(&mut self, user: UserId, last_link: u64) {
        self.absent_users.insert(user);
        self.absent_since = Some(self.absent_since.unwrap_or(u64::MAX).min(last_link));
    }
}
