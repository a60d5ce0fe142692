//! Removes the workloads that `calotype filter --lab` has left behind. The command removes its workload itself, but cannot if it is
//! killed, or if the service is away at that moment.

use jobs::Sql;

use super::workloads::cancel_workload;
use crate::error::Result;

/// How long such a workload is kept after its last upload or result: one day.
const KEPT_MS: i64 = 24 * 60 * 60 * 1_000;

/// Removes the workloads of albums in which nothing has happened for a day. One with an unfinished picture stays, since its command
/// may still be waiting for a worker.
pub(crate) fn forget_abandoned_workloads(sql: &mut dyn Sql) -> Result<()> {
    // Other programs may ask for versions too, and expect them to stay. Only calotype calls its workloads `album`.
    let select =
        "SELECT account, id FROM workload WHERE versions = 1 AND name = 'album' AND created < now_ms() - $1
        AND NOT EXISTS (SELECT 1 FROM image WHERE image.workload = workload.id
            AND (image.state IN ('queued', 'running') OR image.created >= now_ms() - $1))";

    for row in sql.query(select, &[KEPT_MS.into()])? {
        let forget = true;
        cancel_workload(sql, &row.text(0)?, &row.text(1)?, forget)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::*;
    use crate::records::{NewWorkload, PictureHeader, Upload, add_image, add_workload, record_failure};
    use crate::state::{Lab, new_bells};
    use crate::storage::Storage;

    /// Adds a workload with one queued picture, which has the same id.
    fn add(sql: &mut dyn Sql, id: &str, name: &str, is_for_album: bool) -> Result<()> {
        let workload = NewWorkload {
            id: id.into(),
            account: "ann".into(),
            name: name.into(),
            recipe: "sepia".into(),
            is_for_album,
            ..NewWorkload::default()
        };
        add_workload(sql, &workload)?;

        let header = PictureHeader {
            media: "image/png",
            width: 1,
            height: 1,
            decoded_bytes: 3,
            has_more_frames: false,
        };
        let upload = Upload {
            id: id.into(),
            workload: id.into(),
            account: "ann".into(),
            name: "a.png".into(),
            hash: "hash".into(),
            size: 1,
            header,
            bands: 1,
            is_awaited: false,
        };
        add_image(sql, &upload)
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn only_an_albums_finished_workload_is_forgotten_after_a_day() {
        let folder = tempfile::tempdir().unwrap();
        let now = Arc::new(AtomicI64::new(0));
        let clock = Arc::clone(&now);
        let (bells, ring) = new_bells();
        let path = folder.path().join("lab.db");
        let db = jobs::Sqlite::open(&path, Arc::new(move || clock.load(Ordering::Relaxed)), ring).unwrap();
        let lab = Lab::new(Arc::new(db), Storage::Rows, bells).await.unwrap();

        let added = lab.run(|sql| {
            add(sql, "waiting", "album", true)?;
            add(sql, "left", "album", true)?;
            add(sql, "of another program", "trip", true)?;
            add(sql, "of the page", "album", false)?;
            ["left", "of another program", "of the page"]
                .into_iter()
                .try_for_each(|id| record_failure(sql, id, "no picture"))
        });
        added.await.unwrap();

        let workloads_at = async |time: i64| {
            now.store(time, Ordering::Relaxed);
            lab.sweep().await.unwrap();
            let rows = lab.run(|sql| sql.query("SELECT id FROM workload ORDER BY id", &[])).await.unwrap();
            rows.iter().map(|row| row.text(0).unwrap()).collect::<Vec<_>>()
        };
        assert_eq!(workloads_at(KEPT_MS).await.len(), 4);
        assert_eq!(workloads_at(KEPT_MS + 1).await, ["of another program", "of the page", "waiting"]);
    }
}
