//! What the arguments of a typed line are, by what its command declares (`arguments/slots.rs`) and by the line's flags.

use self::Slot::Many;
use self::Thing::*;
use super::line::Line;
use crate::cli::properties::signature;
use commands_core::arguments::slots::Signature;
pub(super) use commands_core::arguments::slots::{Slot, Thing};
use commands_core::selection::select::SELECTING_FLAGS;
use status_commands::meanings::NamedKind;

/// The kinds of names that fit, the most likely first.
pub(super) fn kinds_of(thing: Thing) -> &'static [NamedKind] {
    match thing {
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

pub(super) struct Grammar {
    pub slots: Vec<Slot>,
    pub deletes: bool,
    /// What the flag `--to` names.
    destination: Option<NamedKind>,
}

impl Grammar {
    pub(super) fn of(line: &Line) -> Option<Self> {
        let has_no_arguments = line.parser.get_positionals().next().is_none();
        let signature = signature(&line.name).or(has_no_arguments.then_some(Signature::of(&[])))?;
        let mut slots = signature.slots.to_vec();

        // `--clear` takes the place of the stars or the text.
        if line.has_flag("clear") && slots.len() == 2 {
            slots = vec![Many(Image)];
        }
        if SELECTING_FLAGS.iter().any(|flag| line.has_flag(flag)) {
            slots = slots.into_iter().map(Slot::with_selection).collect();
        }

        let destination = signature.destination.and_then(|thing| kinds_of(thing).first().copied());
        Some(Grammar { slots, deletes: signature.deletes, destination })
    }

    pub(super) fn takes(&self, thing: Thing) -> bool {
        self.slots.iter().any(|slot| slot.thing() == thing)
    }

    /// Whether a name of this kind fits one of the arguments.
    pub(super) fn takes_kind(&self, kind: NamedKind) -> bool {
        self.slots.iter().any(|slot| kinds_of(slot.thing()).contains(&kind))
    }

    /// Whether an argument names something within an album.
    pub(super) fn needs_album(&self) -> bool {
        let is_within_album = |kind: &NamedKind| !matches!(kind, NamedKind::Album | NamedKind::Path);
        self.slots.iter().any(|slot| kinds_of(slot.thing()).iter().any(is_within_album))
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
