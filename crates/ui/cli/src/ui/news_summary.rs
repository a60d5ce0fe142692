//! Joins news that came at the same moment into few lines. A handful of changes to an album get a line each, and any more are summed up
//! for each member (`changes/activity.rs`).

use node::photos::PhotoCount;
use std::collections::{BTreeMap, BTreeSet};

use node::ids::AlbumLabel;
use node::news::EditNews;

use super::notice::{NAME_COLUMNS, text, text_in};
use super::offers::Scope;
use super::{human, shorten};
use crate::api::{News, Notice};
use crate::cli::names::Spelling;
use commands_core::changes::activity::Activity;

/// Most changes to photos that get a line each. The same goes for changes to the members, and for members who come online.
const SINGLE_CHANGES_MAX: usize = 3;
/// Most chat lines that are all shown.
const SINGLE_CHAT_LINES_MAX: usize = 4;

/// The kinds of news that come in floods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Photos,
    Chat,
    Members,
    Arrival,
}

impl Kind {
    fn of(news: &News) -> Option<Kind> {
        match news {
            News::ImageAdded { .. }
            | News::ImageRemoved { .. }
            | News::Rated { .. }
            | News::Noted { .. }
            | News::MoreChanges { .. } => Some(Kind::Photos),
            News::Chat { .. } => Some(Kind::Chat),
            News::MemberAdded { .. }
            | News::MemberRemoved { .. }
            | News::MemberNamed { .. }
            | News::RoleChanged { mine: false, .. } => Some(Kind::Members),
            News::PeerJoined { .. } => Some(Kind::Arrival),
            _ => None,
        }
    }
}

/// Whether this is something that members did in an album, which its log or its chat shows too.
pub fn is_in_history(notice: &Notice) -> bool {
    Kind::of(&notice.news).is_some_and(|kind| kind != Kind::Arrival)
}

/// News that came at the same moment, in few lines.
pub fn summary(notices: &[Notice]) -> Vec<String> {
    let own_album = notices.iter().find_map(|notice| notice.album.as_deref());
    summary_at_prompt(notices, own_album)
}

/// As [`summary`], for a prompt in the album of this name. News of another album names that one, and so do its commands.
pub fn summary_at_prompt(notices: &[Notice], own_album: Option<&str>) -> Vec<String> {
    let notices = &with_edits_as_one(notices);

    let mut counts: BTreeMap<(Option<&str>, Option<Kind>), usize> = BTreeMap::new();
    for notice in notices {
        *counts.entry((notice.album.as_deref(), Kind::of(&notice.news))).or_default() += 1;
    }
    let count_of = |album, kind| counts.get(&(album, Some(kind))).copied().unwrap_or(0);
    let scope_of = |album: Option<&str>| {
        let album = album.filter(|album| Some(*album) != own_album);
        Scope { album: album.map(AlbumLabel::from), home: None }
    };

    let mut lines: Vec<String> = Vec::new();
    let mut floods: BTreeMap<Option<&str>, Activity> = BTreeMap::new();
    let mut arrivals = Vec::new();
    for (position, notice) in notices.iter().enumerate() {
        let (album, kind) = (notice.album.as_deref(), Kind::of(&notice.news));
        let is_flood = match kind {
            Some(Kind::Photos | Kind::Chat) => {
                count_of(album, Kind::Photos) > SINGLE_CHANGES_MAX
                    || count_of(album, Kind::Chat) > SINGLE_CHAT_LINES_MAX
            }
            Some(kind) => count_of(album, kind) > SINGLE_CHANGES_MAX,
            None => false,
        };

        match &notice.news {
            News::PeerJoined { user, .. } if is_flood => arrivals.push(user.clone()),
            news if is_flood => add_to(floods.entry(album).or_default(), news),
            _ if is_rated_again(notice, &notices[position + 1..]) => {}
            _ => {
                // In the chat people may repeat themselves. Other news is told once, such as an image that two members added.
                let line = line_in(notice, &scope_of(album), Spelling::Slash);
                if kind == Some(Kind::Chat) || lines.last() != Some(&line) {
                    lines.push(line);
                }
            }
        }
    }

    if !arrivals.is_empty() {
        lines.push(format!("{} are online", human::list_names(&arrivals, SINGLE_CHANGES_MAX)));
    }
    for (album, activity) in floods {
        let scope = scope_of(album);
        lines.extend(activity.lines().into_iter().map(|line| in_album(scope.album.as_deref(), line)));
        lines.push(scope.spell(activity.way_to_the_rest(), Spelling::Slash));
    }
    lines
}

/// Leaves out that an edit has added a version, and removed the one before. The news of its note says all.
fn with_edits_as_one(notices: &[Notice]) -> Vec<Notice> {
    let mut new_edits = BTreeSet::new();
    let mut replaced_edits = BTreeSet::new();
    for notice in notices {
        match EditNews::of(&notice.news) {
            Some(EditNews::Edited(file) | EditNews::Merged(file)) => new_edits.insert((&notice.album, file)),
            Some(EditNews::Replaced(file)) => replaced_edits.insert((&notice.album, file)),
            None => continue,
        };
    }

    let is_part_of_edit = |notice: &Notice| match &notice.news {
        News::ImageAdded { hash, .. } => new_edits.contains(&(&notice.album, hash.as_str())),
        News::ImageRemoved { hash, .. } => replaced_edits.contains(&(&notice.album, hash.as_str())),
        news => matches!(EditNews::of(news), Some(EditNews::Replaced(_))),
    };
    notices.iter().filter(|notice| !is_part_of_edit(notice)).cloned().collect()
}

/// Whether this says that a computer has merged edits. Nobody has asked for that, so it is news also to that computer's user.
pub fn is_merge(notice: &Notice) -> bool {
    matches!(EditNews::of(&notice.news), Some(EditNews::Merged(_)))
}

/// One piece of news. It begins with the album of `scope`, unless its sentence names that.
pub(super) fn line_in(notice: &Notice, scope: &Scope, spelling: Spelling) -> String {
    let holds_for_all_albums = matches!(
        notice.news,
        News::BytesReady { .. } | News::MemberNamed { .. } | News::PeerJoined { .. } | News::PeerLeft { .. }
    );
    let leaves_album_unsaid =
        !holds_for_all_albums && text(notice) == text(&Notice { album: None, ..notice.clone() });

    in_album(scope.album.as_deref().filter(|_| leaves_album_unsaid), text_in(notice, scope, spelling))
}

fn in_album(album: Option<&str>, line: String) -> String {
    match album {
        Some(album) => format!("in {}: {line}", shorten(album, NAME_COLUMNS)),
        None => line,
    }
}

/// A rating's news has the average of now, which would contradict stars that have been replaced since.
fn is_rated_again(notice: &Notice, later_notices: &[Notice]) -> bool {
    let News::Rated { hash, by, .. } = &notice.news else { return false };

    later_notices.iter().any(|later| {
        let is_same_rating = matches!(&later.news, News::Rated { hash: its_hash, by: its_by, .. } if (its_hash, its_by) == (hash, by));
        is_same_rating && later.album == notice.album
    })
}

fn add_to(activity: &mut Activity, news: &News) {
    let is_edit = matches!(EditNews::of(news), Some(EditNews::Edited(_)));
    let is_merge = matches!(EditNews::of(news), Some(EditNews::Merged(_)));

    match news {
        News::Noted { by, hash, .. } if is_edit || is_merge => activity.count_edit(by, hash, is_merge),
        News::ImageAdded { author, .. } => {
            let counts = activity.counts_of(author);
            counts.added += 1;
            counts.added_photos += PhotoCount::of_news(news);
        }
        News::ImageRemoved { by, .. } => {
            let counts = activity.counts_of(by);
            counts.removed += 1;
            counts.removed_photos += PhotoCount::of_news(news);
        }
        News::Rated { by, stars: Some(_), .. } => activity.counts_of(by).rated += 1,
        News::Chat { user, text, .. } => activity.add_chat_line(user, text),
        News::Noted { by, field, count, taken_back: false, .. } if field == "comment" => {
            activity.counts_of(by).comments += count;
        }
        News::Noted { by, count, .. } | News::MoreChanges { by, count } => {
            activity.counts_of(by).other += count
        }
        News::Rated { by, .. }
        | News::MemberAdded { by, .. }
        | News::MemberRemoved { by, .. }
        | News::RoleChanged { by, .. }
        | News::MemberNamed { user: by, .. } => activity.counts_of(by).other += 1,
        _ => {}
    }
}
