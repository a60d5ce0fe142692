//! Opens the gallery for the desktop's launcher, which has no terminal.
//!
//! If a calotype of this home serves the page, this only starts the browser. Otherwise it serves the page itself until it is
//! told to end. So clicking the launcher again leaves no further process. The link is not printed, because desktops keep
//! what their programs print in a log.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::entrances::Server;
use crate::node_connection::NodeConnection;
use crate::pairing::{NewLink, make_link, write_forwarding_page};
use cli::LinkWish;
use cli::api::{Code, Failure, Result};
use cli::host::run_blocking;
use cli::settings::Settings;
use cli::sharing::{GalleryFolder, Holder};
use cli::ui::Ui;
use platform::signals::Signals;

/// The program that starts the browser may run as long as the browser does. If it has not failed in this time, it has worked.
const BROWSER_WAIT: Duration = Duration::from_secs(5);
/// What to do if the launcher does not work.
const OTHER_WAY: &str = "type `calotype gallery` in a terminal, and open the link that it prints";

/// Shows the gallery in the user's browser. If no other process serves it, this one does until `stop_signal` comes.
pub async fn open_from_launcher(settings: &Settings, ui: &Ui, mut stop_signal: Signals) -> Result<()> {
    let node = tokio::select! {
        node = NodeConnection::open(settings.clone()) => Arc::new(node?),
        () = stop_signal.received() => return Ok(()),
    };

    let result = tokio::select! {
        result = Box::pin(show_and_serve(&node)) => result,
        result = node.ended() => result,
        () = stop_signal.received() => Ok(()),
    };
    node.close(ui).await;
    result
}

async fn show_and_serve(node: &Arc<NodeConnection>) -> Result<()> {
    let settings = node.settings();
    let folder = GalleryFolder::of_home(&settings.home.value);
    let wish = LinkWish { phone: false, ..cli::gallery::Gallery::wish_for_phone(settings) };
    let link = run_blocking(move || make_link(&wish, None, Holder::Other)).await??;
    let address = link.port.entrance.address;

    if wait_until_served(&folder, address).await? {
        return show_in_browser(&folder, &link).await;
    }

    let server = Server::new(node.clone(), Holder::GalleryCommand);
    let serve = async {
        server.run().await;
        Ok::<(), Failure>(())
    };
    let show = async {
        if !wait_until_served(&folder, address).await? {
            let message = format!("the gallery cannot listen on {address}");
            return Err(Failure::new(Code::Busy, message, OTHER_WAY));
        }
        show_in_browser(&folder, &link).await
    };
    tokio::try_join!(serve, show).map(drop)
}

async fn wait_until_served(folder: &GalleryFolder, address: SocketAddr) -> Result<bool> {
    let folder = folder.clone();
    run_blocking(move || folder.wait_until_served(address)).await
}

async fn show_in_browser(folder: &GalleryFolder, link: &NewLink) -> Result<()> {
    let page = write_forwarding_page(folder, &link.url)?;

    match tokio::time::timeout(BROWSER_WAIT, platform::process::show_file(&page)).await {
        Ok(Err(error)) => Err(Failure::new(Code::NotFound, format!("no browser opens: {error}"), OTHER_WAY)),
        Ok(Ok(())) | Err(_) => Ok(()),
    }
}
