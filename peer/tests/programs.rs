//! The quick and the slow tests share their folders, so a file could be listed twice or not at all.

use std::path::{Path, PathBuf};

use crate::tidy::sources;

/// Adds the files of all modules below the one in `file`. It relies on the layout that rustfmt gives to `mod` lines.
fn collect_modules(file: &Path, found: &mut Vec<PathBuf>) {
    let text = std::fs::read_to_string(file).unwrap();
    let top = file.parent().unwrap();
    let mut folder = top.to_owned();
    let mut given_path = None;

    for line in text.lines().map(str::trim) {
        if let Some(rest) = line.strip_prefix("#[path = ") {
            given_path = Some(folder.join(rest.trim_matches(['"', ']'])));
        } else if line == "}" && folder != top {
            folder.pop();
        }

        let words = line.split(' ').skip_while(|word| word.starts_with("pub"));
        match words.collect::<Vec<_>>()[..] {
            ["mod", name, "{"] => folder.push(name),
            ["mod", name] => {
                let module =
                    given_path.take().unwrap_or_else(|| file_of(&folder, name.trim_end_matches(';')));
                collect_modules(&module, found);
                found.push(module);
            }
            _ => {}
        }
    }
}

fn file_of(folder: &Path, module: &str) -> PathBuf {
    let file = folder.join(format!("{module}.rs"));
    if file.exists() { file } else { folder.join(module).join("mod.rs") }
}

#[test]
fn each_file_of_tests_belongs_to_exactly_one_program() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let mut modules = Vec::new();
    collect_modules(&tests.join("main.rs"), &mut modules);
    collect_modules(&tests.join("slow.rs"), &mut modules);

    let mut files = Vec::new();
    sources(&tests, &mut files);
    files.retain(|file| {
        let text = std::fs::read_to_string(file).unwrap();
        text.contains("#[test]") || text.contains("#[tokio::test")
    });
    assert!(files.len() > 100, "only {} files of tests were found", files.len());

    for file in files {
        let count = modules.iter().filter(|module| **module == file).count();
        assert_eq!(count, 1, "list {} either in main.rs or in its folder's mod.rs", file.display());
    }
}
