//! The album that a prompt is in.
//!
//! The node has one *current* album, which the shell's commands use and which any window can change. A prompt takes it over when
//! it opens, and from then on changes its album only by a command that is typed there. Each of its requests names the album by
//! its id, so that a half-typed line goes where the prompt says.

use cli::api::Command as _;
use cli::api::{EnterAlbum, Join, Link, Prompt, PromptFacts, Recover};
use cli::control::Control;
use cli::{DoorTask, GlobalFlags};
use node::ids::AlbumLabel;
use node::images::view::NO_ALBUM;

pub(crate) struct OwnAlbum {
    /// The album's id, or [`NO_ALBUM`]. `None` while the prompt follows the current album: until somebody is logged in.
    label: Option<AlbumLabel>,
    /// The program's `--album`. It goes first, until another album is entered here.
    flag: Option<AlbumLabel>,
}

impl OwnAlbum {
    pub(crate) fn new(flag: Option<AlbumLabel>) -> Self {
        OwnAlbum { label: None, flag }
    }

    /// The album that a request names if its line names none.
    pub(crate) fn label(&self) -> Option<AlbumLabel> {
        self.flag.clone().or_else(|| self.label.clone())
    }

    /// Completes the flags of a line. `named` is the line's own `--album`.
    pub(crate) fn fill_in(&self, flags: GlobalFlags, named: Option<AlbumLabel>) -> GlobalFlags {
        GlobalFlags {
            album_is_inherited: named.is_none(),
            album: named.or_else(|| self.flag.clone()),
            prompt_album: self.label.clone(),
            ..flags
        }
    }

    /// Asks the node for the state that the prompt shows, and settles on the album that it names. `None` if it does not answer.
    pub(crate) async fn read_facts(&mut self, control: &Control) -> Option<PromptFacts> {
        let facts = control.get(Prompt {}.in_album(self.label())).await.ok()?;

        let album = facts.album_id.map_or_else(|| NO_ALBUM.into(), AlbumLabel::from);
        self.label = facts.user.is_some().then_some(album);
        Some(facts)
    }

    /// Goes to the album with this id, after a command at this prompt has entered it.
    pub(crate) fn enter(&mut self, album_id: AlbumLabel) {
        self.flag = None;
        self.label = Some(album_id);
    }

    /// Goes to the current album, after a command at this prompt has changed that.
    pub(crate) async fn take_over_current(&mut self, control: &Control) {
        *self = OwnAlbum::new(None);
        self.read_facts(control).await;
    }

    pub(crate) fn leave(&mut self) {
        self.enter(NO_ALBUM.into());
    }

    /// Leaves this album out of a link to the gallery, if it is the current one.
    pub(crate) async fn apply_to(&self, task: DoorTask, control: &Control) -> DoorTask {
        let Some(own_label) = &self.label else { return task };
        match task {
            // The page opens differently for an album that was named, so ours is named only if it is not the current one.
            DoorTask::Gallery(mut wish) if wish.album.as_ref() == Some(own_label) => {
                let facts: PromptFacts =
                    control.get(Prompt::default().in_current_album()).await.unwrap_or_default();
                if &**own_label == NO_ALBUM || facts.album_id.map(AlbumLabel::from) == wish.album {
                    wish.album = None;
                }
                DoorTask::Gallery(wish)
            }
            task => task,
        }
    }
}

/// Whether a task that succeeds has made some album the current one, without a reply that the prompt reads.
pub(crate) fn changes_current_album(task: &DoorTask) -> bool {
    matches!(task, DoorTask::Join { .. })
        || task.asks::<Join>()
        || task.asks::<Link>()
        || task.asks::<Recover>()
}

/// Whether a task may download an album that the prompt then goes to.
pub(crate) fn enters_album(task: &DoorTask) -> bool {
    changes_current_album(task) || task.asks::<EnterAlbum>()
}
