//! The words in which a command declares what its arguments are (`Typed::ARGUMENTS`). The parser knows only how many there
//! may be. `resolver` uses this to find out what was meant by a line that was refused.

/// What an argument stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Thing {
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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slot {
    One(Thing),
    /// At least one.
    Many(Thing),
    /// Any number, because flags choose the images.
    Any(Thing),
}

/// What a command declares about its arguments.
#[derive(Debug, Clone, Copy)]
pub struct Signature {
    pub slots: &'static [Slot],
    /// Whether the command removes something. It is then never carried out with other words than the typed ones.
    pub deletes: bool,
    /// What its flag `--to` names.
    pub destination: Option<Thing>,
    /// The subcommand that has these arguments, if it is not the command itself.
    pub subcommand: Option<&'static str>,
}

impl Signature {
    pub const fn of(slots: &'static [Slot]) -> Self {
        Signature { slots, deletes: false, destination: None, subcommand: None }
    }

    pub const fn deleting(self) -> Self {
        Signature { deletes: true, ..self }
    }

    pub const fn with_destination(self, thing: Thing) -> Self {
        Signature { destination: Some(thing), ..self }
    }

    pub const fn after_word(self, subcommand: &'static str) -> Self {
        Signature { subcommand: Some(subcommand), ..self }
    }
}

/// Declares a [`Signature`] in an `impl` of a command's arguments, as in `arguments_are!([Many(Image), One(Stars)]);`. Methods of the
/// signature may follow the list, as in `arguments_are!([Many(Image)].deleting());`.
#[macro_export]
macro_rules! arguments_are {
    ($visibility:vis [$($slot:ident($thing:ident)),*] $($methods:tt)*) => {
        $visibility const ARGUMENTS: Option<$crate::arguments::slots::Signature> = {
            use $crate::arguments::slots as declared;
            Some(declared::Signature::of(&[$(declared::Slot::$slot(declared::Thing::$thing)),*]) $($methods)*)
        };
    };
}
pub use arguments_are;

impl Thing {
    pub fn is_image(self) -> bool {
        matches!(self, Self::Image | Self::Removed | Self::ImageOrRemoved)
    }

    /// Whether a name that nothing has yet fits too.
    pub fn may_be_new(self) -> bool {
        matches!(self, Self::Target | Self::NewTag | Self::NewPerson | Self::NewMember | Self::NewName)
    }
}

impl Slot {
    pub fn thing(self) -> Thing {
        match self {
            Slot::One(thing) | Slot::Many(thing) | Slot::Any(thing) => thing,
        }
    }

    /// The slot as it is if a flag chooses the images.
    pub fn with_selection(self) -> Slot {
        match self {
            Slot::Many(thing) if thing.is_image() => Slot::Any(thing),
            slot => slot,
        }
    }
}
