//! The codes that people tell each other, such as `7-carpet-monkey-lamp`: to let somebody into an album (`invite`, `join`),
//! or to add a machine to an account (`approve-device`, `link`). The number is that of a mailbox at the central, the server
//! through which the two machines exchange messages.
//!
//! This file reads typed codes, receives the messages of such an exchange, and has the texts that are shown with a new code.

use ::central::Client;
use ::central::proto::{End, ExchangeId};
use node::access::reach::Network;
use node::invitations::answer::Mail;
use node::invitations::invite_words::SpokenCode;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::Instant;

use crate::prelude::*;

/// The port of a central whose address has none.
const CENTRAL_PORT: u16 = 7440;
/// Longest address of a central, in bytes.
const ADDRESS_BYTES_MAX: usize = 255;

/// Reads a typed code. Returns it in normal form, and the address of its central if one follows after an `@`.
pub fn parse_code_and_central(typed_words: &[String]) -> Result<(String, Option<String>)> {
    let typed = typed_words.join(" ");
    let (code, central) = match typed.split_once('@') {
        Some((code, address)) => (code, Some(complete_address(address)?)),
        None => (&*typed, None),
    };
    Ok((node::normalize_code(code)?, central))
}

/// Checks the address of a central, `HOST` or `HOST:PORT`, and adds the port if there is none.
pub fn complete_address(host: &str) -> Result<String> {
    let failure = || {
        let hint = "write HOST or HOST:PORT behind the @, for example 7-carpet-monkey-lamp@server:7440";
        Failure::new(Code::Usage, format!("\"{}\" is not a central server address", shorten(host, 60)), hint)
    };
    if host.is_empty()
        || host.len() > ADDRESS_BYTES_MAX
        || host.contains(|c: char| c.is_whitespace() || c.is_control() || c == '@')
    {
        return Err(failure());
    }
    // `::1` has colons, but no port.
    let is_bare_ipv6 = host.parse::<std::net::Ipv6Addr>().is_ok();
    let address = match host.rsplit_once(':') {
        _ if is_bare_ipv6 => format!("[{host}]:{CENTRAL_PORT}"),
        Some((name, port)) if !name.is_empty() && !name.ends_with(':') => {
            port.parse::<u16>().ok().filter(|port| *port > 0).ok_or_else(failure)?;
            host.to_owned()
        }
        Some(_) => return Err(failure()),
        None => format!("{host}:{CENTRAL_PORT}"),
    };
    Ok(address)
}

/// Reads a code that came over the socket. It was checked where it was typed, so the failure needs no hint.
pub fn parse_code(code: &str) -> Result<SpokenCode> {
    SpokenCode::parse(code).map_err(|error| Failure::new(Code::Usage, error.to_string(), ""))
}

/// Waits for the next message of an exchange; `None` if none comes before the deadline.
pub async fn next_message(
    mail: &mut Receiver<Mail>,
    exchange: ExchangeId,
    deadline: Instant,
) -> Option<(Vec<u8>, Option<End>)> {
    loop {
        match tokio::time::timeout_at(deadline, mail.recv()).await.ok()? {
            Ok(mail) if mail.exchange == exchange => return Some((mail.body, mail.end)),
            Ok(_) | Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return None,
        }
    }
}

/// Tells the other side at once, by an empty message, that the words of the code do not match.
pub async fn send_mismatch(client: &Client, exchange: ExchangeId) {
    let (empty_message, no_end) = (Vec::new(), None);
    let _ = client.mail(exchange, empty_message, no_end).await;
}

/// `CODE@CENTRAL`, or only the code if the other machine finds the central by itself.
pub fn with_central(code: &str, central: Option<&str>) -> String {
    let code = clean(code);
    match central {
        Some(central) => format!("{code}@{}", clean(central)),
        None => code.into_owned(),
    }
}

/// The time until which a code is good, in the reader's time zone: `2026-11-22 08:30`.
pub fn expiry_text(time: &str) -> String {
    clean(&terminal::time::date_and_time(time)).into_owned()
}

/// Says where a code works, if its central is on this machine: a code for a central elsewhere has no `network`.
/// `command_line` is what has to be typed on the other machine.
pub fn network_text(network: Option<&Network>, command_line: &str) -> String {
    let Some(network) = network else { return String::new() };
    let addresses: Vec<String> = network.addresses.iter().map(|ip| clean(ip).into_owned()).collect();
    let reach = match (&network.closed, &addresses[..]) {
        (Some(why), _) => format!("it works on this computer only: {}", clean_advice(why)),
        (None, []) => {
            "this computer is not in a network: until it is in one, the code works only here".to_owned()
        }
        (None, [one]) => format!("it works in your local network, where this computer is {one}"),
        (None, all) => {
            format!("it works in your local networks, where this computer is {}", all.join(" and "))
        }
    };
    let reach = match network.internet {
        true => format!("{reach}, and across the internet while calotype runs here"),
        false => reach,
    };
    let internet_note = network.internet_problem.as_ref().map_or_else(String::new, |problem| {
        let verb = if network.internet { "may" } else { "does" };
        let (what, next) = (clean_advice(&problem.what), clean_advice(&problem.next));
        format!("it {verb} not work across the internet: {what}\nfor a guest in another network: {next}\n")
    });
    let address_note = address_lines(network, command_line);
    let ports: Vec<String> = network.ports.iter().map(ToString::to_string).collect();
    let opened_note = match network.opened {
        true => format!(
            "from now on computers in your network can connect to this one, at the TCP {} {}; lan = false in config.toml ends that\n",
            if ports.len() == 1 { "port" } else { "ports" },
            ports.join(" and ")
        ),
        false => String::new(),
    };
    format!("{reach}\n{internet_note}{address_note}{opened_note}")
}

/// The lines for a computer that does not hear this one's announcements. There is one for each address, because that of a VPN is
/// seldom the first.
fn address_lines(network: &Network, command_line: &str) -> String {
    if let Some(central) = &network.central {
        return format!("on another computer the address is needed too: {command_line}@{}\n", clean(central));
    }

    let Some(port) = network.ports.first() else { return String::new() };
    let line =
        |ip: &String| format!("if it is not found, as in a VPN: {command_line}@{}:{port}\n", clean(ip));
    network.addresses.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_is_shown_with_each_address_and_the_centrals_port() {
        let addresses = vec!["192.168.1.5".to_owned(), "10.8.0.2".to_owned()];
        let network = Network { addresses, ports: vec![40123, 40124], opened: false, ..Network::default() };

        let text = network_text(Some(&network), "join 7");
        assert!(
            text.contains("join 7@192.168.1.5:40123\n") && text.contains("join 7@10.8.0.2:40123\n"),
            "{text}"
        );
    }

    #[test]
    fn a_central_is_named_with_or_without_a_port() {
        for (host, expect) in [
            ("server", "server:7440"),
            ("server:1", "server:1"),
            ("192.0.2.1", "192.0.2.1:7440"),
            ("::1", "[::1]:7440"),
            ("[::1]:9", "[::1]:9"),
        ] {
            assert_eq!(complete_address(host).unwrap(), expect);
        }
        for host in ["", ":1", "a b", "server:", "server:0", "server:65536", "server:x", "a@b", "a\u{1b}"] {
            assert_eq!(complete_address(host).unwrap_err().code, Code::Usage, "{host:?}");
        }
        assert!(complete_address(&"x".repeat(ADDRESS_BYTES_MAX)).is_ok());
        assert!(complete_address(&"x".repeat(ADDRESS_BYTES_MAX + 1)).is_err());
    }
}
