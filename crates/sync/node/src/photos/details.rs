//! The one table of a photo's details. Each album keeps its own notes about a file, so for a photo of several albums something has to
//! say what is shown, where a change goes, and what a copy takes along.
//!
//! All of this is about Photos and `--all-albums`. Within one album a list shows, a change reaches and a copy takes only what that
//! album has.

use crdt::note::Field;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    Date,
    Place,
    Turn,
    Caption,
    Tags,
    People,
    Stars,
    Comments,
    Edit,
}

/// What is shown if the albums differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reading {
    /// The last change, also if that has brought back the file's own value.
    LastChange,
    /// The last value. Clearing it in one album does not hide that of another.
    LastValue,
    /// All values.
    Union,
    /// For each member the most stars.
    Highest,
    /// The albums are not mixed.
    Apart,
}

/// The albums that get a change, or from which a copy takes a detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Albums {
    /// All that have the photo. A change passes over those in which the user may not write.
    All,
    /// The one whose picture is shown, or that the user has picked.
    One,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rule {
    pub reading: Reading,
    pub changed_in: Albums,
    pub copied_from: Albums,
}

impl Detail {
    pub const fn rule(self) -> Rule {
        let (reading, changed_in, copied_from) = match self {
            Detail::Date | Detail::Place | Detail::Turn => (Reading::LastChange, Albums::All, Albums::All),
            Detail::Caption => (Reading::LastValue, Albums::All, Albums::All),
            Detail::Tags | Detail::People => (Reading::Union, Albums::All, Albums::All),
            Detail::Stars => (Reading::Highest, Albums::All, Albums::All),
            // These are meant for the members of one album.
            Detail::Comments | Detail::Edit => (Reading::Apart, Albums::One, Albums::One),
        };
        Rule { reading, changed_in, copied_from }
    }

    /// `None` for notes that are about an entry, a person or the album.
    fn of_field(field: Field) -> Option<Self> {
        match field {
            Field::Taken => Some(Detail::Date),
            Field::Place => Some(Detail::Place),
            Field::Turn => Some(Detail::Turn),
            Field::Caption => Some(Detail::Caption),
            Field::Tag => Some(Detail::Tags),
            Field::Person => Some(Detail::People),
            Field::Comment => Some(Detail::Comments),
            Field::Top => Some(Detail::Edit),
            _ => None,
        }
    }
}

impl Reading {
    /// How the notes of a field are read.
    pub fn of(field: Field) -> Self {
        Detail::of_field(field).map_or(Reading::Apart, |detail| detail.rule().reading)
    }
}
