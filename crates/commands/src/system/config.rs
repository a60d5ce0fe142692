//! `config`: shows the settings and where each comes from, or changes one (`settings/change.rs`).

use clap::{Args, Subcommand};

use crate::arguments::context::Context;
use crate::command::{AlbumInHints, Result};
use crate::registry::{DoorTask, LocalAnswer};
use crate::settings::SettingChange;

/// Show or change the settings
///
/// A flag takes precedence over the environment, the environment over the file config.toml, and the file over the default.
/// set and unset change one setting in that file, and keep your comments. If calotype is already running, the change takes
/// effect after a restart.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype config show --origin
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

impl Config {
    pub(crate) const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(match self.subcommand {
            ConfigCommand::Show { origin } => DoorTask::Local(LocalAnswer::Config {
                settings: context.settings.list(),
                with_origins: origin,
            }),
            ConfigCommand::Set { key, value } => {
                DoorTask::ChangeSetting(SettingChange::new(&key, &value, context)?)
            }
            ConfigCommand::Unset { key } => DoorTask::ChangeSetting(SettingChange::new(&key, &[], context)?),
        })
    }
}
