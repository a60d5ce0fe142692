//! Finds *pairs*: a photo with the RAW of the same shot, or with the film of a Live Photo. Cameras give both files one *stem*, the
//! name without its ending. But every camera has an `IMG_0001`, so the files must also be of one sender and one moment.

use std::hash::{BuildHasher as _, RandomState};
use std::time::UNIX_EPOCH;

use crdt::Album;
use crdt::fact::Image;
use crdt::id::{BlobHash, UserId};

use super::Part;

/// How far apart the times of a pair may be, in seconds. The film of a Live Photo begins before the photo.
const APART_SECONDS_MAX: u64 = 5;
/// The film of a Live Photo lasts three seconds. A larger one is never hidden beneath a photo.
const FILM_BYTES_MAX: u64 = 32_000_000;
/// Among more files of one member with one stem no pairs are sought, as each is held against each.
const STEM_FILES_MAX: usize = 400;
/// Time zones differ from UTC by quarters of an hour, and by at most 14 hours.
const ZONE_STEP_SECONDS: u64 = 15 * 60;
const ZONE_SECONDS_MAX: u64 = 14 * 60 * 60;

#[derive(Default)]
pub(super) struct PairFinder {
    hasher: RandomState,
    files: Vec<Candidate>,
}

struct Candidate {
    /// A hash of the stem and of who added the file.
    group: u64,
    file: BlobHash,
    added_by: UserId,
    /// `Top` for a photo.
    part: Part,
    /// All files of one import have the same.
    added_ms: u64,
    /// As the album has it now, and as the camera wrote it. People and sidecars often mend the date of only one file.
    taken_seconds: Option<[u64; 2]>,
}

impl PairFinder {
    pub(super) fn add(&mut self, image: &Image, added_by: UserId, unmended: Option<&str>) {
        let Some((_, ending)) = image.name.rsplit_once('.') else { return };
        let Some(part) = part_of(image, ending) else { return };
        self.files.push(Candidate {
            group: self.hasher.hash_one((stem(&image.name), added_by.0)),
            file: image.hash,
            added_by,
            part,
            added_ms: image.at,
            taken_seconds: image
                .taken
                .as_deref()
                .map(|now| [now, unmended.unwrap_or(now)].map(seconds_since_1970)),
        });
    }

    /// Each RAW and film that has a photo, with its part and that photo.
    pub(super) fn finish(mut self, album: Option<&Album>) -> Vec<(BlobHash, Part, BlobHash)> {
        let mut pairs = Vec::new();
        if self.files.iter().all(|file| file.part == Part::Top) {
            return pairs;
        }
        self.files.sort_unstable_by_key(|file| file.group);
        for of_member in self.files.chunk_by_mut(|one, other| one.group == other.group) {
            if !(2..=STEM_FILES_MAX).contains(&of_member.len()) {
                continue;
            }

            // What guests and visitors send is added in the name of their link's maker, so the group is divided by its senders.
            for file in of_member.iter_mut() {
                let guest =
                    album.and_then(|album| album.guest_behind(&file.file, file.added_ms, file.added_by));
                file.group = self.hasher.hash_one(guest.map(|guest| (guest.link, guest.browser)));
            }
            of_member.sort_unstable_by_key(|file| file.group);

            for of_sender in of_member.chunk_by(|one, other| one.group == other.group) {
                pair_within(of_sender, &mut pairs);
            }
        }
        pairs
    }
}

fn pair_within(group: &[Candidate], pairs: &mut Vec<(BlobHash, Part, BlobHash)>) {
    let photos = || group.iter().filter(|file| file.part == Part::Top);
    let (mut paired, mut unpaired) = (Vec::new(), Vec::new());
    for other in group.iter().filter(|file| file.part != Part::Top) {
        let distances = photos().filter_map(|photo| Some((seconds_apart(photo, other)?.min()?, photo.file)));
        match distances.min().filter(|(seconds, _)| *seconds <= APART_SECONDS_MAX) {
            Some((_, photo)) => paired.push((other.file, other.part, photo)),
            None => unpaired.push(other),
        }
    }
    // Where the times cannot tell, the files must have come in one import, and leave no choice.
    for other in &unpaired {
        let is_with_it = |file: &&Candidate| file.added_ms == other.added_ms;
        let is_free =
            |photo: &&Candidate| !paired.iter().any(|pair| (pair.1, pair.2) == (other.part, photo.file));
        if unpaired.iter().copied().filter(is_with_it).filter(|file| file.part == other.part).count() > 1 {
            continue;
        }
        let mut fitting =
            photos().filter(is_with_it).filter(|photo| may_be_one_moment(photo, other)).filter(is_free);
        if let (Some(photo), None) = (fitting.next(), fitting.next()) {
            pairs.push((other.file, other.part, photo.file));
        }
    }
    pairs.append(&mut paired);
}

/// What the names of a pair's files have in common, in small letters. Besides the ending, they may differ as these do:
///
/// | photo | RAW or film |
/// |---|---|
/// | `PXL_1.RAW-01.COVER.jpg` | `PXL_1.RAW-02.ORIGINAL.dng` |
/// | `PXL_1.MP.jpg` | `PXL_1.MP` |
/// | `IMG_1.HEIC` | `IMG_1_HEVC.MOV`, `IMG_1.HEIC.MOV` |
pub fn stem(name: &str) -> String {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem).to_ascii_lowercase();
    // Exports put the number of a namesake before the last ending: `PXL_1.MP(1).jpg`, `PXL_1(1).MP`.
    let (stem, number) = stem.split_at(stem.rfind('(').filter(|_| stem.ends_with(')')).unwrap_or(stem.len()));
    let stem = stem.split_once(".raw-0").map_or(stem, |(stem, _)| stem).trim_end();
    let marks = [".mp", "_hevc", ".heic", ".jpg", ".jpeg"];
    [marks.iter().find_map(|mark| stem.strip_suffix(mark)).unwrap_or(stem), number].concat()
}

/// By the album's dates, and by the camera's.
fn seconds_apart(one: &Candidate, other: &Candidate) -> Option<impl Iterator<Item = u64>> {
    Some(one.taken_seconds?.into_iter().zip(other.taken_seconds?).map(|(one, other)| one.abs_diff(other)))
}

/// A file may have lost its date, and a film often states only UTC.
fn may_be_one_moment(photo: &Candidate, other: &Candidate) -> bool {
    seconds_apart(photo, other).is_none_or(|mut apart| other.part == Part::Film && apart.any(is_zone))
}

fn is_zone(seconds: u64) -> bool {
    seconds <= ZONE_SECONDS_MAX + APART_SECONDS_MAX
        && (seconds + APART_SECONDS_MAX) % ZONE_STEP_SECONDS <= 2 * APART_SECONDS_MAX
}

/// Whether the dates of two files allow that they are of one shot.
pub fn may_be_one_shot(one: &Image, other: &Image) -> bool {
    let has_film = [one, other].iter().flat_map(|it| &it.shape).any(|it| it.media.starts_with("video/"));
    one.taken.as_deref().zip(other.taken.as_deref()).is_none_or(|(one, other)| {
        let apart = seconds_since_1970(one).abs_diff(seconds_since_1970(other));
        apart <= APART_SECONDS_MAX || has_film && is_zone(apart)
    })
}

/// Whether it is a camera's RAW file.
pub fn is_raw(image: &Image) -> bool {
    // Without an ending, a TIFF is taken for what it says.
    part_of(image, image.name.rsplit_once('.').map_or("tif", |(_, ending)| ending)) == Some(Part::Raw)
}

/// Whether a file of this type may be a RAW or a film.
pub fn may_lie_beneath(media: &str) -> bool {
    ["video/", "image/x-", "image/tiff"].iter().any(|start| media.starts_with(start))
}

fn part_of(image: &Image, ending: &str) -> Option<Part> {
    match image.shape.as_ref()?.media.split_once('/')? {
        ("video", "quicktime" | "mp4") => (image.size <= FILM_BYTES_MAX).then_some(Part::Film),
        // Only the types of RAW files are not registered.
        ("image", kind) if kind.starts_with("x-") => Some(Part::Raw),
        // Most RAW files are built like a TIFF, and a program that does not know the maker takes them for one.
        ("image", "tiff") if !ending.to_ascii_lowercase().starts_with("tif") => Some(Part::Raw),
        ("image", _) => Some(Part::Top),
        _ => None,
    }
}

/// Earlier times count as 0: no camera that makes pairs is older.
fn seconds_since_1970(taken: &str) -> u64 {
    let time =
        humantime::parse_rfc3339_weak(taken).ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    time.map_or(0, |time| time.as_secs())
}
