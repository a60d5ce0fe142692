//! Notes to which home the settings `watch_folder` and `export_folder` belong, and which album the first one feeds.
//!
//! All homes of a user read the same config.toml, so the note is a file beside it.

use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use messages::{Code, Failure};
use node::ids::AlbumLabel;
use serde::{Deserialize, Serialize};

use crate::arguments::context::Context;
use crate::command::Result;

/// The settings that have a binding.
pub(super) const BOUND_SETTINGS: [&str; 2] = ["watch_folder", "export_folder"];

/// The home and the album to which a setting's folder belongs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FolderBinding {
    pub folder: PathBuf,
    /// Its path without links.
    pub home: PathBuf,
    /// The album's id. Until the folder is first watched, it is the name that was typed, if there was one. An exported folder has none.
    pub album: Option<AlbumLabel>,
    /// Whether an exported folder also gets the albums of the household's other people. Only `config set` turns this on, because
    /// whoever wrote the setting with an older version has not chosen to put other people's private photos there.
    #[serde(default)]
    pub with_household: bool,
}

impl FolderBinding {
    /// The binding that `config set` makes. `None` if it was typed for a home that will not use the folder.
    pub(super) fn typed(setting: &str, folder: PathBuf, context: &Context<'_>) -> Option<Self> {
        let home = platform::dirs::canonical(&context.settings.home.value).ok()?;
        if !node::has_account(&home) || node::household::Household::person_of(&home).is_some() {
            return None;
        }

        if setting != "watch_folder" {
            return Some(FolderBinding { folder, home, album: None, with_household: true });
        }

        // If the same setting is typed again, only `--album` changes its album.
        let stored =
            Self::read(&context.settings.file, setting).ok().flatten().filter(|stored| stored.home == home);
        let stored_album = stored.and_then(|stored| stored.album_of(&folder));
        let album = context.album_flag().or(stored_album).or_else(|| context.album());
        Some(FolderBinding { folder, home, album, with_household: false })
    }

    /// The album, unless somebody has written another folder into config.toml since.
    pub fn album_of(&self, folder: &Path) -> Option<AlbumLabel> {
        self.album.clone().filter(|_| self.folder == folder)
    }

    /// `config_file` is the path of config.toml, here and below.
    pub fn read(config_file: &Path, setting: &str) -> Result<Option<Self>> {
        let path = path_beside(config_file, setting);
        let parsed = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => Err(error),
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(io::Error::other),
        };

        parsed.map(Some).map_err(|error| {
            let message = format!("cannot read {}: {error}", path.display());
            Failure::new(Code::Damaged, message, format!("\0/config set {setting} DIR writes it again"))
        })
    }

    pub fn replace(&self, config_file: &Path, setting: &str) -> io::Result<()> {
        platform::disk::persist(self.to_temp_file(config_file)?, &path_beside(config_file, setting))
    }

    /// Fails with `AlreadyExists` if another home has been quicker.
    pub fn create(&self, config_file: &Path, setting: &str) -> io::Result<()> {
        platform::disk::persist_without_replacing(
            self.to_temp_file(config_file)?,
            &path_beside(config_file, setting),
        )
    }

    pub(super) fn remove(config_file: &Path, setting: &str) -> io::Result<()> {
        match platform::scratch::remove_file(path_beside(config_file, setting)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    fn to_temp_file(&self, config_file: &Path) -> io::Result<tempfile::NamedTempFile> {
        let folder = config_file.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(folder)?;

        let mut file = platform::disk::temp_file(folder)?;
        file.write_all(&serde_json::to_vec(self)?)?;
        platform::disk::sync(file.as_file())?;
        Ok(file)
    }
}

pub(super) fn path_beside(config_file: &Path, setting: &str) -> PathBuf {
    config_file.with_file_name(format!("{setting}.json"))
}
