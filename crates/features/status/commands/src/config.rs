//! `config`: shows the settings and where each comes from, or changes one (`settings/change.rs`).
//!
//! Effects of `config`, `config show`: none.
//! Effects of `config set`, `config unset`: ends a file.

use clap::Subcommand;

use commands_core::prelude::*;
use commands_core::settings::{SettingChange, Settings};

/// Show or change the settings
///
/// A flag takes precedence over the environment, the environment over the file config.toml, and the file over the default.
/// set and unset change one setting in that file, and keep your comments. If calotype is already running, the change takes
/// effect after a restart.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype config show
  calotype config set upload_limit 5Mbit/s
  calotype config unset upload_limit
  /config show --origin
  /config set strip_gps true")]
pub struct Config {
    #[command(subcommand)]
    subcommand: ConfigCommand,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Show the settings
    Show {
        /// Show where each value comes from
        #[arg(long)]
        origin: bool,
    },
    /// Check a value, and write it into config.toml
    Set {
        /// Name of the setting, as config show lists it
        key: String,
        /// New value of the setting; dht and central take several values
        #[arg(required = true)]
        value: Vec<String>,
    },
    /// Remove a setting from config.toml, so that it has its default
    Unset {
        /// Name of the setting, as config show lists it
        key: String,
    },
}

impl Typed for Config {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(match self.subcommand {
            ConfigCommand::Show { origin } => {
                DoorTask::Local(Reply::new(SettingList::of(context.settings, origin)))
            }
            ConfigCommand::Set { key, value } => {
                DoorTask::ChangeSetting(SettingChange::new(&key, &value, context)?)
            }
            ConfigCommand::Unset { key } => DoorTask::ChangeSetting(SettingChange::new(&key, &[], context)?),
        })
    }
}

/// The answer to `config show`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct SettingList {
    pub settings: Vec<ListedSetting>,
    /// Whether the page shows where each value comes from. The JSON always does.
    #[serde(skip)]
    pub with_origins: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ListedSetting {
    pub key: String,
    pub value: String,
    pub origin: String,
}

impl SettingList {
    fn of(settings: &Settings, with_origins: bool) -> Self {
        let listed = settings.list().into_iter().map(|setting| ListedSetting {
            key: setting.key.to_owned(),
            value: setting.value,
            origin: setting.origin,
        });
        SettingList { settings: listed.collect(), with_origins }
    }
}

impl Show for SettingList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        // A value may contain control characters. Cells remove them, so `clean` is not needed here.
        let row = |setting: &ListedSetting| {
            let origin = if self.with_origins { setting.origin.as_str() } else { "" };
            vec![left(&setting.key), left(&setting.value), left(origin).paint(|t| paint.dim(t))]
        };
        let rows: Vec<_> = self.settings.iter().map(row).collect();
        lay_out_rows("", &rows).into()
    }
}
