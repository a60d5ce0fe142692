//! Puts faces that look alike into *groups*, one face after the other.
//!
//! A face joins the group to whose faces it has the best mean cosine. Unlike the nearest face, a mean lets no chain of likenesses
//! join two people. Groups merge by the same measure. Two faces of one photo never share a group, which keeps siblings apart.

use std::collections::{BTreeMap, BTreeSet};

use crate::face::{Floats, blend, dot};
use crate::matrix::for_each_match;
use crate::{SAME_MIN, Vector};

/// The number of a group, from 1 on. When two merge, that of the larger one stays.
pub type Label = u32;

/// So many faces are compared with all groups in one product of matrices.
const BATCH_FACES: usize = 256;
/// A face tries only the best of the groups that fit it. Only photos with one face many times over have more.
const TRIES_MAX: usize = 16;

/// The groups of an album. The caller names a face by its photo, which is a `P`, and its number in that.
pub struct Groups<P> {
    groups: Vec<Group<P>>,
    /// For each group. Zeros for one that has lost all its faces.
    means: Vec<Floats>,
    places: BTreeMap<Label, usize>,
}

struct Group<P> {
    label: Label,
    faces: BTreeMap<P, usize>,
}

impl<P> Default for Groups<P> {
    fn default() -> Self {
        Groups { groups: Vec::new(), means: Vec::new(), places: BTreeMap::new() }
    }
}

impl<P: Copy + Ord> Groups<P> {
    /// Puts a face into the group that [`Groups::add`] once gave it. Compares nothing.
    pub fn restore(&mut self, face: (P, usize), vector: &Vector, label: Label) {
        let place = self.place_of(label);
        self.join(place, BTreeMap::from([face]), &vector.floats());
    }

    /// Takes a photo's face out of its group.
    pub fn remove(&mut self, photo: P, vector: &Vector, label: Label) {
        let place = self.place_of(label);
        let faces = &mut self.groups[place].faces;
        match faces.remove(&photo) {
            Some(_) if faces.is_empty() => self.means[place].fill(0.0),
            Some(_) => blend(&mut self.means[place], &vector.floats(), -1.0 / faces.len() as f32),
            None => {}
        }
    }

    /// Returns the labels of these faces, and of all others whose label has changed.
    pub fn add(&mut self, faces: &[((P, usize), &Vector)]) -> BTreeMap<(P, usize), Label> {
        let mut labels = BTreeMap::new();
        for batch in faces.chunks(BATCH_FACES) {
            let vectors: Vec<Floats> = batch.iter().map(|(_, vector)| vector.floats()).collect();
            let matches = matches(&vectors, &self.means);
            // The product does not know what the batch itself has done to these.
            let mut changed = BTreeSet::new();
            for (((face, _), vector), matches) in batch.iter().zip(&vectors).zip(matches) {
                let fitting = best_first(vector, &self.means, &matches, &changed);
                changed.insert(self.add_one(*face, vector, &fitting, &mut labels));
            }
        }
        labels
    }

    /// Returns the place of the face's group.
    fn add_one(
        &mut self,
        face: (P, usize),
        vector: &Floats,
        fitting: &[usize],
        labels: &mut BTreeMap<(P, usize), Label>,
    ) -> usize {
        let best = fitting.iter().copied().find(|place| !self.groups[*place].faces.contains_key(&face.0));
        let next_label = self.places.last_key_value().map_or(1, |(last, _)| last.saturating_add(1));
        let mut own = best.unwrap_or_else(|| self.place_of(next_label));
        self.join(own, BTreeMap::from([face]), vector);
        labels.insert(face, self.groups[own].label);
        // A face can bring its group within reach only of those that it fits itself.
        for &other in fitting {
            let is_larger = self.groups[own].faces.len() > self.groups[other].faces.len();
            let (large, small) = if is_larger { (own, other) } else { (other, own) };
            if self.can_merge(large, small) {
                let faces = std::mem::take(&mut self.groups[small].faces);
                let mean = std::mem::replace(&mut self.means[small], [0.0; Vector::LENGTH]);
                labels.extend(
                    faces.iter().map(|(photo, number)| ((*photo, *number), self.groups[large].label)),
                );
                self.join(large, faces, &mean);
                own = large;
            }
        }
        own
    }

    fn can_merge(&self, large: usize, small: usize) -> bool {
        dot(&self.means[large], &self.means[small]) >= SAME_MIN
            && !self.groups[small].faces.keys().any(|photo| self.groups[large].faces.contains_key(photo))
    }

    /// Makes the group if need be.
    fn place_of(&mut self, label: Label) -> usize {
        *self.places.entry(label).or_insert_with(|| {
            self.groups.push(Group { label, faces: BTreeMap::new() });
            self.means.push([0.0; Vector::LENGTH]);
            self.groups.len() - 1
        })
    }

    fn join(&mut self, place: usize, faces: BTreeMap<P, usize>, their_mean: &Floats) {
        let group = &mut self.groups[place];
        blend(
            &mut self.means[place],
            their_mean,
            faces.len() as f32 / (faces.len() + group.faces.len()) as f32,
        );
        group.faces.extend(faces);
    }
}

// These two are not generic, so they are compiled here, for speed, and not in the caller's crate.

/// For each face, the places of the means that it fits.
fn matches(faces: &[Floats], means: &[Floats]) -> Vec<BTreeSet<usize>> {
    let mut matches = vec![BTreeSet::new(); faces.len()];
    for_each_match(faces, means, SAME_MIN, |face, place, _| _ = matches[face].insert(place));
    matches
}

fn best_first(
    face: &Floats,
    means: &[Floats],
    matches: &BTreeSet<usize>,
    changed: &BTreeSet<usize>,
) -> Vec<usize> {
    let cosines = matches.union(changed).map(|place| (dot(face, &means[*place]), *place));
    let mut fitting: Vec<(f32, usize)> = cosines.filter(|(cosine, _)| *cosine >= SAME_MIN).collect();
    fitting.sort_by(|a, b| b.0.total_cmp(&a.0));
    fitting.into_iter().take(TRIES_MAX).map(|(_, place)| place).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::made_up;

    /// The labels of faces that each have a photo and an angle in a plane. Two fit up to 56 degrees.
    fn labels(faces: &[(u8, f32)]) -> Vec<Label> {
        let (mut groups, mut labels) = (Groups::default(), BTreeMap::new());
        for (number, (photo, degrees)) in faces.iter().enumerate() {
            let mut floats = [0.0; Vector::LENGTH];
            (floats[0], floats[1]) = degrees.to_radians().sin_cos();
            labels.extend(groups.add(&[((*photo, number), &Vector::from_floats(&floats).unwrap())]));
        }
        labels.into_values().collect()
    }

    #[test]
    fn groups_merge_by_their_means_and_not_by_a_chain() {
        assert_eq!(labels(&[(0, 0.0), (1, 56.0)]), [1, 1]);
        assert_eq!(labels(&[(0, 0.0), (1, 58.0)]), [1, 2]);
        assert_eq!(labels(&[(0, 0.0), (1, 58.0), (2, 35.0)]), [2, 2, 2]);
        assert_eq!(labels(&[(0, 0.0), (1, 100.0), (2, 55.0)]), [1, 2, 2]);
    }

    #[test]
    fn twins_in_one_photo_stay_apart() {
        assert_eq!(labels(&[(0, 0.0), (0, 20.0), (1, 18.0), (2, 3.0)]), [1, 2, 2, 1]);
    }

    #[test]
    fn a_removed_face_leaves_no_trace_in_the_mean() {
        let (mut groups, [kept, removed]) =
            (Groups::default(), [0, 1].map(|variant| made_up::vector(1, variant)));
        groups.add(&[((0, 0), &kept), ((1, 0), &removed)]);
        groups.remove(1, &removed, 1);
        assert!(dot(&groups.means[0], &kept.floats()) > 0.999);
        groups.remove(0, &kept, 1);
        assert_eq!(groups.means, [[0.0; Vector::LENGTH]]);
    }

    #[test]
    fn batches_and_restarts_change_nothing() {
        let person = |photo: u32| if photo.is_multiple_of(2) { photo % 40 } else { photo };
        let vectors: Vec<Vector> = (0..900).map(|photo| made_up::vector(person(photo), photo)).collect();
        let faces: Vec<_> = (0..).zip(&vectors).map(|(photo, vector)| ((photo, 0), vector)).collect();
        let at_once = Groups::default().add(&faces);
        let pairs: BTreeSet<_> = at_once.iter().map(|(face, label)| (person(face.0), label)).collect();
        assert_eq!((pairs.len(), at_once.values().collect::<BTreeSet<_>>().len()), (470, 470));

        let mut restarted = Groups::default();
        faces[..800].iter().for_each(|(face, vector)| restarted.restore(*face, vector, at_once[face]));
        for face in &faces[800..] {
            assert_eq!(restarted.add(&[*face]), BTreeMap::from([(face.0, at_once[&face.0])]));
        }
    }
}
