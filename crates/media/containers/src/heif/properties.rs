//! Reads the *properties* of the main picture of a HEIF file (HEIC or AVIF): its size, its turn and its colour profile.
//!
//! The file consists of nested *boxes*, each named by four letters. The box `iprp` has two: `ipco` lists all properties, each a
//! box of its own, and `ipma` says which of them each *item* (a picture, or metadata) has:
//!
//! ```text
//! version (1 byte) | flags (3) | number of items (4)
//! for each item:  its number (2; from version 1 on, 4) | count (1) | that many numbers of properties (1 each; with flag 1, 2)
//! ```
//!
//! The numbers of properties count from 1; 0 stands for none.

use super::{Heif, NumberReader};
use crate::boxes::{IsoBox, boxes, find_box, read_number};

/// The types of the property `colr` that contain an ICC profile.
const ICC_TYPES: &[&[u8; 4]] = &[b"prof", b"rICC"];

impl<'a> Heif<'a> {
    /// Width and height of the picture as it is shown, except that a crop (the property `clap`) is ignored. This is for AVIF; the
    /// size of a HEIC comes from its decoder.
    pub fn size(&self) -> Option<(u32, u32)> {
        // Version and flags, then width and height, of 4 bytes each.
        let ispe = self.property(b"ispe")?;
        let (width, height) = (read_number(ispe, 4, 4)? as u32, read_number(ispe, 8, 4)? as u32);
        // The last two bits say by how many quarters the decoded picture is turned before it is shown.
        let turn = self.property(b"irot").and_then(|body| body.first()).copied().unwrap_or(0);
        let is_on_its_side = turn & 1 == 1;
        Some(if is_on_its_side { (height, width) } else { (width, height) })
    }

    /// How the stored picture is turned and mirrored, step by step, in the numbers of EXIF's orientation.
    pub fn orientations(&self) -> impl Iterator<Item = u8> {
        self.properties().into_iter().filter_map(|property| match (&property.kind, property.body.first()?) {
            // Quarters against the clock.
            (b"irot", quarters) => Some([1, 8, 3, 6][usize::from(quarters & 3)]),
            // Top and bottom change places, or left and right.
            (b"imir", axis) => Some([4, 2][usize::from(axis & 1)]),
            _ => None,
        })
    }

    /// The colour profile, if it is an ICC profile.
    pub fn icc(&self) -> Option<&'a [u8]> {
        self.colour_property(self.primary_item, ICC_TYPES)
    }

    /// The same for the first of its tiles. In the photos of iOS 11 and 12 only the tiles name the profile.
    pub fn icc_of_tiles(&self) -> Option<&'a [u8]> {
        self.colour_property(*self.tiles().first()?, ICC_TYPES)
    }

    /// The codes of ITU-T H.273 for the primaries and the curve of the picture, or else for those of its first tile.
    pub fn colour_codes(&self) -> Option<(u16, u16)> {
        let codes_of = |item| self.colour_property(item, &[b"nclx"]);
        let codes = codes_of(self.primary_item).or_else(|| codes_of(*self.tiles().first()?))?;
        Some((read_number(codes, 0, 2)? as u16, read_number(codes, 2, 2)? as u16))
    }

    /// The content of an item's first property `colr` that has one of these types, without the type.
    fn colour_property(&self, item: u32, types: &[&[u8; 4]]) -> Option<&'a [u8]> {
        let has_type = |body: &&[u8]| types.iter().any(|wanted| body.starts_with(&wanted[..]));
        let colours = self.properties_of(item).into_iter().filter(|property| property.kind == *b"colr");
        colours.map(|property| property.body).find(has_type)?.get(4..)
    }

    /// Some files name the property 0, which the crate heic-decoder refuses. Returns the bytes to change in a copy for it: the
    /// position of each such 0 in the file, and the number of another property of the same item to put there. Only for files
    /// whose numbers have one byte.
    pub fn empty_properties(&self) -> Vec<(usize, u8)> {
        let mut replacements = Vec::new();
        self.for_each_item_with_properties(|_, numbers_start, numbers| {
            let used_number = numbers.iter().find(|number| **number != 0);
            if let (Some(start), Some(used_number)) = (numbers_start, used_number) {
                let empty = numbers.iter().enumerate().filter(|(_, number)| **number == 0);
                replacements.extend(empty.map(|(n, _)| (start + n, *used_number as u8)));
            }
        });
        replacements
    }

    /// The content of the picture's first property of a kind.
    fn property(&self, kind: &[u8; 4]) -> Option<&'a [u8]> {
        self.properties().into_iter().find(|property| property.kind == *kind).map(|property| property.body)
    }

    /// The properties of the picture, in their order.
    fn properties(&self) -> Vec<IsoBox<'a>> {
        self.properties_of(self.primary_item)
    }

    fn properties_of(&self, item: u32) -> Vec<IsoBox<'a>> {
        let Some((all_properties, numbers)) = self.property_numbers(item) else { return Vec::new() };
        // The number 0 stands for no property.
        numbers.into_iter().filter_map(|number| all_properties.get(number.checked_sub(1)?).copied()).collect()
    }

    /// All properties of the file, and the numbers of those that an item has. They count from 1.
    fn property_numbers(&self, wanted_item: u32) -> Option<(Vec<IsoBox<'a>>, Vec<usize>)> {
        let all_properties = boxes(find_box(find_box(self.meta, b"iprp")?, b"ipco")?).collect();
        let mut numbers_of_picture = None;
        self.for_each_item_with_properties(|item, _, numbers| {
            if item == wanted_item && numbers_of_picture.is_none() {
                numbers_of_picture = Some(numbers.to_vec());
            }
        });
        Some((all_properties, numbers_of_picture?))
    }

    /// Reads the box `ipma`. For each item, `visit` gets its number, where the numbers of its properties begin in the file
    /// (`None` if they have two bytes each), and these numbers.
    fn for_each_item_with_properties(
        &self,
        mut visit: impl FnMut(u32, Option<usize>, &[usize]),
    ) -> Option<()> {
        let iprp = boxes(self.meta).find(|child| child.kind == *b"iprp")?;
        let ipma = boxes(iprp.body).find(|child| child.kind == *b"ipma")?;
        let ipma_start = self.meta_start + iprp.body_start + ipma.body_start;
        let id_width = if ipma.body.first()? == &0 { 2 } else { 4 };
        let number_width = 1 + usize::from(ipma.body.get(3)? & 1);
        // The highest bit says that a reader must understand the property.
        let mask = if number_width == 1 { 0x7f } else { 0x7fff };
        let mut reader = NumberReader { bytes: ipma.body, position: 4 };
        for _ in 0..reader.read(4)? {
            let (item, count) = (reader.read(id_width)? as u32, reader.read(1)?);
            let numbers_start = (number_width == 1).then_some(ipma_start + reader.position);
            let numbers: Option<Vec<usize>> =
                (0..count).map(|_| Some(reader.read(number_width)? as usize & mask)).collect();
            visit(item, numbers_start, &numbers?);
        }
        Some(())
    }
}
