//! All that passes between a door (prompt, shell, script) and the node, which keeps the albums: requests, replies, failures,
//! notices. It crosses the node's control socket as JSON Lines, and the replies are what `--json` prints. The types are
//! defined elsewhere; this module gathers them, so that the doors import them from one place.

// `Failure` and `Code`, `Notice` and `News`, `Progress`, and what carries a request and its reply: `RequestLine` and `Answer`.
pub use messages::*;

// Parts of replies that the node fills in.
pub use node::access::reach::Network;
pub use node::access::refused::RefusedFrom;
pub use node::find::faces::{FaceConsent, FaceCounts};
pub use node::health::diagnose::{Diagnosis, Finding, PassedCheck};
pub use node::health::traffic_counters::Published;
pub use node::images::import::FailedFile;
pub use node::images::view::{CommentEntry, ImageEntry, Rating};
pub use node::integrity::fsck::{HomeReport, UnreadableFile};
pub use node::vaults::{VaultReader, VaultState, VaultStatus};
pub use node::verify::version_audit::VersionCounts;

// The requests and replies of all commands that doors name, and the parts
// that several of them share.
pub use crate::registry::types::*;
pub use commands_albums::albums::about::{AboutAlbum, AlbumPart, ChangedAlbum};
pub use commands_albums::albums::entering::EnteredAlbum;
pub use commands_albums::albums::succession_texts::{FollowedAlbum, SuccessionKind, SuccessionNote};
pub use commands_albums::copying::CopiedImages;
pub use commands_albums::images::turning::turned;
pub use commands_albums::notes::source::CameFrom;
pub use commands_albums::notes::writing::NotedImages;
pub use commands_core::changes::effects::{Effect, ImageNames, LogEntry, NamedImage, RemovedEntry};
pub use commands_core::changes::notes::{NamedNote, Notes};
pub use commands_core::command::{
    Access, Agreed, Command, Consent, Otherwise, PartlyDone, Question, Reply, ReplyType, Request, Result,
    SentRequest, Show, WatchedFolder, unanswered,
};
pub use commands_core::common::holders::Holder;
pub use commands_core::entrances::announcements::Publication;
pub use commands_core::outsiders::Withheld;
pub use commands_core::outsiders::left_out::LeftOut;
pub use commands_core::printing::done::DoneMessage;
pub use commands_core::printing::json_line::SCHEMA;
pub use commands_core::selection::all_albums::ALL_ALBUMS;
pub use commands_core::selection::camera_facts::{Place, PlaceAndCamera};
pub use commands_core::selection::image_choice::ImageChoice;
pub use commands_core::selection::page_image::PageImage;
pub use commands_core::selection::select::{FilterChoice, SelectFlags, Sort, is_selecting_flag};
pub use commands_editing::editing::versions::upright::Wording;
pub use commands_editing::find::found::{FoundImage, FoundImages};
pub use commands_editing::find::ranking::Indexed;
pub use commands_members::account::Session;
pub use commands_members::account::new_device::RecoveredAccount;
pub use commands_members::account::returning::AlbumSearch;
pub use commands_members::people::membership::Membership;
