//! Installs, shows and removes the service of a home.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use launcher::{Launcher, Target};
use platform::dirs::{UserFolders, canonical};
use platform::service::{Service, Starts};

use super::{Launch, ServiceFolder, ServiceReport, ServiceStart, ServiceState};
use crate::api::{Code, Failure, Result};
use crate::control::Control;
use crate::host::Host;
use crate::settings::Settings;

/// How long the keeper has to start the node, or to end.
const KEEPER_WAIT: Duration = Duration::from_secs(20);
/// Time between two looks at it meanwhile.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Installs the service and starts it. Returns when its node runs, or waits for the home.
pub async fn install(settings: &Settings, album: Option<&str>) -> Result<ServiceReport> {
    let Some(service) = HomeService::of(settings).service else {
        let home = terminal::as_argument(&settings.home.value.to_string_lossy()).to_string();
        let hint =
            format!("have the system start `calotype --home {home} up`, as by `@reboot` in `crontab -e`");
        return Err(Failure::new(
            Code::NotFound,
            "systemd does not run here, so there is no service to install",
            hint,
        ));
    };
    if platform::service::is_under_sudo() && node::account_central(&settings.home.value).is_none() {
        let hint = "run it without sudo; for root itself, register or link an account as root first";
        return Err(Failure::new(
            Code::Usage,
            "under sudo the service would be root's, who has no account here",
            hint,
        ));
    }
    // This makes the home if it is new, and refuses a folder that is none.
    Host::open(settings).await?.close().await;
    let own = HomeService::of(settings);
    let program = plain_text(&platform::service::lasting_program_path().map_err(failed)?)?;
    let words = own.keeper_words(&program)?;
    let launch = Launch::new(program, settings, album);
    // The system may start the keeper as soon as it knows of it.
    let former = own.folder.launch().ok();
    own.folder.write_launch(Some(&launch)).map_err(failed)?;
    if let Err(error) = service.install(&words) {
        let _ = own.folder.write_launch(former.as_ref());
        return Err(failed(error));
    }
    // The service is of use without a launcher. The report names the launcher only if it is there.
    if let Err(error) = own.install_launcher(&launch.program) {
        tracing::warn!("the launcher cannot be added to the desktop's menu: {error}");
    }
    own.end_keeper().await?;
    if !service.start(&words).map_err(failed)? {
        let next = Some("it starts when you log in at this computer's screen".to_owned());
        return Ok(ServiceReport { next, ..own.report().await? });
    }
    wait_until(|| !matches!(own.folder.state().0, ServiceState::Stopped | ServiceState::Starting)).await;
    let report = own.report().await?;
    if matches!(report.state, ServiceState::Stopped | ServiceState::Failing) {
        let why = report.problem.unwrap_or_else(|| format!("{} has not started it", service.manager()));
        let hint = "mend that and install it again, or end its tries: calotype service remove";
        return Err(Failure::new(
            Code::Partial,
            format!("the service is installed, and does not run: {why}"),
            hint,
        ));
    }
    Ok(report)
}

/// The service of one home, installed or not.
pub struct HomeService {
    home: PathBuf,
    folder: ServiceFolder,
    /// `None` if nothing here runs services.
    service: Option<Box<dyn Service>>,
}

impl HomeService {
    pub fn of(settings: &Settings) -> Self {
        let home = without_links(&settings.home.value);
        HomeService {
            service: platform::service::named(&name_for(&home)),
            folder: ServiceFolder::of(&home),
            home,
        }
    }

    /// Whether it could be installed, and this is the first time that it is offered under this mark.
    pub fn is_first_offer(&self, mark: &str) -> bool {
        self.service.is_some() && matches!(self.installed(), Ok(None)) && self.folder.note_once(mark)
    }

    fn installed(&self) -> Result<Option<platform::service::Installed>> {
        self.service.as_ref().map_or(Ok(None), |service| service.installed()).map_err(failed)
    }

    /// The command line that the system starts.
    fn keeper_words(&self, program: &str) -> Result<[String; 5]> {
        Ok([program, "--home", &plain_text(&self.home)?, "service", "run"].map(str::to_owned))
    }

    /// `None` on Windows, where the installer makes the entry in the Start menu.
    fn launcher(&self) -> Option<Launcher> {
        let name = name_for(&self.home);
        match self.service.as_ref()?.manager() {
            "systemd" => Some(Launcher::desktop_entry(&UserFolders::OWN.data()?, &name)),
            "launchd" => Some(Launcher::app_bundle(&UserFolders::OWN.home()?, &name)),
            _ => None,
        }
    }

    fn install_launcher(&self, program: &str) -> io::Result<()> {
        let Some(launcher) = self.launcher() else { return Ok(()) };

        let mut title = "calotype".to_owned();
        if name_for(&self.home) != title {
            let folder_name = self.home.file_name().unwrap_or_default();
            title = format!("calotype ({})", folder_name.display());
        }

        let home = self.home.to_string_lossy();
        launcher.install(&Target { title: &title, program, arguments: &["--home", &home, "service", "open"] })
    }

    /// Has the system start the service if it is installed and no node runs, and waits for its node. A node that was started
    /// in another way would lack the service's settings, such as `--no-internet`.
    pub async fn start_if_installed(&self) -> Result<()> {
        let Some(service) = &self.service else { return Ok(()) };
        if self.installed()?.is_none() || Control::for_home(&self.home).is_reachable().await {
            return Ok(());
        }

        let launch = match self.folder.launch() {
            Ok(launch) => launch,
            // The unit of a package has no settings of its own.
            Err(_) if self.home.exists() => return Ok(()),
            Err(_) => {
                let message = format!("the home {} is not there", self.home.display());
                return Err(Failure::new(Code::NotFound, message, "if it is on another disk, plug that in"));
            }
        };
        if self.folder.keeper().is_none() {
            service.start(&self.keeper_words(&launch.program)?).map_err(failed)?;
        }

        wait_until(|| matches!(self.folder.state().0, ServiceState::Running | ServiceState::Failing)).await;
        let (state, problem) = self.folder.state();
        if state == ServiceState::Running {
            return Ok(());
        }

        let why = problem.unwrap_or_else(|| "it has not started yet".to_owned());
        let hint = "try again, or see: calotype service status";
        Err(Failure::new(Code::Unreachable, format!("the service does not run: {why}"), hint))
    }

    pub async fn report(&self) -> Result<ServiceReport> {
        let (state, problem) = self.folder.state();
        let manager = self.service.as_ref().map(|service| service.manager());
        let home = self.home.display().to_string();
        let mut report = ServiceReport { home, state, problem, manager, ..ServiceReport::default() };
        let Some(installed) = self.installed()? else {
            report.next = manager.map(|_| "to keep calotype running: calotype service install".to_owned());
            return Ok(report);
        };
        (report.installed, report.place) = (true, Some(installed.place));
        report.launcher =
            self.launcher().and_then(|launcher| Some(launcher.installed_at()?.display().to_string()));
        report.starts = Some(match installed.starts {
            Starts::AtBoot => ServiceStart::Boot,
            Starts::AtLogin => ServiceStart::Login,
            Starts::Never => ServiceStart::Never,
        });
        match self.folder.launch() {
            Ok(launch) => {
                (report.program, report.log) =
                    (Some(launch.program), Some(self.folder.log().display().to_string()));
            }
            // The unit of a package runs `up` without a keeper.
            Err(_) if Control::for_home(&self.home).is_reachable().await => {
                report.state = ServiceState::Running
            }
            Err(_) => {}
        }
        let is_moved = report.program.as_ref().is_some_and(|program| !Path::new(program).exists());
        if is_moved {
            report.problem = Some("its program was moved or deleted, so it cannot start again".to_owned());
        }
        report.next =
            if is_moved || report.state == ServiceState::Stopped || installed.starts == Starts::Never {
                Some("to mend that: calotype service install".to_owned())
            } else {
                installed
                    .to_start_at_boot
                    .map(|command| format!("to keep it running while you are logged out: {command}"))
            };
        Ok(report)
    }

    pub async fn remove(&self) -> Result<ServiceReport> {
        let removed = self.installed()?.is_some() || self.folder.keeper().is_some();
        // This comes first, because removing the service may end this process.
        if let Some(Err(error)) = self.launcher().as_ref().map(Launcher::remove) {
            tracing::warn!("the launcher cannot be removed from the desktop's menu: {error}");
        }
        // A home that was deleted has lost its keeper's lock, but the system still knows the service.
        if let Some(service) = self.service.as_ref().filter(|_| removed) {
            service.remove().map_err(failed)?;
        }
        self.end_keeper().await?;
        self.folder.write_launch(None).map_err(failed)?;
        Ok(ServiceReport { removed, next: None, ..self.report().await? })
    }

    async fn end_keeper(&self) -> Result<()> {
        let Some(keeper) = self.folder.keeper() else { return Ok(()) };
        // It may have ended meanwhile.
        let _ = platform::process::ask_to_end(keeper);
        if wait_until(|| self.folder.keeper() != Some(keeper)).await {
            return Ok(());
        }
        Err(Failure::new(
            Code::Busy,
            "the service does not end",
            format!("end the process {keeper}, and try again"),
        ))
    }
}

/// `calotype` for the usual home, as the unit of the packages is called, so that only one of the two runs. Other homes get a part
/// of their path's hash after it.
fn name_for(home: &Path) -> String {
    // Variables can make any folder the default, and the name must belong to one.
    let without_xdg = |name: &str| platform::dirs::own_variable(name).filter(|_| !name.starts_with("XDG"));
    match UserFolders(&without_xdg).data() {
        Some(data) if without_links(&data.join("calotype/home")) == home => "calotype".to_owned(),
        _ => format!("calotype-{}", &blake3::hash(home.as_os_str().as_encoded_bytes()).to_hex()[..8]),
    }
}

/// Also for a folder that is not there any more.
fn without_links(path: &Path) -> PathBuf {
    canonical(path).unwrap_or_else(|_| match (path.parent(), path.file_name()) {
        (Some(parent), Some(name)) => without_links(parent).join(name),
        _ => path.to_owned(),
    })
}

fn plain_text(path: &Path) -> Result<String> {
    path.to_str().filter(|text| !text.contains(char::is_control)).map(str::to_owned).ok_or_else(|| {
        let why = format!("a service cannot have the path {path:?}");
        Failure::new(Code::Usage, why, "use one that is plain text on one line")
    })
}

/// Returns whether it came true within [`KEEPER_WAIT`].
async fn wait_until(is_true: impl Fn() -> bool) -> bool {
    let deadline = Instant::now() + KEEPER_WAIT;
    while Instant::now() < deadline {
        if is_true() {
            return true;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    false
}

fn failed(error: io::Error) -> Failure {
    let (code, hint) = match error.kind() {
        io::ErrorKind::InvalidInput => (Code::TooLarge, "move the program or the home to a shorter path"),
        io::ErrorKind::StorageFull => (Code::DiskFull, "free some space"),
        _ => (
            Code::Denied,
            "log in as this user, not by su or sudo, and try again; `calotype up` needs no service",
        ),
    };
    Failure::new(code, format!("the service cannot be set up: {error}"), hint)
}
