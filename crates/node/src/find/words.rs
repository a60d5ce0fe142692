//! Searches an album by words: names, captions, tags, people, comments, members, places, cameras and dates. `find::words` has the method.
//!
//! The texts are folded in one pass beside the loop, and kept until the album or the camera facts change. Files are known by their
//! numbers, since their hashes would take as much memory as all the rest.
//!
//! The first search after a change of the album, or after two minutes without a search, reads all words anew.

use std::collections::{BTreeMap, HashSet};
use std::sync::OnceLock;

use crdt::id::BlobHash;
use crdt::{Album, FileNumbers, Outline, note};
use find::words::{Answer, Catalog, Quality, QueryError, Texts};
pub use find::words::{Explanation, Field, Fields, Query, Reading};
use messages::{Code, Failure};

use super::index::LensFacts;
use super::photo::Photo;
use super::scope::{Marks, Scope, files_of, marks};
use super::{Kept, kinds, places};
use crate::run::{Handle, Snapshot, clock_ms, rfc3339};
use crate::stacks::{self, PhotoPeople, Reach};

/// If more than one in so many files is a hit, a list of all hashes is made sooner than each is looked up.
const FILES_PER_LOOKUP: usize = 16;
/// Numbers and times lie in another order than the entries. In short loops over a batch the processor waits for many at once.
const BATCH_ENTRIES: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hit {
    pub file: BlobHash,
    pub matched: Fields,
}

/// [`find::words::Found`], with files for its pictures.
#[derive(Debug)]
pub struct Found {
    /// The files that have all words, the best first.
    pub hits: Vec<Hit>,
    /// The query without dates, places and members: `dog` of `dog in Rome 2019`. It may be empty.
    pub rest: String,
    /// The files of these dates, places and members, by their hashes; `None` if the query names none.
    pub within: Option<Vec<Hit>>,
    pub explanation: Explanation,
    /// `rest` once for each alternative that `or` names.
    pub subjects: Vec<String>,
    /// What the query leaves out, as it was typed but without the negation.
    pub unwanted: Vec<String>,
    /// Those of them that may say what a picture shows.
    pub unwanted_subjects: Vec<String>,
    /// The files that are left out by their words, with what belongs to them.
    pub left_out: HashSet<BlobHash>,
}

/// The words of the scope that was searched last, with the number of each album's ops and the marks of the camera and lens facts.
pub(crate) type KeptWords = Kept<(Marks, [u64; 2]), AlbumWords>;

/// Reads what a person typed.
/// Fails: `usage` if it has no word; `too_large`.
pub fn parse(text: &str) -> Result<Query, Failure> {
    let today = time_number(&terminal::time::date(&rfc3339(clock_ms()))) as u32;
    Query::parse(text).map(|query| query.asked_on(today)).map_err(|error| {
        let (code, hint) = match error {
            QueryError::Empty => (Code::Usage, "for example: \0/search beach july 2024"),
            QueryError::TooLong => {
                (Code::TooLarge, "a few words find more, since an image must have all of them")
            }
        };
        Failure::new(code, error.to_string(), hint)
    })
}

/// Searches a scope, with the camera facts that the index has now. A file has the words of all its albums.
pub async fn search(handle: &Handle, scope: impl Into<Scope>, query: Query) -> Result<Found, Failure> {
    let search = move |node: &Snapshot, albums: &[&Album]| {
        let finding = &node.handle.finding;
        // An album that was read again after a failed write may have as many ops as before, but other ones.
        let state = (
            marks(albums, |album| album.received() ^ album.entries_mark().rotate_left(32)),
            [finding.index.cameras.mark(), finding.index.lenses.mark()],
        );
        finding.caches.words.get_or(state, || AlbumWords::new(node, albums)).search(node, albums, &query)
    };
    scope.into().read(handle, search).await
}

/// Whether the lens facts may matter to a query that was answered so.
pub fn may_need_lenses(query: &Query, found: &Found) -> bool {
    let asks_for_them = |quality: &Quality| matches!(quality, Quality::Selfie | Quality::Screenshot);
    !found.explanation.unmatched.is_empty() || query.qualities().iter().any(asks_for_them)
}

/// That reads every entry, so it is done only for a query that asks.
fn files_with(quality: Quality, node: &Snapshot, album: &Album) -> Vec<BlobHash> {
    let images_where = |has: &dyn Fn(&crdt::fact::Image) -> bool| {
        album.entries().filter(|(image, _)| has(image)).map(|(image, _)| image.hash).collect()
    };
    let lenses_where = |has: &dyn Fn(&LensFacts) -> bool| {
        let mut files = Vec::new();
        node.handle
            .finding
            .index
            .lenses
            .for_each(|row| files.extend(row.value.filter(has).map(|_| row.file)));
        files
    };
    match quality {
        Quality::Selfie => lenses_where(&LensFacts::is_front_camera),
        Quality::Screenshot => {
            let mut files: Vec<BlobHash> = images_where(&kinds::is_named_as_screenshot);
            files.extend(lenses_where(&|facts| facts.is_screenshot));
            files
        }
        Quality::Panorama => images_where(&kinds::is_panorama),
        Quality::Film => {
            let stacks = stacks::current(node, album);
            images_where(&|image| {
                image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("video/"))
                    && stacks.photo_of_pair(&image.hash).is_none()
            })
        }
        Quality::Raw => images_where(&stacks::is_raw),
        // `unrated` finds all other files. The RAW or a version of a rated photo must not bring that photo back among them.
        Quality::Stars(0) => {
            let stacks = stacks::current(node, album);
            let is_rated = |file: &BlobHash| album.rating(file).and_then(|it| it.mean()).is_some();
            let has_rated_top = |file: &BlobHash| stacks.top_above(file).is_some_and(|top| is_rated(&top));
            album.files().filter(|file| is_rated(file) || has_rated_top(file)).collect()
        }
        Quality::Stars(stars) => {
            let has_stars =
                |file: &BlobHash| album.rating(file).and_then(|it| it.mean()) >= Some(stars.into());
            album.files().filter(has_stars).collect()
        }
    }
}

/// What the albums themselves say of their files.
fn catalog_of(node: &Snapshot, albums: &[&Album], numbers: &FileNumbers) -> Catalog {
    const UNSEEN: u64 = u64::MAX;
    let (mut times, mut texts) = (vec![UNSEEN; numbers.count()], Texts::with_capacity(numbers.count()));
    let mut by_member = BTreeMap::<_, Vec<_>>::new();
    let mut entries = albums.iter().flat_map(|album| album.entry_refs()).peekable();
    while entries.peek().is_some() {
        let dated = entries.by_ref().take(BATCH_ENTRIES).map(|entry| {
            let Outline { file, taken, .. } = entry.outline();
            (entry, file, taken.as_deref().map_or(0, time_number))
        });
        let dated = Vec::from_iter(dated);
        let batch = Vec::from_iter(dated.iter().filter_map(|it| Some((numbers.number_of(&it.1)?, it))));
        for &(number, (_, file, time)) in &batch {
            let known = &mut times[number as usize];
            if *known == UNSEEN {
                *known = *time;
            } else if *known != *time {
                *known = Photo::among(albums, *file).taken().as_deref().map_or(0, time_number);
            }
        }
        for (number, (entry, ..)) in batch {
            texts.add(number, Field::Name, entry.name());
            by_member.entry(entry.added_by()).or_default().push(number);
        }
    }
    for (file, field, text) in albums.iter().flat_map(|album| album.words()) {
        let field = match field {
            note::Field::Caption => Field::Caption,
            note::Field::Tag => Field::Tag,
            _ => Field::Comment,
        };
        if let Some(number) = numbers.number_of(&file) {
            texts.add(number, field, text);
        }
    }
    let mut catalog = Catalog::new(times, texts);
    for (member, added) in by_member {
        catalog.add_label(Field::Member, [node.name_of(&member).as_str()], added);
    }
    for album in albums {
        let people = PhotoPeople::of(node, album);
        for person in album.people().all().iter().filter(|person| !person.is_hidden) {
            let names = [&person.name[..]].into_iter().chain(person.merged_names());
            let files = people.files_with(person).into_iter().filter_map(|file| numbers.number_of(&file));
            catalog.add_label(Field::Person, names, files.collect());
        }
    }
    catalog
}

/// The files that are left out, and those that would bring the same photo back into a list. What people have written about one file
/// of a stack is about the photo. But `-raw` leaves out only the RAW.
pub fn with_their_stacks(node: &Snapshot, albums: &[&Album], left_out: &[Hit]) -> HashSet<BlobHash> {
    let mut files: HashSet<BlobHash> = left_out.iter().map(|hit| hit.file).collect();
    if files.is_empty() {
        return files;
    }

    let is_about_photo =
        |field: Field| matches!(field, Field::Caption | Field::Tag | Field::Comment | Field::Person);
    let described = left_out.iter().filter(|hit| hit.matched.iter().any(is_about_photo));
    for album in albums {
        let stacks = stacks::current(node, album);
        files.extend(stacks.others(left_out.iter().map(|hit| hit.file), Reach::Beneath));
        files.extend(stacks.others(described.clone().map(|hit| hit.file), Reach::Whole));
    }
    files
}

/// `YYYY-MM-DDTHH:MM:SS` as the number `YYYYMMDDHHMMSS`.
fn time_number(text: &str) -> u64 {
    text.bytes()
        .filter(u8::is_ascii_digit)
        .take(14)
        .fold(0, |number, digit| number * 10 + u64::from(digit - b'0'))
}

pub(crate) struct AlbumWords {
    numbers: FileNumbers,
    /// By number; only after a search with many hits.
    files: OnceLock<Vec<BlobHash>>,
    catalog: Catalog,
}

impl AlbumWords {
    fn new(node: &Snapshot, albums: &[&Album]) -> Self {
        let (atlas, numbers) = (places::current_atlas(node, albums), FileNumbers::of(albums));
        let mut catalog = catalog_of(node, albums, &numbers);
        catalog.set_southern(&atlas.southern_files(&numbers));
        for (names, of_place) in atlas.files_by_names(&numbers) {
            catalog.add_label(Field::Place, names.all(), of_place);
        }
        let mut by_camera = BTreeMap::<_, Vec<_>>::new();
        node.handle.finding.index.cameras.for_each_in(albums, &numbers, |number, row| {
            if let Some(camera) = row.value.and_then(|facts| facts.camera) {
                by_camera.entry(camera).or_default().push(number as u32);
            }
        });
        node.handle.finding.index.lenses.for_each_in(albums, &numbers, |number, row| {
            if let Some(lens) = row.value.and_then(|facts| facts.lens) {
                by_camera.entry(lens).or_default().push(number as u32);
            }
        });
        for (camera, of_camera) in by_camera {
            catalog.add_label(Field::Camera, [camera.as_str()], of_camera);
        }
        Self { numbers, files: OnceLock::new(), catalog }
    }

    fn search(&self, node: &Snapshot, albums: &[&Album], query: &Query) -> Found {
        let mut qualities = BTreeMap::new();
        for quality in query.qualities() {
            let mut has = vec![false; self.numbers.count()];
            let files = albums.iter().flat_map(|album| files_with(quality, node, album));
            files
                .filter_map(|file| self.numbers.number_of(&file))
                .for_each(|number| has[number as usize] = true);
            qualities.insert(quality, has);
        }
        let has = |picture: u32, quality| qualities.get(&quality).is_some_and(|has| has[picture as usize]);
        let Answer { found, explanation, subjects, unwanted, unwanted_subjects, left_out, .. } =
            self.catalog.answer(query, &has);

        let left_out = with_their_stacks(node, albums, &self.with_files(albums, &left_out));
        let mut hits = self.with_files(albums, &found.hits);
        if !left_out.is_empty() {
            hits.retain(|hit| !left_out.contains(&hit.file));
        }

        let within = found.within.map(|within| self.with_files(albums, &within));
        Found { hits, rest: found.rest, within, explanation, subjects, unwanted, unwanted_subjects, left_out }
    }

    fn with_files(&self, albums: &[&Album], hits: &[find::words::Hit]) -> Vec<Hit> {
        if hits.len() > self.numbers.count() / FILES_PER_LOOKUP {
            self.files.get_or_init(|| files_of(albums));
        }
        let file = |number: u32| match self.files.get() {
            Some(files) => files.get(number as usize).copied(),
            None => self.numbers.file(albums, number),
        };
        hits.iter().filter_map(|hit| Some(Hit { file: file(hit.picture)?, matched: hit.matched })).collect()
    }
}
