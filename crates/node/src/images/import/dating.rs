//! Dates a photo or film that does not say what the camera's clock showed: by a time in UTC, or by the name that a known program gave
//! its file. Other names are not read: their numbers may be anything.

use std::path::Path;

use codec::Moment;

/// How the names begin that go on with a day and a time, in lower case. The empty one is for `20230102_030405` of Samsung's cameras
/// and `2023-01-02 03.04.05` of Dropbox.
const PREFIXES: [&str; 39] = [
    "", "img", "vid", "pano", "mvimg", "pxl", "dji", "wp", "win", "photo", "video", "signal", "screenshot",
    "screenshot from", "screen shot", "screen recording", "screen_recording", "screenrecorder",
    "bildschirmfoto", "bildschirmfoto vom", "bildschirmaufnahme", "capture d’écran", "capture d'écran",
    "captura de pantalla", "captura de tela", "schermata", "schermafbeelding", "スクリーンショット",
    "снимок экрана", "whatsapp image", "whatsapp video", "whatsapp bild", "imagen de whatsapp",
    "immagine whatsapp", "gif", "sticker", "kakaotalk", "viber_image", "threema",
];
/// How the names begin that go on with milliseconds since 1970: those of Facebook and WeChat.
const MILLISECOND_PREFIXES: [&str; 4] = ["fb_img", "fb_vid", "mmexport", "wx_camera"];
/// Words between the day and the time.
const JOINERS: [&str; 9] = ["at ", "um ", "à ", "a las ", "a la(s) ", "às ", "alle ", "om ", "в "];
const SEPARATORS: [char; 5] = [' ', '_', '-', '.', '\u{202f}'];

/// What the clock of this machine showed at a time in UTC.
pub(crate) fn local_time(utc: Moment) -> Moment {
    let time = format!("{}Z", utc.second);
    let local = format!("{}T{}", terminal::time::date(&time), terminal::time::time_of_day(&time));
    Moment::read(local.as_bytes()).map_or(utc.clone(), |local| Moment { micros: utc.micros, ..local })
}

/// The date in the name of a file.
pub(crate) fn by_name(path: &Path) -> Option<Moment> {
    date_in_name(&super::name_as_text(path.file_name()?))
}

fn date_in_name(name: &str) -> Option<Moment> {
    use unicode_normalization::UnicodeNormalization as _;
    let name = name.nfc().collect::<String>().to_lowercase();
    let name = without_message_number(&name);
    let (prefix, mut rest) = name.split_at(name.find(|c: char| c.is_ascii_digit())?);
    let prefix = prefix.trim_end_matches(SEPARATORS);
    if MILLISECOND_PREFIXES.contains(&prefix) {
        let ms: i64 = rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
        // From 2001 until now. Any other number is an id.
        let is_time = (1_000_000_000_000..=crate::run::clock_ms() as i64).contains(&ms);
        return Moment::from_unix(ms / 1000).filter(|_| is_time).map(local_time);
    }
    if !PREFIXES.contains(&prefix) {
        return None;
    }
    let (year, month, day) =
        (take_number(&mut rest, 4, 4)?, take_number(&mut rest, 2, 2)?, take_number(&mut rest, 2, 2)?);
    // None of these programs is older.
    let day = (2000..2100).contains(&year).then(|| format!("{year}-{month}-{day}"))?;
    // WhatsApp counts the files of a day: `IMG-20240203-WA0001`.
    if rest.starts_with("wa") {
        return Moment::read(day.as_bytes());
    }
    rest = JOINERS.iter().find_map(|word| rest.strip_prefix(word)).unwrap_or(rest);
    let (hour, minute, second) =
        (take_number(&mut rest, 1, 2)?, take_number(&mut rest, 2, 2)?, take_number(&mut rest, 2, 2)?);
    // The first number is the year, the day, or all up to the seconds or milliseconds.
    let number = name[prefix.len()..].trim_start_matches(SEPARATORS);
    if ![4, 8, 14, 17].contains(&number.bytes().take_while(u8::is_ascii_digit).count()) {
        return None;
    }
    let hour = match rest.split(SEPARATORS).next() {
        Some("am") => hour % 12,
        Some("pm") => hour % 12 + 12,
        _ => hour,
    };
    let time = Moment::read(format!("{day} {hour}:{minute}:{second}").as_bytes())?;
    // Google's phones name their files in UTC.
    Some(if prefix == "pxl" { local_time(time) } else { time })
}

/// An exported chat of WhatsApp numbers its files: `00000163-photo-2014-06-08-08-05-39`.
fn without_message_number(name: &str) -> &str {
    let rest = name.trim_start_matches(|c: char| c.is_ascii_digit()).strip_prefix('-');
    rest.filter(|rest| ["photo-", "video-", "gif-", "sticker-"].iter().any(|kind| rest.starts_with(kind)))
        .unwrap_or(name)
}

/// Takes a number from the beginning of a text, and the separators behind it.
fn take_number(text: &mut &str, digits_min: usize, digits_max: usize) -> Option<u32> {
    let (digits, rest) = text.split_at(text.bytes().take(digits_max).take_while(u8::is_ascii_digit).count());
    *text = rest.trim_start_matches(SEPARATORS);
    digits.parse().ok().filter(|_| digits.len() >= digits_min)
}
