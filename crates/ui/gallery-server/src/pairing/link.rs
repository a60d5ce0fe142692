//! Makes the one-time link that pairs a browser, shows it, and opens it for a person at this machine.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::time::Duration;

use crate::limits::SCAN_WAIT;
use cli::LinkWish;
use cli::api::{GalleryPage, PhonePage, Reply, Result};
use cli::sharing::{
    GalleryFolder, Holder, OpenedPort, PAIRING_LIFE, PairingLink, PortKind, Record, THIS_MACHINE,
    lan_address, new_secret, secret_hash,
};
use cli::ui::Ui;
use node::ids::AlbumLabel;
use node::run::clock_ms;
use platform::disk::{self, Readers, Synced};
use platform::process::{has_screen, start_showing_file};

/// How long the link of `calotype gallery` waits for a browser of this machine, if the command runs that long.
const COMMAND_LINK_LIFE: Duration = Duration::from_secs(30 * 24 * 60 * 60);

pub(crate) struct NewLink {
    /// Also that of the pairing which it makes.
    pub id: String,
    pub url: String,
    pub phone: Option<PhonePage>,
    pub port: OpenedPort,
}

/// Makes a link. `album` is the id of the album that the page opens with. Blocks.
pub(crate) fn make_link(wish: &LinkWish, album: Option<AlbumLabel>, holder: Holder) -> Result<NewLink> {
    let folder = GalleryFolder::of_home(&wish.home);
    let ip = if wish.phone { lan_address(wish.lan)? } else { THIS_MACHINE };
    let certificate = wish.phone.then(|| folder.certificate(ip)).transpose()?;
    let life = if holder == Holder::GalleryCommand && !wish.phone { COMMAND_LINK_LIFE } else { SCAN_WAIT };
    let after = |time: Duration| clock_ms() + time.as_millis() as u64;
    let (id, token) = (Record::new_id(), new_secret());
    let port = folder.change(|record| {
        if record.path.is_empty() {
            (record.path, record.word) = (new_secret(), new_secret());
        }
        let mut port = folder.open_port(record, PortKind::User, (ip, wish.port), holder)?;
        // Others only choose the port. They close it before the record is written, so that a server finds it free.
        port.listening = port.listening.filter(|_| holder == Holder::GalleryCommand);
        record.links.push(PairingLink {
            id: id.clone(),
            token_hash: secret_hash(&token),
            address: port.entrance.address,
            album,
            is_album_named: wish.album.is_some(),
            until: after(wish.lasts.map_or(life, |lasts| lasts.min(life))),
            pairing_until: wish.lasts.map(after),
            is_used: false,
        });
        Ok(port)
    })?;
    let named = folder.read()?.named_origin(port.entrance).filter(|_| wish.by_name);
    let lasting_url = named.map(|origin| format!("{origin}/?token={token}"));
    let phone = certificate.map(|certificate| {
        let until = humantime::format_rfc3339_seconds(
            platform::surroundings::now() + wish.lasts.unwrap_or(PAIRING_LIFE),
        );
        PhonePage { fingerprint: certificate.fingerprint(), until: until.to_string(), lasting_url }
    });
    Ok(NewLink { id, url: format!("{}/?token={token}", port.entrance.origin()), phone, port })
}

/// Prints a link to the album with this name, and starts a browser with it if a person sits at this machine's screen.
pub(crate) fn show_link(link: &NewLink, wish: &LinkWish, album: String, ui: &Ui) -> std::io::Result<()> {
    ui.print_reply(&Reply::new(GalleryPage { album, url: link.url.clone(), phone: link.phone.clone() }))?;
    if let Some(port) = link.port.moved_from {
        ui.print_message(&format!(
            "another program has port {port}, so the gallery is at a new address; old bookmarks work again when the port is free\n"
        ));
    }
    // A browser that nobody sees would use the link up.
    if has_screen() && !wish.phone && ui.has_person && !ui.json && std::io::stdout().is_terminal() {
        // If this fails, the person still has the printed link.
        let page = write_forwarding_page(&GalleryFolder::of_home(&wish.home), &link.url);
        if let Ok(page) = page {
            start_showing_file(&page);
        }
    }
    Ok(())
}

/// Every user of the machine can read a program's arguments. So the browser gets a private file that forwards to the link.
/// Returns the path of that file.
pub(crate) fn write_forwarding_page(folder: &GalleryFolder, url: &str) -> Result<PathBuf> {
    const FILE: &str = "open.html";
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"0;url={url}\">\
         <title>calotype</title><p><a href=\"{url}\">The gallery</a></html>\n"
    );
    if let Some(file) = write_for_snap(&page) {
        return Ok(file);
    }

    folder.write(FILE, page.as_bytes())?;
    Ok(folder.path(FILE))
}

/// `None` unless the browser is a snap, which cannot read the home.
fn write_for_snap(page: &str) -> Option<PathBuf> {
    let folder = platform::sandbox::folder_of_snap_browser()?;
    platform::private::folder().recursive(true).create(&folder).ok()?;

    let file = folder.join("calotype.html");
    disk::write_whole(&file, page.as_bytes(), Readers::Owner, Synced::Nothing).ok()?;
    Some(file)
}
