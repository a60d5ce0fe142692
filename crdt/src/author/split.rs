//! Splits what one command adds and removes into parts that each fit into one op (a signed edit), whose size is limited.
//!
//! The facts (images, ratings …) are packed in their order. The facts to remove are named by *dots*: their author's id
//! (*actor*) and their number among that author's facts (*seq*). Consecutive dots are written as one *run*, so seqs 4,
//! 5, 6 and 9 become (4, count 3) and (9, count 1). The first op gets the first facts and the first runs, the second op
//! the next ones of both, and so on.

use std::collections::BTreeSet;

use crate::album::FactId;
use crate::canonical_reader::Reader;
use crate::carry::format::{END_OF_LABEL, Label};
use crate::header::DotRun;
use crate::id::ActorId;
use crate::limits::{OP_FACTS_BYTES_MAX, REMOVE_DOTS_MAX, REMOVE_RUNS_MAX};

/// What one op says: the texts of its facts, and what it removes.
#[derive(Debug, Default)]
pub(super) struct OpContent {
    pub(super) facts: Vec<String>,
    pub(super) removes: Vec<DotRun>,
}

/// Returns at least one part, even for a command that says nothing.
pub(super) fn split_into_ops(texts: Vec<String>, removes: &[FactId], facts_per_op: usize) -> Vec<OpContent> {
    let mut contents = split_facts(texts, facts_per_op);
    for (index, removes) in split_removes(removes).into_iter().enumerate() {
        match contents.get_mut(index) {
            Some(content) => content.removes = removes,
            None => contents.push(OpContent { facts: vec![], removes }),
        }
    }
    contents
}

fn split_facts(texts: Vec<String>, facts_per_op: usize) -> Vec<OpContent> {
    let mut contents = Vec::new();
    let mut current = OpContent::default();
    let mut current_bytes = 0;
    let mut label: Option<String> = None;
    for text in texts {
        // A label speaks of all facts of its op, so a new op begins where one starts or ends.
        let is_label = Label::read(&mut Reader::new(&text)).is_some();
        if is_label || text == END_OF_LABEL {
            if (is_label || label.is_some()) && !current.facts.is_empty() {
                contents.push(std::mem::take(&mut current));
                current_bytes = 0;
            }
            label = is_label.then(|| text.clone());
            if !is_label {
                continue;
            }
        }

        if current.facts.len() == facts_per_op || current_bytes + text.len() > OP_FACTS_BYTES_MAX {
            contents.push(std::mem::take(&mut current));
            current.facts.extend(label.clone());
            current_bytes = label.as_ref().map_or(0, String::len);
        }
        current_bytes += text.len();
        current.facts.push(text);
    }
    if contents.is_empty() || !current.facts.is_empty() {
        contents.push(current);
    }
    contents
}

/// The dots of these facts as runs, in lists of at most [`REMOVE_RUNS_MAX`] runs and [`REMOVE_DOTS_MAX`] dots.
fn split_removes(removes: &[FactId]) -> Vec<Vec<DotRun>> {
    let dots: BTreeSet<(ActorId, u64)> = removes.iter().map(|id| (id.actor, id.seq)).collect();
    // An op is received in one go, and a full one holds up a node with a large album for 100 ms.
    let dots_max =
        if dots.len() as u64 > 4 * REMOVE_DOTS_MAX { REMOVE_DOTS_MAX / 4 } else { REMOVE_DOTS_MAX };
    let mut lists = Vec::new();
    let mut current: Vec<DotRun> = Vec::new();
    let mut current_dots = 0;
    for (actor, seq) in dots {
        let is_continued = |run: &DotRun| run.actor == actor && run.first + run.count == seq;
        let needs_new_run = !current.last().is_some_and(is_continued);
        if current_dots == dots_max || (needs_new_run && current.len() == REMOVE_RUNS_MAX) {
            lists.push(std::mem::take(&mut current));
            current_dots = 0;
        }
        match current.last_mut() {
            Some(run) if is_continued(run) => run.count += 1,
            _ => current.push(DotRun { actor, first: seq, count: 1 }),
        }
        current_dots += 1;
    }
    if !current.is_empty() {
        lists.push(current);
    }
    lists
}
