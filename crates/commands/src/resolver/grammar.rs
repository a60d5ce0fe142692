//! What the arguments of each command are. The parser knows only how many there may be.
//!
//! A command that takes arguments and is not listed here is left alone. That is right for free text, and for secrets such as a
//! password that was typed in the wrong place.

use self::Slot::{Many, One};
use self::Thing::*;
use super::line::Line;
use crate::system::meanings::NamedKind;

/// What an argument stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Thing {
    /// An image of the album, or a pattern.
    Image,
    /// An image in the trash, or a pattern.
    Removed,
    ImageOrRemoved,
    Album,
    Member,
    Tag,
    Person,
    /// A file or folder that exists, or a pattern that matches some.
    Path,
    /// A file or folder that may not exist yet.
    Target,
    NewTag,
    NewPerson,
    /// Somebody who is not a member yet.
    NewMember,
    NewName,
    Recipe,
    Stars,
    Degrees,
    Role,
    /// Any one word.
    Word,
    /// All remaining words.
    Text,
}

impl Thing {
    /// The kinds of names that fit, the most likely first.
    pub(super) fn kinds(self) -> &'static [NamedKind] {
        match self {
            // A removed image does not fit, but it is recognised so that the failure can say what became of it.
            Image | ImageOrRemoved => &[NamedKind::Image, NamedKind::Removed],
            Removed => &[NamedKind::Removed],
            Album => &[NamedKind::Album],
            Member | NewMember => &[NamedKind::Member],
            Tag | NewTag => &[NamedKind::Tag],
            Person | NewPerson => &[NamedKind::Person],
            Path | Target => &[NamedKind::Path],
            NewName | Recipe | Stars | Degrees | Role | Word | Text => &[],
        }
    }

    pub(super) fn is_image(self) -> bool {
        matches!(self, Image | Removed | ImageOrRemoved)
    }

    /// Whether a name that nothing has yet fits too.
    pub(super) fn may_be_new(self) -> bool {
        matches!(self, Target | NewTag | NewPerson | NewMember | NewName)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Slot {
    One(Thing),
    /// At least one.
    Many(Thing),
    /// Any number, because flags choose the images.
    Any(Thing),
}

impl Slot {
    pub(super) fn thing(self) -> Thing {
        match self {
            One(thing) | Many(thing) | Slot::Any(thing) => thing,
        }
    }

    /// The slot as it is if a flag chooses the images.
    pub(super) fn with_selection(self) -> Slot {
        match self {
            Many(thing) if thing.is_image() => Slot::Any(thing),
            slot => slot,
        }
    }
}

/// The names of commands, and their arguments.
const ARGUMENTS: &[(&[&str], &[Slot])] = &[
    (&["info", "show", "open", "verify", "similar", "comments"], &[One(Image)]),
    (&["people", "set-cover", "stage open"], &[One(Image)]),
    (&["why", "get-or-set"], &[One(ImageOrRemoved)]),
    (&["browse", "compare", "duplicates", "holders", "pin", "unpin"], &[Many(Image)]),
    (&["copy-image", "set-date", "set-place", "set-top"], &[Many(Image)]),
    (&["remove-image", "move-image", "free-space", "keep-best"], &[Many(Image)]),
    (&["purge"], &[Many(ImageOrRemoved)]),
    (&["restore"], &[Many(Removed)]),
    (&["rate-image"], &[Many(Image), One(Stars)]),
    (&["turn"], &[Many(Image), One(Degrees)]),
    (&["filter"], &[Many(Image), One(Recipe)]),
    (&["preview"], &[One(Image), One(Recipe)]),
    (&["save"], &[Many(Image), One(Target)]),
    (&["rename-image"], &[Many(Image), One(NewName)]),
    (&["caption", "comment"], &[One(Image), One(Text)]),
    (&["tag"], &[One(NewTag), Many(Image)]),
    (&["untag"], &[One(Tag), Many(Image)]),
    (&["name-person"], &[One(NewPerson), Many(Image)]),
    (&["unname-person"], &[One(Person), Many(Image)]),
    (&["split-person"], &[One(Person), Slot::Any(Image)]),
    (&["rename-person"], &[One(Person), One(NewName)]),
    (&["merge-people"], &[Many(Person)]),
    (&["hide-person", "forget-person"], &[One(Person)]),
    (&["add-image"], &[Many(Path)]),
    (&["watch-folder", "restore-backup"], &[One(Path)]),
    (&["export", "backup", "add-vault"], &[One(Target)]),
    (&["apply"], &[One(Path), One(Target), One(Recipe)]),
    (&["enter-album", "quit-album", "delete-album", "invite"], &[One(Album)]),
    (&["add-user"], &[One(NewMember)]),
    (&["remove-user", "verify-user"], &[One(Member)]),
    (&["set-role"], &[One(Member), One(Role)]),
    // Their arguments are codes and digits, so any name is in the wrong place.
    (&["join", "undo"], &[]),
];

/// These remove something, so they are never carried out with other words than the typed ones.
const DELETING: &[&str] = &[
    "remove-image", "move-image", "free-space", "keep-best", "purge", "forget-person", "empty-trash",
    "quit-album", "delete-album", "remove-user",
];

/// With one of these flags, a command needs no names of images.
const SELECTING_FLAGS: &[&str] = &[
    "all", "by", "name", "tag", "person", "place", "taken", "since", "rating", "min-rating", "filter",
    "copies",
];

pub(super) struct Grammar {
    pub slots: Vec<Slot>,
    pub deletes: bool,
    /// What the flag `--to` names.
    destination: Option<NamedKind>,
}

impl Grammar {
    pub(super) fn of(line: &Line) -> Option<Self> {
        let name = line.name.as_str();
        let mut slots = match ARGUMENTS.iter().find(|(commands, _)| commands.contains(&name)) {
            Some((_, slots)) => slots.to_vec(),
            None if line.parser.get_positionals().next().is_none() => Vec::new(),
            None => return None,
        };

        // `--clear` takes the place of the stars or the text.
        if line.has_flag("clear") && slots.len() == 2 {
            slots = vec![Many(Image)];
        }
        if SELECTING_FLAGS.iter().any(|flag| line.has_flag(flag)) {
            slots = slots.into_iter().map(Slot::with_selection).collect();
        }

        let destination = match name {
            "copy-image" | "move-image" => Some(NamedKind::Album),
            "split-person" => Some(NamedKind::Person),
            _ => None,
        };
        Some(Grammar { slots, deletes: DELETING.contains(&name), destination })
    }

    pub(super) fn takes(&self, thing: Thing) -> bool {
        self.slots.iter().any(|slot| slot.thing() == thing)
    }

    /// Whether a name of this kind fits one of the arguments.
    pub(super) fn takes_kind(&self, kind: NamedKind) -> bool {
        self.slots.iter().any(|slot| slot.thing().kinds().contains(&kind))
    }

    /// Whether an argument names something within an album.
    pub(super) fn needs_album(&self) -> bool {
        let is_within_album = |kind: &NamedKind| !matches!(kind, NamedKind::Album | NamedKind::Path);
        self.slots.iter().any(|slot| slot.thing().kinds().iter().any(is_within_album))
    }

    /// What the value of a flag names, if that may have spaces.
    pub(super) fn kind_of_flag(&self, flag: &str) -> Option<NamedKind> {
        match flag {
            "album" => Some(NamedKind::Album),
            "tag" => Some(NamedKind::Tag),
            "person" => Some(NamedKind::Person),
            "image" | "keep" | "name" => Some(NamedKind::Image),
            "to" => self.destination,
            _ => None,
        }
    }
}
