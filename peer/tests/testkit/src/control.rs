//! Asks a running peer through its control socket.

use std::path::PathBuf;

use cli::api::Command as _;
use cli::api::{AddClassic, GetImages, GetOrSet, NodeState, Reply, Request, Status};

use crate::{socket, wait_for};

/// The control socket of a running peer. Requests through it are faster than by starting the binary.
#[derive(Debug, Clone)]
pub struct Control(pub(crate) PathBuf);

impl Control {
    /// Sends a request and returns the reply. The error is the failure's message, or none if the node died.
    pub fn ask(&self, request: Request) -> Result<Reply, Option<String>> {
        socket::ask(&self.0, request).ok_or(None)?.map_err(|failure| Some(failure.message))
    }

    /// The reply to a request that has to work.
    pub fn get<C: cli::api::Asking>(&self, command: C) -> C::Reply {
        self.ask(command.into()).unwrap().take().unwrap()
    }

    /// Adds an entry for bytes that nobody has. Returns when the node has acknowledged it.
    pub fn add(&self, name: &str) -> Result<(), Option<String>> {
        let add = AddClassic {
            name: name.to_owned(),
            hash: blake3::hash(name.as_bytes()).to_hex().parse().unwrap(),
            size: 7,
        }
        .in_current_album();
        self.ask(add.into()).map(drop)
    }

    pub fn names(&self) -> Vec<String> {
        self.get(GetImages::default().in_current_album()).images.into_iter().map(|image| image.name).collect()
    }

    pub fn status(&self) -> NodeState {
        self.get(Status::default().in_current_album())
    }

    pub fn digest(&self) -> String {
        self.get(GetOrSet { limit: Some(0), ..GetOrSet::default() }.in_current_album()).digest
    }
}

/// Waits until all these peers have the same digest.
pub fn one_digest(controls: &[&Control]) {
    wait_for("one digest", || {
        let mut digests: Vec<String> = controls.iter().map(|control| control.digest()).collect();
        digests.dedup();
        (digests.len() == 1).then_some(())
    });
}
