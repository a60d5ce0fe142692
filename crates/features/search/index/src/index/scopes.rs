//! Brings the index up to date for several albums at once.

use crdt::id::BlobHash;
use messages::Failure;

use super::{Coverage, Kind, update, update_files};
use node::ProgressSender;
use node::photos::Scope;
use node::run::Handle;

/// [`update`] for each album. The counts are sums, so a file counts for each album that has it.
pub async fn update_scope(
    handle: &Handle,
    scope: &Scope,
    kind: Kind,
    progress: &ProgressSender,
) -> Result<Coverage, Failure> {
    let mut sum = Coverage::default();
    for album in scope.albums() {
        let Coverage { indexed, failed, of, stopped } = update(handle, *album, kind, progress).await?;
        sum = Coverage {
            indexed: sum.indexed + indexed,
            failed: sum.failed + failed,
            of: sum.of + of,
            stopped,
        };
        if stopped {
            break;
        }
    }
    Ok(sum)
}

/// [`update_files`] for each album, with those of the files that it has.
pub(crate) async fn update_files_in(
    handle: &Handle,
    scope: &Scope,
    kind: Kind,
    files: &[BlobHash],
) -> Result<(), Failure> {
    for id in scope.albums() {
        let mut files = files.to_vec();
        let own_files = crate::read_album(handle, *id, move |_, album| {
            files.retain(|file| album.glances_of(file).next().is_some());
            files
        });
        update_files(handle, *id, kind, own_files.await?).await?;
    }
    Ok(())
}
