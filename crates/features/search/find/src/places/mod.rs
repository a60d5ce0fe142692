//! Places without a network: the country, regions and town at a position, and the position of a name, from built-in tables.

mod gazetteer;
mod locate;
mod outline;
mod position;
mod regions;
mod table;
#[cfg(test)]
mod tests;

pub use gazetteer::{Address, Gazetteer, Level};
pub use locate::Located;
pub use position::{Area, Position};
pub use table::{Names, Town, TownId, Towns, Whereabouts};
