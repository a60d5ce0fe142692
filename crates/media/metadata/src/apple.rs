//! Reads the lists in Apple's export of iCloud Photos, such as `Photo Details.csv`. Apple does not document them, and a spreadsheet may
//! have saved them again. So columns are found by their names, and a photo is private unless its row clearly says no.

use csv::{ReaderBuilder, StringRecord, Trim};
use jiff::Timestamp;

use crate::limits::{CSV_BYTES_MAX, CSV_ROWS_MAX};
use crate::{Unreadable, decode_text};

const NAME_COLUMN: &str = "imgname";
const SEPARATORS: [u8; 4] = *b",;\t|";
/// Lines in which the head of the table is looked for.
const HEAD_LINES_MAX: usize = 20;
const NO: [&str; 10] = ["", "no", "n", "false", "0", "nein", "non", "nee", "nej", "não"];
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// What a list says of one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppleRow {
    /// The file's name.
    pub name: String,
    /// Whether it is hidden or deleted. `None` if the list has neither column, as that of an album.
    pub is_withheld: Option<bool>,
    /// Whether its owner gave it a heart.
    pub is_favourite: bool,
    /// When it was taken, in seconds since 1970.
    pub taken_utc: Result<Option<i64>, Unreadable>,
}

/// Whether a CSV file that begins so is such a list.
pub fn is_apple_list(head: &[u8]) -> bool {
    table_in(&decode_text(head)).is_some()
}

/// The rows of a list, in its order.
pub fn read_apple(bytes: &[u8]) -> Result<Vec<AppleRow>, Unreadable> {
    const DAMAGED: Unreadable = Unreadable::Damaged("CSV");
    if bytes.len() > CSV_BYTES_MAX {
        return Err(Unreadable::TooLarge("CSV"));
    }
    let text = decode_text(bytes);
    let table = table_in(&text).ok_or(DAMAGED)?;
    let separator = table.bytes().take_while(|it| !b"\r\n".contains(it)).find(|it| SEPARATORS.contains(it));
    let mut reader = ReaderBuilder::new()
        .delimiter(separator.unwrap_or(b','))
        .flexible(true)
        .trim(Trim::All)
        .from_reader(table.as_bytes());
    let head = reader.headers().map_err(|_| DAMAGED)?;
    let [name, hidden, deleted, favourite, date] =
        [NAME_COLUMN, "hidden", "deleted", "favorite", "originalcreationdate"]
            .map(|wanted| head.iter().position(|column| letters(column) == wanted));
    let name = name.ok_or(DAMAGED)?;
    let (mut rows, mut record) = (Vec::new(), StringRecord::new());
    while reader.read_record(&mut record).map_err(|_| DAMAGED)? {
        // A quote that is not closed has swallowed the rows after it.
        if record.as_slice().contains(['\r', '\n']) {
            return Err(DAMAGED);
        }
        let Some(name) = record.get(name).filter(|name| !name.is_empty()) else { continue };
        if rows.len() == CSV_ROWS_MAX {
            return Err(Unreadable::TooLarge("CSV"));
        }
        let says_yes = |column| record.get(column).map(|text| !NO.contains(&&text.to_lowercase()[..]));
        let date = date.and_then(|column| record.get(column)).filter(|text| !text.is_empty());
        rows.push(AppleRow {
            name: name.to_owned(),
            is_withheld: [hidden, deleted].into_iter().flatten().map(|it| says_yes(it).unwrap_or(true)).max(),
            is_favourite: favourite.and_then(says_yes).unwrap_or(false),
            taken_utc: date
                .map(|text| seconds(text).ok_or(Unreadable::Damaged("date in iCloud's list")))
                .transpose(),
        });
    }
    Ok(rows)
}

fn letters(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// The text from the head of the table on.
fn table_in(text: &str) -> Option<&str> {
    let mut start = 0;
    for line in text.split_inclusive(['\r', '\n']).take(HEAD_LINES_MAX) {
        if line.split(SEPARATORS.map(char::from)).any(|column| letters(column) == NAME_COLUMN) {
            return text.get(start..);
        }
        start += line.len();
    }
    None
}

/// Reads `Friday October 06,2023 12:11 PM GMT`, or ISO 8601.
fn seconds(text: &str) -> Option<i64> {
    let in_words = || {
        let text = text.to_lowercase();
        let words: Vec<&str> =
            text.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).take(12).collect();
        let [words @ .., "gmt" | "utc"] = &words[..] else { return None };
        let month = 1 + MONTHS.iter().position(|month| words.iter().any(|word| word.starts_with(month)))?;
        let mut numbers = words.iter().filter_map(|word| word.parse::<u16>().ok());
        let (day, year, hour, minute) = (numbers.next()?, numbers.next()?, numbers.next()?, numbers.next()?);
        let hour = match words.last() {
            Some(&"am") => hour % 12,
            Some(&"pm") => hour % 12 + 12,
            _ => hour,
        };
        Some(format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{:02}", numbers.next().unwrap_or(0)))
    };
    let text = in_words().unwrap_or_else(|| text.to_owned());
    text.parse::<Timestamp>().or_else(|_| format!("{text}Z").parse()).ok().map(|time| time.as_second())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_read_up_to_its_limits() {
        let rows = |count| format!("imgName\n{}", "a\n".repeat(count));
        let bytes = |count: usize| format!("imgName\n{}", "\n".repeat(count - 8));
        let count = |text: String| read_apple(text.as_bytes()).map(|rows| rows.len());
        assert_eq!([count(rows(CSV_ROWS_MAX)), count(bytes(CSV_BYTES_MAX))], [Ok(CSV_ROWS_MAX), Ok(0)]);
        for text in [rows(CSV_ROWS_MAX + 1), bytes(CSV_BYTES_MAX + 1)] {
            assert_eq!(count(text), Err(Unreadable::TooLarge("CSV")));
        }
    }
}
