//! The flag `--place`. Commands select their images in one step on the node's loop, where nothing may wait, and places may have
//! to be read first. So the registry looks up the files of the place before it runs a request with this flag. So it does for
//! `--match`.

use std::sync::Arc;

use super::all_albums::Meant;
use super::finder::Finder;
use crate::prelude::*;
use crate::selection::select::{PlaceChoice, SelectFlags};

impl SelectFlags {
    /// Finds the files of `--place` and of `--match`.
    pub async fn look_up(
        &mut self,
        node: &Handle,
        album: Option<AlbumLabel>,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        if let Some(matching) = &mut self.matching {
            let meant = Meant::by(node, album.clone()).await?;
            let found = Finder::of(node).matching(node, &meant, &matching.search, progress_sender).await?;
            matching.found = Some(Arc::new(found));
        }

        let Some(PlaceChoice { name, files }) = &mut self.place else { return Ok(()) };
        let meant = Meant::by(node, album).await?;
        let found = Finder::of(node).taken_at(node, &meant, name.clone(), progress_sender).await?;
        *files = Some(Arc::new(found));
        Ok(())
    }
}
