//! Who may open the gallery of this machine: the user's paired browsers, guests with a link to one album, and the
//! connections of phones' apps and file managers.
//!
//! All of it stands in one file of the home, the [`Record`]. Commands change that file, and every long-running process of the
//! home follows it (`gallery-server`): it listens where the record asks for it, and looks each visitor up there.
//!
//! Another user of the computer can hold all of the gallery's connections, and one guest behind a proxy those of all guests. A
//! phone that was paired by address, not by name, has to be paired anew when the computer gets another address.

mod agreement;
pub mod announcements;
pub mod answering;
mod audience;
mod audience_change;
pub mod away;
mod certificate;
mod connection;
mod folder;
pub mod guest_keeper;
mod household_tv;
pub mod moving;
pub mod phone_notes;
mod ports;
mod recipient;
mod record;
pub mod shared_album;
mod stored_guests;
pub mod televisions;
pub mod tv_announcing;
mod watched;
pub mod worth_asking;

use std::net::{IpAddr, Ipv4Addr};

use data_encoding::HEXLOWER;
use rand::RngCore as _;

pub use self::agreement::{Agreement, FurtherAudience, NOT_AGREED, upload_audience_text};
pub(crate) use self::audience::other_members;
pub use self::audience::{AlbumAudience, GUESTS_GET, VISITORS_GET};
pub use self::audience_change::AudiencesBefore;
pub use self::away::{AwayPass, ProxyWish, path_of_person};
pub use self::certificate::Certificate;
pub use self::connection::{ConnectionKind, DavConnection, Ending};
pub use self::folder::GalleryFolder;
pub use self::ports::{Claim, Holder, Listening, OpenedPort};
pub use self::recipient::Feed;
pub use self::record::{Browser, Entrance, Guest, PAIRING_LIFE, PairingLink, PortKind, Proxy, Record};
pub use self::televisions::{Television, Televisions, is_private_address};
pub use self::watched::FolderFeed;
use crate::prelude::*;

/// The address at which only this machine is served. All others are addresses of the local network, and use TLS.
pub const THIS_MACHINE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Width to which a link is cut, in columns. No link of ours is that long.
pub const URL_COLUMNS: usize = 400;

const LABEL_CHARS_MAX: usize = 64;

/// The user's note on a link or connection, without blanks around it.
pub fn checked_label(label: Option<String>) -> Result<Option<String>> {
    let label = label.map(|label| label.trim().to_owned()).filter(|label| !label.is_empty());
    if label.as_ref().is_some_and(|label| label.chars().count() > LABEL_CHARS_MAX) {
        let why = format!("a label has at most {LABEL_CHARS_MAX} characters");
        return Err(Failure::new(Code::Usage, why, "write a shorter one"));
    }
    Ok(label)
}

/// A new secret: 128 random bits in hex.
pub fn new_secret() -> String {
    let mut bytes = [0; 16];
    rand::rngs::OsRng.fill_bytes(&mut bytes);
    HEXLOWER.encode(&bytes)
}

/// What is stored of a secret. Secrets are compared by it, so the time that this takes does not reveal where they differ.
pub fn secret_hash(secret: &str) -> String {
    blake3::hash(secret.as_bytes()).to_string()
}

/// The address at which others in the same network find this machine. `lan` is the address that the settings allow for the
/// network, or `None` if they allow no connections from other machines.
pub fn lan_address(lan: Option<IpAddr>) -> Result<IpAddr> {
    let lan = lan.ok_or_else(|| {
        let why = "this home keeps to this computer: lan = false, or --no-lan";
        Failure::new(Code::Denied, why, "without --phone the page is shown here")
    })?;
    if !lan.is_unspecified() {
        return Ok(lan);
    }
    // The settings allow all addresses, so choose one that a home's network would have.
    // `own_addresses` begins with that of the default route, and leaves out loopback and the bridges of containers.
    let addresses = node::access::reach::own_addresses();
    let address = addresses.iter().find(|ip| ip.is_private()).or(addresses.first());
    address.map(|ip| (*ip).into()).ok_or_else(|| {
        let why = "this computer is in no network that a phone could be in";
        Failure::new(Code::Unreachable, why, "join the phone's network, or open its hotspot")
    })
}

/// Changes the record of a node's home, away from the node's loop.
pub async fn change_record<T: Send + 'static>(
    node: &Handle,
    change: impl FnOnce(&GalleryFolder, &mut Record) -> Result<T> + Send + 'static,
) -> Result<T> {
    let folder = folder_of(node).await?;
    blocking(move || folder.change(|record| change(&folder, record))).await
}

pub async fn folder_of(node: &Handle) -> Result<GalleryFolder> {
    node.with(|node| GalleryFolder::of_home(node.home.path())).await
}

/// A time for people, to the minute.
pub fn time_text(rfc3339: &str) -> String {
    shorten(&terminal::time::date_and_time(rfc3339), 40)
}

/// The remark about an address at which nothing listens.
pub fn unserved_note(address: &str) -> String {
    format!(
        "{} is not served now: that needs a running calotype (calotype up), this address, and a free port\n",
        shorten(address, REASON_COLUMNS)
    )
}
