//! The ways into the program: the shell, the prompt, the gallery, the demo and the control socket.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod advice;
mod browse;
mod cli;
mod config;
mod demo;
mod demo_gallery;
mod everyday;
mod false_stories;
mod first_steps;
mod first_sync;
mod follow;
mod gallery;
mod help;
mod many_lines;
mod names;
#[cfg(target_os = "linux")]
mod notices;
mod one_album;
mod open_pipe;
mod prompt_news;
mod same_request;
mod seen;
pub(crate) mod service;
mod slips;
mod sockets;
mod starting_over;
mod typed_words;
