//! `list`: lists the albums that this user may enter: those on this machine, and those in which the central server lists them
//! as a member.

use crate::albums::entering::refresh_album_list;
use crate::prelude::*;

/// List the albums you may enter
///
/// A star marks the current album. Those that you have entered say how many images they have.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype list
  /list")]
pub struct List {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Albums {
    pub albums: Vec<AlbumEntry>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumEntry {
    /// A label; two albums may have the same.
    pub name: String,
    pub album_id: String,
    pub owner: String,
    /// This user's role; `none` if they were removed.
    pub role: String,
    /// Whether it was entered on this machine, and its history has arrived.
    pub here: bool,
    pub current: bool,
    /// `null` if the album is not here.
    pub images: Option<u64>,
}

impl Command for List {
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        // If the central does not answer, its last list is used. Only a node that is ending makes this fail.
        refresh_album_list(node).await?;
        let albums = node.with(|node| known_albums(node)).await?;
        Ok(Reply::Albums(Albums { albums }))
    }
}

/// The albums here and those that the central lists, each once.
pub fn known_albums(node: &Node) -> Vec<AlbumEntry> {
    let listed = node.central.listed_albums.iter().map(|listed| {
        let entry = AlbumEntry {
            name: listed.name.clone(),
            album_id: listed.album.hex(),
            owner: node.display_name(&listed.owner_id, listed.owner.clone()),
            role: listed.role.clone(),
            here: false,
            current: node.current_album == Some(listed.album),
            images: None,
        };
        (listed.album, entry)
    });
    let mut albums: BTreeMap<AlbumId, AlbumEntry> = listed.collect();
    // The genesis is the first edit of an album. Without it nothing is known about the album.
    let is_entered = |album: &&crdt::Album| album.has_genesis() && node.entered_albums.contains(&album.id());
    // If an album is here, its own data counts, not the central's.
    albums.extend(node.engine.albums().filter(is_entered).map(|album| {
        let owner = album.owner().map(|owner| node.name_of(&owner));
        let entry = AlbumEntry {
            name: album.name().to_owned(),
            album_id: album.id().hex(),
            owner: owner.unwrap_or_default(),
            role: node.my_role(album).to_string(),
            here: true,
            current: node.current_album == Some(album.id()),
            images: Some(album.image_count() as u64),
        };
        (album.id(), entry)
    }));
    let mut albums: Vec<_> = albums.into_values().collect();
    albums.sort_by(|a, b| (&a.name, &a.owner, &a.album_id).cmp(&(&b.name, &b.owner, &b.album_id)));
    albums
}

impl Show for Albums {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if self.albums.is_empty() {
            return Page {
                notes: "no albums yet\n".to_owned(),
                next: Some("/createAlbum NAME, or /join CODE with a code from a friend".to_owned()),
                ..Page::default()
            };
        }
        let row = |album: &AlbumEntry| {
            let name = left(shorten(&album.name, 48));
            let images = match album.images {
                Some(count) => human::count(count, "image", "images"),
                // It may have been entered, but its history has not arrived yet.
                None => "not entered".to_owned(),
            };
            vec![
                left(if album.current { "*" } else { " " }),
                if album.current { name.paint(|t| paint.bold(t)) } else { name },
                left(format!("of {}", shorten(&album.owner, USER_NAME_COLUMNS))),
                left(&album.role),
                left(images),
                left(human::short_id(&album.album_id)).paint(|t| paint.dim(t)),
            ]
        };
        lay_out_rows("", &self.albums.iter().map(row).collect::<Vec<_>>()).into()
    }
}
