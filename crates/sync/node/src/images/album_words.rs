//! All that an album knows of an image, in the form in which other programs read it from a sidecar.

use crdt::Album;
use crdt::id::BlobHash;
use crdt::note::RoughDate;
use crdt::note::people::Area;
use metadata::{Comment, Credits, Exported, Named, Version, Words};

use crate::run::{Snapshot, rfc3339};
use crate::stacks::PhotoPeople;

/// The creators and rights that have come with a file in its sidecar.
pub fn noted_credits(album: &Album, file: &BlobHash) -> Credits {
    Credits::new(album.noted_creators(file).unwrap_or_default().lines(), album.noted_rights(file))
}

/// Size and boxes are those of the upright picture.
pub fn album_words(node: &Snapshot, album: &Album, image: &crdt::fact::Image) -> Words {
    let (file, me) = (&image.hash, node.user());
    // Other programs know one rating. It is this user's, or else the average.
    let mine = album.ratings(file).find(|(user, _)| Some(*user) == me).map(|(_, stars)| f64::from(stars));
    let comment = |view: crdt::note::NoteView| Comment {
        author: node.name_of(&view.user),
        time: rfc3339(view.note.at),
        text: view.note.value.unwrap_or_default(),
    };
    let mut ratings: Vec<_> = album.ratings(file).map(|(user, stars)| (node.name_of(&user), stars)).collect();
    ratings.sort();
    let exported = Exported {
        file: file.hex(),
        name: Some(image.name.clone()),
        by: me.map(|me| node.name_of(&me)).unwrap_or_default(),
        turn: album.turn(file),
        ratings,
        comments: album.comments(file).into_iter().map(comment).collect(),
        version: image.version.as_ref().map(|version| Version {
            source: version.source.hex(),
            recipe: version.recipe.clone(),
            pixel_engine: version.pixel_engine.clone(),
            encoder: version.encoder.clone(),
            pixels: version.pixels.hex(),
        }),
    };
    let people = PhotoPeople::of(node, album).people_in(file);
    let taken = image.taken.as_deref();
    Words {
        caption: album.caption(file).map(str::to_owned),
        tags: album.tags(file).map(str::to_owned).collect(),
        people: people
            .into_iter()
            .map(|(person, area)| Named { name: person.name.clone(), area: area.map(Area::parts) })
            .collect(),
        size: image.shape.as_ref().map(|shape| (shape.width, shape.height)),
        rating: mine.or_else(|| Some(album.rating(file)?.mean()?.round())),
        taken: taken.map(|taken| RoughDate::told(album.with_noted_zone(file, taken).unwrap_or(taken))),
        position: album.place(file).or_else(|| album.place(&image.version.as_ref()?.source)),
        credits: noted_credits(album, file),
        exported: Some(Box::new(exported)),
        ..Words::default()
    }
}
