//! Checks a home as a whole: whether something in it is damaged or missing, and whether its database is a copy.

pub mod albums_in_use;
pub mod fsck;
pub mod incarnation;
pub mod missing;
pub mod rescue;
