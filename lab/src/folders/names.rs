//! Chooses the names of the workloads' folders and of the results' files, and remembers them in the table `place`.
//!
//! Users choose the names of workloads and uploads. Here each becomes one harmless part of a path. No name is given twice, and none
//! that is on the disk already: the second `0.png` is `0 (2).png`. So nothing is ever replaced.
//!
//! The folder may be another one after a restart, and people change files. So a name does not say whose a file is: its [`Stamp`] does.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use jobs::{DbError, Sql, Value};
use platform::deleting::{Permit, Reason};

/// Longest name without its number and its ending, in bytes. File systems take 255 in all.
const STEM_BYTES_MAX: usize = 200;

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
///
/// `id` is that of a workload, whose `parent` is empty, or of a result, whose `parent` is its workload. `wanted` is the name without
/// its `number`. It and `folded` are in small letters, as some file systems take capitals for the same. `size` and `created` are a result's [`Stamp`].
pub(crate) const MIGRATIONS: &[&str] = &["
    CREATE TABLE place (
        id TEXT PRIMARY KEY, parent TEXT NOT NULL, name TEXT NOT NULL, folded TEXT NOT NULL, wanted TEXT NOT NULL, number BIGINT NOT NULL,
        size BIGINT NOT NULL, created BIGINT NOT NULL
    );
    CREATE UNIQUE INDEX place_folded ON place (parent, folded);
    CREATE INDEX place_wanted ON place (parent, wanted, number)
"];

/// By this the service knows the file that it has written for a result: it has the result's size, and was given its time.
#[derive(Clone, Copy)]
pub(super) struct Stamp {
    pub size: i64,
    /// In milliseconds since 1970.
    pub created: i64,
}

impl Stamp {
    /// In even seconds, which all file systems can store.
    pub(crate) fn modified(self) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(self.created as u64 / 2_000 * 2)
    }

    pub(crate) fn is_on(self, path: &Path) -> bool {
        path.symlink_metadata()
            .is_ok_and(|file| file.len() == self.size as u64 && file.modified().ok() == Some(self.modified()))
    }
}

pub(super) fn folder_of(
    sql: &mut dyn Sql,
    root: &Path,
    workload: &str,
    name: &str,
) -> Result<PathBuf, DbError> {
    place(sql, root, "", workload, &harmless(name), "", None)
}

/// The path of a result. It has the name of its upload, with `ending` if the upload's is that of another type.
pub(super) fn file_of(
    sql: &mut dyn Sql,
    folder: &Path,
    workload: &str,
    result: &str,
    upload_name: &str,
    ending: &str,
    stamp: Stamp,
) -> Result<PathBuf, DbError> {
    let (stem, own_ending) =
        upload_name.rsplit_once('.').filter(|(_, it)| it.len() <= 4).unwrap_or((upload_name, ""));
    let fits =
        own_ending.eq_ignore_ascii_case(ending) || ending == "jpg" && own_ending.eq_ignore_ascii_case("jpeg");
    place(
        sql,
        folder,
        workload,
        result,
        &harmless(stem),
        &format!(".{}", if fits { own_ending } else { ending }),
        Some(stamp),
    )
}

/// The path that `id` has in `folder`. If it has none yet, or somebody else's file is there, it gets the first free one. A folder has no `stamp`.
fn place(
    sql: &mut dyn Sql,
    folder: &Path,
    parent: &str,
    id: &str,
    stem: &str,
    ending: &str,
    stamp: Option<Stamp>,
) -> Result<PathBuf, DbError> {
    let wanted = Value::Text(format!("{stem}{ending}").to_lowercase());
    let mut number = 0;
    loop {
        if let Some(row) = sql.query("SELECT name FROM place WHERE id = $1", &[id.into()])?.first() {
            let path = folder.join(row.text(0)?);
            // In this order, as another service may write the file meanwhile.
            if stamp.is_none_or(|stamp| is_free(&path, false) || stamp.is_on(&path)) {
                return Ok(path);
            }
            sql.execute("DELETE FROM place WHERE id = $1", &[id.into()])?;
        }
        let select_last = "SELECT COALESCE(max(number), 0) FROM place WHERE parent = $1 AND wanted = $2";
        let last = sql
            .query(select_last, &[parent.into(), wanted.clone()])?
            .first()
            .map_or(Ok(0), |row| row.int(0))?;
        number = last.max(number) + 1;
        let name = if number == 1 { format!("{stem}{ending}") } else { format!("{stem} ({number}){ending}") };
        if is_free(&folder.join(&name), parent.is_empty()) {
            let insert =
                "INSERT INTO place (id, parent, name, folded, wanted, number, size, created) VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
                ON CONFLICT DO NOTHING";
            let [size, created] = stamp.map_or([0, 0], |it| [it.size, it.created]).map(Value::Int);
            let folded = Value::Text(name.to_lowercase());
            sql.execute(
                insert,
                &[
                    id.into(),
                    parent.into(),
                    Value::Text(name),
                    folded,
                    wanted.clone(),
                    number.into(),
                    size,
                    created,
                ],
            )?;
        }
    }
}

/// Whether nothing is at this path. Where a folder is wanted, an empty one will do too.
fn is_free(path: &Path, wants_folder: bool) -> bool {
    let Ok(found) = path.symlink_metadata() else { return true };
    wants_folder && found.is_dir() && store::is_empty_folder(path).unwrap_or(false)
}

/// Removes the files of workloads that were removed, and their folders if nothing else is in them.
pub(super) fn remove_unused(sql: &mut dyn Sql, root: &Path) -> Result<(), DbError> {
    let delete = "DELETE FROM place WHERE parent = '' AND NOT EXISTS (SELECT 1 FROM workload WHERE workload.id = place.id)
        RETURNING id, name";
    for workload in sql.query(delete, &[])? {
        let folder = root.join(workload.text(1)?);
        for file in sql.query(
            "DELETE FROM place WHERE parent = $1 RETURNING name, size, created",
            &[Value::Text(workload.text(0)?)],
        )? {
            let path = folder.join(file.text(0)?);
            if (Stamp { size: file.int(1)?, created: file.int(2)? }).is_on(&path) {
                let _ = Permit::because(Reason::NoOriginal).remove_file(path);
            }
        }
        let _ = std::fs::remove_dir(folder);
    }
    Ok(())
}

/// Replaces what would lead out of the folder, hide a file, look like an option, mislead a reader, or be refused by a disk of Windows.
fn harmless(name: &str) -> String {
    let turns_direction = |c| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_harmful = |c: char| c.is_control() || turns_direction(c) || r#"/\:*?"<>|"#.contains(c);
    let name = name.trim().replace(is_harmful, "_");
    let name = name[..name.floor_char_boundary(STEM_BYTES_MAX)].trim_end_matches(['.', ' ']);
    match name.strip_prefix(['.', '-']) {
        Some(rest) => format!("_{rest}"),
        None if name.is_empty() => "_".to_owned(),
        None => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_becomes_one_visible_part_of_a_path() {
        for (name, expected) in [
            ("Süd 2026", "Süd 2026"),
            ("..", "_"),
            ("../a", "_._a"),
            ("/etc", "_etc"),
            ("-rf", "_rf"),
            ("a\u{202e}b\n.", "a_b_"),
            ("", "_"),
        ] {
            assert_eq!(harmless(name), expected);
        }
        assert_eq!(harmless(&"猫".repeat(200)), "猫".repeat(STEM_BYTES_MAX / 3));
    }
}
