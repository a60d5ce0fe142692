//! Reads sizes such as `20GB`.

/// The smallest limit. The database alone takes some megabytes.
pub const LIMIT_MIN: f64 = 20e6;

/// Reads `20gb`, `1,5 t` or `none`, in small letters.
pub fn parse_limit(text: &str) -> Result<Option<u64>, &'static str> {
    let text: String = text.split_whitespace().collect();
    if ["none", "off", "unlimited"].contains(&&*text) {
        return Ok(None);
    }
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    if number.rsplit_once([',', '.']).is_some_and(|(whole, rest)| rest.len() == 3 && whole != "0") {
        return Err("may be a fraction or thousands");
    }
    let number: f64 = number.replace(',', ".").parse().map_err(|_| "is no size")?;
    let unit = unit.strip_suffix('b').unwrap_or(unit);
    let (prefix, base) = unit.strip_suffix('i').map_or((unit, 1000f64), |prefix| (prefix, 1024.0));
    let power = ["k", "m", "g", "t"].iter().position(|it| *it == prefix).ok_or("needs a unit of bytes")?;
    let bytes = number * base.powi(power as i32 + 1);
    if bytes < LIMIT_MIN { Err("is too little: the least limit is 20 MB") } else { Ok(Some(bytes as u64)) }
}

pub fn parse_size(text: &str) -> Result<u64, String> {
    let size = parse_limit(&text.to_lowercase()).map_err(|why| format!("it {why}"))?;
    size.ok_or_else(|| "write a size such as 2GB".to_owned())
}
