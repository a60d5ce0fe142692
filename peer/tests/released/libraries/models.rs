//! `faces` and `runner`: made-up faces are stored, grouped and named, and a model's files are looked for.

use faces::{Area, Face, Groups, Photo, Verdict, made_up, suggest};
use runner::{Files, ModelFile, Setup};

#[test]
fn a_face_is_stored_grouped_and_named() {
    let area = Area { x: 0.25, y: 0.25, width: 0.5, height: 0.25 };
    assert_eq!(area.turned(4), area);
    let face = Face { area, is_clear: true, vector: made_up::vector(1, 0) };
    assert_eq!(Face::from_bytes(&face.to_bytes()).unwrap().vector, face.vector);

    let stranger = made_up::vector(2, 0);
    let labels = Groups::<u8>::default().add(&[((1, 0), &face.vector), ((2, 0), &stranger)]);
    assert_ne!(labels[&(1, 0)], labels[&(2, 0)]);

    let photo = Photo { faces: vec![(&face, None)], named: vec![(7, Some(area))], absent: Vec::new() };
    assert_eq!(suggest(&[photo]), [[Verdict::Named(7)]]);
}

#[test]
fn the_files_of_a_model_are_missing_at_first() {
    let cache = tempfile::tempdir().unwrap();
    let setup = Setup { cache: cache.path().to_owned(), ..Setup::own() };
    let weights = ModelFile::with_content("weights", b"12345", "somebody/model");

    let files = Files::new(&setup, "tiny", vec![weights], "/index");
    assert!(!files.is_installed() && files.folder().starts_with(cache.path()));
    assert_eq!(files.missing_bytes(), 5);
}
