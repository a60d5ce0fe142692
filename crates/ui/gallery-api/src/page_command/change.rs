//! The page's commands that rate, remove, restore and filter images. Each makes the request of the typed command, and replies
//! with a [`ChangeReport`].

use crdt::ImageView;

use super::Runner;
use super::uncovering::by_editor;
use crate::page_command::work::Work;
use crate::web::change_report::{ChangeReport, FailedImage};
use albums_commands::images::rate_image::{RateImage, Stars};
use albums_commands::images::remove_image::RemoveImage;
use commands_core::arguments::recipe_words::open_form;
use commands_core::outsiders::cuts::has_hide;
use commands_core::outsiders::uncovering::require_consent;
use commands_core::page::entries::{entries_with_hashes, removed_entries};
use commands_core::page::input::PageInput;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::page_image::PageImage;
use commands_core::selection::select::SelectFlags;
use editing_commands::editing::filter::{EditKind, EditPhotos, FilterMany, Overruling};
use editing_commands::editing::versions::upright::Wording;
use history_commands::purge::restore::RestoreImages;

const QUICKER_HINT: &str = "somebody else was quicker; \0/log tells who";

pub(super) struct Change {
    pub request: Request,
    album: AlbumId,
    /// What is known before the request runs.
    report: ChangeReport,
    /// For `filter`. Only its recipe tells what it uncovers, and reading that may take long.
    pub filter_wish: Option<FilterWish>,
}

impl Change {
    pub(crate) async fn run(self, runner: &Runner<'_>) -> Result<Reply> {
        if let Some(wish) = self.filter_wish {
            let uncovered = by_editor(runner.node, Some(self.album.into()), wish).await?;
            require_consent(&runner.with_consent(self.request.clone()), uncovered)?;
        }

        let result = runner.carry_out(self.request).await;
        let done = result.as_ref().map_or_else(|failure| failure.any_reply(), Some);
        let warnings = done.map(|reply| reply.warnings.clone()).unwrap_or_default();

        let mut reply = Reply::new(self.report.complete(runner.node, self.album, result).await?);
        reply.warnings = warnings;
        Ok(reply)
    }
}

/// The page's album, and those of the page's images that it has.
struct Chosen {
    album: AlbumId,
    /// It lists the other images as failed.
    report: ChangeReport,
    views: Vec<ImageView>,
}

impl Chosen {
    fn in_album(album: &Album, images: Vec<PageImage>) -> Result<Self> {
        let entries = entries_with_hashes(images, |hash| album.images_of_blob(hash));
        Self::new(album, entries, "not in the album any more")
            .map_err(|failure| failure.because(Reason::ImageRemoved))
    }

    fn in_trash(album: &Album, images: Vec<PageImage>) -> Result<Self> {
        let removed = removed_entries(album);
        let entries = entries_with_hashes(images, |hash| removed.get(hash).cloned().unwrap_or_default());
        Self::new(album, entries, "not in the trash any more")
    }

    /// Errors: `not_found` if all images are missing.
    fn new(
        album: &Album,
        (views, missing): (Vec<ImageView>, Vec<String>),
        why_missing: &str,
    ) -> Result<Self> {
        if views.is_empty() {
            let name = missing.first().map_or("the image", String::as_str);
            return Err(Failure::new(Code::NotFound, format!("{name} is {why_missing}"), QUICKER_HINT));
        }

        let failed = |name| FailedImage { name, message: why_missing.into(), hint: QUICKER_HINT.into() };
        let report = ChangeReport { failed: missing.into_iter().map(failed).collect(), ..Default::default() };
        Ok(Chosen { album: album.id(), report, views })
    }

    /// `make_command` gets the images, as requests name them.
    fn change_by<C: Command<Scope = OfAlbum>>(self, make_command: impl FnOnce(ImageChoice) -> C) -> Work {
        let Chosen { album, report, views } = self;
        let which = ImageChoice { names: Vec::new(), select: SelectFlags::of_entries(views) };
        let request = make_command(which).in_album(Some(album.into())).into();

        Work::Change(Box::new(Change { request, album, report, filter_wish: None }))
    }
}

/// `stars: None` takes the user's rating back.
pub(super) fn rate(album: &Album, images: Vec<PageImage>, stars: Option<u8>) -> Result<Work> {
    let chosen = Chosen::in_album(album, images)?;
    Ok(chosen.change_by(|which| RateImage { which, stars: Stars(stars) }))
}

pub(super) fn remove(page: &mut PageInput<'_>) -> Result<Work> {
    let (images, stacks) = (page.images()?, page.get("stacks")?);
    let chosen = Chosen::in_album(page.album_itself()?, images)?;
    Ok(chosen.change_by(|which| RemoveImage { which: which.with_stacks(stacks) }))
}

pub(super) fn restore(page: &mut PageInput<'_>) -> Result<Work> {
    let (images, stacks) = (page.images()?, page.get("stacks")?);
    let album_choice = page.get("album_choice")?;
    let chosen = Chosen::in_trash(page.album_itself()?, images)?;
    Ok(chosen.change_by(|which| RestoreImages { which: which.with_stacks(stacks), album_choice }))
}

/// What the page sends with `filter`.
#[derive(Clone)]
pub(super) struct FilterWish {
    pub images: Vec<PageImage>,
    pub recipe: String,
    pub purpose: FilterPurpose,
    /// The picture that the photo showed when the editor was opened.
    pub began_from: Option<BlobHash>,
    /// Whether the user was asked about a clash with a later edit.
    overrules: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum FilterPurpose {
    /// The photos get a further version, and go on showing what they show.
    AddVersion,
    /// The editor has sent the whole recipe of one photo, so its result replaces the edit.
    ReplaceEdit,
    /// The recipe is added to the edits that the photos show.
    AddSteps,
    /// "Save as a new photo".
    Separate,
}

impl FilterWish {
    pub(crate) fn read(page: &mut PageInput<'_>) -> Result<Self> {
        let (images, recipe): (_, String) = (page.images()?, page.required("recipe")?);
        let (separate, on_shown, show) = (page.get("separate")?, page.get("on_shown")?, page.get("show")?);

        let purpose = match (separate, on_shown, show) {
            (true, ..) => FilterPurpose::Separate,
            (_, true, _) => FilterPurpose::AddSteps,
            // Nobody has looked at each result, so the edits that the photos show have to stay.
            (.., true) if images.len() > 1 => FilterPurpose::AddSteps,
            (.., true) => FilterPurpose::ReplaceEdit,
            // A box in a version that the album does not show would hide nothing.
            _ if has_hide(&open_form(&recipe).unwrap_or_default()) => FilterPurpose::AddSteps,
            _ => FilterPurpose::AddVersion,
        };
        let began_from = page.get::<Option<String>>("began_from")?.as_deref().and_then(BlobHash::from_hex);
        Ok(FilterWish { images, recipe, purpose, began_from, overrules: page.get("overrules")? })
    }
}

pub(super) fn filter(page: &mut PageInput<'_>) -> Result<Work> {
    let wish = FilterWish::read(page)?;
    let FilterWish { images, recipe, purpose, began_from, overrules } = wish.clone();
    let is_previewed = images.len() == 1 && purpose != FilterPurpose::AddSteps;
    let overruling = match purpose {
        FilterPurpose::ReplaceEdit if overrules => Overruling::Clashes,
        FilterPurpose::ReplaceEdit => Overruling::OwnCuts,
        _ => Overruling::Nothing,
    };
    let chosen = Chosen::in_album(page.album_itself()?, images)?;
    let (wording, in_sight) = (Wording::Editor, page.get("in_sight")?);

    let mut work = match purpose {
        FilterPurpose::AddVersion => chosen.change_by(|which| FilterMany {
            names: Vec::new(),
            recipe,
            select: which.select,
            lab: None,
            together: false,
            wording,
        }),
        _ => chosen.change_by(|which| EditPhotos {
            which,
            recipe,
            new_name: None,
            kind: if purpose == FilterPurpose::Separate { EditKind::Separate } else { EditKind::Show },
            replaces: true,
            wording,
            is_previewed,
            began_from,
            overruling,
            in_sight,
        }),
    };
    if let Work::Change(change) = &mut work {
        change.filter_wish = Some(wish);
    }
    Ok(work)
}
