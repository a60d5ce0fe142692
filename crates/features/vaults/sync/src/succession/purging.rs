//! What may leave a former vault. It may have the only copy of a photo of the successor, or of a member who has stayed behind.

use std::collections::BTreeSet;

use crdt::id::{BlobHash, UserId};
use messages::{Code, Failure};
use vault_format::Name;

use crate::{Result, Vault};
use node::purge::own_photos::KeptPhoto;
use node::run::Snapshot;

impl Vault {
    /// The files that purges take out of this vault now, and the photos that have to be set aside first.
    pub(crate) async fn read_purged(&self) -> Result<(BTreeSet<BlobHash>, Vec<KeptPhoto>)> {
        let (mut purged, mut owed) = self.read_purged_in(self.album).await?;
        let Some(followed) = self.followed_album() else { return Ok((purged, owed)) };

        // The former owner has no say over the successor's files.
        let spare_carried = move |node: &Snapshot| {
            match node.engine.album(&followed) {
                Some(successor) => successor.keep_named(&mut purged, &[]),
                None => purged.clear(),
            }
            purged
        };
        let mut purged = self.handle.read_snapshot(spare_carried).await?;

        if self.have_all_users_left() {
            let (purged_later, owed_later) = self.read_purged_in(followed).await?;
            purged.extend(purged_later);
            owed.extend(owed_later);
        }
        Ok((purged, owed))
    }

    /// Whether each member who has used it has written to the continued vault, which only followers do.
    pub fn have_all_users_left(&self) -> bool {
        self.continued_vault().is_some_and(|continued| self.users().is_subset(&continued.users()))
    }

    /// The members who have written to it.
    pub(crate) fn users(&self) -> BTreeSet<UserId> {
        self.survey().visits.values().map(|visit| visit.by.user()).collect()
    }

    /// How many files it still has that the successor has purged.
    pub fn count_purged_in(&self, successor: &crdt::Album) -> u64 {
        if self.state().progress.is_gone {
            return 0;
        }

        let survey = self.survey();
        let purged = vault_format::purged_blobs(successor, &successor.purges());

        purged.into_iter().filter(|blob| survey.may_have(*blob)).count() as u64
    }

    /// Reads all of the continued vault back, before this one is deleted on its word. Returns the packs that were read whole.
    /// Errors: `denied` if it has found damage.
    pub(crate) async fn check_continued_vault(&self) -> Result<BTreeSet<Name>> {
        let Some(continued) = self.continued_vault() else { return Ok(BTreeSet::new()) };

        // A check ends by sending what is lacking, and does not read that. So only the packs from before it count.
        continued.exchange().await?;
        let before = continued.survey();

        let (progress_sender, _receiver) = tokio::sync::mpsc::channel(1);
        if continued.check(Some(&progress_sender)).await? > 0 {
            let message = "the vault is not deleted: the one that continues it had missing or damaged files";
            return Err(Failure::new(
                Code::Denied,
                message,
                "\0/vaults --check repairs them; then try again",
            ));
        }

        let after = continued.survey();
        let names = before.packs().map(|pack| pack.name);
        Ok(names.filter(|name| before.is_sound(name) && after.is_sound(name)).collect())
    }
}
