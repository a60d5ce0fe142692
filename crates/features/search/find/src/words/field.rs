//! Where a word can be found, and how much that counts.

/// What is known of a picture in words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// The name of its file.
    Name,
    /// Its caption.
    Caption,
    /// One of its tags.
    Tag,
    /// A comment on it.
    Comment,
    /// Who added it.
    Member,
    /// The town, region or country where it was taken.
    Place,
    /// The make and model of its camera.
    Camera,
    /// When it was taken.
    Date,
    /// Whether it is a film or a RAW file.
    Kind,
    /// Its rating.
    Stars,
    /// Somebody who is in it.
    Person,
    /// The title of its chapter.
    Chapter,
}

/// How well a typed word fits one of a text.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fit {
    Whole,
    Beginning,
    /// The text has another form of it: `dog` for `dogs`.
    Form,
    /// It is inside a longer word.
    Part,
}

impl Field {
    pub(super) const ALL: [Self; 12] = [
        Self::Name,
        Self::Caption,
        Self::Tag,
        Self::Comment,
        Self::Member,
        Self::Place,
        Self::Camera,
        Self::Date,
        Self::Kind,
        Self::Stars,
        Self::Person,
        Self::Chapter,
    ];

    /// What replies call it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Caption => "caption",
            Self::Tag => "tag",
            Self::Comment => "comment",
            Self::Member => "member",
            Self::Place => "place",
            Self::Camera => "camera",
            Self::Date => "date",
            Self::Kind => "kind",
            Self::Stars => "stars",
            Self::Person => "person",
            Self::Chapter => "chapter",
        }
    }

    /// What a word counts that is found here. What somebody chose to say of the picture counts most, and any better fit more than
    /// any worse one.
    pub(super) fn points(self, fit: Fit) -> u16 {
        let points = match self {
            Self::Tag | Self::Person => 6,
            Self::Caption | Self::Chapter | Self::Place | Self::Date | Self::Kind | Self::Stars => 5,
            Self::Name => 4,
            Self::Member => 3,
            Self::Comment | Self::Camera => 2,
        };
        match fit {
            Fit::Whole => 64 * points,
            Fit::Beginning => 16 * points,
            Fit::Form => 4 * points,
            Fit::Part => points,
        }
    }
}

/// A set of fields.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Fields(u16);

impl Fields {
    /// Its fields, in the order of their definition.
    pub fn iter(self) -> impl Iterator<Item = Field> {
        Field::ALL.into_iter().filter(move |field| self.0 & Self::from(*field).0 != 0)
    }

    /// Adds the fields of another set.
    pub fn add(&mut self, others: Self) {
        self.0 |= others.0;
    }
}

impl From<Field> for Fields {
    fn from(field: Field) -> Self {
        Self(1 << field as u8)
    }
}
