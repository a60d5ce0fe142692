//! Moves this *home* (the node's folder, with one account) to another central server, because a typed code is open there.
//!
//! `locate/mod.rs` calls [`use_central`], and once it has found the code there, [`register_account`]. If anything fails, it goes back
//! with [`FormerCentral::restore`]. [`CentralBeforeJoin`] does the same if the code was found, and lets nobody in.
//!
//! A home has only one central of its own, so it may move only while nobody would miss it at the
//! old one ([`may_change_central`]).

use std::time::Duration;

use ::central::proto::Code as CentralCode;
use crdt::fact::Role;
use crdt::id::AlbumId;
use messages::{Code, Failure};

use crate::code::own_codes;
use crate::code::own_codes::OwnCode;
use crate::run::{Handle, Node};
use crate::{CentralChoice, central, reach};

/// Whether this home may change its central. It may if it has no account, or if nobody needs the account at this
/// machine's own central: its albums have no other members, and it has no second device and no open code.
pub(super) fn may_change_central(node: &Node) -> bool {
    let Some(account) = node.account.as_ref().filter(|account| account.confirmed) else {
        return true;
    };
    let own_user = account.certificate.user();
    let has_no_other_members = |id: &AlbumId| {
        node.engine.album(id).is_some_and(|album| {
            let mut others =
                album.members().filter(|member| member.role > Role::None && member.user != own_user);
            album.has_genesis() && others.next().is_none()
        })
    };
    matches!(node.config.central, CentralChoice::Embedded { .. })
        && node.entered_albums.iter().all(has_no_other_members)
        && node.my_devices().next().is_none()
        && !own_codes::all(node).iter().any(OwnCode::is_open)
}

/// Uses another central from now on. Returns the former one if it differs. Fails if other people may need this home's
/// account at the former central.
pub(super) async fn use_central(handle: &Handle, host: String) -> Result<Option<FormerCentral>, Failure> {
    let change_central = move |node: &mut Node| {
        let chosen = CentralChoice::Address(host.clone());
        let present_address = node.central.address.as_deref();
        if node.config.central == chosen || present_address == Some(&*host) {
            return Ok(None);
        }
        if let Some(account) = node.account.as_ref().filter(|_| !may_change_central(node)) {
            let account_central = present_address.unwrap_or("another central");
            let name = &account.name;
            let message =
                format!("this home's account {name} is at {account_central}, and the code is for {host}");
            let hint = "join from another home: calotype --home DIR join CODE@HOST";
            return Err(Failure::new(Code::Exists, message, hint));
        }

        let former = FormerCentral::of(node);
        node.put("node", b"central", host.into_bytes());
        node.config.central = chosen;
        node.central.leave_central();
        Ok(Some(former))
    };
    handle.with(change_central).await?
}

/// Registers this home's account, if it has one, at the new central.
pub(super) async fn register_account(handle: &Handle, central_wait: Duration) -> Result<(), Failure> {
    let account = handle.with(|node| node.account.clone()).await?;
    let Some(account) = account.filter(|account| account.confirmed) else {
        return Ok(());
    };
    let client = central::wait_for_client(handle, central_wait).await?;
    let (name, certificate) = (&account.name, &account.certificate);
    match client.resume_or_reclaim(name, certificate, &account.device()).await {
        Ok(_) => {
            handle.with(move |node| node.keep_account(account)).await??;
            reach::listen_for_other_machines(handle).await
        }
        Err(error) if error.code() == Some(CentralCode::Exists) => Err(Failure::new(
            Code::Exists,
            format!("{name} is somebody else on the central server where the code is open"),
            "join under another name, with a new home folder: calotype --home DIR join CODE",
        )),
        Err(error) => Err(central::client_failure(error)),
    }
}

/// The central that a home used before.
pub(super) struct FormerCentral {
    choice: CentralChoice,
    /// Its address in the database, if any.
    stored_address: Option<Vec<u8>>,
}

impl FormerCentral {
    fn of(node: &Node) -> Self {
        let stored_address = node.db().get("node", b"central").ok().flatten();
        FormerCentral { choice: node.config.central.clone(), stored_address }
    }

    /// Uses it again.
    pub(super) fn restore(self, node: &mut Node) {
        match self.stored_address {
            Some(address) => node.put("node", b"central", address),
            None => node.delete("node", b"central"),
        }
        node.config.central = self.choice;
        node.central.leave_central();
    }
}

/// Where a home's account was before a join, which may move it.
pub struct CentralBeforeJoin {
    former: FormerCentral,
    /// The central as the account's file names it.
    accounts_central: Option<String>,
}

impl CentralBeforeJoin {
    /// `None` if the home has no account that a join could move.
    pub fn of(node: &Node) -> Option<Self> {
        let account = node.account.as_ref().filter(|account| account.confirmed)?;
        let before =
            CentralBeforeJoin { former: FormerCentral::of(node), accounts_central: account.central.clone() };

        may_change_central(node).then_some(before)
    }

    /// Takes the account back there, if it has moved.
    pub fn restore(self, node: &mut Node) {
        if node.config.central == self.former.choice {
            return;
        }
        self.former.restore(node);

        let Some(account) = node.readable.account.as_mut() else { return };
        account.central = self.accounts_central;
        if let Err(failure) = account.save(&node.readable.home) {
            tracing::warn!("the next start uses the central server of the failed join: {}", failure.message);
        }
    }
}
