//! The routes by which the user's page pairs phones, makes guest links, and ends both.
//!
//! | address | what it does |
//! |---|---|
//! | `GET api/browsers` | as `browsers`; `this` is the id of the browser that asks |
//! | `POST api/browsers/pair` | makes a link for a phone |
//! | `POST api/browsers/away` | makes the link that lets this browser in through the proxy |
//! | `POST api/browsers/end` | as `browsers --end` |
//! | `GET api/guest-links` | as `guest-links`, for one album |
//! | `POST api/guest-links/make`, `…/end` | as `guest-link` and `guest-links --end` |
//! | `GET api/qr?text=…` | a QR code, as SVG |

use std::sync::Arc;

use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::routing::{get, post};
use axum::{Extension, Router};
use cli::api::Command as _;
use qrcode::{Color, EcLevel, QrCode};
use serde::Deserialize;
use serde_json::json;

use super::make_link;
use crate::in_album::PageAlbum;
use crate::json_body::read_json;
use crate::responses::{Answer, Outcome, json_response, object_response, refuse_query, response};
use crate::{Gallery, GalleryState};
use cli::api::{
    Access, Agreed, BrowserList, Browsers, Failure, GUEST_BYTES_DEFAULT, GuestLinkEntry, GuestLinks,
    MakeGuestLink, PageAnswer, Question, Reply, Request, Result, SelectFlags, SentRequest,
};
use cli::host::run_blocking;
use cli::sharing::{Browser, Holder};

/// Width of the light margin around a QR code, in modules, as ISO/IEC 18004 asks for.
const QR_MARGIN: usize = 4;

pub(crate) fn routes() -> Router<Arc<Gallery>> {
    Router::new()
        .route("/api/browsers", get(list_browsers))
        .route("/api/browsers/pair", post(pair_phone))
        .route("/api/browsers/away", post(crate::away::make_ticket))
        .route("/api/browsers/end", post(end_browser))
        .route("/api/guest-links", get(list_guest_links))
        .route("/api/guest-links/make", post(make_guest_link))
        .route("/api/guest-links/end", post(end_guest_link))
        .route("/api/qr", get(draw_qr_code))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Which {
    id: String,
}

async fn list_browsers(State(gallery): GalleryState, Extension(browser): Extension<Browser>) -> Outcome {
    let list: BrowserList = gallery.node.ask(Browsers::default()).await?;
    let record = gallery.guard.records.read()?;
    let away = record.proxy_for_browsers().map(|proxy| &proxy.url);
    let list = json!({"browsers": list.browsers, "this": browser.id, "away": away});
    Ok(object_response(&list))
}

async fn pair_phone(State(gallery): GalleryState, Extension(browser): Extension<Browser>) -> Outcome {
    // The server makes the link itself, so there is no request to check.
    browser.access().require(Access::Paired)?;
    let wish = cli::gallery::Gallery::wish_for_phone(gallery.node.settings());
    let make = move || {
        let link = make_link(&wish, None, Holder::Other)?;
        gallery.guard.records.folder.wait_until_served(link.port.entrance.address);
        Ok::<_, Failure>(link)
    };
    let link = run_blocking(make).await??;
    let link = json!({"id": link.id, "url": link.url, "phone": link.phone});
    Ok(object_response(&link))
}

async fn end_browser(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    body: Body,
) -> Outcome {
    let Which { id } = read_json(body).await?;
    // Any browser may end its own pairing.
    let sender = if id == browser.id { Access::Paired } else { browser.access() };
    Ok(json_response(gallery.node.for_sender(sender).ask(Browsers { end: Some(id) }).await))
}

async fn list_guest_links(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    PageAlbum(album): PageAlbum,
) -> Answer {
    let node = gallery.node.for_sender(browser.access());
    json_response(node.ask(GuestLinks { end: None }.in_album(Some(album))).await)
}

async fn make_guest_link(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    PageAlbum(album): PageAlbum,
    body: Body,
) -> Outcome {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Wish {
        seconds: u64,
        add: bool,
        originals: bool,
        #[serde(default)]
        comment: bool,
        #[serde(default)]
        names: bool,
        label: Option<String>,
        #[serde(default)]
        agreed: Agreed,
    }
    let node = gallery.node.for_sender(browser.access());
    let Wish { seconds, add, originals, names, comment, label, agreed } = read_json(body).await?;
    let bytes = add.then_some(GUEST_BYTES_DEFAULT);
    let no_lan = !gallery.node.settings().lan.value;
    let select = SelectFlags::default();
    let link =
        MakeGuestLink { seconds, bytes, originals, names, chosen: None, select, comment, label, no_lan }
            .in_album(Some(album));

    let mut request = Request::from(link);
    request.agreed = agreed;
    let answer = node.ask_any(request).await.and_then(Reply::take::<GuestLinkEntry>);
    Ok(match answer.as_ref().err().and_then(Question::<SentRequest>::of) {
        Some(question) => json_response(Ok(PageAnswer::question(&question.confirmed.agreed, question))),
        None => json_response(answer),
    })
}

async fn end_guest_link(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    PageAlbum(album): PageAlbum,
    body: Body,
) -> Outcome {
    let node = gallery.node.for_sender(browser.access());
    let Which { id } = read_json(body).await?;
    Ok(json_response(node.ask(GuestLinks { end: Some(id) }.in_album(Some(album))).await))
}

#[derive(Deserialize)]
struct QrQuery {
    text: String,
}

async fn draw_qr_code(query: Result<Query<QrQuery>, QueryRejection>) -> Answer {
    let code = query.ok().and_then(|query| QrCode::with_error_correction_level(&query.text, EcLevel::M).ok());
    let Some(code) = code else {
        return refuse_query("there is no text, or it is too long for a QR code");
    };
    let (width, side) = (code.width(), code.width() + 2 * QR_MARGIN);
    let dark = code.to_colors().into_iter().enumerate().filter(|(_, color)| *color == Color::Dark);
    let squares: String = dark
        .map(|(at, _)| format!("M{} {}h1v1h-1z", at % width + QR_MARGIN, at / width + QR_MARGIN))
        .collect();
    let svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {side} {side}\" shape-rendering=\"crispEdges\">\
         <rect width=\"{side}\" height=\"{side}\" fill=\"#fff\"/><path d=\"{squares}\"/></svg>"
    );
    response("image/svg+xml", Body::from(svg))
}
