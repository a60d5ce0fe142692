//! Lists a folder of the albums for a connection: `trip/2024/07`, with the names and times that `export --by-date` gives.
//!
//! Effects of `AlbumFolder`: none.

use albums_commands::images::export::ExportLayout;
use albums_commands::images::file_names::file_names;
use albums_commands::images::writing::{file_time, images_to_write};
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumFolder {
    /// Id of the connection's maker, who must be logged in.
    pub maker: Hex<UserId>,
    /// Empty for the list of albums.
    pub path: Vec<String>,
    /// Lists all files beneath an album's folder in place of what is in it. Their names are paths then.
    pub is_deep: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FolderEntries {
    pub album_id: Hex<AlbumId>,
    /// None if there is no such folder.
    pub entries: Vec<FolderEntry>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FolderEntry {
    pub name: String,
    pub size: u64,
    /// Its time since 1970; of a folder, that of its newest file.
    pub seconds: u64,
    /// `None` for a folder.
    pub hash: Option<Hex<BlobHash>>,
    /// Upright width and height.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sides: Option<(u32, u32)>,
}

fn entries_in(node: &Snapshot, album: &Album, folder: &[String], is_deep: bool) -> Vec<FolderEntry> {
    let prefix: String = folder.iter().map(|name| format!("{name}/")).collect();
    let mut entries = BTreeMap::<String, (FolderEntry, String)>::new();
    // An entry that was added without a file would stop whoever copies the folder.
    let views =
        album.images().filter(|view| view.image.shape.is_some() || node.engine.is_here(&view.image.hash));
    let views: Vec<_> = views.collect();
    let shapes = views.iter().filter_map(|view| Some((view.image.hash, view.image.shape.as_ref()?)));
    let sides: BTreeMap<_, _> = shapes.map(|(hash, shape)| (hash, (shape.width, shape.height))).collect();

    for mut image in images_to_write(album, views) {
        image.lay_out(node, album, ExportLayout { by_date: true, ..ExportLayout::default() });
        let Some(rest) = image.file.name.strip_prefix(&prefix) else { continue };
        let subfolder = rest.split_once('/').filter(|_| !is_deep).map(|(subfolder, _)| subfolder);
        let (entry, time) = entries.entry(subfolder.unwrap_or(rest).to_owned()).or_default();
        if subfolder.is_some() {
            entry.size = entry.size.saturating_add(image.size);
        } else {
            entry.size = image.size;
            entry.hash = Some(image.hash.into());
            entry.sides = sides.get(&image.hash).copied();
        }
        *time = image.time.max(std::mem::take(time));
    }
    let seconds = |time: &str| file_time(time).map_or(0, |time| time.as_second().max(0) as u64);
    entries
        .into_iter()
        .map(|(name, (entry, time))| FolderEntry { name, seconds: seconds(&time), ..entry })
        .collect()
}

impl Command for AlbumFolder {
    const NAME: &str = "album-folder";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = FolderEntries;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let list = move |node: &Snapshot| {
            if node.engine.me().is_none_or(|me| me.author.user() != self.maker.0) {
                return Err(edit_failure(EditError::NoUser));
            }
            let is_shown = |album: &&Album| {
                node.entered_albums.contains(&album.id()) && !node::albums::has_quit(node, &album.id())
            };
            let albums: Vec<&Album> = node.engine.albums().filter(is_shown).collect();
            // Albums of one name are told apart as files are.
            let names: Vec<_> =
                albums.iter().map(|it| (it.name().replace(['/', '\\'], "_"), BlobHash(it.id().0))).collect();
            let mut names = file_names(&names, &|_| None).into_iter().map(|it| it.name);
            let Some((wanted, folder)) = self.path.split_first() else {
                let entries = names.map(|name| FolderEntry {
                    name,
                    seconds: clock_ms() / 1000,
                    ..FolderEntry::default()
                });
                return Ok(FolderEntries { entries: entries.collect(), ..FolderEntries::default() });
            };
            let album = names.position(|name| name == *wanted).map(|index| albums[index]);
            Ok(album
                .map(|it| FolderEntries {
                    album_id: it.id().into(),
                    entries: entries_in(node, it, folder, self.is_deep),
                })
                .unwrap_or_default())
        };
        call.node.read_snapshot(list).await?
    }
}

impl Show for FolderEntries {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", human::count(self.entries.len() as u64, "entry", "entries")).into()
    }
}
