//! Says how a downloadable file differs from the stored one. The ledger knows this as one number, and when that changes, the file on
//! the web space is replaced.

const EDIT_BIT: u16 = 1 << 15;
/// The two bits below that one count quarter turns. Earlier releases set none of the three.
const TURN_SHIFT: u16 = 13;
const NAME_CHANGES_MASK: u16 = (1 << TURN_SHIFT) - 1;
/// Is flipped for a link without names. Earlier releases have left more names in the files, and so these are replaced.
const MASKS_AUTHORS_BIT: u16 = 1 << 12;

#[derive(Clone, Copy)]
pub(super) struct Edition(pub u16);

impl Edition {
    /// `name_changes` counts how often the link has begun or ceased to give names.
    pub(crate) fn new(name_changes: u16, is_edit: bool, turn: u16) -> Self {
        let edit_bit = if is_edit { EDIT_BIT } else { 0 };
        let quarters = turn / 90 % 4;
        Edition(edit_bit | (quarters << TURN_SHIFT) | (name_changes & NAME_CHANGES_MASK))
    }

    /// The same edition with people's names overwritten.
    pub(crate) fn without_names(self) -> Self {
        Edition(self.0 ^ MASKS_AUTHORS_BIT)
    }

    /// An edit goes out without second pictures.
    pub(crate) fn is_edit(self) -> bool {
        self.0 & EDIT_BIT != 0
    }

    /// Degrees by which the file is turned before it goes out.
    pub(crate) fn turn(self) -> u16 {
        (self.0 >> TURN_SHIFT) % 4 * 90
    }
}
