//! A moment in an album's history as people type it, for `--at` and `diff`: the ID or a dot of a change, a member, or a time.

use std::convert::Infallible;
use std::str::FromStr;

use crdt::FactId;
use crdt::past::Point;

use crate::arguments::when::parse_since;
use crate::changes::writers::op_with_dot;
use crate::prelude::*;
use crate::selection::select::users_named;

const HINT: &str =
    "name a change by its ID from \0/log or by a dot, a member, or a time such as 10m or 2026-01-31T18:30";
const LATER_TIME_HINT: &str = "name a later time, or a change by its ID from \0/log";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Moment {
    pub text: String,
    /// What the text means if it is a time. The door works that out, because the node may run in another time zone.
    time_ms: Option<u64>,
}

impl FromStr for Moment {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(Moment { text: text.to_owned(), time_ms: parse_since(text).ok() })
    }
}

impl Moment {
    /// The ops that it means. Blocks.
    pub fn find(&self, node: &Snapshot, album: &Album) -> Result<Point> {
        let text = &self.text;
        if text == "now" {
            return Ok(album.point_now());
        }

        // An ID such as 1234567d reads as a time too, so IDs come first.
        if let Some(point) = op_named(album, text)?.and_then(|op| album.point_of_command(&op)) {
            return Ok(point);
        }

        if let Some(archive) = self.archive_with_change(node, album.id()) {
            let message = format!(
                "the change {text} was made in {}, before the hand-over",
                node.name_with_owner(archive)
            );
            let hint = format!("type it again with --album {}", human::short_id(&archive.id().hex()));
            return Err(Failure::new(Code::NotFound, message, hint));
        }

        if let Some(time_ms) = self.time_ms {
            // Before an album was made, nobody had anything of it.
            let nothing = is_made_after(album, time_ms).then(Point::default);
            return node.point_at_time(album, time_ms)?.or(nothing).ok_or_else(|| {
                let time = terminal::time::date_and_time(&rfc3339(time_ms));
                let message =
                    format!("this computer has no record of what it had of {} at {time}", album.name());
                Failure::new(Code::NotFound, message, LATER_TIME_HINT)
            });
        }

        if let Some(point) = op_with_dot(node, album, text)?.and_then(|op| album.point_of_command(&op)) {
            return Ok(point);
        }

        let not_found = format!("{text:?} is no change or member of {}, and no time", album.name());
        let users = users_named(node, album, text, not_found, HINT)?;
        let points: Vec<Point> = users.iter().map(|user| node.point_of_member(album, user)).collect();
        Ok(album.join(&points))
    }

    /// `log` also lists the changes of the albums that one continues. If this is such a change, it returns that album.
    fn archive_with_change<'a>(&self, node: &'a Snapshot, album: AlbumId) -> Option<&'a Album> {
        let mut archives = node.predecessors_of(album).into_iter().filter_map(|id| node.engine.album(&id));
        archives.find(|archive| !archive.ops_named(&self.text).is_empty())
    }
}

/// Whether the album is younger than this time, by the clock of whoever made it.
fn is_made_after(album: &Album, time_ms: u64) -> bool {
    let Some(op) = album.genesis_op() else { return false };
    let first_fact = FactId { actor: op.header.actor, seq: op.header.first, header: op.hash };
    matches!(album.read_fact(&first_fact), Some(Fact::Genesis { at, .. }) if at > time_ms)
}

/// The op whose ID begins with these digits, if there is one.
pub fn op_named(album: &Album, digits: &str) -> Result<Option<CommandId>> {
    match album.ops_named(digits)[..] {
        [] => Ok(None),
        [op] => Ok(Some(op)),
        _ => {
            let message = format!("the IDs of several changes begin with {digits}");
            Err(Failure::new(Code::Ambiguous, message, "give more digits; \0/log --json has them all"))
        }
    }
}

/// As [`Handle::read_snapshot`], for one album. With a moment, the snapshot has the album as it was then.
pub async fn read_album_at<T: Send + 'static>(
    node: &Handle,
    label: Option<AlbumLabel>,
    moment: Option<Moment>,
    read: impl FnOnce(&Snapshot, &Album) -> Result<T> + Send + 'static,
) -> Result<T> {
    let mut snapshot = node.with(|node| Box::new(node.snapshot())).await?;
    let mut id = snapshot.album(label.as_deref())?.id();

    if let Some(moment) = moment {
        id = moment.archive_with_change(&snapshot, id).map_or(id, Album::id);
        snapshot = blocking(move || turn_back(snapshot, id, &moment)).await?;
    }
    snapshot.read_off_loop(move |node| read(node, album_here(node, id)?)).await
}

fn turn_back(mut snapshot: Box<Snapshot>, id: AlbumId, moment: &Moment) -> Result<Box<Snapshot>> {
    let album = album_here(&snapshot, id)?;
    let earlier = album.at(&moment.find(&snapshot, album)?);
    if !earlier.has_genesis() {
        if let Some(time_ms) = moment.time_ms {
            let time = terminal::time::date_and_time(&rfc3339(time_ms));
            let message = format!("{} did not exist yet at {time}", album.name());
            return Err(Failure::new(Code::NotFound, message, LATER_TIME_HINT));
        }

        let message = format!("{} is not known to have anything of {}", moment.text, album.name());
        return Err(Failure::new(Code::NotFound, message, "\0/peers shows who is connected"));
    }

    snapshot.show_instead(earlier);
    Ok(snapshot)
}
