//! The catalogs of the pages' texts, as scripts.

use std::collections::{HashMap, HashSet};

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

/// Each language's code, such as `de`, with its translations of these English texts.
pub(crate) fn translations_of(english_texts: &[&str]) -> Vec<(&'static str, HashMap<String, String>)> {
    let pick = |json: &str| {
        let catalog: Map<String, Value> = serde_json::from_str(json).unwrap_or_default();

        let mut translations = HashMap::new();
        for &english in english_texts {
            if let Some(Value::String(translation)) = catalog.get(english) {
                translations.insert(english.to_owned(), translation.clone());
            }
        }
        translations
    };
    CATALOGS.into_iter().map(|(name, json)| (name.trim_end_matches(".js"), pick(json))).collect()
}

/// The byte order mark overrules whatever encoding a web server declares.
fn script(json: &str) -> String {
    format!("\u{feff}calotypeCatalog.texts = {json};\n")
}
