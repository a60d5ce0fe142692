//! `dav`: a phone's request is understood, and the tree of its files is made and opened.

use dav::nextcloud::{self, Route};
use dav::{Refusal, Summary, Tree, TreeFolder, limits, request};

#[test]
fn a_path_leads_to_its_route() {
    let [files, _older] = nextcloud::files_paths("pixel");
    let path = request::path(&format!("{files}a%20b.jpg")).unwrap();
    assert_eq!(path.last().unwrap(), "a b.jpg");
    assert_eq!(Route::of(&path), Route::WebDav);
    assert!(request::path(&format!("/{}", "a".repeat(limits::NAME_BYTES_MAX + 1))).is_err());
    assert!(request::properties(b"").unwrap().is_empty());

    assert!(nextcloud::login_code("https://home", "pixel", "secret").starts_with("nc://login/user:pixel"));
    assert_eq!(nextcloud::form_value(b"user=pixel", "user").as_deref(), Some("pixel"));
    assert_eq!(nextcloud::status().status().as_u16(), 200);
    assert_eq!(Refusal::gone().into_answer().status().as_u16(), 410);
}

#[test]
fn a_tree_is_made_and_keeps_its_summary() {
    let home = tempfile::tempdir().unwrap();
    let folder = TreeFolder(home.path().join("connections/pixel"));
    folder.create().unwrap();

    let tree = Tree::open(folder.clone(), &["jpg"]).unwrap();
    assert!(!tree.is_lost() && tree.next_batch().unwrap().files.is_empty());
    tree.note(|summary: &mut Summary| summary.without_place = 3);
    assert_eq!(tree.publish(), 0);
    drop(tree);

    assert_eq!(folder.summary().without_place, 3);
    assert_eq!(folder.file_count(), 0);
    assert!(folder.delete_if_empty());
}
