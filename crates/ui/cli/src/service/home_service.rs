//! Installs, shows, restarts, stops and removes the service of a home.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use launcher::{Launcher, Target};
use messages::{Code, Failure};
use platform::dirs::{UserFolders, canonical};
use platform::service::{Installed, Service, Starts};

use super::{Launch, ServiceFolder, ServiceReport, ServiceStart, ServiceState, as_typed, install_line};
use commands_core::command::Result;
use commands_core::control::Control;
use commands_core::settings::Settings;

/// How long the keeper has to start the node, or to end.
const KEEPER_WAIT: Duration = Duration::from_secs(20);
/// Time between two looks at it meanwhile.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// For a switch, by which nobody can give flags: a service that is installed already keeps those that it has.
pub async fn switch_on(settings: &Settings) -> Result<ServiceReport> {
    let own = HomeService::of(settings);
    let (service, launch) = match own.kind()? {
        Kind::Own(service, launch) => (service, launch),
        Kind::Damaged(failure) => return Err(failure),
        Kind::None | Kind::Packaged | Kind::HomeMissing => {
            return install(settings, None).await;
        }
    };

    let launch = Launch { program: own_program()?, ..launch };
    own.register(service, &launch)?;
    own.start_again(service, &launch).await
}

/// Installs the service and starts it. Returns when its node runs, or waits for the home. A service that was removed gets its flags
/// again, besides the new ones. The report says which flags of an earlier installation are gone.
pub async fn install(settings: &Settings, album: Option<&str>) -> Result<ServiceReport> {
    if platform::service::is_under_sudo() && node::account_central(&settings.home.value).is_none() {
        let hint = "run it without sudo; for root itself, register or link an account as root first";
        return Err(Failure::new(
            Code::Usage,
            "under sudo the service would be root's, who has no account here",
            hint,
        ));
    }
    node::prepare_home(settings.home.value.clone()).await?;

    let own = HomeService::of(settings);
    let mut launch = Launch::new(own_program()?, settings, album);
    let (mut dropped, mut remark) = (Vec::new(), None);
    if let Some(removed) = own.folder.removed_launch() {
        let taken = launch.take_over(removed);
        if !taken.is_empty() {
            let taken = as_typed(&taken);
            remark = Some(format!(
                "it has {taken} again, as before its removal; installing it once more drops that"
            ));
        }
    } else if let Ok(former) = own.folder.launch() {
        dropped = former.flags_lacking_in(&launch);
        if !dropped.is_empty() {
            remark = Some(format!("to have the earlier flags again: {}", install_line(&former.flags)));
        }
        dropped.extend(former.variables_lacking_in(&launch));
    }

    let started = match own.service.as_deref() {
        Some(service) => {
            own.register(service, &launch)?;
            own.start_again(service, &launch).await
        }
        None => Err(own.prepare_for_cron(&launch)?),
    };
    let mut failure = match started {
        Ok(report) => return Ok(ServiceReport { dropped, remark, ..report }),
        Err(failure) => failure,
    };

    if dropped.is_empty() {
        failure.message.extend(remark.map(|remark| format!("; {remark}")));
    } else {
        failure.message.push_str(&format!("; it no longer has {}", as_typed(&dropped)));
    }
    Err(failure)
}

/// What kind of service is installed for a home.
enum Kind<'a> {
    None,
    /// The unit of a package. It runs `up` without a keeper, and has no settings of its own.
    Packaged,
    /// One that `service install` has made.
    Own(&'a dyn Service, Launch),
    /// The same, but the file with its flags cannot be read.
    Damaged(Failure),
    /// Only the home would tell which kind it is.
    HomeMissing,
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

    fn installed(&self) -> Result<Option<Installed>> {
        self.service.as_ref().map_or(Ok(None), |service| service.installed()).map_err(failed)
    }

    fn kind(&self) -> Result<Kind<'_>> {
        Ok(self.kind_of(self.installed()?.as_ref()))
    }

    fn kind_of(&self, installed: Option<&Installed>) -> Kind<'_> {
        let (Some(service), Some(_)) = (&self.service, installed) else { return Kind::None };

        match self.folder.launch() {
            Ok(launch) => Kind::Own(&**service, launch),
            Err(_) if !self.home.is_dir() => Kind::HomeMissing,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Kind::Packaged,
            Err(error) => {
                let message = format!("{} is damaged: {error}", self.folder.launch_file().display());
                let hint =
                    "install the service again, with the flags that it had: \0calotype service install FLAGS";
                Kind::Damaged(Failure::new(Code::Damaged, message, hint))
            }
        }
    }

    fn missing_home(&self) -> Failure {
        let message = format!("the home {} is not there", self.home.display());
        Failure::new(Code::NotFound, message, "if it is on another disk, plug that in")
    }

    /// Stores how the node is to be started, and makes the service known to the system.
    fn register(&self, service: &dyn Service, launch: &Launch) -> Result<()> {
        let words = self.keeper_words(&launch.program)?;

        // The system may start the keeper as soon as it knows of it.
        let former = self.folder.launch().ok();
        self.folder.write_launch(Some(launch)).map_err(failed)?;
        if let Err(error) = service.install(&words) {
            let _ = self.folder.write_launch(former.as_ref());
            return Err(failed(error));
        }
        self.folder.write_removed_launch(None).map_err(failed)?;

        // The service is of use without a launcher. The report names the launcher only if it is there.
        if let Err(error) = self.install_launcher(&launch.program) {
            tracing::warn!("the launcher cannot be added to the desktop's menu: {error}");
        }
        Ok(())
    }

    /// Stores how the node is to be started, and returns the failure that offers the line for cron. cron has another `PATH` and
    /// none of the user's variables, so the line starts the keeper, which takes them from the home.
    fn prepare_for_cron(&self, launch: &Launch) -> Result<Failure> {
        let line = platform::service::line_for_cron(&self.keeper_words(&launch.program)?);
        self.folder.write_launch(Some(launch)).map_err(failed)?;
        self.folder.write_removed_launch(None).map_err(failed)?;

        let hint = format!("to have cron start it with the computer, add this line in `crontab -e`: {line}");
        Ok(Failure::new(Code::NotFound, "systemd does not run here, so there is no service to install", hint))
    }

    /// Ends the keeper if one runs, and has the system start a new one. Returns when its node runs, or waits for the home.
    async fn start_again(&self, service: &dyn Service, launch: &Launch) -> Result<ServiceReport> {
        // What can be known to fail comes first, while the old keeper still runs.
        let words = self.keeper_words(&launch.program)?;
        service.check_reachable().map_err(failed)?;

        self.end_keeper().await?;
        let is_started = service.start(&words).map_err(|error| {
            let message = format!("the service is stopped, and cannot be started again: {error}");
            Failure { message, ..failed(error) }
        })?;
        if !is_started {
            let next = Some("it starts when you log in at this computer's screen".to_owned());
            return Ok(ServiceReport { next, ..self.status().await? });
        }

        wait_until(|| !matches!(self.folder.state().0, ServiceState::Stopped | ServiceState::Starting)).await;
        let report = self.status().await?;
        if !matches!(report.state, ServiceState::Stopped | ServiceState::Failing) {
            return Ok(report);
        }

        let why = report.problem.unwrap_or_else(|| format!("{} has not started it", service.manager()));
        let hint =
            "mend that and type `\0calotype service restart`, or end its tries: \0calotype service stop";
        Err(Failure::new(Code::Partial, format!("the service is installed, and does not run: {why}"), hint))
    }

    /// Starts the service again, with the flags and variables that it has. `settings` are those of this command.
    pub async fn restart(&self, settings: &Settings) -> Result<ServiceReport> {
        let (service, mut launch) = match self.kind()? {
            Kind::Own(service, launch) => (service, launch),
            Kind::None => return Err(not_installed()),
            Kind::Packaged => return Err(belongs_to_package()),
            Kind::Damaged(failure) => return Err(failure),
            Kind::HomeMissing => return Err(self.missing_home()),
        };

        // An upgrade may have put the program into another folder.
        let program = own_program()?;
        if without_links(Path::new(&program)) != without_links(Path::new(&launch.program)) {
            launch.program = program;
            self.register(service, &launch)?;
        }
        let report = self.start_again(service, &launch).await?;

        let no_album = None;
        let dropped = Launch::new(String::new(), settings, no_album).flags_lacking_in(&launch);
        let mut remark = None;
        if !dropped.is_empty() {
            remark = Some(
                "a restart takes no new flags; to change them: \0calotype service install FLAGS".to_owned(),
            );
        }
        Ok(ServiceReport { dropped, remark, ..report })
    }

    /// Ends the service's node. The system starts it again when it next starts its services.
    pub async fn stop(&self) -> Result<ServiceReport> {
        match self.kind()? {
            Kind::None | Kind::Own(..) | Kind::Damaged(_) => self.end_keeper().await?,
            Kind::Packaged => return Err(belongs_to_package()),
            Kind::HomeMissing => return Err(self.missing_home()),
        }

        let mut report = self.status().await?;
        if Control::for_home(&self.home).is_reachable().await {
            report.remark = Some("another calotype still runs in this home, such as a prompt".to_owned());
        }
        Ok(report)
    }

    fn flags(&self) -> Vec<String> {
        self.folder.launch().map(|launch| launch.flags).unwrap_or_default()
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
        if Control::for_home(&self.home).is_reachable().await {
            return Ok(());
        }

        let (service, launch) = match self.kind()? {
            Kind::Own(service, launch) => (service, launch),
            Kind::None | Kind::Packaged => return Ok(()),
            Kind::Damaged(failure) => return Err(failure),
            Kind::HomeMissing => return Err(self.missing_home()),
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
        let hint = "try again, or see: \0calotype service status";
        Err(Failure::new(Code::Unreachable, format!("the service does not run: {why}"), hint))
    }

    pub async fn status(&self) -> Result<ServiceReport> {
        let (state, problem) = self.folder.state();
        let manager = self.service.as_ref().map(|service| service.manager().to_owned());
        let home = self.home.display().to_string();
        let mut report =
            ServiceReport { home, state, problem, manager, flags: self.flags(), ..ServiceReport::default() };
        let Some(installed) = self.installed()? else {
            report.next = report
                .manager
                .as_ref()
                .map(|_| "to keep calotype running: \0calotype service install".to_owned());
            return Ok(report);
        };
        let kind = self.kind_of(Some(&installed));
        (report.installed, report.place) = (true, Some(installed.place));
        report.launcher =
            self.launcher().and_then(|launcher| Some(launcher.installed_at()?.display().to_string()));
        report.starts = Some(match installed.starts {
            Starts::AtBoot => ServiceStart::Boot,
            Starts::AtLogin => ServiceStart::Login,
            Starts::Never => ServiceStart::Never,
        });
        let is_damaged = matches!(kind, Kind::Damaged(_));
        match kind {
            Kind::Own(_, launch) => {
                report.program = Some(launch.program);
                report.log = Some(self.folder.log().display().to_string());
            }
            Kind::Packaged if Control::for_home(&self.home).is_reachable().await => {
                report.state = ServiceState::Running;
            }
            Kind::Damaged(failure) => report.problem = Some(failure.message),
            Kind::None | Kind::Packaged | Kind::HomeMissing => {}
        }
        let is_moved = report.program.as_ref().is_some_and(|program| !Path::new(program).exists());
        if is_moved {
            report.problem = Some("its program was moved or deleted, so it cannot start again".to_owned());
        }
        let is_down = is_moved || report.state == ServiceState::Stopped;
        report.next =
            if installed.starts == Starts::Never || is_damaged || (is_down && report.program.is_none()) {
                Some(format!("to mend that: {}", install_line(&self.flags())))
            } else if is_down {
                Some("to start it again: \0calotype service restart".to_owned())
            } else {
                installed
                    .to_start_at_boot
                    .map(|command| format!("to keep it running while you are logged out: {command}"))
            };
        Ok(report)
    }

    /// The report names the flags that are gone.
    pub async fn remove(&self) -> Result<ServiceReport> {
        let dropped = self.flags();
        let removed = self.installed()?.is_some() || self.folder.keeper().is_some();

        // These two come first, because removing the service may end this process.
        if let Ok(launch) = self.folder.launch() {
            self.folder.write_removed_launch(Some(&launch)).map_err(failed)?;
        }
        if let Some(Err(error)) = self.launcher().as_ref().map(Launcher::remove) {
            tracing::warn!("the launcher cannot be removed from the desktop's menu: {error}");
        }
        // A home that was deleted has lost its keeper's lock, but the system still knows the service.
        if let Some(service) = self.service.as_ref().filter(|_| removed) {
            service.remove().map_err(failed)?;
        }
        self.end_keeper().await?;
        self.folder.write_launch(None).map_err(failed)?;

        let remark = "other commands do not get its flags; the next installation has them again";
        let remark = (!dropped.is_empty()).then(|| remark.to_owned());
        Ok(ServiceReport { removed, dropped, remark, next: None, ..self.status().await? })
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

fn own_program() -> Result<String> {
    plain_text(&platform::service::lasting_program_path().map_err(failed)?)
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

fn not_installed() -> Failure {
    let hint =
        "end the calotype that runs here and start it again, or install one: \0calotype service install";
    Failure::new(Code::NotFound, "no service is installed for this home", hint)
}

fn belongs_to_package() -> Failure {
    let hint = "use `systemctl --user restart calotype` or `systemctl --user stop calotype`";
    Failure::new(Code::NotFound, "this service is the unit of a package", hint)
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
