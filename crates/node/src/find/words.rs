//! Searches an album by words: names, captions, tags, people, comments, members, places, cameras and dates. `find::words` has the method.
//!
//! The loop only copies the album's texts. They are folded and searched beside it, and kept until the album or the camera facts change.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crdt::id::BlobHash;
use crdt::{Album, note};
use find::words::{Catalog, Quality, QueryError, Texts};
pub use find::words::{Explanation, Field, Fields, Query, Reading};
use messages::{Code, Failure};

use super::places::{self, Atlas};
use super::scope::{Marks, Scope, entries_of};
use super::{Kept, index};
use crate::blobs::blocking;
use crate::run::{Handle, Node, clock_ms, rfc3339};
use crate::stacks::{self, Stacks};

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
}

/// The words of the scope that was searched last, with the number of each album's ops and the mark of the camera facts.
pub(crate) type KeptWords = Kept<(Marks, u64), AlbumWords>;

/// Reads what a person typed.
/// Fails: `usage` if it has no word; `too_large`.
pub fn parse(text: &str) -> Result<Query, Failure> {
    let today = time_number(&terminal::time::date(&rfc3339(clock_ms()))) as u32;
    Query::parse(text).map(|query| query.asked_on(today)).map_err(|error| {
        let (code, hint) = match error {
            QueryError::Empty => (Code::Usage, "for example: /search beach july 2024"),
            QueryError::TooLong => {
                (Code::TooLarge, "a few words find more, since an image must have all of them")
            }
        };
        Failure::new(code, error.to_string(), hint)
    })
}

/// Searches a scope, with the camera facts that the index has now. A file has the words of all its albums.
pub async fn search(handle: &Handle, scope: impl Into<Scope>, query: Query) -> Result<Found, Failure> {
    let scope = scope.into();
    let marks = scope.marks(handle, Album::received).await?;
    let (kept, state) = (&handle.finding.caches.words, (marks, index::of(handle).cameras.mark()));
    let words = match kept.get(&state) {
        Some(words) => words,
        None => {
            // The atlas is made beside the loop while that copies the texts.
            let (atlas, copied) =
                tokio::try_join!(places::atlas(handle, scope.clone()), scope.read(handle, Copied::of))?;
            let words = Arc::new(blocking(move || AlbumWords::new(copied, &atlas)).await);
            kept.set(state, words.clone());
            words
        }
    };
    let mut qualities = BTreeMap::new();
    for quality in query.qualities() {
        let files = scope.read(handle, move |node, albums| {
            albums
                .iter()
                .flat_map(|album| files_with(quality, album, &stacks::current(node, album)))
                .collect()
        });
        qualities.insert(quality, files.await?);
    }
    Ok(blocking(move || words.search(&query, &qualities)).await)
}

/// That reads every entry, so it is done only for a query that asks.
fn files_with(quality: Quality, album: &Album, stacks: &Stacks) -> HashSet<BlobHash> {
    let images_where = |has: &dyn Fn(&crdt::fact::Image) -> bool| {
        album.entries().filter(|(image, _)| has(image)).map(|(image, _)| image.hash).collect()
    };
    match quality {
        Quality::Film => images_where(&|image| {
            image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("video/"))
                && stacks.photo_of_pair(&image.hash).is_none()
        }),
        Quality::Raw => images_where(&stacks::is_raw),
        Quality::Stars(stars) => {
            let has_stars =
                |file: &BlobHash| album.rating(file).and_then(|it| it.mean()) >= Some(stars.into());
            album.glances().map(|glance| glance.file).filter(has_stars).collect()
        }
    }
}

/// An album's files, sorted. A file's number is its place among them.
#[derive(Default)]
struct Files {
    hashes: Vec<BlobHash>,
    /// The first bytes of each hash. These fit the processor's cache, and the hashes do not.
    prefixes: Vec<u32>,
}

impl Files {
    /// Returns whether the file is another than the last one.
    fn push(&mut self, file: BlobHash) -> bool {
        let is_new = self.hashes.last() != Some(&file);
        if is_new {
            self.hashes.push(file);
            self.prefixes.push(prefix_of(&file));
        }
        is_new
    }

    fn number_of(&self, file: &BlobHash) -> Option<u32> {
        let prefix = prefix_of(file);
        let first = self.prefixes.partition_point(|other| *other < prefix);
        let number =
            if self.hashes.get(first)? == file { first } else { self.hashes.binary_search(file).ok()? };
        Some(number as u32)
    }
}

fn prefix_of(BlobHash([a, b, c, d, ..]): &BlobHash) -> u32 {
    u32::from_be_bytes([*a, *b, *c, *d])
}

/// What an album says of its files.
#[derive(Default)]
struct Copied {
    files: Files,
    times: Vec<u64>,
    texts: Texts,
    /// Each member's name, and what they added.
    members: Vec<(String, Vec<u32>)>,
    /// Each person's names, and what they are in.
    people: Vec<(Vec<String>, Vec<u32>)>,
}

impl Copied {
    fn of(node: &Node, albums: &[&Album]) -> Self {
        let (mut copied, mut by_member) = (Self::default(), BTreeMap::<_, Vec<_>>::new());
        let mut glances: Vec<_> = albums.iter().flat_map(|album| album.named_glances()).collect();
        glances.sort_by_key(|(glance, ..)| glance.file);
        for (glance, name, member) in glances {
            let time = glance.taken.as_deref().map_or(0, time_number);
            if copied.files.push(glance.file) {
                copied.times.push(time);
            } else if let Some(other) = copied.times.last_mut().filter(|other| **other != time) {
                let first = entries_of(albums, &glance.file).into_iter().next();
                *other = first.and_then(|(_, view)| view.image.taken).as_deref().map_or(0, time_number);
            }
            let number = copied.times.len() as u32 - 1;
            copied.texts.add(number, Field::Name, name);
            by_member.entry(member).or_default().push(number);
        }
        for (file, field, text) in albums.iter().flat_map(|album| album.words()) {
            let field = match field {
                note::Field::Caption => Field::Caption,
                note::Field::Tag => Field::Tag,
                _ => Field::Comment,
            };
            if let Some(number) = copied.files.number_of(&file) {
                copied.texts.add(number, field, text);
            }
        }
        for person in albums.iter().flat_map(|album| album.people().all()).filter(|person| !person.is_hidden)
        {
            let names = [&person.name[..]].into_iter().chain(person.merged_names()).map(str::to_owned);
            let numbers = person.files.iter().filter_map(|file| copied.files.number_of(file));
            copied.people.push((names.collect(), numbers.collect()));
        }
        copied.members =
            by_member.into_iter().map(|(user, numbers)| (node.name_of(&user), numbers)).collect();
        copied
    }
}

/// `YYYY-MM-DDTHH:MM:SS` as the number `YYYYMMDDHHMMSS`.
fn time_number(text: &str) -> u64 {
    text.bytes()
        .filter(u8::is_ascii_digit)
        .take(14)
        .fold(0, |number, digit| number * 10 + u64::from(digit - b'0'))
}

pub(crate) struct AlbumWords {
    files: Vec<BlobHash>,
    catalog: Catalog,
}

impl AlbumWords {
    fn new(Copied { files, times, texts, members, people }: Copied, atlas: &Atlas) -> Self {
        let mut catalog = Catalog::new(times, texts);
        let numbers_of =
            |some: &[BlobHash]| Vec::from_iter(some.iter().filter_map(|file| files.number_of(file)));
        catalog.set_southern(&numbers_of(&atlas.southern_files()));
        for (name, numbers) in members {
            catalog.add_label(Field::Member, [name.as_str()], numbers);
        }
        for (names, numbers) in people {
            catalog.add_label(Field::Person, names.iter().map(String::as_str), numbers);
        }
        for (names, of_place) in atlas.files_by_names() {
            catalog.add_label(Field::Place, names.all(), numbers_of(&of_place));
        }
        for (camera, of_camera) in atlas.files_by_camera() {
            catalog.add_label(Field::Camera, [camera.as_str()], numbers_of(of_camera));
        }
        Self { files: files.hashes, catalog }
    }

    fn search(&self, query: &Query, qualities: &BTreeMap<Quality, HashSet<BlobHash>>) -> Found {
        let has = |picture: u32, quality| {
            qualities.get(&quality).is_some_and(|files| files.contains(&self.files[picture as usize]))
        };
        let (find::words::Found { hits, rest, within }, explanation) = self.catalog.search_with(query, &has);
        let with_file =
            |hit: find::words::Hit| Hit { file: self.files[hit.picture as usize], matched: hit.matched };
        let with_files = |hits: Vec<_>| hits.into_iter().map(with_file).collect();
        Found { hits: with_files(hits), rest, within: within.map(with_files), explanation }
    }
}
