//! The flag `--place`. Commands select their images in one step on the node's loop, where nothing may wait, and places may have
//! to be read first. So the registry looks up the files of the place before it runs a request with this flag. So it does for
//! `--match`.

use std::sync::Arc;

use node::find::index::Kind;
use node::find::places::{self, Atlas};

use super::all_albums::Meant;
use crate::prelude::*;
use crate::selection::select::{PlaceChoice, SelectFlags};

impl SelectFlags {
    /// Finds the files of `--place` and of `--match`.
    pub async fn look_up(
        &mut self,
        node: &Handle,
        album: Option<String>,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        if let Some(matching) = &mut self.matching {
            let meant = Meant::by(node, album.clone()).await?;
            Box::pin(matching.look_up(node, &meant, progress_sender)).await?;
        }

        let Some(PlaceChoice { name, files }) = &mut self.place else { return Ok(()) };
        let meant = Meant::by(node, album).await?;
        let (name, (atlas, _)) = (name.clone(), read_atlas(node, &meant, progress_sender).await?);
        *files = Some(Arc::new(blocking(move || atlas.files_at(&name)).await?));
        Ok(())
    }
}

/// Where an album's files are, once all positions have been read that can be; and of how many files that is not known.
/// Errors: `partial` if the user stops it, so that no command acts on a part of a place.
pub async fn read_atlas(
    node: &Handle,
    meant: &Meant,
    progress_sender: &ProgressSender,
) -> Result<(Arc<Atlas>, u64)> {
    let coverage = meant.scope.update_index(node, Kind::Camera, progress_sender).await?;
    if coverage.stopped {
        let hint = "run it again; it goes on where it was";
        return Err(Failure::new(Code::Partial, "stopped while the photos' places were read", hint));
    }
    Ok((places::atlas(node, meant.scope.clone()).await?, coverage.waiting()))
}
