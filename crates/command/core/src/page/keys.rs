//! Which keys of a reply a browser gets. A reply is made for the terminal, and may tell of other albums, of the household, or of
//! this computer's folders. So a key is withheld unless its reply lists it. A key is given with all that is in it.

/// How much of a reply a browser gets. Each level includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detail {
    /// The basic keys, and no warning. It is all that a guest ever gets.
    Basic,
    /// Also the links that still show a photo. Any edit may take one off a link, and whoever makes the edit has to learn that.
    OfCommand,
    /// Also the details that a phone may know which is paired for a limited time, or is away from home.
    ForVisitor,
    /// All listed keys.
    Full,
}

/// The keys of [`Warnings`](crate::command::Warnings), with the least detail that includes each.
const WARNINGS: &[(&str, Detail)] = &[
    ("still_shown", Detail::OfCommand),
    ("audience_changes", Detail::OfCommand),
    ("heir_warning", Detail::Full),
    ("wrong_extension", Detail::Full),
];

/// The keys of one type of reply. Each text has names with spaces between them.
#[derive(Debug, Clone, Copy)]
pub struct GivenKeys {
    pub is_question: bool,
    basic: &'static str,
    visitor_details: &'static str,
    full_details: &'static str,
}

impl GivenKeys {
    pub const fn of_reply(basic: &'static str) -> Self {
        GivenKeys { is_question: false, basic, visitor_details: "", full_details: "" }
    }

    /// For the facts of a question that the page asks in its own words.
    pub const fn of_question(basic: &'static str) -> Self {
        GivenKeys { is_question: true, ..Self::of_reply(basic) }
    }

    /// Adds the keys that come with [`Detail::ForVisitor`].
    pub const fn visitor_details(self, visitor_details: &'static str) -> Self {
        GivenKeys { visitor_details, ..self }
    }

    /// Adds the keys that come only with [`Detail::Full`].
    pub const fn full_details(self, full_details: &'static str) -> Self {
        GivenKeys { full_details, ..self }
    }

    pub fn gives(&self, key: &str, detail: Detail) -> bool {
        let lists = [
            (self.basic, Detail::Basic),
            (self.visitor_details, Detail::ForVisitor),
            (self.full_details, Detail::Full),
        ];
        let mut lists = lists.iter().chain(WARNINGS);
        lists.any(|(names, needed)| detail >= *needed && names.split(' ').any(|name| name == key))
    }
}
