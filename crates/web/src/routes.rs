//! The table of all addresses that the web server of `calotype gallery` answers, and the page's own files (HTML, CSS, JavaScript),
//! which are compiled into the program.
//!
//! All addresses begin with a secret prefix. Each request first passes the [`guard`], which lets only the browser in that has
//! opened the gallery's link.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request as HttpRequest, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::routing::{get, post};

use super::guard::{self, Verdict};
use super::responses::{Answer, json_response, response};
use super::{Gallery, GalleryState, changes, downloads, news, picture_routes, queries, uploads};
use commands::api::{Code, Failure};

/// A file of the page. The program contains its text.
struct PageFile {
    name: &'static str,
    content_type: &'static str,
    text: &'static str,
}

/// Makes a list of [`PageFile`] from names and content types.
macro_rules! page_files {
    ($($name:literal $content_type:literal)*) => {
        &[$(PageFile {
            name: $name,
            content_type: $content_type,
            text: include_str!(concat!("../assets/", $name)),
        }),*]
    };
}
const INDEX_HTML: &str = include_str!("../assets/index.html");
const PAGE_FILES: &[PageFile] = page_files! {
    "page.css" "text/css; charset=utf-8"
    "changes.css" "text/css; charset=utf-8"
    "stage.css" "text/css; charset=utf-8"
    "icon.svg" "image/svg+xml"
    "album.js" "text/javascript; charset=utf-8"
    "api.js" "text/javascript; charset=utf-8"
    "changes.js" "text/javascript; charset=utf-8"
    "choice.js" "text/javascript; charset=utf-8"
    "filter.js" "text/javascript; charset=utf-8"
    "grid.js" "text/javascript; charset=utf-8"
    "main.js" "text/javascript; charset=utf-8"
    "news.js" "text/javascript; charset=utf-8"
    "stage.js" "text/javascript; charset=utf-8"
    "stage_canvas.js" "text/javascript; charset=utf-8"
    "stars.js" "text/javascript; charset=utf-8"
    "text.js" "text/javascript; charset=utf-8"
    "upload.js" "text/javascript; charset=utf-8"
    "viewer.js" "text/javascript; charset=utf-8"
};

/// All routes, behind the guard.
pub fn router(gallery: &Arc<Gallery>) -> Router {
    let path_prefix = gallery.guard.path_prefix();
    let path = |name: &str| format!("{path_prefix}{name}");
    let index = || std::future::ready(response("text/html; charset=utf-8", Body::from(INDEX_HTML)));
    let mut router = Router::new().route(&path_prefix, get(index));
    for &PageFile { name, content_type, text } in PAGE_FILES {
        let file = move || std::future::ready(response(content_type, Body::from(text)));
        router = router.route(&path(name), get(file));
    }
    router
        .route(&path("api/images"), get(queries::list_images))
        .route(&path("api/image/{hash}"), get(queries::show_image))
        .route(&path("api/members"), get(queries::list_members))
        .route(&path("api/status"), get(queries::show_status))
        .route(&path("api/events"), get(news::stream_news))
        .route(&path("api/me"), get(queries::show_standing))
        .route(&path("api/stage"), get(queries::show_stage))
        .route(&path("api/trash"), get(queries::list_trash))
        .route(&path("api/filters"), get(queries::list_filters))
        .route(&path("api/act"), post(changes::handle_change))
        .route(&path("api/upload"), post(uploads::upload))
        .route(&path("api/download"), post(downloads::prepare))
        .route(&path("download/{number}"), get(downloads::fetch))
        .route(&path("small/{hash}"), get(picture_routes::send_small_picture))
        .route(&path("large/{hash}"), get(picture_routes::send_large_picture))
        .route(&path("filtered/{hash}"), get(picture_routes::send_filtered_picture))
        .route(&path("made/{hash}/{first}"), get(picture_routes::send_stage_rows))
        .fallback(not_found)
        .layer(from_fn_with_state(gallery.clone(), with_guard))
        .with_state(gallery.clone())
}

/// Lets the guard check each request first, and adds its headers to each response.
async fn with_guard(State(gallery): GalleryState, request: HttpRequest, next: Next) -> Answer {
    let mut answer = match gallery.guard.check(&request) {
        Verdict::Allow => next.run(request).await,
        Verdict::Answer(answer) => answer,
    };
    guard::add_headers(&mut answer);
    answer
}

async fn not_found() -> Answer {
    json_response(Err(Failure::new(
        Code::NotFound,
        "there is no such page",
        "the gallery begins at its own address",
    )))
}
