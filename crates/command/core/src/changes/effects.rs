//! What a command did to an album: its effects, as data and in words. `/log` and `/undo` show them; `history_reader.rs` fills
//! them in.
//!
//! A command is what one user did at one go, in one or several signed edits (ops). An op is on hold if its author had no
//! right to it: it is kept, but has no effect.

use crdt::note::Field;

use crate::arguments::period;
use crate::changes::notes::Notes;
use crate::changes::without_copy::WithoutCopy;
use crate::prelude::*;

/// Width of a name within a sentence, in columns.
const NAME_COLUMNS: usize = 40;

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
    /// How many images there are.
    pub count: u64,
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
    /// The first hundred.
    pub images: Vec<RemovedEntry>,
}

/// A name, cut to a width that fits into a sentence.
pub fn short_name(text: &str) -> String {
    shorten(text, NAME_COLUMNS)
}

/// What a command did, in words, without who did it.
pub fn effects_text(effects: &[Effect]) -> String {
    if let Some(text) = edit_text("edited", effects) {
        return text;
    }

    // A purge removes its images too, for older programs.
    let is_purge = effects.iter().any(|effect| matches!(effect, Effect::Purged(_)));
    let lacks_files = effects.iter().any(|effect| matches!(effect, Effect::WithoutCopy(_)));
    let text = |effect: &Effect| match effect {
        Effect::Restored(names) if lacks_files => image_names_text("the album again lists", names),
        _ => effect_text(effect),
    };
    let effects = effects.iter().filter(|effect| !(is_purge && matches!(effect, Effect::Removed(_))));
    effects.map(text).collect::<Vec<_>>().join("; ")
}

/// The same for a command that has carried photos into a successor. Its effects may be anybody's work.
pub fn inherited_text(effects: &[Effect]) -> String {
    let colon = if effects.is_empty() { "" } else { ": " };
    format!("brought along what members did in the old album{colon}{}", effects_text(effects))
}

/// The same for a command that has merged edits. `None` if it shows no picture.
pub fn merge_text(effects: &[Effect]) -> Option<String> {
    edit_text("merged the edits of", effects)
}

/// `edited a.jpg: golden, cropped`. `None` unless the command has only brought pictures to show for photos, or taken such back.
fn edit_text(verb: &str, effects: &[Effect]) -> Option<String> {
    let are_versions = |names: &ImageNames| names.images.iter().all(|image| image.version_of.is_some());
    let (mut pictures, mut removed, mut chosen, mut taken_back) = (None, None, None, None);

    for effect in effects {
        match effect {
            Effect::Added(names) | Effect::Restored(names) if are_versions(names) => pictures = Some(names),
            Effect::Removed(names) if are_versions(names) => removed = Some(names),
            Effect::Noted(notes) if notes.field == Field::Top => chosen = Some(notes),
            Effect::Unnoted(notes) if notes.field == Field::Top => taken_back = Some(notes),
            // An edit is turned like its photo.
            Effect::Noted(notes) | Effect::Unnoted(notes) if notes.field == Field::Turn => {}
            _ => return None,
        }
    }
    let Some((pictures, chosen)) = pictures.zip(chosen) else {
        return removed.and(taken_back).map(|notes| format!("took back the edit of {}", notes.photos()));
    };

    // A picture from another program has no steps that could be summed up.
    let recipes = pictures.images.iter().filter_map(|image| image.recipe.as_deref());
    let known = recipes.filter(|recipe| recipe.parse::<filters::Recipe>().is_ok());
    let summaries: Vec<String> = known.map(filters::edit::summary).collect();

    let is_of_all =
        |first: &&String| summaries.iter().filter(|other| other == first).count() as u64 == chosen.count;
    let summary = summaries.first().filter(is_of_all).map(|summary| format!(": {summary}"));
    Some(format!("{verb} {}{}", chosen.photos(), summary.unwrap_or_default()))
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
        Effect::Rated { name: image, stars, before, count, .. } => {
            let image =
                count.map_or_else(|| short_name(image), |count| human::count(count, "image", "images"));
            let rating_text = match stars {
                Some(stars) => format!("rated {image} {}", human::count((*stars).into(), "star", "stars")),
                None => format!("took back the rating of {image}"),
            };
            rating_text + &before.map(|before| format!(" (was {before})")).unwrap_or_default()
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

/// `added a.jpg`, `added 300 images: a.jpg, b.jpg and 298 more`.
fn image_names_text(verb: &str, names: &ImageNames) -> String {
    // Twins can be told only where all entries are named.
    let (is_cut, mut seen) = (names.count > names.images.len() as u64, BTreeSet::new());
    // A version that comes and goes with its photo is a part of that.
    let files: BTreeSet<&Hex<BlobHash>> = names.images.iter().map(|image| &image.hash).collect();
    let is_photo =
        |image: &NamedImage| image.version_of.as_ref().is_none_or(|source| !files.contains(source));
    let shown = names
        .images
        .iter()
        .filter(|image| is_cut || (is_photo(image) && seen.insert((&image.name, &image.hash))));
    let shown: Vec<String> = shown.map(|image| image.name.clone()).collect();
    names_text(verb, &shown, if is_cut { names.count } else { shown.len() as u64 })
}

fn purged_names_text(verb: &str, names: &PurgedNames) -> String {
    names_text(verb, &names.images.iter().map(|image| image.name.clone()).collect::<Vec<_>>(), names.count)
}

fn names_text(verb: &str, first_names: &[String], count: u64) -> String {
    match (first_names, count) {
        ([one], 1) => format!("{verb} {}", short_name(one)),
        (all, 2 | 3) => format!("{verb} {}", human::list_names(all, 3)),
        ([one, two, ..], count) => {
            let (one, two, more) = (short_name(one), short_name(two), count - 2);
            format!("{verb} {count} images: {one}, {two} and {more} more")
        }
        (_, count) => format!("{verb} {}", human::count(count, "image", "images")),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedEntry {
    pub name: String,
    pub hash: Hex<BlobHash>,
}
