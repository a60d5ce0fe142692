//! Moves this *home* (the node's folder, with one account) to another central server, because a typed code is open there.
//!
//! `locate/mod.rs` calls [`use_central`], and once it has found the code there, [`register_account`]. If anything fails, it goes back
//! with [`FormerCentral::restore`]. None of that is stored, so a process that is killed meanwhile has moved nothing. The
//! move lasts only once the code has let the user in ([`CentralOnTrial::keep`]). A guest without an account needs one at the new
//! central to try the code at all. That is stored at once, and [`CentralOnTrial::take_account_back`] moves it if the code fails.
//!
//! A home has only one central of its own, so it may move only while nobody would miss it at the
//! old one ([`may_change_central`]).

use std::time::Duration;

use crate::discovery::central_choice::JOINED_CENTRAL;
use ::central::proto::Code as CentralCode;
use crdt::id::AlbumId;
use messages::{Code, Failure};

use crate::account::Account;
use crate::invitations::own_codes;
use crate::invitations::own_codes::OwnCode;
use crate::run::{Handle, Node};
use crate::{CentralChoice, access::reach, discovery::central};

/// Whether this home may change its central. It may if it has no account, or if nobody needs the account at this
/// machine's own central: its albums have no other members, and it has no second device and no open code.
pub(super) fn may_change_central(node: &Node) -> bool {
    let Some(account) = node.account.as_ref().filter(|account| account.confirmed) else {
        return true;
    };
    let own_user = account.certificate.user();
    let has_no_other_members = |id: &AlbumId| {
        node.engine.album(id).is_some_and(|album| {
            let mut others = album.members().filter(|member| member.is_listed() && member.user != own_user);
            album.has_genesis() && others.next().is_none()
        })
    };
    matches!(node.config.central, CentralChoice::Embedded { .. })
        && node.entered_albums.iter().all(has_no_other_members)
        && node.my_devices().next().is_none()
        && !own_codes::all(node).iter().any(OwnCode::is_open)
}

/// Uses another central until the node ends. Returns the former one if it differs. Fails if other people may need this home's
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

        let former = FormerCentral(std::mem::replace(&mut node.config.central, chosen));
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
        Ok(_) => reach::listen_for_other_machines(handle).await,
        Err(error) if error.code() == Some(CentralCode::Exists) => Err(Failure::new(
            Code::Exists,
            format!("{name} is somebody else on the central server where the code is open"),
            "join under another name, with a new home folder: calotype --home DIR join CODE",
        )),
        Err(error) => Err(central::client_failure(error)),
    }
}

/// The central that a home used before.
#[derive(Clone)]
pub(super) struct FormerCentral(CentralChoice);

impl FormerCentral {
    /// Uses it again.
    pub(super) fn restore(self, node: &mut Node) {
        node.config.central = self.0;
        node.central.leave_central();
    }

    /// Whether the node uses another one now.
    fn is_left(&self, node: &Node) -> bool {
        node.config.central != self.0
    }
}

/// While this exists, the node may use the central of a code. When it is dropped, also by Ctrl-C, the node goes back to its former
/// central, unless its account has come to be at the new one.
pub struct CentralOnTrial {
    handle: Handle,
    former: FormerCentral,
}

impl CentralOnTrial {
    /// To be called before the code is looked for.
    pub async fn begin(handle: &Handle) -> Result<Self, Failure> {
        let former = handle.with(|node| FormerCentral(node.config.central.clone())).await?;
        Ok(CentralOnTrial { handle: handle.clone(), former })
    }

    /// Notes the former central for [`CentralOnTrial::begin_join`], after an account was made for the code with this number.
    pub async fn hand_on(&self, number: u32) -> Result<(), Failure> {
        let FormerCentral(former) = self.former.clone();
        self.handle.with(move |node| node.codes.central_before_account = Some((number, former))).await
    }

    /// As [`CentralOnTrial::begin`], but it goes on with the trial that has made an account for this code.
    pub async fn begin_join(handle: &Handle, number: u32) -> Result<Self, Failure> {
        let find_former = move |node: &mut Node| match node.codes.central_before_account.take() {
            Some((noted_number, former)) if noted_number == number => FormerCentral(former),
            _ => FormerCentral(node.config.central.clone()),
        };
        Ok(CentralOnTrial { handle: handle.clone(), former: handle.with(find_former).await? })
    }

    /// Moves an account that was made at the new central to the former one, unless it has an album by now. Returns whether it did.
    pub async fn take_account_back(&self) -> Result<bool, Failure> {
        let former = self.former.clone();

        let move_back = move |node: &mut Node| {
            let is_at_new_central = |account: &Account| {
                account.confirmed && account.central.as_deref() == Some(node.config.central.name())
            };
            let account = node.account.clone().filter(is_at_new_central);
            let Some(account) = account.filter(|_| former.is_left(node) && node.entered_albums.is_empty())
            else {
                return Ok(false);
            };

            former.restore(node);
            node.keep_account(account).map(|()| true)
        };
        self.handle.with(move_back).await?
    }

    /// The address of the new central. `None` if the node still uses its former one.
    pub async fn address(&self) -> Result<Option<String>, Failure> {
        let former = self.former.clone();
        self.handle
            .with(move |node| former.is_left(node).then(|| node.config.central.name().to_owned()))
            .await
    }

    /// Goes to the [`CentralOnTrial::address`] of an earlier trial. It does not look for the code, which may be used up by now.
    pub async fn resume(&self, address: String, central_wait: Duration) -> Result<(), Failure> {
        use_central(&self.handle, address).await?;
        register_account(&self.handle, central_wait).await
    }

    /// Stores that the home's account has moved, if it has.
    pub async fn keep(&self) -> Result<(), Failure> {
        let former = self.former.clone();

        let store = move |node: &mut Node| match node.account.clone() {
            Some(account) if account.confirmed && former.is_left(node) => node.keep_account(account),
            _ => Ok(()),
        };
        self.handle.with(store).await?
    }
}

impl Drop for CentralOnTrial {
    fn drop(&mut self) {
        let former = self.former.clone();

        self.handle.enqueue(move |node| {
            if !former.is_left(node) {
                return;
            }

            let address = node.config.central.name().to_owned();
            match &node.account {
                // The new central may have made this account without an answer, so `register` has to ask there.
                Some(account) if !account.confirmed => node.queue(JOINED_CENTRAL.set(&address)),
                Some(account) if account.central == Some(address) => {}
                _ => former.restore(node),
            }
        });
    }
}
