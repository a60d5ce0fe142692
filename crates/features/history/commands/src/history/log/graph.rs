//! `log --graph`: the causal history, with a node for each command. Two commands were concurrent if no line leads from one down
//! to the other.

use crdt::history;
use renderdag::{Ancestor, GraphRowRenderer, Renderer as _};

use crate::history::get_or_set::{Actor, RawDot, WriterNames, list_actors};
use commands_core::prelude::*;

/// Most removed dots that are listed for one command.
const REMOVED_DOTS_MAX: usize = 3;
/// Most entries of a vector clock that are drawn. `--json` has all of them.
const CLOCK_ENTRIES_MAX: usize = 8;

/// How the entries of a log build on each other.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CausalGraph {
    /// One for each entry, in the same order.
    nodes: Vec<GraphNode>,
    /// The writers in the dots and clocks, with the names that `get-or-set` gives them.
    actors: Vec<Actor>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct GraphNode {
    id: String,
    /// The ids of the newest commands that its author had seen, whether they are listed or not.
    parents: Vec<String>,
    /// The ids of the newest listed entries that its author had seen. The lines lead to these.
    listed_parents: Vec<String>,
    /// Its first dot.
    dot: RawDot,
    /// How many dots it has. They are numbered in a row.
    dot_count: u64,
    /// The first of the dots that it removes.
    removes: Vec<RawDot>,
    removes_count: u64,
    /// Its vector clock: for each actor, the last number that its author had seen or written.
    clock: BTreeMap<String, u64>,
}

/// What is drawn for an entry, besides its dots and its clock.
pub(super) struct NodeLabel {
    pub symbol: char,
    pub text: String,
}

impl CausalGraph {
    pub(super) fn read(node: &Snapshot, album: &Album, commands: &[history::Command]) -> Self {
        let nodes = commands.iter().zip(album.causes_of(commands)).map(|(command, causes)| {
            let first_removed = causes.removes.iter().take(REMOVED_DOTS_MAX);
            GraphNode {
                id: command.id.hex(),
                parents: album.parents_of(command).iter().map(|parent| parent.hex()).collect(),
                listed_parents: causes.parents.iter().map(|position| commands[*position].id.hex()).collect(),
                dot: (command.actor.to_string(), *causes.seqs.start()),
                dot_count: causes.seqs.end() - causes.seqs.start() + 1,
                removes: first_removed.map(|(actor, seq)| (actor.to_string(), *seq)).collect(),
                removes_count: causes.removes.len() as u64,
                clock: causes.clock.iter().map(|(actor, seq)| (actor.to_string(), *seq)).collect(),
            }
        });
        CausalGraph { nodes: nodes.collect(), actors: list_actors(node, album) }
    }

    /// Draws the graph. `labels` has one for each entry.
    pub(super) fn draw(&self, labels: impl Iterator<Item = NodeLabel>, paint: Paint) -> String {
        let writers = WriterNames::new(&self.actors);
        let mut renderer = GraphRowRenderer::new().output().build_box_drawing();

        let mut out = String::new();
        for (node, label) in self.nodes.iter().zip(labels) {
            let parents = node.listed_parents.iter().map(Ancestor::Parent).collect();
            let text = format!("{}\n{}", label.text, paint.dim(&node.dots_and_clock(&writers)));
            out += &renderer.next_row(&node.id, parents, label.symbol.to_string(), text);
        }
        out
    }
}

impl GraphNode {
    /// `dot alice/10a0:5  removes alice/10a0:3  clock alice/10a0:5 bob/01f3:1`
    fn dots_and_clock(&self, writers: &WriterNames<'_>) -> String {
        let first_dot = writers.dot_text(&self.dot);
        let mut text = match self.dot_count {
            0 | 1 => format!("dot {first_dot}"),
            count => format!("dots {first_dot}-{}", self.dot.1.saturating_add(count - 1)),
        };

        if !self.removes.is_empty() {
            let removed: Vec<String> = self.removes.iter().map(|dot| writers.dot_text(dot)).collect();
            text += &format!("  removes {}", first_of(&removed, self.removes_count));
        }

        let entry_text = |(actor, seq): (&String, &u64)| writers.dot_text(&(actor.clone(), *seq));
        let mut clock: Vec<String> = self.clock.iter().map(entry_text).collect();
        clock.sort();
        clock.truncate(CLOCK_ENTRIES_MAX);
        format!("{text}  clock {}", first_of(&clock, self.clock.len() as u64))
    }
}

/// The first items of a list of `count`, and how many are left out.
fn first_of(items: &[String], count: u64) -> String {
    match count.saturating_sub(items.len() as u64) {
        0 => items.join(" "),
        left_out => format!("{} and {} more", items.join(" "), human::group_digits(left_out)),
    }
}
