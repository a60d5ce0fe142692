//! The parts from which commands make the text of their replies. `ui` prints it.

pub(crate) mod done;
pub(crate) mod json_line;
pub(crate) mod layout;
pub(crate) mod page;
pub(crate) mod terminal_size;
pub(crate) mod widths;
