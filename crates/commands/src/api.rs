//! All that passes between a door (prompt, shell, script) and the node, which keeps the albums: requests, replies, failures,
//! notices. It crosses the node's control socket as JSON Lines, and the replies are what `--json` prints. The types are
//! defined elsewhere; this module gathers them, so that the doors import them from one place.

// `Failure` and `Code`, `Notice` and `News`, `Progress`, and what carries a request and its reply: `RequestLine` and `Answer`.
pub use messages::*;

// Parts of replies that the node fills in.
pub use node::diagnose::{Diagnosis, Finding, PassedCheck};
pub use node::find::faces::{FaceConsent, FaceCounts};
pub use node::fsck::{HomeReport, UnreadableFile};
pub use node::import::FailedFile;
pub use node::reach::Network;
pub use node::refused::RefusedFrom;
pub use node::traffic_counters::Published;
pub use node::vaults::{VaultReader, VaultState, VaultStatus};
pub use node::version_audit::VersionCounts;
pub use node::view::{CommentEntry, ImageEntry, Rating};

// The requests and replies of all commands (those of a new command too, once `registry/mod.rs` lists it), and the parts
// that several of them share.
pub use crate::account::Session;
pub use crate::account::new_device::RecoveredAccount;
pub use crate::account::recovering::{MissingPhotos, VaultRecovery};
pub use crate::account::returning::AlbumSearch;
pub use crate::albums::about::{AboutAlbum, AlbumPart, ChangedAlbum};
pub use crate::albums::entering::EnteredAlbum;
pub use crate::albums::succession_texts::{FollowedAlbum, SuccessionKind, SuccessionNote};
pub use crate::changes::effects::{Effect, ImageNames, LogEntry, NamedImage, PurgedNames, RemovedEntry};
pub use crate::changes::notes::{NamedNote, Notes};
pub use crate::command::{
    Access, AskBefore, Command, Otherwise, PartlyDone, Question, Reply, ReplyType, Request, Result,
    SentRequest, Show, WatchedFolder,
};
pub use crate::common::holders::Holder;
pub use crate::copying::CopiedImages;
pub use crate::editing::versions::upright::Wording;
pub use crate::entrances::announcements::Publication;
pub use crate::find::found::{FoundImage, FoundImages};
pub use crate::find::ranking::Indexed;
pub use crate::images::turning::turned;
pub use crate::notes::source::CameFrom;
pub use crate::notes::writing::NotedImages;
pub use crate::outsiders::Withheld;
pub use crate::outsiders::left_out::LeftOut;
pub use crate::people::membership::{GivenRole, Membership};
pub use crate::printing::done::DoneMessage;
pub use crate::printing::json_line::SCHEMA;
pub use crate::registry::types::*;
pub use crate::selection::all_albums::ALL_ALBUMS;
pub use crate::selection::camera_facts::{Place, PlaceAndCamera};
pub use crate::selection::image_choice::ImageChoice;
pub use crate::selection::page_image::PageImage;
pub use crate::selection::select::{FilterChoice, PlaceChoice, SelectFlags, Sort};
pub use crate::selection::typed_dates::TakenChoice;
