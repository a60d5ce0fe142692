//! Keeps each log file twice, as `log/NAME` and `log/NAME.copy`. A log file has ops and the keys of packs, so losing one would
//! cost many photos. The copies are equal byte for byte, so any member can make one from the other.

use platform::deleting::{Permit, Reason};
use remote::{Bytes, Store};
use vault_format::{Name, Unreadable};

use crate::files::Found;
use crate::{Result, Vault};

fn both_paths(name: Name) -> [String; 2] {
    [name.log_path(), name.copy_path()]
}

impl Vault {
    /// Writes a new log file at both of its paths.
    pub(super) async fn put_log_file(&self, name: Name, file: Vec<u8>) -> Result<()> {
        let store = self.marked_store().await?;
        let file = Bytes::from(file);
        let [path, copy_path] = both_paths(name);

        self.state().unlogged.doubtful_logs.insert(name);
        let (first, second) = tokio::join!(
            self.put_log_at(&store, path, file.clone()),
            self.put_log_at(&store, copy_path, file)
        );
        first.and(second)?;

        self.state().unlogged.doubtful_logs.remove(&name);
        Ok(())
    }

    async fn put_log_at(&self, store: &Store, path: String, file: Bytes) -> Result<()> {
        let length = file.len() as u64;
        store.put(&path, file).await?;

        let progress = &mut self.state().progress;
        progress.bad_log_paths.remove(&path);
        progress.log_listing.add(path, Some(length));
        Ok(())
    }

    /// Writes the copies that are missing, have the wrong length, or were found damaged.
    pub(super) async fn complete_copies(&self) -> Result<()> {
        let files = self.state().catalog.lasting();
        for file in files {
            self.complete_copies_of(file.name, file.bytes).await?;
        }
        Ok(())
    }

    async fn complete_copies_of(&self, name: Name, length: u64) -> Result<()> {
        if self.lacking_paths(name, length).is_empty() {
            return Ok(());
        }
        let Some(file) = self.read_back_log_file(name).await? else { return Ok(()) };

        let store = self.marked_store().await?;
        let file = Bytes::from(file);
        for path in self.lacking_paths(name, length) {
            self.put_log_at(&store, path, file.clone()).await?;
        }
        Ok(())
    }

    fn lacking_paths(&self, name: Name, length: u64) -> Vec<String> {
        let progress = &self.state().progress;
        let is_lacking =
            |path: &String| !progress.log_listing.has(path, length) || progress.bad_log_paths.contains(path);

        both_paths(name).into_iter().filter(is_lacking).collect()
    }

    /// Reads a known log file from any of its paths. If none has it, the file stops counting, so that the next visit writes
    /// again what it said.
    pub(super) async fn read_back_log_file(&self, name: Name) -> Result<Option<Vec<u8>>> {
        let paths = self.state().progress.log_listing.paths_to_try(&name, None);
        let found = Found::log_file(&self.store()?, name, paths).await?;

        let state = &mut *self.state();
        if !found.bad_paths.is_empty() || found.whole.is_none() {
            state.progress.done = None;
        }
        state.progress.bad_log_paths.extend(found.bad_paths);
        if found.whole.is_none() {
            state.catalog.note_read(name, Err(Unreadable::Incomplete), 0);
        }
        Ok(found.whole)
    }

    /// Reads back both copies of a log file, or only one that is chosen at random. Returns how many were bad. The next visit
    /// repairs them.
    pub(super) async fn check_copies(&self, name: Name, reads_both: bool) -> Result<u64> {
        let mut paths = both_paths(name).to_vec();

        // A vault that an older program has written has no copies yet, and that is no damage.
        let has_copy =
            self.state().progress.log_listing.all_paths(&name).any(|path| *path == name.copy_path());
        if !has_copy {
            paths.pop();
        } else if !reads_both {
            paths.swap_remove(usize::from(rand::random::<bool>()));
        }

        let store = self.store()?;
        let mut bad_count = 0;
        for path in paths {
            let found = Found::log_file(&store, name, vec![path]).await?;
            bad_count += found.bad_paths.len() as u64;
            self.state().progress.bad_log_paths.extend(found.bad_paths);
        }

        if bad_count > 0 {
            self.read_back_log_file(name).await?;
        }
        Ok(bad_count)
    }

    /// Reads back the log files that a rehearsal has found damaged, so that this visit repairs them.
    pub(super) async fn check_damaged_logs(&self) -> Result<()> {
        let names = self.state().unlogged.damaged_logs.clone();
        if names.is_empty() {
            return Ok(());
        }

        let present: Vec<Name> = self.state().catalog.present().map(|file| file.name).collect();
        for name in present.into_iter().filter(|name| names.contains(name)) {
            self.check_copies(name, true).await?;
        }
        Ok(())
    }

    /// Call this after a visit that has written all. A file stays noted until its remains are deleted.
    pub(super) fn forget_repaired_logs(&self) {
        let state = &mut *self.state();
        let rotten = state.catalog.rotten();
        state.unlogged.damaged_logs.retain(|name| rotten.iter().any(|file| file.name == *name));
    }

    /// Deletes a log file at all of its paths.
    pub(super) async fn delete_log_file(&self, name: Name) -> Result<()> {
        let paths: Vec<String> = self.state().progress.log_listing.all_paths(&name).cloned().collect();
        for path in paths {
            self.marked_store().await?.delete_with(Permit::because(Reason::Proved), &path).await?;
            self.state().progress.bad_log_paths.remove(&path);
        }

        let state = &mut *self.state();
        state.catalog.note_deleted(&name);
        state.progress.log_listing.remove(&name);
        state.progress.deleted_files += 1;
        Ok(())
    }

    /// Deletes the remains of damaged log files once all that they said has been written again. Other computers cannot know
    /// that, and would have to take them for unread files for ever.
    pub(super) async fn delete_rewritten(&self) -> Result<()> {
        let survey = self.survey();
        let rotten = self.state().catalog.rotten();

        for file in rotten.iter().filter(|file| survey.has_rewritten(file)) {
            self.delete_log_file(file.name).await?;
        }
        Ok(())
    }
}
