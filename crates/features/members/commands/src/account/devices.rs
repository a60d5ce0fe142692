//! `devices`: lists the machines of this account. The list joins what this node knows with what the central says, the server
//! that keeps the accounts. A revoked device was shut out of the account by `revoke-device`, which also records that in each
//! album.
//!
//! Effects of `devices`: none.

use crdt::keys::Certificate;

use commands_core::common::password::own_account;
use commands_core::prelude::*;

/// How long to wait for the central. After that the answer has what is known here.
pub(crate) const LIST_WAIT: Duration = Duration::from_millis(500);

/// List your account's devices, and which are online or revoked
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype devices
  /devices")]
pub struct Devices {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeviceList {
    pub user: String,
    /// This one first, then by label; revoked ones last.
    pub devices: Vec<Device>,
    /// Whether the central answered. If not, the list has only what this node knows.
    pub complete: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Device {
    /// What the device calls itself; `null` if it never said.
    pub label: Option<String>,
    pub device: String,
    pub here: bool,
    /// Whether it is connected with this one, or online according to the central. For this one: whether it connects
    /// with others at all.
    pub online: bool,
    /// When it was last connected with this one, RFC 3339 UTC; `null` if it never was.
    pub last_seen: Option<String>,
    pub revoked: bool,
    /// For a revoked device: names of the albums here that do not know of the revocation yet.
    pub unaware: Vec<String>,
}

impl Typed for Devices {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Devices {
    const NAME: &str = "devices";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("devices", |_| Ok(Devices {}.into()))];

    type Scope = OfHome;
    type Reply = DeviceList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let account = own_account(call.node).await?;
        let central_list = match central::wait_for_client(call.node, LIST_WAIT).await {
            Ok(client) => {
                // An error is ignored: the session may not be open yet.
                let _ = central::compare_devices(call.node, &client).await;
                client.devices().await.ok()
            }
            Err(_) => None,
        };
        let online: Vec<PublicKey> = central_list
            .iter()
            .flat_map(|list| &list.devices)
            .filter(|entry| entry.seen_ms.is_some() && entry.revoked.is_none())
            .map(|entry| entry.cert.device)
            .collect();
        let certificate = account.certificate;
        let devices = call.node.with(move |node| list_devices(node, &certificate, &online)).await?;
        let complete = central_list.is_some();
        Ok(DeviceList { user: account.name, devices, complete })
    }
}

/// This device, whose certificate is given, and then the others of its user. `online` has those that are online according
/// to the central.
fn list_devices(node: &Node, certificate: &Certificate, online: &[PublicKey]) -> Vec<Device> {
    let linked: Vec<PublicKey> = node.engine.linked().map(|(device, _)| device).collect();
    let this_device = Device {
        label: Some(node.config.device_name.clone()),
        device: certificate.device.hex(),
        here: true,
        online: node.net.is_some(),
        last_seen: None,
        revoked: node.is_revoked(),
        unaware: Vec::new(),
    };
    let user = certificate.user();
    let other_devices = node.my_devices().map(|(device, known)| {
        let revoked = node.is_device_revoked(&user, device);
        let unaware = if revoked { node.unaware_albums(&user, device) } else { Vec::new() };
        let unaware = unaware.iter().filter_map(|id| node.engine.album(id));
        Device {
            label: known.label.clone(),
            device: device.hex(),
            here: false,
            online: !revoked && (linked.contains(device) || online.contains(device)),
            last_seen: known.last_seen_ms.map(rfc3339),
            revoked,
            unaware: unaware.map(|album| album.name().to_owned()).collect(),
        }
    });
    let mut other_devices: Vec<Device> = other_devices.collect();
    other_devices.sort_by(|a, b| (a.revoked, &a.label, &a.device).cmp(&(b.revoked, &b.label, &b.device)));
    std::iter::once(this_device).chain(other_devices).collect()
}

impl Show for DeviceList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user devices complete"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |device: &Device| {
            let name = shorten(device.label.as_deref().unwrap_or("-"), DEVICE_NAME_COLUMNS);
            vec![
                left(name).paint(|t| paint.bold(t)),
                left(human::short_id(&device.device)),
                left(state_word(device)).paint(|t| match t {
                    "revoked" => paint.bad(t),
                    "offline" => paint.dim(t),
                    _ => paint.good(t),
                }),
                left(remark(device)).paint(|t| paint.dim(t)),
            ]
        };
        let notes = match self.complete {
            true => "",
            false if self.devices.iter().any(|device| device.here && device.revoked) => {
                "this computer is revoked, so the central server does not tell it of your other devices\n"
            }
            false => "the central server cannot be reached: devices that this one never met are not listed\n",
        };
        Page {
            out: lay_out_rows("", &self.devices.iter().map(row).collect::<Vec<_>>()),
            notes: notes.to_owned(),
            next: Some("\0/approveDevice adds another computer".to_owned()),
        }
    }
}

fn state_word(device: &Device) -> &'static str {
    match device {
        Device { revoked: true, .. } => "revoked",
        Device { here: true, .. } => "this one",
        Device { online: true, .. } => "online",
        _ => "offline",
    }
}

fn remark(device: &Device) -> String {
    if !device.unaware.is_empty() {
        return format!(
            "not recorded in {}; \0/revokeDevice again does that",
            human::list_names(&device.unaware, 3)
        );
    }
    match &device.last_seen {
        Some(last_seen) if !device.here => {
            format!("last seen {}", clean(&terminal::time::date_and_time(last_seen)))
        }
        _ => String::new(),
    }
}
