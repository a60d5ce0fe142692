//! Commands about when photos were taken. Such a time is that of the camera's clock, `YYYY-MM-DDTHH:MM:SS`, without a time zone.

pub mod set_date;
pub mod timeline;
