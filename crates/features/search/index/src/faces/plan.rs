//! Which photos of an album the model looks at, and what this machine has of each.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::Finding;
use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use engine::Engine;
use messages::Failure;

use crate::{pass_over, read_album};
use node::photos::Kept;
use node::run::{Handle, Snapshot};
use node::stacks;
use node::stacks::Stacks;

pub(super) type Plan = BTreeMap<BlobHash, Job>;
pub(super) type KeptPlan = Kept<Stamp, Plan>;
/// Changes whenever the plan may.
pub(super) type Stamp = (AlbumId, usize, usize, u64);

#[derive(Clone, Copy)]
pub(super) struct Job {
    pub has_original: bool,
    /// If it is here.
    pub preview: Option<BlobHash>,
    pub quarter_turns: u8,
}

impl Job {
    /// `None` for a film, and for a RAW or a version whose photo is in the album: its faces would count twice.
    fn new(engine: &Engine, album: &Album, stacks: &Stacks, file: BlobHash) -> Option<Job> {
        let (_, image, _) = album.entries_from(&file).next().filter(|(_, image, _)| image.hash == file)?;
        let is_copy = image.version.is_some_and(|version| album.glances_of(&version.source).next().is_some())
            || stacks.photo_of_pair(&file).is_some_and(|photo| photo != file);
        (image.shape?.media.starts_with("image/") && !is_copy).then(|| Job {
            has_original: engine.is_here(&file),
            preview: image.preview.map(|preview| preview.hash).filter(|preview| engine.is_here(preview)),
            quarter_turns: (album.turn(&file) / 90) as u8,
        })
    }
}

pub(super) async fn stamp(handle: &Handle, album: AlbumId) -> Result<Stamp, Failure> {
    read_album(handle, album, |Snapshot { engine, .. }, album| {
        (album.id(), album.op_count(), engine.blob_count(), engine.intake().settled)
    })
    .await
}

/// Also deletes the faces of all other files, such as those in the trash.
pub(super) async fn current(handle: &Handle, album: AlbumId) -> Result<Arc<Plan>, Failure> {
    let (stamp, kept) = (stamp(handle, album).await?, &handle.feature::<Finding>().index.faces.plans);
    let plan = match kept.get(&stamp) {
        Some(plan) => plan,
        None => Arc::new(
            pass_over(handle, album, |node, album| make(&node.engine, album, &stacks::current(node, album)))
                .await?,
        ),
    };
    kept.set(stamp, plan.clone());
    super::in_table(handle, album, move |table| table.keep_only(&plan).map(|()| plan)).await
}

fn make(engine: &Engine, album: &Album, stacks: &Stacks) -> Plan {
    album.files().filter_map(|file| Some((file, Job::new(engine, album, stacks, file)?))).collect()
}
