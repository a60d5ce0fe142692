//! The byte in which a checkpoint saves how one op (a signed edit) was judged, and whether more fields of it follow.
//!
//! ```text
//! bit    7        6       5 4 3           2 1        0
//!      unused | rare | required role | standing | valid
//! ```
//!
//! *Valid*: the author had the right to write the op. *Standing*: the author wrote it as the owner, a curator or a
//! plain member. *Required role*: the role that the op needs. *Rare*: the op has fields that few ops have, which are
//! saved apart.

use crate::fact::Role;
use crate::graph::Node;
use crate::rights::Standing;

const VALID: u8 = 1;
const STANDING_SHIFT: u8 = 1;
const STANDING_MASK: u8 = 0b11;
const ROLE_SHIFT: u8 = 3;
const ROLE_MASK: u8 = 0b111;
const RARE: u8 = 0x40;

/// The standings by their number in a checkpoint.
const STANDINGS: [Standing; 3] = [Standing::Member, Standing::Curator, Standing::Owner];

/// The roles by their number in a checkpoint.
const ROLES: [Role; 5] = [Role::None, Role::Viewer, Role::Contributor, Role::Curator, Role::Owner];

#[derive(Clone, Copy)]
pub(super) struct Flags(pub(super) u8);

impl Flags {
    pub(super) fn of(node: &Node) -> Flags {
        let valid = if node.valid { VALID } else { 0 };
        let standing = STANDINGS.iter().position(|standing| *standing == node.standing).unwrap_or(0) as u8;
        let role = ROLES.iter().position(|role| *role == node.required_role).unwrap_or(0) as u8;
        let rare = if node.rare().is_some() { RARE } else { 0 };
        Flags(valid | standing << STANDING_SHIFT | role << ROLE_SHIFT | rare)
    }

    pub(super) fn is_valid(self) -> bool {
        self.0 & VALID != 0
    }

    /// `None` if no standing has this number.
    pub(super) fn standing(self) -> Option<Standing> {
        STANDINGS.get(usize::from(self.0 >> STANDING_SHIFT & STANDING_MASK)).copied()
    }

    /// `None` if no role has this number.
    pub(super) fn required_role(self) -> Option<Role> {
        ROLES.get(usize::from(self.0 >> ROLE_SHIFT & ROLE_MASK)).copied()
    }

    pub(super) fn has_rare_fields(self) -> bool {
        self.0 & RARE != 0
    }
}
