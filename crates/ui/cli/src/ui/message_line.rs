//! Puts a message between peers into one line, for `net --follow` and for stories.

use messages::{MessageLine, SentOp};

use commands_core::prelude::*;
use commands_core::printing::layout::width;

/// Width of what an op says, in columns.
const SAYS_COLUMNS: usize = 60;
/// With less, it is left out.
const SAYS_COLUMNS_MIN: usize = 8;

/// What can become of an op, as the node calls it and as people read it.
const OP_FATES: [(&str, &str); 5] = [
    ("new", "new"),
    ("known", "known"),
    ("waiting", "waiting for its past"),
    ("refused", "refused"),
    ("forwarded", "forwarded"),
];
/// The same for a whole message.
const MESSAGE_FATES: [(&str, &str); 3] =
    [("lost", "lost"), ("gap", "after a gap"), ("differs", "heads differ")];

/// Whether a message carries or asks for changes, or its line tells that others were skipped.
pub(super) fn is_always_shown(message: &MessageLine) -> bool {
    matches!(message.kind.as_str(), "edits" | "pull") || message.skipped > 0
}

/// `← alice  trip  edits gossip  alice:6 rating cat.jpg 5  562 B  new`
pub fn text(message: &MessageLine) -> String {
    text_saying(message, SAYS_COLUMNS)
}

/// As [`text`], but what the op says gets only the columns that the rest leaves free.
pub(super) fn text_within(message: &MessageLine, columns: usize) -> String {
    // A space stands before it.
    let free_columns = columns.saturating_sub(width(&text_saying(message, 0)) + 1);
    text_saying(message, free_columns.min(SAYS_COLUMNS))
}

fn text_saying(message: &MessageLine, says_columns: usize) -> String {
    let arrow = if message.direction == MessageLine::IN { '←' } else { '→' };
    let peer = message.user.clone().unwrap_or_else(|| human::short_id(&message.device));

    // Only the sole op of a message tells what it says.
    let says_columns = if message.op_count == 1 { says_columns } else { 0 };
    let mut ops: Vec<String> = message.ops.iter().map(|op| op_text(op, says_columns)).collect();
    if message.op_count > ops.len() as u64 {
        ops.push(format!("({} ops)", message.op_count));
    }
    let outcome_text = |(fate, words): &(&str, &str)| {
        let count = *message.outcome.get(*fate)?;
        let is_of_some_ops = count < message.op_count && OP_FATES.iter().any(|(of_op, _)| of_op == fate);
        Some(if is_of_some_ops { format!("{count} {words}") } else { (*words).to_owned() })
    };
    let outcome: Vec<String> = OP_FATES.iter().chain(&MESSAGE_FATES).filter_map(outcome_text).collect();

    let parts = [
        format!("{arrow} {}", shorten(&peer, USER_NAME_COLUMNS)),
        shorten(message.album.as_deref().unwrap_or("-"), USER_NAME_COLUMNS),
        format!("{} {}", clean(&message.kind), clean(&message.name)),
        ops.join(" "),
        human::bytes(message.bytes),
        outcome.join(", "),
        if message.skipped > 0 {
            format!("({} earlier messages are not shown)", message.skipped)
        } else {
            String::new()
        },
    ];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("  ")
}

/// `alice:6`, or `alice:6-9` for an op with several facts, and then what it says.
fn op_text(op: &SentOp, says_columns: usize) -> String {
    let (actor, first_seq) = &op.dot;
    let mut text = format!("{}:{first_seq}", shorten(op.user.as_ref().unwrap_or(actor), USER_NAME_COLUMNS));
    if op.last_seq > *first_seq {
        text += &format!("-{}", op.last_seq);
    }
    if let Some(says) = op.says.as_ref().filter(|_| says_columns >= SAYS_COLUMNS_MIN) {
        text += &format!(" {}", shorten(says, says_columns));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_caption_is_cut_so_that_the_outcome_stays_on_its_line() {
        let message: MessageLine = serde_json::from_value(serde_json::json!({
            "at": "", "direction": "in", "user": "alice", "device": "", "album": "trip", "kind": "edits",
            "name": "gossip", "bytes": 562, "op_count": 1, "outcome": { "new": 1 }, "skipped": 0,
            "ops": [{
                "id": "", "user": "alice", "dot": ["a", 6], "last_seq": 6,
                "says": "caption cat.jpg A small cat in the morning sun",
            }],
        }))
        .unwrap();

        let line = text_within(&message, 70);
        assert!(width(&line) <= 70 && line.contains("alice:6 caption") && line.ends_with("  new"), "{line}");
        assert!(text(&message).contains("morning sun"));
    }
}
