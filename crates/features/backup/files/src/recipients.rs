//! Finds who will get the new photos of a home that was just restored, while no node runs in it.

use std::path::Path;
use std::time::Duration;

use crdt::id::{AlbumId, PublicKey};
use node::common::known_device::KNOWN_DEVICES;
use store::{Db, Home};

use node::access::shut_out::{Recipients, ShutOut};
use node::account::Account;
use node::common::KnownDevice;
use node::household::Household;

/// The members and computers that the backup names, for this home and for those of its household. A home that cannot be read is
/// left out, since the restore reports that itself. Blocks.
pub fn recipients_of(home: &Path) -> Recipients {
    let mut homes = vec![home.to_owned()];
    if Household::person_of(home).is_none() {
        homes.extend(Household::of(home).people().unwrap_or_default().into_iter().map(|person| person.path));
    }

    let mut recipients = Recipients::default();
    for home in homes {
        add_recipients(&home, &mut recipients);
    }
    recipients
}

fn add_recipients(path: &Path, recipients: &mut Recipients) -> Option<()> {
    let home = Home::open(path, Duration::ZERO).ok()?;
    let (db, _) = Db::open(&home).ok()?;
    let own = Account::load(&home).ok()??.certificate;
    let shut_out = ShutOut::load(&db).ok()?;

    let known = KNOWN_DEVICES.try_scan(&db, &()).ok()?.into_iter().map(|(_, known)| known);
    let mut computers: Vec<KnownDevice> = known.filter(|known| known.certificate.root == own.root).collect();
    computers.retain(|known| known.certificate != own && !shut_out.has_revocation(&known.certificate));

    for id in db.albums().ok()? {
        let album = node::integrity::missing::read_album(&db, AlbumId(id)).ok()?;
        recipients.add_members(&album, |user| user != own.user());

        let is_revoked = |device: &PublicKey| album.device_revoked(&own.user(), device);
        computers.retain(|known| !is_revoked(&known.certificate.device));
    }

    for known in computers {
        recipients.add_computer(&known.certificate.device, &known);
    }
    Some(())
}
