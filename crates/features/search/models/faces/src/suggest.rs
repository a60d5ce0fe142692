//! Compares faces with those that members have named, and suggests whose they are.
//!
//! The named faces of one person in one group are a *look*. A person has several, since children grow and beards come and go.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::face::{Floats, blend, dot};
use crate::matrix::for_each_match;
use crate::{Area, Face, Label, PERHAPS_MIN, SAME_MIN, Vector};

/// Only so many looks are compared, those with the most faces. That bounds the time, however many people a member names.
const LOOKS_MAX: usize = 2048;
/// A member's box and a face are the same if they share this much of the smaller one. Programs draw boxes of different sizes.
const COMMON_MIN: f32 = 0.5;
/// So many photos are compared with all looks at a time.
const BATCH_PHOTOS: usize = 128;

/// What is known of one photo. The caller gives each person a number.
#[derive(Default)]
pub struct Photo<'a> {
    /// Each with its group, if it has one.
    pub faces: Vec<(&'a Face, Option<Label>)>,
    /// Who is in it, as members say, and perhaps where.
    pub named: Vec<(usize, Option<Area>)>,
    /// Who is not in it, as members say.
    pub absent: Vec<usize>,
}

/// Whose a face is.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Verdict {
    /// A member has said that this person is in the photo.
    Named(usize),
    /// It looks like this person, by this cosine.
    Suggested(usize, f32),
    /// It looks like nobody who has a name.
    Unknown,
}

impl Verdict {
    /// Whether it is a suggestion that is often wrong, above all for babies. Somebody has to choose each such face.
    pub fn is_doubtful(self) -> bool {
        matches!(self, Verdict::Suggested(_, cosine) if cosine < SAME_MIN)
    }
}

/// A verdict for each face of each photo.
pub fn suggest(photos: &[Photo<'_>]) -> Vec<Vec<Verdict>> {
    let mut verdicts: Vec<Vec<Verdict>> = photos.iter().map(Photo::place_names).collect();
    let looks = Looks::new(photos, &verdicts);
    for (photos, verdicts) in photos.chunks(BATCH_PHOTOS).zip(verdicts.chunks_mut(BATCH_PHOTOS)) {
        let likenesses = looks.compare(photos, verdicts);
        for ((photo, verdicts), likenesses) in photos.iter().zip(verdicts).zip(likenesses) {
            photo.decide(likenesses, verdicts);
        }
    }
    verdicts
}

#[derive(Clone)]
struct Likeness {
    face: usize,
    person: usize,
    cosine: f32,
}

impl Photo<'_> {
    /// Finds the faces that members mean.
    fn place_names(&self) -> Vec<Verdict> {
        if let ([_], [(person, None)]) = (&self.faces[..], &self.named[..]) {
            return vec![Verdict::Named(*person)];
        }
        let mut verdicts = vec![Verdict::Unknown; self.faces.len()];
        for (person, drawn) in self.named.iter().filter_map(|(person, area)| Some((*person, (*area)?))) {
            let areas = self.faces.iter().map(|(face, _)| face.area).zip(&mut verdicts);
            let near =
                areas.filter(|(it, _)| it.common(drawn).size() >= COMMON_MIN * it.size().min(drawn.size()));
            if let Some((_, verdict)) = near.max_by(|a, b| a.0.overlap(drawn).total_cmp(&b.0.overlap(drawn)))
            {
                *verdict = Verdict::Named(person);
            }
        }
        verdicts
    }

    /// Gives each person at most one face, the likeliest first.
    fn decide(&self, mut likenesses: Vec<Likeness>, verdicts: &mut [Verdict]) {
        likenesses.sort_by(|a, b| b.cosine.total_cmp(&a.cosine));
        for Likeness { face, person, cosine } in likenesses {
            let is_theirs = |it: &Verdict| matches!(it, Verdict::Named(who) | Verdict::Suggested(who, _) if *who == person);
            if verdicts[face] != Verdict::Unknown
                || self.absent.contains(&person)
                || verdicts.iter().any(is_theirs)
            {
                continue;
            }
            match self.named.iter().find(|(who, _)| *who == person) {
                None => verdicts[face] = Verdict::Suggested(person, cosine),
                Some((_, None)) => verdicts[face] = Verdict::Named(person),
                // Their box is elsewhere.
                Some((_, Some(_))) => {}
            }
        }
    }
}

#[derive(Default)]
struct Looks {
    people: Vec<usize>,
    means: Vec<Floats>,
    /// The place of each group's largest look.
    of_group: BTreeMap<Label, usize>,
}

impl Looks {
    fn new(photos: &[Photo<'_>], verdicts: &[Vec<Verdict>]) -> Looks {
        let mut all: BTreeMap<(usize, Label), Vec<&Vector>> = BTreeMap::new();
        for ((face, group), verdict) in
            photos.iter().flat_map(|photo| &photo.faces).zip(verdicts.iter().flatten())
        {
            if let (Verdict::Named(person), Some(group)) = (verdict, group) {
                all.entry((*person, *group)).or_default().push(&face.vector);
            }
        }
        let (mut all, mut looks) = (Vec::from_iter(all), Looks::default());
        all.sort_by_key(|(_, vectors)| Reverse(vectors.len()));
        for (place, ((person, group), vectors)) in all.into_iter().take(LOOKS_MAX).enumerate() {
            let mut mean = [0.0; Vector::LENGTH];
            (1..)
                .zip(vectors)
                .for_each(|(count, vector)| blend(&mut mean, &vector.floats(), 1.0 / count as f32));
            looks.people.push(person);
            looks.means.push(mean);
            looks.of_group.entry(group).or_insert(place);
        }
        looks
    }

    /// For each photo, whom its unknown faces look like.
    fn compare(&self, photos: &[Photo<'_>], verdicts: &[Vec<Verdict>]) -> Vec<Vec<Likeness>> {
        let (mut likenesses, mut places, mut vectors) =
            (vec![Vec::new(); photos.len()], Vec::new(), Vec::new());
        let mut note = |(photo, face): (usize, usize), look: usize, cosine| {
            likenesses[photo].push(Likeness { face, person: self.people[look], cosine });
        };
        for (photo, verdicts) in verdicts.iter().enumerate() {
            for number in (0..verdicts.len()).filter(|number| verdicts[*number] == Verdict::Unknown) {
                let (face, group) = photos[photo].faces[number];
                let vector = face.vector.floats();
                // One named face speaks for all of its group. For those that are less like it, the suggestion is doubtful.
                if let Some(&look) = group.and_then(|group| self.of_group.get(&group)) {
                    note((photo, number), look, dot(&vector, &self.means[look]));
                }
                places.push((photo, number));
                vectors.push(vector);
            }
        }
        for_each_match(&vectors, &self.means, PERHAPS_MIN, |face, look, cosine| {
            note(places[face], look, cosine)
        });
        likenesses
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::made_up;

    fn face(person: u32, variant: u32, x: f32) -> Face {
        Face {
            area: Area { x, y: 0.2, width: 0.2, height: 0.2 },
            is_clear: true,
            vector: made_up::vector(person, variant),
        }
    }

    fn portrait(face: &Face, person: usize) -> Photo<'_> {
        Photo { faces: vec![(face, Some(person as Label))], named: vec![(person, None)], absent: vec![] }
    }

    #[test]
    fn what_members_say_goes_before_a_likeness() {
        let (twin, ann, stranger) = (face(1, 1, 0.1), face(1, 0, 0.4), face(2, 0, 0.7));
        let verdicts = |named: &[(usize, Option<Area>)], absent: &[usize]| {
            let faces = vec![(&twin, None), (&ann, None), (&stranger, None)];
            suggest(&[portrait(&ann, 7), Photo { faces, named: named.into(), absent: absent.into() }])
                .remove(1)
        };
        use Verdict::{Named, Suggested, Unknown};
        assert!(matches!(verdicts(&[], &[])[..], [Unknown, Suggested(7, _), Unknown]));
        assert_eq!(verdicts(&[], &[7]), [Unknown; 3]);
        assert_eq!(verdicts(&[(7, None)], &[]), [Unknown, Named(7), Unknown]);
        let whole_body = Area { x: 0.55, y: 0.1, width: 0.45, height: 0.9 };
        assert_eq!(verdicts(&[(7, Some(whole_body))], &[]), [Unknown, Unknown, Named(7)]);
        assert_eq!(verdicts(&[(7, Some(Area { y: 0.6, ..ann.area }))], &[]), [Unknown; 3]);
    }

    #[test]
    fn only_so_many_looks_are_compared() {
        let faces: Vec<Face> = (0..=LOOKS_MAX).map(|person| face(person as u32, 0, 0.0)).collect();
        let mut photos: Vec<Photo<'_>> =
            faces.iter().zip(0..).map(|(face, person)| portrait(face, person)).collect();
        photos.push(Photo {
            faces: faces[LOOKS_MAX - 1..].iter().map(|face| (face, None)).collect(),
            ..Photo::default()
        });
        assert!(matches!(suggest(&photos).pop().unwrap()[..], [Verdict::Suggested(..), Verdict::Unknown]));
    }
}
