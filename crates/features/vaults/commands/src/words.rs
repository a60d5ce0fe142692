//! Warns of vaults that nobody may be able to open. Once this computer is gone, the recovery words are their only key.

use std::path::Path;

use node::household::{FIRST_PASSWORD, Household};
use vault_sync::HasVaults as _;

use commands_core::common::safety::{SafetyCaution, SafetyCautionKind};
use commands_core::entrances::GalleryFolder;
use commands_core::prelude::*;

/// The warning, if this home uses a vault and nobody has shown that they have words which open it. It reads the disk.
pub fn unconfirmed_words(node: &Snapshot) -> Option<SafetyCaution> {
    let libraries = node.handle.vaults().libraries();
    let name = match libraries.first() {
        Some(library) => library.name.clone(),
        None => node.handle.vaults().all().first()?.name(),
    };

    let are_kept_in = |home: &Path| GalleryFolder::of_home(home).are_words_kept();
    let home = node.home.path();

    // From a vault for all albums, the words of the first home also bring back a person who still has their first password.
    let is_recovered_by_first = !libraries.is_empty() && home.join(FIRST_PASSWORD).exists();
    if are_kept_in(home) || (is_recovered_by_first && are_kept_in(Household::of(home).first_home())) {
        return None;
    }

    let fix = "\0/recoveryWords shows them; then \0/confirmWords checks what you wrote down".to_owned();
    Some(SafetyCaution { kind: SafetyCautionKind::WordsUnconfirmed, name, date: None, fix })
}

/// That warning if it is due, for the reply of a command that has added a vault.
pub(super) async fn cautions(node: &Handle) -> Result<Vec<SafetyCaution>> {
    let caution = node.read_snapshot(unconfirmed_words).await?;
    Ok(Vec::from_iter(caution))
}

/// What the page of such a reply adds to its notes.
pub(super) fn lines(cautions: &[SafetyCaution]) -> String {
    let warning = |caution: &SafetyCaution| {
        format!("warning: {}\n{}\n", caution.text(), shorten_advice(&caution.fix, REASON_COLUMNS))
    };
    cautions.iter().map(warning).collect()
}
