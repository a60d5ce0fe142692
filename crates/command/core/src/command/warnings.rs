//! The warnings that the reply of any command may get. The registry looks for them before and after it runs a command.

use crate::prelude::*;
use crate::selection::select::{Tie, emptied_text};

/// `--json` prints these keys after the reply's own, and leaves out those that are empty.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Warnings {
    /// Why `--match` may have selected more than was meant, as sentences.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub match_doubts: Vec<String>,
    /// The images that rank the same where `--limit` ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tie: Option<Tie>,
    /// The flag or the word of a search that has left nothing of the selection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub emptied_by: Option<String>,
    /// How many images `--per` has left out, because their date is missing or too rough.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ungrouped: Option<u64>,
    /// That the user has followed an heir who was removed, or whom the owner did not name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heir_warning: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wrong_extension: Option<WrongExtension>,
    /// The published links that still show what the command has taken away.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub still_shown: Vec<StillShown>,
    /// The albums that others see because of the command, or see no longer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub audience_changes: Vec<AudienceChange>,
}

impl Warnings {
    /// Whole lines, which follow the notes of the reply's page.
    pub fn notes(&self) -> String {
        let mut notes: String =
            self.match_doubts.iter().map(|doubt| format!("warning: {}\n", clean(doubt))).collect();
        notes.extend(self.tie.iter().map(Tie::line));
        notes.extend(self.emptied_by.iter().map(|flag| format!("{}\n", emptied_text(flag))));
        if let Some(count) = self.ungrouped {
            let files = human::files(count);
            notes += &format!("--per has left out {files} whose date is missing or too rough\n");
        }
        notes.extend(self.still_shown.iter().map(StillShown::line));
        notes.extend(self.audience_changes.iter().map(AudienceChange::notes));
        notes.extend(
            self.heir_warning
                .iter()
                .map(|warning| format!("warning: {}\n", terminal::clean::clean_advice_uncut(warning))),
        );
        notes.extend(self.wrong_extension.iter().map(WrongExtension::line));
        notes
    }

    /// Adds the keys to a line of `--json`.
    pub(crate) fn add_to_json(&self, line: String) -> String {
        crate::printing::json_line::add_keys(line, self)
    }
}

/// A published link that goes on showing what a command has removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StillShown {
    /// The link's id, its maker and its host.
    pub link: String,
    pub by: String,
    pub host: String,
    /// Whether this computer keeps the link, and has not been able to update it yet.
    pub is_here: bool,
    /// The name of the other computer that keeps it, if that is known.
    pub computer: Option<String>,
    /// False for another computer's link to a part of the album, since only that computer knows which part.
    pub is_certain: bool,
}

impl StillShown {
    fn line(&self) -> String {
        let by = shorten(&self.by, USER_NAME_COLUMNS);
        let host = shorten(&self.host, IMAGE_NAME_COLUMNS);
        // Without the remark, two links at one host would read as one that is described twice.
        let shows = if self.is_certain { "still shows" } else { "(a selection) may still show" };

        let until = match &self.computer {
            _ if self.is_here => "this computer has updated it".to_owned(),
            Some(name) => {
                format!("the computer \"{}\" is on and has synced", shorten(name, IMAGE_NAME_COLUMNS))
            }
            None => format!("{by}'s computer is on and has synced"),
        };
        format!("{by}'s link at {host} {shows} the album as it was, until {until}\n")
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AudienceChange {
    pub album: String,
    pub gained: Vec<Onlooker>,
    pub lost: Vec<Onlooker>,
}

/// A member, or whoever has a link or a TV.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Onlooker {
    /// The member, or the link's maker.
    pub user: String,
    /// As in `bob`, or `bob's guest link`.
    pub text: String,
    /// The link's id, and whether it had to end without its computer having confirmed that.
    pub link: Option<String>,
    pub is_ending: bool,
}

impl AudienceChange {
    /// Whole lines about what is outstanding. The command's own page names the member or the link that it was about.
    fn notes(&self) -> String {
        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let line = |link: &Onlooker| {
            format!(
                "in {album}, {} has to end; it works until its computer hears of that\n",
                clean(&link.text)
            )
        };
        self.lost.iter().filter(|link| link.is_ending).map(line).collect()
    }
}

/// A new entry or file whose file extension promises another format than it has.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WrongExtension {
    /// The name of the entry, or the path.
    pub name: String,
    /// What it really is, such as `WebP`, `ZIP` or `folder`.
    pub format: String,
    pub fix: String,
}

impl WrongExtension {
    pub const FOLDER: &str = "folder";

    fn line(&self) -> String {
        let WrongExtension { name, format, fix } = self;
        let what = if format == Self::FOLDER {
            "a folder".to_owned()
        } else {
            format!("in the format {}", clean(format))
        };

        format!("warning: despite its file extension, {} is {what}; {}\n", clean(name), clean_advice(fix))
    }
}
