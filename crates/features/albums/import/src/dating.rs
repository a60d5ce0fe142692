//! Dates a photo or film that does not say what the camera's clock showed: by a time in UTC, or by the name that a known program gave
//! its file. Other names are not read: their numbers may be anything.

use std::ops::RangeInclusive;
use std::path::Path;

use codec::Moment;
use jiff::Timestamp;

/// How the names begin that go on with a day and a time, in lower case.
const PREFIXES: [&str; 26] = [
    "img", "vid", "pano", "mvimg", "pxl", "dji", "wp", "win", "p", "v", "save", "svid", "record", "photo",
    "video", "image", "gif", "sticker", "file", "signal", "qq", "wx", "photo on", "videocapture", "snipaste",
    "portrait",
];
/// Messengers translate the rest of their names, but not these words. The last is in the names of a Pixel's series.
const PROGRAM_WORDS: [&str; 13] = [
    "whatsapp", "viber", "kakaotalk", "telegram", "threema", "skype", "wechat", "weixin", "微信", "qq图片",
    "qq截图", "qq视频", "_burst",
];
/// How the names of screenshots and screen recordings begin, in the languages of macOS, Windows, GNOME and Android.
const SCREEN_WORDS: [&str; 43] = [
    "screenshot", "screen shot", "screen recording", "screen_recording", "screenrecord", "bildschirm",
    "capture d", "enregistrement de l", "captura d", "grabación de pantalla", "gravação d", "schermata",
    "istantanea", "registrazione schermo", "scherm", "skärm", "skærm", "skjerm", "näyttökuva",
    "zrzut ekranu", "nagranie z ekranu", "snímek obrazovky", "snímka obrazovky", "képernyő",
    "captură de ecran", "ekran ", "στιγμιότυπο", "снимок экрана", "запись экрана", "знімок екрана",
    "צילום מסך", "スクリーンショット", "画面収録", "스크린샷", "화면 ", "截屏", "截圖", "屏幕", "螢幕",
    "ảnh màn hình", "ảnh chụp màn hình", "jepretan layar", "cuplikan layar",
];
/// How the names begin that go on with milliseconds since 1970: those of Facebook, WeChat and LINE.
const MILLISECOND_PREFIXES: [&str; 5] = ["fb_img", "fb_vid", "mmexport", "wx_camera", "messageimage"];
/// The longest words between the day and the time, in characters, such as `at`, `à(s)`, `saat` or `a la(s)`.
const JOINER_CHARS_MAX: usize = 12;
/// The halves of the day, without points and spaces. They stand before or behind the time.
const MORNING_WORDS: [&str; 8] = ["am", "오전", "上午", "凌晨", "清晨", "午前", "öö", "πμ"];
const AFTERNOON_WORDS: [&str; 8] = ["pm", "오후", "下午", "中午", "晚上", "午後", "ös", "μμ"];
const SEPARATORS: [char; 6] = [' ', '_', '-', '.', '\u{a0}', '\u{202f}'];

/// By how many seconds a clock is ahead of UTC: from Baker Island to Kiritimati, with a minute for times that were rounded.
pub(crate) const ZONES: RangeInclusive<i64> = -12 * 3600 - 60..=14 * 3600 + 60;
/// All zones are whole quarters of an hour.
const ZONE_STEP: i64 = 15 * 60;

/// What a name says of when its file was made.
enum NamedTime {
    /// The time by the clock of the camera or phone.
    Clock(Moment),
    Day(Moment),
    Utc(Moment),
}

/// Whether a clock that is so many seconds ahead of UTC shows the time of some zone, give or take a minute.
pub(crate) fn is_zone_offset(ahead: i64) -> bool {
    ZONES.contains(&ahead) && (ahead + 60).rem_euclid(ZONE_STEP) < 120
}

/// The seconds since 1970 of a time such as `2024-07-14T18:30:05` in a zone such as `+02:00`.
pub(crate) fn seconds(time: &str, zone: &str) -> Option<i64> {
    format!("{time}{zone}").parse::<Timestamp>().ok().map(|time| time.as_second())
}

/// What the camera's clock showed when this photo was taken at a time in UTC. `zone` is the one that the file states.
pub(crate) fn clock_of_photo(utc: Moment, path: &Path, zone: Option<&str>) -> Moment {
    let in_own_zone =
        || Moment::from_unix(seconds(&utc.second, "Z")? - seconds("1970-01-01T00:00:00", zone?)?);
    let known = clock_in_name(path, &utc, is_zone_offset).or_else(in_own_zone);
    known.unwrap_or_else(|| local_time(utc))
}

/// The same for the time in a film's header. Many phones note the end of the film there, and its start in the name. So the two
/// need not differ by whole quarters of an hour.
pub(crate) fn clock_of_film(utc: Moment, path: &Path) -> Moment {
    clock_in_name(path, &utc, |ahead| ZONES.contains(&ahead)).unwrap_or_else(|| local_time(utc))
}

/// The time in a name, if that is by the camera's clock and `fits` the seconds by which it is ahead of `utc`.
fn clock_in_name(path: &Path, utc: &Moment, fits: impl Fn(i64) -> bool) -> Option<Moment> {
    let NamedTime::Clock(clock) = date_in_name(path)? else { return None };
    let ahead = seconds(&clock.second, "Z")? - seconds(&utc.second, "Z")?;
    fits(ahead).then_some(clock)
}

/// What the clock of this machine showed at a time in UTC. The photo may have been taken anywhere, so this is the last resort.
pub(crate) fn local_time(utc: Moment) -> Moment {
    let time = format!("{}Z", utc.second);
    let local = format!("{}T{}", terminal::time::date(&time), terminal::time::time_of_day(&time));
    Moment::read(local.as_bytes()).map_or(utc.clone(), |local| Moment { micros: utc.micros, ..local })
}

/// The date in the name of a file.
pub(crate) fn by_name(path: &Path) -> Option<Moment> {
    Some(match date_in_name(path)? {
        NamedTime::Clock(moment) | NamedTime::Day(moment) => moment,
        NamedTime::Utc(moment) => local_time(moment),
    })
}

fn date_in_name(path: &Path) -> Option<NamedTime> {
    use unicode_normalization::UnicodeNormalization as _;

    let name = node::images::name_text::name_as_text(path.file_name()?);
    // Names in Hebrew have invisible marks for the direction of writing.
    let is_visible = |sign: &char| !matches!(sign, '\u{200e}' | '\u{200f}');
    let name = name.nfc().filter(is_visible).collect::<String>().to_lowercase();

    // A counter may come before the date, as in `00000163-photo-2014-06-08-08-05-39`. So each number is tried.
    let is_digit = |sign: char| sign.is_ascii_digit();
    let mut splits = name.match_indices(is_digit).map(|(position, _)| name.split_at(position));
    splits
        .find_map(|(before, rest)| if before.ends_with(is_digit) { None } else { date_behind(before, rest) })
}

/// The date at the beginning of `rest`, if the text before it names a known program.
fn date_behind(before: &str, rest: &str) -> Option<NamedTime> {
    let prefix =
        before.trim_matches(|sign: char| sign.is_ascii_digit() || sign == '@' || SEPARATORS.contains(&sign));
    if MILLISECOND_PREFIXES.contains(&prefix) {
        return date_of_milliseconds(rest).map(NamedTime::Utc);
    }

    // Samsung's cameras and Dropbox begin with the date itself.
    let is_known = before.trim_start_matches(SEPARATORS).is_empty()
        || PREFIXES.contains(&prefix)
        || PROGRAM_WORDS.iter().any(|word| prefix.contains(word))
        || SCREEN_WORDS.iter().any(|word| prefix.starts_with(word));
    if !is_known {
        return None;
    }

    // An exported chat of Telegram has the day first: `photo_12@14-07-2023_18-22-33`.
    let (day, behind_day) = read_day(rest, before.ends_with('@'))?;

    // WhatsApp counts the files of a day: `IMG-20240203-WA0001`.
    if behind_day.starts_with("wa") {
        return Moment::read(day.as_bytes()).map(NamedTime::Day);
    }

    // Programs put words only behind a day that has separators. In other names a person wrote them, and any number may follow.
    let (joiner, time) = behind_day.split_at(behind_day.find(|sign: char| sign.is_ascii_digit())?);
    let may_have_words = (!before.is_empty() && digit_count(rest) == 4) || joiner == "at ";
    let joiner_chars_max = if may_have_words { JOINER_CHARS_MAX } else { 0 };
    if joiner.chars().count() > joiner_chars_max {
        return None;
    }

    let moment = Moment::read(format!("{day} {}", read_time(joiner, time)?).as_bytes())?;
    // Google's phones name their files in UTC.
    Some(if prefix == "pxl" { NamedTime::Utc(moment) } else { NamedTime::Clock(moment) })
}

fn date_of_milliseconds(text: &str) -> Option<Moment> {
    let ms: i64 = text[..digit_count(text)].parse().ok()?;
    // From 2001 until now. Any other number is an id.
    let is_time = (1_000_000_000_000..=node::run::clock_ms() as i64).contains(&ms);
    Moment::from_unix(ms / 1000).filter(|_| is_time)
}

/// Returns the day as `2023-7-14`, and the text behind it.
fn read_day(mut text: &str, is_day_first: bool) -> Option<(String, &str)> {
    let (year, month, day) = if is_day_first {
        let (day, month) = (take_number(&mut text, 2, 2)?, take_number(&mut text, 2, 2)?);
        (take_number(&mut text, 4, 4)?, month, day)
    } else {
        // The first number is the year, the day, or all up to the seconds or milliseconds.
        if ![4, 8, 14, 17].contains(&digit_count(text)) {
            return None;
        }
        (take_number(&mut text, 4, 4)?, take_number(&mut text, 1, 2)?, take_number(&mut text, 1, 2)?)
    };

    // None of these programs is older.
    (2000..2100).contains(&year).then(|| (format!("{year}-{month}-{day}"), text))
}

/// Returns the time as `15:4:5`. `joiner` has the words before it.
fn read_time(joiner: &str, mut text: &str) -> Option<String> {
    let hour = take_number(&mut text, 1, 2)?;
    let minute = take_number(&mut text, 2, 2)?;
    let second = take_number(&mut text, 2, 2)?;

    // Spanish has `p. m.`, so a single letter is joined with the next word.
    let mut words = text.split(SEPARATORS).filter(|word| !word.is_empty());
    let mut word_behind = words.next().unwrap_or_default().to_owned();
    if word_behind.chars().count() == 1 {
        word_behind += words.next().unwrap_or_default();
    }

    let word_before = joiner.trim_end_matches(SEPARATORS).rsplit(SEPARATORS).next().unwrap_or_default();
    let is_among = |words: &[&str]| words.contains(&word_before) || words.contains(&word_behind.as_str());
    let hour = match hour {
        1..=11 if is_among(&AFTERNOON_WORDS) => hour + 12,
        12 if is_among(&MORNING_WORDS) => 0,
        _ => hour,
    };
    Some(format!("{hour}:{minute}:{second}"))
}

/// How many digits a text begins with.
fn digit_count(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

/// Takes a number from the beginning of a text, and the separators behind it.
fn take_number(text: &mut &str, digits_min: usize, digits_max: usize) -> Option<u32> {
    let (digits, rest) = text.split_at(text.bytes().take(digits_max).take_while(u8::is_ascii_digit).count());
    *text = rest.trim_start_matches(SEPARATORS);
    digits.parse().ok().filter(|_| digits.len() >= digits_min)
}
