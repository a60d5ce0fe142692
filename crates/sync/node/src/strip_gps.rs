//! The setting `strip_gps`: whether the location is removed from every photo that is added. `Import::new` applies it to files, and
//! the gate of `commands-core` to what comes from another album or from the trash.
//!
//! A location that members have got cannot be taken back. So unlike the other settings, this one is read from config.toml for each
//! import, and holds as soon as it is set.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Deserialize;

use crate::common::blocking;

/// The setting. By default it is off, and has no file.
#[derive(Debug, Clone, Default)]
pub struct StripGps {
    file: Option<PathBuf>,
    /// Counts while the file cannot be read, as when somebody is editing it.
    value_at_start: bool,
    is_forced_on: Arc<AtomicBool>,
}

/// As much of config.toml as is needed here.
#[derive(Deserialize)]
struct SettingsFile {
    #[serde(default)]
    strip_gps: bool,
}

impl StripGps {
    pub fn in_file(file: PathBuf, value_at_start: bool) -> Self {
        StripGps { file: Some(file), value_at_start, is_forced_on: Arc::default() }
    }

    pub async fn is_on(&self) -> bool {
        let file = self.file.clone();
        let in_file = blocking(move || read(&file?)).await;

        self.is_forced_on.load(Ordering::Relaxed) || in_file.unwrap_or(self.value_at_start)
    }

    /// Turns it on until the node ends. For a recovery that could not write it into the file.
    pub fn force_on(&self) {
        self.is_forced_on.store(true, Ordering::Relaxed);
    }
}

fn read(file: &Path) -> Option<bool> {
    let text = std::fs::read_to_string(file).ok()?;
    let settings: SettingsFile = toml::from_str(&text).ok()?;
    Some(settings.strip_gps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_file_decides_unless_it_is_unreadable_or_a_recovery_has_forced_the_setting() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("config.toml");

        for at_start in [false, true] {
            let setting = StripGps::in_file(file.clone(), at_start);
            let texts = [("strip_gps = true", true), ("strip_gps = tr", at_start), ("lan = false", false)];
            for (text, is_on) in texts {
                std::fs::write(&file, text).unwrap();
                assert_eq!(setting.is_on().await, is_on, "{text}");
            }

            setting.force_on();
            assert!(setting.is_on().await);
        }
    }
}
