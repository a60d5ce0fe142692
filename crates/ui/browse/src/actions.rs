//! The commands that keys run, and their queue. They run one after the other, in the order of the keys, while the person goes on.

use std::collections::VecDeque;

/// A photo that a command is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Target {
    /// The hash of its file.
    pub hash: String,
    /// Its name, for a file that the album has under several.
    pub name: String,
}

/// A command of calotype, with its arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// `/rateImage`, with the stars.
    Rate(Vec<Target>, u8),
    /// `/removeImage`.
    Remove(Vec<Target>),
    /// `/turn`, with the number of quarter turns clockwise.
    Turn(Vec<Target>, u8),
    /// `/filter`, with the recipe.
    Filter(Target, String),
    /// `/open`.
    Open(Target),
    /// `/say`.
    Say(String),
    /// `/undo`.
    Undo,
}

/// How a command has ended, with the line that tells the person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// It has changed the album in a way that `/undo` takes back.
    Changed(String),
    /// It has worked, and there is nothing to take back.
    Done(String),
    /// It has changed nothing.
    Failed(String),
}

impl Action {
    /// The photos that it is about.
    pub fn targets(&self) -> &[Target] {
        match self {
            Action::Rate(targets, _) | Action::Remove(targets) | Action::Turn(targets, _) => targets,
            Action::Filter(target, _) | Action::Open(target) => std::slice::from_ref(target),
            Action::Say(_) | Action::Undo => &[],
        }
    }

    /// Whether the list shows its effect before the node has it.
    fn is_shown_early(&self) -> bool {
        matches!(self, Action::Rate(..) | Action::Remove(_))
    }
}

#[derive(Debug, Default)]
pub(crate) struct ActionQueue {
    /// The first one may be running.
    waiting: VecDeque<Action>,
    is_running: bool,
    /// For each change that was made here and not undone, the hash of its first photo.
    changed_photos: Vec<String>,
}

impl ActionQueue {
    pub(crate) fn push(&mut self, action: Action) {
        self.waiting.push_back(action);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn running(&self) -> Option<&Action> {
        self.waiting.front().filter(|_| self.is_running)
    }

    /// Whether a page from the node might still lack what the list already shows.
    pub(crate) fn is_list_ahead(&self) -> bool {
        self.waiting.iter().any(Action::is_shown_early)
    }

    pub(crate) fn has_undo(&self) -> bool {
        self.waiting.contains(&Action::Undo)
    }

    /// Whether the user's last command is one that was given here. `/undo` goes further back, to a whole import for example, which
    /// one key too many must not take away.
    pub(crate) fn can_undo(&self) -> bool {
        !self.changed_photos.is_empty()
    }

    pub(crate) fn start_next(&mut self) -> Option<Action> {
        if self.is_running {
            return None;
        }
        let action = self.waiting.front()?.clone();
        self.is_running = true;
        Some(action)
    }

    /// Ends the running action. If it has taken back a change, returns the hash of that change's photo.
    pub(crate) fn finish(&mut self, outcome: &Outcome) -> Option<String> {
        self.is_running = false;
        let action = self.waiting.pop_front()?;

        match (&action, outcome) {
            (Action::Undo, Outcome::Changed(_) | Outcome::Done(_)) => return self.changed_photos.pop(),
            (_, Outcome::Changed(_)) => {
                self.changed_photos.extend(action.targets().first().map(|target| target.hash.clone()));
            }
            _ => {}
        }
        None
    }
}
