//! `config`: shows the settings and where each comes from.

use clap::{Args, Subcommand};

use crate::api::Result;
use crate::{Context, DoorTask, LocalAnswer};

/// Show the settings and where each comes from
///
/// What a flag says counts first, then the environment, then the file config.toml, then the default.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype config show --origin
  /config show --origin")]
pub struct Config {
    #[command(subcommand)]
    subcommand: ConfigCommand,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Show the settings
    Show {
        /// Tell where each value comes from
        #[arg(long)]
        origin: bool,
    },
}

impl Config {
    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let ConfigCommand::Show { origin } = self.subcommand;
        Ok(DoorTask::Local(LocalAnswer::Config { settings: context.settings.list(), with_origins: origin }))
    }
}
