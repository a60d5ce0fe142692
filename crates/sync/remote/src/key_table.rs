//! Reads the CSV file in which Amazon hands out a new key. It may have further columns, so the two are found by their names.

use csv::{ReaderBuilder, StringRecord, Trim};

const ID_COLUMN: &str = "Access key ID";
const SECRET_COLUMN: &str = "Secret access key";

/// Whether a text is such a table. One of the two columns is enough, so that a head is never taken for a user's name.
pub(crate) fn is_table(text: &str) -> bool {
    let Some(Ok(head)) = rows(text).next() else { return false };
    column(&head, ID_COLUMN).or(column(&head, SECRET_COLUMN)).is_some()
}

/// The id and the secret of the key. `None` if a column is missing, or if there is not exactly one key: of several none is guessed.
pub(crate) fn read(text: &str) -> Option<(String, String)> {
    let rows: Vec<StringRecord> = rows(text).collect::<Result<_, _>>().ok()?;
    let [head, key] = &rows[..] else { return None };

    let value = |name| key.get(column(head, name)?).filter(|cell| !cell.is_empty()).map(str::to_owned);
    value(ID_COLUMN).zip(value(SECRET_COLUMN))
}

fn rows(text: &str) -> impl Iterator<Item = csv::Result<StringRecord>> {
    ReaderBuilder::new().has_headers(false).trim(Trim::All).from_reader(text.as_bytes()).into_records()
}

fn column(head: &StringRecord, name: &str) -> Option<usize> {
    head.iter().position(|cell| cell.eq_ignore_ascii_case(name))
}
