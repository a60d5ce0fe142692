//! The accept loop of one entrance. It uses hyper directly, because `axum::serve` sets no limits on the number of connections,
//! the size of headers, or the time that they may take.

use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Instant;

use axum::Router;
use axum::http::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::{FOLLOW_INTERVAL, Records};
use crate::limits::{
    CONNECTION_HEAD_BYTES_MAX, CONNECTIONS_MAX, CONNECTIONS_OF_MACHINE_MAX, GUEST_CONNECTIONS_KEPT,
    GUEST_CONNECTIONS_MAX, GUEST_STALL_MAX, HEAD_BYTES_MAX, HEAD_WAIT, HEADERS_MAX,
};
use cli::sharing::{Entrance, PortKind, is_private_address};
use node::run::clock_ms;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// An open connection. Each of its requests has it as an extension.
pub(crate) struct Connection {
    pub entrance: Entrance,
    pub peer: IpAddr,
    /// Id of the browser or guest link whose request it carries or has carried last.
    visitor: Mutex<Option<String>>,
    used_at: Mutex<Instant>,
    /// Closes it as soon as it carries no request.
    retiring: CancellationToken,
}

impl Connection {
    /// Notes whom the connection serves. When that pairing or link ends, the connection is cut, with any stream on it.
    pub(crate) fn set_visitor(&self, id: Option<&str>) {
        *self.visitor.lock() = id.map(str::to_owned);
    }

    async fn wait_until_visitor_is_ended(&self, records: &Records) {
        loop {
            node::run::sleep_to_beat(FOLLOW_INTERVAL).await;
            let visitor = self.visitor.lock().clone();
            if visitor.is_some_and(|id| !records.last_read().admits(&id, clock_ms())) {
                return;
            }
        }
    }
}

/// Serves browsers, by TLS if `tls` is given. Dropping it closes all its connections.
pub(crate) async fn serve(
    listener: TcpListener,
    entrance: Entrance,
    tls: Option<TlsAcceptor>,
    router: Router,
    records: Arc<Records>,
) {
    let (mut tasks, mut connections) = (JoinSet::new(), Vec::<(IpAddr, Weak<Connection>)>::new());
    loop {
        let (stream, peer) = match listener.accept().await {
            Ok((stream, peer)) => (stream, peer.ip()),
            Err(error) => {
                tracing::warn!("gallery: {error}");
                // There are probably too many open files. Wait until some are closed.
                sleep(std::time::Duration::from_millis(100)).await;
                continue;
            }
        };
        if entrance.audience == PortKind::Televisions && !is_private_address(peer) {
            continue;
        }
        while tasks.try_join_next().is_some() {}
        connections.retain(|(_, connection)| connection.strong_count() > 0);
        let of_peer = connections.iter().filter(|(other, _)| *other == peer).count();
        // A connection beyond a limit is closed without an answer.
        let connections_max = match entrance.audience {
            PortKind::Guests | PortKind::Televisions => GUEST_CONNECTIONS_MAX,
            PortKind::User | PortKind::Connections => CONNECTIONS_MAX,
        };
        if connections.len() >= connections_max
            || (entrance.is_in_lan() && of_peer >= CONNECTIONS_OF_MACHINE_MAX)
        {
            continue;
        }
        if connections.len() >= GUEST_CONNECTIONS_KEPT {
            let open =
                connections.iter().filter_map(|it| it.1.upgrade()).filter(|it| !it.retiring.is_cancelled());
            if let Some(oldest) = open.min_by_key(|it| *it.used_at.lock()) {
                oldest.retiring.cancel();
            }
        }
        // Without this, the end of a small answer waits until the browser has acknowledged its beginning.
        let _ = stream.set_nodelay(true);
        if entrance.audience != PortKind::User {
            let _ = platform::tcp::give_up_after(&stream, GUEST_STALL_MAX);
        }
        let connection = Arc::new(Connection {
            entrance,
            peer,
            visitor: Mutex::default(),
            used_at: Instant::now().into(),
            retiring: CancellationToken::new(),
        });
        connections.push((peer, Arc::downgrade(&connection)));
        let (tls, router, records) = (tls.clone(), router.clone(), records.clone());
        tasks.spawn(async move {
            tokio::select! {
                result = serve_connection(stream, tls, router, &connection) => {
                    let _ = result.inspect_err(|error| tracing::debug!("gallery: {error}"));
                }
                () = connection.wait_until_visitor_is_ended(&records) => {}
            }
        });
    }
}

async fn serve_connection(
    stream: TcpStream,
    tls: Option<TlsAcceptor>,
    router: Router,
    connection: &Arc<Connection>,
) -> Result<(), Error> {
    match tls {
        None => answer_requests(stream, router, connection.clone()).await,
        Some(tls) => {
            answer_requests(timeout(HEAD_WAIT, tls.accept(stream)).await??, router, connection.clone()).await
        }
    }
}

async fn answer_requests(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    router: Router,
    connection: Arc<Connection>,
) -> Result<(), Error> {
    let head_bytes_max = match connection.entrance.audience {
        PortKind::Connections => CONNECTION_HEAD_BYTES_MAX,
        PortKind::User | PortKind::Guests | PortKind::Televisions => HEAD_BYTES_MAX,
    };
    let (routes, retiring) = (TowerToHyperService::new(router), connection.retiring.clone());
    let service = service_fn(move |mut request: Request<Incoming>| {
        connection.set_visitor(None);
        *connection.used_at.lock() = Instant::now();
        request.extensions_mut().insert(connection.clone());
        routes.call(request)
    });
    let requests = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_WAIT)
        .max_buf_size(head_bytes_max)
        .max_headers(HEADERS_MAX)
        .serve_connection(TokioIo::new(stream), service);
    let mut requests = std::pin::pin!(requests);
    tokio::select! {
        result = requests.as_mut() => return Ok(result?),
        () = retiring.cancelled() => requests.as_mut().graceful_shutdown(),
    }
    Ok(requests.await?)
}
