//! News as lines of text for people. The node sends a [`Notice`] when something happens: a member adds an image, comes
//! online, votes on the stage (`/stage`). The prompt and `watch` show them. [`text`] has the sentence for each kind.
//! News about photos begins with who did it, and leaves the album out. `news_summary.rs` puts another album before it.

use node::news::EditNews;
use terminal::as_argument;

pub use super::news_summary::{is_in_history, is_merge, summary, summary_at_prompt};
use super::offers::Scope;
use super::{clean, human, shorten};
use crate::api::{NamedNote, News, Notes, Notice};
use crate::cli::names::Spelling;
use commands_core::outsiders::WAITING_TAG;
use commands_core::printing::widths::{DEVICE_NAME_COLUMNS, REASON_COLUMNS};

/// Width to which names and recipes are cut, in columns.
pub(super) const NAME_COLUMNS: usize = 60;

/// One piece of news, without control characters and without a line end. Long texts are cut, except in the chat.
/// Commands are spelt as at the prompt.
pub fn text(notice: &Notice) -> String {
    text_in(notice, &Scope::default(), Spelling::Slash)
}

/// As [`text`], with its commands as they have to be typed.
pub(super) fn text_in(notice: &Notice, scope: &Scope, spelling: Spelling) -> String {
    scope.spell(&marked_text(notice), spelling)
}

fn marked_text(notice: &Notice) -> String {
    let album = clean(notice.album.as_deref().unwrap_or("the album"));
    let short = |text: &str| shorten(text, NAME_COLUMNS);
    match &notice.news {
        News::ImageAdded { name: image, author, recipe, .. } => {
            let recipe = recipe.as_deref().map(|recipe| format!(" ({})", short(recipe))).unwrap_or_default();
            format!("{} added {}{recipe}", short(author), short(image))
        }
        News::ImageRemoved { name: image, by, .. } => {
            format!("{} removed {}", short(by), short(image))
        }
        News::BytesReady { name: image, size, rebuilt, .. } => {
            let state = if *rebuilt { "was made here again by its recipe" } else { "is here and verified" };
            format!("{} {state} ({})", short(image), human::bytes(*size))
        }
        News::VersionFalse { name: image, author, version_of, source, recipe, why, .. } => {
            let source = match source {
                Some(source) => short(source),
                None => human::short_id(version_of),
            };
            let because = match why {
                Some(why) => format!(": {}", shorten(why, REASON_COLUMNS)),
                None => String::new(),
            };
            format!(
                "{}'s {} is not what {} of {source} gives{because}",
                short(author),
                short(image),
                short(recipe)
            )
        }
        News::Rated { name: image, by, stars, mean, .. } => {
            // An average that only repeats the stars is no news.
            let mean = mean.filter(|mean| Some(*mean) != stars.map(f64::from));
            let mean = mean.map(|mean| format!("; average {mean:.2}")).unwrap_or_default();
            match stars {
                Some(stars) => {
                    let stars = human::count((*stars).into(), "star", "stars");
                    format!("{} rated {} {stars}{mean}", short(by), short(image))
                }
                None => format!("{} took back the rating of {}{mean}", short(by), short(image)),
            }
        }
        // The visitor has not chosen this tag.
        News::Noted { field, count, key, value: Some(_), taken_back: false, .. }
            if field == "tag" && key == WAITING_TAG =>
        {
            let images = human::files(*count);
            format!("{album}: links withhold {images} until a member agrees; see \0/answers")
        }
        News::Noted { by, field, count, name, hash, key, value, taken_back, standing } => {
            let first = NamedNote {
                name: name.clone(),
                hash: hash.parse().ok(),
                key: key.clone(),
                value: value.clone(),
            };
            let notes =
                |field| Notes { field, count: *count, photos: Default::default(), notes: vec![first] };
            let did = match (EditNews::of(&notice.news), serde_json::from_value(field.as_str().into())) {
                (Some(EditNews::Edited(_)), _) => format!("edited {}", short(name)),
                (Some(EditNews::Merged(_)), _) => format!("merged the edits of {}", short(name)),
                (Some(EditNews::Replaced(_)), _) => format!("replaced an edit of {}", short(name)),
                (None, Ok(field)) if *taken_back => notes(field).taken_back_text(),
                (None, Ok(field)) => {
                    let mark = if standing == "lost" { " (lost a conflict)" } else { "" };
                    notes(field).text() + mark
                }
                (None, Err(_)) => "changed something".to_owned(),
            };
            format!("{} {did}", short(by))
        }
        News::MemberAdded { user, role, by } => {
            format!("{} let {} into {album} as {}", short(by), short(user), short(role))
        }
        News::RoleChanged { role, was, by, mine: true, .. } => format!(
            "{} changed your role in {album} from {} to {}: you {}",
            short(by),
            short(was),
            short(role),
            commands_core::rights::describe_role(role)
        ),
        News::RoleChanged { user, role, was, by, .. } => {
            format!(
                "{} changed the role of {} in {album} from {} to {}",
                short(by),
                short(user),
                short(was),
                short(role)
            )
        }
        News::MemberRemoved { user, by } => {
            format!("{} removed {} from {album}", short(by), short(user))
        }
        News::Invited { by, .. } => {
            let enter = as_argument(notice.album.as_deref().unwrap_or_default());
            format!("{} added you to {album}: \0/enterAlbum {enter}", short(by))
        }
        News::CodeUsed { user, .. } => format!("{} joined {album} with your code", short(user)),
        News::CodeBurnt { number, left } => {
            let rest = match left {
                0 => "it is used up; \0/invite makes a new one".to_owned(),
                left => format!(
                    "{} can still join with it",
                    terminal::human::count((*left).into(), "person", "people")
                ),
            };
            format!("somebody tried your code {number}-… for {album} with wrong words: {rest}")
        }
        News::Uninvited { by } => {
            // The change need not be a removal: a demotion can put an invitation on hold, and any curator can sign the member list.
            let by = short(by);
            format!(
                "you are no longer a member of {album}, after a change by {by}; the images that you have stay here"
            )
        }
        News::MemberNamed { user, name } => {
            format!("{} is called {} in the gallery", short(user), short(name.as_ref().unwrap_or(user)))
        }
        News::AlbumRenamed { was, by } => format!("{} renamed {} to {album}", short(by), short(was)),
        News::AlbumDeleted { by } => {
            albums_commands::albums::deletion_text(by, notice.album.as_deref().unwrap_or_default())
        }
        News::AlbumRestored { by } => format!("{} took back the deletion of {album}", short(by)),
        News::Chat { user, text, .. } => format!("{}: {}", short(user), terminal::clean::clean_uncut(text)),
        News::PeerJoined { user, label, .. } => format!("{}{} is online", short(user), device_label(label)),
        News::PeerLeft { user, label, .. } => format!("{}{} is offline", short(user), device_label(label)),
        News::CentralUp { address } => format!("the central server {} can be reached again", short(address)),
        News::CentralDown { reason } => {
            let why = if reason.is_empty() { String::new() } else { format!(" ({})", shorten(reason, 60)) };
            format!("the central server cannot be reached{why}; your albums work without it")
        }
        News::Held { user, count, images, why } => {
            let what = match images {
                0 => human::count(*count, "edit", "edits"),
                n => human::files(*n),
            };
            let why = shorten(why, 120);
            format!("{what} by {} on hold in {album}: {why}; \0/held shows them", short(user))
        }
        News::Fork { user } => {
            format!(
                "two copies of a device of {} are changing {album}: was its calotype folder copied? One of the two has to end",
                short(user)
            )
        }
        News::StageOpened { user, name: image, .. } => {
            format!("{} put {} on the stage of {album}: \0/stage", short(user), short(image))
        }
        News::StageAsked { user } => format!("{} wants to propose a style", short(user)),
        News::StageTurn { user: Some(user) } => format!("{} may propose styles now", short(user)),
        News::StageTurn { user: None } => "anybody may propose styles: \0/stage propose RECIPE…".to_owned(),
        News::StageProposed { user, recipes, seconds } => {
            let recipes: Vec<String> = recipes.iter().take(8).map(|recipe| short(recipe)).collect();
            let time = human::count(*seconds, "second", "seconds");
            format!("{} proposes {}: \0/stage vote RECIPE within {time}", short(user), recipes.join(", "))
        }
        News::StageVoted { user, recipe, .. } => format!("{} votes for {}", short(user), short(recipe)),
        News::StageDecided { winner: Some(recipe), votes, .. } => {
            let votes = human::count(*votes, "vote", "votes");
            format!("{} won with {votes}: \0/stage keep adds the result to {album}", short(recipe))
        }
        News::StageDecided { winner: None, .. } => "the vote is over; nobody voted".to_owned(),
        News::StageMade { recipe, percent: 100 } => {
            format!("{} is made in full: \0/stage keep adds it to {album}", short(recipe))
        }
        News::StageMade { recipe, percent } => format!("{} is {percent} % made", short(recipe)),
        News::StageKept { user, name: image } => {
            format!("{} kept the result as {}", short(user), short(image))
        }
        News::StageClosed { user: Some(user) } => format!("{} closed the stage of {album}", short(user)),
        News::StageClosed { user: None } => {
            format!("the stage of {album} is closed: nobody used it for an hour")
        }
        News::StageCoordinator { user, .. } => format!("{} coordinates the stage of {album}", short(user)),
        News::StageDropped { count } => {
            let things = human::count(*count, "thing", "things");
            format!(
                "you were cut off from the stage of {album}, and the others went on without the last {things} that you saw there: \0/stage"
            )
        }
        News::MoreChanges { count, .. } => {
            format!("{} in {album}: \0/log shows them", human::count(*count, "more change", "more changes"))
        }
        News::Warning { text } | News::NameChanged { text } | News::Overruled { text, .. } => {
            terminal::clean_advice(text)
        }
    }
}

/// ` (laptop)` if a person has several devices, else empty.
fn device_label(label: &Option<String>) -> String {
    match label {
        Some(label) => format!(" ({})", shorten(label, DEVICE_NAME_COLUMNS)),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_shell(album: &str, news: News) -> String {
        let notice = Notice { at: String::new(), news, album: Some(album.to_owned()), since: None };
        text_in(&notice, &Scope { album: Some(album.into()), home: None }, Spelling::Shell)
    }

    #[test]
    fn the_chat_and_names_are_not_respelled() {
        let chat = News::Chat { user: "bob".into(), text: "try /storage, or\n\0/undo".into(), heir: None };
        assert_eq!(in_shell("trip", chat), "bob: try /storage, or /undo");

        let renamed = News::AlbumRenamed { was: "/export".into(), by: "bob".into() };
        assert_eq!(in_shell("my /storage", renamed), "bob renamed /export to my /storage");
    }

    #[test]
    fn a_warning_offers_its_commands() {
        let warning = News::Warning { text: "see \0/storage".into() };
        assert_eq!(in_shell("trip", warning), "see calotype storage");
    }
}
