//! Who is in a photo. Albums keep each name with one file, and programs choose different ones: Lightroom names people in the RAW,
//! and members in the JPEG. This is the one place that says what these names mean for the photo. Lists, searches, exports, faces and
//! the gallery all ask here.
//!
//! - Somebody who is named in one file of a stack is in all of them.
//! - But if a member has said of the top that they are not in it, they are in none.
//! - A box goes along to a file of the same shape, and through its recipe to a version.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crdt::Album;
use crdt::fact::Image;
use crdt::id::BlobHash;
use crdt::note::people::{Area, Person, Presence};

use super::{Part, Stacks};
use crate::run::Snapshot;

/// In a larger stack only the names of the top are shared, since each file would have to ask all others.
const SHARING_FILES_MAX: usize = 100;

/// The people of an album, by photos.
pub struct PhotoPeople<'a> {
    album: &'a Album,
    stacks: Arc<Stacks>,
}

impl<'a> PhotoPeople<'a> {
    /// Finding the stacks takes a pass over the album, which one without people is spared.
    pub fn of(node: &Snapshot, album: &'a Album) -> Self {
        let has_people = !album.people().all().is_empty();
        Self::in_stacks(album, if has_people { super::current(node, album) } else { Arc::default() })
    }

    /// For a caller who has the stacks, which may be those of removed images.
    pub fn in_stacks(album: &'a Album, stacks: Arc<Stacks>) -> Self {
        PhotoPeople { album, stacks }
    }

    /// The file that stands for the photo of this one.
    pub fn top_of(&self, file: &BlobHash) -> BlobHash {
        self.stacks.top_above(file).unwrap_or(*file)
    }

    /// The files whose names count for this one: itself first, and then the others of its stack, the top first.
    pub fn sources(&self, file: &BlobHash) -> Vec<BlobHash> {
        let mut sources = vec![*file];
        if let Some(member) = self.stacks.member(file) {
            let stack = &self.stacks.members[member.top..self.stacks.members[member.top].end];
            let sharing = if stack.len() <= SHARING_FILES_MAX { stack } else { &stack[..1] };
            sources.extend(sharing.iter().map(|other| other.file).filter(|other| other != file));
        }
        sources
    }

    /// Whether a member has said of the photo that a person is not in it.
    pub fn is_denied(&self, person: &Person, file: &BlobHash) -> bool {
        self.album.presence(person, &self.top_of(file)) == Some(Presence::Not)
    }

    /// All files that a person is in; also those that are not in the album.
    pub fn files_with(&self, person: &Person) -> HashSet<BlobHash> {
        let mut files = HashSet::with_capacity(person.files.len());
        let mut shared_tops = HashSet::new();

        for file in &person.files {
            let Some(member) = self.stacks.member(file) else {
                files.insert(*file);
                continue;
            };
            if member.part != Part::Top && self.is_denied(person, file) {
                continue;
            }

            let stack = &self.stacks.members[member.top..self.stacks.members[member.top].end];
            if member.part != Part::Top && stack.len() > SHARING_FILES_MAX {
                files.insert(*file);
            } else if shared_tops.insert(member.top) {
                files.extend(stack.iter().map(|other| other.file));
            }
        }
        files
    }

    /// All who are said to be in the photo of a file or not in it, from A to Z. The boxes are those in this file.
    pub fn presences(&self, file: &BlobHash) -> Vec<(&'a Person, Presence)> {
        let album = self.album;
        if self.stacks.member(file).is_none() {
            return album.presences(file);
        }

        let mut by_name: BTreeMap<String, (&Person, Presence)> = BTreeMap::new();
        for source in self.sources(file) {
            for (person, said) in album.presences(&source) {
                let (_, known) = by_name.entry(person.name.to_lowercase()).or_insert((person, Presence::Not));
                if said != Presence::Not && known.area().is_none() && !self.is_denied(person, file) {
                    *known = Presence::In(said.area().and_then(|area| self.moved(area, &source, file)));
                }
            }
        }
        by_name.into_values().collect()
    }

    /// What is said of one person and the photo of a file.
    pub fn presence(&self, person: &Person, file: &BlobHash) -> Option<Presence> {
        let mut presences = self.presences(file).into_iter();
        presences.find(|(other, _)| other.name == person.name).map(|(_, presence)| presence)
    }

    /// Who is in the photo of a file, and where in this file, from A to Z.
    pub fn people_in(&self, file: &BlobHash) -> Vec<(&'a Person, Option<Area>)> {
        let present = self.presences(file).into_iter().filter(|(_, presence)| *presence != Presence::Not);
        present.map(|(person, presence)| (person, presence.area())).collect()
    }

    /// The names of those among them who are not hidden.
    pub fn names_in(&self, file: &BlobHash) -> Vec<String> {
        let shown = self.people_in(file).into_iter().filter(|(person, _)| !person.is_hidden);
        shown.map(|(person, _)| person.name.clone()).collect()
    }

    /// Those whose box is on this face.
    pub fn people_at(&self, file: &BlobHash, face: Area) -> Vec<&'a Person> {
        let is_there = |area: &Option<Area>| area.is_some_and(|area| area.is_same_face(face));
        self.people_in(file)
            .into_iter()
            .filter(|(_, area)| is_there(area))
            .map(|(person, _)| person)
            .collect()
    }

    /// Where people who were forgotten are in a file.
    pub fn forgotten_areas(&self, file: &BlobHash) -> Vec<Area> {
        let mut areas = Vec::new();
        for source in self.sources(file) {
            let in_source = self.album.forgotten_areas(&source).into_iter();
            areas.extend(in_source.filter_map(|area| self.moved(area, &source, file)));
        }
        areas
    }

    /// Where a box of one file is in another of its stack, if that can be told.
    fn moved(&self, area: Area, from: &BlobHash, to: &BlobHash) -> Option<Area> {
        if from == to {
            return Some(area);
        }

        // Go back from a version to what it was made of, and note each recipe with the size that it was applied to.
        let mut image = self.image(to)?;
        let mut recipes = Vec::new();
        while let Some(version) = image.version.take().filter(|_| image.hash != *from) {
            image = self.image(&version.source).filter(|_| recipes.len() < SHARING_FILES_MAX)?;
            recipes.push((version.recipe.parse::<filters::Recipe>().ok()?, picture_size(&image)?));
        }

        if image.hash != *from {
            let named = self.image(from).filter(|named| named.version.is_none())?;
            if !metadata::is_same_shape(picture_size(&named)?, picture_size(&image)?) {
                return None;
            }
        }

        let mut parts = area.parts();
        for (recipe, size) in recipes.iter().rev() {
            parts = versions::boxes::moved(recipe, *size, parts)?;
        }
        Area::new(parts)
    }

    fn image(&self, file: &BlobHash) -> Option<Image> {
        self.album.entries_from(file).next().map(|(_, image, _)| image).filter(|image| image.hash == *file)
    }
}

/// `None` for a film, in which a box means nothing.
fn picture_size(image: &Image) -> Option<(u32, u32)> {
    let shape = image.shape.as_ref().filter(|shape| !shape.media.starts_with("video/"))?;
    Some((shape.width, shape.height))
}
