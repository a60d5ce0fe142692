//! The catalogs of the pages' texts, as scripts.

use std::collections::HashSet;

use serde_json::{Map, Value};

/// The script that chooses the language, and loads its catalog.
pub const START_SCRIPT: &str = include_str!("../assets/languages/start.js");

/// The module with `t` and `tn`, which look a text up in the catalog.
pub const LOOKUP_MODULE: &str = include_str!("../assets/core/language.js");

/// The name of each catalog's script, and its JSON. `assets/languages/start.js` lists the same languages.
const CATALOGS: [(&str, &str); 5] = [
    ("de.js", include_str!("../translations/de.json")),
    ("es.js", include_str!("../translations/es.json")),
    ("fr.js", include_str!("../translations/fr.json")),
    ("pt.js", include_str!("../translations/pt.json")),
    ("zh.js", include_str!("../translations/zh.json")),
];

/// The whole catalog with this name, such as `de.js`.
pub fn catalog(name: &str) -> Option<String> {
    CATALOGS.iter().find(|(known, _)| *known == name).map(|(_, json)| script(json))
}

/// Each catalog's name, and its script with only the texts that stand in `sources`.
pub fn catalogs_for<'a>(sources: impl IntoIterator<Item = &'a str>) -> Vec<(&'static str, String)> {
    let quoted: HashSet<&str> = sources.into_iter().flat_map(|source| source.split('"')).collect();
    let cut = |json: &str| {
        let mut texts: Map<String, Value> = serde_json::from_str(json).unwrap_or_default();
        texts.retain(|english, _| quoted.contains(english.as_str()));
        script(&Value::Object(texts).to_string())
    };
    CATALOGS.into_iter().map(|(name, json)| (name, cut(json))).collect()
}

/// The byte order mark overrules whatever encoding a web server declares.
fn script(json: &str) -> String {
    format!("\u{feff}calotypeCatalog.texts = {json};\n")
}
