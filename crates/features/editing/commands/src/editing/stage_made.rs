//! The result of a stage. On an album's stage (`/stage`), members vote on a style for one image; the result is that image in
//! the style that won. Members who lend their machines (the setting `share_work`) make its rows together.
//!
//! This file has three views of that work: [`StageMade`] says how far it is, [`StageRows`] gives the gallery's page the rows
//! as they come, and `store_shared_result` waits for the whole, for `stage keep`.
//!
//! Effects of `StageRows`: none.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use messages::Progress;
use node::together::StageResult;

use crate::editing::together::{Share, helper_lines};
use crate::editing::versions::store_version;
use commands_core::prelude::*;

/// How much of the result is made, and by whom.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageMade {
    /// 100: all of it is made, and it can be kept.
    pub percent: u64,
    /// Size of the whole picture in pixels; 0 until the first rows are made.
    pub width: u32,
    pub height: u32,
    /// The ranges of rows that are made: each with its first row, and the one after its last.
    pub rows: Vec<(u32, u32)>,
    /// How much each machine made.
    pub by: Vec<Share>,
}

impl StageMade {
    pub fn of(result: &StageResult) -> Self {
        let (progress, strips) = (result.progress(), result.strips());
        let helpers = result.helpers().into_iter().filter(|helper| helper.pixels > 0);
        StageMade {
            percent: progress.percent(),
            width: strips.first().map_or(0, |strip| strip.width),
            height: progress.rows,
            rows: strips.iter().map(|strip| (strip.rows.start, strip.rows.end)).collect(),
            by: helpers.map(|helper| Share { helper: helper.name, pixels: helper.pixels }).collect(),
        }
    }
}

/// Asks for a strip of the result, some rows that were made together: that which begins with the row `first`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageRows {
    /// The image on the stage, hex.
    pub hash: Hex<BlobHash>,
    pub first: u32,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageStrip {
    pub first: u32,
    /// The rows as a JPEG, in Base64.
    pub jpeg: String,
}

impl StageStrip {
    /// The bytes of the JPEG.
    pub fn bytes(&self) -> Option<Vec<u8>> {
        STANDARD.decode(&self.jpeg).ok()
    }
}

impl Command for StageRows {
    const NAME: &str = "stage-rows";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfAlbum;
    type Reply = StageStrip;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let find_strip = move |node: &mut Node| {
            let id = node.album(call.album.as_deref())?.id();
            let result = node.stage_result(id).filter(|result| result.image == self.hash.0);
            let strips = result.map(|result| result.strips()).unwrap_or_default();
            strips.into_iter().find(|strip| strip.rows.start == self.first).ok_or_else(|| {
                let message = "these rows are not made yet";
                Failure::new(Code::NotFound, message, "\0/stage shows how far it is")
            })
        };
        let strip = call.node.with(find_strip).await??;
        let jpeg = STANDARD.encode(&*strip.jpeg);
        Ok(StageStrip { first: strip.rows.start, jpeg })
    }
}

impl Show for StageStrip {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("rows from {} on\n", self.first).into()
    }
}

/// Waits for the result that members who share work make together, and stores it. `None` if they make none by this
/// recipe.
pub(crate) async fn store_shared_result(
    node: &Handle,
    id: AlbumId,
    recipe: &str,
    progress_sender: &ProgressSender,
) -> Result<Option<Image>> {
    let Some(result) = node.with(move |node| node.stage_result(id)).await? else { return Ok(None) };
    if result.recipe != recipe {
        return Ok(None);
    }
    let report_rows = |made: node::together::ResultProgress| {
        let (rows_made, rows) = (made.rows_made.into(), made.rows.max(1).into());
        let progress = Progress::new("making the result", rows_made, rows, "share");
        let _ = progress_sender.try_send(Progress { helpers: helper_lines(&result.helpers()), ..progress });
    };
    let version = tokio::select! {
        version = result.wait_for_version(report_rows) => version,
        () = progress_sender.closed() => return Err(filters::FilterError::Cancelled.failure()),
    };
    let Some(version) = version else { return Ok(None) };
    let source_hash = result.image;
    let find_source = move |node: &mut Node| {
        let view = node.engine.album(&id)?.images_of_blob(&source_hash).into_iter().next()?;
        Some(view.image)
    };
    let (Some(source), Ok(recipe)) = (node.with(find_source).await?, recipe.parse::<filters::Recipe>())
    else {
        return Ok(None);
    };
    store_version(node, &source, recipe.to_string(), (*version).clone()).await.map(Some)
}
