//! How messages ask for a restart, so that each of them names the command.

pub const RESTART_ADVICE: &str = "restart calotype (as a service: calotype service restart)";

/// The hint for a request or a reply that the other side does not understand.
pub fn other_version_hint() -> String {
    format!("another version may be running: {RESTART_ADVICE}")
}
