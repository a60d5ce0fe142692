//! The gallery: a small web server that shows the albums as a page in a browser.
//!
//! The prompt, `calotype up` and `calotype gallery` each run a [`Server`], which listens once the user has asked for that
//! (`entrances`). `pairing` lets the user's browsers in, and `routes` says what they can ask for. Whatever the page does becomes a
//! request to the node (the running peer), with the rights of the user who is logged in. `guests` has another gate, and a short
//! list of routes; `connections` has a third, for WebDAV, and `televisions` a fourth.
//! `away` lets paired browsers in through the proxy of guests.
//! `limits` says how much anybody may take. The page's own files are in the crate `page`.

#![cfg_attr(test, allow(clippy::unwrap_used))]

use std::sync::Arc;

use tokio::sync::Semaphore;

use cli::api::Access;
use cli::sharing::{PortKind, Record};
use clips::Clips;
use downloads::Downloads;
use entrances::Records;
use guard::Guard;
use node_connection::NodeConnection;
use pictures::Pictures;
use uploads::Inbox;

pub use entrances::Server;
pub use from_launcher::open_from_launcher;
pub use gallery_command::{Ending, print_link, run_server};
pub use gallery_page::published as published_page;
pub use people_at_home::{first_code, persons_code};

mod away;
mod clips;
mod command;
mod computer;
mod connections;
mod dated_picture;
mod downloads;
mod entrances;
mod films;
mod from_launcher;
mod gallery_command;
mod guard;
mod guests;
mod in_album;
mod json_body;
mod limits;
mod news;
mod node_connection;
mod page_files;
mod pairing;
mod people_at_home;
mod picture_cache;
mod picture_routes;
mod pictures;
mod place_names;
mod progress;
mod queries;
mod ranges;
mod recipe_words;
mod refusal_page;
mod responses;
mod routes;
mod stored_files;
mod televisions;
mod timeline;
mod uploads;
mod wording;

/// What the handlers of all requests share. Guests have one of their own, so that they use up nothing of the user's.
struct Gallery {
    /// Has the access of the least trusted in the audience. A handler that needs more passes its browser's to `for_sender`.
    node: NodeConnection,
    guard: Guard,
    pictures: Pictures,
    clips: Clips,
    film_copies: films::Copies,
    /// One permit for each open stream of news.
    news_permits: Arc<Semaphore>,
    /// One permit for each change that is being made.
    change_permits: Arc<Semaphore>,
    inbox: Inbox,
    downloads: Downloads,
    audience: PortKind,
}

type GalleryState = axum::extract::State<Arc<Gallery>>;

impl Gallery {
    fn new(audience: PortKind, node: &NodeConnection, records: &Arc<Records>, record: &Record) -> Arc<Self> {
        // Unfinished uploads of guests must not push out the user's.
        let uploads_within = match audience {
            PortKind::User => node.settings().home.value.clone(),
            PortKind::Guests | PortKind::Connections | PortKind::Televisions => records.folder.path(""),
        };
        Arc::new(Gallery {
            node: node.for_sender(match audience {
                PortKind::User => Access::PairedTemporarily,
                PortKind::Guests | PortKind::Connections | PortKind::Televisions => Access::Guest,
            }),
            guard: Guard::new(records.clone(), record),
            pictures: Pictures::new(),
            clips: Clips::new(),
            film_copies: films::Copies::default(),
            news_permits: Arc::new(Semaphore::new(limits::NEWS_STREAMS_MAX)),
            change_permits: Arc::new(Semaphore::new(limits::CHANGES_MAX)),
            inbox: Inbox::open(&uploads_within),
            downloads: Downloads::default(),
            audience,
        })
    }
}
