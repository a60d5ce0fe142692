//! The macro `commands!`. `registry/mod.rs` calls it once, with the list of all commands, and explains the words of that list.
//!
//! The macro writes three enums: `CommonCommand` (what people type), `Request` (what the node is asked) and `Reply` (what it
//! answers). It also writes their methods, each a `match` with one arm for every variant. For example, the line
//!
//! ```text
//! why: in_album Why asks Why answers Why(Story);
//! ```
//!
//! binds `$file` to `why`, `$Type` to `Story`, and `$InAlbum`, `$Ask` and `$Reply` to `Why`. From that the macro writes:
//!
//! ```text
//! enum CommonCommand { …, Why(why::Why), … }
//! enum Request       { …, Why(why::Why), … }
//! enum Reply         { …, Why(Story), … }
//! match self         { …, Self::Why(request) => run_boxed(request, node, progress_sender), … }    in Request::run
//! ```
//!
//! Where repetitions are nested, the outer `$( … )*` goes over the lines of the list, and the inner ones over the words of
//! one line. A door is a way in which commands reach the program: the shell, the prompt, a script. A `DoorTask` is what it
//! does for a command.

macro_rules! commands {
    (several answer $($Shared:ident($SharedType:ident))*;
    $($file:ident:
        $(typed $Typed:ident($Arguments:ident))?
        $(plain $Plain:ident)?
        $(in_album $InAlbum:ident)?
        $(form $Form:ident)?
        $(asks $Ask:ident)*
        $(changes $Change:ident)*
        $(says $Say:ident)*
        $(answers $Reply:ident($Type:ty))*;
    )*) => {
        /// The public items of all files in the list. `api.rs` exports them.
        #[allow(ambiguous_glob_reexports, reason = "only this list asks for the `Arguments` of a command")]
        pub mod types {
            $(pub use super::$file::*;)*
        }

        // 1. What people type.

        /// The commands that can be typed at every door.
        #[derive(Debug, Subcommand)]
        pub enum CommonCommand {
            $(
                $($Typed($file::$Arguments),)?
                $($Plain($file::$Plain),)?
                $($InAlbum($file::$InAlbum),)?
                $(#[command(skip)] $Form($file::$Form),)?
            )*
        }

        impl CommonCommand {
            /// The command that a line means, if that is typed as a form of another one.
            pub(crate) fn from_form(line: &ParsedLine) -> Result<Option<Self>, clap::Error> {
                $($(if let Some(request) = $file::$Form::from_line(line)? {
                    return Ok(Some(Self::$Form(request)));
                })?)*
                Ok(None)
            }

            /// What the typed command leads to. Paths are made absolute, and everything is checked that can be checked
            /// without the node.
            pub fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
                let task = match self {$(
                    $(Self::$Typed(arguments) => arguments.into_task(context),)?
                    $(Self::$Form(request) => request.into_task(context),)?
                    $(Self::$Plain(request) => Ok(DoorTask::Ask(request.into())),)?
                    $(Self::$InAlbum(mut request) => {
                        request.album = context.album();
                        Ok(DoorTask::Ask(request.into()))
                    })?
                )*};
                task.map(|task| task.with_twins_for(context))
            }
        }

        /// What the file of each typed command declares about it.
        pub(crate) const TYPED_COMMANDS: &[crate::cli::properties::TypedProperties] = &[$(
            $(properties_of!($Typed, $file::$Arguments),)?
            $(properties_of!($Plain, $file::$Plain),)?
            $(properties_of!($InAlbum, $file::$InAlbum),)?
        )*];

        // 2. What the node is asked.

        /// One request to the node. Paths are absolute; `album: None` means the current album, which the user entered last.
        #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Request {$(
            $($Ask($file::$Ask),)*
            $($Change($file::$Change),)*
            $($Say,)*
        )*}

        // `.into()` wraps the struct of a request in its variant.
        $(
            $(impl From<$file::$Ask> for Request {
                fn from(request: $file::$Ask) -> Self {
                    Self::$Ask(request)
                }
            })*
            $(impl From<$file::$Change> for Request {
                fn from(request: $file::$Change) -> Self {
                    Self::$Change(request)
                }
            })*
            $(impl From<$file::$Say> for Request {
                fn from(_: $file::$Say) -> Self {
                    Self::$Say
                }
            })*
        )*

        // Each method calls its namesake in the trait `Command`, unless the word `changes` or `says` in the list settles the
        // answer.
        impl Request {
            fn run<'a>(self, node: &'a Handle, progress_sender: &'a ProgressSender) -> crate::command::RunningCommand<'a> {
                use crate::command::run_boxed;
                match self {$(
                    $(Self::$Ask(request) => run_boxed(request, node, progress_sender),)*
                    $(Self::$Change(request) => run_boxed(request, node, progress_sender),)*
                    $(Self::$Say => run_boxed($file::$Say {}, node, progress_sender),)*
                )*}
            }

            /// The least trusted who may send the request.
            pub fn access(&self) -> Access {
                match self {$(
                    $(Self::$Ask(request) => request.access(),)*
                    $(Self::$Change(request) => request.access(),)*
                    $(Self::$Say => $file::$Say {}.access(),)*
                )*}
            }

            /// Whether the request creates a missing home, unless it only looks.
            pub(crate) fn may_make_home(&self) -> bool {
                match self {$(
                    $(Self::$Ask(_) => $file::$Ask::MAY_MAKE_HOME,)*
                    $(Self::$Change(_) => $file::$Change::MAY_MAKE_HOME,)*
                    $(Self::$Say => $file::$Say::MAY_MAKE_HOME,)*
                )*}
            }

            /// The album that is enough for the command, whatever its flags select. `only_album` also looks at those.
            pub(crate) fn one_album(&self) -> Option<node::loading::OneAlbum> {
                match self {$(
                    $(Self::$Ask(request) => request.one_album(),)*
                    $(Self::$Change(request) => request.one_album(),)*
                    $(Self::$Say => $file::$Say {}.one_album(),)*
                )*}
            }

            pub(crate) fn revealed(&self) -> crate::reveals::Revealed<'_> {
                match self {$(
                    $(Self::$Ask(request) => $file::$Ask::REVEALS.by(request),)*
                    $(Self::$Change(request) => $file::$Change::REVEALS.by(request),)*
                    $(Self::$Say => $file::$Say::REVEALS.by(&$file::$Say {}),)*
                )*}
            }

            fn typed_file(&self) -> Option<crate::command::TypedFile> {
                match self {$(
                    $(Self::$Ask(request) => request.typed_file(),)*
                    $(Self::$Change(request) => request.typed_file(),)*
                    $(Self::$Say => None,)*
                )*}
            }

            pub(crate) fn takes_album_as_argument(&self) -> bool {
                match self {$(
                    $(Self::$Ask(_) => $file::$Ask::TAKES_ALBUM_AS_ARGUMENT,)*
                    $(Self::$Change(_) => $file::$Change::TAKES_ALBUM_AS_ARGUMENT,)*
                    $(Self::$Say => false,)*
                )*}
            }

            pub(crate) fn is_unattended(&self) -> bool {
                match self {$(
                    $(Self::$Ask(_) => $file::$Ask::IS_UNATTENDED,)*
                    $(Self::$Change(_) => $file::$Change::IS_UNATTENDED,)*
                    $(Self::$Say => $file::$Say::IS_UNATTENDED,)*
                )*}
            }

            /// The names of images in the request.
            pub(crate) fn typed_names(&mut self) -> Option<crate::selection::short_names::TypedNames<'_>> {
                match self {$(
                    $(Self::$Ask(request) => request.typed_names(),)*
                    $(Self::$Change(request) => request.typed_names(),)*
                    $(Self::$Say => None,)*
                )*}
            }

            /// Whether Ctrl-C waits for the reply.
            pub fn is_awaited_after_stop(&self) -> bool {
                match self {$(
                    $(Self::$Ask(_) => $file::$Ask::IS_AWAITED_AFTER_STOP,)*
                    $(Self::$Change(_) => $file::$Change::IS_AWAITED_AFTER_STOP,)*
                    $(Self::$Say => $file::$Say::IS_AWAITED_AFTER_STOP,)*
                )*}
            }

            fn pauses_background_work(&self) -> bool {
                match self {$(
                    $(Self::$Ask(_) => $file::$Ask::PAUSES_BACKGROUND_WORK,)*
                    $(Self::$Change(_) => $file::$Change::PAUSES_BACKGROUND_WORK,)*
                    $(Self::$Say => $file::$Say::PAUSES_BACKGROUND_WORK,)*
                )*}
            }

            /// Whether the request changes an album. A process that runs a node for this request alone then gives other
            /// members time to receive the change, before it ends the node.
            pub fn changes(&self) -> bool {
                match self {$(
                    $(Self::$Ask(request) => request.changes(),)*
                    $(Self::$Change(_) => true,)*
                    $(Self::$Say => false,)*
                )*}
            }

            /// Whether the request changes nothing anywhere, so that it may be repeated.
            pub fn only_looks(&self) -> bool {
                match self {$(
                    $(Self::$Ask(request) => request.only_looks(),)*
                    $(Self::$Change(_) => false,)*
                    $(Self::$Say => $file::$Say {}.only_looks(),)*
                )*}
            }

            /// The album that a changing request names.
            pub fn album(&self) -> Option<&str> {
                match self {$(
                    $(Self::$Ask(request) => request.album(),)*
                    $(Self::$Change(request) => request.album.as_deref(),)*
                    $(Self::$Say => None,)*
                )*}
            }

            /// The album in which the request selects images, and the flags by which it does.
            pub(crate) fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
                match self {$(
                    $(Self::$Ask(request) => request.selection(),)*
                    $(Self::$Change(request) => request.selection(),)*
                    $(Self::$Say => None,)*
                )*}
            }

            /// The request itself, if it has added flags.
            fn flag_receiver(&mut self) -> Option<&mut dyn FlagReceiver> {
                match self {$(
                    $(Self::$Ask(request) => request.flag_receiver(),)*
                    $(Self::$Change(request) => request.flag_receiver(),)*
                    $(Self::$Say => None,)*
                )*}
            }

            /// The request for the next page, if the reply is one page of a longer list.
            pub fn next_page(&self, reply: &Reply) -> Option<Self> {
                match self {$(
                    $(Self::$Ask(request) => request.next_page(reply).map(Self::from),)*
                    $(Self::$Change(_) => None,)*
                    $(Self::$Say => None,)*
                )*}
            }
        }

        // 3. What the node answers.

        /// The answer to a [`Request`] that worked, completely or in part.
        #[allow(clippy::large_enum_variant, reason = "one at a time, and moved once")]
        #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Reply {
            $($Shared($SharedType),)*
            $($($Reply($Type),)*)*
        }

        // `.try_into()` takes the struct out of a reply, for callers who know which one to expect.
        $($(impl TryFrom<Reply> for $Type {
            type Error = Failure;

            #[allow(unreachable_patterns, reason = "the envelope is itself one of the replies")]
            fn try_from(reply: Reply) -> Result<Self> {
                match reply {
                    Reply::$Reply(reply) => Ok(reply),
                    other @ Reply::Extended(_) => other.without_keys().try_into(),
                    _ => Err(crate::control::unexpected_reply()),
                }
            }
        })*)*

        impl Reply {
            /// The content of the reply, which knows how it reads as text.
            pub fn as_show(&self) -> &dyn Show {
                match self {
                    $(Self::$Shared(reply) => reply,)*
                    $($(Self::$Reply(reply) => reply,)*)*
                }
            }

            /// The reply as one line of JSON.
            pub fn json(&self) -> String {
                if let Self::Extended(extended) = self {
                    return extended.keys.add_to_json(extended.reply.json());
                }

                match self {
                    $(Self::$Shared(reply) => json::to_line(reply),)*
                    $($(Self::$Reply(reply) => json::to_line(reply),)*)*
                }
            }

            /// The reply of a command of which only a part worked, as one line of JSON with the failure.
            pub fn json_with_failure(&self, failure: &Failure, spelling: Spelling) -> String {
                if let Self::Extended(extended) = self {
                    return extended.keys.add_to_json(extended.reply.json_with_failure(failure, spelling));
                }

                match self {
                    $(Self::$Shared(reply) => json::to_line_with_failure(reply, failure, spelling),)*
                    $($(Self::$Reply(reply) => json::to_line_with_failure(reply, failure, spelling),)*)*
                }
            }
        }
    };
}
