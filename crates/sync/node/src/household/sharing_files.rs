//! Tells the store of a home where the other homes of its household are, so that a file which several have takes its room once.

use std::path::{Path, PathBuf};

use store::Siblings;

use super::Household;

pub fn siblings_of(home: &Path) -> Siblings {
    let own_home = home.to_owned();
    Siblings::new(Household::of(home).folder(), move || other_homes(&own_home))
}

/// All homes of the household but this one.
pub fn other_homes(own_home: &Path) -> Vec<PathBuf> {
    let household = Household::of(own_home);

    // If the folder cannot be read, this home only keeps copies of its own.
    let people = household.people().unwrap_or_default();

    let mut homes: Vec<PathBuf> = vec![household.first_home().to_owned()];
    homes.extend(people.into_iter().map(|person| person.path));
    homes.retain(|home| home != own_home);
    homes
}
