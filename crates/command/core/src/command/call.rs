//! The album of a request, and what a command gets when it runs.
//!
//! A command's struct has only its own arguments. The album travels beside it, in the [`Request`], and reaches `run` in the [`Call`].
//! A request without an album means the current one, so a forgotten album could send a change to the wrong people. That is why a
//! command of an album becomes a request only through [`Command::in_album`] or [`Command::in_current_album`].

use std::ops::{Deref, DerefMut};

use node::ProgressSender;
use node::ids::AlbumLabel;
use node::run::Handle;

use super::{Command, Request, Result};

/// What a command gets when it runs.
#[derive(Clone)]
pub struct Call<'a> {
    /// `call.node.feature::<T>()` gives the state of a feature.
    pub node: &'a Handle,
    /// The album that `--album`, the prompt or the page has named. `None` is the current one, which the user entered last.
    pub album: Option<AlbumLabel>,
    /// It is closed when the user stops the command (Ctrl-C). Long work looks at that, ends early, and replies with what is done.
    pub progress: &'a ProgressSender,
}

impl<'a> Call<'a> {
    /// For a command that is about no single album.
    pub fn of_home(node: &'a Handle, progress: &'a ProgressSender) -> Self {
        Call { node, album: None, progress }
    }
}

/// What a command is about: [`OfAlbum`] or [`OfHome`].
pub trait Scope {
    const HAS_ALBUM: bool;
}

/// The command acts in the album of its [`Call`].
pub struct OfAlbum;

impl Scope for OfAlbum {
    const HAS_ALBUM: bool = true;
}

/// The command is about no album or about all of them, or it takes an album as an argument of its own.
pub struct OfHome;

impl Scope for OfHome {
    const HAS_ALBUM: bool = false;
}

/// A command with the album in which it is to act.
#[derive(Debug, Clone, PartialEq)]
pub struct InAlbum<C> {
    pub album: Option<AlbumLabel>,
    pub command: C,
}

impl<C: Command> InAlbum<C> {
    /// Runs the command as a part of another one, without the steps that the registry takes before and after a request.
    pub fn run<'a>(
        self,
        node: &'a Handle,
        progress: &'a ProgressSender,
    ) -> impl Future<Output = Result<C::Reply>> {
        self.command.run(Call { node, album: self.album, progress })
    }
}

impl<C> Deref for InAlbum<C> {
    type Target = C;

    fn deref(&self) -> &C {
        &self.command
    }
}

impl<C> DerefMut for InAlbum<C> {
    fn deref_mut(&mut self) -> &mut C {
        &mut self.command
    }
}

/// A request whose type still tells its reply: a command of the home, or a command with its album.
pub trait Asking: Into<Request> + Send {
    type Reply: super::ReplyType;
}

impl<C: Command<Scope = OfHome>> Asking for C {
    type Reply = C::Reply;
}

impl<C: Command<Scope = OfAlbum>> Asking for InAlbum<C> {
    type Reply = C::Reply;
}
