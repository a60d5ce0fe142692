//! `calotype gallery` and `/gallery`. Both make a link that pairs a browser. The prompt has a server already; the shell's command
//! runs one until it is told to end, and a node too if the home has none.

use std::sync::Arc;
use std::time::Duration;

use cli::api::Command as _;
use cli::api::InAlbum;
use node::ids::AlbumLabel;
use tokio::time::{Instant, sleep, sleep_until};

use crate::entrances::{Records, Server};
use crate::limits::SCAN_WAIT;
use crate::node_connection::NodeConnection;
use crate::pairing::{NewLink, make_link, show_link};
use cli::LinkWish;
use cli::api::{GetMetadata, Metadata, Result, SelectFlags};
use cli::control::Control;
use cli::gallery::Gallery;
use cli::host::run_blocking;
use cli::settings::Settings;
use cli::sharing::{GalleryFolder, Holder};
use cli::ui::Ui;
use platform::signals::Signals;

/// How often the command looks whether a phone has opened its link.
const LINK_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Why the page is no longer served.
pub enum Ending {
    /// The user has ended it, or its time is over.
    Regular,
    /// Its link could not be printed, and without that nobody can open it.
    NotPrinted(std::io::Error),
    /// The node in this process has ended.
    NodeEnded(Result<()>),
}

/// Prints a link to an album, or to the current one if there is any. Serves until `stop_signal` comes or a phone's time is over.
pub async fn run_server(
    settings: &Settings,
    album: Option<AlbumLabel>,
    flags: &Gallery,
    ui: &Ui,
    mut stop_signal: Signals,
) -> Result<Ending> {
    let node = tokio::select! {
        node = NodeConnection::open(settings.clone()) => Arc::new(node?),
        () = stop_signal.received() => return Ok(Ending::Regular),
    };
    let ending = Box::pin(serve(&node, flags.wish(settings, album), ui, stop_signal)).await;
    node.close(ui).await;
    ending
}

async fn serve(
    node: &Arc<NodeConnection>,
    wish: LinkWish,
    ui: &Ui,
    mut stop_signal: Signals,
) -> Result<Ending> {
    let mut server = Server::new(node.clone(), Holder::GalleryCommand);
    let records = server.records.clone();
    let album = node.ask(album_request(&wish)).await;
    let (mut link, album) = link_to_album(&wish, album, Holder::GalleryCommand).await?;
    if let Some(listening) = link.port.listening.take() {
        server.serve(link.port.entrance, listening).await?;
    }
    let ending = match show_link(&link, &wish, album, ui) {
        Err(error) => Ending::NotPrinted(error),
        Ok(()) => {
            ui.print_remark(
                "Ctrl-C ends this; a paired browser finds the page whenever a calotype runs here",
            );
            tokio::select! {
                () = server.run() => Ending::Regular,
                () = follow_phone(&records, &link.id, wish.lasts, ui), if wish.phone => Ending::Regular,
                result = node.ended() => Ending::NodeEnded(result),
                () = stop_signal.received() => Ending::Regular,
            }
        }
    };
    // The link, and a pairing for a limited time, end with the command.
    let withdraw = records.change(move |record| {
        record.links.retain(|it| it.id != link.id);
        record.browsers.retain(|it| it.id != link.id || it.until.is_none());
        Ok(())
    });
    let _ = withdraw.await;
    Ok(ending)
}

/// `/gallery`: prints a link, which a long-running process of the home serves. The inner result is that of printing.
pub async fn print_link(wish: LinkWish, control: &Control, ui: &Ui) -> Result<std::io::Result<()>> {
    let album = control.get(album_request(&wish)).await;
    let (link, album) = link_to_album(&wish, album, Holder::Other).await?;
    let (folder, address) = (GalleryFolder::of_home(&wish.home), link.port.entrance.address);
    if !run_blocking(move || folder.wait_until_served(address)).await? {
        ui.print_message("the page is served while a calotype runs here: calotype up\n");
    }
    Ok(show_link(&link, &wish, album, ui))
}

fn album_request(wish: &LinkWish) -> InAlbum<GetMetadata> {
    let no_images = SelectFlags { limit: Some(0), ..SelectFlags::default() };
    GetMetadata { select: no_images, ..GetMetadata::default() }.in_album(wish.album.clone())
}

/// Makes the link. Also returns the album's name, which is empty if none was named and none is entered.
async fn link_to_album(
    wish: &LinkWish,
    album: Result<Metadata>,
    holder: Holder,
) -> Result<(NewLink, String)> {
    let (id, name) = match album {
        Ok(metadata) => (Some(metadata.album_id), metadata.album),
        Err(_) if wish.album.is_none() => (None, String::new()),
        Err(failure) => return Err(failure),
    };
    let wish = wish.clone();
    Ok((run_blocking(move || make_link(&wish, id.map(AlbumLabel::from), holder)).await??, name))
}

/// Tells what becomes of a phone's link. It completes when nobody has opened the link, or the time in `lasts` is over.
async fn follow_phone(records: &Records, id: &str, lasts: Option<Duration>, ui: &Ui) {
    let begin = Instant::now();
    let scan_end = begin + lasts.map_or(SCAN_WAIT, |lasts| lasts.min(SCAN_WAIT));
    let name = loop {
        let name = records.last_read().browsers.iter().find(|it| it.id == id).map(|it| it.name.clone());
        if name.is_some() || Instant::now() >= scan_end {
            break name;
        }
        sleep(LINK_CHECK_INTERVAL).await;
    };
    ui.print_message(&match &name {
        Some(name) => format!("a browser has opened the link ({name}); if that was not your phone: calotype browsers --end {id}\n"),
        None => "nobody opened the link, so it is closed\n".to_owned(),
    });
    match lasts {
        _ if name.is_none() => {}
        None => std::future::pending().await,
        Some(lasts) => {
            sleep_until(begin + lasts).await;
            ui.print_message("the time of this phone is over; without --for it stays paired\n");
        }
    }
}
