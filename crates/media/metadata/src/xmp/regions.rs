//! Reads the *regions* that programs draw around faces. All are fractions of the pixels as they are stored.
//!
//! | written by | name | box |
//! |---|---|---|
//! | Lightroom, digiKam, Picasa (Metadata Working Group) | `Name` | `Area`, by its centre |
//! | ACDSee | `Name` | `DLYArea`, by its centre |
//! | Windows, digiKam | `PersonDisplayName` | `Rectangle`, by its top left corner |

use std::collections::BTreeMap;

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

/// The regions that give a name to a further face. Only those of one property are compared, since programs repeat a face in the
/// others, and not always at the same spot.
pub(super) fn further_faces(property: &Value) -> Vec<Named> {
    let mut firsts: BTreeMap<String, Named> = BTreeMap::new();
    let mut further = Vec::new();
    for person in read(property).filter(|person| person.area.is_some()) {
        let first = firsts.entry(person.name.to_lowercase()).or_insert_with(|| person.clone());
        if *first != person && !first.is_same_face(&person) {
            further.push(person);
        }
    }
    further
}

/// Width and height of the picture on which the boxes of a property were drawn, if it has boxes and says so.
pub(super) fn size(property: &Value) -> Option<(u32, u32)> {
    read(property).find(|person| person.area.is_some())?;
    let size = property.child("AppliedToDimensions")?;

    // Some programs write 0 or 1 for a size that they do not know.
    let side = |name| Some(number(size, name)?.round() as u32).filter(|side| *side > 1);
    side("w").zip(side("h"))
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
