//! `approve-device`: makes a code that adds another machine to this account (docs/internals/protocol.md §11, §12).
//!
//! The code's number is that of a mailbox at the central, the server that keeps the accounts. The two machines exchange
//! messages through it. While the code is open, this node holds the account's root key in memory, with which it certifies the
//! new device.
//!
//! The shell or the prompt sends two requests: [`ApproveDevice`] makes the code, and [`Approval`] waits until it has ended.
//! The node answers the other machine in between (`node::invitations::device`).
//!
//! Effects of `approve-device`: adds a right.

use ::central::proto::{Bytes, MailboxKind, SealedBox};
use crdt::id::Digest;
use node::access::reach::{self, Network};
use node::invitations::device;
use node::invitations::device::ApprovalOutcome;
use node::invitations::invite_words;
use node::invitations::invite_words::SpokenCode;
use rand::Rng as _;
use tokio::sync::oneshot;

use crate::account::client_with_session;
use commands_core::common::codes;
use commands_core::common::password::{own_account, unlock_account, with_password};
use commands_core::prelude::*;

/// How long a code for a machine works: enough to walk to the other room.
const CODE_TTL: Duration = Duration::from_secs(10 * 60);

/// Create a code that adds another computer to your account
///
/// On the other computer, type calotype link CODE. The code works once, for ten minutes, and only while this command is
/// waiting. One wrong guess also uses it up. The command asks for your password, which the other computer receives too.
///
/// With --json, the command prints one object with the code, and later a second object with the result.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype approve-device
  /approveDevice")]
pub struct ApproveDevice {
    #[arg(skip)]
    pub password: Secret,
}

impl Typed for ApproveDevice {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let from = context.own_password_source("\0/approveDevice")?;
        let command = PasswordCommand::OfAccount(self.into());
        Ok(DoorTask::NeedsPassword { command, from })
    }
}

/// Waits until the code has ended. If the wait is cancelled, the code ends as well.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Approval {}

/// The new code, which waits for the other machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeviceCode {
    pub user: String,
    /// The code to type on the other machine: a number and three words.
    pub code: String,
    pub expires: String,
    /// Address of the central, if it is not the one that the other machine finds by itself.
    pub central: Option<String>,
    /// Where the code works; `null` if the central is on another machine.
    pub network: Option<Network>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ApprovedDevice {
    /// What the new device calls itself; may be empty.
    pub label: String,
    pub device: String,
}

impl Command for ApproveDevice {
    const NAME: &str = "approve-device";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("approve-device", |page| {
        Ok(ApproveDevice { password: page.get("password")? }.into())
    })];

    type Scope = OfHome;
    type Reply = DeviceCode;

    fn set_password(&mut self, password: Secret) {
        self.password = password;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        with_password(self.password, |password| make_code(call.node, password)).await
    }
}

fn offer_other_server(mut failure: Failure) -> Failure {
    if failure.code == Code::Unreachable {
        failure.hint += "; if the server is permanently gone, \0/doctor says how to change to another";
    }
    failure
}

/// Opens a mailbox at the central and answers for it from now on. [`Approval`] tells how it ended.
async fn make_code(node: &Handle, password: Secret) -> Result<DeviceCode> {
    let account = own_account(node).await?;
    if !node.with(|node| node.signed_in).await? {
        return Err(edit_failure(EditError::NoUser));
    }
    let root = unlock_account(node, &account, &password).await?;
    let client = client_with_session(node, &account).await.map_err(offer_other_server)?;
    let access = reach::open_to_guests(node, CODE_TTL).await?;

    // The mailbox has a box for each device that may answer. Only this one does, and it needs no invite for that, so its
    // box is empty.
    let boxes = vec![SealedBox { device: account.certificate.device, sealed: Bytes(Vec::new()) }];
    let ttl_ms = u64::try_from(CODE_TTL.as_millis()).unwrap_or(u64::MAX);
    let no_album = None;
    let wished_number = local_number(access.network.as_ref());
    let opened = client.mailbox_open(wished_number, MailboxKind::Device, no_album, boxes, ttl_ms).await;
    let number = opened.map_err(central::client_failure)?;
    let code = SpokenCode::new(number, &invite_words::make_words(&rand::rngs::OsRng.r#gen()));
    let (outcome_sender, outcome) = oneshot::channel();
    let (own_code, sealed_root) = (code.clone(), account.sealed_root());
    let store_code = move |node: &mut Node| {
        let key = node.central.key.map(Digest);
        let key = key.ok_or_else(|| Failure::new(Code::Unreachable, "the central went away", "try again"))?;
        let approval = device::DeviceApproval::new(own_code, (root, sealed_root), key, outcome_sender);
        node.codes.begin_approval(approval, outcome);
        Ok::<_, Failure>(())
    };
    node.with(store_code).await??;
    // Ends the code in time even if no [`Approval`] waits for it.
    let end_code = EndCodeOnDrop { handle: node.clone(), number: Some(number) };
    platform::tasks::spawn(async move {
        tokio::time::sleep(CODE_TTL).await;
        drop(end_code);
    });
    Ok(DeviceCode {
        user: account.name,
        code: code.to_string(),
        expires: rfc3339(clock_ms().saturating_add(ttl_ms)),
        central: access.chosen_central,
        network: access.network,
    })
}

/// Ends a code together with the command that waits for it, so that the root key does not stay in memory.
struct EndCodeOnDrop {
    handle: Handle,
    /// The code's number; `None` if the code has ended already.
    number: Option<u32>,
}

impl Drop for EndCodeOnDrop {
    fn drop(&mut self) {
        let Some(number) = self.number else { return };
        let handle = self.handle.clone();
        platform::tasks::spawn(async move {
            let take_code =
                move |node: &mut Node| (node.codes.end_approval(number), node.central.client.clone());
            if let Ok((true, Some(client))) = handle.with(take_code).await {
                let _ = client.mailbox_close(number).await;
            }
        });
    }
}

impl Command for Approval {
    const NAME: &str = "approval";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("approval", |_| Ok(Approval {}.into()))];

    type Scope = OfHome;
    type Reply = ApprovedDevice;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let handle = call.node.clone();
        // In one step, so that a wait that is cancelled in between still ends the code.
        let take_approval = call.node.with(move |node| {
            let outcome = node.codes.take_approval_outcome()?;
            let number = node.codes.device_approval.as_ref().map(device::DeviceApproval::number);
            Some((outcome, EndCodeOnDrop { handle, number }))
        });
        let Some((outcome, _end_code)) = take_approval.await? else {
            let message = "no code for another computer is waiting";
            return Err(Failure::new(Code::NotFound, message, "\0/approveDevice makes one"));
        };
        match outcome.await {
            Ok(ApprovalOutcome::Approved { device, label }) => {
                Ok(ApprovedDevice { label, device: device.hex() })
            }
            Ok(ApprovalOutcome::Burnt(why)) => Err(Failure::new(
                Code::Auth,
                format!("the code is used up, and no computer was added: {why}"),
                "if that was you, make a new one: \0/approveDevice",
            )),
            Ok(ApprovalOutcome::Unsure) => Err(Failure::new(
                Code::Unreachable,
                "the central server did not confirm the last message: the new computer may be yours now, or not",
                "type \0/status on the new computer: it names you if it was added; if not, make a new code: \0/approveDevice",
            )),
            // The code has expired, or another one took its place.
            Err(_) => Err(Failure::new(
                Code::Unreachable,
                "nobody used the code in time, so it has ended",
                "\0/approveDevice makes a new one",
            )),
        }
    }
}

/// The number to ask for, if guests look for the code among the central servers of a local network. Otherwise there is only one
/// central, whose own numbers are shorter.
pub(crate) fn local_number(network: Option<&Network>) -> Option<u32> {
    let is_in_lan = network.is_some_and(|network| network.closed.is_none());
    is_in_lan.then(invite_words::draw_local_number)
}

impl Show for DeviceCode {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user code expires central network"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let code = clean(&self.code);
        let code_with_central = codes::with_central(&self.code, self.central.as_deref());
        Page {
            out: format!("{code}\n"),
            notes: format!(
                "on the other computer: calotype link {code_with_central}\n\
                 it then belongs to {}, with the same password. The code works until {}, while this waits; a wrong guess uses it up\n{}",
                clean(&self.user),
                codes::expiry_text(&self.expires),
                codes::network_text(self.network.as_ref(), &format!("calotype link {code}"))
            ),
            next: None,
        }
    }
}

impl Show for ApprovedDevice {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("label device"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(&self.label, DEVICE_NAME_COLUMNS);
        let out = format!(
            "{} ({}) is your device now",
            if name.is_empty() { "the computer".into() } else { name },
            human::short_id(&self.device)
        );
        page_with_next(out, "\0/devices lists all; \0/revokeDevice ends its access if that was not you")
    }
}
