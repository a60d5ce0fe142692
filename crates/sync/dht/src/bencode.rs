//! The encoding of DHT packets (BEP 3): integers, byte strings, lists and dictionaries.
//!
//! ```text
//! 42          i42e
//! "spam"      4:spam
//! [1, "a"]    li1e1:ae
//! {"k": 1}    d1:ki1ee
//! ```

use std::collections::BTreeMap;

/// Largest number of lists and dictionaries around a value that is read. In a packet there are up to three.
pub const DEPTH_MAX: usize = 8;

/// One value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// An integer.
    Int(i64),
    /// A byte string.
    Bytes(Vec<u8>),
    /// A list.
    List(Vec<Value>),
    /// A dictionary, sorted by key as the encoding wants it.
    Dict(Dict),
}

/// A dictionary's entries.
pub type Dict = BTreeMap<Vec<u8>, Value>;

impl Value {
    /// The byte string, if it is one.
    pub fn bytes(&self) -> Option<&[u8]> {
        match self {
            Self::Bytes(bytes) => Some(bytes),
            _ => None,
        }
    }

    /// The integer, if it is one.
    pub fn int(&self) -> Option<i64> {
        match self {
            Self::Int(int) => Some(*int),
            _ => None,
        }
    }

    /// The dictionary, if it is one.
    pub fn dict(&self) -> Option<&Dict> {
        match self {
            Self::Dict(dict) => Some(dict),
            _ => None,
        }
    }
}

impl From<&[u8]> for Value {
    fn from(bytes: &[u8]) -> Self {
        Self::Bytes(bytes.to_vec())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        text.as_bytes().into()
    }
}

/// A dictionary of these entries.
pub fn dict<const N: usize>(entries: [(&str, Value); N]) -> Dict {
    entries.into_iter().map(|(key, value)| (key.as_bytes().to_vec(), value)).collect()
}

/// The encoded value.
pub fn encode(value: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    write_value(value, &mut out);
    out
}

fn write_value(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::Int(int) => out.extend(format!("i{int}e").bytes()),
        Value::Bytes(bytes) => write_bytes(bytes, out),
        Value::List(values) => {
            out.push(b'l');
            values.iter().for_each(|value| write_value(value, out));
            out.push(b'e');
        }
        Value::Dict(entries) => {
            out.push(b'd');
            for (key, value) in entries {
                write_bytes(key, out);
                write_value(value, out);
            }
            out.push(b'e');
        }
    }
}

fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    out.extend(format!("{}:", bytes.len()).bytes());
    out.extend(bytes);
}

/// Reads the one value that a packet holds. The memory that this needs is bounded by the packet's length.
///
/// This is more tolerant than the specification: keys may come in any order, or twice (the last one counts), and numbers
/// may have a plus sign or leading zeros. So [`encode`] may give other bytes than the packet had. The signature of an item
/// is checked over those that [`encode`] gives.
pub fn decode(packet: &[u8]) -> Option<Value> {
    let mut rest = packet;
    let depth = 0;
    let value = read_value(&mut rest, depth)?;
    rest.is_empty().then_some(value)
}

/// Reads the value at the beginning of `rest`, and shortens `rest` by it.
fn read_value(rest: &mut &[u8], depth: usize) -> Option<Value> {
    if depth > DEPTH_MAX {
        return None;
    }
    match rest.first()? {
        b'i' => {
            *rest = &rest[1..];
            Some(Value::Int(read_number(rest, b'e')?))
        }
        b'l' => {
            *rest = &rest[1..];
            let mut values = Vec::new();
            while !skip_end_mark(rest)? {
                values.push(read_value(rest, depth + 1)?);
            }
            Some(Value::List(values))
        }
        b'd' => {
            *rest = &rest[1..];
            let mut entries = Dict::new();
            while !skip_end_mark(rest)? {
                let key = read_bytes(rest)?;
                entries.insert(key, read_value(rest, depth + 1)?);
            }
            Some(Value::Dict(entries))
        }
        _ => Some(Value::Bytes(read_bytes(rest)?)),
    }
}

/// Skips the end mark of a list or dictionary, if there is one here. Returns whether there was; `None` if the packet
/// ends without one.
fn skip_end_mark(rest: &mut &[u8]) -> Option<bool> {
    let is_end = *rest.first()? == b'e';
    if is_end {
        *rest = &rest[1..];
    }
    Some(is_end)
}

/// Reads a byte string: its length, a colon, and the bytes.
fn read_bytes(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let len = usize::try_from(read_number(rest, b':')?).ok()?;
    let (bytes, after) = rest.split_at_checked(len)?;
    *rest = after;
    Some(bytes.to_vec())
}

/// Reads a number and the mark after it.
fn read_number(rest: &mut &[u8], end_mark: u8) -> Option<i64> {
    // The longest number has 20 characters; the end mark follows.
    let length = rest.iter().take(21).position(|byte| *byte == end_mark)?;
    let text = std::str::from_utf8(&rest[..length]).ok()?;
    *rest = &rest[length + 1..];
    text.parse().ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_query_reads_as_the_specification_writes_it() {
        let text =
            b"d1:ad2:id20:abcdefghij01234567896:target20:mnopqrstuvwxyz123456e1:q9:find_node1:t2:aa1:y1:qe";
        let value = decode(text).unwrap();
        let arguments = value.dict().unwrap()[&b"a"[..]].dict().unwrap();
        assert_eq!(arguments[&b"target"[..]].bytes(), Some(&b"mnopqrstuvwxyz123456"[..]));
        assert_eq!(encode(&value), text);
    }

    #[test]
    fn nesting_is_limited() {
        let nested = |depth: usize| [b"l".repeat(depth), b"e".repeat(depth)].concat();
        assert!(decode(&nested(DEPTH_MAX + 1)).is_some());
        assert!(decode(&nested(DEPTH_MAX + 2)).is_none());
        assert!(decode(&b"l".repeat(2_000)).is_none());
    }

    #[test]
    fn malformed_values_are_refused() {
        for text in ["", "i", "ie", "i12", "5:abc", "-1:a", "99999999999999999999:a", "d1:a", "i1ei2e", "e"] {
            assert_eq!(decode(text.as_bytes()), None, "{text}");
        }
    }

    proptest! {
        #[test]
        fn no_bytes_panic(packet in proptest::collection::vec(any::<u8>(), 0..200)) {
            if let Some(value) = decode(&packet) {
                prop_assert_eq!(decode(&encode(&value)), Some(value));
            }
        }
    }
}
