//! `service`: has the system keep a node running in this home. This file has the arguments and shows the report;
//! `home_service.rs` does the work, and `peer/src/doors/service` has what the system starts.

mod answer;
mod folder;
mod home_service;

use clap::Subcommand;

pub use self::answer::ServiceAnswer;
pub use self::folder::{Launch, ServiceFolder};
pub use self::home_service::{HomeService, install};
pub use self::home_service::{install_and_name_flags, switch_on};
use crate::arguments::flags::NodeFlags;
use crate::prelude::*;

/// Keep calotype running in the background, also after a restart
///
/// With the service, your albums stay up to date and available, and invitations are answered, even while no prompt is open.
/// It uses systemd on Linux and launchd on macOS. On Windows, it starts when you log in. Each home has its own service. On
/// Linux and macOS, a launcher that opens the gallery is installed too.
#[derive(Debug, Args)]
#[command(subcommands = AddedAction::definitions(), after_help = "Example:
  calotype service install
  calotype --home ~/attic service install --listen 0.0.0.0:7441
  calotype service restart
  calotype service status --json
  calotype service remove")]
pub struct Service {
    /// What to do (default: status)
    #[command(subcommand)]
    pub action: Option<ServiceAction>,
}

#[derive(Debug, Subcommand)]
pub enum ServiceAction {
    /// Start the service now and automatically from now on, with these flags in place of its earlier ones
    Install(NodeFlags),
    /// Show whether the service is installed and running, and its flags
    Status,
    /// Stop the service permanently; your albums are kept
    #[command(alias = "uninstall")]
    Remove,
    /// What the system starts: wait until the home is free, then keep `up` running in it
    Run,
    /// What the launcher starts: open the gallery, and start calotype if needed
    Open,
}

/// The actions that [`ServiceAction`] lacks, because it is released and cannot get more variants. For these, [`Service::action`] is
/// `None`.
#[derive(Debug, Clone, Copy)]
pub enum AddedAction {
    Restart,
    Stop,
}

impl AddedAction {
    fn definitions() -> [clap::Command; 2] {
        let actions = [
            clap::Command::new("restart").about(
                "Start the service again with the flags that it has, as after an upgrade or a new setting",
            ),
            clap::Command::new("stop").about("Stop the service until it or the computer is restarted"),
        ];

        // The help lists them beside `status`, the second action.
        actions.map(|action| action.display_order(1))
    }

    /// The one that was typed in this line of `service`, if any.
    pub fn of(line: &ParsedLine) -> Option<Self> {
        match line.subcommand()? {
            "restart" => Some(Self::Restart),
            "stop" => Some(Self::Stop),
            _ => None,
        }
    }
}

/// The answer to each action.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct ServiceReport {
    pub home: String,
    pub installed: bool,
    /// Whether this command has removed it.
    pub removed: bool,
    pub state: ServiceState,
    /// `None` if it is not installed.
    pub starts: Option<ServiceStart>,
    /// `systemd`, `launchd` or `windows`; `None` if nothing here runs services.
    pub manager: Option<&'static str>,
    /// The file or the value in the registry that describes it.
    pub place: Option<String>,
    pub program: Option<String>,
    pub log: Option<String>,
    /// The entry in the desktop's menu of programs that opens the gallery.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub launcher: Option<String>,
    /// What keeps it from running.
    pub problem: Option<String>,
    /// What the user can do.
    pub next: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ServiceState {
    #[default]
    Stopped,
    /// Another calotype has the home.
    Waiting,
    Starting,
    Running,
    /// The node has failed, and is started again after a pause.
    Failing,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ServiceStart {
    Boot,
    Login,
    Never,
}

impl Show for ServiceReport {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = match self.state {
            _ if self.removed => "the service is stopped and removed; your albums stay".to_owned(),
            ServiceState::Stopped if !self.installed => "no service is installed for this home".to_owned(),
            ServiceState::Stopped => paint.bad("the service is installed, and does not run").to_string(),
            ServiceState::Waiting => {
                "the service takes over when the calotype that runs here ends".to_owned()
            }
            ServiceState::Starting => "the service is starting".to_owned(),
            ServiceState::Running => paint.good("the service runs").to_string(),
            ServiceState::Failing => paint.bad("the service fails, and tries again").to_string(),
        } + "\n";
        let starts = self.starts.map(|starts| match starts {
            ServiceStart::Boot => "with the computer",
            ServiceStart::Login => "when you log in, and ends when you log out",
            ServiceStart::Never => "never: it is switched off in the system",
        });
        let rows = [
            ("why", self.problem.as_deref()),
            ("starts", starts),
            ("home", Some(&*self.home).filter(|_| self.installed)),
            ("program", self.program.as_deref()),
            ("entry", self.place.as_deref()),
            ("launcher", self.launcher.as_deref()),
            ("log", self.log.as_deref()),
        ];
        for (name, value) in rows {
            out.extend(value.map(|value| row(name, value, paint)));
        }
        Page { out, notes: self.next.iter().map(|next| format!("{}\n", clean(next))).collect(), next: None }
    }
}

fn row(name: &str, value: &str, paint: Paint) -> String {
    format!("  {} {}\n", paint.dim(&format!("{name:8}")), clean(value))
}
