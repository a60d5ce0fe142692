//! The peers of a demo and their central, and what can happen to them: they are split into groups, killed and started again.
//!
//! The *central* is the small server for accounts. A story has one in a process of its own, so that it can be killed alone.
//! The built-in demo uses the embedded one, which the first peer serves and the others take over.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use futures_util::future::join_all;
use node::run::GossipFaults;
use serde::Deserialize;

use super::peer::Peer;
use super::process::{Process, own_command, wait_until};
use super::samples;
use super::settling::{self, Meetings, Unsettled};
use super::world::list;
use cli::api::{BlockAccount, Code, DisturbGossip, Failure, Result};

/// The name by which a story kills and restarts its central.
pub(crate) const CENTRAL: &str = "central";
/// In a larger album not every member connects with every other one, which [`settling`] counts on.
const PEERS_MAX: usize = 12;

pub(crate) struct Cast {
    /// The demo's temporary folder.
    dir: PathBuf,
    peers: Vec<Peer>,
    /// `None` if the peers use the embedded central.
    central: Option<Central>,
    /// The names of the peers in each group of a split. The peers that are in none form a group too.
    groups: Vec<Vec<String>>,
    /// What goes wrong with the gossip. `None` unless a story is between a command such as `/lose` and `/heal`.
    faults: Option<GossipFaults>,
    /// The seed of the faults, which outlasts `/heal`.
    seed: u64,
    meetings: Meetings,
}

struct Central {
    process: Process,
    address: String,
}

impl Cast {
    /// Prepares the demo's empty folder `dir`.
    pub(crate) fn new(dir: &Path) -> Result<Self> {
        let write_files = || {
            for name in ["homes", "user", "run", "central", "files", "files/samples"] {
                platform::private::folder().create(dir.join(name))?;
            }
            let password = u128::from_ne_bytes(rand::random());
            std::fs::write(dir.join("password"), format!("{password:032x}\n"))
        };
        write_files().map_err(|e| {
            let hint = format!("free some space, or set {} to another folder", platform::dirs::TEMP_VARIABLE);
            Failure::new(Code::DiskFull, format!("cannot write {}: {e}", dir.display()), hint)
        })?;
        samples::write_all(&dir.join("files").join("samples"))?;

        Ok(Cast {
            dir: dir.to_owned(),
            peers: Vec::new(),
            central: None,
            groups: Vec::new(),
            faults: None,
            seed: 0,
            meetings: Meetings::new(),
        })
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// The folder in which the peers' lines are typed. It has the sample photos in `samples`.
    pub(crate) fn files_dir(&self) -> PathBuf {
        self.dir.join("files")
    }

    pub(crate) fn peers(&self) -> &[Peer] {
        &self.peers
    }

    pub(crate) fn peer(&self, name: &str) -> Result<&Peer> {
        Ok(&self.peers[self.position_of(name)?])
    }

    pub(crate) fn peer_mut(&mut self, name: &str) -> Result<&mut Peer> {
        let position = self.position_of(name)?;
        Ok(&mut self.peers[position])
    }

    /// Letter case does not matter, as in the names of accounts.
    fn position_of(&self, name: &str) -> Result<usize> {
        let position = self.peers.iter().position(|peer| peer.name.to_lowercase() == name.to_lowercase());
        position.ok_or_else(|| {
            let names: Vec<&str> = self.peers.iter().map(|peer| peer.name.as_str()).collect();
            let hint =
                format!("the peers are {}; a name becomes a peer by standing before a >", list(&names));
            Failure::new(Code::NotFound, format!("there is no peer {name:?}"), hint)
        })
    }

    /// Starts a central in a process of its own, which the peers that are added afterwards use. If it ran before, it gets its
    /// old address again.
    pub(crate) async fn start_central(&mut self) -> Result<()> {
        #[derive(Deserialize)]
        struct Ready {
            address: String,
        }

        let mut command = own_command(&self.dir)?;
        let central = self.central.get_or_insert_with(|| Central {
            process: Process::new(CENTRAL, &self.dir),
            address: "127.0.0.1:0".to_owned(),
        });
        command.args(["central", "--no-mdns", "--listen", &central.address]);
        command.arg("--data").arg(self.dir.join("server"));

        central.address = central.process.start::<Ready>(command).await?.address;
        Ok(())
    }

    /// Starts a peer with a new account for each of these names that has none yet.
    pub(crate) async fn add_peers(&mut self, names: &[&str]) -> Result<()> {
        let central = self.central.as_ref().map_or("embedded", |central| &central.address).to_owned();
        let old_count = self.peers.len();

        for name in names {
            if self.peer(name).is_err() {
                self.peers.push(Peer::new(name, &self.dir, &central));
            }
        }

        let started: Result<()> = if self.peers.len() > PEERS_MAX {
            Err(Failure::new(Code::Usage, format!("a story can have at most {PEERS_MAX} peers"), ""))
        } else {
            join_all(self.peers[old_count..].iter_mut().map(Peer::start)).await.into_iter().collect()
        };
        if let Err(failure) = started {
            for mut peer in self.peers.split_off(old_count) {
                peer.process.kill().await;
            }
            return Err(failure);
        }
        self.enforce_groups().await
    }

    /// From now on peers reach only those in their own group. Without groups, all reach each other again.
    pub(crate) async fn split(&mut self, groups: &[Vec<String>]) -> Result<()> {
        let mut peer_names = Vec::new();
        for group in groups {
            let names = group.iter().map(|name| self.peer(name).map(|peer| peer.name.clone()));
            peer_names.push(names.collect::<Result<Vec<String>>>()?);
        }

        self.groups = peer_names;
        self.enforce_groups().await
    }

    /// From now on the gossip of each peer has these faults. `None` ends them, and has the peers fetch what they have lost.
    pub(crate) async fn disturb(&mut self, faults: Option<GossipFaults>) -> Result<()> {
        self.faults = faults.map(|faults| GossipFaults { seed: self.seed, ..faults });

        for peer in self.peers.iter().filter(|peer| peer.process.is_running()) {
            peer.ask(DisturbGossip { faults: self.faults }).await?;
        }
        Ok(())
    }

    pub(crate) async fn set_seed(&mut self, seed: u64) -> Result<()> {
        self.seed = seed;
        self.disturb(self.faults).await
    }

    pub(crate) fn faults(&self) -> Option<GossipFaults> {
        self.faults
    }

    /// The names of the peers in each group, with the group of those that the split has not named.
    pub(crate) fn groups(&self) -> Vec<Vec<String>> {
        let names = self.peers.iter().map(|peer| peer.name.clone());
        let others: Vec<String> = names.filter(|name| self.group_of(name).is_none()).collect();

        let mut groups = self.groups.clone();
        if !others.is_empty() {
            groups.push(others);
        }
        groups
    }

    fn group_of(&self, name: &str) -> Option<usize> {
        self.groups.iter().position(|group| group.iter().any(|member| member == name))
    }

    /// Has each running peer block the peers of the other groups, and unblock those of its own. A peer that was killed catches up
    /// with that when it has started again. Until then the other side's block keeps the two apart. The same goes for faults.
    async fn enforce_groups(&mut self) -> Result<()> {
        for position in 0..self.peers.len() {
            let own_group = self.group_of(&self.peers[position].name);
            let strangers = self.peers.iter().filter(|other| self.group_of(&other.name) != own_group);
            let strangers: BTreeSet<String> = strangers.map(|other| other.user_id.clone()).collect();

            let peer = &mut self.peers[position];
            if !peer.process.is_running() {
                continue;
            }
            for user in strangers.symmetric_difference(&peer.cut_off_from) {
                peer.ask(BlockAccount { user: user.clone(), is_blocked: strangers.contains(user) }).await?;
            }
            peer.cut_off_from = strangers;
        }
        self.disturb(self.faults).await
    }

    /// Kills a peer or the central without warning.
    pub(crate) async fn kill(&mut self, name: &str) -> Result<()> {
        let process = self.process_named(name)?;
        if !process.is_running() {
            return Err(not_running_failure(name));
        }

        process.kill().await;
        Ok(())
    }

    /// Starts a peer or the central again. If it runs, it is ended in good order first.
    pub(crate) async fn restart(&mut self, name: &str) -> Result<()> {
        self.process_named(name)?.stop().await;
        if name.eq_ignore_ascii_case(CENTRAL) {
            return self.start_central().await;
        }

        self.peer_mut(name)?.start().await?;
        self.enforce_groups().await
    }

    fn process_named(&mut self, name: &str) -> Result<&mut Process> {
        if !name.eq_ignore_ascii_case(CENTRAL) {
            return Ok(&mut self.peer_mut(name)?.process);
        }

        let is_embedded = || Failure::new(Code::Usage, "the central runs inside one of the peers", "");
        self.central.as_mut().map(|central| &mut central.process).ok_or_else(is_embedded)
    }

    /// Undoes all that has gone wrong: whatever was killed runs again, and all peers are online and may reach each other.
    pub(crate) async fn reunite(&mut self) -> Result<()> {
        if !self.has_central() {
            self.start_central().await?;
        }
        for peer in self.peers.iter_mut().filter(|peer| !peer.process.is_running()) {
            peer.start().await?;
        }
        self.split(&[]).await?;
        self.disturb(None).await?;

        for peer in &self.peers {
            let state = peer.replicas().await?;
            for user in state.blocked {
                peer.ask(BlockAccount { user, is_blocked: false }).await?;
            }
        }

        // `/online` waits a while for members who are still offline, so the peers go online together.
        let files_dir = self.files_dir();
        let go_online = async |peer: &Peer| {
            if peer.replicas().await?.is_offline {
                peer.type_line("/online", &files_dir).await?;
            }
            Ok::<(), Failure>(())
        };
        join_all(self.peers.iter().map(go_online)).await.into_iter().collect::<Result<()>>()?;
        self.settle().await
    }

    /// The embedded central counts as running, since any peer takes it over.
    fn has_central(&self) -> bool {
        self.central.as_ref().is_none_or(|central| central.process.is_running())
    }

    /// Waits until the peers that can reach each other have exchanged everything.
    pub(crate) async fn settle(&mut self) -> Result<()> {
        let has_central = self.has_central();

        // The inner `Err` ends the wait with a failure, and the outer one means "not yet".
        wait_until("the peers settle", async || {
            if let Err(failure) = self.peers.iter_mut().try_for_each(|peer| peer.process.check_alive()) {
                return Ok(Err(failure));
            }

            let states = settling::read_states(&self.peers).await.map_err(|failure| failure.message)?;
            match settling::check(&states, has_central, &mut self.meetings) {
                Ok(()) => Ok(Ok(())),
                Err(Unsettled::NotYet(why)) => Err(why),
                Err(Unsettled::Diverged(why)) => {
                    Ok(Err(Failure::new(Code::Internal, why, "please report this")))
                }
            }
        })
        .await?
    }

    /// Ends all peers in good order. Returns the names of those that did not exit with 0 in time.
    pub(crate) async fn stop_peers(&mut self) -> Vec<String> {
        let exits = join_all(self.peers.iter_mut().map(|peer| peer.process.stop())).await;
        let failed = self.peers.iter().zip(exits).filter(|(_, has_succeeded)| !has_succeeded);
        failed.map(|(peer, _)| peer.name.clone()).collect()
    }

    /// Kills whatever still runs, so that the demo's folder can be removed.
    pub(crate) async fn end(&mut self) {
        for peer in &mut self.peers {
            peer.process.kill().await;
            peer.remove_sockets();
        }
        if let Some(central) = &mut self.central {
            central.process.kill().await;
        }
    }
}

pub(crate) fn not_running_failure(name: &str) -> Failure {
    Failure::new(
        Code::Usage,
        format!("{name} was killed, and is not running"),
        format!("type `demo > /restart {name}` first"),
    )
}
