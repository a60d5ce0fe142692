//! Draws the result of a vote on an album's stage, where members look at one picture together and vote on a recipe of filters for
//! it. The prompt shows the drawing above the line that is being typed.

use cli::api::Command as _;
use cli::api::{Picture, Result, ShownImage, Stage, StageAct, StageState};
use cli::control::Control;
use cli::load_recipe;
use cli::ui::Ui;
use decoder::Decoder;
use node::ids::AlbumLabel;
use tokio_util::sync::CancellationToken;

use crate::doors::preview::{self, PreviewOptions};

/// Widest drawing, in columns. It is small, as people are chatting around it.
const COLUMNS: u16 = 48;

/// Draws the image on the album's stage, filtered with this recipe. Returns `None` if the stage is closed by now.
pub(crate) async fn draw_winner(
    control: &Control,
    album: Option<AlbumLabel>,
    recipe: &str,
    ui: Ui,
) -> Result<Option<String>> {
    let stage_request = Stage { act: StageAct::Look, wording: Default::default() }.in_album(album.clone());
    let stage: StageState = control.get(stage_request).await?;
    let Some(name) = stage.image else { return Ok(None) };
    let shown: ShownImage = control.get(Picture { name, ..Picture::default() }.in_album(album)).await?;
    let recipe = load_recipe(recipe, &shown.album, &Decoder::own(), |file| control.get(file)).await?;
    let options = PreviewOptions { out: None, width: Some(COLUMNS), beside: false, typed_recipe: None };
    // Nobody has asked for this drawing, so show no progress.
    let quiet_ui = Ui { json: false, has_person: false, ..ui };
    let (_, drawing) = preview::preview(shown, recipe, options, quiet_ui, CancellationToken::new()).await?;
    Ok(drawing)
}
