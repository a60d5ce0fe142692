//! The gallery's part of a household (the crate `household`): the code that pairs a person's phone, and these routes.
//!
//! | address | who may ask | what it does |
//! |---|---|---|
//! | `GET api/household` | a browser on this computer, in the first home | as `household list` |
//! | `POST api/household/add`, `…/code`, `…/remove` | the same | as `household add`, `code` and `remove` |
//! | `POST api/person/words` | a paired phone, in a person's home | shows the recovery words, until they are kept |
//! | `POST api/person/words-kept` | the same | ends that for good |

use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::State;
use axum::middleware::from_fn;
use axum::routing::{get, post};
use axum::{Extension, Router};
use household::{AddedPerson, FirstPassword, Removal};
use node::household::{Household, PersonsHome};
use serde::{Deserialize, Serialize};

use crate::computer::{Chosen, only_on_this_computer};
use crate::json_body::read_json;
use crate::pairing::make_link;
use crate::progress::{Reporter, answer_with_progress};
use crate::responses::{Answer, Outcome, json_response, response};
use crate::{Gallery, GalleryState};
use cli::api::{Access, Code, Failure, PersonsCode, RecoveryWords, Result};
use cli::host::run_blocking;
use cli::settings::Settings;
use cli::sharing::{Browser, GalleryFolder, Holder, lan_address};

pub(crate) fn routes() -> Router<Arc<Gallery>> {
    Router::new()
        .route("/api/household", get(list_people))
        .route("/api/household/add", post(add_person))
        .route("/api/household/code", post(make_code))
        .route("/api/household/remove", post(remove_person))
        .route_layer(from_fn(only_on_this_computer))
        .route("/api/person/words", post(show_words))
        .route("/api/person/words-kept", post(note_words_kept))
}

/// What `api/home` tells the page in a person's home.
#[derive(Serialize)]
pub(crate) struct PersonAtHome {
    /// Whether this browser may set a phone up.
    may_set_up: bool,
    /// Whether the person has yet to keep their recovery words.
    offers_words: bool,
}

impl PersonAtHome {
    pub(crate) fn of(settings: &Settings, browser: &Browser) -> Option<Self> {
        let home = &settings.home.value;
        Household::person_of(home)?;

        let may_set_up = browser.access() >= Access::Paired;
        Some(PersonAtHome {
            may_set_up,
            offers_words: may_set_up && FirstPassword::of(home).read().is_some(),
        })
    }
}

/// Makes the code that pairs a person's phone. Their earlier codes end, unless they were used.
pub async fn persons_code(settings: &Settings, person: PersonsHome) -> Result<PersonsCode> {
    let first_home = settings.home.value.clone();
    let mut wish = cli::gallery::Gallery::wish_for_phone(settings);
    wish.home.clone_from(&person.path);
    wish.phone = lan_address(wish.lan).is_ok();

    let make = move || {
        let link = make_link(&wish, None, Holder::Other)?;
        let address = link.port.entrance.address;
        let folder = GalleryFolder::of_home(&person.path);
        folder.change(|record| {
            record.links.retain(|other| other.is_used || other.id == link.id);
            record.last_code_address = Some(address);
            Ok(())
        })?;

        // The home may have been put there by hand.
        household::announce_change(&first_home)?;
        let served = wait_until_served(&first_home, &folder, address);
        let home_fails = !served && GalleryFolder::of_home(&first_home).has_server();

        let home = person.path.display().to_string();
        let (url, phone) = (link.url, link.phone);
        Ok(PersonsCode {
            name: person.name,
            home,
            added: false,
            albums: Vec::new(),
            url,
            phone,
            served,
            home_fails,
            vault_error: None,
        })
    };
    run_blocking(make).await?
}

/// As [`persons_code`], for somebody who was just added.
pub async fn first_code(settings: &Settings, added: AddedPerson) -> Result<PersonsCode> {
    let name = added.person.name.clone();
    let code = persons_code(settings, added.person).await.map_err(|failure| {
        let message = format!("{name} was added, but there is no code yet: {}", failure.message);
        Failure::new(failure.code, message, format!("{}; then: calotype household code {name}", failure.hint))
    })?;
    Ok(PersonsCode { added: true, albums: added.albums, vault_error: added.vault_error, ..code })
}

/// The person's own server may not have started yet. It will if the first home has one. Blocks.
fn wait_until_served(first_home: &Path, folder: &GalleryFolder, address: std::net::SocketAddr) -> bool {
    const WAIT_MAX: std::time::Duration = std::time::Duration::from_secs(30);
    const RETRY: std::time::Duration = std::time::Duration::from_millis(25);

    let first = GalleryFolder::of_home(first_home);
    let deadline = std::time::Instant::now() + WAIT_MAX;
    while !folder.is_served(address) {
        if !first.has_server() || std::time::Instant::now() > deadline {
            return false;
        }
        std::thread::sleep(RETRY);
    }
    true
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedPerson {
    name: String,
    #[serde(default)]
    albums: Vec<String>,
}

async fn list_people(State(gallery): GalleryState) -> Answer {
    let is_running = true;
    json_response(
        Box::pin(household::list(gallery.node.settings(), &gallery.node.control(), is_running)).await,
    )
}

async fn add_person(State(gallery): GalleryState, body: Body) -> Outcome {
    let NamedPerson { name, albums } = read_json(body).await?;

    let settings = gallery.node.settings();
    let added = Box::pin(household::add(settings, &gallery.node.control(), &name, &albums)).await?;
    Ok(json_response(first_code(settings, added).await))
}

async fn make_code(State(gallery): GalleryState, body: Body) -> Outcome {
    let NamedPerson { name, .. } = read_json(body).await?;

    let settings = gallery.node.settings();
    Ok(json_response(persons_code(settings, household::find(settings, &name)?).await))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LeavingPerson {
    name: String,
    /// Where their account and their photos are put first.
    to: Option<Chosen>,
}

/// Goes on to the end if the browser leaves.
async fn remove_person(State(gallery): GalleryState, body: Body) -> Answer {
    let work = |reporter: Reporter| async move {
        let LeavingPerson { name, to } = read_json(body).await?;
        let backup = to.map(|chosen| chosen.path()).transpose()?;

        let removal = Removal::begin(gallery.node.settings(), &name).await?;
        removal.finish(backup, |progress| reporter.report(progress)).await
    };
    answer_with_progress(work).await
}

/// The first password of this home, for a browser that may use it.
fn first_password(gallery: &Gallery, browser: &Browser) -> Result<cli::api::Secret> {
    browser.access().require(Access::Paired)?;

    // A home that a script has registered keeps its password in the same file, but its phones have no right to the words.
    let home = &gallery.node.settings().home.value;
    let password = Household::person_of(home).and_then(|_| FirstPassword::of(home).read());

    password.ok_or_else(|| {
        let message = "the recovery words are not shown here any more";
        Failure::new(Code::Denied, message, "use the copy that you have kept")
    })
}

async fn show_words(State(gallery): GalleryState, Extension(browser): Extension<Browser>) -> Outcome {
    let password = first_password(&gallery, &browser)?;
    Ok(json_response(gallery.node.for_sender(Access::Local).ask(RecoveryWords { password }).await))
}

async fn note_words_kept(State(gallery): GalleryState, Extension(browser): Extension<Browser>) -> Outcome {
    let note = move || {
        first_password(&gallery, &browser)?;
        gallery.guard.records.folder.note_words_kept()?;
        FirstPassword::of(&gallery.node.settings().home.value).forget()
    };
    run_blocking(note).await??;
    Ok(response("application/json", Body::from("{}\n")))
}
