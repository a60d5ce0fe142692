//! The requests for which a node need load only their own album (`node::loading`). All that are not listed get the whole home.
//!
//! A request may be listed if it reads no other album, and nothing of the trash's files, purges or vaults. It also needs a line in
//! `peer/tests/doors/one_album.rs`, which compares its answers from both kinds of node.

use node::loading::{AlbumUse, OneAlbum};

use super::{DoorTask, Request};

impl Request {
    pub(super) fn only_album(&self) -> Option<OneAlbum> {
        if let Request::Extended(extended) = self {
            return extended.request.only_album().filter(|_| !extended.has_flags_of_command());
        }

        let (label, usage) = self.album_and_use()?;

        // `--copies` counts vaults too, and `--place` is a request of its own.
        let mut request = self.clone();
        if request.selection().is_some_and(|(_, select)| select.copies.is_some() || select.place.is_some()) {
            return None;
        }
        Some(OneAlbum { label: label.map(str::to_owned), usage })
    }

    fn album_and_use(&self) -> Option<(Option<&str>, AlbumUse)> {
        use AlbumUse::{Edits, ReadsFacts, ReadsFiles};

        Some(match self {
            Request::GetImages(request) => (request.album.as_deref(), ReadsFacts),
            Request::GetOrSet(request) => (request.album.as_deref(), ReadsFacts),
            Request::Timeline(request) => (request.album.as_deref(), ReadsFacts),
            Request::Tags(request) => (request.album.as_deref(), ReadsFacts),
            Request::Comments(request) => (request.album.as_deref(), ReadsFacts),
            Request::People(request) => (request.album.as_deref(), ReadsFacts),
            Request::Members(request) => (request.album.as_deref(), ReadsFacts),
            Request::Chat(request) => (request.album.as_deref(), ReadsFacts),
            Request::Log(request) => (request.album.as_deref(), ReadsFacts),
            Request::Why(request) => (request.album.as_deref(), ReadsFacts),
            Request::NameRecipes(request) => (request.album.as_deref(), ReadsFacts),

            Request::GetMetadata(request) => (request.album.as_deref(), ReadsFiles),
            Request::Info(request) => (request.album.as_deref(), ReadsFiles),
            Request::Picture(request) => (request.album.as_deref(), ReadsFiles),
            Request::Locate(request) => (request.album.as_deref(), ReadsFiles),
            Request::Save(request) => (request.album.as_deref(), ReadsFiles),
            Request::SaveImages(request) => (request.album.as_deref(), ReadsFiles),
            Request::Export(request) => (request.album.as_deref(), ReadsFiles),

            Request::AddImage(_)
            | Request::AddClassic(_)
            | Request::RemoveImage(_)
            | Request::RemoveImages(_)
            | Request::RateImage(_)
            | Request::RateImages(_)
            | Request::RenameImage(_)
            | Request::Caption(_)
            | Request::Comment(_)
            | Request::Tag(_)
            | Request::Untag(_)
            | Request::Turn(_)
            | Request::SetDate(_)
            | Request::SetPlace(_)
            | Request::SetCover(_)
            | Request::DescribeAlbum(_)
            | Request::Say(_) => (self.album(), Edits),
            // This is the wait after an edit. A typed `sync` reports on all albums.
            Request::Sync(request) if request.quiet => (request.album.as_deref(), Edits),

            _ => return None,
        })
    }
}

impl DoorTask {
    pub(crate) fn only_album(&self) -> Option<OneAlbum> {
        match self {
            DoorTask::Ask(request) | DoorTask::Open(request) | DoorTask::Show { request, .. } => {
                request.only_album()
            }
            _ => None,
        }
    }
}
