//! Decides what becomes of the settings in a backup. They were written for another computer, so its folders and addresses are left out.
//! A file that this computer has already stays, but takes over the protections of privacy: of two values, the stricter one holds.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};
use toml::Spanned;

use super::change::SettingChange;
use super::file::{ConfigFile, read_text};

/// The keys whose values mean something only on one computer. `listen` is one of them if it has an address, and not only a port.
const KEYS_OF_ONE_COMPUTER: [&str; 5] =
    ["home", "central_dir", "watch_folder", "export_folder", "forwarded_port"];

/// The settings that protect the user's privacy, each with the value at which it does.
pub const PROTECTIONS: [(&str, bool); 5] =
    [("strip_gps", true), ("lan", false), ("mdns", false), ("internet", false), ("port_mapping", false)];

pub fn is_protection(key: &str, value: &serde_json::Value) -> bool {
    value.as_bool().is_some_and(|value| PROTECTIONS.contains(&(key, value)))
}

/// The text of a file with settings, without those that hold for one computer only. `None` if it is not understood.
pub fn for_any_computer(text: &str) -> Option<String> {
    let file = ConfigFile::parse(text, Path::new("")).ok()?;
    let has_address = file.listen.is_some_and(|address| !address.ip().is_unspecified());
    let is_left_out = |key: &str| KEYS_OF_ONE_COMPUTER.contains(&key) || (key == "listen" && has_address);

    let entries: BTreeMap<Spanned<String>, Spanned<toml::Value>> = toml::from_str(text).ok()?;
    let left_out = entries.iter().filter(|(key, _)| is_left_out(key.get_ref()));
    let mut ranges: Vec<_> = left_out.map(|(key, value)| key.span().start..value.span().end).collect();

    // The last one goes first, so that the positions of the others still hold.
    ranges.sort_by_key(|range| std::cmp::Reverse(range.start));
    let mut rest = text.to_owned();
    for range in ranges {
        rest.replace_range(range, "");
    }
    Some(rest)
}

/// The keys that one file has, and another has not.
pub fn keys_missing_in(text: &str, other_text: &str) -> Vec<String> {
    let keys_of =
        |text| toml::from_str::<BTreeMap<String, toml::Value>>(text).unwrap_or_default().into_keys();
    let other_keys: Vec<String> = keys_of(other_text).collect();

    keys_of(text).filter(|key| !other_keys.contains(key)).collect()
}

/// The protections that a backup had and this computer lacked, each as a key with its value.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Protections {
    /// Those that its file has got.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub protections_added: Vec<String>,
    /// Those that could not be written.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub protections_off: Vec<String>,
}

/// Writes the protections of the settings `earlier` into this computer's file. Blocks.
pub fn take_over_protections(earlier: &str, file: &Path) -> Protections {
    let present = read_text(file).unwrap_or_default();
    let has = |text: &str, key: &str, value: bool| {
        let settings: BTreeMap<String, toml::Value> = toml::from_str(text).unwrap_or_default();
        settings.get(key).and_then(toml::Value::as_bool) == Some(value)
    };

    let mut protections = Protections::default();
    for (key, value) in PROTECTIONS {
        if has(earlier, key, value) && !has(&present, key, value) {
            let change = SettingChange::of_file(file, key, value.to_string());
            let is_written = change.is_some_and(|change| change.write(false).is_ok());

            let list = if is_written {
                &mut protections.protections_added
            } else {
                &mut protections.protections_off
            };
            list.push(format!("{key} {value}"));
        }
    }
    protections
}

#[cfg(test)]
mod tests {
    use super::*;

    const EARLIER: &str =
        "watch_folder = '/home/a/in' # phone\nstrip_gps = true\nlisten = \"10.0.0.2:7000\"\nlan = false\n";

    #[test]
    fn only_folders_and_addresses_are_left_out() {
        let rest = for_any_computer(EARLIER).unwrap();

        assert_eq!(rest, " # phone\nstrip_gps = true\n\nlan = false\n");
        assert_eq!(keys_missing_in(EARLIER, &rest), ["listen", "watch_folder"]);
        assert_eq!(for_any_computer("listen = \"0.0.0.0:7000\"").unwrap(), "listen = \"0.0.0.0:7000\"");
        assert_eq!(for_any_computer("mood = 1"), None);
    }

    #[test]
    fn the_stricter_value_holds_or_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("config.toml");
        std::fs::write(&file, "strip_gps = false\nlan = false\nmdns = false\n").unwrap();

        let protections = take_over_protections("strip_gps = true\nlan = false\nmdns = true\n", &file);
        assert_eq!(protections.protections_added, ["strip_gps true"]);
        assert_eq!(read_text(&file).unwrap(), "strip_gps = true\nlan = false\nmdns = false\n");

        let below_a_file = file.join("config.toml");
        assert_eq!(
            take_over_protections(EARLIER, &below_a_file).protections_off,
            ["strip_gps true", "lan false"]
        );
    }
}
