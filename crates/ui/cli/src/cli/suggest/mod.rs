//! Finds the commands that somebody may have meant by an unknown one.
//!
//! People type what is offered, so no suggestion is better than one that is far off. These ways are tried in turn, and the first
//! that finds something counts:
//!
//! | way | typed | suggested |
//! |---|---|---|
//! | another spelling | `GETIMAGES` | `get-images` |
//! | a word that other programs use, or a filter | `star`, `sepia` | `rate-image`, `filter NAME sepia` |
//! | a verb and a noun | `deletePhoto`, `list members` | `remove-image`, `members` |
//! | a typing error, or the beginning of a name | `regsiter`, `dup` | `register`, `duplicates` |
//! | a flag that chooses images | `sort` | `get-images --sort BY` |
//! | a word of a command's name or description | `cover`, `camera` | `set-cover`, `info` |
//!
//! Opposites are often spelt alike (`import` and `export`, `unrate` and `rate`). So a verb is compared only with verbs, and a word
//! that negates is never taken for one that does not.

pub(super) mod arguments;
pub(super) mod opposites;
pub(super) mod sole_guess;
mod spelling;
mod vocabulary;

use terminal::is_typing_error;

use self::spelling::{is_negated, nearest_of_same_sense};
use self::vocabulary::{
    DELETING_WORDS, FILLERS, LIKE_VERBS, LISTING_VERBS, NOUNS, Noun, OTHER_WORDS, REMOVING_VERBS,
    SHOWING_VERBS, VAGUE_VERBS, has_word,
};
use crate::cli::names;

/// Most commands that are suggested at once. A word that fits more of them says too little.
const SUGGESTIONS_MAX: usize = 3;

/// Makes suggestions among the commands of the shell or of the prompt. Each is a name in kebab-case, and may have arguments.
pub(super) struct Suggester<'a> {
    parser: &'a clap::Command,
    names: Vec<String>,
}

impl<'a> Suggester<'a> {
    pub(super) fn new(parser: &'a clap::Command) -> Self {
        let names = parser.get_subcommands().map(|command| command.get_name().to_owned()).collect();
        Self { parser, names }
    }

    /// The commands that one unknown word may mean.
    pub(super) fn for_word(&self, typed: &str) -> Vec<String> {
        let name = normal_form(typed);

        self.by_whole_word(&name)
            .or_else(|| self.by_verb_and_noun(&name))
            .or_else(|| self.by_spelling(&name))
            .or_else(|| self.by_flag(&name))
            .or_else(|| self.by_last_word(&name))
            .or_else(|| self.by_description(&name))
            .unwrap_or_default()
    }

    /// The commands that two words mean together, such as `new album` or `album list`; `None` if the second may be an argument.
    pub(super) fn for_two_words(&self, first: &str, second: &str) -> Option<Vec<String>> {
        let first = normal_form(first);
        let second = normal_form(second);

        let joined = [format!("{first}{second}"), format!("{second}{first}")];
        if let Some(name) = joined.iter().find_map(|name| self.same_name(name)) {
            return Some(vec![name]);
        }

        match (Noun::named(&first), Noun::named(&second)) {
            (_, Some(noun)) => self.for_verb(&first, noun),
            (Some(noun), None) => self.for_verb(&second, noun),
            (None, None) => None,
        }
    }

    /// The command whose name differs from this one in hyphens at most.
    fn same_name(&self, name: &str) -> Option<String> {
        let word = name.replace('-', "");
        self.names.iter().find(|known| known.replace('-', "") == word).cloned()
    }

    fn by_whole_word(&self, name: &str) -> Option<Vec<String>> {
        if let Some(name) = self.same_name(name) {
            return Some(vec![name]);
        }

        let word = name.replace('-', "");
        if let Some((_, commands)) = OTHER_WORDS.iter().find(|(words, _)| has_word(words, &word)) {
            // The prompt lacks some commands of the shell, and the other way round.
            let exists = |command: &&&str| {
                let name = command.split(' ').next().unwrap_or_default();
                self.names.iter().any(|known| known == name)
            };
            let commands = commands.iter().filter(exists).take(SUGGESTIONS_MAX);
            return some_if_any(commands.map(|command| (*command).to_owned()).collect());
        }

        let filter = filters::catalog().iter().find(|filter| filter.name == word)?;
        Some(vec![format!("filter NAME {}", filter.example)])
    }

    fn by_verb_and_noun(&self, name: &str) -> Option<Vec<String>> {
        let (verb, noun) = verb_and_noun(name)?;

        // With a known noun the other ways would only find a command for that noun with another verb.
        let found = self.for_verb(verb, noun);
        found.or_else(|| name.contains('-').then(Vec::new))
    }

    fn for_verb(&self, verb: &str, noun: &Noun) -> Option<Vec<String>> {
        if let Some(command) = self.command_with_noun(verb, noun) {
            return Some(vec![command]);
        }
        if has_word(LISTING_VERBS, verb) || (has_word(SHOWING_VERBS, verb) && noun.name != "image") {
            return Some(vec![noun.listed_by.to_owned()]);
        }
        if noun.is_subject_of_most_commands && !is_negated(verb) {
            return self.by_whole_word(verb);
        }
        None
    }

    /// The command named `VERB-NOUN` whose verb means the same as `verb`, or is spelt nearly so.
    fn command_with_noun(&self, verb: &str, noun: &Noun) -> Option<String> {
        let verb_of = |name: &String| {
            let (verb, rest) = name.split_once('-')?;
            (rest.trim_end_matches('s') == noun.name).then(|| verb.to_owned())
        };
        let verbs: Vec<String> = self.names.iter().filter_map(verb_of).collect();

        let meant = match LIKE_VERBS.iter().find(|group| has_word(group, verb)) {
            Some(group) => verbs.into_iter().find(|known| has_word(group, known))?,
            None => nearest_of_same_sense(verb, &verbs)?,
        };
        self.names.iter().find(|name| verb_of(name).as_ref() == Some(&meant)).cloned()
    }

    fn by_spelling(&self, name: &str) -> Option<Vec<String>> {
        if let Some(command) = nearest_of_same_sense(name, &self.names) {
            // A word may lie between a command and a longer one, as `logn` does between `log` and `login`.
            let is_one_slip_away = |known: &&String| {
                **known != command
                    && known.starts_with(&command)
                    && strsim::damerau_levenshtein(name, known) == 1
            };
            let others: Vec<String> = self.names.iter().filter(is_one_slip_away).cloned().collect();
            let second = nearest_of_same_sense(name, &others).filter(|_| !command.starts_with(name));

            return Some([command].into_iter().chain(second).collect());
        }

        // There are so many other words that a short one is always near one of them.
        const LETTERS_MIN: usize = 5;
        if name.len() < LETTERS_MIN {
            return None;
        }
        let other_words = OTHER_WORDS.iter().flat_map(|(words, _)| words.split(' '));
        let mut words = other_words.chain(filters::catalog().iter().map(|filter| filter.name));
        let meant = words.find(|word| is_typing_error(name, word) && word.get(..1) == name.get(..1))?;
        self.by_whole_word(meant).filter(|_| is_negated(meant) == is_negated(name))
    }

    /// For `sort` and `limit`, which are flags here.
    fn by_flag(&self, name: &str) -> Option<Vec<String>> {
        let flags = self.parser.find_subcommand("get-images")?.get_arguments();
        let flag = flags.filter(|flag| !flag.is_global_set()).find(|flag| flag.get_long() == Some(name))?;

        // `name`, `person` and `place` are also what commands are about.
        if self.names.iter().any(|known| known.split('-').any(|word| word == name)) {
            return None;
        }
        let value =
            flag.get_value_names().filter(|_| flag.get_action().takes_values()).and_then(<[_]>::first);
        let value = value.map(|value| format!(" {value}")).unwrap_or_default();
        Some(vec![format!("get-images --{name}{value}")])
    }

    /// For `setPassword`, `listTags` and `removeTag`, in which the verb says little.
    fn by_last_word(&self, name: &str) -> Option<Vec<String>> {
        let (verb, word) = name.split_once('-')?;

        if has_word(REMOVING_VERBS, verb) {
            return self.same_name(&format!("un{}", word.trim_end_matches('s'))).map(|name| vec![name]);
        }
        if ![VAGUE_VERBS, LISTING_VERBS, SHOWING_VERBS].iter().any(|verbs| has_word(verbs, verb)) {
            return None;
        }
        self.by_whole_word(word).or_else(|| self.by_description(word))
    }

    /// The few commands that have the word in their name, or else in the first line of their help.
    fn by_description(&self, word: &str) -> Option<Vec<String>> {
        const LETTERS_MIN: usize = 4;
        if word.len() < LETTERS_MIN || has_word(FILLERS, word) {
            return None;
        }

        let mentions_word = |text: &str| {
            let mut words = text.split(|letter: char| !letter.is_alphabetic());
            words.any(|other| other.to_lowercase().trim_end_matches('s') == word.trim_end_matches('s'))
        };
        let mut commands: Vec<String> =
            self.names.iter().filter(|name| mentions_word(name)).cloned().collect();
        if commands.is_empty() {
            let is_described_so = |command: &&clap::Command| {
                command.get_about().is_some_and(|about| mentions_word(&about.to_string()))
            };
            let described = self.parser.get_subcommands().filter(is_described_so);
            commands = described.map(|command| command.get_name().to_owned()).collect();

            // A word in a sentence is too weak a reason to offer a command that deletes something.
            commands.retain(|name| !name.split('-').any(|word| has_word(DELETING_WORDS, word)));
        }

        some_if_any(commands).filter(|commands| commands.len() <= SUGGESTIONS_MAX)
    }
}

fn some_if_any(commands: Vec<String>) -> Option<Vec<String>> {
    (!commands.is_empty()).then_some(commands)
}

/// A typed word in kebab-case.
fn normal_form(typed: &str) -> String {
    // In `deleteAlbum` a capital begins a word; in `DELETE` it does not.
    let has_small_letters = typed.chars().any(char::is_lowercase);
    let name = if has_small_letters { names::to_kebab_case(typed) } else { typed.to_lowercase() };
    name.replace('_', "-").trim_matches('-').to_owned()
}

/// Splits `delete-album`, `deletealbum`, `album-delete` or `delete-albun` into its verb and its noun.
fn verb_and_noun(name: &str) -> Option<(&str, &'static Noun)> {
    for noun in &NOUNS {
        let verb = noun.spellings.split(' ').find_map(|spelling| name.strip_suffix(spelling));
        if let Some(verb) = verb.filter(|verb| !verb.is_empty()) {
            return Some((verb.trim_end_matches('-'), noun));
        }
    }

    let (first, rest) = name.split_once('-')?;
    if let Some(noun) = Noun::named(first) {
        return Some((rest, noun));
    }
    let misspelt_noun = NOUNS.iter().find(|noun| is_typing_error(rest, noun.name))?;
    Some((first, misspelt_noun))
}
