//! The parts from which commands make the text of their replies. `ui` prints it.

pub mod done;
pub mod json_line;
pub mod layout;
pub mod page;
pub mod terminal_size;
pub mod widths;
