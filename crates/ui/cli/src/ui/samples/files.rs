//! Sample replies about the files that the gallery's server sends and receives.

use super::types::*;
use super::{HASH, HOSTILE_TEXT};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let file = StoredFile {
        name: HOSTILE_TEXT.into(),
        hash: HASH.parse().unwrap(),
        size: 980,
        ..StoredFile::default()
    };
    let range = CheckedRange { path: "blob".into(), len: 980, checksum: HASH.into() };
    let added = AddedUploads {
        words_left_out: Vec::new(),
        added: 1,
        command: None,
        hashes: [("a.jpg".into(), HASH.parse().unwrap())].into(),
        already: Vec::new(),
        failed: Vec::new(),
    };
    let folder_albums = albums_commands::images::folder_albums::FolderAlbums {
        albums: vec![AddedImages { album: HOSTILE_TEXT.into(), ..AddedImages::default() }],
        empty_folders: vec![HOSTILE_TEXT.into()],
    };
    vec![
        ("folder-albums", Reply::new(folder_albums)),
        ("stored-files", Reply::new(StoredFiles { files: vec![file] })),
        ("checked-range", Reply::new(range)),
        ("added-uploads", Reply::new(added)),
    ]
}
