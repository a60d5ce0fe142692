//! When edits of an album arrived on this machine. Some edits, such as removals, do not state when they were made. For those,
//! `log`, `why` and `trash` show the time of arrival, which the node has noted in its database:
//!
//! ```text
//! key:   album id (32 bytes) | id of the op, the signed edit (32 bytes)
//! value: milliseconds since 1970 (8 bytes, little-endian)
//! ```

use crdt::id::HeaderHash;
use node::run::{ARRIVAL_TIMES, CLOCK_SLACK_MS};
use store::Db;

use crate::prelude::*;

/// For up to this many ops the times of arrival are read one by one; for more, all times of the album are read at once.
const ARRIVALS_ONE_BY_ONE: usize = 64;

/// Times in RFC 3339, by the id of the op in hex.
type TimesByOp = BTreeMap<String, String>;

/// Fills in when ops arrived here, RFC 3339, if that was noted. Each op is given by its id in hex, with the field for its
/// time.
pub async fn fill_arrival_times(
    node: &Handle,
    album: AlbumId,
    ops: Vec<(&String, &mut Option<String>)>,
) -> Result<()> {
    let db = node.with(|node| node.db().clone()).await?;
    let ids: Vec<String> = ops.iter().map(|(id, _)| (*id).clone()).collect();
    let times = blocking(move || arrival_times(&db, album, ids)).await;
    for (id, time) in ops {
        *time = times.get(id).cloned();
    }
    Ok(())
}

/// Gives ops their time of arrival if they state no time, or one that cannot be true. A note has such a time if it replaces one
/// from a computer whose clock is ahead. Each op is given by its id in hex, with its stated time and the field for its arrival.
pub async fn fill_times(
    node: &Handle,
    album: AlbumId,
    mut ops: Vec<(&String, &mut Option<String>, &mut Option<String>)>,
) -> Result<()> {
    fill_arrival_times(node, album, ops.iter_mut().map(|(id, _, arrival)| (*id, &mut **arrival)).collect())
        .await?;

    let parse_ms =
        |time: &Option<String>| Some(time.as_ref()?.parse::<jiff::Timestamp>().ok()?.as_millisecond());
    for (_, stated, arrival) in ops {
        match parse_ms(stated).zip(parse_ms(arrival)) {
            Some((stated_ms, arrival_ms)) if stated_ms - arrival_ms > CLOCK_SLACK_MS as i64 => *stated = None,
            Some(_) => *arrival = None,
            None => {}
        }
    }
    Ok(())
}

/// The times of these ops, and perhaps of others. Blocks.
pub fn arrival_times(db: &Db, album: AlbumId, ops: Vec<String>) -> TimesByOp {
    match ops.len() <= ARRIVALS_ONE_BY_ONE {
        true => read_one_by_one(db, album, ops),
        false => read_all(db, album),
    }
}

fn read_one_by_one(db: &Db, album: AlbumId, ops: Vec<String>) -> TimesByOp {
    let times = ops.into_iter().filter_map(|op| {
        let time = ARRIVAL_TIMES.get(db, &(album, HeaderHash::from_hex(&op)?))?;
        Some((op, parse_time(time)))
    });
    times.collect()
}

fn read_all(db: &Db, album: AlbumId) -> TimesByOp {
    let all_arrivals = ARRIVAL_TIMES.scan(db, &album).into_iter();
    all_arrivals.map(|((_, op), time)| (op.hex(), parse_time(time))).collect()
}

fn parse_time(ms: [u8; 8]) -> String {
    rfc3339(u64::from_le_bytes(ms))
}

/// The time of an entry as lists show it: `2026-11-21 08:30`, with a ~ before it if it is the time of arrival, else with a
/// space; empty if neither is known.
pub fn time_text(stated_time: Option<&String>, arrival_time: Option<&String>) -> String {
    match (stated_time, arrival_time) {
        (Some(time), _) => format!(" {}", terminal::time::date_and_time(time)),
        (None, Some(time)) => format!("~{}", terminal::time::date_and_time(time)),
        (None, None) => String::new(),
    }
}
