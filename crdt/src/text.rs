//! The strict JSON rule for everything signed and every message (docs/internals/protocol.md §1): no floats, exponents or
//! negative numbers, integers ≤ 2^53 − 1, no key twice in one object, bounded nesting. [`check`] decides that in one
//! pass, without building the values. After it, texts are read with serde.
//!
//! JSON itself (RFC 8259) leaves duplicate keys and large numbers to the reader. Two programs that read them
//! differently would see two different edits under one signature.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Serialize};

use crate::limits::{DEPTH_MAX, INTEGER_MAX};

/// Why a text breaks the rule, in the JSON reader's words and with line and column.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct TextError(pub String);

impl From<serde_json::Error> for TextError {
    fn from(error: serde_json::Error) -> Self {
        Self(error.to_string())
    }
}

/// Checks a signed text or a message without ops (nesting ≤ [`DEPTH_MAX`]).
pub fn check(text: &str) -> Result<(), TextError> {
    check_depth(text, DEPTH_MAX)
}

/// As [`check`] with another limit on nesting, such as [`crate::limits::MESSAGE_DEPTH_MAX`] for a message that
/// carries ops.
pub fn check_depth(text: &str, depth_max: usize) -> Result<(), TextError> {
    let mut reader = serde_json::Deserializer::from_str(text);
    Strict { depth_left: depth_max }.deserialize(&mut reader)?;
    reader.end()?;
    Ok(())
}

/// Reads a value of a text that was checked before.
pub(crate) fn read<'a, T: Deserialize<'a>>(text: &'a str) -> Result<T, TextError> {
    Ok(serde_json::from_str(text)?)
}

/// Writes a value of ours; such values have string keys and no floats, so this cannot fail.
pub(crate) fn write<T: Serialize>(value: &T) -> String {
    serde_json::to_string(value).expect("plain structs with string keys serialise")
}

/// Reads any JSON value and refuses what breaks the rule.
#[derive(Clone, Copy)]
struct Strict {
    /// How many more levels of lists and objects may be opened.
    depth_left: usize,
}

impl Strict {
    /// The rule for the values inside a list or an object.
    fn deeper<E: serde::de::Error>(&self) -> Result<Strict, E> {
        let depth_left = self.depth_left.checked_sub(1).ok_or_else(|| E::custom("nested too deeply"))?;
        Ok(Strict { depth_left })
    }
}

impl<'de> DeserializeSeed<'de> for Strict {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("strict JSON")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E: serde::de::Error>(self, value: u64) -> Result<(), E> {
        if value > INTEGER_MAX {
            return Err(E::custom(format_args!("integer {value} is above 2^53 - 1")));
        }
        Ok(())
    }

    fn visit_i64<E: serde::de::Error>(self, value: i64) -> Result<(), E> {
        Err(E::custom(format_args!("negative number {value}")))
    }

    fn visit_f64<E: serde::de::Error>(self, _: f64) -> Result<(), E> {
        Err(E::custom("number with a fraction, an exponent, a sign or too many digits"))
    }

    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let inner = self.deeper()?;
        while items.next_element_seed(inner)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        let inner = self.deeper()?;
        let mut seen_keys = BTreeSet::new();
        while let Some(Key(key)) = entries.next_key()? {
            if seen_keys.contains(&key) {
                return Err(A::Error::custom(format_args!("key {key:?} twice in one object")));
            }
            seen_keys.insert(key);
            entries.next_value_seed(inner)?;
        }
        Ok(())
    }
}

/// An object's key, borrowed where it has no escapes.
#[derive(Deserialize)]
#[serde(transparent)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

/// A struct that is read from a JSON object only. Serde's derived readers also take an array of the values. So a
/// second spelling of a header would pass here and fail in other programs.
pub(crate) struct Object<T>(pub T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Map<T>(PhantomData<T>);
        impl<'de, T: Deserialize<'de>> Visitor<'de> for Map<T> {
            type Value = Object<T>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Object<T>, A::Error> {
                T::deserialize(MapAccessDeserializer::new(map)).map(Object)
            }
        }
        deserializer.deserialize_map(Map(PhantomData))
    }
}

/// Reads the value of an optional key for serde's `deserialize_with`. A key that is present must have a value; `null`
/// is refused.
pub(crate) fn non_null<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// As [`non_null`] for a struct, which is read from an object only.
pub(crate) fn non_null_object<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    Object::<T>::deserialize(deserializer).map(|object| Some(object.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_strict_json_is_accepted() {
        fn check_is_ok(text: &str, expect: bool) {
            assert_eq!(check(text).is_ok(), expect, "{text}: {:?}", check(text));
        }
        check_is_ok(r#"{"a":1,"b":[true,null,"x"]}"#, true);
        check_is_ok("9007199254740991", true);
        check_is_ok("9007199254740992", false);
        check_is_ok("18446744073709551615", false);
        check_is_ok("18446744073709551616", false);
        check_is_ok("1e3", false);
        check_is_ok("1.0", false);
        check_is_ok("-1", false);
        check_is_ok("-0", false);
        check_is_ok("01", false);
        check_is_ok(r#"{"a":1,"a":1}"#, false);
        check_is_ok(r#"{"a":1,"\u0061":1}"#, false);
        check_is_ok(r#"{"a":{"x":1},"b":{"x":1}}"#, true);
        check_is_ok(r#""\ud800""#, false);
        check_is_ok("{} {}", false);
        check_is_ok("", false);
        check_is_ok("[1,]", false);
        check_is_ok("NaN", false);
    }

    #[test]
    fn nesting_at_the_limit_and_one_past() {
        let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
        assert!(check(&nested(DEPTH_MAX)).is_ok());
        assert!(check(&nested(DEPTH_MAX + 1)).is_err());
        // Far past it: refused at the ninth bracket, not at the bottom of the stack.
        assert!(check(&nested(1_000_000)).is_err());
    }

    #[test]
    fn structs_come_from_objects_and_null_is_no_absence() {
        #[derive(Deserialize)]
        struct One {
            #[serde(default, deserialize_with = "non_null")]
            a: Option<u64>,
        }
        assert_eq!(read::<Object<One>>(r#"{"a":1}"#).unwrap().0.a, Some(1));
        assert_eq!(read::<Object<One>>("{}").unwrap().0.a, None);
        assert!(read::<Object<One>>("[1]").is_err());
        assert!(read::<Object<One>>(r#"{"a":null}"#).is_err());
    }
}
