//! The folder `service` in a home: what the keeper is to start, what it does now, and its log.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use platform::disk::{self, Readers, Synced};
use serde::{Deserialize, Serialize};

use super::ServiceState;
use commands_core::settings::{Origin, Settings};

const LAUNCH_FILE: &str = "launch.json";
const REMOVED_LAUNCH_FILE: &str = "removed.json";

/// At this size the log becomes `log.old`, and a new one begins.
const LOG_BYTES_MAX: u64 = 1 << 20;

/// The variables that say how servers are reached, where the model is kept, and whether the desktop and the router are used.
const OWN_VARIABLES: &[&str] = &[
    "CALOTYPE_MODEL_CACHE", "HF_ENDPOINT", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy",
    "SSL_CERT_FILE", "CALOTYPE_NO_DESKTOP", "CALOTYPE_NO_PORT_MAPPING",
];

/// How the node is started, so that it has the settings of the command that installed the service.
#[derive(Serialize, Deserialize)]
pub struct Launch {
    /// What the system starts.
    pub program: String,
    /// Those of `up`.
    pub flags: Vec<String>,
    /// `None` for one that is not set.
    pub variables: BTreeMap<String, Option<String>>,
}

impl Launch {
    /// What comes from config.toml is left out, so that changes there count.
    pub fn new(program: String, settings: &Settings, album: Option<&str>) -> Self {
        let mut flags: Vec<String> = album.iter().map(|album| format!("--album={album}")).collect();
        let read = |name: &&str| ((*name).to_owned(), platform::surroundings::text_variable(name));
        let mut variables: BTreeMap<_, _> = platform::service::VARIABLES.iter().map(read).collect();
        variables.extend(OWN_VARIABLES.iter().map(read).filter(|(_, value)| value.is_some()));
        let values = settings.list();
        for (key, origin) in [
            ("central", &settings.central.origin),
            ("central_dir", &settings.central_dir.origin),
            ("device_name", &settings.device_name.origin),
            ("replication", &settings.replication.origin),
            ("listen", &settings.listen.origin),
            ("lan", &settings.lan.origin),
            ("mdns", &settings.mdns.origin),
            ("internet", &settings.internet.origin),
        ] {
            let value = values.iter().find(|setting| setting.key == key).map(|setting| setting.value.clone());
            match (origin, value) {
                (Origin::Flag(flag), _) if flag.starts_with("--no-") => flags.push((*flag).to_owned()),
                (Origin::Flag(flag), Some(value)) => flags.push(format!("{flag}={value}")),
                (Origin::Env(name), value) => drop(variables.insert((*name).to_owned(), value)),
                _ => {}
            }
        }
        Launch { program, flags, variables }
    }

    /// Takes over each flag and variable of `removed` for which this one has no value of its own. Returns those flags, and
    /// the names of those variables.
    pub(super) fn take_over(&mut self, removed: Launch) -> Vec<String> {
        let name_of = |flag: &str| flag.split('=').next().map(str::to_owned);
        let variable_names = removed.variables_lacking_in(self);
        let mut taken = removed.flags;
        taken.retain(|flag| !self.flags.iter().any(|own| name_of(own) == name_of(flag)));
        self.flags.extend(taken.iter().cloned());

        for (name, value) in removed.variables {
            self.variables.entry(name).or_insert(value);
        }
        [taken, variable_names].concat()
    }

    /// The flags of this one that `other` lacks.
    pub(super) fn flags_lacking_in(&self, other: &Launch) -> Vec<String> {
        self.flags.iter().filter(|flag| !other.flags.contains(flag)).cloned().collect()
    }

    /// The same for variables with settings. Only their names are returned, since the address of a proxy may contain a password.
    pub(super) fn variables_lacking_in(&self, other: &Launch) -> Vec<String> {
        let is_lacking = |name: &&String| !other.variables.contains_key(*name);
        self.variables.keys().filter(is_lacking).cloned().collect()
    }
}

pub struct ServiceFolder(PathBuf);

impl ServiceFolder {
    pub fn of(home: &Path) -> Self {
        ServiceFolder(home.join("service"))
    }

    pub fn launch(&self) -> io::Result<Launch> {
        self.read_launch_from(LAUNCH_FILE)
    }

    pub(super) fn launch_file(&self) -> PathBuf {
        self.0.join(LAUNCH_FILE)
    }

    /// `None` removes it.
    pub(crate) fn write_launch(&self, launch: Option<&Launch>) -> io::Result<()> {
        self.write_launch_to(LAUNCH_FILE, launch)
    }

    /// That of a service which was removed, and not installed again since.
    pub(super) fn removed_launch(&self) -> Option<Launch> {
        self.read_launch_from(REMOVED_LAUNCH_FILE).ok()
    }

    /// `None` removes it.
    pub(super) fn write_removed_launch(&self, launch: Option<&Launch>) -> io::Result<()> {
        self.write_launch_to(REMOVED_LAUNCH_FILE, launch)
    }

    fn read_launch_from(&self, file: &str) -> io::Result<Launch> {
        Ok(serde_json::from_slice(&fs::read(self.0.join(file))?)?)
    }

    fn write_launch_to(&self, file: &str, launch: Option<&Launch>) -> io::Result<()> {
        let path = self.0.join(file);
        match launch {
            Some(launch) => self.create().and_then(|()| self.write(&path, launch)),
            None if path.exists() => platform::scratch::remove_file(&path),
            None => Ok(()),
        }
    }

    /// Leaves an empty file of this name. Returns whether that is the first time.
    pub(crate) fn note_once(&self, mark: &str) -> bool {
        self.create().is_ok() && File::create_new(self.0.join(mark)).is_ok()
    }

    /// Makes this process the keeper while the file is open. `None` if another process has the lock.
    pub fn become_keeper(&self) -> io::Result<Option<File>> {
        let lock = platform::private::file().create(true).truncate(false).open(self.0.join("lock"))?;
        match platform::lock::try_lock(&lock) {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(error)) => return Err(error),
        }
        disk::write_all_at(&lock, format!("{:>10}\n", std::process::id()).as_bytes(), 0)?;
        self.write_state(ServiceState::Starting, None);
        Ok(Some(lock))
    }

    /// The id of the keeper's process, if one runs.
    pub fn keeper(&self) -> Option<u32> {
        let path = self.0.join("lock");
        let lock = File::options().write(true).open(&path).ok()?;
        let is_held = matches!(platform::lock::try_lock(&lock), Err(TryLockError::WouldBlock));
        fs::read_to_string(path).ok().filter(|_| is_held)?.trim().parse().ok()
    }

    /// What the keeper does, and why its node fails.
    pub fn state(&self) -> (ServiceState, Option<String>) {
        let Some(keeper) = self.keeper() else { return (ServiceState::Stopped, None) };
        let written = fs::read(self.0.join("state.json")).unwrap_or_default();
        match serde_json::from_slice::<(u32, _, _)>(&written).ok().filter(|(writer, ..)| *writer == keeper) {
            Some((_, ServiceState::Starting, _)) if self.ready_file().exists() => {
                (ServiceState::Running, None)
            }
            Some((_, state, problem)) => (state, problem),
            None => (ServiceState::Starting, None),
        }
    }

    /// For the keeper, while it has no node. A full disk is no reason for it to end.
    pub fn write_state(&self, state: ServiceState, problem: Option<&str>) {
        let _ = platform::scratch::remove_file(self.ready_file());
        let _ = self.write(&self.0.join("state.json"), &(std::process::id(), state, problem));
    }

    /// The node writes it when it serves.
    pub fn ready_file(&self) -> PathBuf {
        self.0.join("ready.json")
    }

    pub fn log(&self) -> PathBuf {
        self.0.join("log")
    }

    pub fn add_to_log(&self, line: &str) -> io::Result<()> {
        let log = self.log();
        if fs::metadata(&log).is_ok_and(|log| log.len() >= LOG_BYTES_MAX) {
            disk::rename(&log, log.with_extension("old"))?;
        }
        platform::private::file()
            .append(true)
            .create(true)
            .open(log)?
            .write_all(format!("{line}\n").as_bytes())
    }

    fn create(&self) -> io::Result<()> {
        platform::private::folder().recursive(true).create(&self.0)
    }

    fn write(&self, path: &Path, content: &impl Serialize) -> io::Result<()> {
        disk::write_whole(path, &serde_json::to_vec_pretty(content)?, Readers::Owner, Synced::Content)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_flag_and_variable_that_is_taken_over_is_named() {
        let launch = |flags: Vec<String>, variables| Launch { program: String::new(), flags, variables };
        let variables = BTreeMap::from([("CALOTYPE_CENTRAL".to_owned(), Some("old:7440".to_owned()))]);
        let removed = launch(vec!["--no-lan".to_owned()], variables);

        let taken = launch(Vec::new(), BTreeMap::new()).take_over(removed);
        assert_eq!(taken, ["--no-lan", "CALOTYPE_CENTRAL"]);
    }

    #[test]
    fn a_full_log_is_set_aside() {
        let home = tempfile::tempdir().unwrap();
        let folder = ServiceFolder::of(home.path());
        folder.create().unwrap();
        let len = || fs::metadata(folder.log()).unwrap().len();
        folder.add_to_log(&"a".repeat(LOG_BYTES_MAX as usize - 2)).unwrap();
        folder.add_to_log("").unwrap();
        assert_eq!(len(), LOG_BYTES_MAX);
        folder.add_to_log("b").unwrap();
        assert_eq!(len(), 2);
    }
}
