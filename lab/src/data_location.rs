//! Opens the service's data, for the commands `serve` and `user`. The options say where it is:
//!
//! | options | records | bytes of pictures and songs |
//! |---|---|---|
//! | none, or `--data` | an SQLite file in a folder | files in that folder |
//! | `--database` | PostgreSQL | rows in that database |
//! | `--database` and `--bytes` | PostgreSQL | an S3 object store |

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use jobs::{Postgres, Sqlite};
use messages::Code;

use crate::error::{self, Result};
use crate::objects::Objects;
use crate::state::{Lab, blocking, new_bells, now_ms};
use crate::storage::Storage;

/// Where the service keeps its records, pictures and songs.
#[derive(Args, Clone)]
pub(crate) struct DataLocation {
    /// Folder for the service's data (default: calotype-lab in $XDG_DATA_HOME or ~/.local/share)
    #[arg(long, value_name = "FOLDER", env = "CALOTYPE_LAB_DATA")]
    data: Option<PathBuf>,
    /// PostgreSQL database to use instead of the folder. As with psql, the PG… variables and ~/.pgpass count too
    #[arg(long, value_name = "URL", env = "CALOTYPE_LAB_DATABASE", hide_env_values = true)]
    database: Option<String>,
    /// Bucket of an object store for pictures and songs, which are in the database otherwise; its address and keys are read from
    /// AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    #[arg(long, value_name = "s3://BUCKET", env = "CALOTYPE_LAB_BYTES", requires = "database")]
    bytes: Option<String>,
}

/// Who opens the data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OpenedBy {
    /// The service locks the folder, so that no second service can use it.
    Service,
    /// A command that may run beside the service. It needs only the database, no pictures or songs.
    OtherCommand,
}

impl DataLocation {
    /// Opens the database and the storage. Also returns a text that tells people where they are.
    pub(crate) async fn open(&self, opened_by: OpenedBy) -> Result<(Lab, String)> {
        match &self.database {
            Some(url) => self.open_postgres(url.clone(), opened_by).await,
            None => self.open_folder(opened_by).await,
        }
    }

    async fn open_postgres(&self, url: String, opened_by: OpenedBy) -> Result<(Lab, String)> {
        let (storage, location) = match &self.bytes {
            Some(bucket) if opened_by == OpenedBy::Service => {
                let objects = Objects::open(bucket, |name| std::env::var(name).ok()).await?;
                let location = format!("PostgreSQL and {}", objects.address());
                (Storage::Objects(Arc::new(objects)), location)
            }
            _ => (Storage::Rows, "PostgreSQL".into()),
        };
        // The database calls `ring` when there is news, such as a new job. The service hears that through `bells`.
        let (bells, ring) = new_bells();
        let own_clock = None;
        let db = blocking(move || Postgres::open(&url, own_clock, ring)).await??;
        Ok((Lab::new(Arc::new(db), storage, bells).await?, location))
    }

    async fn open_folder(&self, opened_by: OpenedBy) -> Result<(Lab, String)> {
        let folder = self.folder()?;
        let location = folder.display().to_string();
        let (bells, ring) = new_bells();
        let opened = blocking(move || -> Result<(Sqlite, Storage)> {
            let storage = open_storage_in(&folder, opened_by)?;
            let db = Sqlite::open(&folder.join("lab.db"), Arc::new(now_ms), ring)?;
            Ok((db, storage))
        });
        let (db, storage) = opened.await??;
        Ok((Lab::new(Arc::new(db), storage, bells).await?, location))
    }

    fn folder(&self) -> Result<PathBuf> {
        if let Some(data) = &self.data {
            return Ok(data.clone());
        }
        let folder_in =
            |variable: &str| std::env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from);
        let data = folder_in("XDG_DATA_HOME").or_else(|| Some(folder_in("HOME")?.join(".local/share")));
        let no_folder = || {
            error::new(
                Code::Usage,
                "there is no folder for the data, as HOME is not set",
                "choose one: --data FOLDER",
            )
        };
        Ok(data.ok_or_else(no_folder)?.join("calotype-lab"))
    }
}

/// Creates the folder if it is missing. For the service it also locks the folder and opens the files in it.
fn open_storage_in(folder: &Path, opened_by: OpenedBy) -> Result<Storage> {
    if opened_by == OpenedBy::OtherCommand {
        std::fs::create_dir_all(folder)?;
        // Any storage will do, as such a command uses none.
        return Ok(Storage::Rows);
    }
    let wait_for_other_service = Duration::ZERO;
    let locked_folder = store::Home::open(folder, wait_for_other_service).map_err(|error| {
        error::new(Code::Denied, error.to_string(), "choose another folder: --data FOLDER")
    })?;
    Ok(Storage::Files(store::Blobs::open(&locked_folder), Arc::default()))
}
