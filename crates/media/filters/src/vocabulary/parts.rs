//! Groups the tokens of a typed recipe into *parts*. A part is the name of a filter or look with the words that belong to it, such as
//! `a bit more contrast` or `rotate 90 degrees left`.

use super::tokens::{NAMING_FILTERS, Token};
use super::words::{Meaning, Name, Qualifier, meaning_of, nearest_phrase};

/// Most words of a phrase, as in `colours of a photo`.
const PHRASE_WORDS_MAX: usize = 4;

/// What a part is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Head {
    Name(Name),
    /// A whole step, as it was typed.
    Step(String),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Part {
    /// `None` if its words name no filter.
    pub head: Option<Head>,
    /// What was typed for the head.
    pub name: String,
    pub numbers: Vec<String>,
    /// Each with the word that was typed for it.
    pub qualifiers: Vec<(Qualifier, String)>,
    /// Colours, names of pictures, and unknown words.
    pub words: Vec<String>,
    /// Whether it follows a `+`, `and` or `then`.
    pub is_joined: bool,
    /// Whether it follows one of those, or a comma.
    pub is_separated: bool,
}

/// A token or a phrase, with its meaning.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Item {
    /// With the words that were typed for it.
    Head(Head, String),
    Number(String),
    Qualifier(Qualifier, String),
    /// With the word that was typed for it.
    Color(&'static str, String),
    Unknown(String),
    Comma,
    Join,
}

impl Part {
    pub(super) fn has(&self, wanted: Qualifier) -> bool {
        self.qualifiers.iter().any(|(qualifier, _)| *qualifier == wanted)
    }

    /// The word that asks for a weak effect, such as `slightly` or `low`.
    pub(super) fn word_for_little(&self) -> Option<&str> {
        let asks_for_little = |(qualifier, word): &&(Qualifier, String)| {
            *qualifier == Qualifier::Weak
                || (*qualifier == Qualifier::Less && word.eq_ignore_ascii_case("low"))
        };
        self.qualifiers.iter().find(asks_for_little).map(|(_, word)| word.as_str())
    }

    /// Whether its number is a percentage of a look.
    pub(super) fn is_look(&self) -> bool {
        matches!(self.head, Some(Head::Name(Name::Look(_) | Name::Filter("sepia" | "grayscale"))))
    }

    fn is_filter(&self, filter: &'static str) -> bool {
        self.head == Some(Head::Name(Name::Filter(filter)))
    }

    /// Whether it is this filter's name and nothing else.
    pub(super) fn is_only(&self, filter: &'static str) -> bool {
        self.is_filter(filter) && self.numbers.is_empty() && self.words.is_empty()
    }

    pub(super) fn has_no_values(&self) -> bool {
        self.numbers.is_empty() && self.qualifiers.is_empty() && self.words.is_empty()
    }

    fn is_empty(&self) -> bool {
        self.head.is_none() && self.has_no_values()
    }

    /// Some values say by themselves which filter is meant.
    fn implied_filter(&self) -> Option<&'static str> {
        let has_side = self.has(Qualifier::Left) || self.has(Qualifier::Right);
        let is_part_of_turn = self.qualifiers.iter().any(|(_, word)| word.ends_with("turn"));

        if self.has(Qualifier::Ratio) {
            Some("crop")
        } else if self.has(Qualifier::Size) || self.qualifiers.iter().any(|(_, word)| word.ends_with("size"))
        {
            Some("resize")
        } else if self.has(Qualifier::UpsideDown) || is_part_of_turn || (has_side && !self.numbers.is_empty())
        {
            Some("rotate")
        } else {
            None
        }
    }

    /// For `darker shadows`: the filter that this part names, in the direction of the other part.
    fn directed_by(&self, other: &Part) -> Option<Name> {
        let Some(Head::Name(Name::Filter(filter @ ("shadows" | "highlights" | "exposure" | "brightness")))) =
            self.head
        else {
            return None;
        };
        let Some(Head::Name(Name::Directed("exposure" | "brightness", direction))) = other.head else {
            return None;
        };

        (self.numbers.is_empty() || other.numbers.is_empty()).then_some(Name::Directed(filter, direction))
    }

    fn take_values_of(&mut self, other: Part) {
        self.numbers.extend(other.numbers);
        self.qualifiers.extend(other.qualifiers);
    }

    /// Makes the next part a piece of this one, if they describe one step. Otherwise returns it.
    fn absorb(&mut self, mut next: Part) -> Option<Part> {
        if next.head.is_none() && next.words.is_empty() {
            // `brightness + 20`
            self.take_values_of(next);
            return None;
        }
        if next.is_separated {
            return Some(next);
        }

        let behind = (Qualifier::Behind, "backdrop".to_owned());
        let blurs_background =
            (self.is_only("blur") && next.is_filter("background") && next.words.is_empty())
                || (self.is_only("background") && next.is_filter("blur"));

        let directed = self.directed_by(&next).or(next.directed_by(self));
        // In `muted colours` and `posterize 4 levels`, the last word names no further filter.
        let is_described = matches!(self.head, Some(Head::Name(Name::Directed(..) | Name::Look(_))));
        let is_only_noun = next.qualifiers.is_empty()
            && ((is_described && next.is_only("saturation"))
                || (self.is_filter("posterize") && (next.is_only("levels") || next.is_only("saturation"))));

        match (&self.head, &next.head) {
            _ if is_only_noun => {}
            _ if directed.is_some() => self.head = directed.map(Head::Name),
            (_, Some(Head::Name(Name::Style(style)))) if self.is_only("style") => {
                self.words.push((*style).to_owned());
            }
            (Some(Head::Name(Name::Style(_) | Name::Look(_))), _) if next.is_only("style") => {}
            // Unlike the bare name `backdrop`, this does not take in the filter after it.
            _ if blurs_background => self.head = Some(Head::Name(Name::Directed("backdrop", Qualifier::Up))),
            _ if self.is_only("backdrop") => {
                self.head = next.head.take();
                self.name = std::mem::take(&mut next.name);
                self.qualifiers.push(behind);
            }
            _ => return Some(next),
        }

        self.words.append(&mut next.words);
        self.take_values_of(next);
        None
    }
}

pub(super) fn group(tokens: &[Token]) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();

    for mut part in split_into_parts(&items_of(tokens)) {
        if part.head.is_none() {
            part.head = part.implied_filter().map(|filter| Head::Name(Name::Filter(filter)));
        }

        let separate_part = match parts.last_mut() {
            Some(last) => last.absorb(part),
            None => Some(part),
        };
        parts.extend(separate_part);
    }
    parts
}

/// The tokens with the nearest known phrase in place of each unknown word.
pub(super) fn without_typing_errors(tokens: &[Token]) -> Vec<Token> {
    let items = items_of(tokens);

    let correct = |token: &Token| match token {
        Token::Word(word) if items.contains(&Item::Unknown(word.clone())) && !word.contains('.') => {
            Token::Word(nearest_phrase(word).unwrap_or(word.as_str()).to_owned())
        }
        _ => token.clone(),
    };
    tokens.iter().map(correct).collect()
}

fn split_into_parts(items: &[Item]) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut part = Part::default();

    for (position, item) in items.iter().enumerate() {
        let later = &items[position + 1..];
        let is_between_numbers = !part.numbers.is_empty() && matches!(later.first(), Some(Item::Number(_)));
        let is_before_background =
            matches!(later.first(), Some(Item::Head(Head::Name(Name::Filter("background")), _)));
        let means_grayscale =
            matches!(item, Item::Color("gray", _)) && !is_before_background && !part.is_filter("background");

        let begins_part = match item {
            Item::Comma if is_between_numbers => continue,
            Item::Comma | Item::Join => !part.is_empty(),
            Item::Head(..) => part.head.is_some(),
            Item::Color(..) => part.head.is_some() && (is_before_background || means_grayscale),
            Item::Qualifier(..) => part.head.is_some() && leads_to_name(&items[position..]),
            Item::Number(_) | Item::Unknown(_) => false,
        };
        if begins_part {
            parts.push(std::mem::take(&mut part));
        }

        match item {
            Item::Comma => part.is_separated = true,
            Item::Join => (part.is_separated, part.is_joined) = (true, true),
            Item::Head(head, name) => (part.head, part.name) = (Some(head.clone()), name.clone()),
            Item::Number(number) => part.numbers.push(number.clone()),
            Item::Qualifier(qualifier, word) => part.qualifiers.push((*qualifier, word.clone())),
            Item::Color(_, name) if means_grayscale => {
                (part.head, part.name) = (Some(Head::Name(Name::Filter("grayscale"))), name.clone());
            }
            Item::Color(color, _) if is_before_background || part.is_filter("background") => {
                part.words.push((*color).to_owned());
            }
            Item::Color(_, word) | Item::Unknown(word) => part.words.push(word.clone()),
        }
    }

    parts.push(part);
    parts.retain(|part| !part.is_empty());
    parts
}

/// Whether the items begin with words such as `a bit more`, and go on with the name that these belong to.
fn leads_to_name(items: &[Item]) -> bool {
    use Qualifier::{Less, More, Strong, Weak};

    let first_other =
        items.iter().find(|item| !matches!(item, Item::Qualifier(More | Less | Weak | Strong, _)));
    matches!(first_other, Some(Item::Head(..)))
}

fn items_of(tokens: &[Token]) -> Vec<Item> {
    let mut items = Vec::new();
    let mut rest = tokens;

    while let Some(token) = rest.first() {
        let mut token_count = 1;

        match token {
            Token::Comma => items.push(Item::Comma),
            Token::Plus => items.push(Item::Join),
            Token::Step(step) => items.push(Item::Head(Head::Step(step.clone()), step.clone())),
            Token::Word(word) => match longest_phrase(rest) {
                Some((count, meaning, phrase)) => {
                    token_count = count;
                    add_meaning(meaning, phrase, &mut items);
                }
                None => add_other_word(word, rest.get(1), &mut items),
            },
        }
        rest = &rest[token_count..];
    }
    items
}

/// The longest known phrase with which the tokens begin: its number of words, its meaning and its text.
fn longest_phrase(tokens: &[Token]) -> Option<(usize, Meaning, String)> {
    let word_of = |token: &Token| match token {
        Token::Word(word) => Some(word.clone()),
        _ => None,
    };
    let words: Vec<String> = tokens.iter().take(PHRASE_WORDS_MAX).map_while(word_of).collect();

    // A hyphen by itself is a minus sign, although it would not count among the letters of a phrase.
    let mut counts =
        (1..=words.len()).rev().filter(|count| *count == 1 || !words[..*count].contains(&"-".to_owned()));
    counts.find_map(|count| {
        let phrase = words[..count].join(" ");
        Some((count, meaning_of(&phrase)?, phrase))
    })
}

fn add_meaning(meaning: Meaning, phrase: String, items: &mut Vec<Item>) {
    match meaning {
        Meaning::Name(name) => items.push(Item::Head(Head::Name(name), phrase)),
        Meaning::Color(color) => items.push(Item::Color(color, phrase)),
        Meaning::Value(value) => items.extend(value_items(value, &phrase).unwrap_or_default()),
        Meaning::Qualifier(qualifier) => items.push(Item::Qualifier(qualifier, phrase)),
        Meaning::Join => items.push(Item::Join),
        Meaning::Filler => {}
    }
}

/// For a word that is not in the vocabulary.
fn add_other_word(word: &str, next: Option<&Token>, items: &mut Vec<Item>) {
    let follows_naming_filter = matches!(
        items.last(),
        Some(Item::Head(Head::Name(Name::Filter(filter)), _)) if NAMING_FILTERS.contains(filter)
    );
    let is_in_size = word.eq_ignore_ascii_case("x")
        && matches!(items.last(), Some(Item::Number(_)))
        && matches!(next, Some(Token::Word(_)));

    match value_items(word, word) {
        _ if is_in_size => items.push(Item::Qualifier(Qualifier::Size, word.to_owned())),
        // The name of a picture may look like a value: `16x9`.
        Some(values) if values.len() == 1 || !follows_naming_filter => items.extend(values),
        _ => items.push(Item::Unknown(word.to_owned())),
    }
}

/// Reads a value such as `-1.5`, `20%`, `90°`, `800x600` or `16:9`. `typed` is what was typed for it.
fn value_items(value: &str, typed: &str) -> Option<Vec<Item>> {
    let value = value.to_ascii_lowercase();
    let qualifier = |qualifier: Qualifier| Item::Qualifier(qualifier, typed.to_owned());
    let (first, rest) = split_number(&value)?;

    let unit = match rest {
        "" | "px" | "°" | "º" | "deg" | "degrees" | "ev" => return Some(vec![first]),
        "%" => Qualifier::Percent,
        "x" => Qualifier::Times,
        "p" => Qualifier::Height,
        _ => {
            let kind = if rest.starts_with(['x', '*']) { Qualifier::Size } else { Qualifier::Ratio };
            let (second, unit) = split_number(rest.strip_prefix(['x', '*', ':', '/'])?)?;
            return matches!(unit, "" | "px").then(|| vec![first, second, qualifier(kind)]);
        }
    };
    Some(vec![first, qualifier(unit)])
}

/// The number with which a text begins, and the rest.
fn split_number(text: &str) -> Option<(Item, &str)> {
    let (sign, unsigned) = text.strip_prefix('-').map_or(("", text), |unsigned| ("-", unsigned));
    let end = unsigned.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(unsigned.len());
    let (digits, rest) = unsigned.split_at(end);

    let zero = if digits.starts_with('.') { "0" } else { "" };
    digits
        .contains(|c: char| c.is_ascii_digit())
        .then(|| (Item::Number(format!("{sign}{zero}{digits}")), rest))
}
