//! Puts the reply of `why` into words: one line that says why the image is in the album or not, and below it one line for
//! each event, the oldest first.
//!
//! A dot identifies one add or rating. A removal lists the dots that its author `saw`, and so removed, and those that it `missed`
//! because they were added at the same moment. An event that is `held` has no effect, as its author had no right to it.

use crdt::note::NoteStanding;

use super::{Dot, Story, StoryEvent, StoryNote};
use crate::history::get_or_set::WriterNames;
use commands_core::changes::arrivals::time_text;
use commands_core::changes::effects::short_name;
use commands_core::changes::notes::{NamedNote, note_text};
use commands_core::prelude::*;

impl Show for Story {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let writers = WriterNames::new(&self.actors);
        let row = |event: &StoryEvent| {
            let dot = event.dot.as_ref().map(|dot| format!(", dot {}", writers.dot_text(dot)));
            let origin = format!("device {}{}", human::short_id(&event.device), dot.unwrap_or_default());
            vec![
                left(time_text(event.at.as_ref(), event.seen.as_ref())).paint(|t| paint.dim(t)),
                left(format!("{} ({origin})", event_text(event, &self.name))),
            ]
        };
        // A purge removes its image too, for older programs.
        let purges: BTreeSet<_> =
            self.events.iter().filter(|it| it.kind == "purged").map(|it| &it.header).collect();
        let events =
            self.events.iter().filter(|event| event.kind != "removed" || !purges.contains(&event.header));
        let rows: Vec<_> = events.map(row).collect();

        // A table would cut long lines at the screen's edge, where the dots stand. Uncut, they are wrapped when they are printed.
        let lines = terminal::table::with_screen_width(None, || lay_out_rows("  ", &rows));

        let (image, album) = (paint.bold(&short_name(&self.name)), clean(&self.album));
        let is_in = if self.here { "is in" } else { "is not in" };
        let why_commands = self.same_name.iter().map(|hash| format!("\0/why {}", human::short_id(hash)));
        let why_commands: Vec<String> = why_commands.collect();
        let can_be_restored = !self.here && self.last_removal().is_some();
        let look_up =
            self.purged_by.as_ref().map(|_| "\0/purges tells which devices have deleted it".to_owned());

        let mut out = format!("{image} {is_in} {album}: {}\n{lines}", self.reason());
        for earlier in &self.earlier {
            out += &format!("before that: {}", earlier.why.page(Paint::Plain, None).out);
        }
        out += &self.carried.lines();

        Page {
            out,
            notes: match why_commands.is_empty() {
                true => String::new(),
                false => {
                    format!("other images have or had this name: {}\n", human::list_offers(&why_commands, 5))
                }
            },
            next: look_up
                .or(can_be_restored.then(|| format!("\0/restore {}", terminal::as_argument(&self.name)))),
        }
    }
}

impl Story {
    /// The last removal that is not on hold. If the image is gone, this one removed it.
    fn last_removal(&self) -> Option<&StoryEvent> {
        self.events.iter().rfind(|event| event.kind == "removed" && event.held.is_none())
    }

    /// The answer in one line: which add keeps the image here, or which removal removed it.
    fn reason(&self) -> String {
        let user = |event: &StoryEvent| shorten(&event.user, USER_NAME_COLUMNS);
        let is_add = |event: &&StoryEvent| matches!(&*event.kind, "added" | "restored" | "unadded");
        let mut adds = self.events.iter().filter(is_add);
        if let Some(purger) = &self.purged_by {
            let is_itself =
                self.events.iter().any(|event| event.kind == "purged" && event.live == Some(true));
            let what = if is_itself { "it" } else { "the image that it was made of" };
            return format!("{} purged {what}", shorten(purger, USER_NAME_COLUMNS));
        }
        if !self.here {
            return match (self.last_removal(), adds.next_back()) {
                (Some(removal), _) => format!("{} removed it", user(removal)),
                (None, Some(add)) => format!("what {} added is on hold", user(add)),
                (None, None) => "nobody added it".to_owned(),
            };
        }
        let Some(add) = adds.rfind(|event| event.live == Some(true)) else {
            return "who added it is not known here".to_owned();
        };
        let is_this_add = |dot: &Dot| Some(&dot.dot) == add.dot.as_ref() && dot.header == add.header;
        let mut removals = self.events.iter().filter(|event| event.kind == "removed" && event.held.is_none());
        match removals.rfind(|event| event.missed.iter().any(is_this_add)) {
            Some(removal) => {
                let (adder, remover) = (user(add), user(removal));
                format!("{adder} added it while {remover} removed what was there")
            }
            None if add.kind == "restored" => format!("{} brought it back", user(add)),
            None => format!("{} added it", user(add)),
        }
    }
}

fn noted_text(note: &StoryNote, event: &StoryEvent) -> String {
    let named =
        NamedNote { name: String::new(), hash: None, key: note.key.clone(), value: note.value.clone() };
    let fate = match note.standing {
        NoteStanding::Counts if note.is_chapter_removed => ", but that chapter is removed",
        NoteStanding::Replaced => ", changed since",
        NoteStanding::Lost => ", but what another wrote meanwhile counts",
        NoteStanding::Void if event.held.is_none() => ", taken back",
        NoteStanding::Void | NoteStanding::Counts => "",
    };
    note_text(note.field, &named, "it") + fate
}

/// What somebody did, in words. `shown_name` is the image's name now; if it was added under another one, the text says so.
fn event_text(event: &StoryEvent, shown_name: &str) -> String {
    let user = shorten(&event.user, USER_NAME_COLUMNS);
    let authors_of = |dots: &[Dot]| {
        let mut names: Vec<String> = dots.iter().map(|dot| dot.user.clone()).collect();
        names.sort();
        names.dedup();
        human::list_names(&names, 4)
    };
    // If several images have a name, digits follow it: `sunset.jpg~56ef31`.
    let is_shown = |name: &str| {
        let digits = shown_name.strip_prefix(name);
        digits.is_some_and(|digits| digits.is_empty() || digits.starts_with('~'))
    };
    let as_name = match &event.name {
        Some(given) if !is_shown(given) => format!(" as {}", short_name(given)),
        _ => String::new(),
    };
    let no_longer_counts = event.live == Some(false) && event.held.is_none();
    let text = match &*event.kind {
        "added" => {
            let size = human::bytes(event.size.unwrap_or_default());
            match (&event.recipe, &event.version_of) {
                (Some(recipe), Some(source)) => {
                    let source = event.source.as_deref().map_or_else(|| human::short_id(source), short_name);
                    format!("{user} made it{as_name}: {} of {source}, {size}", short_name(recipe))
                }
                _ => format!("{user} added it{as_name}, {size}"),
            }
        }
        "restored" => format!("{user} brought it back{as_name}"),
        "unadded" => format!("{user} undid a repeated add; the image stayed"),
        "removed" => {
            let meanwhile = match &event.missed[..] {
                [] => String::new(),
                missed => format!(", not what {} added meanwhile", authors_of(missed)),
            };
            format!("{user} removed what {} had added{meanwhile}", authors_of(&event.saw))
        }
        "rated" => {
            let change_note = if no_longer_counts { ", changed since" } else { "" };
            format!(
                "{user} rated it {}{change_note}",
                human::count(event.stars.unwrap_or_default().into(), "star", "stars")
            )
        }
        "noted" => {
            format!("{user} {}", event.note.as_ref().map(|note| noted_text(note, event)).unwrap_or_default())
        }
        "purged" => format!("{user} purged it"),
        "called-back" => format!("{user} called the purge back"),
        "unrated" => format!("{user} took back the rating"),
        "versioned" => {
            let version = short_name(event.name.as_deref().unwrap_or_default());
            let recipe = short_name(event.recipe.as_deref().unwrap_or("version"));
            let removal_note = if no_longer_counts { ", gone" } else { "" };
            format!("{user} made {version} of it ({recipe}{removal_note})")
        }
        other => format!("{user} {}", shorten(other, 20)),
    };
    match &event.held {
        Some(why) => format!("{text}; on hold: {}", shorten(why, 120)),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removal_names_each_author_once() {
        let dot = |user: &str| Dot { dot: ("actor".into(), 1), header: String::new(), user: user.into() };
        let removal = StoryEvent {
            kind: "removed".into(),
            user: "bob".into(),
            saw: ["carol", "alice", "carol"].map(dot).into(),
            ..StoryEvent::default()
        };
        assert_eq!(event_text(&removal, "a.jpg"), "bob removed what alice and carol had added");
    }
}
