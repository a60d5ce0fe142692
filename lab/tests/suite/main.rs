//! Tests of the service and its workers as real processes on this machine, some with a real PostgreSQL.

#![allow(clippy::unwrap_used, clippy::panic, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod album;
mod algorithms;
mod background;
mod bad;
mod bodies;
mod classic;
mod clients;
mod clips;
mod compose;
mod delivery;
mod diffusion;
mod ending;
mod equalize;
mod films;
mod finished;
mod folders;
mod generated;
mod hosted;
mod logins;
mod many;
mod missing;
mod music;
mod object_server;
mod object_store;
mod older;
#[allow(unreachable_pub, reason = "the file belongs to a library")]
#[path = "../../../peer/tests/testkit/src/output.rs"]
mod output;
mod proxy;
mod read_back;
#[path = "../../../proptests/readers/mod.rs"]
mod readers;
mod released;
mod scheduling;
mod separate;
mod separators;
#[path = "../../../crates/lab/jobs/tests/server/mod.rs"]
mod server;
mod service;
mod sick_workers;
#[path = "../../../scripts/lib/skip.rs"]
mod skip;
