//! Searches an album by words: names, captions, tags, people, comments, members, places, cameras and dates. `find::words` has the method.
//!
//! The texts are folded in one pass beside the loop, and kept until the album or the camera facts change. Files are known by their
//! numbers, since their hashes would take as much memory as all the rest.
//!
//! The first search after a change of the album's entries, or after two minutes without a search, reads all words anew. After a change
//! of captions, tags, comments or people it reads only these.

use std::collections::{BTreeMap, HashSet};
use std::sync::OnceLock;

use crate::Finding;
use crdt::id::{BlobHash, UserId};
use crdt::{Album, FileNumbers, Outline, note};
use find::words::{Answer, Catalog, Quality, QueryError, Rater, Texts};
pub use find::words::{Explanation, Field, Fields, Query, Reading};
use messages::{Code, Failure};
use parking_lot::Mutex;

use crate::index::LensFacts;
use crate::places::NumberOf;
use crate::{kinds, places};
use node::photos::Kept;
use node::photos::Photos;
use node::photos::photo::Photo;
use node::photos::pool::Pool;
use node::photos::scope::{Marks, Scope, files_of, marks};
use node::photos::stars::MergedRatings;
use node::run::{Handle, Snapshot, clock_ms, rfc3339};
use node::stacks;
use node::stacks::Reach;

/// If more than one in so many files is a hit, a list of all hashes is made sooner than each is looked up.
const FILES_PER_LOOKUP: usize = 16;
/// Numbers and times lie in another order than the entries. In short loops over a batch the processor waits for many at once.
const BATCH_ENTRIES: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hit {
    pub file: BlobHash,
    pub matched: Fields,
}

/// An [`Answer`], with files for its pictures.
#[derive(Debug)]
pub struct Found {
    /// The files that have all words, the best first.
    pub hits: Vec<Hit>,
    /// The files of the dates, places and members, by their hashes; `None` if the query names none.
    pub within: Option<Vec<Hit>>,
    pub explanation: Explanation,
    /// The query without dates, places and members, once for each alternative that `or` names: `dog` of `dog in Rome 2019`.
    pub subjects: Vec<String>,
    /// What the query leaves out, as it was typed but without the negation.
    pub unwanted: Vec<String>,
    /// Those of them that may say what a picture shows.
    pub unwanted_subjects: Vec<String>,
    /// The files that are left out by their words, with what belongs to them.
    pub left_out: HashSet<BlobHash>,
    /// Where the words that leave them out were found.
    pub left_out_by: Fields,
}

impl Found {
    /// Those of `unwanted` that leave nothing out.
    pub fn unwanted_in_vain(&self) -> Vec<String> {
        self.unwanted.iter().filter(|words| self.explanation.unmatched.contains(words)).cloned().collect()
    }
}

/// The words of the scope that was searched last, with the marks of the albums' entries and of the camera and lens facts, and with the
/// members' names.
pub(crate) type KeptWords = Kept<(Marks, [u64; 2], Members), AlbumWords>;

/// All who are or were members, with their names.
type Members = Vec<(UserId, String)>;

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
    let scope: Scope = scope.into();
    let is_library = scope.is_library;

    let search = move |node: &Snapshot, albums: &[&Album]| {
        let finding = &node.handle.feature::<Finding>();
        let asks_for_stars =
            query.qualities().iter().any(|quality| matches!(quality, Quality::Stars(..) | Quality::Rated(_)));
        let merged = (asks_for_stars && is_library)
            .then(|| MergedRatings::of(&Photos::new(node, albums.to_vec(), true)));
        let pools: Vec<Pool<'_>> =
            albums.iter().map(|album| Pool::of_album(node, album).with_ratings(merged.as_ref())).collect();
        let members = members_of(&pools);

        let index_marks = [finding.index.cameras.mark(), finding.index.lenses.mark()];
        let state = (marks(albums, Album::entries_mark), index_marks, members.clone());
        let words = finding.caches.words.get_or(state, || AlbumWords::new(node, albums, &pools));

        let files = |hits: &[find::words::Hit]| words.with_files(albums, hits);
        let number_of = |file: &BlobHash| words.numbers.number_of(file);
        let searched = Searched { pools: &pools, count: words.numbers.count(), number_of: &number_of };

        let (notes_read, catalog) = &mut *words.catalog.lock();
        let notes_now = marks(albums, Album::notes_mark);
        if *notes_read != notes_now {
            searched.renew_notes(catalog);
            *notes_read = notes_now;
        }
        searched.search(catalog, members, query, &files)
    };
    scope.read(handle, search).await
}

/// Searches a pool of removed entries. They are few and seldom searched, so their words are not kept. This blocks.
pub fn search_removed(pool: &Pool<'_>, query: Query) -> Found {
    let mut files = pool.files();
    files.sort_unstable();
    files.dedup();
    let number_of = |file: &BlobHash| files.binary_search(file).ok().map(|position| position as u32);

    let (mut times, mut texts) = (vec![0; files.len()], Texts::default());
    let mut added = BTreeMap::<_, Vec<_>>::new();
    for view in pool.removed.unwrap_or_default() {
        let Some(number) = number_of(&view.image.hash) else { continue };
        times[number as usize] = view.image.taken.as_deref().map_or(0, time_number);
        texts.add(number, Field::Name, &view.image.name);
        added.entry(view.added_by).or_default().push(number);
    }

    let index = &pool.node.handle.feature::<Finding>().index;
    let mut by_camera = BTreeMap::new();
    index.cameras.for_each_of(&files, |number, row| {
        note_camera(&mut by_camera, number, row.value.and_then(|facts| facts.camera));
    });
    index.lenses.for_each_of(&files, |number, row| {
        note_camera(&mut by_camera, number, row.value.and_then(|facts| facts.lens));
    });

    let searched = Searched { pools: std::slice::from_ref(pool), count: files.len(), number_of: &number_of };
    let mut catalog = searched.catalog(pool.node, EntryWords { times, texts, added }, by_camera);
    searched.renew_notes(&mut catalog);
    let with_file = |hit: &find::words::Hit| Hit { file: files[hit.picture as usize], matched: hit.matched };
    searched.search(&catalog, members_of(searched.pools), query, &|hits| hits.iter().map(with_file).collect())
}

fn members_of(pools: &[Pool<'_>]) -> Members {
    let mut members = BTreeMap::new();
    for Pool { node, album, .. } in pools {
        for user in album.members().map(|member| member.user).chain(album.carried_authors()) {
            members.entry(user).or_insert_with(|| node.name_of(&user));
        }
    }
    members.into_iter().collect()
}

/// Whether the lens facts may matter to a query that was answered so.
pub fn may_need_lenses(query: &Query, found: &Found) -> bool {
    let asks_for_them = |quality: &Quality| matches!(quality, Quality::Selfie | Quality::Screenshot);
    !found.explanation.unmatched.is_empty() || query.qualities().iter().any(asks_for_them)
}

/// That reads every entry, so it is done only for a query that asks.
fn files_with(quality: Quality, pool: &Pool<'_>, members: &Members) -> Vec<BlobHash> {
    let lenses_where = |has: &dyn Fn(&LensFacts) -> bool| {
        let (lenses, mut files) = (&pool.node.handle.feature::<Finding>().index.lenses, Vec::new());
        lenses.for_each(|row| files.extend(row.value.filter(has).map(|_| row.file)));
        files
    };
    match quality {
        Quality::Selfie => lenses_where(&LensFacts::is_front_camera),
        Quality::Screenshot => {
            let mut files: Vec<BlobHash> = pool.files_where(&kinds::is_named_as_screenshot);
            files.extend(lenses_where(&|facts| facts.is_screenshot));
            files
        }
        Quality::Panorama => pool.files_where(&kinds::is_panorama),
        Quality::Film => pool.files_where(&|image| {
            image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("video/"))
                && pool.stacks().photo_of_pair(&image.hash).is_none()
        }),
        Quality::Raw => pool.files_where(&stacks::is_raw),
        Quality::Rated(rater) => {
            let me = pool.node.user();
            let counts = |user: &UserId| match rater {
                Rater::Anybody => true,
                Rater::Me => Some(*user) == me,
                Rater::Member(position) => *user == members[position].0,
            };
            pool.rated_files(&counts).into_iter().collect()
        }
        Quality::Stars(stars, rater) => {
            let has_stars_of = |user: UserId, file: &BlobHash| pool.stars_of(user, file) >= Some(stars);
            let has_stars = |file: &BlobHash| match rater {
                Rater::Anybody => pool.has_stars(file, stars.into()),
                Rater::Me => pool.node.user().is_some_and(|me| has_stars_of(me, file)),
                Rater::Member(position) => has_stars_of(members[position].0, file),
            };
            pool.files().into_iter().filter(has_stars).collect()
        }
        Quality::Captioned => pool.captioned_files().into_iter().collect(),
    }
}

/// What the entries themselves say of their files, which are known by their numbers.
struct EntryWords {
    times: Vec<u64>,
    texts: Texts,
    /// By the member who added them.
    added: BTreeMap<UserId, Vec<u32>>,
}

/// The numbers of files, by the name of their camera or lens.
type ByCamera = BTreeMap<String, Vec<u32>>;

fn note_camera(by_camera: &mut ByCamera, number: usize, name: Option<String>) {
    if let Some(name) = name {
        by_camera.entry(name).or_default().push(number as u32);
    }
}

fn words_of_entries(albums: &[&Album], numbers: &FileNumbers) -> EntryWords {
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
    EntryWords { times, texts, added: by_member }
}

/// The files that a search looks at.
struct Searched<'a> {
    pools: &'a [Pool<'a>],
    /// Their numbers are below this.
    count: usize,
    number_of: &'a NumberOf<'a>,
}

impl Searched<'_> {
    /// What the entries and the files say, without the albums' notes.
    fn catalog(&self, node: &Snapshot, of_entries: EntryWords, by_camera: ByCamera) -> Catalog {
        let EntryWords { times, texts, added } = of_entries;
        let mut catalog = Catalog::new(times, texts);
        for (member, added) in added {
            catalog.add_label(Field::Member, [node.name_of(&member).as_str()], added);
        }

        let albums: Vec<&Album> = self.pools.iter().map(|pool| pool.album).collect();
        let atlas = places::current_atlas(node, &albums);
        catalog.set_southern(&atlas.southern_files(self.number_of));
        for (names, of_place) in atlas.files_by_names(self.number_of) {
            catalog.add_label(Field::Place, names.all(), of_place);
        }
        for (camera, of_camera) in by_camera {
            catalog.add_label(Field::Camera, [camera.as_str()], of_camera);
        }
        catalog
    }

    /// Gives a catalog the captions, tags, comments, chapters and people that the albums have now.
    fn renew_notes(&self, catalog: &mut Catalog) {
        catalog.forget_notes();

        for pool in self.pools {
            for (file, field, text) in pool.album.words() {
                let field = match field {
                    note::Field::Caption => Field::Caption,
                    note::Field::Tag => Field::Tag,
                    _ => Field::Comment,
                };
                if let Some(number) = (self.number_of)(&file) {
                    catalog.add_text(number, field, text);
                }
            }

            let mut by_chapter: BTreeMap<&str, Vec<u32>> = BTreeMap::new();
            for (file, ..) in pool.album.words_in(&[note::Field::Position]) {
                if let Some((number, title)) = (self.number_of)(&file).zip(pool.album.chapter_of(&file)) {
                    catalog.add_text(number, Field::Chapter, title);
                    by_chapter.entry(title).or_default().push(number);
                }
            }
            for chapter in pool.album.chapters() {
                if let Some((text, photos)) = chapter.text.zip(by_chapter.remove(&chapter.title[..])) {
                    catalog.add_shared_text(Field::Chapter, &text, photos);
                }
            }

            let people = pool.people();
            for person in pool.album.people().all().iter().filter(|person| !person.is_hidden) {
                let names = [&person.name[..]].into_iter().chain(person.merged_names());
                let files = people.files_with(person);
                catalog.add_label(Field::Person, names, files.iter().filter_map(self.number_of).collect());
            }
        }
    }

    /// `with_files` turns the numbers of hits into files.
    fn search(
        &self,
        catalog: &Catalog,
        members: Members,
        query: Query,
        with_files: &dyn Fn(&[find::words::Hit]) -> Vec<Hit>,
    ) -> Found {
        let query = query.among_members(members.iter().map(|(_, name)| name.clone()).collect());

        let mut qualities = BTreeMap::new();
        for quality in query.qualities() {
            let mut has = vec![false; self.count];
            let files = self.pools.iter().flat_map(|pool| files_with(quality, pool, &members));
            files.filter_map(|file| (self.number_of)(&file)).for_each(|number| has[number as usize] = true);
            qualities.insert(quality, has);
        }
        let has = |picture: u32, quality| qualities.get(&quality).is_some_and(|has| has[picture as usize]);
        let Answer { hits, within, explanation, subjects, unwanted, unwanted_subjects, left_out } =
            catalog.answer(&query, &has);

        let mut left_out_by = Fields::default();
        left_out.iter().for_each(|hit| left_out_by.add(hit.matched));
        let left_out = in_stacks_of(self.pools, &with_files(&left_out));
        let mut hits = with_files(&hits);
        if !left_out.is_empty() {
            hits.retain(|hit| !left_out.contains(&hit.file));
        }

        let within = within.map(|within| with_files(&within));
        Found { hits, within, explanation, subjects, unwanted, unwanted_subjects, left_out, left_out_by }
    }
}

/// The files that are left out, and those that would bring the same photo back into a list. What people have written about one file
/// of a stack is about the photo. But `-raw` leaves out only the RAW.
pub fn with_their_stacks(node: &Snapshot, albums: &[&Album], left_out: &[Hit]) -> HashSet<BlobHash> {
    let pools: Vec<Pool<'_>> = albums.iter().map(|album| Pool::of_album(node, album)).collect();
    in_stacks_of(&pools, left_out)
}

fn in_stacks_of(pools: &[Pool<'_>], left_out: &[Hit]) -> HashSet<BlobHash> {
    let mut files: HashSet<BlobHash> = left_out.iter().map(|hit| hit.file).collect();
    if files.is_empty() {
        return files;
    }

    let is_about_photo = |field: Field| {
        matches!(field, Field::Caption | Field::Tag | Field::Comment | Field::Person | Field::Chapter)
    };
    let described = left_out.iter().filter(|hit| hit.matched.iter().any(is_about_photo));
    for stacks in pools.iter().map(Pool::stacks) {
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
    /// With the marks of the notes that it has.
    catalog: Mutex<(Marks, Catalog)>,
}

impl AlbumWords {
    fn new(node: &Snapshot, albums: &[&Album], pools: &[Pool<'_>]) -> Self {
        let numbers = FileNumbers::of(albums);

        let index = &node.handle.feature::<Finding>().index;
        let mut by_camera = BTreeMap::new();
        index.cameras.for_each_in(albums, &numbers, |number, row| {
            note_camera(&mut by_camera, number, row.value.and_then(|facts| facts.camera));
        });
        index.lenses.for_each_in(albums, &numbers, |number, row| {
            note_camera(&mut by_camera, number, row.value.and_then(|facts| facts.lens));
        });

        let number_of = |file: &BlobHash| numbers.number_of(file);
        let searched = Searched { pools, count: numbers.count(), number_of: &number_of };
        let catalog = searched.catalog(node, words_of_entries(albums, &numbers), by_camera);
        Self { numbers, files: OnceLock::new(), catalog: Mutex::new((Marks::new(), catalog)) }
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
