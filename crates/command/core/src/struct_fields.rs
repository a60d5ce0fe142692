//! Reads the fields of a struct from a JSON object, for the prelude's `#[derive(Deserialize)]` (`crates/command/short-derive`).
//!
//! serde's own derive writes all of this anew for each struct. Here it is compiled once, or once for each type of field.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{
    Deserialize, DeserializeOwned, DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess,
    Visitor,
};
use serde_json::{Map, Value};

/// What the derive implements for a struct, with the help of [`fill_slots`].
pub trait FromFields: DeserializeOwned {
    const NAME: &str;
    const KEYS: &[&str];

    fn from_fields<'de, A: MapAccess<'de>>(object: A) -> Result<Self, A::Error>;
}

pub struct StructVisitor<T>(PhantomData<T>);

impl<T> StructVisitor<T> {
    pub const NEW: Self = Self(PhantomData);
}

impl<'de, T: FromFields> Visitor<'de> for StructVisitor<T> {
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("struct ")?;
        formatter.write_str(T::NAME)
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<T, A::Error> {
        T::from_fields(object)
    }

    /// serde's derive also takes an array of the values. Nothing here writes one, so this goes through the text of an object, for
    /// which the code exists already.
    fn visit_seq<A: SeqAccess<'de>>(self, array: A) -> Result<T, A::Error> {
        let object = as_object_text(array, T::KEYS)?;

        match T::deserialize(&mut serde_json::Deserializer::from_slice(&object)) {
            Ok(value) => Ok(value),
            Err(error) => Err(A::Error::custom(error)),
        }
    }
}

/// The JSON object that has the values of an array under these keys.
fn as_object_text<'de, A: SeqAccess<'de>>(mut array: A, keys: &[&str]) -> Result<Vec<u8>, A::Error> {
    let mut object = Map::new();
    for key in keys {
        let Some(value) = array.next_element::<Value>()? else { break };
        object.insert((*key).to_owned(), value);
    }
    serde_json::to_vec(&object).map_err(A::Error::custom)
}

/// Holds the value of one field, of whatever type, until the whole object has been read.
pub trait Slot<'de, A: MapAccess<'de>> {
    fn is_filled(&self) -> bool;

    /// Reads the value that follows the key which was read last.
    fn fill(&mut self, object: &mut A) -> Result<(), A::Error>;

    /// Fails unless the field is an `Option`.
    fn fill_without_value(&mut self, key: &'static str) -> Result<(), A::Error>;
}

#[expect(clippy::question_mark, reason = "a `match` saves two functions for each type of field")]
impl<'de, A: MapAccess<'de>, T: Deserialize<'de>> Slot<'de, A> for Option<T> {
    fn is_filled(&self) -> bool {
        self.is_some()
    }

    fn fill(&mut self, object: &mut A) -> Result<(), A::Error> {
        match object.next_value_seed(PhantomData) {
            Ok(value) => *self = Some(value),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn fill_without_value(&mut self, key: &'static str) -> Result<(), A::Error> {
        match T::deserialize(MissingValue { key, error: PhantomData }) {
            Ok(value) => *self = Some(value),
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

/// Reads each value of an object into the slot of its key, and ignores unknown keys. The three lists are in the same order.
/// Errors: a key stands twice, or a required one is missing.
pub fn fill_slots<'de, A: MapAccess<'de>>(
    mut object: A,
    keys: &[&'static str],
    are_required: &[bool],
    slots: &mut [&mut dyn Slot<'de, A>],
) -> Result<(), A::Error> {
    let mut likely_index = 0;
    while let Some(known_index) = object.next_key_seed(KeyFinder { keys, likely_index })? {
        let Some(index) = known_index else {
            object.next_value::<IgnoredAny>()?;
            continue;
        };
        if slots[index].is_filled() {
            return Err(A::Error::duplicate_field(keys[index]));
        }
        slots[index].fill(&mut object)?;
        likely_index = index + 1;
    }

    for index in 0..keys.len() {
        if are_required[index] && !slots[index].is_filled() {
            slots[index].fill_without_value(keys[index])?;
        }
    }
    Ok(())
}

/// The value of a required field, after [`fill_slots`] has succeeded.
pub fn required<T>(slot: Option<T>) -> T {
    slot.expect("every required slot is filled")
}

/// Reads a key, and finds its index among the keys of a struct.
struct KeyFinder<'a> {
    keys: &'a [&'static str],
    /// Keys usually come in the order of the fields, so this one is tried first.
    likely_index: usize,
}

impl<'de> DeserializeSeed<'de> for KeyFinder<'_> {
    type Value = Option<usize>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for KeyFinder<'_> {
    type Value = Option<usize>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("field identifier")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<Self::Value, E> {
        if self.likely_index < self.keys.len() && self.keys[self.likely_index] == key {
            return Ok(Some(self.likely_index));
        }
        Ok(self.keys.iter().position(|known| *known == key))
    }
}

/// Stands for the value of a key that is missing. An `Option` reads it as `None`, and any other type gets an error.
struct MissingValue<E> {
    key: &'static str,
    error: PhantomData<E>,
}

impl<'de, E: Error> Deserializer<'de> for MissingValue<E> {
    type Error = E;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, E> {
        Err(E::missing_field(self.key))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
        visitor.visit_none()
    }

    serde::forward_to_deserialize_any! {
        bool char str string bytes byte_buf identifier ignored_any
        u8 u16 u32 u64 u128 i8 i16 i32 i64 i128 f32 f64
        unit unit_struct newtype_struct tuple tuple_struct seq map struct enum
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    /// Defines the same types in a module for each derive.
    macro_rules! types_with {
        ($module:ident, $derive:path) => {
            #[allow(dead_code, reason = "the fields are compared by `Debug`")]
            mod $module {
                #[derive(Debug, $derive)]
                pub(crate) struct Plain {
                    a: u8,
                    b: Option<u8>,
                    #[serde(default, skip_serializing_if = "Vec::is_empty")]
                    r#type: Vec<u8>,
                    #[serde(skip)]
                    c: u8,
                }

                #[derive(Debug, $derive)]
                #[serde(default)]
                pub(crate) struct WithDefaults {
                    a: u8,
                    b: Option<u8>,
                    #[serde(default)]
                    r#type: Vec<u8>,
                    #[serde(skip)]
                    c: u8,
                }

                impl Default for WithDefaults {
                    fn default() -> Self {
                        Self { a: 7, b: Some(8), r#type: vec![9], c: 10 }
                    }
                }

                #[derive(Debug, $derive)]
                pub(crate) struct Empty {}

                #[derive(Debug, $derive)]
                pub(crate) struct Flattened {
                    #[serde(flatten)]
                    plain: Plain,
                    #[serde(flatten)]
                    rest: serde_json::Value,
                }

                #[derive(Debug, $derive)]
                pub(crate) struct DefaultByFunction {
                    #[serde(default = "seven")]
                    a: u8,
                }

                fn seven() -> u8 {
                    7
                }

                #[derive(Debug, $derive)]
                #[serde(untagged)]
                pub(crate) enum Either {
                    Plain(Plain),
                    Other { c: u8 },
                }
            }
        };
    }
    types_with!(ours, short_derive::Deserialize);
    types_with!(serdes, serde::Deserialize);

    /// Every object of up to three of these entries, and some values that are no objects.
    fn inputs() -> Vec<String> {
        let entries = [
            "", r#""a":1"#, r#""\u0061":2"#, r#""a":null"#, r#""a":300"#, r#""b":3"#, r#""b":null"#,
            r#""c":4"#, r#""type":[5]"#, r#""unknown":{"a":[6]}"#,
        ];

        let mut inputs = ["null", "1", r#""a""#, r#"{"a":1"#].map(String::from).to_vec();
        for first in entries {
            for second in entries {
                for third in entries {
                    let chosen: Vec<_> =
                        [first, second, third].into_iter().filter(|entry| !entry.is_empty()).collect();
                    inputs.push(format!("{{{}}}", chosen.join(",")));
                }
            }
        }
        inputs
    }

    /// The value or the error, as read from the text and from its `Value`.
    fn outcomes<T: serde::de::DeserializeOwned + std::fmt::Debug>(input: &str) -> String {
        let from_text = serde_json::from_slice::<T>(input.as_bytes());
        let from_value = serde_json::from_str::<Value>(input).and_then(serde_json::from_value::<T>);
        format!("{from_text:?} {from_value:?}")
    }

    #[test]
    fn values_and_errors_are_those_of_serdes_derive() {
        for input in &inputs() {
            assert_eq!(outcomes::<ours::Plain>(input), outcomes::<serdes::Plain>(input), "{input}");
            assert_eq!(
                outcomes::<ours::WithDefaults>(input),
                outcomes::<serdes::WithDefaults>(input),
                "{input}"
            );
            assert_eq!(outcomes::<ours::Empty>(input), outcomes::<serdes::Empty>(input), "{input}");
            assert_eq!(outcomes::<ours::Flattened>(input), outcomes::<serdes::Flattened>(input), "{input}");
            assert_eq!(
                outcomes::<ours::DefaultByFunction>(input),
                outcomes::<serdes::DefaultByFunction>(input),
                "{input}"
            );
            assert_eq!(outcomes::<ours::Either>(input), outcomes::<serdes::Either>(input), "{input}");
        }
    }

    #[test]
    fn an_array_of_the_values_is_read_as_by_serdes_derive() {
        for input in ["[1,2,[3]]", "[1,null]"] {
            assert_eq!(outcomes::<ours::Plain>(input), outcomes::<serdes::Plain>(input), "{input}");
            assert_eq!(
                outcomes::<ours::WithDefaults>(input),
                outcomes::<serdes::WithDefaults>(input),
                "{input}"
            );
        }

        for input in ["[]", "[300,2]", "[1,2,[3],4]"] {
            assert!(serde_json::from_str::<ours::Plain>(input).is_err(), "{input}");
        }
    }
}
