//! All words of some pictures, laid out to be searched. Pictures are known by their numbers, from 0 on.
//!
//! There is no index by word. The texts of 100,000 pictures are a few megabytes in a few strings, which are read in milliseconds and
//! made far sooner than an index.

use std::collections::HashMap;

use super::field::{Field, Fit};
use super::fold::{fold, fold_into};
use super::forms::is_part;

/// How far the ends of a word are looked for, so that a text of one endless word costs no more than any other.
const WORD_BYTES_MAX: usize = 100;
/// Few folded names are longer.
const USUAL_NAME_BYTES: usize = 32;

/// The texts of pictures, folded.
#[derive(Default)]
pub struct Texts {
    columns: [Column; Field::ALL.len()],
    /// Many pictures have the same tag, so each is kept once, and has a number.
    tag_numbers: HashMap<String, u32>,
    pictures_by_tag: Vec<Vec<u32>>,
}

/// The texts of one field. Each ends with a line break, so that nothing is found across two.
#[derive(Default)]
struct Column {
    text: String,
    pieces: Vec<Piece>,
}

struct Piece {
    length: u32,
    /// Of its picture, or of the tag.
    number: u32,
}

/// Where something was found.
struct Match<'a> {
    text: &'a str,
    start: usize,
    field: Field,
    pictures: &'a [u32],
}

impl Column {
    fn add(&mut self, number: u32, text: &str) {
        let start = self.text.len();
        fold_into(text, &mut self.text);
        self.text.push('\n');
        self.pieces.push(Piece { length: (self.text.len() - start) as u32, number });
    }
}

impl Texts {
    /// With room for the names of so many pictures. Lists that grow leave their old memory behind.
    pub fn with_capacity(pictures: usize) -> Self {
        let mut texts = Self::default();
        let names = &mut texts.columns[Field::Name as usize];
        names.text.reserve(pictures * USUAL_NAME_BYTES);
        names.pieces.reserve(pictures);
        texts
    }

    /// Adds a text of a picture.
    pub fn add(&mut self, picture: u32, field: Field, text: &str) {
        let column = &mut self.columns[field as usize];
        if field != Field::Tag {
            column.add(picture, text);
        } else if let Some(tag) = self.tag_numbers.get(text) {
            self.pictures_by_tag[*tag as usize].push(picture);
        } else {
            let tag = self.pictures_by_tag.len() as u32;
            column.add(tag, text);
            self.tag_numbers.insert(text.to_owned(), tag);
            self.pictures_by_tag.push(vec![picture]);
        }
    }

    fn matches<'a>(&'a self, wanted: &str) -> impl Iterator<Item = Match<'a>> {
        self.columns.iter().zip(Field::ALL).flat_map(move |(Column { text, pieces }, field)| {
            let (mut passed, mut end) = (0, 0);
            text.match_indices(wanted).map(move |(start, _)| {
                while end <= start {
                    end += pieces[passed].length as usize;
                    passed += 1;
                }
                let number = &pieces[passed - 1].number;
                let pictures = match field {
                    Field::Tag => self.pictures_by_tag[*number as usize].as_slice(),
                    _ => std::slice::from_ref(number),
                };
                Match { text, start, field, pictures }
            })
        })
    }
}

/// What many pictures have in common: a member, a place or a camera.
pub(super) struct Label {
    pub(super) field: Field,
    pub(super) shown: String,
    folded: String,
    pub(super) pictures: Vec<u32>,
}

/// The words of some pictures.
pub struct Catalog {
    /// For each picture when it was taken, as the number `YYYYMMDDHHMMSS`; 0 if that is not known.
    pub(super) times: Vec<u64>,
    /// For each picture whether it was taken south of the equator, where July is in winter.
    pub(super) southern: Vec<bool>,
    texts: Texts,
    labels: Vec<Label>,
    /// The numbers of the labels that have a folded name.
    labels_by_name: HashMap<String, Vec<usize>>,
}

impl Catalog {
    /// `times` has for each picture when it was taken, as the number `YYYYMMDDHHMMSS`, or 0.
    pub fn new(times: Vec<u64>, texts: Texts) -> Self {
        Self {
            southern: vec![false; times.len()],
            times,
            texts,
            labels: Vec::new(),
            labels_by_name: HashMap::new(),
        }
    }

    /// Says which pictures were taken south of the equator.
    pub fn set_southern(&mut self, pictures: &[u32]) {
        pictures.iter().for_each(|picture| self.southern[*picture as usize] = true);
    }

    /// Adds a member, a place or a camera. The first of its names is searched like any text. The others count only if they are typed
    /// in full: a city has so many that nearly any letters begin one.
    pub fn add_label<'a>(
        &mut self,
        field: Field,
        names: impl IntoIterator<Item = &'a str>,
        pictures: Vec<u32>,
    ) {
        if pictures.is_empty() {
            return;
        }
        let mut names = names.into_iter().peekable();
        let shown = names.peek().copied().unwrap_or_default().to_owned();
        let names: Vec<String> = names.map(fold).collect();
        let (number, folded) = (self.labels.len(), names.first().cloned().unwrap_or_default());
        self.labels.push(Label { field, shown, folded, pictures });
        for name in names {
            self.labels_by_name.entry(name).or_default().push(number);
        }
    }

    /// Adds a text that many pictures have, and keeps it once.
    pub fn add_shared_text(&mut self, field: Field, text: &str, pictures: Vec<u32>) {
        self.labels.push(Label { field, shown: text.to_owned(), folded: fold(text), pictures });
    }

    /// Adds a text of a picture.
    pub fn add_text(&mut self, picture: u32, field: Field, text: &str) {
        self.texts.add(picture, field, text);
    }

    /// Forgets the captions, tags, comments, chapters and people, which change far more often than the pictures. The chapters and people
    /// must be the labels that were added last.
    pub fn forget_notes(&mut self) {
        let names = std::mem::take(&mut self.texts.columns[Field::Name as usize]);
        self.texts = Texts::default();
        self.texts.columns[Field::Name as usize] = names;

        let kept = self
            .labels
            .iter()
            .take_while(|label| !matches!(label.field, Field::Person | Field::Chapter))
            .count();
        self.labels.truncate(kept);
        self.labels_by_name.retain(|_, numbers| {
            numbers.retain(|number| *number < kept);
            !numbers.is_empty()
        });
    }

    /// The members and places with this very name. Cameras are left out, since "apple" seldom means one.
    pub(super) fn labels_named(&self, folded: &str) -> Vec<&Label> {
        let labels =
            self.labels_by_name.get(folded).into_iter().flatten().map(|number| &self.labels[*number]);
        labels.filter(|label| label.field != Field::Camera).collect()
    }

    /// Calls `found` wherever a word begins with the folded text.
    pub(super) fn find(&self, folded: &str, mut found: impl FnMut(u32, Field, Fit)) {
        let fit = |text: &str, start: usize| match text.as_bytes().get(start + folded.len()) {
            None | Some(b' ' | b'\n') => Fit::Whole,
            Some(_) => Fit::Beginning,
        };
        for Match { text, start, field, pictures } in self.texts.matches(folded) {
            pictures.iter().for_each(|picture| found(*picture, field, fit(text, start)));
        }
        for label in &self.labels {
            for (start, _) in label.folded.match_indices(folded) {
                let fit = fit(&label.folded, start);
                label.pictures.iter().for_each(|picture| found(*picture, label.field, fit));
            }
        }
    }

    /// Calls `found` wherever a form is a word or a part of one, also with that word. Labels are names, which have no forms.
    pub(super) fn find_form<'a>(&'a self, form: &str, mut found: impl FnMut(u32, Field, Fit, &'a str)) {
        // Single letters are everywhere, and count nowhere.
        if form.len() < 3 {
            return;
        }
        for Match { text, start, field, pictures } in self.texts.matches(form) {
            let end = start + form.len();
            let before = text[..start].bytes().rev().take(WORD_BYTES_MAX).position(|byte| byte == b' ');
            let after = text[end..].bytes().take(WORD_BYTES_MAX).position(|byte| byte.is_ascii_whitespace());
            let Some((before, after)) = before.zip(after) else { continue };
            let word = &text[start - before..end + after];
            if word == form {
                pictures.iter().for_each(|picture| found(*picture, field, Fit::Form, word));
            } else if before > 0 && is_part(&word[..before], form, &text[end..end + after]) {
                pictures.iter().for_each(|picture| found(*picture, field, Fit::Part, word));
            }
        }
    }
}
