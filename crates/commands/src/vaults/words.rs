//! Warns of vaults that nobody may be able to open. Once this computer is gone, the recovery words are their only key.

use std::path::Path;

use node::household::{FIRST_PASSWORD, Household};

use crate::common::safety::{CautionKeys, SafetyCaution, SafetyCautionKind};
use crate::entrances::GalleryFolder;
use crate::prelude::*;

/// The warning, if this home uses a vault and nobody has shown that they have words which open it. It reads the disk.
pub(crate) fn unconfirmed_words(node: &Snapshot) -> Option<SafetyCaution> {
    let libraries = node.handle.vaults.libraries();
    let name = match libraries.first() {
        Some(library) => library.name.clone(),
        None => node.handle.vaults.all().first()?.name(),
    };

    let are_kept_in = |home: &Path| GalleryFolder::of_home(home).are_words_kept();
    let home = node.home.path();

    // From a vault for all albums, the words of the first home also bring back a person who still has their first password.
    let is_recovered_by_first = !libraries.is_empty() && home.join(FIRST_PASSWORD).exists();
    if are_kept_in(home) || (is_recovered_by_first && are_kept_in(Household::of(home).first_home())) {
        return None;
    }

    let fix = "/recoveryWords shows them; then /confirmWords checks what you wrote down".to_owned();
    Some(SafetyCaution { kind: SafetyCautionKind::WordsUnconfirmed, name, date: None, fix })
}

/// The reply of a command that has added a vault, with that warning if it is due.
pub(super) async fn with_warning(node: &Handle, reply: Reply) -> Result<Reply> {
    let caution = node.read_snapshot(unconfirmed_words).await?;
    Ok(reply.with_keys(&CautionKeys { cautions: Vec::from_iter(caution) }))
}

/// The page of such a reply.
pub(super) fn page_with_warning(mut page: Page, keys: &CautionKeys) -> Page {
    for caution in &keys.cautions {
        page.notes += &format!("warning: {}\n{}\n", caution.text(), shorten(&caution.fix, REASON_COLUMNS));
    }
    page
}
