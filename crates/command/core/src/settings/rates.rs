//! Reads the settings `upload_limit` and `download_limit`: a number and a unit, in bytes or in bits, as providers state a line.

use std::num::NonZeroU64;

use messages::{Code, Failure};

use super::Origin;
use crate::command::Result;

/// Below this many bytes a second a chunk would take minutes, and peers would give up on it.
const RATE_MIN: f64 = 10_000.0;

/// Bytes a second; `None` for no limit.
pub(super) fn parse_rate(value: toml::Value, origin: &Origin) -> Result<Option<NonZeroU64>> {
    let text = match value {
        toml::Value::Float(number) => number.to_string(),
        toml::Value::Boolean(false) => return Ok(None),
        other => super::checks::text_of(other),
    };
    bytes_per_second(&text).map_err(|why| {
        let hint = r#"for example "500kB/s", "5Mbit/s" or "none""#;
        Failure::new(Code::Usage, format!("{text:?} is no limit for a rate: {why} ({origin})"), hint)
    })
}

fn bytes_per_second(text: &str) -> Result<Option<NonZeroU64>, &'static str> {
    let text: String = text.split_whitespace().collect();
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    if number.is_empty() && ["", "none", "off", "unlimited"].contains(&&*unit.to_lowercase()) {
        return Ok(None);
    }
    if number.rsplit_once([',', '.']).is_some_and(|(whole, rest)| rest.len() == 3 && whole != "0") {
        return Err("it may be a fraction or thousands; write it without that sign");
    }
    let number: f64 = number.replace(',', ".").parse().map_err(|_| "it has no number")?;
    if number == 0.0 {
        return Ok(None);
    }
    if unit.contains("Bps")
        || unit.starts_with("Mb") && !unit.starts_with("Mbit") && !unit.starts_with("Mbps")
    {
        return Err("write MB for bytes or Mbit for bits");
    }
    let unit = unit.to_lowercase();
    let unit = unit.strip_suffix("/s").unwrap_or(&unit);
    let prefixes = [("ki", 1024.0), ("mi", 1_048_576.0), ("k", 1e3), ("m", 1e6), ("g", 1e9), ("", 1.0)];
    let sized = prefixes.into_iter().find_map(|(prefix, factor)| Some((unit.strip_prefix(prefix)?, factor)));
    let rate = match sized {
        Some(("b" | "byte" | "bytes", factor)) => number * factor,
        Some(("bit" | "bits" | "bps", factor)) => number * factor / 8.0,
        _ => return Err("it needs a unit of bytes or bits"),
    };
    if rate < RATE_MIN {
        return Err("the least is 10 kB/s");
    }
    Ok(NonZeroU64::new(rate as u64))
}

/// As `config show` prints it.
pub(super) fn rate_text(rate: Option<NonZeroU64>) -> String {
    rate.map_or("none".to_owned(), |rate| format!("{}/s", terminal::human::bytes(rate.get())))
}

#[cfg(test)]
mod tests {
    use super::bytes_per_second;

    #[test]
    fn a_rate_is_right_or_refused() {
        let same = [
            "500kB/s", "500 kb", "0.5MB", "0,5 MB/S", "4Mbit", " 4\u{a0}Mbit/s ", "4 Mbps", "4000kbps",
            "0.500 MB",
        ];
        for text in same {
            assert_eq!(bytes_per_second(text).unwrap().unwrap().get(), 500_000, "{text}");
        }
        assert_eq!(bytes_per_second("1MiB/s").unwrap().unwrap().get(), 1 << 20);
        for text in ["none", "OFF", "0", "0 kB/s", ""] {
            assert_eq!(bytes_per_second(text), Ok(None), "{text}");
        }
        for text in ["500", "500k", "4Mb/s", "4MBps", "1,500kB", "fast", "-5MB", "9kB", "5 MB/h", "1.2.3MB"] {
            assert!(bytes_per_second(text).is_err(), "{text}");
        }
    }
}
