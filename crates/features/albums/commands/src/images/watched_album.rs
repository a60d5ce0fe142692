//! Decides which album a watched folder feeds. That is decided once, before the first picture is added. If the watcher asked for the
//! current album each time, private photos would go to whichever album the user has entered last.
//!
//! An album that a person has named for the folder comes first. Next comes the album to which files of the folder have been added
//! before. Only a folder without such files may get the current album.
//!
//! Effects of `FindWatchedAlbum`: part of `watch-folder`.

use std::io::ErrorKind;
use std::path::Path;

use super::adding::require_right_to_add;
use super::watch_folder::{albums_with_files_of, has_watched_for};
use commands_core::entrances::{AlbumAudience, FolderFeed};
use commands_core::prelude::*;
use commands_core::settings::{FolderBinding, Settings};

const SETTING: &str = "watch_folder";

/// Asks which album a typed `watch-folder` or setting is to feed. If others see that album, the user has to agree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FindWatchedAlbum {
    pub dir: PathBuf,
    /// The patterns of `--exclude`. The user is asked about one that may be mistyped.
    pub exclude: Vec<String>,
    /// The config.toml, if the folder is that of the setting.
    pub settings_file: Option<PathBuf>,
}

/// The album that a watched folder feeds.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct WatchedAlbum {
    pub album_id: Hex<AlbumId>,
    pub album: String,
}

impl Show for WatchedAlbum {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("the folder feeds {}\n", clean(&self.album)).into()
    }
}

impl Command for FindWatchedAlbum {
    const NAME: &str = "find-watched-album";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = WatchedAlbum;

    fn bears_mistyped_selection(&self) -> bool {
        false
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let album = match call.album {
            Some(label) => album_named(call.node, label).await?,
            None => album_by_files(call.node, self.dir.clone(), None, Fallback::Current).await?,
        };

        if let Some(feed) = begin_feed(call.node, &self.dir, &album, None).await? {
            Box::pin(feed.require_consent(call.node)).await?;
        }
        // The setting is changed only after a yes.
        if self.settings_file.is_some() {
            begin_feed(call.node, &self.dir, &album, self.settings_file).await?;
        }
        Ok(album)
    }
}

/// `None` while the user cannot add to the album, which the first file then reports.
async fn begin_feed(
    node: &Handle,
    dir: &Path,
    album: &WatchedAlbum,
    settings_file: Option<PathBuf>,
) -> Result<Option<FolderFeed>> {
    let Ok(id) = require_right_to_add(node, Some(album.album_id.into())).await else {
        return Ok(None);
    };
    FolderFeed::begin(node, dir.display().to_string(), id, settings_file).await.map(Some)
}

/// To whom the setting `watch_folder` belongs.
pub enum FolderOwner {
    ThisHome(WatchedAlbum),
    OtherHome(PathBuf),
}

/// Finds the home and the album of the setting `watch_folder`, which names `dir`. The first call notes them for all later starts.
/// `album_flag` is the `--album` with which calotype was started.
/// Errors: `ambiguous` if it is unclear which album or which home is meant; others if the album is not here.
pub async fn bind_watch_folder(
    node: &Handle,
    settings: &Settings,
    dir: &Path,
    album_flag: Option<AlbumLabel>,
) -> Result<FolderOwner> {
    let home = node.with(|node| node.home.path().to_owned()).await?;
    let stored = FolderBinding::read(&settings.file, SETTING)?;
    let stored_album = stored.as_ref().and_then(|stored| stored.album_of(dir));
    let by_files = |named, fallback| album_by_files(node, dir.to_owned(), named, fallback);

    let found = match &stored {
        Some(stored) if stored.home == home => match stored_album {
            Some(label) => album_named(node, label).await,
            None => by_files(album_flag, Fallback::CurrentIfOwn).await,
        },
        Some(stored) if node::has_account(&stored.home) => {
            if !has_watched_for(node, stored_album).await? {
                return Ok(FolderOwner::OtherHome(stored.home.clone()));
            }

            // This home may be a copy of that one, on a larger disk. Whoever relies on the folder has to learn that it has stopped.
            let message =
                format!("watching has stopped: the setting is meant for the home {}", stored.home.display());
            Err(Failure::new(Code::Ambiguous, message, ""))
        }
        // That home may have been moved here. But it may also be somebody else's, on a disk that is away.
        Some(stored) => by_files(stored_album, Fallback::NoneBecauseOf(stored.home.clone())).await,
        None => match Settings::usual_home().filter(|usual| *usual != home && node::has_account(usual)) {
            Some(usual) => by_files(album_flag, Fallback::NoneBecauseOf(usual)).await,
            None => by_files(album_flag, Fallback::OnlyAlbumIfOwn).await,
        },
    };

    let hint = format!(
        "choose the album with \0/config set watch_folder {} --album NAME",
        as_argument(&dir.to_string_lossy())
    );
    let album = found.map_err(|failure| Failure { hint, ..failure })?;

    let binding = FolderBinding {
        folder: dir.to_owned(),
        home,
        album: Some(album.album_id.into()),
        with_household: false,
    };
    note_binding(&binding, stored.as_ref(), &settings.file)?;
    begin_feed(node, dir, &album, Some(settings.file.clone())).await?;
    Ok(FolderOwner::ThisHome(album))
}

fn note_binding(binding: &FolderBinding, stored: Option<&FolderBinding>, config_file: &Path) -> Result<()> {
    let written = match stored {
        Some(stored) if stored == binding => return Ok(()),
        Some(_) => binding.replace(config_file, SETTING),
        None => binding.create(config_file, SETTING),
    };

    match written {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            Err(Failure::new(Code::Busy, "another home has just begun to watch this folder", ""))
        }
        // The settings may be on a read-only disk. The next start then finds the album by its files.
        Err(error) => {
            tracing::warn!(
                "cannot note the album of the watched folder beside {}: {error}",
                config_file.display()
            );
            Ok(())
        }
    }
}

/// Which album a folder gets if no album has any of its files.
enum Fallback {
    /// A person is typing the command just now.
    Current,
    /// The setting was made for this home. The user may have entered another album since, so a shared one has to be named, unless
    /// it is the only one.
    CurrentIfOwn,
    /// Nobody knows when the setting was made, or which album was current then.
    OnlyAlbumIfOwn,
    /// The setting may be meant for this other home.
    NoneBecauseOf(PathBuf),
}

fn unclear(why: &str) -> Failure {
    let message = format!("it is unclear which album the folder is to feed: {why}");
    Failure::new(Code::Ambiguous, message, "name the album with --album NAME")
}

async fn album_named(node: &Handle, label: AlbumLabel) -> Result<WatchedAlbum> {
    node.with(move |node| describe(node, node.album_id(Some(&label))?)).await?
}

/// `named` is an album that was not named for this folder in particular. So it counts only if the files do not speak against it.
async fn album_by_files(
    node: &Handle,
    dir: PathBuf,
    named: Option<AlbumLabel>,
    fallback: Fallback,
) -> Result<WatchedAlbum> {
    let with_files = albums_with_files_of(node, dir).await?;

    let choose = move |node: &mut Node| {
        let with_files: BTreeSet<AlbumId> = with_files.into_iter().map(|id| node.followed(id)).collect();
        let named = named.map(|label| node.album_id(Some(&label))).transpose()?.map(|id| node.followed(id));

        let chosen = match (with_files.first(), named) {
            (None, _) => choose_without_files(node, named, fallback)?,
            (Some(_), Some(named)) if with_files.contains(&named) => named,
            (Some(only), None) if with_files.len() == 1 => *only,
            (Some(_), _) => {
                let names: Vec<String> = with_files.iter().map(|id| name_of(node, *id)).collect();
                return Err(unclear(&format!("its files have gone to {}", human::list_names(&names, 3))));
            }
        };
        describe(node, chosen)
    };
    node.with(choose).await?
}

fn choose_without_files(node: &Snapshot, named: Option<AlbumId>, fallback: Fallback) -> Result<AlbumId> {
    let is_own = |id: AlbumId| node.engine.album(&id).is_some_and(|album| album.owner() == node.user());
    let is_private = |id: AlbumId| {
        node.engine.album(&id).is_some_and(|album| AlbumAudience::of_new_photos(node, album).is_empty())
    };
    let is_only_album = node.engine.albums().count() == 1;

    let guess = match (fallback, named) {
        (Fallback::NoneBecauseOf(home), _) => {
            return Err(unclear(&format!("the setting may be meant for the home {}", home.display())));
        }
        (_, Some(named)) => Some(named),
        (Fallback::Current, None) => Some(node.album_id(None)?),
        (Fallback::CurrentIfOwn, None) => {
            Some(node.album_id(None)?).filter(|id| is_own(*id) && (is_only_album || is_private(*id)))
        }
        (Fallback::OnlyAlbumIfOwn, None) => {
            Some(node.album_id(None)?).filter(|id| is_own(*id) && is_only_album)
        }
    };
    guess.ok_or_else(|| unclear("none has been chosen for it"))
}

/// Fails if the album is not among those that the user has entered.
fn describe(node: &Snapshot, id: AlbumId) -> Result<WatchedAlbum> {
    let id = node.followed(id);
    if !node.entered_albums.contains(&id) {
        let message = format!("the folder feeds the album {}, which is no longer here", name_of(node, id));
        return Err(Failure::new(
            Code::NotFound,
            message,
            "enter it again, or name another with --album NAME",
        ));
    }
    Ok(WatchedAlbum { album_id: id.into(), album: name_of(node, id) })
}

/// The album's name, or the first digits of its id if it has not arrived yet.
fn name_of(node: &Snapshot, id: AlbumId) -> String {
    let album = node.engine.album(&id).filter(|album| album.has_genesis());
    album.map_or_else(|| id.hex()[..DIGITS_MIN].to_owned(), |album| album.name().to_owned())
}
