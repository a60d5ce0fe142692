//! Turns the changes to an album into news, such as "bob added lake.jpg". The node's loop calls [`report_changes`] with each batch
//! of changes, once that is on the disk.
//!
//! An album is a set of *facts*: images, ratings, chat lines and so on. [`Change::Live`] says that a fact has come into force,
//! [`Change::Dead`] that it was removed. `causes` says who did it. Changes of roles are worded in `roles`, and changes that do not count in `held`.

use std::collections::BTreeSet;

use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, HeaderHash, UserId};
use crdt::story::HistoryNames;
use crdt::{Album, Change, FactId};
use messages::{News, Notice};

use super::causes::causes_of;
use super::edits::news_of_edits;
use super::held::news_of_held;
use super::notes::news_of_notes;
use super::roles::{OwnMembership, RoleChange, ToldMembership};
use super::{changed_names_text, notice_of};
use crate::common::name_to_show;
use crate::invitations::answer;
use crate::run::{Node, Snapshot};

/// How many changes that arrive together are reported one by one. Of the others people are told the number; but each
/// change of a role is reported.
const REPORTED_CHANGES_MAX: usize = 2000;

/// Notices a *flood*: large batches of changes without a pause, as when a whole album arrives. Past its beginning they are only
/// counted. Nobody reads that many, and wording them took a fifth of a newcomer's time.
#[derive(Default)]
pub(crate) struct Flood {
    changes: usize,
    last_at: u64,
}

impl Flood {
    /// A smaller batch, such as a line of chat, is always told.
    const BATCH_MIN: usize = 200;
    const TOLD_MAX: usize = 20_000;
    const PAUSE_MS: u64 = 10_000;

    /// Takes note of a batch, and returns how many of its changes are told one by one.
    fn allowance(&mut self, now: u64, batch: usize) -> usize {
        if batch < Self::BATCH_MIN {
            return REPORTED_CHANGES_MAX;
        }
        let before = if now < self.last_at + Self::PAUSE_MS { self.changes } else { 0 };
        *self = Flood { changes: before + batch, last_at: now };
        if before < Self::TOLD_MAX { REPORTED_CHANGES_MAX } else { 0 }
    }
}

/// Reports changes to an album that are durable. `by_me` tells whether a command on this device made them.
pub(crate) fn report_changes(node: &mut Node, id: AlbumId, changes: &[Change], by_me: bool) {
    if changes.iter().any(|change| matches!(change, Change::Role { .. })) {
        // The central server gets the new member list.
        node.central.request_update();
        if by_me {
            // A new member's devices may have refused this one until now.
            node.redial_now();
        }
        // A new member may have come by a place in an invitation code that somebody else has used too.
        answer::warn_of_doubled_seats(node, id);
    }
    let (me, allowance) = (node.user(), node.flood.allowance(node.now(), changes.len()));
    let is_my_role = |change: &Change| matches!(change, Change::Role { user, .. } if Some(*user) == me);
    // The central may have reported the user's removal already. From now on the album's own word counts.
    let central_had_told = changes.iter().any(is_my_role) && node.forget_uninvited(&id);
    let Some(album) = node.engine.album(&id) else {
        return;
    };
    // The later parts of a large edit are told as one number when it ends.
    if by_me && matches!(changes.first(), Some(Change::Valid { header }) if album.continues_command(header)) {
        return;
    }
    let told = node.told_membership.get(&id).copied();
    let central_is_ahead = central_had_told || told == Some(ToldMembership::Welcomed);
    let came_by_link = changes.iter().any(is_my_role)
        && node.handle.features.couriers().iter().any(|courier| courier.came_by_link(id));
    let mut own_membership = OwnMembership { told, central_is_ahead, came_by_link };
    let causes = if by_me { vec![me; changes.len()] } else { causes_of(album, changes) };

    let batch = Batch { album, changes, causes: &causes, image_names: &HistoryNames::of(album) };
    let mut all_news = news_of_batch(node, &batch, allowance, &mut own_membership);
    if !by_me && allowance > 0 {
        let changed = changes.iter().filter_map(|change| match change {
            Change::Live { id } | Change::Dead { id } => Some(*id),
            _ => None,
        });
        all_news.extend(
            changed_names_text(node, album, &changed.collect()).map(|text| News::NameChanged { text }),
        );
    }
    notices_of(&batch, all_news).into_iter().for_each(|notice| node.handle.notify(notice));

    if let Some(told) = own_membership.told {
        node.told_membership.insert(id, told);
    }
}

/// The notices of all that has arrived in an album after this op, for a program that has missed them. This reads the whole album.
pub fn notices_after(node: &Snapshot, album: &Album, op: &HeaderHash) -> Vec<Notice> {
    let mut own_membership = OwnMembership { told: None, central_is_ahead: false, came_by_link: false };
    let image_names = HistoryNames::of(album);

    let mut notices = Vec::new();
    for (_, changes) in album.changes_after(op).unwrap_or_default() {
        let batch = Batch {
            album,
            changes: &changes,
            causes: &causes_of(album, &changes),
            image_names: &image_names,
        };
        notices.extend(notices_of(&batch, news_of_batch(node, &batch, usize::MAX, &mut own_membership)));
    }
    notices
}

/// Changes that have arrived together.
struct Batch<'a, 'album> {
    album: &'a Album,
    changes: &'a [Change],
    /// Who caused each change.
    causes: &'a [Option<UserId>],
    image_names: &'a HistoryNames<'album>,
}

/// Tells with each piece of news where a program can go on if it stops there. Only the last one lets it skip the batch, and only if
/// nothing was left out.
fn notices_of(batch: &Batch<'_, '_>, mut all_news: Vec<News>) -> Vec<Notice> {
    mark_files_beneath(batch, &mut all_news);

    let (before, after) = batch.album.arrivals_around(batch.changes).unzip();
    let is_complete = !all_news.iter().any(|news| matches!(news, News::MoreChanges { .. }));

    let notice = |news| Notice {
        since: before.map(|op| op.hex()),
        ..notice_of(Some(batch.album.name().to_owned()), news)
    };
    let mut notices: Vec<Notice> = all_news.into_iter().map(notice).collect();
    if let Some(last) = notices.last_mut().filter(|_| is_complete) {
        last.since = after.map(|op| op.hex());
    }
    notices
}

/// Says which of the files that have come or gone together are no photos by themselves.
fn mark_files_beneath(batch: &Batch<'_, '_>, all_news: &mut [News]) {
    let is_image = |news: &News| matches!(news, News::ImageAdded { .. } | News::ImageRemoved { .. });
    if !all_news.iter().any(is_image) {
        return;
    }

    let changed = batch.changes.iter().filter_map(|change| match change {
        Change::Live { id } | Change::Dead { id } => Some(*id),
        _ => None,
    });
    let (_, tops) = crate::photos::PhotoCount::of_entries(batch.album, &changed.collect::<Vec<_>>());
    for news in all_news {
        if let News::ImageAdded { hash, beneath, .. } | News::ImageRemoved { hash, beneath, .. } = news {
            *beneath = crdt::id::BlobHash::from_hex(hash).is_some_and(|file| !tops.contains(&file));
        }
    }
}

/// The first `allowance` changes are told one by one, and the others are counted.
fn news_of_batch(
    node: &Snapshot,
    batch: &Batch<'_, '_>,
    allowance: usize,
    own_membership: &mut OwnMembership,
) -> Vec<News> {
    let Batch { album, changes, causes, image_names } = *batch;
    let mut all_news = Vec::new();
    let (mut reported_count, mut unreported_count) = (0, 0);
    let mut unreported_causes = BTreeSet::new();
    for (change, cause) in changes.iter().zip(causes) {
        let by = || cause.map(|user| node.name_of(&user)).unwrap_or_default();
        let news = match change {
            // People were told of it in the old album.
            Change::Live { id } if album.is_inherited(id) => None,
            Change::Live { id }
                if allowance == 0 && matches!(album.read_fact(id), Some(Fact::Chat { .. })) =>
            {
                news_of_fact(node, album, id)
            }
            Change::Live { .. } | Change::Dead { .. } if reported_count >= allowance => {
                if is_news(album, change) {
                    unreported_count += 1;
                    unreported_causes.extend(*cause);
                }
                None
            }
            Change::Live { id } => news_of_fact(node, album, id),
            Change::Dead { id } => news_of_removed_fact(node, album, image_names, id, by()),
            Change::Role { user, before, after } => {
                let change =
                    RoleChange { user: node.name_of(user), before: *before, after: *after, by: by() };
                if Some(*user) == node.user() {
                    own_membership.news_of(change)
                } else {
                    Some(change.into_news(false))
                }
            }
            Change::Held { .. } | Change::Valid { .. } | Change::Renamed { .. } => None,
        };
        if let Some(news) = news {
            reported_count += 1;
            all_news.push(news);
        }
    }

    let edits = news_of_edits(node, album, &changes[..changes.len().min(allowance)], causes);
    let notes = news_of_notes(node, album, changes, causes, |id| edits.contains_key(id));
    all_news.extend(edits.into_values().chain(notes));
    if unreported_count > 0 {
        all_news.push(News::MoreChanges { count: unreported_count, by: names_of(node, &unreported_causes) });
    }
    all_news.extend(news_of_held(node, album, changes));
    all_news
}

/// Whether people are told of such a change. This is quicker than making the news, for changes that are only counted.
fn is_news(album: &Album, change: &Change) -> bool {
    let fact = |id| album.read_fact(id);
    match change {
        Change::Live { id } => {
            matches!(fact(id), Some(Fact::Image(_) | Fact::Rating { .. } | Fact::Chat { .. }))
        }
        Change::Dead { id } => matches!(fact(id), Some(Fact::Image(_))),
        _ => false,
    }
}

/// The news that a fact has come into force; `None` if people are not told of facts of this kind.
fn news_of_fact(node: &Snapshot, album: &Album, id: &FactId) -> Option<News> {
    let by = node.name_of(&album.user_of_actor(&id.actor)?);
    match album.read_fact(id)? {
        Fact::Note(note) if crdt::note::CopyLine::of(&note).is_some() => None,
        Fact::Image(image) => {
            let view = album.image(id)?;
            let guest = album.guest_behind(&image.hash, image.at, view.user);
            Some(News::ImageAdded {
                name: album.shown_name(id)?,
                hash: image.hash.hex(),
                author: guest.map_or(by, crate::guests::guest_name),
                version_of: image.version.as_ref().map(|version| version.source.hex()),
                recipe: image.version.as_ref().map(|version| version.recipe.clone()),
                beneath: false,
            })
        }
        Fact::Rating { image, stars, .. } => news_of_rating(node, album, image, by, Some(stars)),
        Fact::Chat { text, .. } => {
            let heir = album.heir_in_line(id).map(|heir| node.name_of(&heir));
            Some(News::Chat { user: by, text: messages::marks::escape(&text), heir })
        }
        Fact::Called(called) => {
            Some(News::MemberNamed { user: by, name: name_to_show::checked(&called.name).ok() })
        }
        _ => None,
    }
}

fn news_of_rating(
    node: &Snapshot,
    album: &Album,
    image: BlobHash,
    by: String,
    stars: Option<u8>,
) -> Option<News> {
    let view = album.images_of_blob(&image).into_iter().next()?;
    Some(News::Rated {
        author: node.name_of(&view.added_by),
        name: view.name,
        hash: image.hex(),
        by,
        stars,
        mean: album.rating(&image).and_then(|rating| rating.mean()),
    })
}

/// The news that `by` removed an image, or that a rating is gone without a new one; `None` for other facts.
fn news_of_removed_fact(
    node: &Snapshot,
    album: &Album,
    image_names: &HistoryNames<'_>,
    id: &FactId,
    by: String,
) -> Option<News> {
    if let Fact::Rating { image, .. } = album.read_fact(id)? {
        let rater = album.user_of_actor(&id.actor)?;
        let (name, is_replaced) =
            (node.name_of(&rater), album.ratings(&image).any(|(user, _)| user == rater));
        // A rating that is put on hold was not taken back.
        return news_of_rating(node, album, image, name.clone(), None).filter(|_| !is_replaced && name == by);
    }
    let image = album.entry_now(id)?;

    // The image has not left while it has another entry: one that replaces this, or one that was added apart from the removal.
    if album.images_of_blob(&image.hash).iter().any(|view| view.image.name == image.name) {
        return None;
    }

    let author = node.name_of(&album.added_by(id)?);
    Some(News::ImageRemoved {
        name: image_names.name(id)?,
        hash: image.hash.hex(),
        author,
        by,
        beneath: false,
    })
}

/// `alice, carol`
fn names_of(node: &Snapshot, users: &BTreeSet<UserId>) -> String {
    let names: BTreeSet<String> = users.iter().map(|user| node.name_of(user)).collect();
    Vec::from_iter(names).join(", ")
}

#[cfg(test)]
mod tests {
    use crdt::fact::Role;

    use super::*;
    use crate::run::Input;
    use crate::run::disk_failure_tests::{say, start};

    #[test]
    fn a_flood_is_told_until_it_is_long_and_again_after_a_pause() {
        let mut flood = Flood::default();
        assert_eq!((0..100).filter(|second| flood.allowance(second * 1000, 1000) > 0).count(), 20);
        assert!(flood.allowance(100_000, 2) > 0);
        assert_eq!(flood.allowance(101_000, 1000), 0);
        assert!(flood.allowance(111_000, 1000) > 0);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn of_too_many_changes_the_rest_is_counted_and_roles_are_told() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = start(dir.path());
        let made = handle.with(|node| {
            let (album, token) = node.engine.create("trip", 1).unwrap();
            (album, node.durable(token))
        });
        let (album, durable) = made.await.unwrap();
        durable.await.unwrap().unwrap();
        let said = handle.with(move |node| say(node, album, "one")).await.unwrap();
        said.await.unwrap().unwrap();
        // All in one turn of the loop, so that no other news come between.
        let told = handle.with(move |node| {
            let id = node.engine.album(&album).unwrap().chat().next().unwrap().id;
            let mut changes = vec![Change::Live { id }; REPORTED_CHANGES_MAX + 3];
            changes.push(Change::Role { user: UserId([5; 32]), before: Role::None, after: Role::Viewer });
            let mut notices = node.handle.notices();
            report_changes(node, album, &changes, true);
            std::iter::from_fn(|| notices.try_recv().ok()).map(|notice| notice.news).collect::<Vec<_>>()
        });
        let told = told.await.unwrap();
        let chat_count = told.iter().filter(|news| matches!(news, News::Chat { .. })).count();
        assert_eq!(chat_count, REPORTED_CHANGES_MAX);
        assert!(told.iter().any(|news| matches!(news, News::MemberAdded { .. })));
        assert_eq!(told.last(), Some(&News::MoreChanges { count: 3, by: "alice".into() }));
        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
    }
}
