//! The table of all addresses that the gallery answers for its user. Guests have their own: `guests/routes.rs`.
//!
//! All addresses begin with a secret prefix. Each request first passes [`pairing::admit`], which lets only paired browsers in.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request as HttpRequest, State};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{get, post};

use super::away::Works::{Anywhere, AtHome};
use super::away::{PageRoutes, only_at_home};
use super::dated_picture::with_date;
use super::page_files::page_file;
use super::responses::{Answer, failure_response};
use super::{Gallery, GalleryState, downloads, films, news, pairing, picture_routes, queries, uploads};
use super::{command, computer, timeline};
use cli::api::{Code, Failure};

/// All routes, behind the guard.
pub(crate) fn router(gallery: &Arc<Gallery>) -> Router {
    let routes: Router = table(gallery).all.fallback(send_page_file).with_state(gallery.clone());

    // A router of its own, so that the address can be changed before a route is chosen.
    Router::new().fallback_service(routes).layer(from_fn_with_state(gallery.clone(), pairing::admit))
}

/// The routes that work away from home, without a gate.
pub(crate) fn away_from_home(gallery: &Arc<Gallery>) -> Router {
    table(gallery).away.fallback(send_page_file_away).with_state(gallery.clone())
}

fn table(gallery: &Gallery) -> PageRoutes {
    let path_prefix = gallery.guard.path_prefix();
    let path = |name: &str| format!("{path_prefix}{name}");
    PageRoutes::default()
        .route(&path("api/images"), Anywhere, get(queries::list_images))
        .route(&path("api/successions"), Anywhere, get(queries::list_successions))
        .route(&path("api/home"), Anywhere, get(queries::show_home))
        .route(&path("api/months"), Anywhere, get(timeline::count_months))
        .route(&path("api/tiles"), Anywhere, get(timeline::list_tiles))
        .route(&path("api/position/{hash}"), Anywhere, get(timeline::find_position))
        .route(&path("api/command"), Anywhere, post(command::handle_command))
        .route(&path("api/image/{hash}"), Anywhere, get(queries::show_image))
        .route(&path("api/members"), Anywhere, get(queries::list_members))
        .route(&path("api/events"), Anywhere, get(news::stream_news))
        .route(&path("api/me"), Anywhere, get(queries::show_standing))
        .route(&path("api/stage"), Anywhere, get(queries::show_stage))
        .route(&path("api/trash"), Anywhere, get(queries::list_trash))
        .route(&path("api/filters"), Anywhere, get(queries::list_filters))
        .route(&path("api/recipe-words"), Anywhere, get(super::recipe_words::list_words))
        .route(&path("api/recipe"), Anywhere, get(super::recipe_words::read_typed_recipe))
        .route(&path("api/places"), AtHome, get(super::place_names::list_places))
        .route(&path("api/download"), Anywhere, post(downloads::prepare))
        .route(&path("download/{number}"), Anywhere, get(downloads::fetch))
        .route(&path("original/{hash}"), Anywhere, get(downloads::send_original))
        .route(&path("film/{hash}"), Anywhere, get(films::send_film))
        .route(&path("small/{hash}"), Anywhere, get(picture_routes::send_small_picture))
        .route(
            &path("large/{hash}"),
            Anywhere,
            get(picture_routes::send_large_picture).layer(from_fn(with_date)),
        )
        .route(&path("filtered/{hash}"), AtHome, get(picture_routes::send_filtered_picture))
        .route(&path("made/{hash}/{first}"), AtHome, get(picture_routes::send_stage_rows))
        .nest(&path_prefix, uploads::routes())
        .nest_at_home(&path_prefix, computer::routes())
        .nest_at_home(&path_prefix, crate::people_at_home::routes())
        .nest_at_home(&path_prefix, pairing::routes())
}

async fn send_page_file(State(gallery): GalleryState, request: HttpRequest) -> Answer {
    find_page_file(&gallery, &request).unwrap_or_else(|| {
        let why = "there is no such page";
        failure_response(Failure::new(Code::NotFound, why, "the gallery begins at its own address"))
    })
}

async fn send_page_file_away(State(gallery): GalleryState, request: HttpRequest) -> Answer {
    find_page_file(&gallery, &request).unwrap_or_else(|| failure_response(only_at_home()))
}

fn find_page_file(gallery: &Gallery, request: &HttpRequest) -> Option<Answer> {
    if !request.method().is_safe() {
        return None;
    }

    let path = request.uri().path().strip_prefix(&gallery.guard.path_prefix())?;
    page_file(if path.is_empty() { "index.html" } else { path })
}
