//! Decides what becomes of the people whom a file or its sidecar names.
//!
//! | the file has | what happens |
//! |---|---|
//! | boxes that were drawn on a picture of another shape | the names come without them |
//! | one name for two faces | the first face gets it |
//! | a new name for a face that an earlier import has named, and the old name no longer | the new name takes the face |
//! | a name for a face that a member has named otherwise | it is left out |

use crdt::fact::Image;
use crdt::note::Note;
use crdt::note::people::{Area, Person, Presence, TooMany};
use metadata::Words;

use crate::notes::naming::plan::PeoplePlan;
use crate::notes::naming::tags;
use commands_core::prelude::*;

/// A checked name, and its box as the file has it.
pub(super) type NameInFile = (String, Option<[f64; 4]>);

/// The names that did not come, in lower case and each with its file. Their tags stay out too.
pub(super) type LeftOut = BTreeSet<(BlobHash, String)>;

pub(super) fn size(image: &Image) -> Option<(u32, u32)> {
    image.shape.as_ref().map(|shape| (shape.width, shape.height))
}

/// The tag that a keyword becomes. If it repeats a person's name, it follows what members have done with that name.
pub(super) fn tag_for(album: &Album, file: &BlobHash, words: &Words, keyword: String) -> Option<String> {
    if words.people.is_empty() {
        return Some(keyword);
    }
    if album.people().has_forgotten(&keyword) {
        return None;
    }

    let person = album.people().once_named(&keyword);
    if person.is_some_and(|person| album.presence(person, file) == Some(Presence::Not)) {
        return None;
    }
    Some(tags::renamed_from(album, &keyword).map_or(keyword, |renamed| renamed.name.clone()))
}

/// The notes about people that one import is about to write.
pub(super) struct Bringing<'a> {
    album: &'a Album,
    plan: PeoplePlan<'a>,
    left_out: LeftOut,
}

impl<'a> Bringing<'a> {
    pub(super) fn new(node: &Snapshot, album: &'a Album, at: u64) -> Self {
        Bringing { album, plan: PeoplePlan::new(node, album, at), left_out: LeftOut::new() }
    }

    /// Plans the people of one file. Returns what was left out, for the report.
    pub(super) fn bring(&mut self, file: BlobHash, named: &[NameInFile], boxes_fit: bool) -> Vec<String> {
        let mut reasons = Vec::new();
        let mut seen = BTreeSet::new();

        for (name, drawn) in named {
            if !seen.insert(name.to_lowercase()) {
                reasons.push(format!("{name} is the name of several faces; only the first has it here"));
                continue;
            }

            let area = drawn.filter(|_| boxes_fit).and_then(Area::new);
            let mut others = area.map(|face| self.plan.others_at(name, &file, face)).unwrap_or_default();

            // Boxes of one file may lie on each other, and its people may have come before.
            others.retain(|other| !self.is_among(other, named));
            if let Some(other) = others.iter().find(|other| !self.came_by_import(other, &file)) {
                if !self.is_decided(name, &file) {
                    self.left_out.insert((file, name.to_lowercase()));
                    let other = &other.name;
                    reasons.push(format!(
                        "it calls a face {name} that is {other} here; to change that, give --box to \0/namePerson"
                    ));
                }
                continue;
            }

            match self.bring_one(name, file, area, &others) {
                Ok(true) if drawn.is_some() && !boxes_fit => {
                    reasons.push(
                        "its boxes were drawn on a picture of another shape; their names came".to_owned(),
                    );
                }
                Ok(true) if drawn.is_some() && area.is_none() => {
                    reasons.push("a box is empty or outside the picture; its name came".to_owned());
                }
                Ok(_) => {}
                Err(limit) => reasons.push(format!("not all of its people came: {limit}")),
            }
        }
        reasons
    }

    pub(super) fn finish(self) -> (Vec<Note>, LeftOut) {
        (self.plan.into_notes(), self.left_out)
    }

    /// Returns whether the name came. If so, the `outdated` ones go.
    fn bring_one(
        &mut self,
        name: &str,
        file: BlobHash,
        area: Option<Area>,
        outdated: &[&Person],
    ) -> Result<bool, TooMany> {
        let came = self.plan.bring(name, file, area)?;
        for person in outdated.iter().filter(|_| came) {
            self.plan.take_off(person, file)?;
        }
        Ok(came)
    }

    fn is_among(&self, person: &Person, named: &[NameInFile]) -> bool {
        let mut people = named.iter().filter_map(|(name, _)| self.album.people().once_named(name));
        people.any(|other| other.name == person.name)
    }

    /// An import makes a tag of each name. A member who names somebody does not.
    fn came_by_import(&self, person: &Person, file: &BlobHash) -> bool {
        !tags::naming(self.album, person, file).is_empty()
    }

    /// Whether the album already says of this person whether they are in the photo, or has forgotten them.
    fn is_decided(&self, name: &str, file: &BlobHash) -> bool {
        let person = self.album.people().once_named(name);
        self.album.people().has_forgotten(name)
            || person.is_some_and(|person| self.plan.people.presence(person, file).is_some())
    }
}
