//! Lists the *kinds* of refusals, and says how serious each is. A kind is a word for why this node refused something that another
//! program sent: `op_signature`, for example, is a change to an album (an *op*) with a false signature. docs/reference/errors.md explains
//! each kind. `refused/mod.rs` counts them, and acts on these lists.

/// All kinds of refusals.
pub fn kinds() -> impl Iterator<Item = &'static str> {
    let op_kinds = crdt::op::Refusal::KINDS;
    let kinds = [&op_kinds[..], &engine::REFUSED_KINDS, &net::REFUSED_KINDS, &BLOB_KINDS, &CENTRAL_KINDS];
    kinds.concat().into_iter()
}

/// Kinds that concern the transfer of images.
const BLOB_KINDS: [&str; 1] = ["blob_wrong"];
/// Kinds that concern the central.
pub(super) const CENTRAL_KINDS: [&str; 5] =
    ["central_key", "central_protocol", "central_list", "central_peer", "central_code"];

/// Kinds that no honest program makes or passes on, whatever its version. Too many of them end a connection.
pub(super) const FAULTS: [&str; 16] = [
    "op_root", "op_album", "op_actor", "op_certificate", "op_signature", "op_root_actor", "op_prev",
    "op_lamport", "op_removes_unseen", "op_removes_member", "op_accepts_unseen", "op_stranger",
    "gossip_form", "answer_form", "answer_misplaced", "answer_too_long",
];

/// Kinds that honest devices also cause, because they hear of a new member at different times. That happens whenever
/// two devices start one after the other.
pub(super) const EXPECTED: [&str; 2] = ["unknown_key", "request_denied"];
/// Up to this many of them from one device are no reason for a warning.
pub(super) const EXPECTED_MAX: u64 = 9;

/// Kinds that say no more than that two devices did not know the same about an album's members, if the sender is a member's.
pub(super) const MISUNDERSTANDINGS: [&str; 5] =
    ["unknown_key", "request_denied", "gossip_foreign_album", "gossip_denied", "gossip_topic"];
/// The same, but counted without a sender. A member who has not entered an album causes it at each link.
pub(super) const UNENTERED: &str = "subscription_refused";

/// Whether a kind also comes while nobody means harm and nothing is broken, so that people need not see it.
pub fn is_harmless(kind: &str) -> bool {
    MISUNDERSTANDINGS.contains(&kind) || [UNENTERED, "half_open", "handshake", "links_full"].contains(&kind)
}

/// Whether a kind is worth a warning in the log after it came this often.
pub(super) fn is_worth_warning(kind: &str, count: u64) -> bool {
    count > EXPECTED_MAX || !EXPECTED.contains(&kind)
}
