//! A unit of systemd: one of the user's own manager, or for root one of the system, since small machines often have no other.
//! The format is in systemd.service(5) and systemd.syntax(7).

use std::io;
use std::path::{Path, PathBuf};

use super::unix::{self, MARK, System, run};
use super::{Installed, Service, Starts};

/// As in `scripts/package/calotype.service`, which has the reasons. `SystemCallArchitectures` is left out: a Raspberry Pi may run
/// a program of 64 bits on a system of 32.
const RULES: &str = "\
Restart=on-failure
RestartSec=5
KillMode=mixed
TimeoutStopSec=15
OOMPolicy=continue
NoNewPrivileges=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM";

pub(super) struct Unit {
    system: System,
    name: String,
    file: PathBuf,
}

impl Unit {
    /// `None` if systemd has not started this machine; sd_booted(3) names the folder that tells. `config` is the user's.
    pub(crate) fn new(system: System, name: &str, config: &Path) -> Option<Self> {
        let name = format!("{name}.service");
        let folder =
            if system.is_root() { system.path("etc/systemd/system") } else { config.join("systemd/user") };
        system.path("run/systemd/system").is_dir().then(|| Unit { system, file: folder.join(&name), name })
    }

    fn target(&self) -> &'static str {
        if self.system.is_root() { "multi-user.target" } else { "default.target" }
    }

    /// The link that `systemctl enable` makes.
    fn link(&self) -> PathBuf {
        self.file.with_file_name(format!("{}.wants", self.target())).join(&self.name)
    }

    fn text(&self, words: &[String]) -> String {
        // Without a user, a unit of the system has no HOME.
        let user = if self.system.is_root() { "User=root\n" } else { "" };
        format!(
            "# {MARK}\n[Unit]\nDescription=calotype: shared image albums, always on\nDocumentation=man:calotype-service(1)\n\n\
             [Service]\nExecStart={}\nSyslogIdentifier=calotype\n{user}{RULES}\n\n[Install]\nWantedBy={}\n",
            command_line(words),
            self.target()
        )
    }

    fn systemctl(&self, arguments: &[&str]) -> io::Result<String> {
        let mut command = self.system.program("systemctl");
        if !self.system.is_root() {
            command.arg("--user");
            // `su` and cron leave it out, or leave that of another user.
            let runtime = self.system.path(&format!("run/user/{}", self.system.user));
            if runtime.join("systemd").is_dir() {
                command.env("XDG_RUNTIME_DIR", runtime);
            }
        }
        run(command.args(arguments))
    }

    /// Whether the user's manager runs while they are not logged in.
    fn lingers(&self) -> bool {
        let mut show = self.system.program("loginctl");
        show.args(["show-user", "--property=Linger", &self.system.user.to_string()]);
        run(&mut show).is_ok_and(|said| said.trim() == "Linger=yes")
    }
}

impl Service for Unit {
    fn manager(&self) -> &'static str {
        "systemd"
    }

    fn installed(&self) -> io::Result<Option<Installed>> {
        // The link alone is there if the unit of a package was enabled.
        let Some(file) = self.file.exists().then(|| self.file.clone()).or(self.link().canonicalize().ok())
        else {
            return Ok(None);
        };
        let starts = if !self.link().exists() && self.systemctl(&["is-enabled", &self.name]).is_err() {
            Starts::Never
        } else if self.system.is_root() || self.lingers() {
            Starts::AtBoot
        } else {
            Starts::AtLogin
        };
        let to_start_at_boot =
            (starts == Starts::AtLogin).then(|| format!("sudo loginctl enable-linger {}", self.system.user));
        Ok(Some(Installed { place: file.display().to_string(), starts, to_start_at_boot }))
    }

    fn install(&self, words: &[String]) -> io::Result<()> {
        if !self.system.is_root() {
            // It may take the administrator. Then the service starts at login, and `installed` says so.
            let user = self.system.user.to_string();
            let _ = run(self.system.program("loginctl").args(["--no-ask-password", "enable-linger", &user]));
        }
        // Nothing is written unless the manager answers.
        self.check_reachable()?;
        unix::write(&self.file, &self.text(words))?;
        // By its path, for the manager may look for units elsewhere. `--force` replaces a link to the unit of a package.
        self.systemctl(&["enable", "--force", &self.file.to_string_lossy()]).map(drop)
    }

    fn check_reachable(&self) -> io::Result<()> {
        self.systemctl(&["show", "--property=Version"]).map(drop)
    }

    fn start(&self, _words: &[String]) -> io::Result<bool> {
        self.systemctl(&["restart", &self.name]).map(|_| true)
    }

    fn remove(&self) -> io::Result<()> {
        // These fail if the user's manager does not run. Then neither does the service, and the files are all there is.
        let _ = self.systemctl(&["disable", &self.name]);
        if self.link().is_symlink() {
            crate::scratch::remove_file(self.link())?;
        }
        unix::remove(&self.file)?;
        // Only now, since this process may be the service.
        let _ = self.systemctl(&["stop", &self.name]);
        let _ = self.systemctl(&["daemon-reload"]);
        Ok(())
    }
}

fn command_line(words: &[String]) -> String {
    let quoted = |word: &str| {
        let word = word.replace('\\', r"\\").replace('"', "\\\"").replace('%', "%%").replace('$', "$$");
        format!("\"{word}\"")
    };
    // In the path of the program systemd refuses quotes and backslashes, and does not undo `$$`. In arguments it does.
    let needs_shell = words.first().is_some_and(|program| program.contains(['"', '\'', '\\', '$']));
    let shell = ["/bin/sh", "-c", r#"exec "$0" "$@""#].into_iter().filter(|_| needs_shell);
    shell.chain(words.iter().map(String::as_str)).map(quoted).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::unix::tests::{calls, system};

    fn unit(root: &Path, user: u32, systemctl: &str, loginctl: &str) -> Unit {
        std::fs::create_dir_all(root.join("run/systemd/system")).unwrap();
        let system = system(root, user, &[("systemctl", systemctl), ("loginctl", loginctl)]);
        Unit::new(system, "calotype", &root.join("config")).unwrap()
    }

    #[test]
    fn a_user_gets_a_unit_that_lingers_if_that_is_allowed() {
        let (root, words) = (tempfile::tempdir().unwrap(), ["/bin/calotype".to_owned()]);
        let root = root.path();
        assert!(Unit::new(system(root, 1000, &[]), "calotype", root).is_none());
        let allowed = unit(root, 1000, "", "echo Linger=yes");
        assert_eq!(allowed.installed().unwrap(), None);
        allowed.install(&words).unwrap();
        assert_eq!(
            calls(root),
            [
                "loginctl --no-ask-password enable-linger 1000",
                "systemctl --user show --property=Version",
                "systemctl --user enable --force /config/systemd/user/calotype.service"
            ]
        );
        assert_eq!(allowed.installed().unwrap().unwrap().starts, Starts::AtBoot);
        let denied = unit(root, 1000, "", "exit 1");
        denied.install(&words).unwrap();
        let advice = denied.installed().unwrap().unwrap().to_start_at_boot;
        assert_eq!(advice.as_deref(), Some("sudo loginctl enable-linger 1000"));

        let logged_out = unit(root, 1000, "echo no bus >&2; exit 1", "exit 1");
        logged_out.remove().unwrap();
        assert_eq!(logged_out.install(&words).unwrap_err().to_string(), "systemctl: no bus");
        assert_eq!(logged_out.installed().unwrap(), None);
    }

    #[test]
    fn root_gets_a_unit_of_the_system() {
        let root = tempfile::tempdir().unwrap();
        unit(root.path(), 0, "", "").install(&["/bin/calotype".to_owned()]).unwrap();
        assert_eq!(
            calls(root.path())[1..],
            ["systemctl enable --force /etc/systemd/system/calotype.service"]
        );
    }

    #[test]
    fn the_rules_are_those_of_the_package() {
        let packaged = include_str!("../../../../../scripts/package/calotype.service");
        assert!(RULES.lines().all(|rule| packaged.lines().any(|line| line == rule)));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn units_with_odd_paths_are_read_back() {
        use std::process::Command;
        if !crate::process::is_installed("systemd-analyze") {
            return crate::service::skip::skip("no systemd-analyze");
        }
        let root = tempfile::tempdir().unwrap();
        for (user, name) in [(1000, "a b 100%h & c;"), (0, r#"it's "$HOME" \n"#)] {
            let program = root.path().join(name);
            std::os::unix::fs::symlink("/bin/true", &program).unwrap();
            let unit = unit(root.path(), user, "", "");
            unit.install(&[program.to_str().unwrap().to_owned(), name.to_owned()]).unwrap();
            let mut verify = Command::new("systemd-analyze");
            verify.args(["verify", "--user", "--man=no"]).arg(&unit.file).env("XDG_RUNTIME_DIR", root.path());
            let output = verify.output().unwrap();
            let said = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success() && !said.contains("calotype"), "{said}");
        }
    }
}
