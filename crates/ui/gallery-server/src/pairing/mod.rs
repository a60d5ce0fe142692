//! Lets the user's paired browsers in, and nobody else. A browser is paired by opening a one-time link (`link.rs`), which gives it
//! a cookie. The home keeps only hashes of links and cookies.
//!
//! A cookie holds for all ports of a machine, so it is limited to the page's secret path, and other servers do not get it. But
//! then the link does not get it either, and cannot tell that a browser was paired before. So there are two cookies: the link sets
//! one for the session, and the page copies it into a lasting one. If the page finds another pairing there, it is replaced.

mod browser_name;
mod link;
mod routes;

use std::sync::Arc;

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::header::{self, HeaderMap};
use axum::http::{Method, StatusCode};
use axum::middleware::Next;

pub(crate) use self::link::{NewLink, make_link, show_link, write_forwarding_page};
pub(crate) use self::routes::routes;
use crate::GalleryState;
use crate::entrances::{Connection, refuse_guesser};
use crate::guard::{self, Guard, Site, single_value, text_response};
use crate::in_album::{self, PageAlbum};
use crate::limits::GUESS_PAUSE;
use crate::refusal_page::{self, RefusalPage, refuse};
use crate::responses::{Answer, response, set_header};
use cli::api::{Failure, Result};
use cli::sharing::{AwayPass, Browser, PAIRING_LIFE, Record, new_secret, secret_hash};
use gallery_page::refusal;
use node::run::clock_ms;

const SESSION_COOKIE: &str = "calotype";
const LASTING_COOKIE: &str = "calotype-paired";
/// How old the time of a browser's last visit may get before it is written again, in milliseconds.
const LAST_SEEN_MS: u64 = 5 * 60 * 1000;

/// Checks each request to the user's page first, and adds the guard's headers to each response.
pub(crate) async fn admit(
    State(gallery): GalleryState,
    Extension(connection): Extension<Arc<Connection>>,
    request: Request,
    next: Next,
) -> Answer {
    let refusal_page = RefusalPage::for_request(request.headers()).leading_back();
    let answer = Box::pin(answer(&gallery.guard, &connection, request, next)).await;
    let mut answer = answer.unwrap_or_else(|Failure { message, .. }| {
        tracing::warn!("gallery: {message}");
        let why = "The gallery cannot read or write its list of browsers. Is the disk full?\n";
        text_response(StatusCode::SERVICE_UNAVAILABLE, why.to_owned())
    });
    guard::add_headers(&mut answer);
    refusal_page.apply(answer).await
}

/// Requests to `/` only open a link. All others need the secret path too, since the router knows no route outside it.
async fn answer(guard: &Guard, connection: &Connection, mut request: Request, next: Next) -> Result<Answer> {
    let record = guard.records.read()?;
    let named = guard::named_origin(&record, connection.entrance, &request);
    let origin = named.clone().unwrap_or_else(|| connection.entrance.origin());
    let site = Site::at(&origin);
    if let Some(refusal) = site.refuse_foreign(&request) {
        return Ok(refusal);
    }
    if request.uri().path() == "/" {
        return open_link(guard, connection, request, named.is_some()).await;
    }
    if request.uri().path() == refusal_page::SCRIPT_PATH {
        return Ok(refusal_page::script());
    }
    let [by_session, by_lasting] = [SESSION_COOKIE, LASTING_COOKIE]
        .map(|name| find_browser(&record, connection, request.headers(), name));
    let Some((browser, cookie)) = by_session.clone().or(by_lasting.clone()) else {
        return Ok(refuse_stranger(guard, connection).await);
    };
    if let Some(refusal) = site.refuse_other_pages(&request, &guard.word) {
        return Ok(refusal);
    }
    connection.set_visitor(Some(&browser.id));
    let prefix = guard.path_prefix();
    let gets_lasting_cookie = request.uri().path() == prefix && browser.until.is_none();
    let former = by_lasting.map(|(former, _)| former).filter(|it| gets_lasting_cookie && it.id != browser.id);
    note_visit(guard, &browser, former).await;
    if let Some(album) = &browser.album {
        request.extensions_mut().insert(PageAlbum(album.clone()));
    }
    request.extensions_mut().insert(browser);
    in_album::take_from_address(&mut request, &prefix);
    let mut answer = next.run(request).await;
    if gets_lasting_cookie {
        let cookie = format!("{LASTING_COOKIE}={cookie}; Max-Age={}", PAIRING_LIFE.as_secs());
        set_cookie(&mut answer, &cookie, &prefix, connection);
    }
    Ok(answer)
}

/// The paired browser that a cookie of this name stands for, and the cookie's value.
fn find_browser(
    record: &Record,
    connection: &Connection,
    headers: &HeaderMap,
    name: &str,
) -> Option<(Browser, String)> {
    // Another server of this machine can add cookies of this name, but one request is not many guesses.
    cookies_named(headers, name).take(4).find_map(|value| {
        let (hash, ip) = (secret_hash(value), connection.entrance.address.ip());
        let is_it = |it: &&Browser| it.cookie_hash == hash && it.address.ip() == ip && it.is_live(clock_ms());
        record.browsers.iter().find(is_it).map(|browser| (browser.clone(), value.to_owned()))
    })
}

/// A right cookie is never held up, as the strangers may be on the user's own machine.
async fn refuse_stranger(guard: &Guard, connection: &Connection) -> Answer {
    if guard.cookie_guesses.is_used_up(connection.peer) {
        tokio::time::sleep(GUESS_PAUSE).await;
    } else {
        guard.cookie_guesses.note_wrong(connection.peer);
    }
    refuse(StatusCode::FORBIDDEN, refusal::NOT_PAIRED, new_link_advice(guard))
}

/// `former` is an older pairing of the same browser.
pub(crate) async fn note_visit(guard: &Guard, browser: &Browser, former: Option<Browser>) {
    let (id, now) = (browser.id.clone(), clock_ms());
    if former.is_none() && now.saturating_sub(browser.last_seen) < LAST_SEEN_MS {
        return;
    }
    let note = guard.records.change(move |record| {
        record.browsers.retain(|it| former.as_ref().is_none_or(|former| former.id != it.id));
        if let Some(browser) = record.browsers.iter_mut().find(|it| it.id == id) {
            browser.first_seen = former.map_or(browser.first_seen, |former| former.first_seen);
            browser.last_seen = now;
        }
        Ok(())
    });
    // A full disk must not keep the user from the page, where they can free space.
    let _ = note.await;
}

/// Answers who opens a link: the first browser gets its cookie and is sent to the page.
async fn open_link(
    guard: &Guard,
    connection: &Connection,
    request: Request,
    by_name: bool,
) -> Result<Answer> {
    let (request, _) = request.into_parts();
    let token =
        request.uri.query().unwrap_or_default().split('&').find_map(|pair| pair.strip_prefix("token="));
    let advice = [&[refusal::USE_BOOKMARK][..], new_link_advice(guard)].concat();
    let unknown = || refuse(StatusCode::FORBIDDEN, refusal::NEEDS_LINK, &advice);
    let Some(hash) = token.map(secret_hash) else { return Ok(unknown()) };
    if guard.link_guesses.is_used_up(connection.peer) {
        return Ok(refuse_guesser());
    }
    let (record, address, now) = (guard.records.read()?, connection.entrance.address, clock_ms());
    let Some(link) =
        record.links.iter().find(|it| it.token_hash == hash && it.address == address && now < it.until)
    else {
        guard.link_guesses.note_wrong(connection.peer);
        return Ok(unknown());
    };
    if request.method == Method::HEAD {
        // A program that only checks where the link leads must not use it up.
        return Ok(text_response(StatusCode::OK, String::new()));
    }
    let cookie = new_secret();
    let browser = Browser {
        id: link.id.clone(),
        cookie_hash: secret_hash(&cookie),
        name: browser_name::of_user_agent(
            single_value(&request.headers, &header::USER_AGENT).unwrap_or_default(),
        ),
        address,
        by_name,
        album: link.album.clone(),
        is_album_named: link.is_album_named,
        first_seen: now,
        last_seen: now,
        until: link.pairing_until,
        away: AwayPass::default(),
        is_away: false,
    };
    let pair = move |record: &mut Record| {
        let link = record.links.iter_mut().find(|link| link.id == browser.id);
        let is_first = link.is_some_and(|link| !std::mem::replace(&mut link.is_used, true));
        record.browsers.extend(is_first.then_some(browser));
        Ok(is_first)
    };
    if !guard.records.change(pair).await? {
        // The answer does not name the page's path: others may have seen the link, and the path protects the cookie.
        return Ok(refuse(StatusCode::GONE, refusal::LINK_USED, &advice));
    }
    let prefix = guard.path_prefix();
    // The page forwards by `refresh`, not by a redirect: if the link stood on another website, the browser would leave out
    // a `SameSite=Strict` cookie after a redirect.
    let mut answer = forwarding_response(&prefix, &format!("{prefix}icon.svg"));
    set_cookie(&mut answer, &format!("{SESSION_COOKIE}={cookie}"), &prefix, connection);
    Ok(answer)
}

/// A page that sends the browser on to `url` at once.
pub(crate) fn forwarding_response(url: &str, icon: &str) -> Answer {
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"0;url={url}\">\
         <link rel=\"icon\" href=\"{icon}\"><title>calotype</title><p><a href=\"{url}\">The gallery</a></html>\n"
    );
    response("text/html; charset=utf-8", page.into())
}

fn set_cookie(answer: &mut Answer, cookie: &str, path: &str, connection: &Connection) {
    let secure = if connection.entrance.is_in_lan() { "; Secure" } else { "" };
    set_header(
        answer,
        header::SET_COOKIE,
        &format!("{cookie}; Path={path}; HttpOnly; SameSite=Strict{secure}"),
    );
}

/// A person in a household gets a new link from whoever looks after the computer.
fn new_link_advice(guard: &Guard) -> &'static [&'static str] {
    if guard.records.last_read().last_code_address.is_none() {
        return &[refusal::USE_LAUNCHER, refusal::PAIR_PHONE, refusal::USE_TERMINAL];
    }
    &[refusal::ASK_FOR_CODE]
}

/// The values of a request's cookies of this name. Other servers of this computer set cookies too, with any text.
/// `headers::Cookie` would lose all that follows a stray quote, and `HeaderValue::to_str` a whole line for one letter beyond ASCII.
pub(crate) fn cookies_named<'a>(headers: &'a HeaderMap, name: &'a str) -> impl Iterator<Item = &'a str> {
    let lines = headers.get_all(axum::http::header::COOKIE).iter();
    let pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let cookies = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));

    cookies.filter(move |(key, _)| *key == name).map(|(_, value)| value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_foreign_cookie_with_a_stray_quote_or_an_accent_hides_no_other() {
        let line = b"size=5\"; own=a; name=J\xc3\xbcrgen; old=J\xfcrgen; own=c";
        let line = axum::http::HeaderValue::from_bytes(line).unwrap();
        let headers = HeaderMap::from_iter([(axum::http::header::COOKIE, line)]);

        assert_eq!(Vec::from_iter(cookies_named(&headers, "own")), ["a", "c"]);
    }
}
