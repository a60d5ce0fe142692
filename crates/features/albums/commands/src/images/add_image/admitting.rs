//! Takes the files of an import through the gate (`commands_core::admission`): once before they are read, so that a question or a
//! refusal does not come after an hour's work, and once when their hashes are known.

use album_import::{FailedFile, ImportedFile, failed_file};

use super::FoundBy;
use super::sources::Sources;
use commands_core::admission::admit;
use commands_core::arrivals::{Admitted, Arrival};
use commands_core::prelude::*;

/// An import on its way into an album.
pub(super) struct Admitting<'a> {
    pub album: AlbumId,
    pub found_by: &'a FoundBy,
    /// Whether a browser has sent the files.
    pub is_sent: bool,
    /// A dry run shares nothing, so it asks nothing.
    pub is_dry_run: bool,
}

impl Admitting<'_> {
    pub(super) async fn before_import(&self, node: &Handle, sources: &Sources) -> Result<()> {
        self.after_import(node, sources, &mut []).await.map(drop)
    }

    /// Turns the outcomes of the files that stay out into failures.
    pub(super) async fn after_import(
        &self,
        node: &Handle,
        sources: &Sources,
        outcomes: &mut [Result<ImportedFile, FailedFile>],
    ) -> Result<Admitted> {
        let mut libraries = sources.libraries.clone();
        let mut arrivals = Vec::new();
        for outcome in outcomes.iter() {
            let Ok(ImportedFile::New(file)) = outcome else { continue };

            // The paths within an archive are known only now.
            let library = sources.library_of(&file.path);
            arrivals.push(Arrival { is_from_library: library.is_some(), ..Arrival::of(&file.image) });
            libraries.extend(library);
        }
        if self.is_dry_run {
            libraries.clear();
        }

        let way = self.found_by.way(self.is_sent, libraries);
        let admission = Box::pin(admit(node, self.album, &way, arrivals)).await?;

        for outcome in outcomes {
            if let Ok(ImportedFile::New(file)) = outcome
                && let Some(why) = admission.kept_out.get(&file.image.hash)
            {
                *outcome = Err(failed_file(&file.path, why.code, why.message.clone(), &why.hint));
            }
        }
        Ok(admission.admitted)
    }
}
