//! Lets paired browsers in through the proxy of guests, at `/away/`, if the owner has turned that on. `rights` says what they may
//! do there, and `household` passes requests on to the homes of other people.
//!
//! Nobody is paired here. A browser that is paired asks for a ticket at home ([`make_ticket`]), and opens `/away/open?ticket=…` at
//! the proxy's address, once and soon. That gives it a second cookie, which ends with its pairing.

pub(crate) mod household;
mod rights;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect};
use axum::{Extension, Router};
use hyper::service::Service as _;
use hyper_util::service::TowerToHyperService;
use serde_json::json;

pub(crate) use self::rights::{PageRoutes, Works, only_at_home};
use crate::entrances::{Connection, Records, refuse_guesser};
use crate::guard::{self, Guard, Site, text_response};
use crate::guests::machine_of;
use crate::in_album::{self, PageAlbum};
use crate::limits::AWAY_TICKET_LIFE;
use crate::node_connection::NodeConnection;
use crate::pairing::{forwarding_response, note_visit};
use crate::refusal_page::{RefusalPage, refuse};
use crate::responses::{Answer, Outcome, object_response, set_header};
use crate::{Gallery, GalleryState, routes};
use cli::api::{Access, Code, Failure, Result};
use cli::sharing::{AwayPass, Browser, PAIRING_LIFE, PortKind, Proxy, Record, new_secret, secret_hash};
use gallery_page::refusal;
use node::run::clock_ms;

const PREFIX: &str = "/away/";
const OPEN: &str = "/away/open";
const COOKIE: &str = "calotype-away";

/// Adds the page for paired browsers to what the proxy's port serves. It has caches and limits of its own.
pub(crate) fn beside(others: Router, node: &NodeConnection, records: &Arc<Records>) -> Router {
    let path = PREFIX.trim_matches('/').to_owned();
    let secrets = Record { path, word: new_secret(), ..Record::default() };

    let gallery = Gallery::new(PortKind::User, node, records, &secrets);
    let page = Router::new()
        .fallback_service(routes::away_from_home(&gallery))
        .layer(from_fn_with_state(gallery, admit));

    Router::new().fallback_service(others).layer(from_fn_with_state(page, divert))
}

/// A route with a wildcard cannot do this: its parameter would be added to those that the page's handlers expect.
async fn divert(State(page): State<Router>, request: Request, others: Next) -> Answer {
    if request.uri().path().split('/').nth(1) != Some(PREFIX.trim_matches('/')) {
        return others.run(request).await;
    }

    let Ok(answer) = TowerToHyperService::new(page).call(request).await;
    answer
}

/// `POST api/browsers/away`, at home: the link by which this browser gets its cookie for the proxy's address.
pub(crate) async fn make_ticket(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
) -> Outcome {
    browser.access().require(Access::Paired)?;

    let ticket = new_secret();
    let ticket_hash = secret_hash(&ticket);
    let note_ticket = move |record: &mut Record| {
        let url = record.proxy_for_browsers().ok_or_else(turned_off)?.url.clone();
        if let Some(paired) = record.browsers.iter_mut().find(|paired| paired.id == browser.id) {
            paired.away.ticket_hash = Some(ticket_hash);
            paired.away.ticket_until = clock_ms() + AWAY_TICKET_LIFE.as_millis() as u64;
        }
        Ok(url)
    };
    let url = gallery.guard.records.change(note_ticket).await?;

    let link = json!({"url": format!("{url}{OPEN}?ticket={ticket}")});
    Ok(object_response(&link))
}

fn turned_off() -> Failure {
    let hint = "the owner of the computer turns it on: calotype guest-proxy URL --browsers";
    Failure::new(Code::Denied, "this gallery cannot be reached away from home", hint)
}

async fn admit(
    State(gallery): GalleryState,
    Extension(connection): Extension<Arc<Connection>>,
    request: Request,
    next: Next,
) -> Answer {
    let refusal_page = RefusalPage::for_request(request.headers());

    // A stranger is not told what is wrong with this machine.
    let mut answer =
        Box::pin(answer(&gallery.guard, &connection, request, next)).await.unwrap_or_else(|_| {
            let why = "The gallery cannot be shown now. Try again later.\n";
            text_response(StatusCode::SERVICE_UNAVAILABLE, why.to_owned())
        });
    guard::add_headers(&mut answer);
    set_header(&mut answer, header::HeaderName::from_static("x-robots-tag"), "noindex");
    refusal_page.apply(answer).await
}

async fn answer(guard: &Guard, connection: &Connection, mut request: Request, next: Next) -> Result<Answer> {
    let record = guard.records.read()?;
    let Some(proxy) = record.proxy_for_browsers().filter(|_| !connection.entrance.is_in_lan()) else {
        return Ok(text_response(StatusCode::NOT_FOUND, "There is no such page.\n".to_owned()));
    };
    let site = Site::at(&proxy.url);
    if let Some(refusal) = site.refuse_foreign(&request) {
        return Ok(refusal);
    }
    if !request.uri().path().starts_with(PREFIX) {
        return Ok(Redirect::temporary("away/").into_response());
    }

    let machine = machine_of(&request, connection, &record);
    if request.uri().path() == OPEN {
        if guard.link_guesses.is_used_up(machine) {
            return Ok(refuse_guesser());
        }
        let ticket = request.uri().query().and_then(|query| query.strip_prefix("ticket="));
        let ticket_hash = secret_hash(ticket.unwrap_or_default());
        let opened = trade_ticket(guard, proxy, ticket_hash, request.method() == Method::GET).await?;

        return Ok(opened.unwrap_or_else(|| {
            guard.link_guesses.note_wrong(machine);
            refuse(StatusCode::GONE, refusal::LINK_ENDED, &[refusal::PREPARE_AT_HOME])
        }));
    }

    let found = find_browser(&record, &request);
    if guard.cookie_guesses.holds_up(machine, found.as_ref().map(|(browser, _)| &browser.id)) {
        return Ok(refuse_guesser());
    }
    let Some((browser, cookie)) = found else {
        guard.cookie_guesses.note_wrong(machine);
        return Ok(refuse(StatusCode::FORBIDDEN, refusal::NOT_PAIRED, &[refusal::PREPARE_AT_HOME]));
    };
    guard.cookie_guesses.note_right(machine, &browser.id);
    if let Some(refusal) = site.refuse_other_pages(&request, &guard.word) {
        return Ok(refusal);
    }

    if let Some(album) = &browser.album {
        request.extensions_mut().insert(PageAlbum(album.clone()));
    }
    in_album::take_from_address(&mut request, PREFIX);
    let is_page = request.uri().path() == PREFIX;

    connection.set_visitor(Some(&browser.id));
    note_visit(guard, &browser, None).await;
    request.extensions_mut().insert(Browser { is_away: true, ..browser });
    let mut answer = next.run(request).await;
    if is_page {
        set_cookie(&mut answer, proxy, &cookie);
    }
    Ok(answer)
}

/// The paired browser that the request's cookie stands for, and that cookie.
fn find_browser(record: &Record, request: &Request) -> Option<(Browser, String)> {
    // One request is not many guesses.
    crate::pairing::cookies_named(request.headers(), COOKIE).take(4).find_map(|cookie| {
        let hash = Some(secret_hash(cookie));
        let browser = record.browsers.iter().find(|browser| browser.away.cookie_hash == hash)?;
        browser.is_live(clock_ms()).then(|| (browser.clone(), cookie.to_owned()))
    })
}

/// The answer to a right ticket; `None` for any other. Unless `is_opened`, the ticket is only checked, and not used up.
async fn trade_ticket(guard: &Guard, proxy: &Proxy, hash: String, is_opened: bool) -> Result<Option<Answer>> {
    let has_ticket = move |browser: &Browser| {
        browser.away.ticket_hash.as_ref() == Some(&hash) && clock_ms() < browser.away.ticket_until
    };
    // A stranger must not make this process take the record's lock.
    if !guard.records.last_read().browsers.iter().any(&has_ticket) {
        return Ok(None);
    }
    if !is_opened {
        return Ok(Some(text_response(StatusCode::OK, String::new())));
    }

    let cookie = new_secret();
    let pass = AwayPass { cookie_hash: Some(secret_hash(&cookie)), ..AwayPass::default() };
    let trade = move |record: &mut Record| {
        let Some(browser) = record.browsers.iter_mut().find(|browser| has_ticket(browser)) else {
            return Ok(false);
        };
        browser.away = pass;
        Ok(true)
    };
    if !guard.records.change(trade).await? {
        return Ok(None);
    }

    // The browser comes from another website, so after a redirect it would leave out a `SameSite=Strict` cookie.
    let mut answer = forwarding_response("./", "icon.svg");
    set_cookie(&mut answer, proxy, &cookie);
    Ok(Some(answer))
}

/// The homes of a household share one host, so each limits its cookie to its own path.
fn set_cookie(answer: &mut Answer, proxy: &Proxy, cookie: &str) {
    let base = &proxy.url[Site::at(&proxy.url).origin().len()..];
    let secure = if proxy.url.starts_with("https:") { "; Secure" } else { "" };
    let life = PAIRING_LIFE.as_secs();

    let line =
        format!("{COOKIE}={cookie}; Max-Age={life}; Path={base}{PREFIX}; HttpOnly; SameSite=Strict{secure}");
    set_header(answer, header::SET_COOKIE, &line);
}
