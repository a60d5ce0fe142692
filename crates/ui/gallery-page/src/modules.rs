//! Joins a JavaScript module and those that it imports into one file, because a request costs a browser more than its bytes do.
//!
//! Each module becomes a function whose exports are kept in a table of the page. So it runs once, however many files contain it.
//! The sources are read by lines, not parsed: the test below says which forms of `import` and `export` they may have.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::text_of;

pub(super) const PUBLISHED: &str = "published/main.js";
/// What a published page loads if its link takes answers.
pub(super) const ANSWERS: &str = "answers/main.js";
/// The first module of each page.
const ENTRIES: [&str; 3] = ["main.js", "guest/main.js", PUBLISHED];
const TABLE: &str = "calotypeModules";

/// The modules that every page has from its start, so that no later file needs them.
static ALWAYS_LOADED: LazyLock<Vec<String>> = LazyLock::new(|| {
    let [mut common, others @ ..] = ENTRIES.map(|entry| with_imports(entry, &[]));
    common.retain(|path| others.iter().all(|other| other.contains(path)));
    common
});

/// A module that imports nothing at its start, and does and exports what the one at `path` does.
pub(super) fn joined(path: &str) -> String {
    let root = format!("./{}", "../".repeat(path.matches('/').count()));
    let mut lines = vec![format!("globalThis.{TABLE} ??= {{}};")];
    for module in parts_of(path) {
        lines.push(format!("{TABLE}[{module:?}] ??= (() => {{"));
        lines.extend(code_of(&module).map(|line| within_function(line, &module, &root)));
        lines.push(format!("return {{ {} }};\n}})();", exports_of(&module).join(", ")));
    }
    // Under its own name, an export such as `history` would hide the browser's from the other modules.
    let export = |name| format!("const ${name} = {TABLE}[{path:?}].{name}; export {{ ${name} as {name} }};");
    lines.extend(exports_of(path).into_iter().map(export));
    lines.join("\n")
}

/// Every joined module that a page may ask for, by its path, without those that it reaches only through the `left_out` ones.
pub(super) fn requested_from(entry: &str, left_out: &[&str]) -> BTreeMap<String, String> {
    let (mut files, mut wanted) = (BTreeMap::new(), vec![entry.to_owned()]);
    while let Some(path) = wanted.pop() {
        if left_out.contains(&path.as_str()) {
            continue;
        }
        files.entry(path).or_insert_with_key(|path| {
            wanted.extend(parts_of(path).iter().flat_map(|module| later_imports_of(module)));
            joined(path)
        });
    }
    files
}

/// The paths in a module's calls of `import("…")`.
fn later_imports_of(module: &str) -> Vec<String> {
    // `import("…").Name` is a type in a comment.
    let is_type = |rest: &str| rest.strip_prefix('.').is_some_and(|it| it.starts_with(char::is_uppercase));
    let calls = code_of(module).flat_map(|line| line.split("import(\"").skip(1));
    let calls = calls.filter_map(|rest| rest.split_once("\")")).filter(|(_, rest)| !is_type(rest));
    calls.map(|(relative, _)| resolve(module, relative)).collect()
}

fn parts_of(path: &str) -> Vec<String> {
    with_imports(path, if ENTRIES.contains(&path) { &[] } else { ALWAYS_LOADED.as_slice() })
}

/// A module and all that it needs besides the `loaded` ones, in the order in which they run.
fn with_imports(path: &str, loaded: &[String]) -> Vec<String> {
    fn visit(path: String, seen: &mut Vec<String>, ordered: &mut Vec<String>) {
        if seen.contains(&path) {
            return;
        }
        seen.push(path.clone());
        for (_, relative) in text_of(&path).lines().filter_map(import_in) {
            visit(resolve(&path, relative), seen, ordered);
        }
        ordered.push(path);
    }
    let mut ordered = Vec::new();
    visit(path.to_owned(), &mut loaded.to_vec(), &mut ordered);
    ordered
}

/// A line of `module`, for a file from which `root` leads to `assets/`.
fn within_function(line: &str, module: &str, root: &str) -> String {
    if let Some((names, relative)) = import_in(line) {
        let imported = resolve(module, relative);
        return format!("const {{{}}} = {TABLE}[{imported:?}];", names.replace(" as ", ": "));
    }
    let line = line.strip_prefix("export ").unwrap_or(line).trim_start();
    if !line.contains("import") {
        return line.to_owned();
    }
    let folder = resolve(module, "");
    line.replace("import.meta.url", &format!("new URL(\"{root}{module}\", import.meta.url).href"))
        .replace("import(\"", &format!("import(\"{root}{folder}"))
        .replace("import(`", &format!("import(`{root}{folder}"))
}

/// A module's lines without those that are empty or only comment.
fn code_of(path: &str) -> impl Iterator<Item = &'static str> + use<> {
    let mut in_comment = false;
    text_of(path).lines().filter_map(move |mut line| {
        if in_comment || line.trim_start().starts_with("/*") {
            in_comment = !line.contains("*/");
            line = line.split_once("*/")?.1;
        }
        (!line.is_empty() && !line.trim_start().starts_with("//")).then_some(line)
    })
}

/// The names and the path in `import { a, b as c } from "./x.js";`. An import for its effect has no names.
fn import_in(line: &str) -> Option<(&str, &str)> {
    let rest = line.strip_prefix("import ")?.strip_suffix("\";")?;
    rest.strip_prefix('"').map(|path| ("", path)).or_else(|| rest.strip_prefix('{')?.split_once("} from \""))
}

fn export_in(line: &str) -> Option<&str> {
    const KINDS: [&str; 4] = ["const ", "function ", "function* ", "class "];
    let declaration = line.strip_prefix("export ")?.trim_start_matches("async ");
    let rest = KINDS.into_iter().find_map(|kind| declaration.strip_prefix(kind))?;
    rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().filter(|name| !name.is_empty())
}

fn exports_of(path: &str) -> Vec<&'static str> {
    text_of(path).lines().filter_map(export_in).collect()
}

/// The path within `assets/` of what `module` calls `relative`.
fn resolve(module: &str, relative: &str) -> String {
    let mut parts: Vec<&str> = module.split('/').collect();
    parts.pop();
    for part in relative.split('/') {
        match part {
            "." => {}
            ".." => _ = parts.pop(),
            name => parts.push(name),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::super::{FILES, is_module};
    use super::*;

    #[test]
    fn every_module_has_a_form_that_can_be_joined() {
        for &(path, _) in FILES.iter().filter(|(path, _)| is_module(path)) {
            let order = with_imports(path, &[]);
            let imports_it = |other: &&String| {
                text_of(other).lines().filter_map(import_in).any(|(_, it)| resolve(other, it) == path)
            };
            assert_eq!(order.iter().find(imports_it), None, "{path} is in a cycle of imports");
            for line in code_of(path).filter(|line| *line != "export {};") {
                assert_eq!(line.starts_with("import "), import_in(line).is_some(), "{path}: {line}");
                assert_eq!(line.starts_with("export "), export_in(line).is_some(), "{path}: {line}");
                let awaits = !line.starts_with(' ') && line.contains("await ") && !line.contains("async ");
                assert!(!awaits, "{path} awaits outside a function");
                let Some((names, relative)) = import_in(line) else { continue };
                let exports = exports_of(&resolve(path, relative));
                for name in names.split(',').filter_map(|name| name.split_whitespace().next()) {
                    assert!(exports.contains(&name), "{path}: {relative} has no {name}");
                }
            }
        }
    }

    #[test]
    fn the_first_file_has_the_timeline_and_later_ones_do_not_repeat_it() {
        let has = |file: &str, module: &str| joined(file).contains(&format!("[{module:?}] ??="));
        for entry in ENTRIES {
            assert!(has(entry, "timeline/rows.js") && !has(entry, "editor/editor.js"), "{entry}");
        }
        assert!(has("viewer/viewer.js", "viewer/slide.js") && !has("viewer/viewer.js", "core/dom.js"));
    }
}
