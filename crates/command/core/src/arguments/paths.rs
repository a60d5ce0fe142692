//! Paths as people type them: with `~`, patterns, or as `file://` links of dropped files. They are made absolute where the
//! command is typed, because the node that gets the request may run in another folder.

use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};

use messages::{Code, Failure};
use platform::names::Style;

use crate::arguments::context::Context;
use crate::arguments::spaced_names::{file_extension, find_spaced_name, spaced_name_failure};
use crate::command::Result;

/// Makes a path absolute; the file need not exist.
/// Errors: `usage` for a path that is not text.
pub fn resolve_path(word: &OsStr, context: &Context<'_>) -> Result<PathBuf> {
    let path = make_absolute(Path::new(&meant_path(Style::HERE, word)), context);
    if path.to_str().is_none() {
        let hint = "rename it first";
        return Err(Failure::new(Code::Usage, format!("the path {} is not UTF-8", path.display()), hint));
    }
    Ok(path)
}

/// Returns all files and folders that the typed words mean: absolute, with patterns expanded, in order, each once.
///
/// A word that matches nothing is kept as it is, so that the report can name it, unless nothing else is left.
/// Errors: `not_found` if no word matches anything. The paths need not be text: see [`any_encoding`].
pub fn resolve_paths(words: &[OsString], context: &Context<'_>) -> Result<Vec<PathBuf>> {
    let mut paths: Vec<PathBuf> = Vec::new();
    let mut missing = Vec::new();
    for word in words {
        let path = make_absolute(Path::new(&meant_path(Style::HERE, word)), context);
        let files = if path.symlink_metadata().is_ok() { vec![path.clone()] } else { files_matching(&path) };
        if files.is_empty() {
            missing.push((word, path.clone()));
            paths.push(path);
        } else {
            paths.extend(files);
        }
    }
    if missing.len() == words.len()
        && let Some((word, path)) = missing.first()
    {
        return Err(no_match(word, path));
    }
    let mut known_paths = std::collections::BTreeSet::new();
    paths.retain(|path| known_paths.insert(path.clone()));
    Ok(paths)
}

/// Whether a typed word is the path of a file or folder, or a pattern that matches one.
pub fn exists(word: &str, context: &Context<'_>) -> bool {
    let path = make_absolute(Path::new(&meant_path(Style::HERE, word.as_ref())), context);
    let is_there = || path.symlink_metadata().is_ok();
    let matches_some = || is_pattern(Path::new(word)) && !files_matching(&path).is_empty();

    !word.is_empty() && (is_there() || matches_some())
}

/// Errors: `not_found` if some of the words together are a path that exists, although not each of them is.
pub fn refuse_split_path(words: &[OsString], context: &Context<'_>) -> Result<()> {
    let Some(words) = several_texts(words) else { return Ok(()) };

    match find_spaced_name(&words, |text| exists(text, context)) {
        Some(path) => Err(spaced_name_failure(&path)),
        None => Ok(()),
    }
}

/// Refuses `Photos 2042` if only `Photos` exists. The other word may be a misspelt part of the folder's name, or an album, and in
/// both cases the wrong people would get the photos. A missing `a.jpg` or `/media/card` is plainly a path of its own.
/// Errors: `not_found`.
pub fn refuse_stray_word(words: &[OsString], context: &Context<'_>) -> Result<()> {
    let Some(words) = several_texts(words) else { return Ok(()) };

    let is_stray = |word: &str| {
        let first_part = word.split(std::path::is_separator).next().unwrap_or_default();
        let is_bare = !first_part.is_empty() && !first_part.contains([':', '*', '?']);
        is_bare && file_extension(first_part).is_none() && !exists(first_part, context)
    };

    for pair in words.windows(2) {
        for (word, neighbour) in [(&pair[0], &pair[1]), (&pair[1], &pair[0])] {
            if is_stray(word) && exists(neighbour, context) {
                let message = format!("there is no file or folder {word}, so nothing was added");
                let name = terminal::quote_if_needed(&pair.join(" "));
                let hint =
                    format!("if {name} is one name, check its spelling; otherwise leave that word out");
                return Err(Failure::new(Code::NotFound, message, hint));
            }
        }
    }
    Ok(())
}

/// `None` for a single word. Also if a word is not UTF-8, because then a shell has expanded a pattern.
fn several_texts(words: &[OsString]) -> Option<Vec<String>> {
    let texts: Option<Vec<String>> = words.iter().map(|word| word.to_str().map(str::to_owned)).collect();
    texts.filter(|texts| texts.len() > 1)
}

/// Makes the path of a file that is to be read absolute. It may be a pattern, since the shells of Windows expand none.
/// Errors: `usage` if several files match.
pub fn resolve_one_file(typed: &Path, context: &Context<'_>) -> Result<PathBuf> {
    let path = make_absolute(typed, context);
    match &files_matching(&path)[..] {
        [] => Ok(path),
        [file] => Ok(file.clone()),
        files => {
            let message =
                format!("{} files match {}, and only one can be read", files.len(), typed.display());
            Err(Failure::new(Code::Usage, message, format!("name one, such as {}", files[0].display())))
        }
    }
}

/// Makes a path absolute without touching the disk: `~` becomes the user's home folder, and a relative path starts at
/// the folder where the command was typed.
pub fn make_absolute(path: &Path, context: &Context<'_>) -> PathBuf {
    let mut after_first = path.components();
    let path = match (after_first.next(), context.user_home) {
        (Some(Component::Normal(first)), Some(home)) if first == "~" => home.join(after_first.as_path()),
        _ => context.cwd.join(path),
    };
    // On Windows `D:a.jpg` starts at the current folder of that drive.
    let path = if path.has_root() { path } else { std::path::absolute(&path).unwrap_or(path) };
    path.components().filter(|component| *component != Component::CurDir).collect()
}

/// Patterns that are compared with whole paths, as those of `--exclude` are. `~` and a `file://` link mean what they mean in a path.
pub fn resolve_patterns(words: &[String], context: &Context<'_>) -> Vec<String> {
    let resolve = |word: &String| {
        let path = PathBuf::from(meant_path(Style::HERE, word.as_ref()));
        let (Ok(rest), Some(home)) = (path.strip_prefix("~"), context.user_home) else {
            return path.display().to_string();
        };
        // A bracket or a star in the name of the home folder stands for itself.
        let home = glob::Pattern::escape(&home.to_string_lossy());
        Path::new(&home).join(rest).display().to_string()
    };
    words.iter().map(resolve).collect()
}

fn is_pattern(path: &Path) -> bool {
    path.to_str().is_some_and(|text| text.contains(['*', '?', '[']))
}

/// The files that match a path with a pattern in it, sorted. A name that exists is no pattern. The crate `glob` only matches the names:
/// its own search panics at a name that is not UTF-8.
fn files_matching(path: &Path) -> Vec<PathBuf> {
    let mut found = vec![PathBuf::new()];
    for part in path.iter() {
        let matches = |path: &PathBuf| match part.to_str() {
            Some("**") => folders_from(path.clone()),
            Some(pattern) if is_pattern(Path::new(part)) && !is_name_in(path, part) => {
                entries_matching(path, pattern)
            }
            _ => vec![path.join(part)],
        };
        found = found.iter().flat_map(matches).collect();
    }
    found.retain(|path| path.symlink_metadata().is_ok());
    found.sort_by(|one, other| terminal::order::compare_paths(one, other));
    found
}

/// A Windows path may begin with `\\?\C:`, which is in no folder.
fn is_name_in(folder: &Path, name: &OsStr) -> bool {
    folder.as_os_str().is_empty() || folder.join(name).symlink_metadata().is_ok()
}

fn entries_matching(folder: &Path, pattern: &str) -> Vec<PathBuf> {
    let Ok(pattern) = glob::Pattern::new(pattern) else { return Vec::new() };
    let options = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::default() };
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let fits = |name: &OsStr| pattern.matches_with(&node::images::name_text::name_as_text(name), options);
    entries.filter(|entry| fits(&entry.file_name())).map(|entry| entry.path()).collect()
}

/// A folder and all folders below it, each once however links lead to it.
fn folders_from(first: PathBuf) -> Vec<PathBuf> {
    let (mut folders, mut unvisited, mut true_paths) =
        (Vec::new(), vec![first], std::collections::BTreeSet::new());
    while let Some(path) = unvisited.pop() {
        if path.is_dir() && path.canonicalize().is_ok_and(|true_path| true_paths.insert(true_path)) {
            unvisited.extend(entries_matching(&path, "*"));
            folders.push(path);
        }
    }
    folders
}

/// For serde, which refuses paths that are not UTF-8: such a path travels as its bytes, and any other as text.
pub mod any_encoding {
    use std::ffi::OsString;
    use std::path::PathBuf;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum SentPath {
        Text(String),
        Bytes(OsString),
    }

    pub fn serialize<S: Serializer>(paths: &[PathBuf], serializer: S) -> Result<S::Ok, S::Error> {
        let sent =
            |path: &PathBuf| OsString::from(path).into_string().map_or_else(SentPath::Bytes, SentPath::Text);
        serializer.collect_seq(paths.iter().map(sent))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<PathBuf>, D::Error> {
        let path = |sent| match sent {
            SentPath::Text(text) => PathBuf::from(text),
            SentPath::Bytes(bytes) => PathBuf::from(bytes),
        };
        Ok(Vec::deserialize(deserializer)?.into_iter().map(path).collect())
    }
}

fn no_match(word: &OsStr, path: &Path) -> Failure {
    let word = word.display();
    let in_hint = |folder: &Path| folder.display().to_string();

    if is_pattern(path) {
        let folder = in_hint(path.parent().unwrap_or(path));
        Failure::new(Code::NotFound, format!("no file matches {word}"), format!("check what is in {folder}"))
    } else {
        let hint = match path.ancestors().skip(1).find(|p| p.is_dir()) {
            Some(folder) => format!("{} exists; check the rest of the path", in_hint(folder)),
            None => "check the path".to_owned(),
        };
        Failure::new(Code::NotFound, format!("there is no file or folder {word}"), hint)
    }
}

/// The path that a typed word stands for.
pub fn meant_path(style: Style, word: &OsStr) -> OsString {
    let path = without_file_scheme(word);
    let Some(text) = path.to_str().filter(|_| style == Style::Windows) else { return path };
    match (text.strip_prefix('/'), text.strip_suffix('"')) {
        // `file:///C:/a.jpg`
        (Some(rest), _) if style.is_absolute(rest) => rest.into(),
        // `file://nas/photos/a.jpg`
        (None, _) if path != word && !style.is_absolute(text) => format!("//{text}").into(),
        // Of `"C:\my photos\"` a program gets `C:\my photos"`. No name has a quote there.
        (_, Some(folder)) => format!("{folder}\\").into(),
        _ => path,
    }
}

/// The path of a `file://` link, as file managers drop it; any other word unchanged.
fn without_file_scheme(word: &OsStr) -> OsString {
    let Some(address) = word.to_str().and_then(|w| w.strip_prefix("file://")) else {
        return word.to_owned();
    };
    let encoded_path = address.strip_prefix("localhost").unwrap_or(address);
    let path = percent_encoding::percent_decode_str(encoded_path).collect();
    String::from_utf8(path).map(OsString::from).unwrap_or_else(|_| word.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::flags::GlobalFlags;
    use crate::settings::Settings;

    fn with_context(cwd: &Path, check: impl FnOnce(&Context<'_>)) {
        let (flags, settings) = (GlobalFlags::default(), Settings::default());
        let user_home = Some(Path::new("/home/alice"));
        check(&Context::new(&flags, &settings, cwd, user_home));
    }

    #[test]
    fn single_paths_become_absolute() {
        with_context(Path::new("/here"), |at| {
            let check = |word: &str, expect: &str| {
                assert_eq!(resolve_path(OsStr::new(word), at).unwrap(), Path::new(expect), "{word}");
            };
            check("a.jpg", "/here/a.jpg");
            check("./a.jpg", "/here/a.jpg");
            check("../a.jpg", "/here/../a.jpg");
            check("/a.jpg", "/a.jpg");
            check("~", "/home/alice");
            check("~/a.jpg", "/home/alice/a.jpg");
            check("~a.jpg", "/here/~a.jpg");
            check("file:///home/a%20b.jpg", "/home/a b.jpg");
            check("file://localhost/a.jpg", "/a.jpg");
            check("file:///100%", "/100%");
            check("file:///100%zz", "/100%zz");
        });
    }

    #[test]
    fn a_pattern_may_begin_with_the_home_folder() {
        let (flags, settings) = (GlobalFlags::default(), Settings::default());
        let context = Context::new(&flags, &settings, Path::new("/here"), Some(Path::new("/home/[a]")));
        for (word, meant) in [
            ("~/card/*.CR3", "/home/[[]a[]]/card/*.CR3"),
            ("file:///a%20b", "/a b"),
            ("~*", "~*"),
            ("a/~", "a/~"),
        ] {
            assert_eq!(Path::new(&resolve_patterns(&[word.to_owned()], &context)[0]), Path::new(meant));
        }
    }

    #[test]
    fn links_and_quoted_folders_of_windows() {
        let check = |word: &str, path: &str| assert_eq!(meant_path(Style::Windows, word.as_ref()), path);
        check("file:///C:/my%20photos/a.jpg", "C:/my photos/a.jpg");
        check("file://nas/photos/a.jpg", "//nas/photos/a.jpg");
        check(r#"C:\my photos""#, r"C:\my photos\");
        for plain in [r"\\nas\photos", r"pics\a.jpg", "/pics"] {
            check(plain, plain);
        }
        assert_eq!(meant_path(Style::Unix, "a\"".as_ref()), "a\"");
    }

    #[test]
    fn a_pattern_may_stand_for_one_file() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("trip [2019]");
        std::fs::create_dir(&folder).unwrap();
        for name in ["a.jpg", "b.jpg"] {
            std::fs::write(folder.join(name), b"x").unwrap();
        }
        with_context(&folder, |at| {
            let file = |word: &str| resolve_one_file(Path::new(word), at);
            assert_eq!(file("a*").unwrap(), folder.join("a.jpg"));
            assert_eq!(file("no*").unwrap(), folder.join("no*"));
            assert_eq!(file("*.jpg").unwrap_err().message, "2 files match *.jpg, and only one can be read");
        });
    }

    #[test]
    fn patterns_and_missing_files() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["b.jpg", "a.jpg", ".hidden.jpg", "x[1].jpg", "c.png"] {
            std::fs::write(dir.path().join(name), b"x").unwrap();
        }
        with_context(dir.path(), |at| {
            let names = |words: &[&str]| {
                let words: Vec<OsString> = words.iter().map(OsString::from).collect();
                resolve_paths(&words, at).map(|found| {
                    found
                        .iter()
                        .map(|p| p.file_name().unwrap().to_str().unwrap().to_owned())
                        .collect::<Vec<_>>()
                })
            };
            assert_eq!(names(&["*.jpg"]).unwrap(), ["a.jpg", "b.jpg", "x[1].jpg"]);
            assert_eq!(names(&["b.jpg", "*.jpg"]).unwrap(), ["b.jpg", "a.jpg", "x[1].jpg"]);
            assert_eq!(names(&["x[1].jpg"]).unwrap(), ["x[1].jpg"]);
            assert_eq!(names(&["?.png"]).unwrap(), ["c.png"]);
            assert_eq!(names(&["a.jpg", "no.jpg"]).unwrap(), ["a.jpg", "no.jpg"]);
            let failure = names(&["*.gif"]).unwrap_err();
            assert_eq!((failure.code, failure.message.as_str()), (Code::NotFound, "no file matches *.gif"));
            let failure = names(&["no.jpg", "*.gif"]).unwrap_err();
            assert_eq!(failure.message, "there is no file or folder no.jpg");
            assert!(failure.hint.contains("exists; check the rest of the path"), "{}", failure.hint);
        });
    }
}
