//! A command that names photos, and no album. The node finds the photos' albums (`parts`), gives the command in each of them, and
//! answers once (`report`). What it writes is one change, which any undo takes back as a whole.
//!
//! The page sends such a command to `albums/all/`. `typed` makes one of a line with `--all-albums`.

mod parts;
mod report;
mod told_dates;
mod typed;

use super::uncovering::by_editor;
use super::{Runner, keys};
use crate::page_command::work::Work;
use commands_core::command::Agreed;
use commands_core::command::asking::on_behalf_of;
use commands_core::entrances::worth_asking::uncovered_by_request;
use commands_core::outsiders::uncovering::require_consent;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;
use history_commands::history::undo::Undo;
use history_commands::purge::restore::RestoreImages;

pub(super) use self::parts::Reach;
pub use self::report::{ChangedInAlbum, ChangedPhotos};
pub use self::typed::InAllAlbums;

pub(super) struct PhotoChange {
    parts: Vec<Part>,
    /// What is known before the parts run.
    report: ChangedPhotos,
}

/// What one album gets of the change.
struct Part {
    album: AlbumId,
    /// The photos that count as changed by it.
    photos: Vec<PageImage>,
    work: Work,
    purpose: Purpose,
}

#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    Change,
    /// It runs only so that the album says why it refuses.
    Refusal,
    /// The next part needs it. It is taken back if nothing else succeeds.
    Preparation,
}

impl Part {
    fn request(&self) -> Option<&Request> {
        match &self.work {
            Work::Request(request) => Some(request),
            Work::Change(change) => Some(&change.request),
            _ => None,
        }
    }

    async fn uncovered(&self, node: &Handle) -> Result<Vec<UncoveredPhoto>> {
        if let Work::Change(change) = &self.work
            && let Some(wish) = change.filter_wish.clone()
        {
            return by_editor(node, Some(self.album.into()), wish).await;
        }
        let Some(request) = self.request().cloned() else { return Ok(Vec::new()) };
        node.read_snapshot(move |node| uncovered_by_request(&request, node)).await
    }
}

impl PhotoChange {
    pub(super) fn access(&self) -> Access {
        self.parts.iter().map(|part| part.work.access()).max().unwrap_or(Access::PairedTemporarily)
    }

    /// An album that refuses does not stop the others. It fails only if all do.
    pub(super) async fn run(self, runner: &Runner<'_>) -> Result<Reply> {
        let Self { parts, mut report } = self;

        // One question about all albums comes before any of them is changed.
        let mut uncovered = Vec::new();
        for part in &parts {
            uncovered.push(part.uncovered(runner.node).await?);
        }
        if let Some(request) = parts.iter().find_map(Part::request) {
            require_consent(&runner.with_consent(request.clone()), uncovered.concat())?;
        }

        let mut admitting = runner.agreed.admitting.clone();
        for request in parts.iter().filter_map(Part::request) {
            if let Some(restore) = request.get::<RestoreImages>().cloned() {
                on_behalf_of(
                    runner.with_consent(request.clone()),
                    restore.ask_first(request.album.clone(), runner.node),
                )
                .await?;

                // A later part must not take what an earlier one has restored for a reason to ask.
                admitting = vec![Consent::All];
            }
        }

        let node = if parts.len() > 1 { runner.node.for_one_change() } else { runner.node.clone() };
        let (mut first_failure, mut prepared) = (None, Vec::new());
        for (Part { album, photos, work, purpose }, uncovered) in parts.into_iter().zip(uncovered) {
            let agreed = Agreed {
                uncovering: Consent::to(&uncovered),
                admitting: admitting.clone(),
                ..runner.agreed.clone()
            };
            let runner = Runner { node: &node, agreed, ..*runner };
            let result = match work {
                Work::Change(change) => Box::pin(change.run(&runner)).await,
                Work::Request(request) => runner.carry_out(request).await,
                _ => continue,
            };

            match result.or_else(|failure| keys::facts_for_page(&failure).ok_or(failure)) {
                Ok(reply) => {
                    prepared.extend((purpose == Purpose::Preparation).then_some(album));
                    report.add(album, &photos, reply);
                }
                Err(failure) => {
                    report.add_failure(album, &photos, &failure);
                    first_failure.get_or_insert(failure);
                }
            }
        }

        let Some(failure) = first_failure.filter(|_| report.replies.len() == prepared.len()) else {
            return Ok(Reply::new(report));
        };
        if let Some((album, command)) = prepared.first().zip(report.commands.pop()) {
            runner.carry_out(Undo::of(command).in_album(Some((*album).into())).into()).await?;
        }
        Err(failure)
    }
}
