//! Lets guests in. A guest link is `/guest/TOKEN/` on a port that serves nothing else; the token is all that a guest needs.
//!
//! [`admit`] looks the token up, asks the node whether the link's maker still has the album, and takes the prefix off the address.
//! The album is the link's: no address can name another. `routes.rs` is the closed list of what can be asked then.

pub(crate) mod names;
mod routes;
mod talk;

use std::net::IpAddr;
use std::sync::Arc;

use crate::stored_files::not_in_album;
use axum::extract::{Request, State};
use axum::http::header::{self, HeaderValue};
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::{Extension, Router};

use crate::entrances::{Connection, refuse_guesser};
use crate::guard::{self, Site, text_response};
use crate::in_album::PageAlbum;
use crate::refusal_page::{RefusalPage, refuse};
use crate::responses::{Answer, failure_response, set_header};
use crate::{Gallery, GalleryState};
use cli::api::{AdmitGuest, Code, Failure, Result};
use cli::sharing::{Guest, PortKind, Record, secret_hash};
use gallery_page::refusal;
use node::run::clock_ms;

/// The routes that end with the hash of an image: those that give words about it, and those that give what it shows.
const WORDS_OF_IMAGE: [&str; 3] = ["api/image/", "api/position/", "api/talk/"];
const CONTENT_OF_IMAGE: [&str; 4] = ["small/", "large/", "film/", "original/"];

/// A guest's routes, behind their gate.
pub(crate) fn router(gallery: &Arc<Gallery>) -> Router {
    let routes = routes::routes(gallery).with_state(gallery.clone());
    Router::new().fallback_service(routes).layer(from_fn_with_state(gallery.clone(), admit))
}

async fn admit(
    State(gallery): GalleryState,
    Extension(connection): Extension<Arc<Connection>>,
    request: Request,
    next: Next,
) -> Answer {
    let refusal_page = RefusalPage::for_request(request.headers());

    // A guest is not told what is wrong with this machine.
    let mut answer = Box::pin(answer(&gallery, &connection, request, next)).await.unwrap_or_else(|_| {
        let why = "The album cannot be shown now. Try again later.\n";
        text_response(StatusCode::SERVICE_UNAVAILABLE, why.to_owned())
    });
    guard::add_headers(&mut answer);
    answer.headers_mut().insert("x-robots-tag", HeaderValue::from_static("noindex"));
    refusal_page.apply(answer).await
}

async fn answer(
    gallery: &Gallery,
    connection: &Connection,
    mut request: Request,
    next: Next,
) -> Result<Answer> {
    let record = gallery.guard.records.read()?;
    let url = record.public_url(connection.entrance);
    let site = Site::at(&url);
    if let Some(refusal) = site.refuse_foreign(&request) {
        return Ok(refusal);
    }
    let path = request.uri().path().to_owned();
    let Some(token_and_route) = path.strip_prefix("/guest/") else { return Ok(no_such_link()) };
    let (token, route) =
        token_and_route.split_once('/').map_or((token_and_route, None), |it| (it.0, Some(it.1)));
    let guest = record.guest_with(token).filter(|guest| guest.address == connection.entrance.address);
    let machine = machine_of(&request, connection, &record);
    let guesses = &gallery.guard.link_guesses;
    if guesses.holds_up(machine, guest.map(|guest| &guest.id)) {
        return Ok(refuse_guesser());
    }
    let Some(guest) = guest else {
        guesses.note_wrong(machine);
        return Ok(no_such_link());
    };
    if !guest.is_live(clock_ms()) {
        return Ok(link_has_ended());
    }
    guesses.note_right(machine, &guest.id);
    let Some(route) = route else { return Ok(add_slash(token)) };
    // The page itself is opened from a mail or a chat, and so from another website.
    let is_page = route.is_empty() && request.method() != Method::POST;
    if let Some(refusal) = site.refuse_other_pages(&request, &word_of(guest)).filter(|_| !is_page) {
        return Ok(refusal);
    }
    let mut of_image = WORDS_OF_IMAGE.iter().chain(&CONTENT_OF_IMAGE);
    let hash = of_image.find_map(|begin| route.strip_prefix(begin));
    let Ok(hash) = hash.map(str::parse).transpose() else {
        return Ok(failure_response(not_in_album()));
    };
    let Some(album) = guest.album else { return Ok(link_has_ended()) };
    let is_about_image = hash.is_some();
    let question = AdmitGuest {
        album,
        maker: guest.maker,
        announced_as: guest.announced_in.map(|_| guest.id.clone()),
        grant: guest.grant(),
        hash,
        asks_only_words: WORDS_OF_IMAGE.iter().any(|begin| route.starts_with(begin)),
    };
    match gallery.node.ask(question).await {
        Ok(_) => {}
        Err(failure) if failure.code == Code::Denied => return Ok(link_has_ended()),
        Err(failure) if failure.code == Code::NotFound => return Ok(failure_response(failure)),
        Err(failure) => return Err(failure),
    }
    let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
    let Ok(uri) = format!("/{route}{query}").parse() else { return Ok(no_such_link()) };
    *request.uri_mut() = uri;
    request.extensions_mut().insert(PageAlbum(album.into()));
    request.extensions_mut().insert(guest.clone());
    connection.set_visitor(Some(&guest.id));
    Ok(without_real_reason(next.run(request).await, is_about_image))
}

/// The real reason of a failure may name members who have the file, paths of this machine, or the error of a library.
fn without_real_reason(answer: Answer, is_about_image: bool) -> Answer {
    let status = answer.status();
    let not_shown = |code| Failure::new(code, "this cannot be shown now", "try again later");

    let failure = match answer.extensions().get::<Code>().copied() {
        _ if is_about_image && status == StatusCode::NOT_FOUND => not_shown(Code::NotFound),
        _ if is_about_image && status.is_server_error() => not_shown(Code::Busy),
        Some(Code::Damaged) => Failure::new(Code::Damaged, "the file is damaged or incomplete", ""),
        Some(Code::Internal) => Failure::new(Code::Internal, "this did not work", "try again later"),
        _ => return answer,
    };
    failure_response(failure)
}

/// Where a request comes from. A proxy says so in the last entry of `X-Forwarded-For`; the entries before are the sender's own.
pub(crate) fn machine_of(request: &Request, connection: &Connection, record: &Record) -> IpAddr {
    let is_proxied = record.proxy.is_some()
        && !connection.entrance.is_in_lan()
        && connection.entrance.audience == PortKind::Guests;
    let line = request.headers().get_all("x-forwarded-for").iter().next_back().filter(|_| is_proxied);
    let last_entry = line.and_then(|line| line.to_str().ok()?.rsplit(',').next()?.trim().parse().ok());
    last_entry.unwrap_or(connection.peer)
}

/// What a guest's page sends with its uploads.
fn word_of(guest: &Guest) -> String {
    secret_hash(&format!("word of {}", guest.token))
}

/// The page names its files relative to its own address, which must end with a slash. Chat programs drop that.
fn add_slash(token: &str) -> Answer {
    let mut answer = text_response(StatusCode::TEMPORARY_REDIRECT, String::new());
    set_header(&mut answer, header::LOCATION, &format!("{token}/"));
    answer
}

fn no_such_link() -> Answer {
    refuse(StatusCode::NOT_FOUND, refusal::NO_SUCH_LINK, &[refusal::ASK_SENDER])
}

fn link_has_ended() -> Answer {
    refuse(StatusCode::GONE, refusal::LINK_ENDED, &[refusal::ASK_SENDER])
}
