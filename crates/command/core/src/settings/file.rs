//! Reads config.toml, for `Settings::read`. Every key is optional, and so is the file; an unknown key is an error. The fields of
//! `Settings` say what the keys mean.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use messages::{Code, Failure};
use serde::Deserialize;
use terminal::Color;

use crate::arguments::flags::Replication;
use crate::command::Result;

/// The content of config.toml.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ConfigFile {
    pub home: Option<PathBuf>,
    pub central: Option<OneOrSeveral>,
    pub central_dir: Option<PathBuf>,
    pub replication: Option<Replication>,
    pub listen: Option<SocketAddr>,
    pub lan: Option<bool>,
    pub mdns: Option<bool>,
    pub internet: Option<bool>,
    pub dht: Option<Vec<String>>,
    pub port_mapping: Option<bool>,
    pub forwarded_port: Option<toml::Value>,
    pub verify: Option<bool>,
    pub share_work: Option<bool>,
    pub upload_limit: Option<toml::Value>,
    pub download_limit: Option<toml::Value>,
    pub purge_delay: Option<toml::Value>,
    pub color: Option<Color>,
    pub strip_gps: Option<bool>,
    pub watch_folder: Option<PathBuf>,
    pub export_folder: Option<PathBuf>,
    pub notify_url: Option<String>,
    pub device_name: Option<String>,
}

/// A setting that may have several names. In the file it is a text with commas, or a list.
#[derive(Debug, Deserialize)]
#[serde(untagged, expecting = "expected a string or a list of strings")]
pub(super) enum OneOrSeveral {
    One(String),
    Several(Vec<String>),
}

impl OneOrSeveral {
    /// The names with commas between them, as the flag has them.
    pub(super) fn joined(self) -> String {
        match self {
            Self::One(name) => name,
            Self::Several(names) => names.join(","),
        }
    }
}

impl ConfigFile {
    pub(super) fn read(path: &Path) -> Result<Self> {
        Self::parse(&read_text(path)?, path)
    }

    /// `path` is where the text comes from, for the failure.
    pub(super) fn parse(text: &str, path: &Path) -> Result<Self> {
        toml::from_str(text).map_err(|wrong| {
            let line = wrong
                .span()
                .map_or(1, |span| 1 + text[..span.start].matches('\n').count());
            Failure::new(
                Code::Usage,
                format!("{}, line {line}: {}", path.display(), wrong.message()),
                "the settings are home, central, central_dir, replication, listen, lan, mdns, internet, dht, port_mapping, forwarded_port, verify, share_work, upload_limit, download_limit, purge_delay, color, strip_gps, watch_folder, export_folder, notify_url and device_name",
            )
        })
    }
}

/// The text of config.toml; empty if there is no such file.
pub fn read_text(path: &Path) -> Result<String> {
    match std::fs::read_to_string(path) {
        // UTF-16 without a byte-order mark reads as text with zeros in it.
        Ok(text) if text.contains('\0') => Err(not_utf_8(path)),
        Ok(text) => Ok(text),
        Err(e) if e.kind() == std::io::ErrorKind::InvalidData => Err(not_utf_8(path)),
        Err(e) if matches!(e.kind(), std::io::ErrorKind::NotFound | std::io::ErrorKind::NotADirectory) => {
            Ok(String::new())
        }
        Err(e) => {
            let why = format!("cannot read {}: {e}", path.display());
            Err(Failure::new(Code::Usage, why, "make it readable, or move it away"))
        }
    }
}

fn not_utf_8(path: &Path) -> Failure {
    Failure::new(Code::Usage, format!("{} is not UTF-8", path.display()), "save it as UTF-8")
}
