//! Puts the settings together when the program starts. For each setting the first source that has a value counts: the flag, the
//! environment, config.toml, the default.
//!
//! In the code a source is an [`Origin`]. `origin.attach(value)` is `None` if that source has no value, so a chain of
//! `.or(…)` finds the first source that has one.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::checks::{
    check_device_name, check_dht_nodes, parse_centrals, parse_forwarded_port, parse_notify_url,
    parse_purge_delay,
};
use super::file::{ConfigFile, OneOrSeveral};
use super::origin::checked;
use super::rates::parse_rate;
use super::{Origin, Settings, WithOrigin};
use crate::arguments::flags::{NodeFlags, ProcessFlags};
use crate::command::Result;
use platform::dirs::UserFolders;

/// Four nodes, run by different people, through which other programs also enter the public DHT.
const DHT_ENTRY_NODES: [&str; 4] = [
    "router.bt.ouinet.work:6881", "dht.transmissionbt.com:6881", "dht.libtorrent.org:25401",
    "relay.pkarr.org:6881",
];

/// Long enough for a curator who looks once a week to call a purge back.
pub const PURGE_DELAY: Duration = Duration::from_secs(7 * 24 * 60 * 60);

impl Settings {
    /// Puts the settings together. `var` reads an environment variable, `cwd` is the folder where relative paths start.
    /// Errors: `usage` for a file that cannot be read or understood, or an address without a port.
    pub fn read(
        process: &ProcessFlags,
        node: &NodeFlags,
        cwd: &Path,
        var: &dyn Fn(&str) -> Option<OsString>,
    ) -> Result<Self> {
        let file = ConfigFile::read(&config_path(var))?;
        Self::combine(process, node, cwd, var, file)
    }

    /// The home that calotype uses if neither a flag nor a variable names one, as a path without links. `None` if it does not exist.
    pub fn usual_home() -> Option<PathBuf> {
        let settings = Self::read(
            &ProcessFlags::default(),
            &NodeFlags::default(),
            Path::new(""),
            &without_own_variables,
        )
        .ok()?;
        platform::dirs::canonical(&settings.home.value).ok()
    }

    /// As `read`, with this content in place of config.toml.
    pub(super) fn combine(
        process: &ProcessFlags,
        node: &NodeFlags,
        cwd: &Path,
        var: &dyn Fn(&str) -> Option<OsString>,
        mut file: ConfigFile,
    ) -> Result<Self> {
        let env = Environment { cwd, read_var: var };
        let config_path = config_path(var);
        let flag = Origin::Flag;
        let in_file = Origin::File(config_path.clone());

        // The two data folders.
        let home = flag("--home")
            .attach(process.home.clone())
            .or(env.path("CALOTYPE_HOME"))
            .or(in_file.attach(file.home));
        let home = env.folder_or_default(home, "home");
        let central_dir = env.path("CALOTYPE_CENTRAL_DIR").or(in_file.attach(file.central_dir));
        let central_dir = env.folder_or_default(central_dir, "central");

        // All homes of a household read the same file, but its ports and its watched folder are the first home's.
        if node::household::Household::person_of(&home.value).is_some() {
            file.listen = None;
            file.forwarded_port = None;
            file.watch_folder = None;
        }

        // The settings whose values have to be checked.
        let centrals = flag("--central")
            .attach(process.central.clone())
            .or(env.text("CALOTYPE_CENTRAL"))
            .or(in_file.attach(file.central.map(OneOrSeveral::joined)));
        let centrals = checked(centrals, parse_centrals)?.unwrap_or_default();
        let dht = checked(in_file.attach(file.dht), check_dht_nodes)?;
        let forwarded_port = checked(in_file.attach(file.forwarded_port), parse_forwarded_port)?;
        let upload_limit = checked(in_file.attach(file.upload_limit), parse_rate)?;
        let download_limit = checked(in_file.attach(file.download_limit), parse_rate)?;
        let purge_delay = checked(in_file.attach(file.purge_delay), parse_purge_delay)?;
        let notify_url = checked(in_file.attach(file.notify_url), parse_notify_url)?;
        let device_name = flag("--device-name")
            .attach(process.device_name.clone())
            .or(env.text("CALOTYPE_DEVICE_NAME"))
            .or(in_file.attach(file.device_name));
        let device_name =
            checked(device_name, check_device_name)?.unwrap_or_else(|| default_device_name(&home.value));

        // The other flags. One that begins with `--no-` has the value `false` if it is given, and else none.
        let replication = flag("--replication").attach(node.replication);
        let listen = flag("--listen").attach(node.listen.map(Some));
        let lan = flag("--no-lan").attach(node.no_lan.then_some(false));
        let mdns = flag("--no-mdns").attach(node.no_mdns.then_some(false));
        let internet = flag("--no-internet").attach(node.no_internet.then_some(false));
        let port_mapping =
            env.text("CALOTYPE_NO_PORT_MAPPING").map(|set| WithOrigin { value: false, origin: set.origin });
        let color = flag("--color").attach(process.color);

        let watch_folder = file.watch_folder.map(|folder| Some(env.absolute(folder)));
        Ok(Settings {
            periods: node::Periods::USUAL,
            home,
            central: WithOrigin { value: centrals.value.own, origin: centrals.origin },
            more_centrals: centrals.value.more,
            central_dir,
            replication: replication.or(in_file.attach(file.replication)).unwrap_or_default(),
            listen: listen.or(in_file.attach(file.listen.map(Some))).unwrap_or_default(),
            lan: lan.or(in_file.attach(file.lan)).unwrap_or(true.into()),
            mdns: mdns.or(in_file.attach(file.mdns)).unwrap_or(true.into()),
            internet: internet.or(in_file.attach(file.internet)).unwrap_or(true.into()),
            dht: dht.unwrap_or_else(|| DHT_ENTRY_NODES.map(str::to_owned).to_vec().into()),
            port_mapping: port_mapping.or(in_file.attach(file.port_mapping)).unwrap_or(true.into()),
            forwarded_port: forwarded_port.unwrap_or_default(),
            verify: in_file.attach(file.verify).unwrap_or(true.into()),
            share_work: in_file.attach(file.share_work).unwrap_or_default(),
            upload_limit: upload_limit.unwrap_or_default(),
            download_limit: download_limit.unwrap_or_default(),
            purge_delay: purge_delay.unwrap_or(PURGE_DELAY.into()),
            color: color.or(in_file.attach(file.color)).unwrap_or_default(),
            strip_gps: in_file.attach(file.strip_gps).unwrap_or_default(),
            watch_folder: in_file.attach(watch_folder).unwrap_or_default(),
            device_name,
            notify_url: notify_url.unwrap_or_default(),
            file: config_path,
        })
    }
}

/// Reads a variable of the environment, unless it is one of calotype's own.
pub(super) fn without_own_variables(name: &str) -> Option<OsString> {
    platform::dirs::own_variable(name).filter(|_| !name.starts_with("CALOTYPE_"))
}

fn config_path(var: &dyn Fn(&str) -> Option<OsString>) -> PathBuf {
    let folder = UserFolders(var).config().unwrap_or_else(|| "/.config".into());
    folder.join("calotype/config.toml")
}

/// The environment variables and the working folder of this process.
struct Environment<'a> {
    cwd: &'a Path,
    read_var: &'a dyn Fn(&str) -> Option<OsString>,
}

impl Environment<'_> {
    /// An empty variable counts as one that is not set.
    fn var(&self, name: &str) -> Option<OsString> {
        (self.read_var)(name).filter(|value| !value.is_empty())
    }

    fn text(&self, name: &'static str) -> Option<WithOrigin<String>> {
        Origin::Env(name).attach(self.var(name).map(|text| text.to_string_lossy().into_owned()))
    }

    fn path(&self, name: &'static str) -> Option<WithOrigin<PathBuf>> {
        Origin::Env(name).attach(self.var(name).map(PathBuf::from))
    }

    fn user_home(&self) -> PathBuf {
        UserFolders(self.read_var).home().unwrap_or_else(|| PathBuf::from("/"))
    }

    /// Replaces a leading `~`, and starts a relative path at the working folder.
    fn absolute(&self, path: PathBuf) -> PathBuf {
        match path.strip_prefix("~") {
            Ok(rest) => self.user_home().join(rest),
            Err(_) => self.cwd.join(path),
        }
    }

    /// The chosen folder as an absolute path; if none was chosen, usually `~/.local/share/calotype/DEFAULT_NAME`.
    fn folder_or_default(
        &self,
        chosen: Option<WithOrigin<PathBuf>>,
        default_name: &str,
    ) -> WithOrigin<PathBuf> {
        let data_folder =
            UserFolders(self.read_var).data().unwrap_or_else(|| "/.local/share".into()).join("calotype");
        let WithOrigin { value, origin } = chosen.unwrap_or_else(|| data_folder.join(default_name).into());
        WithOrigin { value: self.absolute(value), origin }
    }
}

/// The name that is stored with the account in the data folder `home`, else the machine's name.
fn default_device_name(home: &Path) -> WithOrigin<String> {
    Origin::Account.attach(node::account_device_name(home)).unwrap_or_else(|| host_name().into())
}

/// The machine's name without its domain; a default if that cannot be a device's name.
fn host_name() -> String {
    let full = platform::machine::host_name();
    let host = full.split('.').next().unwrap_or_default();
    crdt::name::album_name(host).unwrap_or_else(|_| "device".to_owned())
}
