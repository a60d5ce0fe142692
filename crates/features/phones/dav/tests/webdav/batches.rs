//! Which files go to the album together.

use dav::Fate;

use super::Server;

#[test]
fn an_early_batch_leaves_the_newest_files_and_their_namesakes() {
    let server = Server::new();
    let older = ["a.jpg", "b.jpg", "c.jpg", "c.xmp"].map(str::to_owned);
    let newest = (0..15).map(|number| format!("{number}.jpg")).chain(["b.jpg.xmp".to_owned()]);
    for name in older.into_iter().chain(newest) {
        server.expect(201, &format!("PUT /f/{name}"), "bytes");
    }

    let batch = server.tree().next_early_batch().unwrap();
    let names: Vec<_> = batch.files.iter().map(|file| file.path.file_name().unwrap()).collect();
    assert_eq!(names, ["a.jpg", "c.jpg", "c.xmp"]);
    server.tree().settle(batch, vec![Some(Fate::Other); 3]).unwrap();

    let rest = server.settle(Some(Fate::Other));
    assert_eq!((rest.len(), &rest[0][..], &rest[16][..]), (17, "b.jpg=bytes", "b.jpg.xmp=bytes"));
}
