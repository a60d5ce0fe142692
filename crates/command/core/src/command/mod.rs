//! The shape of a command. The node is the part of calotype that keeps the albums and talks to other members. A door, such as the
//! shell or the prompt, sends it a request over a local socket, and prints the reply.
//!
//! A command's file implements three traits, and its crate's table lists it as an [`Entry`]:
//!
//! | trait | what it says |
//! |---|---|
//! | [`Typed`] | what the typed words lead to, which is usually a request |
//! | [`Command`] | what the node does for the request, and which type of reply it returns |
//! | [`Show`] | how people read the reply |
//!
//! Code that handles every command holds a [`Request`] and a [`Reply`], which hide the types.

mod access;
pub mod asking;
mod call;
mod door_task;
mod question;
mod reply;
mod request;
mod table;
mod warnings;

use std::fmt::Debug;
use std::path::PathBuf;

use crate::page::PageRule;
use messages::{Failure, Secret};
use node::ids::AlbumLabel;
use node::loading::AlbumUse;
use serde::Serialize;
use serde::de::DeserializeOwned;

pub use self::access::Access;
pub use self::call::{Asking, Call, InAlbum, OfAlbum, OfHome, Scope};
pub use self::door_task::*;
pub use self::question::{Consent, Otherwise, Question, unanswered};
pub use self::reply::reply_forms;
pub use self::reply::{Form, PartlyDone, Reply, ReplyType, Show};
pub use self::request::{Agreed, Request, SentRequest};
pub use self::table::asks_as_typed;
pub use self::table::{AlbumInHints, Entry, FeatureEntry, Group, RequestEntry, Typed, TypedEntry, Words};
pub use self::warnings::{AudienceChange, Onlooker, StillShown, Warnings, WrongExtension};
use crate::arguments::context::Layout;
use crate::reveals::{GivenOriginals, Reveals};
use crate::selection::all_albums::ForPhotos;
use crate::selection::select::SelectFlags;
use crate::selection::short_names::TypedNames;

/// A result whose failure says what is wrong, why, and what to do next.
pub type Result<T, E = Failure> = std::result::Result<T, E>;

/// A new entry or file whose name was typed. The reply warns if its file extension is misleading (`registry/typed_extension.rs`).
pub enum TypedFile {
    Entry(String),
    Path(PathBuf),
}

impl TypedFile {
    /// `None` if no name was typed.
    pub fn entry(name: Option<&String>) -> Option<Self> {
        name.cloned().map(TypedFile::Entry)
    }
}

/// A request to the node. The struct travels as a whole over the control socket, and the node calls its method `run`.
pub trait Command: Debug + Clone + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// Its name on the socket, in kebab-case. If clap fills this very struct, it is also the name that people type.
    const NAME: &str;

    /// The least trusted who may send it. It has no default, so that a new command has to choose.
    const ACCESS: Access;

    /// What it can show to people who have not seen that so far. It has no default either.
    const REVEALS: Reveals<Self>;

    /// The ways in which the gallery's page may give it. By default no page can.
    const FROM_PAGE: &[PageRule] = &[];

    /// [`OfAlbum`] if it acts in the album that `--album`, the prompt or the page names, and else [`OfHome`].
    type Scope: Scope;

    /// A struct that implements [`Show`]. A command with several forms of reply gets an enum from `reply_forms!`.
    type Reply: ReplyType;

    /// As `ACCESS`, for commands where that depends on their arguments. `ACCESS` is then the strictest case.
    fn access(&self) -> Access {
        Self::ACCESS
    }

    /// Whether the command creates the home if that is missing, unless it only looks. That is right for commands that bring an
    /// account, or that store a setting before there is one. `missing_home.rs` explains why the others must not.
    const MAY_MAKE_HOME: bool = false;

    /// What the request does with its album, if that album is enough. A node which is started for it then need not load the others
    /// (`node::loading`). By default the whole home is loaded. `needs_one_album!` writes this method.
    ///
    /// One album is enough if the command reads no other album, and nothing of the trash's files, purges or vaults. Such a command
    /// also needs a line in `peer/tests/doors/one_album.rs`, which compares its answers from both kinds of node.
    fn album_use(&self) -> Option<AlbumUse> {
        None
    }

    /// The names of images in this request. `completes_names_in!` writes this method, or `deletes_by_names_in!` for a command that
    /// deletes images or files.
    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        None
    }

    /// The entry or file that the request makes under a name which the user has chosen.
    fn typed_file(&self) -> Option<TypedFile> {
        None
    }

    /// Whether the request's album may have been typed as an argument, as in `/deleteAlbum old`. The commands that the
    /// reply offers then have to name it.
    const TAKES_ALBUM_AS_ARGUMENT: bool = false;

    /// Whether a watched folder or a phone sends it, with no person there. It may then come before the node has heard from any member.
    const IS_UNATTENDED: bool = false;

    /// Whether a node that was started for this request first takes in the members' changes. It does not for a command that stops
    /// the exchange with somebody, or that begins an exchange of its own.
    const NEEDS_FIRST_SYNC: bool = true;

    /// Whether Ctrl-C waits for the reply, which tells what was done by then. Other commands are dropped at once.
    const IS_AWAITED_AFTER_STOP: bool = false;

    /// `false` for requests that the prompt or the gallery sends all the time, as background work would never get its turn.
    const PAUSES_BACKGROUND_WORK: bool = true;

    /// Whether the command never changes anything, so that `watch` may repeat it. Some commands neither only look nor
    /// change an album: `logout`, for example, changes something on this machine.
    const ONLY_LOOKS: bool = false;

    /// Whether it only copies from the home to another place. Like one that only looks, it works if the home's disk is read-only.
    const ONLY_COPIES_OUT: bool = false;

    /// As `ONLY_LOOKS`, for commands where that depends on their arguments.
    fn only_looks(&self) -> bool {
        Self::ONLY_LOOKS
    }

    /// Whether the command changes an album, or enters one. A process that runs a node for this command alone then waits
    /// a moment before it ends the node, so that members who are online and this machine have the same album and images.
    /// `changes_album!` writes this method.
    fn changes(&self) -> bool {
        false
    }

    /// The album that the command changes or enters, if one of its arguments names that.
    fn album_in_arguments(&self) -> Option<&str> {
        None
    }

    /// The flags by which the request selects images. `selects_by!` writes this method.
    fn selection(&mut self) -> Option<&mut SelectFlags> {
        None
    }

    /// What a change means with `--all-albums`. `None` if it needs an album.
    fn for_photos(&self) -> Option<ForPhotos> {
        None
    }

    /// The node asks first if they have places despite `strip_gps`, or parts that another album covers.
    fn given_originals(&self, _album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        None
    }

    /// Whether no harm is done if `--match` selects more than was meant, because the command neither shares nor deletes anything.
    /// Otherwise it asks first where the search is in doubt. `selects_by!(…, harmless)` writes this method.
    fn bears_mistyped_selection(&self) -> bool {
        self.only_looks()
    }

    /// The request for the next part of a list, if the reply has only a part of it.
    fn next_page(&self, _reply: &Self::Reply) -> Option<Self> {
        None
    }

    /// Takes the password that the door has read, if the typed command has asked for one with a [`PasswordCommand`] that holds this
    /// request.
    fn set_password(&mut self, _password: Secret) {}

    /// Takes `--yes` before the request is sent. Most commands do without this, since the door answers their [`Question`]. It is for
    /// those to which a yes means something although they do not ask, and for those whose question takes long to work out.
    fn agree(&mut self) {}

    /// Fits a list to the place where it is shown. This is called only for a request that only looks, so a door has no say in what
    /// a command changes.
    fn lay_out(&mut self, _layout: Layout) {}

    /// Carries the command out. Only the node's loop may touch the node's state. So this method gives it closures, with
    /// `Handle::with`: one for each time that it reads or edits something. Slow work happens between them. Dropping the
    /// future cancels the command before its next closure.
    fn run(self, call: Call<'_>) -> impl Future<Output = Result<Self::Reply>> + Send;

    /// Says in which album the command is to act. `None` is the current one.
    fn in_album(self, album: Option<AlbumLabel>) -> InAlbum<Self> {
        InAlbum { album, command: self }
    }

    fn in_current_album(self) -> InAlbum<Self> {
        self.in_album(None)
    }
}

/// Says in an `impl Command` that the request always changes its album.
#[macro_export]
macro_rules! changes_album {
    () => {
        fn changes(&self) -> bool {
            true
        }
    };
}
pub use changes_album;

/// Says in an `impl Command` that the request's album is enough, and what the command does with it: `ReadsFacts`,
/// `ReadsFiles` or `Edits`.
#[macro_export]
macro_rules! needs_one_album {
    ($usage:ident) => {
        fn album_use(&self) -> Option<::node::loading::AlbumUse> {
            Some(::node::loading::AlbumUse::$usage)
        }
    };
}
pub use needs_one_album;

/// Says in an `impl Command` which field has names of images whose file extension may be left out. The images are looked for in
/// the album, unless a second argument says `Trash` or `AlbumAndTrash`.
#[macro_export]
macro_rules! completes_names_in {
    ($($field:ident).+ $(, $among:ident)?) => {
        fn typed_names(&mut self) -> Option<$crate::selection::short_names::TypedNames<'_>> {
            use $crate::selection::short_names::{NameField, TypedNames};

            let names = NameField::names(&mut self.$($field).+);
            Some(TypedNames::new(names)$(.among($crate::selection::short_names::Among::$among))?)
        }
    };
}
pub use completes_names_in;

/// As `completes_names_in!`, for a command that deletes images or files. It takes only whole names.
#[macro_export]
macro_rules! deletes_by_names_in {
    ($($field:ident).+) => {
        fn typed_names(&mut self) -> Option<$crate::selection::short_names::TypedNames<'_>> {
            use $crate::selection::short_names::{NameField, TypedNames};

            Some(TypedNames::new(NameField::names(&mut self.$($field).+)).for_deletion())
        }
    };
}
pub use deletes_by_names_in;

/// Says in an `impl Command` which field has the flags that select images. `--place` and `--match` are looked up before it runs.
/// A second argument `harmless` says that the command neither shares nor deletes the images.
#[macro_export]
macro_rules! selects_by {
    ($($field:ident).+, harmless) => {
        selects_by!($($field).+);

        fn bears_mistyped_selection(&self) -> bool {
            true
        }
    };
    ($($field:ident).+) => {
        fn selection(&mut self) -> Option<&mut $crate::selection::select::SelectFlags> {
            Some(&mut self.$($field).+)
        }
    };
}
pub use selects_by;
