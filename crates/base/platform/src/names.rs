//! How people write paths. Code that reads what they type takes a [`Style`], so that both styles are tested on every system.

/// A way to write paths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// `/home/anna/my\ photos`: a backslash keeps the next character, and capital letters matter.
    Unix,
    /// `"C:\my photos"`, `\\nas\photos`: a backslash parts folders as a slash does, and capital letters do not matter.
    Windows,
}

impl Style {
    /// That of this system.
    pub const HERE: Style = if cfg!(windows) { Style::Windows } else { Style::Unix };

    /// The characters that part folders; the usual one first.
    pub fn separators(self) -> &'static [char] {
        match self {
            Style::Unix => &['/'],
            Style::Windows => &['\\', '/'],
        }
    }

    /// The last part of a path.
    pub fn last_part(self, path: &str) -> &str {
        path.rsplit(self.separators()).next().unwrap_or_default()
    }

    /// A name without a slash that somebody else has chosen, as it may be joined to a folder. On Windows `C:a.jpg` would lead out of
    /// the folder, and `10:30.jpg` would be a hidden stream of the file `10`.
    pub fn file_name(self, name: &str) -> String {
        match self {
            Style::Unix => name.to_owned(),
            Style::Windows => fit_for_windows(name),
        }
    }

    /// Whether a path begins at the root, with a drive, or with a server.
    pub fn is_absolute(self, path: &str) -> bool {
        match (self, path.as_bytes()) {
            (Style::Unix, [b'/', ..]) | (Style::Windows, [b'\\', b'\\', ..]) => true,
            (Style::Windows, [drive, b':', b'\\' | b'/', ..]) => drive.is_ascii_alphabetic(),
            _ => false,
        }
    }
}

/// Changes a name so that Windows takes it (Microsoft, "Naming Files, Paths, and Namespaces"): no reserved
/// character, no dot or space at the end, no name of a device before the first dot.
fn fit_for_windows(name: &str) -> String {
    let is_reserved = |c: char| c.is_control() || "<>:\"/\\|?*".contains(c);
    let mut name: String = name.chars().map(|c| if is_reserved(c) { '_' } else { c }).collect();
    let end = name.trim_end_matches(['.', ' ']).len();
    name.replace_range(end.., &"_".repeat(name.len() - end));
    let stem = name.split('.').next().unwrap_or_default().trim_end();
    if is_windows_device(stem) {
        name.insert(stem.len(), '_');
    }
    name
}

/// Whether Windows takes this name for one of its devices, such as `CON` or `COM1`, whatever ending follows.
fn is_windows_device(stem: &str) -> bool {
    let stem = stem.to_ascii_uppercase();
    let port_number = stem.strip_prefix("COM").or(stem.strip_prefix("LPT"));
    let is_one_digit = |text: &str| {
        let mut chars = text.chars();
        chars.next().is_some_and(|c| c.is_ascii_digit() || "¹²³".contains(c)) && chars.next().is_none()
    };
    matches!(&*stem, "CON" | "PRN" | "AUX" | "NUL" | "CONIN$" | "CONOUT$")
        || port_number.is_some_and(is_one_digit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_any_name_is_made_in_its_folder() {
        let dir = tempfile::tempdir().unwrap();
        let names = ["C:a.jpg", "C:..", "10:30.jpg", r"..\a.jpg", "who?.jpg", "NUL", "aux.jpg", "dot."];
        for name in names.map(|name| Style::HERE.file_name(name)) {
            let path = dir.path().join(&name);
            std::fs::write(&path, "x").unwrap();
            assert!(
                dir.path().read_dir().unwrap().any(|entry| entry.unwrap().file_name() == *name),
                "{name}"
            );
            assert_eq!(Style::HERE.last_part(path.to_str().unwrap()), name);
        }
    }
}
