//! The settings of this process, each with where its value comes from.
//!
//! The program reads them once at its start, with [`Settings::read`] (`settings/read.rs`): a flag counts before the environment,
//! that before config.toml, and that before the default. This file has the result and its uses: the list that `config show`
//! prints, and the configuration of the node, which is the part of calotype that keeps the albums and talks to other members.

pub mod change;
pub mod checks;
pub mod file;
mod folder_binding;
mod origin;
mod rates;
pub mod read;
pub mod restoring;

use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::time::Duration;

use decoder::Decoder;
use node::discovery::internet::open_port::RouterSettings;
use node::{CentralChoice, EMBEDDED, StartChoices};
use serde::Serialize;
use terminal::Color;

pub use self::change::{ChangedSetting, SettingChange};
pub use self::folder_binding::FolderBinding;
pub use self::origin::{Origin, WithOrigin};
use crate::arguments::flags::Replication;
use crate::arguments::period;

/// A setting as `config show` prints it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Setting {
    pub key: &'static str,
    pub value: String,
    pub origin: String,
}

#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The folder with this device's keys, albums and images.
    pub home: WithOrigin<PathBuf>,
    /// Address of the central, the server through which members find each other. `None`: the embedded one, which runs on this
    /// machine; or if nobody chose, that of the home's account.
    pub central: WithOrigin<Option<String>>,
    /// Further centrals, after the home's own.
    pub more_centrals: Vec<String>,
    /// The data folder of the embedded central.
    pub central_dir: WithOrigin<PathBuf>,
    pub replication: WithOrigin<Replication>,
    /// The address on which this node accepts connections.
    pub listen: WithOrigin<Option<SocketAddr>>,
    /// Whether invited people in the local network can connect to this machine.
    pub lan: WithOrigin<bool>,
    /// Whether this node announces itself in the local network, and looks for others there.
    pub mdns: WithOrigin<bool>,
    /// Whether others are found across the internet, by the public DHT.
    pub internet: WithOrigin<bool>,
    /// The nodes of the DHT that are asked first.
    pub dht: WithOrigin<Vec<String>>,
    /// Whether the router may be asked to forward a port to this node.
    pub port_mapping: WithOrigin<bool>,
    /// The outer port that the router's owner has forwarded to this node.
    pub forwarded_port: WithOrigin<Option<u16>>,
    /// Whether filtered versions that others made are checked in spare time.
    pub verify: WithOrigin<bool>,
    /// Whether members who may add images use this machine in its spare time.
    pub share_work: WithOrigin<bool>,
    /// Most bytes a second that go to other members.
    pub upload_limit: WithOrigin<Option<NonZeroU64>>,
    /// Most bytes a second that come from them.
    pub download_limit: WithOrigin<Option<NonZeroU64>>,
    /// How long the files of images that others have purged stay here.
    pub purge_delay: WithOrigin<Duration>,
    pub color: WithOrigin<Color>,
    pub strip_gps: WithOrigin<bool>,
    /// A folder whose pictures `up` adds to the current album.
    pub watch_folder: WithOrigin<Option<PathBuf>>,
    pub device_name: WithOrigin<String>,
    /// Where notices are posted, for a phone.
    pub notify_url: WithOrigin<Option<remote::ntfy::Topic>>,
    /// The file that was read, or would be if it existed.
    pub file: PathBuf,
    /// These come from whoever starts the program, and not from the user.
    pub periods: node::Periods,
}

impl Settings {
    /// The settings as `config show` lists them.
    pub fn list(&self) -> Vec<Setting> {
        self.list_with(self.export_folder())
    }

    /// The folder in which all albums are kept as plain files. It is read from the file at each call.
    pub fn export_folder(&self) -> Option<PathBuf> {
        // All homes of a household read the same file, but the others' albums are not for the user of the first home.
        if node::household::Household::person_of(&self.home.value).is_some() {
            return None;
        }
        let folder = file::ConfigFile::read(&self.file).ok()?.export_folder?;
        if folder.as_os_str().is_empty() {
            return None;
        }

        // A relative path starts at the user's home, so that the service and a terminal write the same tree.
        let user_home = platform::dirs::UserFolders::OWN.home().unwrap_or_else(|| "/".into());
        Some(user_home.join(folder.strip_prefix("~").unwrap_or(&folder)))
    }

    fn list_with(&self, export_folder: Option<PathBuf>) -> Vec<Setting> {
        let export_origin =
            export_folder.as_ref().map_or(Origin::Default, |_| Origin::File(self.file.clone()));
        let line = |key, value: String, origin: &Origin| Setting { key, value, origin: origin.to_string() };
        let folder_text = |dir: &Option<PathBuf>| or_word(dir.as_ref().map(|dir| dir.display()), "none");
        let variant_name = |value: &dyn std::fmt::Debug| format!("{value:?}").to_lowercase();
        let central = match node::account_central(&self.home.value) {
            Some(address) if address != EMBEDDED && self.central.origin == Origin::Default => {
                Setting { key: "central", value: address, origin: Origin::Account.to_string() }
            }
            _ => {
                let own_central = self.central.value.as_deref().unwrap_or(EMBEDDED);
                let centrals =
                    std::iter::once(own_central).chain(self.more_centrals.iter().map(String::as_str));
                line("central", centrals.collect::<Vec<_>>().join(","), &self.central.origin)
            }
        };
        vec![
            line("home", self.home.value.display().to_string(), &self.home.origin),
            central,
            line("central_dir", self.central_dir.value.display().to_string(), &self.central_dir.origin),
            line("replication", variant_name(&self.replication.value), &self.replication.origin),
            line("listen", or_word(self.listen.value, "automatic"), &self.listen.origin),
            line("lan", self.lan.value.to_string(), &self.lan.origin),
            line("mdns", self.mdns.value.to_string(), &self.mdns.origin),
            line("internet", self.internet.value.to_string(), &self.internet.origin),
            line("dht", self.dht.value.join(" "), &self.dht.origin),
            line("port_mapping", self.port_mapping.value.to_string(), &self.port_mapping.origin),
            line("forwarded_port", or_word(self.forwarded_port.value, "none"), &self.forwarded_port.origin),
            line("verify", self.verify.value.to_string(), &self.verify.origin),
            line("share_work", self.share_work.value.to_string(), &self.share_work.origin),
            line("purge_delay", period::text(self.purge_delay.value), &self.purge_delay.origin),
            line("color", variant_name(&self.color.value), &self.color.origin),
            line("strip_gps", self.strip_gps.value.to_string(), &self.strip_gps.origin),
            line("watch_folder", folder_text(&self.watch_folder.value), &self.watch_folder.origin),
            line("device_name", self.device_name.value.clone(), &self.device_name.origin),
            line("upload_limit", rates::rate_text(self.upload_limit.value), &self.upload_limit.origin),
            line("download_limit", rates::rate_text(self.download_limit.value), &self.download_limit.origin),
            line("notify_url", or_word(self.notify_url.value.as_ref(), "none"), &self.notify_url.origin),
            line("export_folder", folder_text(&export_folder), &export_origin),
        ]
    }

    pub fn router(&self) -> RouterSettings {
        RouterSettings { may_map: self.port_mapping.value, forwarded_port: self.forwarded_port.value }
    }

    pub fn rate_limits(&self) -> net::RateLimits {
        net::RateLimits { upload: self.upload_limit.value, download: self.download_limit.value }
    }

    /// Two choices that `node_config` does not carry: whether the user named a central, and whether guests in the local
    /// network may connect.
    pub fn start_choices(&self) -> StartChoices {
        // In tests on one machine, another address of it stands for the local network.
        let test_address =
            platform::surroundings::text_variable("CALOTYPE_TEST_LAN").and_then(|ip| ip.parse().ok());
        StartChoices {
            is_central_chosen: self.central.origin != Origin::Default,
            lan_address: self.lan.value.then(|| test_address.unwrap_or(Ipv4Addr::UNSPECIFIED.into())),
        }
    }

    /// The configuration of the node that this process starts.
    pub fn node_config(&self, lock_wait: Duration) -> node::Config {
        // Tests that set this variable have no internet.
        let is_test = platform::surroundings::variable("CALOTYPE_TEST_LAN").is_some();
        node::Config {
            home: self.home.value.clone(),
            decoder: Decoder::own(),
            central: match &self.central.value {
                Some(address) => CentralChoice::Address(address.clone()),
                None => CentralChoice::Embedded { dir: self.central_dir.value.clone() },
            },
            more_centrals: self.more_centrals.clone(),
            listen: self.listen.value,
            device_name: self.device_name.value.clone(),
            keeps_device_name: matches!(self.device_name.origin, Origin::Flag(_)),
            replication: self.replication.value.into(),
            lock_wait,
            mdns: self.mdns.value,
            // Without DHT nodes to ask, the node does not search the internet.
            internet: if self.internet.value && !is_test { self.dht.value.clone() } else { Vec::new() },
            verify: self.verify.value,
            share_work: self.share_work.value,
            strip_gps: node::StripGps::in_file(self.file.clone(), self.strip_gps.value),
            anti_entropy: platform::surroundings::variable("CALOTYPE_TEST_GOSSIP_ONLY").is_none(),
            periods: self.periods,
        }
    }
}

/// A value as text, or the word for a setting that has none.
fn or_word(value: Option<impl ToString>, word: &str) -> String {
    value.map_or_else(|| word.to_owned(), |value| value.to_string())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use node::discovery::more_centrals::MORE_MAX;

    use super::checks::DHT_NODES_MAX;
    use super::*;
    use crate::arguments::flags::{NodeFlags, ProcessFlags};
    use crate::command::Result;
    use messages::Code;

    fn read(process: &ProcessFlags, file: Option<&str>, vars: &[(&str, &str)]) -> Result<Settings> {
        read_bytes(process, file.map(str::as_bytes), vars)
    }

    fn read_bytes(process: &ProcessFlags, file: Option<&[u8]>, vars: &[(&str, &str)]) -> Result<Settings> {
        let dir = tempfile::tempdir().unwrap();
        if let Some(bytes) = file {
            std::fs::create_dir_all(dir.path().join("calotype")).unwrap();
            std::fs::write(dir.path().join("calotype/config.toml"), bytes).unwrap();
        }
        let var = |name: &str| match name {
            "XDG_CONFIG_HOME" => Some(dir.path().as_os_str().to_owned()),
            "HOME" => Some("/home/alice".into()),
            _ => vars.iter().find(|(n, _)| *n == name).map(|(_, v)| v.into()),
        };
        Settings::read(process, &NodeFlags::default(), Path::new("/here"), &var)
    }

    #[test]
    fn flag_beats_environment_beats_file_beats_default() {
        let file = Some("home = \"~/from-file\"\ncolor = \"never\"");
        let env = [("CALOTYPE_HOME", "from-env")];
        let flag = ProcessFlags { home: Some("from-flag".into()), ..ProcessFlags::default() };
        let check = |s: Settings, value: &str, origin: &str| {
            assert_eq!(s.home.value, Path::new(value));
            assert!(s.home.origin.to_string().ends_with(origin), "{}", s.home.origin);
        };
        check(read(&flag, file, &env).unwrap(), "/here/from-flag", "flag --home");
        check(
            read(&ProcessFlags::default(), file, &env).unwrap(),
            "/here/from-env",
            "environment CALOTYPE_HOME",
        );
        check(read(&ProcessFlags::default(), file, &[]).unwrap(), "/home/alice/from-file", "config.toml");
        check(
            read(&ProcessFlags::default(), None, &[]).unwrap(),
            "/home/alice/.local/share/calotype/home",
            "default",
        );
        check(
            read(&ProcessFlags::default(), None, &[("XDG_DATA_HOME", "/data")]).unwrap(),
            "/data/calotype/home",
            "default",
        );
        let s = read(&ProcessFlags::default(), file, &[("CALOTYPE_HOME", "")]).unwrap();
        assert_eq!(s.home.value, Path::new("/home/alice/from-file"));
        assert_eq!(s.color.value, Color::Never);
    }

    /// A person names the nodes that are asked first, or none at all; one switch turns everything off.
    #[test]
    fn the_settings_name_the_nodes_where_the_dht_is_entered() {
        let entries = |file: &str| {
            read(&ProcessFlags::default(), Some(file), &[]).unwrap().node_config(Duration::ZERO).internet
        };
        assert_eq!(entries("dht = [\"192.0.2.1:6881\"]"), ["192.0.2.1:6881"]);
        assert!(entries("internet = false").is_empty());
        let settings_with = |count: usize| {
            let nodes = vec!["\"192.0.2.1:1\""; count].join(",");
            read(&ProcessFlags::default(), Some(&format!("dht = [{nodes}]")), &[]).is_ok()
        };
        assert!(settings_with(1) && settings_with(DHT_NODES_MAX));
        assert!(!settings_with(0) && !settings_with(DHT_NODES_MAX + 1));
        let wrong = read(&ProcessFlags::default(), Some("dht = [\"192.0.2.1\"]"), &[]).unwrap_err();
        assert!(wrong.message.contains("\"192.0.2.1\" is not the address of a DHT node"), "{wrong:?}");
    }

    #[test]
    fn an_error_names_the_origin_of_a_wrong_setting() {
        let check = |file: Option<&str>, vars: &[(&str, &str)], message: &str| {
            let failure = read(&ProcessFlags::default(), file, vars).unwrap_err();
            assert_eq!(failure.code, Code::Usage);
            assert!(failure.message.contains(message), "{}", failure.message);
        };
        check(Some("hone = \"x\""), &[], "config.toml, line 1: unknown field `hone`");
        check(Some("color = \"never\"\ncolor = "), &[], "line 2");
        check(Some("color = \"pink\""), &[], "unknown variant `pink`");
        check(Some("notify_url = \"ntfy.sh/a\""), &[], "notify_url is no web address");
        check(Some("strip_gps = 1"), &[], "expected a boolean");
        check(Some("central = \"nowhere\""), &[], "\"nowhere\" is not a central server address");
        check(None, &[("CALOTYPE_CENTRAL", "h:0")], "(environment CALOTYPE_CENTRAL)");
        let long = "x".repeat(65);
        check(None, &[("CALOTYPE_DEVICE_NAME", &long)], "cannot be a device's name");
        check(Some("device_name = \"a\\u001bb\""), &[], "cannot be a device's name");
    }

    #[test]
    fn a_device_keeps_the_name_that_came_with_its_account() {
        let dir = tempfile::tempdir().unwrap();
        let mut account = node::account::Account::create("alice", "a password").unwrap();
        (account.confirmed, account.device_name) = (true, Some("laptop".to_owned()));
        std::fs::write(dir.path().join("account.json"), serde_json::to_vec(&account).unwrap()).unwrap();
        let of_home = ProcessFlags { home: Some(dir.path().to_owned()), ..ProcessFlags::default() };
        let name = |vars: &[(&str, &str)]| read(&of_home, None, vars).unwrap().device_name.value;
        assert_eq!(name(&[]), "laptop");
        assert_eq!(name(&[("CALOTYPE_DEVICE_NAME", "desk")]), "desk");
    }

    /// A home may name several centrals, in a flag or a list; the first is its own.
    #[test]
    fn several_centrals_have_commas_or_a_list() {
        let settings_of = |text: &str| {
            let process = ProcessFlags { central: Some(text.to_owned()), ..ProcessFlags::default() };
            read(&process, None, &[]).map(|it| (it.central.value, it.more_centrals))
        };
        let some_name = |name: &str| Some(name.to_owned());
        assert_eq!(settings_of("a:1").unwrap(), (some_name("a:1"), vec![]));
        assert_eq!(settings_of("a:1, b:2,a:1,b:2").unwrap(), (some_name("a:1"), vec!["b:2".to_owned()]));
        assert_eq!(settings_of("embedded,b:2").unwrap(), (None, vec!["b:2".to_owned()]));
        for wrong in ["a:1,", ",a:1", "a:1,embedded", "a:1,b"] {
            assert_eq!(settings_of(wrong).unwrap_err().code, Code::Usage, "{wrong}");
        }
        let many = |count: usize| (0..=count).map(|n| format!("h{n}:1")).collect::<Vec<_>>().join(",");
        assert!(settings_of(&many(MORE_MAX)).is_ok() && settings_of(&many(MORE_MAX + 1)).is_err());
        let file = read(&ProcessFlags::default(), Some("central = [\"a:1\", \"b:2\"]"), &[]).unwrap();
        assert_eq!(
            (file.central.value, &file.more_centrals[..]),
            (some_name("a:1"), &["b:2".to_owned()][..])
        );
        assert!(read(&ProcessFlags::default(), Some("central = 7"), &[]).is_err());
    }

    #[test]
    fn a_byte_order_mark_is_ignored_and_utf_16_refused() {
        let text = "\u{feff}color = \"never\"\n";
        let process = ProcessFlags::default();
        assert_eq!(read(&process, Some(text), &[]).unwrap().color.value, Color::Never);
        for text in [text, text.trim_start_matches('\u{feff}')] {
            let utf_16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let failure = read_bytes(&process, Some(&utf_16), &[]).unwrap_err();
            assert!(failure.message.ends_with("config.toml is not UTF-8"), "{failure:?}");
            assert_eq!((failure.code, failure.hint.as_str()), (Code::Usage, "save it as UTF-8"));
        }
    }

    #[test]
    fn config_show_lists_every_setting() {
        let name = [("CALOTYPE_DEVICE_NAME", "laptop")];
        let list = read(&ProcessFlags::default(), None, &name).unwrap().list();
        let text: Vec<String> =
            list.iter().map(|s| format!("{}={} ({})", s.key, s.value, s.origin)).collect();
        insta::assert_snapshot!(text.join("\n"), @r"
        home=/home/alice/.local/share/calotype/home (default)
        central=embedded (default)
        central_dir=/home/alice/.local/share/calotype/central (default)
        replication=op (default)
        listen=automatic (default)
        lan=true (default)
        mdns=true (default)
        internet=true (default)
        dht=router.bt.ouinet.work:6881 dht.transmissionbt.com:6881 dht.libtorrent.org:25401 relay.pkarr.org:6881 (default)
        port_mapping=true (default)
        forwarded_port=none (default)
        verify=true (default)
        share_work=false (default)
        purge_delay=7d (default)
        color=auto (default)
        strip_gps=false (default)
        watch_folder=none (default)
        device_name=laptop (environment CALOTYPE_DEVICE_NAME)
        upload_limit=none (default)
        download_limit=none (default)
        notify_url=none (default)
        export_folder=none (default)
        ");
    }
}
