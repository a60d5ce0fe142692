//! Members and their machines: accounts, invitations, roles, and how they meet.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod absent;
mod admission;
mod called;
mod copying;
mod cutting_off;
mod delivery;
mod devices;
mod for_adders;
mod further_copies;
mod hand_overs;
mod health;
pub(crate) mod heirs;
mod heirs_protections;
mod household;
mod invite;
mod keep;
mod lost_central;
mod lost_photos;
mod lying;
mod meet;
mod member_news;
mod merging;
mod merging_pairs;
mod newer;
mod next_album;
mod own_albums;
mod published;
mod published_changes;
mod published_state;
mod published_warnings;
mod questions;
mod quitting;
mod roles;
mod set_aside;
mod staying_out;
mod swarm;
mod thefts;
mod true_reports;
mod vault_bad_days;
mod vault_credentials;
mod vault_library;
pub(crate) mod vaults;
mod verdict;
