//! The two traits that each command's file implements: [`Command`] is what the node does for the command, and [`Show`] how
//! people read the reply. The node is the part of calotype that keeps the albums and talks to other members. The shell or the
//! prompt sends it the request over a local socket, and prints the reply.

use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;

use messages::{Code, Failure};

use crate::arguments::slots::Signature;
use crate::extension::{AddedKeys, FlagReceiver};
use crate::printing::page::Page;
use crate::registry::{Reply, Request};
use crate::reveals::Reveals;
use crate::selection::select::SelectFlags;
use crate::selection::short_names::TypedNames;
use node::ProgressSender;
use node::loading::OneAlbum;
use node::run::Handle;
use terminal::Paint;

/// A result whose failure says what is wrong, why, and what to do next.
pub type Result<T, E = Failure> = std::result::Result<T, E>;

/// Who sends a request, from the least trusted to the most. Each may do all that those before it may. The user's role in the album
/// is checked besides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// Whoever has a guest link. The link narrows it further.
    Guest,
    /// A phone that was paired for a limited time. It works with photos, but deletes none for good, and changes neither who may
    /// come in nor what this machine keeps.
    Visitor,
    /// A phone of the user's own, or their browser on another machine.
    Paired,
    /// A browser on this machine. It also looks after the account, backups and the service.
    Local,
    /// The shell, the prompt and scripts; no browser.
    Terminal,
}

impl Access {
    /// Errors: `denied` if this sender is trusted less than `needed`.
    pub fn require(self, needed: Access) -> Result<()> {
        let (why, hint) = match self {
            _ if self >= needed => return Ok(()),
            Access::Guest => ("this link does not let you do that", "ask whoever sent it"),
            Access::Visitor => (
                "this phone is paired for a limited time: it cannot delete permanently or manage people and storage, and \
                 cannot start the model",
                "do it on the computer itself",
            ),
            Access::Paired if needed == Access::Local => {
                ("a paired phone cannot do that", "do it on the computer itself")
            }
            Access::Paired | Access::Local | Access::Terminal => {
                ("a browser cannot do that", "do it in a terminal")
            }
        };
        Err(Failure::new(Code::Denied, why, hint))
    }
}

/// Whether a hint that offers a command adds `--album` to it, when the hint is about another album than the current one
/// (`ui/offers.rs`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AlbumInHints {
    /// It adds the flag, which does no harm where it is not needed.
    Flag,
    /// It adds the flag, unless the hint already gives the album as the command's argument.
    FlagOrArgument,
    /// The command is about no album or about all of them, or it always names its album.
    Never,
}

/// The properties of a typed command that are needed when only its name is known, and their defaults.
///
/// They belong to the struct that clap fills, because one typed command may lead to several requests or to none. To differ from a
/// default, declare a constant of the same name in an `impl` of that struct, as `system/config.rs` does. Rust prefers that constant
/// to the trait's, and reports a misspelt one as unused.
pub(crate) trait TypedDefaults {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Flag;

    /// Whether the command may ask for a password. A script then never sends the next line as chat, even if the command is mistyped.
    const MAY_ASK_FOR_PASSWORD: bool = false;

    /// What the arguments are; `arguments_are!` writes this. By default a refused line is left alone. That is right for free text,
    /// and for secrets such as a password that was typed in the wrong place.
    const ARGUMENTS: Option<Signature> = None;
}

impl<T: clap::Args> TypedDefaults for T {}

/// A new entry or file whose name was typed. The reply warns if its file extension is misleading (`registry/typed_extension.rs`).
pub enum TypedFile {
    Entry { album: Option<String>, name: String },
    Path(PathBuf),
}

impl TypedFile {
    /// `None` if no name was typed.
    pub(crate) fn entry(album: &Option<String>, name: Option<&String>) -> Option<Self> {
        Some(TypedFile::Entry { album: album.clone(), name: name?.clone() })
    }
}

/// A request to the node. The struct travels as a whole over the control socket, and the node calls its method `run`.
pub trait Command: Into<Request> + Send + Sized {
    /// The least trusted who may send it. It has no default, so that a new command has to choose.
    const ACCESS: Access;

    /// What it can show to people who have not seen that so far. It has no default either.
    const REVEALS: Reveals<Self>;

    /// As `ACCESS`, for commands where that depends on their arguments. `ACCESS` is then the strictest case.
    fn access(&self) -> Access {
        Self::ACCESS
    }

    /// Whether the gallery's page gets the added keys of the reply. By default it does not, because they may tell more than a
    /// paired phone should know.
    const GIVES_KEYS_TO_GALLERY: bool = false;

    /// Whether the command creates the home if that is missing, unless it only looks. That is right for commands that bring an
    /// account, or that store a setting before there is one. `missing_home.rs` explains why the others must not.
    const MAY_MAKE_HOME: bool = false;

    /// The album that is enough for this request, so that a node which is started for it need not load the others
    /// (`node::loading`). By default the whole home is loaded. `needs_one_album!` writes this method.
    ///
    /// One album is enough if the command reads no other album, and nothing of the trash's files, purges or vaults. Such a command
    /// also needs a line in `peer/tests/doors/one_album.rs`, which compares its answers from both kinds of node.
    fn one_album(&self) -> Option<OneAlbum> {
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

    /// Whether the album that `album` returns may have been typed as an argument, as in `/deleteAlbum old`. The commands that the
    /// reply offers then have to name it.
    const TAKES_ALBUM_AS_ARGUMENT: bool = false;

    /// Whether a watched folder or a phone sends it, with no person there. It may then come before the node has heard from any member.
    const IS_UNATTENDED: bool = false;

    /// Whether Ctrl-C waits for the reply, which tells what was done by then. Other commands are dropped at once.
    const IS_AWAITED_AFTER_STOP: bool = false;

    /// `false` for requests that the prompt or the gallery sends all the time, as background work would never get its turn.
    const PAUSES_BACKGROUND_WORK: bool = true;

    /// Whether the command never changes anything, so that `watch` may repeat it. Some commands neither only look nor
    /// change an album: `logout`, for example, changes something on this machine.
    const ONLY_LOOKS: bool = false;

    /// As `ONLY_LOOKS`, for commands where that depends on their arguments.
    fn only_looks(&self) -> bool {
        Self::ONLY_LOOKS
    }

    /// Whether the command changes an album, or enters one. A process that runs a node for this command alone then waits
    /// a moment before it ends the node, so that members who are online and this machine have the same album and images. A
    /// command that the list in `registry/mod.rs` marks with `changes` does not write this method.
    fn changes(&self) -> bool {
        false
    }

    /// The album that a changing command names; `None`: the current one.
    fn album(&self) -> Option<&str> {
        None
    }

    /// The album in which the request selects images, and the flags by which it does. `selects_by!` writes this method.
    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        None
    }

    /// The request itself, if it has added flags (`extension/flags.rs`). `takes_flags!` writes this method.
    fn flag_receiver(&mut self) -> Option<&mut dyn FlagReceiver> {
        None
    }

    /// The request for the next part of a list, if the reply has only a part of it.
    fn next_page(&self, _reply: &Reply) -> Option<Self> {
        None
    }

    /// Carries the command out. Only the node's loop may touch the node's state. So this method gives it closures, with
    /// `Handle::with`: one for each time that it reads or edits something. Slow work happens between them. Dropping the
    /// future cancels the command before its next closure.
    ///
    /// `progress_sender` is closed when the user stops the command (Ctrl-C). Long work looks at that, ends early, and
    /// replies with what is done by then.
    fn run(
        self,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> impl Future<Output = Result<Reply>> + Send;
}

/// Says in an `impl Command` that the album in the field `album` is enough, and what the command does with it: `ReadsFacts`,
/// `ReadsFiles` or `Edits`.
macro_rules! needs_one_album {
    ($usage:ident) => {
        fn one_album(&self) -> Option<::node::loading::OneAlbum> {
            let usage = ::node::loading::AlbumUse::$usage;
            Some(::node::loading::OneAlbum { label: self.album.clone(), usage })
        }
    };
}
pub(crate) use needs_one_album;

/// Says in an `impl Command` which field has names of images whose file extension may be left out. The images are looked for in
/// the album, unless a second argument says `Trash` or `AlbumAndTrash`.
macro_rules! completes_names_in {
    ($($field:ident).+ $(, $among:ident)?) => {
        fn typed_names(&mut self) -> Option<$crate::selection::short_names::TypedNames<'_>> {
            use $crate::selection::short_names::{NameField, TypedNames};

            let names = NameField::names(&mut self.$($field).+);
            Some(TypedNames::new(&self.album, names)$(.among($crate::selection::short_names::Among::$among))?)
        }
    };
}
pub(crate) use completes_names_in;

/// As `completes_names_in!`, for a command that deletes images or files. It takes only whole names.
macro_rules! deletes_by_names_in {
    ($($field:ident).+) => {
        fn typed_names(&mut self) -> Option<$crate::selection::short_names::TypedNames<'_>> {
            use $crate::selection::short_names::{NameField, TypedNames};

            Some(TypedNames::new(&self.album, NameField::names(&mut self.$($field).+)).for_deletion())
        }
    };
}
pub(crate) use deletes_by_names_in;

/// Says in an `impl Command` which field has the flags that select images. `--place` needs to know.
macro_rules! selects_by {
    ($($field:ident).+) => {
        fn selection(&mut self) -> Option<(Option<&str>, &mut $crate::selection::select::SelectFlags)> {
            Some((self.album.as_deref(), &mut self.$($field).+))
        }
    };
}
pub(crate) use selects_by;

/// A command that runs, with its state on the heap.
pub(crate) type RunningCommand<'a> = Pin<Box<dyn Future<Output = Result<Reply>> + Send + 'a>>;

/// Runs a command with its state on the heap. Without optimisation, each arm of a `match` takes room of its own on the stack, and
/// the states of all commands together fill half of a thread's. The box also gives all commands one type, so `Request::run` needs
/// no `await` in each arm, which would be slow to compile.
pub(crate) fn run_boxed<'a>(
    command: impl Command + 'a,
    node: &'a Handle,
    progress_sender: &'a ProgressSender,
) -> RunningCommand<'a> {
    Box::pin(command.run(node, progress_sender))
}

/// How a reply is shown to people. As JSON it is what serde makes of it, and there all replies use the same forms: ids,
/// keys and hashes (BLAKE3) in hex; sizes in bytes; times as RFC 3339 in UTC, by the clock of whoever did it; roles as
/// `viewer`, `contributor`, `curator`, `owner` or `none`; an element of an album as its dot (actor, seq), which are the
/// device that wrote it and its number there.
pub trait Show {
    /// The reply as text, for a screen with this many columns; `None`: lines may have any width.
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page;

    /// Whole lines that few people need. They follow the page if `-v` is given.
    fn details(&self) -> Option<String> {
        None
    }

    /// As `page`, for a reply that came with added keys (`extension/mod.rs`). It reads those that it knows.
    fn page_with_keys(&self, _keys: &AddedKeys, paint: Paint, columns: Option<usize>) -> Result<Page> {
        Ok(self.page(paint, columns))
    }

    /// A shorter page, which is printed instead on a terminal unless `-v` is given.
    fn brief_page(&self, _keys: &AddedKeys, _paint: Paint) -> Option<Page> {
        None
    }

    /// The failure to report to a script if the reply is incomplete or not as it should be.
    fn shortfall(&self) -> Option<Failure> {
        None
    }

    /// The lines of the page's notes that go to stderr even with `--json`.
    fn warning(&self) -> Option<String> {
        None
    }

    /// Whether the page's main text names commands to type, which are then spelled for the shell or the prompt as its notes are.
    fn names_commands(&self) -> bool {
        false
    }

    /// The album's name, if the command has changed it. The commands that the page offers have to use that.
    fn new_album_name(&self) -> Option<&str> {
        None
    }

    /// The id of the command that was written, for the gallery's Undo.
    fn undo_id(&self) -> Option<&str> {
        None
    }
}

impl<T: Show> Show for Box<T> {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        (**self).page(paint, columns)
    }

    fn page_with_keys(&self, keys: &AddedKeys, paint: Paint, columns: Option<usize>) -> Result<Page> {
        (**self).page_with_keys(keys, paint, columns)
    }

    fn details(&self) -> Option<String> {
        (**self).details()
    }

    fn shortfall(&self) -> Option<Failure> {
        (**self).shortfall()
    }

    fn warning(&self) -> Option<String> {
        (**self).warning()
    }

    fn names_commands(&self) -> bool {
        (**self).names_commands()
    }

    fn new_album_name(&self) -> Option<&str> {
        (**self).new_album_name()
    }

    fn undo_id(&self) -> Option<&str> {
        (**self).undo_id()
    }
}
