//! `revoke-device`: shuts a lost machine out of the account.
//!
//! The password unlocks the account's root key, which certifies its devices and so can also revoke them. The command then
//! tells this node, each album that does not know yet, and the central, the server that keeps the accounts. Last it revokes the
//! other accounts on that computer (`revoking_household`).
//!
//! Effects of `revoke-device`: ends a place, ends a right.

use crdt::keys::Revocation;
use messages::ELSEWHERE;
use node::access::shut_out::Subject;
use node::account::revoke_ops::record_revocations;
use vault_sync::HasVaults as _;

use super::revoking_household::OtherAccounts;
use crate::account::CENTRAL_WAIT;
use crate::account::devices::LIST_WAIT;
use commands_core::common::named::find_device;
use commands_core::common::password::{own_account, unseal_root_key, with_password};
use commands_core::common::shut_out_receipt::ShutOutReceipt;
use commands_core::prelude::*;
use storage_commands::last_copies::{
    CutOff, LastCopiesConsent, LastCopy, last_copies_warning, secure_last_copies,
};
use vaults_commands::reading_first::{read_vaults, unread_vaults_warning};

/// Permanently revoke the access of a lost or stolen computer
///
/// From then on, no member's computer connects to the revoked computer or accepts its changes. Its changes that have
/// already reached this computer are kept. The vaults are read first, so that what it has stored there is kept too. The
/// data that is already on its disk cannot be taken back.
///
/// The command asks for your password, and asks you to confirm. If only that computer has some images, it offers to
/// download them first, and --yes does so. The output also lists the members' computers that have not learned of the
/// revocation yet.
///
/// The accounts of your household on that computer are revoked too. If one of them is not revoked, it is listed in the
/// output, and the exit code is 7.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype revoke-device laptop --yes
  /revokeDevice laptop")]
pub struct RevokeDevice {
    /// Name of the device, or the first digits of its key; /devices shows both
    pub device: String,
    #[arg(skip)]
    pub password: Secret,
    #[arg(skip)]
    pub is_confirmed: bool,
    #[arg(skip)]
    pub last_copies: LastCopiesConsent,
}

impl Typed for RevokeDevice {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let from = context.own_password_source("\0/revokeDevice DEVICE")?;
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::OfAccount(self.into()), from })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RevokedDevice {
    pub label: Option<String>,
    pub device: String,
    pub albums: Vec<String>,
    /// Whether the central knows of it. If not, it is told as soon as it can be reached.
    pub announced: bool,
    /// The names of the images, also in the trash, that no other machine is known to have.
    pub last_copies: Vec<String>,
    /// The names of the vaults that could not be read before.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_vaults: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shut_out: Option<ShutOutReceipt>,
    #[serde(flatten)]
    pub other_accounts: OtherAccounts,
}

impl Command for RevokeDevice {
    const NAME: &str = "revoke-device";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[
        // Before this and `remove-user`, the page itself asks about last copies.
        PageRule::at_home("revoke-device", |page| {
            let (device, password) = (page.get("device")?, page.get("password")?);
            Ok(RevokeDevice { device, password, is_confirmed: true, last_copies: LastCopiesConsent::GoOn }
                .into())
        })
        .with_details(),
    ];

    type Scope = OfHome;
    type Reply = RevokedDevice;

    fn set_password(&mut self, password: Secret) {
        self.password = password;
    }

    fn agree(&mut self) {
        self.is_confirmed = true;
        self.last_copies = LastCopiesConsent::FetchAndGoOn;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !self.is_confirmed {
            let prompt = format!("Revoke {}? It cannot come back as that device.", clean(&self.device));
            let confirmed = RevokeDevice { is_confirmed: true, ..self };
            let otherwise = Otherwise::Stop("nothing was changed".to_owned());
            let question = Question::new(String::new(), &prompt, confirmed, otherwise);
            return Err(question.because("a device cannot come back from this"));
        }

        let who = CutOff::Device(self.device.clone());
        let request_with = |last_copies| RevokeDevice { last_copies, ..self.clone() }.into();
        secure_last_copies(who, self.last_copies, request_with, call.node, call.progress).await?;

        with_password(self.password, |password| {
            Box::pin(revoke(call.node, &self.device, password, call.progress))
        })
        .await
    }
}

async fn revoke(
    node: &Handle,
    device_name: &str,
    password: Secret,
    progress_sender: &ProgressSender,
) -> Result<RevokedDevice> {
    let account = own_account(node).await?;
    if let Ok(client) = central::wait_for_client(node, LIST_WAIT).await {
        // The central may know devices that this one never met.
        let _ = central::compare_devices(node, &client).await;
    }
    let device_name = device_name.to_owned();
    let device = node.with(move |node| find_device(node, &device_name)).await??;
    let root = unseal_root_key(&account, &password).await?;

    // The other device may have written there before it knew of this one, so the main key is needed to read that.
    let lent_root = node.vaults().lend_root(root.clone());
    let unread_vaults = Box::pin(read_vaults(node, None)).await?;
    drop(lent_root);

    let revocation = Revocation::issue(&root, &device);
    let user = account.certificate.user();
    let subject = Subject::Device(user, device);

    let (revocation_for_albums, root_for_albums) = (revocation.clone(), root.clone());
    let tell_albums = move |node: &mut Node| {
        let before = Box::new(node.snapshot());
        // This also stores the revocation. So if anything fails from here on, the central still gets it when this node
        // signs in there next.
        let is_new = node.learn_revocation(&revocation_for_albums);
        node.begin_receipt(subject);

        // Typing the command again must not make valid what the device has done since the first time.
        let write_op = if is_new { Node::write_revoke_op } else { Node::write_late_revoke_op };
        let mut written_ops = Vec::new();
        for album in node.unaware_albums(&user, &device) {
            written_ops.push(write_op(node, &root_for_albums, album, device).map_err(edit_failure)?);
        }
        Ok::<_, Failure>((written_ops, before))
    };
    let (written_ops, before) = node.with(tell_albums).await??;
    for durable in written_ops {
        wait_until_stored(durable).await?;
    }
    let announced = match central::wait_for_client(node, CENTRAL_WAIT).await {
        Ok(client) => client.revoke_device(&revocation).await.is_ok(),
        Err(_) => false,
    };
    record_revocations(node, &root).await;

    let other_accounts = Box::pin(OtherAccounts::revoke(node, device, &root, progress_sender)).await?;
    let shut_out = ShutOutReceipt::await_answers(node, subject).await?;

    let last_copies = before.read_off_loop(move |node| LastCopy::of_device(node, device)).await;
    let shortfall = other_accounts.shortfall();
    let build_reply = move |node: &mut Node| {
        let is_aware = |album: &&Album| album.device_revoked(&user, &device);
        let aware_albums = node.engine.albums().filter(is_aware);
        RevokedDevice {
            label: node.known_devices.get(&device).and_then(|known| known.label.clone()),
            device: device.hex(),
            albums: aware_albums.map(|album| album.name().to_owned()).collect(),
            announced,
            last_copies: last_copies.into_iter().map(|it| it.name).collect(),
            unread_vaults,
            shut_out,
            other_accounts,
        }
    };

    let reply = node.with(build_reply).await?;
    match shortfall {
        Some(failure) => Err(failure.with_reply(reply)),
        None => Ok(reply),
    }
}

impl Show for RevokedDevice {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("label device albums announced last_copies unread_vaults")
                .visitor_details("shut_out")
                .full_details("also_revoked not_revoked household_unread"),
        )
    }

    fn warning(&self) -> Option<String> {
        let way_back = format!(
            "if you still have the computer, save the images there with {ELSEWHERE}\0/export DIR and add the files here"
        );
        let holder = self.label.as_deref().unwrap_or("the computer");

        let last_copies = last_copies_warning(holder, &self.last_copies, &way_back);
        let unread =
            unread_vaults_warning(&self.unread_vaults, holder).map(|text| format!("warning: {text}"));
        last_copies.into_iter().chain(unread).reduce(|first, second| first + &second)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(self.label.as_deref().unwrap_or("the computer"), DEVICE_NAME_COLUMNS);
        let mut out = format!("{name} ({}) is no longer your device", human::short_id(&self.device));
        if !self.albums.is_empty() {
            out.push_str(&format!("; that is recorded in {}", human::list_names(&self.albums, 5)));
        }
        if !self.announced {
            out.push_str("; the central server is told when it can be reached");
        }
        let mut page =
            Page { notes: self.warning().unwrap_or_default(), ..page_with_next(out, "\0/devices") };
        self.other_accounts.add_to(&mut page);
        if let Some(receipt) = &self.shut_out {
            receipt.add_to(&mut page);
        }
        page
    }
}
