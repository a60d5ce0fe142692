//! Finds the box around a face again in a copy of its photo.

use crate::Finding;
use crdt::fact::Image;
use crdt::note::people::Area;
use find::duplicates::DISTANCE_MAX;

use node::run::Snapshot;

/// Where a box of one copy is in another, which may be shrunk, turned or mirrored. `None` if their shapes differ, or their
/// fingerprints are not here to tell the turn. This blocks.
pub fn area_in_copy(node: &Snapshot, area: Area, from: &Image, to: &Image) -> Option<Area> {
    let mut rows = node.handle.feature::<Finding>().index.fingerprints.get(&[from.hash, to.hash]).into_iter();
    let of_from = rows.next()??.value?;
    let of_to = rows.next()??.value?;
    if of_from.distance(&of_to) > DISTANCE_MAX {
        return None;
    }

    let turn = of_from.turn_to(&of_to);
    let (from, to) = from.shape.as_ref().zip(to.shape.as_ref())?;
    let turned_size = if turn.swaps_sides() { (from.height, from.width) } else { (from.width, from.height) };
    if !metadata::is_same_shape(turned_size, (to.width, to.height)) {
        return None;
    }
    Area::new(turn.area(area.parts()))
}
