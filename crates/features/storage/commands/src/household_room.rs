//! Measures the room that the other homes of a household take, for `storage` in the first home.

use std::collections::HashSet;

use node::household::{Household, files_in};

use commands_core::common::covering;
use commands_core::common::persons_report::PersonsReport;
use commands_core::prelude::*;

/// One report for each person; none outside a first home. A file that homes share counts for the first of them.
pub(super) async fn measure(node: &Handle) -> Result<Vec<PersonsReport>> {
    let people = covering::people_of(node).await?;
    if people.is_empty() {
        return Ok(Vec::new());
    }

    let household = node.with(|node| Household::of(node.home.path())).await?;
    let measure_all = move || {
        let folder = household.folder();
        let mut counted: HashSet<_> =
            files_in(household.first_home(), &folder).into_iter().map(|(id, _)| id).collect();

        let mut reports = Vec::new();
        for person in &people {
            let further = files_in(&person.path, &folder).into_iter().filter(|(id, _)| counted.insert(*id));
            let bytes = Some(further.map(|(_, size)| size).sum());
            let error =
                std::fs::read_dir(&person.path).err().map(|error| format!("it cannot be read: {error}"));

            reports.push(PersonsReport { bytes, error, ..PersonsReport::about(person) });
        }
        reports
    };
    Ok(blocking(measure_all).await)
}
