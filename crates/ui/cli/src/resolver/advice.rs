//! Writes the hint for a line whose words do not fit its command: a name is of the wrong kind, the order is wrong, a flag or the
//! quotes are missing. Such a line is only offered, and never carried out. If it is the only one, the prompt puts it into the input.

use super::grammar::{Grammar, Slot, Thing};
use super::knowledge::{Knowledge, file_name};
use super::line::Line;
use super::readings::{Fit, Reader, Reading};
use crate::cli::properties::album_in_hints;
use commands_core::arguments::offered_line::{flag_with_value, offered_line};
use commands_core::arguments::spaced_names::file_extension;
use commands_core::prelude::*;
use status_commands::meanings::{NamedKind, WordMeaning};

/// What these commands do for a name of another kind, if that is their only argument. `{}` stands for the name.
const OTHER_COMMANDS: &[(&[&str], NamedKind, &str)] = &[
    (&["join", "open", "show"], NamedKind::Album, "\0/enterAlbum {} enters it"),
    (
        &["remove-image", "purge", "trash"],
        NamedKind::Album,
        "\0/deleteAlbum {} ends it for all members, and \0/quitAlbum {} only for you",
    ),
    (
        &["leave-album", "remove-user"],
        NamedKind::Album,
        "\0/leaveAlbum closes the current album, and \0/quitAlbum {} ends your membership",
    ),
    (&["add-user"], NamedKind::Album, "\0/invite {} makes a code for it"),
    (&["add-image"], NamedKind::Album, "\0/enterAlbum {} enters it, and \0/addImage PATH then adds photos"),
    (&["remove-image", "purge", "delete-album"], NamedKind::Member, "\0/removeUser {} removes that member"),
    (
        &["invite", "add-image"],
        NamedKind::Member,
        "\0/setRole {} ROLE changes the role, and \0/invite makes a code for somebody new",
    ),
    (&["offline"], NamedKind::Member, "\0/block {} stops syncing with only that member"),
    (&["online"], NamedKind::Member, "\0/unblock {} allows syncing with that member again"),
    (
        &["delete-album", "quit-album", "remove-user", "trash"],
        NamedKind::Image,
        "\0/removeImage {} moves it to the trash",
    ),
    (&["enter-album", "join", "gallery"], NamedKind::Image, "\0/show {} shows it"),
    (
        &["undo"],
        NamedKind::Image,
        "\0/why {} tells its story, and \0/undo alone takes back your last command",
    ),
    (&["restore"], NamedKind::Image, "\0/trash lists what can be restored"),
    (&["members"], NamedKind::Image, "\0/people {} lists who is in it"),
];

/// Commands whose last argument has to follow a flag.
const FLAGS_OF_LAST_ARGUMENT: &[(&str, &str, Thing)] = &[
    ("copy-image", "to", Thing::Album),
    ("move-image", "to", Thing::Album),
    ("set-date", "to", Thing::NewName),
    ("set-place", "to", Thing::NewName),
    ("add-user", "role", Thing::Role),
    ("invite", "role", Thing::Role),
];

/// The failure with another hint. Its cause goes too, since a name that the old hint has suggested is no longer the only choice.
pub(super) fn with_hint(failure: &Failure, hint: String) -> Failure {
    Failure { hint, cause: None, ..failure.clone() }
}

/// The failure with a hint that ends in the one line that was meant.
pub(super) fn with_correction(failure: &Failure, introduction: &str, line: String) -> Failure {
    with_hint(failure, format!("{introduction} {line}")).caused_by(messages::Cause::Correction { line })
}

pub(super) struct Adviser<'a> {
    pub line: &'a Line,
    pub grammar: &'a Grammar,
    pub knowledge: &'a Knowledge,
    pub failure: &'a Failure,
}

impl Adviser<'_> {
    /// `best` is the best reading of the line, which is not certain. `None` if there is no better hint than the failure's own.
    pub(super) fn better_failure(&self, best: Option<&Reading>) -> Option<Failure> {
        let hinted = |hint: String| with_hint(self.failure, hint);

        self.missing_flag()
            .or_else(|| self.missing_target().map(hinted))
            .or_else(|| self.other_order())
            .or_else(|| self.wrong_kind(best))
            .or_else(|| self.unknown_name().map(hinted))
            .or_else(|| self.too_many_words().map(hinted))
            .or_else(|| self.missing_quotes(best?))
    }

    /// The best reading in which every group names something or is a new name.
    fn read(&self, slots: &[Slot], positions: &[usize]) -> Option<Reading> {
        let readings = Reader::new(self.line, self.knowledge).best_readings(slots, positions);
        readings
            .into_iter()
            .next()
            .filter(|reading| !reading.has_unknown() && reading.removed_image().is_none())
    }

    /// Keeps a hint that names a similar name, because a typing error is at least as likely as what `hint` assumes.
    fn beside_suggestion(&self, hint: String) -> String {
        match self.failure.suggests_name() {
            true => format!("{} Otherwise, {hint}", self.failure.hint),
            false => hint,
        }
    }

    /// As [`with_correction`], unless a similar name is a second choice.
    fn correction_beside_suggestion(&self, introduction: &str, line: String) -> Failure {
        match self.failure.suggests_name() {
            true => with_hint(self.failure, self.beside_suggestion(format!("{introduction} {line}"))),
            false => with_correction(self.failure, introduction, line),
        }
    }

    /// `/copyImage a.jpg other`
    fn missing_flag(&self) -> Option<Failure> {
        let (_, flag, thing) = FLAGS_OF_LAST_ARGUMENT.iter().find(|(name, ..)| *name == self.line.name)?;
        if self.line.has_flag(flag) {
            return None;
        }

        let slots = [self.grammar.slots.as_slice(), &[Slot::One(*thing)]].concat();
        let reading = self.read(&slots, &self.line.arguments)?;
        let values = reading.values();
        let (value, others) = values.split_last()?;
        if file_extension(value).is_some() {
            return None;
        }

        let offer = self.line.offer(others, &[flag_with_value(flag, value)]);
        Some(with_correction(self.failure, &format!("this needs --{flag}:"), offer))
    }

    /// `/save my photo.jpg`, where the last word was taken for the file to write.
    fn missing_target(&self) -> Option<String> {
        if self.line.name != "save" || self.line.arguments.len() < 2 {
            return None;
        }

        let reading = self.read(&[Slot::One(Thing::Image)], &self.line.arguments)?;
        let mut arguments = reading.values();
        arguments.push("PATH");
        Some(format!("the file or folder comes last: {}", self.line.offer(&arguments, &[])))
    }

    /// `/namePerson a.jpg Anna`
    fn other_order(&self) -> Option<Failure> {
        let [first, second] = self.grammar.slots[..] else { return None };

        // A text would take all remaining words.
        let second = if second.thing() == Thing::Text { Slot::One(Thing::NewName) } else { second };

        let mut reading = self.read(&[second, first], &self.line.arguments)?;
        reading.groups.sort_by_key(|group| group.thing != first.thing());

        // `/save trip a.jpg` has an album in the place of an image, and no file that is called `trip`.
        let is_other_name = |text: &str| self.knowledge.meaning(text, NamedKind::Album).is_some();
        let has_both = reading.groups.first()?.thing != reading.groups.last()?.thing;
        if !has_both || reading.values().into_iter().any(is_other_name) {
            return None;
        }

        let offer = self.line.offer(&reading.values(), &[]);
        Some(self.correction_beside_suggestion("the order is the other way round:", offer))
    }

    /// `/getImages trip`
    fn wrong_kind(&self, best: Option<&Reading>) -> Option<Failure> {
        let is_doubtful = |position: &usize| {
            let mut groups = best.iter().flat_map(|reading| &reading.groups);
            let group = groups.find(|group| group.positions.contains(position));
            group.is_none_or(|group| matches!(group.fit, Fit::Unknown | Fit::Guessed))
        };

        self.line.runs().into_iter().find_map(|(run, text)| {
            let meanings = self.knowledge.meanings(&text);
            let fits_command = |meaning: &WordMeaning| {
                // That a word also happens to be the name of a folder says little.
                self.grammar.takes_kind(meaning.kind) && !self.grammar.takes(Thing::Target)
            };
            if !run.iter().all(is_doubtful) || meanings.iter().any(fits_command) {
                return None;
            }

            let rest: Vec<usize> =
                self.line.arguments.iter().copied().filter(|position| !run.contains(position)).collect();
            let mut others = meanings.iter().filter(|meaning| !self.grammar.takes_kind(meaning.kind));
            others.find_map(|meaning| self.advice_for(meaning, &rest, best.is_some()))
        })
    }

    /// `rest` are the positions of the other arguments. `is_in_place` says whether the name stands where the command takes one.
    fn advice_for(&self, meaning: &WordMeaning, rest: &[usize], is_in_place: bool) -> Option<Failure> {
        let what = match meaning.kind {
            NamedKind::Image => "an image",
            NamedKind::Removed => "in the trash",
            NamedKind::Album => "an album",
            NamedKind::Member => "a member",
            NamedKind::Tag => "a tag",
            NamedKind::Person => "a person in the photos",
            NamedKind::Path => return self.advice_for_path(&meaning.text, rest),
        };

        let introduction = format!("{} is {what}:", meaning.name());

        let advice = self.other_command(meaning, rest);
        if advice.is_none()
            && let Some(offer) = self.with_flag(meaning, rest)
        {
            return Some(with_correction(self.failure, &introduction, offer));
        }

        // `/logout alice` has one word too many, and is not about her photos.
        let is_main_kind = matches!(meaning.kind, NamedKind::Image | NamedKind::Removed | NamedKind::Album);
        let advice = match advice {
            Some(advice) => advice,
            None if is_in_place || (rest.is_empty() && is_main_kind) => way_to_look_at(meaning)?,
            None => return None,
        };
        Some(with_hint(self.failure, format!("{introduction} {advice}")))
    }

    fn other_command(&self, meaning: &WordMeaning, rest: &[usize]) -> Option<String> {
        let command = self.line.name.as_str();

        if command == "rename-image" && meaning.kind == NamedKind::Album && !rest.is_empty() {
            let new_name = self.line.words_at(rest).join(" ");
            return Some(offered_line(
                "\0/renameAlbum",
                &[&new_name],
                &[flag_with_value("album", &meaning.text)],
            ));
        }

        let (_, _, advice) = OTHER_COMMANDS.iter().find(|(commands, kind, _)| {
            rest.is_empty() && *kind == meaning.kind && commands.contains(&command)
        })?;
        Some(advice.replace("{}", &as_argument(meaning.name())))
    }

    /// The same command, with the name as the value of a flag.
    fn with_flag(&self, meaning: &WordMeaning, rest: &[usize]) -> Option<String> {
        let flag = match meaning.kind {
            NamedKind::Album if album_in_hints(&self.line.name) == AlbumInHints::Flag => "album",
            NamedKind::Image | NamedKind::Removed if self.line.takes_flag("image") => "image",
            NamedKind::Image => "name",
            NamedKind::Member => "by",
            NamedKind::Tag => "tag",
            NamedKind::Person => "person",
            _ => return None,
        };
        if !self.line.takes_flag(flag) || self.line.has_flag(flag) {
            return None;
        }
        let flags = [flag_with_value(flag, meaning.name())];

        // Only a pattern of images can take the place of the word that has become the flag's value.
        let mut positionals = self.line.parser.get_positionals().filter_map(clap::Arg::get_num_args);
        if !self.grammar.takes(Thing::Image)
            && positionals.any(|count| count.min_values() > rest.len().max(1))
        {
            return None;
        }

        if flag == "album"
            && let Some(arguments) = self.arguments_for_other_album(rest)
        {
            return Some(self.line.offer(&arguments, &flags));
        }

        // One mistaken word must not lead to a line that deletes many images.
        if self.grammar.deletes {
            return None;
        }

        let slots: Vec<Slot> = self.grammar.slots.iter().map(|slot| slot.with_selection()).collect();
        let reading = self.read(&slots, rest)?;
        let mut arguments = reading.values();

        // An album chooses no images, and `/filter` takes flags only beside a pattern.
        let place_of_images = slots.iter().position(|slot| matches!(slot, Slot::Any(_)));
        let has_images = reading.groups.iter().any(|group| group.thing.is_image());
        let needs_pattern = !has_images && self.grammar.slots != [Slot::Any(Thing::Image)];
        if let Some(place) = place_of_images.filter(|place| needs_pattern && *place <= arguments.len()) {
            arguments.insert(place, "*");
        }
        Some(self.line.offer(&arguments, &flags))
    }

    /// The other arguments, if they are all that the command needs. Its images may be those of the album that is named.
    fn arguments_for_other_album(&self, rest: &[usize]) -> Option<Vec<&str>> {
        let readings = Reader::new(self.line, self.knowledge).best_readings(&self.grammar.slots, rest);
        let reading = readings.first()?;

        let is_complete = reading.groups.iter().all(|group| match group.fit {
            Fit::Exact | Fit::Short => true,
            Fit::Guessed | Fit::Unknown => group.thing.is_image() && file_extension(&group.value).is_some(),
        });
        (is_complete && !reading.joins_words()).then(|| self.line.words_at(rest))
    }

    /// `/filter ~/Pictures/a.jpg sepia`
    fn advice_for_path(&self, path: &str, rest: &[usize]) -> Option<Failure> {
        let is_plainly_path = file_extension(path).is_some() || path.contains(std::path::is_separator);
        if !is_plainly_path || !self.grammar.takes(Thing::Image) {
            return None;
        }

        let Some(image) = file_name(path).and_then(|name| self.knowledge.meaning(name, NamedKind::Image))
        else {
            let add = offered_line("\0/addImage", &[path], &[]);
            let advice = format!("that is a path on this computer, and {add} adds it to the album");

            // The node's hint stays, because the album may have the file under another name.
            let hint = match self.failure.code {
                _ if self.grammar.deletes => None,
                Code::NotFound if self.failure.suggests_name() => Some(self.beside_suggestion(advice)),
                Code::NotFound => Some(format!("{}; {advice}", self.failure.hint)),
                _ => None,
            };
            return hint.map(|hint| with_hint(self.failure, hint));
        };

        let word_at = |position: &usize| match rest.contains(position) {
            true => self.line.words[*position].as_str(),
            false => image.name(),
        };
        let mut arguments: Vec<&str> = self.line.arguments.iter().map(word_at).collect();
        arguments.dedup();

        let offer = self.line.offer(&arguments, &[]);
        Some(with_correction(self.failure, "an image is named without its folder:", offer))
    }

    /// `/info *.jpg`. These commands take only one image, and others do the same for several.
    pub(super) fn pattern_for_one_image(&self) -> Option<String> {
        let [pattern] = self.line.words_at(&self.line.arguments)[..] else { return None };
        if !pattern.contains('*') || !self.knowledge.meanings(pattern).is_empty() {
            return None;
        }

        let pattern = as_argument(pattern);
        match self.line.name.as_str() {
            "info" => Some(format!("\0/getMetadata {pattern} shows the details of several images")),
            "show" | "open" => Some(format!("\0/browse {pattern} shows several images")),
            "list" => Some(format!("\0/list is for albums, and \0/getImages {pattern} lists images")),
            _ => None,
        }
    }

    /// `/addUser bob carol`
    fn too_many_words(&self) -> Option<String> {
        let words = self.line.words_at(&self.line.arguments);

        match (self.line.name.as_str(), &words[..]) {
            ("chat", _) if !self.line.has_flag("remove") => Some(format!(
                "\0/chat shows the messages, and {} sends one",
                offered_line("\0/say", &words, &[])
            )),
            ("add-user" | "remove-user", [first, _, ..]) => {
                Some(format!("name one person at a time: {}", self.line.offer(&[first], &[])))
            }
            _ => None,
        }
    }

    /// `/invite bob`. The node does not know who has an account, or which albums other people have.
    fn unknown_name(&self) -> Option<String> {
        let mut words = self.line.words_at(&self.line.arguments);
        let album_place =
            words.iter().position(|word| self.knowledge.meaning(word, NamedKind::Album).is_some());
        let album = album_place.map(|place| flag_with_value("album", words.remove(place)));

        let role = words.pop_if(|word| ["viewer", "contributor", "curator"].contains(&*word));
        let flags: Vec<String> =
            album.iter().cloned().chain(role.map(|role| flag_with_value("role", role))).collect();

        let [word] = words[..] else { return None };
        let may_be_user = check::new_user_name(word).is_ok() && file_extension(word).is_none();
        let add_user = offered_line("\0/addUser", &[word], &flags);

        match (self.line.name.as_str(), self.line.typed_name.as_str()) {
            ("invite", _) if may_be_user => Some(self.beside_suggestion(format!(
                "{add_user} adds somebody who has an account, and \0/invite makes a code for anybody else"
            ))),
            ("invite", _) if word.contains('@') => {
                Some("\0/invite makes a code, which you then send to that person yourself".to_owned())
            }
            ("join", _) if album.is_none() && word.chars().all(char::is_alphabetic) => Some(format!(
                "\0/join takes the code that a member has given you; {} enters an album to which you were added",
                offered_line("\0/enterAlbum", &[word], &[])
            )),
            (_, "add") if may_be_user => {
                Some(format!("{}; if it is a person, type {add_user}", self.failure.hint))
            }
            _ => None,
        }
    }

    /// `/tag Summer in Rome a.jpg`
    fn missing_quotes(&self, best: &Reading) -> Option<Failure> {
        let joins = |fit| best.groups.iter().any(|group| group.is_joined && group.fit == fit);
        let values: Vec<&str> = best.values().into_iter().map(without_curly_quotes).collect();
        let offer = self.line.offer(&values, &[]);

        if joins(Fit::Guessed) {
            if let Some(with_photos) = self.with_photos_after_title(best) {
                let hint = format!(
                    "a title with spaces needs quotes: {with_photos}; if the title goes on, type {offer}"
                );
                return Some(with_hint(self.failure, hint));
            }
            return Some(self.correction_beside_suggestion("a new name with spaces needs quotes:", offer));
        }

        // The failure's own hint is about one word of the name, and so would suggest something else.
        let is_about_name =
            joins(Fit::Unknown) || (best.joins_words() && self.failure.code == Code::NotFound);
        let hint = format!("check the spelling, and put a name with spaces in quotes: {offer}");
        is_about_name.then(|| with_hint(self.failure, hint))
    }

    /// `/chapter Old days scan`, whose best reading has taken the photo `scan` into the title. `/chapter At the beach` looks the same.
    fn with_photos_after_title(&self, best: &Reading) -> Option<String> {
        let (title, others) = best.groups.split_first().filter(|_| self.line.name == "chapter")?;
        let words = self.line.words_at(&title.positions);
        let last = words.iter().rposition(|word| self.knowledge.meaning(word, NamedKind::Image).is_none())?;
        let (title_words, photos) = words.split_at(last + 1);
        if photos.is_empty() {
            return None;
        }

        let title = title_words.join(" ");
        let mut arguments = vec![without_curly_quotes(&title)];
        arguments.extend_from_slice(photos);
        arguments.extend(others.iter().map(|group| group.value.as_str()));
        Some(self.line.offer(&arguments, &[]))
    }
}

/// The advice for a name that the typed command has no use for.
fn way_to_look_at(meaning: &WordMeaning) -> Option<String> {
    let list =
        |flag: &str| format!("\0/getImages {} lists the images", flag_with_value(flag, meaning.name()));

    match meaning.kind {
        NamedKind::Image => Some(format!("\0/info {} shows its details", as_argument(meaning.name()))),
        NamedKind::Removed => meaning.hint.clone(),
        NamedKind::Album => Some(list("album")),
        NamedKind::Member => Some(list("by")),
        NamedKind::Tag => Some(list("tag")),
        NamedKind::Person => Some(list("person")),
        NamedKind::Path => None,
    }
}

/// Word processors and chat programs replace quotes by curly ones, which do not keep the words of a name together.
fn without_curly_quotes(name: &str) -> &str {
    let inner = name.strip_prefix(['“', '„', '‘']).and_then(|rest| rest.strip_suffix(['”', '“', '’']));
    inner.unwrap_or(name)
}
