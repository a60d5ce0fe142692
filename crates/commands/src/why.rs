//! `why`: tells how an image came to be in the album, or to be gone. The story has an event for each command that did
//! something about the image.

use crdt::FactId;
use crdt::story::{Scene, SceneAct};

use crate::prelude::*;
use crate::shared::effects::short_name;
use crate::shared::history_reader::{
    HistoryReader, dot_of_fact, fill_arrival_times, find_past_image, time_text,
};

/// Tell why an image is here, or why it is gone
///
/// Who added it and on which device, who rated it, what was made of it, who removed it. If somebody added an image
/// while another member removed it, it stays; this tells so. The dots are the numbers of /getOrSet.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype why sunset.jpg --json
  /why sunset.jpg")]
pub struct Why {
    #[arg(skip)]
    pub album: Option<String>,
    /// Name of the image, in the album or in the trash
    pub name: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Story {
    pub album: String,
    /// The name that was asked for, as it shows now or did last.
    pub name: String,
    pub hash: String,
    /// Whether it is in the album now.
    pub here: bool,
    /// What was done about the image, the oldest first.
    pub events: Vec<StoryEvent>,
    /// Hashes of other images that have or had this name.
    pub same_name: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StoryEvent {
    /// `added`, `restored`, `removed`, `rated`, `unrated`, `versioned`.
    pub kind: String,
    /// Hash of the header of the op that did it, hex.
    pub header: String,
    pub user: String,
    pub device: String,
    /// When, RFC 3339 UTC, by the author's clock; `null` if the op has no time.
    pub at: Option<String>,
    /// When it arrived here, RFC 3339 UTC, for events without `at`; `null` if it came before this was noted.
    pub seen: Option<String>,
    /// Why it has no effect; `null` if it has one.
    pub held: Option<String>,
    /// The dot of what was added, rated or made.
    pub dot: Option<(String, u64)>,
    /// Whether what was added, rated or made still counts.
    pub live: Option<bool>,
    /// For an add, the name that was given; for a version, its name.
    pub name: Option<String>,
    pub size: Option<u64>,
    pub version_of: Option<String>,
    /// Name of the original here, or the last one that it had.
    #[serde(default)]
    pub source: Option<String>,
    pub recipe: Option<String>,
    pub stars: Option<u8>,
    /// For a removal: the adds that its author had seen, and so removed. For `unrated`: the ratings that were taken back.
    pub saw: Vec<Dot>,
    /// For a removal: adds that happened at the same time without being seen, and so stayed.
    pub missed: Vec<Dot>,
}

/// An add or a rating that a removal saw or missed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Dot {
    pub dot: (String, u64),
    pub header: String,
    pub user: String,
}

impl Command for Why {
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let (album_id, mut story) = node.with(move |node| self.read_story(node)).await??;
        let events_without_time = story.events.iter_mut().filter(|event| event.at.is_none());
        let arrivals = events_without_time.map(|event| (&event.header, &mut event.seen)).collect();
        fill_arrival_times(node, album_id, arrivals).await?;
        Ok(Reply::Why(story))
    }
}

impl Why {
    /// Reads the story, still without the times of arrival.
    fn read_story(self, node: &Node) -> Result<(AlbumId, Story)> {
        let album = node.album(self.album.as_deref())?;
        let (shown_name, hash) = find_past_image(album, &self.name)?;
        let mut reader = HistoryReader::new(node, album);
        let scenes = album.story(&hash).scenes.into_iter();
        let present_view = album.images_of_blob(&hash).into_iter().next();
        let added_name = present_view.as_ref().map_or(&self.name, |view| &view.image.name);
        let mut hashes_with_name = album.files_named(added_name);
        hashes_with_name.remove(&hash);
        let story = Story {
            album: album.name().to_owned(),
            name: shown_name,
            hash: hash.hex(),
            here: present_view.is_some(),
            events: scenes.map(|scene| event_of_scene(&mut reader, scene)).collect(),
            same_name: hashes_with_name.iter().map(BlobHash::hex).collect(),
        };
        Ok((album.id(), story))
    }
}

/// Turns what the album says about a command into an event with names.
fn event_of_scene(reader: &mut HistoryReader<'_>, scene: Scene) -> StoryEvent {
    let event = StoryEvent {
        header: scene.header.hex(),
        user: reader.name(&scene.user),
        device: scene.device.hex(),
        at: scene.at.map(rfc3339),
        held: scene.held.map(|reason| reader.reason(&scene.user, reason)),
        ..StoryEvent::default()
    };
    match scene.act {
        SceneAct::Added { id, image, live, again } => {
            let source = image.version.as_ref().map(|version| version.source);
            let source_names = source.map(|source| reader.album.names_of(&[source].into()));
            StoryEvent {
                kind: if again { "restored" } else { "added" }.into(),
                dot: Some(dot_of_fact(&id)),
                live: Some(live),
                name: Some(image.name),
                size: Some(image.size),
                source: source_names.and_then(|names| names.into_values().next()),
                version_of: source.map(|source| source.hex()),
                recipe: image.version.map(|version| version.recipe),
                ..event
            }
        }
        SceneAct::Removed { saw, missed } => {
            let (saw, missed) = (describe_dots(reader, saw), describe_dots(reader, missed));
            StoryEvent { kind: "removed".into(), saw, missed, ..event }
        }
        SceneAct::Rated { id, stars, live } => StoryEvent {
            kind: "rated".into(),
            dot: Some(dot_of_fact(&id)),
            live: Some(live),
            stars: Some(stars),
            ..event
        },
        SceneAct::Unrated { saw } => {
            StoryEvent { kind: "unrated".into(), saw: describe_dots(reader, saw), ..event }
        }
        SceneAct::Versioned { id, name, recipe, live } => StoryEvent {
            kind: "versioned".into(),
            dot: Some(dot_of_fact(&id)),
            live: Some(live),
            name: Some(name),
            recipe: Some(recipe),
            ..event
        },
    }
}

/// Describes facts by their dots and authors.
fn describe_dots(reader: &mut HistoryReader<'_>, ids: Vec<FactId>) -> Vec<Dot> {
    let dot = |id: FactId| {
        let author = reader.album.author_of(&id.header);
        Dot {
            dot: dot_of_fact(&id),
            header: id.header.hex(),
            user: author.map(|user| reader.name(&user)).unwrap_or_default(),
        }
    };
    ids.into_iter().map(dot).collect()
}

impl Show for Story {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |event: &StoryEvent| {
            let dot = event.dot.as_ref().map(|(actor, seq)| {
                let actor: String = actor.chars().take(6).collect();
                format!(", dot {}:{seq}", clean(&actor))
            });
            let origin = format!("device {}{}", human::short_id(&event.device), dot.unwrap_or_default());
            vec![
                left(time_text(event.at.as_ref(), event.seen.as_ref())).paint(|t| paint.dim(t)),
                left(format!("{} ({origin})", event_text(event, &self.name))),
            ]
        };
        let rows: Vec<_> = self.events.iter().map(row).collect();
        let (image, album) = (paint.bold(&short_name(&self.name)), clean(&self.album));
        let is_in = if self.here { "is in" } else { "is not in" };
        let why_commands = self.same_name.iter().map(|hash| format!("/why {}", human::short_id(hash)));
        let why_commands: Vec<String> = why_commands.collect();
        let can_be_restored = !self.here && self.last_removal().is_some();
        Page {
            out: format!("{image} {is_in} {album}: {}\n{}", self.reason(), lay_out_rows("  ", &rows)),
            notes: match why_commands.is_empty() {
                true => String::new(),
                false => {
                    format!("other images have or had this name: {}\n", human::list_names(&why_commands, 5))
                }
            },
            next: can_be_restored.then(|| format!("/restore {}", terminal::as_argument(&self.name))),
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
        let is_add = |event: &&StoryEvent| matches!(&*event.kind, "added" | "restored");
        let mut adds = self.events.iter().filter(is_add);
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
        let mut events_not_held = self.events.iter().filter(|event| event.held.is_none());
        match events_not_held.rfind(|event| event.missed.iter().any(is_this_add)) {
            Some(removal) => {
                let (adder, remover) = (user(add), user(removal));
                format!("{adder} added it while {remover} removed what was there")
            }
            None if add.kind == "restored" => format!("{} brought it back", user(add)),
            None => format!("{} added it", user(add)),
        }
    }
}

/// What somebody did, in words. `shown_name` is the name under which the image shows: another one is told.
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
