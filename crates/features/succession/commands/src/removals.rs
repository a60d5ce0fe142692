//! Names the photos that leave an album because the user, who follows it, had removed or purged them in another.

use crdt::carry::{Carrying, Scope};
use crdt::{Draft, FactId};

use commands_core::prelude::*;

/// The photos that would leave `to` if the user followed it now. Takes a pass over both albums.
pub(super) fn if_followed(node: &Snapshot, from: &Album, to: &Album) -> Vec<String> {
    let Some(writer) = node.user() else { return Vec::new() };

    let carrying = Carrying { from, to, writer, scope: Scope::Own, now: clock_ms(), skips_line: &|_| true };
    in_draft(to, &carrying.plan().draft)
}

/// The photos of which a draft leaves no entry in the album.
pub(super) fn in_draft(album: &Album, draft: &Draft) -> Vec<String> {
    let removed: BTreeSet<&FactId> = draft.removes.iter().collect();
    let mut files = BTreeSet::new();
    for id in &draft.removes {
        if let Some(Fact::Image(image)) = album.read_fact(id) {
            files.insert(image.hash);
        }
    }

    // A restore replaces an entry.
    for fact in &draft.facts {
        if let Fact::Image(image) = fact {
            files.remove(&image.hash);
        }
    }

    let mut names = Vec::new();
    for file in files {
        let entries = album.images_of_blob(&file);
        if entries.iter().all(|view| removed.contains(&view.id)) {
            names.extend(entries.into_iter().next().map(|view| view.name));
        }
    }
    names.sort();
    names
}

/// Tells the user that such photos have left. A computer follows a hand-over without a question.
pub(super) async fn announce(node: &Handle, album: AlbumId, names: Vec<String>) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }

    let report = move |node: &mut Node| {
        let Some(name) = node.engine.album(&album).map(|album| album.name().to_owned()) else { return };
        let text = format!(
            "your removal of {} in the album that you left was repeated in {}; \0/trash lists what can be restored",
            human::list_names(&names, 5),
            name
        );
        node::news::report(node, Some(name), messages::News::Warning { text });
    };
    node.with(report).await
}
