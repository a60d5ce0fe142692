//! The values that words such as `slightly` and `much more` stand for.

use super::lengths::Length;

/// A weak, a usual and a strong value.
pub(super) type Amounts = [&'static str; 3];

/// The values for more of a filter, and for less of it if it can go both ways.
const AMOUNTS: &[(&str, Amounts, Option<Amounts>)] = &[
    ("brightness", ["15", "30", "60"], Some(["-15", "-30", "-60"])),
    ("lightness", ["15", "30", "60"], Some(["-15", "-30", "-60"])),
    ("contrast", ["15", "30", "60"], Some(["-8", "-15", "-30"])),
    ("curve", ["15", "30", "60"], Some(["-15", "-30", "-60"])),
    ("saturation", ["15", "30", "60"], Some(["-15", "-30", "-60"])),
    ("warmth", ["15", "30", "60"], Some(["-15", "-30", "-60"])),
    ("shadows", ["20", "40", "70"], Some(["-20", "-40", "-70"])),
    ("highlights", ["20", "40", "70"], Some(["-20", "-40", "-70"])),
    ("exposure", ["0.3", "0.7", "1.5"], Some(["-0.3", "-0.7", "-1.5"])),
    ("gamma", ["1.2", "1.4", "1.8"], Some(["0.85", "0.7", "0.5"])),
    ("vignette", ["25", "50", "80"], None),
    ("enhance", ["50", "100", "100"], None),
    ("sharpen", ["0.5", "1", "2"], None),
    ("median", ["1", "1", "3"], None),
];

/// The values for more of a filter, and for less of it. `None` if words cannot choose its strength.
pub(super) fn of(filter: &str) -> Option<(Amounts, Option<Amounts>)> {
    match AMOUNTS.iter().find(|(name, ..)| *name == filter) {
        Some((_, more, less)) => Some((*more, *less)),
        None => Length::of(filter).map(|_| (["50%", "", "200%"], None)),
    }
}

pub(super) fn goes_both_ways(filter: &str) -> bool {
    of(filter).is_some_and(|(_, less)| less.is_some())
}

pub(super) fn has_strengths(filter: &str) -> bool {
    // `backdrop` alone is a blur.
    filter == "backdrop" || of(filter).is_some()
}
