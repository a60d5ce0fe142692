//! Times and kinds in Chinese. It has no spaces, so [`cut`] first finds them within what was typed: `去年的视频` is `去年`, `的` and
//! `视频`. [`in_english`] then translates each, and the readers of English do the rest.

use super::calendar;
use super::dates::{MONTHS, YEARS};
use super::fold;
use super::vocabulary::{is_among, look_up};

pub(super) const NEGATIONS: &str = "没有|沒有|不要|不含|不带|不帶|不是|不在|不包括|不包含|除了|排除";
pub(super) const ALTERNATIVES: &str = "或|或者";
/// "Photos". Like the [`PARTICLES`] they need not be found.
pub(super) const PHOTOS: &str = "照片|相片|图片|圖片";
/// These are also parts of other words, so they are cut out only beside a word that is understood.
pub(super) const PARTICLES: &str = "的|在|和|拍|拍摄|拍攝";

const WORDS: [(&str, &str); 17] = [
    ("视频|視頻|影片|录像|錄影", "video"),
    ("自拍|自拍照", "selfie"),
    ("全景|全景图|全景圖|全景照", "panorama"),
    ("截图|截圖|截屏|屏幕截图|螢幕截圖", "screenshot"),
    ("收藏", "favourites"),
    ("未评分|未評分", "unrated"),
    ("今天", "today"),
    ("昨天", "yesterday"),
    ("前天", "2 days ago"),
    ("本周|这周|這週|本週|这个星期", "this week"),
    ("上周|上週|上星期|上个星期", "last week"),
    ("本月|这个月|這個月", "this month"),
    ("上月|上个月|上個月", "last month"),
    ("今年", "this year"),
    ("去年", "last year"),
    ("前年", "2 years ago"),
    ("半年前", "6 months ago"),
];
const YEARLY: [(&str, &str); 9] = [
    ("春天|春季", "spring"),
    ("夏天|夏季", "summer"),
    ("秋天|秋季", "autumn"),
    ("冬天|冬季", "winter"),
    ("圣诞节|聖誕節|圣诞|聖誕", "christmas"),
    ("平安夜", "christmas eve"),
    ("元旦", "new year"),
    ("万圣节|萬聖節", "halloween"),
    ("复活节|復活節", "easter"),
];
/// What follows a time to make it one end of a span.
const SIDES: [(&str, &str); 3] =
    [("以前|之前|前", "before"), ("以后|之后|以後|之後|后|後", "after"), ("以来|以來|至今", "since")];
const UNITS: [(&str, &str); 4] =
    [("年", "years"), ("个月|個月", "months"), ("周|週|星期|个星期|個星期", "weeks"), ("天", "days")];
const YEARS_AGO: [(&str, u32); 3] = [("今年", 0), ("去年", 1), ("前年", 2)];
const DIGITS: [&str; 10] = ["〇零", "一", "二两兩", "三", "四", "五", "六", "七", "八", "九"];

/// No time that is understood has more characters.
const CHARACTERS_MAX: usize = 16;
/// Whether something is a time does not depend on the day on which it is asked.
const ANY_DAY: u32 = calendar::day(2025, 1, 1);

/// Cuts a typed word around what is understood of it. A word without any such part stays whole.
pub(super) fn cut(typed: &str) -> Vec<&str> {
    if !typed.chars().any(is_han) {
        return vec![typed];
    }

    let mut pieces = Vec::new();
    let mut piece_start = 0;
    let mut position = 0;
    while let Some(character) = typed[position..].chars().next() {
        // The "3月" of "13月" is no month.
        let is_within_number = character.is_numeric() && typed[..position].ends_with(char::is_numeric);
        let known = if is_within_number { None } else { known_beginning(&typed[position..]) };
        match known {
            Some(known) => {
                pieces.extend([&typed[piece_start..position], known]);
                position += known.len();
                piece_start = position;
            }
            None => position += character.len_utf8(),
        }
    }
    pieces.push(&typed[piece_start..]);

    if pieces.iter().any(|piece| is_understood(piece)) { pieces } else { vec![typed] }
}

/// The longest beginning of a text that is understood, or is a particle.
fn known_beginning(text: &str) -> Option<&str> {
    let last_characters: Vec<(usize, char)> = text.char_indices().take(CHARACTERS_MAX).collect();
    last_characters.into_iter().rev().find_map(|(start, last)| {
        let (beginning, rest) = text.split_at(start + last.len_utf8());

        // In "去年后院", last year's back yard, the "后" does not mean "after".
        let begins_next_word = "前后後".contains(last)
            && is_understood(&text[..start])
            && !rest.is_empty()
            && !PARTICLES.split('|').any(|particle| rest.starts_with(particle));
        (!begins_next_word && (is_among(beginning, PARTICLES) || is_understood(beginning)))
            .then_some(beginning)
    })
}

fn is_understood(typed: &str) -> bool {
    [NEGATIONS, ALTERNATIVES, PHOTOS].iter().any(|list| is_among(typed, list))
        || in_english(&fold(typed), Some(ANY_DAY)).is_some()
}

fn is_han(character: char) -> bool {
    matches!(character, '\u{3400}'..='\u{9fff}')
}

/// Translates a folded time or kind into folded English.
pub(super) fn in_english(folded: &str, today: Option<u32>) -> Option<String> {
    if folded.chars().count() > 2 * CHARACTERS_MAX || !folded.chars().any(is_han) {
        return None;
    }

    // Folding has put a space before each character. Those between two numbers stay, so that these do not become one.
    let mut text = String::new();
    for word in folded.split_whitespace() {
        if text.ends_with(|last: char| last.is_ascii_digit())
            && word.starts_with(|first: char| first.is_ascii_digit())
        {
            text.push(' ');
        }
        text.push_str(word);
    }

    let english = closed_time_or_kind(&text, today).or_else(|| open_time(&text, today))?;
    Some(format!(" {english}"))
}

fn closed_time_or_kind(text: &str, today: Option<u32>) -> Option<String> {
    if let Some(english) = look_up(text, &WORDS) {
        return Some(english.to_owned());
    }
    if let Some(stars) =
        without_ending(text, "颗星|星").and_then(number).filter(|stars| (1..=5).contains(stars))
    {
        return Some(format!("{stars} stars"));
    }
    if let Some(decade) = text.strip_suffix("年代") {
        let first_year = match decade.split_once("世纪").or(decade.split_once("世紀")) {
            Some((century, decade)) => 100 * number(century)?.checked_sub(1)? + number(decade)?,
            None => number(decade)?,
        };
        return Some(format!("{first_year} s"));
    }
    if let Some((first, last)) = text.split_once(['到', '至']) {
        let year =
            |text: &str| number(text.strip_suffix('年').unwrap_or(text)).filter(|year| YEARS.contains(year));
        return Some(format!("{} to {}", year(first)?, year(last)?));
    }
    counted_back(text).or_else(|| date(text, today))
}

/// `两年前`, two years ago. But `2000年前` is "before 2000".
fn counted_back(text: &str) -> Option<String> {
    let counted = without_ending(text, "以前|之前|前")?;
    UNITS.iter().find_map(|(endings, unit)| {
        let count = number(without_ending(counted, endings)?).filter(|count| !YEARS.contains(count))?;
        Some(format!("{count} {unit} ago"))
    })
}

fn open_time(text: &str, today: Option<u32>) -> Option<String> {
    SIDES.iter().find_map(|(endings, side)| {
        let time = without_ending(text, endings)?;
        Some(format!("{side} {}", date(time, today).or_else(|| counted_back(time))?))
    })
}

/// A year, a part of the year, or both: `2024年7月14日`, `去年夏天`, `七月`.
fn date(text: &str, today: Option<u32>) -> Option<String> {
    let Some(position) = text.find('年') else { return part_of_year(text) };
    let (year, rest) = text.split_at(position + '年'.len_utf8());
    let year = match look_up(year, &YEARS_AGO) {
        Some(count) => calendar::parts(today?).0 - count,
        None => number(&text[..position]).filter(|year| YEARS.contains(year))?,
    };

    if rest.is_empty() {
        return Some(year.to_string());
    }
    Some(format!("{} {year}", part_of_year(rest.strip_prefix('的').unwrap_or(rest))?))
}

fn part_of_year(text: &str) -> Option<String> {
    if let Some(english) = look_up(text, &YEARLY) {
        return Some(english.to_owned());
    }

    let (month, rest) = text.split_once('月')?;
    let (name, _) = MONTHS.get(number(month)?.checked_sub(1)? as usize)?;
    if matches!(rest, "" | "份") {
        return Some(name.to_lowercase());
    }
    let day = number(without_ending(rest, "日|号|號")?).filter(|day| (1..=31).contains(day))?;
    Some(format!("{} {day}", name.to_lowercase()))
}

fn without_ending<'a>(text: &'a str, endings: &str) -> Option<&'a str> {
    endings.split('|').find_map(|ending| text.strip_suffix(ending))
}

/// Up to four digits, as `2024` or `二〇二四`; or a number below a hundred, as `二十四`.
fn number(text: &str) -> Option<u32> {
    let Some((tens, ones)) = text.split_once('十') else { return digits(text) };
    let tens = if tens.is_empty() { 1 } else { digits(tens)? };
    let ones = if ones.is_empty() { 0 } else { digits(ones)? };
    (tens < 10 && ones < 10).then_some(10 * tens + ones)
}

fn digits(text: &str) -> Option<u32> {
    if !(1..=4).contains(&text.chars().count()) {
        return None;
    }
    text.chars().try_fold(0, |number, character| {
        let in_chinese = DIGITS.iter().position(|forms| forms.contains(character)).map(|digit| digit as u32);
        Some(10 * number + character.to_digit(10).or(in_chinese)?)
    })
}
