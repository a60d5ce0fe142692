//! `export --as 'weekend-##'`: names that number the files of a delivery.

use super::file_names::make_portable;
use crate::notes::rename_image::numbered;
use commands_core::prelude::*;

/// Leaves room for a number and an ending within the longest name of a file.
const PATTERN_BYTES_MAX: usize = 200;

/// The stem of the names, with a run of `#` for the number.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NamePattern(String);

impl NamePattern {
    /// Errors: `usage` for a text that is no name of a file.
    pub fn new(typed: &str) -> Result<Self> {
        let pattern = typed.trim();
        let why = if pattern.contains(['/', '\\']) {
            "has a slash, but the files are written into one folder"
        } else if pattern.is_empty() || pattern.starts_with('.') {
            "would give files without a name"
        } else if pattern.len() > PATTERN_BYTES_MAX {
            "is too long"
        } else {
            return Ok(NamePattern(pattern.to_owned()));
        };
        Err(Failure::new(
            Code::Usage,
            format!("the name {typed:?} {why}"),
            "write a name such as 'weekend-##'",
        ))
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }

    /// The name for one of `count` files. It keeps the ending of `own_name` in small letters, since that tells its type.
    pub fn file_name(&self, number: usize, count: usize, own_name: &str) -> String {
        let own_ending = own_name.rfind('.').map_or("", |dot| &own_name[dot..]).to_lowercase();

        // An ending that was typed, as in `weekend-##.jpg`, would be wrong for a video.
        let is_ending = |ending: &str| album_import::IMAGE_ENDINGS.contains(&&*ending.to_lowercase());
        let stem = self
            .0
            .rsplit_once('.')
            .filter(|(_, ending)| is_ending(ending))
            .map_or(&*self.0, |(stem, _)| stem);

        // The pattern may have come over the control socket, and so have passed no check.
        make_portable(&format!("{}{own_ending}", numbered(stem, number, count)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_gives_names_of_files_and_never_a_path() {
        let name = |pattern: &str, own_name| NamePattern::new(pattern).unwrap().file_name(3, 12, own_name);
        assert_eq!(name("weekend-###", "IMG_1.JPG"), "weekend-003.jpg");
        assert_eq!(name("weekend", "a.b.mp4"), "weekend-03.mp4");
        assert_eq!(name("# club.JPG", "a.mov"), "03 club.mov");
        assert_eq!(name("c:<#>", "a.jpg"), "c__03_.jpg");

        for wrong in ["../#", "/tmp/#", "a\\#", "..", " ", &"x".repeat(PATTERN_BYTES_MAX + 1)] {
            assert_eq!(NamePattern::new(wrong).unwrap_err().code, Code::Usage, "{wrong}");
        }
        assert!(NamePattern::new(&"x".repeat(PATTERN_BYTES_MAX)).is_ok());
        assert!(!NamePattern("../a\\#".to_owned()).file_name(1, 1, "a.jpg").contains(['/', '\\']));
    }
}
