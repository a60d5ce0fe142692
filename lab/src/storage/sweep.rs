//! Removes the stored bytes of pictures and songs that nobody needs any more. `serve` calls [`Lab::sweep`] every few
//! minutes.
//!
//! The table `bytes` has a row for each stored hash. First the rows are deleted that are old enough and that no record
//! names. Then the bytes themselves are removed, if they are files or objects in an object store.
//!
//! An object that no row names is *loose*, and is listed in the table `loose` until it is really gone. So a crash between
//! the two steps leaves no object behind.

use jobs::{DbError, Row, Sql, Value};
use platform::deleting::{Permit, Reason};

use super::{Storage, UNNAMED_KEPT_MS};
use crate::error::{Result, explained};
use crate::objects::Objects;
use crate::records;
use crate::state::{Lab, blocking};

impl Lab {
    /// Removes bytes that no picture, no song and no running task needs any more. Returns how many entries were removed.
    pub(crate) async fn sweep(&self) -> Result<usize> {
        self.run(records::forget_abandoned_workloads).await?;

        // Held until the files are removed, so that nobody stores one of them again in between.
        let _no_store = match &self.storage {
            Storage::Files(_, sweep_lock) => Some(sweep_lock.write().await),
            Storage::Rows | Storage::Objects(_) => None,
        };
        let deleted_rows = self.run(delete_unused_rows).await?;
        if let Storage::Files(blobs, _) = &self.storage {
            let hashes: Vec<_> =
                deleted_rows.iter().filter_map(|row| store::unhex(&row.text(0).ok()?)).collect();
            let blobs = blobs.clone();
            let permit = Permit::because(Reason::NoOriginal);
            let remove_all =
                move || hashes.iter().try_for_each(|hash| blobs.remove_with(permit, hash).map(drop));
            blocking(remove_all).await?.map_err(|error| explained(&error))?;
        }
        if let Storage::Objects(objects) = &self.storage {
            self.remove_loose_objects(objects).await?;
        }
        Ok(deleted_rows.len())
    }

    /// Removes the objects that have been loose for so long that nobody can still be writing them.
    async fn remove_loose_objects(&self, objects: &Objects) -> Result<()> {
        let select_old = "SELECT object FROM loose WHERE since < now_ms() - $1";
        for row in self.run(move |sql| sql.query(select_old, &[UNNAMED_KEPT_MS.into()])).await? {
            let object = row.text(0)?;
            objects.remove(&object).await?;
            let delete = "DELETE FROM loose WHERE object = $1";
            self.run(move |sql| sql.execute(delete, &[Value::from(&object)])).await?;
        }
        Ok(())
    }
}

/// Deletes the old rows of `bytes` whose hash is not that of a picture (`image`), of bytes that a running task needs (`part`), or
/// of a piece of a song (`piece`). Marks their objects as loose. Returns the hash and the object of each deleted row.
fn delete_unused_rows(sql: &mut dyn Sql) -> Result<Vec<Row>, DbError> {
    let delete = "DELETE FROM bytes WHERE used < now_ms() - $1
        AND NOT EXISTS (SELECT 1 FROM image WHERE image.hash = bytes.hash)
        AND NOT EXISTS (SELECT 1 FROM part WHERE part.hash = bytes.hash)
        AND NOT EXISTS (SELECT 1 FROM piece WHERE piece.hash = bytes.hash) RETURNING hash, object";
    let deleted_rows = sql.query(delete, &[UNNAMED_KEPT_MS.into()])?;
    for row in &deleted_rows {
        if let Some(object @ Value::Text(_)) = row.0.get(1) {
            // Loose since 0, so that `remove_loose_objects` removes the object at once.
            let insert = "INSERT INTO loose (object, since) VALUES ($1, 0) ON CONFLICT (object) DO UPDATE SET since = 0";
            sql.execute(insert, std::slice::from_ref(object))?;
        }
    }
    Ok(deleted_rows)
}

#[cfg(test)]
#[path = "../../tests/suite/object_server.rs"]
mod object_server;

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use messages::Code;

    use super::*;
    use crate::state::{new_bells, now_ms};

    async fn count(lab: &Lab, select: &'static str) -> i64 {
        lab.run(move |sql| sql.query(select, &[])?[0].int(0)).await.unwrap()
    }

    /// Old bytes that nothing names are removed, and so is an object that a crash has left. The same bytes can be stored again.
    #[tokio::test(flavor = "multi_thread")]
    async fn old_objects_are_removed_and_no_others() {
        let Some(server) = blocking(object_server::ObjectServer::start).await.unwrap() else { return };
        let open = async || Objects::open("s3://pictures", |name| server.variable(name)).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let (bells, ring) = new_bells();
        let db = jobs::Sqlite::open(&folder.path().join("lab.db"), Arc::new(now_ms), ring).unwrap();
        let lab = Lab::new(Arc::new(db), Storage::Objects(Arc::new(open().await)), bells).await.unwrap();

        let old = lab.store(b"old".to_vec()).await.unwrap();
        let new = lab.store(b"new".to_vec()).await.unwrap();
        assert_eq!(lab.store(b"old".to_vec()).await.unwrap(), old);
        assert_eq!(lab.load(&old).await.unwrap(), b"old");
        assert_eq!(count(&lab, "SELECT count(*) FROM loose").await, 0);

        let objects = open().await;
        objects.put("left-by-a-crash", b"half a song".to_vec()).await.unwrap();
        let name = old.clone();
        lab.run(move |sql| {
            sql.execute("UPDATE bytes SET used = 1 WHERE hash = $1", &[Value::from(&name)])?;
            sql.execute("INSERT INTO loose VALUES ('left-by-a-crash', 1)", &[])
        })
        .await
        .unwrap();
        assert_eq!(lab.sweep().await.unwrap(), 1);
        assert_eq!(lab.load(&old).await.unwrap_err().0.code, Code::NotFound);
        assert_eq!(objects.get("left-by-a-crash").await.unwrap_err().0.code, Code::NotFound);
        assert_eq!(lab.load(&new).await.unwrap(), b"new");
        assert_eq!(count(&lab, "SELECT count(*) FROM loose").await, 0);
        assert_eq!(lab.store(b"old".to_vec()).await.unwrap(), old);
        assert_eq!(lab.load(&old).await.unwrap(), b"old");

        let wrong = Objects::open("s3://elsewhere", |name| server.variable(name)).await.err().unwrap();
        assert!(wrong.0.message.contains("NoSuchBucket"), "{}", wrong.0);
        let stranger = |name: &str| match name {
            "AWS_SECRET_ACCESS_KEY" => Some("a guess".into()),
            name => server.variable(name),
        };
        assert_eq!(Objects::open("s3://pictures", stranger).await.err().unwrap().0.code, Code::Denied);
    }
}
