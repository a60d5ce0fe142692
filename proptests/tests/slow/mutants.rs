//! Checks that each entry of `proptests/mutants.toml` still fits the code: its text and its test occur exactly once. Whether the
//! test really fails with the change is tested by `scripts/mutants.sh`, which takes minutes.

use std::fs;
use std::path::Path;

use toml::Table;

/// Replaces all white space by single spaces, so that formatting does not matter.
fn with_single_spaces(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Reads all Rust files below a folder, except build outputs.
fn read_sources(folder: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy();
        if path.is_dir() && name != "target" && !name.starts_with('.') {
            read_sources(&path, found);
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            found.push(with_single_spaces(&fs::read_to_string(&path).unwrap()));
        }
    }
}

#[test]
fn every_mutant_fits_the_code_at_one_place() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mutants: Table = fs::read_to_string(root.join("mutants.toml")).unwrap().parse().unwrap();
    assert!(!mutants.is_empty());
    let mut files = Vec::new();
    read_sources(root.parent().unwrap(), &mut files);
    let count_places = |text: &str| files.iter().map(|file| file.matches(text).count()).sum::<usize>();

    let mut complaints = Vec::new();
    for (name, mutant) in &mutants {
        let field = |key: &str| with_single_spaces(mutant[key].as_str().unwrap());
        for key in ["protects", "why", "find", "test"] {
            assert!(!field(key).is_empty(), "{name}: {key} is empty");
        }
        assert_ne!(field("find"), field("replace"), "{name} changes nothing");
        for text in [field("find"), format!("fn {}(", field("test"))] {
            let count = count_places(&text);
            if count != 1 {
                complaints.push(format!("{name}: {count} places have `{text}`"));
            }
        }
    }
    assert!(complaints.is_empty(), "adapt proptests/mutants.toml to the code:\n{}", complaints.join("\n"));
}
