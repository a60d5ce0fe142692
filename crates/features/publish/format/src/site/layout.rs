//! Cuts the list of a site's items into parts. Parts begin where they began before, so that one new photo rewrites one of them.

use crdt::note::RoughDate;
use crdt::order::Section;
use std::collections::{BTreeMap, BTreeSet};

use super::{Contents, Digest, Ledger, Made, Source, Wish, digest, to_json};
use crate::format::{Counts, Item, Purpose};

pub(super) const PART_BYTES_MAX: usize = 64_000;
/// A part that is too long is cut into ones of about this size, which have room to grow.
const PART_BYTES: usize = 48_000;
/// How many serials the root lists for a part. Earlier ones count with the first of them.
const SERIALS_MAX: usize = 16;

pub(super) struct Layout<'a> {
    pub parts: Vec<NewPart>,
    /// Only those of which visitors get a photo.
    pub chapters: Vec<Section>,
    /// As in the ledger.
    pub items: BTreeMap<String, (u64, Digest)>,
    /// Those of the ledger that are still needed.
    pub sources: BTreeSet<&'a Source>,
    pub digest: Digest,
}

pub(super) struct NewPart {
    pub first_id: String,
    pub json: Vec<u8>,
    pub digest: Digest,
    pub counts: Counts,
}

struct Line<'a> {
    id: &'a str,
    /// `2024-07`; `1965` or `1960s` if no more is known; or `none`.
    month: String,
    added: u64,
    json: Vec<u8>,
}

impl<'a> Layout<'a> {
    pub(crate) fn of(contents: &'a Contents, ledger: &Ledger) -> Self {
        let mut layout = Layout {
            parts: Vec::new(),
            chapters: Vec::new(),
            items: BTreeMap::new(),
            sources: BTreeSet::new(),
            digest: 0,
        };
        let firsts: BTreeSet<&str> = ledger.parts.iter().skip(1).map(|part| &*part.first_id).collect();
        let mut run = Vec::new();
        let mut chapters = contents.chapters.clone();
        let mut numbers = contents
            .chapters
            .iter()
            .enumerate()
            .flat_map(|(number, chapter)| std::iter::repeat_n(number, chapter.count as usize));
        for wish in &contents.wishes {
            let number = numbers.next();
            let Some(line) = layout.line(wish, ledger) else {
                number.into_iter().for_each(|number| chapters[number].count -= 1);
                continue;
            };
            if firsts.contains(line.id) {
                layout.add_parts(&std::mem::take(&mut run));
            }
            run.push(line);
        }
        layout.add_parts(&run);
        let parts: Vec<Digest> = layout.parts.iter().map(|part| part.digest).collect();
        chapters.retain(|chapter| chapter.count > 0);
        Layout { digest: digest(&to_json(&(&contents.heading, parts, &chapters))), chapters, ..layout }
    }

    /// `None` if there is nothing to show of it yet.
    fn line(&mut self, Wish { about, sources }: &'a Wish, ledger: &Ledger) -> Option<Line<'a>> {
        let added = ledger.items.get(&about.id).map_or(ledger.serial + 1, |(added, _)| *added);
        let mut item = Item { about, added, duration_ms: None, files: BTreeMap::new() };
        for (purpose, source) in sources {
            if item.files.contains_key(purpose) {
                continue;
            }
            self.sources.insert(source);
            if let Some(Made::Sent { file, duration_ms }) = ledger.made.get(source) {
                item.files.insert(*purpose, file);
                item.duration_ms = item.duration_ms.or(*duration_ms);
            }
        }
        let plays = about.kind == "film" && item.files.contains_key(&Purpose::Film);
        let json = (plays || item.files.contains_key(&Purpose::Small)).then(|| to_json(&item))?;
        self.items.insert(about.id.clone(), (added, digest(&json)));
        let taken = about.taken.as_deref().map_or("none".to_owned(), RoughDate::told);
        let month = taken.chars().take(7).collect();
        Some(Line { id: &about.id, month, added, json })
    }

    fn add_parts(&mut self, run: &[Line<'_>]) {
        let bytes: usize = run.iter().map(|line| line.json.len() + 1).sum();
        let count = if bytes < PART_BYTES_MAX { 1 } else { bytes.div_ceil(PART_BYTES) };
        let (mut start, mut filled) = (0, 0);
        for (at, line) in run.iter().enumerate() {
            filled += line.json.len() + 1;
            if filled * count >= bytes || at + 1 == run.len() {
                self.parts.push(NewPart::of(&run[start..=at]));
                (start, filled) = (at + 1, 0);
            }
        }
    }
}

impl NewPart {
    fn of(lines: &[Line<'_>]) -> Self {
        let texts: Vec<&[u8]> = lines.iter().map(|line| line.json.as_slice()).collect();
        let json = [&b"["[..], &texts.join(&b','), b"]"].concat();
        let months = lines.chunk_by(|a, b| a.month == b.month).map(|it| (it[0].month.clone(), it.len()));
        let mut serials: Vec<u64> = lines.iter().map(|line| line.added).collect();
        serials.sort_unstable();
        let mut added: Vec<_> = serials.chunk_by(|a, b| a == b).map(|it| (it[0], it.len())).collect();
        while added.len() > SERIALS_MAX {
            let (_, count) = added.remove(1);
            added[0].1 += count;
        }
        let counts = Counts { months: months.collect(), added };
        NewPart { first_id: lines[0].id.to_owned(), digest: digest(&json), json, counts }
    }
}
