//! Checking that a version is what its author states.

pub mod self_test;
pub mod verify_clip;
pub mod verify_version;
pub mod version_audit;
