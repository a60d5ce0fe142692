//! A line in the table of commands. Each crate of commands has such a table, and the crate `cli` joins them.
//!
//! An [`Entry`] has plain functions in place of a type, so that one list can hold all commands.

use std::fmt::Debug;

use super::{Access, Command, DoorTask, Form, ReplyType, Request, Result};
use crate::arguments::context::Context;
use crate::arguments::slots::Signature;
use crate::page::PageRule;
use node::ids::AlbumLabel;

/// A command that people type. clap fills the struct, whose doc comments are the command's help.
pub trait Typed: clap::Args + Debug + Send + 'static {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Flag;

    /// Whether the command may ask for a password. A script then never sends the next line as chat, even if the command is mistyped.
    const MAY_ASK_FOR_PASSWORD: bool = false;

    /// What the arguments are; `arguments_are!` writes this. By default a refused line is left alone. That is right for free text,
    /// and for secrets such as a password that was typed in the wrong place.
    const ARGUMENTS: Option<Signature> = None;

    /// What the door has to do. Paths are made absolute here. `asks_as_typed!` writes this method for a struct that is its own
    /// request.
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask>;
}

/// Says in an `impl Typed` that the struct is the request, and is sent as it is. A command of an album gets that of `--album`.
#[macro_export]
macro_rules! asks_as_typed {
    () => {
        fn into_task(
            self,
            context: &$crate::arguments::context::Context<'_>,
        ) -> $crate::command::Result<$crate::command::DoorTask> {
            Ok($crate::command::DoorTask::Ask($crate::command::Request::new(self, context.album())))
        }
    };
}
pub use asks_as_typed;

/// Whether a hint that offers a command adds `--album` to it, when the hint is about another album than the current one
/// (`ui/offers.rs`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AlbumInHints {
    /// It adds the flag, which does no harm where it is not needed.
    Flag,
    /// It adds the flag, unless the hint already gives the album as the command's argument.
    FlagOrArgument,
    /// The command is about no album or about all of them, or it always names its album.
    Never,
}

/// The section of the help that lists a command. Manual pages and tab completion follow this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    Account,
    Album,
    Images,
    Details,
    Persons,
    Find,
    History,
    Disk,
    Sharing,
    System,
}

/// The arguments of any typed command, as clap has read them.
pub trait Words: std::any::Any + Debug + Send {
    fn into_task(self: Box<Self>, context: &Context<'_>) -> Result<DoorTask>;
}

impl<T: Typed> Words for T {
    fn into_task(self: Box<Self>, context: &Context<'_>) -> Result<DoorTask> {
        Typed::into_task(*self, context)
    }
}

/// How a command is typed.
#[derive(Clone, Copy)]
pub struct TypedEntry {
    /// In kebab-case, as the shell spells it.
    pub name: &'static str,
    pub album_in_hints: AlbumInHints,
    pub may_ask_for_password: bool,
    pub arguments: Option<Signature>,
    pub group: Group,
    /// Adds the command's help and arguments to an empty parser.
    pub define: fn(clap::Command) -> clap::Command,
    pub parse: fn(&mut clap::ArgMatches) -> Result<Box<dyn Words>, clap::Error>,
}

/// How a request is read from the socket.
#[derive(Clone, Copy)]
pub struct RequestEntry {
    pub name: &'static str,
    /// Reads the request's fields, which are a JSON object, and adds its album.
    pub read: fn(&[u8], Option<AlbumLabel>) -> serde_json::Result<Request>,
    pub reply_forms: fn() -> Vec<Form>,
    pub access: Access,
    pub from_page: &'static [PageRule],
}

/// All that a feature adds to the program. The crate `cli` has the list of these.
pub struct FeatureEntry {
    /// Its parts that run in the node, if it has tasks or state.
    pub in_node: &'static [node::feature::LoadFeature],
    /// Within a group, the help lists them in this order.
    pub commands: &'static [Entry],
}

/// A typed command, a request, or both.
#[derive(Clone, Copy)]
pub struct Entry {
    pub typed: Option<TypedEntry>,
    pub request: Option<RequestEntry>,
}

impl Entry {
    /// The usual command: clap fills the struct, and the struct is the request.
    pub const fn command<C: Command + Typed>(group: Group) -> Self {
        Entry { typed: Self::typed::<C>(C::NAME, group).typed, request: Self::request::<C>().request }
    }

    /// Typed words that lead to other requests, or to none.
    pub const fn typed<T: Typed>(name: &'static str, group: Group) -> Self {
        let typed = TypedEntry {
            name,
            album_in_hints: T::ALBUM_IN_HINTS,
            may_ask_for_password: T::MAY_ASK_FOR_PASSWORD,
            arguments: T::ARGUMENTS,
            group,
            define: T::augment_args,
            parse: parse_words::<T>,
        };

        Entry { typed: Some(typed), request: None }
    }

    /// A request that clap does not fill: a typed command leads to it, or a program sends it by itself.
    pub const fn request<C: Command>() -> Self {
        let request = RequestEntry {
            name: C::NAME,
            read: read_request::<C>,
            reply_forms: C::Reply::forms,
            access: C::ACCESS,
            from_page: C::FROM_PAGE,
        };

        Entry { typed: None, request: Some(request) }
    }
}

fn parse_words<T: Typed>(matches: &mut clap::ArgMatches) -> Result<Box<dyn Words>, clap::Error> {
    Ok(Box::new(T::from_arg_matches_mut(matches)?))
}

fn read_request<C: Command>(fields: &[u8], album: Option<AlbumLabel>) -> serde_json::Result<Request> {
    let command: C = serde_json::from_slice(fields)?;
    Ok(Request::new(command, album))
}
