//! What all commands share: their shape, arguments, selections, settings, and the client of the control socket.
//!
//! [`command`] explains what a command is made of. The commands themselves are in `crates/features`.
//!
//! # The order of the folders
//!
//! The folders of the first row may use each other. Any other may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | bottom: the core | `prelude`, `command`, `reveals`, `arguments`, `printing`, `settings`, `progress`, `rights`, `selection`, `arrivals`, `edits`, `changes`, `control`, `page` |
//! | on the core | `common`, `outsiders`, `entrances`, `admission` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod admission;
pub mod arguments;
pub mod arrivals;
pub mod changes;
pub mod command;
pub mod common;
pub mod control;
pub mod edits;
pub mod entrances;
pub mod outsiders;
pub mod page;
pub mod prelude;
pub mod printing;
pub mod progress;
pub mod reveals;
pub mod rights;
pub mod selection;
pub mod settings;
