//! How members and their computers meet: invitations, centrals, and many links.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod absent;
mod delivery;
mod household;
mod invite;
mod lost_central;
mod lying;
mod meet;
mod newer;
mod swarm;
