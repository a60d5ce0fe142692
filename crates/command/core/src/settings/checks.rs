//! Checks the settings whose values can be wrong: the central servers, the device's name, and the nodes through which the
//! public DHT is entered. `Settings::read` calls each check with the value and its origin, which the failure names.

use messages::{Code, Failure};
use node::EMBEDDED;
use node::discovery::more_centrals::MORE_MAX;
use remote::ntfy::Topic;

use super::Origin;
use crate::command::Result;

/// Largest number of DHT nodes in the settings.
pub(super) const DHT_NODES_MAX: usize = 32;

/// The central servers that the setting `central` names.
#[derive(Default)]
pub(super) struct Centrals {
    /// The first one, which has the account. `None`: the embedded one, which runs on this machine.
    pub own: Option<String>,
    /// The others, each once.
    pub more: Vec<String>,
}

/// Reads addresses with commas between them, as in `embedded,example.org:7440`.
pub(super) fn parse_centrals(text: String, origin: &Origin) -> Result<Centrals> {
    let mut names = text.split(',').map(|name| name.trim().to_owned());
    let own_central = parse_central(names.next().unwrap_or_default(), origin)?;
    let mut more_centrals: Vec<String> = Vec::new();
    for name in names {
        let Some(central) = parse_central(name, origin)? else {
            let hint = "write embedded,HOST:PORT";
            return Err(Failure::new(
                Code::Usage,
                format!("embedded, the central server of this computer, has to come first ({origin})"),
                hint,
            ));
        };
        if own_central.as_ref() != Some(&central) && !more_centrals.contains(&central) {
            more_centrals.push(central);
        }
    }
    match more_centrals.len() <= MORE_MAX {
        true => Ok(Centrals { own: own_central, more: more_centrals }),
        false => {
            let message = format!(
                "{} more central servers are named, up to {MORE_MAX} are allowed ({origin})",
                more_centrals.len()
            );
            Err(Failure::new(Code::Usage, message, "leave some out"))
        }
    }
}

/// Reads `HOST:PORT`; `None` is the embedded central. The failure says where a wrong address comes from.
fn parse_central(text: String, origin: &Origin) -> Result<Option<String>> {
    if text == EMBEDDED {
        return Ok(None);
    }
    if is_host_and_port(&text) {
        return Ok(Some(text));
    }
    let why = format!("\"{}\" is not a central server address ({origin})", text.escape_debug());
    Err(Failure::new(
        Code::Usage,
        why,
        "write it as HOST:PORT, for example 127.0.0.1:7400, or embedded for the one of this computer",
    ))
}

/// Checks a device's name and brings it into normal form; the failure says where a wrong one comes from.
pub(super) fn check_device_name(text: String, origin: &Origin) -> Result<String> {
    // Names of devices follow the same rules as those of albums.
    crdt::name::album_name(&text).map_err(|error| {
        let hint = "for example: laptop";
        Failure::new(Code::Usage, format!("{text:?} cannot be a device's name ({origin}): {error}"), hint)
    })
}

/// Checks that each address is `HOST:PORT`; the failure says where the wrong one comes from.
pub(super) fn check_dht_nodes(nodes: Vec<String>, origin: &Origin) -> Result<Vec<String>> {
    let hint = "write them as HOST:PORT, for example dht = [\"dht.libtorrent.org:25401\"]; with internet = false none is needed";
    match nodes.iter().find(|node| !is_host_and_port(node)) {
        Some(wrong) => {
            let why = format!("\"{}\" is not the address of a DHT node ({origin})", wrong.escape_debug());
            Err(Failure::new(Code::Usage, why, hint))
        }
        None if nodes.is_empty() || nodes.len() > DHT_NODES_MAX => {
            let why =
                format!("{} DHT nodes are named, 1 to {DHT_NODES_MAX} are allowed ({origin})", nodes.len());
            Err(Failure::new(Code::Usage, why, hint))
        }
        None => Ok(nodes),
    }
}

/// Reads a time such as `7d`; the failure says where a wrong one comes from.
pub fn parse_purge_delay(value: toml::Value, origin: &Origin) -> Result<std::time::Duration> {
    let text = text_of(value);
    crate::arguments::period::parse(&text).map_err(|hint| {
        Failure::new(Code::Usage, format!("{text:?} is no time for purge_delay ({origin})"), hint)
    })
}

/// An empty text is no address. The failure does not repeat a wrong one, which may have a password in it.
pub(super) fn parse_notify_url(text: String, origin: &Origin) -> Result<Option<Topic>> {
    let hint = "write it as https://ntfy.sh/TOPIC";
    let wrong = || Failure::new(Code::Usage, format!("notify_url is no web address ({origin})"), hint);
    (!text.is_empty()).then(|| Topic::parse(&text).ok_or_else(wrong)).transpose()
}

/// Reads a port, as a number or a text. Others do not connect to the ports of well-known services.
pub(super) fn parse_forwarded_port(value: toml::Value, origin: &Origin) -> Result<Option<u16>> {
    let text = text_of(value);
    match text.parse() {
        Ok(port) if port >= net::punch::PORT_MIN => Ok(Some(port)),
        _ => {
            let message = format!("{text:?} is no port for forwarded_port ({origin})");
            Err(Failure::new(Code::Usage, message, "write a number from 1024 to 65535"))
        }
    }
}

/// A text or a whole number as it was written. Any other value gives the name of its type, for the failure.
pub(super) fn text_of(value: toml::Value) -> String {
    match value {
        toml::Value::String(text) => text,
        toml::Value::Integer(number) => number.to_string(),
        other => other.type_str().to_owned(),
    }
}

fn is_host_and_port(text: &str) -> bool {
    let parts = text.rsplit_once(':');
    parts.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0))
}
