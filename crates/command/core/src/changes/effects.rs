//! What a command did to an album: its effects, as data and in words. `/log` and `/undo` show them; `history_reader.rs` fills
//! them in.
//!
//! A command is what one user did at one go, in one or several signed edits (ops). An op is on hold if its author had no
//! right to it: it is kept, but has no effect.

use super::edit_change::EditChange;
use crdt::note::Field;
use node::photos::PhotoCount;
use std::collections::BTreeMap;

use crate::arguments::period;
use crate::changes::notes::Notes;
use crate::changes::without_copy::WithoutCopy;
use crate::prelude::*;

/// Width of a name within a sentence, in columns.
const NAME_COLUMNS: usize = 40;

/// Up to so many photos are named in a sentence. More are counted.
pub(super) const NAMED_MAX: usize = 3;

/// If a change of many photos has more clauses, their ratings and notes are only counted.
const CLAUSES_MAX: usize = 3;

/// One command, as `log` and `undo` show it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LogEntry {
    /// Hash of the header of its first op, hex; `/undo` takes the first digits.
    pub id: String,
    pub user: String,
    /// The guest for whom that user's machine wrote it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest: Option<String>,
    pub device: String,
    /// Its Lamport time, which orders causes before effects.
    pub lamport: u64,
    /// When, RFC 3339 UTC, by the author's clock; `null` if its ops have no time (removals, undos).
    pub at: Option<String>,
    /// When it arrived here, RFC 3339 UTC, for commands without `at`; `null` if it came before this was noted.
    pub seen: Option<String>,
    pub did: Vec<Effect>,
    /// Why it has no effect, completely or in part, in words; `null` if it has its full effect.
    pub held: Option<String>,
    /// Id of the command that this one took back.
    pub undoes: Option<String>,
    /// Id of the command that took this one back.
    pub undone_by: Option<String>,
}

/// One effect of a command.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Effect {
    /// Made the album, with its first name.
    Created {
        name: String,
    },
    Added(ImageNames),
    Restored(ImageNames),
    /// Only in the reply to an undo: these came back without their files.
    WithoutCopy(WithoutCopy),
    Removed(ImageNames),
    Purged(PurgedNames),
    /// Called purges back.
    CalledBack(PurgedNames),
    /// Let the trash expire after this many seconds; `null`: never.
    Expiry {
        after: Option<u64>,
    },
    /// Rated an image; without stars: took the rating back.
    Rated {
        name: String,
        hash: Hex<BlobHash>,
        stars: Option<u8>,
        /// The stars of the user's rating before.
        before: Option<u8>,
        /// In a brief log: how many images got these stars, of which this is the first.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        count: Option<u64>,
        /// How many photos this adds to those that the command has rated.
        #[serde(default)]
        photos: PhotoCount,
    },
    /// Wrote captions, tags, comments or the like.
    Noted(Notes),
    /// Took such notes back.
    Unnoted(Notes),
    /// Gave the album another name; without one: took the name back.
    Renamed {
        name: Option<String>,
    },
    MemberAdded {
        user: String,
        role: String,
    },
    /// Gave a member another role; `none` removed the member.
    MemberChanged {
        user: String,
        role: String,
    },
    /// Ended the membership of somebody who had quit. The device does that by itself.
    MemberQuit {
        user: String,
    },
    /// Accepted at most this many ops that were on hold.
    Accepted {
        ops: u64,
    },
    /// Revoked a device, given by its key in hex.
    Revoked {
        device: String,
    },
    /// Set a vault up, or removed it.
    Vault {
        name: String,
        set: bool,
    },
    /// Made or cancelled an invitation link.
    Link {
        open: bool,
    },
    /// Wrote this many elements of a kind that only later releases know.
    Other {
        count: u64,
    },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageNames {
    /// How many files there are.
    pub count: u64,
    /// How many of them are photos by themselves. For people, these come first.
    #[serde(default)]
    pub photos: PhotoCount,
    /// The names of the first hundred.
    pub images: Vec<NamedImage>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NamedImage {
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// What identifies the entry in `/getOrSet`: (actor, seq).
    pub dot: (String, u64),
    /// Hash of the image that a version was made of.
    pub version_of: Option<Hex<BlobHash>>,
    pub recipe: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgedNames {
    /// How many files there are.
    pub count: u64,
    /// How many of them are photos by themselves; 0 if not all are listed. For people, these come first.
    #[serde(default)]
    pub photos: PhotoCount,
    /// The first hundred.
    pub images: Vec<RemovedEntry>,
}

/// A name, cut to a width that fits into a sentence.
pub fn short_name(text: &str) -> String {
    shorten(text, NAME_COLUMNS)
}

/// What a command did, in words, without who did it.
pub fn effects_text(effects: &[Effect]) -> String {
    if let Some(edit) = EditChange::of(effects) {
        return edit.text("edited");
    }

    // A purge removes its images too, for older programs.
    let is_purge = effects.iter().any(|effect| matches!(effect, Effect::Purged(_)));
    let lacks_files = effects.iter().any(|effect| matches!(effect, Effect::WithoutCopy(_)));
    let text = |effect: &Effect| match effect {
        Effect::Restored(names) if lacks_files => image_names_text("the album again lists", names),
        _ => effect_text(effect),
    };
    let is_told = |effect: &&Effect| match effect {
        Effect::Removed(_) => !is_purge,
        Effect::Rated { .. } => false,
        _ => true,
    };

    // The ratings stand where the first of them is.
    let first_rating = effects.iter().position(|effect| matches!(effect, Effect::Rated { .. }));
    let (before, after) = effects.split_at(first_rating.unwrap_or(0));
    let mut texts: Vec<String> = before.iter().filter(is_told).map(text).collect();
    texts.extend(rating_texts(after));
    texts.extend(after.iter().filter(is_told).map(text));
    if texts.len() > CLAUSES_MAX
        && let Some(text) = many_photos_text(effects)
    {
        return text;
    }
    texts.join("; ")
}

/// `added 20 photos: a.jpg, b.jpg and 18 more; with 16 ratings and 3 captions`, as after a move or an import. `None` unless many
/// photos came or went, and all other effects came or went with them.
fn many_photos_text(effects: &[Effect]) -> Option<String> {
    let (first, others) = effects.split_first()?;
    let (Effect::Added(names) | Effect::Restored(names) | Effect::Removed(names)) = first else {
        return None;
    };
    if names.photos.get() <= NAMED_MAX as u64 {
        return None;
    }

    let is_removal = matches!(first, Effect::Removed(_));
    let mut rating_count = 0;
    let mut details = Vec::new();
    for effect in others {
        match effect {
            Effect::Rated { stars, count, .. } if stars.is_none() == is_removal => {
                rating_count += count.unwrap_or(1);
            }
            // A source note is about the album's phones.
            Effect::Noted(notes) if !is_removal && notes.field != Field::Source => {
                details.push(notes.counted())
            }
            Effect::Unnoted(notes) if is_removal && notes.field != Field::Source => {
                details.push(notes.counted())
            }
            _ => return None,
        }
    }

    if rating_count > 0 {
        details.insert(0, human::count(rating_count, "rating", "ratings"));
    }
    Some(format!("{}; with {}", effect_text(first), human::list_names(&details, details.len())))
}

/// The same for a command that has carried photos into a successor. Its effects may be anybody's work.
pub fn inherited_text(effects: &[Effect]) -> String {
    let colon = if effects.is_empty() { "" } else { ": " };
    format!("brought along what members did in the old album{colon}{}", effects_text(effects))
}

/// The same for a command that has merged edits. `None` if it shows no picture.
pub fn merge_text(effects: &[Effect]) -> Option<String> {
    EditChange::of(effects).map(|edit| edit.text("merged the edits of"))
}

/// A clause for each rating, or one for each number of stars if they are many.
fn rating_texts(effects: &[Effect]) -> Vec<String> {
    let ratings: Vec<&Effect> =
        effects.iter().filter(|effect| matches!(effect, Effect::Rated { .. })).collect();
    let is_summed_up = |effect: &&Effect| matches!(effect, Effect::Rated { count: Some(_), .. });
    if ratings.len() <= NAMED_MAX && !ratings.iter().any(is_summed_up) {
        return ratings.into_iter().map(effect_text).collect();
    }

    let mut by_stars: BTreeMap<Option<u8>, PhotoCount> = BTreeMap::new();
    for effect in ratings {
        if let Effect::Rated { stars, photos, .. } = effect {
            *by_stars.entry(*stars).or_default() += *photos;
        }
    }
    by_stars.into_iter().map(|(stars, photos)| rating_text(&photos.to_string(), stars)).collect()
}

fn rating_text(photos: &str, stars: Option<u8>) -> String {
    match stars {
        Some(stars) => format!("rated {photos} {}", human::count(stars.into(), "star", "stars")),
        None => format!("took back the rating of {photos}"),
    }
}

fn effect_text(effect: &Effect) -> String {
    match effect {
        Effect::Created { name: album } => format!("made the album {}", short_name(album)),
        Effect::Added(names) => match &names.images[..] {
            [one] if names.count == 1 && one.recipe.is_some() => {
                let recipe = short_name(one.recipe.as_deref().unwrap_or_default());
                format!("made {} ({recipe})", short_name(&one.name))
            }
            _ => image_names_text("added", names),
        },
        Effect::Restored(names) => image_names_text("brought back", names),
        Effect::WithoutCopy(images) => images.text(),
        Effect::Removed(names) => image_names_text("removed", names),
        Effect::Purged(names) => purged_names_text("purged", names),
        Effect::CalledBack(names) => purged_names_text("cancelled the purge of", names),
        Effect::Expiry { after: Some(seconds) } => {
            format!("let the trash expire after {}", period::text(Duration::from_secs(*seconds)))
        }
        Effect::Expiry { after: None } => "ended the expiry of the trash".to_owned(),
        Effect::Rated { name, stars, before, .. } => {
            rating_text(&short_name(name), *stars)
                + &before.map(|before| format!(" (was {before})")).unwrap_or_default()
        }
        Effect::Noted(notes) => notes.text(),
        Effect::Unnoted(notes) => notes.taken_back_text(),
        Effect::Renamed { name: Some(album) } => format!("named the album {}", short_name(album)),
        Effect::Renamed { name: None } => "took back the album's name".to_owned(),
        Effect::MemberAdded { user, role } => format!("let {} in as {}", short_name(user), short_name(role)),
        Effect::MemberChanged { user, role } if role == "none" => {
            format!("removed {} from the album", short_name(user))
        }
        Effect::MemberChanged { user, role } => format!("made {} {}", short_name(user), short_name(role)),
        Effect::MemberQuit { user } => format!("noted that {} has quit the album", short_name(user)),
        Effect::Accepted { ops } => {
            let what = human::count(*ops, "edit that was on hold", "edits that were on hold");
            format!("accepted {what}")
        }
        Effect::Revoked { device } => format!("revoked the device {}", human::short_id(device)),
        Effect::Vault { name, set } => format!(
            "{} the vault {}",
            if *set { "set up" } else { "removed" },
            shorten(name, USER_NAME_COLUMNS)
        ),
        Effect::Link { open } => format!("{} an invitation link", if *open { "made" } else { "cancelled" }),
        Effect::Other { count } => {
            let what = human::count(*count, "thing", "things");
            format!("did {what} that this version does not know")
        }
    }
}

/// `added a.jpg`, `added 300 photos: a.jpg, b.jpg and 298 more`.
fn image_names_text(verb: &str, names: &ImageNames) -> String {
    let mut seen = BTreeSet::new();
    let once = names.images.iter().filter(|image| seen.insert(image.hash));
    let mut first_names: Vec<String> = once.map(|image| image.name.clone()).collect();

    if names.photos.is_zero() {
        let count =
            if names.count > names.images.len() as u64 { names.count } else { first_names.len() as u64 };
        return names_text(verb, &first_names, count, human::files(count));
    }

    // What comes and goes with a photo is a part of that.
    first_names.truncate(names.photos.get() as usize);
    names_text(verb, &first_names, names.photos.get(), names.photos.to_string())
}

fn purged_names_text(verb: &str, names: &PurgedNames) -> String {
    let mut first_names: Vec<String> = names.images.iter().map(|image| image.name.clone()).collect();
    if names.photos.is_zero() {
        return names_text(verb, &first_names, names.count, human::files(names.count));
    }

    first_names.truncate(names.photos.get() as usize);
    names_text(verb, &first_names, names.photos.get(), names.photos.to_string())
}

fn names_text(verb: &str, first_names: &[String], count: u64, counted: String) -> String {
    match (first_names, count) {
        ([one], 1) => format!("{verb} {}", short_name(one)),
        (all, 2 | 3) => format!("{verb} {}", human::list_names(all, 3)),
        ([one, two, ..], count) => {
            let (one, two, more) = (short_name(one), short_name(two), count - 2);
            format!("{verb} {counted}: {one}, {two} and {more} more")
        }
        _ => format!("{verb} {counted}"),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedEntry {
    pub name: String,
    pub hash: Hex<BlobHash>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_version: bool,
}

impl RemovedEntry {
    pub fn of(view: crdt::ImageView) -> Self {
        RemovedEntry {
            name: view.name,
            hash: view.image.hash.into(),
            is_version: view.image.version.is_some(),
        }
    }

    /// The names for a message. Those of versions are made of their recipes, so they are left out unless there is no other.
    pub fn names_for_people<'a>(entries: impl Iterator<Item = &'a Self> + Clone) -> Vec<String> {
        let has_original = entries.clone().any(|entry| !entry.is_version);
        entries.filter(|entry| !(has_original && entry.is_version)).map(|entry| entry.name.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_comes_with_many_photos_is_only_counted() {
        let photos = PhotoCount::of_originals([false; 20].into_iter());
        let names = ImageNames { count: 20, photos, images: Vec::new() };
        let rated = |stars| Effect::Rated {
            name: "a.jpg".to_owned(),
            hash: BlobHash([1; 32]).into(),
            stars: Some(stars),
            before: None,
            count: None,
            photos,
        };
        let noted = |field, count| Effect::Noted(Notes { field, count, photos, notes: Vec::new() });

        let mut effects = [
            Effect::Added(names.clone()),
            rated(3),
            rated(5),
            noted(Field::Caption, 3),
            noted(Field::Tag, 12),
        ];
        assert_eq!(effects_text(&effects), "added 20 photos; with 2 ratings, 3 captions and 12 tags");

        // These ratings cannot have gone with the photos.
        effects[0] = Effect::Removed(names);
        assert!(effects_text(&effects).contains("rated a.jpg 5 stars"));
    }
}
