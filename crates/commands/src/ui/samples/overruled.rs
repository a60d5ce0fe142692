//! Sample replies with the keys about overruled work.

use serde_json::json;

use crate::api::Reply;
use crate::changes::overruled::OverruledKeys;
use crate::history::undo::UndoKeys;

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let plain: Vec<_> = super::history::replies().into_iter().chain(super::notes::replies()).collect();
    let first =
        |is_wanted: fn(&Reply) -> bool| plain.iter().find(|(_, reply)| is_wanted(reply)).unwrap().1.clone();

    let rival =
        |text: &str| json!({"value": text, "image": "a.jpg", "command": format!("/caption a.jpg {text}")});
    let at_photo = json!({"overruled": [{
        "command": "3f2a9c1b", "user": "bob", "cause": "lost", "by": "alice", "hash": "ab12", "name": "a.jpg", "count": 1,
        "field": "caption", "key": "", "value": "Dusk", "text": "wrote \"Dusk\"",
        "settle": {"use_this": rival("Dusk"), "keep": rival("Dawn")},
    }]});
    let of_undo = json!({"shows_the_same": true, "later_work": [{
        "user": "bob", "fate": "stays", "name": "a.jpg", "count": 3,
        "field": "caption", "key": "", "value": "Dusk", "text": "wrote \"Dusk\"",
    }]});

    let info = first(|reply| matches!(reply, Reply::Info(_)));
    let undo = first(|reply| matches!(reply, Reply::Undone(_)));
    vec![
        (
            "info with an overruled caption",
            info.with_keys(&serde_json::from_value::<OverruledKeys>(at_photo).unwrap()),
        ),
        ("undone beneath later work", undo.with_keys(&serde_json::from_value::<UndoKeys>(of_undo).unwrap())),
    ]
}
