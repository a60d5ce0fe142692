//! Puts a message between peers into one line, for `net --follow` and for stories.

use messages::{MessageLine, SentOp};

use commands_core::prelude::*;

/// Width of what an op says, in columns.
const SAYS_COLUMNS: usize = 60;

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
    let arrow = if message.direction == MessageLine::IN { '←' } else { '→' };
    let peer = message.user.clone().unwrap_or_else(|| human::short_id(&message.device));

    let mut ops: Vec<String> = message.ops.iter().map(|op| op_text(op, message.op_count == 1)).collect();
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

/// `alice:6`, or `alice:6-9` for an op with several facts. The only op of a message also tells what it says.
fn op_text(op: &SentOp, is_only_op: bool) -> String {
    let (actor, first_seq) = &op.dot;
    let mut text = format!("{}:{first_seq}", shorten(op.user.as_ref().unwrap_or(actor), USER_NAME_COLUMNS));
    if op.last_seq > *first_seq {
        text += &format!("-{}", op.last_seq);
    }
    if let Some(says) = op.says.as_ref().filter(|_| is_only_op) {
        text += &format!(" {}", shorten(says, SAYS_COLUMNS));
    }
    text
}
