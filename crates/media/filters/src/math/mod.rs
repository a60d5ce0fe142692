//! Numbers and colour spaces, in integers alone.

pub(crate) mod angle;
pub(crate) mod binary32;
pub(crate) mod decimal;
pub(crate) mod divide;
pub(crate) mod oklab;
pub(crate) mod powers;
pub(crate) mod sine;
pub(crate) mod ycrcb;
