//! Delivers the ops of a vector to a new replica, and describes the result in the format of the vectors.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, HeaderHash};
use crdt::op::Op;
use crdt::{Album, FactId, Trust};
use serde_json::{Value, json};

pub(super) struct Outcome {
    pub(super) album: Album,
    pub(super) verdicts: Vec<&'static str>,
    pub(super) state: Value,
}

impl Outcome {
    /// `order` has indices into `texts`.
    pub(super) fn of(id: AlbumId, texts: &[String], order: &[usize]) -> Outcome {
        let ops: Vec<Option<Arc<Op>>> =
            texts.iter().map(|text| Op::decode(text).ok().map(Arc::new)).collect();

        let mut album = Album::empty(id);
        for op in order.iter().filter_map(|index| ops[*index].clone()) {
            album.receive(op, Trust::Verify);
        }

        let verdicts = ops.iter().map(|op| verdict(&album, op.as_deref())).collect();
        let state = state(&album, &ops);
        Outcome { album, verdicts, state }
    }
}

/// `op` is `None` if its text could not be decoded.
fn verdict(album: &Album, op: Option<&Op>) -> &'static str {
    let Some(op) = op else { return "refused" };

    match album.is_valid(&op.hash) {
        Some(true) => "valid",
        Some(false) => "held",
        None if album.waiting_ops().any(|waiting| waiting.hash == op.hash) => "waiting",
        None => "refused",
    }
}

fn state(album: &Album, ops: &[Option<Arc<Op>>]) -> Value {
    // A vector names an op by its index, and a fact by the index of its op and its position in that op.
    let index_of = |hash: HeaderHash| {
        let has_hash = |op: &Option<Arc<Op>>| op.as_ref().is_some_and(|op| op.hash == hash);
        ops.iter().position(has_hash).unwrap()
    };
    let place_of = |fact: FactId| {
        let first = album.op(&fact.header).unwrap().header.first;
        (index_of(fact.header), fact.seq - first)
    };

    let live: BTreeSet<_> = album.live_facts().into_iter().map(place_of).collect();
    let heads: BTreeSet<_> = album.heads().into_iter().map(|head| index_of(head.hash)).collect();
    let chat: Vec<_> = album.chat().map(|line| place_of(line.id)).collect();

    let roles = album.roles().into_iter().map(|(user, role)| (user.to_string(), role));
    let roles: BTreeMap<_, _> = roles.collect();

    let mut images = BTreeSet::new();
    let mut ratings = BTreeSet::new();

    for view in album.images() {
        let file = view.image.hash;
        images.insert((place_of(view.id), view.name, view.added_by));
        ratings.extend(album.ratings(&file).map(|(user, stars)| (file.to_string(), user.to_string(), stars)));
    }

    // The keys are in alphabetical order, so that the text is the same whether or not `serde_json` sorts them.
    let mut state = json!({ "chat": chat,
        "digest": album.digest(),
        "heads": heads,
        "images": images,
        "live": live,
        "name": album.name(),
        "ratings": ratings,
        "roles": roles, });

    let order = crate::order::order_of(album);
    if order.is_arranged() {
        let files_in = |number| {
            order.photos()[order.places_in(number)].iter().map(|photo| photo.file).collect::<Vec<_>>()
        };
        let words = order
            .chapters()
            .iter()
            .map(|chapter| (Some(&chapter.title), chapter.text.as_ref()))
            .chain([(None, None)]);
        state["sections"] =
            words.zip(0..).map(|((title, text), number)| json!([title, text, files_in(number)])).collect();
    }
    state
}
