pub mod albums;
pub mod editing;
pub mod gallery;
pub mod members;
pub mod sharing;
pub mod top;
pub mod upkeep;
