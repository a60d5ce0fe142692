//! Sample replies with the keys about overruled work.

use serde_json::json;

use super::HASH;
use super::types::{ImageInfo, Reply, UndoReport};
use super::{of_type, with_fields};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let plain: Vec<_> = super::history::replies().into_iter().chain(super::notes::replies()).collect();

    let rival =
        |text: &str| json!({"value": text, "image": "a.jpg", "command": format!("\0/caption a.jpg {text}")});
    let at_photo = json!({"overruled": [{
        "command": "3f2a9c1b", "user": "bob", "cause": "lost", "by": "alice", "hash": HASH, "name": "a.jpg", "count": 1,
        "field": "caption", "key": "", "value": "Dusk", "text": "wrote \"Dusk\"",
        "settle": {"use_this": rival("Dusk"), "keep": rival("Dawn")},
    }]});
    let of_undo = json!({"shows_the_same": true, "later_work": [{
        "user": "bob", "fate": "stays", "name": "a.jpg", "count": 3,
        "field": "caption", "key": "", "value": "Dusk", "text": "wrote \"Dusk\"",
    }]});

    let info: &ImageInfo = of_type(&plain).next().unwrap();
    let undo: &UndoReport = of_type(&plain).next().unwrap();
    vec![
        ("info with an overruled caption", Reply::new(with_fields(info, at_photo))),
        ("undone beneath later work", Reply::new(with_fields(undo, of_undo))),
    ]
}
