//! Shows the reply of `net` as text: how changes are sent (the strategy), then the traffic by kind of message, in sum, and by
//! peer. A link is a connection with another device. ↓ marks what was received, ↑ what was sent.

use terminal::table::Cell;

use super::{Flow, PeerFlows, Traffic};
use commands_core::prelude::*;
use commands_core::printing::layout::{Layout, WRITER_NAME_COLUMNS};

impl Show for Traffic {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let layout = Layout { paint, columns };
        let mut out = layout.labelled_values("strategy", &[strategy_text(&self.replication)]);
        out.push_str(&layout.labelled_values("since", &[time_to_second(&self.since)]));
        let mut sent_values = vec![
            human::count(self.published.edits, "edit", "edits"),
            format!("{} written here", self.ops_written),
            human::count(self.published.messages, "message", "messages"),
            human::bytes(self.published.bytes),
        ];
        if let Some(bytes_per_edit) = self.published.bytes.checked_div(self.published.edits) {
            sent_values.push(format!("{} an edit", human::bytes(bytes_per_edit)));
        }
        out.push_str(&layout.labelled_values("sent", &sent_values));

        out.push_str(&layout.heading("by kind: messages and bytes received, and sent"));
        let rows = self.kinds.iter().map(|flow| flow_row(flow, layout));
        out.push_str(&layout.table(rows.collect()));
        out.push_str(&layout.heading("in sum, and over the links"));
        let sum_row = |name: &str, bytes_in: u64, bytes_out: u64, explanation: &str| {
            vec![
                left(name),
                right(format!("↓ {}", human::bytes(bytes_in))),
                right(format!("↑ {}", human::bytes(bytes_out))),
                left(if layout.is_wide() { explanation } else { "" }).paint(|t| paint.dim(t)),
            ]
        };
        let framing_in = self.link_bytes_in.saturating_sub(self.bytes_in);
        let framing_out = self.link_bytes_out.saturating_sub(self.bytes_out);
        out.push_str(&layout.table(vec![
            sum_row("sum", self.bytes_in, self.bytes_out, "all of the above"),
            sum_row("links", self.link_bytes_in, self.link_bytes_out, "inside TLS, of all links"),
            sum_row("framing", framing_in, framing_out, "the difference: frames, subscriptions, heartbeats"),
        ]));
        if !self.peers.is_empty() {
            out.push_str(&layout.heading("by peer"));
            let rows = self.peers.iter().map(|peer| peer_row(peer, layout));
            out.push_str(&layout.table(rows.collect()));
        }
        out.into()
    }
}

/// The date and time to the second: `2026-11-21 08:30:00`.
fn time_to_second(rfc3339: &str) -> String {
    shorten(&format!("{} {}", terminal::time::date(rfc3339), terminal::time::time_of_day(rfc3339)), 24)
}

/// What messages of a kind are about, in a few words.
fn kind_meaning(kind: &str) -> &'static str {
    match kind {
        "edits" => "live edits, as the strategy sends them",
        "hints" => "something is new here",
        "compare" => "where do we differ?",
        "pull" => "what one of us lacked",
        "have" => "who holds which image?",
        "blobs" => "image bytes",
        "refused" => "not here yet, not allowed, or not understood",
        _ => "",
    }
}

/// The name of a strategy, and what it does.
fn strategy_text(name: &str) -> String {
    let explanation = match name {
        "op" => ": each edit separately",
        "delta" => ": the edits of a moment together",
        "state" => ": the whole state after each edit",
        _ => "",
    };
    format!("{}{explanation}", shorten(name, 20))
}

fn flow_row(flow: &Flow, layout: Layout) -> Vec<Cell> {
    let mut row = vec![left(shorten(&flow.kind, 20))];
    let sides = [("↓", flow.messages_in, flow.bytes_in), ("↑", flow.messages_out, flow.bytes_out)];
    for (arrow, messages, bytes) in sides {
        if layout.is_wide() {
            row.push(right(format!("{arrow} {messages}")));
            row.push(right(human::bytes(bytes)));
        } else {
            row.push(left(format!("{arrow} {messages} {}", human::bytes(bytes))));
        }
    }
    if layout.is_wide() {
        row.push(left(kind_meaning(&flow.kind)).paint(|t| layout.paint.dim(t)));
    }
    row
}

fn peer_row(peer: &PeerFlows, layout: Layout) -> Vec<Cell> {
    let name = match peer.device.as_str() {
        "" => "others".to_owned(),
        device => format!("{}/{}", shorten(&peer.user, WRITER_NAME_COLUMNS), human::short_id(device)),
    };
    let mut kinds: Vec<&Flow> = peer.kinds.iter().collect();
    kinds.sort_by_key(|flow| std::cmp::Reverse(flow.bytes_in + flow.bytes_out));
    let largest_kind = kinds.first().map(|flow| format!("most: {}", shorten(&flow.kind, 20)));
    vec![
        left(name),
        left(if peer.linked { "linked" } else { "away" }),
        right(format!("↓ {}", human::bytes(peer.bytes_in))),
        right(format!("↑ {}", human::bytes(peer.bytes_out))),
        left(largest_kind.filter(|_| layout.is_wide()).unwrap_or_default()).paint(|t| layout.paint.dim(t)),
    ]
}
