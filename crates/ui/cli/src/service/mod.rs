//! `service`: has the system keep a node running in this home. This file has the arguments and shows the report;
//! `home_service.rs` does the work, and `peer/src/doors/service` has what the system starts.
//!
//! Effects of `service`, `service status`, `service stop`, `service remove`: none.
//! Effects of `service install`, `service restart`, `service run`: part of `up`.
//! Effects of `service open`: part of `gallery`.

mod folder;
mod home_service;

use clap::Subcommand;

pub use self::folder::{Launch, ServiceFolder};
pub use self::home_service::{HomeService, install, switch_on};
use commands_core::arguments::flags::NodeFlags;
use commands_core::prelude::*;

/// Keep calotype running in the background, also after a restart
///
/// With the service, your albums stay up to date and available, and invitations are answered, even while no prompt is open.
/// It uses systemd on Linux and launchd on macOS. On Windows, it starts when you log in. Each home has its own service. On
/// Linux and macOS, a launcher that opens the gallery is installed too.
#[derive(Debug, Args)]
#[command(after_help = "Example:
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
    /// Start the service again with the flags that it has, as after an upgrade or a new setting
    Restart,
    /// Show whether the service is installed and running, and its flags
    Status,
    /// Stop the service until it or the computer is restarted
    Stop,
    /// Stop the service permanently; your albums are kept
    #[command(alias = "uninstall")]
    Remove,
    /// What the system starts: wait until the home is free, then keep `up` running in it
    Run,
    /// What the launcher starts: open the gallery, and start calotype if needed
    Open,
}

/// The answer to each action. It says what became of the service's flags: those such as `--no-lan` protect the user's privacy, so
/// none may get lost unnoticed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ServiceReport {
    pub home: String,
    pub installed: bool,
    /// Whether this command has removed it.
    pub removed: bool,
    pub state: ServiceState,
    /// `None` if it is not installed.
    pub starts: Option<ServiceStart>,
    /// `systemd`, `launchd` or `windows`; `None` if nothing here runs services.
    pub manager: Option<String>,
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
    /// The flags with which the service starts its node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flags: Vec<String>,
    /// The flags, and the names of the variables, that the service had before this command or that the command was given, and that
    /// the service does not have now.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dropped: Vec<String>,
    /// A line that follows the report.
    #[serde(skip)]
    pub remark: Option<String>,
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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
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
            ("home", self.installed.then_some(&*self.home)),
            ("program", self.program.as_deref()),
            ("entry", self.place.as_deref()),
            ("launcher", self.launcher.as_deref()),
            ("log", self.log.as_deref()),
        ];
        for (name, value) in rows {
            out.extend(value.map(|value| row(name, value, paint)));
        }
        for (name, words) in [("flags", &self.flags), ("dropped", &self.dropped)] {
            if !words.is_empty() {
                out.push_str(&row(name, &as_typed(words), paint));
            }
        }

        let mut notes: String = self.next.iter().map(|next| format!("{}\n", clean_advice(next))).collect();
        // Without the service, each command starts a node of its own.
        if self.state == ServiceState::Stopped && !self.flags.is_empty() {
            notes.push_str("while it does not run, other commands do not get its flags\n");
        }
        notes.extend(self.remark.iter().map(|remark| format!("{remark}\n")));
        Page { out, notes, next: None }
    }
}

fn row(name: &str, value: &str, paint: Paint) -> String {
    format!("  {} {}\n", paint.dim(&format!("{name:8}")), clean(value))
}

/// The line that installs the service with these flags.
fn install_line(flags: &[String]) -> String {
    format!("\0calotype service install {}", as_typed(flags)).trim_end().to_owned()
}

fn as_typed(words: &[String]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| quote_if_needed(word)).collect();
    quoted.join(" ")
}
