//! A shift in all albums starts from the date that Photos shows, and so tells that date to the members of albums which had another.
//! The gallery names them beforehand. A typed command has to ask.

use crdt::ImageView;
use node::photos::photo::Photo;
use node::photos::{PhotoCount, Photos};

use commands_core::command::asking::require_yes_to;
use commands_core::common::transfers::has_other_members;
use commands_core::prelude::*;

#[derive(Debug, Default)]
pub(super) struct ToldDates {
    count: PhotoCount,
    /// The names of the albums whose members would learn a date.
    albums: BTreeSet<String>,
}

impl ToldDates {
    pub(super) fn among<'a>(photos: &Photos<'_>, views: impl Iterator<Item = &'a ImageView>) -> Self {
        let (mut files, mut albums) = (Vec::new(), BTreeSet::new());
        for file in views.map(|view| view.image.hash) {
            let photo = photos.photo(file);
            let shown_date = photo.taken();

            for album in photo.holders() {
                let has_another_date = Photo::among(&[album], file).taken() != shown_date;
                let may_write = rights::require_role(photos.node, album, Role::Contributor).is_ok();
                if has_another_date && may_write && has_other_members(photos.node, album) {
                    files.push(file);
                    albums.insert(album.name().to_owned());
                }
            }
        }
        ToldDates { count: photos.count_touched(files), albums }
    }

    /// Fails with a question, unless nobody would learn anything or the user has agreed.
    pub(super) fn ask(&self) -> Result<()> {
        if self.albums.is_empty() {
            return Ok(());
        }

        let albums = human::list_names(&Vec::from_iter(self.albums.iter().cloned()), 5);
        let text = format!(
            "this would tell the members of {albums} the date that another album has for {}\n",
            self.count
        );
        require_yes_to(self, text, "Shift all the same?", &[])
    }
}
