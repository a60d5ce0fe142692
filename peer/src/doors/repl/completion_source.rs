//! Asks the node (the running peer) for the names of images, albums and members that Tab can complete at the prompt.

use std::path::{Path, PathBuf};
use std::time::Duration;

use cli::api::Command as _;
use node::ids::AlbumLabel;
use parking_lot::Mutex;

use super::super::Invocation;
use cli::api::{NameKind, Names};
use cli::control::Control;

/// How long a key press waits for the node's answer.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(300);

/// Asks the node and waits for the answer. Only for the readline thread, as it would block a thread of the runtime.
pub(crate) struct CompletionSource {
    runtime: tokio::runtime::Handle,
    control: Mutex<Control>,
    cwd: PathBuf,
    user_home: Option<PathBuf>,
    /// The album that the prompt is in.
    album: Mutex<Option<AlbumLabel>>,
}

impl CompletionSource {
    pub(crate) fn new(control: Control, invocation: &Invocation) -> Self {
        CompletionSource {
            runtime: tokio::runtime::Handle::current(),
            control: Mutex::new(control),
            cwd: invocation.cwd.clone(),
            user_home: invocation.user_home.clone(),
            album: Mutex::default(),
        }
    }

    /// Asks another node from now on, because the old one has ended.
    pub(crate) fn follow(&self, control: Control) {
        *self.control.lock() = control;
    }

    pub(crate) fn set_album(&self, album: Option<AlbumLabel>) {
        *self.album.lock() = album;
    }

    /// Whether a word is the name of an album, or that of an image with or without its ending.
    pub(crate) fn is_name(&self, word: &str) -> bool {
        let word = word.to_lowercase();
        let is_meant = |name: &String| {
            let name = name.to_lowercase();
            name == word || name.rsplit_once('.').is_some_and(|(stem, _)| stem == word)
        };
        let kinds = [NameKind::Album, NameKind::Image];
        kinds.into_iter().any(|kind| self.names(kind, None, word.clone()).iter().any(is_meant))
    }

    /// The folder where relative paths start, and the one that `~` stands for.
    pub(crate) fn folders(&self) -> (&Path, Option<&Path>) {
        (&self.cwd, self.user_home.as_deref())
    }

    /// The names of this kind that begin with `begin`, in `album` or the prompt's. If the node does not answer soon, the list
    /// is empty.
    pub(crate) fn names(&self, kind: NameKind, album: Option<AlbumLabel>, begin: String) -> Vec<String> {
        let control = self.control.lock().clone();
        let album = album.or_else(|| self.album.lock().clone());
        let request = Names { kind, begin }.in_album(album);
        let answer = async { tokio::time::timeout(ANSWER_TIMEOUT, control.get(request)).await };
        match self.runtime.block_on(answer) {
            Ok(Ok(list)) => list.names,
            _ => Vec::new(),
        }
    }
}
