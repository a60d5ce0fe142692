//! Tests the central from outside, over loopback.

#![allow(clippy::unwrap_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod accounts;
mod albums;
mod common;
mod devices;
mod golden;
mod hostile;
mod mailboxes;
mod member_ops;
mod operator;
mod processes;
mod relay;
