//! `list`: lists the albums that this user may enter: those on this machine, and those in which the central server lists them
//! as a member.
//!
//! Effects of `list`: none.

use node::images::view::{NamedAlbum, pick_album_here};
use node::photos::{PhotoCount, Photos};

use crate::albums::about::AboutAlbum;
use crate::albums::entering::refresh_album_list;
use crate::albums::succession_notes::{self, leaves_me_out, open_offers};
use crate::albums::succession_texts::SuccessionNote;
use commands_core::entrances::AlbumAudience;
use commands_core::entrances::announcements::{Publication, links_text};
use commands_core::prelude::*;

/// List your albums
///
/// Lists all albums that you can enter. A star marks the current album. For each album that you have entered, the list also
/// shows the number of photos, and any links that make the album public.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype list
  /list")]
pub struct List {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Albums {
    pub albums: Vec<AlbumEntry>,
    /// The names of albums that this user has quit, of which no other member knows that yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quitting: Vec<String>,
    /// Hand-overs and successors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub successions: Vec<SuccessionNote>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AlbumEntry {
    /// A label; two albums may have the same.
    pub name: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    /// This user's role; `none` if they were removed.
    pub role: String,
    /// Whether it was entered on this machine, and its history has arrived.
    pub here: bool,
    pub current: bool,
    /// `null` if the album is not here.
    pub images: Option<u64>,
    /// The number of photos, where that is less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distinct: Option<PhotoCount>,
    /// The number of photos; `null` if the album is not here.
    pub photos: Option<PhotoCount>,
    /// Empty if the album is not here.
    #[serde(flatten)]
    pub about: AboutAlbum,
    /// The links by which people who are no members see it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Publication>,
}

impl Command for List {
    const NAME: &str = "list";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("list", |_| Ok(List {}.in_current_album().into()))];

    type Scope = OfAlbum;
    type Reply = Albums;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // If the central does not answer, its last list is used. Only a node that is ending makes this fail.
        refresh_album_list(call.node).await?;

        let read = move |node: &Snapshot| {
            let current = super::album_of_prompt(node, call.album.as_deref());
            let mut albums = known_albums(node);
            for entry in &mut albums {
                let id = Some(entry.album_id.0);
                entry.current = id == current;
                if let Some(album) = node.engine.album(&entry.album_id.0).filter(|_| entry.here) {
                    entry.photos = Some(Photos::of_album(node, album).count());
                    entry.distinct = entry.photos.filter(|photos| Some(photos.get()) < entry.images);
                }
            }

            let quitting = node::albums::unheard_quits(node).map(|album| album.name().to_owned()).collect();
            Albums { albums, quitting, successions: succession_notes::quick(node) }
        };
        call.node.read_snapshot(read).await
    }
}

impl Typed for List {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Self {}.in_album(context.prompt_album()).into()))
    }
}

/// Finds the album that a label means among the [`known_albums`].
pub fn pick_known_album(node: &Node, label: &str) -> Result<AlbumId> {
    let offers = open_offers(node);
    let (mut albums, mut offered) = (Vec::new(), Vec::new());

    for entry in known_albums(node) {
        let id = entry.album_id.0;
        let is_offered = !entry.here && offers.iter().any(|(_, offer)| offer.next == id);
        let list = if is_offered { &mut offered } else { &mut albums };
        list.push(NamedAlbum { id, name: entry.name, owner: entry.owner });
    }

    // An offer must not make the album's plain name ambiguous for scripts and services.
    pick_album_here(node, label, albums).or_else(|failure| match failure.code {
        Code::NotFound => node::images::view::pick_album(label, offered).map_err(|_| failure),
        _ => Err(failure),
    })
}

/// The albums here and those that the central or a linked device lists, each once.
pub fn known_albums(node: &Snapshot) -> Vec<AlbumEntry> {
    let listed =
        node.central.listed_albums.iter().filter(|listed| !node::albums::is_hidden(node, &listed.album));
    let listed = node::account::returning::offered::albums(node).chain(listed).map(|listed| {
        let entry = AlbumEntry {
            name: listed.name.clone(),
            album_id: listed.album.into(),
            owner: node.display_name(&listed.owner_id, listed.owner.clone()),
            role: listed.role.clone(),
            current: node.current_album == Some(listed.album),
            ..AlbumEntry::default()
        };
        (listed.album, entry)
    });
    let mut albums: BTreeMap<AlbumId, AlbumEntry> = listed.collect();
    albums.retain(|id, _| node.followed(*id) == *id);

    for (old, offer) in open_offers(node).into_iter().filter(|(_, offer)| !leaves_me_out(node, offer)) {
        // Until the successor is here, the role is the one that an heir gives at first.
        let role = match node.engine.album(&offer.next).filter(|next| next.is_ready()) {
            Some(next) => node.my_role(next),
            None => node.my_role(old).min(Role::Curator),
        };

        albums.entry(offer.next).or_insert_with(|| AlbumEntry {
            name: old.name().to_owned(),
            album_id: offer.next.into(),
            owner: node.name_of(&offer.by),
            role: role.to_string(),
            ..AlbumEntry::default()
        });
    }

    // The genesis is the first edit of an album. Without it nothing is known about the album.
    let is_entered = |album: &&crdt::Album| album.has_genesis() && node.entered_albums.contains(&album.id());
    // If an album is here, its own data counts, not the central's.
    albums.extend(node.engine.albums().filter(is_entered).map(|album| {
        let owner = album.owner().map(|owner| node.name_of(&owner));
        let entry = AlbumEntry {
            name: album.name().to_owned(),
            album_id: album.id().into(),
            owner: owner.unwrap_or_default(),
            role: rights::shown_role(node, album).to_string(),
            here: true,
            current: node.current_album == Some(album.id()),
            images: Some(album.image_count() as u64),
            distinct: None,
            photos: None,
            about: AboutAlbum::of(album),
            links: AlbumAudience::of(node, album).links,
        };
        (album.id(), entry)
    }));
    let mut albums: Vec<_> = albums.into_values().collect();
    albums.sort_by(|a, b| {
        terminal::order::compare_names(&a.name, &b.name)
            .then_with(|| (&a.owner, &a.album_id).cmp(&(&b.owner, &b.album_id)))
    });
    albums
}

impl Show for Albums {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("albums quitting"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = match self.quitting.is_empty() {
            true => String::new(),
            false => format!(
                "you have quit {}; the members hear of it when calotype runs here while one of them is online\n",
                human::list_names(&self.quitting, 5)
            ),
        };
        notes.extend(self.successions.iter().map(SuccessionNote::line));

        if self.albums.is_empty() {
            return Page {
                notes: format!("no albums yet\n{notes}"),
                next: Some("\0/createAlbum NAME, or \0/join CODE with a code from a friend".to_owned()),
                ..Page::default()
            };
        }
        let row = |album: &AlbumEntry| {
            let name = left(shorten(&album.name, 48));
            let images = match album.photos {
                Some(photos) => photos.to_string(),
                // It may have been entered, but its history has not arrived yet.
                None => "not entered".to_owned(),
            };
            vec![
                left(if album.current { "*" } else { " " }),
                if album.current { name.paint(|t| paint.bold(t)) } else { name },
                left(format!("of {}", shorten(&album.owner, USER_NAME_COLUMNS))),
                left(&album.role),
                left(images),
                left(human::short_id(&album.album_id.hex())).paint(|t| paint.dim(t)),
            ]
        };
        let rows = lay_out_rows("", &self.albums.iter().map(row).collect::<Vec<_>>());
        let with_summary = |(row, album): (&str, &AlbumEntry)| {
            let mut lines = format!("{row}\n");
            if !album.links.is_empty() {
                lines += &format!("     public: {}\n", links_text(&album.links));
            }

            let summary = album.about.summary();
            if !summary.is_empty() {
                lines += &format!("     {}\n", paint.dim(&summary));
            }
            lines
        };
        Page { out: rows.lines().zip(&self.albums).map(with_summary).collect(), notes, next: None }
    }
}
