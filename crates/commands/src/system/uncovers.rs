//! Finds out, before a request is carried out, whether it would show what a crop or a `hide` leaves out.
//!
//! Each request that can do so says which picture would be seen afterwards (`Command::REVEALS`), and `outsiders/uncovering.rs` judges
//! that. This file has the same for the requests of the gallery's page. A door with a person asks them. Any other door goes on,
//! because these requests uncover only what was named, and the reply then says what was uncovered.

use node::loading::{AlbumUse, OneAlbum};
use node::stacks;

use crate::editing::filter::EditKind;
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::sizing::recipe_for;
use crate::history::undo::{Undo, uncovered_by_undos};
use crate::images::remove_image::uncovered_by_removal;
use crate::outsiders::Grant;
use crate::outsiders::cuts::Edits;
use crate::outsiders::hidden_parts::{HiddenParts, uncovered_by_sharing};
use crate::outsiders::uncovering::UncoveredKeys;
use crate::prelude::*;
use crate::reveals::Revealed;
use crate::selection::image_choice::ImageChoice;
use crate::selection::page_image::PageImage;
use crate::selection::select::SelectFlags;
use crate::web::gallery_acts::{GalleryAct, GalleryChange, entries_with_hashes};

/// Asks what a request would uncover. The request is not carried out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Uncovers {
    pub(crate) request: Box<Request>,
}

impl Uncovers {
    /// What has to be asked before this typed request, if it can uncover something.
    pub fn before(request: &Request) -> Option<Uncovers> {
        let can_uncover = !matches!(request.revealed(), Revealed::Nothing);
        can_uncover.then(|| Uncovers { request: Box::new(request.clone()) })
    }

    /// What a person has to agree to, given the reply to this request; `None` if nothing would be uncovered.
    pub fn question(reply: &Reply) -> Option<String> {
        let keys: UncoveredKeys = reply.keys().ok()?;
        (!keys.uncovered.is_empty()).then(|| keys.lines("would show"))
    }

    /// What is wrong with the request is for the request itself to say, so here that counts as uncovering nothing.
    pub(crate) async fn find(self, node: &Handle) -> Result<UncoveredKeys> {
        let uncovered = match *self.request {
            Request::GalleryAct(GalleryAct {
                album,
                deed: GalleryChange::Filter { images, recipe, show: true },
            }) => Box::pin(by_editor(node, album, images, recipe, EditKind::Show)).await?,
            Request::GalleryEdit(edit) if edit.kind == EditKind::Separate => {
                Box::pin(by_editor(node, edit.album, edit.images, edit.recipe, edit.kind)).await?
            }
            request => node.read_snapshot(move |node| by_request(node, &request).unwrap_or_default()).await?,
        };
        Ok(UncoveredKeys { uncovered })
    }
}

impl Command for Uncovers {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    fn one_album(&self) -> Option<OneAlbum> {
        // A single command has loaded only this album. The other requests load all albums themselves.
        let album = self.request.one_album()?;
        Some(OneAlbum { usage: AlbumUse::ReadsFacts, ..album })
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        self.request.typed_names()
    }

    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        self.request.selection()
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let keys = self.find(node).await?;
        Ok(reply_done("nothing was changed")?.with_keys(&keys))
    }
}

fn by_request(node: &Snapshot, request: &Request) -> Result<Vec<UncoveredPhoto>> {
    match (request, request.revealed()) {
        (Request::GalleryAct(act), _) => by_gallery(node, act),
        (Request::Originals(download), _) => download.uncovered(node),
        (_, Revealed::CutParts(find_photos) | Revealed::Link(_, find_photos)) => find_photos(node),
        (_, Revealed::Album(SharedAlbum::Named(album))) => {
            uncovered_by_sharing(node, album.as_deref(), &SelectFlags::default(), Grant::default())
        }
        // The change of a link finds out by itself which photos it adds.
        _ => Ok(Vec::new()),
    }
}

fn by_gallery(node: &Snapshot, act: &GalleryAct) -> Result<Vec<UncoveredPhoto>> {
    match &act.deed {
        GalleryChange::Remove { images, stacks } => {
            let album = node.album(act.album.as_deref())?;
            let (views, _) = entries_with_hashes(images.clone(), |file| album.images_of_blob(file));
            let which = ImageChoice { names: Vec::new(), select: SelectFlags::of_entries(views) };
            uncovered_by_removal(node, album, &which.with_stacks(*stacks))
        }
        GalleryChange::Undo { commands, .. } => {
            let mut by_album: BTreeMap<Option<String>, Vec<Undo>> = BTreeMap::new();
            for command in commands {
                let album = node.engine.albums().find(|album| !album.ops_named(command).is_empty());
                let album = album.map(|album| album.id().hex());
                by_album
                    .entry(album.clone())
                    .or_default()
                    .push(Undo { album, command: Some(command.clone()) });
            }
            Ok(by_album
                .values()
                .flat_map(|undos| uncovered_by_undos(undos, node).unwrap_or_default())
                .collect())
        }
        _ => Ok(Vec::new()),
    }
}

/// The editor sends the whole recipe for one image, so its result replaces the edit. Several images get their steps added.
async fn by_editor(
    node: &Handle,
    album_label: Option<String>,
    images: Vec<PageImage>,
    recipe: String,
    kind: EditKind,
) -> Result<Vec<UncoveredPhoto>> {
    let [image] = &images[..] else { return Ok(Vec::new()) };
    let Some(source) = BlobHash::from_hex(&image.hash) else { return Ok(Vec::new()) };

    // No album knows later what a separate photo was made of, so this is the last chance to ask the other albums.
    let is_separate = kind == EditKind::Separate;

    // Reading a recipe may decode other photos. No further step uncovers what the source itself does not.
    let label = album_label.clone();
    let find_source = move |node: &Snapshot| {
        let album = node.album(label.as_deref()).ok()?;
        let own = Edits::of(album).uncovered_by_file(&stacks::current(node, album), source);
        own.or_else(|| {
            HiddenParts::in_other_albums(node, album).shown_by_file(source).filter(|_| is_separate)
        })
    };
    if node.read_snapshot(find_source).await?.is_none() {
        return Ok(Vec::new());
    }

    let Ok(recipe) = read_open_recipe(node, album_label.as_deref(), &recipe).await else {
        return Ok(Vec::new());
    };
    let judge = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let steps = recipe_for(album, &album.images_of_blob(&source).pop()?.image, &recipe).ok()?;
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);

        let picture = edits.lineage(source).map(|lineage| lineage.followed_by(&steps.to_string()));
        let own = edits.uncovered_by(&stacks, stacks.top_above(&source).unwrap_or(source), picture.as_ref());
        if !is_separate {
            return own;
        }

        // Only boxes count, because whoever crops the next print out of a scan wants another part of it.
        let own_box = own.filter(|photo| photo.hides);
        own_box.or_else(|| HiddenParts::in_other_albums(node, album).shown_by(source, picture.as_ref()))
    };
    Ok(Vec::from_iter(node.read_snapshot(judge).await?))
}
