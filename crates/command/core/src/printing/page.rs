//! How a reply looks to a person.

use terminal::{Paint, clean, human};

use crate::command::Reply;

/// A reply as text for people. Its commands have [marks](messages::marks), which the door spells or removes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Page {
    /// Data, for stdout; whole lines.
    pub out: String,
    /// Remarks, for stderr; whole lines.
    pub notes: String,
    /// The suggested next step.
    pub next: Option<String>,
}

impl From<String> for Page {
    fn from(out: String) -> Self {
        Page { out, ..Page::default() }
    }
}

/// A page with one line of data and a suggested next step.
pub fn page_with_next(out: String, next: impl Into<String>) -> Page {
    Page { out: format!("{out}\n"), next: Some(next.into()), ..Page::default() }
}

/// The page of a reply, for a screen with this many columns; `None`: lines may have any width.
pub fn render_reply(reply: &Reply, paint: Paint, columns: Option<usize>) -> Page {
    let mut page = terminal::table::with_screen_width(columns, || reply.as_show().page(paint, columns));
    page.notes += &reply.warnings.notes();
    page
}

/// A whole line that says `what` of these names, and lists at most `names_max` of them. Empty if there are none.
pub fn names_note(what: &str, names: &[String], names_max: usize) -> String {
    if names.is_empty() {
        String::new()
    } else {
        format!("{what}: {}\n", human::list_names(names, names_max))
    }
}

/// Says of which files only the first frame or page was used, without a line end. `None` if there are none.
pub fn first_frame_note(names: &[String]) -> Option<String> {
    let names = (!names.is_empty()).then(|| human::list_names(names, 5))?;
    Some(format!("only the first frame or page of {names} is used"))
}

/// One line about a file or image that failed among others:
/// `  lake.jpg: not downloaded yet; /sync fetches what online members have`.
pub fn item_line(name: &str, message: &str, hint: &str) -> String {
    let hint_part =
        if hint.is_empty() { String::new() } else { format!("; {}", terminal::clean_advice(hint)) };
    // Many messages name the file already.
    let name_part = if message.contains(name) { String::new() } else { format!("{}: ", clean(name)) };
    format!("  {name_part}{}{hint_part}\n", clean(message))
}
