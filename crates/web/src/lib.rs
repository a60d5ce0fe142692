//! `calotype gallery`: a small web server that shows an album as a page in a browser.
//!
//! It connects to the node (the running peer) or starts one, listens on a port, and prints a secret link that lets one browser in.
//! It serves the page until Ctrl-C. With `--phone` it listens in the local network instead of on this machine only, uses TLS, and
//! ends after a set time. Whatever the page does becomes a request to the node, with the rights of the user who is logged in.
//!
//! `guard` decides which requests are answered, `routes` what they can ask for, and `limits` how much. The page's own files
//! are in `assets/`.

#![cfg_attr(test, allow(clippy::unwrap_used))]

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until, timeout_at};

use clips::Clips;
use commands::api::{self, Code, Failure, GetMetadata, Metadata, PhonePage, Reply, Result, SelectFlags};
use commands::settings::Settings;
use commands::ui::Ui;
use downloads::Downloads;
use guard::Guard;
use node_connection::NodeConnection;
use pictures::Pictures;
use platform::signals::Signals;
use uploads::Uploads;

mod changes;
mod clips;
mod command;
mod downloads;
mod films;
mod guard;
mod in_album;
mod limits;
mod news;
mod node_connection;
mod page_files;
mod phone;
mod picture_cache;
mod picture_routes;
mod pictures;
mod progress;
mod queries;
mod ranges;
mod responses;
mod routes;
mod serve;
mod stored_files;
mod timeline;
mod uploads;

/// What the handlers of all requests share.
struct Gallery {
    node: NodeConnection,
    /// Id of the album that addresses without one mean. It stays even if the node's current album changes.
    start_album: Option<String>,
    guard: Guard,
    pictures: Pictures,
    clips: Clips,
    film_copies: films::Copies,
    /// One permit for each open stream of news.
    news_permits: Arc<Semaphore>,
    /// One permit for each change that is being made.
    change_permits: Arc<Semaphore>,
    uploads: Uploads,
    downloads: Downloads,
    /// The setting `strip_gps`: whether the place where a photo was taken is removed from uploaded files.
    strip_gps: bool,
}

type GalleryState = axum::extract::State<Arc<Gallery>>;

/// Why the page is no longer served.
pub enum Ending {
    /// The user has ended it, or its time is over.
    Regular,
    /// Its link could not be printed, and without that nobody can open it.
    NotPrinted(std::io::Error),
    /// The node in this process has ended.
    NodeEnded(Result<()>),
}

/// Serves the page of an album, or of the current one, until `stop_signal` comes or its time is over.
pub async fn run_server(
    settings: &Settings,
    album: Option<String>,
    flags: &commands::gallery::Gallery,
    ui: &Ui,
    mut stop_signal: Signals,
) -> Result<Ending> {
    let node = tokio::select! {
        node = NodeConnection::open(settings.clone()) => node?,
        () = stop_signal.received() => return Ok(Ending::Regular),
    };
    let Server { listener, address, certificate, album } = match prepare(settings, album, flags, &node).await
    {
        Ok(server) => server,
        Err(failure) => {
            node.close(ui).await;
            return Err(failure);
        }
    };
    let gallery = Arc::new(Gallery {
        node,
        start_album: Some(album.id),
        guard: Guard::new(address, flags.phone),
        pictures: Pictures::new(),
        clips: Clips::new(),
        film_copies: films::Copies::default(),
        news_permits: Arc::new(Semaphore::new(limits::NEWS_STREAMS_MAX)),
        change_permits: Arc::new(Semaphore::new(limits::CHANGES_MAX)),
        uploads: Uploads::new(&settings.home.value, limits::UPLOADS_BYTES_MAX),
        downloads: Downloads::default(),
        strip_gps: settings.strip_gps.value,
    });
    let tls = certificate.as_ref().map(|certificate| certificate.acceptor.clone());
    // For a phone, the printed text also has the certificate's fingerprint and the time when the page ends.
    let phone = certificate.map(|phone::PageCertificate { fingerprint, .. }| {
        let until = std::time::SystemTime::now() + flags.lasts;
        PhonePage { fingerprint, until: humantime::format_rfc3339_seconds(until).to_string() }
    });
    let url = gallery.guard.url();
    let printed = ui.print_reply(&Reply::Gallery(api::GalleryPage { album: album.name, url, phone }));
    let ending = match printed {
        Err(error) => Ending::NotPrinted(error),
        Ok(()) => tokio::select! {
            () = serve::serve(listener, tls, routes::router(&gallery)) => Ending::Regular,
            () = wait_for_phone_end(&gallery.guard, flags.lasts, ui), if flags.phone => Ending::Regular,
            result = gallery.node.ended() => Ending::NodeEnded(result),
            () = stop_signal.received() => Ending::Regular,
        },
    };
    gallery.node.close(ui).await;
    Ok(ending)
}

/// What the server needs to start.
struct Server {
    listener: TcpListener,
    address: SocketAddr,
    /// For a phone's page, which is served over TLS.
    certificate: Option<phone::PageCertificate>,
    album: AlbumName,
}

struct AlbumName {
    id: String,
    name: String,
}

/// Opens the port and finds the album.
async fn prepare(
    settings: &Settings,
    album: Option<String>,
    flags: &commands::gallery::Gallery,
    node: &NodeConnection,
) -> Result<Server> {
    // Only a phone needs a connection from outside this machine.
    let lan = settings.start_choices().lan_address;
    let ip = if flags.phone { phone::address(lan)? } else { Ipv4Addr::LOCALHOST.into() };
    let certificate = flags.phone.then(|| phone::make_certificate(ip, flags.lasts)).transpose()?;
    let (listener, address) = listen((ip, flags.port).into()).await?;
    let album = find_album(node, album).await?;
    Ok(Server { listener, address, certificate, album })
}

/// Completes when the time of a phone's page is over, or earlier if nobody opens it.
async fn wait_for_phone_end(guard: &Guard, lasts: Duration, ui: &Ui) {
    let end = Instant::now() + lasts;
    if timeout_at(end.min(Instant::now() + limits::SCAN_WAIT), guard.wait_for_opened_link()).await.is_err() {
        return ui.print_message("nobody opened the link, so it is closed\n");
    }
    ui.print_message("a browser has opened the link; if that was not your phone, press Ctrl-C\n");
    sleep_until(end).await;
    ui.print_message("the time of this page is over; --for 12h gives it more\n");
}

async fn listen(address: SocketAddr) -> Result<(TcpListener, SocketAddr)> {
    let bind = async {
        let listener = TcpListener::bind(address).await?;
        let address = listener.local_addr()?;
        Ok((listener, address))
    };
    bind.await.map_err(|error| listen_failure(address, &error))
}

fn listen_failure(address: SocketAddr, error: &std::io::Error) -> Failure {
    let code = match error.kind() {
        std::io::ErrorKind::AddrInUse => Code::Busy,
        std::io::ErrorKind::PermissionDenied => Code::Denied,
        _ => Code::Internal,
    };
    let why = format!("cannot listen on {address}: {error}");
    Failure::new(code, why, "leave out --port to use any free port")
}

/// The album that the page shows: `album`, or else the node's current one.
async fn find_album(node: &NodeConnection, album: Option<String>) -> Result<AlbumName> {
    let no_images = SelectFlags { limit: Some(0), ..SelectFlags::default() };
    let metadata: Metadata = node.ask(GetMetadata { album, select: no_images }.into()).await?.try_into()?;
    Ok(AlbumName { id: metadata.album_id, name: metadata.album })
}
