//! Runs the scenarios in `proptests/scenarios`. A comment in each file tells its story, and its steps check it.

use proptests::run::run;
use proptests::scenario::Scenario;

#[test]
fn every_kept_scenario_holds() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios");
    let mut count = 0;
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        // The Finder of macOS leaves this file in folders that it has shown.
        if path.ends_with(".DS_Store") {
            continue;
        }

        let text = std::fs::read_to_string(&path).unwrap();
        let scenario: Scenario =
            text.parse().unwrap_or_else(|failure| panic!("{}: {failure}", path.display()));
        assert!(text.starts_with("# "), "{} tells no story", path.display());
        if let Err(failure) = run(&scenario) {
            panic!("{}: {failure}", path.display());
        }
        count += 1;
    }
    assert!(count >= 18, "{count} scenarios");
}
