//! All words of some pictures, laid out to be searched. Pictures are known by their numbers, from 0 on.
//!
//! There is no index by word. The texts of 100,000 pictures are a few megabytes in one string, which is read in milliseconds and
//! made far sooner than an index.

use std::collections::HashMap;

use super::field::{Field, Fit};
use super::fold::{fold, fold_into};
use super::forms::is_part;

/// How far the ends of a word are looked for, so that a text of one endless word costs no more than any other.
const WORD_BYTES_MAX: usize = 100;

/// Texts of pictures, one after the other in one string.
#[derive(Default)]
pub struct Texts {
    text: String,
    pieces: Vec<Piece>,
}

struct Piece {
    end: usize,
    picture: u32,
    field: Field,
}

impl Texts {
    /// Adds a text as it is. That is only a copy, for callers who are in a hurry.
    pub fn add(&mut self, picture: u32, field: Field, text: &str) {
        self.text.push_str(text);
        self.pieces.push(Piece { end: self.text.len(), picture, field });
    }

    fn matches(&self, wanted: &str) -> impl Iterator<Item = (usize, &Piece)> {
        let mut piece = 0;
        self.text.match_indices(wanted).map(move |(start, _)| {
            while self.pieces[piece].end <= start {
                piece += 1;
            }
            (start, &self.pieces[piece])
        })
    }

    /// Each text ends with a line break, so that nothing is found across two.
    fn folded(mut self) -> Self {
        let (mut folded, mut start) = (String::with_capacity(self.text.len() + 2 * self.pieces.len()), 0);
        for piece in &mut self.pieces {
            fold_into(&self.text[start..piece.end], &mut folded);
            folded.push('\n');
            start = std::mem::replace(&mut piece.end, folded.len());
        }
        Self { text: folded, pieces: self.pieces }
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
            texts: texts.folded(),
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
        for (start, piece) in self.texts.matches(folded) {
            found(piece.picture, piece.field, fit(&self.texts.text, start));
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
        let text = &self.texts.text;
        for (start, piece) in self.texts.matches(form) {
            let end = start + form.len();
            let before = text[..start].bytes().rev().take(WORD_BYTES_MAX).position(|byte| byte == b' ');
            let after = text[end..].bytes().take(WORD_BYTES_MAX).position(|byte| byte.is_ascii_whitespace());
            let Some((before, after)) = before.zip(after) else { continue };
            let word = &text[start - before..end + after];
            if word == form {
                found(piece.picture, piece.field, Fit::Form, word);
            } else if before > 0 && is_part(&word[..before], form, &text[end..end + after]) {
                found(piece.picture, piece.field, Fit::Part, word);
            }
        }
    }
}
