//! Plans the edits that purge images: those that a person names, or those of the trash.

use std::collections::BTreeSet;

use crdt::fact::Fact;
use crdt::id::{BlobHash, UserId};
use crdt::purge::PurgePlan;
use crdt::{Album, Draft};

/// The edit that carries out these plans. It also removes the entries that the user may remove, since a member who lacks
/// purges would go on showing them.
pub fn draft(album: &Album, user: &UserId, plans: &[PurgePlan], at_ms: u64, is_expiry: bool) -> Draft {
    let facts = plans.iter().map(|plan| Fact::Purge { image: plan.file, at: at_ms, expired: is_expiry });
    let live =
        plans.iter().flat_map(|plan| &plan.entries).filter(|entry| entry.is_live).map(|entry| entry.id);
    #[expect(
        clippy::disallowed_methods,
        reason = "the album refuses a whole op if its copy does not allow one removal"
    )]
    let removes = live.filter(|id| album.remove_need(id, user).is_some_and(|need| album.may(user, need)));
    Draft { facts: facts.collect(), removes: removes.collect::<BTreeSet<_>>().into_iter().collect() }
}

/// The plans for those files of the trash that the user may purge, and that take nothing with them but others of `files`. So
/// an image stays while the album has a version of it, or has it under another name. A stranded photo stays too.
pub fn plans_for_trash(album: &Album, user: &UserId, files: &BTreeSet<BlobHash>) -> Vec<PurgePlan> {
    let stranded = crate::stranded::photos(album).into_iter().flat_map(|photo| photo.files).collect();
    let files = &(files - &stranded);
    let mut plans = album.plan_purges(user, files);
    plans.retain(|plan| {
        plan.is_allowed
            && plan.entries.iter().all(|entry| !entry.is_live && files.contains(&entry.image.hash))
    });
    plans
}

/// The files that came into a successor as trash. They do not expire, since only the old album knows of overruled work on them.
pub(super) fn inherited_trash(album: &Album) -> BTreeSet<BlobHash> {
    if !album.has_carried_facts() {
        return BTreeSet::new();
    }

    // The op that carries such an entry is its removal too.
    let inherited = album.gone().into_iter().filter(|gone| gone.removal == gone.id.header);
    inherited.map(|gone| gone.image.hash).collect()
}

/// The files of the trash that do not expire: those with overruled work, and the versions, RAWs and films that belong to them.
pub(super) fn files_with_overruled_work(album: &Album) -> BTreeSet<BlobHash> {
    let files = album.overruled().into_iter().filter_map(|work| work.file);
    let files: BTreeSet<BlobHash> = files.filter(|file| !album.names_blob(file)).collect();
    if files.is_empty() {
        return files;
    }

    // The files of a pair have one name before their endings. It does no harm if a namesake stays too.
    let stem = |name: &str| name.rsplit_once('.').map_or(name, |(stem, _)| stem).to_lowercase();
    let trash: Vec<_> = album.gone().into_iter().map(|gone| gone.image).collect();
    let stems: BTreeSet<String> =
        trash.iter().filter(|image| files.contains(&image.hash)).map(|image| stem(&image.name)).collect();

    let kept = trash.iter().filter(|image| {
        stems.contains(&stem(&image.name))
            || image.version.as_ref().is_some_and(|version| files.contains(&version.source))
    });
    kept.map(|image| image.hash).collect()
}
