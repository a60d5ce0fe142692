//! "Apply a filter" and "Save as a new photo" in the gallery, which are `filter --show` and `filter --separate`.

use super::{ChangeReport, Section};
use crate::editing::filter::EditKind;
use crate::editing::filter::{Attention, EditPhotos};
use crate::editing::versions::upright::Wording;
use crate::prelude::*;
use crate::selection::page_image::PageImage;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GalleryEdit {
    pub(crate) album: Option<String>,
    pub(crate) images: Vec<PageImage>,
    pub(crate) recipe: String,
    pub(crate) kind: EditKind,
}

impl Command for GalleryEdit {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::WhatThePageAsksAbout;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let GalleryEdit { album, images, recipe, kind } = self;
        let id = node.with(move |node| node.album(album.as_deref()).map(Album::id)).await??;
        let attention = if images.len() == 1 { Attention::Previewed } else { Attention::Many };

        let mut report = ChangeReport::default();
        let which = report.find_images(node, id, images, Section::Album).await?;
        let request =
            EditPhotos { album: Some(id.hex()), which, recipe, new_name: None, kind, replaces: true };
        let edited = Box::pin(request.edit(node, attention, Wording::Editor, progress_sender)).await?;

        let reply = report.finish(node, id, edited.report.into_result(), edited.command).await?;
        Ok(reply.with_keys(&edited.keys))
    }
}
