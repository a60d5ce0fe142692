//! The `GET api/…` handlers of the gallery's web server, by which the page reads the album. They change nothing.
//!
//! A handler turns its HTTP request into a request to the node (the running peer), and returns the reply in the form that
//! `--json` prints. `routes.rs` has their addresses.

use crate::stored_files::PathHash;
use axum::Extension;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use cli::api::Command as _;
use node::ids::AlbumLabel;
use serde::{Deserialize, Serialize};

use super::GalleryState;
use super::in_album::PageAlbum;
use super::limits::PAGE_IMAGES_MAX;
use super::people_at_home::PersonAtHome;
use super::responses::{Answer, Outcome, detailed_response, json_response, object_response, refuse_query};
use cli::api::{
    Access, AlbumCards, Detail, Details, FilterChoice, FilterList, GetImages, HomeAlbums, Members,
    MyStanding, Reply, SelectFlags, Sort, Stage, StageAct, Standing, Successions, Trash, Wording,
    keys_for_browser,
};
use cli::sharing::{Browser, GUESTS_GET, VISITORS_GET};

/// Number of images in an answer if the request does not say how many.
const PAGE_IMAGES_DEFAULT: usize = 60;

/// The query of `api/images`. Its words mean the same as the flags of `get-images`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImagesQuery {
    sort: Option<Sort>,
    #[serde(default)]
    reverse: bool,
    name: Option<String>,
    limit: Option<usize>,
    #[serde(default)]
    offset: usize,
    #[serde(default)]
    stacks: bool,
    /// Only versions, as with `--filter any`.
    #[serde(default)]
    versions: bool,
}

pub(crate) async fn list_images(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    query: Result<Query<ImagesQuery>, QueryRejection>,
) -> Answer {
    let query = match query {
        Ok(Query(query)) => query,
        Err(rejection) => return refuse_query(&rejection.body_text()),
    };
    let limit = query.limit.unwrap_or(PAGE_IMAGES_DEFAULT);
    if limit > PAGE_IMAGES_MAX {
        return refuse_query(&format!("{limit} files at once; the most is {PAGE_IMAGES_MAX}"));
    }
    let select = SelectFlags {
        sort: query.sort,
        reverse: query.reverse,
        name: query.name.filter(|name| !name.is_empty()),
        limit: Some(limit),
        offset: query.offset,
        stacks: query.stacks,
        twins: query.stacks,
        filter: query.versions.then_some(FilterChoice::Any),
        ..SelectFlags::default()
    };
    let album = Some(album);
    json_response(gallery.node.ask(GetImages { select, ..GetImages::default() }.in_album(album)).await)
}

pub(crate) async fn show_image(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
) -> Answer {
    let album = Some(album);
    json_response(gallery.node.ask(Details { hash, guest: None }.in_album(album)).await)
}

pub(crate) async fn list_members(State(gallery): GalleryState, PageAlbum(album): PageAlbum) -> Answer {
    let album = Some(album);
    json_response(gallery.node.ask(Members {}.in_album(album)).await)
}

pub(crate) async fn list_successions(State(gallery): GalleryState) -> Answer {
    json_response(gallery.node.ask(Successions {}).await)
}

/// Who is logged in, their albums, and what the page needs before it has opened one.
pub(crate) async fn show_home(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    start_album: Result<PageAlbum, Answer>,
) -> Outcome {
    #[derive(Serialize)]
    struct HomeAnswer<'a> {
        #[serde(flatten)]
        cards: AlbumCards,
        start_album: Option<AlbumLabel>,
        start_is_named: bool,
        /// Whether the browser is on this machine.
        local: bool,
        asks_for_words: bool,
        /// `None` unless this is the home of a person in a household.
        person: Option<PersonAtHome>,
        /// As in `api/me`.
        word: &'a str,
    }
    let cards = gallery.node.ask(HomeAlbums {}).await?;
    // The user may have quit it since.
    let start_album = start_album.ok().map(|PageAlbum(id)| id);
    let start_album =
        start_album.filter(|id| cards.albums.iter().any(|album| AlbumLabel::from(album.id) == *id));
    let word = &gallery.guard.word;
    let local = browser.access() >= Access::Local;
    let person = PersonAtHome::of(gallery.node.settings(), &browser);
    let asks_for_words =
        local && person.is_none() && cards.user.is_some() && !gallery.guard.records.folder.are_words_kept();
    let answer = HomeAnswer {
        cards,
        start_album,
        start_is_named: browser.is_album_named,
        local,
        asks_for_words,
        person,
        word,
    };
    Ok(object_response(&answer))
}

/// What the user may do in the album (their standing), and what else the page needs to make changes.
pub(crate) async fn show_standing(State(gallery): GalleryState, PageAlbum(album): PageAlbum) -> Outcome {
    #[derive(Serialize)]
    struct StandingAnswer<'a> {
        #[serde(flatten)]
        standing: MyStanding,
        /// A secret that the page must send with every change, to prove that no other website sent it.
        word: &'a str,
        /// The id of the album that this home uses instead. The page goes on there.
        #[serde(skip_serializing_if = "Option::is_none")]
        followed: Option<String>,
        /// What a new link would tell of each photo.
        guests_get: Vec<&'a str>,
        visitors_get: Vec<&'a str>,
    }

    let successions = gallery.node.ask(Successions {}).await;
    let followed = successions.ok().and_then(|mut known| known.followed.remove(&*album));

    let standing = gallery.node.ask(Standing {}.in_album(Some(album))).await?;
    let word = &gallery.guard.word;
    let (guests_get, visitors_get) = (GUESTS_GET.to_vec(), VISITORS_GET.to_vec());
    let answer = StandingAnswer { standing, word, followed, guests_get, visitors_get };
    Ok(object_response(&answer))
}

/// The state of the album's stage, where members vote on filters for a picture, and this machine's time. The deadlines of votes
/// are in this machine's time, which may differ from a phone's clock.
pub(crate) async fn show_stage(State(gallery): GalleryState, PageAlbum(album): PageAlbum) -> Outcome {
    let look = Stage { act: StageAct::Look, wording: Wording::Typed }.in_album(Some(album));
    let stage = gallery.node.ask(look).await?;
    let mut keys = keys_for_browser(&Reply::new(stage), Detail::Full)?;

    let now = humantime::format_rfc3339_millis(platform::surroundings::now()).to_string();
    keys.insert("now".to_owned(), now.into());
    Ok(object_response(&keys))
}

/// The query of `api/trash`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TrashQuery {
    #[serde(default)]
    offset: usize,
}

pub(crate) async fn list_trash(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    query: Result<Query<TrashQuery>, QueryRejection>,
) -> Answer {
    let Ok(Query(TrashQuery { offset })) = query else {
        return refuse_query("offset is a number");
    };
    let trash = Trash { limit: Some(PAGE_IMAGES_DEFAULT), offset, lists_photos: false }.in_album(Some(album));
    detailed_response(gallery.node.ask(trash).await, Detail::Full)
}

pub(crate) async fn list_filters() -> Answer {
    object_response(&FilterList::all())
}
