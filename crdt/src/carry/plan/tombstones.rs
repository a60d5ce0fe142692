//! *Tombstones* name the facts that were removed or purged in an earlier album, and of which a successor has no other trace.
//!
//! Without them a device would carry such a fact again, if it has not heard of the removal or reads a still older album.

use std::collections::BTreeMap;

use crate::album::Album;
use crate::canonical_reader::Reader;
use crate::carry::view::Origin;
use crate::fact::Fact;
use crate::id::UserId;

const BEGINNING: &str = r#"{"kind":"chat","ended":"#;
/// So many fit into one fact.
const PER_FACT_MAX: usize = 128;

/// For the prefix of each origin, how often it had been said again when it ended.
pub(super) type Ended = BTreeMap<u64, u64>;

/// The tombstones of an album's valid ops.
#[derive(Default)]
pub(super) struct Tombstones {
    pub(super) of_heir: Ended,
    /// These count only for their writers' own facts.
    of_members: BTreeMap<UserId, Ended>,
}

impl Tombstones {
    pub(super) fn of(album: &Album) -> Self {
        let graph = &album.graph;
        let heir = album.continues().and(album.owner());

        let mut tombstones = Tombstones::default();
        for fact in album.all_facts().filter(|fact| graph.node(fact.op).valid) {
            let Some(listed) = graph.packed(fact).reader().and_then(read) else { continue };

            let writer = graph.author(fact.op);
            let ended = match Some(writer) == heir {
                true => &mut tombstones.of_heir,
                false => tombstones.of_members.entry(writer).or_default(),
            };
            for (prefix, again) in listed {
                let known = ended.entry(prefix).or_default();
                *known = again.max(*known);
            }
        }
        tombstones
    }

    /// How often a fact had been said again when it ended. `None` if it has no tombstone.
    pub(super) fn times_again(&self, origin: Origin) -> Option<u64> {
        let lists = self.of_members.get(&origin.author).into_iter().chain([&self.of_heir]);
        lists.filter_map(|ended| ended.get(&origin.prefix()).copied()).max()
    }
}

pub(super) fn to_facts(ended: &Ended) -> Vec<Fact> {
    let pairs: Vec<String> =
        ended.iter().map(|(prefix, again)| format!(r#"["{prefix:016x}",{again}]"#)).collect();
    pairs
        .chunks(PER_FACT_MAX)
        .map(|pairs| Fact::verbatim(format!("{BEGINNING}[{}]}}", pairs.join(","))))
        .collect()
}

fn read(mut reader: Reader<'_>) -> Option<Vec<(u64, u64)>> {
    reader.expect(BEGINNING)?;
    reader.list(PER_FACT_MAX, |reader| {
        let prefix = u64::from_str_radix(reader.key("[", Reader::string)?, 16).ok()?;
        let again = reader.key(",", Reader::integer)?;
        reader.expect("]").map(|()| (prefix, again.min(super::origins::SAME_ORIGIN_MAX as u64)))
    })
}
