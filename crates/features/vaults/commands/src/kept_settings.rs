//! Decides which settings a vault for all albums keeps, and what `recover` does with them.
//!
//! They are added to config.toml one by one, and a setting that the file has stays, unless the vault's value is a protection. The vault may
//! be an older copy, which lacks a protection that the user turned on later. So the reply always names those that are off.

use std::path::Path;

use node::StripGps;
use serde::{Deserialize, Serialize};
use vault_sync::{HomeSettings, SettingValues};

use commands_core::settings::change::SettingChange;
use commands_core::settings::checks::parse_purge_delay;
use commands_core::settings::file::read_text;
use commands_core::settings::read::PURGE_DELAY;
use commands_core::settings::restoring::{PROTECTIONS, for_any_computer, is_protection};
use commands_core::settings::{Origin, Settings};

/// The new computer needs a name of its own, and the central servers come with the account.
const KEYS_NOT_KEPT: [&str; 2] = ["device_name", "central"];
/// A thief may have written the file before the revocation, and would get the user's notifications. So the user has to set this.
const NOTIFY_URL: &str = "notify_url";
/// This has the computer talk to a server, so it is not taken from a revoked computer.
const DHT: &str = "dht";

pub fn home_settings(settings: &Settings) -> HomeSettings {
    HomeSettings {
        file: settings.file.clone(),
        is_housemate: node::household::Household::person_of(&settings.home.value).is_some(),
        is_central_chosen: settings.central.origin != Origin::Default,
    }
}

/// The settings that a vault is to keep. `None` if the file is not understood. Blocks.
pub fn read_kept(settings: &HomeSettings) -> Option<SettingValues> {
    let mut values = kept_of(&read_text(&settings.file).ok()?)?;

    // The other settings are the owner's, and `notify_url` may have a password in it.
    if settings.is_housemate {
        values.retain(|key, value| is_protection(key, value));
    }
    Some(values)
}

fn kept_of(text: &str) -> Option<SettingValues> {
    let mut values: SettingValues = toml::from_str(&for_any_computer(text)?).ok()?;
    values.retain(|key, _| !KEYS_NOT_KEPT.contains(&key.as_str()));
    Some(values)
}

/// What has become of the settings in a vault.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RecoveredSettings {
    /// The keys that config.toml has got, each with its value.
    pub added: Vec<String>,
    /// The keys whose values were not taken over.
    pub left_out: Vec<String>,
    /// For each of them: the key, the vault's value and the reason, in words.
    #[serde(default)]
    pub left_out_reasons: Vec<String>,
    /// The vault's value of that setting, if this computer has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notify_url: Option<String>,
    /// The keys of the protections of privacy that config.toml does not turn on.
    pub protections_off: Vec<String>,
}

/// Adds settings to the file. `is_of_revoked` says that a revoked computer has written them. Blocks.
pub fn recover(
    file: &Path,
    values: &SettingValues,
    is_of_revoked: bool,
    strip_gps: &StripGps,
) -> RecoveredSettings {
    let read_present = || {
        let text = read_text(file).unwrap_or_default();
        toml::from_str::<SettingValues>(&text).unwrap_or_default()
    };
    let before = read_present();

    let mut recovered = RecoveredSettings::default();
    for (key, value) in values.iter().filter(|(key, value)| before.get(*key) != Some(value)) {
        if key == NOTIFY_URL && !before.contains_key(key) {
            recovered.notify_url = value.as_str().map(str::to_owned);
            continue;
        }

        let objection = if before.contains_key(key) && !is_protection(key, value) {
            Some("this computer has another value")
        } else if is_of_revoked && key == DHT {
            Some("a revoked computer has written it")
        } else {
            harm_of(key, value)
        };

        // A value of JSON is one of TOML too. The change is checked as one that was typed.
        let change = SettingChange::of_file(file, key, value.to_string()).filter(|_| objection.is_none());
        match change.map(|change| change.write(false)) {
            Some(Ok(changed)) => recovered.added.push(format!("{key} {}", changed.value)),
            _ => {
                let reason = objection.unwrap_or("it cannot be set here");

                // The running node strips locations even if the file could not be written.
                if key == "strip_gps" && *value == true && objection.is_none() {
                    strip_gps.force_on();
                }

                // That address may have a password in it.
                let shown = if key == NOTIFY_URL { key.clone() } else { format!("{key} = {value}") };
                recovered.left_out.push(key.clone());
                recovered.left_out_reasons.push(format!("{shown}, because {reason}"));
            }
        }
    }

    let after = read_present();
    for (key, protecting_value) in PROTECTIONS {
        if after.get(key) != Some(&protecting_value.into()) {
            recovered.protections_off.push(key.to_owned());
        }
    }
    recovered
}

/// Why a setting is not safe to take, as a thief may have written it. With a short delay, a purge by the thief would delete photos
/// before anybody could cancel it.
fn harm_of(key: &str, value: &serde_json::Value) -> Option<&'static str> {
    let is_kept = kept_of(&format!("{key} = {value}")).is_some_and(|kept| kept.contains_key(key));
    let delay = || parse_purge_delay(toml::Value::deserialize(value).ok()?, &Origin::Default).ok();

    if !is_kept {
        return Some("each computer has its own");
    }

    let is_too_short = key == "purge_delay" && delay().is_none_or(|delay| delay < PURGE_DELAY);
    is_too_short.then_some("a thief could have shortened it to hurry a purge; if it is yours, set it again")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_protections_and_harmless_settings_that_the_file_lacks_are_added() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("config.toml");
        std::fs::write(&file, "lan = true # mine\nmdns = false\n").unwrap();

        let values = json!({
            "lan": false, "mdns": false, "internet": false, "color": "never", "verify": "perhaps", "of_a_newer_version": 1,
            "home": "/elsewhere", "device_name": "laptop", "purge_delay": "0s", "notify_url": "https://example.com/topic",
        });
        let recovered = recover(&file, &serde_json::from_value(values).unwrap(), false, &StripGps::default());

        let text = std::fs::read_to_string(&file).unwrap();
        assert_eq!(text, "lan = false # mine\nmdns = false\ncolor = \"never\"\ninternet = false\n");
        assert_eq!(recovered.added, ["color never", "internet false", "lan false"]);
        assert_eq!(
            recovered.left_out,
            ["device_name", "home", "of_a_newer_version", "purge_delay", "verify"]
        );
        assert!(recovered.left_out_reasons[3].starts_with(r#"purge_delay = "0s", because a thief"#));
        assert_eq!(recovered.notify_url.as_deref(), Some("https://example.com/topic"));
        assert_eq!(recovered.protections_off, ["strip_gps", "port_mapping"]);
    }

    #[tokio::test]
    async fn locations_are_stripped_after_a_recovery_that_cannot_write_the_file() {
        let not_a_folder = tempfile::NamedTempFile::new().unwrap();
        let file = not_a_folder.path().join("config.toml");
        let strip_gps = StripGps::in_file(file.clone(), false);

        let values = SettingValues::from([("strip_gps".to_owned(), true.into())]);
        let recovered = recover(&file, &values, false, &strip_gps);

        assert_eq!(recovered.left_out, ["strip_gps"]);
        assert!(strip_gps.is_on().await);
    }
}
