//! What `/doctor`, `/net` and `/status` report.

pub mod computers;
pub mod diagnose;
pub mod jobs;
pub mod traffic_counters;
