//! `config set` and `config unset`: change one setting in config.toml.
//!
//! People edit that file by hand too, so only the bytes of the one setting are replaced: comments, order and line ends stay. The
//! new text is read as a start of the program would read it, and written only if that works.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use messages::{Code, Failure};
use node::ids::AlbumLabel;
use platform::disk::{self, Synced};
use serde::{Deserialize, Serialize};
use terminal::{Paint, clean};
use toml::de::DeTable;

use super::file::{ConfigFile, read_text};
use super::folder_binding::{self, BOUND_SETTINGS, FolderBinding};
use super::read::without_own_variables;
use super::{Origin, Settings};
use crate::arguments::context::Context;
use crate::arguments::flags::{NodeFlags, ProcessFlags};
use crate::arguments::paths;
use crate::command::{Result, Show};
use crate::printing::page::Page;
use terminal::did_you_mean;

/// A change that was typed and is not written yet.
#[derive(Debug, Clone, PartialEq)]
pub struct SettingChange {
    file: PathBuf,
    key: &'static str,
    /// The new value as TOML; `None` removes the setting.
    value: Option<String>,
    /// The flag or variable that goes before the file.
    overridden_by: Option<String>,
    /// For `watch_folder` and `export_folder`: the home and the album for which it was typed.
    folder_binding: Option<FolderBinding>,
    /// For `watch_folder`: the album that was named with `--album`.
    typed_album: Option<AlbumLabel>,
}

/// The reply to a change.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChangedSetting {
    pub key: String,
    /// The value that the file gives now, as `config show` prints it.
    pub value: String,
    /// Whether the file has the setting; if not, `value` is the default.
    pub is_set: bool,
    pub file: String,
    /// Whether a calotype runs that still has the old value.
    pub needs_restart: bool,
    /// The flag or variable that goes before the file; `null` if there is none.
    pub overridden_by: Option<String>,
}

impl SettingChange {
    /// Reads a typed change. Without any `words` the setting is removed.
    /// Errors: `usage` for an unknown key, or words of the wrong kind.
    pub fn new(typed_key: &str, words: &[String], context: &Context<'_>) -> Result<Self> {
        let settings = context.settings.list();
        let key = typed_key.to_lowercase().replace('-', "_");
        let Some(setting) = settings.iter().find(|setting| setting.key == key) else {
            let keys: Vec<String> = settings.iter().map(|setting| setting.key.to_owned()).collect();
            let hint = did_you_mean(&key, &keys, "\0/config show lists them");
            return Err(Failure::new(Code::Usage, format!("there is no setting {typed_key:?}"), hint));
        };

        let file = context.settings.file.clone();
        let weak_origins = [Origin::Default, Origin::Account, Origin::File(file.clone())];
        let is_overridden = weak_origins.iter().all(|origin| origin.to_string() != setting.origin);

        let value = toml_value(setting.key, words, context)?;
        let mut folder_binding = None;
        if BOUND_SETTINGS.contains(&setting.key) && value.is_some() {
            let folder = paths::make_absolute(Path::new(&words.join(" ")), context);
            folder_binding = FolderBinding::typed(setting.key, folder, context);
        }

        let feeds_album = setting.key == "watch_folder" && folder_binding.is_some();
        Ok(Self {
            value,
            typed_album: context.album_flag().filter(|_| feeds_album),
            folder_binding,
            overridden_by: is_overridden.then(|| setting.origin.clone()),
            key: setting.key,
            file,
        })
    }

    /// A change that nobody has typed. `value` is TOML. `None` for an unknown key.
    pub fn of_file(file: &Path, key: &str, value: String) -> Option<Self> {
        let setting = Settings::default().list_with(None).into_iter().find(|setting| setting.key == key)?;

        Some(Self {
            file: file.to_owned(),
            key: setting.key,
            value: Some(value),
            overridden_by: None,
            folder_binding: None,
            typed_album: None,
        })
    }

    /// For `watch_folder` with `--album`: the folder, that album, and the path of config.toml. Only a node can tell whether there is
    /// an album of that name, and who sees it.
    pub fn typed_feed(&self) -> Option<(PathBuf, AlbumLabel, PathBuf)> {
        let folder = self.folder_binding.as_ref()?.folder.clone();
        Some((folder, self.typed_album.clone()?, self.file.clone()))
    }

    /// Changes the file. `is_calotype_running` says whether a process goes on that has read the settings before.
    /// Errors: `usage` if the value is wrong or the file cannot be changed; the file then stays as it was.
    pub fn write(self, is_calotype_running: bool) -> Result<ChangedSetting> {
        let old_text = read_text(&self.file)?;
        ConfigFile::parse(&old_text, &self.file)?;

        let new_text = edited(&old_text, self.key, self.value.as_deref());
        let value = self.check(&new_text)?;

        let mut has_changed = new_text != old_text;
        if has_changed {
            replace_file(&self.file, &new_text).map_err(|error| {
                let message = format!("cannot write {}: {error}", self.file.display());
                Failure::new(Code::Usage, message, "make it and its folder writable; nothing was changed")
            })?;
        }
        if BOUND_SETTINGS.contains(&self.key) {
            has_changed |= self.write_folder_binding()?;
        }

        Ok(ChangedSetting {
            key: self.key.to_owned(),
            value,
            is_set: self.value.is_some(),
            file: self.file.display().to_string(),
            needs_restart: has_changed && is_calotype_running,
            overridden_by: self.overridden_by,
        })
    }

    /// Returns whether that has changed anything.
    fn write_folder_binding(&self) -> Result<bool> {
        if FolderBinding::read(&self.file, self.key).is_ok_and(|stored| stored == self.folder_binding) {
            return Ok(false);
        }

        let written = match &self.folder_binding {
            Some(binding) => binding.replace(&self.file, self.key),
            None => FolderBinding::remove(&self.file, self.key),
        };
        written.map(|()| true).map_err(|error| {
            let message = format!(
                "cannot write {}: {error}",
                folder_binding::path_beside(&self.file, self.key).display()
            );
            Failure::new(Code::Usage, message, "make its folder writable, and type the command again")
        })
    }

    /// Reads the new text of the file, and returns the value that the setting has by it.
    fn check(&self, text: &str) -> Result<String> {
        let file: ConfigFile = toml::from_str(text).map_err(|error| {
            let message =
                format!("{} is no value for {}", self.value.as_deref().unwrap_or_default(), self.key);
            Failure::new(Code::Usage, message, error.message())
        })?;

        // A flag or a variable would hide a wrong value in the file, until the day on which it is not given.
        let export_folder = file.export_folder.clone();
        let settings = Settings::combine(
            &ProcessFlags::default(),
            &NodeFlags::default(),
            Path::new(""),
            &without_own_variables,
            file,
        );

        // The failure names the file as the origin of the value, but the value never got there.
        let origin = format!(" ({})", self.file.display());
        let settings = settings
            .map_err(|failure| Failure { message: failure.message.replace(&origin, ""), ..failure })?;

        let setting = settings.list_with(export_folder).into_iter().find(|setting| setting.key == self.key);
        Ok(setting.map(|setting| setting.value).unwrap_or_default())
    }
}

/// Writes typed words as the TOML value of a setting; `None` if the setting is to be removed.
fn toml_value(key: &str, words: &[String], context: &Context<'_>) -> Result<Option<String>> {
    // A string of JSON is one of TOML too.
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    let text = words.join(" ");

    let value = match (key, text.to_lowercase().as_str()) {
        _ if words.is_empty() => return Ok(None),
        // `config show` prints these words for a setting that has no value.
        ("listen", "automatic")
        | ("watch_folder" | "export_folder" | "notify_url" | "forwarded_port", "none") => {
            return Ok(None);
        }
        ("lan" | "mdns" | "internet" | "port_mapping" | "verify" | "share_work" | "strip_gps", word) => {
            match word {
                "true" | "on" | "yes" => "true".to_owned(),
                "false" | "off" | "no" => "false".to_owned(),
                _ => {
                    return Err(Failure::new(
                        Code::Usage,
                        format!("{text:?} is no value for {key}"),
                        "write true or false",
                    ));
                }
            }
        }
        ("home" | "central_dir" | "watch_folder" | "export_folder", _) => {
            // A relative path in the file would mean another folder wherever calotype is started.
            let folder = paths::make_absolute(Path::new(&text), context);
            match folder.to_str() {
                Some(folder) if !text.is_empty() => quoted(folder),
                _ => {
                    return Err(Failure::new(
                        Code::Usage,
                        format!("{key} needs a folder"),
                        "name one whose path is valid UTF-8",
                    ));
                }
            }
        }
        ("dht", _) => {
            let nodes: Vec<String> =
                text.split([' ', ',']).filter(|node| !node.is_empty()).map(quoted).collect();
            format!("[{}]", nodes.join(", "))
        }
        ("central", _) => quoted(&words.join(",")),
        ("color" | "replication", word) => quoted(word),
        _ => quoted(&text),
    };
    Ok(Some(value))
}

/// The text of the file with one setting changed, added or removed.
fn edited(text: &str, key: &str, value: Option<&str>) -> String {
    let mut out = text.to_owned();

    match (find_setting(text, key), value) {
        (Some((_, old_value)), Some(value)) => out.replace_range(old_value, value),
        (Some((key, old_value)), None) => {
            out.replace_range(with_rest_of_line(text, key.start..old_value.end), "")
        }
        // The file has no tables, so a key at its end is at the top level.
        (None, Some(value)) => {
            let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
            if !text.trim_start_matches('\u{feff}').is_empty() && !text.ends_with('\n') {
                out.push_str(line_end);
            }
            out.push_str(&format!("{key} = {value}{line_end}"));
        }
        (None, None) => {}
    }
    out
}

/// Where the key and the value of a setting stand in the text.
fn find_setting(text: &str, key: &str) -> Option<(Range<usize>, Range<usize>)> {
    let table = DeTable::parse(text).ok()?;
    let (name, value) = table.get_ref().iter().find(|(name, _)| name.get_ref() == key)?;
    Some((name.span(), value.span()))
}

/// Widens a setting to its whole line. If a comment follows it, only the spaces before the comment are added.
fn with_rest_of_line(text: &str, setting: Range<usize>) -> Range<usize> {
    let rest = text[setting.end..].trim_start_matches([' ', '\t']);
    if rest.starts_with('#') {
        return setting.start..text.len() - rest.len();
    }

    let line_start = text[..setting.start].trim_end_matches([' ', '\t']).len();
    let next_line = rest.strip_prefix("\r\n").or(rest.strip_prefix('\n')).unwrap_or(rest);
    line_start..text.len() - next_line.len()
}

/// Replaces a file in one step, so that a crash or a full disk leaves the old one. A new file is private, since `notify_url` may
/// have a password in it.
fn replace_file(path: &Path, text: &str) -> io::Result<()> {
    // People link the file into a repository of their settings. The link has to stay one.
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let folder = path.parent().unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder)?;

    let new_file = disk::temp_file(folder)?;
    if let Ok(old_file) = path.metadata() {
        if old_file.permissions().readonly() {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        new_file.as_file().set_permissions(old_file.permissions())?;
    }

    disk::write_whole_through(new_file, &path, text.as_bytes(), Synced::Content)
}

impl Show for ChangedSetting {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let key = clean(&self.key);
        let value = clean(&self.value);
        let out = if self.is_set {
            format!("set {key} to {value} in {}\n", clean(&self.file))
        } else {
            format!("{key} has its default: {value}\n")
        };

        let mut notes = String::new();
        if let Some(origin) = &self.overridden_by {
            notes.push_str(&format!("the {} goes before the file as long as it is given\n", clean(origin)));
        }
        if self.needs_restart {
            notes.push_str(&format!("this takes effect when you {}\n", node::RESTART_ADVICE));
        }
        if key == "export_folder" && self.is_set && !self.needs_restart {
            notes.push_str("the folder is kept current while the service, the prompt or the gallery runs\n");
        }
        if key == "export_folder" && self.is_set {
            notes.push_str("it gets all albums, and in a household also the other people's private ones\n");
        }
        if key == "watch_folder" && self.is_set {
            notes.push_str(
                "while the service runs, the folder feeds one album of this home (chosen with --album); `calotype status` then shows which\n",
            );

            // The setting is stored all the same, since the folder may be on a memory card.
            if let Err(error) = std::fs::read_dir(&self.value) {
                notes.push_str(&format!("the folder cannot be read now: {error}\n"));
                notes.push_str("check the path; calotype adds its photos as soon as it can be read\n");
            }
        }
        if key == "home" {
            notes.push_str("your account and albums are not moved there\n");
        }
        Page { out, notes, next: None }
    }
}
