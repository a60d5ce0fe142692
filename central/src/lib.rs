//! The central server and its client: accounts, device certificates, presence and album lists.
//!
//! A central introduces devices to each other, and keeps no album. It can withhold data but not forge it: every list
//! and certificate that it hands out is signed by its users, and clients pin its key.
//!
//! A *connection* is one TCP connection of a client. While a device is logged in on it, the connection has a *session*.
//!
//! * [`proto`]: the messages (docs/internals/protocol.md §8); [`frame`]: how they travel
//! * [`registry`]: what the central knows, as a pure state machine; [`store`]: its database
//! * [`names`]: which names new accounts may have
//! * [`server`]: accepts connections; [`client`]: the other end of a connection
//! * [`embedded`]: the central that all processes of a user share; [`reach`]: who can connect to it
//! * [`lan`]: finds centrals and peers in the local network
//! * [`relay`]: joins connections of devices that cannot reach each other
//! * [`cli`]: the command `calotype-central`, also `calotype central`; `admin`: its subcommands for operators
//! * `allow`: the list of who may have an account; `account_log`: the log of new accounts and refusals

mod account_log;
pub mod admin;
mod allow;
pub mod bucket;
pub mod cli;
pub mod client;
mod connection;
pub mod embedded;
pub mod folder;
pub mod frame;
pub mod fuzzing;
mod gate;
mod hub;
pub mod identity;
pub mod lan;
pub mod limits;
pub mod lists;
pub mod names;
pub mod password;
pub mod proto;
pub mod reach;
pub mod registry;
pub mod relay;
mod requests;
pub mod server;
pub mod store;
pub mod tls;
pub mod words;

pub use client::{Client, ClientError, Pin};
pub use proto::Push;
pub use server::{Config, ServeError, Server, serve};
