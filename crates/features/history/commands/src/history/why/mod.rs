//! `why`: tells how an image came to be in the album, or to be gone.
//!
//! The album knows the story of each file: one scene for each command that did something about it. This file turns the scenes
//! into [`StoryEvent`]s, with names and times in place of ids; `why/page.rs` puts them into words.
//!
//! An op is one signed edit, identified by the hash of its header. Each add and each rating in it has a dot: its writer, and its
//! number there. A removal removes only the dots that its author had seen, so an add at the same moment stays.
//!
//! Effects of `why`: none.

mod page;
mod repeated_adds;

use crdt::FactId;
use crdt::note::{Field, Note, NoteStanding};
use crdt::story::{Scene, SceneAct};

use crate::history::get_or_set::{Actor, list_actors};
use commands_core::changes::arrivals::fill_times;
use commands_core::changes::carried::CarriedBy;
use commands_core::changes::history_reader::{HistoryReader, dot_of_fact, find_past_image};
use commands_core::changes::purged::with_later_purges;
use commands_core::changes::removers::Removers;
use commands_core::prelude::*;

/// Explain why an image is in the album, or why it is gone
///
/// Shows who added the image and on which device, who rated, captioned or tagged it, which versions were made from it, and
/// who removed it.
///
/// It also explains how conflicts were resolved. If one member added an image while another concurrently removed it, the
/// image stays. If two captions were written concurrently, only one of them is shown. The dots in the output are the
/// numbers that /getOrSet shows.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype why sunset.jpg --json
  /why sunset.jpg")]
pub(crate) struct Why {
    /// Name of the image, in the album or in the trash
    pub name: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Story {
    pub album: String,
    /// The name that was asked for, as it shows now or did last.
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// Whether it is in the album now.
    pub here: bool,
    /// Who purged it, or the image that it is a version of; `null` if it is not purged.
    pub purged_by: Option<String>,
    /// What was done about the image, the oldest first.
    pub events: Vec<StoryEvent>,
    /// Hashes of other images that have or had this name.
    pub same_name: Vec<String>,
    /// The writers in the events' dots, with the names that `get-or-set` gives them.
    pub actors: Vec<Actor>,
    /// The image's story in the albums that this one continues.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<EarlierStory>,
    #[serde(flatten)]
    pub carried: CarriedBy,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EarlierStory {
    pub why: Story,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StoryEvent {
    /// `added`, `restored`, `removed`, `rated`, `unrated`, `versioned`, `purged`, `called-back`, `noted`; `unadded` for
    /// the undo of a repeated add, after which the image stayed.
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
    pub source: Option<String>,
    pub recipe: Option<String>,
    pub stars: Option<u8>,
    /// For a removal: the adds that its author had seen, and so removed. For `unrated`: the ratings that were taken back.
    pub saw: Vec<Dot>,
    /// For a removal: adds that happened at the same time without being seen, and so stayed.
    pub missed: Vec<Dot>,
    /// For `noted`: the caption, tag, comment or the like.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<StoryNote>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StoryNote {
    pub field: Field,
    pub key: String,
    pub value: Option<String>,
    pub standing: NoteStanding,
    /// Whether it puts the photo into a chapter that has been removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_chapter_removed: bool,
}

/// An add or a rating that a removal saw or missed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Dot {
    pub dot: (String, u64),
    pub header: String,
    pub user: String,
}

impl Command for Why {
    const NAME: &str = "why";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);
    completes_names_in!(name, AlbumAndTrash);

    type Scope = OfAlbum;
    type Reply = Story;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (album, mut story) = self.read(call.album.clone(), call.node).await?;

        // The story goes on in the albums that this one continues, unless the image came later.
        for archive in call.node.with(move |node| node.predecessors_of(album)).await? {
            let there = Why { name: story.hash.hex() };
            let Ok((_, earlier)) = there.read(Some(archive.into()), call.node).await else { break };

            let label = move |node: &mut Node| album_here(node, archive).map(|it| node.name_with_owner(it));
            let why =
                Story { album: call.node.with(label).await??, carried: CarriedBy::default(), ..earlier };
            story.earlier.push(EarlierStory { why });
        }
        Ok(story)
    }
}

impl Typed for Why {
    arguments_are!([One(ImageOrRemoved)]);
    asks_as_typed!();
}

impl Why {
    async fn read(self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<(AlbumId, Story)> {
        let (album_id, mut story) =
            node.read_snapshot(move |node| self.read_story(album_label.as_deref(), node)).await??;
        let times = story.events.iter_mut().map(|event| (&event.header, &mut event.at, &mut event.seen));
        fill_times(node, album_id, times.collect()).await?;
        Ok((album_id, story))
    }

    /// Reads the story, still without the times of arrival.
    fn read_story(self, album_label: Option<&str>, node: &Snapshot) -> Result<(AlbumId, Story)> {
        let album = &*with_later_purges(node, node.album(album_label)?);
        let (shown_name, hash) = find_past_image(album, &self.name)?;
        let mut reader = HistoryReader::new(node, album);
        let scenes = album.story(&hash).scenes.into_iter();
        let writer_and_author = |scene: &Scene| Some((album.author_of(&scene.header)?, scene.user));
        let carried = CarriedBy::of(node, scenes.as_slice().iter().filter_map(writer_and_author));
        let present_view = album.images_of_blob(&hash).into_iter().next();
        let added_name = present_view.as_ref().map_or(&self.name, |view| &view.image.name);
        let mut hashes_with_name = album.files_named(added_name);
        hashes_with_name.remove(&hash);

        let mut events: Vec<StoryEvent> = scenes.map(|scene| event_of_scene(&mut reader, scene)).collect();
        name_first_remover(node, album, hash, &mut events);
        repeated_adds::retell(album, &hash, &mut events);

        let writers: BTreeSet<&String> =
            events.iter().filter_map(|event| Some(&event.dot.as_ref()?.0)).collect();
        let mut actors = list_actors(node, album);
        actors.retain(|actor| writers.contains(&actor.actor));

        let story = Story {
            album: album.name().to_owned(),
            name: shown_name,
            hash: hash.into(),
            here: present_view.is_some(),
            purged_by: commands_core::changes::purged::purged_images(album)
                .get(&hash)
                .map(|file| node.name_of(&file.by)),
            events,
            actors,
            same_name: hashes_with_name.iter().map(BlobHash::hex).collect(),
            earlier: Vec::new(),
            carried,
        };
        Ok((album.id(), story))
    }
}

/// The heir only repeats the removal of what was in the old album's trash, so it gets the name of who removed it there.
fn name_first_remover(node: &Snapshot, album: &Album, file: BlobHash, events: &mut [StoryEvent]) {
    let removers = Removers::new(node, album);

    for event in events {
        if event.kind == "removed" && event.saw.iter().any(|add| add.header == event.header) {
            event.user = removers.name_in_archives(&file);
        }
    }
}

/// Turns what the album says about a command into an event with names.
fn event_of_scene(reader: &mut HistoryReader<'_>, scene: Scene) -> StoryEvent {
    let event = StoryEvent {
        header: scene.header.hex(),
        user: reader.name(&scene.user),
        device: scene.device.hex(),
        at: reader.stated_time(&scene.header, scene.at),
        held: scene.held.map(|reason| reader.reason(&scene.user, reason)),
        ..StoryEvent::default()
    };
    // For the acts that write a fact.
    let about = |kind: &str, id, live, event| StoryEvent {
        kind: kind.into(),
        dot: Some(dot_of_fact(&id)),
        live: Some(live),
        ..event
    };
    match scene.act {
        SceneAct::Added { id, image, live, again } => {
            let source = image.version.as_ref().map(|version| version.source);
            let source_names = source.map(|source| reader.album.names_of(&[source].into()));
            StoryEvent {
                name: Some(image.name),
                size: Some(image.size),
                source: source_names.and_then(|names| names.into_values().next()),
                version_of: source.map(|source| source.hex()),
                recipe: image.version.map(|version| version.recipe),
                ..about(if again { "restored" } else { "added" }, id, live, event)
            }
        }
        SceneAct::Removed { saw, missed } => {
            let (saw, missed) = (describe_dots(reader, saw), describe_dots(reader, missed));
            StoryEvent { kind: "removed".into(), saw, missed, ..event }
        }
        SceneAct::Rated { id, stars, live } => {
            StoryEvent { stars: Some(stars), ..about("rated", id, live, event) }
        }
        SceneAct::Purged { id, live } => about("purged", id, live, event),
        SceneAct::Noted { id, note, standing } => StoryEvent {
            note: Some(describe_note(reader.album, note, standing)),
            ..about("noted", id, standing == NoteStanding::Counts, event)
        },
        SceneAct::CalledBack => StoryEvent { kind: "called-back".into(), ..event },
        SceneAct::Unrated { saw } => {
            StoryEvent { kind: "unrated".into(), saw: describe_dots(reader, saw), ..event }
        }
        SceneAct::Versioned { id, name, recipe, live } => {
            StoryEvent { name: Some(name), recipe: Some(recipe), ..about("versioned", id, live, event) }
        }
    }
}

fn describe_note(
    album: &Album,
    Note { image, field, key, value, .. }: Note,
    standing: NoteStanding,
) -> StoryNote {
    // The key of a position is the title that its chapter had then.
    let names_chapter = field == Field::Position && standing == NoteStanding::Counts && !key.is_empty();
    let is_chapter_removed = names_chapter && image.is_some_and(|file| album.chapter_of(&file).is_none());
    StoryNote { field, key, value, standing, is_chapter_removed }
}

/// Describes adds or ratings by their dots and authors.
fn describe_dots(reader: &mut HistoryReader<'_>, ids: Vec<FactId>) -> Vec<Dot> {
    let dot = |id: FactId| {
        let author = match reader.album.carried_by(&id) {
            Some(_) => reader.album.added_by(&id),
            None => reader.album.author_of(&id.header),
        };
        Dot {
            dot: dot_of_fact(&id),
            header: id.header.hex(),
            user: author.map(|user| reader.name(&user)).unwrap_or_default(),
        }
    };
    ids.into_iter().map(dot).collect()
}
