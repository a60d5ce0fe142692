//! Which of two copies is the better one, and whether the other can go without a loss.

use std::cmp::{Ordering, Reverse};

use crdt::fact::Image;
use crdt::id::BlobHash;
use find::duplicates::Likeness;

use super::Doubt;
use crate::index::{CameraFacts, Position};
use node::stacks;
use node::stacks::{PartCounts, Stacks};

/// Programs round a position when they write it again. This is about 100 m.
const SAME_PLACE_DEGREES: f64 = 0.001;

/// An entry that may be a duplicate.
pub(super) struct Candidate {
    pub file: BlobHash,
    pub preview: Option<BlobHash>,
    pub added: u64,
    pub is_film: bool,
    /// `None` until they are read.
    pub facts: Option<CameraFacts>,
    is_damaged: bool,
    is_raw: bool,
    is_heic: bool,
    is_named_as_edit: bool,
    beneath: PartCounts,
    pixels: u64,
    size: u64,
    taken: Option<String>,
}

/// What becomes of two files that look alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    FirstIsBetter,
    SecondIsBetter,
    NoCopies,
    BothStay(Doubt),
}

impl Candidate {
    pub(super) fn of(image: Image, stacks: &Stacks) -> Option<Self> {
        let shape = image.shape.as_ref();
        let media = shape.map_or("", |shape| &shape.media);
        (image.version.is_none() && !stacks.is_beneath(&image.hash)).then(|| Self {
            file: image.hash,
            preview: image.preview.map(|preview| preview.hash),
            added: image.at,
            is_film: media.starts_with("video/") || media == "image/gif",
            facts: None,
            is_damaged: image.damaged,
            is_raw: stacks::is_raw(&image),
            is_heic: media == "image/heic",
            is_named_as_edit: is_name_of_edit(&image.name),
            beneath: stacks.place(&image.hash).map(|place| place.beneath).unwrap_or_default(),
            pixels: shape.map_or(0, |shape| u64::from(shape.width) * u64::from(shape.height)),
            size: image.size,
            taken: image.taken.clone(),
        })
    }

    /// Sorts the copy first that is likely to be the better one. It decides where nothing else does.
    pub(super) fn order(&self) -> impl Ord + use<> {
        // The copy with versions is the one that people work with.
        let rest = (self.pixels, self.beneath.versions > 0, self.is_unconverted(), self.size);
        (Reverse((self.origin(), rest)), self.added, self.file)
    }

    /// Signs of being what the camera wrote, the strongest first.
    fn origin(&self) -> [bool; 6] {
        let (has_camera, has_place) = (self.camera().is_some(), self.position().is_some());
        [
            !self.is_damaged,
            self.has_raw(),
            self.beneath.films > 0,
            !self.is_named_as_edit,
            has_camera,
            has_place,
        ]
    }

    /// Weaker signs: other programs drop the date, and make a JPEG of a HEIC.
    fn is_unconverted(&self) -> [bool; 2] {
        [self.taken.is_some(), self.is_heic]
    }

    fn has_raw(&self) -> bool {
        self.is_raw || self.beneath.raws > 0
    }

    fn camera(&self) -> Option<&str> {
        self.facts.as_ref()?.camera.as_deref()
    }

    fn position(&self) -> Option<Position> {
        self.facts.as_ref()?.position
    }

    /// Whether these are a RAW and the camera's JPEG that form no stack, as when two members added them.
    pub(super) fn is_pair_with(&self, other: &Self) -> bool {
        let photo = if self.is_raw { other } else { self };
        let is_one_moment = self.taken.is_some() && self.taken == other.taken;
        self.is_raw != other.is_raw && (is_one_moment || photo.camera().is_some())
    }

    /// `likeness` is that of this copy to the other.
    pub(super) fn weigh(&self, other: &Self, likeness: Likeness) -> Outcome {
        if self.facts.is_none() || other.facts.is_none() {
            return Outcome::BothStay(Doubt::Unread);
        }
        let Likeness { detail, is_toned, colour } = likeness;
        let rank = self.origin().cmp(&other.origin()).then(colour).then(match detail.filter(|_| !is_toned) {
            Some(detail) => detail.then(other.order().cmp(&self.order())),
            // Size does not tell an original from its edit.
            None => self.is_unconverted().cmp(&other.is_unconverted()),
        });
        let (better, worse, outcome) = match rank {
            Ordering::Greater => (self, other, Outcome::FirstIsBetter),
            Ordering::Less => (other, self, Outcome::SecondIsBetter),
            Ordering::Equal => return Outcome::BothStay(Doubt::Edited),
        };
        // A RAW is shown by the picture within it, which may be a thumbnail. A soft photo has no more detail than that to measure.
        let raw_is_shown_smaller = better.is_raw && better.pixels < worse.pixels / 2;
        let worse_shows_more = raw_is_shown_smaller || [detail, Some(colour)].contains(&Some(rank.reverse()));
        if worse_shows_more || !better.has_all_of(worse) { Outcome::BothStay(Doubt::Loss) } else { outcome }
    }

    /// Looks at what no note can hand on.
    fn has_all_of(&self, other: &Self) -> bool {
        let is_near = |one: Position, other: Position| {
            (one.latitude() - other.latitude()).hypot(one.longitude() - other.longitude())
                < SAME_PLACE_DEGREES
        };
        // A camera on a tripod takes the same picture at two times.
        let is_same_shot =
            self.camera() == other.camera() && (other.taken.is_none() || self.taken == other.taken);
        other.position().is_none_or(|theirs| self.position().is_some_and(|own| is_near(own, theirs)))
            && (other.camera().is_none() || is_same_shot)
            && (self.has_raw() || !other.has_raw())
            && (self.beneath.films > 0 || other.beneath.films == 0)
    }
}

/// `IMG_E1234.JPG`, `lake-edited.jpg` or `lake-Edit-2.tif`.
fn is_name_of_edit(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.strip_prefix("img_e").is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
        || name.split(|c: char| !c.is_alphabetic()).skip(1).any(|word| matches!(word, "edit" | "edited"))
}
