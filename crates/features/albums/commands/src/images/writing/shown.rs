//! Lists pictures as finished files (`images/finished.rs`). The picture that a photo shows gets the photo's name and time.

use crate::images::sent_film::FilmFacts;
use crdt::ImageView;
use node::account::called::NamesToShow;
use node::photos::photo::Photo;
use node::stacks::Stacks;

use super::{ImageToWrite, ImageWriter, WriteOutcome};
use crate::images::file_names::file_names;
use crate::images::finished::{FileWishes, Finishing};
use crate::images::purpose::ExportPurpose;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

/// A destination that also takes files which the album does not store.
pub(crate) trait FinishedWriter: ImageWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome>;
}

/// A file with what has to be done with it, or with the reason why it cannot go out.
pub type ListedFile = (ImageToWrite, Result<Option<Finishing>>);

/// Lists these files, each once. The names depend on all photos of the album, so that a photo has the same one in each export.
/// Each file gets the turn and the date that it has `among` some albums, of which this is one.
pub fn finished_images(
    node: &Snapshot,
    album: &Album,
    among: &[&Album],
    stacks: &Stacks,
    pictures: &[BlobHash],
    wishes: FileWishes,
) -> Vec<ListedFile> {
    let edits = Edits::of(album);
    let hidden = HiddenParts::in_other_albums(node, album);
    let names_to_show = wishes.credits.then(|| NamesToShow::in_home(node));
    let check_for_others = |picture: BlobHash, photo: &ImageView| {
        let undone = edits.undone_by(stacks, photo.image.hash, edits.lineage(picture).as_ref());
        undone.map_or(Ok(()), |edit| Err(edits.refusal(&photo.name, edit)))
    };

    let with_newest_date = |mut view: ImageView| {
        if among.len() > 1 {
            view.image.taken = Photo::among(among, view.image.hash).taken();
        }
        view
    };
    let entry = |file: &BlobHash| album.images_of_blob(file).into_iter().next().map(with_newest_date);
    let mut unlisted: BTreeSet<BlobHash> = pictures.iter().copied().collect();
    let mut names = Vec::new();
    let mut listed = Vec::new();

    let mut list = |picture: &ImageView, photo: &ImageView, named: &ImageView, is_wanted: bool| {
        let mut finishing = Finishing::of(album, among, &picture.image, &photo.image, &named.image, wishes);
        let name =
            Finishing::file_name(finishing.as_ref().unwrap_or(&None).as_ref(), &picture.image, &named.image);

        if is_wanted {
            if wishes.purpose.withholds_hidden()
                && let Some(uncovered) = hidden.withheld_by(picture.image.hash, photo.image.hash)
            {
                finishing = Err(uncovered.withholding());
            }
            if wishes.purpose.is_for_others() {
                finishing = check_for_others(picture.image.hash, photo).and(finishing);
            } else if wishes.purpose != ExportPurpose::Archive && named.image.version.is_some() {
                finishing = edits.require_boxes(stacks, &picture.image, "").and(finishing);
            }
            // What a member has taken in for a guest is not that member's work.
            if let Some(names_to_show) = &names_to_show
                && album.guest_behind(&photo.image.hash, photo.image.at, photo.added_by).is_none()
                && let Ok(Some(finishing)) = &mut finishing
            {
                finishing.added_by = Some(names_to_show.get(&node.name_of(&photo.added_by)).to_owned());
            }

            // It is written as the entry `named`, with the bytes of the picture.
            let mut view = named.clone();
            (view.image.hash, view.image.size) = (picture.image.hash, picture.image.size);
            listed.push((
                names.len(),
                view,
                FilmFacts::of(album, among, &picture.image, &photo.image, &named.image),
                finishing,
            ));
        }
        names.push((name, named.image.hash));
    };

    for photo in album.images().filter(|view| !stacks.is_beneath(&view.image.hash)) {
        let edit = stacks.shown(album, &photo.image.hash);
        let is_wanted = unlisted.remove(&edit.as_ref().unwrap_or(&photo).image.hash);

        let photo = if is_wanted { with_newest_date(photo) } else { photo };
        list(edit.as_ref().unwrap_or(&photo), &photo, &photo, is_wanted);
    }

    // What is left is not shown for its photo, and keeps its own name.
    for picture in unlisted.iter().filter_map(entry) {
        let photo = stacks.top_above(&picture.image.hash).and_then(|top| entry(&top));
        list(&picture, photo.as_ref().unwrap_or(&picture), &picture, true);
    }

    let files = file_names(&names, &|_| None);
    let mut images = Vec::new();
    for (position, view, film_facts, finishing) in listed {
        let image = ImageToWrite { film_facts, ..ImageToWrite::new(album, view, files[position].clone()) };
        images.push((image, finishing));
    }
    images
}
