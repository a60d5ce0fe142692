//! `add-image --dry-run`: the files are read and checked as for an import, and the reply says what would become of them.

use album_import::ImportedFile;

use super::{AddedImages, removed};
use crate::images::importing::Outcomes;
use commands_core::entrances::announcements::Publication;
use commands_core::prelude::*;

impl AddedImages {
    /// Notes what would become of each file.
    pub(super) async fn with_dry_run(
        mut self,
        node: &Handle,
        id: AlbumId,
        outcomes: Outcomes,
    ) -> Result<Self> {
        let mut new_paths = Vec::new();
        let mut new_names = BTreeMap::new();
        let mut removed_files = Vec::new();
        for outcome in outcomes {
            match outcome {
                // Of two files with the same bytes, an import adds the first.
                Ok(ImportedFile::New(file)) => match new_names.get(&file.image.hash).cloned() {
                    Some(name) => {
                        let path = file.path.display().to_string();
                        self.already.push(super::KnownImage { path, name, hash: file.image.hash.into() });
                    }
                    None => {
                        new_paths.push(file.path.display().to_string());
                        new_names.insert(file.image.hash, file.image.name);
                    }
                },
                Ok(ImportedFile::Known(known)) => self.already.push(known.into()),
                Ok(ImportedFile::Unwanted(path, hash)) => removed_files.push((path, hash)),
                Err(failure) => self.failed.push(failure),
            }
        }
        self.would_add = Some(new_paths);
        self.removed = removed::describe(node, id, removed_files).await?;

        let read_album = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            self.album = album.name().to_owned();
            self.seen_by = Publication::following(node, album);
            Ok(self)
        };
        node.read_snapshot(read_album).await?
    }
}
