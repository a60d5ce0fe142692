//! The added flags and keys of the commands that edit photos: `filter --show`, `filter --separate`, `set-top` and `export --shown`.

use clap::{Arg, ArgAction, ArgMatches};
use serde::{Deserialize, Serialize};
use terminal::human;

use crate::printing::page::Page;

const SHOW: &str = "show";
const SEPARATE: &str = "separate";
const SHOWN: &str = "shown";

/// What becomes of a filtered picture, if it is not just added as a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EditKind {
    /// The steps are added to the edit that the photo shows, and it shows the result.
    Show,
    /// The result is a photo of its own.
    Separate,
}

fn switch(name: &'static str, help: &'static str) -> Arg {
    Arg::new(name).long(name).help(help).help_heading(None::<&str>).action(ArgAction::SetTrue)
}

pub(crate) fn show_flag() -> Arg {
    switch(SHOW, "Add the steps to the edit that each photo shows, and show the result")
        .conflicts_with_all(["lab", "together"])
}

pub(crate) fn separate_flag() -> Arg {
    switch(SEPARATE, "Add the result as a photo of its own").conflicts_with_all([SHOW, "lab", "together"])
}

pub(crate) fn shown_flag() -> Arg {
    switch(SHOWN, "Write one file for each photo: edited and turned as the album shows it")
        .conflicts_with_all(["web", "follow", "sidecars", "no_stacks"])
}

pub(super) fn read_edit_kind(command: &str, matches: &ArgMatches) -> Option<EditKind> {
    match command {
        "filter" if matches.get_flag(SHOW) => Some(EditKind::Show),
        "filter" if matches.get_flag(SEPARATE) => Some(EditKind::Separate),
        _ => None,
    }
}

pub(super) fn read_shown(command: &str, matches: &ArgMatches) -> bool {
    command == "export" && matches.get_flag(SHOWN)
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct EditKeys {
    /// Of `filter --show`: the photos that show another picture now.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edited: Vec<String>,
    /// Of `set-top`: the photos that keep their edit, since the selected picture may show what that leaves out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kept_edits: Vec<String>,
    /// Set if a picture with a `hide` is shown now: the links of other members, whose programs may not know that filter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub links_of_others: Option<Vec<MembersLink>>,
    /// Of `filter --separate`: the links that may show the new photos.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub public_links: Vec<String>,
    /// Of `save` and `export`: the images whose files may show what an edit leaves out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub may_show_more: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct MembersLink {
    pub by: String,
    /// As in `bob's link at example.org`.
    pub link: String,
}

impl EditKeys {
    pub(super) fn amend(&self, page: &mut Page) {
        if !self.edited.is_empty() {
            page.out += &format!("the album now shows the edit of {}\n", human::list_names(&self.edited, 5));
            page.next = Some("/undo takes it back".to_owned());
        }
        for warning in self.warnings() {
            page.notes += &format!("{warning}\n");
        }
    }

    pub fn warnings(&self) -> Vec<String> {
        let list = |links: &[String]| terminal::clean(&links.join(", ")).to_string();
        let mut warnings = Vec::new();

        if !self.kept_edits.is_empty() {
            let photos = human::list_names(&self.kept_edits, 20);
            warnings.push(format!("skipped, since that would show what their edits leave out: {photos}"));
            warnings.push(
                "/filter NAME RECIPE --show adds steps to an edit; /setTop NAME replaces it".to_owned(),
            );
        }
        if let Some(links) = &self.links_of_others {
            warnings.push("members can still open the original, with all that is hidden".to_owned());

            let links: Vec<String> = links.iter().map(|served| served.link.clone()).collect();
            if !links.is_empty() {
                warnings.push(format!(
                    "these links may give it out too, if an older calotype serves them: {}",
                    list(&links)
                ));
            }
        }
        if !self.public_links.is_empty() {
            warnings.push(format!("new photos may be seen by whoever has {}", list(&self.public_links)));
        }
        if !self.may_show_more.is_empty() {
            let images = human::list_names(&self.may_show_more, 5);
            warnings.push(format!(
                "what an edit crops or hides may still be in these files, if only as a preview: {images}"
            ));
            warnings
                .push("to pass on just an edit, have the album show it, and export with --shown".to_owned());
        }
        warnings
    }
}
