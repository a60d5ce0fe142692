//! Fits the words of a line to the arguments of its command.
//!
//! A *reading* divides the words into *groups* of neighbours, one for each argument. `my photo.jpg 4` has the reading `my photo.jpg`
//! and `4`, and also the reading `my`, `photo.jpg` and `4`. The reading whose groups name things most exactly is the best.

use filters::vocabulary::{self, Lengths};

use super::grammar::{Slot, Thing};
use super::knowledge::Knowledge;
use super::line::Line;
use commands_core::arguments::recipe_words;
use commands_core::arguments::spaced_names::{NAME_WORDS_MAX, file_extension};
use commands_core::selection::image_choice::looks_like_pattern;
use status_commands::meanings::NamedKind;

/// How well a group fits its argument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fit {
    Exact,
    /// It is the name of an image without its file extension.
    Short,
    /// It is a new name of several words. One of them might as well be a misspelt image.
    Guessed,
    /// It names nothing that fits.
    Unknown,
}

#[derive(Debug, Clone)]
pub(super) struct Group {
    /// The positions of its words in the line.
    pub positions: Vec<usize>,
    /// The argument as one word.
    pub value: String,
    pub thing: Thing,
    pub fit: Fit,
    /// Whether the command takes these words for several arguments, if they are typed without quotes.
    pub is_joined: bool,
    /// The typed text, if it names a removed image where one of the album is needed.
    removed_image: Option<String>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Reading {
    pub groups: Vec<Group>,
}

impl Reading {
    fn count(&self, fit: Fit) -> usize {
        self.groups.iter().filter(|group| group.fit == fit).count()
    }

    /// The least rank is the best. Each number decides only where those before it are equal.
    fn rank(&self) -> [usize; 5] {
        let joined_count = self.groups.iter().filter(|group| group.is_joined).count();
        let unknown_groups = self.groups.iter().filter(|group| group.fit == Fit::Unknown);
        let unknown_word_count = unknown_groups.map(|group| group.positions.len()).sum();

        [
            self.count(Fit::Unknown),
            self.count(Fit::Short),
            self.count(Fit::Guessed),
            unknown_word_count,
            joined_count,
        ]
    }

    pub(super) fn is_exact(&self) -> bool {
        self.count(Fit::Exact) == self.groups.len()
    }

    pub(super) fn has_unknown(&self) -> bool {
        self.count(Fit::Unknown) > 0
    }

    pub(super) fn is_certain(&self) -> bool {
        !self.has_unknown() && self.count(Fit::Guessed) == 0
    }

    pub(super) fn joins_words(&self) -> bool {
        self.groups.iter().any(|group| group.is_joined)
    }

    /// Whether the next best reading is so good that somebody may have meant it.
    pub(super) fn is_rivalled_by(&self, other: &Reading) -> bool {
        // If each word names something exactly, that is what the line means.
        if self.is_exact() && !self.joins_words() {
            return false;
        }
        self.rank()[..2] == other.rank()[..2]
    }

    pub(super) fn values(&self) -> Vec<&str> {
        self.groups.iter().map(|group| group.value.as_str()).collect()
    }

    pub(super) fn removed_image(&self) -> Option<&str> {
        self.groups.iter().find_map(|group| group.removed_image.as_deref())
    }

    fn preceded_by(&self, group: &Group) -> Reading {
        Reading { groups: std::iter::once(group).chain(&self.groups).cloned().collect() }
    }
}

pub(super) struct Reader<'a> {
    line: &'a Line,
    knowledge: &'a Knowledge,
}

impl<'a> Reader<'a> {
    pub(super) fn new(line: &'a Line, knowledge: &'a Knowledge) -> Self {
        Reader { line, knowledge }
    }

    /// The best reading of the words at these positions, and the second best. There may be fewer.
    pub(super) fn best_readings(&self, slots: &[Slot], positions: &[usize]) -> Vec<Reading> {
        // The slots are filled from the last to the first. `later[start]` has the best readings of the words from `start` on, by
        // the slots that are filled so far. This way no combination of words is tried twice.
        let mut later: Vec<Vec<Reading>> = vec![Vec::new(); positions.len() + 1];
        later[positions.len()].push(Reading::default());

        for slot in slots.iter().rev() {
            later = self.fill_slot(*slot, positions, &later);
        }
        later.swap_remove(0)
    }

    fn fill_slot(&self, slot: Slot, positions: &[usize], later: &[Vec<Reading>]) -> Vec<Vec<Reading>> {
        let mut readings: Vec<Vec<Reading>> = vec![Vec::new(); positions.len() + 1];

        for start in (0..positions.len()).rev() {
            let ends = match slot.thing() {
                Thing::Text => positions.len()..=positions.len(),
                _ => start + 1..=positions.len().min(start + NAME_WORDS_MAX),
            };

            let mut found = Vec::new();
            for end in ends {
                let Some(group) = self.group(slot.thing(), &positions[start..end]) else { continue };

                found.extend(later[end].iter().map(|rest| rest.preceded_by(&group)));
                if !matches!(slot, Slot::One(_)) {
                    found.extend(readings[end].iter().map(|rest| rest.preceded_by(&group)));
                }
            }
            keep_best(&mut found);
            readings[start] = found;
        }

        if matches!(slot, Slot::Any(_)) {
            for (found, without_slot) in readings.iter_mut().zip(later) {
                found.extend_from_slice(without_slot);
                keep_best(found);
            }
        }
        readings
    }

    /// The words at these positions as one argument. `None` if they cannot be that.
    fn group(&self, thing: Thing, positions: &[usize]) -> Option<Group> {
        let words = self.line.words_at(positions);
        let is_single = words.len() == 1;

        if thing == Thing::Recipe && !is_single {
            return self.recipe_of_words(positions, &words);
        }

        // These commands join their words themselves.
        let takes_all_words = matches!(thing, Thing::Text | Thing::Album);
        let text = if takes_all_words { words.join(" ") } else { self.line.joined(positions)? };

        let mut group = Group {
            positions: positions.to_vec(),
            value: text.clone(),
            thing,
            fit: Fit::Exact,
            is_joined: !is_single && !takes_all_words,
            removed_image: None,
        };

        if let Some(meaning) =
            super::grammar::kinds_of(thing).iter().find_map(|kind| self.knowledge.meaning(&text, *kind))
        {
            meaning.name().clone_into(&mut group.value);
            if meaning.whole_name.is_some() {
                group.fit = Fit::Short;
            }
            if thing == Thing::Image && meaning.kind == NamedKind::Removed {
                group.removed_image = Some(text);
            }
            return Some(group);
        }

        group.fit =
            if is_single { self.fit_of_word(thing, &text)? } else { self.fit_of_words(thing, &words)? };
        Some(group)
    }

    /// Several words as one recipe.
    fn recipe_of_words(&self, positions: &[usize], words: &[&str]) -> Option<Group> {
        // In `/filter a.jpg wave blur`, the word `wave` is a style only if the album has no such image.
        let first_word = *words.first()?;
        let is_further_image = self.line.name == "filter"
            && !self.line.has_flag("all")
            && self.knowledge.meaning(first_word, NamedKind::Image).is_some()
            && recipe_words::first_filter(first_word).is_none();

        // A long list of files is not read as a recipe from each of its words on.
        if is_further_image || (file_extension(first_word).is_some() && !first_word.contains(':')) {
            return None;
        }

        // The steps alone would not tell `filter --show` that they add to the earlier values.
        let wording = vocabulary::read(words).ok()?;
        let is_comparison = recipe_words::has_comparative(words.iter().copied());

        Some(Group {
            positions: positions.to_vec(),
            value: if is_comparison { words.join(" ") } else { wording.text(Lengths::LeftOut) },
            thing: Thing::Recipe,
            fit: Fit::Exact,
            is_joined: !recipe_words::is_read_as_one(words),
            removed_image: None,
        })
    }

    /// For one word that names nothing of the argument's kind.
    fn fit_of_word(&self, thing: Thing, word: &str) -> Option<Fit> {
        let is_one_of = |values: &[&str]| values.contains(&word).then_some(Fit::Exact);
        let names = |kind| self.knowledge.meaning(word, kind).is_some();

        match thing {
            Thing::Word | Thing::Text | Thing::Target | Thing::NewName => Some(Fit::Exact),
            Thing::Stars => is_one_of(&["0", "1", "2", "3", "4", "5", "none"]),
            Thing::Degrees => albums_commands::notes::turn::quarter_turns(word).map(|_| Fit::Exact),
            Thing::Role => is_one_of(&["viewer", "contributor", "curator", "owner"]),
            // Only a job service knows its algorithms.
            Thing::Recipe if word.contains([':', '+']) || vocabulary::read(&[word]).is_ok() => {
                Some(Fit::Exact)
            }
            Thing::NewMember if names(NamedKind::Album) => Some(Fit::Unknown),
            _ if thing.may_be_new() && !self.is_whole_name_of_image(word) => Some(Fit::Exact),
            _ if thing.is_image() && looks_like_pattern(word) => Some(Fit::Exact),
            _ => Some(Fit::Unknown),
        }
    }

    /// For several words that together name nothing of the argument's kind.
    fn fit_of_words(&self, thing: Thing, words: &[&str]) -> Option<Fit> {
        let (last, others) = words.split_last()?;

        // A file extension ends a name, and a word that names something by itself is no part of an unknown name.
        let is_whole_name = |word: &&str| {
            let is_path = thing == Thing::Path && self.knowledge.meaning(word, NamedKind::Path).is_some();
            is_path || self.is_whole_name_of_image(word) || word.contains(['*', '?'])
        };
        let may_be_name =
            others.iter().all(|word| file_extension(word).is_none()) && !words.iter().any(is_whole_name);

        match thing {
            Thing::Text => Some(Fit::Exact),
            Thing::Album => Some(Fit::Unknown),
            _ if !may_be_name => None,
            Thing::NewTag | Thing::NewPerson => file_extension(last).is_none().then_some(Fit::Guessed),
            Thing::Target | Thing::NewName => Some(Fit::Guessed),
            Thing::Path | Thing::Tag | Thing::Person => Some(Fit::Unknown),
            _ => thing.is_image().then_some(Fit::Unknown),
        }
    }

    fn is_whole_name_of_image(&self, word: &str) -> bool {
        let mut meanings = self.knowledge.meanings(word).iter();
        meanings.any(|meaning| {
            matches!(meaning.kind, NamedKind::Image | NamedKind::Removed) && meaning.whole_name.is_none()
        })
    }
}

/// Two readings are enough to know whether the best one has a rival.
fn keep_best(readings: &mut Vec<Reading>) {
    readings.sort_by_cached_key(Reading::rank);
    readings.truncate(2);
}
