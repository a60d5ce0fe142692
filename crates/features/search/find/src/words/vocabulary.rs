//! Lists of folded words, written between bars.

pub(super) fn is_among(word: &str, list: &str) -> bool {
    list.split('|').any(|other| other == word)
}

pub(super) fn look_up<T: Copy>(word: &str, table: &[(&str, T)]) -> Option<T> {
    table.iter().find(|(list, _)| is_among(word, list)).map(|(_, value)| *value)
}
