//! Finds or makes the files that a story's `/addImage` names, so that a story plays from any folder and needs no files of its own.
//!
//! Lines are typed in a temporary folder, so that whatever they write is removed with it. A relative path that is not there is
//! looked for among the user's files, and then among the sample photos. If it is nowhere, a picture is painted for it.

use std::path::{Component, Path, PathBuf};

use crate::doors::demo::pictures::{self, Seed};
use crate::doors::demo::process::io_failure;
use crate::doors::demo::samples;
use cli::api::{AddClassic, Result};
use cli::bare;
use cli::command_line;
use cli::command_line::TypedLine;

/// The flags of `/addImage` whose values are no files.
const FLAGS_WITH_NAMES: [&str; 3] = ["--as", "--album", "-a"];

pub(crate) struct StoryFiles {
    /// The temporary folder in which lines are typed.
    pub typing_dir: PathBuf,
    /// Where the user's own files are looked for: beside the story, and in the current folder.
    pub own_dirs: Vec<PathBuf>,
    /// The folder that `~` stands for. The peers themselves have another one.
    pub user_home: Option<PathBuf>,
}

/// A line whose files are there.
pub(crate) struct PreparedLine {
    pub text: String,
    /// The paths for which pictures were painted.
    pub made_up: Vec<String>,
}

impl StoryFiles {
    pub(crate) fn prepare(&self, line: &str) -> Result<PreparedLine> {
        let mut prepared = PreparedLine { text: line.to_owned(), made_up: Vec::new() };
        let Ok(TypedLine::Command(words)) = command_line::read(line) else { return Ok(prepared) };
        if bare::command_named(&words[0]) != Some("add-image") {
            return Ok(prepared);
        }

        // `/addImage NAME HASH SIZE` adds an entry without a file.
        if matches!(AddClassic::of_words(&words[1..]), Ok(Some(_))) {
            return Ok(prepared);
        }

        let mut new_words = words.clone();
        for (position, word) in words.iter().enumerate().skip(1) {
            let is_path = !word.starts_with('-') && !FLAGS_WITH_NAMES.contains(&words[position - 1].as_str());
            if !is_path {
                continue;
            }

            if let Some(path) = self.own_file(word) {
                new_words[position] = path.to_string_lossy().into_owned();
            } else if self.make_if_missing(word)? {
                prepared.made_up.push(word.clone());
            }
        }

        if new_words != words {
            let quoted: Vec<String> = new_words.iter().map(|word| terminal::quote_if_needed(word)).collect();
            prepared.text = format!("/{}", quoted.join(" "));
        }
        Ok(prepared)
    }

    /// The full path, if a word means a file, a folder or a pattern among the user's own files.
    fn own_file(&self, word: &str) -> Option<PathBuf> {
        if let Ok(in_home) = Path::new(word).strip_prefix("~") {
            return Some(self.user_home.as_ref()?.join(in_home));
        }

        // Of a pattern only the folder before it can exist.
        let fixed_part: PathBuf =
            Path::new(word).iter().take_while(|part| !is_pattern(&part.to_string_lossy())).collect();
        let is_inside = is_below_folder(word) && !fixed_part.as_os_str().is_empty();
        if is_inside && self.typing_dir.join(&fixed_part).exists() {
            return None;
        }
        self.own_dirs.iter().find(|dir| dir.join(&fixed_part).exists()).map(|dir| dir.join(word))
    }

    /// Writes a sample photo or a painted picture to a path that has no file yet. Returns whether it has painted one.
    fn make_if_missing(&self, word: &str) -> Result<bool> {
        let path = self.typing_dir.join(word);
        if !is_below_folder(word) || is_pattern(word) || path.exists() || pictures::format_of(&path).is_none()
        {
            return Ok(false);
        }

        if let Some(bytes) = samples::named(word) {
            pictures::write(&path, bytes)?;
            return Ok(false);
        }

        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder)
                .map_err(|error| io_failure(&format!("make up {word}"), &error))?;
        }
        pictures::paint_one(&path, seed_of(word))?;
        Ok(true)
    }
}

/// Whether a path is relative, and does not lead out of the folder at which it starts.
fn is_below_folder(word: &str) -> bool {
    Path::new(word).components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
}

fn is_pattern(word: &str) -> bool {
    word.contains(['*', '?'])
}

/// Each path has a picture of its own, and the same one in every run.
fn seed_of(word: &str) -> Seed {
    let [a, b, c, d, ..] = *blake3::hash(word.as_bytes()).as_bytes();
    Seed(u32::from_le_bytes([a, b, c, d]) % Seed::END)
}
