//! Decides which albums get a command about some photos, and reads the command once for each of them.

use albums_commands::images::forget_stars::ForgetStars;
use crdt::ImageView;
use crdt::note::RoughDate;
use crdt::note::is_same_tag;
use node::photos::details::{Albums, Detail};
use node::photos::photo::{HEART_STARS, Photo};
use node::photos::stars::albums_with_own_stars;
use node::stacks;
use serde_json::{Value, json};

use super::{ChangedInAlbum, ChangedPhotos, Part, PhotoChange, Purpose};
use crate::page_command::list::{page_input, rule_for};
use crate::page_command::work::Work;
use crate::web::whole_trash::removal_ids;
use albums_commands::images::remove_image::may_remove;
use albums_commands::notes::in_sight::InSight;
use commands_core::admission::AlbumChoice;
use commands_core::common::transfers::has_other_members;
use commands_core::page::entries::entries_with_hashes;
use commands_core::page::input::{PageFields, PageInput, refusal};
use commands_core::prelude::*;
use commands_core::selection::all_albums::own_entry;
use commands_core::selection::image_choice::view_of_removed;
use commands_core::selection::page_image::PageImage;
use editing_commands::editing::versions::upright::depends_on_turn;
use node::photos::{library, library_with};

/// Which of a photo's albums a command goes to.
#[derive(Clone, Copy, PartialEq)]
pub(in crate::page_command) enum Reach {
    /// The one whose picture the list in sight shows.
    Own,
    /// All but that one. The field `elsewhere` of a filter asks for them.
    Others,
    /// Those of the list in sight: one album, or all.
    List,
    /// Those that the field `albums` names, whichever list is in sight.
    Named,
    /// Those that it has left by the removals that the Trash has listed.
    Trash,
}

impl Reach {
    /// `None` for a command that needs an album.
    pub(in crate::page_command) fn of(command: &str) -> Option<Self> {
        let detail = match command {
            "set-date" => Detail::Date,
            "set-place" => Detail::Place,
            "turn" => Detail::Turn,
            "caption" => Detail::Caption,
            "tag" | "untag" => Detail::Tags,
            "name-person" | "unname-person" => Detail::People,
            "rate" | "take-heart-back" => Detail::Stars,
            "filter" | "set-top" => Detail::Edit,
            "copy-image" | "move-image" => return Some(Reach::Own),
            "remove" => return Some(Reach::List),
            "restore" | "purge" => return Some(Reach::Trash),
            _ => return None,
        };
        Some(match detail.rule().changed_in {
            Albums::All => Reach::List,
            Albums::One => Reach::Own,
        })
    }
}

/// A command, with the fields that say where it goes.
struct Wish<'a> {
    node: &'a Snapshot,
    command: &'a str,
    reach: Reach,
    /// The albums of the list in sight. The field `list` has the id of its album, unless it is Photos.
    list: Vec<&'a Album>,
    is_photos: bool,
    /// For `Reach::Trash`: by the hash of each photo, the ids of its removals that are meant.
    removals: BTreeMap<String, Vec<String>>,
    /// For a purge: by the id of each album, the fingerprint of the question that the user has agreed to.
    listed: BTreeMap<String, String>,
    /// For a copy or a move.
    takes_all_comments: bool,
    /// The fields of the command itself.
    fields: PageFields,
}

impl PhotoChange {
    /// The field `albums` limits the change to the albums with these ids. With `dry_run` nothing is changed, and the reply says what would be.
    pub(in crate::page_command) fn read<'a>(
        page: &mut PageInput<'a>,
        command: &'a str,
        reach: Reach,
    ) -> Result<Work> {
        let node = page.node;
        let list_id: Option<String> = page.get("list")?;
        let is_photos = list_id.is_none();
        let (list, mut albums) = match list_id.map(|id| node.album(Some(&id))).transpose()? {
            Some(album) => (vec![album], library_with(node, album)),
            None => (library(node).collect(), library(node).collect()),
        };
        let album_ids: Option<Vec<String>> = page.get("albums")?;
        if let Some(ids) = &album_ids {
            albums.retain(|album| ids.contains(&album.id().hex()));
        }
        albums.sort_by_key(|album| album.name());

        let reach = match command {
            "filter" if page.get("elsewhere")? => Reach::Others,
            // An edit goes where the user was told, also if a box has given the photo another own album since.
            "filter" if album_ids.is_some() => Reach::Named,
            _ => reach,
        };

        let is_dry_run: bool = page.get("dry_run")?;
        let chosen = page.if_chosen(PageInput::images)?;
        let (removals, listed) = (page.get("removals")?, page.get("listed")?);
        let takes_all_comments = page.get("all_comments")?;

        let mut fields = page.take_fields();
        if command == "set-date" {
            // Each album gets the same shift, whichever of the photos it has.
            let dates = chosen.iter().flatten().filter_map(|image| Photo::among(&list, image.hash.0).taken());
            let earliest = dates.filter(|taken| RoughDate::of(taken).is_none()).min();
            fields.0.insert("shift_from".to_owned(), json!(earliest));
        }
        let wish =
            Wish { node, command, reach, list, is_photos, removals, listed, takes_all_comments, fields };

        let mut change = match chosen {
            Some(chosen) => wish.split(&albums, &chosen)?,
            None if command == "purge" => wish.for_whole_trashes(&albums)?,
            None => return Err(refusal("this command needs images".to_owned())),
        };
        change.report.command = command.to_owned();

        if is_dry_run {
            for part in
                std::mem::take(&mut change.parts).iter().filter(|part| part.purpose == Purpose::Change)
            {
                change.report.count(part.album, part.photos.iter().map(|photo| (&photo.hash, &photo.name)));
            }
        }
        Ok(Work::Photos(Box::new(change)))
    }
}

impl Wish<'_> {
    fn for_whole_trashes(&self, albums: &[&Album]) -> Result<PhotoChange> {
        let parts = albums.iter().map(|album| self.part(album, None)).collect::<Result<_>>()?;
        let albums = albums.iter().map(|album| ChangedInAlbum::new(self.node, album, false)).collect();
        Ok(PhotoChange { parts, report: ChangedPhotos { albums, ..ChangedPhotos::default() } })
    }

    /// Errors: `not_found` if somebody has taken all photos away meanwhile.
    fn split(&self, albums: &[&Album], chosen: &[PageImage]) -> Result<PhotoChange> {
        let (mut report, mut parts, mut in_read_only) = (ChangedPhotos::default(), Vec::new(), Vec::new());
        let mut found = BTreeSet::new();

        for album in albums {
            let mut views = self.entries_in(album, chosen);
            found.extend(views.iter().map(|view| view.image.hash));
            views.retain(|view| self.is_needed_for(album, view));
            if views.is_empty() {
                continue;
            }

            let is_read_only =
                self.needed_role().is_some_and(|role| rights::require_role(self.node, album, role).is_err());
            report.albums.push(ChangedInAlbum::new(self.node, album, is_read_only));
            if is_read_only {
                in_read_only.push((album, views));
                continue;
            }

            // An album removes all that it is asked for, or nothing. Asked for these alone, it says why it refuses them.
            let is_refused =
                |view: &mut ImageView| self.command == "remove" && !may_remove(self.node, album, view);
            let refused: Vec<ImageView> = views.extract_if(.., is_refused).collect();
            if !views.is_empty() {
                parts.extend(self.turn_first(album, &views)?);
                parts.push(self.part(album, Some(&views))?);
            }
            if !refused.is_empty() {
                parts.push(Part { purpose: Purpose::Refusal, ..self.part(album, Some(&refused))? });
            }
        }

        // If no album can be changed, one is asked all the same, and says why not.
        if let Some((album, views)) = in_read_only.first().filter(|_| parts.is_empty()) {
            parts.push(Part { purpose: Purpose::Refusal, ..self.part(album, Some(views))? });
        }

        let is_gone = |image: &&PageImage| match self.reach {
            Reach::Trash => !found.contains(&image.hash),
            _ => Photo::among(&self.list, image.hash.0).holders().next().is_none(),
        };
        if self.is_photos && matches!(self.command, "rate" | "take-heart-back") {
            // A photo that is in no album is reported as not rated, so it has to keep its stars.
            let present: Vec<PageImage> = chosen.iter().filter(|image| !is_gone(image)).cloned().collect();
            parts.extend(self.stars_left_behind(&present));
        }

        let place = if self.reach == Reach::Trash { "trash" } else { "album" };
        let gone: Vec<&PageImage> = chosen.iter().filter(is_gone).collect();
        for image in &gone {
            let message =
                format!("{} is not in the {place} any more", shorten(&image.name, IMAGE_NAME_COLUMNS));
            let mut failure =
                Failure::new(Code::NotFound, message, "somebody else was quicker; \0/log tells who");
            if self.reach != Reach::Trash {
                failure = failure.because(Reason::ImageRemoved);
            }
            if gone.len() == chosen.len() {
                return Err(failure);
            }
            report.fail(&image.name, &failure);
        }
        Ok(PhotoChange { parts, report })
    }

    /// The role without which an album is passed over. `None` if a photo has only one album to go to, which has to answer for itself.
    fn needed_role(&self) -> Option<Role> {
        match (self.reach, self.command) {
            (Reach::Own, _) | (Reach::Trash, "restore") => None,
            (_, "rate" | "take-heart-back") => Some(Role::Viewer),
            _ => Some(Role::Contributor),
        }
    }

    /// Takes the user's stars back in the albums that these photos have left, since Photos would go on showing them.
    fn stars_left_behind(&self, chosen: &[PageImage]) -> Vec<Part> {
        let mut parts = Vec::new();
        for album in albums_with_own_stars(self.node) {
            let is_left_behind = |photo: &&PageImage| {
                let has_stars = self.node.rating(album, &photo.hash).mine.is_some();
                has_stars && (album.is_deleted() || !album.has_file(&photo.hash))
            };
            let photos: Vec<PageImage> = chosen.iter().filter(is_left_behind).cloned().collect();

            if !photos.is_empty() {
                let files = photos.iter().map(|photo| photo.hash).collect();
                let work = Work::Request(ForgetStars { files }.in_album(Some(album.id().into())).into());
                parts.push(Part { album: album.id(), photos, work, purpose: Purpose::Change });
            }
        }
        parts
    }

    /// The entries of the chosen photos that the command reaches in this album.
    fn entries_in(&self, album: &Album, chosen: &[PageImage]) -> Vec<ImageView> {
        let is_listed = self.list.iter().any(|listed| listed.id() == album.id());
        if self.reach == Reach::Trash {
            let mut gone =
                if is_listed { node::photos::trash::entries(self.node, album) } else { Vec::new() };
            let hashes: BTreeSet<BlobHash> = chosen.iter().map(|image| image.hash.0).collect();
            gone.retain(|view| hashes.contains(&view.image.hash));

            let ids = removal_ids(self.node, album, &gone);
            gone.retain(|view| {
                self.removals
                    .get(&view.image.hash.hex())
                    .is_some_and(|meant| meant.contains(&ids[&view.removal]))
            });
            return gone.iter().map(view_of_removed).collect();
        }

        let entries_of = |file: &BlobHash| {
            if !album.has_file(file) {
                return Vec::new();
            }
            let Some((at, _)) = own_entry(self.node, &self.list, file) else { return Vec::new() };
            let is_own = self.list[at].id() == album.id();
            let is_reached = match self.reach {
                Reach::Own => is_own,
                Reach::Others => !is_own,
                Reach::List => is_listed,
                Reach::Named | Reach::Trash => true,
            };
            if is_reached { album.images_of_blob(file) } else { Vec::new() }
        };

        // An album may have a file under several names. To leave the album, it has to lose all of them.
        if self.reach == Reach::Own {
            return entries_with_hashes(chosen.to_vec(), entries_of).0;
        }
        let files: BTreeSet<BlobHash> = chosen.iter().map(|image| image.hash.0).collect();
        let entries_max = if self.command == "remove" { usize::MAX } else { 1 };
        files.iter().flat_map(|file| entries_of(file).into_iter().take(entries_max)).collect()
    }

    fn is_needed_for(&self, album: &Album, view: &ImageView) -> bool {
        let file = view.image.hash;
        let destination = || self.node.album(self.fields.0.get("to")?.as_str().map(Some)?).ok();
        match self.command {
            // A copy would bring its words to an album that has the photo already.
            "copy-image" => destination().is_none_or(|to| !to.has_file(&file)),
            "move-image" => destination().is_none_or(|to| to.id() != album.id()),
            // The stars in the other albums stay.
            "take-heart-back" => self.node.rating(album, &file).mine == Some(HEART_STARS),
            // An album that lacks the word would refuse.
            "untag" if self.is_photos => {
                let stacks = stacks::current(self.node, album);
                let mut files = [file].into_iter().chain(stacks.others([file], stacks::Reach::Beneath));
                files.any(|file| album.tags(&file).any(|tag| is_same_tag(tag, self.text("word"))))
            }
            "unname-person" if self.is_photos => album.people().named(self.text("person")).is_some(),
            _ => true,
        }
    }

    /// The command as this album would get it from its own page. Without `views` it is about the whole trash.
    fn part(&self, album: &Album, views: Option<&[ImageView]>) -> Result<Part> {
        let mut fields = self.fields.clone();
        let mut set = |name: &str, value| drop(fields.0.insert(name.to_owned(), value));
        match self.command {
            "turn" | "set-date" => {
                set("in_sight", json!(self.in_sight(self.command, views.unwrap_or_default())))
            }
            // No other album has a new photo, so it cannot follow their corrections later.
            "filter" if self.is_set("separate") => {
                let photos = views.unwrap_or_default().iter().map(|view| self.photo_above(album, view));
                set("in_sight", json!(InSight::of(photos)))
            }
            // What the user has written in a private album was meant for nobody else.
            "copy-image" | "move-image" => {
                let unasked = if has_other_members(self.node, album) { "own" } else { "none" };
                set("among_all", json!(self.is_photos));
                set("comments", json!(if self.takes_all_comments { "all" } else { unasked }));
            }
            "restore" if self.list.len() > 1 && !self.fields.0.contains_key("album_choice") => {
                set("album_choice", json!(AlbumChoice::Shown))
            }
            "purge" => {
                set("consent", json!(self.listed.get(&album.id().hex()).cloned().map(Consent::Listed)))
            }
            _ => {}
        }

        // Steps are added to the picture that this album shows.
        let stacks = stacks::current(self.node, album);
        let picture_of = |view: &ImageView| {
            let shown = self.is_set("on_shown").then(|| stacks.shown(album, &view.image.hash)).flatten();
            page_image(shown.as_ref().unwrap_or(view))
        };

        let images = views.map(|views| views.iter().map(picture_of).collect());
        let work = self.read_in(album, self.command, fields, images)?;
        let photos = views.unwrap_or_default().iter().map(page_image).collect();
        Ok(Part { album: album.id(), photos, work, purpose: Purpose::Change })
    }

    /// In Photos a photo may have a turn that only another album has. If the result depends on it, this album gets it first.
    fn turn_first(&self, album: &Album, views: &[ImageView]) -> Result<Option<Part>> {
        if !self.fields.0.get("recipe").and_then(Value::as_str).is_some_and(depends_on_turn) {
            return Ok(None);
        }

        let photos = views.iter().map(|view| self.photo_above(album, view));
        let differing = photos.filter(|photo| photo.turn() != album.turn(&photo.file()));
        let views: Vec<ImageView> =
            differing.filter_map(|photo| album.images_of_blob(&photo.file()).pop()).collect();
        if views.is_empty() {
            return Ok(None);
        }

        let mut fields = PageFields::default();
        fields.0.insert("in_sight".to_owned(), json!(self.in_sight("turn", &views)));
        let work = self.read_in(album, "turn", fields, Some(views.iter().map(page_image).collect()))?;
        Ok(Some(Part { album: album.id(), photos: Vec::new(), work, purpose: Purpose::Preparation }))
    }

    /// The photo that this entry is, or is an edit of.
    fn photo_above(&self, album: &Album, view: &ImageView) -> Photo<'_> {
        let top = stacks::current(self.node, album).top_above(&view.image.hash);
        Photo::among(&self.list, top.unwrap_or(view.image.hash))
    }

    fn is_set(&self, field: &str) -> bool {
        self.fields.0.get(field) == Some(&Value::Bool(true))
    }

    fn text(&self, field: &str) -> &str {
        self.fields.0.get(field).and_then(Value::as_str).unwrap_or_default().trim()
    }

    /// Those of the photos whose albums disagree about what the command corrects. It starts from what the list shows of them.
    fn in_sight(&self, command: &str, views: &[ImageView]) -> InSight {
        let is_disputed = |file: &BlobHash| {
            let taken = |album: &Album| Photo::among(&[album], *file).taken();
            let agree = |one: &Album, other: &Album| match command {
                "turn" => one.turn(file) == other.turn(file),
                _ => taken(one) == taken(other),
            };
            let holders: Vec<&Album> = Photo::among(&self.list, *file).holders().collect();
            holders.windows(2).any(|pair| !agree(pair[0], pair[1]))
        };

        let disputed = views.iter().map(|view| view.image.hash).filter(is_disputed);
        InSight::of(disputed.map(|file| Photo::among(&self.list, file)))
    }

    fn read_in(
        &self,
        album: &Album,
        command: &str,
        fields: PageFields,
        images: Option<Vec<PageImage>>,
    ) -> Result<Work> {
        let rule = rule_for(self.node, command).ok_or_else(|| refusal(format!("{command} is no command")))?;
        let mut input = page_input(self.node, Some(album.id().into()), fields, images);

        let work = rule.read_work(&mut input)?;
        input.finish().map(|()| work)
    }
}

pub(super) fn page_image(view: &ImageView) -> PageImage {
    PageImage { hash: view.image.hash.into(), name: view.name.clone() }
}
