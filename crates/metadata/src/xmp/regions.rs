//! Reads the *regions* that programs draw around faces. All are fractions of the pixels as they are stored.
//!
//! | written by | name | box |
//! |---|---|---|
//! | Lightroom, digiKam, Picasa (Metadata Working Group) | `Name` | `Area`, by its centre |
//! | ACDSee | `Name` | `DLYArea`, by its centre |
//! | Windows, digiKam | `PersonDisplayName` | `Rectangle`, by its top left corner |

use super::tree::Value;
use crate::Named;

/// What programs write for a face that nobody has named.
const NO_NAMES: [&str; 5] = ["", "Unknown", "Unconfirmed", "Ignored", "ffffffffffffffff"];

/// The named ones of a property with regions.
pub(super) fn read(property: &Value) -> impl Iterator<Item = Named> {
    let regions =
        property.child("RegionList").or(property.child("Regions")).into_iter().flat_map(Value::items);
    // Cameras also mark where they focused, and bar codes.
    let faces = regions.filter(|it| !matches!(text(it, "Type"), Some("Focus" | "BarCode")));
    faces.filter_map(|face| {
        let name =
            text(face, "Name").or(text(face, "PersonDisplayName")).filter(|it| !NO_NAMES.contains(it))?;
        let area = by_centre(face, property.child("AppliedToDimensions")).or_else(|| by_corner(face));
        Some(Named { name: name.to_owned(), area: area.filter(|area| area.iter().all(|it| it.is_finite())) })
    })
}

fn text<'a>(structure: &'a Value, field: &str) -> Option<&'a str> {
    Some(structure.child(field)?.text.trim())
}

fn number(structure: &Value, field: &str) -> Option<f64> {
    text(structure, field)?.replace(',', ".").parse().ok()
}

fn by_centre(face: &Value, size: Option<&Value>) -> Option<[f64; 4]> {
    let area = face.child("Area").or(face.child("DLYArea"))?;
    let axis = |centre, side| {
        let unit = if text(area, "unit") == Some("pixel") { number(size?, side)? } else { 1.0 };
        let len = number(area, side)? / unit;
        Some((number(area, centre)? / unit - len / 2.0, len))
    };
    let ((x, width), (y, height)) = axis("x", "w").zip(axis("y", "h"))?;
    Some([x, y, width, height])
}

fn by_corner(face: &Value) -> Option<[f64; 4]> {
    let mut numbers = text(face, "Rectangle")?.splitn(4, ',').map(|it| it.trim().parse().ok());
    Some([numbers.next()??, numbers.next()??, numbers.next()??, numbers.next()??])
}
