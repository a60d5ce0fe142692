//! What `/doctor` and `/net` report.

pub mod diagnose;
pub mod traffic_counters;
