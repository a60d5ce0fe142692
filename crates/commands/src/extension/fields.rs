//! The fields of a JSON object, gathered from several structs.

use std::fmt;

use serde::de::{DeserializeOwned, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

/// The values are kept as text, because `serde_json::Value` would sort their keys, and `--json` prints them in their own order.
#[derive(Debug, Clone, Default)]
pub(super) struct Fields(Vec<(String, Box<RawValue>)>);

impl Fields {
    /// Adds the fields that a struct writes. A field that is here already gets the new value.
    pub(super) fn add(&mut self, source: &impl Serialize) {
        let added = serde_json::to_string(source).and_then(|json| serde_json::from_str::<Fields>(&json));
        debug_assert!(added.is_ok(), "flags and keys have to be structs that JSON can hold: {added:?}");

        for (name, value) in added.unwrap_or_default().0 {
            match self.0.iter_mut().find(|(known, _)| *known == name) {
                Some((_, earlier)) => *earlier = value,
                None => self.0.push((name, value)),
            }
        }
    }

    /// Makes a struct of the fields that it knows.
    pub(super) fn read<T: DeserializeOwned>(&self) -> serde_json::Result<T> {
        // From bytes, like the replies, because a second source of JSON would copy the parser of every reply that `T` holds.
        let json = serde_json::to_vec(self)?;
        serde_json::from_slice(&json)
    }

    /// The names of the fields that are set. `false` and `null` mean the same as a field that is left out.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        let set = self.0.iter().filter(|(_, value)| !matches!(value.get(), "false" | "null"));
        set.map(|(name, _)| name.as_str())
    }

    pub(super) fn keep_only(&mut self, names: &[&str]) {
        self.0.retain(|(name, _)| names.contains(&name.as_str()));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.names().next().is_none()
    }

    fn as_text(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.get()))
    }
}

impl PartialEq for Fields {
    fn eq(&self, other: &Self) -> bool {
        self.as_text().eq(other.as_text())
    }
}

impl Serialize for Fields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(FieldsVisitor)
    }
}

struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Fields, A::Error> {
        let mut fields = Vec::new();
        while let Some(field) = map.next_entry()? {
            fields.push(field);
        }
        Ok(Fields(fields))
    }
}
