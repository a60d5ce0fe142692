//! What `doctor` finds about lost photos, and about the other homes of a household.

use node::health::diagnose::{Diagnosis, Finding, PassedCheck};

use crate::health::{RiskKind, Safety};
use commands_core::common::further_copies::FurtherReport;
use commands_core::common::persons_report::PersonsReport;

pub(super) fn add_findings(
    diagnosis: &mut Diagnosis,
    own: &Safety,
    further: &FurtherReport,
    household: &[PersonsReport],
) {
    if let Some(lost) = own.risk(RiskKind::Lost) {
        diagnosis.findings.push(Finding {
            check: "photos".to_owned(),
            kind: "loss".to_owned(),
            about: None,
            what: lost.text(&[], further),
            why: "no member has the original".to_owned(),
            next: "\0/status names these photos, and says how to get them back".to_owned(),
        });
    }

    for person in household {
        add_person(diagnosis, person);
    }
}

fn add_person(diagnosis: &mut Diagnosis, person: &PersonsReport) {
    let lost = person.safety.as_ref().and_then(|safety| safety.risk(RiskKind::Lost));

    let mut troubles = Vec::from_iter(lost.map(|risk| ("loss", risk.text(&[], &person.further_copies))));
    troubles.extend(person.error.iter().chain(&person.problems).map(|why| ("failing", why.clone())));

    if troubles.is_empty() {
        let what = format!("in the home of {} no photo is lost and no job needs attention", person.name);
        diagnosis.passed.push(PassedCheck { check: "household".to_owned(), what });
        return;
    }

    // The line that says that no job needs attention would be read as one about the whole computer.
    diagnosis.passed.retain(|passed| passed.check != "job");

    for (kind, why) in troubles {
        diagnosis.findings.push(Finding {
            check: "household".to_owned(),
            kind: kind.to_owned(),
            about: Some(person.name.clone()),
            what: format!("the home of {} needs attention", person.name),
            why,
            next: person.advice(),
        });
    }
}
