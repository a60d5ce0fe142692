//! Warns when `save` or `export` writes a file that may show what an edit leaves out.
//!
//! Both write files byte for byte. So the name of a cropped photo gives the whole original, and even the file of the crop may have
//! the camera's preview of the whole photo inside.

use crate::extension::editing::EditKeys;
use crate::outsiders::cuts::{Edits, has_cut};
use crate::prelude::*;

/// The names of such files.
#[derive(Default)]
pub(super) struct CutWarning(pub Vec<String>);

impl CutWarning {
    /// For stored files, each with its name.
    pub fn of<'a>(
        node: &Snapshot,
        album: &Album,
        files: impl IntoIterator<Item = (BlobHash, &'a String)>,
    ) -> Self {
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let mut names = Vec::new();

        for (file, name) in files {
            let photo = stacks.top_above(&file).unwrap_or(file);
            let lineage = edits.lineage(file);
            let is_cut = lineage.iter().flat_map(|lineage| &lineage.steps).any(|step| has_cut(step));

            if is_cut || edits.undone_by(&stacks, photo, lineage.as_ref()).is_some() {
                names.push(name.clone());
            }
        }
        CutWarning(names)
    }

    pub fn add_to(self, result: Result<Reply>) -> Result<Reply> {
        let keys = EditKeys { may_show_more: self.0, ..EditKeys::default() };

        match result {
            Ok(reply) => Ok(reply.change_keys(|added| *added.of_edits = keys)),
            // Some files were written, and the reply inside a failure has no added keys.
            Err(mut failure) if failure.code == Code::Partial => {
                failure.hint.extend(keys.warnings().iter().map(|warning| format!("; {warning}")));
                Err(failure)
            }
            Err(failure) => Err(failure),
        }
    }
}
