//! Lets the apps of phones and file managers in. The crate `dav` answers them; `trees` brings their files into albums,
//! `schedule` says when, and `library` shows them the albums. `viewer` gives the apps previews, searches and films.
//!
//! A phone has a name and a password. A folder has a token in its path, since Windows sends no password without TLS. Both hold
//! only at the entrance for which they were made, and never for a web page.

mod album_files;
mod kept;
mod library;
mod schedule;
mod sides;
mod trees;
mod viewer;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::IntoResponse as _;
use axum::{Extension, Router};
use dav::nextcloud::{self, Logins, Route, ViewerRoute};
use dav::{Refusal, Result, Share};

use self::album_files::AlbumFiles;
use self::library::Listings;
use self::trees::Trees;
use crate::entrances::{Connection, Guesses, Records};
use crate::guard::{self, Site};
use crate::guests::machine_of;
use crate::limits::{GUESS_PAUSE, WRONG_LINKS_MAX};
use crate::node_connection::NodeConnection;
use crate::pictures::Pictures;
use crate::responses::Answer;
use cli::api::Access;
use cli::sharing::{ConnectionKind, DavConnection, PortKind, Record, secret_hash};
use node::run::clock_ms;

/// How old the time of a connection's last request may get before it is written again, in milliseconds.
const LAST_SEEN_MS: u64 = 5 * 60 * 1000;

pub(crate) struct Connections {
    node: NodeConnection,
    records: Arc<Records>,
    guesses: Guesses,
    logins: Logins,
    trees: Trees,
    listings: Listings,
    album_files: AlbumFiles,
    pictures: Pictures,
}

/// What is known of a request before its secret is looked at.
struct Visit<'a> {
    socket: &'a Connection,
    machine: std::net::IpAddr,
    record: Arc<Record>,
    /// The server's address as the client knows it.
    url: &'a str,
    /// The end of that, if a proxy serves it under a path.
    base: &'a str,
}

fn unauthorized() -> Refusal {
    Refusal::new(StatusCode::UNAUTHORIZED, "name or password is wrong, or this connection has ended")
}

async fn admit(
    State(gate): State<Arc<Connections>>,
    Extension(socket): Extension<Arc<Connection>>,
    request: Request,
) -> Answer {
    let mut answer = Box::pin(gate.answer(&socket, request)).await.unwrap_or_else(Refusal::into_answer);
    guard::add_headers(&mut answer);
    let (status, headers) = (answer.status(), answer.headers_mut());
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(nextcloud::LOGIN_POLICY));
    // With `no-referrer` a browser hides the origin of the login's form.
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    if status == StatusCode::TOO_MANY_REQUESTS {
        headers.insert(header::RETRY_AFTER, GUESS_PAUSE.as_secs().into());
    }
    answer
}

async fn divert(
    gate: State<Arc<Connections>>,
    socket: Extension<Arc<Connection>>,
    request: Request,
    guests: Next,
) -> Answer {
    let is_for_phones = !socket.entrance.is_in_lan()
        && !request.uri().path().starts_with("/guest/")
        // If the record cannot be read, the guests' 404 would tell a sync client that its files are gone.
        && gate.records.read().map_or(true, |record| record.proxy.as_ref().is_some_and(|proxy| proxy.phones));

    // An app may still ask after phones were shut out, or under the name of a person who has moved out. At a 404 for its folder,
    // the Android app deletes its own copies of the files.
    let position = request.uri().path().split('/').take(3).position(|name| name == "remote.php");
    let is_unserved = position == Some(2) || (position == Some(1) && !is_for_phones);
    if is_unserved && !socket.entrance.is_in_lan() {
        let mut answer = unauthorized().into_answer();
        guard::add_headers(&mut answer);
        return answer;
    }

    if is_for_phones { admit(gate, socket, request).await } else { guests.run(request).await }
}

impl Connections {
    pub(crate) fn new(node: &NodeConnection, records: Arc<Records>) -> Arc<Self> {
        Arc::new(Connections {
            node: node.for_sender(Access::Guest),
            trees: Trees::new(node.for_sender(Access::Guest), records.clone()),
            records,
            guesses: Guesses::new(WRONG_LINKS_MAX),
            logins: Logins::default(),
            listings: Listings::default(),
            album_files: AlbumFiles::default(),
            pictures: Pictures::new(),
        })
    }

    pub(crate) fn router(self: &Arc<Self>) -> Router {
        Router::new().fallback(admit).with_state(self.clone())
    }

    /// Takes the requests of phones that come through the proxy of guests.
    pub(crate) fn before_guests(self: &Arc<Self>, guests: Router) -> Router {
        guests.layer(from_fn_with_state(self.clone(), divert))
    }

    /// Adds what arrives, until it is dropped.
    pub(crate) async fn run(&self) {
        tokio::join!(self.trees.run(), self.album_files.run());
    }

    async fn answer(&self, socket: &Connection, request: Request) -> Result<Answer> {
        let record = self
            .records
            .read()
            .map_err(|_| Refusal::unavailable("the list of connections cannot be read"))?;
        let url = match socket.entrance.audience {
            PortKind::Guests => record.public_url(socket.entrance),
            _ => guard::named_origin(&record, socket.entrance, &request)
                .unwrap_or_else(|| socket.entrance.origin()),
        };
        let site = Site::at(&url);
        if let Some(refusal) = site.refuse_other_host(&request) {
            return Ok(refusal);
        }
        let path = dav::request::path(request.uri().path())?;
        let route = Route::of(&path);
        let is_login_form =
            |origin: &HeaderValue| matches!(route, Route::LoginPage(_)) && origin == site.origin();
        if !request.headers().get_all(header::ORIGIN).iter().all(is_login_form) {
            return Ok(guard::not_for_other_pages());
        }
        let machine = machine_of(&request, socket, &record);
        let visit = Visit { socket, machine, record, url: &url, base: &url[site.origin().len()..] };
        if let Some(route) = ViewerRoute::of(&path) {
            return Box::pin(self.answer_viewer(&visit, route, request)).await;
        }
        match &path[..] {
            [first, token, ..] if first == "dav" => {
                let folder = self.identify(&visit, ConnectionKind::Folder, None, token).await?;
                let ended = || {
                    Refusal::new(StatusCode::FORBIDDEN, "this address is wrong, or its connection has ended")
                };
                self.share(&visit, folder.ok_or_else(ended)?, &[format!("/dav/{token}")], request).await
            }
            _ => self.answer_app(&visit, route, request).await,
        }
    }

    async fn answer_app(&self, visit: &Visit<'_>, route: Route<'_>, request: Request) -> Result<Answer> {
        let credentials = dav::request::credentials(request.headers());
        // Clients ask without a password first, which is no guess.
        let phone = async {
            let (user, password) = credentials.ok_or_else(unauthorized)?;
            self.identify(visit, ConnectionKind::Phone, Some(&user), &password)
                .await?
                .ok_or_else(unauthorized)
        };
        Ok(match route {
            Route::Status => nextcloud::status(),
            Route::Probe => StatusCode::NO_CONTENT.into_response(),
            Route::Unknown => nextcloud::unknown(),
            Route::Capabilities(version) => nextcloud::capabilities(version),
            Route::BeginLogin => Logins::begin(visit.url),
            Route::PollLogin => self.logins.poll(visit.url, &form_value(request, "token").await?),
            Route::LoginPage(_) if request.method() != Method::POST => nextcloud::login_page(false),
            Route::LoginPage(key) => {
                let password = form_value(request, "password").await?.trim().to_lowercase();
                match self.identify(visit, ConnectionKind::Phone, None, &password).await? {
                    Some(phone) => self.logins.grant(key, phone.user(), password),
                    None => nextcloud::login_page(true),
                }
            }
            Route::User(version) => {
                let (phone, space) = (phone.await?, platform::disk::space(&self.records.folder.path("")));
                let label = phone.label.as_deref().unwrap_or("calotype");
                nextcloud::user(version, &phone.user(), label, space.map_or(0, |space| space.free_bytes))
            }
            Route::WebDav => {
                let phone = phone.await?;
                self.share(visit, phone, &nextcloud::files_paths(&phone.user()), request).await?
            }
        })
    }

    /// The connection that a secret opens here. Fails for a machine that has guessed too often.
    async fn identify<'a>(
        &self,
        visit: &'a Visit<'_>,
        kind: ConnectionKind,
        user: Option<&str>,
        secret: &str,
    ) -> Result<Option<&'a DavConnection>> {
        let hash = secret_hash(secret);
        let found = visit.record.live_connections().find(|it| {
            (it.kind, it.entrance(), &it.secret_hash) == (kind, visit.socket.entrance, &hash)
                && user.is_none_or(|user| user == it.user())
        });
        if self.guesses.holds_up(visit.machine, found.map(|it| &it.id)) {
            return Err(Refusal::new(
                StatusCode::TOO_MANY_REQUESTS,
                "too many wrong passwords came from here",
            ));
        }
        let Some(connection) = found else {
            self.guesses.note_wrong(visit.machine);
            return Ok(None);
        };
        self.guesses.note_right(visit.machine, &connection.id);
        visit.socket.set_visitor(Some(&connection.id));
        if connection.last_seen.is_none_or(|at| at.abs_diff(clock_ms()) > LAST_SEEN_MS) {
            let id = connection.id.clone();
            let note = self.records.change(move |record| {
                record
                    .connections
                    .iter_mut()
                    .filter(|it| it.id == id)
                    .for_each(|it| it.last_seen = Some(clock_ms()));
                Ok(())
            });
            // On a full disk the client is still answered.
            let _ = note.await;
        }
        Ok(found)
    }

    async fn share(
        &self,
        visit: &Visit<'_>,
        connection: &DavConnection,
        roots: &[String],
        request: Request,
    ) -> Result<Answer> {
        let public = |path: &str| dav::request::path(&format!("{}{path}", visit.base));
        let (request, body) = request.into_parts();
        let share = Share {
            roots: roots.iter().map(|root| public(root)).collect::<Result<_>>()?,
            transfers: Some(public(&nextcloud::transfers_path(&connection.user()))?),
            tree: self.trees.for_request(connection).await?,
            sees_albums: connection.may_see,
            library: &self.library_of(connection),
        };
        share.answer(&public(request.uri.path())?, &request, body).await
    }
}

/// The iOS app has the field in the query, and others in the body.
async fn form_value(request: Request, name: &str) -> Result<String> {
    let in_query = nextcloud::form_value(request.uri().query().unwrap_or_default().as_bytes(), name);
    let body = dav::read_small(&mut request.into_body().into_data_stream()).await?;
    Ok(in_query.or_else(|| nextcloud::form_value(&body, name)).unwrap_or_default())
}
