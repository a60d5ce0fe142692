//! How messages ask for a restart, so that each of them names the command.

pub const RESTART_ADVICE: &str = "restart calotype (as a service: \0calotype service restart)";
