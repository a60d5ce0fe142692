//! Merges two edits that began from the same one, their *base*. A value that only one side has changed takes that change.

use std::collections::BTreeMap;

use super::Edit;

/// What has become of two edits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Merged {
    /// Where both sides have changed a value differently, it has that of the first side.
    pub edit: Edit,
    /// Whether there is such a value.
    pub has_clash: bool,
}

impl Edit {
    /// The edit that has the changes of both sides. A box never clashes: it is there unless one side has taken it out of the base.
    pub fn merge(base: &Edit, one: &Edit, other: &Edit) -> Merged {
        // The size for a style is a value of its own, so that a style merges with a crop.
        let mut sides = [base.clone(), one.clone(), other.clone()];
        let are_small = sides.each_mut().map(Edit::take_style_size);

        let mut merging = Merging { has_clash: false };
        let mut edit = Edit {
            original: one.original,
            boxes: merging.entries(sides.each_ref().map(|side| &side.boxes)),
            moves: merging.value(sides.each_ref().map(|side| &side.moves)).clone(),
            settings: merging.entries(sides.each_ref().map(|side| &side.settings)),
            rest: merging.value(sides.each_ref().map(|side| &side.rest)).clone(),
        };
        if merging.value(are_small) {
            edit.add_style_size();
        }

        // The rest counts the pixels that the moves leave, so after other moves it would cover something else.
        let is_rest_in_place = edit.rest.is_empty()
            || [one, other].iter().any(|side| edit.has_rest_of(side) && side.rest == edit.rest);
        if !is_rest_in_place {
            merging.has_clash = true;
            (edit.moves, edit.rest) = (one.moves.clone(), one.rest.clone());
        }
        Merged { edit, has_clash: merging.has_clash }
    }
}

struct Merging {
    has_clash: bool,
}

impl Merging {
    fn value<T: PartialEq>(&mut self, [base, one, other]: [T; 3]) -> T {
        if one == base {
            return other;
        }
        self.has_clash |= other != base && other != one;
        one
    }

    /// Each key is a value of its own, which may also be absent.
    fn entries<K: Ord + Clone, V: PartialEq + Clone>(
        &mut self,
        maps: [&BTreeMap<K, V>; 3],
    ) -> BTreeMap<K, V> {
        let mut merged = BTreeMap::new();
        for key in maps.into_iter().flat_map(BTreeMap::keys) {
            if let Some(value) = self.value(maps.map(|map| map.get(key))) {
                merged.insert(key.clone(), value.clone());
            }
        }
        merged
    }
}
