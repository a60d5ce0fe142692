//! A job of launchd: an agent of the user, or for root a daemon of the system. The format is in launchd.plist(5).

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::unix::{self, MARK, System, run};
use super::{Installed, Service, Starts};

/// launchd refuses a job while one of that name is still on its way out. It is asked this often, with this pause.
const START_TRIES: u32 = 20;
const START_PAUSE: Duration = Duration::from_millis(250);

pub(super) struct Job {
    system: System,
    label: String,
    file: PathBuf,
    /// The part of launchd that has the job. That of a user exists only while they are logged in at the screen.
    domain: String,
}

impl Job {
    /// `None` if there is no launchd. `home` is the user's.
    pub(crate) fn new(system: System, label: &str, home: &Path) -> Option<Self> {
        let (folder, domain) = match system.is_root() {
            true => (system.path("Library/LaunchDaemons"), "system".to_owned()),
            false => (home.join("Library/LaunchAgents"), format!("gui/{}", system.user)),
        };
        let file = folder.join(format!("{label}.plist"));
        system.path("bin/launchctl").exists().then(|| Job { system, label: label.to_owned(), file, domain })
    }

    fn launchctl(&self, arguments: &[&str]) -> io::Result<String> {
        run(self.system.program("launchctl").args(arguments))
    }

    fn target(&self) -> String {
        format!("{}/{}", self.domain, self.label)
    }

    fn text(&self, words: &[String]) -> String {
        let escaped = |word: &str| word.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        let words: String =
            words.iter().map(|word| format!("\n    <string>{}</string>", escaped(word))).collect();
        let label = &self.label;
        // Without `Interactive`, launchd slows the job's use of processor and disk, also for commands that people wait for.
        // Without `MaterializeDatalessFiles`, the job cannot read a photo that is only in iCloud or Dropbox.
        format!(
            r#"<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<!-- {MARK} -->
<plist version="1.0">
<dict>
  <key>Label</key><string>{label}</string>
  <key>ProgramArguments</key>
  <array>{words}
  </array>
  <key>RunAtLoad</key><true/>
  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
  <key>ProcessType</key><string>Interactive</string>
  <key>MaterializeDatalessFiles</key><true/>
  <key>ExitTimeOut</key><integer>15</integer>
</dict>
</plist>
"#
        )
    }
}

impl Service for Job {
    fn manager(&self) -> &'static str {
        "launchd"
    }

    fn installed(&self) -> io::Result<Option<Installed>> {
        if !self.file.exists() {
            return Ok(None);
        }
        // Older versions of macOS say `true`.
        let off = ["disabled", "true"].map(|word| format!("\"{}\" => {word}", self.label));
        let list = self.launchctl(&["print-disabled", &self.domain]).unwrap_or_default();
        let starts = match off.iter().any(|line| list.contains(line)) {
            true => Starts::Never,
            false if self.system.is_root() => Starts::AtBoot,
            false => Starts::AtLogin,
        };
        Ok(Some(Installed { place: self.file.display().to_string(), starts, to_start_at_boot: None }))
    }

    fn install(&self, words: &[String]) -> io::Result<()> {
        unix::write(&self.file, &self.text(words))?;
        // This undoes an earlier `launchctl disable`, and fails without the domain.
        let _ = self.launchctl(&["enable", &self.target()]);
        Ok(())
    }

    fn start(&self, _words: &[String]) -> io::Result<bool> {
        if self.launchctl(&["print", &self.domain]).is_err() {
            return Ok(false);
        }
        // launchd reads the file only when it loads the job. This fails if it has not.
        let _ = self.launchctl(&["bootout", &self.target()]);
        let load = || self.launchctl(&["bootstrap", &self.domain, &self.file.to_string_lossy()]);
        for _ in 1..START_TRIES {
            if load().is_ok() {
                return Ok(true);
            }
            std::thread::sleep(START_PAUSE);
        }
        load().map(|_| true)
    }

    fn remove(&self) -> io::Result<()> {
        unix::remove(&self.file)?;
        // Only now, since this process may be the service.
        let _ = self.launchctl(&["bootout", &self.target()]);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::service::unix::tests::{calls, system};

    fn job(root: &Path, launchctl: &str) -> Job {
        Job::new(system(root, 501, &[("launchctl", launchctl)]), "calotype", root).unwrap()
    }

    #[test]
    fn an_agent_is_loaded_anew_unless_nobody_is_at_the_screen() {
        let root = tempfile::tempdir().unwrap();
        let refuses_once = "[ $1 != bootstrap ] || [ -e asked ] || { : >asked; exit 5; }";
        assert!(job(root.path(), refuses_once).start(&[]).unwrap());
        let load = "launchctl bootstrap gui/501 /Library/LaunchAgents/calotype.plist";
        assert_eq!(calls(root.path())[1..], ["launchctl bootout gui/501/calotype", load, load]);

        let by_ssh = job(root.path(), "exit 125");
        by_ssh.install(&[]).unwrap();
        assert!(!by_ssh.start(&[]).unwrap());
        assert_eq!(by_ssh.installed().unwrap().unwrap().starts, Starts::AtLogin);
        let switched_off = job(root.path(), r#"echo '"calotype" => disabled'"#);
        assert_eq!(switched_off.installed().unwrap().unwrap().starts, Starts::Never);
        switched_off.remove().unwrap();
        assert_eq!(switched_off.installed().unwrap(), None);
    }

    #[test]
    fn agents_with_odd_paths_are_read_back() {
        if !crate::process::is_installed("python3") {
            return crate::service::skip::skip("no python3");
        }
        let root = tempfile::tempdir().unwrap();
        let words = ["/Zoë & Al's/calotype", "--home", r#"/<a> "b" &amp; 100% ]]>"#].map(str::to_owned);
        let job = job(root.path(), "");
        job.install(&words).unwrap();
        let read = "import plistlib, sys; job = plistlib.load(open(sys.argv[1], 'rb'))\n\
                    print(job['Label'], job['KeepAlive'], *job['ProgramArguments'], sep='|', end='')";
        let said = run(Command::new("python3").args(["-Xutf8", "-c", read]).arg(&job.file)).unwrap();
        assert_eq!(said, format!("calotype|{{'SuccessfulExit': False}}|{}", words.join("|")));
    }
}
