//! What an album tells its members of the links that lead to it, published ones, those for guests, and TVs (docs/internals/protocol.md §22).
//!
//! A link is *announced* by two notes, which its maker writes together:
//!
//! | note | its key | who removes it |
//! |---|---|---|
//! | the *permit*, without which the link has to end | the link's id | whoever ends the link |
//! | the *open note*, which says that it can still be opened | the id, `open`, and its terms | the link's computer, once that is untrue |
//!
//! So a link that has lost its permit is *ending*, and nobody calls it ended until its own computer does, or a curator
//! does for a viewer. The link of an earlier release has only a permit.

use crdt::note::{Field, Note, NoteView};
use engine::Standing;

use super::audience::{GUESTS_GET, TVS_GET, VISITORS_GET};
use super::{AlbumAudience, time_text};
use crate::changes::link_notes::{GUEST_PLACE, id_in, is_permit};
use crate::outsiders::cuts::Lineage;
use crate::outsiders::is_edited;
use crate::prelude::*;

const OPEN: &str = "open";
const SELECTION: &str = "selection";
const TV: &str = "tv";
const CHOSEN: &str = "chosen";
const UNTIL: &str = "until=";
/// How many links a line names.
const NAMED_MAX: usize = 3;

/// What an album tells its members of a link.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Publication {
    pub id: String,
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub by: String,
    /// Empty for a guest link.
    pub host: String,
    pub made: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_guest_link: bool,
    /// Whether its one guest is a television.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tv: bool,
    /// Whether it shows only a part of the album.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_selection: bool,
    /// Whether that part is photos which were picked one by one, so that it gets no new ones.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_chosen: bool,
    /// Whether it has to end, and its computer has not confirmed that it did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_ending: bool,
    /// What it tells of each photo, as in [`GUESTS_GET`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gets: Vec<String>,
}

impl Publication {
    /// The links by which outsiders may see an album, the oldest first.
    pub(super) fn all_of(album: &Album, now: u64, name_of: &dyn Fn(&UserId) -> String) -> Vec<Self> {
        let mut notes_by_link: BTreeMap<(String, UserId), Vec<Note>> = BTreeMap::new();
        for NoteView { user, note, .. } in album.publications() {
            notes_by_link.entry((id_in(&note.key).to_owned(), user)).or_default().push(note);
        }

        let mut links = Vec::new();
        for ((id, maker), notes) in notes_by_link {
            let terms: Vec<&str> = notes.iter().flat_map(|note| note.key.split(' ').skip(1)).collect();
            let until = terms.iter().find_map(|term| term.strip_prefix(UNTIL)?.parse::<u64>().ok());
            if until.is_some_and(|until| until <= now) {
                continue;
            }

            let place = notes[0].value.clone().unwrap_or_default();
            let is_guest_link = place == GUEST_PLACE;
            let is_tv = terms.contains(&TV);
            let gets = match is_guest_link {
                true if is_tv => TVS_GET,
                true => GUESTS_GET,
                false => VISITORS_GET,
            };
            let has_permit = notes.iter().any(|note| is_permit(&note.key));
            links.push(Publication {
                id,
                album: album.name().to_owned(),
                album_id: album.id().into(),
                by: name_of(&maker),
                host: if is_guest_link { String::new() } else { place },
                made: rfc3339(notes[0].at),
                is_guest_link,
                is_tv,
                is_selection: terms.contains(&SELECTION),
                is_chosen: terms.contains(&CHOSEN),
                #[expect(
                    clippy::disallowed_methods,
                    reason = "its maker's computer may not have heard the news, and keeps the link open"
                )]
                is_ending: !has_permit || !album.may(&maker, Role::Contributor) || album.is_deleted(),
                gets: gets.iter().map(ToString::to_string).collect(),
            });
        }
        links.sort_by(|a, b| a.made.cmp(&b.made));
        links
    }

    /// Those of an album's links that may show a photo which is added now.
    pub fn following(node: &Snapshot, album: &Album) -> Vec<Self> {
        AlbumAudience::of_new_photos(node, album).links
    }

    /// The album's links, if it shows an edit for one of these photos. Whatever replaces that edit may show more than it did, as
    /// after a crop.
    pub fn showing_edits_of(
        node: &Snapshot,
        album: &Album,
        photos: impl IntoIterator<Item = BlobHash>,
    ) -> Vec<Self> {
        if !photos.into_iter().any(|photo| is_edited(album, &photo)) {
            return Vec::new();
        }

        let mut links = AlbumAudience::of(node, album).links;
        links.retain(|link| !link.is_ending);
        links
    }

    /// Names the links that other members serve, with programs that may be older.
    pub fn names_of_others(node: &Snapshot, album: &Album) -> Vec<MembersLink> {
        let me = node.user().map(|me| node.name_of(&me));
        let links = AlbumAudience::of(node, album).links;
        let of_others = links.into_iter().filter(|link| Some(&link.by) != me.as_ref());
        let of_others =
            of_others.filter(|link| !node::account::program_versions::keeps_boxes(node, &link.by));
        of_others.map(|link| MembersLink { link: link.short_text(), by: link.by }).collect()
    }

    pub fn text(&self) -> String {
        let by = shorten(&self.by, USER_NAME_COLUMNS);
        let what = match self.is_guest_link {
            true if self.is_tv => format!("shown on a TV by {by}"),
            true => format!("shown to guests by {by}"),
            false => format!("published by {by} at {}", shorten(&self.host, IMAGE_NAME_COLUMNS)),
        };
        let ending =
            if self.is_ending { "; it is to end, but its computer has not confirmed that" } else { "" };

        format!("{what} since {}{ending}", time_text(&self.made))
    }

    /// `bob's link at example.org (a selection)`
    pub fn short_text(&self) -> String {
        let by = shorten(&self.by, USER_NAME_COLUMNS);
        let name = match self.is_guest_link {
            true if self.is_tv => format!("{by}'s TV"),
            true => format!("{by}'s guest link"),
            false => format!("{by}'s link at {}", shorten(&self.host, IMAGE_NAME_COLUMNS)),
        };

        match (self.is_ending, self.is_selection) {
            (true, _) => format!("{name} (ending)"),
            (false, true) => format!("{name} (a selection)"),
            (false, false) => name,
        }
    }
}

/// Names some links in one line. Those that read alike are named once.
pub fn links_text<'a>(links: impl IntoIterator<Item = &'a Publication>) -> String {
    let names: BTreeSet<String> = links.into_iter().map(Publication::short_text).collect();
    let named: Vec<&str> = names.iter().take(NAMED_MAX).map(String::as_str).collect();

    match names.len() - named.len() {
        0 => named.join(", "),
        others => format!("{} and {others} more", named.join(", ")),
    }
}

/// The line that says who sees the photos that were just added to an album. Empty if only its members do.
pub fn audience_line(links: &[Publication]) -> String {
    let Some(first) = links.first() else { return String::new() };
    let verb = if links.iter().all(|link| link.is_selection) { "may be" } else { "are" };

    let album = shorten(&first.album, IMAGE_NAME_COLUMNS);
    format!("{album} is public: new photos {verb} seen by whoever has {}\n", links_text(links))
}

/// The line that says who sees a picture that has just replaced an edit. Empty if only the album's members do.
pub fn replaced_edit_line(links: &[Publication]) -> String {
    let Some(first) = links.first() else { return String::new() };
    let verb = if links.iter().all(|link| link.is_selection) { "may be" } else { "is" };

    let album = shorten(&first.album, IMAGE_NAME_COLUMNS);
    format!(
        "{album} is public: the picture that replaces the edit {verb} seen by whoever has {}\n",
        links_text(links)
    )
}

/// The kind of a link, with what members learn of it.
pub enum Terms {
    Published { host: Option<String>, extent: Extent },
    Guests { until: u64, extent: Extent },
    Tv { until: u64 },
}

/// How much of its album a link shows.
#[derive(Clone, Copy, PartialEq)]
pub enum Extent {
    WholeAlbum,
    /// Whatever some flags select, also in future.
    Selection,
    ChosenPhotos,
}

/// A link as its maker tells the members of it.
pub struct Announcement {
    pub album: Hex<AlbumId>,
    pub id: String,
    pub made: u64,
    pub terms: Terms,
}

impl Announcement {
    /// Tells the members of a new link.
    pub async fn write(self, node: &Handle) -> Result<()> {
        let write = move |node: &mut Node| {
            let notes = vec![self.note(self.id.clone()).into(), self.open_note().into()];
            edit_by(node, Origin::Person, node.album_id(Some(&self.album.hex()))?, notes, Vec::new())
        };
        wait_until_stored(node.with(write).await??).await
    }

    /// Replaces the open note of a link, if it has one with other terms.
    pub async fn renew(self, node: &Handle) -> Result<()> {
        let write = move |node: &mut Node| {
            let album = node.album(Some(&self.album.hex()))?;
            let open_note = self.open_note();

            let mut outdated = notes_of(album, &self.id);
            outdated.retain(|view| !is_permit(&view.note.key) && view.note.key != open_note.key);
            if outdated.is_empty() {
                return Ok(None);
            }
            edit_by(
                node,
                Origin::Person,
                album.id(),
                vec![open_note.into()],
                outdated.iter().map(|view| view.id).collect(),
            )
        };
        wait_until_stored(node.with(write).await??).await
    }

    fn open_note(&self) -> Note {
        let id = &self.id;
        let (key, extent) = match self.terms {
            Terms::Published { extent, .. } => (format!("{id} {OPEN}"), extent),
            Terms::Guests { until, extent } => (format!("{id} {OPEN} {UNTIL}{until}"), extent),
            Terms::Tv { until } => (format!("{id} {OPEN} {UNTIL}{until} {TV}"), Extent::WholeAlbum),
        };

        self.note(match extent {
            Extent::WholeAlbum => key,
            Extent::Selection => format!("{key} {SELECTION}"),
            Extent::ChosenPhotos => format!("{key} {SELECTION} {CHOSEN}"),
        })
    }

    fn note(&self, key: String) -> Note {
        let place = match &self.terms {
            Terms::Published { host, .. } => host.clone(),
            Terms::Guests { .. } | Terms::Tv { .. } => Some(GUEST_PLACE.to_owned()),
        };
        Note { key, ..Note::of_album(Field::Published, place, self.made) }
    }
}

/// Which notes of a link are removed.
#[derive(Clone, Copy)]
pub enum Retraction {
    /// Its computer is told to end it.
    Permit,
    /// Its own computer says that it has ended.
    Confirmation,
    /// Nobody waits for its computer any more.
    Everything,
}

/// Errors: `denied` if the link is another member's, and the user is no curator.
pub async fn retract(node: &Handle, album: Hex<AlbumId>, id: String, retraction: Retraction) -> Result<()> {
    let write = move |node: &mut Node| {
        let album = node.album(Some(&album.hex()))?;
        let me = node.user();

        let mut notes = notes_of(album, &id);
        if matches!(retraction, Retraction::Confirmation) {
            notes.retain(|view| Some(view.user) == me);
        }
        if notes.iter().any(|view| Some(view.user) != me) {
            rights::require_role_even_if_deleted(node, album, Role::Curator)?;
        }
        if matches!(retraction, Retraction::Permit) {
            notes.retain(|view| is_permit(&view.note.key));
        }

        let origin = match retraction {
            Retraction::Permit | Retraction::Everything => Origin::Person,
            Retraction::Confirmation => Origin::Background,
        };
        edit_by(node, origin, album.id(), Vec::new(), notes.iter().map(|view| view.id).collect())
    };
    wait_until_stored(node.with(write).await??).await
}

/// Takes the permits from the links of a member who may no longer have any, or with `None` from those of all members. Otherwise a
/// higher role, or the undo of a deletion, would open them again.
pub async fn end_links_of(node: &Handle, album: AlbumId, maker: Option<UserId>) -> Result<()> {
    let write = move |node: &mut Node| {
        let mut permits = album_here(node, album)?.publications();
        permits.retain(|view| is_permit(&view.note.key) && maker.is_none_or(|maker| maker == view.user));
        edit_by(node, Origin::Background, album, Vec::new(), permits.iter().map(|view| view.id).collect())
    };
    wait_until_stored(node.with(write).await??).await
}

/// A viewer cannot write that a guest link or a TV has ended. But its computer refuses all guests once it knows of that role. So a
/// curator writes it, as soon as that computer is seen to have the same copy of the album.
pub(super) fn confirm_for_viewers(node: &mut Node, id: AlbumId) -> Result<()> {
    let album = album_here(node, id)?;
    #[expect(clippy::disallowed_methods, reason = "the link's computer is known to have only this copy")]
    let may_share = |user: &UserId| album.may(user, Role::Contributor);

    let mut notes = album.publications();
    notes.retain(|view| view.note.value.as_deref() == Some(GUEST_PLACE) && !may_share(&view.user));
    if notes.is_empty() || node.my_role(album) < Role::Curator {
        return Ok(());
    }

    let (actors, standings) = (album.actor_views(), node.engine.standing(&id));
    let standing_of = |view: &NoteView| {
        let writer = actors.iter().find(|writer| writer.actor == view.id.actor)?;
        standings.iter().find(|(device, _)| *device == writer.device).map(|(_, standing)| *standing)
    };
    if notes.iter().any(|view| standing_of(view) == Some(Standing::Unsure)) {
        let now = node.now();
        node.engine.compare(now, id);
    }

    notes.retain(|view| standing_of(view) == Some(Standing::Equal));
    edit_by(node, Origin::Background, id, Vec::new(), notes.iter().map(|view| view.id).collect()).map(drop)
}

/// Whether the album still lets this link of this user be open.
pub fn has_permit(album: &Album, id: &str, maker: Hex<UserId>) -> bool {
    album.publications().iter().any(|view| view.note.key == id && view.user == maker.0)
}

/// Whether a fact is one of the notes of a guest link.
pub fn is_of_guest_link(fact: &Fact) -> bool {
    matches!(fact, Fact::Note(note) if note.field == Field::Published && note.value.as_deref() == Some(GUEST_PLACE))
}

pub(super) fn notes_of(album: &Album, id: &str) -> Vec<NoteView> {
    album.publications().into_iter().filter(|view| id_in(&view.note.key) == id).collect()
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MembersLink {
    pub by: String,
    /// As in `bob's link at example.org`.
    pub link: String,
}

/// A part of the replies of commands that make the album show another picture.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HideWarning {
    /// Set if a picture with a `hide` is shown now: the links of other members, whose programs may not know that filter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links_of_others: Option<Vec<MembersLink>>,
}

impl HideWarning {
    /// `covered` are the pictures with a `hide` that the album shows from now on.
    pub fn of(node: &Snapshot, album: &Album, covered: &[Lineage]) -> Self {
        HideWarning {
            links_of_others: (!covered.is_empty()).then(|| Publication::names_of_others(node, album)),
        }
    }

    pub fn warnings(&self) -> Vec<String> {
        let Some(links) = &self.links_of_others else { return Vec::new() };
        let mut warnings = vec!["members can still open the original, with all that is hidden".to_owned()];

        if !links.is_empty() {
            let links: Vec<&str> = links.iter().map(|served| served.link.as_str()).collect();
            let links = links.join(", ");
            warnings.push(format!(
                "these links may give it out too, if an older calotype serves them: {}",
                clean(&links)
            ));
        }
        warnings
    }
}
