//! The one reply to a change of photos in several albums. It counts photos, however many albums and files they have.

use crate::web::change_report::ChangeReport;
use albums_commands::copying::CopiedImages;
use albums_commands::images::rate_image::RatedImages;
use albums_commands::notes::writing::NotedImages;
use commands_core::prelude::*;
use commands_core::printing::page::item_line;
use commands_core::selection::page_image::PageImage;
use history_commands::purge::purge_images::{PurgeQuestion, PurgedImages};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ChangedPhotos {
    /// The page's name for the command.
    pub command: String,
    /// How many photos were changed in at least one album.
    pub done: u64,
    /// The name of the first of these; empty if there is none.
    pub first_name: String,
    /// The albums that the change was for, by name.
    pub albums: Vec<ChangedInAlbum>,
    /// The id by which all of it is undone. Empty if nothing had to be written.
    pub commands: Vec<String>,
    pub failed: Vec<FailedPhoto>,
    /// For the question of a purge: how many of the files no other computer is known to have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_copies: Option<u64>,
    /// After a purge: how many images stay in the trashes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_in_trash: Option<u64>,
    /// What each album has replied. A page gets the lists in these replies too.
    #[serde(skip)]
    pub replies: Vec<Reply>,
    /// The name of the album that has the command in `commands`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo_in: Option<String>,
    /// The hashes of the photos that are counted, each with its albums.
    #[serde(skip)]
    pub counted: BTreeMap<Hex<BlobHash>, BTreeSet<AlbumId>>,
    #[serde(skip)]
    pub last_files: BTreeSet<BlobHash>,
    /// The files of a purge of which one album knows a copy elsewhere, whatever the other albums know.
    #[serde(skip)]
    pub copied_files: BTreeSet<BlobHash>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangedInAlbum {
    pub id: Hex<AlbumId>,
    pub name: String,
    /// Its other members, who see the change.
    pub members: Vec<String>,
    /// How many photos were changed in it.
    pub photos: u64,
    /// Whether it was passed over, because the user's role does not allow the change.
    pub is_read_only: bool,
    /// For the question of a purge: what the user agrees to in this album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedPhoto {
    /// Empty if the failure is about no photo.
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<Code>,
    pub message: String,
    pub hint: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<Reason>,
}

impl ChangedInAlbum {
    pub(super) fn new(node: &Snapshot, album: &Album, is_read_only: bool) -> Self {
        let others = album.members().filter(|member| member.is_listed() && Some(member.user) != node.user());
        let members = others.map(|member| node.name_of(&member.user)).collect();
        Self {
            id: album.id().into(),
            name: album.name().to_owned(),
            members,
            is_read_only,
            ..Self::default()
        }
    }
}

impl ChangedPhotos {
    fn in_album(&mut self, album: AlbumId) -> Option<&mut ChangedInAlbum> {
        self.albums.iter_mut().find(|listed| listed.id.0 == album)
    }

    /// Counts photos, each given by its hash and its name, as changed in an album.
    pub(super) fn count<'a>(
        &mut self,
        album: AlbumId,
        photos: impl IntoIterator<Item = (&'a Hex<BlobHash>, &'a String)>,
    ) {
        let mut new_count = 0;
        for (hash, name) in photos {
            if self.counted.is_empty() {
                self.first_name.clone_from(name);
            }
            new_count += u64::from(self.counted.entry(*hash).or_default().insert(album));
        }
        self.done = self.counted.len() as u64;
        if let Some(listed) = self.in_album(album) {
            listed.photos += new_count;
        }
    }

    /// Takes in what an album has replied to the command about these photos.
    pub(super) fn add(&mut self, album: AlbumId, photos: &[PageImage], reply: Reply) {
        let mut command = reply.as_show().undo_id().map(str::to_owned);
        let among = |changed: BTreeSet<&Hex<BlobHash>>| -> Vec<(&Hex<BlobHash>, &String)> {
            photos
                .iter()
                .filter(|photo| changed.contains(&photo.hash))
                .map(|photo| (&photo.hash, &photo.name))
                .collect()
        };

        if let Some(report) = reply.get::<ChangeReport>() {
            command = report.commands.first().cloned();
            let failed: BTreeSet<&String> = report.failed.iter().map(|image| &image.name).collect();
            let changed = photos.iter().filter(|photo| command.is_some() && !failed.contains(&photo.name));
            self.count(album, changed.map(|photo| (&photo.hash, &photo.name)));

            for image in report.failed.iter().cloned() {
                self.failed.push(FailedPhoto {
                    name: image.name,
                    code: None,
                    message: image.message,
                    hint: image.hint,
                    reason: None,
                });
            }
        } else if let Some(noted) = reply.get::<NotedImages>() {
            self.count(album, among(noted.changed.iter().filter_map(|note| note.hash.as_ref()).collect()));
        } else if reply.get::<RatedImages>().is_some() {
            self.count(album, photos.iter().map(|photo| (&photo.hash, &photo.name)));
        } else if let Some(copied) = reply.get::<CopiedImages>() {
            let arrived = copied.copied.iter().chain(copied.already.iter().filter(|_| copied.moved));
            self.count(album, among(arrived.map(|image| &image.hash).collect()));
        } else if let Some(question) = reply.get::<PurgeQuestion>() {
            self.last_files.extend(&question.last_files);
            let last: BTreeSet<&BlobHash> = question.last_files.iter().collect();
            self.copied_files
                .extend(question.images.iter().map(|image| image.hash.0).filter(|file| !last.contains(file)));
            self.last_copies = Some(self.last_files.difference(&self.copied_files).count() as u64);
            if let Some(listed) = self.in_album(album) {
                listed.fingerprint = Some(question.fingerprint.clone());
            }
        } else if let Some(purged) = reply.get::<PurgedImages>() {
            let has_photos = purged.purged.iter().any(|image| !image.is_version);
            let counted = purged.purged.iter().filter(|image| !has_photos || !image.is_version);
            self.count(album, counted.map(|image| (&image.hash, &image.name)));
            *self.left_in_trash.get_or_insert(0) += purged.left;
        }

        if let Some(command) = command.filter(|_| self.commands.is_empty()) {
            self.commands.push(command);
            self.undo_in = self.in_album(album).map(|listed| listed.name.clone());
        }

        // The stars that a photo has left behind in an album are counted above, and a page needs no more of that reply.
        if reply.get::<RatedImages>().is_none() {
            self.replies.push(reply);
        }
    }

    /// Takes in that an album has refused the command, or the rest of it.
    pub(super) fn add_failure(&mut self, album: AlbumId, photos: &[PageImage], failure: &Failure) {
        let part = failure.any_reply().cloned();
        if part.is_some() || photos.is_empty() {
            self.fail("", failure);
        } else {
            photos.iter().for_each(|photo| self.fail(&photo.name, failure));
        }
        if let Some(part) = part {
            self.add(album, photos, part);
        }
    }

    pub(super) fn fail(&mut self, name: &str, failure: &Failure) {
        self.failed.push(FailedPhoto {
            name: name.to_owned(),
            code: Some(failure.code),
            message: failure.message.clone(),
            hint: failure.hint.clone(),
            reason: failure.reason.as_deref().cloned(),
        });
    }
}

/// What a command has done, as the beginning of a sentence that ends with its photos.
fn deed_of(command: &str) -> &'static str {
    match command {
        "remove" => "removed",
        "restore" => "restored",
        "rate" => "changed your stars of",
        "turn" => "turned",
        "caption" => "changed the caption of",
        "tag" | "untag" => "changed the tags of",
        "name-person" | "unname-person" => "changed who is in",
        "set-date" => "changed the date of",
        "set-place" => "changed the place of",
        _ => "changed",
    }
}

impl Show for ChangedPhotos {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("done first_name albums commands failed last_copies left_in_trash"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let photos = |count: u64| human::count(count, "photo", "photos");
        let mut out = format!("{} {}\n", deed_of(&self.command), photos(self.done));
        for album in &self.albums {
            let mut outcome =
                if album.is_read_only { "you can only look".to_owned() } else { photos(album.photos) };
            if album.photos > 0 && !album.members.is_empty() {
                outcome += &format!(", shared with {}", human::list_names(&album.members, 5));
            }
            out += &format!("  {}: {outcome}\n", shorten(&album.name, IMAGE_NAME_COLUMNS));
        }

        let notes =
            self.failed.iter().map(|photo| item_line(&photo.name, &photo.message, &photo.hint)).collect();
        let next = self.commands.first().map(|_| "\0/undo takes all of it back".to_owned());
        Page { out, notes, next }
    }

    fn shortfall(&self) -> Option<Failure> {
        let first = self.failed.first()?;
        Some(Failure::new(
            Code::Partial,
            format!("not all was changed: {}", first.message),
            first.hint.clone(),
        ))
    }
}
