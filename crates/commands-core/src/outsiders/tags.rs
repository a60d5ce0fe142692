//! Decides which tags outsiders are told. Only guests get any.
//!
//! Photo programs keep places and people in hierarchies of keywords, as in `Places|Germany|Munich`, and an import makes a tag of each
//! level. The album then no longer knows which tag was beneath which. So a photo that has the root of such a hierarchy tells only
//! that root. The folders of a phone become such tags too, and the tag that names the phone is never told.

use super::Outside;
use crate::prelude::*;

/// How the tag begins that names the phone. A label may name a person, so outsiders are never told such a tag.
pub const PHONE_TAG_START: &str = "phone/";

/// The usual roots, in lower case.
const PLACE_ROOTS: [&str; 11] = [
    "places", "place", "locations", "location", "where", "orte", "lieux", "lugares", "luoghi", "地点", "場所",
];
const PEOPLE_ROOTS: [&str; 9] =
    ["people", "persons", "person", "who", "personen", "personnes", "personas", "persone", "人物"];

impl Outside<'_> {
    /// Whether outsiders may learn that a file has this tag.
    pub fn tells_tag(&self, file: &BlobHash, tag: &str) -> bool {
        if !self.grant.names && self.album.people().is_name(tag) {
            return false;
        }

        let lower_case = tag.to_lowercase();
        if lower_case.starts_with(PHONE_TAG_START) {
            return false;
        }

        let is_root = PLACE_ROOTS.iter().chain(&PEOPLE_ROOTS).any(|root| *root == lower_case);
        is_root || !self.album.tags(file).any(|other| self.begins_withheld_hierarchy(other))
    }

    fn begins_withheld_hierarchy(&self, tag: &str) -> bool {
        let first_level = tag.split(['|', '/']).next().unwrap_or(tag).trim().to_lowercase();

        // Originals tell their places anyway.
        let withholds_places = !self.grant.originals && PLACE_ROOTS.contains(&first_level.as_str());
        let withholds_people = !self.grant.names && PEOPLE_ROOTS.contains(&first_level.as_str());
        withholds_places || withholds_people
    }
}
