//! `add-image --chapters`: makes a chapter of each folder.

use commands_core::prelude::*;
use commands_core::selection::select::{checked_title, refuse_further_chapters};
use crdt::note::Note;
use crdt::order::{Chapter, is_same_title};
use terminal::order::compare_names;

use super::sources::Sources;
use super::words::ToldFile;

/// The files of each folder, by its name.
pub(super) type FolderChapters = BTreeMap<String, Vec<BlobHash>>;

/// How far below a typed path the folders lie that become chapters. Of a single folder it is the subfolders.
pub(super) fn depth_below(paths: &[PathBuf]) -> usize {
    usize::from(matches!(paths, [path] if path.is_dir()))
}

pub(super) fn by_folder(sources: &Sources, files: &[ToldFile], depth: usize) -> FolderChapters {
    let mut folders = FolderChapters::new();
    for file in files {
        if let Some(folder) = sources.folder_names(&file.path).into_iter().nth(depth) {
            folders.entry(folder).or_default().push(file.hash);
        }
    }

    // A folder without subfolders is a chapter itself.
    if folders.is_empty() && depth > 0 { by_folder(sources, files, 0) } else { folders }
}

/// Numbered folders are in their owner's order. Others, such as April and March, go by the date of their first photo.
fn sort_folders(folders: &mut [(String, Vec<BlobHash>)], new_facts: &[Fact]) {
    folders.sort_by(|(one, _), (other, _)| compare_names(one, other));
    if folders.iter().all(|(name, _)| name.starts_with(|first: char| first.is_ascii_digit())) {
        return;
    }

    let dates: BTreeMap<BlobHash, &str> = new_facts
        .iter()
        .filter_map(|fact| match fact {
            Fact::Image(image) => Some((image.hash, image.taken.as_deref()?)),
            _ => None,
        })
        .collect();
    folders.sort_by_cached_key(|(_, files)| {
        let first_date = files.iter().filter_map(|file| dates.get(file).copied()).min();
        (first_date.is_none(), first_date)
    });
}

/// New chapters come last. What members have arranged stays, as with all else that an import brings.
pub(super) fn plan(
    node: &Snapshot,
    album: &Album,
    folders: FolderChapters,
    new_facts: &[Fact],
) -> Result<Vec<Note>> {
    let mut folders = Vec::from_iter(folders);
    sort_folders(&mut folders, new_facts);

    let pen = node::timeline::new_pen(node);
    let mut chapters = if folders.is_empty() { Vec::new() } else { album.chapters() };
    let (mut notes, mut placed) = (Vec::new(), BTreeSet::new());

    for (folder, mut files) in folders {
        files.retain(|file| album.noted(file, crdt::note::Field::Position).is_none() && placed.insert(*file));
        if files.is_empty() {
            continue;
        }

        let title = checked_title(&folder)
            .map_err(|failure| Failure { message: format!("{folder}: {}", failure.message), ..failure })?;
        let number = chapters
            .iter()
            .position(|chapter| is_same_title(&chapter.title, &title))
            .unwrap_or(chapters.len());
        if number == chapters.len() {
            refuse_further_chapters(number + 1)?;
            let no_room = |error: crdt::order::NoRoom| {
                Failure::new(Code::TooLarge, error.to_string(), "add them without --chapters")
            };
            let (chapter, making) = Chapter::make(&title, chapters.last(), None, &pen).map_err(no_room)?;
            chapters.push(chapter);
            notes.extend(making);
        }
        notes.extend(album.put_into_chapter(&files, Some(&chapters[number]), &pen));
    }
    Ok(notes)
}
