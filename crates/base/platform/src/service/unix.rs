//! What systemd and launchd have in common: a file describes a service, and a program of the system is told of it.

use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// In each file that is written here.
pub(super) const MARK: &str = "Written by `calotype service install`, which will overwrite changes.";

/// The system, as one user sees it.
pub(super) struct System {
    /// See [`super::TEST_SYSTEM`].
    pub test_root: Option<PathBuf>,
    pub user: u32,
}

impl System {
    pub(crate) fn is_root(&self) -> bool {
        self.user == 0
    }

    /// `path` is relative to `/`.
    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.test_root.as_deref().unwrap_or(Path::new("/")).join(path)
    }

    pub(crate) fn program(&self, name: &str) -> Command {
        Command::new(self.test_root.as_ref().map_or(name.into(), |root| root.join("bin").join(name)))
    }
}

/// Runs a program and returns what it printed. If it fails, the error has its words.
pub(super) fn run(command: &mut Command) -> io::Result<String> {
    let name = Path::new(command.get_program()).file_name().unwrap_or_default().display().to_string();
    let failed = |why: &str| io::Error::other(format!("{name}: {}", why.trim().replace('\n', " ")));
    let output = command.stdin(Stdio::null()).output().map_err(|error| failed(&error.to_string()))?;
    match (output.status.success(), String::from_utf8_lossy(&output.stderr)) {
        (true, _) => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        (false, said) if said.trim().is_empty() => Err(failed(&output.status.to_string())),
        (false, said) => Err(failed(&said)),
    }
}

/// Writes the file of a service, all at once. One that a person has written there is kept as `NAME.old`.
pub(super) fn write(file: &Path, text: &str) -> io::Result<()> {
    let write = || {
        let folder = file.parent().unwrap_or(file);
        std::fs::create_dir_all(folder)?;
        let mut new = tempfile::NamedTempFile::new_in(folder)?;
        new.write_all(text.as_bytes())?;
        // launchd refuses a file that others can write, and systemd warns of one that they cannot read.
        new.as_file().set_permissions(std::fs::Permissions::from_mode(0o644))?;
        new.as_file().sync_all()?;
        keep_if_foreign(file)?;
        new.persist(file).map(drop).map_err(|failure| failure.error)
    };
    write().map_err(|error| in_file(file, &error))
}

/// Removes the file of a service, if it is there. One that a person has written is kept as `NAME.old`.
pub(super) fn remove(file: &Path) -> io::Result<()> {
    match keep_if_foreign(file).and_then(|()| crate::scratch::remove_file(file)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(in_file(file, &error)),
        _ => Ok(()),
    }
}

fn keep_if_foreign(file: &Path) -> io::Result<()> {
    match std::fs::read(file) {
        Ok(text) if !String::from_utf8_lossy(&text).contains(MARK) => {
            std::fs::rename(file, file.with_added_extension("old"))
        }
        _ => Ok(()),
    }
}

fn in_file(file: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", file.display()))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// A system in a folder, with these shell scripts as its programs. Each call of one adds a line to the file `calls`.
    pub(crate) fn system(root: &Path, user: u32, programs: &[(&str, &str)]) -> System {
        std::fs::create_dir_all(root.join("bin")).unwrap();
        for (name, body) in programs {
            let script = format!("#!/bin/sh\ncd '{}'\necho {name} \"$@\" >>calls\n{body}\n", root.display());
            // A file that this process has had open for writing may be "busy" in the child of another test.
            let write = "printf %s \"$1\" >\"$0\" && command -p chmod +x \"$0\"";
            run(Command::new("sh").args(["-c", write]).arg(root.join("bin").join(name)).arg(script)).unwrap();
        }
        System { test_root: Some(root.to_owned()), user }
    }

    /// The calls since the last look, with the folder of the system left out.
    pub(crate) fn calls(root: &Path) -> Vec<String> {
        let text = std::fs::read_to_string(root.join("calls")).unwrap();
        crate::scratch::remove_file(root.join("calls")).unwrap();
        text.lines().map(|line| line.replace(root.to_str().unwrap(), "")).collect()
    }

    #[test]
    fn a_file_that_a_person_wrote_is_kept() {
        let folder = tempfile::tempdir().unwrap();
        let (file, old) = (folder.path().join("a.service"), folder.path().join("a.service.old"));
        std::fs::write(&file, "mine").unwrap();
        write(&file, MARK).unwrap();
        write(&file, MARK).unwrap();
        remove(&file).unwrap();
        remove(&file).unwrap();
        assert!(!file.exists());
        assert_eq!(std::fs::read_to_string(old).unwrap(), "mine");
    }
}
