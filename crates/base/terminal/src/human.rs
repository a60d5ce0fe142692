//! Numbers, durations and lists of names as people read them.

/// A number of bytes: `1.2 MB`.
pub fn bytes(n: u64) -> String {
    const UNITS: [&str; 5] = ["B", "kB", "MB", "GB", "TB"];
    let mut unit = 0;
    let mut scale: u64 = 1;
    while unit + 1 < UNITS.len() && n >= scale.saturating_mul(1000) {
        scale *= 1000;
        unit += 1;
    }
    if unit == 0 {
        return format!("{n} B");
    }
    let tenths = n / (scale / 10);
    if tenths >= 1000 {
        return format!("{} {}", tenths / 10, UNITS[unit]);
    }
    format!("{}.{} {}", tenths / 10, tenths % 10, UNITS[unit])
}

/// `1 image`, `12 images`, `1,203 images`.
pub fn count(n: u64, one: &str, many: &str) -> String {
    if n == 1 { format!("1 {one}") } else { format!("{} {many}", group_digits(n)) }
}

/// `1 file`, `1,200 files`.
pub fn files(n: u64) -> String {
    count(n, "file", "files")
}

/// A number with its digits in groups: `1,203`.
pub fn group_digits(n: u64) -> String {
    let digits = n.to_string();
    let mut out = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// A duration that is still to pass, rounded up: `8 s`, `3 min`, `2 h`.
pub fn duration(seconds: u64) -> String {
    match seconds {
        0..=99 => format!("{seconds} s"),
        100..=5_999 => format!("{} min", seconds.div_ceil(60)),
        _ => format!("{} h", seconds.div_ceil(3600)),
    }
}

/// A list with at most `shown_max` names: `alice`, `alice and bob`, `alice, bob and 3 more`.
pub fn list_names(names: &[String], shown_max: usize) -> String {
    list(names, shown_max, |name| crate::shorten(name, 40))
}

/// As [`list_names`], for commands that are offered. They keep their marks.
pub fn list_offers(offers: &[String], shown_max: usize) -> String {
    list(offers, shown_max, |offer| crate::shorten_advice(offer, 40))
}

fn list(names: &[String], shown_max: usize, shorten: fn(&String) -> String) -> String {
    match names {
        [] => String::new(),
        [one] => shorten(one),
        [others @ .., last] if names.len() <= shown_max => {
            format!("{} and {}", others.iter().map(shorten).collect::<Vec<_>>().join(", "), shorten(last))
        }
        _ => {
            let shown: Vec<String> = names.iter().take(shown_max).map(shorten).collect();
            format!("{} and {} more", shown.join(", "), names.len() - shown_max)
        }
    }
}

/// The first eight digits of a hash or key: enough for a person to tell a few apart.
pub fn short_id(hex: &str) -> String {
    crate::shorten(hex.get(..8).unwrap_or(hex), 8)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_of_bytes_get_a_fitting_unit() {
        let check = |n, expect: &str| assert_eq!(bytes(n), expect);
        check(0, "0 B");
        check(999, "999 B");
        check(1_000, "1.0 kB");
        check(1_250_000, "1.2 MB");
        check(999_999, "999 kB");
        check(123_456_789, "123 MB");
        check(u64::MAX, "18446744 TB");
    }

    #[test]
    fn long_numbers_are_grouped() {
        let check = |n, expect: &str| assert_eq!(group_digits(n), expect);
        check(0, "0");
        check(999, "999");
        check(1_000, "1,000");
        check(100_000, "100,000");
        check(u64::MAX, "18,446,744,073,709,551,615");
    }

    #[test]
    fn long_lists_of_names_end_with_the_number_of_the_rest() {
        let names: Vec<String> = ["a", "b", "c", "d"].map(String::from).to_vec();
        let check = |n: usize, expect: &str| assert_eq!(list_names(&names[..n], 3), expect);
        check(0, "");
        check(1, "a");
        check(2, "a and b");
        check(3, "a, b and c");
        check(4, "a, b, c and 1 more");
    }
}
