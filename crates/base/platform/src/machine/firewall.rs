//! Finds out whether this machine has a firewall, by settings that everybody can read. Only the administrator can read its
//! rules, so whether it blocks calotype stays unknown.

use std::path::Path;

/// A program that decides what other machines can reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Firewall {
    /// Used by Ubuntu and Debian.
    Ufw,
    /// Used by Fedora, Red Hat and openSUSE.
    Firewalld,
    /// That of Windows, which is on unless somebody has switched it off.
    Windows,
    /// That of macOS, which knows programs and no ports.
    MacOs,
}

const MACOS_TOOL: &str = "/usr/libexec/ApplicationFirewall/socketfilterfw";

impl Firewall {
    /// The firewall that is on on this machine.
    pub fn active() -> Option<Self> {
        #[cfg(windows)]
        return is_on_in_windows().then_some(Self::Windows);
        #[cfg(target_os = "macos")]
        {
            let said = std::process::Command::new(MACOS_TOOL).arg("--getglobalstate").output().ok()?.stdout;
            // 1 is on, 2 blocks all.
            let said = String::from_utf8_lossy(&said);
            (said.contains("State = 1") || said.contains("State = 2")).then_some(Self::MacOs)
        }
        #[cfg(not(any(windows, target_os = "macos")))]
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
            Self::Windows => "Windows Defender",
            Self::MacOs => "socketfilterfw",
        }
    }

    /// The command line that opens TCP ports, or lets the running program be reached at all of its ports.
    pub fn command_to_open(self, ports: &[u16]) -> String {
        let for_each_port =
            |command: fn(&u16) -> String| ports.iter().map(command).collect::<Vec<_>>().join(" && ");
        let program = std::env::current_exe().unwrap_or_default().display().to_string();
        match self {
            Self::Ufw => for_each_port(|port| format!("sudo ufw allow {port}/tcp")),
            // Without `--permanent` a rule ends with the next start; with it, it only begins then.
            Self::Firewalld => for_each_port(|port| {
                format!(
                    "sudo firewall-cmd --add-port={port}/tcp && sudo firewall-cmd --permanent --add-port={port}/tcp"
                )
            }),
            // Who has cancelled the question of Windows has a rule that blocks, and such a rule wins.
            Self::Windows => format!(
                "in cmd, as administrator: netsh advfirewall firewall delete rule name=all dir=in program=\"{program}\" & \
                 netsh advfirewall firewall add rule name=calotype dir=in action=allow program=\"{program}\""
            ),
            Self::MacOs => {
                let program = program.replace('\'', r"'\''");
                // While "Block all incoming connections" is on, the rule for a program does not count.
                let steps = [
                    "--setblockall off".to_owned(),
                    format!("--add '{program}'"),
                    format!("--unblockapp '{program}'"),
                ];
                steps.map(|step| format!("sudo {MACOS_TOOL} {step}")).join(" && ")
            }
        }
    }
}

/// Whether it is on for private networks or for public ones.
#[cfg(windows)]
#[allow(unsafe_code)]
fn is_on_in_windows() -> bool {
    use windows_sys::Win32::System::Registry::{HKEY_LOCAL_MACHINE, RRF_RT_REG_DWORD, RegGetValueW};
    const POLICY: &str = r"SYSTEM\CurrentControlSet\Services\SharedAccess\Parameters\FirewallPolicy";
    ["StandardProfile", "PublicProfile"].iter().any(|profile| {
        let (key, name) =
            (crate::windows::wide(format!(r"{POLICY}\{profile}")), crate::windows::wide("EnableFirewall"));
        let (mut is_on, mut len, kind) = (0u32, 4, std::ptr::null_mut());
        // SAFETY: the names end with a zero, and the number has `len` bytes.
        let code = unsafe {
            let data = (&raw mut is_on).cast();
            RegGetValueW(
                HKEY_LOCAL_MACHINE,
                key.as_ptr(),
                name.as_ptr(),
                RRF_RT_REG_DWORD,
                kind,
                data,
                &mut len,
            )
        };
        code == 0 && is_on != 0
    })
}

#[cfg(all(test, unix))]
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
