//! The connections of this process to one server. There are never more than [`CONNECTIONS_MAX`], idle ones included.
//!
//! hyper's own pool cannot promise that: it dials for a request while it waits for an idle connection, and keeps both.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, Uri};
use hyper_rustls::HttpsConnector;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use tower_service::Service as _;

use super::Upload;
use crate::http::{Connector, IDLE_TIMEOUT};

/// Hetzner's Storage Box allows 10 for an account.
const CONNECTIONS_MAX: usize = 8;
/// Long uploads leave some connections free, so that a listing does not wait for minutes on a slow line.
const LONG_UPLOADS_MAX: usize = 6;
/// How long a connection may take to finish with its last answer, before another is opened in its place.
const READY_WAIT: Duration = Duration::from_secs(1);

/// Opens connections. It decides which hosts and certificates are accepted, so a connection serves only stores with its dialer.
pub(super) type Dialer = Arc<HttpsConnector<Connector>>;

/// Why a request has got no answer.
pub(super) struct NoAnswer {
    pub(super) was_connected: bool,
    pub(super) error: Box<dyn Error + Send + Sync>,
}

impl NoAnswer {
    fn before_connecting(error: impl Into<Box<dyn Error + Send + Sync>>) -> NoAnswer {
        NoAnswer { was_connected: false, error: error.into() }
    }

    fn after_connecting(error: hyper::Error) -> NoAnswer {
        NoAnswer { was_connected: true, error: error.into() }
    }
}

pub(super) struct Pool {
    places: Semaphore,
    long_uploads: Semaphore,
    /// One entry for each permit that is left in `places`: the connection that was last used there, if any.
    free: Mutex<Vec<Option<Connection>>>,
}

impl Default for Pool {
    fn default() -> Pool {
        Pool {
            places: Semaphore::new(CONNECTIONS_MAX),
            long_uploads: Semaphore::new(LONG_UPLOADS_MAX),
            free: Mutex::new((0..CONNECTIONS_MAX).map(|_| None).collect()),
        }
    }
}

impl Pool {
    /// Waits for the right to use one connection to `origin`. Those who wait are served in order.
    pub(super) async fn lease<'a>(&'a self, dialer: &'a Dialer, origin: &'a str, is_long: bool) -> Lease<'a> {
        // Acquiring fails only on a closed semaphore, and these are never closed.
        let long_upload = if is_long { self.long_uploads.acquire().await.ok() } else { None };
        let place = self.places.acquire().await.ok();

        // Best is a connection that can be used again, and next a place where no useful one has to be closed.
        let mut free = self.free.lock();
        let fitting = free.iter().rposition(|old| old.as_ref().is_some_and(|old| old.serves(dialer, origin)));
        let unused = || free.iter().position(|old| old.as_ref().is_none_or(|old| !old.is_idle()));
        let index = fitting.or_else(unused).unwrap_or(0);
        let connection = free.remove(index);

        Lease { pool: self, dialer, origin, connection, _permits: [place, long_upload] }
    }
}

/// The right to use one connection. The connection is closed with it, unless [`Lease::keep_connection`] is called.
pub(super) struct Lease<'a> {
    pool: &'a Pool,
    dialer: &'a Dialer,
    origin: &'a str,
    connection: Option<Connection>,
    _permits: [Option<SemaphorePermit<'a>>; 2],
}

impl Lease<'_> {
    /// Sends a request with a whole URL, and returns when the head of the answer has come.
    pub(super) async fn send(
        &mut self,
        mut request: Request<Upload>,
    ) -> Result<Response<Incoming>, NoAnswer> {
        let url = request.uri().clone();
        if let Some(host) = url.authority().and_then(|host| HeaderValue::from_str(host.as_str()).ok()) {
            request.headers_mut().insert(HOST, host);
        }
        *request.uri_mut() = url.path_and_query().cloned().map(Uri::from).unwrap_or_default();

        if let Some(old) = &mut self.connection {
            let fits = old.serves(self.dialer, self.origin);
            old.idle = None;

            if fits && matches!(timeout(READY_WAIT, old.sender.ready()).await, Ok(Ok(()))) {
                // If the server has just closed the connection, hyper gives the unsent request back.
                request = match old.sender.try_send_request(request).await {
                    Ok(answer) => return Ok(answer),
                    Err(mut error) => match error.take_message() {
                        Some(unsent) => unsent,
                        None => return Err(NoAnswer::after_connecting(error.into_error())),
                    },
                };
            }

            // The old socket must be closed before a new one takes its place.
            old.driver.abort();
            let _ = (&mut old.driver).await;
            self.connection = None;
        }

        // The box hides the types of TLS. They are nested so deeply that the compiler gives up on callers that are far away.
        let opening =
            platform::tasks::boxed(Connection::open(self.dialer.clone(), self.origin.to_owned(), url));
        let new = self.connection.insert(opening.await?);
        new.sender.send_request(request).await.map_err(NoAnswer::after_connecting)
    }

    /// Leaves the connection open for the next request.
    pub(super) fn keep_connection(mut self) {
        let Some(connection) = &mut self.connection else { return };

        let driver = connection.driver.abort_handle();
        let closer = platform::tasks::spawn(async move {
            // It waits longer than the connection is offered, so that it cannot close one that has just been taken.
            sleep(IDLE_TIMEOUT + READY_WAIT).await;
            driver.abort();
        });
        connection.idle = Some(Idle { since: Instant::now(), _closer: AbortOnDropHandle::new(closer) });
    }
}

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        if let Some(connection) = self.connection.as_ref().filter(|connection| connection.idle.is_none()) {
            connection.driver.abort();
        }

        // The permits are fields, and so are given back only after this.
        self.pool.free.lock().push(self.connection.take());
    }
}

struct Connection {
    dialer: Dialer,
    /// Buckets in the host name have different origins on one server.
    origin: String,
    sender: SendRequest<Upload>,
    /// Owns the socket, and moves its bytes.
    driver: AbortOnDropHandle<()>,
    idle: Option<Idle>,
}

struct Idle {
    since: Instant,
    _closer: AbortOnDropHandle<()>,
}

impl Connection {
    async fn open(dialer: Dialer, origin: String, url: Uri) -> Result<Connection, NoAnswer> {
        let mut connector = HttpsConnector::clone(&dialer);
        let stream = connector.call(url).await.map_err(NoAnswer::before_connecting)?;
        let (sender, connection) = http1::handshake(stream).await.map_err(NoAnswer::before_connecting)?;

        // An error of the connection also reaches the request that it concerns.
        let driver = AbortOnDropHandle::new(platform::tasks::spawn(async move { drop(connection.await) }));

        Ok(Connection { dialer, origin, sender, driver, idle: None })
    }

    fn is_idle(&self) -> bool {
        !self.sender.is_closed() && self.idle.as_ref().is_some_and(|idle| idle.since.elapsed() < IDLE_TIMEOUT)
    }

    fn serves(&self, dialer: &Dialer, origin: &str) -> bool {
        self.is_idle() && Arc::ptr_eq(&self.dialer, dialer) && self.origin == origin
    }
}
