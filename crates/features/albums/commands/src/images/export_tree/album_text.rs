//! album.txt: what the members of an album have typed, for people to read.
//!
//! Its last line is a hash of the rest. A file whose hash does not fit has been edited and stays; the export then goes on in
//! album-2.txt.

use std::io::ErrorKind;
use std::path::Path;

use super::listing::{read_small_file, replace_file};
use crate::images::writing::ImageToWrite;
use commands_core::prelude::*;

const FILE_NAME: &str = album_import::ALBUM_TEXT;
const ID_LABEL: &str = album_import::ALBUM_ID_LABEL;
/// The line with the id is looked for in this many bytes at the start.
const HEAD_BYTES: usize = 64 << 10;
const EDITED_FILES_MAX: usize = 100;

/// The text without its last line. All that members have typed is indented, so that it cannot pass for a line of somebody else.
pub(super) fn compose(node: &Snapshot, album: &Album, images: &[ImageToWrite]) -> String {
    let mut text = format!("Album: {}\n{ID_LABEL} {}\n", clean(album.name()), album.id().hex());
    let mut add_section = |title: &str, lines: String| {
        if !lines.is_empty() {
            text += &format!("\n{title}\n{lines}");
        }
    };

    add_section("Description", indented(album.description().unwrap_or_default(), 2));
    add_section("Members", members(node, album));
    add_section("Comments", images.iter().map(|image| comments(node, album, image)).collect());
    add_section("Chat", album.chat().map(|line| said(node, &line.user, line.at, &line.text, 2)).collect());
    text
}

fn members(node: &Snapshot, album: &Album) -> String {
    let mut lines = String::new();
    for member in album.members() {
        let role = match node.engine.members(album).expected_role(&member.user) {
            Role::None => "former member".to_owned(),
            role => role.to_string(),
        };
        lines += &format!("  {} ({role})\n", clean(&node.name_of(&member.user)));
    }
    lines
}

fn comments(node: &Snapshot, album: &Album, image: &ImageToWrite) -> String {
    let mut lines = String::new();
    for comment in album.comments(&image.hash) {
        lines += &said(node, &comment.user, comment.note.at, &comment.note.value.unwrap_or_default(), 4);
    }
    if lines.is_empty() { lines } else { indented(&image.file.name, 2) + &lines }
}

/// `2024-07-14 18:30 bob: text`. Further lines of the text are indented more.
fn said(node: &Snapshot, user: &UserId, at_ms: u64, text: &str, indent: usize) -> String {
    let time = terminal::time::date_and_time(&rfc3339(at_ms));
    let (first_line, rest) = text.split_once('\n').unwrap_or((text, ""));

    let head = format!("{time} {}: {first_line}", clean(&node.name_of(user)));
    indented(&head, indent) + &indented(rest, indent + 4)
}

fn indented(text: &str, indent: usize) -> String {
    let margin = " ".repeat(indent);
    text.lines().map(|line| format!("{margin}{}\n", terminal::clean::clean_uncut(line))).collect()
}

fn last_line(text: &[u8]) -> String {
    format!("\nWritten by calotype ({})\n", &blake3::hash(text).to_hex()[..16])
}

fn is_unedited(file: &[u8]) -> bool {
    let (text, ending) = file.split_at(file.len().saturating_sub(last_line(&[]).len()));
    ending == last_line(text).as_bytes()
}

/// Writes the text into the album's folder. Returns the names of the edited files that it has passed over.
pub(super) fn write(folder: &Path, text: &str) -> Result<Vec<String>> {
    let content = format!("{text}{}", last_line(text.as_bytes()));
    let mut edited = Vec::new();
    let mut name = FILE_NAME.to_owned();

    while edited.len() <= EDITED_FILES_MAX {
        let is_ours = match read_small_file(&folder.join(&name)) {
            Ok(there) if there == content.as_bytes() => return Ok(edited),
            Ok(there) => is_unedited(&there),
            Err(error) => error.kind() == ErrorKind::NotFound,
        };
        if is_ours {
            replace_file(folder, &name, content.as_bytes())?;
            return Ok(edited);
        }

        edited.push(name);
        name = format!("album-{}.txt", edited.len() + 1);
    }

    let message = format!("cannot write {}", folder.join(FILE_NAME).display());
    Err(Failure::new(Code::Denied, message, "check the folder's permissions, or move the edited files away"))
}

/// The album that the album.txt of a folder names, however an editor has saved it.
pub(super) fn album_of(folder: &Path) -> Option<AlbumId> {
    let bytes = read_small_file(&folder.join(FILE_NAME)).ok()?;

    // The line is ASCII, so it is the same in every encoding, but for the zeros of UTF-16.
    let ascii = bytes.into_iter().take(HEAD_BYTES).filter(|byte| byte.is_ascii() && *byte != 0);
    let head: String = ascii.map(char::from).collect();

    let id = head.split(['\n', '\r']).find_map(|line| line.trim_start().strip_prefix(ID_LABEL))?;
    AlbumId::from_hex(id.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edited_files_are_passed_over_up_to_the_limit() {
        let folder = tempfile::tempdir().unwrap();
        let edit = |name: &str| std::fs::write(folder.path().join(name), "mine").unwrap();
        edit(FILE_NAME);
        for number in 2..=EDITED_FILES_MAX {
            edit(&format!("album-{number}.txt"));
        }
        assert_eq!(write(folder.path(), "text").unwrap().len(), EDITED_FILES_MAX);

        edit(&format!("album-{}.txt", EDITED_FILES_MAX + 1));
        assert_eq!(write(folder.path(), "text").unwrap_err().code, Code::Denied);
    }
}
