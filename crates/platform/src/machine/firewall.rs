//! Finds out whether this machine has a firewall, by files that everybody can read. Only the administrator can read its
//! rules, so whether it blocks calotype stays unknown.

use std::path::Path;

/// A program that decides what other machines can reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Firewall {
    /// Used by Ubuntu and Debian.
    Ufw,
    /// Used by Fedora, Red Hat and openSUSE.
    Firewalld,
}

impl Firewall {
    /// The firewall that is on on this machine.
    pub fn active() -> Option<Self> {
        Self::find(Path::new("/"))
    }

    /// The firewall that is on. `root` is the folder with the system's files, `/` outside of tests.
    pub fn find(root: &Path) -> Option<Self> {
        let ufw = std::fs::read_to_string(root.join("etc/ufw/ufw.conf")).unwrap_or_default();
        if ufw.lines().any(|line| line.trim() == "ENABLED=yes") {
            return Some(Self::Ufw);
        }
        // systemd makes this link while the service is active.
        let unit_link = root.join("run/systemd/units/invocation:firewalld.service");
        unit_link.symlink_metadata().is_ok().then_some(Self::Firewalld)
    }

    /// The name of its program.
    pub fn name(self) -> &'static str {
        match self {
            Self::Ufw => "ufw",
            Self::Firewalld => "firewalld",
        }
    }

    /// The command line that opens TCP ports.
    pub fn command_to_open(self, ports: &[u16]) -> String {
        let commands = ports.iter().map(|port| match self {
            Self::Ufw => format!("sudo ufw allow {port}/tcp"),
            // Without `--permanent` a rule ends with the next start; with it, it only begins then.
            Self::Firewalld => format!("sudo firewall-cmd --add-port={port}/tcp && sudo firewall-cmd --permanent --add-port={port}/tcp"),
        });
        commands.collect::<Vec<_>>().join(" && ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_firewall_is_found_by_its_files() {
        let root = tempfile::tempdir().unwrap();
        let write = |file: &str, text: &str| {
            let path = root.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        };
        assert_eq!(Firewall::find(root.path()), None);
        write("etc/ufw/ufw.conf", "# comment\nENABLED=no\nLOGLEVEL=low\n");
        assert_eq!(Firewall::find(root.path()), None);
        let unit = root.path().join("run/systemd/units");
        std::fs::create_dir_all(&unit).unwrap();
        // As with systemd, the link leads to an id and not to a file.
        std::os::unix::fs::symlink("5d41402abc4b2a76", unit.join("invocation:firewalld.service")).unwrap();
        assert_eq!(Firewall::find(root.path()), Some(Firewall::Firewalld));
        write("etc/ufw/ufw.conf", "ENABLED=yes\n");
        assert_eq!(Firewall::find(root.path()), Some(Firewall::Ufw));
        assert_eq!(Firewall::Ufw.command_to_open(&[7, 8]), "sudo ufw allow 7/tcp && sudo ufw allow 8/tcp");
    }
}
