//! The answer of `calotype service` in the shell: the released report, and what became of the service's flags. Flags such as
//! `--no-lan` protect the user's privacy, so none may get lost unnoticed.

use super::{ServiceReport, ServiceState, row};
use crate::prelude::*;

#[derive(Debug, Serialize)]
pub struct ServiceAnswer {
    #[serde(flatten)]
    pub(super) report: ServiceReport,
    /// The flags with which the service starts its node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) flags: Vec<String>,
    /// The flags, and the names of the variables, that the service had before this command or that the command was given, and that
    /// the service does not have now.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) dropped: Vec<String>,
    /// A line that follows the report.
    #[serde(skip)]
    pub(super) remark: Option<String>,
}

impl ServiceAnswer {
    pub(crate) fn page(&self, paint: Paint) -> Page {
        let mut page = self.report.page(paint, None);

        for (name, words) in [("flags", &self.flags), ("dropped", &self.dropped)] {
            if !words.is_empty() {
                page.out.push_str(&row(name, &as_typed(words), paint));
            }
        }

        // Without the service, each command starts a node of its own.
        if self.report.state == ServiceState::Stopped && !self.flags.is_empty() {
            page.notes.push_str("while it does not run, other commands do not get its flags\n");
        }
        page.notes.extend(self.remark.iter().map(|remark| format!("{remark}\n")));
        page
    }
}

/// The line that installs the service with these flags.
pub(super) fn install_line(flags: &[String]) -> String {
    format!("calotype service install {}", as_typed(flags)).trim_end().to_owned()
}

pub(super) fn as_typed(words: &[String]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| quote_if_needed(word)).collect();
    quoted.join(" ")
}
