//! Works out an album's people in one pass over the notes about them. Each key follows its merges to a *head*; heads with one
//! name are one person.

use std::collections::{BTreeMap, BTreeSet};

use super::{Claim, FORGOTTEN, HIDDEN, NO, People, Person, first_name};
use crate::album::Album;
use crate::graph::OpNumber;
use crate::id::BlobHash;
use crate::note::Field;
use crate::note::table::note_keys;

/// What the notes say of one key.
#[derive(Default)]
struct Said<'a> {
    alias: Option<&'a str>,
    former_names: Vec<&'a str>,
    same: Option<&'a str>,
    listed: Option<&'a str>,
    files: Vec<BlobHash>,
    /// The first that this device received about it.
    first_op: Option<OpNumber>,
}

type Keys<'a> = BTreeMap<&'a str, Said<'a>>;

pub(super) fn gather(album: &Album) -> People {
    let mut people = People::default();
    let keys = read_keys(album, &mut people.mark);
    let name_of = |key| keys[key].alias.unwrap_or(first_name(key));
    let mut persons: BTreeMap<String, Person> = BTreeMap::new();
    for (key, head) in find_heads(&keys) {
        let (said, person) = (&keys[key], persons.entry(name_of(head).to_lowercase()).or_default());
        person.keys.push(key.to_owned());
        person.files.extend(&said.files);
        if key == head {
            if person.heads.is_empty() {
                name_of(key).clone_into(&mut person.name);
            }
            person.is_hidden |= said.listed == Some(HIDDEN);
            person.heads.push(key.to_owned());
        } else {
            person.merged.push((key.to_owned(), name_of(key).to_owned()));
        }
        people.claim(name_of(key), if key == head { Claim::Present } else { Claim::Merged }, key);
        if let Some(op) = said.first_op {
            *people.named_counts.entry(album.graph.user_of(op)).or_default() += 1;
        }
    }
    for mut person in persons.into_values() {
        person.files.sort_unstable();
        person.files.dedup();
        for key in &person.keys {
            people.by_key.insert(key.clone(), Some(people.all.len()));
        }
        people.all.push(person);
    }
    for (key, said) in &keys {
        let claim =
            people.by_key.entry((*key).to_owned()).or_default().map_or(Claim::Forgotten, |_| Claim::Former);
        for name in said.former_names.iter().copied().chain(said.alias).chain([first_name(key)]) {
            people.claim(name, claim, key);
        }
    }
    people
}

fn read_keys<'a>(album: &'a Album, mark: &mut u64) -> Keys<'a> {
    let (mut keys, mut last_slot) = (Keys::new(), None);
    for (_, position) in
        album.live.notes.of_fields(&[Field::Person, Field::Alias, Field::Same, Field::Listed])
    {
        let word = u64::from(position.op) << 16 | u64::from(position.index);
        *mark = (*mark ^ word).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29);
        let note = note_keys(&album.graph, position);
        let said = keys.entry(note.key).or_default();
        said.first_op = Some(said.first_op.map_or(position.op, |op| op.min(position.op)));
        let is_newest = last_slot.replace(note.slot()) != Some(note.slot());
        match (note.field, is_newest) {
            (Field::Alias, true) => said.alias = note.value,
            (Field::Alias, false) => said.former_names.extend(note.value),
            (Field::Listed, true) => said.listed = note.value,
            (Field::Same, true) => said.same = note.value,
            (Field::Person, true) if note.value.is_some_and(|value| value != NO) => {
                said.files.push(note.file)
            }
            _ => {}
        }
    }
    keys
}

/// For each key that is not forgotten, where its merges end. Members who are apart can merge in a circle, whose head is its
/// smallest key. Each merge is followed once.
fn find_heads<'a>(keys: &Keys<'a>) -> BTreeMap<&'a str, &'a str> {
    let counts = |key: &&str| keys.get(*key).is_some_and(|said| said.listed != Some(FORGOTTEN));
    let next = |key: &&'a str| keys[*key].same.filter(counts);
    let mut heads: BTreeMap<&str, &str> = BTreeMap::new();
    for mut key in keys.keys().copied().filter(counts) {
        let mut way = BTreeSet::new();
        let head = loop {
            if let Some(head) = heads.get(key) {
                break *head;
            }
            if !way.insert(key) {
                break std::iter::successors(next(&key), next)
                    .take_while(|it| *it != key)
                    .fold(key, Ord::min);
            }
            let Some(merged_into) = next(&key) else { break key };
            key = merged_into;
        };
        heads.extend(way.into_iter().map(|key| (key, head)));
    }
    heads
}

impl People {
    fn claim(&mut self, name: &str, claim: Claim, key: &str) {
        let best = self.by_name.entry(name.to_lowercase()).or_insert_with(|| (claim, key.to_owned()));
        if claim < best.0 {
            *best = (claim, key.to_owned());
        }
    }
}
