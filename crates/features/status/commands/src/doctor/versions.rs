//! The lines of `doctor` that say which version of calotype runs here, and who runs another.

use node::account::program_versions::{self, OWN};
use node::health::diagnose::PassedCheck;

use commands_core::prelude::*;

/// One line for this computer, and one for each other version. Versions may be mixed, so that is no problem.
pub(super) fn checks(node: &Snapshot) -> Vec<PassedCheck> {
    let mut users_by_version: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (device, version) in program_versions::of_devices(node) {
        let Some(known) = node.known_devices.get(&device) else { continue };
        let user = known.certificate.user();

        let is_member = |album: &Album| album.lists(&user) && !album.device_revoked(&user, &device);
        if version != OWN && node.engine.albums().any(is_member) {
            users_by_version.entry(version).or_default().insert(node.name_of(&user));
        }
    }

    let mut lines = vec![format!("this computer runs calotype {OWN}")];
    for (version, users) in users_by_version {
        let names = human::list_names(&Vec::from_iter(users), 5);
        lines.push(format!("last seen with calotype {version}: {names}"));
    }
    lines.into_iter().map(|what| PassedCheck { check: "version".to_owned(), what }).collect()
}
