//! Imports the files that the paths of `add-image` mean: those on the disk, then those in ZIP archives, all under one bar.

use std::path::Path;
use std::sync::Arc;

use album_import::library::{Archives, FoundWords, SentFolders, Surroundings, WordsReader, archives_at};
use album_import::{EXCLUDED, Exclusions, Import, ImportedFile, failed_file};
use node::images::name_text::name_as_text;

use super::{AddedImages, list_files};
use crate::images::importing::{Outcomes, import_part};
use commands_core::prelude::*;

/// Where the files of one import come from.
pub(super) struct Sources {
    /// The files and folders that were named, without the archives.
    named: BTreeSet<PathBuf>,
    files: Vec<PathBuf>,
    /// The libraries of other programs in which some of these lie.
    pub(super) libraries: BTreeSet<PathBuf>,
    archive_paths: Vec<PathBuf>,
    archives: Arc<Archives>,
    exclusions: Exclusions,
    reader: Arc<WordsReader>,
    /// What they are unpacked into.
    _folder: Option<tempfile::TempDir>,
}

impl Sources {
    /// Searches the folders and opens the archives. What cannot be imported is in the report. It blocks.
    pub(super) fn find(
        mut paths: Vec<PathBuf>,
        exclusions: Exclusions,
        sent: Option<SentFolders>,
        home: &Path,
    ) -> Result<(Sources, AddedImages)> {
        let found: Vec<PathBuf> = paths.iter().flat_map(|path| archives_at(path)).collect();
        let in_folders: Vec<&Path> =
            found.iter().filter(|it| !paths.contains(it)).filter_map(|it| it.parent()).collect();
        paths.retain(|path| !found.contains(path));
        let mut report = AddedImages::default();
        let files = list_files(&paths, &|path| exclusions.excludes(path), &mut report);
        // Such a folder need have no image of its own.
        report.failed.retain(|failed| !in_folders.contains(&Path::new(&failed.path)));
        report.passed_over.retain(|_, paths| {
            paths.retain(|path| !found.iter().any(|archive| archive == Path::new(path)));
            !paths.is_empty()
        });
        let (mut archives, mut folder) = (Archives::default(), None);
        if !found.is_empty() {
            let made = platform::private::temp_folder(&home.join("tmp")).map_err(|error| {
                Failure::new(
                    Code::DiskFull,
                    format!("cannot make a folder to unpack into: {error}"),
                    "free some space",
                )
            })?;
            let failed;
            (archives, failed) = Archives::open(found.clone(), made.path().to_owned());
            report.failed.extend(failed);
            for found in archives.take_not_unpacked() {
                report.note_found(found, &|path| exclusions.excludes(&origin_of(&archives, path)));
            }
            folder = Some(made);
        }
        let on_disk = || Surroundings::Disk(paths.iter().filter(|path| path.is_dir()).cloned().collect());
        let surroundings = sent.map_or_else(on_disk, Surroundings::Sent);
        let (named, archives) = (paths.into_iter().collect(), Arc::new(archives));
        let reader = Arc::new(WordsReader::within(Arc::clone(&archives), surroundings));
        let libraries = files.iter().filter_map(|file| reader.library_of(file)).collect();
        Ok((
            Sources {
                named,
                files,
                libraries,
                archive_paths: found,
                archives,
                exclusions,
                reader,
                _folder: folder,
            },
            report,
        ))
    }

    /// For a file that was imported.
    pub(super) fn library_of(&self, file: &Path) -> Option<PathBuf> {
        self.reader.library_of(file)
    }

    pub(super) fn file_count(&self) -> usize {
        self.files.len() + self.archives.entry_count()
    }

    /// Returns what became of each file, and their words.
    pub(super) async fn import(
        &mut self,
        import: Import,
        report: &mut AddedImages,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> (Outcomes, FoundWords) {
        let import = Arc::new(import.reporting_to(progress_sender).with_words(Arc::clone(&self.reader)));
        let (total, loose_count) = (self.file_count(), self.files.len());
        let mut outcomes =
            import_part(&import, std::mem::take(&mut self.files), (0, total), progress_sender, node).await;
        report.left = (loose_count - outcomes.len()) as u64;
        let (mut first, had_failures) = (0, !report.failed.is_empty());
        while first < self.archives.entry_count() && !progress_sender.is_closed() {
            let (archives, sender, mut so_far) =
                (Arc::clone(&self.archives), progress_sender.clone(), std::mem::take(report));
            let exclusions = self.exclusions.clone();
            let mut batch;
            (batch, *report) = blocking(move || {
                let is_excluded = |path: &Path| exclusions.excludes(&origin_of(&archives, path));
                let find = |folder: &Path| list_files(&[folder.to_owned()], &is_excluded, &mut so_far);
                (archives.unpack_batch(first, find, &sender), so_far)
            })
            .await;
            // A batch need have no image.
            report.failed.retain(|failed| Path::new(&failed.path) != batch.folder);
            report.failed.append(&mut batch.failed);
            let imported = import_part(
                &import,
                batch.files.clone(),
                (loose_count + first, total),
                progress_sender,
                node,
            )
            .await;
            first += if progress_sender.is_closed() { imported.len() } else { batch.entry_count };
            outcomes.extend(imported);
            blocking(move || drop(batch)).await;
        }
        report.left += (self.archives.entry_count() - first) as u64;
        let has_excluded = report.passed_over.contains_key(EXCLUDED);
        let has_any = has_excluded || !outcomes.is_empty() || report.left > 0 || !report.left_out.is_empty();
        if let Some(path) =
            self.archive_paths.first().filter(|_| !has_any && !had_failures && report.failed.is_empty())
        {
            let hint = "of an export in several parts, name all parts in one command";
            report.failed.push(failed_file(
                path,
                Code::NotFound,
                "no image in this archive".to_owned(),
                hint,
            ));
        }
        let found = self.reader.take();
        self.leave_out_sidecars(&found.sidecars, &mut outcomes, report);
        let is_withheld = |outcome: &mut Result<_, album_import::FailedFile>| {
            outcome.as_ref().is_err_and(|it| it.cause.as_deref() == Some(&Cause::HiddenInLibrary))
        };
        for failed in outcomes.extract_if(.., is_withheld).filter_map(Result::err) {
            report.passed_over.entry(failed.message).or_default().push(failed.path);
        }
        (outcomes, found)
    }

    /// A sidecar that was read is not skipped, and is no failure where a pattern such as `*` names it.
    fn leave_out_sidecars(
        &self,
        sidecars: &BTreeSet<PathBuf>,
        outcomes: &mut Outcomes,
        report: &mut AddedImages,
    ) {
        let is_sidecar = |outcome: &Result<ImportedFile, album_import::FailedFile>| {
            outcome.as_ref().is_err_and(|failed| sidecars.contains(Path::new(&failed.path)))
        };
        outcomes.retain(|outcome| !is_sidecar(outcome));
        let read: BTreeSet<PathBuf> = sidecars.iter().map(|path| path.display().to_string().into()).collect();
        // After a stop, the others may belong to photos that were not looked at.
        report.side_files_unread.retain(|path| report.left == 0 && !read.contains(Path::new(path)));
        let was_counted = |path: &&PathBuf| {
            path.ancestors()
                .skip(1)
                .any(|it| self.named.contains(it) || self.archive_paths.iter().any(|zip| zip == it))
        };
        report.skipped = report.skipped.saturating_sub(sidecars.iter().filter(was_counted).count() as u64);
    }

    /// The names of a file's folders, from the one that was named down. Of a file that was named itself, only its own folder.
    pub(super) fn folder_names(&self, file: &Path) -> Vec<String> {
        if let Some(album) = self.reader.google_album(file) {
            return vec![album];
        }
        let folder = file.parent().unwrap_or(file);
        let below = match self.archives.origin(folder) {
            // `Takeout/Google Photos`, in any language, is above all of Google's export.
            Some((_, inside)) => {
                inside.iter().skip(if inside.starts_with("Takeout") { 2 } else { 0 }).collect()
            }
            None => {
                let top = folder.ancestors().find(|folder| self.named.contains(*folder)).unwrap_or(folder);
                // A path that ends in `..` has no name until it is resolved.
                let resolved = top.file_name().is_none().then(|| top.canonicalize().ok()).flatten();
                let top_name = resolved.as_deref().unwrap_or(top).file_name().unwrap_or_default();
                Path::new(top_name).join(folder.strip_prefix(top).unwrap_or(folder))
            }
        };
        below.iter().map(name_as_text).collect()
    }

    /// As [`origin_of`], for a path in a report.
    pub(super) fn show_origin(&self, path: &mut String) {
        *path = origin_of(&self.archives, Path::new(path)).display().to_string();
    }
}

/// The path by which people know a file. For an unpacked one that is `takeout.zip/Takeout/a.jpg`.
fn origin_of(archives: &Archives, path: &Path) -> PathBuf {
    archives.origin(path).map_or_else(|| path.to_owned(), |(archive, inside)| archive.join(inside))
}
