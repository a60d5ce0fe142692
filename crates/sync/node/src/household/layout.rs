//! Where the homes of a household are. The *first home* is an ordinary one. The homes of the other people lie inside it, so that
//! they are on the same disk, in the same container volume, and within what a service may write:
//!
//! ```text
//! FIRST/household/.household    marks the folder as ours
//! FIRST/household/NAME/         the home of the person NAME
//! ```

use std::io;
use std::path::{Path, PathBuf};

const FOLDER: &str = "household";

/// Somebody may call a folder of their own `household` and keep unrelated homes in it. This file tells the two apart.
const MARKER: &str = ".household";

/// Whether a folder has the homes of a household. Many ways of copying leave out hidden files, so the marker may be missing. But
/// calotype alone makes a folder of this name inside a home.
fn is_household_folder(folder: &Path) -> io::Result<bool> {
    let is_inside_home = || folder.is_dir() && folder.with_file_name("account.json").is_file();
    Ok(folder.ends_with(FOLDER) && (folder.join(MARKER).try_exists()? || is_inside_home()))
}

/// The file in a person's home with the password of their account, until they have kept their recovery words.
pub const FIRST_PASSWORD: &str = crate::account::KEPT_PASSWORD;

/// The first home and the homes inside it. Every home has one; for most it has no further people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Household {
    first_home: PathBuf,
}

/// The home of somebody who was added to a household.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PersonsHome {
    /// The name of the folder, which is the person's user name.
    pub name: String,
    pub path: PathBuf,
}

impl Household {
    /// The household that this home belongs to, as the first home or as a person's.
    pub fn of(home: &Path) -> Household {
        let folder = home.parent().filter(|folder| is_household_folder(folder).unwrap_or(false));
        let first_home = folder.and_then(Path::parent).unwrap_or(home);

        Household { first_home: first_home.to_owned() }
    }

    /// The name of the person whose home this is; `None` for a first home.
    pub fn person_of(home: &Path) -> Option<String> {
        if Household::of(home).first_home == home {
            return None;
        }
        home.file_name().map(|name| name.to_string_lossy().into_owned())
    }

    pub fn first_home(&self) -> &Path {
        &self.first_home
    }

    /// The folder with the people's homes. It may not exist.
    pub fn folder(&self) -> PathBuf {
        self.first_home.join(FOLDER)
    }

    /// Makes that folder, unless it is there.
    pub fn create_folder(&self) -> io::Result<()> {
        let folder = self.folder();
        platform::private::folder().recursive(true).create(&folder)?;

        let marker =
            platform::private::file().write(true).create(true).truncate(false).open(folder.join(MARKER))?;
        platform::disk::sync(&marker)
    }

    /// The homes inside the first one, by name. Folders whose names begin with a dot are left out: a home can be prepared or
    /// deleted under such a name.
    pub fn people(&self) -> io::Result<Vec<PersonsHome>> {
        let folder = self.folder();
        if !is_household_folder(&folder)? {
            return Ok(Vec::new());
        }

        let mut people = Vec::new();
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().into_string() else {
                continue;
            };
            if !name.starts_with('.') && entry.file_type()?.is_dir() {
                people.push(PersonsHome { name, path: entry.path() });
            }
        }

        people.sort_by(|left, right| left.name.cmp(&right.name));
        Ok(people)
    }
}
