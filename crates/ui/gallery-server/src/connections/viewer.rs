//! Answers the requests by which the Nextcloud apps show pictures and play films. A connection gets only those of files that it lists.

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use dav::nextcloud::{self, ViewerRoute};
use dav::{Library as _, Refusal, Resource, Result, Share, Source};

use super::library::{Library, refusal};
use super::{Connections, Visit, form_value, unauthorized};
use crate::pictures::Size;
use crate::responses::{Answer, response};
use crate::stored_files::find_in_album;
use cli::api::{Code, Failure};
use cli::sharing::{ConnectionKind, DavConnection, Ending, Record, secret_hash};
use node::run::clock_ms;

/// How long the address of a film holds, in milliseconds. It is as long as in Nextcloud.
const STREAM_LIFE_MS: u64 = 8 * 60 * 60 * 1000;

/// Opens one file to a player, which has no password. Nothing is stored: the token is signed with the hash of the connection's
/// password, and so ends with that.
fn stream_token(connection: &DavConnection, number: u64, until: u64) -> String {
    let claim = format!("{}-{number}-{until}", connection.id);
    let signature = secret_hash(&format!("stream {claim} {}", connection.secret_hash));

    format!("{claim}-{signature}")
}

/// The connection and the number of the file that a token opens here.
fn read_stream_token<'a>(visit: &'a Visit<'_>, token: &str) -> Option<(&'a DavConnection, u64)> {
    let mut parts = token.split('-');
    let id = parts.next()?;
    let number = parts.next()?.parse().ok()?;
    let until = parts.next()?.parse().ok()?;

    let connection = visit.record.live_connections().find(|connection| connection.id == id)?;
    let is_signed = secret_hash(token) == secret_hash(&stream_token(connection, number, until));
    let holds = is_signed && clock_ms() < until && connection.entrance() == visit.socket.entrance;
    holds.then_some((connection, number))
}

fn number_of(text: Option<String>) -> Result<u64> {
    let number = text.and_then(|text| text.parse().ok());
    number.ok_or_else(|| Refusal::new(StatusCode::BAD_REQUEST, "fileId, x and y are numbers"))
}

fn no_picture(failure: Failure) -> Refusal {
    match failure.code {
        Code::NotFound | Code::NotAnImage | Code::Damaged | Code::TooLarge => Refusal::not_found(),
        _ => refusal(failure),
    }
}

impl Connections {
    pub(super) async fn answer_viewer(
        &self,
        visit: &Visit<'_>,
        route: ViewerRoute<'_>,
        request: Request,
    ) -> Result<Answer> {
        if let ViewerRoute::Stream(token) = route {
            return self.stream(visit, token, request.into_parts().0).await;
        }

        let (user, password) = dav::request::credentials(request.headers()).ok_or_else(unauthorized)?;
        let phone = self.identify(visit, ConnectionKind::Phone, Some(&user), &password).await?;
        let phone = phone.ok_or_else(unauthorized)?;
        let library = self.library_of(phone);
        let share = self.share_of(visit, &library).await?;

        match route {
            ViewerRoute::Search => {
                let (request, body) = request.into_parts();
                share.answer_search(&request, body).await
            }
            ViewerRoute::Preview => {
                let query = request.uri().query().unwrap_or_default().to_owned();
                let value = |name: &str| nextcloud::form_value(query.as_bytes(), name);
                let side = u64::max(number_of(value("x"))?, number_of(value("y"))?);
                let file = match value("file") {
                    Some(path) => {
                        let names = path.split('/').filter(|name| !name.is_empty());
                        share.with_path(&names.map(str::to_owned).collect::<Vec<_>>()).await?
                    }
                    None => share.with_number(number_of(value("fileId"))?).await?,
                };
                self.preview(&library, &file, side).await
            }
            ViewerRoute::Thumbnail { side, path } => {
                let file = share.with_path(path).await?;
                self.preview(&library, &file, side.into()).await
            }
            ViewerRoute::NewStream if request.method() == Method::POST => {
                let number = number_of(Some(form_value(request, "fileId").await?))?;
                share.with_number(number).await?;
                Ok(nextcloud::new_stream(
                    visit.url,
                    &stream_token(phone, number, clock_ms() + STREAM_LIFE_MS),
                ))
            }
            ViewerRoute::LogOut if request.method() == Method::DELETE => self.log_out(visit, phone).await,
            ViewerRoute::NewStream | ViewerRoute::LogOut | ViewerRoute::Stream(_) => Ok(nextcloud::unknown()),
        }
    }

    pub(super) fn library_of<'a>(&'a self, connection: &'a DavConnection) -> Library<'a> {
        Library { node: &self.node, listings: &self.listings, album_files: &self.album_files, connection }
    }

    async fn share_of<'a>(&self, visit: &Visit<'_>, library: &'a Library<'_>) -> Result<Share<'a>> {
        let [files, _] = nextcloud::files_paths(&library.connection.user());
        Ok(Share {
            roots: vec![dav::request::path(&format!("{}{files}", visit.base))?],
            transfers: None,
            tree: self.trees.for_request(library.connection).await?,
            sees_albums: library.connection.may_see,
            library,
        })
    }

    /// One of the gallery's two sizes, whatever `side` is. The apps scale it, and no request can ask for more work than the page.
    async fn preview(&self, library: &Library<'_>, file: &Resource, side: u64) -> Result<Answer> {
        let (album, hash) = library.place_of(file).await.ok_or_else(Refusal::not_found)?;
        let image = self.pictures.find(&self.node, &album, hash).await.map_err(no_picture)?;
        if image.is_removed {
            return Err(Refusal::not_found());
        }

        let size = if side <= u64::from(codec::PREVIEW_SIDE_MAX) { Size::Small } else { Size::Large };
        let jpeg = Box::pin(self.pictures.get(&self.node, &album, &image, size)).await.map_err(no_picture)?;
        Ok(response("image/jpeg", Body::from(jpeg.bytes)))
    }

    async fn stream(&self, visit: &Visit<'_>, token: &str, request: Parts) -> Result<Answer> {
        let (phone, number) = read_stream_token(visit, token)
            .ok_or_else(|| Refusal::new(StatusCode::FORBIDDEN, "this address is wrong, or has ended"))?;
        visit.socket.set_visitor(Some(&phone.id));

        let library = self.library_of(phone);
        let mut file = self.share_of(visit, &library).await?.with_number(number).await?;

        // A player needs no exact bytes, so it also gets a film whose place was taken out.
        if let Some((album, hash)) = library.place_of(&file).await {
            file.size = find_in_album(&self.node, &album, hash).await.map_err(no_picture)?.size;
            file.source = Some(Source::Album { album, hash: hash.hex() });
        }
        library.send(&file, &request).await
    }

    async fn log_out(&self, visit: &Visit<'_>, phone: &DavConnection) -> Result<Answer> {
        // Otherwise the socket could be cut before the answer is sent.
        visit.socket.set_visitor(None);

        let id = phone.id.clone();
        let end = move |record: &mut Record| {
            if let Some(connection) = record.connections.iter_mut().find(|connection| connection.id == id) {
                connection.end(Ending::ByUser);
            }
            Ok(())
        };
        self.records.change(end).await.map_err(refusal)?;
        Ok(nextcloud::logged_out())
    }
}
