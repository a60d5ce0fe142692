//! `recover --vault`: takes over what the vaults know of the account besides its albums, and says what that was.

use vault_sync::HasVaults as _;
use vault_sync::KeptAccount;

use commands_core::prelude::*;
use commands_core::settings::restoring::is_protection;
use vaults_commands::kept_settings;
use vaults_commands::kept_settings::RecoveredSettings;

/// The settings that `recover` has found in a vault.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VaultSettings {
    /// The name of the computer that wrote them, and when it did.
    computer: String,
    date: String,
    #[serde(flatten)]
    outcome: RecoveredSettings,
}

/// The central server that a vault names for the account.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VaultCentral {
    address: String,
    is_connected: bool,
}

/// Whether the vault may choose the central servers, because the user has named none.
pub(super) fn may_choose_central(node: &Handle) -> bool {
    node.vaults().home_settings().is_some_and(|settings| !settings.is_central_chosen)
}

/// Adds the settings of the computer that wrote last, and each protection of privacy that any computer had.
/// Call it after the albums were read, since they tell which computers are revoked.
pub(super) async fn bring_settings(node: &Handle, kept: &KeptAccount) -> Result<Option<VaultSettings>> {
    let Some(home_settings) = node.vaults().home_settings() else { return Ok(None) };

    let files = kept.files().to_vec();
    let choose = move |node: &mut Node| {
        let is_revoked =
            |file: &vault_sync::AccountFile| node.is_device_revoked(&file.by.user(), &file.by.device);

        // A revoked computer's file counts if there is no other, since the user may revoke it before reading the vault.
        let of_others = files.iter().filter(|file| Some(file.by.device) != node.device());
        let best = of_others.min_by_key(|file| is_revoked(file))?.clone();
        let name = node.label_of(&best.by.device).unwrap_or_else(|| human::short_id(&best.by.device.hex()));

        Some((is_revoked(&best), name, best))
    };
    let Some((is_revoked, computer, best)) = node.with(choose).await? else { return Ok(None) };

    let mut values = best.settings;
    let all_settings = kept.files().iter().flat_map(|file| file.settings.clone());
    values.extend(all_settings.filter(|(key, value)| is_protection(key, value)));

    let strip_gps = node.strip_gps.clone();
    let recover = move || kept_settings::recover(&home_settings.file, &values, is_revoked, &strip_gps);
    let outcome = blocking(recover).await;
    Ok(Some(VaultSettings { computer, date: rfc3339(best.at), outcome }))
}

impl VaultSettings {
    /// Whether they leave the local network on. The running node does not know them yet.
    pub(super) fn allow_lan(&self) -> bool {
        ["lan", "mdns"].iter().all(|way| self.outcome.protections_off.iter().any(|key| key == way))
    }

    pub(super) fn notes(&self) -> String {
        let RecoveredSettings { added, left_out_reasons, notify_url, protections_off, .. } = &self.outcome;
        let list = |items: &[String]| terminal::clean::clean_uncut(&items.join(", ")).to_string();

        let computer = shorten(&self.computer, DEVICE_NAME_COLUMNS);
        let day = shorten(&terminal::time::date(&self.date), USER_NAME_COLUMNS);
        let mut notes = format!("the vault has the settings of {computer} from {day}; see \0/config show\n");

        if !added.is_empty() {
            notes += &format!("now set here: {}\n", list(added));
            notes += &format!("if calotype is running, they take effect when you {}\n", node::RESTART_ADVICE);
        }
        for reason in left_out_reasons {
            notes += &format!("not taken over: {}\n", terminal::clean::clean_advice_uncut(reason));
        }
        if let Some(url) = notify_url {
            let url = as_argument(&terminal::clean::clean_uncut(url)).to_string();
            notes +=
                &format!("if this address for notifications is yours, type \0/config set notify_url {url}\n");
        }

        let (gps, network): (Vec<_>, Vec<_>) =
            protections_off.iter().cloned().partition(|key| key == "strip_gps");
        if !gps.is_empty() {
            notes += "strip_gps is off, so new photos keep their location\n";
        }
        if !network.is_empty() {
            notes += &format!("these ways to find other computers are on: {}\n", list(&network));
        }
        notes
    }
}

impl VaultCentral {
    pub(super) fn of(node: &Node, address: String) -> Self {
        let is_connected = node.config.central.name() == address && node.central.client.is_some();
        VaultCentral { address, is_connected }
    }

    pub(super) fn note(&self) -> String {
        let address = shorten(&self.address, REASON_COLUMNS);
        if self.is_connected {
            return format!("your account is at the central server {address}, which the vault names\n");
        }
        format!(
            "warning: your account was at the central server {address}, and this computer is not connected to it; members \
             who use it hear of a revocation late or never. If it has moved or is gone, --central names another\n"
        )
    }
}
