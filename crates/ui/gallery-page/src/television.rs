//! The page of a television. Its scripts are ES5 and no modules, so they are served as they are written.

use std::sync::LazyLock;

use super::{FILES, PageFile, languages, text_of};

/// Where the page's files are within `assets/`.
pub(super) const FOLDER: &str = "tv/";

/// The catalogs, with only the texts of this page.
static CATALOGS: LazyLock<Vec<(&str, String)>> = LazyLock::new(|| {
    let paths = FILES.iter().map(|(path, _)| *path).filter(|path| path.starts_with(FOLDER));
    languages::catalogs_for(paths.map(text_of))
});

/// The file with this path, if it belongs to a TV's page. The empty path is the page itself.
pub fn file(path: &str) -> Option<PageFile> {
    if let Some(wanted) = path.strip_prefix("languages/") {
        let (_, script) = CATALOGS.iter().find(|(name, _)| *name == wanted)?;
        return Some(PageFile::script(script.clone()));
    }

    match path {
        "" => super::file("tv/page.html"),
        _ if path == "icon.svg" || path.starts_with(FOLDER) => super::file(path),
        _ => None,
    }
}
