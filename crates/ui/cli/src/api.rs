//! All that passes between a door (prompt, shell, script) and the node, which keeps the albums: requests, replies, failures,
//! notices. It crosses the node's control socket as JSON Lines, and the replies are what `--json` prints. The types are
//! defined elsewhere; this module gathers them, so that the doors import them from one place.

// `Failure` and `Code`, `Notice` and `News`, `Progress`, and what carries a request and its reply: `RequestLine` and `Answer`.
pub use messages::*;
pub use node::ids::{AlbumLabel, Hex};

// Parts of replies that the node fills in.
pub use album_import::FailedFile;
pub use node::images::view::{CommentEntry, ImageEntry, Rating};

// The requests and replies of all commands that doors name, and the parts
// that several of them share.
pub use crate::registry::types::*;
pub use albums_commands::albums::entering::EnteredAlbum;
pub use albums_commands::notes::writing::NotedImages;
pub use commands_core::changes::notes::{NamedNote, Notes};
pub use commands_core::command::{
    Access, Agreed, Asking, Call, Command, Consent, InAlbum, OfAlbum, OfHome, Otherwise, PartlyDone,
    Question, Reply, ReplyType, Request, Result, SentRequest, Show, WatchedFolder, unanswered,
};
pub use commands_core::printing::done::DoneMessage;
pub use commands_core::printing::json_line::SCHEMA;
pub use commands_core::selection::all_albums::ALL_ALBUMS;
pub use commands_core::selection::image_choice::ImageChoice;
pub use commands_core::selection::page_image::PageImage;
pub use commands_core::selection::select::{FilterChoice, SelectFlags, Sort, is_selecting_flag};
pub use editing_commands::editing::versions::upright::Wording;
pub use members_commands::account::Session;
