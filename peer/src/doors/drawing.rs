//! `show`, `preview` and `filters NAME`: asks the node for the file of an image, and draws it.
//!
//! A terminal with real pixels gets the photo itself, if that is on this computer. If it cannot be decoded, as a RAW file or a
//! damaged one, its preview is drawn instead.

use cli::api::Command as _;
use cli::api::{Code, Failure, FilterList, Picture, Reply, Request, Result, ShownImage};
use cli::control::Control;
use cli::load_recipe;
use cli::ui::{Ui, picture};
use decoder::Decoder;
use tokio_util::sync::CancellationToken;

use super::perform::{CommandError, ask_with_progress};
use super::preview::{PreviewOptions, ReportWithDrawing};

pub(crate) async fn show(
    request: Request,
    width: Option<u16>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    if ui.json {
        let reply: Reply = ask_with_progress(request, control, ui, stop).await?;
        return Ok(ui.print_reply(&reply)?);
    }

    if let Some(detailed) = with_detail(&request, ui) {
        match draw(detailed, width, control, ui, stop).await {
            Err(failure) if is_undecodable(&failure) => {}
            drawing => return Ok(ui.print_drawing(&drawing?)?),
        }
    }
    Ok(ui.print_drawing(&draw(request, width, control, ui, stop).await?)?)
}

pub(crate) async fn preview(
    request: Request,
    output: PreviewOptions,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> ReportWithDrawing<Reply> {
    if output.out.is_none()
        && let Some(detailed) = with_detail(&request, ui)
    {
        match filter(detailed, &output, control, ui, stop).await {
            Err(failure) if is_undecodable(&failure) => {}
            result => return result,
        }
    }
    filter(request, &output, control, ui, stop).await
}

/// The pictures of a sheet are small, so the photo's preview is enough on any terminal.
pub(crate) async fn filter_sheet(
    request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    picture::ask_terminal(ui);
    let shown: ShownImage = ask_with_progress(request, control, ui, stop).await?.take()?;
    if ui.json {
        return Ok(ui.print_reply(&Reply::new(FilterList::all()))?);
    }

    let sheet = picture::FilterSheet::of(&shown.image, &Decoder::own()).await?;
    Ok(sheet.print(ui)?)
}

/// Asks the terminal how it draws. Returns the request for the photo itself, if the terminal can show more than a preview.
fn with_detail(request: &Request, ui: &Ui) -> Option<Request> {
    let picture = request.get::<Picture>()?;
    let has_more_detail = picture::ask_terminal(ui) && !picture.whole;

    has_more_detail
        .then(|| Picture { detailed: true, ..picture.clone() }.in_album(request.album.clone()).into())
}

pub(crate) fn is_undecodable(failure: &Failure) -> bool {
    matches!(failure.code, Code::NotAnImage | Code::Damaged | Code::TooLarge)
}

async fn draw(
    request: Request,
    width: Option<u16>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<String> {
    let shown: ShownImage = ask_with_progress(request, control, ui, stop).await?.take()?;
    picture::draw(&shown, width, ui, &Decoder::own()).await
}

async fn filter(
    request: Request,
    output: &PreviewOptions,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> ReportWithDrawing<Reply> {
    let shown: ShownImage = ask_with_progress(request, control, ui, stop).await?.take()?;
    let recipe = shown.recipe.as_deref().unwrap_or_default();
    let recipe = load_recipe(recipe, &shown.album, &Decoder::own(), |file| control.get(file)).await?;

    super::preview::preview(shown, recipe, output.clone(), ui.clone(), stop.clone()).await
}
