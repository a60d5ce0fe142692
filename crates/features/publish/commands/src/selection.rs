//! Which photos of its album a link chooses. Its flags are applied anew at each update, while the album changes around them.
//!
//! `--person` takes a name, but names change, and pass from one person to another. So a link keeps the album's lasting key of each
//! person, and looks the name up by that.

use crdt::ImageView;

use crate::link::{Link, LinkFiles};
use commands_core::prelude::*;
use commands_core::selection::by_words::MatchChoice;
use commands_core::selection::select::SelectFlags;

/// The keys of the people whom the flags name now. A name that nobody has or had gets a key that stands for nobody.
pub(super) fn keys_of_people(album: &Album, select: &SelectFlags) -> Vec<String> {
    let key_of = |typed: &String| {
        let name = commands_core::arguments::note_texts::checked_name(typed).unwrap_or_default();
        album.people().lasting_key(&name).unwrap_or_default().to_owned()
    };
    select.people.iter().map(key_of).collect()
}

/// Has the flags of a link go on meaning what they mean now: the same chapter under any title, and the order that `--limit` cuts.
pub(super) fn settle_order(node: &Snapshot, album: &Album, select: &mut SelectFlags) -> Result<()> {
    if let Some(choice) = &mut select.chapter {
        let hint =
            "it would show the photos of each chapter that somebody removes; put these photos into a chapter";
        let chapter = choice
            .find(album)?
            .ok_or_else(|| Failure::new(Code::Usage, "a link cannot have --chapter none", hint))?;
        choice.id = Some(chapter.id().to_owned());
    }

    if (select.limit.is_some() || select.offset > 0) && select.album_order(node, album).is_some() {
        select.sort = Some(commands_core::selection::select::Sort::Album);
    }
    Ok(())
}

/// A link of an earlier release has only names. It gets its keys as soon as its album can be read.
pub(super) async fn add_missing_keys(node: &Handle, files: &LinkFiles, link: &mut Link) -> Result<()> {
    if link.people.len() == link.select.people.len() {
        return Ok(());
    }

    let album = link.album;
    let select = link.select.clone();
    let look_up = move |node: &Snapshot| {
        node.album(Some(&album.hex())).ok().map(|album| keys_of_people(album, &select))
    };
    let Some(keys) = node.read_snapshot(look_up).await? else { return Ok(()) };

    link.people.clone_from(&keys);
    files.change(move |link| link.people = keys).await
}

/// What a link chooses now.
#[derive(Default)]
pub(super) struct Selection {
    pub views: Vec<ImageView>,
    /// Why nothing is chosen, if the flags no longer mean what they did.
    pub problem: Option<Failure>,
}

impl Selection {
    /// `looked_up` has the link's flags after the look-up of their place and their search.
    pub(crate) fn find(
        node: &Snapshot,
        album: &Album,
        link: &Link,
        looked_up: Result<SelectFlags>,
    ) -> Result<Self> {
        let select = match looked_up {
            // The last photo of the place has left the album, so it is right that there is none.
            Err(failure) if failure.code == Code::NotFound => return Ok(Selection::default()),
            select => select,
        };

        let found = select.and_then(|mut select| {
            if let Some(matching) = &mut select.matching {
                refuse_lost_names(album, matching)?;
                matching.leave_out_unread();
            }
            let people = present_names(album, link)?;
            // A link from before an arrangement must not come to show other photos by it.
            SelectFlags { people, ignores_arrangement: true, ..select }.find(node, album)
        });
        match found {
            Ok(found) => Ok(Selection { views: found.views, problem: None }),
            Err(failure) if matches!(failure.code, Code::NotFound | Code::Ambiguous) => {
                let message =
                    format!("it shows nothing, as its selection no longer fits: {}", failure.message);
                let problem =
                    Failure::new(failure.code, message, "publish the album again, and end this link");
                Ok(Selection { views: Vec::new(), problem: Some(problem) })
            }
            Err(failure) => Err(failure),
        }
    }
}

/// A search knows a person only by the present name, and not while they are hidden. Their photos must not appear on a link that
/// excludes them by a name which has stopped working.
fn refuse_lost_names(album: &Album, matching: &MatchChoice) -> Result<()> {
    let people = album.people();
    let is_lost = |name: &&String| match people.named(name) {
        Some(person) => person.is_hidden,
        None => people.once_named(name).is_some() || people.has_forgotten(name),
    };
    match matching.excluded().iter().find(is_lost) {
        Some(name) => {
            Err(Failure::new(Code::NotFound, format!("{name:?} was renamed, hidden or forgotten"), ""))
        }
        None => Ok(()),
    }
}

fn present_names(album: &Album, link: &Link) -> Result<Vec<String>> {
    let name_now = |(position, first_name): (usize, &String)| {
        let person = link.people.get(position).and_then(|key| album.people().of_key(key));
        let is_gone =
            || Failure::new(Code::NotFound, format!("the album no longer has the person {first_name:?}"), "");
        person.map(|person| person.name.clone()).ok_or_else(is_gone)
    };
    link.select.people.iter().enumerate().map(name_now).collect()
}
