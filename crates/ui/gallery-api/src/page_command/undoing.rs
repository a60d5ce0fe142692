//! The page's Undo. An upload is written in several commands, so it takes back a list of them.

use crdt::note::Field;

use super::Runner;
use crate::page_command::work::Work;
use crate::web::change_report::{ChangeReport, FailedImage};
use commands_core::changes::effects::Effect;
use commands_core::command::asking::on_behalf_of;
use commands_core::entrances::worth_asking::worth_asking;
use commands_core::outsiders::uncovering::require_consent;
use commands_core::page::input::PageInput;
use commands_core::prelude::*;
use history_commands::history::undo::{Undo, UndoReport, outcome_text, uncovered_by_undos};

pub(super) struct Undoing {
    /// The last command first.
    undos: Vec<InAlbum<Undo>>,
    sender: Access,
}

pub(super) fn undo(page: &mut PageInput<'_>) -> Result<Work> {
    let commands: Vec<String> = page.required("commands")?;
    let (node, label) = (page.node, page.album()?);

    // A command is usually of the page's album. But a copy is of the album that it went to, and Photos is no album.
    let albums: Vec<&Album> = page.album_itself().into_iter().chain(node.engine.albums()).collect();
    let (mut undos, mut changes) = (Vec::new(), BTreeSet::new());
    for command in commands {
        let album = albums.iter().find(|album| !album.ops_named(&command).is_empty()).map(|album| album.id());

        // One part of a change stands for all.
        let change =
            album.zip(CommandId::from_hex(&command)).and_then(|(album, id)| node.change_of(album, id));
        if change.is_none_or(|change| changes.insert(change)) {
            undos.push(Undo::of(command).in_album(album.map(AlbumLabel::from).or(label.clone())));
        }
    }
    Ok(Work::Undo(Undoing { undos, sender: page.sender }))
}

impl Undoing {
    /// Stops at the first command that cannot be undone.
    pub(crate) async fn run(self, runner: &Runner<'_>) -> Result<Reply> {
        // What one undo of several uncovers, the next may cover again. So the question is about the end of all.
        let is_one_of_several = self.undos.len() > 1;
        if is_one_of_several {
            let request = runner.with_consent(self.undos[0].clone().into());
            let undos = self.undos.clone();
            let check = move |node: &Snapshot| {
                require_consent(&request, worth_asking(node, uncovered_by_undos(&undos, node)?))
            };
            runner.node.read_snapshot(check).await??;

            for undo in &self.undos {
                on_behalf_of(
                    runner.with_consent(undo.clone().into()),
                    undo.command.clone().ask_first(undo.album.clone(), runner.node),
                )
                .await?;
            }
        }

        let mut report = ChangeReport::default();
        let mut warnings = Warnings::default();
        for undo in self.undos {
            let reply = match undo_one(runner, undo, self.sender, is_one_of_several).await {
                Ok(reply) => reply,
                Err(failure) if report.commands.is_empty() => return Err(failure),
                Err(Failure { message, hint, .. }) => {
                    report.failed.push(FailedImage { name: String::new(), message, hint });
                    break;
                }
            };
            for link in &reply.warnings.still_shown {
                if !warnings.still_shown.contains(link) {
                    warnings.still_shown.push(link.clone());
                }
            }
            warnings.audience_changes.extend(reply.warnings.audience_changes.iter().cloned());
            warnings.heir_warning = warnings.heir_warning.or_else(|| reply.warnings.heir_warning.clone());

            let undone: UndoReport = reply.take()?;
            report.did = outcome_text(&undone);
            report.effect = report.effect.max(Some(undone.effect()));
            report.lacks_originals |=
                undone.did.iter().any(|effect| matches!(effect, Effect::WithoutCopy(_)));
            report.album = undone.album;
            report.done += undone.did.iter().map(changed_photos).sum::<u64>();
            report.later_work.extend(undone.later_work);
            report.replacement_seen_by.extend(undone.replacement_seen_by);
            // Undoing these undos, in this order, brings everything back.
            report.commands.insert(0, undone.id);
        }

        let mut reply = Reply::new(report);
        *reply.warnings = warnings;
        Ok(reply)
    }
}

async fn undo_one(
    runner: &Runner<'_>,
    undo: InAlbum<Undo>,
    sender: Access,
    is_agreed: bool,
) -> Result<Reply> {
    // What an undo does depends on those before it, so this is checked just before each.
    if sender < Access::Paired {
        let planned = undo.clone();
        let needed = runner.node.read_snapshot(move |node| access_to_undo(node, &planned)).await??;
        sender.require(needed)?;
    }

    let request = Request::from(undo);
    runner.carry_out(if is_agreed { request.agreed_to() } else { request }).await
}

/// An undo can call a purge back, and the undo of an undo can delete the album again.
fn access_to_undo(node: &Snapshot, undo: &InAlbum<Undo>) -> Result<Access> {
    let (album, plan) = undo.plan(undo.album.as_deref(), node)?;
    let access_to = |id| match album.fact(id).map(|element| element.fact) {
        Some(Fact::Image(_) | Fact::Rating { .. } | Fact::Chat { .. } | Fact::Album { .. }) => {
            Access::PairedTemporarily
        }
        Some(Fact::Note(note)) if note.field != Field::Deleted => Access::PairedTemporarily,
        _ => Access::Paired,
    };
    let facts = plan.revision.again.iter().chain(&plan.revision.removes);
    Ok(facts.map(access_to).max().unwrap_or(Access::PairedTemporarily))
}

/// How many photos a command added, removed, restored or rated by this effect.
fn changed_photos(effect: &Effect) -> u64 {
    match effect {
        Effect::Added(names) | Effect::Removed(names) | Effect::Restored(names) => names.photos.get(),
        Effect::Rated { .. } => 1,
        _ => 0,
    }
}
