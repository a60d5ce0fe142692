//! Warns when `save` or `export` writes a file that may show what an edit leaves out.
//!
//! Both write files byte for byte. So the name of a cropped photo gives the whole original, and even the file of the crop may have
//! the camera's preview of the whole photo inside.

use crate::images::export::ExportReport;
use commands_core::outsiders::cuts::{Edits, has_cut};
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

/// A part of the replies of `save` and `export`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CutWarning {
    /// The names of such files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub may_show_more: Vec<String>,
    /// Those of them that show a part which another album hides, by that album's name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub hidden_in: BTreeMap<String, Vec<String>>,
}

impl CutWarning {
    /// For stored files, each with its name.
    pub(super) fn of<'a>(
        node: &Snapshot,
        album: &Album,
        files: impl IntoIterator<Item = (BlobHash, &'a String)>,
    ) -> Self {
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let hidden = HiddenParts::in_other_albums(node, album);
        let mut warning = CutWarning::default();

        for (file, name) in files {
            let photo = stacks.top_above(&file).unwrap_or(file);
            let lineage = edits.lineage(file);
            let is_cut = lineage.iter().flat_map(|lineage| &lineage.steps).any(|step| has_cut(step));
            let lacks_cut = edits.undone_by(&stacks, photo, lineage.as_ref()).is_some();

            warning.note_file(name, is_cut || lacks_cut, hidden.shown_by(file, lineage.as_ref()));
        }
        warning
    }

    /// Notes a file if it may show more than an edit of its own album, or shows what another album hides.
    pub(super) fn note_file(&mut self, name: &str, may_show_more: bool, uncovered: Option<UncoveredPhoto>) {
        if may_show_more || uncovered.is_some() {
            self.may_show_more.push(name.to_owned());
        }
        if let Some(album) = uncovered.and_then(|uncovered| uncovered.album) {
            self.hidden_in.entry(album).or_default().push(name.to_owned());
        }
    }

    fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (album, names) in &self.hidden_in {
            let (album, images) = (clean(album), human::list_names(names, 5));
            warnings.push(format!("these files show a part that the album {album} hides: {images}"));
            warnings.push(format!("to pass on its edit, export from {album} with --shown"));
        }

        let named: BTreeSet<&String> = self.hidden_in.values().flatten().collect();
        let others: Vec<String> =
            self.may_show_more.iter().filter(|it| !named.contains(it)).cloned().collect();
        if !others.is_empty() {
            let images = human::list_names(&others, 5);
            warnings.push(format!(
                "what an edit crops or hides may still be in these files, if only as a preview: {images}"
            ));
            warnings
                .push("to pass on just an edit, have the album show it, and export with --shown".to_owned());
        }
        warnings
    }

    pub(super) fn notes(&self) -> String {
        self.warnings().iter().map(|warning| format!("{warning}\n")).collect()
    }

    /// Puts this into the result of a command that writes several files.
    pub(super) fn add_to(self, result: Result<ExportReport>) -> Result<ExportReport> {
        match result {
            Ok(report) => Ok(ExportReport { cuts: self, ..report }),
            Err(failure) => Err(with_warnings(failure, self.warnings())),
        }
    }
}

/// Adds warnings to the hint of a failure, if some files were written.
pub(super) fn with_warnings(mut failure: Failure, warnings: impl IntoIterator<Item = String>) -> Failure {
    if failure.code == Code::Partial {
        failure.hint.extend(warnings.into_iter().map(|warning| format!("; {warning}")));
    }
    failure
}
