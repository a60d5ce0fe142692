//! Turns the words that came with files into facts of the same command as their images.
//!
//! They only fill gaps. What a member has written, taken off or taken back in the album stays so, however often the files are added.

use std::path::Path;

use album_import::ImportedFile;
use album_import::library::{FileWords, FoundWords};
use crdt::fact::{Image, Version};
use crdt::limits::{FACT_BYTES_MAX, TAG_BYTES_MAX, WORDS_BYTES_MAX};
use crdt::name::NameError;
use crdt::note::people::NO;
use crdt::note::{self, Field, Note, Source};
use metadata::{Credits, Exported};

use super::people::{self, Bringing};
use crate::images::importing::Outcomes;
use commands_core::prelude::*;

/// Most tags that one file brings along.
const TAGS_MAX: usize = 500;

/// How many of each came along.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WordCounts {
    pub captions: u64,
    /// A tag counts once for each image.
    pub tags: u64,
    /// So does a person.
    #[serde(default)]
    pub people: u64,
    pub ratings: u64,
    pub comments: u64,
    /// Dates that a sidecar mended.
    pub dates: u64,
    /// Places that are not those in the files.
    #[serde(default)]
    pub places: u64,
    pub turns: u64,
}

impl WordCounts {
    pub(super) fn of(facts: &[Fact]) -> WordCounts {
        // A corrected name takes the old one off, with its tag.
        let came = |note: &Note| {
            note.value.as_deref().is_some_and(|value| note.field != Field::Person || value != NO)
        };
        let count = |field| {
            facts
                .iter()
                .filter(|fact| matches!(fact, Fact::Note(note) if note.field == field && came(note)))
                .count() as u64
        };
        WordCounts {
            captions: count(Field::Caption),
            tags: count(Field::Tag),
            people: count(Field::Person),
            ratings: facts.iter().filter(|fact| matches!(fact, Fact::Rating { .. })).count() as u64,
            comments: count(Field::Comment),
            dates: count(Field::Taken),
            places: count(Field::Place),
            turns: count(Field::Turn),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == WordCounts::default()
    }

    /// `2 captions, 1 tag`
    pub(super) fn text(&self) -> String {
        let WordCounts { captions, tags, people, ratings, comments, dates, places, turns } = *self;
        let counts = [
            (captions, "caption"),
            (tags, "tag"),
            (people, "named face"),
            (ratings, "rating"),
            (comments, "comment"),
            (dates, "corrected date"),
            (places, "place"),
            (turns, "turn"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        counts
            .map(|(count, what)| human::count(count, what, &format!("{what}s")))
            .collect::<Vec<_>>()
            .join(", ")
    }
}

/// Words that did not come along. Their photo did.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostWords {
    /// The photo, or its sidecar.
    pub path: String,
    pub reason: String,
}

/// A file of an import, with what is said of it.
pub(super) struct ToldFile {
    pub(super) path: PathBuf,
    pub(super) hash: BlobHash,
    pub(super) told: FileWords,
}

/// Decides which files of one name their sidecar is about.
pub(super) async fn settle_sidecars(
    node: &Handle,
    album: AlbumId,
    outcomes: &Outcomes,
    found: &mut FoundWords,
) -> Result<()> {
    let (mut entries, mut known) = (BTreeMap::new(), Vec::new());
    for file in outcomes.iter().flatten() {
        match file {
            ImportedFile::New(file) if found.is_unsettled(&file.path) => {
                entries.insert(file.path.clone(), file.image.clone());
            }
            ImportedFile::Known(file) if found.is_unsettled(&file.path) => {
                known.push((file.path.clone(), file.hash))
            }
            _ => {}
        }
    }
    let as_added = move |node: &mut Node| {
        let album = album_here(node, album)?;
        entries.extend(known.into_iter().filter_map(|(path, hash)| {
            Some((path, album.entries_from(&hash).next().filter(|it| it.1.hash == hash)?.1))
        }));
        Ok::<_, Failure>(entries)
    };
    found.settle(&node.with(as_added).await??);
    Ok(())
}

/// Gives the entry of a file from an export the name that it had, and makes a version a version again.
pub(super) fn restore_entry(image: &mut Image, told: &FileWords, keeps_name: bool) {
    // With other bytes it is another picture, whatever its sidecar says.
    let Some(exported) = told.words.exported.as_ref().filter(|it| it.file == image.hash.hex()) else {
        return;
    };
    if let Some(name) =
        exported.name.as_deref().and_then(|name| crdt::name::image_name(name).ok()).filter(|_| !keeps_name)
    {
        image.name = name;
    }
    let version = exported.version.clone().and_then(|version| {
        Some(Box::new(Version {
            source: BlobHash::from_hex(&version.source).filter(|source| *source != image.hash)?,
            recipe: version.recipe,
            pixel_engine: version.pixel_engine,
            encoder: version.encoder,
            pixels: crdt::id::Digest::from_hex(&version.pixels)?,
        }))
    });
    if version.is_some()
        && Fact::Image(Image { version: version.clone(), ..image.clone() }).to_text().len() <= FACT_BYTES_MAX
    {
        image.version = version;
    }
}

/// What a fact competes for. An import writes at most one for each.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    Stars(BlobHash),
    Note(BlobHash, Field, String),
    Comment(BlobHash, u64, String),
}

impl Slot {
    fn of(fact: &Fact) -> Option<Slot> {
        Some(match fact {
            Fact::Rating { image, .. } => Slot::Stars(*image),
            Fact::Note(note) if note.field == Field::Comment => {
                Slot::Comment(note.image?, note.at, note.value.clone()?)
            }
            Fact::Note(note) if note.field == Field::Source => {
                Slot::Note(note.image?, note.field, format!("{} {}", note.key, note.value.as_ref()?))
            }
            Fact::Note(note) => Slot::Note(note.image?, note.field, note.key.to_lowercase()),
            _ => return None,
        })
    }

    /// A comment is known by its time alone, whether it is quoted or not.
    fn without_text(self) -> Slot {
        match self {
            Slot::Comment(file, at, _) => Slot::Comment(file, at, String::new()),
            // It goes with what it tells of.
            Slot::Note(file, Field::Source, key) if key.starts_with("place") => {
                Slot::Note(file, Field::Place, String::new())
            }
            Slot::Note(file, Field::Source, key) if key.starts_with("taken") || key.starts_with("zone") => {
                Slot::Note(file, Field::Taken, String::new())
            }
            other => other,
        }
    }
}

/// Finds the facts for the words of an import.
pub(super) struct Telling<'a> {
    node: &'a Snapshot,
    album: &'a Album,
    /// The dates of the files that the import adds.
    new_files: BTreeMap<BlobHash, Option<&'a str>>,
    /// Their widths and heights.
    new_sizes: BTreeMap<BlobHash, (u32, u32)>,
    /// Those of them whose first copy has been seen.
    dated: BTreeSet<BlobHash>,
    my_name: String,
    now: u64,
    lost: Vec<LostWords>,
}

impl<'a> Telling<'a> {
    pub(super) fn new(node: &'a Snapshot, album: &'a Album, images: &'a [(String, Image)]) -> Self {
        // Of two copies of a file, the first is added.
        let new_files = images.iter().rev().map(|(_, image)| (image.hash, image.taken.as_deref())).collect();
        let my_name = node.user().map(|me| node.name_of(&me)).unwrap_or_default();
        let new_sizes =
            images.iter().filter_map(|(_, image)| Some((image.hash, people::size(image)?))).collect();
        Telling {
            node,
            album,
            new_files,
            new_sizes,
            dated: BTreeSet::new(),
            my_name,
            now: clock_ms(),
            lost: Vec::new(),
        }
    }

    pub(super) fn into_facts(mut self, files: &[ToldFile]) -> (Vec<Fact>, Vec<LostWords>) {
        let (mut facts, mut slots, mut has_known) = (Vec::new(), BTreeSet::new(), false);
        for file in files {
            let before = facts.len();
            facts.extend(
                self.facts_of(file)
                    .into_iter()
                    .filter(|fact| Slot::of(fact).is_some_and(|slot| slots.insert(slot))),
            );
            has_known |= facts.len() > before && self.album.names_blob(&file.hash);
        }
        if has_known {
            let emptied = self.emptied_slots();
            facts.retain(|fact| Slot::of(fact).is_none_or(|slot| !emptied.contains(&slot.without_text())));
        }
        self.spell_tags_alike(&mut facts);

        let (notes, left_out) = self.people(files);
        let is_left_out = |note: &Note| {
            note.field == Field::Tag
                && note.image.is_some_and(|file| left_out.contains(&(file, note.key.to_lowercase())))
        };
        if !left_out.is_empty() {
            facts.retain(|fact| !matches!(fact, Fact::Note(note) if is_left_out(note)));
        }
        facts.extend(notes.into_iter().map(Fact::from));
        (facts, self.lost)
    }

    fn people(&mut self, files: &[ToldFile]) -> (Vec<Note>, people::LeftOut) {
        if files.iter().all(|file| file.told.words.people.is_empty()) {
            return Default::default();
        }

        let mut bringing = Bringing::new(self.node, self.album, self.now);
        for ToldFile { path, hash, told } in files {
            let mut named = Vec::new();
            for person in &told.words.people {
                let name = self.checked(path, "a person's name", note::tag(&printable(&person.name)));
                named.extend(name.map(|name| (name, person.area)));
            }

            let known_size = || people::size(&self.album.images_of_blob(hash).pop()?.image);
            let size = told.words.size.and_then(|_| self.new_sizes.get(hash).copied().or_else(known_size));
            let boxes_fit = size.is_none_or(|size| told.words.has_boxes_for(size));
            for reason in bringing.bring(*hash, &named, boxes_fit) {
                self.lose(path, reason);
            }
        }
        bringing.finish()
    }

    /// Captions and tags that were taken off, comments that were removed, and stars that this user took back. This looks at all facts.
    fn emptied_slots(&self) -> BTreeSet<Slot> {
        let album = self.album;
        let taken_off = album.elements().map(|element| element.fact);
        let taken_off = taken_off.filter(|fact| matches!(fact, Fact::Note(note) if note.value.is_none()));
        let removed = album.tombstones().into_iter().filter_map(|tombstone| {
            let fact = album.fact(&tombstone.id)?.fact;
            let file = match &fact {
                Fact::Rating { image, .. }
                    if album.user_of_actor(&tombstone.id.actor) == self.node.user() =>
                {
                    *image
                }
                Fact::Note(note) if note.field == Field::Comment => note.image?,
                _ => return None,
            };
            // Those of another file may have gone with an import that was undone.
            album.names_blob(&file).then_some(fact)
        });
        taken_off.chain(removed).filter_map(|fact| Slot::of(&fact)).map(Slot::without_text).collect()
    }

    /// An album keeps one spelling of a tag.
    fn spell_tags_alike(&self, facts: &mut [Fact]) {
        let mut spellings: Option<BTreeMap<String, String>> = None;
        let of_album = || {
            let tags: BTreeSet<&str> =
                self.album.glances().flat_map(|image| self.album.tags(&image.file)).collect();
            tags.into_iter().map(|tag| (tag.to_lowercase(), tag.to_owned())).collect()
        };
        for fact in facts {
            if let Fact::Note(Note { field: Field::Tag, key, .. }) = fact {
                let spelling = spellings.get_or_insert_with(of_album).entry(key.to_lowercase());
                *key = spelling.or_insert_with(|| key.clone()).clone();
            }
        }
    }

    /// The facts for what the album does not show yet.
    fn facts_of(&mut self, ToldFile { path, hash, told }: &ToldFile) -> Vec<Fact> {
        let (album, words, now) = (self.album, &told.words, self.now);
        let caption = words.shown_caption();
        let caption =
            caption.and_then(|text| self.checked(path, "its caption", note::words(&printable(text))));
        let known = album.images_of_blob(hash).into_iter().next();
        let taken = known
            .as_ref()
            .map_or(self.new_files.get(hash).copied().flatten(), |it| it.image.taken.as_deref());
        let place = told.place.map(|(degrees, source)| (note::place(degrees), source));
        let turn = matches!(told.turn, 90 | 180 | 270).then(|| told.turn.to_string());
        let mending = told.mending(taken).filter(|_| album.noted(hash, Field::Taken).is_none());
        let shown_date = mending.as_ref().map(|(date, _)| date.as_str()).or(taken);
        let lacks_zone = |told: &&str| {
            shown_date
                .is_some_and(|date| told.starts_with(date) && album.with_noted_zone(hash, date).is_none())
        };
        let zone = told.taken_with_zone.as_deref().filter(lacks_zone);

        let values = [
            (Field::Caption, caption.map(|text| (text, Source::File))),
            (Field::Taken, mending),
            (Field::Place, place),
            (Field::Turn, turn.map(|degrees| (degrees, Source::Sidecar))),
        ];
        let mut facts: Vec<Fact> = Vec::new();
        if let Some(taken) = taken.filter(|_| known.is_none() && self.dated.insert(*hash)) {
            facts.extend(told.dated_by.note(*hash, Field::Taken, taken, now).map(Fact::from));
        }
        for (field, told) in values {
            let Some((value, source)) = told.filter(|_| album.noted(hash, field).is_none()) else { continue };
            facts.extend(source.note(*hash, field, &value, now).map(Fact::from));
            facts.push(Note::of_file(*hash, field, Some(value), now).into());
        }
        facts.extend(zone.map(|zone| Note::zone(*hash, zone, now).into()));
        facts.extend(self.credits(path, hash, &words.credits));
        if words.tags.len() > TAGS_MAX {
            self.lose(path, format!("it has more than {TAGS_MAX} keywords; the first came"));
        }
        let has: BTreeSet<String> = album.tags(hash).map(str::to_lowercase).collect();
        for text in words.tags.iter().take(TAGS_MAX) {
            let tag = self.checked(path, "a keyword", note::tag(&printable(text)));
            let tag = tag.and_then(|tag| people::tag_for(album, hash, words, tag));
            facts.extend(
                tag.filter(|tag| !has.contains(&tag.to_lowercase()))
                    .map(|tag| Note::tag(*hash, &tag, true, now).into()),
            );
        }
        let is_unrated = self.node.user().is_some_and(|me| album.rating_ids(&me, hash).is_empty());
        let stars = words.stars_of(&self.my_name).filter(|_| is_unrated);
        // In the album that it came from, the stars of an export are those of others.
        let is_others = words.exported.as_ref().is_some_and(|it| !it.ratings.is_empty())
            && album.ratings(hash).next().is_some();
        facts.extend(stars.filter(|_| !is_others).map(|stars| Fact::Rating { image: *hash, stars, at: now }));
        if let Some(exported) = &words.exported {
            facts.extend(self.comments(path, hash, exported));
        }
        facts
    }

    /// The notes for those of a sidecar's credits that the album lacks.
    fn credits(&mut self, path: &Path, hash: &BlobHash, credits: &Credits) -> Vec<Fact> {
        let mut facts = Vec::new();

        if !credits.creators.is_empty() && self.album.noted_creators(hash).is_none() {
            let lines = printable(&credits.creators.join("\n"));
            let lines = self.checked(path, "its photographer", note::words(&lines));
            facts.extend(lines.map(|lines| Fact::from(Note::creators(*hash, &lines, self.now))));
        }
        if let Some(notice) = credits.rights.as_deref().filter(|_| self.album.noted_rights(hash).is_none()) {
            let notice = self.checked(path, "its copyright", note::words(&printable(notice)));
            facts.extend(notice.map(|notice| Fact::from(Note::rights(*hash, &notice, self.now))));
        }
        facts
    }

    /// Nobody can write in another's name. So the comments of others become this user's, and begin with who said them.
    fn comments(&mut self, path: &Path, hash: &BlobHash, exported: &Exported) -> Vec<Fact> {
        let has: BTreeSet<_> =
            self.album.comments(hash).into_iter().map(|it| (it.note.at, it.note.value)).collect();
        let mut facts = Vec::new();
        for comment in &exported.comments {
            let Some(text) = self.checked(path, "a comment", note::words(&printable(&comment.text))) else {
                continue;
            };
            let time = humantime::parse_rfc3339(&comment.time).ok();
            let since_1970 = time.and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
            let at = since_1970.map_or(0, |since| since.as_millis() as u64);
            if has.contains(&(at, Some(text.clone()))) {
                continue;
            }
            let author = format!("{}:", printable(&comment.author));
            let texts = match note::words(&format!("{author} {text}")) {
                _ if comment.author == self.my_name => vec![text],
                Ok(quoted) => vec![quoted],
                // It leaves no room for the name.
                Err(_) => note::words(&author).into_iter().chain([text]).collect(),
            };
            let texts = texts.into_iter().filter(|text| !has.contains(&(at, Some(text.clone()))));
            facts.extend(texts.map(|text| Fact::from(Note::of_file(*hash, Field::Comment, Some(text), at))));
        }
        facts
    }

    fn checked(&mut self, path: &Path, what: &str, text: Result<String, NameError>) -> Option<String> {
        if let Err(NameError::TooLong { limit, .. }) = text {
            let limit = if limit == TAG_BYTES_MAX { limit } else { WORDS_BYTES_MAX };
            self.lose(path, format!("{what} is longer than the limit of {limit} bytes"));
        }
        text.ok()
    }

    fn lose(&mut self, path: &Path, reason: String) {
        let lost = LostWords { path: path.display().to_string(), reason };
        if self.lost.last() != Some(&lost) {
            self.lost.push(lost);
        }
    }
}

/// Other programs pad with zeros, and let control characters through.
fn printable(text: &str) -> String {
    text.replace(|c: char| c.is_control() && !matches!(c, '\n' | '\r' | '\t'), " ")
}
