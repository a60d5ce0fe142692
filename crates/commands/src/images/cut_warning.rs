//! Warns when `save` or `export` writes a file that may show what an edit leaves out.
//!
//! Both write files byte for byte. So the name of a cropped photo gives the whole original, and even the file of the crop may have
//! the camera's preview of the whole photo inside.

use crate::outsiders::cuts::{Edits, has_cut};
use crate::outsiders::hidden_parts::HiddenParts;
use crate::prelude::*;

/// The added key of `save` and `export`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct CutWarning {
    /// The names of such files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub may_show_more: Vec<String>,
}

impl ReplyKeys for CutWarning {}

impl CutWarning {
    /// For stored files, each with its name.
    pub fn of<'a>(
        node: &Snapshot,
        album: &Album,
        files: impl IntoIterator<Item = (BlobHash, &'a String)>,
    ) -> Self {
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let hidden = HiddenParts::in_other_albums(node, album);
        let mut names = Vec::new();

        for (file, name) in files {
            let photo = stacks.top_above(&file).unwrap_or(file);
            let lineage = edits.lineage(file);
            let is_cut = lineage.iter().flat_map(|lineage| &lineage.steps).any(|step| has_cut(step));
            let lacks_cut = edits.undone_by(&stacks, photo, lineage.as_ref()).is_some();

            if is_cut || lacks_cut || hidden.shown_by(file, lineage.as_ref()).is_some() {
                names.push(name.clone());
            }
        }
        CutWarning { may_show_more: names }
    }

    fn warnings(&self) -> Vec<String> {
        if self.may_show_more.is_empty() {
            return Vec::new();
        }

        let images = human::list_names(&self.may_show_more, 5);
        vec![
            format!(
                "what an edit crops or hides may still be in these files, if only as a preview: {images}"
            ),
            "to pass on just an edit, have the album show it, and export with --shown".to_owned(),
        ]
    }

    pub fn notes(&self) -> String {
        self.warnings().iter().map(|warning| format!("{warning}\n")).collect()
    }

    pub fn add_to(self, result: Result<Reply>) -> Result<Reply> {
        match result {
            Ok(reply) => Ok(reply.with_keys(&self)),
            // Some files were written, and the reply inside a failure has no added keys.
            Err(mut failure) if failure.code == Code::Partial => {
                failure.hint.extend(self.warnings().iter().map(|warning| format!("; {warning}")));
                Err(failure)
            }
            Err(failure) => Err(failure),
        }
    }
}
